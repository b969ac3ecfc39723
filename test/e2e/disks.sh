#!/usr/bin/env bash
# A disk is missing, older, damaged or another node's: the start is refused, and the command that it names works.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

stored() { find "$data" -type f -path '*/partitions/*' -exec sha256sum {} + | sort; }
has_all_tables() { same "$(cd "$data" && sha256sum db/*.sst)" "$(cd whole && sha256sum db/*.sst)"; }
# refused TEXT: the start fails with this reason, and has removed or changed no object.
refused() {
  stored >before &&
    test_must_fail timeout 60 "$QUORATE" serve --data "$data" --http 127.0.0.1:0 --peer 127.0.0.1:0 2>log &&
    tail -n 1 log | tee said && grep --quiet "^quorate: .*$1" said && same "$(stored | comm -23 before -)" ""
}
follow_advice() {
  local words
  read -ra words < <(grep --only-matching "quorate repair [^\`]*" said) && "$QUORATE" "${words[@]:1}"
}
# put PART FROM: the data directory is whole, but for this part. Without FROM it is empty.
put() { reset && rm -r "${data:?}/$1" && if (($# > 1)); then cp -a "$2/$1" "$data/$1"; else mkdir "$data/$1"; fi; }
reset() { rm -rf "$data" && cp -a whole "$data"; }
clones() { rm -rf clone && git clone --quiet "$url/$1.git" clone && same "$(git -C clone rev-parse HEAD)" "$(git -C w rev-parse HEAD)"; }
serves() { start_server && clones "$1" && stop_server; }

test_expect_success 'a node, an older copy of it, and another node' '
  start_server && stop_server && mv "$data" other && git init --quiet w && test_commit w one &&
  start_server && git -C w push --quiet "$url/first.git" main && stop_server && cp -a "$data" older &&
  start_server && git -C w push --quiet "$url/second.git" main && stop_server && cp -a "$data" whole'

test_expect_success 'a missing mount stops the start until it is back' '
  for part in partitions db; do
    put "$part" && refused "/$part lacks .* not mounted" && test_must_fail "$QUORATE" repair "$data" &&
    rmdir "$data/$part" && ln -s "$PWD/disk-$part" "$data/$part" && refused "/$part lacks .* not mounted" &&
    cp -a "whole/$part" "disk-$part" && serves second || return
  done'

test_expect_success 'the disk of another node is refused, also by the repair' '
  for part in partitions db; do
    put "$part" other && refused "/$part belongs to another node" && test_must_fail "$QUORATE" repair "$data" --accept-loss || return
  done'

test_expect_success 'an older disk is refused' '
  put partitions older && refused "/partitions is older" && "$QUORATE" inspect "$data" && put db older && refused "/db is older"'

test_expect_success 'as the last resort an older store goes on, and later repositories keep their files' '
  grep -e --accept-loss said && follow_advice && serves first &&
  later=$(ls "$data/partitions/set-aside/1") && diff -r "whole/partitions/$later" "$data/partitions/set-aside/1/$later"'

test_expect_success 'a store that has lost a file deletes no other' '
  reset && rm "$data/db/CURRENT" && refused "quorate restore" && has_all_tables &&
  reset && truncate --size -1 "$data"/db/MANIFEST-* && refused "/db is older" && has_all_tables &&
  reset && rm "$(newest_log "$data")" && refused "lost writes"'

test_expect_success 'VERSION and the marks are written again' '
  for file in VERSION partitions/NODE; do
    reset && rm "$data/$file" && refused "${file#*/}" && follow_advice && serves second &&
    damage "$data/$file" && refused "${file#*/}" && follow_advice && cmp whole/VERSION "$data/VERSION" && serves second || return
  done && damage "$data/NODE" && serves second'

reports_disk() { test_must_fail "$QUORATE" cluster health --server "$url" >health && grep "quorate repair" health; }
test_expect_success 'a mark that is lost while the node runs fails health' '
  reset && start_server && rm "$data/partitions/NODE" && eventually reports_disk && stop_server'

test_expect_success 'the directory of an earlier release gets no marks while a disk is missing' '
  rm -r "$data" && mkdir earlier && tar --extract --file "$source_dir/test/compat/e5ee062.tar.xz" --directory earlier &&
  mv "$(dirname "$(find earlier -name VERSION)")" "$data" &&
  for part in partitions db; do
    mv "$data/$part" away && mkdir "$data/$part" && refused "/$part lacks .* not mounted" && rmdir "$data/$part" && mv away "$data/$part" || return
  done && printf "[unsafe]\nfault_points = \"cluster.half_marked=crash\"\n" >crash.toml && test_must_fail start_server --config crash.toml &&
  test ! -e "$data/NODE" && start_server && stop_server && test -s "$data/NODE" && test -s "$data/partitions/NODE"'

stop() { kill -TERM "${pid[$1]}" && wait "${pid[$1]}" && unset "pid[$1]"; }
has_nodes() {
  same "$("$QUORATE" cluster status --json --server "$url" |
    python3 -c 'import json, sys; print(*(node["id"] for node in json.load(sys.stdin)["nodes"]))')" "$1"
}
rejoins_as() {
  start_member a && eventually has_nodes "2 3 $1" && eventually has_voters 3 &&
    "$QUORATE" cluster health --wait 2m --server "$url" && clones project
}
data=$work/data-a

# The references fill most of the largest table, and no start reads them.
test_expect_success 'a table that fails while the node runs is reported' '
  start_member a && start_member b && start_member c && eventually has_voters 3 &&
  seq --format "create refs/tags/t%g HEAD" 3000 | git -C w update-ref --stdin &&
  git -C w push --quiet --tags "${url_of[a]}/project.git" main && url=${url_of[a]} && clones project &&
  stop a && start_member a && stop a && damage "$(grep --files-with-matches LZ4 "$data"/db/*.sst | head -n 1)" && start_member a &&
  test_must_fail "$QUORATE" repo log project --limit 10000 --server "$url" && grep "store: damaged" "$work/a.log" >said &&
  test_must_fail "$QUORATE" cluster health --server "${url_of[b]}" >health && grep "Node 1 cannot read.*quorate repair" health'

test_expect_success 'the repair gives the node a new store, and its old data goes last' '
  stop a && follow_advice && test -d "$data/partitions/2" && test -d "$data/db/set-aside" && rejoins_as 4 &&
  eventually grep "damaged replica deleted.*partition=2" "$work/a.log" && test ! -e "$data/db/set-aside"'

test_expect_success 'a replaced disk of the objects is filled again' '
  stop a && rm -r "$data"/partitions/* && refused "not mounted" && follow_advice && rejoins_as 5'

test_expect_success 'a store that has forgotten its rejoin is not taken for that of another node' '
  stop a && rm "$(newest_log "$data")" && refused "/db is older" && follow_advice && rejoins_as 6'

test_done
