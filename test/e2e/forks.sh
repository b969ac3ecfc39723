#!/usr/bin/env bash
# Forks, and objects that leave a repository for good.
# Scenarios: A-01, A-02, A-09, A-11, A-12, RC-14, M-35.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_tasks choose_repack find_prunable

printf '[timeouts]\nhooks_ms = 120000\n' >"$work/config"
start_server --create-on-push true --config "$work/config" || exit 1
repo() { "$QUORATE" repo "$@" --server "$url"; }
used_bytes() { cut -f1 <(du --summarize --bytes "$data") | grep .; } # du fails if a file vanishes.
directories=("$data")
for ((node = 2; node <= ${QUORATE_NODES:-1}; node++)); do directories+=("$data-$node"); done
# has_bytes TEXT: some file of a node has it, as Git compresses a blob.
has_bytes() {
  python3 - "$1" "${directories[@]}" <<'END'
import os, sys, zlib
wanted = zlib.compress(sys.argv[1].encode())[2:-4]
for top in sys.argv[2:]:
    for folder, _, names in os.walk(top):
        for name in names:
            path = os.path.join(folder, name)
            if os.path.isfile(path) and wanted in open(path, "rb").read():
                print(path)
                sys.exit(0)
sys.exit(1)
END
}

test_expect_success 'a fork has the branches and tags of its origin, and takes no space' '
  git init --quiet w && head -c 3000000 /dev/urandom >w/large && git -C w add large && test_commit w first && git -C w tag -a -m "a tag" v1 && git -C w branch side &&
  git -C w push --quiet "$url/team/tool.git" main side v1 main:refs/pull/1/head && git ls-remote "$url/team/tool.git" | grep -v refs/pull >expected &&
  before=$(used_bytes) && repo fork team/tool ann/tool && git ls-remote "$url/ann/tool.git" >found && same "$(<found)" "$(<expected)" &&
  after=$(used_bytes) && ((after - before < 1000000)) && git clone --quiet "$url/ann/tool.git" fork && git -C fork fsck --strict &&
  test_must_fail repo fork team/tool ann/tool 2>said && grep "exists already" said && test_must_fail repo fork none other 2>said && grep "no repository none" said'

test_expect_success 'gc keeps it shared, unless it is told otherwise' '
  large_files() { find "$data/partitions" -name "pack-*.pack" -size +2M -printf "%i\n" | sort -u | wc -l; }
  repo fork team/tool cy/tool && git -C fork checkout --quiet -b topic && test_commit fork topic &&
  git -C fork push --quiet "$url/cy/tool.git" topic && git -C fork checkout --quiet main &&
  repo gc cy/tool && repo gc team/tool && same "$(large_files)" 1 &&
  repo gc cy/tool --unshare && same "$(large_files)" 2 && repo fsck cy/tool && repo delete cy/tool'

test_expect_success 'each goes its own way, and may be deleted' '
  test_commit fork mine && git -C fork push --quiet "$url/ann/tool.git" HEAD:main && test_commit w theirs && git -C w push --quiet "$url/team/tool.git" main &&
  theirs=$(git -C w rev-parse main) && test_must_fail git -C fork fetch --quiet "$url/ann/tool.git" "$theirs" 2>said && grep "not our ref" said &&
  repo delete team/tool && rm -rf again && git clone --quiet "$url/ann/tool.git" again && git -C again fsck --strict && test -s again/large'

if ((${QUORATE_NODES:-1} == 1)); then
test_expect_success 'a crash right after the answer loses no fork' '
  repo fork ann/tool bob/tool && kill_server && start_server --create-on-push true --config "$work/config" && rm -rf bob && git clone --quiet "$url/bob/tool.git" bob &&
  git -C bob fsck --strict && test -s bob/large && repo fsck bob/tool'
fi

test_expect_success 'a fork gives nothing away that only its origin had' '
  git init --quiet s && test_commit s open && git -C s push --quiet "$url/secret.git" main && git -C s checkout --quiet -b hidden && test_commit s hidden &&
  hidden=$(git -C s rev-parse HEAD) && git -C s push --quiet "$url/secret.git" hidden:refs/private/hidden && repo fork secret public &&
  git init --quiet client && test_must_fail git -C client fetch --quiet "$url/public.git" "$hidden" 2>said && grep "not our ref" said &&
  test_must_fail git -C client -c protocol.version=0 fetch --quiet "$url/public.git" "$hidden" 2>said && git -C client fetch --quiet "$url/secret.git" "$hidden" &&
  git clone --quiet --filter=blob:none "$url/public.git" partial && same "$(git -C partial show HEAD:open)" "$(git -C s show main:open)"'

test_expect_success 'nor what an earlier fork of that origin has' '
  has_it() { rm -rf asks && git init --quiet asks && git -C asks fetch --quiet "$url/$1.git" "$hidden" 2>said; } &&
  test_commit s above && git -C s push --quiet "$url/secret.git" hidden && repo fork secret second && has_it second &&
  repo config set secret uploadpack.hideRefs refs/heads/hidden && repo fork secret third && test_must_fail has_it third && grep "not our ref" said &&
  git -C s push --quiet "$url/secret.git" hidden:main && repo fork secret fourth && has_it fourth && repo fsck third && repo fsck fourth'

test_expect_success 'what nothing needs is removed after the grace period, or on request' '
  git init --quiet p && test_commit p kept && git -C p push --quiet "$url/prune.git" main && git -C p checkout --quiet -b gone && echo "nobody needs this line of text" >p/gone &&
  git -C p add gone && git -C p commit --quiet --message gone && git -C p push --quiet "$url/prune.git" gone && gone=$(git -C p rev-parse gone) &&
  git -C p push --quiet "$url/prune.git" :gone && repo gc prune && git -C client fetch --quiet "$url/prune.git" "$gone" &&
  repo gc prune --prune now | tee said && grep "removed 3 objects" said && git init --quiet other && test_must_fail git -C other fetch --quiet "$url/prune.git" "$gone" 2>said && grep "not our ref" said &&
  test_commit p later && git -C p push --quiet "$url/prune.git" gone && git clone --quiet --branch gone "$url/prune.git" back && git -C back fsck --strict'

test_expect_success 'a pack that was shared before a removal is not served after it' '
  fetch_anew() { rm -rf anew && git init --quiet anew && git -C anew fetch --quiet --depth 1 "$url/prune.git" "$cached"; } &&
  test_commit p cached && cached=$(git -C p rev-parse HEAD) && git -C p push --quiet "$url/prune.git" HEAD:refs/heads/cached && git -C p push --quiet "$url/prune.git" :cached &&
  fetch_anew && fetch_anew && repo gc prune --prune now && test_must_fail fetch_anew'

test_expect_success 'a removal refuses no unrelated push that a script is judging' '
  git -C p push --quiet "$url/prune.git" HEAD:refs/heads/cached && git -C p push --quiet "$url/prune.git" :cached &&
  printf "#!/bin/sh\ntouch \"%s\"\nuntil test -e \"%s\"; do sleep 0.05; done\n" "$work/judging" "$work/removed" |
    "$QUORATE" hook set pre-receive - --scope prune --server "unix:$data/admin.sock" &&
  git -C p checkout --quiet main && test_commit p unrelated && { git -C p push --quiet "$url/prune.git" main & } && pushing=$! &&
  judged() { test -e "$work/judging"; } && eventually judged && repo gc prune --prune now | grep "removed 3 objects" && touch "$work/removed" && wait "$pushing"'

test_expect_success 'a purged object leaves no byte on any node' '
  git init --quiet q && test_commit q base && git -C q push --quiet "$url/purge.git" main && echo "password: correct horse battery staple" >q/secret && git -C q add secret &&
  git -C q commit --quiet --message oops && test_commit q after && git -C q push --quiet "$url/purge.git" main main:refs/heads/copy && git clone --quiet "$url/purge.git" qc && secret=$(git -C q rev-parse main:secret) &&
  has_bytes "$(<q/secret)
" && test_must_fail repo purge purge "$secret" >said 2>&1 && grep "$secret is needed by refs/heads/copy, refs/heads/main" said &&
  git -C q reset --quiet --hard HEAD~2 && git -C q push --quiet --force "$url/purge.git" main :copy && repo purge purge "$secret" | tee said && grep "removed" said &&
  test_must_fail has_bytes "$(<qc/secret)
" && test_must_fail git -C client fetch --quiet "$url/purge.git" "$secret" && repo fsck purge && rm -rf qd && git clone --quiet "$url/purge.git" qd &&
  repo purge purge "$secret" >said && grep "has no such object" said'

if ((${QUORATE_NODES:-1} == 3)); then
misses_a_node() { "$QUORATE" cluster status --server "$url" | grep "Not reachable: node"; }
test_expect_success 'a node that was away shares the files of new forks' '
  held() { du --summarize --bytes "$data-2/partitions" | cut -f1; } && "$QUORATE" cluster health --wait --server "$url" && repo fsck ann/tool &&
  before=$(held) && kill -9 "${other_pids[0]}" && eventually misses_a_node && repo fork ann/tool late/one && repo fork late/one late/two &&
  start_node node2 "$data-2" --create-on-push true && other_pids[0]=$node_pid &&
  eventually repo fsck late/one && eventually repo fsck late/two && (($(held) - before < 1000000))'

test_expect_success 'a node that was away is named, and the repeated command finishes there' '
  text="token: $RANDOM staple battery horse" && git init --quiet a && test_commit a base && git -C a push --quiet "$url/away.git" main && echo "$text" >a/token && git -C a add token &&
  git -C a commit --quiet --message oops && git -C a push --quiet "$url/away.git" main && token=$(git -C a rev-parse main:token) &&
  git -C a reset --quiet --hard HEAD~1 && git -C a push --quiet --force "$url/away.git" main && kill -9 "${other_pids[0]}" && eventually misses_a_node &&
  test_must_fail repo purge away "$token" >said 2>&1 && cat said && grep "may still have the bytes: 2" said &&
  start_node node2 "$data-2" --create-on-push true && other_pids[0]=$node_pid &&
  again() { repo purge away "$token"; } && eventually again && test_must_fail has_bytes "$text
"'
fi

test_done
