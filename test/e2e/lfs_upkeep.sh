#!/usr/bin/env bash
# LFS files of three nodes in forks, pruning, purging and checks.
export QUORATE_NODES=3
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_tasks choose_repack find_prunable

git lfs install --skip-repo >/dev/null || exit 1
repo() { "$QUORATE" repo "$@" --server "$url"; }
id_of() { sha256sum <"$1" | cut -c1-64; }
# add FILE BYTES: commits random bytes in w, and keeps a copy outside.
add() { head -c "$2" /dev/urandom >"$1" && cp "$1" w/ && git -C w add -A && git -C w commit -qm "$1"; }
stored() { find "$data"{,-2,-3}/partitions/*/lfs -name "$(id_of "$1")" "${@:2}"; }
has_copies() { same "$(stored "$1" | wc -l)" "$2"; }
count_intact() { for copy in $(stored "$1"); do cmp -s "$copy" "$1" && echo; done | wc -l; }
# is_mended FILE: a majority has it now, and the last node follows.
is_mended() { (($(count_intact "$1") >= 2)) && eventually all_intact "$1"; }
all_intact() { same "$(count_intact "$1")" 3; }
# A node checks and repairs a replica by itself while it suspects it, which would undo half of the next damage.
is_unsuspected() { repo fsck art && [[ ! -e $data/suspects && ! -e $data-2/suspects && ! -e $data-3/suspects ]]; }
# serves REPOSITORY FILE: by its id, whatever the history has.
serves() {
  rm -rf probe && git init -q probe && git -C probe remote add origin "$url/$1.git" &&
    git lfs pointer --file "$2" 2>/dev/null | git -C probe lfs smudge 2>/dev/null | cmp -s - "$2"
}
clones() { rm -rf copy && git clone -q "$url/$1.git" copy && git -C copy lfs fetch --all && git -C copy lfs fsck; }

start_server --create-on-push true || exit 1

test_expect_success 'files of every size reach all nodes' '
  git init -q w && git -C w lfs track "*.bin" && git -C w remote add origin "$url/art.git" &&
  add small.bin 100 && add large.bin 400000 && add dropped.bin 300000 && git -C w push -q origin main &&
  for file in small.bin large.bin dropped.bin; do eventually has_copies $file 3 || return 1; done &&
  git -C w reset -q --hard HEAD~ && git -C w push -q --force origin main'

test_expect_success 'a fork links the files that its references need, and no other' '
  repo fork art twin && clones twin && cmp copy/large.bin large.bin &&
  eventually has_copies large.bin 6 && same "$(stored large.bin -links 2 | wc -l)" 6 &&
  has_copies dropped.bin 3 && serves art dropped.bin && ! serves twin dropped.bin'

test_expect_success 'pruning waits for the grace, and then removes what nothing points to' '
  repo gc art && serves art dropped.bin &&
  repo gc art --prune now >said && cat said && grep "^removed 1 LFS file that" said &&
  ! serves art dropped.bin && eventually has_copies dropped.bin 0 && clones art'

test_expect_success 'a pointer with a further key or with conflict markers keeps its files' '
  for file in keyed ours theirs unnamed; do
    echo $file >$file && curl --silent --fail --upload-file $file "$url/odd.git/info/lfs/objects/$(id_of $file)" || return 1
  done &&
  git init -q odd && git lfs pointer --file keyed >odd/keyed && echo "type image" >>odd/keyed &&
  printf "<<<<<<<\n%s\n=======\n%s\n>>>>>>>\n" "$(git lfs pointer --file ours)" "$(git lfs pointer --file theirs)" >odd/merged &&
  git -C odd add -A && git -C odd commit -qm odd && git -C odd push -q --no-verify "$url/odd.git" main &&
  repo gc odd --prune now --lfs-without-pointers >said && grep "^removed 1 LFS file that" said &&
  serves odd keyed && serves odd ours && serves odd theirs && repo delete odd'

test_expect_success 'a pruned file can be pushed again' '
  cp dropped.bin w/ && git -C w add -A && git -C w commit -qm again && git -C w push -q origin main &&
  clones art && cmp copy/dropped.bin dropped.bin'

# Each side may lose a race. So the pushes go on until one has succeeded, and a pruning beside them has removed a file.
test_expect_success 'pruning beside pushes loses no file' '
  echo unneeded >unneeded && curl --silent --fail --upload-file unneeded "$url/art.git/info/lfs/objects/$(id_of unneeded)" &&
  : >pruned && pushes=0 accepted=0 &&
  { while [[ ! -e enough ]]; do { repo gc art --prune now --lfs-without-pointers >gc.out 2>&1 && cat gc.out >>pruned; } || true; done & } && pruner=$! &&
  push_and_check() {
    add "more$((++pushes)).bin" 200000 && { ! git -C w push -q origin main || ((++accepted)); } &&
      ((pushes >= 4 && accepted > 0)) && grep "^removed [1-9][0-9]* LFS file" pruned
  } &&
  overlapped=true && { eventually push_and_check || overlapped=false; } && touch enough && wait $pruner && cat gc.out && $overlapped &&
  ! serves art unneeded && git -C w push -q origin main && clones art'

test_expect_success 'a purge refuses a file that a reference needs' '
  add secret.bin 5000 && git -C w push -q origin main &&
  test_must_fail repo purge art "$(id_of secret.bin)" >said 2>&1 && cat said &&
  grep "^$(id_of secret.bin) is needed by refs/heads/main" said && serves art secret.bin'

test_expect_success 'a purge removes the bytes from all nodes, also from their logs' '
  git -C w reset -q --hard HEAD~ && git -C w push -q --force origin main &&
  repo purge art "sha256:$(id_of secret.bin)" >said && cat said && grep "^removed 1 LFS file" said &&
  has_copies secret.bin 0 && ! serves art secret.bin &&
  python3 -c "
import pathlib, sys
part = open(\"secret.bin\", \"rb\").read()[100:140]
sys.exit(any(part in f.read_bytes() for d in sys.argv[1:] for f in pathlib.Path(d).rglob(\"*\") if f.is_file()))
" "$data/db" "$data-2/db" "$data-3/db"'

test_expect_success 'fsck mends damaged and lost files from other nodes' '
  eventually has_copies dropped.bin 3 &&
  printf rot | dd of="$(stored dropped.bin | sed -n 1p)" conv=notrunc status=none && rm "$(stored dropped.bin | sed -n 2p)" &&
  repo fsck art >said && cat said && same "$(grep -c "repaired from an intact copy" said)" 2 &&
  for file in $(stored dropped.bin); do cmp "$file" dropped.bin || return 1; done && has_copies dropped.bin 3'

test_expect_success 'fsck lists pointers without a file' '
  repo config set art pushRule.lfs false && add unsent.bin 100 && git -C w push -q --no-verify origin main &&
  repo fsck art >said && cat said && grep "^pointer without a file: $(id_of unsent.bin) unsent.bin" said'

test_expect_success 'fsck reports files that no node has intact, and a clone brings them back' '
  add tiny.bin 100 && git -C w push -q origin main && eventually has_copies tiny.bin 3 &&
  stored dropped.bin -delete && for file in $(stored tiny.bin); do rm "$file" && echo rot >"$file" || return 1; done &&
  test_must_fail repo fsck art >said 2>&1 && cat said &&
  grep "$(id_of dropped.bin) is missing" said && grep "$(id_of tiny.bin) has other bytes" said &&
  git -C w lfs push --all origin && is_mended dropped.bin && is_mended tiny.bin && repo fsck art && clones art'

test_expect_success 'a push brings back lost files that no check has found yet' '
  eventually is_unsuspected && stored dropped.bin -delete && stored tiny.bin -delete &&
  git -C w lfs push --all origin && is_mended dropped.bin && is_mended tiny.bin && serves art dropped.bin && serves art tiny.bin'

test_expect_success 'an upload replaces a small file whose damage the node has not noticed' '
  eventually is_unsuspected && for file in $(stored tiny.bin); do damage "$file" || return 1; done &&
  curl --silent --fail --upload-file tiny.bin "$url/art.git/info/lfs/objects/$(id_of tiny.bin)" && is_mended tiny.bin &&
  serves art tiny.bin'

test_expect_success 'an upload to the node with the only intact copy repairs the others' '
  for file in tiny.bin dropped.bin; do
    eventually is_unsuspected && for copy in $(stored $file | sed 1d); do damage "$copy" || return 1; done &&
      curl --silent --fail --upload-file $file "$url/art.git/info/lfs/objects/$(id_of $file)" && is_mended $file || return 1
  done'

test_expect_success 'a purge gives up a needed file only if no node has it' '
  add lost.bin 300000 && git -C w lfs push --object-id origin "$(id_of lost.bin)" && git -C w push -q --no-verify origin main &&
  eventually has_copies lost.bin 3 && rm $(stored lost.bin | sed 3d) &&
  test_must_fail repo purge art "$(id_of lost.bin)" && serves art lost.bin &&
  stored lost.bin -delete && test_must_fail repo fork art second &&
  repo purge art "$(id_of lost.bin)" | grep "^removed 1 LFS file" && repo fork art second &&
  repo fsck art >said && grep "^pointer without a file: $(id_of lost.bin)" said'

test_expect_success 'a fork outlives its origin' '
  repo delete art && clones twin && cmp copy/large.bin large.bin'

test_done
