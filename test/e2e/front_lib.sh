# Sourced after lib.sh by the tests that need front.py.
# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034  # lib.sh sets the variables, and the tests read $port.

declare -A port
quorate() { "$QUORATE" "$@"; }

# start_front NAME [CERTIFICATE KEY]: ${port[NAME]} is its port, and $work/NAME.requests its log.
start_front() {
  python3 "$source_dir/test/e2e/front.py" "$work/$1.requests" "${@:2}" >"$work/$1.out" 2>"$work/$1.errors" &
  pid[$1]=$!
  disown
  eventually test -s "$work/$1.out" && port[$1]=$(<"$work/$1.out")
}
got() { grep --fixed-strings --line-regexp "$2" "$work/$1.requests"; }

push_to() { git init --quiet w && git -C w commit --quiet --allow-empty --message more && git -C w push --quiet "$url/$1.git" main; }
# fails_with REPOSITORY TEXT: leaves the listing of its webhooks in `said`.
fails_with() { quorate webhook list "$1" >said && grep --fixed-strings -e "$2" said; }
# refused TEXT COMMAND...: it fails with one line.
refused() { test_must_fail "${@:2}" >printed 2>said && cat said && same "$(wc --lines <said)" 1 && grep --quiet --fixed-strings -e "$1" said; }
# advised: prints the last command in `said`.
advised() { grep --only-matching '`[^`]*`' said | tr --delete '`' | tail --lines 1 | grep .; }
