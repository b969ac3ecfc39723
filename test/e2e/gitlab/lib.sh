# Sourced after lib.sh by the tests in which Quorate stands in for Gitaly.
#
#   start_gitaly NODE [LINES] [options]   a member with a section [gitlab]; LINES follow that section
#   start_rails; start_front              the stand-ins for Rails, and for Workhorse and gitlab-shell
#   gitaly NODE SERVICE/RPC PATH [JSON]   one call; prints its answers as JSON, or its status
#   via http|git NODE PATH                a URL for Git; "git" leads to SSHService
# shellcheck shell=bash disable=SC2154

helpers=$source_dir/test/e2e/gitlab
rails=$work/rails
declare -A port_of=()

export GITALY_TOKEN=the-token-of-this-test GITALY_CLASSES=$work/classes
mkdir "$GITALY_CLASSES" "$rails"
protoc --proto_path "$source_dir/proto" --ruby_out "$GITALY_CLASSES" "$source_dir"/proto/gitaly/*.proto || exit 1
(umask 077 && echo "$GITALY_TOKEN" >"$work/token" && echo the-secret-of-rails >"$rails/secret")
free_port >"$rails/port"

configure() {
  port_of[$1]=${port_of[$1]:-$(free_port)}
  cat >"$work/$1.toml" <<END
[gitlab]
listen = "127.0.0.1:${port_of[$1]}"
token_file = "$work/token"
url = "http://127.0.0.1:$(<"$rails/port")"
secret_file = "$rails/secret"
${2:-}
END
}
start_gitaly() { configure "$1" "${2:-}" && start_member "$1" --config "$work/$1.toml" "${@:3}"; }

stop_member() { kill -TERM "${pid[$1]}" && wait "${pid[$1]}" && unset "pid[$1]"; }
is_gone() { ! kill -0 "${pid[$1]}" 2>/dev/null; }
wait_for_end() { eventually is_gone "$1" && { wait "${pid[$1]}"; unset "pid[$1]"; }; }
kill_member() { kill -KILL "${pid[$1]}" && wait_for_end "$1"; }

start_rails() {
  rm -f "$rails/ready"
  ruby "$helpers/rails.rb" "$rails" >>"$work/rails.log" 2>&1 &
  pid[rails]=$!
  eventually test -e "$rails/ready"
}

start_front() {
  python3 -B "$helpers/front.py" >"$work/front.port" 2>>"$work/front.log" &
  pid[front]=$!
  eventually test -s "$work/front.port"
}

via() { echo "$1://127.0.0.1:$(<"$work/front.port")/${port_of[$2]}/$3"; }
gitaly() { ruby "$helpers/call.rb" "127.0.0.1:${port_of[$1]}" "${@:2}"; }

# fails_with STATUS COMMAND...
fails_with() {
  test_must_fail "${@:2}" >"$work/status" && same "$(cut -d: -f1 "$work/status")" "$1"
}

# served FOLDER...: the RPCs that these folders of src/gitlab serve.
served() { (cd "$source_dir/src/gitlab" && grep --recursive --no-filename --only-matching --include '*.cc' --exclude '*_test.cc' -P '\{"\K\w+Service/\w+' "$@" | sort -u); }
# has_called_all_of FOLDER...: the node at $url has answered each of them with OK.
has_called_all_of() {
  curl --silent "$url/metrics" | grep '^quorate_gitlab_calls_total.*code="OK"' | grep --only-matching -P 'rpc="\K[^"]*' | sort >"$work/answered" &&
    served "$@" >"$work/served" && test -s "$work/served" && ! comm -23 "$work/served" "$work/answered" | grep .
}

# admin NODE COMMAND...: as an administrator.
admin() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }

# find_group NODE NAME: sets $partition, $leader, $voters and $outsider, which is the one of four nodes without a replica.
find_group() {
  read -r partition leader outsider voters < <(admin "$1" cluster status --json | python3 -c 'import json, sys
group = next(p for p in json.load(sys.stdin)["partitions"] if sys.argv[1] in p["repositories"])
if group["leader"] and len(group["voters"]) == 3:
    print(group["id"], group["leader"], *({1, 2, 3, 4} - set(group["voters"])), *group["voters"])' "$2")
  [[ -n $partition && -n $leader && -n $outsider && -n $voters ]]
}
