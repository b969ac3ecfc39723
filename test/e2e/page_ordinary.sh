#!/usr/bin/env bash
# Each form of the web UI does its plain job, with ordinary names and nothing that fails. A new form gets a step here first.
# usage: page_ordinary.sh [WIDTH]      of the window (default: 1280)
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"
# shellcheck source=test/e2e/front_lib.sh
source "$(dirname "$0")/front_lib.sh"

# shellcheck disable=SC2034  # The test reads it.
width=${1:-1280}
start_follower --config "$work/config" && start_front receiver && cd "$work" || exit 1
git init --quiet w && test_commit w README.md && test_commit w main.c && git clone --quiet --bare w trash/old/tool.git || exit 1

test_expect_success 'the forms work with the mouse' '
  in_browser page_ordinary.py "$url" "$old/tool.git" "http://127.0.0.1:${port[receiver]}/hook" "$work" "$width"'

test_done
