#!/usr/bin/env bash
# Bare repositories from an encrypted archive and from a node that was killed, and their way back.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/lfs_lib.sh"
source "$(dirname "$0")/export_lib.sh"

archive=$work/archive
mkdir "$archive" "$work/faults"
printf '%064d\n' 7 >"$work/key"
printf '[backup]\ntarget = "%s"\nkey_file = "%s"\n[unsafe]\nfault_points = "txn.before_apply=files:%s"\n' "$archive" "$work/key" "$work/faults" >"$work/config"
key=(--key-file "$work/key")
wide='gitlab/default/@hashed/6b/86/6b86.wiki'
hidden=
repo() { "$QUORATE" repo "$@" --server "$url"; }
is_up_to_date() { "$QUORATE" cluster status --json --server "$url" | grep -E '"behind_seconds": ?0[,}]'; }
tip() { git -C "$1" rev-parse --verify "$2"; }
# has_all DIR
has_all() {
  local name id
  for name in art art/fork empty "$wide"; do is_exact "$1/$name.git" || return; done
  id=$(lfs_id w/large.bin) && cmp w/large.bin "$1/art.git/lfs/objects/${id:0:2}/${id:2:2}/$id" &&
    same "$(tip "$1/art.git" HEAD)" "$(tip w main)" && same "$(tip "$1/art.git" v1)" "$(tip w v1)" &&
    same "$(tip "$1/art.git" refs/hidden/one)" "$hidden" && prints_nothing git ls-remote "$1/art.git" 'refs/hidden/*' &&
    test_must_fail git -C "$1/art/fork.git" cat-file -e "$hidden" &&
    same "$(tip "$1/$wide.git" HEAD)" "$(tip s main)" && same "$(git -C "$1/empty.git" symbolic-ref HEAD)" refs/heads/trunk &&
    same "$(ls -Am -I .quorate%names "$1")" 'art, art.git, empty.git, gitlab' && prints_nothing find "$1" -type l
}

start_server --create-on-push true --config "$work/config" || exit 1

test_expect_success 'the directory of a running node is refused' '
  lfs_commit w large.bin 300000 && git -C w tag -am one v1 && lfs_push w "$url/art.git" --tags &&
  hidden=$(git -C w commit-tree -m hidden "HEAD^{tree}") && test_commit w second && git -C w push -q origin main "$hidden:refs/hidden/one" &&
  repo config set art uploadpack.hiderefs refs/hidden && repo fork art art/fork && repo create empty --default-branch trunk &&
  repo create "$wide" --object-format sha256 && git init -q --object-format sha256 s && test_commit s one && git -C s push -q "$url/$wide.git" main &&
  test_must_fail "$QUORATE" export "$data" --to refused 2>said && grep "in use by another process (pid $server_pid); stop the node" said && test ! -e refused'

test_expect_success 'an archive is exported, also one repository or an earlier moment' '
  first=$(repo log art --ref refs/tags/v1 --json | lfs_member events.0.lsn) && eventually is_up_to_date && stop_server &&
  exports "$archive" archived "${key[@]}" && has_all archived && same "$(stat --format %a archived)" 700 &&
  exports "$archive" archived "${key[@]}" && grep "4 repositories, 4 unchanged" said &&
  exports "$archive" earlier "${key[@]}" --repository art --lsn "$first" && same "$(tip earlier/art.git HEAD)" "$(tip w main^)" && is_exact earlier/art.git &&
  mkdir --mode 755 alone && exports "$archive" alone "${key[@]}" --repository art/fork && same "$(stat --format %a alone/art/fork.git)" 700 && is_exact alone/art/fork.git && test ! -e alone/art.git'

test_expect_success 'a large forced push that was acknowledged and never applied is exported with both values' '
  start_server --config "$work/config" && git ls-remote "$url/art.git" && old=$(tip w main) &&
  art=$(curl --silent "$url/api/v1/repositories/art" | lfs_member partition) &&
  head -c 300000 /dev/urandom >w/second && git -C w commit -qa --amend -m forced &&
  exec 9>"$work/faults/txn.before_apply:$art" && flock 9 && git -C w push -q --no-verify --force "$url/art.git" main && kill_server && exec 9>&- &&
  exports "$data" stopped && has_all stopped && grep "may be unacknowledged: refs/heads/main $old -> $(tip w main)" said &&
  exports "$data" stopped --repository art --json && kept=$(lfs_member repositories.0.tail.0.kept_as <said) && same "$(tip stopped/art.git "$kept")" "$old"'

test_expect_success 'a log that is cut off causes a warning' '
  cp -a "$data" cut && logs=(cut/db/*.log) &&
  truncate -s "$(python3 -c "import sys; print(len(sys.stdin.buffer.read().rstrip(bytes(1))) - 3)" <"${logs[-1]}")" "${logs[-1]}" &&
  exports cut from-cut && grep "warning: the newest db/.* may be cut off" said'

test_expect_success 'a damaged repository fails alone' '
  damage "$data/partitions/$art"/staged/*.pack && { "$QUORATE" export "$data" --to damaged 2>said; same $? 1; } && grep "1 of 4 .* art$" said &&
  test ! -e damaged/art.git && git -C damaged/art.git%incomplete cat-file -e "$old" && is_exact damaged/art/fork.git'

test_expect_success 'mistakes are named' '
  test_must_fail "$QUORATE" export w --to refused 2>said && grep "neither a data directory nor an archive" said &&
  test_must_fail "$QUORATE" export "$archive" --to refused 2>said && grep "is encrypted" said &&
  test_must_fail "$QUORATE" export "$data" --to refused --until 1h 2>said && grep "need an archive" said &&
  test_must_fail "$QUORATE" export "$archive" "${key[@]}" --to "$archive/out" 2>said && grep "into its source" said && test ! -e refused'

test_expect_success 'a new server imports the result' '
  rm -r "$data" "$archive" && start_server && repo import stopped && lfs_clones "$url/art.git" w &&
  same "$(remote_ref art "$kept")" "$old" && prints_nothing git ls-remote "$url/art.git" "refs/hidden/*" && repo log art --json | grep "$hidden" && same "$(remote_ref "$wide" HEAD)" "$(tip s main)" &&
  repo info empty | grep trunk'

test_expect_success 'the import reports an unfinished export once' '
  mkdir -p alone/.quorate%export/scratch/{1,2}/{refs,objects} && test_must_fail repo import alone --as again/ >said 2>&1 &&
  cat said && same "$(grep -c "error: .* is unfinished" said)" 1 && test_must_fail grep scratch/ said && repo info again/art/fork && stop_server'

test_done
