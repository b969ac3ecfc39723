# Sourced after lib.sh by the tests that paste blocks of the README and the manual into a shell.
# shellcheck shell=bash disable=SC2154  # lib.sh sets the variables.

# block PAGE TEXT: prints the first block of code that has the text. PAGE is README, or the base name of one page below docs/.
block() {
  local pages=("$source_dir/README.md")
  [[ $1 == README ]] || mapfile -t pages < <(find "$source_dir/docs" -name "$1.md")
  awk -v text="$2" '/^ *```/ { if (inside && index(code, text)) { printf "%s", code; found = 1; exit } inside = !inside; code = ""; next }
    { code = code $0 "\n" } END { exit !found }' "${pages[@]}" </dev/null ||
    { echo "no page $1.md has a block with: $2" >&2 && return 1; }
}

# prepare PAGE TEXT [SED_SCRIPT]: writes the block to $work/pasted. The script replaces the placeholders. $url replaces the address of
# the server, and the script in $addresses replaces other addresses.
prepare() {
  block "$1" "$2" | sed -e "s#http://127.0.0.1:7080\|https://git.example.\(org\|com\)#${url:-&}#" -e "${addresses:-}" -e "${3:-}" >"$work/pasted"
}
# paste_in FOLDER PAGE TEXT [SED_SCRIPT]: the shell goes on after a failed line, as a terminal does.
paste_in() { prepare "${@:2}" && (cd "$1" && bash "$work/pasted"); }
# paste_each FOLDER PAGE TEXT [SED_SCRIPT]: every line of a block of examples must succeed.
paste_each() { prepare "${@:2}" && (cd "$1" && bash -e "$work/pasted"); }
