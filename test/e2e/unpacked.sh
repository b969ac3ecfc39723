# Sourced after lib.sh by tests that need a server from Debian. An installed package would start a service.
# tools/test unpacks the servers before the tests, so only a test that runs alone downloads one.
# shellcheck shell=bash

# unpack PROGRAM: unpacks the packages of sshd or nginx into the build folder, once. The program is $unpacked/usr/sbin/PROGRAM.
unpack() {
  local package packages=("$1")
  [[ $1 != sshd ]] || packages=(openssh-server libwrap0)
  unpacked=${QUORATE%/src/server/quorate}/$1
  [[ -x $unpacked/usr/sbin/$1 ]] && return
  # Two tests may do this at once. The folder appears whole, and the first one stays.
  (cd "$(mktemp -d "$unpacked.XXXXXX")" && trap 'rm -rf "$PWD"' EXIT && apt-get download --quiet=2 "${packages[@]}" &&
    for package in *.deb; do dpkg --extract "$package" root || exit; done && mv --no-target-directory root "$unpacked")
  [[ -x $unpacked/usr/sbin/$1 ]] || { echo "$1 cannot be fetched; does 'apt-get update' help?" >&2; return 1; }
}
