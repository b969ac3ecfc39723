#!/usr/bin/env bash
# HTTPS with stock Git: one node, then four, of which one has no replica. The administrator's socket. nginx.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "$0")/unpacked.sh"

declare -A pid url_of

"$QUORATE" cluster certificates "$work/tls" --node 127.0.0.1 >/dev/null || exit 1
export GIT_SSL_CAINFO=$work/tls/ca.crt CURL_CA_BUNDLE=$work/tls/ca.crt

start() {
  local name=$1 join=()
  [[ $name == 1 ]] || join=(--join "127.0.0.1:$(<"$work/1.peer")")
  start_node "$name" "$work/data-$name" --tls-cert "$work/tls/127.0.0.1.crt" --tls-key "$work/tls/127.0.0.1.key" \
    "${join[@]}" "${@:2}" || return
  pid[$name]=$node_pid
  url_of[$name]=$node_url
  url=$node_url
}
# Three replicas of the repository, so that one of four nodes has none.
has_replicas() {
  "$QUORATE" cluster status --json --server "${url_of[1]}" | python3 -c 'import json, sys
partitions = json.load(sys.stdin)["partitions"]
sys.exit(any(len(p["voters"]) != 3 for p in partitions if "group/project" in p["repositories"]))'
}
by_socket() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
with_token() { printf 'https://x:%s@%s' "$QUORATE_TOKEN" "${1#https://}"; }

test_expect_success 'push and clone over HTTPS, small and large' '
  start 1 && [[ $url == https://* ]] && git init --quiet w && test_commit w first &&
  git -C w push --quiet "$url/group/project.git" main &&
  head -c 20000000 /dev/urandom >w/large && git -C w add large && git -C w commit --quiet --message large &&
  git -C w push --quiet "$url/group/project.git" main && git clone --quiet "$url/group/project.git" c &&
  cmp w/large c/large && "$QUORATE" repo list --server "$url" | grep group/project'

test_expect_success 'the commands trust the authority that the configuration of Git names for the server' '
  (unset GIT_SSL_CAINFO CURL_CA_BUNDLE SSL_CERT_FILE && git init --quiet trusting && cd trusting &&
    git config http.https://other.example.sslCAInfo "$work/tls/ca.crt" &&
    test_must_fail "$QUORATE" repo list --server "$url" 2>err && grep -i certificate err &&
    git config "http.$url.sslCAInfo" "$work/tls/ca.crt" && "$QUORATE" repo list --server "$url" | grep group/project)'

test_expect_success 'Git refuses a certificate that it does not trust, and a URL without TLS is answered in words' '
  (unset GIT_SSL_CAINFO && test_must_fail git ls-remote "$url/group/project.git" 2>err && grep -i certificate err) &&
  curl --silent "http://${url#https://}/readyz" | grep "use a URL with https"'

test_expect_success 'root creates the first user on the socket, and needs no token there' '
  by_socket user create ann --admin >"$work/ann" && test_must_fail git ls-remote "$url/group/project.git" 2>/dev/null &&
  by_socket user list | grep ann && by_socket token create second --user ann | grep qrt_ &&
  test_must_fail "$QUORATE" user list --server "$url" 2>/dev/null'
QUORATE_TOKEN=$(sed -n 's/^token: //p' "$work/ann")
export QUORATE_TOKEN

test_expect_success 'a node without a replica passes requests on over TLS' '
  printf "[unsafe]\nfault_points = \"txn.before_apply=delay:30\"\n" >late && start 2 --config late && start 3 && start 4 && eventually has_replicas &&
  for node in 1 2 3 4; do
    test_commit w "on$node" && git -C w push --quiet "$(with_token "${url_of[$node]}")/group/project.git" main &&
      same "$(git ls-remote "$(with_token "${url_of[$node]}")/group/project.git" main | cut -f1)" "$(git -C w rev-parse main)" &&
      "$QUORATE" webhook list group/project --server "${url_of[$node]}" >/dev/null || return 1
  done && grep --quiet "by=\"*node [1-4]" "$work"/*.log &&
  "$QUORATE" repo log group/project --limit 4 --server "$url" >log && same "$(grep -c ann/first log)" 4'

test_expect_success 'a node without a replica allows no more than the others' '
  reader=$(by_socket token create reader --user ann --level read | sed -n "s/^token: //p") &&
  by_socket webhook add idle http://127.0.0.1:1/ --scope unused/ &&
  status() { curl --silent --output /dev/null --write-out "%{http_code} " "$@"; } &&
  for node in 1 2 3 4; do
    api=${url_of[$node]}/api/v1
    status "$api/webhooks?repository=group/project" &&
    status --request DELETE "$api/webhooks/idle?repository=group/project" &&
    status --oauth2-bearer "$reader" --json "{\"name\":\"fork$node\"}" "$api/repositories/group/project/fork" &&
    echo || return 1
  done >answers && same "$(sort -u answers)" "401 400 403 "'

test_expect_success 'a new token works at once, also through a node that applies late' '
  python3 - "${url_of[1]##*:}" "${url_of[2]##*:}" <<\PYTHON
import http.client, json, os, ssl, sys
trust = ssl.create_default_context(cafile=os.environ["GIT_SSL_CAINFO"])
first, second = (http.client.HTTPSConnection("127.0.0.1", int(port), context=trust) for port in sys.argv[1:])
def ask(node, token, method, path, body=None):
    node.request(method, "/api/v1/" + path, body, {"Authorization": "Bearer " + token, "Content-Type": "application/json"})
    return json.load(node.getresponse())
for i in range(3):
    made = ask(first, os.environ["QUORATE_TOKEN"], "POST", "users/ann/tokens", json.dumps({"name": f"new{i}"}))
    caller = ask(second, made["token"], "GET", "whoami")
    assert caller.get("user") == "ann", caller
PYTHON'

test_expect_success 'a writer may ask for three replicas' '
  writer=$(by_socket token create writer --user ann --level write | sed -n "s/^token: //p") &&
  QUORATE_TOKEN=$writer "$QUORATE" repo create group/three --replicas 3 --server "$url"'

test_expect_success 'a client that says nothing does not stay' '
  printf "[timeouts]\nheader_ms = 300\n" >quick && start_node silent "$work/silent" --config quick \
    --tls-cert "$work/tls/127.0.0.1.crt" --tls-key "$work/tls/127.0.0.1.key" && pid[9]=$node_pid && python3 - "${node_url##*:}" <<\PYTHON
import socket, sys
with socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=60) as silent:
    assert silent.recv(1) == b""
PYTHON'

test_expect_success 'a reload by systemd does not end a server without a certificate' '
  NOTIFY_SOCKET=$work/no-manager start_node plain "$work/plain" && pid[8]=$node_pid &&
  kill -HUP "$node_pid" && kill -TERM "$node_pid" && wait "$node_pid"'

test_expect_success 'a large push and a clone pass through nginx with the shipped example' '
  start_node behind "$work/behind" && pid[behind]=$node_pid && start_nginx &&
  QUORATE_TOKEN=$("$QUORATE" user create ann --admin --server "$proxy" | sed -n "s/^token: //p") &&
  git -C c push --quiet "$(with_token "$proxy")/a.git" main && git clone --quiet "$(with_token "$proxy")/a.git" proxied &&
  cmp w/large proxied/large && test_must_fail git ls-remote "$proxy/a.git"'

test_expect_success 'a failure to unpack nginx leaves the current folder alone' '
  mkdir precious && (cd precious && NEW_NGINX="" QUORATE=$work/no/such/quorate test_must_fail unpack nginx) && test -d precious'

test_done
