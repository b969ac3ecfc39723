#!/usr/bin/env bash
# Plays the same scripts and pushes against a bare repository and against Quorate, and compares what the scripts saw.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server || exit 1
export GIT_AUTHOR_DATE='1700000000 +0000' GIT_COMMITTER_DATE='1700000000 +0000'
q() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }

# script EVENT <TEXT: it runs in bash, with its output appended to $here/seen.
script() {
  { printf '#!/bin/bash\nexec >>%q 2>&1; here=%q\n' "$here/seen" "$here" && cat; } >"$here/$1" && chmod +x "$here/$1" &&
    if [[ $to == file:* ]]; then cp "$here/$1" "${to#file://}/hooks/"; else q hook set "$1" "$here/$1" --scope "$scene" --on-refusal "${on_refusal:-retry}"; fi
}
setting() { if [[ $to == file:* ]]; then git -C "${to#file://}" config "$@"; else q repo config set "$scene" "$@"; fi; }
push() { git -C "$here/w" push --quiet "$to" "$@"; }
runs() { same "$(grep --count '^done' "$here/seen")" "$1"; }

# same_as_git SCENE: the function has a work tree in $here/w and a repository at $to.
same_as_git() {
  scene=$1
  git init --quiet --bare "$scene.git" && mkdir -p "$scene.git/hooks" && echo "$scene" >"$scene.git/description" &&
    git -C "$scene.git" config receive.advertisePushOptions true && q repo create "$scene" || return
  for to in "file://$PWD/$scene.git" "$url/$scene.git"; do
    here=$PWD/$scene-${to%%:*}
    git init --quiet "$here/w" && "$scene" || return
  done
  test -s "$scene-file/seen" && diff "$scene-file/seen" "$scene-http/seen"
}

configuration() {
  script pre-receive <<'END' &&
git config --get hooks.mailingList; git config --bool hooks.frozen; git config --get-regexp '^tool\.'
cat "$GIT_DIR/description"; git rev-parse --is-bare-repository
END
    setting hooks.mailingList news@example.org && setting hooks.frozen yes && setting 'tool.a "b".text' $'two\nlines "\\ #' &&
    test_commit "$here/w" one && push main
}
test_expect_success 'scripts read the configuration and the description' 'same_as_git configuration'

quarantine() {
  test_commit "$here/w" old && push main && script pre-receive <<'END' &&
while read -r old new ref; do echo "$old $new $ref"; git rev-list "$new" --not --all; done
GIT_ALTERNATE_OBJECT_DIRECTORIES= git cat-file --batch-check --batch-all-objects
echo "large: $(($(du -sk "$GIT_QUARANTINE_PATH" | cut -f1) > 512))"
git update-ref refs/heads/forbidden "$(git rev-parse main)" 2>/dev/null || echo refused
END
    test_commit "$here/w" small && push main && push main:copy &&
    test_commit "$here/w" large "$(python3 -c 'import random; random.seed(1); print(random.randbytes(1 << 20).hex())')" && push main
}
test_expect_success 'the quarantine has the objects of the push, and no others' 'same_as_git quarantine'

# Quorate runs the script after it has answered, so the later pushes are there by then.
references() {
  script post-receive <<'END' &&
cat; git for-each-ref; env | grep ^GIT_PUSH_OPTION_[0-9] | sort; sleep 0.5; echo done
END
    test_commit "$here/w" one && git -C "$here/w" tag --message tag v1 && push main v1 main:b &&
    test_commit "$here/w" two && push --push-option=first --push-option='second one' main:a &&
    push main :b && push :v1 main:z && eventually runs 4
}
test_expect_success 'post-receive sees the references and the options of its push' 'same_as_git references'

deployment() {
  mkdir "$here/site" && script post-receive <<'END' &&
git --work-tree="$here/site" checkout --quiet --force main; ls "$here/site"; echo done
END
    test_commit "$here/w" draft && test_commit "$here/w" index && push main && eventually runs 1 &&
    git -C "$here/w" rm --quiet draft && test_commit "$here/w" page && push main && eventually runs 2
}
test_expect_success 'a checkout removes the files that a commit has removed' 'same_as_git deployment'

sample() {
  script update <<'END' &&
sh /usr/share/git-core/templates/hooks/update.sample "$@"
END
    test_commit "$here/w" one && git -C "$here/w" tag light && push main && test_must_fail push light &&
    setting hooks.allowunannotated true && push light
}
test_expect_success "Git's own sample of update works" 'same_as_git sample'

one_branch() {
  on_refusal=skip script post-receive <<'END' &&
read -r old new ref; [ "$ref" = refs/heads/main ] && echo "done $new"
END
    test_commit "$here/w" one && push main && push main:topic && test_commit "$here/w" two && push main && eventually runs 2
}
test_expect_success 'with --on-refusal skip, an exit status stops no later run' '
  same_as_git one_branch && eventually eval "q webhook list one_branch | grep \"1 refused and skipped\""'

test_expect_success 'without it, the queue waits until its event is skipped' '
  q hook set post-receive "$here/post-receive" --scope one_branch &&
  test_must_fail q webhook skip post-receive:one_branch one_branch &&
  push main:topic && test_commit "$here/w" three && push main &&
  eventually eval "q webhook list one_branch | grep \"quorate webhook skip\"" && runs 2 &&
  eventually q webhook skip post-receive:one_branch one_branch && eventually runs 3'

test_expect_success 'a script that has waited sees no reference whose commit was purged' '
  scene=purged here=$PWD/purged to=$url/purged.git && git init --quiet "$here/w" && q repo create purged &&
  test_commit "$here/w" one && push main:first && test_commit "$here/w" secret && push main:secret && git -C "$here/w" reset --quiet --hard HEAD^ &&
  echo "test -e \$here/go && git log --all --oneline && echo done" | script post-receive &&
  push main && push :secret && q repo purge purged "$(git -C "$here/w" rev-parse "main@{1}")" && touch "$here/go" &&
  eventually runs 2'

test_done
