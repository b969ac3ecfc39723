#!/usr/bin/env bash
# Each limit of one push in docs/operating/limits.md, on three nodes and through a follower. None causes an election.
# Packs and objects get lower limits, which fit on a disk. The nodes need about 10 GB of memory together.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_all_tasks  # The limits hold beside them.

references=${REFERENCES:-1000000}
if (($(awk '/^MemAvailable/ { print $2 }' /proc/meminfo) < references * 10)); then
  echo "skipped: too little memory; set REFERENCES"
  exit 77
fi
object_bytes=$((128 << 20))
pack_bytes=$((160 << 20))
zero=$(printf '%040d' 0)
printf '[limits]\nobject_bytes = %d\npack_bytes = %d\n' "$object_bytes" "$pack_bytes" >"$work/config"

partition='' first_terms=''

# group MEMBER: of the repository's partition in the status.
group() {
  "$QUORATE" cluster status --json --server "$url" | python3 -c 'import json, sys
print(next(p[sys.argv[1]] for p in json.load(sys.stdin)["partitions"] if p["repositories"]))' "$1"
}
terms() { grep --no-filename "leading.* partition=$partition " "$work"/[123].log | grep --only-matching 'term=[0-9]*' | sort; }

# Every node has applied all pushes, and no other leader was elected.
term_stays() {
  local node
  for node in 1 2 3; do
    curl --silent --show-error --fail --output /dev/null "${url_of[$node]}/api/v1/repositories/big.git/refs?prefix=refs/heads/" || return
  done
  same "$(terms)" "$first_terms"
}

# send FOLDER COUNT NAME_BYTES OLD NEW [OPTIONS OPTION_BYTES]: one push, whose answer goes to `report`.
# `git push` would first list all references, and compare each with each.
send() {
  python3 - "$@" >request <<'END' || return
import sys
folder, count, size, old, new, options, option_size = (*sys.argv[1:], 0, 0)[:7]
def packet(text: str) -> None:
    sys.stdout.write(f"{len(text) + 4:04x}{text}")
prefix = (f"refs/{folder}/" + ("n" * 200 + "/") * 30)[:int(size) - 7]
for i in range(int(count)):
    packet(f"{old} {new} {prefix}{i:07}" + ("" if i else "\0report-status push-options"))
sys.stdout.write("0000")
for _ in range(int(options)):
    packet("o" * int(option_size))
sys.stdout.write("0000")
END
  git -C w pack-objects --quiet --stdout </dev/null >>request &&
    curl --silent --show-error --header 'Content-Type: application/x-git-receive-pack-request' --data-binary @request \
      "$url/big.git/git-receive-pack" >report && head --bytes 1500 report
}
accepted() { send "$@" && same "$(grep --count 'ok refs/' report)" "$2"; }
# refused WORDS ARGUMENTS_OF_SEND...
refused() { send "${@:2}" && grep --quiet "$1" report && ! grep --quiet 'ok refs/' report; }

# push_files BRANCH BYTES...: a commit with a random file of each size.
push_files() {
  local bytes
  git init --quiet "$1" && git -C "$1" config core.compression 0 && git -C "$1" config core.bigFileThreshold 1m || return
  for bytes in "${@:2}"; do head --bytes "$bytes" /dev/urandom >"$1/$bytes" || return; done
  git -C "$1" add . && git -C "$1" commit --quiet --message files && git -C "$1" push "$url/big.git" "main:$1"
}

# Node 1 leads the catalog and node 2 the repository, so the balancer has nothing to do.
test_expect_success 'three nodes have a repository' '
  for node in 1 2 3; do start_member $node --config "$work/config" || return; done && eventually has_voters 3 &&
  "$QUORATE" repo create big --server "${url_of[2]}" && eventually has_voters 3 &&
  git init --quiet w && test_commit w one && test_commit w two && git -C w push --quiet "$url/big.git" main &&
  one=$(git -C w rev-parse main~) && two=$(git -C w rev-parse main) &&
  partition=$(group id) && url=${url_of[$(($(group leader) % 3 + 1))]} && first_terms=$(terms) && term_stays'
((failed == 0)) || test_done

test_expect_success 'the name of a reference' '
  accepted name 1 1024 $zero $one && refused "ng refs/" name 1 1025 $zero $one && refused 4096 name 1 4097 $zero $one &&
  accepted "$(printf %0250d 0)" 1 300 $zero $one && refused "longer than 250" "$(printf %0251d 0)" 1 300 $zero $one && term_stays'

test_expect_success 'push options' '
  refused "more than 1000" options 1 30 $zero $one 1001 1 && refused 16384 options 1 30 $zero $one 1 16385 &&
  accepted options 1000 30 $zero $one 1000 16384 && term_stays'

test_expect_success 'an object and a pack' '
  push_files largest $object_bytes $((pack_bytes - object_bytes - 100000)) &&
  test_must_fail push_files object $((object_bytes + 1)) 2>why && grep "larger than $object_bytes" why &&
  test_must_fail push_files pack $object_bytes $((pack_bytes - object_bytes)) 2>why && grep "larger than $pack_bytes" why &&
  rm -rf largest object pack && term_stays'

test_expect_success 'the log entry' '
  refused "at most $((128 << 20)) fit" long 128000 1024 $zero $one && accepted long 126000 1024 $zero $one && term_stays'

test_expect_success 'the number of references' '
  refused "more than 1000000" many 1000001 60 $zero $one && accepted many $references 60 $zero $one && term_stays'

test_expect_success 'as many with an old and a new value' '
  accepted many $references 60 $one $two && term_stays &&
  for node in 1 2 3; do same "$(git ls-remote "${url_of[$node]}/big.git" | grep --count "^$two.refs/many/")" $references || return; done'

test_done
