#!/usr/bin/env bash
# After many pushes a restore reads few files.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_tasks choose_repack find_prunable

archive=$work/archive
mkdir "$archive"
printf '[backup]\ntarget = "%s"\n' "$archive" >"$work/config"
# Those of 41 changes and more.
joint() { basename --multiple "$archive"/repositories/*/*.changes | cut -d. -f1 | awk -F- '$2 - $1 > 40'; }
is_joint() { [[ -n $(joint) ]]; }

start_server --create-on-push true --config "$work/config" || exit 1

test_expect_success 'segments are joined, and the joint one replaces them' '
  git init --quiet w && for i in $(seq 70); do test_commit w "c$i" && git -C w push --quiet "$url/tool.git" main && sleep 4.3 || return 1; done &&
  eventually is_joint && git ls-remote "$url/tool.git" >before && stop_server && last=$(joint | tail -1) && end=${last#*-} &&
  for file in "$archive"/repositories/*/*.changes; do
    name=$(basename "$file" | cut -d. -f1) &&
    if [[ $name != "$last" && ! ${name#*-} > $end ]]; then rm "$file"; fi || return 1
  done && ls "$archive"/repositories/* &&
  "$QUORATE" restore "$archive" --data "$work/restored" && start_node restored "$work/restored" && other_pids+=("$node_pid") &&
  git ls-remote "$node_url/tool.git" >after && same "$(<after)" "$(<before)" && "$QUORATE" repo log tool --server "$node_url" --limit 1000 | grep --count refs/heads/main | grep 70'

test_done
