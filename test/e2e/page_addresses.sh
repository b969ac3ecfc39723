#!/usr/bin/env bash
# The addresses of the page, in Chromium and in Git. Nginx serves the node below a path, and a provider signs in.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "$0")/unpacked.sh"

cd "$work" && "$QUORATE" cluster certificates tls --node 127.0.0.1 >/dev/null && mkdir id && echo secret >id/secret || exit 1
export CURL_CA_BUNDLE=$work/tls/ca.crt
free_port >1.http && start_member 1 && start_nginx /git || exit 1
python3 "$source_dir/test/e2e/provider.py" "$work/id" "$work"/tls/127.0.0.1.{crt,key} "$proxy/api/v1/session/callback" 2>id/log &
pid[provider]=$!
eventually test -s id/issuer && echo '{"sub":"1","preferred_username":"bob","groups":["Staff"]}' >id/person || exit 1
cat >quorate.toml <<EOF
[server]
url = "$proxy"
[sign_in]
name = "Acme"
issuer = "$(<id/issuer)"
ca_file = "$work/tls/ca.crt"
client_id = "quorate"
client_secret_file = "$work/id/secret"
allow_groups = ["Staff"]
EOF
kill -INT "${pid[1]}" && wait "${pid[1]}" && start_member 1 --config "$work/quorate.toml" || exit 1
quorate() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock" >/dev/null; }

git init --quiet w && mkdir w/info && for name in info/refs "a+b &%2F?'é#L1" $'caf\xe9'; do seq 3 >"w/$name"; done
git -C w add . && git -C w commit --quiet --message first || exit 1
for name in team/old 'team/c# é' team/-/tags metrics a/raw/b/c a/info/refs a/config; do
  quorate repo create "$name" && name=${name/'# '/%23%20} && git -C w push --quiet "$url/$name.git" main || exit 1
done
quorate repo rename team/old team/tool || exit 1

test_expect_success 'Git clones the address of a repository, and gets a hint for other views' '
  for path in team/tool team/tool/ team/tool.git/; do git ls-remote --exit-code "$url/$path" main || return; done &&
  for path in "" "#/repository/team%2Ftool" team/tool.git/-/tags "team/tool.git/-/tree?rev=main"; do
    ! git clone "$url/$path" copy 2>said && grep "^remote: .*SERVER/NAME.git" said || return
  done'

test_expect_success 'the commands reach a name that ends like a route, although nginx decodes the path' '
  by_proxy() { GIT_SSL_CAINFO=$CURL_CA_BUNDLE "$QUORATE" repo "$@" --server "$proxy"; } &&
  by_proxy info a/config | grep a/config && by_proxy set a/config --default-branch main && by_proxy protect a/config main &&
  by_proxy create a/consumers/b && by_proxy delete a/consumers/b'

quorate user create ann --admin && quorate grant set authenticated read '*' || exit 1
answer_for() { curl --silent --include --header 'Accept: text/html' "$url/$1" | grep --invert-match --ignore-case '^date:\|-id:'; }

test_expect_success 'a stranger gets the same answer whether a repository exists or not' '
  for rest in "" / .git .git/-/tags; do
    answer_for "team/tool$rest" >known && grep page.js known && answer_for "none/such$rest" | diff - known || return
  done &&
  same "$(answer_for a/raw/b/c)" "$(answer_for a/raw/b/d)"'

test_expect_success 'the addresses work in a browser' '
  in_browser page_addresses.py "$proxy"'

test_done
