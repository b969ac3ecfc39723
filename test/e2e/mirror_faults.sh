#!/usr/bin/env bash
# Mirrors keep going: old histories, merged branches, lost LFS files, quotas, and credentials that change.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"

printf '[git.fsck]\nbadTimezone = "error"\n' >>"$work/config"
start() { QUORATE_NODES=1 start_server --config "$work/config"; }
start || exit 1
# follows NAME: a new repository pulls from the working tree of that name.
follows() { ln -s "$PWD/$1/.git" "old/$1.git" && q repo create "$1" && q mirror add "$1" old --every 1d --from "$old/$1.git"; }
begin() { git init --quiet "$1" && test_commit "$1" one; }
# commit_by AUTHOR: in `odd`.
commit_by() {
  printf 'tree %s\nparent %s\nauthor %s\ncommitter Ann <ann@example.org> 1 +0000\n\nold\n' "$(git -C odd write-tree)" "$(git -C odd rev-parse main)" "$1" |
    git -C odd hash-object -t commit -w --stdin --literally | xargs git -C odd update-ref refs/heads/main
}
# branches create|delete COUNT: in `small`.
branches() { seq --format "$1 refs/heads/b%g $(git -C small rev-list --max-parents=0 main)" "$2" | git -C small update-ref --stdin; }
stored() { local id && id=$(lfs_id "art/$1") && echo "art/.git/lfs/objects/${id:0:2}/${id:2:2}/$id"; }
lacks() { shown "$1" warning | grep "lacks $2 of the LFS files"; }
is_whole() { same "$(shown "$1" lacks_lfs_files)" False && is "$1" ok; }
to() { git -C w push --quiet --no-verify "$@"; }

test_expect_success 'a pull judges flawed objects like a push, and its advice works' '
  begin odd && commit_by "Ann 1 +0000" && commit_by "<ann@example.org> 1 +0000" && follows odd && q mirror sync odd old && equal odd odd &&
  commit_by "Ann <ann@example.org> 1 +1" && fails_with "repo config set odd receive.fsck.badTimezone warn" q mirror sync odd old &&
  q repo config set odd receive.fsck.badTimezone warn && q mirror sync odd old && equal odd odd &&
  tree=$(printf "100644 blob %s\t.git\n" "$(git -C odd hash-object -w --stdin <<<text)" | git -C odd mktree) &&
  git -C odd branch harmful "$(git -C odd commit-tree -m harmful "$tree")" && fails_with hasDotgit q mirror sync odd old --force &&
  prints_nothing git ls-remote "$url/odd.git" harmful'

test_expect_success 'ten deleted branches do not count while the default branch keeps its commits' '
  begin small && branches create 21 && follows small && q mirror sync small old &&
  test_commit small two && branches delete 21 && q mirror sync small old && equal small small &&
  branches create 22 && q mirror sync small old && branches delete 22 && fails_with "lacks 22 of 23" q mirror sync small old'

test_expect_success 'branches count if they were pushed here and are not merged' '
  begin late && git clone --quiet late mine && test_commit mine work && q repo create late && ln -s "$PWD/late/.git" old/late.git &&
  git -C mine push --quiet "$url/late.git" main~1:refs/heads/main main:work1 main:work2 &&
  q mirror add late old --every 1d --from "$old/late.git" && fails_with "lacks 2 of 3" q mirror sync late old'

test_expect_success 'a download ends at the quota, before its last bytes' '
  begin big && head -c 3000000 /dev/urandom >big/data && git -C big add data && git -C big commit --quiet --message data &&
  touch big/.git/stall && q quota set big --each 1m && follows big &&
  is_refused() { shown big reason | grep "quota exceeded"; } && eventually is_refused && q mirror remove big old'

test_expect_success 'single lost LFS files hold nothing back, and fail only a strict sync' '
  for name in gone cut short long wrong intact; do lfs_commit art $name.bin 2000 || return; done &&
  echo 404 >"old/$(lfs_id art/gone.bin)" && echo cut >"old/$(lfs_id art/cut.bin)" && truncate --size 100 "$(stored short.bin)" &&
  echo more >>"$(stored long.bin)" && cp art/intact.bin "$(stored wrong.bin)" &&
  follows art && q mirror sync art old && equal art art && lacks art 5 && same "$(lfs_get "$url/art.git" art/intact.bin)" 200 &&
  fails_with "lfs list art --missing" q mirror sync art old --strict && q cluster status >status && grep "^1 of .* lack LFS files" status'

test_expect_success 'the warning outlasts a restart without the source' '
  mv old/art.git away && stop_server && start && lacks art 5 && eventually is art failing && lacks art 5 && mv away old/art.git'

test_expect_success 'a failed retry holds back no new commit' '
  touch old/down && git -C art branch later && q mirror set art old --every 1s && eventually equal art art && eventually is art partial && lacks art 5'

test_expect_success 'scheduled runs get the files that return' '
  rm "old/$(lfs_id art/gone.bin)" "old/$(lfs_id art/cut.bin)" old/down && eventually lacks art 3 &&
  for name in short long wrong; do cp art/$name.bin "$(stored $name.bin)" || return; done &&
  stop_server && start && eventually is_whole art && lfs_clones "$url/art.git" art && q mirror sync art old --strict'

test_expect_success 'a missing API and a refused file fail a sync, although the references arrive' '
  echo 404 >old/down && lfs_commit art new.bin 300 && fails_with "answers 404" q mirror sync art old && equal art art && lacks art 1 &&
  fault=old/$(lfs_id art/new.bin) && echo 403 >"$fault" && rm old/down && fails_with "answers 403" q mirror sync art old &&
  rm "$fault" && eventually is_whole art && same "$(lfs_get "$url/art.git" art/new.bin)" 200'

test_expect_success 'with --no-lfs a pull asks for no file, and --lfs gets those that it left out' '
  echo 405 >old/down && lfs_commit art left.bin 300 && fails_with "mirror set art old --no-lfs" q mirror sync art old && equal art art &&
  q mirror set art old --no-lfs && eventually is art ok && rm old/down && lfs_commit art more.bin 300 && eventually equal art art &&
  q mirror sync art old && shown art warning | grep "leaves out 2 " && fails_with --lfs q mirror sync art old --strict &&
  stop_server && start && q mirror sync art old && test_must_fail grep "$(lfs_id art/more.bin)" "$work/old.log" &&
  q mirror set art old --lfs && eventually is_whole art && lfs_clones "$url/art.git" art'

test_expect_success 'advice quotes the name of the repository' '
  odd="it'\''s; odd" && q repo create "$odd" && q mirror add "$odd" old --from "$old/art.git" --no-lfs &&
  fails_with --lfs q mirror sync "$odd" old --strict && eval "q $(grep --only-matching "mirror set[^\`]*" said)" &&
  q mirror sync "$odd" old --strict && q mirror remove "$odd" old'

test_expect_success 'a source whose .lfsconfig names another server succeeds with a warning' '
  lfs_commit far far.bin 300 && names() { test_commit far .lfsconfig "[lfs] url = $1"; } &&
  names "$old/far.git/info/lfs" && echo 404 >old/down && follows far && fails_with --no-lfs q mirror sync far old &&
  names https://lfs.example.org/far && for code in 404 403 400 302 200; do
    echo $code >old/down && q mirror sync far old && equal far far && is far ok && shown far warning | grep .lfsconfig &&
    fails_with missing q mirror sync far old --strict || return
  done && echo 503 >old/down && fails_with 503 q mirror sync far old && rm old/down'

test_expect_success 'a strict sync of a push mirror finds pointers in a repository that never had a file' '
  q mirror remove far old && git init --quiet --bare old/pointers.git && q mirror add far out --to "$old/pointers.git" &&
  q mirror sync far out && fails_with missing q mirror sync far out --strict && q mirror remove far out'

test_expect_success 'the warning ends with the branch that needs the file' '
  q mirror set art old --every 1d && git -C art switch --quiet --detach && lfs_commit art draft.bin 300 && rm "$(stored draft.bin)" &&
  git -C art branch draft && q mirror sync art old && lacks art 1 && git -C art branch --delete draft && q mirror sync art old --strict'

test_expect_success 'a credential file may come from any editor' '
  begin w && target=$PWD/old/private/tool.git && git init --quiet --bare "$target" && q repo create tool && to "$url/tool.git" main main:merged &&
  q mirror add tool out --to "$old/private/tool.git" --every 1d && fails_with "target needs a credential" q mirror sync tool out &&
  for encoding in UTF-8 UTF-16LE UTF-16BE; do
    printf "\xef\xbb\xbfann:s3cret/!\r\n\r\n" | iconv --from-code UTF-8 --to-code $encoding >credential &&
    q mirror set tool out --credential-file credential && q mirror sync tool out || return
  done && printf "one\ntwo\n" | fails_with "must have one line" q mirror set tool out --credential-file -'

test_expect_success 'with a new token a push mirror still knows what it has sent' '
  to "$target" main:theirs && q mirror set tool out --credential-file - <<<expired && git -C w commit --quiet --amend --message again &&
  to "$url/tool.git" +main :merged && fails_with "target refuses the credential" q mirror sync tool out &&
  printf "s3cret/!\xc2\xa0\n" | q mirror set tool out --credential-file - && eventually is tool ok &&
  git -C "$target" branch --delete --force theirs && equal tool "$target"'

test_expect_success 'a new URL ends a hanging run, and another host gets no stored credential' '
  fails_with --no-credential q mirror set tool out --url "${old/127.0.0.1/localhost}/private/tool.git" &&
  q mirror set tool out --url "$old/hangs/tool.git" && eventually test -e old/hanging && git init --quiet --bare old/private/new.git &&
  q mirror set tool out --url "$old/private/new.git" && eventually equal tool old/private/new.git'

test_expect_success 'the administrator of a repository cannot borrow a credential or a host, and is named as the owner' '
  ann=$(q user create ann --admin | sed -n "s/^token: //p") && export QUORATE_TOKEN=$ann &&
  bob=$(q user create bob | sed -n "s/^token: //p") && q grant set bob admin tool && as_bob() { QUORATE_TOKEN=$bob q "$@"; } &&
  fails_with --no-credential as_bob mirror set tool out --url "$old/private/tool.git" &&
  fails_with "only an administrator" as_bob mirror set tool out --url "${old/127.0.0.1/localhost}/home.git" --no-credential &&
  as_bob mirror set tool out --url "$old/home.git" --no-credential && q user delete bob >said &&
  same "$(grep --count ^mirror said)" 1 && grep "pushes to $old/home.git.*mirror remove tool out" said'

test_expect_success 'the push mirror of a deleted user waits for its adoption, not for a namesake, and catches up' '
  grep "is paused.*mirror set tool out --adopt" said && q user create bob --admin && git init --quiet --bare old/home.git &&
  test_commit w later && to "${url/\/\//\/\/ann:$ann@}/tool.git" main && fails_with "mirror set tool out --adopt" q mirror sync tool out &&
  is tool paused && q mirror list tool | grep "owner bob was deleted" && prints_nothing git -C old/home.git for-each-ref &&
  q mirror set tool out --adopt && eventually git -C old/home.git cat-file -e "$(git -C w rev-parse main)" && same "$(shown tool added_by)" ann'

test_done
