#!/usr/bin/env bash
# Five nodes, of which clients use only the first. The balancer is paused, so each repository stays where it was created.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

quorate() { "$QUORATE" "$@" --server "${url_of[1]}"; }
# elsewhere PREFIX: the repositories with such a name of which node 1 has no replica.
elsewhere() {
  quorate cluster status --json | python3 -c 'import json, sys
for group in json.load(sys.stdin)["partitions"]:
    if "".join(group["repositories"]).startswith(sys.argv[1]) and 1 not in group["voters"]:
        print(*group["repositories"])' "$1"
}
# lands_elsewhere FUNCTION: calls it with new names until node 1 lacks one of its repositories. A node keeps its first eleven.
lands_elsewhere() {
  for _ in {1..30}; do
    "$1" "$1-$((++made))" || return
    [[ -z $(elsewhere "$1") ]] || return 0
  done
  return 1
}
made=0
create() {
  quorate repo create "$1" && quorate cluster status --json >status && grep "\"$1\"" status && quorate repo list >list && grep --word-regexp "$1" list
}
push() { git -C w push --quiet "${url_of[1]}/$1.git" main; }
upload() { git -C art push --quiet "${url_of[1]}/$1.git" main; }
import() { mkdir "$1" && git clone --quiet --bare w "$1/$1.git" && quorate repo import "$1"; }

test_expect_success 'five nodes are healthy' '
  start_member 1 && printf "[repositories]\ncreate_on_push = false\n" >others.toml &&
  for node in 2 3 4 5; do start_member $node --config others.toml || return 1; done && quorate cluster health --wait &&
  git init --quiet w && head -c 1500000 /dev/urandom >w/noise && git -C w add noise && test_commit w one &&
  git init --quiet art && git -C art lfs install --local && git -C art lfs track "*.psd" &&
  for file in 1 2 3 4; do head -c 300000 /dev/urandom >art/$file.psd || return 1; done && git -C art add . && test_commit art one'

test_expect_success 'commands, pushes, LFS uploads and imports create repositories on other nodes too' '
  for way in create push upload import; do lands_elsewhere $way || return 1; done &&
  git clone --quiet --bare "${url_of[1]}/$(elsewhere upload).git" art.git && git -C art.git lfs fetch --all'

served_by_three() {
  local node count=0
  git clone --quiet --bare "${url_of[1]}/$1.git" "clone-$((++made))" || return
  for node in 2 3 4 5; do
    grep --quiet "service=git-upload-pack.*repository=$1\\b\\|repository=$1 .*service=git-upload-pack" "$work/$node.log" && count=$((count + 1))
  done
  ((count == 3))
}

test_expect_success 'all replicas serve the clones that node 1 forwards' '
  origin=$(elsewhere push) && eventually served_by_three "$origin"'

test_expect_success 'an administrator sees what a fork shares' '
  quorate repo fork "$origin" fork && quorate repo info fork >info && grep "^shared  *1\.. Mi\?B" info'

test_expect_success 'a dry run changes nothing' '
  quorate cluster replicas 5 --dry-run >out && grep "the data fits" out && quorate cluster replicas >out && grep "wanted: 3" out &&
  quorate cluster remove-node 2 --dry-run && test_must_fail quorate cluster remove-node 2 --undo &&
  test_must_fail quorate cluster remove-node 9 --dry-run 2>error && grep "there is no node 9" error'

lacks_room() { ! quorate cluster replicas 5 --dry-run 2>error && grep "will not fit.*node 1 would lack" error; }

test_expect_success 'five replicas come with a warning if a node has no room for them' '
  kill "${pid[1]}" && wait "${pid[1]}" && printf "[limits]\nfree_disk_bytes = 1099511627776\n" >full.toml &&
  start_member 1 --config full.toml && eventually lacks_room &&
  quorate cluster replicas 5 >out && grep "warning: the data will not fit" out'

test_done
