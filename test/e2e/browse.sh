#!/usr/bin/env bash
# The routes that read contents give Git's answers, in both object formats.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server || exit 1
latin=$(printf 'caf\351 +&?#%%.txt')

# get ROUTE [CURL OPTIONS]
get() { curl --silent --show-error --fail "${@:2}" "$url/api/v1/repositories/$name.git/$1"; }
status_of() { curl --silent --output "$work/body" --write-out '%{http_code}' "${@:2}" "$url/api/v1/repositories/$name.git/$1"; }
# each EXPRESSION: prints a line for each item of a Python expression of the JSON `j`
each() { python3 -c 'import json, sys; j = json.load(sys.stdin); [print(item) for item in eval(sys.argv[1])]' "$1"; }
# pages ROUTE EXPRESSION: the same for all pages
pages() {
  local next=
  while [[ $next != None ]]; do
    get "$1&cursor=$next" >"$work/page" && each "$2" <"$work/page" && next=$(each '[j["next"]]' <"$work/page") || return
  done
}

for format in sha1 sha256; do
  name=team/$format/tree
  w=$work/$format
  "$QUORATE" repo create "$name" --object-format "$format" --server "$url" >/dev/null && git init --quiet --object-format="$format" "$w" || exit 1
  (
    cd "$w" && mkdir -p src/deep && seq 40 >src/numbers && echo old >"$latin" && echo '<script>' >page.html && : >empty &&
      head -c 3000000 /dev/urandom >src/deep/noise && ln -s src/numbers link && git add . && git commit --quiet --message first &&
      sed -i 's/^2.$/changed &/' src/numbers && git mv page.html moved.html && git commit --quiet --all --message second &&
      git tag --annotate --message one v1 && echo new >>"$latin" && git rm --quiet empty &&
      git -c i18n.commitEncoding=ISO-8859-1 commit --quiet --all --message "$(printf 'gr\366\337er')" &&
      git push --quiet "$url/$name.git" main v1 main~1:refs/heads/side
  ) || exit 1

  test_expect_success "$format: refs are those of ls-remote, page by page" '
    same "$(pages "refs?limit=1" "(r[\"id\"] + chr(9) + r[\"ref\"] for r in j[\"refs\"])")" "$(git ls-remote --refs "$url/$name.git")" &&
    same "$(get "refs?prefix=refs/tags/" | each "[j[\"head\"], j[\"refs\"][0][\"peeled\"]]" | xargs)" "refs/heads/main $(git -C "$w" rev-parse "v1^{}")"'

  test_expect_success "$format: named references have their commit and tag, and commits their references" '
    same "$(pages "refs?limit=1&details=true&names=refs/tags/v1:refs/heads/none:refs/heads/main" \
      "((r[\"commit\"][\"id\"] + chr(9) + str(r[\"tag\"] and r[\"tag\"][\"message\"])) for r in j[\"refs\"])" | xargs)" \
      "$(git -C "$w" rev-parse main) None $(git -C "$w" rev-parse "v1^{}") one" &&
    same "$(get "refs?prefix=refs/tags/&names=refs/heads/main" | each "j[\"refs\"]")" "" &&
    same "$(get "commits?rev=v1&refs=true" | each "(c[\"subject\"] + r[\"ref\"] for c in j[\"commits\"] for r in c[\"refs\"])" | xargs)" \
      "secondrefs/heads/side secondrefs/tags/v1"'

  test_expect_success "$format: a folder has its entries with their last commits" '
    same "$(pages "tree?limit=2" "(e[\"type\"] for e in j[\"entries\"])" | xargs)" "folder file link file" &&
    same "$(get "tree?path=src/&last_commits=true" | each "(j[\"commits\"][e[\"last_commit\"]][\"subject\"] + str(e[\"size\"]) for e in j[\"entries\"])" | xargs)" \
      "firstNone second$(wc -c <"$w/src/numbers")"'

  test_expect_success "$format: a path that is not UTF-8 survives a round trip" '
    path=$(get tree | each "[j[\"entries\"][1][\"path_escaped\"]]") &&
    get "file?path=$path" | cmp - "$w/$latin" && same "$(get "file?path=$path&rev=v1")" old &&
    same "$(get "commits?path=$path" | each "(c[\"subject\"] for c in j[\"commits\"])" | xargs)" "größer first" &&
    same "$(get "blame?path=$path" | each "[len(j[\"runs\"])]")" 2 &&
    get "archive?format=tar&path=$path" | tar --extract --to-stdout | cmp - "$w/$latin"'

  test_expect_success "$format: a file is never served as HTML" '
    get "file?path=moved.html" --dump-header "$work/head" | cmp - "$w/moved.html" &&
    grep -i "^Content-Type: application/octet-stream" "$work/head" && grep -i "^X-Content-Type-Options: nosniff" "$work/head" &&
    grep -i "^Content-Security-Policy: sandbox" "$work/head" &&
    get "file?path=src/deep/noise" | cmp - "$w/src/deep/noise" && same "$(get "file?path=src/deep/noise&bytes=7" | wc -c)" 7 &&
    get "file?path=src/deep/noise" --head | grep -i "^Quorate-Size: 3000000" && get archive --head &&
    same "$(status_of "file?path=empty&rev=v1")" 200 && test ! -s "$work/body"'

  test_expect_success "$format: a diff has the hunks of git diff" '
    same "$(pages "diff?rev=side&limit=1" "(f[\"change\"] for f in j[\"files\"])" | xargs)" "renamed modified" &&
    same "$(get "diff?rev=side&path=src" | each "[j[\"files\"][0][\"patch\"]]")" "$(git -C "$w" diff v1~1 v1 src | tail -n +5)" &&
    same "$(get "diff?rev=main~2" | each "[j[\"base\"], j[\"file_count\"], sum(f[\"binary\"] for f in j[\"files\"])]" | xargs)" "None 6 1" &&
    same "$(pages "diff?base=main~2&limit=1" "j[\"files\"]" | wc -l)" 4'

  test_expect_success "$format: blame is that of git blame, page by page" '
    same "$(pages "blame?path=src/numbers&limit=7" "(r[\"commit\"] + \" \" + str(r[\"first_line\"] + i) + \") \" + l for r in j[\"runs\"] for i, l in enumerate(r[\"lines\"]))")" \
      "$(git -C "$w" blame -s -l --root src/numbers | tr -s " ")"'

  test_expect_success "$format: an archive has the files" '
    mkdir "$w.out" && get archive | tar --extract --gzip --directory "$w.out" --strip-components 1 &&
    diff --recursive --exclude .git "$w" "$w.out" && get "archive?format=zip" >"$work/zip" && python3 -m zipfile --test "$work/zip"'

  test_expect_success "$format: a cursor pins its commit" '
    next=$(get "commits?limit=1" | each "[j[\"next\"]]") && test_commit "$w" later && git -C "$w" push --quiet "$url/$name.git" main &&
    same "$(get "commits?cursor=$next" | each "(c[\"id\"] for c in j[\"commits\"])")" "$(git -C "$w" rev-list v1)" &&
    same "$(pages "commits?limit=1&base=v1" "(c[\"id\"] for c in j[\"commits\"])")" "$(git -C "$w" rev-list v1..main)"'
done

test_expect_success 'a file of very many lines has its diff' '
  seq 300000 >"$w/long" && git -C "$w" add long && git -C "$w" commit --quiet --message long &&
  sed -i "s/^77777$/x/" "$w/long" && git -C "$w" commit --quiet --all --message longer && git -C "$w" push --quiet "$url/$name.git" main &&
  same "$(get diff | each "[j[\"files\"][0][\"patch\"]]")" "$(git -C "$w" diff main~1 main | tail -n +5)" &&
  same "$(get "diff?rev=main~1" | each "[j[\"files\"][0][key] for key in (\"added\", \"patch\")]" | xargs)" "300000 None"'

test_expect_success 'a plus is a space if only that names something' '
  for file in "read me" "a b" a+b; do echo "$file" >"$w/$file" || return; done && git -C "$w" add . && git -C "$w" commit --quiet --message "two words" &&
  git -C "$w" rm --quiet "read me" && git -C "$w" commit --quiet --message gone && git -C "$w" push --quiet "$url/$name.git" main &&
  same "$(get "file?path=a+b"),$(get "file?path=read+me&rev=main%5E%7B/two+words%7D")" "a+b,read me" &&
  same "$(status_of "file?path=read%2Bme&rev=main~1")" 404 &&
  same "$(pages "commits?limit=1&path=read+me" "(c[\"subject\"] for c in j[\"commits\"])" | xargs)" "gone two words" &&
  same "$(get "diff?path=read+me" | each "(f[\"change\"] for f in j[\"files\"])")" deleted'

test_expect_success 'a search has back-references, and the limits of a rule' '
  same "$(get tree --get --data-urlencode "rev=main^{/t(wo) \\1}" | each "[j[\"commit\"]]")" "$(git -C "$w" rev-parse main~1)" &&
  same "$(status_of tree --get --data-urlencode "rev=main^{/((a{1,100}){1,100}){1,100}}")" 429'

test_expect_success 'no cached page shows a purged file' '
  git -C "$w" checkout --quiet -b leak && test_commit "$w" password && git -C "$w" checkout --quiet main &&
  git -C "$w" push --quiet "$url/$name.git" leak && at="cursor=$(git -C "$w" rev-parse leak).0" &&
  get "blame?path=password&$at" && git -C "$w" push --quiet "$url/$name.git" :leak &&
  "$QUORATE" repo purge "$name" "$(git -C "$w" rev-parse leak:password)" --server "$url" &&
  same "$(status_of "blame?path=password&$at")" 404'

# member ROUTE NAME...: these members of the answer, with a comma between them
member() { get "$1" | each "[','.join(str(j.get(key)).strip() for key in '${*:2}'.split())]"; }
publish() { git -C "$w" add --ignore-removal . && git -C "$w" commit --quiet --message "$1" && git -C "$w" push --quiet "$url/$name.git" HEAD; }
# Half of the letter 上 is a newline to Git.
write_texts() {
  mkdir -p "$w/texts" && echo 'windows-1252 encoding=windows-1252' >"$w/.gitattributes" &&
    printf 'a\r\n%s\r\nz' "$1" | iconv --from-code UTF-8 --to-code WINDOWS-1252 >"$w/texts/windows-1252" &&
    for code in utf-16le utf-16be utf-8-bom; do
      printf '\357\273\277a\r\n上%s\r\nz' "$1" | iconv --from-code UTF-8 --to-code "${code%-bom}" >"$w/texts/$code" || return
    done
}

test_expect_success 'text, diff, blame and search decode alike' '
  write_texts ö && publish before && write_texts ä€ && publish after &&
  for code in windows-1252 utf-16le utf-16be utf-8-bom; do
    same "$(member "text?path=texts/$code" encoding text cut | sed "s/上//" | tr "\r\n" RN)" "$code,aRNä€RNz,FalseN" &&
    get "diff?path=texts/$code&utf16=true" | grep "ö.*ä€" &&
    same "$(get "blame?path=texts/$code" | each "(j[\"commits\"][r[\"commit\"]][\"subject\"] + \":\" + l.strip() for r in j[\"runs\"] for l in r[\"lines\"])" | sed "s/上//" | xargs)" \
      "before:a after:ä€ before:z" || return
  done &&
  same "$(pages "search?q=%C3%84&path=texts&limit=3" "(f[\"lines\"][0][\"number\"] for f in j[\"files\"])" | xargs)" "2 2 2 2" &&
  same "$(get diff | each "(f[\"binary\"] or f[\"windows_1252_lines\"] for f in j[\"files\"])" | xargs)" "True True [] [2, 3]" &&
  same "$(member "text?path=src/numbers&bytes=2" text cut) $(member "text?path=src/deep/noise" text size)" "1,True None,3000000"'

test_expect_success 'a folder has its README, and Markdown beyond a limit stays text' '
  same "$(member markdown path html text)" None,None,None &&
  echo "![a](b.png)<script>c</script>" >"$w/src/about.md" && ln -s src/about.md "$w/ReadMe.md" && echo "<b>" >"$w/texts/README" &&
  { printf "<div><p>" && printf "<b a=%d>" {1..3000} && printf "<p>x%.0s" {1..20000}; } >"$w/greedy.md" &&
  printf ">%.0s" {1..200} >"$w/deep.md" && cp "$w/long" "$w/long.md" && publish documents &&
  same "$(member markdown path html text)" "src/about.md,<p><img alt=\"a\" data-path=\"src/b.png\">&lt;script&gt;c&lt;/script&gt;</p>,None" &&
  same "$(member "markdown?path=texts" html text problem)" "None,<b>,None" &&
  member "markdown?path=deep.md" html problem text | grep "^None,.*too deeply.,>>>" &&
  member "markdown?path=greedy.md" html problem | grep --extended-regexp "^None,.*(out of memory|seconds to render)" &&
  member "markdown?path=long.md" html cut problem | grep "^None,True,.*larger than 1 MiB"'

test_expect_success 'links, submodules and LFS pointers say what they stand for' '
  git config --file "$w/.gitmodules" submodule.a.b.path src/lib && git config --file "$w/.gitmodules" submodule.a.b.url ../lib.git &&
  mkdir "$w/src/lib" && git -C "$w" update-index --add --cacheinfo "160000,$(git -C "$w" rev-parse main),src/lib" &&
  oid=$(echo large | sha256sum | cut -c1-64) &&
  echo large | curl --silent --fail --request PUT --data-binary @- "$url/$name.git/info/lfs/objects/$oid" &&
  printf "version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize 6\n" "$oid" >"$w/src/pointer" && publish kinds &&
  same "$(member "text?path=link" type target_path target_type) $(member "text?path=src/lib" url)" "link,src/numbers,file ../lib.git" &&
  same "$(get "tree?path=src&details=true" | each "(e[\"lfs\"][\"oid\"] for e in j[\"entries\"] if \"lfs\" in e)")" "$oid"'

test_expect_success 'a history follows renames, page by page' '
  git -C "$w" mv src/numbers counted && echo more >>"$w/counted" && publish moved &&
  same "$(pages "commits?path=counted&follow=true&limit=1" "(c[\"id\"] + \" \" + c[\"path\"] for c in j[\"commits\"])" | xargs)" \
    "$(git -C "$w" log --follow --format=%H --name-only counted | xargs)" &&
  same "$(get "commits?follow=true" | each "(c[\"id\"] for c in j[\"commits\"])")" "$(git -C "$w" rev-list main)"'

test_expect_success 'a branch is found by a part of its name, and compared from the merge base' '
  git -C "$w" checkout --quiet -b my-Idea main~1 && touch "$w/one" "$w/two" && publish idea && git -C "$w" checkout --quiet main &&
  same "$(pages "refs?prefix=refs/heads/&filter=iDE&limit=1" "(r[\"ref\"] for r in j[\"refs\"])" | xargs)" "refs/heads/my-Idea refs/heads/side" &&
  same "$(member "refs?prefix=refs/heads/&filter=heads" refs next)" "[],None" &&
  same "$(pages "diff?base=main&rev=my-Idea&merge_base=true&patches=false&limit=1" "(f.get(\"patch\", f[\"new\"][\"path\"]) for f in j[\"files\"])" | xargs)" "one two"'

test_expect_success 'an answer has the present name and the default branch' '
  "$QUORATE" repo rename team/sha1/tree team/renamed --server "$url" &&
  same "$(name=team/sha1/tree member tree repository head)" team/renamed,refs/heads/main'

test_expect_success 'mistakes are named' '
  for route in "tree?rev=none" "tree?rev=main:src" "tree?path=none" "archive?path=none" "diff?base=--all"; do
    same "$route $(status_of "$route")" "$route 404" || return
  done &&
  for route in "tree?path=../x" "tree?path=%zz" "tree?path=link" "file?path=src" "blame?path=src/deep/noise" "archive?format=rar" "commits?cursor=x" "refs?limit=0" \
    search "search?q=%FF" "search?q=a%0Ab" "search?q=a&in=x" "diff?merge_base=true" "commits?follow=yes"; do
    same "$route $(status_of "$route")" "$route 400" && grep invalid_argument "$work/body" || return
  done &&
  same "$(status_of tree --request POST)" 405 &&
  curl --silent --fail "$url/api/v1/repositories/$name" | grep "\"name\":\"$name\""'

test_expect_success 'what only a hidden reference reaches cannot be guessed' '
  test_commit "$w" secret && git -C "$w" push --quiet "$url/$name.git" main:refs/private/x && id=$(git -C "$w" rev-parse main) &&
  config() { curl --silent --fail --request PUT --json "{\"values\":[\"$2\"]}" "${@:3}" "$url/api/v1/repositories/$name/config/$1"; } &&
  config transfer.hideRefs refs/private &&
  ann=(--oauth2-bearer "$("$QUORATE" user create ann --admin --server "$url" | sed -n "s/^token: //p")") &&
  bob=(--oauth2-bearer "$(QUORATE_TOKEN=${ann[1]} "$QUORATE" user create bob --server "$url" | sed -n "s/^token: //p")") &&
  curl --silent --fail --request PUT --json "{\"subject\":\"bob\",\"level\":\"read\",\"scope\":\"team/\"}" "${ann[@]}" "$url/api/v1/grants" &&
  same "$(status_of tree)" 401 && get refs "${ann[@]}" | grep refs/private/x && get refs "${bob[@]}" >"$work/refs" && test_must_fail grep private "$work/refs" &&
  for rev in refs/private/x "${id:0:10}" "x-g${id:0:10}" "${id:0:10}~1" "${id:0:10}%5E%7B/later%7D"; do
    same "$(status_of "tree?rev=$rev" "${bob[@]}") $(status_of "tree?rev=$rev" "${ann[@]}")" "404 200" || return
  done &&
  same "$(status_of "tree?rev=$(git -C "$w" rev-parse --short main~1)" "${bob[@]}") $(status_of "tree?rev=$id" "${bob[@]}")" "200 200" &&
  for route in "text?" "markdown?" "search?q=a&"; do
    same "$(status_of "${route}rev=refs/private/x" "${bob[@]}") $(status_of "${route}rev=refs/private/x" "${ann[@]}")" "404 200" || return
  done &&
  config uploadpack.allowAnySHA1InWant false "${ann[@]}" &&
  same "$(status_of "tree?rev=$id" "${bob[@]}") $(status_of "tree?cursor=$id.0" "${bob[@]}")" "404 404"'

test_done
