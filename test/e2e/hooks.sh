#!/usr/bin/env bash
# Scripts that the server runs with each push.
# Scenarios: H-01, H-02, H-03.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

hook() { "$QUORATE" hook "$@" --server "unix:$data/admin.sock"; }
# set_hook HOOK SCOPE: the script comes from standard input.
set_hook() { { printf '#!/bin/sh\n' && cat; } | hook set "$1" - --scope "$2"; }
remote_main() { git ls-remote "$url/$1.git" "refs/heads/${2:-main}" | cut -f1; }

# A busy machine may take seconds for a small script.
printf '[timeouts]\nhooks_ms = 60000\n' >"$work/config"
start_server --create-on-push true --config "$work/config" || exit 1

test_expect_success 'pre-receive sees the new commits, the references and who pushes, and refuses with its words' '
  set_hook pre-receive team/ <<\EOF &&
cat >input
while read -r old new ref; do
  git log --format="%s" "$new" --not --all | grep -v "^TOOL-[0-9]*: " >bad && { echo "$ref: $(cat bad)"; echo "write TOOL-123: first"; exit 1; }
done <input
git for-each-ref | grep -q . || echo "welcome to $QUORATE_REPOSITORY by $QUORATE_PROTOCOL, $GIT_PUSH_OPTION_0"
EOF
  git init --quiet w && test_commit w "TOOL-1: start" && git -C w push --quiet -o hello "$url/team/tool.git" main 2>said &&
  grep "remote: welcome to team/tool by http, hello" said &&
  test_commit w "no ticket" && test_must_fail git -C w push "$url/team/tool.git" main 2>said &&
  grep "remote: refs/heads/main: no ticket" said && grep "remote: write TOOL-123: first" said && grep "pre-receive hook declined" said &&
  same "$(remote_main team/tool)" "$(git -C w rev-parse main~1)"'

test_expect_success 'other repositories are not asked' '
  git -C w push --quiet "$url/private.git" main && same "$(remote_main private)" "$(git -C w rev-parse main)"'

test_expect_success 'a push of many objects is judged, too' '
  git -C w reset --quiet --hard HEAD~1 && for i in $(seq 300); do echo "$i" >"w/f$i" || return 1; done && git -C w add . &&
  git -C w commit --quiet --message "many files" && test_must_fail git -C w push "$url/team/tool.git" main 2>said && grep "many files" said &&
  git -C w commit --quiet --amend --message "TOOL-2: many files" && git -C w push --quiet "$url/team/tool.git" main &&
  same "$(remote_main team/tool)" "$(git -C w rev-parse main)"'

test_expect_success 'update refuses single references' '
  set_hook update team/tool <<\EOF &&
test "$1" != refs/heads/frozen || { echo "$1 is frozen"; exit 1; }
test "$(git cat-file -t "$3")" = commit
EOF
  test_must_fail git -C w push "$url/team/tool.git" main:frozen main:open 2>said && grep "remote: refs/heads/frozen is frozen" said &&
  grep "frozen (hook declined)" said && prints_nothing remote_main team/tool frozen && same "$(remote_main team/tool open)" "$(git -C w rev-parse main)" &&
  test_must_fail git -C w push --atomic "$url/team/tool.git" main:frozen main:other && prints_nothing remote_main team/tool other'

test_expect_success 'a first push whose branch is refused leaves no default branch behind' '
  set_hook update team/new <<<"test \$1 != refs/heads/main" && test_must_fail git -C w push "$url/team/new.git" main main:dev &&
  git clone --quiet "$url/team/new.git" new && same "$(remote_main team/new dev)" "$(git -C w rev-parse main)"'

test_expect_success 'the default branch stays if its deletion is refused' '
  git -C w push --quiet "$url/team/kept.git" main && set_hook update team/kept <<<"echo \$3 | grep -q [1-9a-f]" &&
  test_must_fail git -C w push "$url/team/kept.git" :main main:new && same "$(git ls-remote --symref "$url/team/kept.git" HEAD | head -1 | cut -f1)" "ref: refs/heads/main"'

test_expect_success 'a protected tag stays where it is' '
  git -C w tag -a -m one v1 && git -C w push --quiet "$url/tags.git" main v1 && "$QUORATE" repo protect tags "refs/tags/v*" --server "$url" &&
  git -C w tag -f -a -m two v1 && test_must_fail git -C w push --force "$url/tags.git" v1 2>said && grep "protected: nobody may force it" said'

test_expect_success 'post-receive runs after each push in its order, with a repository that it can check out' '
  mkdir site && set_hook post-receive team/tool <<EOF &&
flock "$work/site.lock" git --work-tree="$PWD/site" checkout --force main && while read -r old new ref; do echo "\$ref \$new" >>"$work/told"; done
EOF
  for i in 1 2 3; do test_commit w "TOOL-3: $i" && git -C w push --quiet "$url/team/tool.git" main && git -C w rev-parse main || return 1; done >pushed &&
  told() { same "$(awk "!seen[\$0]++ { print \$2 }" "$work/told")" "$(cat pushed)"; } && eventually told &&
  flock "$work/site.lock" test -f site/f300'

# After `hook remove` the script gets a new time of creation, as it does with `hook set` on a node of an earlier release.
test_expect_success 'a corrected post-receive gets the pushes for which it failed' '
  set_hook post-receive private <<<"echo mistake; exit 1" && git -C w push --quiet "$url/private.git" main:waits &&
  fails() { "$QUORATE" webhook list "*" --server "$url" | grep mistake; } && eventually fails && hook remove post-receive --scope private &&
  set_hook post-receive private <<<"cat >>$work/corrected" && "$QUORATE" webhook redeliver post-receive:private private --server "$url" &&
  eventually grep --no-messages refs/heads/waits "$work/corrected"'

test_expect_success 'rules of a repository need no script' '
  config() { "$QUORATE" repo config set rules --server "$url" "$@"; }
  git -C w push --quiet "$url/rules.git" main && config pushRule.message "^(Merge |TOOL-[0-9]+: )" && config pushRule.forbiddenFile "[.]pem\$" "(^|/)node_modules/" &&
  config pushRule.maxFileSize 10k && config pushRule.branch "^(main|feature/.*)\$" && config pushRule.email "@example[.]org\$" &&
  test_commit w "no number" && test_must_fail git -C w push "$url/rules.git" main 2>said && grep "remote: error: .*(no number): the message does not match" said &&
  git -C w reset --quiet --hard HEAD~1 && mkdir -p w/node_modules && seq 5000 >w/node_modules/big && git -C w add . && git -C w commit --quiet --message "TOOL-4: big" &&
  test_must_fail git -C w push "$url/rules.git" main 2>said && grep "node_modules/big is forbidden" said && grep "node_modules/big has 23893 bytes, and 10240 are allowed" said &&
  git -C w branch bad && git -C w reset --quiet --hard HEAD~1 && test_commit w "TOOL-5: fine" &&
  test_must_fail git -C w push "$url/rules.git" main bad && test_must_fail git -C w push "$url/rules.git" bad:feature/bad && git -C w push --quiet "$url/rules.git" main main:feature/x &&
  test_must_fail git -C w push "$url/rules.git" main:topic 2>said && grep "a new branch must match" said &&
  test_must_fail config pushRule.mesage x 2>said && grep "there is no such rule" said && test_must_fail config pushRule.message "(" 2>said && grep "extended regular expression" said'

test_expect_success 'patterns count characters, and a child process takes those that RE2 cannot express' '
  config() { "$QUORATE" repo config set patterns --server "$url" "$@"; }
  git init --quiet --initial-branch main p && test_commit p first && git -C p push --quiet "$url/patterns.git" main &&
  config pushRule.message "^.{1,6}\$" "^(.+) \\1\$" &&
  git -C p commit --quiet --allow-empty --message "привет" && git -C p commit --quiet --allow-empty --message "привет привет" &&
  git -C p push --quiet "$url/patterns.git" main && git -C p commit --quiet --allow-empty --message "привет, мир" &&
  test_must_fail git -C p push "$url/patterns.git" main 2>said && grep "the message does not match" said &&
  test_must_fail config pushRule.message "((a{1,500}){1,500}){1,500}" 2>said && grep "cannot be set: pattern" said'

test_expect_success 'a refused commit does not come in beside a deletion' '
  test_must_fail git -C w push "$url/rules.git" bad:feature/bad :feature/x && prints_nothing remote_main rules feature/x &&
  test_must_fail git -C w push "$url/rules.git" bad:feature/bad'

# push_with_stray BRANCH REVISION...: creates the branch at main, with a pack of these revisions.
push_with_stray() {
  local command
  command="$(git -C w rev-parse main | tr 1-9a-f 0) $(git -C w rev-parse main) refs/heads/$1"
  { printf '%04x%s\0report-status0000' $((${#command} + 18)) "$command" &&
    printf '%s\n' "${@:2}" | git -C w pack-objects --quiet --revs --stdout; } |
    curl --silent --data-binary @- --header "Content-Type: application/x-git-receive-pack-request" "$url/rules.git/git-receive-pack"
}

test_expect_success 'commits and files that no branch reaches are judged, in small packs and large ones' '
  stray=$(git -C w commit-tree -p main -m stray "main^{tree}") &&
  push_with_stray feature/small "$stray" ^main | grep "ng .*breaks a rule" &&
  push_with_stray feature/large "$stray" | grep "ng .*breaks a rule" && push_with_stray feature/good main | grep "ok refs" &&
  test_must_fail git -C w push "$url/rules.git" "$(seq 6000 | git -C w hash-object -w --stdin):refs/tags/file" 2>said &&
  grep "the file has 28893 bytes" said'

test_expect_success 'a rule demands signatures' '
  ssh-keygen -q -t ed25519 -N "" -f signer && for format in sha1 sha256; do
    "$QUORATE" repo create $format --object-format $format --server "$url" && "$QUORATE" repo config set $format pushRule.signed true --server "$url" &&
      git init --quiet --object-format $format $format && git -C $format commit --quiet --allow-empty --message "gpgsig in the message" &&
      test_must_fail git -C $format push "$url/$format.git" main 2>said && grep "the commit is not signed" said &&
      git -C $format -c gpg.format=ssh commit --quiet --amend --allow-empty --no-edit --gpg-sign="$PWD/signer" &&
      git -C $format push --quiet "$url/$format.git" main || return 1
  done'

test_expect_success 'a script that could not run is refused when it is set' '
  printf "echo hi\n" >plain && test_must_fail hook set update plain 2>said && grep "first line .* #!/bin/sh" said &&
  printf "#!/bin/sh\r\necho hi\r\n" >windows && test_must_fail hook set update windows 2>said && grep "Unix line ends" said &&
  printf "\xef\xbb\xbf#!/bin/sh\n" >marked && test_must_fail hook set update marked 2>said && grep "byte order mark" said &&
  test_must_fail hook set post-update plain 2>said && grep "there is no hook post-update" said'

test_expect_success 'a program that is missing is named' '
  printf "#!/usr/bin/no-such-program -x\n" >missing && hook set pre-receive missing --scope odd &&
  test_must_fail git -C w push "$url/odd.git" main 2>said && grep "no-such-program" said && hook remove pre-receive --scope odd &&
  git -C w push --quiet "$url/odd.git" main'

test_expect_success 'only who has an account on the machine sets hooks' '
  test_must_fail "$QUORATE" hook set update missing --server "$url" 2>said && grep "through the socket" said && "$QUORATE" hook list --server "$url" | grep "update  *team/tool"'

test_expect_success 'a script cannot change references while a push is judged' '
  set_hook update hands <<<"git update-ref refs/heads/mine \$3 || exit 0; exit 1" && git -C w push "$url/hands.git" main 2>said &&
  grep "ref updates forbidden" said && prints_nothing remote_main hands mine'

test_expect_success 'hooks that were set or removed stay so after a crash' '
  hook remove update --scope hands && kill_server && start_server --create-on-push true --config "$work/config" &&
  hook list >said && ! grep hands said && hook show update --scope team/tool | grep frozen'

# If the second push waited for the first, the script of the first would time out.
test_expect_success 'a script that waits holds up no other push' '
  set_hook pre-receive held <<<"touch \"$work/held\"; until test -e \"$work/released\"; do sleep 0.05; done" &&
  set_hook pre-receive fast <<<"echo checked" && { git -C w push "$url/held.git" main & } && held=$! && eventually test -e "$work/held" &&
  git -C w push "$url/fast.git" main 2>said && grep "remote: checked" said && touch "$work/released" && wait "$held"'

test_expect_success 'hooks are there after a restart' '
  stop_server && start_server --create-on-push true && hook show update --scope team/tool | grep frozen &&
  test_must_fail git -C w push "$url/team/tool.git" main:frozen'

test_expect_success 'a script that takes too long is ended' '
  set_hook pre-receive slow <<<"echo begun; sleep 600" && test_must_fail git -C w push "$url/slow.git" main 2>slow_said &&
  grep "remote: begun" slow_said &&
  grep "hook pre-receive took longer than 10 s" slow_said'

test_done
