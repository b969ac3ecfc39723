#!/usr/bin/env bash
# GitLab's forks, pools and calls with a second repository, through each of four nodes, so that one has no replica.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"
resume_tasks choose_repack find_prunable

# Replicas move all the time, but nodes 1 and 2 keep theirs, because each is alone in its zone.
zones=([1]=a b c c)

copies() { ruby "$helpers/copies.rb" "$@"; }
at() { echo "default@tcp://127.0.0.1:${port_of[$1]}"; }

test_expect_success 'two repositories have replicas on three of four nodes' '
  for node in 1 2 3 4; do start_gitaly $node "" --zone "${zones[node]}" || return 1; done && all=("$(at 1)" "$(at 2)" "$(at 3)" "$(at 4)") &&
  copies make_histories && copies origins "$(at 1)" && eventually find_group 1 gitlab/default/sha1'

test_expect_success 'a fork has the branches and tags, and at once no other objects' 'copies forks "${all[@]}"'

test_expect_success 'a fork of one branch, or of none; a refused fork leaves nothing' 'copies special_forks "$(at "$outsider")"'

test_expect_success 'FetchSourceBranch copies only what is missing, also from another node' '
  copies source_branches "${all[@]}" && cat "$work"/[1-4].log | grep "PostUploadPackWithSidechannel.*code=OK"'

test_expect_success 'a member of a pool reports only its own files, and outlives the pool' 'copies pools "${all[@]}"'

test_expect_success 'each RPC was called' 'has_called_all_of copies/forks.cc copies/pools.cc'

test_expect_success 'a follower that applies late shows the objects of a new fork by their ids, and no others' '
  stop_member 2 && start_gitaly 2 "$(printf "[unsafe]\nfault_points = \"txn.before_apply=delay:300\"")" --zone "${zones[2]}" &&
  copies late_fork "$(at 1)" "$(at 2)" && stop_member 2 && start_gitaly 2 "" --zone "${zones[2]}"'

test_expect_success 'a fork whose node dies stays hidden, and the next creation replaces it' '
  victim=1 other=2 && stop_member "$victim" &&
  start_gitaly "$victim" "$(printf "[unsafe]\nfault_points = \"cluster.fork_before_prune=crash\"")" --zone "${zones[victim]}" &&
  copies lost_fork "$(at "$victim")" lost.git "$(at "$victim")" && wait_for_end "$victim" &&
  copies fork_again "$(at "$other")" lost.git "$(at "$other")"'

test_done
