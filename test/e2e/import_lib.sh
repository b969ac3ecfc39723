# Sourced after lib.sh by the tests of `quorate repo import`.
# shellcheck shell=bash
# shellcheck disable=SC2154  # lib.sh sets the variables.

quorate() { "$QUORATE" "$@"; }

# make_source DIR [options of git init]: a bare repository with two branches, tags and another reference. HEAD is trunk.
make_source() {
  rm -rf making && git init --quiet --initial-branch trunk "${@:2}" making && test_commit making one "$1" && git -C making branch main &&
    git -C making tag --annotate --message v1 v1 && test_commit making two && git -C making update-ref refs/pull/1/head HEAD &&
    git -C making tag blob HEAD:one && git clone --quiet --mirror making "$1"
}

# advance DIR BRANCH [BYTES]: one more commit in a bare repository, with a file of random bytes.
advance() {
  local tree commit
  tree=$(printf '100644 blob %s\tnoise\n' "$(head -c "${3:-20}" /dev/urandom | git -C "$1" hash-object -w --stdin)" | git -C "$1" mktree) &&
    commit=$(git -C "$1" commit-tree -p "$2" -m more "$tree") && git -C "$1" update-ref "refs/heads/$2" "$commit"
}

# arrived SOURCE NAME
arrived() { diff <(git ls-remote --symref "$1") <(git ls-remote --symref "$url/$2.git") && git ls-remote --exit-code "$url/$2.git" >/dev/null; }

# reported EXPRESSION: evaluates Python with `r`, the first repository in the JSON of the file `said`.
reported() { python3 -c 'import json, sys; r = json.load(open("said"))["repositories"][0]; print(eval(sys.argv[1]))' "$1"; }
