#!/usr/bin/env bash
# A node lost or damaged files of a repository, and the others have them.
export QUORATE_NODES=3
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

fsck() { "$QUORATE" repo fsck tool --server "$1"; }
url_of() { sed -n 's/^quorate: serving \(http:[^ ]*\).*/\1/p' "$work/$1.out"; }
# pack_of DATA: the newest pack.
pack_of() { find "$1"/*/ -name 'pack-*.pack' -printf '%T@ %p\n' | sort -n | tail -1 | cut -d' ' -f2; }
has_pack() { [[ -n $(pack_of "$1") ]]; }

start_server --create-on-push true || exit 1
first=$(url_of server)
copy=$(((1 << 40) + 2)) # The storage id of the first copy of partition 2.

test_expect_success 'a whole repository is whole on all nodes' '
  git init --quiet w && for i in 1 2 3; do test_commit w "c$i" || return 1; done && git -C w push --quiet "$url/tool.git" main && fsck "$url" >said && cat said && grep "^tool is whole" said &&
  for node in "$data" "$data-2" "$data-3"; do eventually has_pack "$node" || return 1; done'

test_expect_success 'what another node has lost is replaced' '
  rm -f "$(pack_of "$data-2")" && fsck "$first" >said && cat said && grep "^node 2 was damaged (.*), and has an intact copy now" said && grep "^tool is whole" said && has_pack "$data-2" &&
  git clone --quiet "$(url_of node2)/tool.git" clone2 && git -C clone2 fsck --strict'

has_lag_gauge() { curl --silent "$(url_of node2)/metrics" | grep "^quorate_consumer_lag_entries{"; }
test_expect_success 'the copy has a folder of its own, but logs and metrics name its partition' '
  test -d "$data-2/partitions/$copy" && "$QUORATE" repo consumer create tool reader --server "$first" && eventually has_lag_gauge &&
  has_lag_gauge | grep "partition=\"2\"" && test_must_fail grep "partition=$copy" "$work/node2.log"'

test_expect_success 'a node that is damaged itself gets a copy after its answer' '
  pack=$(pack_of "$data-3") && chmod u+w "$pack" && printf "\xff\xff" | dd of="$pack" bs=1 seek=40 conv=notrunc status=none &&
  test_must_fail fsck "$(url_of node3)" >said 2>&1 && cat said && grep "^node 3: pack pack-" said && grep "now gets a copy from another one" said &&
  eventually fsck "$(url_of node3)" && git clone --quiet "$(url_of node3)/tool.git" clone3 && git -C clone3 fsck --strict &&
  test_commit w more && git -C w push --quiet "$url/tool.git" main &&
  fsck "$(url_of node3)" >said && grep "^tool is whole:" said'

misses_a_node() { "$QUORATE" cluster status --server "$first" | grep "Not reachable: node"; }
test_expect_success 'without an answer of all nodes, nothing is replaced' '
  kill -9 "${other_pids[0]}" && eventually misses_a_node && test_must_fail fsck "$first" >said 2>&1 && cat said &&
  grep "^no damage was found on node" said && grep "tool was not checked on node 2" said &&
  rm -f "$(pack_of "$data-3")" && test_must_fail fsck "$first" >said 2>&1 && cat said &&
  grep "^node 2 was not checked: " said && grep "^node 3: " said'

test_expect_success 'inspect finds a copied replica by its partition' '
  "$QUORATE" inspect "$data-2" --partition 2 >said && cat said && grep "^partition 2 tool: " said && grep "^  storage id $copy$" said'

test_done
