# Sourced after lib.sh by the tests of `quorate export`.
# shellcheck shell=bash

# fingerprint FOLDER: changes with any name, byte, link or time in it, except for the times of reading.
fingerprint() { { find "$1" -printf '%p %s %n %m %T@ %C@\n' && find "$1" -type f -exec sha1sum {} +; } | sort | sha1sum; }

# exports SOURCE DIR [options]: succeeds, and changes nothing in SOURCE. The output is in `said`.
exports() {
  local before
  before=$(fingerprint "$1") && "$QUORATE" export "$1" --to "${@:2}" | tee said && same "$(fingerprint "$1")" "$before"
}

# is_exact REPOSITORY: it has all that its references need, and nothing else.
is_exact() { prints_nothing git --git-dir "$1" fsck --strict --unreachable; }
