#!/usr/bin/env bash
# LFS files and locks in an encrypted archive, and what comes back from it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

git lfs install --skip-repo >/dev/null || exit 1
archive=$work/archive
mkdir "$archive"
printf '%064d\n' 7 >"$work/key"
printf '[backup]\ntarget = "%s"\nkey_file = "%s"\n' "$archive" "$work/key" >"$work/config"
place=("$archive" --key-file "$work/key")
repo() { "$QUORATE" repo "$@" --server "$url"; }
id_of() { sha256sum <"$1" | cut -c1-64; }
# add FILE BYTES: commits a file in w that repeats its name, and keeps a copy outside.
add() { head -c "$2" < <(yes "bytes of $1") >"$1" && cp "$1" w/ && git -C w add -A && git -C w commit -qm "$1"; }
copies() { find "$archive" -path '*/lfs/*' -type f "$@"; }
is_up_to_date() { "$QUORATE" cluster status --json --server "$url" | grep -E '"behind_seconds": ?0[,}]'; }
archived() { eventually is_up_to_date; }
in_probe() { rm -rf probe && git init -q probe && git -C probe remote add origin "$1.git" && git -C probe "${@:2}"; }
# serves URL FILE: by its id, whatever the history has.
serves() { git lfs pointer --file "$2" 2>/dev/null | in_probe "$1" lfs smudge 2>/dev/null | cmp -s - "$2"; }
clones() { rm -rf copy && git clone -q "$1.git" copy && git -C copy lfs fetch --all && git -C copy lfs fsck; }

start_server --create-on-push true --config "$work/config" || exit 1

test_expect_success 'each file reaches the archive once, also of a fork, and nothing shows its bytes or its id' '
  git init -q w && git -C w lfs track "*.bin" && git -C w remote add origin "$url/art.git" &&
  add small.bin 100 && add large.bin 3000000 && git -C w push -q origin main && repo fork art twin &&
  add dropped.bin 300000 && git -C w push -q origin main && git -C w lfs lock large.bin &&
  earlier=$(repo log art --ref refs/heads/main --json | python3 -c "import json, sys; print(json.load(sys.stdin)[\"events\"][0][\"lsn\"])") &&
  archived && same "$(copies | wc -l)" 3 && ! grep -r "bytes of" "$archive" && ! copies | grep "$(id_of large.bin)"'

test_expect_success 'an earlier moment has the file that was pruned since, and not the later lock' '
  git -C w reset -q --hard HEAD~ && git -C w push -q --force origin main && repo gc art --prune now && ! serves "$url/art" dropped.bin &&
  repo restore art --lsn "$earlier" --as earlier && clones "$url/earlier" && cmp copy/dropped.bin dropped.bin &&
  prints_nothing in_probe "$url/earlier" lfs locks && archived && same "$(copies | wc -l)" 3'

test_expect_success 'a repository that has only a file is archived' '
  git -C w remote add loose "$url/loose.git" && git -C w lfs push --object-id loose "$(id_of small.bin)" && archived &&
  repo restore loose --as loose-again && serves "$url/loose-again" small.bin'

test_expect_success 'no moment has a purged file' '
  repo purge art "$(id_of dropped.bin)" && archived &&
  repo restore art --lsn "$earlier" --as purged 2>&1 | tee said && grep "were purged: $(id_of dropped.bin)" said &&
  ! serves "$url/purged" dropped.bin && serves "$url/purged" large.bin'

test_on_one_node 'a server that is killed between two files goes on with the other one' '
  stop_server && { cat "$work/config" && printf "[unsafe]\nfault_points = \"archive.after_lfs_file=crash\"\n"; } >"$work/faulty" &&
  start_server --create-on-push true && git -C w remote set-url origin "$url/art.git" &&
  add one.bin 200000 && add two.bin 200000 && git -C w push -q origin main && stop_server &&
  { timeout 60 "$QUORATE" serve --data "$data" --http 127.0.0.1:0 --peer "127.0.0.1:$(<"$work/server.peer")" --config "$work/faulty"; same $? 137; } &&
  same "$(copies | wc -l)" 4 && "$QUORATE" backup verify "${place[@]}" &&
  start_server --config "$work/config" && archived && same "$(copies | wc -l)" 5'

test_expect_success 'verify names a damaged file, and repo archive writes it anew' '
  large=$(copies -size +1M) && damage "$large" &&
  test_must_fail "$QUORATE" backup verify "${place[@]}" >said && grep "${large#"$archive/"}.*$(id_of large.bin)" said &&
  repo archive art && "$QUORATE" backup verify "${place[@]}" | grep "can be restored"'

test_expect_success 'the whole server comes back with its files and locks' '
  stop_server && "$QUORATE" restore "${place[@]}" --data "$work/restored" &&
  start_node restored "$work/restored" && other_pids+=("$node_pid") &&
  clones "$node_url/art" && diff -r -x .git copy w && git -C copy lfs locks | grep large.bin && ! serves "$node_url/art" dropped.bin &&
  clones "$node_url/twin" && prints_nothing git -C copy lfs locks && serves "$node_url/loose" small.bin'

test_expect_success 'verify misses a file' '
  copies -size +1M -delete && test_must_fail "$QUORATE" backup verify "${place[@]}" >said && grep "it is missing" said'

test_expect_success 'a node mends its own damaged file before it archives it' '
  archive=$work/other && mkdir "$archive" && printf "[backup]\ntarget = \"%s\"\n" "$archive" >"$work/config" &&
  for node in a b c; do start_member $node --create-on-push true --config "$work/config" || return 1; done &&
  git -C w push -q "$url/art.git" main && eventually has_voters 3 &&
  copy_is_there() { cmp "$archive"/lfs/*/"$(id_of large.bin)".1 large.bin; } && eventually copy_is_there &&
  damages() { local own=("$work"/data-c/partitions/*/lfs/*/"$(id_of large.bin)") && test -f "${own[0]}" && damage "${own[0]}"; } &&
  eventually damages && copies -size +1M -delete && repo archive art && copy_is_there'

test_done
