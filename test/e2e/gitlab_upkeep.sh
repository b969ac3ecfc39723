#!/usr/bin/env bash
# GitLab's housekeeping, and the objects that are held without a visible reference, on four nodes with an archive.
# Scenarios: M-23.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"
resume_tasks choose_repack find_prunable

name=gitlab/default/project
hook_port=$(free_port)
mkdir "$work/archive"

start() { start_gitaly "$1" "$(printf '[backup]\ntarget = "%s"\n[webhooks]\nallow = "127.0.0.1"' "$work/archive")"; }
upkeep() { (cd w && ruby "$helpers/upkeep.rb" "127.0.0.1:${port_of[$1]}" project.git "${@:2}"); }
push() { git -C w push --quiet "$(via http "$outsider" project.git)" main; }
checksum() { gitaly "$outsider" RepositoryService/CalculateChecksum project.git; }
# fetches COMMIT [PATH]
fetches() { rm -rf f && git init --quiet f && git -C f fetch --quiet "$(via http "$outsider" "${2:-project.git}")" "$1" && git -C f fsck --no-dangling; }
is_refused() { test_must_fail fetches "$@" && upkeep "$outsider" lacks "$1" "${2:-project.git}"; }
prune_once() { admin "$1" repo gc "${3:-$name}" --prune "$2" >pruned 2>&1 && ! grep -e "nothing removed" -e "archive lacks" pruned; }
prune() { eventually prune_once "$@"; }
follower() { for node in $voters; do [[ $node == "$leader" ]] || break; done && echo "$node"; }
# shellcheck disable=SC2086  # One word for each node.
has_replicas() { find_group "$1" $name && upkeep "$1" replicas "$leader" $voters; }

start_receiver() {
  python3 -c 'import http.server, sys
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()' "$hook_port" >"$work/webhook" 2>/dev/null &
  pid[receiver]=$!
}

test_expect_success 'a repository with a webhook, a script and a consumer has replicas on three of four nodes' '
  start_rails && start_front && start_receiver && for node in 1 2 3 4; do start $node || return 1; done &&
  gitaly 1 RepositoryService/CreateRepository project.git && eventually find_group 1 $name &&
  admin 1 webhook add events "http://127.0.0.1:$hook_port/" --scope gitlab/default/ &&
  printf "#!/bin/sh\n{ git for-each-ref; cat; } >>%s/script\n" "$work" | admin 1 hook set post-receive - --scope gitlab/default/ &&
  admin 1 repo consumer create $name reader &&
  git init --quiet w && for file in a b c; do test_commit w $file || return 1; done && push'

test_expect_success 'no RPC shows the reference of a held commit' '
  before=$(checksum) && held=$(upkeep "$outsider" squash first) && same "$(checksum)" "$before" && upkeep "$outsider" hidden "$held"'

test_expect_success 'GitLab fetches it by id' '
  fetches "$held" && same "$(git -C f rev-parse "$held:")" "$(git -C w rev-parse main:)"'

test_expect_success 'neither Rails, administrators, webhooks, scripts nor consumers see the reference' '
  same "$(upkeep "$leader" squash first)" "$held" && test_commit w d && push && tip=$(git -C w rev-parse main) &&
  admin 1 repo log $name --json >log && admin 1 repo follow $name --consumer reader --once >changes &&
  for route in "$name?refs=100" "$name.git/refs"; do
    curl --silent --fail --unix-socket "$work/data-$leader/admin.sock" "http://localhost/api/v1/repositories/$route" >"route-${#route}" || return 1
  done &&
  eventually grep --quiet " $tip refs/heads/main" "$work/script" &&
  for file in "$rails/post_receive" log changes route-* "$work/webhook" "$work/script"; do
    eventually grep --quiet "$tip" "$file" && ! grep -e refs/quorate -e "$held" "$file" || return 1
  done && admin 1 webhook remove events && admin 1 hook remove post-receive --scope gitlab/default/ && admin 1 repo consumer remove $name reader'

for way in with without; do
  test_expect_success "housekeeping at a node $way a replica removes only what was not used lately" '
    eventually find_group 1 $name && if [[ $way == with ]]; then node=$(follower); else node=$outsider; fi &&
    upkeep "$node" housekeeping $way && fetches "$held"'
done

test_expect_success 'every node reports the leader, and the checksum of each replica' '
  eventually has_replicas "$outsider" && eventually has_replicas "$(follower)"'

test_expect_success 'one node has answered each RPC of housekeeping' '
  url=${url_of[$outsider]} && has_called_all_of housekeeping'

test_expect_success 'a replica that cannot be asked fails the report' '
  eventually find_group 1 $name && victim=$leader && survivor=$(follower) && kill_member "$victim" &&
  fails_with Internal gitaly "$survivor" PraefectInfoService/RepositoryReplicas project.git && grep "node $victim" "$work/status"'

test_expect_success 'the held commit survives the loss of the leader, and pruning by the next one' '
  prune "$survivor" 1h && fetches "$held" && start "$victim"'

# From here on, further repositories make replicas move.
test_expect_success 'a fork lacks the commit' 'upkeep "$outsider" fork_without "$held"'

test_expect_success 'it survives a restore, and stays held there' '
  eventually admin 1 repo archive $name && admin 1 repo restore $name --as gitlab/default/copy && prune 1 1h gitlab/default/copy &&
  fetches "$held" copy.git && prints_nothing git ls-remote "$(via http 1 copy.git)" "refs/quorate*" &&
  prune 1 now gitlab/default/copy && is_refused "$held" copy.git'

test_expect_success 'a purge removes one held commit, and leaves the other' '
  second=$(upkeep "$outsider" squash second) && eventually admin 1 repo purge $name "$second" && is_refused "$second" && fetches "$held" &&
  eventually admin 1 repo fsck $name'

test_expect_success 'neither a push nor a commit of GitLab brings a purged object back' '
  git -C w checkout --quiet -b leak && test_commit w secret.env password && git -C w checkout --quiet main &&
  eventually admin 1 repo purge $name "$(git -C w rev-parse leak:secret.env)" && before=$(checksum) &&
  for protocol in http git; do
    test_must_fail git -C w push "$(via $protocol "$outsider" project.git)" leak 2>said && grep "was purged from this repository" said || return 1
  done && test_must_fail upkeep "$outsider" commit_file leak:secret.env 2>said && grep "was purged from this repository" said &&
  same "$(checksum)" "$before" && upkeep "$outsider" commit_file main:a'

test_expect_success 'one pruning after the grace removes the commit' '
  eventually admin 1 repo archive $name && prune 1 now && is_refused "$held"'

test_done
