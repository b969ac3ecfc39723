# Sourced after lib.sh by the tests of mirrors. Starts `git http-backend` at $old, for the repositories below old/.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lfs_lib.sh"

git config --global http.receivepack true
mkdir -p "$work/trash/old" "$work/archive"
python3 "$source_dir/test/e2e/old_server.py" "$work/trash/old" >"$work/old.out" 2>"$work/old.log" &
pid[old]=$!
disown
eventually test -s "$work/old.out" && old=$(<"$work/old.out") || exit 1
printf '[webhooks]\nallow = "127.0.0.1"\n[backup]\ntarget = "%s"\n' "$work/archive" >"$work/config"

q() { "$QUORATE" "$@" --server "$url"; }
# equal NAME OTHER: a repository of the server has the references and the HEAD of another one.
equal() { git ls-remote --symref "$url/$1.git" >ours && git ls-remote --symref "$2" >theirs && diff ours theirs; }
# shown NAME MEMBER: of the first mirror.
shown() { q mirror list "$1" --json | lfs_member "mirrors.0.$2"; }
is() { same "$(shown "$1" state)" "$2"; }
# fails_with TEXT COMMAND...
fails_with() { test_must_fail "${@:2}" &>said && grep --fixed-strings -- "$1" said || ! cat said; }
