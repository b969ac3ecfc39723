#!/usr/bin/env bash
# Runs the main scripts with a current Git as the client and as the server's child, set to the defaults of Git 3.0.
# usage: git_3.sh [SCRIPT...]
# It takes git and git-lfs from the folder $QUORATE_NEW_GIT, or installs those of conda-forge.
set -uo pipefail

here=$(cd "$(dirname "$0")" && pwd)
scripts=("$@")
((${#scripts[@]})) || scripts=(git_3_only object_formats push_and_clone fetch protocols ssh lfs hooks import export forks purge downloads gitlab_operations)

skip() {
  echo "skipped: $1"
  exit 77
}

cache=${XDG_CACHE_HOME:-$HOME/.cache}/quorate/git
programs=${QUORATE_NEW_GIT:-$cache/bin}
if [[ -z ${QUORATE_NEW_GIT:-} ]]; then
  mkdir -p "${cache%/*}" && exec {lock}>"$cache.lock" && flock "$lock" || exit 1
  if [[ ! -x $programs/git || ! -x $programs/git-lfs ]]; then
    command -v micromamba >/dev/null || skip 'this test needs micromamba, or Git 2.56 and git-lfs in the folder $QUORATE_NEW_GIT'
    micromamba create --quiet --yes --prefix "$cache" --channel conda-forge 'git>=2.56' git-lfs || skip 'micromamba cannot install Git'
  fi
  exec {lock}>&-
fi

shims=$(mktemp -d "${TMPDIR:-/tmp}/quorate-git-3.XXXXXX")
trap 'rm -rf "$shims"' EXIT
# Options reach the server's children, which read no configuration file. Variables override them, as they do built-in defaults.
cat >"$shims/git" <<END
#!/bin/sh
exec "$programs/git" -c init.defaultObjectFormat=sha256 -c init.defaultRefFormat=reftable -c safe.bareRepository=explicit "\$@"
END
chmod +x "$shims/git" && ln -s "$programs/git-lfs" "$shims" || exit 1
export PATH=$shims:$PATH

# The scripts prepare bare repositories with `git -C`. Only they get this function; the product and the manual's commands do not.
cat >"$shims/prelude" <<'END'
unset BASH_ENV
git() {
  if [[ ${1:-} == -C && -f $2/HEAD && -d $2/objects ]]; then
    command git -C "$2" --git-dir=. "${@:3}"
  else
    command git "$@"
  fi
}
END

git version
failed=()
for script in "${scripts[@]}"; do
  BASH_ENV=$shims/prelude bash "$here/$script.sh" || failed+=("$script")
done
((${#failed[@]} == 0)) || { echo "failed: ${failed[*]}" && exit 1; }
