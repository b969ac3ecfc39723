#!/usr/bin/env bash
# The page in headless Chromium: with a keyboard, on a phone's width, in light and dark.
# usage: page.sh [SCENARIO...]      only these functions of page.py
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# shellcheck disable=SC2034  # The test reads it.
scenarios=("$@")
start_server --create-on-push true || exit 1
git init --quiet --bare "$work/b" && python3 "$source_dir/test/e2e/page_repository.py" | git -C "$work/b" fast-import --quiet || exit 1
tip=$(git -C "$work/b" rev-parse main)
{ seq --format "$tip refs/pull/%g/head" 1000; seq --format "$tip refs/tags/v1.%g" 1200; } >"$work/b/packed-refs"

# The server refuses to call itself, so this webhook fails.
"$QUORATE" webhook add deploy "$url/hook" --scope website --server "$url" >/dev/null || exit 1
webhook_fails() { "$QUORATE" webhook list website --server "$url" | grep failed >/dev/null; }
git -C "$work/b" push --quiet "$url/website.git" main~3:refs/heads/main && eventually webhook_fails || exit 1
"$QUORATE" repo create tools/old --server "$url" >/dev/null && "$QUORATE" repo rename tools/old tools/empty --server "$url" >/dev/null || exit 1
git -C "$work/b" push --quiet "$url/platform/billing.git" main main:feature/search 'refs/tags/*' 'refs/pull/*' || exit 1
GIT_COMMITTER_DATE='2021-03-15T12:00:00Z' git -C "$work/b" tag --message 'First release' --message '<b>Faster' first main~3 || exit 1
git -C "$work/b" push --quiet "$url/website.git" first || exit 1

# add_lfs_file PATH CONTENT: uploads the content, which may have escapes, and writes its pointer.
add_lfs_file() {
  local oid
  printf %b "$2" >"$work/content"
  oid=$(sha256sum <"$work/content" | cut -c 1-64)
  printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize %d\n' "$oid" "$(wc --bytes <"$work/content")" >"$work/lfs/$1"
  echo "$1 filter=lfs" >>"$work/lfs/.gitattributes"
  curl --silent --fail --output /dev/null --request PUT --data-binary "@$work/content" "$url/website.git/info/lfs/objects/$oid"
}
git init --quiet "$work/lfs" && add_lfs_file README.md 'Large files' && add_lfs_file tool.bin '\xff\x00' || exit 1
add_lfs_file logo.svg '<svg xmlns="http://www.w3.org/2000/svg" width="30" height="20"/>' || exit 1
git -C "$work/lfs" add . && git -C "$work/lfs" commit --quiet -m 'Add large files' && git -C "$work/lfs" push --quiet "$url/website.git" main:lfs || exit 1
add_lfs_file unsent.bin 'No commit has this pointer' || exit 1

token=$("$QUORATE" user create ann --admin --server "$url" | sed -n 's/^token: //p')
git -C "$work/b" push --quiet --force "http://ann:$token@${url#http://}/platform/billing.git" feature/search || exit 1

test_expect_success 'the page works in a browser' '
  in_browser page.py "$url" "$token" "${scenarios[@]}"'

test_done
