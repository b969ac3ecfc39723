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

readyz() { same "$(curl --silent --output /dev/null --write-out '%{http_code}' "$url/readyz")" "$1"; }
printf '[timeouts]\nannounce_stop_ms = 3600000\n' >"$work/long.toml"

test_expect_success 'a stop is announced to a load balancer, and a second signal ends the wait' '
  start_server --config "$work/long.toml" && readyz 200 && kill -TERM "$server_pid" && eventually readyz 503 &&
  git init --quiet work && test_commit work file && git -C work push "$url/tool.git" main && stop_server'

test_expect_success 'without a load balancer, and at SIGINT, the node stops at once' '
  start_server --config "$work/long.toml" && stop_server &&
  start_server --config "$work/long.toml" && readyz 200 && kill -INT "$server_pid" && wait "$server_pid" && server_pid='

test_expect_success 'a node that restarts without a majority does not stay ready' '
  start_member a && start_member b && start_member c && eventually has_voters 3 &&
  kill -KILL "${pid[@]}" && { wait "${pid[@]}" || :; } && start_member c &&
  eventually readyz 503'

test_done
