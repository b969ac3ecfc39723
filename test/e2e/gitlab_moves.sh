#!/usr/bin/env bash
# Storage moves between two clusters: "big" with four nodes, of which one has no replica, and "small" with one node.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

copies() { ruby "$helpers/copies.rb" "$@"; }
big() { echo "${2:-big}@tcp://127.0.0.1:${port_of[$1]}"; }
small() { echo "small@tcp://127.0.0.1:${port_of[small]}"; }
crash_at() { printf '[unsafe]\nfault_points = "%s=crash@%s"' "$@"; }
start_big() { founder=1 start_gitaly "$1" "$(printf 'storages = ["big", "second"]\ncustom_hooks = true\n%s' "${2:-}")"; }
start_small() { founder=small start_gitaly small "$(printf 'storages = ["small"]\nsocket = "%s"\n%s' "$work/small.sock" "${1:-}")" "${@:2}"; }
packs_sent() { cat "$work"/[1-4].log | grep --count PostUploadPackWithSidechannel; }

"$QUORATE" cluster certificates "$work/tls" --node 127.0.0.1 >/dev/null || exit 1
export SSL_CERT_FILE=$work/tls/ca.crt

test_expect_success 'the clusters start' '
  for node in 1 2 3 4; do start_big $node || return 1; done && start_small &&
  copies make_histories && copies origins "$(big 1)" && eventually find_group 1 gitlab/big/sha1'

test_expect_success 'all references and objects arrive, also from a node without a replica' '
  copies moves "" "$(big "$outsider"),$(big "$leader")" "$(small)"'

test_expect_success 'a repeat asks for no objects' '
  before=$(packs_sent) && ((before > 0)) && copies moves "" "$(big "$leader")" "$(small)" && same "$(packs_sent)" "$before"'

test_expect_success 'they move back over a Unix socket; each node takes the repeat' '
  for node in 1 2 3 4; do copies moves back- "small@unix:$work/small.sock" "$(big $node)" || return 1; done'

test_expect_success 'a repeat brings changes, deletions and HEAD' 'copies repeated_moves "$(big 2)" "$(small)"'

test_expect_success 'an empty repository keeps its format and HEAD' 'copies empty_move "$(big 3)" "$(small)"'

test_expect_success 'a missing source, a wrong token or address, and another format are refused' '
  copies refused_moves "$(big 4)" "$(small)" "big@ftp://127.0.0.1:${port_of[1]}"'

test_expect_success 'hooks move along, or the move fails' 'copies hooks "$(big 1)" "$(small)" "$(big 1 second)"'

test_expect_success 'Gitaly gets a snapshot, a configuration and attributes' '
  copies files "$(small)" && has_called_all_of copies/moves.cc'

test_expect_success 'a move whose node dies keeps its batches, and another node continues it' '
  copies many_refs "$(small)" && stop_member 4 && start_big 4 "$(crash_at import.after_batch 2)" &&
  copies lost_move "$(small)" "$(big 4)" && wait_for_end 4 && copies move_again "$(small)" "$(big 2)"'

test_expect_success 'a fork from another storage is hidden until it is whole' '
  start_big 4 "$(crash_at import.before_reveal 1)" && copies lost_fork "$(big 4)" fork.git "$(small)" && wait_for_end 4 &&
  copies fork_again "$(big 3)" fork.git "$(small)"'

test_expect_success 'a source with TLS needs a certificate for its name' '
  stop_member small && start_small "" --tls-cert "$work/tls/127.0.0.1.crt" --tls-key "$work/tls/127.0.0.1.key" &&
  copies moves tls- "small@tls://127.0.0.1:${port_of[small]}" "$(big 1)" &&
  copies untrusted "small@tls://localhost:${port_of[small]}" "$(big 1)"'

test_done
