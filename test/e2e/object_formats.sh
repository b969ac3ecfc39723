#!/usr/bin/env bash
# The first push chooses the object format: on one node, and then on four, of which one has no replica.
# It needs Git 2.41, so git_3.sh runs it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

faults=$work/faults
mkdir "$faults"
printf '[unsafe]\nfault_points = "cluster.format_before_removal=files:%s"\n' "$faults" >"$work/held.toml"
q() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
format_of() { curl --silent --fail --unix-socket "$work/data-1/admin.sock" "http://localhost/api/v1/repositories/$1" | lfs_member object_format; }
names_below() { q repo list | grep "^$1" | xargs; }

# has NAME DIR: a new clone through the last node has the commit and the files of DIR.
has() { lfs_clones "$url/$1.git" "$2" && same "$(git -C copy rev-parse HEAD)" "$(git -C "$2" rev-parse HEAD)"; }

# while_held NAME COMMAND...: pushes `wide`, and runs the command between the copy of the repository and its removal.
while_held() {
  local point=$faults/cluster.format_before_removal hold child status=0
  : >"$point" && exec {hold}<"$point" && flock "$hold" || return
  git -C wide push "$url/$1.git" main 2>said {hold}<&- &
  child=$!
  eventually test -s "$point" && rm "$point" && "${@:2}" {hold}<&- || status=2
  exec {hold}<&-
  wait "$child" && return "$status"
  return $((status ? status : 1))
}

start_member 1 --config "$work/held.toml" || exit 1

test_expect_success 'the first push creates the repository in the format of the client' '
  git init --quiet --object-format sha1 narrow && test_commit narrow one && git init --quiet --object-format sha256 wide && test_commit wide one &&
  git -C narrow push --quiet "$url/a/narrow.git" main && git -C wide push --quiet "$url/a/wide.git" main &&
  same "$(format_of a/narrow) $(format_of a/wide)" "sha1 sha256" && has a/narrow narrow && has a/wide wide'

test_expect_success 'also if git-lfs has created it before, and all uploaded files stay' '
  git init --quiet --object-format sha256 art && git -C art lfs track "*.bin" && lfs_commit art a.bin 300000 && lfs_commit art b.bin 20 &&
  echo other >other && same "$(lfs_put "$url/b/art.git" other)" 200 &&
  lfs_push art "$url/b/art.git" && same "$(format_of b/art)" sha256 && has b/art art &&
  same "$(lfs_get "$url/b/art.git" other)" 200 && same "$(names_below b/)" b/art'

test_expect_success 'an empty repository takes either format, and keeps its settings' '
  q repo create c/narrow && git -C narrow push --quiet "$url/c/narrow.git" main && has c/narrow narrow &&
  q repo create c/wide && q repo set c/wide --description Tools &&
  git -C wide push --quiet "$url/c/wide.git" main:first && has c/wide wide && same "$(q repo config get c/wide gitweb.description)" Tools &&
  same "$(q events --scope c/wide | grep -o "repository[.][a-z]*" | xargs)" "repository.created repository.configured repository.changed" &&
  for branch in main trunk; do
    q repo create c/$branch --default-branch $branch && git -C wide push --quiet "$url/c/$branch.git" main:first &&
      git -C wide push --quiet "$url/c/$branch.git" main:$branch && git ls-remote --symref "$url/c/$branch.git" | grep "^ref: refs/heads/$branch" || return 1
  done'

test_expect_success 'a refused push does not fix the format' '
  refuses() { test_must_fail git -C "$1" push "$url/$2.git" main:closed 2>said && grep protected said; } &&
  offers() { curl --silent --fail "$url/$1.git/info/refs?service=git-receive-pack" | grep --text --only-matching "object-format=sha[0-9]*" | cut -d= -f2 | xargs; } &&
  for name in back again renamed; do
    q repo create l/$name && q repo config set l/$name protect.refs/heads/closed.push nobody &&
      same "$(lfs_put "$url/l/$name.git" other)" 200 && refuses wide l/$name || return 1
  done &&
  offered=$(offers l/back) && git -C narrow push --quiet "$url/l/back.git" main && has l/back narrow && same "$offered" "sha1 sha256" &&
  same "$(lfs_get "$url/l/back.git" other)" 200 && refuses narrow l/back &&
  refuses narrow l/again && git -C wide push --quiet "$url/l/again.git" main && has l/again wide &&
  same "$(names_below l/)" "l/again l/back l/renamed"'

test_expect_success 'a successful push or a rename after it does' '
  q repo rename l/renamed l/moved && q repo create l/emptied &&
  git -C wide push --quiet "$url/l/emptied.git" main:refs/tags/v1 && git -C wide push --quiet "$url/l/emptied.git" :refs/tags/v1 &&
  test_must_fail git -C narrow push "$url/l/again.git" main 2>said && grep "hash algorithm" said && has l/again wide &&
  for name in emptied moved; do
    test_must_fail git -C narrow push "$url/l/$name.git" main 2>said && grep "this repository uses sha256" said || return 1
  done && same "$(offers l/emptied)" "sha256 sha1"'

test_expect_success 'a quota counts neither the repository nor its files twice' '
  q quota set k/ --repositories 1 --total 500k && q repo create k/art && git -C art lfs push --all "$url/k/art.git" &&
  q quota list | grep "(k/art)" && lfs_push art "$url/k/art.git" && has k/art art &&
  test_must_fail q repo create k/art.sha256-12345678 2>said && grep "limited to 1" said &&
  head -c 300000 /dev/urandom >more && test "$(lfs_put "$url/k/art.git" more)" -ge 400'

test_expect_success 'a format that a user has chosen stays, and the refusal names the remedy' '
  q repo create d/narrow --object-format sha1 && test_must_fail git -C wide push "$url/d/narrow.git" main 2>said &&
  grep "this repository uses sha1.*repo create NAME --object-format sha256" said &&
  q repo create d/wide --object-format sha256 && test_must_fail git -C narrow push "$url/d/wide.git" main 2>said &&
  grep "this repository uses sha256.*--object-format sha1" said && git -C wide push --quiet "$url/d/wide.git" main'

test_expect_success 'so does that of a repository with anything else that could be lost' '
  for name in emptied locked former pushed; do q repo create e/$name || return 1; done &&
  git -C narrow push --quiet "$url/e/emptied.git" main:refs/tags/v1 && git -C narrow push --quiet "$url/e/emptied.git" :refs/tags/v1 &&
  q repo rename e/former e/renamed &&
  curl --silent --fail --json "{\"path\":\"a.bin\"}" "$url/e/locked.git/info/lfs/locks" &&
  git -C narrow push --quiet "$url/e/pushed.git" main:refs/hidden/x && q repo config set e/pushed transfer.hideRefs refs/hidden &&
  for name in emptied locked renamed pushed; do
    test_must_fail git -C wide push "$url/e/$name.git" main 2>said && grep "this repository uses sha1" said || return 1
  done && same "$(names_below e/)" "e/emptied e/locked e/pushed e/renamed"'

test_expect_success 'a push that commits during the change wins, and so does an upload' '
  q repo create f/pushed && { while_held f/pushed git -C narrow push --quiet "$url/f/pushed.git" main; same $? 1; } &&
  grep "this repository uses sha1" said && has f/pushed narrow &&
  q repo create f/upload && { while_held f/upload lfs_put "$url/f/upload.git" other; same $? 1; } && grep "push again" said &&
  git -C wide push --quiet "$url/f/upload.git" main && same "$(lfs_get "$url/f/upload.git" other)" 200 &&
  same "$(names_below f/)" "f/pushed f/upload"'

test_expect_success 'two first pushes with SHA-256 both arrive' '
  q repo create g/both && while_held g/both git -C wide push --quiet "$url/g/both.git" main:second &&
  same "$(git ls-remote --heads "$url/g/both.git" | wc -l) $(names_below g/)" "2 g/both"'

test_expect_success 'a crash loses no uploaded file, and the push can be repeated' '
  for point in before after; do
    kill "${pid[1]}" && wait "${pid[1]}" &&
      start_member 1 --config <(printf "[unsafe]\nfault_points = \"cluster.format_%s_removal=crash\"\n" $point) &&
      same "$(lfs_put "$url/$point/art.git" other)" 200 && test_must_fail lfs_push art "$url/$point/art.git" && { wait "${pid[1]}" || true; } &&
      start_member 1 && successor=$(q repo list | grep "^$point/art.sha256-") && same "$(lfs_get "$url/$successor.git" other)" 200 &&
      if [ $point = before ]; then q repo delete $successor; else test_must_fail q repo info $point/art && eventually q repo rename $successor $point/art; fi &&
      lfs_push art "$url/$point/art.git" && has $point/art art && same "$(lfs_get "$url/$point/art.git" other)" 200 || return 1
  done'

test_expect_success 'every node of a cluster takes the first push' '
  for node in 2 3 4; do start_member $node || return 1; done && eventually has_voters 3 &&
  for node in 1 2 3 4; do
    git -C wide push --quiet "${url_of[$node]}/h/new$node.git" main && has h/new$node wide &&
      q repo create h/empty$node && lfs_push art "${url_of[$node]}/h/empty$node.git" && has h/empty$node art || return 1
  done && same "$(names_below h/ | wc -w)" 8'

test_expect_success 'of two first pushes in different formats, one arrives whole' '
  race() { git -C "$1" push --quiet "$2/i/race.git" main && touch "$1.won"; } &&
  { race narrow "${url_of[2]}" & } && first=$! && { race wide "${url_of[3]}" || true; } && { wait $first || true; } &&
  winner=$(echo ./*.won) && has i/race "${winner%.won}" && same "$(names_below i/)" i/race'

test_expect_success 'the grants of the name stay, and the right to push suffices' '
  q user create root --admin >/dev/null && token=$(q user create bob | sed -n "s/^token: //p") &&
  q repo create j/tool && q grant set bob write j/tool && url=${url/\/\//\/\/bob:$token@} &&
  lfs_push art "$url/j/tool.git" && has j/tool art'

test_done
