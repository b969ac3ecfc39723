#!/usr/bin/env bash
# `repo log` and the API mark force pushes of any size, and the log can be filtered and read in pages.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server --create-on-push true && cd "$work" || exit 1
quorate() { "$QUORATE" "$@" --server "$url"; }
push() { git -C "$work/b" push --quiet "$url/$1.git" "${@:2}"; }
# marks REPOSITORY OPTIONS...: the note of each line, or "-".
marks() { quorate repo log "$@" | sed -E 's/.*  \((.*)\)$/\1/; t; s/.*/-/' | paste -sd,; }
# log_of REPOSITORY QUERY EXPRESSION: evaluates Python with the answer as `page`.
log_of() { curl --silent --fail "$url/api/v1/repositories/$1.git/log?$2" | python3 -c "import json, sys; page = json.load(sys.stdin); print($3)"; }
refs_in() { log_of "$1" "$2" '*(event["ref"].split("/")[-1] for event in page["events"])'; }
# chain BRANCH COUNT: all commits have one date, so that no date shows their order.
chain() { seq --format "commit refs/heads/$1|committer A <a@example.org> 1700000000 +0000|data <<END|$1 %g|END" "$2" | tr '|' '\n'; }

git init --quiet --bare b && { chain main 600 && chain other 600; } | git -C b fast-import --quiet || exit 1

test_expect_success 'a short force push is marked, and other changes are not' '
  push short main~599:refs/heads/main && push short main~597:main && push short +main~598:main &&
  push short main~598:refs/heads/topic && push short :topic &&
  same "$(marks short --ref refs/heads/main)" "forced,-,-" && same "$(marks short --ref refs/heads/topic)" "-,-" &&
  quorate repo log short --json | grep "\"forced\": *true"'

test_expect_success 'a long rewind and a long rewrite are marked, and a long advance is not' '
  push long main~599:refs/heads/main && push long main && push long +main~500:main && push long main && push long +other:main &&
  same "$(marks long --ref refs/heads/main)" "forced,-,forced,-,-"'

test_expect_success 'each move of a tag is marked, also one forward' '
  push long main~9:refs/tags/plain && push long +main:refs/tags/plain &&
  git -C "$work/b" tag --message one v1 main~ && push long v1 && git -C "$work/b" tag --force --message two v1 main && push long +v1 &&
  same "$(marks long --limit 4)" "forced,-,forced,-"'

test_expect_success 'all lines are marked, not only the first 50' '
  mapfile -t branches < <(seq --format "refs/heads/b%g" 60) &&
  push many "${branches[@]/#/main~598:}" && push many "${branches[@]/#/+main~599:}" &&
  same "$(quorate repo log many --limit 200 | grep --count "(forced)")" 60'

test_expect_success 'pages list each event once, also within a push and while others push' '
  whole=$(refs_in many limit=200) && cursor= && pieces=() &&
  for ((i = 0; i < 3; i++)); do
    query="limit=50${cursor:+&cursor=$cursor}" && pieces+=("$(refs_in many "$query")") && cursor=$(log_of many "$query" "page[\"next\"]") &&
      push many "main~599:refs/heads/late$i" || return
  done &&
  same "$cursor" None && same "${pieces[*]}" "$whole" && test_must_fail refs_in many cursor=x'

test_expect_success 'the filter finds a part of a reference or of a user, and only_forced omits the other changes' '
  same "$(refs_in long filter=PLAI)" "plain plain" && same "$(refs_in long filter=none)" "" &&
  same "$(refs_in long "filter=127.0.0.1&limit=1")" v1 && same "$(refs_in long only_forced=true)" "v1 plain main main"'

test_expect_success 'a page of only forced changes ends after 1,000 events, and the next one continues' '
  mapfile -t branches < <(seq --format "main~599:refs/heads/c%g" 1000) && push short "${branches[@]}" &&
  same "$(refs_in short only_forced=true)" "" &&
  same "$(refs_in short "only_forced=true&cursor=$(log_of short only_forced=true "page[\"next\"]")")" main'

test_expect_success 'after pruning a force push is still marked, and what is unknown is not shown as ordinary' '
  push pruned main~1:refs/heads/main && push pruned main && push pruned +other:main &&
  same "$(marks pruned --ref refs/heads/main)" "forced,-,-" && quorate repo gc pruned --prune now &&
  same "$(marks pruned --ref refs/heads/main)" "forced,perhaps forced,-" && same "$(refs_in pruned only_forced=true)" "main main"'

test_done
