#!/usr/bin/env bash
# Clones of a repository with bitmaps need no process, and get only what they may see.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server --create-on-push true || exit 1

repo() { "$QUORATE" repo "$@" --server "$url"; }
objects_in() { git -C "$1" cat-file --batch-all-objects --batch-check='%(objectname)'; }
processes() { curl --silent "$url/metrics" | sed -n 's/^quorate_git_children_started_total //p'; }

# 400 commits, which change files of many sizes.
history() {
  awk 'BEGIN { for (i = 1; i <= 400; i++) {
    printf "commit refs/heads/main\ncommitter A <a@example.com> %d +0000\ndata 0\nM 644 inline d%d/f%d\ndata <<END\n", 1700000000 + i, i % 5, i % 30
    for (line = 0; line < i; line++) print line * line
    print "END"
  } }'
}

# clones_like_git REPOSITORY OPTION...
clones_like_git() {
  rm -rf ours theirs && git clone --quiet --bare "${@:2}" "$url/$1.git" ours && git clone --quiet --bare "${@:2}" "file://$PWD/a" theirs &&
    git -C ours fsck --strict --no-dangling && diff <(objects_in ours) <(objects_in theirs)
}

# The tagged tree is not the top of a commit. Git's walk would leave that one out of a clone without trees.
test_expect_success 'a repository with a hidden commit, tags of all types, and a push after its bitmaps' '
  git init --quiet a && history | git -C a fast-import --quiet && git -C a reset --quiet --hard && git -C a config uploadpack.allowFilter true &&
  git -C a tag -m t of-commit main~9 && git -C a tag -m t of-tree main~9:d1 && git -C a tag -m t of-blob main:d0/f0 &&
  seq 100 >>a/d0/f10 && git -C a commit --quiet -am secret && secret=$(git -C a rev-parse main:d0/f10) &&
  git -C a update-ref refs/hidden/x main && git -C a reset --quiet --hard main~ && git -C a repack -qadf &&
  git -C a push --quiet --mirror "$url/a.git" && repo config set a uploadpack.hideRefs refs/hidden && repo gc a &&
  git -C a update-ref -d refs/hidden/x && test_commit a later && git -C a push --quiet "$url/a.git" main --tags'

for option in --mirror --depth=1 --depth=300 --filter=blob:none --filter=blob:limit=1k --filter=tree:0; do
  test_expect_success "a clone with $option has the objects that Git sends" '
    clones_like_git a "$option" && clones_like_git a "$option" --config protocol.version=0 && same "$(processes)" 0'
done

for version in 0 2; do
  test_expect_success "--deepen and --unshallow bring the objects that Git sends, in protocol v$version" '
    clones_like_git a --depth=3 --config protocol.version=$version &&
    for option in --deepen=20 --unshallow; do
      git -C ours fetch --quiet $option origin main && git -C theirs fetch --quiet $option origin main &&
      git -C ours fsck --strict --no-dangling && diff <(objects_in ours) <(objects_in theirs) || return 1
    done && same "$(processes)" 0'
done

test_expect_success 'a clone without trees fetches them for its checkout' '
  git clone --quiet --filter=tree:0 "$url/a.git" lazy && diff --recursive --exclude=.git a lazy && same "$(processes)" 0'

test_expect_success 'dulwich and libgit2 clone it' '
  python3 -c "import sys; from dulwich import porcelain; porcelain.clone(sys.argv[1], \"by-dulwich\")" "$url/a.git" 2>/dev/null &&
  python3 -c "import sys, pygit2; pygit2.clone_repository(sys.argv[1], \"by-libgit2\")" "$url/a.git" &&
  git -C by-dulwich fsck --strict && git -C by-libgit2 fsck --strict && same "$(processes)" 0'

test_expect_success 'a filter that the configuration forbids is refused' '
  repo config set a uploadpackfilter.tree.allow false && test_must_fail git clone --bare --filter=tree:0 "$url/a.git" no-trees &&
  repo config set a uploadpackfilter.blob:limit.allow false && test_must_fail git clone --bare --filter=blob:limit=1k "$url/a.git" small'

test_expect_success 'clones stay complete after a purge, and in a fork' '
  git -C a push --quiet "$url/a.git" :refs/hidden/x && repo purge a "$secret" && clones_like_git a --mirror &&
  repo fork a b && clones_like_git b --mirror'

resume_tasks choose_repack # Housekeeping makes a fork ready.
stop_server && start_server --create-on-push true || exit 1

# Git answers the second filter.
for filter in blob:none tree:1; do
  test_expect_success "--unshallow with $filter gets no hidden history of the origin from a fork" '
    o=origin-${filter%:*} && git init --quiet $o && test_commit $o open && test_commit $o secret && test_commit $o last &&
    git -C $o push --quiet "$url/$o.git" main~2:refs/heads/main main:refs/hidden/x && repo config set $o transfer.hideRefs refs/hidden &&
    repo gc $o && repo fork $o $o-fork && git clone --quiet --bare --depth=1 "file://$PWD/$o" $o-job &&
    git -C $o-job fetch --quiet --unshallow --filter=$filter "$url/$o-fork.git" main && objects_in $o-job >got &&
    grep "$(git -C $o rev-parse main~2)" got && test_must_fail grep "$(git -C $o rev-parse main~)" got'
done

test_done
