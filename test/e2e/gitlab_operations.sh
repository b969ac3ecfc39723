#!/usr/bin/env bash
# The commits, merges and references that GitLab writes for its users have the ids that stock Git gives them.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

operations() { (cd "$format" && ruby "$helpers/operations.rb" "127.0.0.1:${port_of[1]}" "$format.git" "$rails" "$1"); }

test_expect_success 'the node starts' 'start_rails && start_front && start_gitaly 1'

for format in sha1 sha256; do
  test_expect_success "$format: two repositories are filled" 'git init --quiet --object-format $format $format && operations fill'
  test_expect_success "$format: branches and tags" 'operations references'
  test_expect_success "$format: files, submodules and patches" 'operations files'
  test_expect_success "$format: a patch cannot read what a fork lacks, but can bring it" 'operations strangers'
  test_expect_success "$format: merges, rebases, cherry-picks and reverts" 'operations merges'
  test_expect_success "$format: conflicts are listed and resolved" 'operations conflicts'
  test_expect_success "$format: a clone has every object, and none is flawed" '
    git clone --quiet --mirror "$(via http 1 $format.git)" $format.clone && git -C $format.clone fsck --strict --no-dangling'
done

test_expect_success 'no draft has left a file' 'test -d "$work/data-1" && ! find "$work/data-1" -name "draft-*" | grep .'

test_expect_success 'this test has called each RPC of its folder' 'has_called_all_of operations'

test_done
