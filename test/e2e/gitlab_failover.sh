#!/usr/bin/env bash
# Commits and merges of GitLab's users on four nodes, while the leader dies again and again. Then the fate of a /post_receive that is owed.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

name=gitlab/default/project
mkdir "$work/archive"
resume_all_tasks # A fork sleeps only after its pruning and repack.

start() { start_gitaly "$1" "$(printf '[backup]\ntarget = "%s"\n[limits]\nopen_partitions = 4' "$work/archive")"; }
failover() { ruby "$helpers/failover.rb" "$@"; }
# write PATH NAME: prints the new commit.
write() { failover one "${port_of[1]}" "$@"; }
was_told() { grep --quiet " $1 refs/heads/" "$rails/post_receive"; }
all_were_told() { ! grep --invert-match --fixed-strings --file <(grep --only-matching -P '\w+(?= refs/heads/)' "$rails/post_receive") landed; }
openings() { cat "$work"/[1-4].log | grep --count "partition recovered.* partition=$partition\b"; }
others=0
# crowd_out OPENINGS: uses one more repository, and succeeds once the group has slept and has woken again.
crowd_out() {
  others=$((others + 1))
  admin $((others % 4 + 1)) repo create "other-$others" && (($(openings) > $1))
}

test_expect_success 'a repository has replicas on three of four nodes' '
  start_rails && start_front && for node in 1 2 3 4; do start $node || return 1; done &&
  gitaly 1 RepositoryService/CreateRepository project.git && git init --quiet w && test_commit w a &&
  git -C w push --quiet "$(via http 1 project.git)" main main:line-0 main:line-1 main:line-2'

for round in 1 2 3; do
  test_expect_success "writes through the other nodes go on after the leader is killed ($round)" '
    eventually find_group 1 $name && ports=() && for node in 1 2 3 4; do [[ $node == "$leader" ]] || ports+=("${port_of[$node]}"); done &&
    failover storm $round "${pid[$leader]}" "${ports[@]}" && wait_for_end "$leader" && start "$leader"'
done

test_expect_success 'without a majority, writes with and without a replica are UNAVAILABLE' '
  eventually find_group 1 $name && dead=("$leader") && for node in $voters; do [[ $node == "$leader" ]] || dead+=("$node"); done &&
  last=${dead[2]} && kill_member "${dead[0]}" && kill_member "${dead[1]}" &&
  failover each_once minority "${port_of[$last]}" "${port_of[$outsider]}" && start "${dead[0]}" && start "${dead[1]}" &&
  grep ^minority outcomes && same "$(grep --count "^minority-[0-9]* Unavailable" outcomes)" 2'

# The nodes that were left without a majority close GitLab's connections until they have a leader again.
test_expect_success 'an acknowledged write has landed once, and a refused one not at all' '
  for node in "$last" "$outsider"; do eventually is_ready "$work/data-$node" "${url_of[$node]}" || return 1; done &&
  git clone --quiet --mirror "$(via http "$outsider" project.git)" all && git -C all fsck && failover judge all >landed && test -s landed'

test_expect_success 'Rails is told of each write that has landed' 'eventually all_were_told'

# A repository delivers its owed notices in order, so those of the copies come after any that they had inherited.
test_expect_success 'neither a fork nor a restored repository inherits a notice that is owed' '
  echo 503 >"$rails/post_receive.status" && owed=$(write project.git before-copies) &&
  gitaly 1 RepositoryService/CreateFork fork.git "{\"source_repository\":{\"storage_name\":\"default\",\"relative_path\":\"project.git\"}}" &&
  eventually admin 1 repo archive $name && admin 1 repo restore $name --as gitlab/default/restored &&
  gitaly 1 RepositoryService/RemoveRepository project.git &&
  for path in fork.git restored.git; do same "$(git ls-remote "$(via http 1 $path)" main | cut -f1)" "$owed" || return 1; done &&
  in_fork=$(write fork.git in-fork) && in_restored=$(write restored.git in-restored) && rm "$rails/post_receive.status" &&
  eventually was_told "$in_fork" && eventually was_told "$in_restored" && ! was_told "$owed"'

# This comes last, because a crowded node may ask any client to try again.
test_expect_success 'such a notice survives the sleep of its group' '
  echo 503 >"$rails/post_receive.status" && owed=$(write fork.git before-sleep) && eventually find_group 1 gitlab/default/fork &&
  eventually crowd_out "$(openings)" && ! was_told "$owed" && rm "$rails/post_receive.status" && eventually was_told "$owed"'

test_done
