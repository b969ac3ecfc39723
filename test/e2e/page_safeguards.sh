#!/usr/bin/env bash
# The web UI destroys and publishes nothing unasked, says what it does not know, and leads in during an outage.
# The browser talks to a follower of three nodes.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

cd "$work" && free_port >server.http && start_follower && ssh-keygen -q -t ed25519 -N '' -f key && ssh-keygen -e -f key.pub >key.ssh2 || exit 1

test_expect_success 'the forms keep what they should, and two nodes are lost' '
  in_browser page_safeguards.py "$url" "$work" "${other_pids[@]}"'

test_expect_success 'a node that has started without a majority leads an administrator to the cluster' '
  kill_server &&
  { "$QUORATE" serve --data "$data" --zone a --http "${url#http://}" --peer "127.0.0.1:$(<"$work/server.peer")" &>>"$work/server.log" & } &&
  server_pid=$! && eventually curl --silent --fail "$url/api/v1/server" && in_browser page_safeguards.py "$url" "$work" && kill_server'

test_done
