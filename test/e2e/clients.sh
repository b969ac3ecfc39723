#!/usr/bin/env bash
# Programs that use a Git library instead of stock Git: dulwich, and libgit2 through pygit2.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server --create-on-push true || exit 1
"$QUORATE" user create ann --admin --server "$url" | sed -n 's/^token: //p' >"$work/token" && token=$(<"$work/token")
with_token=http://any:$token@${url#http://}

test_expect_success 'a repository' '
  git init --quiet a && test_commit a one && git -C a push --quiet "$with_token/a.git" main'

for library in dulwich pygit2; do
  test_expect_success "$library clones, pushes, deletes a branch, creates a repository and fetches" '
    python3 "$source_dir/test/e2e/clients.py" "$library" "$url/a.git" "$token" "$library" >refs &&
    same "$(git ls-remote "$with_token/a.git" | tr "\t" " " | sort)" "$(sort refs)" &&
    git -C a pull --quiet "$with_token/a.git" main && same "$(git -C a log -1 --format=%s)" "pushed by a library" &&
    prints_nothing git ls-remote "$with_token/a.git" "*gone*" &&
    same "$(git ls-remote "$with_token/a-$library.git" main | cut -f1)" "$(git -C a rev-parse main)"'

  test_expect_success "$library is refused without a valid token" '
    test_must_fail python3 "$source_dir/test/e2e/clients.py" "$library" "$url/a.git" qt_wrong "$library-refused" 2>err &&
    grep -i "unauthorized\|authentication" err'
done

test_expect_success 'dulwich makes a shallow clone, and no library has needed a process' '
  python3 -c "import sys; from dulwich import porcelain; porcelain.clone(sys.argv[1], \"shallow\", depth=1)" "$with_token/a.git" 2>/dev/null &&
  git -C shallow fsck --no-dangling && same "$(git -C shallow rev-list --count HEAD)" 1 &&
  same "$(curl --silent "$with_token/metrics" | sed -n "s/^quorate_git_children_started_total //p")" 0'

test_done
