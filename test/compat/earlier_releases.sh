#!/usr/bin/env bash
# Opens the data directories that earlier releases left behind: test/compat/RELEASE.tar.xz, made by make_fixture. Everything is
# there, and they take new pushes.
# usage: earlier_releases.sh [FIXTURE...]     default: all
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/../e2e/lib.sh"
resume_all_tasks  # They must accept the old data, too.
# shellcheck disable=SC2016  # Bodies are expanded when they run.

fixtures=("$@")
((${#fixtures[@]})) || fixtures=("$source_dir"/test/compat/*.tar.xz)

# each_repository FUNCTION: calls FUNCTION NAME FILE for each repository with references; FILE has them as `git ls-remote` printed them.
each_repository() {
  local file name
  for file in "$work"/expected/*.refs; do
    name=$(basename "$file" .refs)
    [[ ! -s $file ]] || "$1" "${name//_//}" "$file" || return 1
  done
}
has_its_references() { git ls-remote "$url/$1.git" | diff "$2" -; }
has_its_objects() { rm -rf copy && git clone --quiet --mirror "$url/$1.git" copy && git -C copy fsck --strict; }
takes_a_push() {
  rm -rf copy && git clone --quiet "$url/$1.git" copy && git -C copy commit --quiet --allow-empty --message after &&
    git -C copy push --quiet origin HEAD:refs/heads/after
}
kept_the_push() { [[ -n $(remote_ref "$1" refs/heads/after) ]]; }

for fixture in "${fixtures[@]}"; do
  release=$(basename "$fixture" .tar.xz)
  fixture=$(realpath "$fixture")

  test_expect_success "$release: it opens" '
    rm -rf "$data" "$work/expected" && tar --extract --xz --file "$fixture" --directory "$work" && start_server'
  test_expect_success "$release: repositories, configuration and history are there" '
    "$QUORATE" repo list --server "$url" | diff "$work/expected/list" - &&
    "$QUORATE" repo config list group/small --server "$url" | grep --line-regexp uploadpack.allowfilter=false &&
    "$QUORATE" repo log group/small --server "$url" | grep refs/tags/v1'
  test_expect_success "$release: references are there" 'each_repository has_its_references'
  test_expect_success "$release: objects are there" 'each_repository has_its_objects'
  test_expect_success "$release: new pushes come in, and survive a kill" '
    each_repository takes_a_push && kill_server && start_server && each_repository kept_the_push && stop_server'
done

test_done
