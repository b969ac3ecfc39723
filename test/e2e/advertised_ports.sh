#!/usr/bin/env bash
# Nodes check the HTTP and gRPC ports that the others advertise.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

cluster() { "$QUORATE" cluster "$@" --server "${url_of[1]}"; }
# configure [LINE]: the section [gitlab].
configure() { printf '[gitlab]\nlisten = "127.0.0.1:0"\ntoken_file = "%s"\n%s\n' "$PWD/token" "${1:-}" >gitlab.toml; }
misses() { ! cluster health 2>why && grep "node 1 ([^)]*) does not reach the $1 port $2 of node 2" why; }
has_reachable_ports() { (($(cluster status --json | grep --only-matching '"reachable": *true' | wc -l) == $1)); }

test_expect_success 'health names the advertised ports at which nothing listens' '
  http=127.0.0.2:$(free_port) && grpc=127.0.0.3:$(free_port) && echo 0123456789abcdef0123456789abcdef >token && chmod 600 token &&
  configure "advertise = \"$grpc\"" && start_member 1 && start_member 2 --config gitlab.toml --advertise-http "$http" &&
  eventually misses HTTP "$http" && eventually misses gRPC "$grpc"'

shows_both() {
  cluster status >shown && grep server.advertise_http shown && grep gitlab.advertise shown && grep "ms to node 2" shown &&
    url=${url_of[1]} && same "$(metric quorate_peer_ports_unreachable)" 2
}
test_expect_success 'so do the status and the metrics' 'eventually shows_both'

test_expect_success 'the real ports answer, and log no request for it' '
  kill -TERM "${pid[2]}" && wait "${pid[2]}" && configure && start_member 2 --config gitlab.toml &&
  eventually has_reachable_ports 3 && cluster health --wait 60 && ! grep -E "(request|gRPC connection) refused" "$work/2.log"'

test_done
