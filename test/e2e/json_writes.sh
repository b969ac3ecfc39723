#!/usr/bin/env bash
# Commits, merges and moves of references through the JSON API, checked with stock Git.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '[webhooks]\nallow = "127.0.0.1"\n' >"$work/config"
start_server --config "$work/config" || exit 1
quorate() { "$QUORATE" "$@" --server "$url"; }
name='' as=()

# post ROUTE JSON [CURL OPTIONS]: prints the status.
post() { curl --silent --output "$work/body" --write-out '%{http_code}' --json @- "${as[@]}" "${@:3}" "$url/api/v1/repositories/$name.git/$1" <<<"$2"; }
# gives STATUS ROUTE JSON [CURL OPTIONS]
gives() { same "$(post "${@:2}")" "$1" || { cat "$work/body" >&2 && return 1; }; }
# answer MEMBER...: of the last answer.
answer() { python3 -c 'import functools, json, sys
print(functools.reduce(lambda j, key: j[int(key) if key.isdigit() else key], sys.argv[1:], json.load(sys.stdin)))' "$@" <"$work/body"; }
# object KEY VALUE...: values that are null or begin with a bracket are not quoted.
object() {
  local members=()
  while (($#)); do
    case $2 in
      null | true | '['* | '{'*) members+=("\"$1\":$2") ;;
      *) members+=("\"$1\":\"$2\"") ;;
    esac
    shift 2
  done
  (IFS=, && echo "{${members[*]}}")
}
# commit BRANCH FILES [KEY VALUE]...
commit() { object branch "$1" files "[$2]" message work "${@:3}"; }
file() { object path "$1" content "${2:-$1}" "${@:3}"; }
move() { object ref "$1" old "$2" new "$3"; }
moves() { (IFS=, && object refs "[$*]"); }
# g ARGUMENTS: Git in a fresh copy.
g() { git -C "$w" fetch --quiet --prune "$url/$name.git" '+refs/*:refs/*' && git -C "$w" "$@"; }
said() { grep -- "$1" "$work/body"; }
id_of() { printf 'Quorate-Transaction: %032x' "$1"; }

for format in sha256 sha1; do
  name=team/$format w=$work/$format.git
  quorate repo create "$name" --object-format "$format" >/dev/null && git init --quiet --bare --object-format="$format" "$w" || exit 1

  test_expect_success "$format: a first commit has the id that Git gives it" '
    gives 200 commits "$(commit main "$(file src/a one),$(file b)" author "$(object name Ann email a@example.org timezone -0130 | sed "s/}/,\"time_unix\":1700000000}/")")" &&
    first=$(answer commit) && same "$(answer old) $(answer ref)" "None refs/heads/main" &&
    same "$(g show main:src/a) $(g log -1 --format="%an %ad" --date=raw main)" "one Ann 1700000000 -0130" &&
    same "$(GIT_AUTHOR_NAME=Ann GIT_AUTHOR_EMAIL=a@example.org GIT_AUTHOR_DATE="1700000000 -0130" GIT_COMMITTER_NAME=Ann GIT_COMMITTER_EMAIL=a@example.org \
      GIT_COMMITTER_DATE=$(g log -1 --format=%cd --date=raw main) git -C "$w" commit-tree -m work "main^{tree}")" "$first"'

  test_expect_success "$format: all actions work, and bytes that are not UTF-8 survive" '
    gives 200 commits "$(commit main "$(object path_escaped caf%E9 content_base64 AP/+),$(object action move from src/a path c),$(object action chmod path c executable true),
      $(file b new action update),$(file d d action create),$(file e/f),$(object action delete path e)" old "$first")" &&
    same "$(g ls-tree -r --format="%(objectmode) %(path)" main | tr -d "\n")" "100644 b100755 c100644 \"caf\\351\"100644 d" &&
    same "$(g show "main:$(printf "caf\351")" | od -An -tx1)" " 00 ff fe" && same "$(g rev-parse main~)" "$first" && g fsck --strict'

  test_expect_success "$format: a merge is that of Git" '
    gives 200 commits "$(commit side "$(file src/a two)" start main~1)" && merge=$(object branch main source side) &&
    expected=$(g merge-tree --write-tree main side) && parents=$(g rev-parse main side) &&
    gives 200 merges "$merge" && same "$(g rev-parse "main^{tree}")" "$expected" && same "$(g rev-parse "main^@")" "$parents" &&
    gives 200 merges "$merge" && same "$(answer lsn) $(answer commit)" "0 $(g rev-parse main)"'
done

test_expect_success 'a merge names its conflicts, and may be a fast-forward' '
  gives 200 commits "$(commit side "$(file b other)")" && gives 409 merges "$merge" && same "$(answer error conflicts 0 path)" b &&
  gives 409 merges "$(object branch main source side fast_forward only)" &&
  gives 200 commits "$(commit ahead "$(file z)" start main)" && ahead=$(answer commit) &&
  gives 200 merges "$(object branch main source ahead fast_forward allow)" && same "$(remote_ref "$name" main)" "$ahead" &&
  gives 400 commits "$(commit main "$(file late)" author "$(object name Ann email a@example.org | sed "s/}/,\"time_unix\":9223372036854775807}/")")" &&
  gives 200 commits "$(commit orphan "$(file z)" old null)" && gives 400 merges "$(object branch main source orphan)" &&
  gives 404 merges "$(object branch none source main)" && gives 404 merges "$(object branch main source none)"'

test_expect_success 'old values are compared' '
  gives 409 commits "$(commit main "$(file x)" old "$first")" && same "$(answer error found)" "$ahead" &&
  gives 409 commits "$(commit main "$(file x)" old null)" && gives 409 merges "$(object branch main source side old "$first")" &&
  gives 409 commits "$(commit main "$(file z y old_blob null)")" && blob=$(answer error found) && same "$blob $(answer error path)" "$(g rev-parse main:z) z" &&
  gives 200 commits "$(commit main "$(file z y old_blob "$blob")")" && gives 409 commits "$(commit main "$(file z x old_blob "$blob")")" &&
  same "$(g show main:z)" y'

test_expect_success 'references move all or none' '
  gives 200 refs "$(moves "$(move refs/tags/v1 null "$first")" "$(move refs/heads/ahead "$ahead" null)")" &&
  same "$(remote_ref "$name" v1),$(remote_ref "$name" ahead)" "$first," &&
  gives 409 refs "$(moves "$(move refs/tags/v2 null "$first")" "$(move refs/tags/v1 "$ahead" "$first")")" && said "refs/tags/v1: " &&
  gives 409 refs "$(moves "$(move refs/tags/v1/x null "$first")")" && gives 404 refs "$(moves "$(move refs/tags/v2 null "${first//?/1}")")" &&
  gives 400 refs "$(moves "$(move refs/heads/blob null "$blob")")" && gives 400 refs "$(moves "$(move v2 null "$first")")" &&
  gives 400 refs "$(moves "$(move refs/tags/v2 null "$first")" "$(move refs/tags/v2 null "$first")")" &&
  gives 400 refs "$(moves "$(object ref refs/tags/v2 new "$first")")" && gives 403 refs "$(moves "$(move refs/quorate/x null "$first")")" &&
  prints_nothing remote_ref "$name" v2'

# twice NUMBER ROUTE JSON: with another commit between the two.
twice() {
  gives 200 "$2" "$3" --header "$(id_of "$1")" && cp "$work/body" first_answer && gives 200 commits "$(commit main "$(file "between$1")")" &&
    refs=$(git ls-remote "$url/$name.git") && gives 200 "$2" "$3" --header "$(id_of "$1")" && cmp first_answer "$work/body" &&
    same "$(git ls-remote "$url/$name.git")" "$refs"
}
test_expect_success 'a repeat gets the first answer' '
  twice 1 commits "$(commit main "$(file once)")" && twice 2 commits "$(commit main "$(file new x action create)" old "$(g rev-parse main)")" &&
  twice 3 commits "$(commit topic "$(file t)" start main old null)" && twice 4 merges "$(object branch main source topic)" &&
  twice 5 refs "$(moves "$(move refs/tags/v3 null "$first")")" &&
  gives 409 commits "$(commit side "$(file x)")" --header "$(id_of 1)" && said "did something else" &&
  gives 409 refs "$(moves "$(move refs/tags/v4 null "$first")")" --header "$(id_of 5)" &&
  gives 400 commits "$(commit main "$(file x)")" --header "Quorate-Transaction: x" &&
  curl --silent "$url/api/v1/repositories/$name/transactions/$(printf %032x 1)" | grep committed'

test_expect_success 'mistakes are named' '
  for files in "" "$(file ../x)" "$(file .git/config)" "$(file .GIT/config)" "$(object path x)" "$(file x x action delete)" "$(file x x action copy)" \
    "$(object path x content_base64 %)" "$(file x x old_blob 12)" "$(file x x colour red)" "$(object path_escaped a%00 content x)" \
    "$(object path .gitmodules content_base64 "$(printf "[submodule \"../x\"]\npath = x\n" | base64)")"; do
    gives 400 commits "$(commit main "$files")" || return
  done &&
  gives 400 commits "$(commit a..b "$(file x)")" && gives 400 commits "$(commit refs/tags/v1 "$(file x)")" && gives 400 commits "[" &&
  gives 404 commits "$(commit mian "$(file x)")" && said "name its start" && gives 404 commits "$(commit main "$(file none x action update)")" &&
  gives 409 commits "$(commit main "$(file b x action create)")" && gives 409 commits "$(commit main "$(file b/c)")" &&
  gives 409 commits "$(commit main/x "$(file x)" start main)" && name=none gives 404 commits "$(commit main "$(file x)")"'

test_expect_success 'a file replaces a folder only on request' '
  gives 200 commits "$(commit main "$(file docs/a),$(file docs/b),$(file page)")" &&
  for files in "$(file docs)" "$(file docs x action create)" "$(object action move from page path docs)"; do
    gives 409 commits "$(commit main "$files")" && said "is a folder" || return
  done &&
  gives 200 commits "$(commit main "$(object action delete path docs),$(file docs x action create)")" && same "$(g show main:docs)" x'

test_expect_success 'Base64 is stored exactly, or refused' '
  seq 200 >numbers && gives 200 commits "$(commit main "$(object path numbers content_base64 "$(base64 numbers | sed -z "s/\n/\\\\r\\\\n/g")")")" &&
  g show main:numbers | cmp - numbers &&
  for text in YW55= YQ==Yg== YWJjZ; do
    gives 400 commits "$(commit main "$(object path numbers content_base64 "$text")")" || return
  done'

test_expect_success 'large commits work up to the limit of a body' '
  head -c 5000000 /dev/urandom >large && gives 200 commits "$(commit main "$(object path large content_base64 "$(base64 -w0 large)")")" &&
  g show main:large | cmp - large && gives 200 commits "$(commit main "$(seq -f "{\"path\":\"many/%g\",\"content\":\"\"}" -s , 1000)")" &&
  same "$(g ls-tree main:many | wc -l)" 1000 && gives 200 commits "$(commit main "$(file many/1)")" &&
  head -c 17000000 /dev/zero | tr "\\0" " " >huge &&
  same "$(curl --silent --output /dev/null --write-out "%{http_code}" --json @huge "$url/api/v1/repositories/$name.git/commits")" 413'

test_expect_success 'rules judge writes' '
  quorate repo config set "$name" pushRule.forbiddenFile "[.]pem$" && gives 403 commits "$(commit main "$(file key.pem)")" && said key.pem &&
  quorate repo protect "$name" side --push nobody && gives 403 commits "$(commit side "$(file x)")" &&
  quorate repo protect "$name" main && gives 403 refs "$(moves "$(move refs/heads/main "$(g rev-parse main)" "$first")")" &&
  gives 200 commits "$(commit main "$(file fine)")"'

has_event() { grep --quiet "$1" events; }
test_expect_success 'a webhook learns of a commit' '
  port=$(free_port) && touch events && { python3 -c "import http.server, sys
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers[\"Content-Length\"])).decode(), flush=True)
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer((\"127.0.0.1\", $port), Receiver).serve_forever()" >events 2>/dev/null & } && pid[receiver]=$! && disown &&
  quorate webhook add ci "http://127.0.0.1:$port/" --scope "$name" && gives 200 commits "$(commit main "$(file told)")" &&
  eventually has_event "$(answer commit)" && grep told events'

cat >"$work/check" <<'SCRIPT'
#!/bin/sh
read -r old new _
echo "saw $old $new"
! git cat-file -e "$new:forbidden" 2>/dev/null
SCRIPT
test_expect_success 'a script judges the commit that lands' '
  "$QUORATE" hook set pre-receive "$work/check" --scope "$name" --server "unix:$data/admin.sock" &&
  gives 403 commits "$(commit main "$(file forbidden)")" && said "pre-receive hook declined" &&
  gives 200 commits "$(commit main "$(file allowed)")" && same "$(answer messages)" "saw $(answer old) $(answer commit)"'

# The move waits before its entry is appended. Commits that arrive meanwhile build on each other, and all lose against it.
test_on_one_node 'commits that lose a race are built again' '
  raced=team/raced && quorate repo create $raced && name=$raced gives 200 commits "$(commit main "$(file first)")" && base=$(answer commit) &&
  name=$raced gives 200 commits "$(commit rival "$(file rival)" start main)" && rival=$(answer commit) &&
  stop_server && printf "[unsafe]\nfault_points = \"txn.before_append=delay:1500@1\"\n" >faults && start_server --config faults && racers=() &&
  { name=$raced post refs "$(moves "$(move refs/heads/main "$base" "$rival")")" >moved & } && racers+=($!) && sleep 0.5 &&
  for i in 1 2 3 4; do { name=$raced post commits "$(commit main "$(file "racer$i")")" >"status$i" & } && racers+=($!) || return 1; done && wait_for_all "${racers[@]}" &&
  same "$(cat status[1-4])" 200200200200 && git clone --quiet "$url/$raced.git" raced && git -C raced fsck &&
  same "$(git -C raced ls-files "racer*" | wc -l) $(test -e raced/rival && echo 200 || echo 409)" "4 $(<moved)"'

token_of() { quorate user create "$@" | sed -n 's/^token: //p'; }
test_expect_success 'grants and hidden references apply' '
  gives 200 commits "$(commit secret/x "$(file secret)" start main)" && secret=$(answer commit) &&
  quorate repo config set "$name" uploadpack.hideRefs refs/heads/secret && quorate repo create team/tool &&
  QUORATE_TOKEN=$(token_of ann --admin) && export QUORATE_TOKEN && bob=$(token_of bob) &&
  gives 401 commits "$(commit main "$(file x)")" && as=(--oauth2-bearer "$bob") && gives 404 commits "$(commit main "$(file x)")" &&
  quorate grant set bob read team/ && gives 403 commits "$(commit main "$(file x)")" && same "$(answer error code)" forbidden &&
  quorate grant set bob write team/ && gives 200 commits "$(commit main "$(file x)")" && quorate repo log "$name" | grep bob &&
  gives 403 commits "$(commit secret/x "$(file x)")" && gives 403 commits "$(commit secret/none "$(file x)" start main)" &&
  gives 404 merges "$(object branch main source secret/x)" && gives 404 commits "$(commit copy "$(file x)" start "${secret:0:10}")"'

test_expect_success 'the command of the manual makes a commit' '
  TOKEN=$bob && eval "$(grep "^curl .*/commits$" "$source_dir/docs/using/api.md" | sed "s#https://git.example.org#$url#")" &&
  git clone --quiet "${url/:\/\//://bob:$bob@}/team/tool.git" tool && same "$(cat tool/notes/today.md) $(git -C tool log --format="%an %s")" "Hello bob Add a note"'

test_done
