#!/usr/bin/env bash
# Administrators manage users, access, webhooks, mirrors and repositories on the page.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"

start_follower --create-on-push true --config "$work/config" && cd "$work" || exit 1
git init --quiet w && test_commit w one && git -C w push --quiet "$url/team/tool" main || exit 1
git clone --quiet --bare w trash/old/private/tool.git && ssh-keygen -q -t ed25519 -N '' -f key || exit 1
printf '#!/bin/sh\necho %s; exit 1\n' "'\"><i id=injected>'" >failing.sh &&
  "$QUORATE" hook set post-receive failing.sh --scope lab/tool --server "unix:$data/admin.sock" &>setup || ! cat setup || exit 1

test_expect_success 'the forms work in a browser' '
  in_browser page_manage.py "$url" "$old/private/tool.git" "$(free_port)" "$work"'

test_done
