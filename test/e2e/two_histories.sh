#!/usr/bin/env bash
# A voter returns from a snapshot and takes other pushes. Each of its two read replicas has seen one of the histories.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/lfs_lib.sh"
source "$(dirname "$0")/paste_lib.sh"

lose() { for node; do kill -KILL "${pid[$node]}" && { wait "${pid[$node]}" || true; } 2>/dev/null && unset "pid[$node]" || return; done; }
on() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }
# launch NODE: it need not become ready.
launch() {
  "$QUORATE" serve --data "$work/data-$1" --http 127.0.0.1:0 --peer "127.0.0.1:$(<"$work/$1.peer")" >"$work/$1.out" 2>>"$work/$1.log" &
  pid[$1]=$!
}
# serves NODE REPOSITORY WORK_TREE
serves() {
  local at
  at=$(sed -n 's/^quorate: serving \(http:[^ ]*\).*/\1/p' "$work/$1.out" | tail -n 1)
  same "$(git ls-remote "$at/$2.git" refs/heads/main | cut -f1)" "$(git -C "$3" rev-parse main)"
}
forwarded() { curl --silent --unix-socket "$work/data-$1/admin.sock" http://localhost/metrics | grep '^quorate_http_forwarded_total'; }
# holds NODE REPOSITORY WORK_TREE: it serves from its own replica. A learner passes requests on until its copy is complete.
holds() {
  local before
  before=$(forwarded "$1")
  serves "$@" && same "$(forwarded "$1")" "$before"
}
# diverge NODE WORK_TREE: a commit for `shared`, and a new repository with the name of the work tree.
diverge() {
  git clone --quiet base "$2" && git -C "$2" lfs track '*.bin' >/dev/null && lfs_commit "$2" "$2.bin" 200000 &&
    test_commit "$2" "$2" && git -C "$2" push --quiet "${url_of[1]}/shared.git" main &&
    git -C "$2" push --quiet "${url_of[1]}/$2.git" main && eventually holds "$1" shared "$2" && eventually holds "$1" "$2" "$2"
}
refused() { test_must_fail "${@:2}" >plan 2>said && grep -e "$1" said; }
folder_of() { on 2 cluster status | grep --only-matching "$1 in [^;]*/partitions/unchosen-[0-9]*" | cut -d ' ' -f 3; }

test_expect_success 'the read replicas get two histories' '
  start_member 1 && git init --quiet base && test_commit base base && git -C base push --quiet "${url_of[1]}/shared.git" main &&
  start_member 2 --read-replica && start_member 3 --read-replica &&
  eventually holds 2 shared base && eventually holds 3 shared base && lose 3 1 && cp -a "$work/data-1" snapshot &&
  start_member 1 && diverge 2 left && lose 1 2 && rm -r "$work/data-1" && mv snapshot "$work/data-1" &&
  start_member 1 && start_member 3 && diverge 3 right'

test_expect_success 'the one with newer data stops, and the voter goes on' '
  cp -a "$work/data-2" unaware && launch 2 && eventually grep "voters have gone back to older data.*quorate recover" "$work/2.log" &&
  test_must_fail wait "${pid[2]}" && unset "pid[2]" && test_commit right more && git -C right push --quiet "${url_of[1]}/shared.git" main &&
  eventually serves 3 shared right && on 1 cluster status | grep "Node 1 refused node 2" && lose 1 3'

test_expect_success 'the plan shows both, and --yes chooses none' '
  for node in 2 3; do "$QUORATE" recover summary "$work/data-$node" >"$node.summary" || return 1; done &&
  "$QUORATE" recover plan ?.summary >plan && grep "2 histories of shared" plan && grep "only here: left" plan && grep "only here: right" plan &&
  test_must_fail grep LOSS plan && refused "with --history NODE" "$QUORATE" recover apply --yes "$work/data-2" ?.summary &&
  refused "no repository shard has two" "$QUORATE" recover plan --history 2 --history shard=3 ?.summary &&
  refused "the value is empty" "$QUORATE" recover plan --history "" ?.summary &&
  "$QUORATE" recover summary "$work/data-2" | cmp - 2.summary'

test_expect_success 'a stopped node takes the choice at the prompt' '
  printf "3\nyes\n" | "$QUORATE" recover apply "$work/data-2" ?.summary >plan && grep "on node 2: left" plan && grep "same choice: --history 3" plan &&
  "$QUORATE" recover apply --yes --history 3 "$work/data-2" ?.summary | grep already &&
  refused "another --history" "$QUORATE" recover apply --yes --history 2 "$work/data-2" ?.summary'

both_survive() { [[ $(on 2 recover </dev/null) == *"2 histories"* ]]; }

test_expect_success 'running nodes take it as an option' '
  rm -r "$work/data-2" && mv unaware "$work/data-2" && launch 2 && launch 3 && eventually both_survive &&
  refused "with --history NODE" on 2 recover --yes && on 2 recover --yes --history 2 --history shared=3 >plan && grep "agrees with the plan" plan &&
  eventually serves 2 shared right && eventually serves 3 left left && test_must_fail on 3 repo info right'

clones() { rm -rf copy && git clone --quiet "$(folder_of "$1")" copy && git -C copy fsck --strict && same "$(git -C copy rev-parse main)" "$(git -C "$2" rev-parse main)"; }

test_expect_success 'the status and a purge name what is set aside, and Git reads it' '
  eventually clones shared left && rm -rf pushed && git clone --quiet right pushed && git -C pushed reset --quiet --hard HEAD^ && eventually clones right pushed &&
  eventually on 2 repo purge shared "$(git -C left rev-parse main:left)" >said && grep "node 2 has set aside .* in $(folder_of shared)," said &&
  on 2 repo purged lift shared "$(git -C left rev-parse main:left)"'

saves() { rm -rf saved.git && paste_in . recovery "clone --mirror" "s#FOLDER#$1#"; }
has_file() { cmp left/left.bin "$(find "$1" -name "$(lfs_id left/left.bin)")"; }

test_expect_success 'an export has it with its LFS files' '
  kept=$(folder_of shared) && lose 2 && "$QUORATE" export "$work/data-2" --to present >said && grep "$kept, or add --set-aside" said &&
  "$QUORATE" export "$work/data-2" --set-aside --repository shared --to aside && bare=aside/node-2/${kept##*/}/shared.git &&
  paste_in . exporting --set-aside "s#^quorate#$QUORATE#; s#/var/lib/quorate#$work/data-2#; s#/srv/#all-#" && has_file "all-$bare" &&
  same "$(git -C "$bare" rev-parse main)" "$(git -C left rev-parse main)" && has_file "$bare"'

test_expect_success 'git-lfs gets them too, also from a folder as release 0.3.0 left it' '
  saves "$kept" && has_file saved.git && rm -r "$kept/lfs/objects" && test_must_fail saves "$kept" &&
  launch 2 && eventually saves "$kept" && eventually serves 2 shared right &&
  at=$(sed -n "s/^quorate: serving \(http:[^ ]*\).*/\1/p" "$work/3.out" | tail -n 1)/shared.git &&
  paste_in . recovery refs/heads/rescued "s#URL#$at#"'

test_expect_success 'only the command deletes it' '
  on 3 cluster discard 2 >said && grep "their LFS files go with them" said && eventually test ! -e "$kept" && serves 3 left left &&
  grep "discarded replica had LFS files.*files=1" "$work/2.log" &&
  git clone --quiet --branch rescued "$at" rescued && cmp left/left.bin rescued/left.bin &&
  test_must_fail grep "stray partition removed" "$work/2.log" "$work/3.log"'

test_expect_success 'the removal of a node names what it has set aside' '
  kept=$(folder_of right) && on 2 cluster remove-node 3 >said && grep "right in $kept" said && test -e "$kept/HEAD"'

test_done
