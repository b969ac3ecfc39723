#!/usr/bin/env bash
# Git LFS on four nodes, of which one has no replica of the repository. Then nodes are lost.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

voters=() fourth='' token=''

# Sets $voters and $fourth.
find_replicas() {
  local nodes
  read -r -a nodes < <("$QUORATE" cluster status --json --server "unix:$work/data-1/admin.sock" | python3 -c 'import json, sys
voters = next(p["voters"] for p in json.load(sys.stdin)["partitions"] if "team/art" in p["repositories"])
print(*sorted(voters), *({1, 2, 3, 4} - set(voters)))') && voters=("${nodes[@]:0:3}") && fourth=${nodes[3]}
}
# at NODE: the URL of the repository there.
at() { echo "http://ann:$token@${url_of[$1]#http://}/team/art.git"; }
# stored NODE FILE: prints the path of its bytes.
stored() { grep . <(find "$work/data-$1/partitions" -name "$(lfs_id "$2")"); } # find fails if a folder vanishes.
lose() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } 2>/dev/null; }

test_expect_success 'the files of the first push create the repository' '
  for node in 1 2 3 4; do start_member $node || return 1; done &&
  token=$("$QUORATE" user create ann --admin --server "${url_of[1]}" | sed -n "s/^token: //p") &&
  for n in 1 2 3 4 5 6 7 8; do lfs_commit w $n.bin $((n * 30000)) || return 1; done &&
  lfs_push w "$(at 1)" && find_replicas && [[ $fourth == [234] ]]'

test_expect_success 'the node without a replica takes files and serves them' '
  lfs_commit w large.bin 20000000 && lfs_push w "$(at $fourth)" && lfs_clones "$(at $fourth)" w && test_must_fail stored $fourth w/large.bin'

test_expect_success 'its links lead to itself, and their credential counts on every node' '
  lfs_batch "$(at $fourth)" download w/large.bin --header "X-Forwarded-Proto: https" >answer &&
  same "$(lfs_member objects.0.actions.download.href <answer)" "${url_of[$fourth]/http/https}/team/art.git/info/lfs/objects/$(lfs_id w/large.bin)" &&
  header="Authorization: $(lfs_member objects.0.actions.download.header.Authorization <answer)" &&
  for node in 1 2 3 4; do
    same "$(lfs_get "${url_of[$node]}/team/art.git" w/1.bin --header "$header")" 200 &&
    lfs_batch "${url_of[$node]}/team/art.git" upload w/1.bin --header "$header" | grep "only for downloads" || return 1
  done'

test_expect_success 'it passes on Range, HEAD and the refusal of wrong bytes' '
  same "$(lfs_get "$(at $fourth)" w/large.bin --range 19000000-)" 206 && tail -c 1000000 w/large.bin | cmp - got &&
  same "$(lfs_get "$(at $fourth)" w/large.bin --head)" 200 && grep --ignore-case "^content-length: 20000000" got &&
  eventually grep --quiet "method=HEAD" "$work/${voters[0]}.log" "$work/${voters[1]}.log" "$work/${voters[2]}.log" &&
  same "$(lfs_get "$(at $fourth)" w/.gitattributes --upload-file w/large.bin)" 400'

test_expect_success 'a replica gets a file that it has lost from another one' '
  node=${voters[1]} && eventually stored $node w/8.bin && rm "$(stored $node w/8.bin)" &&
  same "$(lfs_get "$(at $node)" w/8.bin)" 200 && cmp got w/8.bin'

test_expect_success 'a download mends damaged bytes on its way' '
  node=${voters[1]} && eventually stored $node w/large.bin && damage "$(stored $node w/7.bin)" && damage "$(stored $node w/large.bin)" &&
  same "$(lfs_get "$(at $node)" w/7.bin)" 200 && cmp got w/7.bin &&
  same "$(lfs_get "$(at $node)" w/large.bin)" 200 && cmp got w/large.bin'

test_expect_success 'concurrent downloads of a damaged file share its repair' '
  node=${voters[1]} && count_repairs() { grep --count "LFS file mended.*$(lfs_id w/large.bin)" "$work/$node.log"; } &&
  before=$(count_repairs) && damage "$(stored $node w/large.bin)" &&
  curl --silent --fail --parallel --parallel-immediate --output "copy#1" "$(at $node)/info/lfs/objects/$(lfs_id w/large.bin)?[1-8]" &&
  for n in {1..8}; do cmp copy$n w/large.bin && rm copy$n || return 1; done && same "$(count_repairs)" $((before + 1))'

test_expect_success 'an upload repairs a majority, also through a node that has not noticed the damage' '
  for node in "${voters[@]}"; do eventually stored $node w/large.bin && damage "$(stored $node w/large.bin)" || return 1; done &&
  is_intact() { cmp "$(stored $1 w/large.bin)" w/large.bin; } &&
  same "$(lfs_put "$(at "${voters[0]}")" w/large.bin)" 200 && is_intact "${voters[0]}" && { is_intact "${voters[1]}" || is_intact "${voters[2]}"; } &&
  for node in "${voters[@]}"; do eventually is_intact $node || return 1; done'

test_expect_success 'a range has no damaged byte, also if the file has lost its checksums' '
  node=${voters[1]} && has_checksums() { python3 -c "import os, sys; sys.exit(not os.listxattr(sys.argv[1]))" "$(stored $node w/large.bin)"; } &&
  lacks_attributes() { ! python3 -c "import os; os.setxattr(\"got\", \"user.probe\", bytes(1))"; } &&
  strip() { cp "$(stored $node w/large.bin)" bare && mv bare "$(stored $node w/large.bin)"; } &&
  { has_checksums || lacks_attributes; } && strip && ! has_checksums &&
  same "$(lfs_get "$(at $node)" w/large.bin --range 5-5)" 206 && { has_checksums || lacks_attributes; } &&
  strip && damage "$(stored $node w/large.bin)" && same "$(lfs_get "$(at $node)" w/large.bin --range 0-)" 206 && cmp got w/large.bin &&
  for file in w/7.bin w/large.bin; do
    damage "$(stored $node $file)" && same "$(lfs_get "$(at $node)" $file --range 1-)" 206 && tail -c +2 $file | cmp - got &&
    cmp "$(stored $node $file)" $file || return 1
  done'

test_expect_success 'a file that is lost before its entry is applied costs no replica' '
  node=${voters[1]} && printf "[unsafe]\nfault_points = \"txn.before_apply=delay:1000\"\n" >slow.toml &&
  lose $node && start_member $node --config "$PWD/slow.toml" && same "$(lfs_get "$(at $node)" w/7.bin)" 200 &&
  lfs_commit w early.bin 300000 && same "$(lfs_put "$(at "${voters[0]}")" w/early.bin)" 200 &&
  eventually stored $node w/early.bin && rm "$(stored $node w/early.bin)" &&
  same "$(lfs_get "$(at $node)" w/early.bin)" 200 && cmp got w/early.bin && test_must_fail grep "replica fenced" "$work/$node.log"'

test_expect_success 'a replica that lacks the entry of a lost file is no reason to replace the others' '
  lose "${voters[1]}" && lfs_commit w late.bin 300000 && same "$(lfs_put "$(at "${voters[0]}")" w/late.bin)" 200 &&
  rm "$(stored "${voters[0]}" w/late.bin)" "$(stored "${voters[2]}" w/late.bin)" && start_member "${voters[1]}" &&
  test_must_fail "$QUORATE" repo fsck team/art --server "unix:$work/data-${voters[0]}/admin.sock" >said 2>&1 &&
  grep "$(lfs_id w/late.bin) is missing" said && test_must_fail grep "replica fenced" "$work"/[1-4].log &&
  for node in "${voters[0]}" "${voters[2]}"; do same "$(lfs_put "$(at $node)" w/late.bin)" 200 || return 1; done &&
  eventually stored "${voters[1]}" w/late.bin'

test_expect_success 'a batch refuses uploads while the disks of most replicas are full' '
  printf "[limits]\nfree_disk_bytes = 1099511627776\n" >full.toml && head -c 100 /dev/urandom >unsent &&
  for node in "${voters[@]:1}"; do lose $node && start_member $node --config "$PWD/full.toml" || return 1; done &&
  is_refused() { lfs_batch "$(at "${voters[0]}")" upload unsent --include >answer && grep "^HTTP/1.1 507" answer; } &&
  eventually is_refused && grep "disk is almost full on node" answer &&
  for node in "${voters[@]:1}"; do lose $node && start_member $node || return 1; done &&
  has_room() { lfs_batch "$(at "${voters[0]}")" upload unsent | grep href; } && eventually has_room'

test_expect_success 'a full node has others create repositories, with the rights of the caller' '
  lose $fourth && start_member $fourth --config "$PWD/full.toml" && eventually git ls-remote "$(at $fourth)" &&
  at_full() { QUORATE_TOKEN=$1 "$QUORATE" "${@:2}" --server "${url_of[$fourth]}"; } &&
  at_full "$token" repo create team/made && at_full "$token" repo fork team/made team/forked &&
  git init --quiet plain && git -C plain commit --quiet --allow-empty -m first &&
  git -C plain push --quiet "$(at $fourth | sed s,team/art,team/pushed,)" HEAD:refs/heads/main &&
  at_full "$token" repo log team/pushed | grep ann &&
  narrow=$(at_full "$token" user create cy | sed -n "s/^token: //p") && at_full "$narrow" repo list &&
  test_must_fail at_full "$narrow" repo create team/refused 2>err && test_must_fail grep "almost full" err &&
  lose $fourth && start_member $fourth && eventually git ls-remote "$(at $fourth)"'

test_expect_success 'files outlive the node that took them, and pushes go on' '
  lfs_commit w last.bin 3000000 && lfs_push w "$(at "${voters[0]}")" && lose "${voters[0]}" &&
  lfs_clones "$(at $fourth)" w && lfs_commit w after.bin 3000000 && lfs_push w "$(at $fourth)" && lfs_clones "$(at "${voters[2]}")" w'

test_expect_success 'without a majority a batch gets 429, which the client repeats' '
  lose "${voters[1]}" && lfs_batch "$(at "${voters[2]}")" download w/1.bin --include >answer &&
  cat answer && grep "^HTTP/1.1 429" answer && grep "^Retry-After: " answer'

test_done
