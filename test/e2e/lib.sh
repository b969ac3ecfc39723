# Sourced by every end-to-end test: real git against a real server on a loopback port that the kernel picks.
#
#   test_expect_success 'what holds' 'commands'    one chain of && (tools/check_chains.py), run in the test's own directory
#   test_on_one_node 'what holds' 'commands'       the same for what does not hold in a cluster
#   test_must_fail COMMAND...                       fails, but by exit code, not by a signal
#   start_server [options of quorate serve]; stop_server; kill_server; $url, $server_pid, $data
#   start_follower [options]                        like start_server, but $url is a follower of three nodes
#   start_member NAME [options]; ${pid[NAME]}, ${url_of[NAME]}
#   resume_tasks NAME...; resume_all_tasks          nodes that start afterwards run these background tasks
#
# The binary is $QUORATE (default: the debug build). With VERBOSE=1 the commands' output is shown. With QUORATE_NODES=3 the
# server is a cluster of three nodes whose leaders change all the time.
# shellcheck shell=bash

set -uo pipefail

[[ ${QUORATE_BROWSER:-} != firefox ]] || command -v firefox-esr >/dev/null || { echo "skipped: run tools/install firefox"; exit 77; }

source_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
[[ -v any_python || -x $source_dir/build/python/bin/python3 ]] || { echo "build/python is missing: run tools/install test" >&2; exit 1; }
PATH=$source_dir/build/python/bin:$PATH
QUORATE=${QUORATE:-$source_dir/build/dev/src/server/quorate}
work=$(mktemp -d "${TMPDIR:-/tmp}/quorate-e2e.XXXXXX")
data=$work/data
server_pid=
other_pids=()  # Of the other nodes.
passed=0
failed=0
count=0

# Nothing of the machine's or the user's Git configuration may leak in.
export HOME=$work/home XDG_CONFIG_HOME=$work/home GIT_CONFIG_NOSYSTEM=1 GIT_TERMINAL_PROMPT=0 LC_ALL=C
export GIT_TEMPLATE_DIR=  # A clone gets no sample hooks, which take longer to make and remove than all else.
export GIT_AUTHOR_NAME=Author GIT_AUTHOR_EMAIL=author@example.org
export GIT_COMMITTER_NAME=Committer GIT_COMMITTER_EMAIL=committer@example.org
export NO_PROXY='*' no_proxy='*'
# Nor temporary files of a test that runs beside this one.
export TMPDIR=$work/tmp
mkdir -p "$HOME" "$TMPDIR" "$work/ports"
git config --global init.defaultBranch main
git config --global advice.detachedHead false
git config --global protocol.version 2

# kill_own PID...: kills those that still belong to this test. The id of a process that has ended is soon another test's.
kill_own() {
  local process
  for process in "$@"; do
    if grep --quiet --line-regexp "PPid:.$$" "/proc/$process/status" ||
      grep --quiet --fixed-strings "$work" "/proc/$process/"{environ,cmdline}; then
      kill -KILL "$process"
    fi
  done 2>/dev/null
}

cleanup() {
  kill_own ${server_pid:+"$server_pid"} "${other_pids[@]}" "${pid[@]}"
  if ((failed)) || [[ -n ${KEEP:-} ]]; then
    rm -rf "$work/ports"
    printf 'kept: %s\n' "$work" >&2
  else
    rm -rf "$work"
  fi
}
trap cleanup EXIT

# These would move replicas and rewrite files under a test. A former release knows no pause, and needs an empty list.
read -ra paused_tasks <<<"${QUORATE_PAUSED_TASKS-balance choose_repack find_prunable scrub}"
resume_all_tasks() { paused_tasks=(); }
resume_tasks() {
  local task left=()
  for task in "${paused_tasks[@]}"; do
    [[ " $* " == *" $task "* ]] || left+=("$task")
  done
  paused_tasks=("${left[@]}")
}

# with_key TABLE LINE [options]: sets $with_key to these options of quorate serve, whose configuration now has the line in that table.
with_key() {
  local table=[$1] line=$2 config=/dev/null changed
  shift 2
  with_key=()
  while (($#)); do
    if [[ $1 == --config ]]; then config=$2 && shift; else with_key+=("$1"); fi
    shift
  done
  changed=$(mktemp "$work/config.XXXXXX") && with_key+=(--config "$changed") && awk -v table="$table" -v line="$line" '
    { print }
    $0 == table { print line; added = 1 }
    END { if (!added) print table "\n" line }' <"$config" >"$changed"
}

# Starts the server on $data and waits until it is ready; $url is then its address.
start_server() {
  start_node server "$data" "$@" || return
  server_pid=$node_pid
  url=$node_url
  ((${QUORATE_NODES:-1} == 1)) || start_others "$@"
}

# start_node NAME DATA [options]: $node_pid and $node_url; its files are $work/NAME.out and $work/NAME.log.
start_node() {
  local name=$1 directory=$2 tries
  shift 2
  if ((${#paused_tasks[@]})); then
    with_key unsafe "paused_tasks = \"${paused_tasks[*]}\"" "$@" || return
    set -- "${with_key[@]}"
  fi
  # Other nodes find a node that was restarted at the same address.
  [[ -s $work/$name.peer ]] || free_port >"$work/$name.peer"
  : >"$work/$name.out"
  # A test that writes $work/NAME.http chooses the port for clients.
  "$QUORATE" serve --data "$directory" --http "127.0.0.1:$(cat "$work/$name.http" 2>/dev/null || echo 0)" --peer "127.0.0.1:$(<"$work/$name.peer")" "$@" \
    >"$work/$name.out" 2>>"$work/$name.log" &
  node_pid=$!
  for ((tries = 0; tries < 2400; tries++)); do
    node_url=$(sed -n 's/^quorate: serving \(https\?:[^ ]*\).*/\1/p' "$work/$name.out")
    if [[ -n $node_url ]] && is_ready "$directory" "$node_url"; then
      return 0
    fi
    kill -0 "$node_pid" 2>/dev/null || break
    sleep 0.025
  done
  printf 'node %s did not become ready\n' "$name" >&2
  tail -n 20 "$work/$name.log" >&2
  return 1
}

# is_ready DATA URL: a probe through the socket does not make the node announce its stop.
is_ready() {
  if [[ -S $1/admin.sock ]]; then
    curl --silent --fail --output /dev/null --unix-socket "$1/admin.sock" http://localhost/readyz
  else
    curl --silent --fail --output /dev/null "$2/readyz"
  fi
}

# start_member NAME [options]: a node of a cluster of its own, whose first one founds it. $url is its address.
declare -A pid=() url_of=()
founder=
start_member() {
  local name=$1 join=()
  shift
  founder=${founder:-$name}
  [[ $name == "$founder" ]] || join=(--join "127.0.0.1:$(<"$work/$founder.peer")")
  start_node "$name" "$work/data-$name" "${join[@]}" "$@" || return
  pid[$name]=$node_pid
  url_of[$name]=$node_url
  url=$node_url
}

# A port that nobody uses, and that the kernel gives to nobody: a node that is restarted finds its own free again.
# A file in $work/ports reserves it while nothing listens, also against the tests that run beside this one.
free_port() {
  python3 -c 'import glob, os, random, socket, sys
os.chdir(sys.argv[1])
while True:
    port = random.randrange(15000, 32768)
    with socket.socket() as free:
        try:
            free.bind(("127.0.0.1", port))
        except OSError:
            continue
    try:
        open(str(port), "x").close()
    except FileExistsError:
        continue
    if len(glob.glob(f"../../quorate-e2e.*/ports/{port}")) <= 1:
        print(port)
        break' "$work/ports"
}

# $url stays that of the first node, whose data and log the tests look at.
start_others() {
  local node
  for ((node = 2; node <= QUORATE_NODES; node++)); do
    join_server "$node" "$@" || return
  done
  url=unix:$data/admin.sock eventually has_voters "$QUORATE_NODES" || return
  rm -f "$work/moves"
  (python3 "$source_dir/test/e2e/move_leaders.py" "$data/admin.sock" "$server_pid" >"$work/moves" 2>"$work/moves.log" &)
  eventually test -s "$work/moves"
}

# join_server NUMBER [options]
join_server() {
  start_node "node$1" "$data-$1" --join "127.0.0.1:$(<"$work/server.peer")" "${@:2}" && other_pids+=("$node_pid")
}

# The first node is outside the leader zones, so it leads a repository only briefly after it has created it.
# With QUORATE_NODES=3 the leaders change all the time instead.
start_follower() {
  ((${QUORATE_NODES:-1} == 1)) || { start_server "$@"; return; }
  with_key cluster 'leader_zones = ["b", "c"]' "$@" && set -- "${with_key[@]}" &&
    start_server --zone a "$@" && join_server 2 --zone b "$@" && join_server 3 --zone c "$@" &&
    url=unix:$data/admin.sock eventually has_voters 3 && eventually leads_nothing
}

# Other nodes than the first one lead all partitions.
leads_nothing() {
  "$QUORATE" cluster status --json --server "unix:$data/admin.sock" |
    python3 -c 'import json, sys
sys.exit(any(p["leader"] not in (2, 3) for p in json.load(sys.stdin)["partitions"]))'
}

# Each partition has so many voters.
has_voters() {
  "$QUORATE" cluster status --json --server "$url" |
    python3 -c 'import json, sys
partitions = json.load(sys.stdin)["partitions"]
sys.exit(any(len(p["voters"]) != int(sys.argv[1]) for p in partitions))' "$1"
}

# newest_log DATA: the write-ahead log's newest file.
newest_log() { find "$1" -name '*.log' -size +0 -path '*db*' | sort | tail -n 1; }

# Changes one byte of FILE, a third of the way from its begin.
damage() {
  local at=$(($(stat --format %s "$1") / 3))
  local byte
  byte=$(od --address-radix n --skip-bytes "$at" --read-bytes 1 --format u1 "$1" | tr --delete ' ')
  chmod u+w "$1" || return  # Git's packs are read-only.
  printf '%b' "\\x$(printf '%x' $((byte ^ 255)))" | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
}

# SIGTERM, and waits for a clean end of each node. The first one needs the others for the requests that it still has.
stop_server() {
  local status=0 pid
  for pid in "$server_pid" "${other_pids[@]}"; do
    kill -TERM "$pid" && wait "$pid" || status=$?
  done
  other_pids=()
  server_pid=
  return "$status"
}

kill_server() {
  local all=(${server_pid:+"$server_pid"} "${other_pids[@]}")
  ((${#all[@]})) || return 0
  kill -KILL "${all[@]}" 2>/dev/null
  wait "${all[@]}" 2>/dev/null
  server_pid=
  other_pids=()
  return 0
}

# Waits for a server that a fault point will end; fails, and ends it, if it still lives after half a minute.
wait_for_server_death() {
  local tries
  for ((tries = 0; tries < 600; tries++)); do
    if ! kill -0 "$server_pid" 2>/dev/null; then
      wait "$server_pid" 2>/dev/null
      server_pid=
      kill_server
      return 0
    fi
    sleep 0.05
  done
  printf 'the server passed its fault point alive\n' >&2
  kill_server
  return 1
}

test_expect_success() {
  local title=$1 commands=$2 log=$work/test.out status=0 begun
  ((count++))
  TZ=UTC printf -v begun '%(%FT%T)T' -1
  mkdir -p "$work/trash"
  # In this shell, so that variables and the server's pid survive.
  pushd "$work/trash" >/dev/null || exit 1
  exec 7>&1 8>&2
  if [[ -n ${VERBOSE:-} ]]; then
    run_body "$commands" || status=$?
  else
    run_body "$commands" >"$log" 2>&1 || status=$?
  fi
  exec 7>&- 8>&-
  popd >/dev/null || exit 1
  if ((status == 0)); then
    ((passed++))
    printf 'ok %d - %s\n' "$count" "$title"
  else
    ((failed++))
    printf 'not ok %d - %s (exit %d)\n' "$count" "$title" "$status"
    [[ -n ${VERBOSE:-} ]] || sed 's/^/#   /' "$log"
    warnings_since "$begun" | sed 's/^/#   /'
  fi
}

# warnings_since TIME: the last warnings and errors of the servers, each event of a server once.
warnings_since() {
  (cd "$work" && awk -v since="$1" '$1 >= since && $2 ~ /^(warn|error)$/ {
    split($0, quoted, "\"")
    if (!seen[FILENAME, quoted[2]]++) { $1 = substr($1, 12, 12) " " FILENAME; print substr($0, 1, 300) }
  }' ./*.log 2>/dev/null) | sort | tail -n 8
}

test_on_one_node() { ((${QUORATE_NODES:-1} > 1)) || test_expect_success "$@"; }

# A function of its own, so that `return` ends only the body.
run_body() {
  local body_failed=0
  eval "$1" || body_failed=$?
  return "$body_failed"
}

test_must_fail() {
  local status=0
  "$@" || status=$?
  if ((status == 0)); then
    printf 'should have failed: %s\n' "$*" >&2
    return 1
  fi
  if ((status > 128)); then
    printf 'died of signal %d: %s\n' "$((status - 128))" "$*" >&2
    return 1
  fi
}

# wait_for_all PID...: fails if any of them does. `wait` reports only the last one.
wait_for_all() {
  local child status=0
  for child; do wait "$child" || status=$?; done
  return "$status"
}

# in_browser SCRIPT ARGUMENT...: runs the scenarios of test/e2e/SCRIPT.
in_browser() { CHROMEDRIVER_PORT=$(free_port) python3 -B "$source_dir/test/e2e/$1" "${@:2}"; }

# test_commit DIR FILE [TEXT]: one more commit in DIR.
test_commit() {
  printf '%s\n' "${3:-$2}" >"$1/$2" && git -C "$1" add "$2" && git -C "$1" commit --quiet --message "$2"
}

# same OBJECT_OR_TEXT OBJECT_OR_TEXT
same() {
  [[ $1 == "$2" ]] || {
    printf 'expected: %s\n   found: %s\n' "$2" "$1" >&2
    return 1
  }
}

# prints_nothing COMMAND...: it succeeds, with empty output. A comparison with "" would also pass if the command failed.
prints_nothing() {
  local printed
  printed=$("$@") && same "$printed" ""
}

# remote_ref NAME REF: what the server says REF is.
remote_ref() { git ls-remote "$url/$1.git" "$2" | cut -f1 | head -n 1; }

# eventually COMMAND...: repeats the command until it succeeds, for 60 seconds. The last attempt begins after that time.
eventually() {
  local eventually_deadline=$((SECONDS + 60))
  while ((SECONDS < eventually_deadline)); do
    "$@" && return 0
    sleep 0.1
  done
  "$@" && return 0
  echo "still failing after 60 s: $*" >&2
  tail --verbose --lines 5 "$work"/*.log >&2
  return 1
}

# metric NAME: the sum over all labels.
metric() {
  curl --silent "$url/metrics" |
    awk -v name="$1" '$1 ~ "^" name "([{]|$)" { sum += $2; found = 1 } END { if (!found) exit 1; print sum + 0 }' ||
    { echo "no metric $1" >&2; return 1; }
}

# A server built with a sanitizer says what it found on stderr, perhaps while it is being killed.
no_sanitizer_reports() {
  ! grep --no-messages --after-context=40 -E 'ERROR: .*Sanitizer|WARNING: ThreadSanitizer|runtime error:' \
    "$work"/*.log >&2
}

test_done() {
  no_sanitizer_reports || ((failed++))
  printf '1..%d\n%s: %d passed, %d failed\n' "$count" "$(basename "$0" .sh)" "$passed" "$failed"
  ((failed == 0))
  exit
}
