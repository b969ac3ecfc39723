#!/usr/bin/env bash
# Locks, the rules for LFS and `quorate lfs`, with the stock client.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

git config --global lfs.locksverify true
printf '[webhooks]\nallow = "127.0.0.1"\n' >"$work/config"
start_server --create-on-push true --config "$work/config" || exit 1
declare -A token=([root]='')
name=team/art

# as USER ARGUMENTS: a command of quorate.
as() { QUORATE_TOKEN=${token[$1]} "$QUORATE" "${@:2}" --server "$url"; }
new_user() { token[$1]=$(as root user create "$@" | sed -n 's/^token: //p') && [[ -n ${token[$1]} ]]; }
remote() { echo "http://$1:${token[$1]}@${url#http://}/$name.git"; }
# ask USER PATH [CURL OPTIONS]: prints the status of a request below info/lfs.
ask() {
  curl --silent --output body --write-out '%{http_code}' --header 'Content-Type: application/vnd.git-lfs+json; charset=utf-8' \
    "${@:3}" "$(remote "$1")/info/lfs/$2"
}
# pick EXPRESSION: of the JSON document j on standard input.
pick() { python3 -c 'import json, sys; j = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"; }
# refused TEXT COMMAND...
refused() { test_must_fail "${@:2}" >said 2>&1 && cat said && grep --quiet --fixed-strings -- "$1" said; }

test_expect_success 'a name that a push would create has no locks' '
  same "$(ask root locks/verify --data {})" 200 && same "$(pick j <body)" "{'\''ours'\'': [], '\''theirs'\'': []}" &&
  git init --quiet ann && git -C ann lfs track "*.bin" && git -C ann add . && test_commit ann a.bin && test_commit ann "b +ö.bin" &&
  git -C ann remote add origin "$url/$name.git" && git -C ann push --set-upstream origin main'

test_expect_success 'locks work without users' '
  git -C ann lfs lock a.bin && refused "already locked by anonymous" git -C ann lfs lock a.bin &&
  test_commit ann a.bin two && git -C ann push && git -C ann lfs unlock a.bin && prints_nothing git -C ann lfs locks'

test_expect_success 'a path has one owner, and its lock stops the client of another' '
  new_user root --admin && new_user ann && new_user bob && new_user reader && as root grant set reader read team/ &&
  as root grant set ann write team/ && as root grant set bob write team/ &&
  git -C ann remote set-url origin "$(remote ann)" && git clone --quiet "$(remote bob)" bob &&
  git -C ann lfs lock a.bin && git -C ann lfs lock "b +ö.bin" && refused "a.bin is already locked by ann" git -C bob lfs lock a.bin &&
  same "$(ask bob locks --data "{\"path\":\"./a.bin\"}")" 409 && same "$(pick "j[\"lock\"][\"owner\"][\"name\"]" <body)" ann &&
  test_commit bob a.bin "by bob" && refused "Cannot update locked files" git -C bob push'

test_expect_success 'lists have filters and pages, and a reader sees them' '
  same "$(git -C bob lfs locks --json --path "b +ö.bin" | pick "[l[\"path\"] for l in j] == [\"b +\u00f6.bin\"]")" True &&
  id=$(git -C bob lfs locks --json --path a.bin | pick "j[0][\"id\"]") &&
  same "$(git -C bob lfs locks --json --id "$id" | pick "len(j), j[0][\"path\"]")" "(1, '\''a.bin'\'')" &&
  same "$(ask reader "locks?path=&id=&cursor=&limit=&refspec=")" 200 && same "$(pick "len(j[\"locks\"])" <body)" 2 &&
  same "$(ask reader "locks?limit=1")" 200 && cursor=$(pick "j[\"next_cursor\"]" <body) &&
  same "$(ask reader locks --get --data-urlencode "cursor=$cursor")" 200 && same "$(pick "list(j), len(j[\"locks\"])" <body)" "(['\''locks'\''], 1)" &&
  same "$(ask reader locks --data "{\"path\":\"c\"}")" 403 && same "$(ask bob locks --data "{\"path\":\"../c\"}")" 400 &&
  as reader lfs locks $name | grep "$id  ann .* a.bin$"'

test_expect_success 'with pushRule.locks the server refuses, also a JSON write, but not the owner or a merge' '
  as root repo config set $name pushRule.locks true &&
  refused "a.bin is locked by ann" git -C bob -c lfs.locksverify=false push &&
  curl --silent --json "{\"branch\":\"main\",\"message\":\"m\",\"files\":[{\"action\":\"delete\",\"path\":\"a.bin\"}]}" \
    --user "bob:${token[bob]}" "$url/api/v1/repositories/$name.git/commits" | grep "a.bin is locked by ann" &&
  test_commit ann a.bin three && git -C ann push &&
  git -C bob reset --quiet --hard HEAD~ && test_commit bob notes && git -C bob pull --quiet --no-rebase --no-edit && git -C bob push'

test_expect_success 'the owner unlocks with any token, and an administrator with force' '
  refused "locked by ann" git -C bob lfs unlock --force a.bin && refused "locked by ann" as bob lfs unlock $name a.bin &&
  token[ann]=$(as ann token create second | sed -n "s/^token: //p") && git -C ann remote set-url origin "$(remote ann)" &&
  git -C ann lfs unlock "b +ö.bin" &&
  same "$(ask root "locks/$id/unlock" --data {})" 403 && same "$(ask root "locks/$id/unlock" --data "{\"force\":true}")" 200 &&
  same "$(ask root "locks/$id/unlock" --data {})" 404 &&
  git -C bob lfs lock a.bin && as root lfs unlock $name a.bin | grep bob &&
  git -C bob lfs lock "b +ö.bin" && as root lfs unlock $name "b +ö.bin" | grep bob && refused "has no lock of a.bin" as root lfs unlock $name a.bin &&
  same "$(as ann lfs locks $name --json | pick "j[\"locks\"]")" "[]"'

test_expect_success 'a pointer without its file is refused with its path' '
  mkdir bob/art && test_commit bob art/new.bin && refused "art/new.bin points to the LFS file $(lfs_id bob/art/new.bin)" git -C bob push --no-verify &&
  grep "git lfs push --all" said && git -C bob lfs push --all origin && git -C bob push --no-verify'

test_expect_success 'without the rule it is accepted, and listed as missing' '
  same "$(as reader lfs list $name --missing --json | pick "j[\"files\"]")" "[]" &&
  as root repo config set $name pushRule.lfs false && test_commit bob lost.bin && git -C bob push --no-verify &&
  as reader lfs list $name --missing >list && same "$(wc -l <list)" 2 && grep "^$(lfs_id bob/lost.bin) .* lost.bin$" list &&
  as reader lfs list $name >list && grep "^$(lfs_id bob/art/new.bin)  *12 .* art/new.bin$" list && test_must_fail grep lost.bin list'

test_expect_success 'the list of files has pages, and nothing of hidden references' '
  page() { curl --silent --user "reader:${token[reader]}" "$url/api/v1/repositories/$name.git/lfs/files?limit=1$1" | tail -n 1; } &&
  cursor=$(page "" | pick "j[\"result\"][\"next_cursor\"]") &&
  same "$(page "&cursor=$cursor" | pick "j[\"result\"][\"files\"][0][\"oid\"]")" "$(sed -n 3p list | cut -c1-64)" &&
  as root repo config set $name uploadpack.hideRefs refs/heads/secret && test_commit bob secret.bin && git -C bob push origin HEAD:secret &&
  as root lfs list $name | grep secret.bin && as reader lfs list $name >list && test_must_fail grep "$(lfs_id bob/secret.bin)" list'

test_expect_success 'consumers see files and locks, and no webhook waits for them' '
  as root repo consumer create $name mirror && as root webhook add ci "$url/livez" --scope $name &&
  test_commit bob late.bin && git -C bob lfs push origin main && git -C bob lfs lock late.bin &&
  same "$(as root webhook list $name --json | pick "[(w[\"waiting\"], w[\"attempts\"]) for w in j[\"webhooks\"]]")" "[(0, 0)]" &&
  same "$(as root repo consumer list $name --json | pick "j[\"consumers\"][0][\"lag\"] >= 2")" True &&
  as root repo follow $name --consumer mirror --once >changes &&
  grep "\"refs\":\[\],\"lfs_files\":\[{\"old\":null,\"new\":{\"oid\":\"$(lfs_id bob/late.bin)\",\"size\":9}}\]" changes &&
  grep "\"lfs_locks\":\[{\"old\":null,\"new\":{.*\"path\":\"late.bin\"" changes'

test_expect_success 'a fork has no locks' '
  as root repo fork $name team/fork && same "$(as root lfs locks team/fork --json | pick "j[\"locks\"]")" "[]"'

test_done
