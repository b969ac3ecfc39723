#!/usr/bin/env bash
# Sessions on two nodes, and the sign-in through a real OpenID Connect provider. Nginx serves node 1 below a path.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "$0")/unpacked.sh"

"$QUORATE" cluster certificates "$work/tls" --node 127.0.0.1 >/dev/null && mkdir "$work/id" && echo 'a+b/c:d%e' >"$work/id/secret" || exit 1
export CURL_CA_BUNDLE=$work/tls/ca.crt
free_port >"$work/1.http" && start_member 1 && start_nginx /git || exit 1
python3 "$source_dir/test/e2e/provider.py" "$work/id" "$work"/tls/127.0.0.1.{crt,key} "$proxy/api/v1/session/callback" 2>"$work/id/log" &
pid[provider]=$!
eventually test -s "$work/id/issuer" || exit 1
cat >"$work/quorate.toml" <<EOF
[server]
url = "$proxy"
[sign_in]
name = "Acme"
issuer = "$(<"$work/id/issuer")"
ca_file = "$work/tls/ca.crt"
client_id = "quorate"
client_secret_file = "$work/id/secret"
allow_groups = ["Staff"]
adopt_users = ["build", "Old"]
groups = { "R & D" = "developers", Ops = ["developers", "operators"] }
EOF

start() {
  { cat "$work/quorate.toml" && printf '[ssh]\nsocket = "%s"\n' "$work/$1.sock"; } >"$work/$1.toml" &&
    printf '[auth]\nproxy_header = "X-Remote-User"\nproxy_from = "127.0.0.1"\n' >>"$work/$1.toml" && start_member "$1" --config "$work/$1.toml"
}
restart() { kill -INT "${pid[$1]}" && wait "${pid[$1]}" && start "$1"; }
quorate() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
token_of() { quorate "$@" | grep --only-matching 'qrt_[[:alnum:]]*'; }
# ask URL [options]: prints the status. Keeps the cookies in `jar`.
ask() { curl --silent --cookie jar --cookie-jar jar --output body --dump-header head --write-out '%{http_code}' "$@"; }
gets() { same "$(ask "${@:2}")" "$1"; }
send() { gets "$1" "$proxy/api/v1/$2" --header 'Content-Type: application/json' --data "$3"; }
location() { sed -n 's/^location: \(.*\)\r/\1/Ip' head; }
with_token() { rm -f jar && gets 201 "${2:-${url_of[1]}}/api/v1/session" --request POST --oauth2-bearer "$1"; }
# browse STATUS [options]: a browser asks for a private file.
browse() { gets "$1" "${url_of[1]}/tool.git/raw/main/one" --user-agent Mozilla/5.0 --header 'Accept: image/*' "${@:2}"; }
# person SUBJECT NAME [GROUPS]: logs in at the provider.
person() { printf '{"sub":"%s","preferred_username":"%s","groups":[%s]}' "$1" "$2" "${3-\"Staff\"}" >"$work/id/person"; }
# way_back VIEW: prints the URL with which the provider returns the browser.
way_back() { gets 303 "$proxy/api/v1/session/provider?view=$1" && gets 302 "$(location)" && location; }
# with_provider STATUS SUBJECT NAME [GROUPS]
with_provider() { rm -f jar && person "${@:2}" && gets "$1" "$(way_back /)"; }
is_user() { gets 200 "$proxy/api/v1/whoami" && grep "\"user\":\"$1\"" body; }
groups_of() { gets 200 "$proxy/api/v1/users" --oauth2-bearer "$ann" && sed 's/.*"name":"'"$1"'"[^[]*\[\([^]]*\).*/\1/; s/"//g' body; }

cd "$work" && restart 1 && quorate repo create tool --replicas 1 >/dev/null && git init --quiet w && test_commit w one && git -C w push --quiet "$url/tool.git" main || exit 1
ann=

test_expect_success 'the provider creates no first user' '
  with_provider 403 1 eve && grep "no administrator yet" body && ann=$(token_of user create ann --admin) && start 2'

test_expect_success 'a cookie without the token works on both nodes and after a restart' '
  with_token "$ann" && grep "^Set-Cookie: quorate-.*; HttpOnly; SameSite=Strict.$" head && test_must_fail grep "${ann:4:32}" head &&
  eventually gets 200 "${url_of[2]}/tool.git/raw/main/one" && restart 2 && eventually gets 200 "${url_of[2]}/tool.git/raw/main/one" &&
  grep "signed in.*by=ann/" "$work/1.log"'

test_expect_success 'it counts only for the own origin, and a browser gets no Basic challenge' '
  browse 200 --header "Sec-Fetch-Site: same-origin" && browse 200 --header "Sec-Fetch-Site: none" && browse 200 --referer "${url_of[1]}/" &&
  browse 401 --header "Sec-Fetch-Site: same-site" && browse 401 --header "Sec-Fetch-Site: cross-site" && browse 401 --header "Origin: null" &&
  browse 401 --referer "${url_of[2]}/" && browse 401 --referer "${url_of[1]}.example/" && browse 401 &&
  test_must_fail grep Basic head && grep "href=\"./../../../tool.git/raw/main/one\"" body &&
  gets 403 "${url_of[1]}/api/v1/session" --request POST --oauth2-bearer "$ann" --header "Origin: ${url_of[2]}" &&
  gets 403 "${url_of[1]}/api/v1/session" --request DELETE --header "Origin: ${url_of[2]}"'

test_expect_success 'a session does not renew itself, and a sign-out ends copies of the cookie' '
  gets 400 "${url_of[1]}/api/v1/session" --request POST && cp jar copy &&
  gets 200 "${url_of[1]}/api/v1/session" --request DELETE && grep Max-Age=0 head && cp copy jar &&
  gets 401 "${url_of[1]}/api/v1/whoami" && eventually gets 401 "${url_of[2]}/api/v1/whoami" && gets 200 "${url_of[1]}/api/v1/repositories"'

test_expect_success 'a session has the limits of its token, and ends with it' '
  with_token "$(token_of token create small --user ann --level read --expires 1h)" "$proxy" &&
  grep -E "^Set-Cookie: __Host-.*Max-Age=[0-9]{4};.*; Secure" head && is_user ann && send 403 users/ann/tokens "{\"name\":\"big\"}" &&
  quorate token revoke small --user ann && quorate token create small --user ann && gets 401 "$proxy/api/v1/whoami"'

test_expect_success 'a person returns from the provider through another node, and has the mapped groups' '
  gets 200 "$proxy/api/v1/server" && grep Acme body && person 7 Bea@Acme.org "\"Staff\",\"Ops\",\"Other\"" && back=$(way_back /repository/a%252Fb) &&
  cookie=$(awk "/attempt/ { print \$6 \"=\" \$7 }" jar) && rm jar && gets 303 "${url_of[2]}${back#"$proxy"}" --header "Cookie: $cookie" &&
  same "$(location)" "./../../../#/repository/a%2Fb" && cookie=$(grep --only-matching "__Host-[^=]*-session=[^;]*" head) && rm jar &&
  eventually gets 200 "$proxy/api/v1/whoami" --header "Cookie: $cookie" && same "$(groups_of bea@acme.org)" developers,operators &&
  grep "access changed.*create user bea@acme.org" "$work/2.log"'

test_expect_success 'the subject identifies the person, who makes a lasting token for Git' '
  quorate grant set developers read tool && with_provider 303 7 married "\"Staff\",\"R & D\"" && is_user bea@acme.org &&
  send 201 users/bea@acme.org/tokens "{\"name\":\"laptop\"}" && grep "\"expires_unix\":null" body &&
  remote=http://any:$(grep --only-matching "qrt_[[:alnum:]]*" body)@${url_of[1]#http://}/tool.git && git ls-remote "$remote" &&
  ssh-keygen -q -t ed25519 -N "" -f key && send 201 users/bea@acme.org/keys "{\"name\":\"laptop\",\"key\":\"$(<key.pub)\"}"'

test_expect_success 'mapped groups are withdrawn, also from a person who may no longer sign in' '
  quorate group create local && quorate group add local bea@acme.org && same "$(groups_of bea@acme.org)" developers,local &&
  with_provider 403 7 married "\"Ops\"" && grep allow_groups body && same "$(groups_of bea@acme.org)" local && test_must_fail git ls-remote "$remote"'

# by_key: what sshd would run for the key of Bea.
by_key() {
  local program=${QUORATE_SSH:-${QUORATE%/server/quorate}/ssh/quorate-ssh} type blob id
  read -r type blob _ <key.pub && id=$(QUORATE_SSH_SOCKET=$work/1.sock "$program" keys git "$type" "$blob" | grep --only-matching 'session [0-9a-f]*') &&
    QUORATE_SSH_SOCKET=$work/1.sock SSH_ORIGINAL_COMMAND="token create" "$program" session "${id#* }"
}
test_expect_success 'the tokens and keys of that person are suspended on all nodes, also after a restart' '
  quorate grant set local read tool && restart 2 && test_must_fail git ls-remote "$remote" 2>err && grep "are suspended" err &&
  gets 403 "${url_of[2]}/api/v1/whoami" --oauth2-bearer "$(grep --only-matching "qrt_[[:alnum:]]*" <<<"$remote")" &&
  test_must_fail by_key 2>err && grep "are suspended" err && quorate user list | grep "^bea.*(suspended)" &&
  for kind in token key; do quorate $kind list --user bea@acme.org | grep "^laptop.*(suspended)" || return 1; done'

test_expect_success 'a sign-in ends the suspension, and so does an administrator' '
  with_provider 303 7 married && git ls-remote "$remote" && by_key && with_provider 403 7 married "" && test_must_fail git ls-remote "$remote" &&
  quorate user resume bea@acme.org && git ls-remote "$remote"'

test_expect_success 'a proxy cannot name a suspended user, who can still sign in through it' '
  named=(--header "X-Remote-User: bea@acme.org") && with_provider 403 7 married "" &&
  gets 403 "$proxy/tool.git/raw/main/one" "${named[@]}" && grep "is suspended.*/api/v1/session/provider" body && person 7 married &&
  gets 303 "$proxy/api/v1/session/provider" "${named[@]}" && gets 302 "$(location)" && gets 303 "$(location)" "${named[@]}" &&
  rm jar && gets 200 "$proxy/tool.git/raw/main/one" "${named[@]}"'

test_expect_success 'a refused person loses the earlier sessions, and others keep theirs' '
  with_provider 303 20 stays && mv jar stays && with_provider 303 21 leaves && mv jar leaves && with_provider 403 21 leaves "" &&
  mv leaves jar && send 401 users/leaves/tokens "{\"name\":\"later\"}" && mv stays jar && is_user stays'

test_expect_success 'a name takes over only a user that the operator has listed, and no robot' '
  quorate user create build --robot && quorate user create old && quorate user create bob &&
  with_provider 409 8 Ann && with_provider 409 8 bob && grep adopt_users body && with_provider 409 8 build && with_provider 409 8 local &&
  with_provider 303 8 old && is_user old && with_provider 409 9 old && grep "sign-in failed.*another person" "$work/1.log"'

test_expect_success 'a session ends with its user, also if the name is used again' '
  with_provider 303 8 old && quorate user delete old && quorate user create old && gets 401 "$proxy/api/v1/whoami"'

test_expect_success 'a way back works once, and only for the attempt that began it' '
  person 10 cem && first=$(way_back /) && second=$(way_back //other.example%0D%0A) && third=$(way_back /) && mv jar copy &&
  gets 400 "$first" && grep "another browser" body && cp copy jar &&
  gets 400 "${first%&state=*}&state=${third#*&state=}" && grep invalid_grant body &&
  gets 303 "$second" && same "$(location)" "./../../../#//other.example%0D%0A" && cp copy jar && gets 400 "$second" &&
  gets 403 "${third%\?*}?error=%3Cb%3E&state=${third#*&state=}" && grep "refused: &lt;b&gt;" body &&
  gets 303 "$proxy/api/v1/session/provider" --header "Sec-Fetch-Site: cross-site" && same "$(location)" "./../../../#"'

test_expect_success 'a provider may take its time' '
  back=$(way_back /) && kill -STOP "${pid[provider]}" && { { sleep 6 && kill -CONT "${pid[provider]}"; } & } && gets 303 "$back" && is_user cem'

test_expect_success 'a changed configuration counts at the next sign-in' '
  with_provider 303 10 cem "\"Staff\",\"Ops\"" && sed -i "s/, \"operators\"//; s/\"Old\"/\"*\"/" "$work/quorate.toml" && restart 1 &&
  eventually with_provider 303 10 cem "\"Staff\",\"Ops\"" && same "$(groups_of cem)" developers && with_provider 409 11 ann && with_provider 303 11 bob'

test_expect_success 'without allow_groups, only allow_everyone creates users' '
  quorate user create dee && sed -i /^allow_groups/d "$work/quorate.toml" && restart 1 && eventually with_provider 303 10 cem "" &&
  with_provider 303 12 dee "" && with_provider 403 13 stranger && grep allow_everyone body &&
  echo "allow_everyone = true" >>"$work/quorate.toml" && restart 1 && eventually with_provider 303 13 stranger ""'

refuses() { sed "$1" "$work/quorate.toml" >bad.toml && test_must_fail "$QUORATE" serve --data bad --http 127.0.0.1:0 --peer 127.0.0.1:0 --config bad.toml 2>err && grep "$2" err; }
test_expect_success 'a mistake in the configuration ends the start' '
  refuses "s/^name.*/allow_groups = [\"Staff\"]/" contradicts &&
  refuses /^url/d server.url && refuses "s/\"developers\"/\"a b\"/" sign_in.groups && refuses s,id/secret,missing, sign_in.client_secret_file'

# add_key NAME: Ann adds a new key with a token that expires, and prints the answer.
add_key() {
  ssh-keygen -q -t ed25519 -N "" -f "$1" && curl --silent --fail --oauth2-bearer "$(token_of token create "$1" --user ann --expires 1h)" \
    --json "{\"name\":\"$1\",\"key\":\"$(<"$1.pub")\"}" "$proxy/api/v1/users/ann/keys"
}
test_expect_success 'suspensions and keys that expire wait for the cluster version, and do not raise it' '
  for node in 2 1; do kill -INT "${pid[$node]}" && wait "${pid[$node]}" && unset "pid[$node]" || return 1; done && rm -r "$work/data-1" &&
  sed -i "s/^allow_everyone.*/allow_groups = [\"Staff\"]/" "$work/quorate.toml" && printf "[unsafe]\ncluster_version = 6\n" >>"$work/quorate.toml" &&
  start 1 && quorate user create ann --admin && sed -i "/^.unsafe/,\$d" "$work/quorate.toml" && restart 1 &&
  eventually with_provider 303 7 bea && token=$(token_of token create laptop --user bea) &&
  with_provider 403 7 bea "" && gets 200 "$proxy/api/v1/whoami" --oauth2-bearer "$token" && add_key early | grep "\"expires_unix\":null" &&
  quorate cluster status | grep "whom the provider refuses" && quorate cluster finalize &&
  with_provider 403 7 bea "" && gets 403 "$proxy/api/v1/whoami" --oauth2-bearer "$token" && add_key late | grep "\"expires_unix\":[1-9]"'

test_done
