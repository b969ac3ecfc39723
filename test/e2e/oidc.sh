#!/usr/bin/env bash
# Jobs of a CI service push and clone with the identity token that the service gives them.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

issuer_pid=
trap 'kill_own $issuer_pid; cleanup' EXIT

"$QUORATE" cluster certificates "$work/tls" --node 127.0.0.1 >/dev/null && mkdir "$work/ci" || exit 1
python3 "$source_dir/test/e2e/issuer.py" serve "$work/ci" "$work/tls/127.0.0.1.crt" "$work/tls/127.0.0.1.key" 2>"$work/issuer.log" &
issuer_pid=$!
eventually test -s "$work/ci/issuer" || exit 1

cat >"$work/quorate.toml" <<EOF
[[oidc]]
issuer = "$(<"$work/ci/issuer")"
audience = "https://git.example.org"
ca_file = "$work/tls/ca.crt"

[[oidc.robots]]
name = "release"
claims = { repository = "acme/tool", ref = "refs/tags/v*" }

[[oidc.robots]]
name = "build"
claims = { repository = "acme/tool" }
EOF
start_server --create-on-push true --config "$work/quorate.toml" || exit 1

quorate() { "$QUORATE" "$@" --server "$url"; }
job() { python3 "$source_dir/test/e2e/issuer.py" token "$work/ci" aud=https://git.example.org sub=repo:acme/tool "$@"; }
# as TOKEN: the URL with it.
as() { printf 'http://any:%s@%s' "$1" "${url#http://}"; }
status_for() { curl --silent --output "$work/answer" --write-out "%{http_code}" --header "Authorization: Bearer $1" "$url/team/tool.git/info/refs?service=git-upload-pack"; }

# As the documentation has it.
helper='!f() { echo username=job; echo "password=$QUORATE_TOKEN"; }; f'

quorate user create ann --admin >"$work/ann" && QUORATE_TOKEN=$(sed -n 's/^token: //p' "$work/ann") && export QUORATE_TOKEN &&
  quorate user create build --robot >/dev/null && quorate grant set build write team/ >/dev/null || exit 1

test_expect_success 'a job pushes and clones without a stored secret, and the history names it' '
  token=$(job repository=acme/tool ref=refs/heads/main) &&
  git init --quiet a && test_commit a one && git -C a push --quiet "$(as "$token")/team/tool.git" main &&
  (export QUORATE_TOKEN=$token && git -c credential.helper="$helper" clone --quiet "$url/team/tool.git" b) && quorate repo log team/tool | grep "build/repo:acme/tool"'

test_expect_success 'other tokens are refused as any wrong token is' '
  same "$(status_for "$(job repository=acme/tool)")" 200 &&
  same "$(status_for "$(job repository=acme/other)")" 401 && grep "no robot" "$work/answer" &&
  same "$(status_for "$(job repository=acme/tool exp=1)")" 401 && grep expired "$work/answer" &&
  same "$(status_for "$(job repository=acme/tool aud=https://other.example)")" 401 && grep "does not have the audience" "$work/answer" &&
  same "$(status_for "$(job repository=acme/tool ref=refs/tags/v1)")" 401 && grep "no user release" "$work/answer" &&
  same "$(status_for "$(job repository=acme/tool)x")" 401 && grep "not signed by" "$work/answer" &&
  same "$(status_for eyJ.eyJ.x)" 401 && grep malformed "$work/answer" &&
  test_must_fail git ls-remote "$(as "$(job repository=acme/other)")/team/tool.git" 2>err && grep "Authentication failed" err &&
  grep -q "identity token refused.*repo:acme/tool" "$work"/*.log'

test_expect_success 'the grants of the robot decide, and a job makes no token that would outlive it' '
  token=$(job repository=acme/tool) && test_must_fail git -C a push --quiet "$(as "$token")/other/tool.git" main 2>err && grep "not found" err &&
  (export QUORATE_TOKEN=$token && quorate whoami | grep build &&
    test_must_fail quorate token create lasting 2>err && grep "is a job" err &&
    test_must_fail quorate grant set build read team/ 2>err && grep "may not change what outlives its token" err)'

test_expect_success 'the session of a job has its limits and its lifetime' '
  end=$(($(date +%s) + 900)) && curl --silent --fail --cookie-jar jar --request POST --oauth2-bearer "$(job repository=acme/tool exp=$end)" "$url/api/v1/session" >answer &&
  grep "\"expires_unix\":$((end + 60))" answer && curl --silent --fail --cookie jar "$url/api/v1/repositories/team/tool" &&
  curl --silent --cookie jar "$url/api/v1/users/build/tokens" | grep "build/repo:acme/tool is a job"'

test_expect_success 'the tokens of a deleted robot count no more' '
  token=$(job repository=acme/tool) && same "$(status_for "$token")" 200 && quorate user delete build &&
  same "$(status_for "$token")" 401 && grep "no user build" "$work/answer"'

test_expect_success 'a mistake in the configuration ends the start' '
  printf "[[oidc]]\nissuer = \"https://ci.example\"\naudience = \"x\"\nrobots = [{ name = \"build\" }]\n" >open.toml &&
  test_must_fail "$QUORATE" serve --data elsewhere --config open.toml 2>err && grep "build needs claims" err'

test_done
