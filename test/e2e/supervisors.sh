#!/usr/bin/env bash
# The server under what starts, probes and stops it: systemd, a terminal, a container's runtime, the kubelet and tools/run.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

real=$QUORATE
# `gate NAME` creates the file NAME in $work/held, and waits until that folder is gone. Git passes it in a push and a clone.
mkdir "$work/bin" && cat >"$work/gate" <<EOF && cat >"$work/bin/git" <<EOF && chmod +x "$work/bin/git" || exit 1
touch "$work/held/\$1" 2>/dev/null
while [ -d "$work/held" ]; do sleep 0.1; done
EOF
#!/bin/sh
case "\$*" in
  *index-pack*) [ ! -e "$work/held/script" ] || sh "$work/gate" push ;;
  *upload-pack*) sh "$work/gate" clone ;;
esac
exec "$(command -v git)" "\$@"
EOF

# start_under WORDS...: starts the server as an argument of these words.
start_under() {
  printf '#!/bin/sh\nPATH=%q:$PATH exec %s %q "$@"\n' "$work/bin" "$*" "$real" >"$work/wrapped" && chmod +x "$work/wrapped" &&
    QUORATE=$work/wrapped start_server
}

children_of() { cat "/proc/$1"/task/*/children 2>/dev/null; }
descendants_of() {
  local child
  for child in $(children_of "$1"); do
    echo "$child" && descendants_of "$child"
  done
}

# begin_requests: a large push whose attributes Git checks, a push with a script and a shallow clone. Returns when each waits for a child of the server.
begin_requests() {
  clients=()
  rm -rf "$work/held" copy && mkdir "$work/held" || return
  git -C small push --quiet "$url/checked/small$count.git" main &
  clients+=($!)
  eventually test -e "$work/held/script" || return
  git -C large push --quiet "$url/large$count.git" main &
  clients+=($!)
  git clone --quiet --bare --shallow-since=2001-01-01 "$url/small.git" copy &
  clients+=($!)
  eventually test -e "$work/held/push" && eventually test -e "$work/held/clone"
}

is_closed() { ! curl --silent --output /dev/null "$1/livez"; }
# The requests go on only when the server drains.
requests_end_well() { eventually is_closed "$url" && rm -r "$work/held" && wait_for_all "${clients[@]}" "$server_pid" && server_pid=; }

# Sends the signals that systemd.kill(5) derives from the shipped unit.
systemctl_stop() {
  local unit=$source_dir/packaging/quorate.service.in others=()
  ! grep --extended-regexp '^(ExecStop|KillSignal)=' "$unit" || return
  grep --line-regexp KillMode=mixed "$unit" || mapfile -t others < <(descendants_of "$server_pid")
  kill -TERM "$server_pid" "${others[@]}"
}

test_expect_success 'repositories and a script' '
  git init --quiet small && test_commit small file && git init --quiet large && head --bytes 5M /dev/urandom >large/file &&
  echo "* -text" >large/.gitattributes && git -C large add . && git -C large commit --quiet --message large && start_server && git -C small push --quiet "$url/small.git" main &&
  printf "#!/bin/sh\nsh %s/gate script\n" "$work" >script && "$QUORATE" hook set pre-receive script --scope checked/ --server "unix:$data/admin.sock" && stop_server'

test_expect_success 'systemctl stop lets running requests end' '
  start_under && begin_requests && systemctl_stop && requests_end_well'
kill_server

test_expect_success 'so does Ctrl-C, which signals the process group' '
  start_under setsid && begin_requests && kill -INT -- "-$server_pid" && requests_end_well'
kill_server

container=(unshare --map-root-user --pid --mount-proc --kill-child)
if "${container[@]}" true 2>/dev/null; then
  test_expect_success 'so does the stop of a container, which signals process 1' '
    start_under "${container[@]}" && begin_requests && kill -TERM $(children_of "$server_pid") && requests_end_well'
  kill_server
fi

# tools/run with this build, and with ports that are free. It leads a process group, as in a terminal.
start_tools_run() {
  mkdir -p clone/{tools,build/release/src/server} && ln --symbolic "$real" clone/build/release/src/server/quorate &&
    printf '%s\n' 'set -euo pipefail; cd "$(dirname "$0")/.."' {say,require_toolchain,require_apt,install_packages,build}'() { echo "$@"; }' >clone/tools/lib.sh &&
    sed "s/\$((698\([01]\) + 100 \* \$\?\([a-z0-9]*\)))/\${ports[2 * \$\2 + \1]}/g; 1a ports=($(for _ in {1..8}; do free_port; done | xargs))" \
      "$source_dir/tools/run" >clone/tools/run || return
  PATH=$work/bin:$PATH env --default-signal=INT setsid bash clone/tools/run --nodes 3 --data "$work/cluster" >said &
  pid[run]=$!
  eventually grep "3 nodes are one cluster" said && url=$(sed -n 's/^node 2: \([^ ]*\).*/\1/p' said) &&
    read -r -a other_pids < <(sed -n 's/.*(process \([0-9]*\),.*/\1/p' said | xargs)
}

test_expect_success 'Ctrl-C lets the nodes of tools/run drain' '
  start_tools_run && git -C small push --quiet "$url/small.git" main && rm -rf "$work/held" copy && mkdir "$work/held" &&
  { git clone --quiet --bare --shallow-since=2001-01-01 "$url/small.git" copy & } && client=$! && eventually test -e "$work/held/clone" &&
  kill -INT -- "-${pid[run]}" && eventually is_closed "$url" && rm -r "$work/held" && wait "$client" &&
  { wait "${pid[run]}" || true; } && for node in "${other_pids[@]}"; do test_must_fail kill -0 "$node" || return 1; done'
rm -rf "$work/held"

# occupy: keeps the only connection busy with a request whose body never comes.
occupy() {
  python3 -c 'import socket, ssl, sys, time
while True:
    client = ssl.create_default_context(cafile=sys.argv[2]).wrap_socket(socket.create_connection(("127.0.0.1", sys.argv[1])), server_hostname="127.0.0.1")
    client.sendall(b"POST /small.git/git-upload-pack HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 99\r\nExpect: 100-continue\r\n"
                   b"Content-Type: application/x-git-upload-pack-request\r\n\r\n")
    if client.recv(99).startswith(b"HTTP/1.1 100"):
        print("busy", flush=True)
        time.sleep(600)' "${url##*:}" tls/ca.crt >occupied &
  pid[occupier]=$!
  eventually test -s occupied
}
status_of() { curl --silent --cacert tls/ca.crt --output /dev/null --write-out '%{http_code}' "$@"; }

test_expect_success 'a node whose connections are all busy is alive, over HTTPS and with the PROXY protocol' '
  "$QUORATE" cluster certificates tls --node 127.0.0.1 && other_pids=() &&
  printf "[server]\nproxy_protocol_from = \"127.0.0.1\"\n[limits]\nconnections = 1\n" >full.toml &&
  start_server --config full.toml --tls-cert tls/127.0.0.1.crt --tls-key tls/127.0.0.1.key && occupy &&
  same "$(status_of "$url/livez") $(status_of --haproxy-protocol "$url/livez")" "200 200" &&
  same "$(status_of "$url/readyz") $(status_of --haproxy-protocol "$url/api/v1/server")" "503 503" &&
  kill "${pid[occupier]}" && stop_server'

test_done
