#!/usr/bin/env bash
# A new fork becomes ready whatever else its node is doing.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_tasks choose_repack

# After `touch hold-COMMAND`, the server's next `git COMMAND` waits until the file held-COMMAND is removed.
mkdir "$work/bin"
cat >"$work/bin/git" <<END
#!/bin/sh
for word; do
  if test -e "$work/hold-\$word" && mv "$work/hold-\$word" "$work/held-\$word"; then
    while test -e "$work/held-\$word"; do sleep 0.1; done
  fi
done
exec "$(command -v git)" "\$@"
END
chmod +x "$work/bin/git"
PATH=$work/bin:$PATH start_server --create-on-push true || exit 1
repo() { "$QUORATE" repo "$@" --server "$url"; }
# The fetch waits for the fork.
refuses_hidden() { test_must_fail git -C client fetch "$url/$1.git" "$(git -C w rev-parse main)" 2>said && grep "not our ref" said; }

test_expect_success 'a fork does not wait for the repack of another repository' '
  git init --quiet client && git init --quiet w && test_commit w open && test_commit w hidden &&
  git init --quiet packs && touch "$work/hold-multi-pack-index" &&
  seq 600 | (cd packs && split --lines 1) && git -C packs add . && test_commit packs many && git -C packs push --quiet "$url/packs.git" main &&
  eventually test -e "$work/held-multi-pack-index" &&
  git -C w push --quiet "$url/small.git" main~:refs/heads/main main:refs/private/hidden && repo fork small first && refuses_hidden first'

test_expect_success 'many forks at once do not wait for the first fork of another origin' '
  git -C w push --quiet "$url/large.git" main~:refs/heads/main main:refs/private/hidden && touch "$work/hold-rev-list" &&
  repo fork large slow && repo fork large slow-too && eventually test -e "$work/held-rev-list" &&
  for n in $(seq 30); do repo fork small task-$n || return 1; done &&
  for n in $(seq 30 -1 1); do refuses_hidden task-$n || return 1; done'

test_expect_success 'a fork that is deleted during its job holds up no other' '
  repo delete slow && refuses_hidden slow-too && rm "$work"/held-*'

test_done
