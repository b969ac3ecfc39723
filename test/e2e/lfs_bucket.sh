#!/usr/bin/env bash
# LFS files in a folder that three nodes share.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

bucket=$work/bucket
mkdir "$bucket" "$work/archive"
printf '[repositories]\ncreate_on_push = true\n[backup]\ntarget = "%s"\n' "$work/archive" >"$work/plain.toml"
# table FOLDER
table() { printf '[lfs]\ntarget = "%s"\ngrace = "4s"\ncache_bytes = 16000000\n' "$1"; }
{ cat "$work/plain.toml" && table "$bucket"; } >"$work/bucket.toml"

at() { "$QUORATE" "${@:2}" --server "${url_of[$1]}"; }
art() { echo "${url_of[$1]}/${2:-art}.git"; }
stop() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } 2>/dev/null; }
restart() { stop "$1" && start_member "$1" --config "$work/$2.toml"; }
# copy_of FILE: prints the path of its copy.
copy_of() { compgen -G "$bucket/lfs/*/$(lfs_id "$1").[0-9]"; }
# counts MEMBER NUMBER
counts() { [[ $(curl --silent "${url_of[1]}/api/v1/lfs/bucket") == *"\"$1\":$2,"* ]]; }
# stored FOLDER: prints the LFS files of the replicas below it.
stored() { find "$@" -path '*/partitions/*/lfs/*' -type f -size +0 2>/dev/null || true; }
has_moved() { counts files_on_disks 0 && prints_nothing stored "$work"/data-[1-4]; }
serves() { same "$(lfs_get "$1" "$2")" 200 && cmp got "$2"; }
# sends_no_wrong_end URL FILE: a request for all but the first byte fails, unless a repair was faster.
sends_no_wrong_end() { [[ $(lfs_get "$1" "$2" --range 1-) != 206 ]] || tail -c +2 "$2" | cmp - got; }
reports() { at 1 cluster status --json >status && grep "\"$1\"" status; }
is_quiet() { at 1 cluster status --json >status && ! grep '"lfs_bucket_' status; }
is_archived() { at 1 cluster status --json | grep -E '"behind_seconds": ?0[,}]'; }
# drop DIR NAME FILE: removes the last commit of DIR, which has added FILE, and keeps the file here.
drop() { cp "$1/$3" . && git -C "$1" reset --quiet --hard HEAD~ && lfs_push "$1" "$(art 1 "$2")" --force; }

test_expect_success 'without the setting, files stay on the disks' '
  for node in 1 2 3; do start_member $node --config "$work/plain.toml" || return 1; done && eventually has_voters 3 &&
  lfs_commit w small.bin 100 && lfs_commit w medium.bin 500000 && lfs_commit w large.bin 9000000 && lfs_push w "$(art 1)" &&
  counts files_on_disks 3 && test_must_fail at 1 lfs bucket recall 2>said && grep "lfs.target is not set" said'

test_expect_success 'a target that overlaps with the archive is refused' '
  { cat "$work/plain.toml" && table "$work/archive/lfs"; } >wrong.toml &&
  test_must_fail "$QUORATE" serve --data "$work/unused" --config wrong.toml 2>said && grep "overlaps with backup.target" said'

# Files may move while a node is down, so one of the running nodes is without the bucket at every step.
test_expect_success 'nothing moves while a node has a folder of its own' '
  restart 1 bucket && eventually at 1 cluster transfer-leader 1 1 && eventually test -s "$bucket/quorate-lfs" &&
  mkdir own && { cat "$work/plain.toml" && table "$PWD/own"; } >"$work/own.toml" && restart 3 own &&
  names_node_3() { at 1 lfs bucket status | grep "node 3 .*not shared"; } && eventually names_node_3 &&
  restart 2 bucket && eventually reports lfs_bucket_unusable && eventually names_node_3 && counts files_in_bucket 0'

test_expect_success 'existing and new files move, and every node serves them' '
  restart 3 bucket && lfs_commit w new.bin 200000 && lfs_push w "$(art 2)" && eventually counts files_in_bucket 4 && eventually has_moved &&
  cmp "$(copy_of w/large.bin)" w/large.bin && at 2 cluster status | grep "^LFS: 4 files" && eventually is_quiet &&
  for node in 1 2 3; do lfs_clones "$(art $node)" w || return 1; done && at 3 repo fsck art'

test_expect_success 'ranges and archives work, and a second download comes from the cache' '
  restart 3 bucket && same "$(lfs_get "$(art 3)" w/large.bin --range 4194000-4195000)" 206 && head -c 4195001 w/large.bin | tail -c 1001 | cmp - got &&
  curl --silent --fail "${url_of[3]}/api/v1/repositories/art.git/archive?rev=main&format=tar&lfs=true" | tar -xO --wildcards "*large.bin" | cmp - w/large.bin &&
  serves "$(art 3)" w/large.bin && url=${url_of[3]} && same "$(metric quorate_lfs_cache_missed_bytes_total)" 9700100'

test_expect_success 'the cache stays within its bound' '
  lfs_commit w huge.bin 30000000 && lfs_push w "$(art 1)" && eventually has_moved && serves "$(art 3)" w/huge.bin &&
  cached=$(find "$work/data-3" -type f -path "*/lfs/*" -printf "%s\n" | awk "{ sum += \$1 } END { print sum }") && ((cached > 0 && cached <= 16000000))'

test_expect_success 'a fork copies no bytes, and an id opens no other repository' '
  at 1 repo fork art twin && prints_nothing stored "$work"/data-[1-3] && lfs_clones "$(art 2 twin)" w &&
  at 1 repo create stranger && same "$(lfs_get "$(art 1 stranger)" w/small.bin)" 404 &&
  lfs_batch "$(art 1 stranger)" upload w/small.bin | grep "\"upload\""'

test_expect_success 'files in the bucket count for a quota' '
  at 1 quota set tiny/ --each 1m && test_must_fail at 1 repo fork art tiny/fork 2>said && grep --ignore-case quota said'

test_expect_success 'while the bucket is away, pushes and cached downloads work' '
  restart 3 bucket && serves "$(art 3)" w/medium.bin && mv "$bucket" "$bucket.away" && mkdir "$bucket" &&
  lfs_commit w waits.bin 300000 && lfs_push w "$(art 1)" && serves "$(art 3)" w/waits.bin && serves "$(art 3)" w/medium.bin &&
  same "$(lfs_get "$(art 3)" w/huge.bin)" 429 && grep "try again" got && eventually reports lfs_bucket_unusable &&
  test_must_fail at 1 cluster health && counts damaged 0 && rmdir "$bucket" && mv "$bucket.away" "$bucket" &&
  serves "$(art 3)" w/huge.bin && eventually has_moved && eventually is_quiet'

test_expect_success 'a missing copy and a damaged one come back from the archive' '
  eventually is_archived && for node in 1 2 3; do restart $node bucket || return 1; done &&
  rm "$(copy_of w/new.bin)" && damage "$(copy_of w/large.bin)" && sends_no_wrong_end "$(art 2)" w/large.bin &&
  is_intact() { cmp "$(copy_of "$1")" "$1"; } && eventually is_intact w/new.bin && eventually is_intact w/large.bin &&
  serves "$(art 2)" w/large.bin && eventually is_quiet'

test_expect_success 'a file that the archive lacks too is reported until a clone sends it' '
  rm "$work"/archive/lfs/*/"$(lfs_id w/waits.bin)".1 "$(copy_of w/waits.bin)" && eventually reports lfs_bucket_damaged &&
  at 1 lfs bucket status | grep "$(lfs_id w/waits.bin) in art" && test_must_fail at 1 repo fsck art >said 2>&1 && grep "in the bucket" said &&
  git -C w config remote.origin.url "$(art 1)" && git -C w lfs push --all origin && eventually is_quiet && eventually has_moved && serves "$(art 2)" w/waits.bin && at 1 repo archive art'

test_expect_success 'a purge gives up a needed file only if it is lost' '
  lfs_commit doomed lost.bin 1000 && lfs_push doomed "$(art 1 doomed)" && eventually counts files_on_disks 0 && eventually is_archived &&
  id=$(lfs_id doomed/lost.bin) && test_must_fail at 1 repo purge doomed $id && rm "$work"/archive/lfs/*/$id.1 "$(copy_of doomed/lost.bin)" &&
  eventually reports lfs_bucket_damaged && at 1 repo purge doomed $id && eventually is_quiet && at 1 repo delete doomed'

test_expect_success 'a purge deletes a copy at once, unless a fork has the file' '
  lfs_commit w secret.bin 100000 && lfs_push w "$(art 1)" && eventually has_moved && at 1 repo fork art knows && serves "$(art 2)" w/secret.bin &&
  drop w art secret.bin && { at 1 repo purge art "$(lfs_id secret.bin)" >said 2>&1 || grep knows said; } && serves "$(art 2 knows)" secret.bin &&
  same "$(lfs_get "$(art 2)" secret.bin)" 404 && lfs_push w "$(art 1 knows)" --force && at 1 repo purge knows "$(lfs_id secret.bin)" &&
  test_must_fail copy_of secret.bin && prints_nothing find "$work/data-2" -path "*/lfs/*" -size 100000c'

test_expect_success 'a copy outlasts its last repository only by the grace, and not while a node is away' '
  lfs_commit gone gone.bin 1000 && lfs_push gone "$(art 1 gone)" && eventually copy_of gone/gone.bin && eventually has_moved && eventually is_archived &&
  stop 3 && eventually at 1 repo delete gone && eventually reports lfs_bucket_stalled && copy_of gone/gone.bin &&
  start_member 3 --config "$work/bucket.toml" && at 1 repo delete twin && eventually test_must_fail copy_of gone/gone.bin && lfs_clones "$(art 3)" w'

test_expect_success 'a restored repository writes its files to the bucket' '
  at 1 repo restore gone --as back && prints_nothing stored "$work"/data-[1-3] && lfs_clones "$(art 2 back)" gone'

test_expect_success 'neither it nor a fork serves a range of a damaged copy' '
  is_repaired() { serves "$place" gone/gone.bin && is_intact gone/gone.bin; } &&
  at 1 repo fork back forth && for place in "$(art 3 back)" "$(art 1 forth)"; do
    damage "$(copy_of gone/gone.bin)" && sends_no_wrong_end "$place" gone/gone.bin &&
    eventually is_repaired && eventually is_quiet || return 1
  done && at 1 repo delete forth'

test_expect_success 'a new node receives no LFS bytes' '
  start_member 4 --config "$work/bucket.toml" && at 1 cluster remove-node 3 && eventually serves "$(art 4)" w/huge.bin &&
  has_left() { at 1 cluster status --json >status && [[ $(grep --count "\"peer\":" status) == 3 ]]; } && eventually has_left && stop 3 &&
  lfs_clones "$(art 4)" w && prints_nothing stored "$work/data-4"'

test_expect_success 'the archive restores without the bucket, and the result cannot use it' '
  eventually is_archived && cp -r "$work/archive" archive && "$QUORATE" restore archive --data whole && [[ $(stored whole) ]] && table "$bucket" >same.toml &&
  start_node trial "$PWD/whole" --config same.toml && trial=$node_pid && eventually grep "belongs to another cluster" "$work/trial.log" &&
  lfs_clones "$node_url/art.git" w && kill $trial && wait $trial &&
  test_must_fail "$QUORATE" restore archive --data small --config same.toml 2>said && grep "belongs to another cluster" said'

test_expect_success 'an interrupted restore into a bucket does not continue without it' '
  mkdir second && table "$PWD/second" >second.toml && slow=$(ls archive/lfs/*/"$(lfs_id w/huge.bin)".*) && mv "$slow" aside && mkfifo "$slow" &&
  { "$QUORATE" restore archive --data small --config second.toml & } && restoring=$! && other_pids+=("$restoring") &&
  has_begun() { [[ $(find second/lfs -type f) ]]; } && eventually has_begun && kill -KILL $restoring && ! wait $restoring && mv aside "$slow" &&
  test_must_fail "$QUORATE" restore archive --data small 2>said && grep "the same --config" said'

test_expect_success 'a restore into a new bucket needs no disk for the files' '
  "$QUORATE" restore archive --data small --config second.toml && prints_nothing stored small &&
  start_node small "$PWD/small" --config second.toml && small=$node_pid && lfs_clones "$node_url/art.git" w && kill $small && wait $small'

test_expect_success 'an export of a node needs the bucket' '
  test_must_fail "$QUORATE" export small --to lacking --repository art >said 2>&1 && grep -e --config said &&
  "$QUORATE" export small --to exported --config second.toml && cmp exported/art.git/lfs/objects/*/*/"$(lfs_id w/huge.bin)" w/huge.bin'

test_expect_success 'an empty replacement of a lost bucket fills from the archive' '
  rm -r "$bucket" && mkdir "$bucket" && eventually reports lfs_bucket_unusable && at 1 lfs bucket adopt &&
  for file in w/*.bin gone/*.bin; do eventually copy_of "$file" || return 1; done && eventually is_quiet && lfs_clones "$(art 2)" w'

test_expect_success 'a recall brings all files back, even damaged ones and above a quota, and the bucket is no longer needed' '
  damage "$(copy_of w/medium.bin)" && at 1 quota set art --each 1k && at 2 lfs bucket recall && counts files_in_bucket 0 &&
  for node in 1 2 4; do restart $node plain || return 1; done && rm -r "$bucket" &&
  for node in 1 2 4; do lfs_clones "$(art $node)" w || return 1; done && is_quiet && counts unused_copies 0 && counts damaged 0 && at 1 repo fsck art'

test_done
