#!/usr/bin/env bash
# LFS files in an S3 bucket with versioning: first encrypted, then with signed links.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

python3 "$source_dir/test/e2e/bucket.py" "$work/credentials" "$work/endpoint" >"$work/bucket.log" 2>&1 &
bucket_pid=$!
trap 'kill -KILL "$bucket_pid" 2>/dev/null; cleanup' EXIT
eventually test -s "$work/endpoint" || exit 1
printf '%064d\n' 7 >"$work/key"
printf '%064d\n' 8 >"$work/other-key"

# serve PREFIX LINE...
serve() {
  printf '%s\n' '[lfs]' "target = \"s3://backups/$1\"" "s3_endpoint = \"$(<"$work/endpoint")\"" "s3_credentials = \"$work/credentials\"" "${@:2}" >"$work/config" &&
    start_server --create-on-push true --config "$work/config"
}
quorate() { "$QUORATE" "$@" --server "$url"; }
in_bucket() { [[ $(quorate lfs bucket status --json | lfs_member files_in_bucket) == "$1" ]]; }
says() { quorate lfs bucket status | grep "$1"; }

test_expect_success 'encrypted files of any size move, and serve ranges' '
  serve secret "key_file = \"$work/key\"" && lfs_commit w small.bin 100 && lfs_commit w large.bin 20000000 && lfs_push w "$url/art.git" &&
  eventually in_bucket 2 && same "$(lfs_get "$url/art.git" w/large.bin --range 19000000-)" 206 && tail -c 1000000 w/large.bin | cmp - got &&
  lfs_clones "$url/art.git" w && quorate repo fsck art'

test_expect_success 'a purge reports the versions that survive' '
  lfs_commit w secret.bin 1000 && lfs_push w "$url/art.git" && eventually in_bucket 3 && id=$(lfs_id w/secret.bin) &&
  git -C w reset --quiet --hard HEAD~ && lfs_push w "$url/art.git" --force && quorate repo purge art "$id" | grep "LFS bucket keeps older versions"'

test_expect_success 'a purge finds a pruned file by its pointer, but no file of another repository' '
  lfs_commit w pruned.bin 1000 && lfs_push w "$url/art.git" && eventually in_bucket 3 &&
  id=$(lfs_id w/pruned.bin) pointer=$(git -C w rev-parse HEAD:pruned.bin) && git -C w reset --quiet --hard HEAD~ &&
  lfs_push w "$url/art.git" --force && quorate repo gc art --prune now && in_bucket 2 &&
  deletions() { grep --count "LFS files deleted" "$work/server.log"; } &&
  quorate repo create other && same "$(lfs_put "$url/other.git" w/small.bin)" 200 && quorate repo purge other "$id" && same "$(deletions)" 1 &&
  quorate repo purge art "$pointer" && same "$(deletions)" 2 && quorate repo delete other'

test_expect_success 'a copy of the data directory purges nothing in the bucket while the original runs' '
  lfs_commit w shared.bin 1000 && lfs_push w "$url/art.git" && eventually in_bucket 3 && stop_server && cp -r "$data" "$work/clone" &&
  serve secret "key_file = \"$work/key\"" "grace = \"8s\"" && eventually grep "LFS bucket in use" "$work/server.log" &&
  start_node clone "$work/clone" --config "$work/config" && clone=$node_pid clone_url=$node_url &&
  git -C w push --quiet --force "$clone_url/art.git" HEAD~:main &&
  test_must_fail "$QUORATE" repo purge art "$(lfs_id w/shared.bin)" --server "$clone_url" 2>said && grep "LFS bucket or a cache" said &&
  kill $clone && wait $clone && says "copy of this cluster" && lfs_clones "$url/art.git" w'

test_expect_success 'another key is no damage' '
  stop_server && serve secret "key_file = \"$work/other-key\"" && eventually says "another lfs.key_file" &&
  same "$(lfs_get "$url/art.git" w/small.bin)" 429 && test_must_fail says damaged'

test_expect_success 'links and encryption exclude each other' '
  stop_server && test_must_fail serve secret "key_file = \"$work/key\"" "link_lifetime = \"5m\"" && grep "no lfs.key_file" "$work/server.log"'

test_expect_success 'the files move to another prefix by way of the disk' '
  serve secret "key_file = \"$work/key\"" && quorate lfs bucket recall && stop_server &&
  serve open "link_lifetime = \"5m\"" && quorate lfs bucket adopt && quorate lfs bucket resume && eventually in_bucket 3'

test_expect_success 'a download is redirected to a signed link, but not that of a browser or a mirror' '
  same "$(lfs_get "$url/art.git" w/small.bin --dump-header headers)" 307 &&
  grep --ignore-case "^location: $(<"$work/endpoint")/backups/open/lfs/.*X-Amz-Expires=300.*X-Amz-Signature=" headers &&
  same "$(lfs_get "$url/art.git" w/small.bin --header "Sec-Fetch-Mode: navigate")" 200 && cmp got w/small.bin &&
  same "$(lfs_get "$url/art.git" w/small.bin --header "User-Agent:")" 200'

# crashes_at POINT COMMAND...: the command leads the server to that point.
crashes_at() {
  stop_server && serve open "grace = \"2s\"" "[unsafe]" "fault_points = \"offload.$1=crash\"" && "${@:2}" && wait_for_server_death &&
    serve open "grace = \"2s\""
}

test_expect_success 'a crash in a move or a deletion loses nothing, and the work continues' '
  moved=3 && upload() { lfs_put "$url/spare.git" "$1" || true; } && quorate repo create spare && for point in after_write before_commit; do
    echo $point >$point && crashes_at $point upload $point && eventually in_bucket $((++moved)) &&
    same "$(lfs_get "$url/spare.git" $point)" 200 && cmp got $point || return 1
  done && crashes_at before_delete quorate repo delete spare && eventually grep "LFS files deleted.*files=2" "$work/server.log" &&
  in_bucket 3 && quorate repo fsck art'

test_expect_success 'a service that hangs delays neither a download nor a stop for long' '
  stop_server && serve open && kill -STOP $bucket_pid && same "$(lfs_get "$url/art.git" w/large.bin --max-time 30)" 429 &&
  stop_server && kill -CONT $bucket_pid && serve open'

test_expect_success 'without the service, uploads and cached downloads work, and the node stops cleanly' '
  stop_server && serve open && same "$(lfs_get "$url/art.git" w/small.bin)" 200 && kill $bucket_pid && { wait $bucket_pid || true; } &&
  lfs_commit w waits.bin 1000 && lfs_push w "$url/art.git" && same "$(lfs_get "$url/art.git" w/small.bin)" 200 &&
  same "$(lfs_get "$url/art.git" w/large.bin)" 429 && grep "try again" got && eventually says "cannot use the LFS bucket" && stop_server'

test_done
