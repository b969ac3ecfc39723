#!/usr/bin/env bash
# What repositories are called: pushed, cloned, listed and configured under the names that people give them.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server || exit 1
quorate() { "$QUORATE" "$@" --server "$url"; }

# As they stand in a URL, and as text.
names=(
  'org/.github' 'org/.github'
  '.vim' '.vim'
  'c++' 'c++'
  '~ann/dotfiles' '~ann/dotfiles'
  '%7Ebob/dotfiles' '~bob/dotfiles'
  'My%20Repo' 'My Repo'
  'C%23' 'C#'
  'yarn.lock' 'yarn.lock'
  'проект/код' 'проект/код'
  '%E9%A1%B9%E7%9B%AE' '项目'
  'readyz' 'readyz'
  'metrics' 'metrics'
  'x/api/log' 'x/api/log'
  'a/consumers/b' 'a/consumers/b'
  'R&D,(old)=1;2@home' 'R&D,(old)=1;2@home'
)

test_expect_success 'a commit to push' '
  git init --quiet a && test_commit a one'

for ((i = 0; i < ${#names[@]}; i += 2)); do
  export typed=${names[i]} name=${names[i + 1]} copy=copy$i
  test_expect_success "$name: pushed and cloned, with and without .git" '
    git -C a push --quiet "$url/$typed.git" main && git clone --quiet "$url/$typed" "$copy" && test -f "$copy/one"'
  test_expect_success "$name: the commands take the name as text" '
    quorate repo info "$name" | grep --fixed-strings "$name" && quorate repo log "$name" | grep refs/heads/main &&
    quorate repo config set "$name" uploadpack.allowFilter true && quorate repo list | grep --fixed-strings --line-regexp "$name"'
done

test_expect_success 'the server still answers on its own paths' '
  curl --silent --fail "$url/readyz" && curl --silent --fail "$url/metrics" | grep quorate_'

test_expect_success 'a repository can be created and deleted under such a name' '
  quorate repo create "tool 2.0 (ä)" && git -C a push --quiet "$url/tool%202.0%20(%C3%A4).git" main && quorate repo delete "tool 2.0 (ä)"'

refused() {
  test_must_fail git -C a push "$url/$1.git" main 2>err && grep --fixed-strings "$2" err
}
test_expect_success 'git push says which rule a name breaks' '
  refused "a%3Fb" "has a '"'?'"'" && refused "a%25b" "has a '"'%'"'" && refused "api/x" "reserved" && refused "%FF" "is not UTF-8" &&
  refused "-x" "begins with '"'-'"'" && refused "a%07b" "invisible character" && refused "b.git/c" "ends with '"'.git'"'"'

test_expect_success 'quorate repo create says it, too' '
  test_must_fail quorate repo create "a?b" 2>err && grep "repository name" err'

stop_server
test_done
