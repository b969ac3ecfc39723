#!/usr/bin/env bash
# JSON commits with and without `apply_attributes`, compared with `git add` and git-lfs.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

start_server || exit 1
quorate() { "$QUORATE" "$@" --server "$url"; }

# gives STATUS NAME [CURL OPTIONS]: posts standard input. The answer is in `said`.
gives() { same "$(curl --silent --output said --write-out '%{http_code}' --json @- "${@:3}" "$url/api/v1/repositories/$2.git/commits")" "$1" || ! cat said; }
# request PATH [true|false]: commits standard input.
request() { printf '{"branch":"main","message":"m",%s"files":[{"path":"%s","content_base64":"%s"}]}' "${2:+\"apply_attributes\":$2,}" "$1" "$(base64 --wrap 0)"; }
# move FROM TO [MEMBERS]
move() { printf '{"branch":"main","message":"m",%s"files":[{"action":"move","from":"%s","path":"%s"}]}' "${3:-}" "$1" "$2"; }
# blob NAME PATH
blob() { curl --silent --fail "$url/api/v1/repositories/$1.git/file?rev=main&path=$2"; }
with_lfs() { quorate repo create "$1" && echo '*.bin filter=lfs -text' | request .gitattributes | gives 200 "$1"; }

# The index is read anew, so that Git cannot take a file for unchanged.
equals_git_add() {
  python3 "$source_dir/test/e2e/json_attributes.py" samples "$1" | gives 200 samples && git -C samples add --all 2>/dev/null &&
    git -C samples fetch --quiet "$url/samples.git" main && git -C samples diff --cached --exit-code --stat FETCH_HEAD &&
    git -C samples read-tree FETCH_HEAD
}

test_expect_success 'every sample becomes the blob that git add makes of it' '
  quorate repo create samples && git init --quiet samples && equals_git_add 0 && equals_git_add 1 && equals_git_add 2'

test_expect_success 'a file with a filter that the server cannot run is stored only on request' '
  quorate repo create vault && printf "secrets/** filter=git-crypt\n*.txt text\n" | request .gitattributes | gives 200 vault &&
  echo hunter2 | request secrets/a | gives 400 vault && grep "secrets/a.*filter=git-crypt.*apply_attributes" said &&
  echo hunter2 | request secrets/a true | gives 400 vault && test_must_fail blob vault secrets/a &&
  printf "sealed\r\n" | tee sealed | request secrets/a false | gives 200 vault &&
  move secrets/a secrets/b.txt | gives 200 vault && blob vault secrets/b.txt | cmp - sealed &&
  move secrets/b.txt open | gives 400 vault && grep "leaves filter=git-crypt" said &&
  echo clear | request open | gives 200 vault && move open secrets/open | gives 400 vault'

test_expect_success 'content that lacks its encoding is refused' '
  printf ab | request e/UTF-16 | gives 400 samples && grep "e/UTF-16.*needs a byte order mark" said &&
  printf "\xfe\xff" | request e/utf16be | gives 400 samples && printf a | request e/utf16be | gives 400 samples'

test_expect_success 'a clone gets a large LFS file, and a repeat changes nothing' '
  with_lfs art && head -c 2500000 /dev/urandom >large && id="Quorate-Transaction: $(printf %032d 1)" &&
  request a.bin <large | gives 200 art --header "$id" && mv said first && request a.bin <large | gives 200 art --header "$id" && cmp said first &&
  git clone --quiet "$url/art.git" copy && cmp copy/a.bin large && git -C copy lfs fsck'

test_expect_success 'a pointer stays one, and needs its file' '
  blob art a.bin >pointer && request b.bin <pointer | gives 200 art && blob art b.bin | cmp - pointer &&
  sed "s/sha256:.*/sha256:$(printf %064d 1)/" pointer | request c.bin | gives 403 art && grep "LFS files are missing" said'

test_expect_success 'a symbolic link is not converted' '
  ln --symbolic a.bin copy/link.bin && git -C copy add link.bin && git -C copy commit --quiet --message link && git -C copy push --quiet --force &&
  printf b.bin | request link.bin | gives 200 art && same "$(blob art link.bin)" b.bin'

test_expect_success 'with apply_attributes: false the bytes stay, with a warning' '
  echo plain | request plain.bin false | gives 200 art && grep "warning: .plain.bin. .*apply_attributes" said && same "$(blob art plain.bin)" plain &&
  echo plain | request plain.txt false | gives 200 art && grep "\"messages\": *\"\"" said'

test_expect_success 'a pointer does not become the content of a file that leaves LFS' '
  move a.bin b.txt | gives 400 art && grep "leaves filter=lfs.*send its content" said &&
  move plain.bin moved.txt | gives 200 art && same "$(blob art moved.txt)" plain &&
  move a.bin b.txt "\"apply_attributes\":false," | gives 200 art && blob art b.txt | cmp - pointer'

test_expect_success 'a commit that loses a race obeys the attributes of the winner' '
  quorate repo create raced && git init --quiet rival && test_commit rival one && git -C rival push --quiet "$url/raced.git" main &&
  test_commit rival .gitattributes "*.bin filter=lfs" && touch once &&
  printf "#!/bin/sh\n! rm %s/once 2>/dev/null || env -i PATH=\"%s\" git -C %s/rival push --quiet --no-verify %s main\n" "$PWD" "$PATH" "$PWD" "$url/raced.git" |
    "$QUORATE" hook set pre-receive - --scope raced --server "unix:$data/admin.sock" &&
  echo late >late && request late.bin <late | gives 200 raced && blob raced late.bin | grep "$(lfs_id late)" && same "$(lfs_get "$url/raced.git" late)" 200'

test_expect_success 'a repository that uses another LFS server gets no file' '
  with_lfs led && printf "[lfs]\nurl = %s/art.git/info/lfs\n" "$url" | request .lfsconfig | gives 200 led &&
  request a.bin <late | gives 400 led && grep "commit its pointer" said && request a.bin <pointer | gives 200 led &&
  printf "[lfs]\nlocksverify = true\n" | request .lfsconfig | gives 200 led && request a.bin <late | gives 200 led &&
  printf "[lfs]\nurl = %s/art.git/info/lfs\n" "$url" | request .lfsconfig | gives 200 led && request b.bin <late | gives 400 led &&
  printf "[lfs]\nurl = %s/led.git/info/lfs\n" "$url" | request .lfsconfig | gives 200 led && request b.bin <late | gives 200 led'

test_expect_success 'a quota refuses the file and the commit' '
  with_lfs small && quorate quota set small --each 1m && before=$(remote_ref small main) &&
  request a.bin <large | gives 413 small && grep quota said && same "$(remote_ref small main) $(lfs_get "$url/small.git" large)" "$before 404"'

stop_server
test_done
