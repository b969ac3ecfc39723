#!/usr/bin/env bash
# Rehearsals and expiry restore from the archive in a child process, and the cluster reports the results.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

archive=$work/archive
mkdir "$archive"
quorate() { "$QUORATE" "$@" --server "$url"; }
# start LINE...: with these lines in and after [backup].
start() {
  printf '%s\n' '[backup]' "target = \"$archive\"" "$@" >"$work/config" && start_server --create-on-push true --config "$work/config"
}
reports() { quorate cluster status >shown && grep -- "$1" shown; }
counts() { [[ $(metric "$1") == "$2" ]]; }
has_no_scratch() { [[ -z $(find "$data/views" -maxdepth 1 -name 'rehearsal-*') ]]; }
pack_of() { echo "${1%/*}/$(awk '$1 == "pack" { print $2 }' "$1")"; }
often='rehearsal_interval_ms = 2000'

test_expect_success 'a repository passes its rehearsal' '
  start && git init --quiet w && test_commit w first && git -C w push --quiet "$url/tool.git" main &&
  reports "1 repository has yet to pass" && stop_server && start "$often" &&
  eventually reports "every repository was rehearsed" && eventually has_no_scratch'

test_expect_success 'a rotten pack fails health, also after a restart' '
  first=$(echo "$archive"/repositories/*/*.pack) && damage "$first" &&
  eventually reports "Cannot be restored: tool .*${first##*/}" && ! grep "up to date" shown &&
  eventually counts quorate_archive_rehearsals_failing 1 &&
  test_must_fail quorate repo restore tool --as copy --json && quorate repo delete copy &&
  stop_server && start "$often" && test_must_fail quorate cluster health 2>said && grep "tool cannot be restored" said'

test_expect_success 'a new base cures it' '
  quorate repo archive tool && eventually reports "every repository was rehearsed" && eventually quorate cluster health'

test_expect_success 'the status reports a scratch folder that cannot be used' '
  stop_server && start "$often" "scratch = \"$work/config/below\"" &&
  eventually reports "No space to rehearse: tool .*scratch folder cannot be used"'

test_expect_success 'trials keep the reserve of the disk, and nothing expires without one' '
  stop_server && start "$often" "keep = \"1s\"" "[limits]" "free_disk_bytes = $((1 << 40))" &&
  eventually reports "No space to rehearse: tool .*does not fit" && eventually reports "Old files do not expire: tool: it does not fit" && test -e "$first"'

test_expect_success 'a base that cannot be restored replaces nothing' '
  stop_server && based=$(pack_of "$archive"/repositories/*/*.base) && cp "$based" intact && damage "$based" &&
  test_must_fail "$QUORATE" backup expire "$archive" --scratch . 2>said && grep "${based##*/}" said &&
  start "rehearsal_interval_ms = 0" "keep = \"1s\"" && eventually reports "Old files do not expire: tool: .*${based##*/}" &&
  test_must_fail quorate cluster health 2>said && grep "do not expire" said && test -e "$first"'

test_expect_success 'an intact one does, also without rehearsals' '
  cp intact "$based" && eventually test ! -e "$first" && eventually quorate cluster health &&
  eventually reports "Restores are not rehearsed" && stop_server && "$QUORATE" backup verify "$archive"'

test_done
