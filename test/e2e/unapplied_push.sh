#!/usr/bin/env bash
# A learner stores an acknowledged push, and dies before it applies it. The voter returns from a snapshot without the push.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

ended() { { wait "${pid[$1]}" || true; } 2>/dev/null && unset "pid[$1]"; }
halt() { kill -INT "${pid[$1]}" && ended "$1"; }
on() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }
serves() { same "$(git ls-remote "${url_of[$1]}/tool.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse "$2")"; }
applied() { on "$1" cluster status --json | python3 -c 'import json, sys
print([group["applied"] for group in json.load(sys.stdin)["partitions"]])'; }
has_copy() { grep 'partition copied" partition=2' "$work/$1.log"; }
# The catalog records the new replica some seconds later. The snapshot must have that entry.
is_recorded() { grep --recursive --quiet members/2 "$work/data-$voter/db"; }
caught_up() { serves "$learner" main && same "$(applied "$learner")" "$(applied "$voter")"; }
clones_set_aside() { rm -rf copy && git clone --quiet --mirror "$work/data-$1"/partitions/unchosen-* copy; }
# On a busy machine the commit may arrive with the entry. Then the repository continues from the learner.
keeps_push() {
  if grep "on node 2: tool" plan; then
    clones_set_aside "$learner" && git -C copy fsck --strict && same "$(git -C copy rev-parse --glob="refs/unapplied/*")" "$(git -C w rev-parse main)"
  else
    serves "$voter" main
  fi
}

# Only the repository stalls: the catalog may get an entry at any time.
printf '[unsafe]\nfault_points = "txn.before_apply=files:%s"\n' "$work" >"$work/stalls"
stall=$work/txn.before_apply:2

# The ports stay, because a new address is a change of the catalog.
# The log has the objects of a small push. A large one waits beside the store.
for bytes in 10 3000000; do
  voter=voter$bytes learner=learner$bytes founder=
  test_expect_success "only the log of $learner has a push, and $voter reaches a later term" '
    free_port >"$work/$voter.http" && free_port >"$work/$learner.http" &&
    rm -rf w && git init --quiet w && test_commit w base && start_member $voter && git -C w push --quiet "$url/tool.git" main &&
    start_member $learner && eventually has_copy $learner && eventually is_recorded && eventually caught_up &&
    halt $voter && cp -a "$work/data-$voter" snapshot && start_member $voter &&
    on $learner repo list && eventually caught_up && halt $learner &&
    start_member $learner --config "$work/stalls" && eventually serves $learner main && exec 9>"$stall" && flock 9 &&
    head -c $bytes /dev/urandom >w/file && git -C w add file && test_commit w last && git -C w push --quiet "${url_of[$voter]}/tool.git" main &&
    eventually test -s "$stall" && kill -9 "${pid[$learner]}" && ended $learner && exec 9>&- &&
    halt $voter && rm -r "$work/data-$voter" && mv snapshot "$work/data-$voter" &&
    for _ in 1 2; do start_member $voter && serves $voter main^ && halt $voter || return 1; done'

  test_expect_success 'the recovery needs no choice, and keeps the push' '
    "$QUORATE" recover summary "$work/data-$voter" >1.summary && "$QUORATE" recover summary "$work/data-$learner" >2.summary &&
    for node in $voter $learner; do "$QUORATE" recover apply --yes "$work/data-$node" ?.summary >plan || return 1; done &&
    start_member $voter && start_member $learner && eventually keeps_push &&
    on $voter cluster health --wait 60s && halt $learner && halt $voter'
done

test_done
