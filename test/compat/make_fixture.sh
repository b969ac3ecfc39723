#!/usr/bin/env bash
# Makes a data directory as this release leaves it, for earlier_releases.sh of later ones. Run it when a format changes, with the last
# binary that writes the old format.
# usage: QUORATE=BINARY make_fixture.sh RELEASE     writes test/compat/RELEASE.tar.xz: data/, and expected/ with what clients see
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/../e2e/lib.sh"
resume_all_tasks  # A former release cannot pause them.
set -e

[[ $# == 1 ]] || { sed -n 's/^# usage/usage/p' "$0" >&2; exit 2; }
out=$source_dir/test/compat/$1.tar.xz
export GIT_AUTHOR_DATE='1700000000 +0000' GIT_COMMITTER_DATE='1700000000 +0000'
mkdir "$work/expected" "$work/trash"
cd "$work/trash"
start_server

# Small pushes, which become loose objects; a tag, a deleted branch, configuration.
git init --quiet small
for i in 1 2 3 4 5; do
  test_commit small "f$i"
  git -C small push --quiet "$url/group/small.git" main "main:refs/heads/b$i"
done
git -C small tag --annotate v1 --message first
git -C small push --quiet "$url/group/small.git" v1 :refs/heads/b1
"$QUORATE" repo config set group/small uploadpack.allowFilter false --server "$url"

# A middle pack, and a large one, which is stored beside the log.
git init --quiet many
for i in $(seq 150); do printf 'file %d\n' "$i" >"many/f$i"; done
git -C many add . && git -C many commit --quiet --message many
git -C many push --quiet "$url/many.git" main
head -c 300000 /dev/urandom >many/large
git -C many add . && git -C many commit --quiet --message large
git -C many push --quiet "$url/many.git" main

# SHA-256, an empty repository, a deleted one.
git init --quiet --initial-branch=trunk --object-format=sha256 wide
test_commit wide x
"$QUORATE" repo create wide/sha256 --object-format sha256 --default-branch trunk --server "$url"
git -C wide push --quiet "$url/wide/sha256.git" trunk
"$QUORATE" repo create empty --server "$url"
"$QUORATE" repo create gone --server "$url"
"$QUORATE" repo delete gone --server "$url"

# A second life: the logs were opened once, and the last push is in RocksDB's log only.
stop_server
start_server
test_commit small late
git -C small push --quiet "$url/group/small.git" main
for name in group/small many wide/sha256 empty; do
  git ls-remote "$url/$name.git" >"$work/expected/${name//\//_}.refs"
done
"$QUORATE" repo list --server "$url" >"$work/expected/list"
stop_server

rm -r "$data/views"
tar --create --xz --file "$out" --directory "$work" data expected
ls -l "$out"
