# Sourced after lib.sh by the tests that run the commands of the manual.
# shellcheck shell=bash disable=SC2154

quorate() { "$QUORATE" "$@"; }

# commands_of PAGE PATTERN: the lines of its blocks of code that begin with the pattern as whole words, with the addresses of this test.
commands_of() {
  sed -n '/^```/,/^```/p' "$source_dir"/docs/*/"$1.md" | grep -E "^($2)( |$)" |
    sed "s/ &&$//; s#http://127.0.0.1:7080#$url#; s#https://ci.example.org#$url#; s#/run/quorate#$data#; s#0.0.0.0:443#127.0.0.1:0#"
}
