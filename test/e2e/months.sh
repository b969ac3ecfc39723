#!/usr/bin/env bash
# Months pass for a real server with its default periods, and no job is started by hand. It covers what a year in the
# simulator (src/sim/README.md) lacks: imports, mirrors, trials in a child process, and the status as text.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"
resume_all_tasks

echo 'keep = "30d"' >>"$work/config"
source_git=$work/trash/old/tool.git
all=(pushed imported mirrored)

set_clock() { truncate --size "$1" "$work/days"; }
set_day() { set_clock "$1" && truncate --size "$1" "$work/passed"; }
start() {
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$work/shifted_clock.so SHIFTED_CLOCK=$work/days \
    PASSED_DAYS=$work/passed start_server --create-on-push true --config "$work/config"
}
# restart_on DAY: the server has been running until then, for all that it can tell. The wall clock follows after the stop,
# because a restore test that the stop interrupts would be repeated only six hours later.
restart_on() { truncate --size "$1" "$work/passed" && stop_server && set_clock "$1" && start; }
# start_under_clock DAY: only the wall clock differs.
start_under_clock() { stop_server && set_clock "$1" && start; }
# The hourly round would do the same.
stamp_all() { for name in "${all[@]}"; do q repo gc "$name" || return; done; }
reports() { q cluster status >shown && grep -- "$1" shown; }
serves() { git init --quiet --bare fetched && git -C fetched fetch --quiet "$url/$1.git" "$2" && rm -r fetched || ! rm -r fetched; }
all_serve() { for name in "${all[@]}"; do serves "$name" "$1" || return; done; }
has_no_pack_with() {
  for index in "$data"/partitions/*/objects/pack/*.idx; do
    git show-index <"$index" >listed && ! grep "$1" listed || return
  done
}
# push_to_all REFSPEC...: the mirror gets it from its source.
push_to_all() {
  git -C w push --quiet "$url/pushed.git" "$@" && git -C w push --quiet "$url/imported.git" "$@" &&
    git -C w push --quiet "$source_git" "$@" && eventually equal mirrored "$source_git"
}
# The next run of the mirror comes by itself, after a restart on a later day.
push_on() { test_commit w "day-$1" && git -C w push --quiet "$source_git" main && restart_on "$1" && push_to_all main; }
rehearsals() { same "$(grep --count "restore rehearsed" "$work/server.log")" "$1"; }
is_below() { awk -v value="$(metric "$1")" -v limit="$2" 'BEGIN { exit !(value != "" && value < limit) }'; }

test_expect_success 'a pushed, an imported and a mirrored repository lose a branch' '
  cc -shared -fPIC -o "$work/shifted_clock.so" "$source_dir/test/e2e/shifted_clock.c" && set_day 0 && start &&
  git init --quiet w && test_commit w first && git -C w branch stays && git -C w checkout --quiet -b gone && test_commit w secret &&
  gone=$(git -C w rev-parse gone) && git -C w checkout --quiet main && git clone --quiet --bare w "$source_git" &&
  git -C w push --quiet --all "$url/pushed.git" && q repo import "$source_git" --as imported &&
  q repo create mirrored && q mirror add mirrored old --from "$old/tool.git" --every 1d && eventually equal mirrored "$source_git" &&
  git -C w push --quiet "$source_git" :gone && restart_on 2 && eventually equal mirrored "$source_git" &&
  git -C w push --quiet "$url/pushed.git" :gone && git -C w push --quiet "$url/imported.git" :gone && stamp_all'

test_expect_success 'all are rehearsed, and keep the branch for nine days' '
  push_on 4 && eventually reports "every repository was rehearsed" && rehearsals 3 && push_on 11 && all_serve "$gone"'

test_expect_success 'no jump of the clock and no start under a wrong one removes anything' '
  find "$work/archive/repositories" -type f >archived &&
  set_clock 400 && stamp_all && all_serve "$gone" &&
  start_under_clock 31 && stamp_all && all_serve "$gone" &&
  start_under_clock 400 && stamp_all && all_serve "$gone" &&
  "$QUORATE" backup expire "$work/archive" --scratch "$work/tmp" >said && grep "deleted 0 files" said && xargs ls <archived &&
  start_under_clock 11'

test_expect_success 'the branch is pruned, although each repository has a push every week' '
  push_on 17 && eventually has_no_pack_with "$gone" && test_must_fail serves pushed "$gone"'

test_expect_success 'rehearsals and scrubbing come due' '
  push_on 40 && eventually rehearsals 6 &&
  { eventually is_below quorate_scrub_age_seconds 86400 || eventually is_below quorate_scrub_age_seconds 86400; } &&
  q cluster health --wait 60 && "$QUORATE" backup verify "$work/archive" --scratch "$work/tmp" && stop_server'

test_done
