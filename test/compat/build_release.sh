#!/usr/bin/env bash
# Builds the program of an earlier release from the history of this clone, and prints its path. The program stays in
# ${XDG_CACHE_HOME:-~/.cache}/quorate/releases, so only the first call takes long.
# usage: build_release.sh COMMIT     exit 77 if the clone lacks the commit
set -euo pipefail

[[ $# == 1 && $1 != -* ]] || { sed -n 's/^# usage/usage/p' "$0" >&2; exit 2; }
source_dir=$(cd "$(dirname "$0")/../.." && pwd)
if ! commit=$(git -C "$source_dir" rev-parse --verify --quiet "$1^{commit}"); then
  echo "this clone lacks the commit $1: fetch the whole history, for example with git fetch --unshallow" >&2
  exit 77
fi
cache=${XDG_CACHE_HOME:-$HOME/.cache}/quorate/releases/$commit
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9

# Release 0.4.0 was tested with Debian's compiler and Python, and a later GCC may refuse its sources.
debian_tools=(-DCMAKE_CXX_COMPILER=/usr/bin/g++ -DCMAKE_C_COMPILER=/usr/bin/gcc -DPython3_EXECUTABLE=/usr/bin/python3)

# A program whose libraries were upgraded meanwhile may not start any more.
if ! "$cache/quorate" --version &>/dev/null; then
  echo "building $1 in $cache" >&2
  "$source_dir/tools/install" compat >&2
  rm -rf "$cache/source"
  mkdir "$cache/source"
  git -C "$source_dir" archive "$commit" | tar --extract --directory "$cache/source"
  if ! (cd "$cache/source" && cmake --preset release "${debian_tools[@]}" &&
    cmake --build --preset release --target quorate --parallel "$(nproc)") &>"$cache/build.log"; then
    tail -n 30 "$cache/build.log" >&2
    exit 1
  fi
  mv "$cache/source/build/release/src/server/quorate" "$cache/quorate"
  rm -rf "$cache/source"
fi
echo "$cache/quorate"
