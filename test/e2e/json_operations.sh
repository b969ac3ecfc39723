#!/usr/bin/env bash
# Cherry-picks, reverts, squashes, conflicts, patches, tags, links and filters of the JSON API.
# usage: json_operations.sh [HISTORIES]     The number of random histories that are compared with Git. QUORATE_SEED is the first.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server || exit 1
quorate() { "$QUORATE" "$@" --server "$url"; }
as=()

formats=(sha256 sha1)
for ((seed = ${QUORATE_SEED:-1}; seed < ${QUORATE_SEED:-1} + ${1:-1}; ++seed)); do
  test_expect_success "seed $seed: each operation gives the result of Git" '
    quorate repo create "random/$seed" --object-format "${formats[seed % 2]}" &&
    python3 "$source_dir/test/e2e/json_operations.py" "$url" "random/$seed" "${formats[seed % 2]}" "$seed"'
done

# gives STATUS ROUTE [CURL OPTIONS]: the answer is in `said`.
gives() { same "$(curl --silent --output said --write-out '%{http_code}' "${as[@]}" "${@:3}" "$url/api/v1/repositories/tool.git/$2")" "$1" || ! cat said; }
# post STATUS ROUTE MEMBERS [CURL OPTIONS]: the members are those of a Python call, as in `branch="main"`. `text(FILE)` reads a file.
post() { python3 -Sc 'import json, sys; text = lambda path: open(path).read(); print(json.dumps(eval(f"dict({sys.argv[1]})")))' "$3" >body && gives "$1" "$2" --json @body "${@:4}"; }
# refuses FIELD ROUTE MEMBERS
refuses() { post 400 "$2" "$3" && names "$1"; }
names() { grep "\"field\":\"$1\"" said || ! cat said; }
# finds STATUS QUERY
finds() { gives "$1" search --get --data regex=true --data-urlencode "q=$2"; }
tip() { remote_ref tool "$1"; }
# on BRANCH START PATH CONTENT: commits and pushes.
on() { git -C w checkout --quiet -B "$1" "$2" && echo "$4" >"w/$3" && git -C w add --all && git -C w commit --quiet --message "$3" && git -C w push --quiet --force "$url/tool.git" "$1"; }

test_expect_success 'a preview changes nothing, and a resolution needs both of its commits' '
  quorate repo create tool && git init --quiet w && test_commit w f base && git -C w tag first && on side first f side && on main first f main &&
  log=$(quorate repo log tool) && gives 200 "merge-preview?base=main&rev=side" && grep "<<<<<<< $(tip main)" said && same "$(quorate repo log tool)" "$log" &&
  gives 400 "merge-preview?rev=side" && names base && gives 404 "merge-preview?base=main&rev=none" &&
  take="branch=\"main\", resolutions=[dict(path=\"f\", action=\"theirs\")]" && pinned="old=\"$(tip main)\", source=\"$(tip side)\"" &&
  refuses old merges "$take, source=\"$(tip side)\"" && refuses source merges "$take, source=\"side\", old=\"$(tip main)\"" &&
  refuses fast_forward merges "$take, $pinned, fast_forward=\"allow\"" && refuses resolutions merges "${take/\"f\"/\"g\"}, $pinned" &&
  refuses resolutions merges "${take/theirs/write}, $pinned" && refuses resolutions merges "${take/[/2*[}, $pinned" &&
  post 409 merges "$take, old=\"$(tip side)\", source=\"$(tip side)\"" && same "$(quorate repo log tool)" "$log"'

test_expect_success 'the content of a resolution obeys the attributes' '
  on text main .gitattributes "f text" &&
  post 200 merges "branch=\"text\", old=\"$(tip text)\", source=\"$(tip side)\", resolutions=[dict(path=\"f\", content=\"a\\r\\n\")]" &&
  gives 200 "file?rev=text&path=f" && echo a | cmp - said'

test_expect_success 'a merge follows the attributes of its own branch' '
  on merged first notes "$(seq 9)" && on one merged notes "$(seq 9 && echo one)" && on two merged notes "$(seq 9 && echo two)" && on top merged notes "$(echo top && seq 9)" &&
  on united one .gitattributes "notes merge=union" && on whole one .gitattributes "notes -merge" &&
  post 200 cherry-picks "branch=\"united\", commit=\"two\"" && post 409 merges "branch=\"whole\", source=\"top\"" &&
  gives 200 "merge-preview?base=whole&rev=top" && grep "\"result\":\"conflicts\"" said'

test_expect_success 'a link keeps a target that a checkout can make' '
  for name in here there; do
    post 200 commits "branch=\"$name\", start=\"merged\", message=\"m\", files=[dict(path=\"l\", link=True, content=\"$name\")]" || return
  done &&
  refuses files commits "branch=\"here\", message=\"m\", files=[dict(path=\"l\", content=\"\")]" &&
  refuses resolutions merges "branch=\"here\", old=\"$(tip here)\", source=\"$(tip there)\", resolutions=[dict(path=\"l\", content=\"a\\0b\")]"'

test_expect_success 'a mail has the lines of the stored file, and a refusal names its cause' '
  on stored first dos "$(printf "a\r\nb\r")" && on changed stored dos "$(printf "a\r\nc\r")" &&
  post 200 commits "branch=\"declared\", start=\"stored\", message=\"m\", files=[dict(path=\".gitattributes\", content=\"dos text\")]" &&
  for signature in --signature=2.0 --no-signature; do
    git -C w format-patch --stdout "$signature" -1 changed | base64 >mail &&
      post 200 patches "branch=\"by$signature\", start=\"declared\", patch_base64=text(\"mail\")" &&
      gives 200 "file?rev=by$signature&path=dos" && printf "a\r\nc\r\n" | cmp - said || return
  done &&
  post 409 patches "branch=\"changed\", patch_base64=text(\"mail\")" && grep "dos: patch does not apply" said &&
  git -C w format-patch --stdout --cover-letter -1 changed >mail && refuses patch patches "branch=\"stored\", patch=text(\"mail\")" && grep "mail 1 has no diff" said'

test_expect_success 'a side that has markers of its own is not taken' '
  on lines first old "$(seq 20)" && for name in left right; do
    git -C w checkout --quiet lines && git -C w rm --quiet old && on "$name" lines "$name" "$(seq 20 && echo "$name")" || return
  done &&
  refuses resolutions merges "branch=\"left\", old=\"$(tip left)\", source=\"$(tip right)\", resolutions=[dict(path=\"left\", action=\"ours\")]" &&
  grep "conflicts of its own" said'

# twice NUMBER ROUTE MEMBERS: with another commit between the two.
twice() {
  local id
  id=$(printf 'Quorate-Transaction: %032x' "$1") && post 200 "$2" "$3" --header "$id" && mv said first_answer && ! grep '"lsn":0' first_answer &&
    post 200 commits "branch=\"main\", message=\"m\", files=[dict(path=\"between\", content=\"$1\")]" && refs=$(git ls-remote "$url/tool.git") &&
    post 200 "$2" "$3" --header "$id" && cmp first_answer said && same "$(git ls-remote "$url/tool.git")" "$refs"
}
test_expect_success 'a repeat gets the first answer' '
  on topic first key.pem key && git -C w diff first topic >diff && git -C w format-patch --stdout -1 topic >mail &&
  twice 1 cherry-picks "branch=\"main\", commit=\"topic\"" && twice 2 reverts "branch=\"main\", commit=\"topic\"" &&
  twice 3 patches "branch=\"p1\", start=\"main\", patch=text(\"diff\"), message=\"m\"" && twice 4 patches "branch=\"p2\", start=\"main\", patch=text(\"mail\")" &&
  twice 5 merges "branch=\"side\", source=\"topic\", squash=True" && twice 6 tags "tag=\"v1\", target=\"main\", message=\"m\""'

test_expect_success 'a change that the branch has already makes no commit' '
  post 200 cherry-picks "branch=\"p1\", commit=\"topic\"" && grep "\"lsn\":0" said &&
  post 200 merges "branch=\"side\", source=\"topic\", squash=True" && grep "\"lsn\":0" said'

test_expect_success 'a tag is replaced only with its old value' '
  post 409 tags "tag=\"v1\", target=\"side\", message=\"m\"" && old=$(sed "s/.*\"found\":\"\([0-9a-f]*\).*/\1/" said) &&
  post 200 tags "tag=\"v1\", target=\"side\", message=\"m\", old=\"$old\"" && same "$(git ls-remote "$url/tool.git" "v1^{}" | cut -f 1)" "$(tip side)"'

test_expect_success 'mistakes name their field' '
  refuses mainline reverts "branch=\"main\", commit=\"topic\", mainline=2" && refuses mainline reverts "branch=\"main\", commit=\"topic\", mainline=0" &&
  post 404 reverts "branch=\"main\", commit=\"none\"" && names commit && post 404 reverts "branch=\"none\", commit=\"topic\"" && names branch &&
  refuses message patches "branch=\"main\", patch=text(\"diff\")" && refuses patch patches "branch=\"main\", patch=\"words\", message=\"m\"" &&
  refuses patch patches "branch=\"main\", patch=text(\"diff\")[:-5], message=\"m\"" && refuses patch patches "branch=\"main\", patch=\"From me\\n\"" &&
  refuses patch patches "branch=\"main\", patch=text(\"mail\") * 1001" &&
  post 409 patches "branch=\"main\", patch=\"--- a/corrupt\\n+++ b/corrupt\\n@@ -1 +1 @@\\n-a\\n+b\\n\", message=\"m\"" &&
  post 409 patches "branch=\"main\", patch=text(\"diff\").replace(\"key.pem\", \"f/below\"), message=\"m\"" &&
  for path in ../x .git/config .GIT/config; do
    post 400 patches "branch=\"main\", patch=text(\"diff\").replace(\"key.pem\", \"$path\"), message=\"m\"" || return
  done &&
  refuses tag tags "tag=\"a..b\", target=\"main\", message=\"m\"" && refuses tag tags "tag=\"refs/heads/b\", target=\"main\", message=\"m\"" &&
  refuses message tags "tag=\"v2\", target=\"main\"" && refuses tagger tags "tag=\"v2\", target=\"main\", message=\"m\", tagger=dict(name=\"<\", email=\"\")" &&
  for members in "content=\"\"" "content=\"x\" * 4096" "content=\"x\", executable=True" "action=\"delete\""; do
    refuses files commits "branch=\"main\", message=\"m\", files=[dict(path=\"l\", link=True, $members)]" || return
  done &&
  post 400 commits "branch=\"main\", message=\"m\", files=[dict(path=\".gitmodules\", link=True, content=\"x\")]" &&
  gives 400 "tree?recursive=true&last_commits=true" && names last_commits && gives 400 "commits?since_unix=yesterday" && names since_unix'

test_expect_success 'a pattern is refused or skips a file, and never hangs' '
  for pattern in "(" "(a)\\1" "\\Aa" "\\pL{1000}"; do
    finds 400 "$pattern" && names q || return
  done &&
  post 200 commits "branch=\"main\", message=\"m\", files=[dict(path=\"long\", content=\"a\" * 4000000), dict(path=\"many\", content=\"a\\n\" * 400000 + \"end\")]" &&
  finds 200 "(a*)*b$" && grep "\"skipped\":0" said && finds 200 "a[ab]{900}c" && grep "\"skipped\":1" said &&
  finds 200 "^end$" && grep "\"number\":400001" said && finds 200 "aa+" && test "$(wc -c <said)" -lt 2000'

# each STATUS: tries every write that adds key.pem to the branch `guarded`.
each() {
  post "$1" cherry-picks 'branch="guarded", commit="topic"' && post "$1" reverts 'branch="guarded", commit="removal"' &&
    post "$1" merges 'branch="guarded", source="topic", squash=True' && post "$1" patches 'branch="guarded", patch=text("mail")' &&
    post "$1" patches 'branch="guarded", patch=text("diff"), message="m"'
}
test_expect_success 'rules, protections and scripts judge each write' '
  on guarded first g g && post 200 commits "branch=\"removal\", start=\"topic\", message=\"m\", files=[dict(action=\"delete\", path=\"key.pem\")]" &&
  quorate repo config set tool pushRule.forbiddenFile "[.]pem$" && each 403 && quorate repo config unset tool pushRule.forbiddenFile &&
  printf "#!/bin/sh\nexit 1\n" | "$QUORATE" hook set pre-receive - --scope tool --server "unix:$data/admin.sock" && each 403 &&
  post 403 tags "tag=\"v2\", target=\"main\", message=\"m\"" && "$QUORATE" hook remove pre-receive --scope tool --server "unix:$data/admin.sock" &&
  quorate repo protect tool guarded --push nobody && each 403'

token_of() { quorate user create "$@" | sed -n 's/^token: //p'; }
# A merged patch would copy the blob that its abbreviation names. A binary patch takes the blob with its full id.
test_expect_success 'no operation shows what only hidden references reach' '
  on secret first hidden classified && secret=$(tip secret) && blob=$(git -C w rev-parse secret:hidden) &&
  quorate repo config set tool uploadpack.hideRefs refs/heads/secret && quorate repo config set tool uploadpack.allowAnySHA1InWant false &&
  QUORATE_TOKEN=$(token_of ann --admin) && export QUORATE_TOKEN && as=(--oauth2-bearer "$(token_of bob)") && quorate grant set bob read tool &&
  gives 200 "merge-preview?base=main&rev=side" && post 403 reverts "branch=\"main\", commit=\"main\"" && quorate grant set bob write tool &&
  for revision in secret "${secret:0:10}" "$secret"; do
    gives 404 "merge-preview?base=main&rev=$revision" && post 404 cherry-picks "branch=\"main\", commit=\"$revision\"" &&
      post 404 tags "tag=\"v2\", target=\"$revision\", message=\"m\"" || return
  done &&
  printf "diff --git a/out b/out\nnew file mode 100644\nindex %040d..%s\nBinary files /dev/null and b/out differ\n" 0 "$blob" >binary &&
  post 409 patches "branch=\"main\", patch=text(\"binary\"), message=\"m\"" &&
  { sed "/^diff/,\$d" mail && printf "diff --git a/hidden b/out\ncopy from hidden\ncopy to out\nindex %.7s..1111111 100644\n" "$blob"; } >copy &&
  post 409 patches "branch=\"main\", patch=text(\"copy\")" &&
  post 200 patches "branch=\"main\", patch=text(\"mail\")" && post 200 patches "branch=\"text\", patch=\"Words\\n\" + text(\"diff\"), message=\"m\""'

# The revert brings no new tree or blob.
test_expect_success 'the lock of another user stops a revert' '
  quorate repo config set tool pushRule.locks true &&
  curl --silent --fail --oauth2-bearer "$QUORATE_TOKEN" --header "Content-Type: application/vnd.git-lfs+json" --data "{\"path\":\"key.pem\"}" "$url/tool.git/info/lfs/locks" &&
  post 403 reverts "branch=\"main\", commit=\"main\"" && grep "key.pem" said'

test_done
