#!/usr/bin/env bash
# One caller takes all that it can get of a small node, and the others are still served.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '%s\n' '[server]' 'proxies = "127.0.0.1"' '[limits]' 'children = 2' 'memory_bytes = 268435456' >"$work/small.toml"
start_member a --config "$work/small.toml" --insecure && start_member b --config "$work/small.toml" --insecure || exit 1
url=${url_of[a]}
repository=/api/v1/repositories/p.git
stalled=()

# stall NUMBER ROUTE [ADDRESS]: so many clients of one address ask, and never read.
stall() {
  local descriptor
  for _ in $(seq "$1"); do
    exec {descriptor}<>"/dev/tcp/127.0.0.1/${url##*:}" &&
      printf 'GET %s HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: %s\r\n\r\n' "$repository/$2" "${3:-192.0.2.7}" >&"$descriptor" || return 1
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

test_expect_success 'downloads beyond their share wait, and cluster top names their caller and repository' '
  stall 15 "file?path=noise" &&
  eventually top_shows "^ +1 +15 +10 +0 +30 MiB .* 192.0.2.7$" && top_shows " 30 MiB .* p$"'

test_expect_success 'another caller reads, clones and pushes meanwhile' '
  get "file?path=noise" >read && cmp read src/noise &&
  git clone --quiet --depth 1 "$url/p.git" copy &&
  head -c 1M /dev/urandom >src/more && git -C src add . && git -C src commit --quiet --message two &&
  git -C src push --quiet "$url/p.git" main'

test_expect_success 'the memory is free when the clients have left' '
  leave && eventually top_shows "^ +1 +0 +0 +0 +0 MiB .* 192.0.2.7$" && top_shows "node 1: requests hold 0 of 80 MiB"'

waits() { curl --silent "$url/metrics" >metrics && grep --quiet "^quorate_admission_waiting{class=\"$1\"} $2$" metrics; }
test_expect_success 'the stalled downloads of many callers stop no query or clone' '
  for n in $(seq 101 130); do stall 1 "file?path=noise" "192.0.2.$n" || return 1; done && eventually waits download_memory 24 &&
  get diff >diff.json && git clone --quiet "$url/p.git" whole && waits download_memory 24 &&
  leave && eventually top_shows "node 1: requests hold 0 of 80 MiB"'

# wide FOLDERS: pushes a commit with 1,000 files in each folder to the branch wide.
wide() {
  local folder root
  folder=$(seq --format "100644 blob $(git -C src hash-object -w --stdin <<<x)"$'\t'"SomeLongerFileName%.0f" 1000 | git -C src mktree) &&
    root=$(seq --format "040000 tree $folder"$'\t'"package-%.0f" "$1" | git -C src mktree) &&
    git -C src push --quiet --force "$url/p.git" "$(git -C src commit-tree -m wide "$root"):refs/heads/wide"
}
test_expect_success 'readers that fit only one at a time all get the same answer' '
  wide 40 && readers=() && for n in 1 2 3 4 5 6; do { get "diff?rev=wide" >"wide$n" & } && readers+=($!) || return 1; done &&
  wait_for_all "${readers[@]}" && get "diff?rev=wide" >alone && for n in 1 2 3 4 5 6; do cmp alone "wide$n" || return 1; done'

test_expect_success 'a lone query that outgrows the budget is told so' '
  wide 150 && curl --silent "$url$repository/diff?rev=wide" >refusal && grep "needs at least .* limits.memory_bytes allows one 60 MiB" refusal'

test_expect_success 'stalled readers of one archive hold no process, and their memory counts' '
  stall 30 "archive?format=tar" && eventually top_shows "^ +1 +30 +0 +0 +15 MiB .* 192.0.2.7$" && leave'

test_expect_success 'one caller leaves the last process to the others' '
  huge=$(head -c 20M /dev/urandom | git -C src hash-object -w --stdin) && tree=$(printf "100644 blob $huge\thuge\n" | git -C src mktree) &&
  git -C src push --quiet "$url/p.git" "$(git -C src commit-tree -m huge "$tree"):refs/heads/huge" &&
  stall 30 "file?rev=huge&path=huge" && eventually top_shows "^ +1 +30 +29 +1 .* 192.0.2.7$" &&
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
