#!/usr/bin/env bash
# The timers of a node do not depend on the wall clock. The preloaded clock is a day ahead of the kernel's, so a wait for a
# time of day lasts a day longer, as it does when the clock is set back meanwhile.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

test_expect_success 'a node archives a push, and stops' '
  cc -shared -fPIC -o "$work/shifted_clock.so" "$source_dir/test/e2e/shifted_clock.c" && truncate --size 1 "$work/days" &&
  mkdir "$work/archive" && printf "[backup]\ntarget = \"%s\"\n" "$work/archive" >config &&
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$work/shifted_clock.so SHIFTED_CLOCK=$work/days \
    start_server --create-on-push true --config config &&
  git init --quiet w && test_commit w first && git -C w push --quiet "$url/tool.git" main &&
  is_archived() { "$QUORATE" backup list "$work/archive" | grep tool; } && eventually is_archived && stop_server'

test_done
