#!/usr/bin/env bash
# Bundles, imports and mirrors over URLs, and rewriting history, through Gitaly's protocol on four nodes. All remotes are on loopback.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

# Stand-ins in the PATH of the nodes. This `git` can hold a subcommand, or hide it. This `ssh` connects nowhere.
mkdir "$work/bin"
cat >"$work/bin/git" <<END
#!/bin/sh
for word; do
  [ ! -e "$work/\$word.missing" ] || export PATH=/nonexistent GIT_EXEC_PATH=/nonexistent
  while [ -e "$work/\$word.hold" ]; do touch "$work/\$word.held" && sleep 0.05; done
done
exec "$(command -v git)" "\$@"
END
cat >"$work/bin/ssh" <<END
#!/bin/sh
{ echo "600 or less: \$(find key ! -perm /177 -exec cat {} +)"; cat known_hosts; echo; "$(command -v ssh)" -G "\$@"; } >"$work/ssh.seen" 2>/dev/null
for command; do :; done
exec sh -c "\$command"
END
chmod +x "$work"/bin/*

remotes() { WORK=$work ruby "$helpers/remotes.rb" "127.0.0.1:${port_of[4]}" "127.0.0.1:${port_of[$1]}" "${@:2}"; }

test_expect_success 'four nodes start, with one permit for each kind of process' '
  for node in 1 2 3 4; do PATH=$work/bin:$PATH start_gitaly $node "$(printf "[limits]\nchildren = 1")" || return 1; done'

for format in sha1 sha256; do
  test_expect_success "$format: bundles and range diffs are those of Git" 'remotes 1 $format bundles range_diffs'
  test_expect_success "$format: a remote is found, cloned and fetched from" 'remotes 2 $format clones fetches'
  test_expect_success "$format: a mirror gets branches and tags, and history is cleaned up" 'remotes 3 $format mirrors object_maps rewrites'
done

test_expect_success 'SSH gets its key and hosts in files, and a fetch can be interrupted' 'remotes 2 sha1 ssh interruptions'

test_expect_success 'neither a download nor a fetch keeps a query waiting' 'remotes 4 sha1 permits'

test_expect_success 'removed objects stay removed' 'remotes 3 sha1 removed_objects'

test_expect_success 'no log has a credential' '
  grep --quiet FetchRemote "$work"/4.log &&
  test_must_fail grep -E "pass(/|%2F)word|mistaken|hunter2|the key|$(printf ann:pass/ | base64)|$(printf ann:mistaken | base64)" "$work"/[1-4].log'

test_expect_success 'this test has called each RPC of its folder' 'has_called_all_of remotes'

test_done
