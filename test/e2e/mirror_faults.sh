#!/usr/bin/env bash
# Mirrors keep going, and destroy nothing: old histories, merged branches, pushed work, web pages, lost LFS files, quotas, and credentials that change.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"

printf '[git.fsck]\nbadTimezone = "error"\n[limits]\nobject_bytes = 5000000\n' >>"$work/config"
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
# rewrite DIR: replaces the last commit.
rewrite() { git -C "$1" commit --quiet --amend --message "$(git -C "$1" rev-parse HEAD)"; }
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

test_expect_success 'a pull spares and names what was pushed here, and follows the rest' '
  begin late && git -C late branch behind && git -C late branch a/1 && git clone --quiet late mine && test_commit mine work &&
  git -C late tag v1 && git -C mine tag v1 && git -C mine push --quiet "$url/late.git" main main:a v1 main~:refs/heads/behind &&
  git -C late switch --quiet behind && test_commit late two && git -C late branch new && ln -s "$PWD/late/.git" old/late.git &&
  q mirror add late old --every 1d --from "$old/late.git" && for run in first second; do
    fails_with "overwrites refs/heads/main, refs/tags/v1, and deletes refs/heads/a" q mirror sync late old && is late partial &&
    same "$(remote_ref late HEAD) $(remote_ref late a) $(remote_ref late v1)" "$(git -C mine rev-parse main main main | xargs)" &&
    same "$(remote_ref late behind) $(remote_ref late new)" "$(git -C late rev-parse behind new | xargs)" && rewrite late || return
  done'

test_expect_success 'a mirror that is added again, or in a fork, spares that too, and force does not' '
  q mirror remove late old && q mirror add late old --every 1d --from "$old/late.git" && fails_with "deletes refs/heads/a" q mirror sync late old &&
  same "$(remote_ref late behind)" "$(git -C late rev-parse behind)" &&
  q repo fork late late-fork && rewrite late && q mirror add late-fork old --every 1d --from "$old/late.git" &&
  fails_with "overwrites refs/heads/behind, " q mirror sync late-fork old && q mirror remove late-fork old &&
  q mirror sync late old --force && equal late late'

test_expect_success 'values of an import, and those that both sides had, belong to each later mirror' '
  begin both && git -C both branch merged && git -C both push --quiet "$url/both.git" main merged && q repo import both --as imported &&
  ln -s "$PWD/both/.git" old/both.git && q mirror add both old --every 1d --from "$old/both.git" && q mirror sync both old &&
  q mirror remove both old && q repo rename both moved && rewrite both && git -C both branch -D merged && for name in moved imported; do
    q mirror add $name again --every 1d --from "$old/both.git" && q mirror sync $name again && equal $name both || return
  done'

test_expect_success 'wider patterns do not adopt what was pushed meanwhile' '
  q mirror set moved again --refs refs/heads/main && git -C mine push --quiet "$url/moved.git" main:mine && rewrite both &&
  q mirror sync moved again && q mirror set moved again --refs "refs/heads/*" && fails_with "deletes refs/heads/mine" q mirror sync moved again'

test_expect_success 'without an agreement, as release 0.4 leaves it, the last pull vouches for older values' '
  begin early && git -C early branch found && git -C early push --quiet "$url/early.git" main found && test_commit early two &&
  ln -s "$PWD/early/.git" old/early.git && q mirror add early old --every 1d --from "$old/early.git" && q mirror sync early old &&
  prints_nothing q repo config list early && q repo config unset early quorate.mirror && git -C early branch -D found && q mirror sync early old && equal early early'

test_expect_success 'a web page is no empty repository, in either direction and even with force' '
  begin paged && follows paged && q mirror sync paged old && git init --quiet --bare old/blank.git &&
  q repo create blank && q mirror add blank old --every 1d --to "$old/blank.git" && q mirror sync blank old &&
  for page in "<html>Sign in</html>" ""; do
    printf %s "$page" | tee old/blank.git/page >old/paged.git/page && fails_with "not a Git repository" q mirror sync blank old &&
    fails_with "not a Git repository" q mirror sync paged old --force && is paged failing && equal paged paged || return
  done &&
  mv old/paged.git/page old/paged.git/page-later && test_must_fail q mirror sync paged old --force && equal paged paged &&
  q mirror remove paged old && q mirror remove blank old'

test_expect_success 'metrics name no repository' '
  has_mirror() { curl --silent "$url/metrics" >metrics && grep "^quorate_mirror_behind{.*mirror=\"again\".* 1$" metrics; } &&
  q repo consumer create moved indexer && eventually has_mirror && grep "^quorate_mirror_behind{.*partition=\"[0-9]" metrics &&
  test_must_fail grep --extended-regexp "\"(moved|imported|late|early)\"" metrics && q mirror remove moved again'

test_expect_success 'a download ends at the quota, before its last bytes' '
  begin big && head -c 3000000 /dev/urandom >big/data && git -C big add data && git -C big commit --quiet --message data &&
  touch big/.git/stall && q quota set big --each 1m && follows big &&
  is_refused() { shown big reason | grep "quota exceeded"; } && eventually is_refused && q mirror remove big old'

test_expect_success 'single lost or damaged LFS files hold nothing back, and damaged ones fail a sync' '
  for name in gone cut short long wrong intact; do lfs_commit art $name.bin 2000 || return; done &&
  echo 404 >"old/$(lfs_id art/gone.bin)" && echo cut >"old/$(lfs_id art/cut.bin)" && truncate --size 100 "$(stored short.bin)" &&
  echo more >>"$(stored long.bin)" && cp art/intact.bin "$(stored wrong.bin)" &&
  follows art && fails_with "not send it intact" q mirror sync art old && equal art art && lacks art 5 && same "$(lfs_get "$url/art.git" art/intact.bin)" 200 &&
  is art partial && q cluster status >status && grep "^1 of .* lack LFS files" status'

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

test_expect_success 'a source whose .lfsconfig names another server moves its references, and needs --no-lfs' '
  lfs_commit far far.bin 300 && names() { test_commit far .lfsconfig "[lfs] url = $1"; } &&
  names "$old/far.git/info/lfs" && echo 404 >old/down && follows far && fails_with --no-lfs q mirror sync far old &&
  names https://lfs.example.org/far && for code in 404 403 400 302 200; do
    echo $code >old/down && fails_with .lfsconfig q mirror sync far old && equal far far && is far partial || return
  done && echo 503 >old/down && fails_with 503 q mirror sync far old && rm old/down &&
  q mirror set far old --no-lfs && q mirror sync far old'

test_expect_success 'a file above the limit fails each run until --no-lfs, and a later lost one does not hide it' '
  lfs_commit huge huge.bin 5000001 && follows huge && fails_with "mirror set huge old --no-lfs" q mirror sync huge old && equal huge huge &&
  lfs_commit huge lost.bin 300 && rm "huge/.git/lfs/objects/"*/*/"$(lfs_id huge/lost.bin)" && q mirror set huge old --every 1s &&
  eventually equal huge huge && eventually lacks huge 2 && is huge partial && stop_server && start && eventually is huge partial &&
  q mirror set huge old --no-lfs --every 1d && q mirror sync huge old'

test_expect_success 'a strict sync of a push mirror finds pointers in a repository that never had a file' '
  q mirror remove far old && git init --quiet --bare old/pointers.git && q mirror add far out --to "$old/pointers.git" &&
  q mirror sync far out && fails_with missing q mirror sync far out --strict && q mirror remove far out'

test_expect_success 'the warning ends with the branch that needs the file' '
  q mirror set art old --every 1d && git -C art switch --quiet --detach && lfs_commit art draft.bin 300 && rm "$(stored draft.bin)" &&
  git -C art branch draft && q mirror sync art old && lacks art 1 && fails_with "lfs list art --missing" q mirror sync art old --strict &&
  git -C art branch --delete draft && q mirror sync art old --strict'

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

test_expect_success 'a later mirror owns what a removed one has pulled, but not the pushes of a deleted user named mirror' '
  begin named && follows named && q mirror sync named old && git -C named branch pulled && q mirror sync named old && q mirror remove named old &&
  token=$(q user create mirror --admin | sed -n "s/^token: //p") && git -C named push --quiet "${url/\/\//\/\/x:$token@}/named.git" main:pushed &&
  q user delete mirror && git -C named branch -D pulled && q mirror add named new --every 1d --from "$old/named.git" &&
  fails_with "deletes refs/heads/pushed" q mirror sync named new && git ls-remote --heads "${url/\/\//\/\/x:$ann@}/named.git" >heads &&
  grep pushed heads && test_must_fail grep pulled heads'

test_done
