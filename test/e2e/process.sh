#!/usr/bin/env bash
# The server as a process: its limit of open files, its signals, and what a load balancer hears of it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

real=$QUORATE
# under WORDS...: from now on nodes start behind these words.
under() {
  printf '#!/bin/sh\nexec %s %q "$@"\n' "$*" "$real" >"$work/wrapped" && chmod +x "$work/wrapped" && QUORATE=$work/wrapped
}

test_expect_success 'a low soft limit of open files is raised' '
  under prlimit --nofile=256: && start_server &&
  awk "/open files/ { exit \$4 <= 256 }" "/proc/$server_pid/limits" && stop_server'

test_expect_success 'connections fit into a low hard limit' '
  under prlimit --nofile=512:512 && start_server &&
  grep "limits.connections lowered.*connections=256" "$work/server.log" && stop_server'
QUORATE=$real

test_done
