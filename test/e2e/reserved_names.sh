#!/usr/bin/env bash
# The settings of a deleted repository reserve its name. Settings that precede a repository do not.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

mkdir "$work/archive"
printf '[backup]\ntarget = "%s"\n' "$work/archive" >"$work/config"
start_member 1 --config "$work/config" && start_member 2 --config "$work/config" || exit 1

quorate() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
as_bob() { QUORATE_TOKEN=$bob "$QUORATE" "$@" --server "$url"; }
# push NAME: by Bob, through the node that gets no commands.
push() { git -C w push --quiet "${url/:\/\//://x:$bob@}/$1.git" main; }
refused() { test_must_fail "${@:2}" 2>said && grep -e "$1" said; }
is_archived() { quorate cluster status --json | grep '"behind_seconds": *0\b' >/dev/null; }
bob=

test_expect_success 'a setting may precede its repository, also if a first push is refused' '
  quorate user create ann --admin && bob=$(quorate user create bob | sed -n "s/^token: //p") && quorate grant set bob write team/ &&
  git init --quiet w && test_commit w one && push team/other && quorate grant set anonymous read team/demo &&
  printf "#!/bin/sh\nexit 1\n" | quorate hook set pre-receive - --scope team/demo && refused declined push team/demo &&
  quorate hook remove pre-receive --scope team/demo && push team/demo && git ls-remote --exit-code "$url/team/demo.git"'

test_expect_success 'after the deletion, no creation gets the name' '
  eventually is_archived && sleep 1 && date --utc "+%F %T" >moment && sleep 1 &&
  quorate repo delete team/demo >said && grep "reserved.*grants" said && refused "is reserved" push team/demo &&
  for words in "create team/demo" "fork team/other team/demo" "import w --as team/demo"; do
    read -r -a words <<<"$words" && test_must_fail quorate repo "${words[@]}" >said 2>&1 && grep -e --reuse-name said || return 1
  done && same "$(quorate repo list)" team/other'

test_expect_success 'a writer can neither take the name nor release it with a setting of his own' '
  refused "may not reuse" as_bob repo create team/demo --reuse-name &&
  as_bob token create mine --scope team/demo && refused "grants, tokens" push team/demo && as_bob token revoke mine'

test_expect_success 'a restore and --reuse-name take the settings over' '
  quorate repo restore team/demo --until "$(<moment)" --as team/demo && git ls-remote --exit-code "$url/team/demo.git" && quorate repo delete team/demo &&
  refused "is reserved" push team/demo && quorate repo create team/demo --reuse-name && push team/demo &&
  git ls-remote --exit-code "$url/team/demo.git"'

test_expect_success 'an import and a fork take them over as the refusal says' '
  quorate repo delete team/demo && quorate repo create team/demo --reuse-name && quorate repo import w --as team/demo &&
  git ls-remote --exit-code "$url/team/demo.git" && quorate repo delete team/demo &&
  refused "with --reuse-name" quorate repo fork team/other team/demo && refused "may not reuse" as_bob repo fork team/other team/demo --reuse-name &&
  quorate repo fork team/other team/demo --reuse-name && git ls-remote --exit-code "$url/team/demo.git" && quorate repo delete team/demo &&
  refused "quorate repo create team/demo --reuse-name" push team/demo && quorate repo fork team/other team/fork &&
  quorate repo rename team/fork team/demo && git ls-remote --exit-code "$url/team/demo.git"'

test_expect_success 'a rename takes them over only with admin on the name' '
  quorate grant set bob admin bob/ && push bob/mine && push team/ci && quorate token create ci --user ann --scope team/ci &&
  quorate repo delete team/ci && refused "needs admin on team/ci" as_bob repo rename bob/mine team/ci --reuse-name &&
  quorate grant set bob admin team/ci && as_bob repo rename bob/mine team/ci'

test_expect_success 'the name is free when its last setting is gone, and a quota does not count' '
  quorate quota set team/demo --total 1G &&
  quorate repo delete team/demo && quorate grant remove anonymous team/demo && push team/demo &&
  quorate repo delete team/demo >said && test_must_fail grep reserved said && push team/demo'

test_expect_success 'a restored server tells reserved names from prepared ones, and reserves those that it omits' '
  quorate grant set anonymous read team/demo && quorate repo delete team/demo && quorate grant set anonymous read team/planned &&
  quorate grant set anonymous read team/omitted && push team/omitted && eventually is_archived && for node in 2 1; do kill -INT "${pid[$node]}" && wait "${pid[$node]}" || return 1; done &&
  "$QUORATE" restore "$work/archive" --data "$work/data-3" --repository team/other && founder=3 start_member 3 &&
  refused "is reserved" push team/demo && refused "is reserved" push team/omitted && push team/planned'

test_done
