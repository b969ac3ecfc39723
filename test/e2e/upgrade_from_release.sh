#!/usr/bin/env bash
# Three nodes of the real previous release are upgraded, go back, and are upgraded for good, while a client pushes.
# usage: upgrade_from_release.sh [VERSION]     the cluster version at the beginning; default: 6. Lower: it was never finalized
# QUORATE_FORMER names the program of that release. Without it the test builds one (test/compat/build_release.sh).
former=${QUORATE_FORMER:-$("$(dirname "$0")/../compat/build_release.sh" a4914435)} || exit
former_version=6 newest_version=7 first_version=${1:-6}
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_all_tasks  # The former release cannot pause them.

former=$(realpath "$former")
present=$(realpath "$QUORATE")

# run N PROGRAM: clients find the node where it was.
run() {
  [[ -s $work/$1.http ]] || free_port >"$work/$1.http"
  QUORATE=$2 start_member "$1" --create-on-push true --config "$work/config"
}
end() { kill -TERM "${pid[$1]}" && wait "${pid[$1]}" && unset "pid[$1]"; }
at() { "$present" "${@:2}" --server "${url_of[$1]}"; }
# status N EXPRESSION: prints a Python expression of the status `s`.
status() { at "$1" cluster status --json | python3 -c "import json, sys; s = json.load(sys.stdin); print($2)"; }
says() { [[ $(status "$1" "$2") == "$3" ]]; }
is_whole() { says "$1" 'all(n["alive"] for n in s["nodes"]) and not any(p["fenced"] or p["replicas_missing"] for p in s["partitions"])' True; }

# Pushes through the node in $work/via until that file is gone. Every eighth pack is too large for a log entry.
keep_pushing() {
  local number via
  for ((number = 1; ; number++)); do
    via=$(cat "$work/via" 2>/dev/null) || return 0
    head --bytes $((number % 8 ? 100 : 300000)) /dev/urandom >w/file
    git -C w add file && git -C w commit --quiet --message "$number"
    git -C w push --quiet --push-option "number=$number" "$via/tool.git" main main:refs/heads/twin 2>>"$work/failed" ||
      echo "push $number failed" >>"$work/failed"
    echo "$via" >>"$work/pushed"
  done
}
has_pushed() { (($(wc --lines <"$work/pushed") >= $1)); }
# Returns when no push through another node is under way, and some have gone through this one.
push_through() {
  echo "${url_of[$1]}" >"$work/via.new" && mv "$work/via.new" "$work/via" && eventually has_pushed $(($(wc --lines <"$work/pushed") + 4))
}
no_push_failed() { ! grep . "$work/failed"; }

# replace N PROGRAM: afterwards pushes go through the node, and it leads the repository and the directory.
replace() {
  local partition
  push_through $(($1 % 3 + 1)) && end "$1" && push_through $(($1 % 3 + 1)) && run "$1" "$2" && eventually is_whole "$1" && push_through "$1" || return
  for partition in 1 "$(status "$1" 's["partitions"][1]["id"]')"; do
    eventually at "$1" cluster transfer-leader "$partition" "$1" || return
  done
  push_through $(($1 % 3 + 1)) && no_push_failed
}
replace_all() { replace 1 "$1" && replace 2 "$1" && replace 3 "$1"; }

# has_every_push N: with its push option, for both references.
has_every_push() {
  curl --silent --fail "${url_of[$1]}/api/v1/repositories/tool/log?limit=1000" | python3 -c 'import json, sys
options = [event["push_options"] for event in json.load(sys.stdin)["events"] if event["push_options"]]
last = int(options[0][0].removeprefix("number="))
assert last >= int(sys.argv[1]) and len(options) >= min(998, 2 * last), (last, len(options))
assert options == [[f"number={last - at // 2}"] for at in range(len(options))], options' "$(wc --lines <"$work/pushed")"
}

# restores N RESTORING_PROGRAM SERVING_PROGRAM
restores() {
  "$2" restore "$work/archive" --data "$work/data-$1" && founder=$1 QUORATE=$3 start_member "$1" &&
    same "$(remote_ref tool refs/heads/main)" "$(git -C w rev-parse HEAD)" && at "$1" repo fsck tool && end "$1"
}

mkdir "$work/archive"
# configure [VERSION]: with a version, the nodes behave like a release that understands no newer one.
configure() { printf '[backup]\ntarget = "%s"\n[unsafe]\ncluster_version = %s\n' "$work/archive" "${1:-0}" >"$work/config"; }
founder=1
configure "$first_version"
for n in 1 2 3; do run "$n" "$former" || exit 1; done
configure

test_expect_success 'the former release takes pushes' '
  git init --quiet w && test_commit w begin && git -C w push --quiet "${url_of[1]}/tool.git" main && eventually has_voters 3 &&
  touch "$work/pushed" "$work/failed" && echo "${url_of[1]}" >"$work/via" && { keep_pushing & } && pid[pusher]=$! && push_through 1'

((first_version == former_version)) || test_expect_success 'the former release runs a cluster that was never finalized' '
  replace_all "$former" && eventually compgen -G "$work/archive/repositories/*/*.changes" && says 1 "s[\"version\"]" "$first_version"'

test_expect_success 'no push fails while the nodes are upgraded, and both releases prune' '
  replace 1 "$present" && for n in 3 1 2; do
    eventually says "$n" "s[\"version\"]" "$former_version" &&
    git init --quiet "gone$n" && test_commit "gone$n" "gone$n" && git -C "gone$n" push --quiet "${url_of[$n]}/other.git" +main &&
    at "$n" repo gc other --prune now || return
  done && at 1 cluster health --wait 60 && replace 2 "$present" && replace 3 "$present" && at 3 repo fork tool copy'

test_expect_success 'a node of an older release is refused' '
  printf "[unsafe]\ncluster_version = 5\n" >older && QUORATE=$former test_must_fail start_member 4 --config "$PWD/older" &&
  grep "upgrade the node with the earlier release" "$work/4.log"'

test_expect_success 'no push fails while all nodes go back, and are upgraded again' '
  replace_all "$former" && for n in 1 2 3; do has_every_push "$n" || return; done &&
  at 1 repo gc tool && at 1 repo archive tool && at 1 repo fsck copy && replace_all "$present"'

test_expect_success 'every node has every push' '
  rm "$work/via" && wait "${pid[pusher]}" && unset "pid[pusher]" && no_push_failed &&
  for n in 1 2 3; do
    has_every_push "$n" && git clone --quiet "${url_of[$n]}/tool.git" "clone$n" && git -C "clone$n" fsck --strict &&
    same "$(git -C "clone$n" rev-parse HEAD)" "$(git -C w rev-parse HEAD)" || return
  done && at 1 repo fsck tool && ! grep "replica fenced" "$work"/[123].log'

test_expect_success 'both releases restore their common archive' '
  at 1 repo archive tool && for n in 1 2 3; do end "$n" || return; done &&
  restores 5 "$former" "$present" && restores 6 "$present" "$present"'

test_expect_success 'finalizing keeps every push and the archive, and shuts out the former release' '
  founder=1 && for n in 1 2 3; do run "$n" "$present" || return; done && eventually is_whole 1 && at 2 cluster finalize &&
  for n in 1 2 3; do eventually says "$n" "s[\"version\"]" "$newest_version" && has_every_push "$n" || return; done &&
  test_commit w finalized && git -C w push --quiet "${url_of[3]}/tool.git" main && at 1 repo archive tool &&
  for n in 1 2 3; do end "$n" || return; done &&
  test_must_fail run 3 "$former" && grep "was written by another release" "$work/3.log" && restores 12 "$present" "$present"'

test_expect_success 'a single node goes back, too' '
  founder=7 && run 7 "$former" && end 7 && run 7 "$present" && git -C w push --quiet "$url/tool.git" main && at 7 repo gc tool --prune now &&
  end 7 && run 7 "$former" && same "$(remote_ref tool refs/heads/main)" "$(git -C w rev-parse HEAD)"'

test_expect_success 'a node without a replica forwards reads to the former release' '
  : >"$work/config" && founder=8 && run 8 "$former" && git -C w push --quiet "$url/tool.git" main &&
  for n in 9 10 11; do run "$n" "$present" || return; done && url=${url_of[8]} eventually has_voters 3 &&
  for n in 9 10 11; do
    api=${url_of[$n]}/api/v1/repositories/tool.git && same "$(curl --silent "${url_of[$n]}/tool/raw/main/begin")" begin &&
    curl --silent --fail "$api/text?path=begin" && curl --silent "$api/refs?filter=none" | grep -F "\"refs\":[]" || return
  done'

test_done
