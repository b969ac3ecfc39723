#!/usr/bin/env bash
# Three nodes that prove with certificates that they belong together.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# start NODE: with the files in $work/NODE.tls.
start() {
  local tls=$work/$1.tls
  start_member "$1" --peer-ca "$tls/ca.crt" --peer-cert "$tls/node.crt" --peer-key "$tls/node.key"
}
# certify AUTHORITY NODE: gives NODE a certificate of the authority, which is made if it is new.
certify() {
  mkdir -p "$work/$2.tls" && "$QUORATE" cluster certificates "$work/$1" --node "$2.example" &&
    cp "$work/$1/ca.crt" "$work/$2.tls/ca.crt" && cp "$work/$1/$2.example.crt" "$work/$2.tls/node.crt" &&
    cp "$work/$1/$2.example.key" "$work/$2.tls/node.key"
}
push_through() { test_commit w "f$((++commits))" && git -C w push --quiet "${url_of[$1]}/group/project.git" main; }
sees() { same "$(git ls-remote "${url_of[$1]}/group/project.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }
logged() { grep --quiet --fixed-strings "$2" "$work/$1.log"; }
commits=0

test_expect_success 'three nodes with certificates are a cluster, and each takes pushes' '
  for node in a b c; do certify authority $node && start $node || return 1; done && eventually has_voters 3 &&
  git init --quiet w && for node in a b c; do push_through $node || return 1; done &&
  for node in a b c; do sees $node || return 1; done'

test_expect_success 'a node without a certificate is refused, and says why' '
  { "$QUORATE" serve --data "$work/data-x" --http 127.0.0.1:0 --peer "127.0.0.1:$(free_port)" \
    --join "127.0.0.1:$(<"$work/a.peer")" 2>"$work/x.log" & } && pid[x]=$! &&
  eventually logged x "only one side uses certificates" && eventually logged a "connection refused" &&
  "$QUORATE" cluster status --json --server "$url" >status && test_must_fail grep "\"id\": 4" status'

test_expect_success 'a node that cannot join can be stopped' '
  kill -TERM "${pid[x]}" && wait "${pid[x]}"'

test_expect_success 'certificates of a new authority are used without a restart' '
  for node in a b c; do certify successor $node || return 1; done &&
  for node in a b c; do eventually logged $node "certificates read again" || return 1; done &&
  kill -TERM "${pid[c]}" && wait "${pid[c]}" && start c && push_through c && sees a && push_through a && sees c &&
  kill -0 "${pid[a]}" "${pid[b]}"'

test_expect_success 'a file that cannot be used is named' '
  echo nonsense >bad && test_must_fail "$QUORATE" serve --data "$work/data-y" --http 127.0.0.1:0 --peer "127.0.0.1:$(free_port)" \
    --peer-ca bad --peer-cert "$work/a.tls/node.crt" --peer-key "$work/a.tls/node.key" 2>refused && grep "bad" refused'

test_expect_success 'all nodes stop cleanly' '
  for node in a b c; do kill -TERM "${pid[$node]}" && wait "${pid[$node]}" || return 1; done'

test_done
