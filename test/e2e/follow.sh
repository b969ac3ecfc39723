#!/usr/bin/env bash
# Consumers: a repository's changes are followed over restarts, and one that is far behind misses nothing.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

repo() { "$QUORATE" repo "$@" --server "$url"; }
follow() { repo follow r --consumer "$1" --once; }
# The references of lines of changes, one a line.
refs() { python3 -c 'import json, sys
for line in sys.stdin:
    for ref in json.loads(line)["refs"]: print(ref["ref"])'; }
has_acknowledged() { prints_nothing curl --silent --fail "$url/api/v1/repositories/r/changes?consumer=$1"; }
push() { test_commit a "$1" && git -C a push --quiet "$url/r.git" "HEAD:refs/heads/$1"; }

start_server || exit 1

test_expect_success 'a consumer reads what is committed after it was made, once it is acknowledged never again' '
  git init --quiet a && push before && repo consumer create r mirror && push one && push two &&
  follow mirror >out && refs <out >names && printf "refs/heads/one\nrefs/heads/two\n" | cmp - names &&
  python3 -c "import json; c = json.loads(open(\"out\").readline()); assert c[\"refs\"][0][\"old\"] is None and c[\"actor\"] == \"127.0.0.1\", c" &&
  follow mirror >out && prints_nothing cat out'

test_expect_success 'what was not acknowledged is read again after kill -9' '
  push three && curl --silent --fail "$url/api/v1/repositories/r/changes?consumer=mirror" | refs >names &&
  same "$(cat names)" refs/heads/three && kill_server && start_server &&
  same "$(follow mirror | refs)" refs/heads/three && kill_server && start_server &&
  prints_nothing follow mirror'

test_expect_success 'follow waits for what comes' '
  repo consumer create r waiter && { "$QUORATE" repo follow r --server "$url" --consumer mirror >live & } && follower=$! &&
  { curl --silent --fail "$url/api/v1/repositories/r/changes?consumer=waiter&wait=20" >waited & } && waiter=$! &&
  push four && wait $waiter && same "$(refs <waited)" refs/heads/four &&
  eventually grep four live && eventually has_acknowledged mirror && kill $follower && { wait $follower || true; } &&
  repo consumer remove r waiter'

test_expect_success 'two that read have positions of their own' '
  repo consumer create r other && push five && same "$(follow other | refs)" refs/heads/five &&
  repo consumer list r | grep "^mirror .* follows" && same "$(follow mirror | refs)" refs/heads/five &&
  repo consumer remove r other && test_must_fail follow other 2>err && grep "no consumer other" err &&
  test_must_fail repo consumer create r mirror 2>err && grep "exists already" err'

test_expect_success 'removing the consumer .. does not delete its repository' '
  test_must_fail repo consumer remove r .. 2>err && grep "not valid names" err &&
  test_must_fail curl --silent --fail --request DELETE "$url/api/v1/repositories/r.git/consumers/.." && repo consumer list r'

test_on_one_node 'one that is far behind reads everything, although the log is gone' '
  repo consumer create r slow && for i in $(seq 25); do git -C a push --quiet "$url/r.git" "HEAD:refs/heads/s$i" || return 1; done &&
  repo config set r uploadpack.allowfilter false && stop_server && "$QUORATE" inspect "$data" log >out && grep "no entries" out && test_must_fail grep refs/heads/s1 out &&
  start_server && repo consumer list r | grep "^slow .* follows" && follow slow >out &&
  refs <out >names && seq --format "refs/heads/s%g" 25 | cmp - names && tail -n 1 out | grep "\"config\":\[{\"name\":\"uploadpack.allowfilter\""'

test_expect_success 'inspect shows the marks, the consumers and the remembered ids' '
  stop_server && "$QUORATE" inspect "$data" >out && grep "low-water marks: applied [0-9]*, objects durable [0-9]*; truncated" out &&
  grep "consumer mirror has acknowledged [0-9]*" out && grep "transaction ids: [0-9]* remembered, all from 6 on" out'

test_on_one_node 'inspect describes what the log keeps after a crash' '
  printf "[unsafe]\nfault_points = \"txn.before_ack=crash\"\n" >faults.toml && start_server --config faults.toml &&
  test_must_fail repo consumer create r late && wait_for_server_death && "$QUORATE" inspect "$data" log >out && grep "consumer late created" out'

test_done
