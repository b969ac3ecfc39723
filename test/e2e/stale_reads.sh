#!/usr/bin/env bash
# Reads on the last node of three.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

token='' revoked=''

start() {
  printf '[cluster]\nstale_reads = "%s"\n' "${2:-1h}" >"$work/$1.toml" && start_member "$1" --config "$work/$1.toml"
}
lose() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } 2>/dev/null; }
ops() { echo "http://ann:$token@${url_of[3]#http://}/ops.git"; }
run() { QUORATE_TOKEN=$token "$QUORATE" "$@" --server "${url_of[3]}"; }
# ask PATH [TOKEN]: prints the status. The headers are in `head`.
ask() {
  curl --silent --output body --dump-header head --write-out '%{http_code}' --oauth2-bearer "${2:-$token}" "${url_of[3]}/$1"
}
is_stale() { same "$(ask "api/v1/$1")" 200 && grep '^Quorate-Stale: [0-9]' head; }
is_current() { same "$(ask "api/v1/$1")" 200 && test_must_fail grep Stale head; }
is_unready() { same "$(ask readyz)" 503; }
has_begun() { same "$(ask api/v1/whoami)" 200 && grep Stale head; }

test_expect_success 'with a majority no answer is stale' '
  start 1 && start 2 && start 3 && "$QUORATE" repo create ops --server "$url" && eventually has_voters 3 &&
  token=$("$QUORATE" user create ann --admin --server "$url" | sed -n "s/^token: //p") &&
  revoked=$(run user create bob --admin | sed -n "s/^token: //p") && run user delete bob &&
  lfs_commit w tool.bin 1000 && lfs_push w "$(ops)" && lfs_clones "$(ops)" w 2>said && test_must_fail grep stale said &&
  is_current repositories && is_current repositories/ops.git/refs'

test_expect_success 'the last node is ready only for stale reads' '
  lose 1 && lose 2 && eventually is_unready && eventually has_begun && same "$(ask "readyz?stale=true")" 200'

test_expect_success 'Git and the commands show a warning' '
  for version in 0 2; do
    git -c protocol.version=$version clone --quiet --bare "$(ops)" v$version 2>said &&
    grep "may be stale: the server has had no majority for [0-9]" said || return 1
  done &&
  run repo list 2>said | grep ops && grep "may be stale" said'

test_expect_success 'after a restart it serves clones with LFS files, and the API' '
  lose 3 && start 3 && eventually has_begun && lfs_clones "$(ops)" w &&
  for path in repositories repositories/ops repositories/ops/log repositories/ops.git/{refs,tree,commits,archive,lfs/files}; do
    is_stale $path || return 1
  done'

test_expect_success 'it knows the revoked tokens, and takes no upload' '
  same "$(ask api/v1/repositories/ops "$revoked")" 401 &&
  lfs_batch "$(ops)" upload w/tool.bin | grep "only serves reads"'

test_expect_success 'the last known tokens count for nothing else' '
  same "$(ask api/v1/users)" 503'

test_expect_success 'answers are current again with the majority' '
  start 1 && eventually is_current repositories/ops.git/refs'

test_done
