#!/usr/bin/env bash
# A running node is removed while clients use it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

file_at() { echo "${url_of[$1]}/app.git/info/lfs/objects/$(sha256sum <art | cut -c1-64)"; }
# download NODE NAME: pauses after its first bytes, until the file `go` exists. No buffer on the way holds the rest.
download() {
  curl --silent --show-error --fail "$(file_at "$1")" | {
    dd bs=1 count=1 status=none
    until [[ -e go || ! -d $work/ports ]]; do sleep 0.1; done
    cat
  } >"$2"
}
says() { curl --silent "${url_of[$1]}/readyz" | grep "$2"; }
has_no_file() { prints_nothing find "$work/data-$1" -size +30M -not -path '*/db/*'; }

# The notice of node 3 lasts longer than the test.
test_expect_success 'a node that leaves is unready, and still serves' '
  printf "[timeouts]\nannounce_stop_ms = 3600000\n" >long.toml && start_member 1 && start_member 2 && start_member 3 --config long.toml &&
  git init --quiet app && test_commit app one && git -C app push --quiet "${url_of[1]}/app.git" main && eventually has_voters 3 &&
  head --bytes 40000000 /dev/urandom >art && curl --silent --show-error --fail --upload-file art "$(file_at 3)" && start_member 4 &&
  { download 3 direct & } && direct=$! && eventually test -s direct && curl --silent --fail "${url_of[3]}/readyz" &&
  curl --silent --show-error --fail --request DELETE "${url_of[1]}/api/v1/cluster/nodes/3" && eventually says 3 "is leaving" &&
  eventually eval "says 3 \"is leaving\" && has_no_file 3" && test_commit app two && git -C app push --quiet "${url_of[3]}/app.git" main'

test_expect_success 'a download outlasts the replica' '
  touch go && wait "$direct" && cmp art direct'

test_done
