#!/usr/bin/env bash
# Git over SSH with stock clients and an sshd without privileges on loopback.
# usage: ssh.sh [CLIENTS]      how many fetch at once (default: 8)
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/sshd.sh
source "$(dirname "$0")/sshd.sh"

clients=${1:-8}

# Only the first node has the socket.
QUORATE_NODES=1 start_server --create-on-push true --config <(printf '[ssh]\nsocket = "%s"\n' "$QUORATE_SSH_SOCKET") || exit 1
((${QUORATE_NODES:-1} == 1)) || start_others || exit 1

# Stands in for a server without a majority.
refuse_with_503() {
  exec python3 -c 'import os, socket
listener = socket.socket(socket.AF_UNIX)
listener.bind(os.environ["QUORATE_SSH_SOCKET"])
listener.listen()
listener.settimeout(60)
while True:
    with listener.accept()[0] as client:
        client.recv(4096)
        client.sendall(b"HTTP/1.1 503 Unavailable\r\nContent-Length: 11\r\n\r\nno majority")'
}

test_expect_success 'the program does not load libgit2 and its many libraries' '
  ldd "$program" >libraries && test_must_fail grep libgit2 libraries'

test_expect_success 'other accounts may connect to the socket for SSH, and to no other' '
  same "$(stat --format=%a "$QUORATE_SSH_SOCKET" "$data/admin.sock" | xargs)" "666 600"'

test_expect_success 'a key that the server does not know gets no session' '
  "$QUORATE" user create ann --admin --server "unix:$data/admin.sock" >/dev/null && eventually listens &&
  test_must_fail git ls-remote "$remote/team/tool" 2>err && grep "Permission denied (publickey)" err'

test_expect_success 'a certificate that the host trusts gets no session' '
  ! ${GIT_SSH_COMMAND/$work\/id/$work/certified} -p "$port" 127.0.0.1 true 2>err && grep "Permission denied (publickey)" err'

test_expect_success 'push, clone and fetch over SSH, in all versions of the protocol' '
  "$QUORATE" key add laptop "$work/id.pub" --user ann --server "unix:$data/admin.sock" &&
  git init --quiet w && test_commit w one && git -C w push --quiet "$remote/team/tool.git" main &&
  for version in 0 1 2; do
    git -c protocol.version=$version clone --quiet "$remote/team/tool.git" c$version && test_commit w "more$version" &&
      git -C w push --quiet "$remote/team/tool" main && git -C c$version -c protocol.version=$version pull --quiet &&
      same "$(git -C c$version rev-parse HEAD)" "$(git -C w rev-parse HEAD)" || return 1
  done'

test_expect_success 'the first push has the default object format of the client' '
  "$QUORATE" repo create team/empty --server "unix:$data/admin.sock" && git init --quiet wide && test_commit wide one &&
  for name in wide empty; do
    git -C wide push --quiet "$remote/team/$name.git" main && git clone --quiet "$remote/team/$name.git" "$name-copy" && cmp wide/one "$name-copy/one" || return 1
  done'

test_expect_success 'git archive --remote' '
  same "$(git archive --remote="$remote/team/tool.git" main one | tar --extract --to-stdout)" one &&
  test_must_fail git archive --remote="$remote/team/missing.git" main 2>err && grep "there is no repository" err'

test_expect_success 'shallow clones are deepened, large packs arrive, branches are deleted' '
  for version in 0 2; do
    git -c protocol.version=$version clone --quiet --depth 1 "$remote/team/tool.git" s$version &&
      same "$(git -C s$version rev-list --count HEAD)" 1 && git -C s$version -c protocol.version=$version fetch --quiet --deepen 1 &&
      same "$(git -C s$version rev-list --count HEAD)" 2 || return 1
  done &&
  head -c 20000000 /dev/urandom >w/large && git -C w add large && git -C w commit --quiet --message large &&
  git -C w push --quiet "$remote/team/tool" main main:side && git clone --quiet "$remote/team/tool.git" big && cmp w/large big/large &&
  git -C w push --quiet "$remote/team/tool" :side && prints_nothing git ls-remote "$remote/team/tool" side'

test_expect_success 'a line that ends like a flush packet does not end the request' '
  git -C w push --quiet "$remote/team/deep" main~1:refs/heads/main && for version in 0 2; do
    git -c protocol.version=$version clone --quiet --depth 10000 "$remote/team/deep" deep$version || return 1
  done'

test_expect_success 'a client adds no headers, and the socket for SSH sets no scripts' '
  test_must_fail env GIT_PROTOCOL="$(printf "version=2\r\nOther: header")" $GIT_SSH_COMMAND -o SendEnv=GIT_PROTOCOL -p "$port" 127.0.0.1 2>err &&
  grep "more than one line" err &&
  curl --silent --unix-socket "$QUORATE_SSH_SOCKET" --header "Quorate-Ssh-Key: $key_id" --request DELETE http://localhost/api/v1/hooks/update | grep forbidden'

test_expect_success 'the history names the user and the key, and refusals arrive' '
  "$QUORATE" repo log team/tool --limit 1 --server "unix:$data/admin.sock" | grep ann/laptop &&
  test_must_fail git ls-remote "$remote/nowhere.git" 2>err && grep "there is no repository nowhere" err &&
  test_must_fail git -C w push "$remote/team/tool" main:refs/quorate/x 2>err && grep "remote rejected" err'

test_expect_success 'a push beyond a limit names the limit' '
  test_must_fail git -C w push "$remote/team/tool" "main:refs/heads/$(printf "%0200d/" {1..21})x" 2>err && grep bytes err &&
  "$QUORATE" repo config set team/deep receive.maxInputSize 1m --server "unix:$data/admin.sock" &&
  git init --quiet huge && head -c 80000000 /dev/zero >huge/zeros && git -C huge -c core.compression=0 add zeros &&
  git -C huge commit --quiet --message zeros &&
  test_must_fail git -C huge -c core.compression=0 push "$remote/team/deep" HEAD:refs/heads/huge 2>err && grep -Ei "size|bytes" err'

test_expect_success 'a script learns the user and the protocol' '
  printf "#!/bin/sh\necho \$QUORATE_USER by \$QUORATE_PROTOCOL\n" | "$QUORATE" hook set update - --scope team/tool --server "unix:$data/admin.sock" &&
  git -C w push "$remote/team/tool" main:told 2>said && grep "remote: ann by ssh" said'

test_expect_success 'a session makes a token, and has no shell' '
  token=$($GIT_SSH_COMMAND -p "$port" 127.0.0.1 token create new --expires 2d) && [[ $token == qrt_* ]] &&
  QUORATE_TOKEN=$token "$QUORATE" whoami --server "$url" | grep "ann, with token new" &&
  test_must_fail $GIT_SSH_COMMAND -p "$port" 127.0.0.1 2>err && grep "hello ann" err &&
  test_must_fail $GIT_SSH_COMMAND -p "$port" 127.0.0.1 "id; ls" 2>err && grep "no shell" err'

test_expect_success 'a token of a session has the limits that were asked for' '
  $GIT_SSH_COMMAND -p "$port" 127.0.0.1 token create limited --scope team/ --level read &&
  "$QUORATE" token list --user ann --server "unix:$data/admin.sock" | grep "^limited .*read .*team/" &&
  test_must_fail $GIT_SSH_COMMAND -p "$port" 127.0.0.1 token create typo --expire 1d 2>err && grep usage err'

# add_key NAME OPTIONS...: Ann adds a new key, with the credential that these options of curl send.
add_key() {
  ssh-keygen -q -t ed25519 -N "" -f "$work/$1" &&
    curl --silent --fail "${@:2}" --json "{\"name\":\"$1\",\"key\":\"$(<"$work/$1.pub")\"}" "$url/api/v1/users/ann/keys"
}
sign_in() { curl --silent --fail --cookie-jar jar --request POST --oauth2-bearer "$1" "$url/api/v1/session"; }
test_expect_success 'a key expires with the token that adds it, and so do its tokens, but not with a session' '
  add_key brief --oauth2-bearer "$token" && QUORATE_TOKEN=$token "$QUORATE" key list --server "$url" | grep "^brief .*(expires 2" &&
  ${GIT_SSH_COMMAND/$work\/id/$work/brief} -p "$port" 127.0.0.1 token create derived &&
  QUORATE_TOKEN=$token "$QUORATE" token list --server "$url" | grep "^derived .* 2[0-9-]*  *never" &&
  GIT_SSH_COMMAND=${GIT_SSH_COMMAND/$work\/id/$work/brief} git -C w push "$remote/team/tool" main:brief 2>said && grep "SSH key ann/brief expires" said &&
  sign_in "$token" && add_key in-browser --cookie jar | grep "\"expires_unix\":[1-9]" &&
  sign_in "$($GIT_SSH_COMMAND -p "$port" 127.0.0.1 token create lasting)" && add_key lasting --cookie jar | grep "\"expires_unix\":null"'

test_expect_success "$clients fetches at once all get their answer" '
  git init --quiet small && test_commit small one && git -C small push --quiet "$remote/team/small" main &&
  fetches=() && for ((i = 0; i < clients; i++)); do
    { git init --quiet --bare "many/$i" && git -C "many/$i" fetch --quiet "$remote/team/small" main; } 2>"fetch$i.err" &
    fetches+=($!)
  done &&
  { wait_for_all "${fetches[@]}" || { cat fetch*.err && false; }; }'

test_expect_success 'a removed key ends at once' '
  "$QUORATE" key remove laptop --user ann --server "unix:$data/admin.sock" &&
  test_must_fail git ls-remote "$remote/team/tool" 2>err && grep "Permission denied (publickey)" err &&
  test_must_fail "$program" session "$key_id" 2>err && grep "key is unknown" err'

test_expect_success 'a client reads that the server is unavailable, and its key can do nothing else' '
  mv "$QUORATE_SSH_SOCKET" real.sock && { refuse_with_503 & } && refuser=$! && eventually test -S "$QUORATE_SSH_SOCKET" &&
  test_must_fail git ls-remote "$remote/team/tool" 2>err && grep "server on this machine is unavailable.*no majority" err &&
  test_must_fail $GIT_SSH_COMMAND -p "$port" 127.0.0.1 "touch $work/ran" 2>err && grep "try again" err && test ! -e "$work/ran" &&
  kill "$refuser" && mv real.sock "$QUORATE_SSH_SOCKET"'

test_done
