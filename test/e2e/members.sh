#!/usr/bin/env bash
# A member's first day: runs docs/using/members.md as it is printed, and follows the advice of each refusal.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/documents_lib.sh
source "$(dirname "$0")/documents_lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"
# shellcheck source=test/e2e/sshd.sh
source "$(dirname "$0")/sshd.sh"

start_member 1 --create-on-push true --config <(printf '[ssh]\nsocket = "%s"\n' "$QUORATE_SSH_SOCKET") || exit 1
data=$work/data-1
admin() { quorate "$@" --server "unix:$data/admin.sock"; }
token_of() { "$@" >made && grep --only-matching 'qrt_[[:alnum:]]*' made; }
as() { QUORATE_TOKEN=$1 "${@:2}"; }
# Calls this test's sshd in place of the host in the first argument.
# shellcheck disable=SC2086
ssh() { command $GIT_SSH_COMMAND "$remote" "${@:2}"; }
# push TOKEN REPOSITORY [CLONE]: pushes a new commit. Git's messages are in `said`.
push() {
  git -C "${3:-w}" commit --quiet --allow-empty --message more &&
    git -C "${3:-w}" push "http://any:$1@${url#http://}/$2.git" main 2>said
}
says() { cat said && grep --quiet --fixed-strings "$1" said; }
# type_in FILE: runs its commands, up to the first one that fails.
type_in() { QUORATE=$QUORATE remote=$remote bash -e -c "$(declare -f quorate ssh && cat "$1")" >said 2>&1 </dev/null || { cat said && false; }; }
# follow PATTERN [NAME]: runs the command in `said` that matches.
follow() {
  local command
  command=$(grep --only-matching '`[^`]*`' said | tr --delete '`' | grep --max-count 1 "$1") && command=${command/DATA/$data} &&
    eval "${command/NAME/${2:-}}"
}

mkdir "$work/trash" ~/.ssh && cd "$work/trash" && cp "$work/id.pub" ~/.ssh/id_ed25519.pub && git init --quiet w &&
  ann=$(token_of admin user create ann --admin) && bob=$(token_of admin user create bob) && push "$ann" team/tool && push "$ann" secret &&
  { admin group create developers && admin group add developers bob && admin grant set developers write team/; } >/dev/null &&
  eventually listens || exit 1

test_expect_success 'the page works with one token, which is typed once' '
  printf "#!/bin/sh\necho >>%s\necho %s\n" "$PWD/asked" "$bob" >typist && chmod +x typist &&
  commands_of members "[a-z]+" | sed "s#https://git.example.org#$url#; s#ssh://git@git.example.org#$remote#" >typed &&
  GIT_ASKPASS=$PWD/typist type_in typed && same "$(wc --lines <asked)" 2 && prints_nothing cat ~/.git-credentials &&
  says "create repositories in team/ with a push" && grep "^write .*team/ .*developers" said &&
  grep "^first  *admin " said && grep --invert-match "^first " said >rights && test_must_fail grep -w admin rights &&
  says "this push created the new repository team/notes"'

test_expect_success 'its way to a new token works again and again' '
  grep "^ssh .*token create" typed >renewal && type_in renewal && type_in renewal && push "$(grep --only-matching "qrt_[[:alnum:]]*" said)" team/tool &&
  same "$(admin token list --user bob | grep --only-matching "^ssh[^ ]*" | sort | xargs)" "ssh ssh-2 ssh-3"'
git config --global --unset credential.helper
export QUORATE_SERVER=$url

test_expect_success 'a limited token is named as the cause, and the advised one works' '
  reads=$(token_of as "$bob" quorate token create reads --level read) && as "$reads" quorate whoami | grep "at most read" &&
  test_must_fail push "$reads" team/tool && says "token bob/reads is limited to the level read" &&
  writes=$(token_of as "$bob" follow token writes) && push "$writes" team/tool &&
  test_must_fail push "$reads" team/free && says "token bob/reads is limited" &&
  test_must_fail as "$writes" quorate key list 2>said && says "token bob/writes is limited to the level write" &&
  full=$(token_of as "$ann" follow token full) && as "$full" quorate key list'

test_expect_success 'a missing grant is named as the cause, and the advised one works, also for a former name' '
  admin repo create docs/old && admin grant set bob read docs/ && admin repo rename docs/old "docs/a;b" &&
  test_must_fail push "$reads" docs/old && says "user bob may only read" && says "also need another token" &&
  test_must_fail push "$bob" docs/old && test_must_fail says token && as "$ann" follow grant && push "$bob" docs/old &&
  test_must_fail as "$bob" quorate repo delete team/notes 2>said && says "user bob may only write" &&
  as "$ann" follow grant && as "$bob" quorate repo delete team/notes &&
  test_must_fail as "$reads" quorate user list 2>said && says "user bob is not an administrator"'

test_expect_success 'a refused creation says where one may create' '
  for name in bob/notes docs/free; do
    test_must_fail push "$bob" $name && says "User bob may create repositories in team/" &&
    test_must_fail git -C w push "$remote/$name" main 2>said && says "User bob may create repositories in team/" &&
    test_must_fail as "$bob" quorate repo create $name 2>said && says "User bob may create repositories in team/" || return 1
  done'

test_expect_success 'no refusal shows whether an unreadable repository exists' '
  test_must_fail push "$bob" hidden && sed s/hidden/secret/g said >missing && test_must_fail push "$bob" secret && diff missing said &&
  narrow=$(token_of as "$bob" quorate token create narrow --scope team/sub/) && admin grant set bob write secret &&
  test_must_fail push "$narrow" hidden && sed s/hidden/secret/g said >missing && test_must_fail push "$narrow" secret && diff missing said &&
  says "limited to team/sub/" && says "Token bob/narrow may create repositories in team/sub/" &&
  as "$narrow" quorate whoami --json >said && test_must_fail says secret &&
  admin repo create team/moved && admin repo rename team/moved away && test_must_fail as "$bob" quorate repo info team/never 2>missing &&
  test_must_fail as "$bob" quorate repo info team/moved 2>said && sed s/never/moved/ missing | diff - said'

test_expect_success 'each advised way renews an expiring token, with its limits' '
  old=$(token_of admin token create old --user bob --level write --scope team/ --expires 5d) && push "$old" team/tool &&
  by_key=$(token_of follow ^ssh new1) && by_ann=$(token_of as "$ann" follow ^quorate new2) &&
  same "$(admin token list --user bob | grep --count "^new. .*write .*team/")" 2 &&
  old=$(token_of admin token create old --user ann --expires 5d) && push "$old" team/tool && test_must_fail says "ssh git@" &&
  by_socket=$(token_of follow admin.sock new3) &&
  for new in "$by_key" "$by_ann" "$by_socket"; do push "$new" team/tool && test_must_fail says expires || return 1; done'

# reports_creation NAME: the first push does, also after an upload of LFS files, and the second does not.
reports_creation() {
  push "$bob" "team/$1" && says "created the new repository team/$1" && push "$bob" "team/$1" && test_must_fail says note: &&
    push "$bob" "team/$1-art" art && says "the new repository team/$1-art" && push "$bob" "team/$1-art" art && test_must_fail says note:
}

test_expect_success 'only a push that creates a repository says so' '
  lfs_commit art a.bin 100 && reports_creation one &&
  git -C w push "$remote/team/ssh" main 2>said && says "created the new repository team/ssh" &&
  git -C art push "$remote/team/ssh-art" main 2>said && says "the new repository team/ssh-art" &&
  admin repo fork team/one-art team/fork && push "$ann" team/fork art && test_must_fail says note: &&
  test_must_fail git -C w push "$remote/team/refused" main:refs/quorate/x 2>said && test_must_fail says note:'

test_expect_success 'it does so in a cluster, and through a node without a replica' '
  start_member 2 --create-on-push true && start_member 3 --create-on-push true && url=unix:$data/admin.sock eventually has_voters 3 &&
  reports_creation three && printf "[cluster]\nhold = [\"none/\"]\n" >config &&
  start_member 4 --create-on-push true --read-replica --config "$PWD/config" && reports_creation far'

test_expect_success 'a node that creates nothing on a push names the command' '
  kill -INT "${pid[4]}" && wait "${pid[4]}" && start_member 4 --create-on-push false --read-replica --config "$PWD/config" &&
  test_must_fail push "$bob" team/later && as "$bob" follow "repo create" && push "$bob" team/later && test_must_fail says note:'

test_done
