#!/usr/bin/env bash
# A node is removed under steady large pushes. Its successor stores each pack so late that it never has the whole log.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '[unsafe]\nfault_points = "git.copy_before_place=delay:2000"\n' >"$work/slow"

# keep_pushing BRANCH BYTES PAUSE: until the file `enough` exists.
keep_pushing() {
  git init --quiet "$1" || return
  until [[ -e enough ]]; do
    head -c "$2" /dev/urandom >"$1/data" && git -C "$1" add data && git -C "$1" commit --quiet --message more &&
      git -C "$1" push --quiet "${url_of[a]}/busy.git" "main:$1" && sleep "$3" || return
  done
}

test_expect_success 'the learner is promoted, and the removal ends' '
  for node in a b c; do start_member $node || return 1; done && eventually has_voters 3 &&
  "$QUORATE" repo create busy --server "${url_of[a]}" && start_member d --config "$work/slow" &&
  { keep_pushing large 200000 0.4 & } && large=$! && { keep_pushing small 100 0 & } && small=$! &&
  eventually git ls-remote --exit-code "${url_of[a]}/busy.git" large &&
  { timeout 120 "$QUORATE" cluster remove-node 3 --server "${url_of[a]}" || touch stuck; } &&
  touch enough && wait_for_all "$large" "$small" && test ! -e stuck && has_voters 3 &&
  git clone --quiet --branch large "${url_of[d]}/busy.git" copy && cmp copy/data large/data'

test_done
