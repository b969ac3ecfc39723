#!/usr/bin/env bash
# Users, tokens and grants, with stock Git and the commands of docs/using/users.md.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server --create-on-push true || exit 1

# quorate COMMAND...: as the user whose token is in QUORATE_TOKEN.
quorate() { "$QUORATE" "$@" --server "$url"; }
token_in() { sed -n 's/^token: //p' "$1"; }
# as TOKEN: the URL with it.
as() { printf 'http://any:%s@%s' "$1" "${url#http://}"; }

test_expect_success 'without users everybody may do everything' '
  git init --quiet a && test_commit a one && git -C a push --quiet "$url/team/tool.git" main &&
  quorate whoami | grep nobody'

test_expect_success 'the first user is an administrator, and hears what changes' '
  test_must_fail quorate user create eve 2>err && grep "must be an administrator" err &&
  quorate user create ann --admin >"$work/ann" && grep "needs a token" "$work/ann" &&
  grep "grant set anonymous" "$work/ann"'
QUORATE_TOKEN=$(token_in "$work/ann")
export QUORATE_TOKEN

test_expect_success 'from then on Git needs a token' '
  test_must_fail git clone --quiet "$url/team/tool.git" x 2>err && grep -i "could not read Username\|terminal prompts disabled" err &&
  git clone --quiet "$(as "$QUORATE_TOKEN")/team/tool.git" x && same "$(git -C x log --format=%s)" one'

test_expect_success 'commands of the documentation: users, groups, grants' '
  quorate user create bob >"$work/bob" && quorate group create developers && quorate group add developers bob &&
  quorate grant set developers write team/ && quorate user list | grep "^bob .*developers" &&
  quorate grant list | grep "^developers .*write .*team/"'
bob=$(token_in "$work/bob")

test_expect_success 'a user leaves a group and its rights, and becomes an administrator and a member again' '
  quorate group remove developers bob && test_must_fail git ls-remote "$(as "$bob")/team/tool.git" &&
  quorate user set bob --admin true && QUORATE_TOKEN=$bob quorate user list &&
  quorate user set bob --admin false && QUORATE_TOKEN=$bob test_must_fail quorate user list && quorate group add developers bob'

test_expect_success 'the first token of a user has another name, or is left out' '
  quorate user create deploy --robot --token nightly && quorate token list --user deploy | grep "^nightly " &&
  quorate user create later --no-token >said && prints_nothing token_in said && quorate user delete deploy && quorate user delete later'

test_expect_success 'a group takes and loses several users, also beside a wrong name' '
  quorate group create both && quorate group add both ann bob && quorate group list | grep "^both .*ann,bob" &&
  test_must_fail quorate group remove both ann bbo bob 2>err && grep "no member bbo" err && quorate group list | grep "^both  *-$" &&
  quorate group delete both'

test_expect_success 'a writer pushes and creates, and the history names him' '
  git clone --quiet "$(as "$bob")/team/tool.git" b && test_commit b two && git -C b push --quiet origin main &&
  git -C b push --quiet "$(as "$bob")/team/new.git" main &&
  quorate repo log team/tool --limit 1 | grep "bob/first" &&
  test_must_fail git -C b push "$(as "$bob")/other.git" main 2>err && grep "not found" err'

test_expect_success 'a repository that he may not read looks like none' '
  quorate repo create secret && test_must_fail git ls-remote "$(as "$bob")/secret.git" 2>secret &&
  test_must_fail git ls-remote "$(as "$bob")/hidden.git" 2>hidden &&
  same "$(sed s/secret/x/g secret)" "$(sed s/hidden/x/g hidden)" &&
  same "$(QUORATE_TOKEN=$bob quorate repo list)" "$(printf "team/new\nteam/tool")"'

test_expect_success 'who may only read is refused before the pack is sent' '
  quorate user create reader >reader && quorate grant set reader read team/tool &&
  test_must_fail git -C b push "$(as "$(token_in reader)")/team/tool.git" main:refs/heads/x 2>err &&
  grep "403" err'

test_expect_success 'a protected branch obeys its rule, also for administrators' '
  quorate repo protect team/tool main --push developers && quorate repo protect team/tool | grep "^refs/heads/main .*developers" &&
  test_commit b three && git -C b push --quiet origin main && git -C b push --quiet origin main:side &&
  test_must_fail git -C b push --force origin main~1:main 2>err && grep "protected: nobody may force it" err &&
  test_must_fail git -C b push origin :main 2>err && grep "protected: nobody may delete it" err &&
  test_commit b four && test_must_fail git -C b push "$(as "$QUORATE_TOKEN")/team/tool.git" main main:other 2>err &&
  grep "protected: only developers may push" err && grep "new branch.*other" err &&
  quorate repo unprotect team/tool main && git -C b push --quiet "$(as "$QUORATE_TOKEN")/team/tool.git" main'

test_expect_success 'a rule names whom there is, and does not pass to the next user of that name' '
  test_must_fail quorate repo protect team/tool main --force develpers && same "$(quorate repo protect team/tool | wc -l)" 1 &&
  test_must_fail quorate repo protect team/tool main --push develpers 2>err && grep "no user or group develpers; the nearest name is developers" err &&
  quorate user create eve >eve && quorate grant set eve write team/ && quorate repo protect team/tool main --push eve,ann &&
  test_commit b rule && git -C b push --quiet "$(as "$(token_in eve)")/team/tool.git" main &&
  quorate user delete eve && quorate user create eve >eve && quorate grant set eve write team/ && test_commit b again &&
  test_must_fail git -C b push "$(as "$(token_in eve)")/team/tool.git" main 2>err && grep "protected: only eve, ann may push" err &&
  quorate repo protect team/tool | grep "unknown users or groups.*eve" && git -C b push --quiet "$(as "$QUORATE_TOKEN")/team/tool.git" main &&
  quorate repo unprotect team/tool main && quorate user delete eve'

test_expect_success 'everybody may read what is granted to anonymous' '
  quorate grant set anonymous read team/tool && git ls-remote "$url/team/tool.git" | grep main &&
  quorate grant remove anonymous team/tool && test_must_fail git ls-remote "$url/team/tool.git" 2>/dev/null'

test_expect_success 'a grant names whom there is, and stays when its repository is deleted' '
  test_must_fail quorate grant set raeder read team/gone 2>err && grep "no user or group raeder; the nearest name is reader" err &&
  quorate repo create team/gone && quorate grant set reader read team/gone && quorate repo delete team/gone >said && grep "^reader may read .*quorate grant remove reader team/gone" said'

test_expect_success 'the refusal of a token names its variable' '
  test_must_fail env QUORATE_TOKEN=qrt_none "$QUORATE" cluster status --server "$url" 2>"$work/refusal" && grep QUORATE_TOKEN "$work/refusal"'

test_expect_success 'a credential helper serves Git and the command, and forgets a revoked token' '
  git config --global credential.helper "store --file=$work/stored" &&
  printf "http://bob:%s@%s\n" "$bob" "${url#http://}" >"$work/stored" &&
  git ls-remote "$url/team/tool.git" | grep main &&
  (unset QUORATE_TOKEN && quorate whoami | grep "^bob, with token first") &&
  (unset QUORATE_TOKEN && quorate token create laptop --expires 90d >"$work/laptop") &&
  quorate token list --user bob | grep "^laptop  *admin " &&
  quorate token revoke first --user bob && test_must_fail git ls-remote "$url/team/tool.git" 2>/dev/null &&
  prints_nothing cat "$work/stored" &&
  git ls-remote "$(as "$(token_in "$work/laptop")")/team/tool.git" | grep main &&
  git config --global --unset credential.helper'

test_expect_success 'a push warns of a token that expires soon' '
  quorate token create short --expires 3d >short && git -C b push "$(as "$(token_in short)")/team/tool.git" main:short 2>said &&
  grep "remote: warning: token ann/short expires within 3 days" said &&
  git -C b push "$(as "$(token_in "$work/laptop")")/team/tool.git" :short 2>said && test_must_fail grep warning said'

test_expect_success 'a file of the user names the server' '
  mkdir "$XDG_CONFIG_HOME/quorate" && echo "$url" >"$XDG_CONFIG_HOME/quorate/server" &&
  "$QUORATE" whoami --help | grep --fixed-strings "$url" && "$QUORATE" whoami | grep ^ann'

test_expect_success 'users, tokens and grants are there after a restart' '
  stop_server && start_server --create-on-push true && quorate user list | grep "^ann .*administrator" &&
  git ls-remote "$(as "$(token_in "$work/laptop")")/team/tool.git" | grep main &&
  test_must_fail git ls-remote "$(as "$bob")/team/tool.git" 2>/dev/null'

test_expect_success 'a proxy names the user, if it is trusted' '
  send() { curl --silent --output /dev/null --write-out "%{http_code}" "$@" "$url/team/tool.git/info/refs?service=git-upload-pack"; } &&
  same "$(send --header "X-Remote-User: ann")" 401 &&
  stop_server && printf "[auth]\nproxy_header = \"X-Remote-User\"\nproxy_from = \"127.0.0.0/8\"\n" >proxy.toml &&
  start_server --create-on-push true --config proxy.toml &&
  same "$(send --header "X-Remote-User: Ann")" 200 && same "$(send --header "X-Remote-User: nobody")" 401 && same "$(send)" 401 &&
  same "$(send --header "X-Remote-User: ann" --header "Sec-Fetch-Site: cross-site")" 401 &&
  same "$(send --header "X-Remote-User: ann" --header "Origin: https://elsewhere.example")" 401 &&
  same "$(send --header "X-Remote-User: ann" --referer http://proxy.example/)" 200 &&
  same "$(send --header "X-Remote-User: eve" --header "X-Remote-User: ann")" 401 &&
  same "$(send --header "X-Remote-User: ann" --user any:wrong)" 401 &&
  test_commit b five && git -C b -c http.extraHeader="X-Remote-User: ann" push --quiet "$url/team/tool.git" main &&
  quorate repo log team/tool --limit 1 | grep -w ann &&
  printf "[auth]\nproxy_header = \"X\"\n" >half.toml &&
  test_must_fail "$QUORATE" serve --data elsewhere --config half.toml 2>err && grep "need each other" err'

test_expect_success 'a deleted user may do nothing, and an administrator is left' '
  quorate user delete bob && test_must_fail git ls-remote "$(as "$(token_in "$work/laptop")")/team/tool.git" 2>/dev/null &&
  test_must_fail quorate user delete ann 2>err && grep "only administrator" err'

test_done
