#!/usr/bin/env bash
# Files and archives at their URLs, through a node with a replica and one without.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

long=$(printf 'x%.0s' {1..120})
api=api/v1/repositories/team/tool.git

# get PATH [options of curl]: the head of the answer is in `head`.
get() { curl --silent --show-error --fail --dump-header head "${@:2}" "$url/$1"; }
status_of() { curl --silent --dump-header head --output body --write-out '%{http_code}' "${@:2}" "$url/$1"; }
header() { sed -n "s/^$1: \(.*\)\r/\1/p" head; }
tag_of() { get "$1" --head >/dev/null && header ETag | grep .; }
version_in() { get "$1" | tar --extract --to-stdout --wildcards '*/version'; }
quorate() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
push() { git -C w push --quiet "$url/team/tool.git" "$@"; }
save() { git -C w add . && git -C w commit --quiet --message "$1"; }

test_expect_success 'a repository has a release without LFS files, and one with them' '
  TZ=EAST-9 start_member 1 && quorate repo create team/tool && git init --quiet w && mkdir -p w/art "w/${long:40}" &&
  echo "\$Format:%(describe:tags=true) %h %D\$" >w/version && seq 30000 >w/numbers && : >w/empty && ln -s "$long" w/link &&
  echo "<script>" | tee w/page.html w/logo.png w/logo.svg w/README.git w/git-upload-pack "w/a+b é" >w/run && chmod +x w/run && save plain && git -C w tag release/0 &&
  git -C w lfs track "*.bin" && lfs_commit w art/large.bin 1200000 && lfs_commit w "art/$long.bin" 512 && lfs_commit w "${long:40}/${long:40}.bin" 10 &&
  git -C w cat-file blob HEAD:art/large.bin >w/pointer && echo "version export-subst" >>w/.gitattributes && save lfs &&
  git -C w tag --annotate --message one v1 && test_commit w later && lfs_push w "$url/team/tool.git" --tags'

test_expect_success 'an archive has the bytes that Git writes in UTC' '
  for format in tar tar.gz tgz zip; do
    TZ=UTC git -C w archive --format=$format --prefix=tool-release-0/ release/0 >expected &&
    get team/tool/archive/release/0.$format | cmp - expected && get team/tool.git/archive/refs/tags/release/0.$format | cmp - expected || return 1
  done &&
  get team/tool/archive/release/0.zip --remote-name --remote-header-name && cmp tool-release-0.zip expected'

test_expect_success 'all formats have the LFS files of a checkout' '
  git -C w archive --prefix=tool-v1/ v1 >v1.tar && get team/tool/archive/v1.tar | cmp - v1.tar &&
  get team/tool/archive/v1.tar.gz | gzip --decompress | cmp - v1.tar && get team/tool/archive/v1.tar.bz2 | bzip2 --decompress | cmp - v1.tar &&
  get team/tool/archive/v1.zip >v1.zip && unzip -q v1.zip -d zip && tar --extract --file v1.tar && cmp tool-v1/art/large.bin w/art/large.bin &&
  diff --recursive --no-dereference --exclude "a+b*" tool-v1 zip/tool-v1 && test -x zip/tool-v1/run &&
  python3 -m zipfile --list v1.zip | grep "a+b é *$(TZ=UTC git -C w log -1 --format=%cd --date=format-local:"%F %H:%M" v1)"'

test_expect_success 'the parameter lfs chooses between file and pointer' '
  get team/tool/raw/v1/art/large.bin | cmp - w/art/large.bin && get "team/tool/raw/v1/art/large.bin?lfs=false" | cmp - w/pointer &&
  get "$api/file?path=art/large.bin&lfs=true" | cmp - w/art/large.bin && get "$api/file?path=art/large.bin" | cmp - w/pointer &&
  get "$api/archive?path=art/large.bin&lfs=true" | tar -xzO | cmp - w/art/large.bin && get "$api/archive?path=art/large.bin" | tar -xzO | cmp - w/pointer &&
  get "$api/text?path=art/large.bin" | grep "text.:.version https" && get "$api/text?path=art/large.bin&lfs=true" | grep "text.:null" &&
  get team/tool/raw/v1/pointer | cmp - w/pointer && same "$(status_of "team/tool/raw/v1/pointer?lfs=1")" 400 &&
  [[ $(tag_of team/tool/archive/v1.zip) != "$(tag_of "team/tool/archive/v1.zip?lfs=false")" ]]'

test_expect_success 'only visible tags change an archive and its ETag, and only with export-subst' '
  id=$(git -C w rev-parse --short=7 main) && tag=$(tag_of team/tool/archive/main.tar) && plain=$(tag_of team/tool/archive/release/0.tar) &&
  quorate repo config set team/tool uploadpack.hideRefs refs/tags/secret && push main:refs/tags/secret main:refs/heads/topic/one &&
  same "$(version_in team/tool/archive/main.tar)" "v1-1-g$id $id " && same "$(header ETag)" "$tag" &&
  push main:refs/tags/v2 && same "$(version_in team/tool/archive/main.tar)" "v2 $id tag: v2" && [[ $(header ETag) != "$tag" ]] &&
  same "$(tag_of team/tool/archive/release/0.tar)" "$plain"'

test_expect_success 'no branch takes the URL of a tag' '
  push main:refs/heads/release main:refs/heads/refs && get team/tool/raw/topic/one/later && get team/tool/raw/topic%2Fone/later &&
  for rev in release/0 refs/tags/release/0 "$(git -C w rev-parse release/0)" v1~4; do
    get "team/tool/raw/$rev/a+b%20%C3%A9" && same "$(header Quorate-Commit)" "$(git -C w rev-parse release/0)" || return 1
  done &&
  for path in raw/none/run raw/v1/none raw/v1/art raw/refs/run archive/none.zip archive/v1.rar; do same "$(status_of team/tool/$path)" 404 || return 1; done &&
  same "$(status_of team/tool/raw/v1/a%00b)" 400'

test_expect_success 'a file may be named like a URL of Git' '
  get team/tool/raw/v1/README.git | cmp - w/run && get team/tool/raw/v1/git-upload-pack | cmp - w/run'

test_expect_success 'pictures have their type, and nothing runs' '
  for expected in "page.html text/plain inline" "logo.png image/png inline" "logo.svg image/svg+xml attachment" "logo.png?download=true application/octet-stream attachment"; do
    get "team/tool/raw/v1/${expected%% *}" && same "$(header "Content-[TD][a-z]*" | cut -d";" -f1 | xargs)" "${expected#* }" &&
    header Content-Security-Policy | grep "^sandbox;" && same "$(header X-Content-Type-Options)" nosniff && header Cache-Control | grep "^private, no-cache" || return 1
  done'

test_expect_success 'a missing LFS file fails the downloads that need it, before their first byte' '
  lfs_commit lost gone.bin 10 && mkdir lost/old && git -C lost mv gone.bin old && echo "old export-ignore" >>lost/.gitattributes &&
  git -C lost commit --quiet --all --message ignored && "$QUORATE" repo create lost --server "$url" &&
  "$QUORATE" repo config set lost pushRule.lfs false --server "$url" && lfs_push lost "$url/lost.git" --no-verify &&
  for path in raw/main~/gone.bin archive/main~.zip; do same "$(status_of lost/$path)" 404 && grep "gone.bin.*lfs=false" body || return 1; done &&
  get lost/archive/main.tar >/dev/null && get "lost/archive/main~.tar?path=.gitattributes" >/dev/null'

test_expect_success 'folders and files are saved under distinct names, and no archive is empty' '
  git init --quiet parts && mkdir -p parts/{src/lib,examples,tests} saved && touch parts/{src/lib/a,examples/b,tests/c.t,한글,문서} &&
  git -C parts add . && test_commit parts .gitattributes "$(printf "%s export-ignore\n" /examples "*.t")" &&
  git -C parts push --quiet "$url/parts.git" main &&
  for path in archive/main.zip{,?path=src,?path=src/lib} raw/main/{한글,문서}; do
    get "parts/$path" --remote-name --remote-header-name --output-dir saved || return 1
  done &&
  same "$(cd saved && echo parts*.zip | xargs -n 1 | LC_ALL=C sort | xargs)" "parts-main-src-lib.zip parts-main-src.zip parts-main.zip" &&
  test -e saved/%ED%95%9C%EA%B8%80 &&
  for path in examples examples/b tests; do
    same "$(status_of "parts/archive/main.zip?path=$path")" 400 && grep "would be empty.*export-ignore" body || return 1
  done'

test_expect_success 'a fork has the same archive' '
  quorate repo fork team/tool ann/tool && get ann/tool/archive/v1.zip | cmp - v1.zip'

test_expect_success 'repositories with raw or archive in their names work, and take no URL of another' '
  git init --quiet other && test_commit other run && for name in team/archive team/archive/old a/raw/b/c team/tool/raw/v1/run; do
    git -C other push --quiet "$url/$name" main && git ls-remote --exit-code "$url/$name" main && get $name.git/raw/main/run | cmp - other/run &&
    same "$(lfs_put "$url/$name" other/run)" 200 && same "$(lfs_get "$url/$name" other/run)" 200 || return 1
  done &&
  get team/archive/archive/main.tar | tar -xO | cmp - other/run && get team/archive/old/archive/main.tar | tar -xO | cmp - other/run &&
  same "$(status_of a/raw/b/c/raw/main/run)" 404 && grep "write .git" body &&
  get team/tool/raw/v1/run --header "Accept: text/html" | cmp - w/run && same "$(status_of a/raw/b/c --header "Accept: text/html")" 302 &&
  get a/raw/b/c --location --header "Accept: text/html" | grep page.js &&
  get team/tool/raw/v1/run.git --header "Accept: text/html" | grep page.js'

test_expect_success 'a rename changes no byte at the old URLs' '
  get "$api/archive?rev=v1" >before && quorate repo rename team/tool team/kit &&
  get "$api/archive?rev=v1" | cmp - before && get team/tool/archive/v1.zip | cmp - v1.zip'

test_expect_success 'more objects do not lengthen ids, also for git archive --remote' '
  git init --quiet wide && cp w/version wide && git -C wide add . && test_commit wide .gitattributes "version export-subst" && {
    printf "commit refs/heads/many\ncommitter C <c@example.com> 1 +0000\ndata 0\n" &&
    seq 10000 27000 | sed -E "s|(...)(..)|M 644 inline \1/\2\ndata 5\n&|"
  } | git -C wide fast-import --quiet && git -C wide push --quiet "$url/wide" main many &&
  id=$(git -C wide rev-parse --short=7 main) && same "$(version_in wide/archive/main.tar)" " $id " &&
  get wide/git-upload-archive --header "Content-Type: application/x-git-upload-archive-request" --data "0011argument main0000" >remote &&
  grep --text --count " $id " remote'

test_expect_success 'a node joins that holds no repository' '
  printf "[cluster]\nhold = [\"none/\"]\n" >config && start_member 2 --read-replica --config "$PWD/config"'

for url in "${url_of[@]}"; do
  test_expect_success 'a file has a length and ranges' '
    for file in numbers art/large.bin; do
      path=team/tool/raw/v1/$file && size=$(wc -c <w/$file) && tag=$(tag_of $path) && same "$(header Content-Length)" "$size" &&
      head -c 1000 w/$file >part && get $path --continue-at - --output part --header "If-Range: $tag" && cmp part w/$file &&
      get $path --range 5-9 | cmp - <(head -c 10 w/$file | tail -c 5) && same "$(header Content-Range)" "bytes 5-9/$size" &&
      get $path --range 5-9 --header "If-Range: \"old\"" | cmp - w/$file &&
      same "$(status_of $path --range "$size-") $(header Content-Range)" "416 bytes */$size" || return 1
    done &&
    prints_nothing get team/tool/raw/v1/empty && same "$(header Content-Length)" 0'

  test_expect_success 'a download of other content is not resumed' '
    for path in team/tool/raw/v1/{numbers,art/large.bin} team/tool/archive/v1.tar "$api/file?rev=v1&path=numbers"; do
      tag=$(tag_of "$path") && same "$(status_of "$path" --header "If-Match: \"old\", $tag")" 200 &&
      same "$(status_of "$path" --header "If-Match: *")" 200 && same "$(status_of "$path" --head --header "If-Match: W/$tag")" 412 &&
      same "$(status_of "$path" --range 5- --header "If-Match: \"old\"" --header "If-None-Match: $tag")" 412 || return 1
    done'

  test_expect_success 'an unchanged download is not sent again' '
    for path in team/tool/raw/v1/run team/tool/archive/v1.zip; do
      same "$(status_of $path --header "If-None-Match: $(tag_of $path)")" 304 && prints_nothing header Content-Length &&
      same "$(status_of $path --header "If-None-Match: \"old\"")" 200 || return 1
    done && cmp body v1.zip'
done

test_expect_success 'equal downloads share an archive, until a purge erases one of its files' '
  url=${url_of[1]} && quorate repo create team/leak && git init --quiet leak && test_commit leak clean && git -C leak push --quiet "$url/team/leak.git" HEAD:refs/heads/main &&
  echo hunter2 >leak/password && git -C leak add . && git -C leak commit --quiet --message leak && git -C leak push --quiet "$url/team/leak.git" HEAD:refs/heads/topic &&
  path=team/leak/archive/$(git -C leak rev-parse HEAD).tar && get "$path" >first.tar && hits=$(metric quorate_pack_cache_hits_total) &&
  get "$path" | cmp - first.tar && same "$(metric quorate_pack_cache_hits_total)" $((hits + 1)) &&
  eventually grep --recursive --quiet hunter2 "$work/data-1/views" &&
  git -C leak push --quiet "$url/team/leak.git" :topic && quorate repo purge team/leak "$(git -C leak rev-parse HEAD:password)" &&
  same "$(status_of "$path")" 404 && eventually test_must_fail grep --recursive --quiet hunter2 "$work/data-1/views"'

test_expect_success 'a private download asks for a password, and looks like a missing one to strangers' '
  url=${url_of[1]} && ann=$(quorate user create ann --admin | sed -n "s/^token: //p") &&
  echo "machine 127.0.0.1 login ann password $ann" >netrc && get team/tool/raw/v1/run --anyauth --netrc-file netrc | cmp - w/run &&
  quorate user create bob && bob=$(quorate token create ci --user bob | sed -n "s/^token: //p") &&
  for name in team/tool team/none; do
    same "$(status_of $name/archive/v1.zip)" 401 &&
    same "$(status_of $name/archive/v1.zip --user "bob:$bob") $(cat body)" "404 there is no repository $name that user bob may read" || return 1
  done &&
  same "$(status_of a/raw/b/c --header "Accept: text/html" --user "bob:$bob")" 404'

test_expect_success 'a script gives its token in any usual way, and a browser gets no password dialog' '
  for path in team/tool/raw/v1/run "$api/file?rev=v1&path=run"; do
    get "$path" --header "Authorization: Bearer $ann" | cmp - w/run && get "$path" --header "Authorization: token $ann" | cmp - w/run &&
      wget --quiet --output-document - --user ann --password "$ann" "$url/$path" | cmp - w/run &&
      same "$(status_of "$path" --user-agent Mozilla/5.0 --header "Sec-Fetch-Dest: empty")" 401 && test_must_fail grep Basic head || return 1
  done &&
  same "$(status_of $api --user-agent Mozilla/5.0 --header "Accept-Language: en")" 401 && test_must_fail grep Basic head'

test_done
