#!/usr/bin/env bash
# A webhook keeps its position through retries, restores and the deletion of its owner.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# Appends "WEBHOOK REPOSITORY REFERENCE" to $work/heard for each event that it accepts. It refuses those that are a line of
# $work/refused, and appends them to $work/tried.
touch "$work/heard" "$work/refused" "$work/tried"
python3 - "$work" >"$work/receiver.out" <<'PYTHON' &
import http.server, json, pathlib, sys

work = pathlib.Path(sys.argv[1])

class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        line = f"{self.path[1:]} {event['repository']['full_name']} {event['ref'].split('/')[-1]}"
        refuses = line in (work / "refused").read_text().splitlines()
        with open(work / ("tried" if refuses else "heard"), "a") as log:
            print(line, file=log)
        self.send_response(403 if refuses else 204)
        self.end_headers()
    def log_message(self, *_):
        pass

server = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
print(f"127.0.0.1:{server.server_port}", flush=True)
server.serve_forever()
PYTHON
pid[receiver]=$!
disown
eventually test -s "$work/receiver.out" && receiver=$(<"$work/receiver.out") || exit 1

mkdir "$work/archive"
printf '[webhooks]\nallow = "127.0.0.1"\n' | tee "$work/former" >"$work/config"
printf '[backup]\ntarget = "%s"\n' "$work/archive" >>"$work/config"
printf '[unsafe]\ncluster_version = 6\n' >>"$work/former"
start() { QUORATE_NODES=1 start_server --create-on-push true --config "$work/${1:-config}"; }
start || exit 1

quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
as() { QUORATE_TOKEN=$1 "$QUORATE" "${@:2}" --server "$url"; }
new_user() { quorate user create "$@" | sed -n "s/^token: //p" | grep .; }
ann=
# push REPOSITORY BRANCH...: in one push.
push() {
  local branches=("${@:2}")
  git -C w push --quiet "${url/\/\//\/\/ann:$ann@}/$1.git" "${branches[@]/#/main:refs/heads/}"
}
refuse() { printf '%s\n' "$@" >"$work/refused"; }
tried() { test "$(grep --count --line-regexp "$1" "$work/tried")" -ge "${2:-1}"; }
# heard "WEBHOOK REPOSITORY" BRANCHES: exactly these have arrived.
heard() { same "$(sed -n "s|^$1 ||p" "$work/heard" | xargs)" "$2"; }
lists() { quorate webhook list "$1" | grep -e "$2"; }
# waits WEBHOOK: the manifest has a position for it.
waits() { grep --recursive --quiet "archived/.*webhook/[0-9]*/$1" "$work/archive/server"; }
# restore_into FOLDER: starts the restored server, with an empty archive.
restore_into() {
  data=$work/$1 && "$QUORATE" restore "$work/archive" --data "$data" && mv "$work/archive" "$data.archive" && mkdir "$work/archive" && start
}

test_expect_success 'a retry repeats no accepted or skipped event' '
  git init --quiet w && test_commit w one && quorate webhook add ci "http://$receiver/ci" --scope retry &&
  refuse "ci retry b" "ci retry c" && push retry a b c d && eventually lists retry "status 403" &&
  quorate webhook redeliver ci retry && eventually tried "ci retry b" 2 && eventually lists retry "status 403" &&
  eventually quorate webhook skip ci retry && eventually tried "ci retry c" && eventually lists retry "status 403" &&
  refuse && quorate webhook redeliver ci retry && eventually lists retry "nothing waits" && heard "ci retry" "a c d"'

test_expect_success 'no listing shows the password of a URL' '
  quorate webhook add locked "http://ci:sesame@$receiver/locked" --scope locked >said && push locked a && eventually heard "locked locked" a &&
  { quorate webhook list && quorate webhook list --json && quorate webhook list locked --json; } >>said &&
  quorate webhook set locked --url "http://…@$receiver/locked" >>said &&
  test_must_fail quorate webhook set locked --url "http://…@$receiver/other" 2>>said &&
  test_must_fail quorate webhook set locked --url "ftp://ci:sesame@$receiver/other" 2>>said &&
  test_must_fail quorate webhook add odd "http://ci:open@sesame@$receiver/odd" 2>>said && grep "%40 for @" said &&
  grep "http://…@$receiver/locked" said && test_must_fail grep sesame said "$work/server.log"'

test_expect_success 'no listing shows the query of a URL, and its hidden form does not replace it' '
  push asks early && quorate webhook add asks "http://$receiver/asks?token=sesame" --scope asks >said &&
  { quorate webhook list && quorate webhook list --json && quorate webhook list asks --json; } >>said &&
  quorate webhook set asks --url "http://$receiver/asks?…" >>said &&
  test_must_fail quorate webhook set asks --url "http://$receiver/other?…" 2>>said && grep "hide the query" said &&
  test_must_fail quorate webhook set asks --url "ftp://$receiver/other?token=sesame" 2>>said &&
  refuse "asks?token=sesame asks b" && push asks a b && eventually heard "asks?token=sesame asks" a &&
  eventually lists asks "status 403" >>said && quorate webhook remove asks && test_must_fail grep sesame said "$work/server.log"'

test_expect_success 'a restored server sends the events that waited, and no others' '
  push team/tool early && quorate webhook add slow "http://$receiver/slow" --scope team/ && quorate webhook add fast "http://$receiver/fast" --scope team/ &&
  printf "#!/bin/sh\nread -r _ _ ref\nline=\"script \$QUORATE_REPOSITORY \${ref##*/}\"\n! grep -qx \"\$line\" %s/refused && echo \"\$line\" >>%s/heard\n" "$work" "$work" >script &&
  quorate hook set post-receive --scope team/tool script && refuse "slow team/tool b" "script team/tool c" &&
  for branch in a b c; do push team/tool $branch || return 1; done &&
  eventually heard "fast team/tool" "a b c" && eventually tried "slow team/tool b" && eventually lists team/tool "^post-receive.* 1 pushes wait" &&
  eventually lists team/tool "^fast .*everything delivered" && stop_server && waits slow && refuse &&
  restore_into restored >said && test_must_fail grep webhook said &&
  eventually heard "slow team/tool" "a b c" && push team/tool d &&
  for hook in slow fast script; do eventually heard "$hook team/tool" "a b c d" || return 1; done'

test_expect_success 'a copy beside the original sends nothing, and a deleted repository comes back with its waiting events' '
  refuse "slow team/gone b" && push team/gone a && push team/gone b && eventually tried "slow team/gone b" &&
  eventually lists team/gone "^fast .*everything delivered" && stop_server && moment=$(date --utc --date "1 second" "+%F %T") && sleep 1.1 && start &&
  quorate repo restore team/gone --as team/copy && push team/copy new && eventually heard "slow team/copy" new &&
  quorate repo delete team/gone && refuse && quorate repo restore team/gone --as team/gone --until "$moment" && push team/gone c &&
  eventually heard "slow team/gone" "a b c" && eventually heard "fast team/gone" "a b c"'

test_expect_success 'a restore after a crash sends the events that the manifest did not know yet' '
  refuse "slow team/tool last" "slow team/young last" && push team/tool last && push team/young last &&
  in_segments() { same "$(grep --recursive --files-with-matches "^ref refs/heads/last " "$work/archive/repositories" | xargs -r dirname | sort -u | wc -l)" 2; } &&
  eventually in_segments && kill_server && refuse && restore_into crashed &&
  for name in tool young; do eventually grep --line-regexp "slow team/$name last" "$work/heard" || return 1; done'

# The second webhook shows that the server has dealt with a push.
pauses_until_adopted() {
  ann=$(new_user ann --admin) && bob=$(new_user bob --admin) && push "$1" early &&
    as "$bob" webhook add his "http://$receiver/his" --scope "$1" && as "$ann" webhook add hers "http://$receiver/hers" --scope "$1" &&
    push "$1" a && eventually lists "$1" "^his .*everything delivered" &&
    quorate user delete bob >said && grep "his .* is paused.*quorate webhook set his --adopt" said && new_user bob --admin &&
    push "$1" b && push "$1" c && eventually heard "hers $1" "a b c" && lists "*" "^his .*owner bob was deleted" &&
    test_must_fail quorate webhook redeliver his "$1" 2>said && grep "set his --adopt" said &&
    eventually lists "$1" "^hers .*everything delivered" && stop_server && start "$2" && heard "his $1" a &&
    as "$ann" webhook set his --adopt && eventually heard "his $1" "a b c" && quorate webhook list | grep "^his .* ann$"
}

test_expect_success 'the webhook of a deleted user waits for its adoption, not for a namesake, and catches up' '
  pauses_until_adopted left config'

test_expect_success 'that also holds at cluster version 6, and does not raise it' '
  stop_server && data=$work/older && start former && version=$(<"$data/VERSION") && pauses_until_adopted older former &&
  same "$(<"$data/VERSION")" "$version"'

test_expect_success 'a running node that lags in the catalog prevents a new webhook, and a stopped one does not' '
  stop_server && mkdir faults && head --lines 2 "$work/config" | tee plain >lagging &&
  printf "[unsafe]\nfault_points = \"txn.before_apply=files:%s\"\n" "$PWD/faults" >>lagging &&
  start_member 1 --config plain && start_member 2 --config plain && start_member 3 --config lagging &&
  data=$work/data-1 url=${url_of[1]} && quorate repo create three && quorate cluster health --wait 60 &&
  exec {held}>faults/txn.before_apply:1 && flock "$held" && quorate group create news &&
  test_must_fail quorate webhook add ci "http://$receiver/ci" --scope three 2>said && grep "node 3 runs but does not follow the catalog" said &&
  exec {held}>&- && kill -INT "${pid[3]}" && wait "${pid[3]}" && push three early &&
  eventually quorate webhook add ci "http://$receiver/ci" --scope three && push three a && eventually heard "ci three" a'

test_done
