#!/usr/bin/env bash
# Clients push through four nodes while the repository is renamed and a node is killed.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

declare -A pusher=()
trap 'rm -f "$work/pushing"; cleanup' EXIT
start() { { [[ -s $work/$1.http ]] || free_port >"$work/$1.http"; } && start_member "$1" --create-on-push true; }
end() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" 2>/dev/null || true; } && unset "pid[$1]"; }
at() { "$QUORATE" "${@:2}" --server "${url_of[$1]}"; }
# voters NODE NAME
voters() {
  at "$1" cluster status --json | python3 -c 'import json, sys
print(*next(p["voters"] for p in json.load(sys.stdin)["partitions"] if sys.argv[1] in p["repositories"]))' "$2"
}
# Each node gets a branch, through the first name. A line of acknowledged-NODE names a commit, and one of refused-NODE a reason.
keep_pushing() {
  git init --quiet "w$1" && touch "acknowledged-$1" "refused-$1"
  while [[ -e $work/pushing ]]; do
    git -C "w$1" commit --quiet --allow-empty --message "node $1"
    if git -C "w$1" push --quiet "${url_of[$1]}/team/tool.git" "main:from-$1" 2>"said-$1"; then
      git -C "w$1" rev-parse main >>"acknowledged-$1"
    else
      cat "said-$1" >>"refused-$1" && sleep 0.1
    fi
  done
}
has_lines() { (($(wc --lines <"$1") >= $2)); }
# more_pushes NODE...
more_pushes() {
  local node
  for node; do
    eventually has_lines "acknowledged-$node" $(($(wc --lines <"acknowledged-$node") + 2)) || return
  done
}
tip() { git ls-remote "${url_of[$1]}/$2.git" "$3" | cut -f1; }

test_expect_success 'no push fails during renames, whichever name sorts first' '
  for node in 1 2 3 4; do start $node || return 1; done && at 1 repo create team/tool && members=$(voters 1 team/tool) &&
  touch "$work/pushing" acknowledged-{1,2,3,4} && for node in 1 2 3 4; do keep_pushing $node & pusher[$node]=$!; done &&
  name=team/tool && node=0 && for next in a/tool z/tool team/tool m/tool; do
    more_pushes 1 2 3 4 && at $((++node)) repo rename $name $next && name=$next || return 1
  done && more_pushes 1 2 3 4 && prints_nothing cat refused-*'

test_expect_success 'a node that was killed finds two renames, and keeps its replica' '
  lost=${members##* } && other=${members%% *} && end "$lost" &&
  eventually at "$other" repo rename m/tool b/tool && at "$other" repo rename b/tool y/tool 2>said && grep "node $lost does not answer" said &&
  more_pushes "$other" && start "$lost" && more_pushes 1 2 3 4 && rm "$work/pushing" && wait "${pusher[@]}" &&
  same "$(at "$lost" repo list)" y/tool && same "$(voters "$lost" y/tool)" "$members" &&
  ! grep -E "stray partition|replica removed|copying a partition|repository deleted" "$work"/[1-4].log'

test_expect_success 'no acknowledged push is lost' '
  for node in 1 2 3 4; do
    git clone --quiet --bare "${url_of[$node]}/b/tool.git" "clone-$node" && git -C "clone-$node" rev-list --all >all &&
    ! cat acknowledged-* | grep --invert-match --line-regexp --fixed-strings --file all || return 1
  done'

test_expect_success 'a node that has missed a swap of names does not mix up the repositories' '
  git -C w1 push --quiet "${url_of[$other]}/second.git" main && end "$lost" &&
  eventually at "$other" repo rename y/tool spare && at "$other" repo rename second y/tool --reuse-name &&
  at "$other" repo rename spare second --reuse-name && start "$lost" &&
  same "$(tip "$lost" y/tool main)" "$(git -C w1 rev-parse main)" && prints_nothing tip "$lost" second main &&
  same "$(tip "$lost" team/tool from-2)" "$(git -C w2 rev-parse main)"'

test_expect_success 'a name that is reused leads to the new repository on every node at once' '
  at 2 repo create team/tool --reuse-name &&
  for node in 1 2 3 4; do git ls-remote "${url_of[$node]}/team/tool.git" >refs && test ! -s refs || return 1; done'

test_done
