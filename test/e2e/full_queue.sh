#!/usr/bin/env bash
# A read that a queue has refused does not wait again on the other replicas: git-lfs would give up before the answer.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

test_expect_success 'the node that was asked answers 429' '
  printf "[limits]\nlfs_transfers = 1\n" >one.toml && start_member 1 --config one.toml && start_member 2 && start_member 3 &&
  git init --quiet app && test_commit app one && git -C app push --quiet "${url_of[1]}/app.git" main && eventually has_voters 3 &&
  head --bytes 40000000 /dev/urandom >art && file=${url_of[1]}/app.git/info/lfs/objects/$(sha256sum <art | cut -c1-64) &&
  curl --silent --show-error --fail --upload-file art "$file" &&
  { curl --silent --limit-rate 200k --output slow "$file" & } && other_pids+=($!) && eventually test -s slow &&
  same "$(curl --silent --output answer --write-out "%{http_code}" "$file")" 429 && grep "too many LFS downloads" answer'

test_done
