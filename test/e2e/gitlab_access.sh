#!/usr/bin/env bash
# The port for GitLab: its token, TLS, deadlines and bad input. GitLab's repositories are closed to other clients.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

name=gitlab/default/project

transport() { ruby "$helpers/transport.rb" "127.0.0.1:${port_of[1]}" project.git "$1"; }
exists() { gitaly "${1:-1}" RepositoryService/RepositoryExists project.git; }
has_ended() { curl --silent "$url/metrics" | grep '^quorate_gitlab_calls_total.*SSHReceivePack' | grep --ignore-case "code=\"$1"; }
by_socket() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
as() { echo "http://x:$(sed -n 's/^token: //p' "$1")@${url#http://}"; }
start_with_tls() { start_gitaly "$1" "" --tls-cert "$PWD/tls/127.0.0.1.crt" --tls-key "$PWD/tls/127.0.0.1.key"; }
# How many TCP ports the node listens on.
ports() {
  awk '$4 == "0A" { print "socket:[" $10 "]" }' /proc/net/tcp |
    grep --count --fixed-strings --file <(find "/proc/${pid[1]}/fd" -lname 'socket:*' -printf '%l\n')
}

test_expect_success 'without [gitlab] the node has one port less' '
  start_member 1 && without=$(ports) && stop_member 1 && start_gitaly 1 && same "$(ports)" $((without + 1))'

test_expect_success 'the first repositories of a storage are created at once' 'transport creations'

test_expect_success 'the history names the user of GitLab' '
  start_rails && start_front &&
  git init --quiet w && test_commit w first && git -C w push --quiet "$(via http 1 project.git)" main &&
  by_socket repo log $name >log && grep gitlab:user-1 log'

test_expect_success 'a missing, wrong or old token is refused' 'transport tokens'
test_expect_success 'health needs no token' 'transport health'
test_expect_success 'an RPC that is not built answers UNIMPLEMENTED' 'transport unimplemented'
test_expect_success 'each RPC refuses a repository that is not named or does not exist' 'transport targets'
test_expect_success 'an unreadable or oversized message fails its call only' 'transport bad_messages'
test_expect_success 'garbage ends its connection only' 'transport garbage'
test_expect_success 'the node ends a call at its deadline' 'transport deadline && eventually has_ended deadline'
test_expect_success 'it ends a call that the client has cancelled' 'eventually has_ended cancel | transport cancel && has_ended cancel'

test_expect_success 'a server without users shows the repository to no client of HTTP' '
  test_must_fail git ls-remote "$url/$name.git" && test_must_fail git -C w push "$url/$name.git" main:other &&
  test_must_fail git -C w push "$url/gitlab/default/new.git" main &&
  test_must_fail "$QUORATE" repo info $name --server "$url" && test_must_fail "$QUORATE" repo fork $name copy --server "$url" &&
  git -C w push --quiet "$url/own.git" main && "$QUORATE" repo list --server "$url" >list && grep own list && ! grep gitlab list'

test_expect_success 'the local socket reads it, but creates nothing in the storage' '
  by_socket repo list >list && grep $name list && by_socket repo info $name &&
  test_must_fail by_socket repo create gitlab/default/new && test_must_fail by_socket repo fork own gitlab/default/new'

test_expect_success 'the token opens no other repository' '
  fails_with InvalidArgument gitaly 1 RepositoryService/HasLocalBranches ../../own.git &&
  fails_with NotFound gitaly 1 RepositoryService/HasLocalBranches own.git'

test_expect_success 'a grant on * does not open it; an administrator and a grant on its prefix read, but do not push' '
  by_socket user create ann --admin >ann && by_socket user create bob >bob && by_socket grant set bob write "*" &&
  git ls-remote "$(as bob)/own.git" && test_must_fail git ls-remote "$(as bob)/$name.git" && by_socket grant set bob write gitlab/default/ &&
  for user in ann bob; do
    git ls-remote "$(as $user)/$name.git" | grep main && test_must_fail git -C w push "$(as $user)/$name.git" main:other || return 1
  done'

test_expect_success 'a webhook hears of it only if its scope names the storage' '
  by_socket webhook add wide http://127.0.0.1:9/ --scope gitlab/ && by_socket webhook add narrow http://127.0.0.1:9/ --scope gitlab/default/ &&
  by_socket webhook list $name >list && grep narrow list && ! grep wide list &&
  by_socket webhook remove wide && by_socket webhook remove narrow'

test_expect_success 'an administrator does not move its HEAD' '
  test_must_fail by_socket repo set $name --default-branch main 2>said && grep "belongs to GitLab" said'

test_expect_success 'nor rename it, or move another repository beside it' '
  test_must_fail by_socket repo rename $name elsewhere 2>why && grep "belongs to GitLab" why && by_socket repo create outsider &&
  test_must_fail by_socket repo rename outsider gitlab/default/outsider 2>why && grep "belongs to GitLab" why && by_socket repo delete outsider'

test_expect_success 'nor write to it through the JSON API' '
  for route in commits merges refs; do
    curl --silent --json {} --unix-socket "$work/data-1/admin.sock" "http://localhost/api/v1/repositories/$name.git/$route" | grep "belongs to GitLab" || return
  done'

test_expect_success 'it is restored from the archive into its storage' '
  stop_member 1 && mkdir "$work/archive" && start_gitaly 1 "$(printf "[backup]\ntarget = \"%s\"" "$work/archive")" &&
  git -C w push --quiet "$(via http 1 project.git)" main:other &&
  eventually by_socket repo restore $name --as gitlab/default/copy && gitaly 1 RepositoryService/HasLocalBranches copy.git | grep true'

test_expect_success 'a socket that is in use, or has no folder, is refused before the node joins' '
  for socket in "$work/data-1/admin.sock:in use" "$work/none/socket:folder is missing"; do
    configure 5 "socket = \"${socket%:*}\"" &&
      test_must_fail "$QUORATE" serve --data "$work/data-5" --http 127.0.0.1:0 --peer 127.0.0.1:0 --config "$work/5.toml" 2>said &&
      grep "${socket##*:}" said || return 1
  done && by_socket repo list'

test_expect_success 'two tokens are valid while the file has both' '
  stop_member 1 && printf "%s\n" the-next-token "$GITALY_TOKEN" >"$work/token" && start_gitaly 1 &&
  exists && GITALY_TOKEN=the-next-token exists &&
  stop_member 1 && echo the-next-token >"$work/token" && start_gitaly 1 &&
  fails_with PermissionDenied exists && GITALY_TOKEN=the-next-token exists'

test_expect_success 'with a certificate the port speaks TLS only' '
  stop_member 1 && echo "$GITALY_TOKEN" >"$work/token" && "$QUORATE" cluster certificates tls --node 127.0.0.1 &&
  start_with_tls 1 &&
  GITALY_CA=tls/ca.crt transport tokens && fails_with Unavailable exists'

test_expect_success 'nodes relay calls over TLS' '
  export GITALY_CA=$PWD/tls/ca.crt && for node in 2 3 4; do start_with_tls $node || return 1; done &&
  for node in 1 2 3 4; do gitaly $node RepositoryService/HasLocalBranches project.git | grep true || return 1; done'

test_done
