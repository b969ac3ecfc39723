#!/usr/bin/env bash
# Clones by stock git that share the answer of one `git upload-pack`.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

started() { metric quorate_git_children_started_total; }
whole() { git -C "$1" fsck --strict --no-dangling && same "$(git -C "$1" rev-parse HEAD)" "$(git -C src rev-parse HEAD)"; }
cached_files() { find "$data/views/packs" -type f | wc -l; }

# clone_at_once NUMBER [OPTION...]: into copy1, copy2, ...
clone_at_once() {
  local number=$1 i pids=()
  shift
  rm -rf copy*
  for i in $(seq "$number"); do
    git clone --quiet "$@" "$url/p.git" "copy$i" &
    pids+=($!)
  done
  for i in "${pids[@]}"; do wait "$i" || return 1; done
  for i in $(seq "$number"); do whole "copy$i" || return 1; done
}

printf "[limits]\nin_process_fetch_objects = 0\n" >"$work/git.toml"
start_server --config "$work/git.toml" || exit 1

test_expect_success 'a repository whose clones take a while' '
  git init --quiet src && for i in $(seq 400); do echo "$i" >"src/file$i" || return 1; done &&
  head -c 3000000 /dev/urandom >src/noise && git -C src add . && git -C src commit --quiet --message many &&
  git -C src push --quiet "$url/p.git" main'

test_expect_success 'clones at once, and one after them, start one process' '
  clone_at_once 8 && same "$(started)" 1 && clone_at_once 1 && same "$(started)" 1 &&
  same "$(metric quorate_pack_cache_hits_total)" 8 && test "$(cached_files)" -gt 0'

test_expect_success 'shallow clones, partial clones and the earlier protocol get their own answers' '
  clone_at_once 2 --depth 1 && same "$(git -C copy1 rev-parse --is-shallow-repository)" true &&
  clone_at_once 2 --no-checkout --filter=blob:limit=1k && clone_at_once 2 --config protocol.version=0 && same "$(started)" 4'

test_expect_success 'a push to another branch keeps the answer' '
  clone_at_once 1 --single-branch && before=$(started) && git -C src push --quiet "$url/p.git" main:other &&
  clone_at_once 1 --single-branch && same "$(started)" "$before"'

test_expect_success 'a clone after a push has the push' '
  test_commit src new && git -C src push --quiet "$url/p.git" main && clone_at_once 2 && same "$(started)" $((before + 1))'

test_expect_success 'a reference that is hidden later is in no later clone' '
  git -C src tag --annotate --message t secret && git -C src push --quiet "$url/p.git" secret && clone_at_once 2 &&
  git -C copy1 rev-parse --verify secret &&
  "$QUORATE" repo config set p uploadpack.hideRefs refs/tags/secret --server "$url" && clone_at_once 2 &&
  test_must_fail git -C copy1 rev-parse --verify --quiet secret'

test_expect_success 'a start after a crash removes the files' '
  test "$(cached_files)" -gt 0 && kill_server && start_server && same "$(cached_files)" 0 && clone_at_once 2'

test_expect_success 'switched off, each clone has its own process' '
  stop_server && printf "[cache]\npack_bytes = 0\n" | cat "$work/git.toml" - >off.toml && start_server --config off.toml &&
  clone_at_once 3 && same "$(started)" 3'

test_done
