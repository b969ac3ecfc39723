#!/usr/bin/env bash
# Pushes and fetches through Gitaly's protocol on four nodes, of which one has no replica. Rails judges each push and is told of it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

project=@hashed/6b/86/project.git
fourth='' replicas=() serving=''

status() { "$QUORATE" cluster status --server "${url_of[1]}" "$@"; }
find_replicas() {
  read -r fourth "replicas[0]" "replicas[1]" "replicas[2]" < <(status --json | python3 -c 'import json, sys
status = json.load(sys.stdin)
voters = next(p["voters"] for p in status["partitions"] if any("project" in name for name in p["repositories"]))
print(*({1, 2, 3, 4} - set(voters)), *voters)')
}
push() { git -C w push "$(via "$1" "$2" $project)" "${@:3}"; }
tip() { git -C w rev-parse "${1:-main}"; }
stored() { git ls-remote "$(via http "$fourth" $project)" "refs/heads/${1:-main}" | cut -f1; }
# last ENDPOINT MEMBER
last() { tail -n 1 "$rails/$1" | python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$2"; }
# How often Rails was told that main has moved to its tip.
times_told() { grep --count "$(tip main~1) $(tip) refs/heads/main" "$rails/post_receive"; }
was_told() { (($(times_told) >= ${1:-1})); }
has_commit() { gitaly "$1" CommitService/CheckObjectsExist $project "{\"revisions\":[\"$(printf %s "$2" | base64 -w0)\"]}" >found && grep --quiet '"exists":true' found; }
lacks_commit() { ! has_commit "$@" && grep --quiet '"name"' found; }
warns() { status 2>&1 | cat >status.txt; grep --quiet "cannot tell GitLab" status.txt; }
is_calm() { ! warns; }

# What Rails sees through each node: whether a form has the old and the new commit, and which commits it lists.
saw() {
  for _ in 1 2 3 4; do
    printf '%s\n' "all: true true $1 $2" "pushed: false true $2" "store: true false $1" "objects: true false $1"
  done | diff - "$rails/seen"
}

# hold_at ENDPOINT NODE: starts a push of one more commit, and returns when Rails holds it. The node $serving has its quarantine.
hold_at() {
  rm -f "$rails/held" && touch "$rails/$1.hold" && test_commit w "held-at-$1-$count" || return
  push http "$2" main 2>said &
  pusher=$!
  eventually test -e "$rails/held" && serving=$(last allowed env | grep --only-matching -P 'quarantine-\K\d+')
}
release() { rm "$rails"/*.hold && wait "$pusher"; }
is_stopping() { ! curl --silent --output /dev/null "${url_of[$1]}/livez"; }

# crash_at POINT: a push of one more commit ends the node that serves it.
crash_at() {
  victim=${replicas[1]}
  { [[ -z ${pid[$victim]:-} ]] || stop_member "$victim"; } &&
    start_gitaly "$victim" "$(printf '[unsafe]\nfault_points = "%s=crash"' "$1")" &&
    test_commit w "$1" && test_must_fail push http "$victim" main && wait_for_end "$victim"
}

test_expect_success 'a repository has replicas on three of four nodes' '
  start_rails && start_front && for node in 1 2 3 4; do start_gitaly $node || return 1; done &&
  gitaly 1 RepositoryService/CreateRepository $project && eventually has_voters 3 && find_replicas'

test_expect_success 'Rails is asked about a push and told of it, and the user sees its message' '
  git init --quiet w && test_commit w a && push http "${replicas[0]}" --push-option ci.skip main 2>said &&
  grep "remote: Rails was told" said && same "$(stored)" "$(tip)" &&
  change="$(printf %040d 0) $(tip) refs/heads/main" &&
  same "$(last allowed changes)" "$change" && same "$(last allowed protocol)" http && same "$(last allowed user_id)" 1 &&
  same "$(last pre_receive gl_repository)" project-1 && same "$(last post_receive changes)" "$change" &&
  same "$(last post_receive identifier)" user-1 && last post_receive push_options | grep ci.skip'

test_expect_success 'while it judges, Rails reads the quarantine through every node' '
  echo "${port_of[@]}" >"$rails/callbacks" &&
  test_commit w b && push http "${replicas[1]}" main && saw a b && was_told &&
  test_commit w c && push git "$fourth" main && saw "a b" c && was_told && same "$(last allowed protocol)" ssh'

test_expect_success 'a handle that is used up or unknown is an error on every node' '
  handle=$(last allowed env | grep --only-matching "objects/quarantine-[0-9a-f-]*") &&
  for call in "$fourth $handle" "${replicas[0]} $handle" "${replicas[1]} objects/quarantine-9-0" "$fourth objects/incoming-x"; do
    fails_with FailedPrecondition gitaly "${call% *}" CommitService/ListAllCommits $project \
      "{\"repository\":{\"git_object_directory\":\"${call#* }\"}}" || return 1
  done'

test_expect_success 'a refused push shows the reason and leaves no objects' '
  echo "You may not" >"$rails/refuse" && test_commit w d &&
  for way in "http $fourth" "git ${replicas[0]}"; do
    test_must_fail push $way main 2>why && grep "GitLab: You may not" why && grep "remote rejected" why && saw "a b c" d || return 1
  done &&
  same "$(stored)" "$(tip main~1)" && lacks_commit "${replicas[0]}" "$(tip)" && same "$(times_told)" 0'
rm -f "$rails/refuse" "$rails/callbacks"

test_expect_success 'a push is refused if Rails fails or is down' '
  for endpoint in allowed pre_receive; do
    echo 500 >"$rails/$endpoint.status" && test_must_fail push http "$fourth" main 2>why &&
    rm "$rails/$endpoint.status" && grep "status 500" why || return 1
  done &&
  kill_member rails && test_must_fail push git "$fourth" main 2>why && grep "cannot be reached" why &&
  same "$(stored)" "$(tip main~1)" && lacks_commit "$fourth" "$(tip)"'

test_expect_success 'Rails learns of a push when it is back, and the status warns until then' '
  touch "$rails/leave" && start_rails && push http "$fourth" --push-option late main && wait_for_end rails && rm "$rails/leave" &&
  same "$(stored)" "$(tip)" && eventually warns && same "$(times_told)" 0 &&
  start_rails && eventually was_told && last post_receive push_options | grep late && eventually is_calm'

test_expect_success 'a notice that Rails fails is repeated once, and the push succeeds' '
  echo 500 >"$rails/post_receive.status" && test_commit w e && push http "$fourth" main && rm "$rails/post_receive.status" &&
  same "$(grep --count "$(tip)" "$rails/post_receive.failed")" 2'

test_expect_success 'a deletion asks Rails too, and the references of GitLab cannot be pushed' '
  push git "$fourth" main:topic && push git "$fourth" :topic && prints_nothing stored topic &&
  same "$(last allowed changes)" "$(tip) $(printf %040d 0) refs/heads/topic" && same "$(last post_receive changes)" "$(last allowed changes)" &&
  for ref in keep-around/x merge-requests/1/head; do
    test_must_fail push http "$fourth" main:refs/$ref 2>why && grep "remote rejected" why || return 1
  done'

test_expect_success 'pushes and clones larger than all windows arrive whole, with and without a replica' '
  git -C w checkout --quiet -b large && for way in http git; do
    head -c 2500000 /dev/urandom >w/$way && git -C w add $way && git -C w commit --quiet --message $way && push $way "$fourth" large || return 1
  done && git -C w checkout --quiet main &&
  for way in http git; do for node in "$fourth" "${replicas[0]}"; do
    rm -rf c && git clone --quiet --bare "$(via $way "$node" $project)" c && same "$(git -C c rev-parse large)" "$(tip large)" || return 1
  done; done'

test_expect_success 'shallow clones are deepened through the fourth node, in both versions of the protocol' '
  for way in http git; do for version in 0 2; do
    rm -rf c && git clone --quiet --config protocol.version=$version --depth 1 --branch main "$(via $way "$fourth" $project)" c &&
    same "$(git -C c rev-list --count HEAD)" 1 && git -C c fetch --quiet --unshallow &&
    same "$(git -C c rev-list HEAD)" "$(git -C w rev-list main)" || return 1
  done; done'

test_expect_success 'pushes through all nodes at once succeed, and Rails is told of each' '
  pushers=() && for node in 1 2 3 4; do for way in http git; do
    push $way $node "$(git -C w commit-tree -p main -m $way$node main:):refs/heads/$way$node" &
    pushers+=($!)
  done; done && for pusher in "${pushers[@]}"; do wait "$pusher" || return 1; done &&
  same "$(grep --only-matching -E "heads/(http|git)[1-4]" "$rails/post_receive" | sort -u | wc -l)" 8'

test_expect_success 'a node that stops lets Rails read the quarantine, and finishes the push' '
  echo "${port_of[@]}" >"$rails/callbacks" && hold_at allowed "${replicas[2]}" &&
  kill -TERM "${pid[$serving]}" && eventually is_stopping "$serving" && release && was_told &&
  same "$(grep --count "^pushed: false true" "$rails/seen")" 4 && wait_for_end "$serving" && start_gitaly "$serving"'
rm -f "$rails/callbacks"

for endpoint in allowed post_receive; do
  test_expect_success "the fourth node repeats a push whose node dies during /$endpoint" '
    hold_at $endpoint "$fourth" && kill_member "$serving" && release && same "$(stored)" "$(tip)" && was_told && start_gitaly "$serving"'
done

test_expect_success 'Rails was not asked again about the push that was committed' 'same "$(grep --count " $(tip) " "$rails/allowed")" 1'

test_expect_success 'a node that dies after /allowed has written nothing' '
  crash_at gitlab.after_allowed && same "$(stored)" "$(tip main~1)" && lacks_commit "$fourth" "$(tip)" && same "$(times_told)" 0 &&
  push http "$fourth" main && was_told'

test_expect_success 'if a node dies before /post_receive, another one tells Rails' '
  crash_at gitlab.before_post_receive && same "$(stored)" "$(tip)" && eventually was_told &&
  same "$(last post_receive identifier)" user-1 && same "$(last post_receive gl_repository)" project-1'

test_expect_success 'if it dies just after /post_receive, Rails is told again' '
  crash_at gitlab.after_post_receive && same "$(stored)" "$(tip)" && eventually was_told 2'

# From here on, the second repository may make replicas move.
test_expect_success 'a handle opens no other repository' '
  gitaly 1 RepositoryService/CreateRepository other.git && hold_at allowed "$fourth" &&
  handle=$(last allowed env | grep --only-matching "objects/quarantine-[0-9a-f-]*") &&
  fails_with FailedPrecondition gitaly "$fourth" CommitService/ListAllCommits other.git "{\"repository\":{\"git_object_directory\":\"$handle\"}}" &&
  release'

test_expect_success 'a notice that waits survives the death of all nodes' '
  echo 503 >"$rails/post_receive.status" && test_commit w last && push http "$fourth" main &&
  for node in 1 2 3 4; do [[ -z ${pid[$node]:-} ]] || kill_member $node || return 1; done &&
  rm "$rails/post_receive.status" && same "$(times_told)" 0 &&
  for node in 1 2 3 4; do
    configure $node || return 1
    "$QUORATE" serve --data "$work/data-$node" --http 127.0.0.1:0 --peer "127.0.0.1:$(<"$work/$node.peer")" \
      --config "$work/$node.toml" >/dev/null 2>>"$work/$node.log" &
    pid[$node]=$!
  done && eventually was_told'

test_done
