#!/usr/bin/env bash
# A repository on three of four nodes pulls from one server and pushes to another, while the node that pushes is lost.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"

for node in 1 2 3 4; do start_member "$node" --config "$work/config" || exit 1; done
arrived() { equal tool old/source.git && equal tool old/target.git; }
rewrite() { git -C w commit --quiet --amend --message "$1"; }

test_expect_success 'every node takes the commands' '
  git init --quiet w && test_commit w one && ln -s "$PWD/w/.git" old/source.git && git init --quiet --bare old/target.git &&
  q cluster health --wait 60 && q repo create tool && q mirror add tool public --to "$old/target.git" --every 1d &&
  q mirror add tool old --from "$old/source.git" --every 1s && eventually arrived &&
  for node in 1 2 3 4; do url=${url_of[$node]} q mirror sync tool old && url=${url_of[$node]} eventually is tool ok || return; done'

test_expect_success 'every node changes a mirror, and reports a missing LFS file' '
  lfs_commit art a.bin 100 && mv art/.git/lfs/objects away && ln -s "$PWD/art/.git" old/art.git &&
  q repo create art && q mirror add art old --from "$old/art.git" &&
  for node in 1 2 3 4; do
    url=${url_of[$node]} q mirror set art old --every ${node}s &&
    url=${url_of[$node]} fails_with "lacks 1 of" q mirror sync art old --strict || return
  done'

# The hook holds back the answer to one push, so its node cannot record that the target has the value.
hold_push() {
  local hook=old/target.git/hooks/post-receive
  mkdir -p old/target.git/hooks && rm -rf old/target.git/{held,released} &&
    printf '#!/bin/sh\nmkdir held 2>/dev/null || exit 0\ntimeout 100 sh -c "until test -e released; do sleep 0.1; done"\n' >$hook &&
    chmod +x $hook && rewrite "$1" && eventually test -d old/target.git/held
}
pusher() { compgen -G "$work/data-*/views/workshop-*/source.git" | sed -n "1s#.*/data-\(.\)/.*#\1#p"; }
none_pushes() { [[ -z $(pusher) ]]; }
lead_elsewhere() {
  local node
  for node in 1 2 3 4; do
    if [[ $node != "$1" ]] && q cluster transfer-leader 2 $node; then return; fi
  done
  return 1
}

test_expect_success 'a run that the next leader has overtaken is no failure' '
  eventually none_pushes && hold_push overtaken && former=$(pusher) && lead_elsewhere "$former" &&
  q mirror sync tool public --strict && touch old/target.git/released && eventually none_pushes &&
  q mirror sync tool public --strict && ! grep "mirror failed.*mirror=public" "$work/$former.log"'

test_expect_success 'the next leader knows a value that the lost one has sent' '
  eventually none_pushes && hold_push second && lost=$(pusher) &&
  kill -KILL "${pid[$lost]}" && { wait "${pid[$lost]}" || :; } && unset "pid[$lost]" && touch old/target.git/released &&
  url=${url_of[$((lost % 4 + 1))]} && rewrite third && eventually arrived && eventually is tool ok'

test_expect_success 'the remaining nodes still miss the file, until it returns' '
  same "$(shown art lacks_lfs_files)" True && cp --recursive --no-target-directory away art/.git/lfs/objects &&
  eventually q mirror sync art old --strict'

test_expect_success 'each node exports the age of the last success' '
  eventually metric quorate_mirror_success_age_seconds'

test_done
