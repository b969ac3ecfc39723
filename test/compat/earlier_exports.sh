#!/usr/bin/env bash
# Exports the data directories and archives that earlier releases left behind.
# usage: earlier_exports.sh [FIXTURE...]     default: all
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/../e2e/lib.sh"
source "$(dirname "$0")/../e2e/export_lib.sh"

fixtures=("$@")
((${#fixtures[@]})) || fixtures=("$source_dir"/test/compat/{,cluster/}*.tar.xz)
shopt -s nullglob

# is_sound DIR: its repositories are whole, and have no purged object.
is_sound() {
  local repository
  while read -r repository; do
    is_exact "$repository" && git -C "$repository" cat-file --batch-all-objects --batch-check >objects || return
    [[ ! -e old/expected/purged ]] || test_must_fail grep --file old/expected/purged objects || return
  done < <(find "$1" -name '*.git' -prune)
}
# has_references DIR: as the server showed them.
has_references() {
  local file name=
  for file in old/expected/*.refs old/expected/refs/*; do
    name=$(basename "$file" .refs) && git ls-remote "$1/${name//_//}.git" | sed '\#refs/export/#d' | diff "$file" - || return
  done
  [[ -n $name ]]
}

for fixture in "${fixtures[@]}"; do
  fixture=$(realpath "$fixture")
  release=${fixture##*/compat/}

  test_expect_success "$release: each node is exported, and together they have everything" '
    rm -rf old from && mkdir old && tar --extract --xz --file "$fixture" --directory old &&
    for store in old/*/db; do
      exports "${store%/db}" "from/$store" && exports "${store%/db}" from/all || return 1
    done && is_sound from/all && has_references from/all'
  [[ ! -d $work/trash/old/archive ]] || test_expect_success "$release: so has the archive" '
    exports old/archive from/archive --key-file old/archive.key && is_sound from/archive && has_references from/archive'
done

test_done
