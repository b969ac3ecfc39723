#!/usr/bin/env bash
# The server as a process: its limit of open files, its signals, and what a load balancer hears of it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

real=$QUORATE
# under WORDS...: from now on nodes start behind these words.
under() {
  printf '#!/bin/sh\nexec %s %q "$@"\n' "$*" "$real" >"$work/wrapped" && chmod +x "$work/wrapped" && QUORATE=$work/wrapped
}

test_expect_success 'a low soft limit of open files is raised' '
  under prlimit --nofile=256: && start_server &&
  awk "/open files/ { exit \$4 <= 256 }" "/proc/$server_pid/limits" && stop_server'

test_expect_success 'connections fit into a low hard limit' '
  under prlimit --nofile=512:512 && start_server &&
  grep "limits.connections lowered.*connections=256" "$work/server.log" && stop_server'
QUORATE=$real

# The file `settings` gets the settings of each `git index-pack`.
mkdir "$work/bin" && cat >"$work/bin/git" <<EOF && chmod +x "$work/bin/git"
#!/bin/sh
case "\$*" in *index-pack*) "$(command -v git)" config --list >"$work/settings" ;; esac
exec "$(command -v git)" "\$@"
EOF
# Runs its arguments in a container of 384 MiB, whose files are imitated.
cat >"$work/small" <<'EOF'
group=$(findmnt --noheadings --types cgroup2 --output TARGET | head -n 1)
mount -t tmpfs none "$group" && echo $((384 << 20)) >"$group/memory.max" && exec "$@"
EOF
# commit_table VERSION: a file of 16 MiB, which is large for that container.
commit_table() { head --bytes 16M <(seq "$((100000000 + $1))" 999999999) >tables/table && git -C tables add table && git -C tables commit --quiet --message "$1"; }
# count_deltas FOLDER: of the files in the packs below it.
count_deltas() { find "$1" -name 'pack-*.idx' -exec git verify-pack --verbose {} + | awk '$2 == "blob" && NF == 7' | wc --lines; }
small=(unshare --map-root-user --mount sh "$work/small")
if "${small[@]}" true 2>/dev/null; then
  test_expect_success 'Git follows the memory of the container, also in a script' '
    under env "PATH=$work/bin:\$PATH" "${small[@]}" && start_node small "$work/data-small" && QUORATE=$real &&
    printf "#!/bin/sh\necho threads: \$(git config pack.threads) \$(git config grep.threads)\n" >script &&
    "$QUORATE" hook set pre-receive script --scope "*" --server "unix:$work/data-small/admin.sock" &&
    git init --quiet large && head --bytes 4M /dev/urandom >large/file && echo "* -text" >large/.gitattributes && git -C large add . && git -C large commit --quiet --message large &&
    git -C large push "$node_url/large.git" main 2>said && kill -TERM "$node_pid" && wait "$node_pid" &&
    grep "threads: 1 1" said && grep --line-regexp pack.threads=1 "$work/settings" &&
    grep --line-regexp "core.deltabasecachelimit=$((18 << 20))" "$work/settings"'
  QUORATE=$real

  test_expect_success 'a clone by Git and a repack search for no deltas of files that are large for the container' '
    under "${small[@]}" && start_node tables "$work/data-tables" && pid[tables]=$node_pid && QUORATE=$real &&
    git init --quiet tables && git -C tables config core.compression 1 &&
    for version in 1 2; do commit_table $version && git -C tables -c pack.window=0 push --quiet "$node_url/tables.git" main || return 1; done &&
    git clone --quiet --bare --shallow-since=2001-01-01 "$node_url/tables.git" copy && same "$(count_deltas copy)" 0 &&
    "$QUORATE" repo gc tables --server "$node_url" && same "$(count_deltas "$work/data-tables")" 0'
  QUORATE=$real

  test_expect_success 'a repack keeps the deltas that a client has made of them' '
    for version in 3 4; do commit_table $version && git -C tables push --quiet "$node_url/tables.git" main || return 1; done &&
    "$QUORATE" repo gc tables --server "$node_url" && same "$(count_deltas "$work/data-tables")" 2 &&
    kill -TERM "${pid[tables]}" && wait "${pid[tables]}" && unset "pid[tables]"'
fi

readyz() { same "$(curl --silent --output /dev/null --write-out '%{http_code}' "$url/readyz")" "$1"; }
printf '[timeouts]\nannounce_stop_ms = 3600000\n' >"$work/long.toml"

test_expect_success 'a stop is announced to a load balancer, and a second signal ends the wait' '
  start_server --config "$work/long.toml" && readyz 200 && kill -TERM "$server_pid" && eventually readyz 503 &&
  git init --quiet work && test_commit work file && git -C work push "$url/tool.git" main && stop_server'

test_expect_success 'SIGHUP ends no server, not even during its stop' '
  under env --default-signal=HUP && start_server --config "$work/long.toml" && kill -HUP "$server_pid" &&
  eventually grep "only certificates are read again" "$work/server.log" && readyz 200 &&
  kill -TERM "$server_pid" && eventually readyz 503 && kill -HUP "$server_pid" && stop_server'

test_expect_success 'nor does it end a node that waits for a cluster' '
  { "$QUORATE" serve --data "$work/data-w" --http 127.0.0.1:0 --peer "127.0.0.1:$(free_port)" \
    --join "127.0.0.1:$(free_port)" 2>"$work/w.log" & } && pid[w]=$! && eventually test -s "$work/w.log" &&
  kill -HUP "${pid[w]}" && kill -TERM "${pid[w]}" && wait "${pid[w]}" && unset "pid[w]"'
QUORATE=$real

test_expect_success 'without a load balancer, and at SIGINT, the node stops at once' '
  start_server --config "$work/long.toml" && stop_server &&
  start_server --config "$work/long.toml" && readyz 200 && kill -INT "$server_pid" && wait "$server_pid" && server_pid='

test_expect_success 'a node that restarts without a majority does not stay ready' '
  start_member a && start_member b && start_member c && eventually has_voters 3 &&
  kill -KILL "${pid[@]}" && { wait "${pid[@]}" || :; } && start_member c &&
  eventually readyz 503'

test_done
