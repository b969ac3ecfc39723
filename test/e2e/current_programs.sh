#!/usr/bin/env bash
# The shipped files with current programs instead of Debian's. nginx and OpenSSH come from conda-forge. It has no HAProxy and no
# promtool, so their tests run only if $NEW_HAPROXY and $NEW_PROMTOOL name them.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/quorate

# from_conda_forge PACKAGE PROGRAM: prints the path of the program. Installs it the first time.
from_conda_forge() {
  local prefix=$cache/$1
  [[ -x $prefix/$2 ]] || micromamba create --quiet --yes --prefix "$prefix" --channel conda-forge "$1" >&2 || return
  echo "$prefix/$2"
}

if ! NEW_NGINX=${NEW_NGINX:-$(from_conda_forge nginx sbin/nginx)} || ! NEW_SSHD=${NEW_SSHD:-$(from_conda_forge openssh bin/sshd)}; then
  echo "this test needs micromamba and conda-forge, or the programs in \$NEW_NGINX and \$NEW_SSHD"
  exit 77
fi
export NEW_NGINX NEW_SSHD
"$NEW_NGINX" -v && "$NEW_SSHD" -V || exit 1

scripts=(https ssh lfs ${NEW_HAPROXY:+first_cluster} ${NEW_PROMTOOL:+alerts})
status=0
for script in "${scripts[@]}"; do
  bash "$(dirname "$0")/$script.sh" || status=1
done
exit "$status"
