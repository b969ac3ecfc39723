#!/usr/bin/env bash
# Quotas on three nodes: each way in which bytes and repositories arrive.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

mkdir "$work/archive" && printf '[backup]\ntarget = "%s"\n' "$work/archive" >"$work/config"
for node in 1 2 3; do start_member "$node" --create-on-push true --config "$work/config" || exit 1; done
at() { "$QUORATE" "${@:2}" --server "${url_of[$1]}"; }
grow() { head --bytes "$1" /dev/urandom >w/data && git -C w add data && git -C w commit --quiet --message "$1"; }
# push NODE NAME REFSPEC...
push() { git -C w push --quiet "${url_of[$1]}/$2.git" "${@:3}"; }
refused() { ! "$@" &>said && grep "quota exceeded" said || ! cat said; }
# uses NODE KILOBYTES: for the first quota, rounded down to 10 kB.
uses() { same "$(($(at "$1" quota list --json | lfs_member quotas.0.used_bytes) / 10000))0" "$2"; }

test_expect_success 'wrong limits are refused' '
  test_must_fail at 1 quota set team/ && test_must_fail at 1 quota set team --repositories 2 && test_must_fail at 1 quota remove team/ &&
  ! at 1 quota set team/ --each 1.5g && ! at 1 quota set team/ --repositories -1 && same "$(at 1 quota list --json | lfs_member quotas)" "[]"'

test_expect_success 'a quota counts what was there, warns from 90 percent, and then refuses large and small packs' '
  git init --quiet w && grow 100 && git -C w tag first && grow 500000 && push 1 team/tool main && at 2 quota set team/ --each 1m && uses 3 500 &&
  grow 100 && push 3 team/tool main 2>said && test_must_fail grep quota said &&
  git -C w switch --quiet --create big && grow 500000 && push 2 team/tool big 2>said && grep "warning: quota almost reached" said &&
  grow 60000 && refused push 3 team/tool big && grep "may use 1.0 MiB; 97.* KiB are used.*repo gc --prune now" said &&
  grow 3000000 && refused push 1 team/tool big && grep "unpack failed" said && uses 1 1000'

test_expect_success 'beyond the limit, everything works that adds no object' '
  at 1 quota set team/ --each 800k && git clone --quiet "${url_of[2]}/team/tool.git" copy && push 2 team/tool main:other &&
  git init --quiet behind && git -C behind fetch --quiet ../w tag first && git -C behind push --quiet "${url_of[3]}/team/tool.git" first &&
  refused curl --silent --show-error --fail-with-body "${url_of[2]}/api/v1/repositories/team/tool.git/commits" \
    --json "{\"branch\":\"main\",\"message\":\"m\",\"files\":[{\"path\":\"a\",\"content\":\"a\"}]}" && grep "error: 413" said'

test_expect_success 'gc frees the space of a deleted branch at once' '
  push 1 team/tool :big && uses 1 1000 && at 2 repo gc --prune now team/tool && uses 3 500 &&
  git -C w switch --quiet main && grow 200000 && push 3 team/tool main && uses 1 700'

test_expect_success 'a large pack without new objects takes no space, in a push or a restore' '
  git -C behind fetch --quiet ../w "$(git -C w rev-parse main~2):refs/heads/old" && push 1 team/tool :first &&
  git -C behind push --quiet "${url_of[2]}/team/tool.git" old && uses 1 700 &&
  at 1 quota set wide/ --each 1m && push 1 wide/a main && at 1 repo archive wide/a && at 1 repo restore wide/a --as wide/b'

test_expect_success 'gc frees the copies of a large file that small changes have brought' '
  edit() { echo more >>w/data && git -C w commit --quiet --all --message more; } && at 1 quota set wide/ --each 30m &&
  git -C w switch --quiet --create edits && grow 12000000 && push 1 wide/a edits && edit && push 2 wide/a edits &&
  at 1 repo gc wide/a && edit && push 3 wide/a edits && git -C w switch --quiet main && at 1 repo delete wide/a'

test_expect_success 'LFS files count until they are pruned' '
  tool=${url_of[2]}/team/tool.git && head --bytes 100000 /dev/urandom >one && head --bytes 100000 /dev/urandom >two &&
  same "$(lfs_put "$tool" one) $(lfs_put "$tool" two) $(lfs_put "$tool" one)" "200 507 200" && uses 2 800 &&
  refused lfs_batch "$tool" upload two --show-error --fail-with-body && grep "error: 507" said &&
  lfs_commit art a.bin 900000 && refused lfs_push art "${url_of[3]}/team/art.git" &&
  at 1 repo gc --prune now --lfs-without-pointers team/tool && uses 1 700'

test_expect_success 'fork, rename, import and restore obey the quota of the new name' '
  at 1 quota set tiny/ --each 100k && refused at 2 repo fork team/tool tiny/fork && test_must_fail at 2 repo info tiny/fork &&
  refused at 3 repo rename team/tool tiny/tool && refused at 1 repo import copy/.git --as tiny/import &&
  at 1 repo archive team/tool && refused at 1 repo restore team/tool --as tiny/restored &&
  at 2 quota remove tiny/ && at 1 repo import copy/.git --as tiny/import'

test_expect_success 'the total counts a fork in full, and a deletion frees a place' '
  at 1 quota set team/ --total 1500k --repositories 3 && at 1 repo fork team/tool team/fork && refused at 2 repo fork team/tool team/more &&
  refused push 2 team/new main && grep "together.*; 1.3 MiB are used" said && uses 2 1400 &&
  eventually at 1 repo create team/third && refused at 2 repo create team/fourth && refused push 3 team/fourth first &&
  at 1 repo delete team/third && push 3 team/fourth first'

test_expect_success 'a restored server has its quotas, and the repositories that exceed them' '
  is_archived() { same "$(at 1 cluster status --json | lfs_member archive.behind_seconds)" 0; } &&
  at 1 quota set team/ --each 1k && at 1 repo delete team/fork && eventually is_archived &&
  for node in 1 2 3; do kill -TERM "${pid[$node]}" && wait "${pid[$node]}" && unset "pid[$node]" || return; done &&
  "$QUORATE" restore "$work/archive" --data "$work/data-4" && founder=4 start_member 4 &&
  grow 100 && refused push 4 team/tool main && at 4 repo gc --prune now team/tool && uses 4 700'

test_done
