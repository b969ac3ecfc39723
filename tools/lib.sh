# Sourced by the scripts beside it: where we are, how we install, configure and build.
# shellcheck shell=bash

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

say() { printf '\n== %s\n' "$*"; }
die() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

# Up to here, everything must work with the bash 3.2 and the BSD commands of macOS.
[[ $(uname -s) == Linux ]] || die "Quorate builds and runs only on Linux, and this system is $(uname -s).
Run this command in a virtual machine or a container with Debian 12 or 13.
To run only the server, build its container image: see docs/operating/containers.md"

# shellcheck source=tools/cache.sh
source tools/cache.sh

readonly gcc_version=16 cmake_version=4.4 rust_version=1.100

# report_if_older PROGRAM VERSION: prints a line unless the program has at least that version, which is MAJOR or MAJOR.MINOR.
report_if_older() {
  local major minor text
  IFS=. read -r major minor <<<"$2"
  if ! text=$("$1" --version 2>/dev/null) || [[ ! $text =~ \ (([0-9]+)\.([0-9]+)[0-9.]*) ]]; then
    echo "  $1 $2 or later: it is missing or does not start"
  elif ((BASH_REMATCH[2] < major || (BASH_REMATCH[2] == major && BASH_REMATCH[3] < ${minor:-0}))); then
    echo "  $1 $2 or later: $(command -v "$1") is ${BASH_REMATCH[1]}"
  fi
}

# require_toolchain: ends with a list of the programs that are missing or too old. CMake checks those that CMAKE_OPTIONS names.
require_toolchain() {
  local faults
  faults=$(
    [[ ${CMAKE_OPTIONS:-} == *-DCMAKE_CXX_COMPILER[=:]* ]] || report_if_older g++ "$gcc_version"
    report_if_older cmake "$cmake_version"
    # cmake/QuorateEngine.cmake searches for cargo in this order.
    [[ ${CMAKE_OPTIONS:-} == *-DCARGO_EXECUTABLE[=:]* ]] ||
      PATH=${CARGO_HOME:+$CARGO_HOME/bin:}${HOME:+$HOME/.cargo/bin:}$PATH report_if_older cargo "$rust_version"
    report_if_older python3 "$(<.python-version)"
  )
  [[ -z $faults ]] || die "the build needs these programs in the PATH:
$faults
Debian 12 and 13 have only older versions. To install them, see docs/start/install.md#the-toolchain"
}

# Whether as_root works. sudo may ask for a password.
may_be_root() { ((EUID == 0)) || { command -v sudo >/dev/null && sudo true; }; }

as_root() {
  if ((EUID == 0)); then
    "$@"
  else
    sudo "$@"
  fi
}

# is_installed ENTRY: whether one of the alternatives "a|b" is installed.
is_installed() {
  local package
  for package in ${1//|/ }; do
    dpkg-query --show --showformat='${db:Status-Status}\n' "$package" 2>/dev/null | grep -qx installed && return
  done
  return 1
}

# missing_entries GROUP...: prints the entries of tools/dependencies.txt that this machine lacks.
missing_entries() {
  local groups=" $* " group entry
  while read -r group entry _; do
    if [[ -n $group && $groups == *" $group "* ]]; then
      is_installed "$entry" || echo "$entry"
    fi
  done <tools/dependencies.txt
}

# choose_packages ENTRY...: prints the first alternative of each entry that apt can install.
choose_packages() {
  local entry package
  for entry in "$@"; do
    [[ $entry == *\|* ]] || { echo "$entry"; continue; }
    for package in ${entry//|/ }; do
      [[ $(LC_ALL=C apt-cache policy "^${package//./\\.}\$") =~ Candidate:\ [0-9] ]] && { echo "$package"; continue 2; }
    done
    say "this system has no package ${entry//|/ or }; install its equivalent or a later version" >&2
  done
}

# ask_for_root MISSING GROUP...: ends with the command for an administrator.
ask_for_root() {
  die "these packages are missing, and this user cannot install them: $1
Run this command as root, and then try again:
  $(printf %q "$PWD/tools/install") ${*:2}"
}

skips_packages() { [[ ${SKIP_PACKAGES:-} == 1 ]]; }

# require_apt GROUP...: on a system without apt-get, ends with instructions unless SKIP_PACKAGES=1 says that the packages are there.
require_apt() {
  if skips_packages || command -v apt-get >/dev/null; then return; fi
  local entries
  mapfile -t entries < <(missing_entries "$@")
  ((${#entries[@]})) || return 0
  die "this system has no apt-get, so packages can be neither checked nor installed.
1. Install your distribution's equivalents of these Debian packages:
   ${entries[*]}
2. Repeat the command with SKIP_PACKAGES=1 in the environment.
You may also need CMAKE_OPTIONS: see docs/start/install.md#other-distributions"
}

# install_packages GROUP...: whatever of tools/dependencies.txt is missing on this machine.
install_packages() {
  if skips_packages; then
    say "SKIP_PACKAGES=1: the system's packages are neither checked nor installed"
    return
  fi
  require_apt "$@"
  local missing
  mapfile -t missing < <(missing_entries "$@")
  ((${#missing[@]})) || return 0
  may_be_root || ask_for_root "${missing[*]}" "$@"
  as_root env DEBIAN_FRONTEND=noninteractive apt-get update --quiet=2
  mapfile -t missing < <(choose_packages "${missing[@]}")
  ((${#missing[@]})) || return 0
  say "installing ${#missing[@]} packages: ${missing[*]}"
  rm -f build/apt.log  # It may belong to root.
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install --yes --quiet=2 --no-install-recommends \
    "${missing[@]}" >build/apt.log 2>&1 || {
    tail -n 30 build/apt.log >&2
    die "apt-get failed; the whole log is in build/apt.log"
  }
}

# make_python_tools PYTHON FOLDER
make_python_tools() {
  say "installing $(grep --invert-match '^#' tools/python-tools.txt | xargs)"
  "$1" -m venv "$2" && "$2/bin/pip" install --quiet --disable-pip-version-check --requirement tools/python-tools.txt
}

# Installs the packages of tools/python-tools.txt for the Python of .python-version, and puts that environment first in the PATH.
# build/python is a link into the cache, because a virtual environment cannot move.
install_python_tools() {
  local version python identity folder
  version=$(<.python-version)
  python=python$version
  identity=$("$python" -c 'import os, sys; print(sys.version, os.path.realpath(sys.base_prefix))') ||
    die "the tests and checks need Python $version, and the PATH has no working $python"
  folder=$(cached python "$identity $(<tools/python-tools.txt)" make_python_tools "$python") ||
    die "the Python packages of tools/python-tools.txt could not be installed"
  if [[ $(readlink build/python) != "$folder" ]]; then
    rm -rf build/python
    ln --symbolic "$folder" build/python
  fi
  PATH=$PWD/build/python/bin:$PATH
}

# unpack_servers PRESET: the servers that end-to-end tests start, and promtool. An old list of packages names files that are gone.
unpack_servers() (
  export QUORATE=$PWD/build/$1/src/server/quorate
  # shellcheck source=test/e2e/unpacked.sh
  source test/e2e/unpacked.sh
  unpack sshd && unpack nginx && unpack haproxy && unpack promtool && return
  ! skips_packages && may_be_root && as_root apt-get update --quiet=2 || return
  unpack sshd && unpack nginx && unpack haproxy && unpack promtool
)

# say_duration WORK PROCESSOR_MINUTES LEAST_MINUTES: how long the work takes on this machine.
say_duration() {
  local cores minutes
  cores=$(nproc)
  minutes=$((($2 + cores - 1) / cores))
  ((minutes > $3)) || minutes=$3
  say "$1 takes $minutes to $((minutes * 2)) minutes with this machine's processors ($cores)"
}

# build PRESET [TARGET...]. WERROR=ON makes warnings errors, and the build folder remembers that until WERROR=OFF.
# The words of CMAKE_OPTIONS override the preset.
build() {
  local preset=$1 cmake_options
  shift
  read -r -a cmake_options <<<"${CMAKE_OPTIONS:-}"
  say "configuring ($preset)"
  cmake --preset "$preset" --log-level=WARNING ${WERROR:+"-DQUORATE_WERROR=$WERROR"} "${cmake_options[@]}"
  say "building ($preset)"
  cmake --build --preset "$preset" ${1:+--target "$@"}
}

# Root may install the packages in the clone of a user, who then builds there.
if [[ ! -d build ]]; then
  mkdir -p build
  ((EUID != 0)) || [[ -O . ]] || chown --reference=. build
fi
