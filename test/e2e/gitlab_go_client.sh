#!/usr/bin/env bash
# Stock Git through Gitaly's Go client, which gitlab-shell and Workhorse use, on four nodes with and without TLS.
# The first run downloads and builds that client.
[[ $(go env GOVERSION 2>/dev/null) =~ ^go1\.([0-9]+) ]] && ((BASH_REMATCH[1] >= 25)) || {
  echo "Gitaly's client needs Go 1.25 or newer"
  exit 77
}
own_home=$HOME  # With the caches and settings of Go.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

HOME=$own_home XDG_CONFIG_HOME='' NO_PROXY='' no_proxy='' go build -C "$helpers/shell" -buildvcs=false -o "$work/shell" || exit 1
export GIT_SSH=$work/shell GIT_SSH_VARIANT=ssh GITALY_SCHEME=tcp

options=()
at() { echo "ssh://127.0.0.1:${port_of[$1]}/project.git"; }
start_cluster() {
  local node
  for node in 1 2 3 4; do start_gitaly "$GITALY_SCHEME$node" "" "${options[@]}" || return; done
  gitaly "${GITALY_SCHEME}1" RepositoryService/CreateRepository project.git
}

start_rails || exit 1
for GITALY_SCHEME in tcp tls; do
  if [[ $GITALY_SCHEME == tls ]]; then
    for node in 1 2 3 4; do kill_member "tcp$node" 2>/dev/null; done
    "$QUORATE" cluster certificates "$work/tls" --node 127.0.0.1 >/dev/null || exit 1
    options=(--tls-cert "$work/tls/127.0.0.1.crt" --tls-key "$work/tls/127.0.0.1.key")
    export GITALY_CA=$work/tls/ca.crt SSL_CERT_FILE=$work/tls/ca.crt
    founder=
  fi

  test_expect_success "$GITALY_SCHEME: each node takes a push of 5 MB" '
    start_cluster && rm -rf w && git init --quiet w && for node in 1 2 3 4; do
      head -c 5000000 /dev/urandom >w/$node && git -C w add $node && git -C w commit --quiet --message $node &&
      git -C w push "$(at $GITALY_SCHEME$node)" main 2>said && grep "Rails was told" said && ! grep shell: said || return 1
    done'

  test_expect_success "$GITALY_SCHEME: each node serves clones in both versions of the protocol, and archives" '
    for node in 1 2 3 4; do
      for version in 0 2; do
        rm -rf c && git -c protocol.version=$version clone --bare "$(at $GITALY_SCHEME$node)" c 2>said && ! grep shell: said &&
        same "$(git -C c rev-parse main)" "$(git -C w rev-parse main)" || return 1
      done
      git archive --remote "$(at $GITALY_SCHEME$node)" main >remote.tar && git -C w archive main | cmp - remote.tar || return 1
    done'

  test_expect_success "$GITALY_SCHEME: the user learns why Rails refuses a push" '
    echo "You may not" >"$rails/refuse" && test_must_fail git -C w push "$(at ${GITALY_SCHEME}4)" main:other 2>why &&
    rm "$rails/refuse" && grep "GitLab: You may not" why'
done

test_done
