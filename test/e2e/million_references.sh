#!/usr/bin/env bash
# A repository of a million references is archived, expired and restored. Its base exceeds the largest log entry.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_all_tasks  # The limits hold beside them.

references=${REFERENCES:-1000000}
per_push=20000
archive=$work/archive
mkdir "$archive"
printf '[backup]\ntarget = "%s"\n' "$archive" >"$work/config"

# create FIRST COMMIT: one push. `git push` would first list all references.
create() {
  {
    awk -v first="$1" -v count="$per_push" -v id="$2" 'BEGIN {
      for (i = first; i < first + count; i++) {
        line = sprintf("%040d %s refs/keep/%0100d%s", 0, id, i, i == first ? "|report-status" : "")
        printf "%04x%s", length(line) + 4, line
      }
      printf "0000"
    }' | tr '|' '\0' && git -C w pack-objects --quiet --stdout </dev/null
  } >request &&
    curl --silent --show-error --fail --header 'Content-Type: application/x-git-receive-pack-request' --data-binary @request \
      "$url/many.git/git-receive-pack" >report && same "$(grep --count 'ok refs/' report)" "$per_push"
}

start_server --create-on-push true --config "$work/config" || exit 1

test_expect_success 'they are archived' '
  git init --quiet w && test_commit w first && git -C w push --quiet "$url/many.git" main &&
  for first in $(seq 1 "$per_push" "$references"); do create "$first" "$(git -C w rev-parse main)" || return; done &&
  git ls-remote "$url/many.git" >before && same "$(wc -l <before)" $((references + 2)) &&
  "$QUORATE" repo archive many --server "$url" && stop_server'

test_expect_success 'only the base stays' '
  start_server --config "$work/config" && sleep 2 && stop_server && "$QUORATE" backup expire "$archive" --keep 1s --scratch "$work" &&
  same "$(find "$archive/repositories" -name "*.changes" | wc -l)" 0'

test_expect_success 'all come back' '
  "$QUORATE" restore "$archive" --data "$work/restored" && data=$work/restored && start_server &&
  git ls-remote "$url/many.git" >after && cmp before after && stop_server'

test_done
