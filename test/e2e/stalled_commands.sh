#!/usr/bin/env bash
# Commands with several steps meet a stalled apply after their commit. test/walk has those with one step.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

post() { curl --silent --show-error --no-buffer --header content-type:application/json --data "$2" "$url/api/v1/$1"; }
# stall PARTITION: until `resume`. Readers give up at once.
stall() { touch "faults/txn.reader_waits:$1" && exec 8>>"faults/txn.before_apply:$1" && flock 8; }
resume() { rm faults/* && flock --unlock 8; }

test_expect_success 'setup' '
  mkdir faults && points="txn.before_apply=files:$PWD/faults,txn.reader_waits=files:$PWD/faults" &&
  printf "[unsafe]\nfault_points = \"%s\"\n" "$points" >faults.toml && start_member 1 --config faults.toml &&
  git init --quiet app && test_commit app one && test_commit app secret && git -C app push --quiet "$url/app.git" main &&
  git -C app push --quiet --force "$url/app.git" main~:main'

test_expect_success 'a purge waits, and then erases the bytes' '
  stall 2 && { post repositories/app/purge "{\"objects\": [\"$(git -C app rev-parse main:secret)\"]}" >purged & } && purge=$! &&
  eventually grep -e "waiting: " -e "\"error\"" purged && resume && wait "$purge" &&
  grep "removing the bytes" purged && grep "\"result\"" purged'

test_expect_success 'the first user learns that the node is still open' '
  stall 1 && "$QUORATE" user create root --admin --server "unix:$work/data-1/admin.sock" >created && resume &&
  grep "Node 1 has not confirmed" created && grep "access changed.*create administrator root" "$work/1.log"'

test_done
