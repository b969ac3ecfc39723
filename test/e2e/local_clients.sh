#!/usr/bin/env bash
# What a server with default settings opens to its own machine: no peer port, and without users only its own name.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# start [options]: unlike start_server, without --peer.
start() {
  : >"$work/server.out"
  "$QUORATE" serve --data "$data" --http 127.0.0.1:0 "$@" >"$work/server.out" 2>>"$work/server.log" &
  server_pid=$!
  eventually grep --quiet serving "$work/server.out" && url=$(sed -n 's/^quorate: serving \(http:[^ ]*\).*/\1/p' "$work/server.out")
}
quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
count_ports() {
  find "/proc/$server_pid/fd" -lname 'socket:*' -printf '%l\n' | tr --delete --complement '0-9\n' >sockets
  awk 'NR == FNR { own[$1] = 1; next } $4 == "0A" && own[$10] { count++ } END { print count + 0 }' sockets /proc/net/tcp
}
# gets STATUS PATH [HEADER...]
gets() {
  local header headers=()
  for header in "${@:3}"; do headers+=(--header "$header"); done
  same "$(curl --silent --output body --write-out '%{http_code}' "${headers[@]}" "$url/$2")" "$1"
}
file=app/raw/main/one

test_expect_success 'a single node listens only for clients, and takes a first push' '
  start && same "$(count_ports)" 1 && quorate cluster status --json | grep "\"peer\": *\"\"" && quorate cluster health &&
  grep "a first push creates" "$work/server.out" && git init --quiet w && test_commit w one && git -C w push --quiet "$url/app.git" main'

test_expect_success 'programs and the web UI of this machine are served' '
  for header in "Host: localhost" "Host: LocalHost:80" "Host: git.localhost" "Host: [::1]:80" "Host: 127.1.2.3" "Origin: $url" "X-Forwarded-For: 127.0.0.1, ::1" \
    "Forwarded: for=\"[::1]:4711\";proto=https;host=localhost"; do
    gets 200 $file "$header" || return 1
  done && gets 200 $file "Sec-Fetch-Site: cross-site" "Sec-Fetch-Mode: navigate"'

test_expect_success 'other names, other sites and the clients of a proxy are refused' '
  for header in "Host: pages.example" "Host: notlocalhost" "Host: 127.0.0.1.pages.example" "Host: localhost.pages.example:80" "Origin: http://pages.example" \
    "Origin: null" "Origin: http://localhost:1" "Sec-Fetch-Site: cross-site" "X-Forwarded-For: 127.0.0.1, 192.0.2.1" "X-Real-IP: 192.0.2.1" \
    "X-Forwarded-Host: git.example.org" "Forwarded: proto=https;for=192.0.2.1"; do
    gets 403 $file "$header" && gets 403 api/v1/repositories "$header" && grep "no users yet" body || return 1
  done && gets 403 $file "X-Forwarded-For: 127.0.0.1" "X-Forwarded-For: 192.0.2.1" && gets 403 metrics "Host: pages.example" &&
  test_must_fail git -C w -c http.extraHeader="Host: git.example.org" push "$url/app.git" main:other 2>said && grep "no users yet" said'

test_expect_success 'probes and the admin socket take any name' '
  for path in readyz livez api/v1/server; do gets 200 $path "Host: pages.example" || return 1; done &&
  curl --silent --fail --unix-socket "$data/admin.sock" --oauth2-bearer other http://pages.example/api/v1/repositories'

test_expect_success 'a node that cannot join learns of --peer, and joins once the key is set' '
  peer=127.0.0.1:$(free_port) && { "$QUORATE" serve --data second --http 127.0.0.1:0 --peer 127.0.0.1:0 --join "$peer" >second.out 2>second.log & } &&
  pid[second]=$! && eventually grep "cannot join yet.*restart it with --peer" second.log &&
  printf "[server]\npeer = \"%s\"\n" "$peer" >peer.toml && stop_server && start --config peer.toml && same "$(count_ports)" 2 &&
  eventually grep serving second.out'

test_expect_success '--insecure serves any name, and so does a server with users' '
  stop_server && start --config peer.toml --insecure && eventually gets 200 $file "Host: git.example.org" "X-Forwarded-For: 192.0.2.1" &&
  quorate user create ann --admin && quorate grant set anonymous read app && stop_server && start --config peer.toml &&
  eventually gets 200 $file "Host: git.example.org" "X-Forwarded-For: 192.0.2.1"'

test_done
