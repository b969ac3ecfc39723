#!/usr/bin/env bash
# Names that differ only in letter case: pushes and uploads create none, and commands warn.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

export QUORATE_SSH_SOCKET=$work/ssh.sock
printf '[ssh]\nsocket = "%s"\n' "$QUORATE_SSH_SOCKET" >"$work/config"
ssh_program=${QUORATE_SSH:-${QUORATE%/server/quorate}/ssh/quorate-ssh}
QUORATE_NODES=1 start_server --create-on-push true --config "$work/config" || exit 1

quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
push() { git -C w push --quiet "$url/$1.git" main; }
# refused_for TEXT COMMAND...
refused_for() { test_must_fail "${@:2}" >said 2>&1 && cat said && grep "letter case from $1" said; }
warns() { quorate repo "$@" >said && grep "warning: .* letter case from" said; }

test_expect_success 'a push and a clone learn the right name' '
  git init --quiet w && test_commit w one && push team/shop &&
  refused_for team/shop push Team/SHOP && refused_for team/shop git clone "$url/team/Shop"'

test_expect_success 'so do uploads, and locks stay switched on in the clone' '
  lfs_commit art a.bin 100 && refused_for team/shop lfs_push art "$url/team/Shop.git" &&
  refused_for team/shop git -C art lfs push origin main && ! grep locksverify art/.git/config && test_must_fail git -C art lfs lock a.bin &&
  same "$(lfs_put "$url/team/Shop.git" art/a.bin)" 403 && same "$(quorate repo list)" team/shop'

test_expect_success 'a rename serves both spellings, and a former name counts until the deletion' '
  push old && quorate repo rename old Old >said && ! grep warning said && push old && push Old &&
  quorate repo rename Old new && refused_for "[Oo]ld, which is now new" push OLD && quorate repo delete new && push OLD'

test_expect_success 'commands create such a name with a warning, and all can be used' '
  push pair && warns create Pair && warns fork pair pAir && warns rename OLD paIr && warns import w --as paiR &&
  test_commit w two && for name in pair Pair pAir paIr paiR; do push $name || return 1; done'

test_expect_success 'only a reader learns the other name' '
  quorate user create root --admin && token=$(quorate user create bob | sed -n "s/^token: //p") && url=${url/\/\//\/\/bob:$token@} &&
  quorate grant set bob write Team/ && refused_for "a name that is in use" push Team/shop &&
  test_must_fail git ls-remote "$url/Team/shop.git" 2>said && ! grep "letter case" said &&
  quorate grant set bob read team/shop && refused_for team/shop push Team/shop'

test_expect_success 'SSH shows the same refusal' '
  ssh-keygen -q -t ed25519 -N "" -f key && quorate key add laptop key.pub --user bob && read -r type blob _ <key.pub &&
  id=$("$ssh_program" keys git "$type" "$blob" | sed -n "s/.* session \([^\"]*\)\".*/\1/p") &&
  printf "#!/bin/sh\nSSH_ORIGINAL_COMMAND=\$2 exec %s session %s\n" "$ssh_program" "$id" >ssh && chmod +x ssh &&
  GIT_SSH=$PWD/ssh GIT_SSH_VARIANT=simple refused_for team/shop git -C w push ssh://localhost/Team/shop.git main'

stop_server
test_done
