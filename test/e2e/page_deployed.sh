#!/usr/bin/env bash
# The web UI as a company runs it: three nodes, nginx with HTTPS and a path in front of a follower, a provider for signing in, and sshd.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/sshd.sh
source "$(dirname "$0")/sshd.sh"

cd "$work" && "$QUORATE" cluster certificates tls --node 127.0.0.1 >/dev/null && mkdir id.d && echo secret >id.d/secret || exit 1
export CURL_CA_BUNDLE=$work/tls/ca.crt GIT_SSL_CAINFO=$work/tls/ca.crt
free_port >1.http && start_member 1 --zone 1 && start_nginx /git || exit 1
python3 "$source_dir/test/e2e/provider.py" "$work/id.d" "$work"/tls/127.0.0.1.{crt,key} "$proxy/api/v1/session/callback" 2>id.d/log &
pid[provider]=$!
eventually test -s id.d/issuer || exit 1
cat >common.toml <<EOF
[server]
url = "$proxy"
[cluster]
leader_zones = ["2", "3"]
[webhooks]
allow = "127.0.0.1"
[sign_in]
name = "Acme"
issuer = "$(<id.d/issuer)"
ca_file = "$work/tls/ca.crt"
client_id = "quorate"
client_secret_file = "$work/id.d/secret"
allow_groups = ["Staff"]
groups = { Staff = "developers" }
[ssh]
url = "$remote"
EOF
cp common.toml 2.toml && cp common.toml 3.toml && cat common.toml - <<<"socket = \"$QUORATE_SSH_SOCKET\"" >1.toml || exit 1
kill -INT "${pid[1]}" && wait "${pid[1]}" || exit 1
for node in 1 2 3; do start_member $node --zone $node --config "$work/$node.toml" || exit 1; done
data=$work/data-1 && url=unix:$data/admin.sock
quorate() { "$QUORATE" "$@" --server "$url"; }
{
  eventually has_voters 3 && eventually leads_nothing && eventually listens && ssh-keyscan -p "$port" 127.0.0.1 >host_keys &&
    quorate user create ann --admin && quorate group create developers && quorate grant set developers admin team/
} >setup 2>&1 || ! cat setup || exit 1

test_expect_success 'a member works in a browser, also while the leader fails' '
  in_browser page_deployed.py "$proxy" "$work" "$QUORATE" "${pid[2]}" "${pid[3]}"'

test_done
