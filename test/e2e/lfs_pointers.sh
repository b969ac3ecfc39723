#!/usr/bin/env bash
# Pointers without LFS files are refused, and files without pointers are kept.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

repo() { "$QUORATE" repo "$@" --server "$url"; }
# send DIR NAME [REFSPEC...]: pushes without the files.
send() { git -C "$1" push --quiet --no-verify --force "$url/$2.git" "${3:-HEAD:main}" "${@:4}"; }
refused() { test_must_fail send "$@" 2>said && cat said && grep "LFS files are missing.*git lfs push --all" said; }
uses() { test_commit "$1" .lfsconfig "[lfs] url = $2.git/info/lfs"; }
has() { same "$(lfs_get "$url/$1.git" "$2")" 200; }
lacks() { same "$(lfs_get "$url/$1.git" "$2")" 404; }
upload() { same "$(lfs_put "$url/$1.git" "$2")" 200; }
kept() { same "$(repo info "$1" --json | lfs_member storage.lfs_files_without_pointers)" "$2"; }
# abandon DIR NAME FILE: pushes a new LFS file, keeps a copy, and takes the commit back.
abandon() {
  lfs_commit "$1" "$3" 2000 && cp "$1/$3" . && lfs_push "$1" "$url/$2.git" && git -C "$1" reset --quiet --hard HEAD~ && send "$1" "$2"
}
pointer_of() { git lfs pointer --file "$1" | git hash-object --stdin; }
# crashes POINT COMMAND...: the server dies there, and starts again.
crashes() {
  stop_server && printf '[unsafe]\nfault_points = "%s=crash"\n' "$1" >crash.toml && start_server --config "$PWD/crash.toml" &&
    test_must_fail "${@:2}" && wait_for_server_death && start_server
}

free_port >"$work/server.http"
start_server --create-on-push true || exit 1

test_expect_success 'a first push needs its files, and the remedy works' '
  lfs_commit art cover.bin 2000 && git clone --quiet --mirror art moved.git &&
  refused moved.git art --mirror && grep "cover.bin points to the LFS file $(lfs_id art/cover.bin)" said &&
  git -C moved.git remote add new "$url/art.git" && git -C moved.git lfs fetch --all origin && git -C moved.git lfs push --all new &&
  git -C moved.git push --quiet --mirror new && lfs_clones "$url/art.git" art'

test_expect_success 'so do packs that are indexed in process or by Git, with pointers as deltas' '
  for files in 200 1200; do
    git init --quiet many$files && python3 -c "
for i in range($files):
    open(f\"many$files/{i}.txt\", \"w\").write(f\"version https://git-lfs.github.com/spec/v1\next-0-long {0:0400}\noid sha256:{i:064}\nsize 5\n\")" &&
    git -C many$files add . && git -C many$files commit --quiet --message many && send many$files plain$files &&
    test_commit many$files .gitattributes "77.txt filter=lfs" && refused many$files many$files && same "$(grep --count "txt points to" said)" 1 || return 1
  done'

test_expect_success 'a pointer without the attribute is accepted, and fsck lists it' '
  git init --quiet sample && mkdir sample/data && git -C art cat-file blob HEAD:cover.bin >sample/data/a.ptr &&
  echo "*.ptr filter=lfs" >sample/.gitattributes && echo "a.ptr -filter" >sample/data/.gitattributes &&
  git -C sample add . && git -C sample commit --quiet --message sample && send sample sample &&
  repo fsck sample >said && grep "^pointer without a file: $(lfs_id art/cover.bin) data/a.ptr" said'

test_expect_success 'a commit that the tip has deleted needs its files too' '
  git -C art clone --quiet . ../emptied && git -C emptied rm --quiet cover.bin .gitattributes && git -C emptied commit --quiet --message empty &&
  refused emptied emptied && repo create emptied && repo config set emptied pushRule.lfs false && send emptied emptied'

test_expect_success '.lfsconfig exempts a history only if its tip names another store' '
  lfs_commit far a.bin 2000 && git -C far tag old && git -C far branch stale &&
  uses far "$url/far" && refused far far && uses far http://127.0.0.1:1/far && refused far far main stale && send far far main old &&
  lfs_commit far b.bin 2000 && git -C far rm --quiet .lfsconfig && git -C far commit --quiet --message here && refused far far'

test_expect_success 'a former name is no other store' '
  repo rename far near && uses far "$url/far" && refused far near'

test_expect_success 'a repository keeps the files of code elsewhere, until they are removed on request' '
  repo create assets && lfs_commit game a.bin 2000 && uses game "$url/assets" && lfs_push game "$url/game.git" &&
  repo gc assets --prune now && lfs_clones "$url/game.git" game && kept assets 1 && repo info assets | grep "in 1 files without pointers" &&
  repo gc assets --lfs-without-pointers && has assets game/a.bin &&
  repo gc assets --lfs-without-pointers --prune now | grep "^removed 1 LFS file" && lacks assets game/a.bin && kept assets 0'

test_expect_success 'pruning takes only the files whose last pointers it removes' '
  echo foreign >foreign && upload art foreign && abandon art art old.bin && kept art 1 &&
  repo gc art --prune now | grep "^removed 1 LFS file" && lacks art old.bin && has art foreign && kept art 1 && lfs_clones "$url/art.git" art'

test_expect_success 'that includes a file which came after its pointer' '
  repo config set art pushRule.lfs false && lfs_commit art late.bin 2000 && cp art/late.bin . && send art art && upload art late.bin &&
  repo config unset art pushRule.lfs && git -C art reset --quiet --hard HEAD~ && send art art && repo gc art --prune now && lacks art late.bin'

test_expect_success 'a purge of the last pointer takes its file along' '
  abandon art art secret.bin && repo purge art "$(pointer_of secret.bin)" >said &&
  grep "^removed 1 LFS file" said && lacks art secret.bin && has art foreign'

test_expect_success 'a fork that has inherited .lfsconfig pushes, and its origin keeps what it needs' '
  lfs_commit tool a.bin 2000 && uses tool "$url/tool" && lfs_commit tool shared.bin 2000 && lfs_push tool "$url/tool.git" &&
  repo fork tool fork && git clone --quiet "$url/fork.git" mine && lfs_commit mine own.bin 2000 && lfs_push mine "$url/fork.git" &&
  git -C tool reset --quiet --hard HEAD~ && send tool tool && repo gc tool --prune now && kept tool 2 && lfs_clones "$url/fork.git" mine'

test_expect_success 'so does the origin of a fork whose .lfsconfig is on another branch, also after that branch is gone' '
  lfs_commit lib a.bin 2000 && lfs_push lib "$url/lib.git" && git -C lib branch plain && uses lib "$url/lib" &&
  git -C lib branch stored && git -C lib reset --quiet --hard plain && send lib lib stored &&
  abandon lib lib first.bin && repo gc lib --prune now && has lib first.bin && git -C lib checkout --quiet stored &&
  lfs_commit lib b.bin 2000 && lfs_push lib "$url/lib.git" && repo fork lib lib-fork && send lib lib :stored &&
  repo gc lib --prune now && repo gc lib --prune now && git clone --quiet --branch stored "$url/lib-fork.git" theirs && cmp theirs/b.bin lib/b.bin'

test_expect_success 'a purge of a pointer that pruning has removed finds its file' '
  repo purge lib "$(pointer_of first.bin)" | grep "^removed 1 LFS file" && lacks lib first.bin && has lib lib/b.bin'

test_on_one_node 'the next pruning removes the file of a pointer that went before a crash, but no later upload' '
  abandon art art crash.bin && crashes cluster.prune_before_lfs repo gc art --prune now && has art crash.bin &&
  repo gc art --prune now && lacks art crash.bin && upload art crash.bin && repo gc art --prune now && has art crash.bin && kept art 2'

test_on_one_node 'a purge of a pointer that is repeated after a crash still refuses the file' '
  abandon art art torn.bin && crashes cluster.before_purge_list repo purge art "$(pointer_of torn.bin)" &&
  repo purge art "$(pointer_of torn.bin)" && lacks art torn.bin && same "$(lfs_put "$url/art.git" torn.bin)" 400'

test_done
