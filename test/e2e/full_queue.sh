#!/usr/bin/env bash
# A read that a queue has refused does not wait again on the other replicas: git-lfs would give up before the answer.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# download_slowly URL: with curl --limit-rate, the kernel's buffer can grow until it holds the whole file.
download_slowly() {
  exec python3 - "$1" <<'EOF'
import socket, sys, time, urllib.parse
url = urllib.parse.urlsplit(sys.argv[1])
client = socket.socket()
client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
client.connect((url.hostname, url.port))
client.sendall(f"GET {url.path} HTTP/1.1\r\nHost: {url.netloc}\r\n\r\n".encode())
while piece := client.recv(20000):
    sys.stdout.buffer.write(piece)
    time.sleep(0.1)
EOF
}

test_expect_success 'the node that was asked answers 429' '
  printf "[limits]\nlfs_transfers = 1\n" >one.toml && start_member 1 --config one.toml && start_member 2 && start_member 3 &&
  git init --quiet app && test_commit app one && git -C app push --quiet "${url_of[1]}/app.git" main && eventually has_voters 3 &&
  head --bytes 40000000 /dev/urandom >art && file=${url_of[1]}/app.git/info/lfs/objects/$(sha256sum <art | cut -c1-64) &&
  curl --silent --show-error --fail --upload-file art "$file" &&
  { download_slowly "$file" >slow & } && other_pids+=($!) && eventually test -s slow &&
  same "$(curl --silent --output answer --write-out "%{http_code}" "$file")" 429 && grep "too many LFS downloads" answer'

test_done
