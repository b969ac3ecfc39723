#!/usr/bin/env bash
# Calls of GitLab that fit in the memory only one at a time all get their whole answer.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

start_gitaly 1 $'[limits]\nmemory_bytes = 268435456' && start_rails && start_front || exit 1

# wide FOLDERS: pushes a commit with 1,000 files in each folder to the branch wideFOLDERS.
wide() {
  local folder root
  folder=$(seq --format "100644 blob $(git -C w hash-object -w --stdin <<<x)"$'\t'"SomeLongerFileName%.0f" 1000 | git -C w mktree) &&
    root=$(seq --format "040000 tree $folder"$'\t'"package-%.0f" "$1" | git -C w mktree) &&
    git -C w push --quiet "$(via http 1 p.git)" "$(git -C w commit-tree -m wide "$root"):refs/heads/wide$1"
}
# count_paths BRANCH...: four calls at once list the changed paths of these commits. Prints how many each has got.
count_paths() {
  ruby -r "$helpers/client.rb" - "127.0.0.1:${port_of[1]}" "$@" <<'RUBY'
client = Client.new(ARGV.shift)
name = 'DiffService/FindChangedPaths'
fields = { repository: { storage_name: 'default', relative_path: 'p.git' }, requests: ARGV.map { |branch| { commit_request: { commit_revision: branch } } } }
request = Client::RPCS.fetch(name).request.decode_json(fields.to_json)
puts Array.new(4) { Thread.new { client.call(name, [request]).sum { |answer| answer.paths.size } } }.map(&:value).join(' ')
RUBY
}

test_expect_success 'calls that grow before their answer' '
  gitaly 1 RepositoryService/CreateRepository p.git && git init --quiet w && wide 40 &&
  same "$(count_paths wide40)" "40000 40000 40000 40000"'

test_expect_success 'calls that grow after a part of their answer' '
  wide 10 && same "$(count_paths wide10 wide40)" "50000 50000 50000 50000"'

test_done
