#!/usr/bin/env bash
# Four nodes: one of them has no replica of a repository, and its clients do not notice.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

fourth='' there=''  # The node without a replica, and the URL of the repository there.

# The node without a replica of the repository, as its first node knows.
without_replica() {
  "$QUORATE" cluster status --json --server "${url_of[1]}" | python3 -c 'import json, sys
status = json.load(sys.stdin)
voters = next(p["voters"] for p in status["partitions"] if "group/project" in p["repositories"])
print(*({node["id"] for node in status["nodes"]} - set(voters)))'
}
# The node that answered the newest forwarded request.
answered() { grep --only-matching 'node [0-9]*' <(grep 'target=/group/project' "$work/$fourth.log") | tail -n 1 | cut -d' ' -f2; }
sees() { same "$(git ls-remote "$there" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }

test_expect_success 'a repository has replicas on three of four nodes' '
  for node in 1 2 3 4; do start_member $node || return 1; done &&
  git init --quiet w && test_commit w first && git -C w push --quiet "${url_of[1]}/group/project.git" main &&
  fourth=$(without_replica) && [[ $fourth == [234] ]] && there=${url_of[$fourth]}/group/project.git'

test_expect_success 'the fourth node lists references, in all versions of the protocol' '
  sees && for version in 0 1; do
    same "$(git -c protocol.version=$version ls-remote "$there" main | cut -f1)" "$(git -C w rev-parse main)" || return 1
  done'

test_expect_success 'it takes pushes, and clones from it are whole' '
  test_commit w second && git -C w push --quiet "$there" main && git clone --quiet "$there" small && sees &&
  same "$(git -C small rev-parse HEAD)" "$(git -C w rev-parse main)"'

test_expect_success 'so does a push of 20 MB' '
  head -c 20000000 /dev/urandom >w/large && git -C w add large && git -C w commit --quiet --message large &&
  git -C w push --quiet "$there" main && git clone --quiet "$there" big && cmp w/large big/large'

connections() { url=${url_of[$fourth]} metric quorate_http_forwarding_connections_total; }
test_expect_success 'it keeps its connections to the others' '
  before=$(connections) && curl --silent --fail --fail-early "$there/info/refs?service=git-upload-pack#[1-50]" >/dev/null &&
  (($(connections) - before < 25))'

# The first attempt is tentative, so the server checks this pack twice.
test_expect_success 'a push of several pieces is refused in part' '
  head -c 700000 /dev/urandom >w/middle && git -C w add middle && git -C w commit --quiet --message middle &&
  test_must_fail git -C w push "$there" main main:refs/quorate/x 2>why && same "$(grep -c "remote rejected" why)" 1 &&
  git -C big pull --quiet && cmp w/middle big/middle'

test_expect_success 'a branch that one node protects is protected on all at once' '
  git -C w push --quiet "$there" main:kept && "$QUORATE" repo config set group/project protect.refs/heads/kept.push writers --server "${url_of[1]}" &&
  test_must_fail git -C w push "$there" +main~1:kept 2>why && grep "remote rejected" why &&
  test_must_fail git -C w push "$there" :kept && git -C w push --quiet "$there" main:kept'

test_expect_success 'a refused push gets its reason' '
  git -C w push --quiet "$there" main~1:refs/heads/other && test_must_fail git -C w push "$there" +main:refs/quorate/x 2>why &&
  grep "remote rejected" why'

test_expect_success 'the API answers there, and knows the client' '
  "$QUORATE" repo info group/project --server "${url_of[$fourth]}" &&
  curl --silent --fail --interface 127.0.0.2 --request PATCH --header "Content-Type: application/json" \
    --data "{\"default_branch\":\"other\"}" "${url_of[$fourth]}/api/v1/repositories/group/project" &&
  "$QUORATE" repo log group/project --server "${url_of[$fourth]}" >log && grep 127.0.0.2 log'

test_expect_success 'it can have another node lead' '
  partition=$("$QUORATE" cluster status --server "${url_of[$fourth]}" | awk "/group.project/ { print \$1; exit }") &&
  for node in 1 2 3 4; do
    [[ $node == "$fourth" ]] || "$QUORATE" cluster transfer-leader "$partition" $node --server "${url_of[$fourth]}" || return 1
  done && sees'

test_expect_success 'a name that does not exist gets 404' '
  test_must_fail "$QUORATE" repo info no/such --server "${url_of[$fourth]}" 2>why && grep "no repository" why'

misses_a_node() { "$QUORATE" cluster status --server "${url_of[$fourth]}" | grep "Not reachable: node"; }
test_expect_success 'the node that answered is killed, and the next one answers' '
  gone=$(answered) && [[ $gone == [1234] ]] &&
  { for client in 1 2 3 4; do while kill -0 "${pid[$gone]}" && git ls-remote "$there"; do :; done & done; } >asked 2>&1 &&
  eventually grep --quiet refs/heads/main asked && kill -KILL "${pid[$gone]}" && eventually misses_a_node && kill -0 "${pid[$fourth]}" &&
  "$QUORATE" repo info group/project --server "${url_of[$fourth]}" &&
  test_commit w third && git -C w push --quiet "$there" main && sees && git clone --quiet "$there" after &&
  [[ $(answered) != "$gone" ]]'

test_expect_success 'a repository that is deleted through the fourth node is gone' '
  "$QUORATE" repo delete group/project --server "${url_of[$fourth]}" && test_must_fail git ls-remote "$there"'

test_expect_success 'all nodes stop cleanly' '
  for node in 1 2 3 4; do [[ $node == "$gone" ]] || { kill -TERM "${pid[$node]}" && wait "${pid[$node]}"; } || return 1; done'

test_done
