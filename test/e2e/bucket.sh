#!/usr/bin/env bash
# An encrypted archive in a bucket.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

python3 "$source_dir/test/e2e/bucket.py" "$work/credentials" "$work/endpoint" >"$work/bucket.log" 2>&1 &
bucket_pid=$!
trap 'kill "$bucket_pid"; cleanup' EXIT
runs() { test -s "$work/endpoint"; }
eventually runs || exit 1
endpoint=$(<"$work/endpoint")
printf '%064d\n' 7 >"$work/key"
cat >"$work/config" <<END
[backup]
target = "s3://backups/our/quorate"
key_file = "$work/key"
s3_endpoint = "$endpoint"
s3_credentials = "$work/credentials"
END
service=(s3://backups/our/quorate --s3-endpoint "$endpoint")
place=("${service[@]}" --key-file "$work/key" --s3-credentials "$work/credentials")
quorate() { "$QUORATE" "$@" --server "$url"; }
up_to_date() { quorate cluster status --json | grep -E '"behind_seconds": ?0[,}]'; }

start_server --create-on-push true --config "$work/config" || exit 1

test_expect_success 'pushes of any size reach the bucket' '
  segments() { (($(metric quorate_archive_segments_total) == $1)); } &&
  git init --quiet w && test_commit w first && git -C w push --quiet "$url/team/tool.git" main && eventually segments 1 &&
  head -c 40000000 /dev/urandom >w/large && git -C w add large && git -C w commit --quiet --message large && git -C w push --quiet "$url/team/tool.git" main &&
  git ls-remote "$url/team/tool.git" >before && eventually segments 2 &&
  "$QUORATE" backup list "${place[@]}" | grep team/tool && quorate cluster status | grep "archive is up to date"'

test_expect_success 'so does an LFS file that needs several parts' '
  git lfs install --skip-repo && git init --quiet art && git -C art lfs track large && cp w/large art && git -C art add --all && git -C art commit --quiet --message large &&
  git -C art push --quiet "$url/art.git" main && eventually up_to_date'

test_expect_success 'a refused pack is no damage, and the restore of its repository resumes' '
  touch "$work/endpoint.refuses" && test_must_fail quorate repo restore team/tool --as copy 2>said && grep "HTTP 403.*to resume" said &&
  test_must_fail git clone --quiet "$url/copy.git" withheld 2>said && grep "restore into copy has stopped" said &&
  test_must_fail quorate repo fork copy fork 2>said && grep "restore into copy has stopped" said &&
  test_must_fail git -C w push --quiet "$url/copy.git" main:other &&
  test_must_fail quorate repo restore team/tool --as given-up && eventually quorate repo delete given-up &&
  test_must_fail "$QUORATE" backup verify "${place[@]}" &>said && grep "HTTP 403" said && ! grep -i damaged said &&
  rm "$work/endpoint.refuses" && test_must_fail quorate repo restore art --as copy 2>said && grep exists said &&
  quorate repo restore team/tool --as copy && git ls-remote "$url/copy.git" | diff before - &&
  test_must_fail quorate repo restore team/tool --as copy 2>said && grep exists said && eventually quorate repo delete copy'

test_expect_success 'a purge reports that the bucket keeps versions, or that it cannot find out' '
  absent=$(printf "%040d" 1) && quorate repo purge team/tool "$absent" | grep "^the bucket keeps older versions" &&
  cp "$work/credentials" right && sed --in-place "s/secret_access_key = ./&x/" "$work/credentials" &&
  quorate repo purge team/tool "$absent" >said && cp right "$work/credentials" && grep "could not find out whether the bucket" said'

test_expect_success 'it all comes back' '
  stop_server && "$QUORATE" backup verify "${place[@]}" | grep "everything in s3://backups/our/quorate can be restored" &&
  "$QUORATE" restore "${place[@]}" --data "$work/restored" && start_node restored "$work/restored" && other_pids+=("$node_pid") &&
  git ls-remote "$node_url/team/tool.git" >after && same "$(<after)" "$(<before)" && git clone --quiet "$node_url/team/tool.git" clone && git -C clone fsck --strict &&
  git clone --quiet "$node_url/art.git" art_clone && cmp art_clone/large w/large'

test_expect_success 'it is exported' '
  "$QUORATE" export "${place[@]}" --to exported && git ls-remote exported/team/tool.git | diff before - && cmp exported/art.git/lfs/objects/*/*/* w/large'

test_expect_success 'who has a wrong key, or may not read the bucket, is told' '
  printf "%064d\n" 8 >other && test_must_fail "$QUORATE" backup list "${service[@]}" --s3-credentials "$work/credentials" --key-file other 2>said && grep "has another key" said &&
  test_must_fail "$QUORATE" backup list "${service[@]}" --s3-credentials "$work/credentials" 2>said && grep "is encrypted" said &&
  sed "s/secret_access_key = ./&x/" "$work/credentials" >wrong && test_must_fail "$QUORATE" backup list "${service[@]}" --s3-credentials wrong 2>said && grep "HTTP 403" said &&
  test_must_fail "$QUORATE" backup list s3://none --s3-endpoint "$endpoint" --s3-credentials "$work/credentials" 2>said && grep "HTTP 404" said'

test_done
