#!/usr/bin/env bash
# What a backend does with many repositories: list a prefix, fork at a commit, repeat a creation, and undelete.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

mkdir "$work/archive"
printf '[backup]\ntarget = "%s"\n' "$work/archive" >"$work/config"
resume_tasks choose_repack find_prunable
start_server --create-on-push true --config "$work/config" || exit 1

quorate() { "$QUORATE" "$@" --server "$url"; }
token_in() { sed -n 's/^token: //p'; }
remote() { printf 'http://any:%s@%s/%s.git' "$QUORATE_TOKEN" "${url#http://}" "$1"; }
# ask PATH [curl options]: prints the status, and keeps the answer.
ask() { curl --silent --output answer --write-out '%{http_code}' --oauth2-bearer "$QUORATE_TOKEN" "${@:2}" "$url/api/v1/repositories$1"; }
value() { python3 -c "import json; answer = json.load(open('answer')); print($1)"; }
is_unlisted() { "$QUORATE" backup list "$work/archive" >listed && ! grep "$1" listed; }
named() { printf 'Quorate-Transaction: %032d' "$1"; }

admin=$(quorate user create ann --admin | token_in) && export QUORATE_TOKEN=$admin && backend=$(quorate user create backend --robot | token_in) &&
  quorate grant set backend admin apps/ >/dev/null && quorate grant set backend read templates/ >/dev/null || exit 1

test_expect_success 'a fork at one commit has one branch, and nothing that came later' '
  git init --quiet w && head -c 2000000 /dev/urandom >w/large && git -C w add large && test_commit w one && test_commit w two && git -C w tag v2 && test_commit w later &&
  git -C w push --quiet "$(remote templates/shop)" main main:side v2 && quorate repo gc templates/shop && QUORATE_TOKEN=$backend &&
  quorate repo fork templates/shop apps/old --rev v2 && same "$(git ls-remote --refs "$(remote apps/old)")" "$(git -C w rev-parse v2)	refs/heads/main" &&
  git clone --quiet "$(remote apps/old)" old && git -C old fsck --strict && test_must_fail git -C old fetch origin "$(git -C w rev-parse main)" &&
  test_must_fail quorate repo fork templates/shop apps/none --rev v3 2>err && grep "names no commit" err'

test_expect_success 'one without history begins with a new commit, also in its backup' '
  same "$(ask /templates/shop.git/fork --json "{\"name\":\"apps/new\",\"rev\":\"v2\",\"history\":false,\"message\":\"Begin\"}")" 201 &&
  git clone --quiet "$(remote apps/new)" new && same "$(git -C new log --format="%an %s %T")" "backend Begin $(git -C w rev-parse "v2^{tree}")" &&
  test_must_fail git -C new fetch origin "$(git -C w rev-parse v2)" && test_commit new own && git -C new push --quiet && quorate repo fsck apps/new &&
  quorate repo delete apps/new && eventually is_unlisted apps/new && quorate repo restore apps/new --as apps/new && git clone --quiet "$(remote apps/new)" back && git -C back fsck --strict &&
  same "$(git -C back rev-parse HEAD)" "$(git -C new rev-parse HEAD)" && test_must_fail git -C back fetch origin "$(git -C w rev-parse v2)"'

test_expect_success 'a restored fork shares the files of its origin again' '
  same "$(QUORATE_TOKEN=$admin ask /apps/new.git)" 200 && same "$(value "answer[\"forked_from\"], answer[\"storage\"][\"shared_bytes\"] > 2000000")" "templates/shop True"'

test_expect_success 'the rules of the new prefix check the new commit and its files, and hidden commits stay hidden' '
  quorate repo config set apps/strict/ pushRule.maxFileSize 1m && test_must_fail quorate repo fork templates/shop apps/strict/a --no-history 2>err && grep large err &&
  test_commit w hidden && QUORATE_TOKEN=$admin && git -C w push --quiet "$(remote templates/shop)" main:refs/hidden/x &&
  quorate repo config set templates/shop transfer.hideRefs refs/hidden && QUORATE_TOKEN=$backend &&
  test_must_fail quorate repo fork templates/shop apps/none --rev refs/hidden/x 2>err && grep "names no commit" err'

test_expect_success 'a creation and a fork can be repeated with their id, and only with that' '
  for path in "" /templates/shop.git/fork; do
    body="{\"name\":\"apps/again${#path}\"}" && same "$(ask "$path" --header "$(named 1)" --json "$body")" 201 && mv answer first &&
      same "$(ask "$path" --header "$(named 1)" --json "$body")" 201 && same "$(cat answer)" "$(cat first)" &&
      same "$(ask "$path" --header "$(named 2)" --json "$body")" 409 && same "$(ask "$path" --json "$body")" 409 || return 1
  done &&
  same "$(ask /templates/shop.git/fork --header "$(named 1)" --json "{\"name\":\"apps/again0\"}")" 409 &&
  body="{\"name\":\"apps/side\",\"rev\":\"side\"}" && same "$(ask /templates/shop.git/fork --header "$(named 3)" --json "$body")" 201 &&
  git -C w push --quiet "$(QUORATE_TOKEN=$admin remote templates/shop)" :side && same "$(ask /templates/shop.git/fork --header "$(named 3)" --json "$body")" 201 &&
  quorate repo delete apps/side && quorate repo rename apps/again0 apps/renamed && same "$(ask "" --header "$(named 1)" --json "{\"name\":\"apps/again0\"}")" 201'

test_expect_success 'the list has a prefix and the times of creation' '
  same "$(quorate repo list apps/ | xargs)" "apps/again24 apps/new apps/old apps/renamed" &&
  same "$(ask "?prefix=apps/&limit=3")" 200 && same "$(ask "?prefix=apps/&after=$(value "answer[\"next\"]")")" 200 &&
  same "$(value "len(answer[\"repositories\"]), answer[\"next\"], 0 < answer[\"repositories\"][0][\"created_unix\"] <= $(date +%s)")" "1 None True"'

test_expect_success 'the administrator of a prefix restores only within it' '
  sleep 1 && moment=$(date --utc "+%F %T") && sleep 1 && test_must_fail quorate repo restore templates/shop --as apps/stolen 2>err && grep "not an administrator of" err &&
  test_must_fail quorate repo restore apps/old --as apps/copy --archive "$work/archive" 2>err && grep "not an administrator" err &&
  QUORATE_TOKEN=$admin quorate repo rename apps/old private/old && test_must_fail quorate repo restore apps/old --as apps/stolen 2>err && grep "another prefix" err &&
  QUORATE_TOKEN=$admin quorate repo rename apps/new private/new && QUORATE_TOKEN=$admin quorate repo delete private/new &&
  test_must_fail quorate repo restore apps/new --until "$moment" --as apps/stolen 2>err && grep "another prefix" err &&
  QUORATE_TOKEN=$admin quorate repo rename private/old apps/returned && eventually quorate repo restore apps/returned --as apps/copy &&
  test_must_fail quorate repo restore apps/returned --lsn 8 --as apps/stolen 2>err && grep "another prefix" err'

test_done
