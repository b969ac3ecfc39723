#!/usr/bin/env bash
# Histories that old tools wrote: pushed and fetched in small and large packs; and the levels that refuse them.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

me='A <a@example.org> 1100000000 +0000'
# All of these go into the repository `a`. $tree and $tip are there already.
object() { git -C a hash-object -w -t "$1" --literally --stdin; }
commit() { printf 'tree %s\nparent %s\nauthor %b\ncommitter %b\n%b' "$tree" "$tip" "$1" "$2" "${3-\nold\n}" | object commit; }
tag() { printf 'object %s\ntype commit\ntag %s\n%b' "$tip" "$1" "$2" | object tag; }
entry() { printf '%s %s\0' "$1" "$2" && printf '%b' "$(sed 's/../\\x&/g' <<<"$3")"; }

# A chain of commits, each with another flaw, and tags.
write_old_history() {
  local blob author
  git init --quiet a && test_commit a one && tip=$(git -C a rev-parse HEAD) && tree=$(git -C a rev-parse 'HEAD^{tree}') &&
    blob=$(git -C a rev-parse HEAD:one) || return 1
  for author in 'A <a@example.org> 1288373970 --700' 'A <a@example.org> 1288373970 -7' 'A <a@example.org> 1288373970 +051800' \
    'A <a@example.org> 1288373970' 'A <a@example.org>' 'A' '' '<a@example.org> 1 +0000' 'A<a@example.org> 1 +0000' \
    'A <a@example.org>1288373970 +0000' 'A> <a@example.org> 1 +0000' 'A <<a@example.org> 1 +0000' 'A <a@example.org> -86400 +0000' \
    'A <a@example.org> 01 +0000' 'A <a@example.org> Thu Jan 1 00:00:00 1970 +0000' 'A <a@example.org> 99999999999999999999 +0000' \
    "$me\\nauthor $me"; do
    tip=$(commit "$author" "$me") && tip=$(commit "$me" "${author%%\\n*}")
  done
  tip=$(commit "$me" "$me" '\nNUL \0 in it\n') && tip=$(commit "$me" "$me" '') && tip=$(commit "$me" "$me" 'x y\n\n')
  tip=$(printf 'tree %s\nparent %s\n\nneither author nor committer\n' "$tree" "$tip" | object commit)
  tree=$( (entry 0100644 f "$blob" && entry 100664 g "$blob" && entry 040000 h "$tree") | object tree)
  tip=$(commit "$me" "$me") && git -C a update-ref refs/heads/main "$tip"
  git -C a update-ref refs/tags/none "$(tag none '\nno tagger\n')" && git -C a update-ref refs/tags/date "$(tag date 'tagger A <a>\n\nx\n')"
  git -C a update-ref refs/tags/name "$(tag 'a..b c' "tagger $me\nx y\n\nx\n")"
}

# For `git fast-import`. It has too many objects for the check in process.
long_and_deep() {
  printf 'commit refs/heads/main\ncommitter %s\ndata 0\n' "$me"
  printf 'M 100644 inline %s\ndata 0\n' "$(printf 'n%.0s' {1..5000})" "$(printf 'a/%.0s' {1..2100})f"
}

# The repository $1 can be had in every way, and is the same.
same_everywhere() {
  rm -rf mirror shallow later && git clone --quiet --mirror "$url/$1.git" mirror && git clone --quiet --depth 3 "$url/$1.git" shallow &&
    same "$(git -C mirror for-each-ref)" "$(git -C a for-each-ref)" && git -C mirror rev-list --objects --all >/dev/null &&
    git init --quiet --bare later && git -C later fetch --quiet "$url/$1.git" "$(git -C a rev-parse main~20):refs/heads/main" &&
    git -C later fetch --quiet "$url/$1.git" main:refs/heads/main "refs/tags/*:refs/tags/*" && same "$(git -C later for-each-ref)" "$(git -C a for-each-ref)"
}

start_server || exit 1

test_expect_success 'an old history is accepted, and can be fetched' '
  write_old_history && git -C a push --quiet --mirror "$url/small.git" && same_everywhere small'

test_expect_success 'commits that build on it are fetched, too' '
  rm -rf c && git clone --quiet "$url/small.git" c && git clone --quiet "$url/small.git" d && test_commit c new && git -C c push --quiet origin main &&
  git -C d pull --quiet && same "$(git -C d rev-parse main)" "$(git -C c rev-parse main)"'

test_expect_success 'so it is in a large pack' '
  for i in $(seq 200); do echo "$i" >"a/$i" || return 1; done && git -C a reset --quiet && git -C a add . && git -C a commit --quiet -m many &&
  git -C a push --quiet --mirror "$url/large.git" && same_everywhere large'

test_expect_success 'a repository can refuse it, or be warned' '
  "$QUORATE" repo create strict --server "$url" && "$QUORATE" repo config set strict receive.fsckObjects true --server "$url" &&
  test_must_fail git -C a push "$url/strict.git" main 2>err && grep "object [0-9a-f]*: [a-zA-Z]*: " err &&
  "$QUORATE" repo create warned --server "$url" && "$QUORATE" repo config set warned receive.fsck.badTimezone warn --server "$url" &&
  git -C a push --quiet "$url/warned.git" main 2>err && grep "remote: warning: object [0-9a-f]*: badTimezone: " err &&
  test_must_fail "$QUORATE" repo config set warned receive.fsck.badTimezon warn --server "$url" 2>err && grep -i "badTimezon" err &&
  "$QUORATE" repo create picky --server "$url" && "$QUORATE" repo config set picky receive.fsck.BADTIMEZONE error --server "$url" &&
  test_must_fail git -C a push "$url/picky.git" main 2>err && grep "badTimezone" err'

test_expect_success 'what harms a client is refused, unless the repository accepts all' '
  blob=$(echo x | object blob) && bad=$(entry 100644 .git "$blob" | object tree) && bad=$(git -C a commit-tree -m bad "$bad") &&
  test_must_fail git -C a push "$url/small.git" "$bad:refs/heads/bad" 2>err && grep "hasDotgit" err &&
  "$QUORATE" repo config set small transfer.fsckObjects false --server "$url" && git -C a push --quiet "$url/small.git" "$bad:refs/heads/bad"'

test_expect_success 'a long name and a deep tree, which Git 2.43 and later refuse, are stored and repacked' '
  git init --quiet --bare deep && git -C deep config core.maxTreeDepth 4096 && long_and_deep | git -C deep fast-import --quiet &&
  git -C deep push --quiet "$url/deep.git" main && "$QUORATE" repo gc deep --prune now --server "$url" &&
  "$QUORATE" repo fsck deep --server "$url"'

test_expect_success 'the server has levels of its own' '
  stop_server && printf "[git]\nfsck = { BadTimezone = \"error\" }\n" >quorate.toml && start_server --config quorate.toml &&
  test_must_fail git -C a push "$url/new.git" main 2>err && grep "badTimezone" err'

stop_server
test_done
