#!/usr/bin/env bash
# Users and repositories that the real release 0.4.0 has deleted leave no rights behind.
# QUORATE_FORMER names the program of that release. Without it the test builds one (test/compat/build_release.sh).
former=${QUORATE_FORMER:-$("$(dirname "$0")/../compat/build_release.sh" a4914435)} || exit
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"
resume_all_tasks  # The former release cannot pause them.

former=$(realpath "$former")
present=$(realpath "$QUORATE")
start() { QUORATE=$1 QUORATE_NODES=1 start_server --create-on-push true --config "$work/config"; }
switch_to() { stop_server && start "$1"; }
start "$former" || exit 1

admin() { "$present" "$@" --server "unix:$data/admin.sock"; }
new_user() { admin user create "$1" --admin | sed -n "s/^token: //p" | grep .; }
push() { git -C w push --quiet "${url/\/\//\/\/x:${QUORATE_TOKEN-}@}/$1.git" main; }
# mirrored NAME COMMAND...: the command adds the push mirror of a new repository.
mirrored() { git init --quiet --bare "old/$1.git" && push "$1" && "${@:2}" mirror add "$1" out --to "$old/$1.git" && q mirror sync "$1" out; }
as() { QUORATE_TOKEN=$1 q "${@:2}"; }
has_all() { same "$(git -C "old/$1.git" rev-parse main)" "$(git -C w rev-parse main)"; }
awaits() { q mirror list "$1" | grep "owner $2 was deleted"; }
is_reserved() { fails_with "is reserved" push "$1"; }

test_expect_success 'the former release deletes users, and repositories with settings' '
  git init --quiet w && test_commit w one && mirrored userless q && QUORATE_TOKEN=$(new_user ann) && export QUORATE_TOKEN &&
  mirrored socket admin && mirrored kept q && mirrored gone as "$(new_user bob)" && mirrored reused as "$(new_user eve)" &&
  admin user delete bob && admin user delete eve && sleep 1 && new_user eve &&
  push granted && admin grant set anonymous read granted && admin repo delete granted &&
  push hooked && admin webhook add ci "$old/hook" --scope hooked && admin repo delete hooked'

test_expect_success 'their push mirrors pause, also for a namesake, and no others' '
  switch_to "$present" && test_commit w two && for name in gone reused userless socket kept; do push $name || return; done &&
  for name in userless socket kept; do eventually has_all $name || return; done &&
  eventually awaits gone bob && eventually awaits reused eve && test_must_fail has_all gone && test_must_fail has_all reused'

test_expect_success 'a user who is newer than the mirror can adopt it' '
  as "$(new_user joe)" mirror set gone out --adopt && eventually has_all gone && same "$(shown gone added_by)" joe'

test_expect_success 'the names with grants or webhooks are reserved' '
  is_reserved granted && is_reserved hooked'

test_expect_success 'a prepared name is reserved if the former release deletes its repository' '
  for name in pushed created forked unused; do admin grant set anonymous read $name || return; done &&
  push pushed && admin repo create created && admin repo fork kept forked && switch_to "$former" &&
  for name in pushed created forked; do admin repo delete $name || return; done && switch_to "$present" &&
  is_reserved pushed && is_reserved created && is_reserved forked && push unused'

test_done
