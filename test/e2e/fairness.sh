#!/usr/bin/env bash
# One caller takes all that it can get of a small node, and the others are still served.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '%s\n' '[server]' 'proxies = "127.0.0.1"' '[limits]' 'children = 2' 'memory_bytes = 268435456' >"$work/small.toml"
start_member a --config "$work/small.toml" && start_member b --config "$work/small.toml" || exit 1
url=${url_of[a]}
repository=/api/v1/repositories/p.git
stalled=()

# stall NUMBER ROUTE: so many clients of one address ask, and never read.
stall() {
  local descriptor
  for _ in $(seq "$1"); do
    exec {descriptor}<>"/dev/tcp/127.0.0.1/${url##*:}" &&
      printf 'GET %s HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n' "$repository/$2" >&"$descriptor" || return 1
    stalled+=("$descriptor")
  done
}
leave() {
  local descriptor
  for descriptor in "${stalled[@]}"; do exec {descriptor}<&-; done
  stalled=()
}
# top_shows PATTERN: the other node reports it.
top_shows() { "$QUORATE" cluster top --server "${url_of[b]}" >top && grep --quiet --extended-regexp "$1" top; }
get() { curl --silent --show-error --fail --max-time 60 "$url$repository/$1"; }

test_expect_success 'a repository with a file of 6 MiB' '
  git init --quiet src && head -c 6M /dev/urandom >src/noise && seq 30000 >src/table &&
  git -C src add . && git -C src commit --quiet --message one && git -C src push --quiet "$url/p.git" main'

test_expect_success 'downloads beyond the budget wait, and cluster top names their caller and repository' '
  stall 15 "file?path=noise" &&
  eventually top_shows "^ +1 +15 +5 +0 +60 MiB .* 192.0.2.7$" && top_shows " 60 MiB .* p$"'

test_expect_success 'another caller reads, clones and pushes meanwhile' '
  get "file?path=noise" >read && cmp read src/noise &&
  git clone --quiet --depth 1 "$url/p.git" copy &&
  head -c 1M /dev/urandom >src/more && git -C src add . && git -C src commit --quiet --message two &&
  git -C src push --quiet "$url/p.git" main'

test_expect_success 'the memory is free when the clients have left' '
  leave && eventually top_shows "^ +1 +0 +0 +0 +0 MiB .* 192.0.2.7$" && top_shows "node 1: requests hold 0 of 80 MiB"'

test_expect_success 'one caller leaves the last process to the others' '
  stall 30 "archive?format=tar" && eventually top_shows "^ +1 +30 +29 +1 .* 192.0.2.7$" &&
  curl --silent --fail --max-time 50 --header "X-Forwarded-For: 192.0.2.7" "$url$repository/refs" >refs.json &&
  get "archive?format=tar" >all.tar && tar --list --file all.tar >names && grep --quiet noise names && leave'

test_expect_success 'a costly diff has the lines of Git' '
  seq 30000 | rev >src/table && git -C src commit --quiet --all --message three && git -C src push --quiet "$url/p.git" main &&
  get diff >diff.json && grep --quiet "\"added\":$(git -C src diff --numstat HEAD~ | cut -f1)," diff.json'

test_expect_success 'the diff of a large binary file needs little memory' '
  head -c 45M /dev/zero >src/zeros && git -C src add . && git -C src commit --quiet --message zeros &&
  git -C src push --quiet "$url/p.git" main && get diff >diff.json && grep --quiet "\"binary\":true" diff.json'

test_expect_success 'a query that can never fit is refused at once' '
  seq 6000000 >src/long && git -C src add . && git -C src commit --quiet --message four &&
  git -C src push --quiet "$url/p.git" main &&
  curl --silent --include "$url$repository/diff" >refusal &&
  grep --quiet "^HTTP/1.1 429" refusal && grep --quiet "^Retry-After" refusal && grep --quiet limits.memory_bytes refusal'

test_expect_success 'cluster top names a node that does not answer' '
  kill -KILL "${pid[b]}" && "$QUORATE" cluster top --server "$url" >top && grep --quiet "^node 2: unknown" top'

test_done
