#!/usr/bin/env bash
# Fetches that reach a replica just before it begins to lag continue on another node.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '[cluster]\ncopy_bytes_per_second = 1\n' >"$work/slow.toml"

# The second request of a clone. A load balancer may have sent the first one to another node.
list_refs() {
  curl --silent --fail-with-body --header 'Git-Protocol: version=2' --header 'Content-Type: application/x-git-upload-pack-request' \
    --data-binary '0013command=ls-refs0000' "${url_of[3]}/fork.git/git-upload-pack"
}

test_expect_success 'the third node misses a fork' '
  for node in 1 2 3; do start_member $node || return 1; done && url=${url_of[1]} && eventually has_voters 3 &&
  git init --quiet w && test_commit w first && git -C w push --quiet "$url/project.git" main && eventually has_voters 3 &&
  kill -TERM "${pid[3]}" && wait "${pid[3]}" && "$QUORATE" repo fork project fork --server "$url"'

test_expect_success 'fetches that arrive as its copy begins do not wait for the copy' '
  start_member 3 --config "$work/slow.toml" && eventually grep "copying a partition" "$work/3.log" &&
  { list_refs >refs & } && listing=$! && git clone --quiet "${url_of[3]}/fork.git" && wait $listing &&
  cmp w/first fork/first && grep refs/heads/main refs && test_must_fail grep "partition copied.*partition=3" "$work/3.log"'

test_done
