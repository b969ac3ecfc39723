#!/usr/bin/env bash
# The disk of one node of three is replaced by an older copy of itself.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

stop() { kill -TERM "${pid[$1]}" && wait "${pid[$1]}" && unset "pid[$1]"; }
push_through() { test_commit w "f$((++commits))" && git -C w push --quiet "${url_of[$1]}/project.git" main; }
sees() { same "$(git ls-remote "${url_of[$1]}/project.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }
# is_known_as ID: the nodes are 1, 2 and this one.
is_known_as() {
  same "$("$QUORATE" cluster status --json --server "${url_of[a]}" |
    python3 -c 'import json, sys; print(*(node["id"] for node in json.load(sys.stdin)["nodes"]))')" "1 2 $1"
}
status_says() { "$QUORATE" cluster status --server "${url_of[a]}" | grep "$1"; }
commits=0

# The first of two nodes votes alone, so it may have the only copy of a push.
test_expect_success 'a node that votes alone does not start with a damaged log' '
  start_member a && git init --quiet w && push_through a && start_member b && eventually sees b && push_through b &&
  stop a && cp -a "$work/data-a" "$work/whole" && damage "$(newest_log "$work/data-a")" &&
  test_must_fail "$QUORATE" serve --data "$work/data-a" --http 127.0.0.1:0 --peer 127.0.0.1:0 2>said && grep "is corrupt" said &&
  test ! -e "$work/data-a/lost-writes" && rm -r "$work/data-a" && mv "$work/whole" "$work/data-a" && start_member a && eventually sees a'

test_expect_success 'a node is copied, and goes on' '
  start_member c && eventually has_voters 3 &&
  stop c && cp -a "$work/data-c" "$work/old" && start_member c && eventually sees c && push_through a && push_through c && stop c'

# Node b stores what it has heard of c with the next entry of its log.
test_expect_success 'a restart of all nodes is no reason to refuse one' '
  start_member c && eventually sees c && push_through c && push_through b && eventually sees b &&
  stop b && start_member b && eventually sees b && push_through c && stop c'

test_expect_success 'with an older copy it becomes another node, and nothing is lost' '
  rm -r "$work/data-c" && cp -a "$work/old" "$work/data-c" && free_port >"$work/c.http" && start_member c &&
  eventually is_known_as 4 && eventually status_says "Node 4 joined again in place of node 3" && grep "started from an old copy" "$work/a.log" "$work/b.log" &&
  eventually has_voters 3 && eventually sees c && push_through c && sees a'

test_expect_success 'the old data is deleted then, and the node starts as usual' '
  eventually grep "damaged replica deleted.*partition=1" "$work/c.log" && stop c && start_member c && sees c && push_through c && sees b'

test_expect_success 'so does a node whose log is damaged' '
  stop c && damage "$(newest_log "$work/data-c")" && push_through a && start_member c && grep "store: damaged.*joins them again" "$work/c.log" &&
  eventually is_known_as 5 && eventually status_says "Node 5 found its log damaged" && test ! -e "$work/data-c/lost-writes" && eventually has_voters 3 && eventually sees c && push_through c && sees a &&
  eventually test ! -e "$work/data-c/damaged-store"'

test_expect_success 'the torn end of a log is no reason to join anew' '
  stop c && printf "\1\2\3" >>"$(newest_log "$work/data-c")" && start_member c && eventually sees c &&
  eventually status_says "Node 5 dropped the torn end of its log"'

test_done
