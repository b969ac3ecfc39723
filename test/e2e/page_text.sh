#!/usr/bin/env bash
# Code is readable as its team wrote it: encodings, whitespace and ignored revisions, in the API and in Chromium.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server --create-on-push true || exit 1

get() { curl --silent --show-error --fail "${@:2}" "$url/api/v1/repositories/team/tool.git/$1"; }
# value ROUTE EXPRESSION: prints a Python expression of the answer `j`
value() { get "$1" | PYTHONUTF8=1 python3 -c 'import json, sys; j = json.load(sys.stdin); print(eval(sys.argv[1]))' "$2"; }
raw_type() { curl --silent --fail --output raw --write-out '%{content_type}' "$url/team/tool/raw/main/$1" && cmp raw "w/$1"; }
# save PATH ENCODING: writes the standard input in that encoding.
save() { iconv --from-code UTF-8 --to-code "$2" >"w/$1"; }
publish() { git -C w add . && git -C w commit --quiet --message "$1" && git -C w push --quiet "$url/team/tool.git" main; }
blamed() { value "blame?$1" '",".join(j["commits"][run["commit"]]["subject"] for run in j["runs"])'; }
shows_everywhere() {
  value "text?path=$1" 'j["text"]' | grep --fixed-strings "$2" && value "blame?path=$1" 'j["runs"][0]["lines"][0]' | grep --fixed-strings "$2" &&
    value "diff?path=$1" 'j["files"][0]["patch"]' | grep --fixed-strings "+$2" &&
    get search --get --data-urlencode "q=$2" | grep --fixed-strings "\"$1\""
}

test_expect_success 'a declared encoding counts in text, diff, blame, search and the type of a download' '
  git init --quiet w && printf "%s\n" "japanese.c encoding=Shift_JIS" "chinese.c encoding=GBK" "*.rc working-tree-encoding=UTF-16LE" >w/.gitattributes &&
  printf "%s\n" "顧客の表\\n" | save japanese.c CP932 && echo 客户列表 | save chinese.c GBK && echo Größe | save menu.rc UTF-16LE &&
  publish "Add translations" &&
  shows_everywhere japanese.c "顧客の表\\n" && shows_everywhere chinese.c 客户列表 && shows_everywhere menu.rc Größe &&
  same "$(raw_type japanese.c)" "text/plain; charset=shift_jis"'

test_expect_success 'an encoding with another spelling of LF adds no line to a diff or a blame' '
  echo "mail.txt encoding=UTF-7" >>w/.gitattributes && printf "one+AAo-@two\377\n" >w/mail.txt && publish "Add a mail" &&
  shows_everywhere mail.txt "one @two"'

test_expect_success 'a guess is called a guess, and the setting of the repository replaces it' '
  echo "Список клиентов и их заказов" | save russian.c CP1251 && echo Привет >w/README.md &&
  { seq 5000 && echo Größe; } | save late.txt CP1252 && publish "Add Russian" &&
  shows_everywhere russian.c "Список клиентов" && same "$(value "text?path=russian.c" "j[\"encoding_guessed\"]")" True &&
  same "$(value "blame?path=russian.c" "j[\"encoding\"], j[\"encoding_guessed\"]" | xargs)" "(windows-1251, True)" &&
  same "$(raw_type russian.c),$(raw_type late.txt)" text/plain,text/plain &&
  test_must_fail "$QUORATE" repo config set team/tool gui.encoding Russian --server "$url" &&
  "$QUORATE" repo config set team/tool gui.encoding KOI8-R --server "$url" &&
  shows_everywhere russian.c яОХЯНЙ && shows_everywhere README.md Привет &&
  same "$(raw_type russian.c),$(raw_type README.md)" "text/plain; charset=koi8-r,text/plain; charset=utf-8" &&
  same "$(value "text?path=chinese.c" "j[\"encoding\"]")" gbk && "$QUORATE" repo config unset team/tool gui.encoding --server "$url"'

test_expect_success 'a declaration also counts for earlier commits' '
  echo "russian.c encoding=KOI8-R" >>w/.gitattributes && publish "Declare Russian" &&
  value "text?path=russian.c&rev=main~" "j[\"text\"]" | grep яОХЯНЙ &&
  sed --in-place /russian/d w/.gitattributes && publish "Withdraw the declaration"'

test_expect_success 'a long file in UTF-16 has a diff, and a limit is not called binary' '
  seq 6000 | save long.sql UTF-16 && publish "Add a script" &&
  { echo ä && seq 2 5999 && echo ö; } | save long.sql UTF-16 && publish "Change both ends" &&
  same "$(value "diff?utf16=true" "j[\"files\"][0][\"patch\"]" | grep "^+" | tr --delete "\357\273\277" | xargs)" "+ä +ö" &&
  prints_nothing find "$work" -name "input-*" &&
  seq 400000 | save huge.sql UTF-16 && head --bytes 51M /dev/zero | tr "\0" x >w/huge.txt && publish "Add large files" &&
  same "$(value "diff?utf16=true" "[(f[\"binary\"], f[\"too_large\"]) for f in j[\"files\"]]")" "[(False, True), (False, True)]" &&
  rm w/huge.* && publish "Remove large files"'

test_expect_success 'a diff can ignore whitespace' '
  seq --format "rate_%g = 0" 300 >w/vat.py && seq --format "int field%g;" 60 | sed "s/$/\r/" >w/form.cs && publish "Add rates" &&
  git -C w mv vat.py tax.py && sed --in-place "200s/0$/19/" w/tax.py && publish "Raise a rate" && git -C w tag raised &&
  sed --in-place "s/^/ /" w/tax.py && sed --in-place "s/\r//; 30s/int/long/" w/form.cs && publish Reformat &&
  same "$(value diff "[f[\"added\"] for f in j[\"files\"]]")" "[60, 300]" &&
  same "$(value "diff?ignore_whitespace=true" "\"\".join(f[\"patch\"] for f in j[\"files\"])")" "$(git -C w diff -w main~ main | tail -n +5)"'

test_expect_success 'blame passes over the commits of .git-blame-ignore-revs' '
  same "$(blamed path=tax.py) $(value "blame?path=tax.py" "j[\"ignored_revs\"]")" "Reformat None" &&
  { git -C w rev-parse main && echo oops; } >w/.git-blame-ignore-revs && publish "List the reformatting" &&
  same "$(blamed path=tax.py)" "Add rates,Raise a rate,Add rates" && same "$(blamed "path=tax.py&ignore_revs=false")" Reformat &&
  same "$(value "blame?path=tax.py" "j[\"ignored_revs\"][\"bad_lines\"]")" "[2]"'

test_expect_success 'the web UI shows all this' '
  mkdir w/examples && touch w/examples/a && echo "/examples export-ignore" >>w/.gitattributes && publish "Add examples" &&
  in_browser page_text.py "$url"'

test_done
