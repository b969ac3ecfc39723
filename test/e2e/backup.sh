#!/usr/bin/env bash
# The archive, and what comes back from it.
# Scenarios: AR-01, AR-03, AR-06, AR-07, AR-10, PB-01, PB-02, PB-06, SV-01, CLI-S6, CLI-S7, CLI-S8, CLI-S9, CLI-S10.
# Scenarios: CLI-R4, CLI-R5, CLI-R6, CLI-R7, CLI-R9, CLI-T3, CLI-T4.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

archive=$work/archive
mkdir "$archive"
printf '[backup]\ntarget = "%s"\n' "$archive" >"$work/config"
quorate() { "$QUORATE" "$@" --server "$url"; }
refs() { git ls-remote "$1"; }
secret=none
# archived NAME: its newest change is in the archive.
archived() {
  local last
  [[ -d $archive/repositories ]] || return
  last=$(quorate repo log "$1" --limit 1 --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["events"][0]["lsn"])')
  grep --files-with-matches --recursive "^repository $1$" "$archive/repositories" |
    sed "s/.*-0*\([0-9]*\)[.].*changes/\1/" | awk -v last="$last" '$1 >= last { found = 1 } END { exit !found }'
}

start_server --create-on-push true --config "$work/config" || exit 1
told_script() { printf '#!/bin/sh\necho "$QUORATE_REPOSITORY" >>"%s"\n' "$work/told"; }

test_expect_success 'pushes, settings and deletions reach the archive by themselves' '
  git init --quiet w && for i in 1 2 3; do test_commit w "c$i" && git -C w push --quiet "$url/team/tool.git" main || return 1; done &&
  head -c 300000 /dev/urandom >w/large && git -C w add large && git -C w commit --quiet --message large && git -C w push --quiet "$url/team/tool.git" main &&
  git -C w tag -a -m "a tag" v1 && git -C w push --quiet "$url/team/tool.git" v1 main:side && quorate repo config set team/tool receive.denyDeletes false && quorate repo config set team/tool receive.denyDeletes true &&
  git -C w push --quiet "$url/gone.git" main && git -C w push --quiet "$url/other.git" main && eventually archived gone && sleep 1 && date --utc "+%F %T" >"$work/kept" && sleep 1.1 && quorate repo delete gone &&
  eventually archived team/tool && eventually archived other && refs "$url/team/tool.git" >before'

test_expect_success 'a repository comes back as it was after any push, beside the running one' '
  third=$(quorate repo log team/tool --ref refs/heads/main --json | python3 -c "import json, sys; print(json.load(sys.stdin)[\"events\"][1][\"lsn\"])") &&
  git -C w checkout --quiet --orphan new && test_commit w fresh && git -C w push --quiet --force "$url/team/tool.git" new:main && eventually archived team/tool &&
  told_script | "$QUORATE" hook set post-receive - --server "unix:$data/admin.sock" &&
  quorate repo restore team/tool --lsn "$third" --as team/second | grep "^first change left out: .*refs/heads/main .* -> $(git -C w rev-parse --short=8 main)" && same "$(refs "$url/team/second.git" | grep refs/heads/main | cut -f1)" "$(git -C w rev-parse main~1)" &&
  quorate repo restore team/tool --as team/whole && refs "$url/team/whole.git" >whole && refs "$url/team/tool.git" >tool && same "$(cat whole)" "$(cat tool)" &&
  git -C w push --quiet "$url/team/whole.git" main:told && heard() { test -s "$work/told"; } && eventually heard && same "$(cat "$work/told")" team/whole &&
  git clone --quiet "$url/team/whole.git" whole_clone && git -C whole_clone fsck --strict &&
  test_must_fail quorate repo restore team/tool --lsn 9999 --as x 2>said && grep "up to entry" said && test_must_fail quorate repo restore team/tool --lsn 1 --as x 2>said && grep "is later" said &&
  test_must_fail quorate repo restore nothing --as x 2>said && grep "the archive has no repository nothing" said'

test_expect_success 'the list has the repositories, and on request the deleted ones' '
  lists() { "$QUORATE" backup list "$archive" "$@" >listed && grep team/tool listed; } &&
  lacks_gone() { lists && test_must_fail grep gone listed; } && eventually lacks_gone && lists --long && grep gone listed'

test_expect_success 'a deleted repository comes back' '
  quorate repo restore gone --as gone && same "$(refs "$url/gone.git" | wc -l)" 2 && quorate repo delete gone && eventually lacks_gone &&
  test_must_fail quorate repo restore gone --as gone 2>said && grep "before it was deleted" said &&
  quorate repo restore gone --until "$(<"$work/kept")" --as gone && same "$(refs "$url/gone.git" | wc -l)" 2'

test_expect_success 'a repository that is deleted and pushed again at once is archived again' '
  archives() { [[ $(grep --files-with-matches --recursive "^repository again$" "$archive/repositories" | xargs --no-run-if-empty dirname | sort --unique | wc -l) == "$1" ]]; } &&
  git -C w push --quiet "$url/again.git" main && eventually archives 1 && quorate repo delete again &&
  git -C w push --quiet "$url/again.git" main && eventually archives 2 && quorate repo delete again'

test_expect_success 'who lost everything but the archive gets it all back, with users and their tokens' '
  eventually archived gone && "$QUORATE" user create ann --admin --server "unix:$data/admin.sock" >token && stop_server &&
  "$QUORATE" backup verify "$archive" | grep "everything in .* can be restored" &&
  "$QUORATE" restore "$archive" --data "$work/restored" | tee restored_said && grep "^5 repositories" restored_said &&
  start_node restored "$work/restored" && other_pids+=("$node_pid") &&
  secret=$(grep --only-matching "qrt_[0-9A-Za-z]*" token | head -1) && there=${node_url/:\/\//://ann:$secret@} &&
  refs "$there/team/tool.git" >after && same "$(cat after)" "$(cat tool)" && git clone --quiet "$there/team/tool.git" clone && git -C clone fsck --strict &&
  git -C w push --quiet "$there/team/tool.git" new:more && test_must_fail git ls-remote "$node_url/team/tool.git" &&
  "$QUORATE" repo log team/tool --server "unix:$work/restored/admin.sock" | grep v1 &&
  test_must_fail git -C clone push "$there/team/tool.git" :side 2>said && grep "deletion prohibited" said'

test_expect_success 'one repository comes back alone, up to one of its changes' '
  "$QUORATE" restore "$archive" --data "$work/alone" --repository team/tool --lsn "$third" | tee said && grep "^1 repositories with 3 changes" said &&
  grep "^last change taken: entry $third of team/tool" said && grep "^first change left out: entry .* of team/tool.* refs/heads/main" said &&
  test_must_fail "$QUORATE" restore "$archive" --data "$work/none" --repository nothing 2>said && grep "no repository nothing" said && ! test -e "$work/none" &&
  test_must_fail "$QUORATE" restore "$archive" --data "$work/none" --lsn 3 2>said && grep -- "--repository" said'

test_expect_success 'a restore revives no revoked access unless it is told to' '
  mkdir "$work/rights_archive" && printf "[backup]\ntarget = \"%s\"\n" "$work/rights_archive" >"$work/rights_config" &&
  start_node rights "$work/rights" --create-on-push true --config "$work/rights_config" && other_pids+=("$node_pid") &&
  admin() { "$QUORATE" "$@" --server "unix:$work/rights/admin.sock"; } && git -C w push --quiet "$node_url/a.git" main &&
  stolen=$(admin user create eve --admin | grep --only-matching "qrt_[0-9A-Za-z]*" | head -1) && eventually grep -r user/eve "$work/rights_archive/server" &&
  sleep 1 && moment=$(date --utc "+%F %T") && sleep 1.1 && admin user create bob --admin && admin user delete eve && kill "$node_pid" && wait "$node_pid" &&
  "$QUORATE" restore "$work/rights_archive" --data "$work/closed" --until "$moment" | tee said && grep "not restored: user eve" said &&
  grep "quorate user create NAME --admin --server unix:$work/closed/admin.sock" said && start_node closed "$work/closed" && other_pids+=("$node_pid") &&
  test_must_fail git ls-remote "$node_url/a.git" && test_must_fail git ls-remote "${node_url/:\/\//://eve:$stolen@}/a.git" &&
  "$QUORATE" user create bob --admin --server "unix:$work/closed/admin.sock" &&
  "$QUORATE" restore "$work/rights_archive" --data "$work/revived" --until "$moment" --revive-access | grep "but restored: user eve" &&
  start_node revived "$work/revived" && other_pids+=("$node_pid") && git ls-remote "${node_url/:\/\//://eve:$stolen@}/a.git"'

test_expect_success 'nor does it open references that were hidden or protected later, or serve what was purged later' '
  mkdir "$work/rules_archive" && printf "[backup]\ntarget = \"%s\"\n" "$work/rules_archive" >"$work/rules_config" &&
  start_node rules "$work/rules" --create-on-push true --config "$work/rules_config" && other_pids+=("$node_pid") &&
  there() { "$QUORATE" "$@" --server "$node_url"; } && send() { git -C r push --quiet "$node_url/t/a.git" "$@"; } &&
  git init --quiet r && test_commit r clean && send main main:private main:release && test_commit r password && git -C r tag -a -m tag v1 && send main v1 &&
  eventually grep -r "^ref refs/tags/v1" "$work/rules_archive/repositories" &&
  password=$(git -C r rev-parse main:password) && sleep 1 && before_purge=$(date --utc "+%F %T") && sleep 1.1 && send +main~:main :v1 && there repo purge t/a "$password" &&
  there repo config set t/a transfer.hideRefs refs/heads/private && there repo protect t/a main && there repo protect t/ release &&
  eventually grep -r "^config protect" "$work/rules_archive/repositories" && test_must_fail there repo restore t/a --as t/copy --until "$before_purge" >said 2>&1 &&
  grep "purged later.*: refs/heads/main, refs/tags/v1" said && grep "not restored: the right to fetch refs/heads/private" said &&
  is_closed() {
    same "$(refs "$1" | grep refs/ | xargs)" "$(git -C r rev-parse main~) refs/heads/main $(git -C r rev-parse main~) refs/heads/release" &&
      test_must_fail git -C r push "$1" main:again 2>said && grep "was purged" said &&
      test_must_fail git -C r push "$1" :release 2>said && grep protected said &&
      git init --quiet --bare reader.git && test_must_fail git -C reader.git fetch "$1" "$password"
  } && is_closed "$node_url/t/copy.git" && there repo fsck t/copy && there repo protect t/copy | grep main &&
  there repo purged lift t/a "$password" && there repo restore t/a --as t/lifted --until "$before_purge" && refs "$node_url/t/lifted.git" | grep v1 &&
  there repo purge t/a "$password" && kill "$node_pid" && wait "$node_pid" &&
  test_must_fail "$QUORATE" restore "$work/rules_archive" --data "$work/tight" --until "$before_purge" >said 2>&1 && grep -e --revive-purged said &&
  grep "not restored: the right of writers to delete refs/heads/release in t/$" said && grep "to force-push refs/heads/main in t/a$" said &&
  start_node tight "$work/tight" && other_pids+=("$node_pid") && is_closed "$node_url/t/a.git" &&
  "$QUORATE" restore "$work/rules_archive" --data "$work/exact" --until "$before_purge" --revive-access --revive-purged | grep "but restored: the right to fetch" &&
  start_node exact "$work/exact" && other_pids+=("$node_pid") && same "$(refs "$node_url/t/a.git" | grep -c "private\|v1$")" 2 && send :release'

test_expect_success 'a restore repeats later denials of force-pushes and deletions' '
  mkdir "$work/denials_archive" && printf "[backup]\ntarget = \"%s\"\n" "$work/denials_archive" >"$work/denials_config" &&
  start_node denials "$work/denials" --create-on-push true --config "$work/denials_config" && other_pids+=("$node_pid") &&
  git init --quiet denied && test_commit denied one && test_commit denied two && git -C denied push --quiet "$node_url/t/a.git" main main:side &&
  eventually grep -r "^ref refs/heads/side" "$work/denials_archive/repositories" && sleep 1 && allowed=$(date --utc "+%F %T") && sleep 1.1 &&
  for name in denyNonFastForwards denyDeletes; do "$QUORATE" repo config set t/a receive.$name true --server "$node_url" || return 1; done &&
  eventually grep -r "^config receive.denydeletes" "$work/denials_archive/repositories" && kill "$node_pid" && wait "$node_pid" &&
  "$QUORATE" restore "$work/denials_archive" --data "$work/denying" --until "$allowed" >said &&
  grep "not restored: the right to force-push branches in t/a$" said && grep "not restored: the right to delete branches in t/a$" said &&
  start_node denying "$work/denying" && other_pids+=("$node_pid") &&
  test_must_fail git -C denied push "$node_url/t/a.git" +main~:main 2>said && grep "denying non-fast-forward" said &&
  test_must_fail git -C denied push "$node_url/t/a.git" :side 2>said && grep "denying ref deletion" said &&
  "$QUORATE" restore "$work/denials_archive" --data "$work/allowing" --until "$allowed" --revive-access | grep "but restored: the right to delete branches" &&
  start_node allowing "$work/allowing" && other_pids+=("$node_pid") && git -C denied push --quiet "$node_url/t/a.git" +main~:main :side'

test_expect_success 'a restore closes an unused data directory to other accounts' '
  start_node unused "$work/unused" && kill "$node_pid" && wait "$node_pid" && chmod 755 "$work/unused" &&
  "$QUORATE" restore "$work/rules_archive" --data "$work/unused" && same "$(stat --format %a "$work/unused")" 750'

test_expect_success 'a damaged later manifest may have revoked anything, and fails the listing' '
  manifests=("$work"/rights_archive/server/*) && truncate --size 9 "${manifests[-1]}" &&
  test_must_fail "$QUORATE" restore "$work/rights_archive" --data "$work/doubted" --until "$moment" | grep "a later manifest is damaged" &&
  test_must_fail "$QUORATE" backup list "$work/rights_archive" 2>said && grep "the list may be incomplete" said'

test_expect_success 'a stalled client does not keep a stop from archiving the last push' '
  mkdir "$work/stall_archive" && printf "[backup]\ntarget = \"%s\"\n[timeouts]\ndrain_ms = 100\n" "$work/stall_archive" >"$work/stall_config" &&
  start_node stall "$work/stall" --create-on-push true --config "$work/stall_config" && other_pids+=("$node_pid") &&
  git -C w push --quiet "$node_url/a.git" main~1:refs/heads/main && exec 8<>"/dev/tcp/127.0.0.1/${node_url##*:}" &&
  printf "POST /a.git/git-upload-pack HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/x-git-upload-pack-request\r\nContent-Length: 99\r\n\r\n" >&8 &&
  git -C w push --quiet "$node_url/a.git" main && kill "$node_pid" && wait "$node_pid" && exec 8>&- &&
  grep "requests still wait" "$work/stall.log" && test_must_fail grep "stopped before all" "$work/stall.log" &&
  grep -r "$(git -C w rev-parse main)" "$work/stall_archive/repositories"'

test_expect_success 'one damaged repository is named, and stops no other' '
  segment=$(grep --files-with-matches "^repository other$" -r "$archive/repositories" | head -1) && pack=$(ls "${segment%.*.changes}"*.pack) &&
  printf "\xff" | dd of="$pack" bs=1 seek=40 conv=notrunc status=none && test_must_fail "$QUORATE" backup verify "$archive" >said 2>&1 &&
  grep "^other: DAMAGED" said && same "$(grep -c DAMAGED said)" 1 && same "$(ls "$TMPDIR" | grep -c quorate-verify)" 0'

test_expect_success 'a gap and an empty archive are named' '
  first=$(grep --files-with-matches "^repository team/tool$" -r "$archive/repositories" | sort | head -1) && mv "$first" "$work/first" &&
  test_must_fail "$QUORATE" backup verify "$archive" >said 2>&1 && cat said && grep "^team/tool: DAMAGED.*the changes after 0 are missing" said && mv "$work/first" "$first" &&
  mkdir "$work/nothing" && test_must_fail "$QUORATE" restore "$work/nothing" --data "$work/none" 2>said && grep "has no archive" said && ! test -e "$work/none"'

test_expect_success 'an archive that begins after objects were removed restores without them' '
  start_node early "$work/early" --create-on-push true && other_pids+=("$node_pid") && git init --quiet e && (cd e && git checkout --quiet -b main) &&
  for i in 1 2 3; do git -C e checkout --quiet --orphan "try$i" && test_commit e "try $i" && git -C e push --quiet --force "$node_url/pruned.git" "HEAD:main" || return 1; done &&
  "$QUORATE" repo gc pruned --prune now --server "$node_url" && git -C e push --quiet "$node_url/pruned.git" try3:side &&
  kill "$node_pid" && wait "$node_pid" && mkdir "$work/late" && printf "[backup]\ntarget = \"%s\"\n" "$work/late" >"$work/late_config" &&
  start_node early "$work/early" --config "$work/late_config" && other_pids+=("$node_pid") && refs "$node_url/pruned.git" >pruned &&
  is_there() { ls "$work"/late/repositories/*/*.changes; } && eventually is_there && kill "$node_pid" && wait "$node_pid" &&
  "$QUORATE" backup verify "$work/late" && "$QUORATE" restore "$work/late" --data "$work/late_data" &&
  start_node late "$work/late_data" && other_pids+=("$node_pid") && refs "$node_url/pruned.git" >after && same "$(cat after)" "$(cat pruned)" &&
  git clone --quiet "$node_url/pruned.git" pruned_clone && git -C pruned_clone fsck --strict'

# A write that is under way may leave files in the place of the archive. They are removed, as a mount would hide them.
test_expect_success 'a deletion is refused while the archive lacks a push, and a purge says what becomes of its copy' '
  mkdir "$work/other_archive" && printf "[backup]\ntarget = \"%s\"\nkeep = \"30d\"\n" "$work/other_archive" >"$work/other_config" &&
  start_node waits "$work/waits" --create-on-push true --config "$work/other_config" && other_pids+=("$node_pid") &&
  repo() { "$QUORATE" repo "$@" --server "$node_url"; } && git -C e push --quiet "$node_url/a.git" try1:main && git -C e push --quiet --force "$node_url/a.git" try2:main &&
  repo archive a && repo purge a "$(git -C e rev-parse try1)" | tee said && grep "expires" said &&
  mv "$work/other_archive" "$work/away" && git -C e push --quiet --force "$node_url/a.git" try3:main &&
  test_must_fail repo delete a 2>said && grep -- "the archive may lack its last pushes.*--without-archive" said && repo delete a --without-archive &&
  rm -rf "$work/other_archive" && mv --no-target-directory "$work/away" "$work/other_archive"'

test_expect_success 'a fork of SHA-256 comes back without its origin' '
  git init --quiet --object-format=sha256 s && test_commit s one && repo create new --object-format sha256 && git -C s push --quiet "$node_url/new.git" main &&
  repo fork new forked && repo delete new && kill "$node_pid" && wait "$node_pid" &&
  "$QUORATE" restore "$work/other_archive" --data "$work/forked" --repository forked | grep "^1 repositories with 1 changes"'

test_expect_success 'a restore that was cut off is served by nobody, and goes on' '
  mkdir "$work/half" && cp -r "$work/late" "$work/stuck" && pack=$(ls "$work"/stuck/repositories/*/*.pack | head -1) && mv "$pack" whole && mkfifo "$pack" &&
  { "$QUORATE" restore "$work/stuck" --data "$work/half" & } && restoring=$! && other_pids+=("$restoring") &&
  begun() { test -e "$work/half/db/CURRENT"; } && eventually begun && kill -9 "$restoring" && ! wait "$restoring" &&
  test_must_fail "$QUORATE" serve --data "$work/half" --http 127.0.0.1:0 --peer 127.0.0.1:0 2>said && grep "has not ended" said &&
  test_must_fail "$QUORATE" restore "$work/stuck" --data "$work/half" --repository pruned 2>said && grep "another restore" said &&
  rm "$pack" && mv whole "$pack" && "$QUORATE" restore "$work/stuck" --data "$work/half" | grep "^continuing" &&
  start_node half "$work/half" && other_pids+=("$node_pid") && same "$(refs "$node_url/pruned.git")" "$(cat pruned)"'

# The nodes of a cluster with users find each other in another way than start_server does.
if ((${QUORATE_NODES:-1} == 1)); then
test_expect_success 'an archive whose disk is not mounted is not begun anew' '
  mv "$archive" "$archive.away" && mkdir "$archive" && : >"$work/server.log" && start_server --create-on-push true --config "$work/config" &&
  told() { grep "is its disk mounted" "$work/server.log"; } && eventually told && same "$(ls "$archive" | wc -l)" 0 &&
  curl --silent --user "ann:$secret" "$url/metrics" | grep "^quorate_archive_failing 1" &&
  git -C w push --quiet "${url/:\/\//://ann:$secret@}/other.git" main:while-away && rmdir "$archive" && mv "$archive.away" "$archive" && quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; } &&
  eventually archived other'
fi

test_done
