#!/usr/bin/env bash
# Webhooks: what a receiver gets, and what happens while it is away.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

receiver_pid='' receiver_port=$(free_port)
trap '[[ -n $receiver_pid ]] && kill "$receiver_pid" 2>/dev/null; cleanup' EXIT

# Writes each event to a line of $work/events, with "signed" in front if the signature is right. After a change of leader an event
# may arrive twice, so the receiver drops those whose ids are in $work/events.ids.
start_receiver() {
  python3 - "$receiver_port" "$work/events" <<'PYTHON' &
import hashlib, hmac, http.server, os, sys

class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/busy" and os.path.exists(sys.argv[2] + ".busy"):
            self.send_response(429)
            self.send_header("Retry-After", "7200")
            return self.end_headers()
        if self.path == "/witness":
            open(sys.argv[2] + ".witness", "w").close()
            self.send_response(204)
            return self.end_headers()
        wanted = "sha256=" + hmac.new(b"hush", body, hashlib.sha256).hexdigest()
        good = self.headers["X-Hub-Signature-256"] == wanted and self.headers["X-GitHub-Event"] == "push"
        with open(sys.argv[2] + ".ids", "a+") as ids, open(sys.argv[2], "a") as events:
            ids.seek(0)
            if not good or self.headers["webhook-id"] not in ids.read():
                events.write(("signed " if good else "forged ") + body.decode() + "\n")
                print(self.headers["webhook-id"], file=ids)
        self.send_response(204)
        self.end_headers()
    def do_GET(self):  # Plays a server whose first repository is damaged.
        body = b"""{"repositories": [{"name": "damaged"}, {"name": "whole"}], "webhooks": [{"scope": "*", "attempts": 1}],
                    "error": {"code": "corruption", "message": "fenced"}}"""
        self.send_response(503 if self.path.endswith("=damaged") else 200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)
    def log_message(self, *_):
        pass

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
PYTHON
  receiver_pid=$!
}
stop_receiver() { kill "$receiver_pid" && { wait "$receiver_pid" 2>/dev/null || true; }; receiver_pid=; }
events() { test "$(wc -l <"$work/events")" -ge "$1"; }
# field NUMBER EXPRESSION: of an event.
field() { sed -n "$1s/^signed //p" "$work/events" | python3 -c "import json, sys; event = json.load(sys.stdin); print($2)"; }
quorate() { "$QUORATE" "$@" --server "$url"; }

failed_once() { quorate webhook list team/tool | grep "failed .*127.0.0.1"; }
all_delivered() { quorate webhook list team/tool | grep "everything delivered"; }
lists() { quorate webhook list "$1" | grep "$2"; }

printf '[webhooks]\nallow = "127.0.0.1"\n[server]\nurl = "https://git.example.org"\n' >"$work/config"
start_server --create-on-push true --config "$work/config" || exit 1
touch "$work/events"
start_receiver

test_expect_success 'a push is told with its commits and files, signed' '
  git init --quiet w && test_commit w old && git -C w push --quiet "$url/team/tool.git" main &&
  quorate webhook add ci "http://127.0.0.1:$receiver_port/x" --scope team/ --secret hush &&
  mkdir w/src && echo 1 >w/src/a && git -C w add src && git -C w rm --quiet old && git -C w commit --quiet --message "change it" &&
  git -C w push --quiet "$url/team/tool.git" main main:refs/tags/v1 && eventually events 2 &&
  same "$(field 1 "event[\"ref\"], event[\"repository\"][\"clone_url\"]")" "refs/heads/main https://git.example.org/team/tool.git" &&
  same "$(field 1 "[(c[\"message\"], c[\"added\"], c[\"removed\"]) for c in event[\"commits\"]]")" "[('"'"'change it\n'"'"', ['"'"'src/a'"'"'], ['"'"'old'"'"'])]" &&
  same "$(field 1 "event[\"after\"]")" "$(git -C w rev-parse main)" && same "$(field 2 "event[\"ref\"], event[\"created\"]")" "refs/tags/v1 True"'

# A second webhook shows when the server has dealt with the push.
test_expect_success 'other repositories are not told' '
  quorate webhook add witness "http://127.0.0.1:$receiver_port/witness" --scope private &&
  git -C w push --quiet "$url/private.git" main && eventually test -e "$work/events.witness" && eventually lists private "everything delivered" &&
  test_must_fail lists private "^ci " && quorate webhook remove witness && same "$(wc -l <"$work/events")" 2'

test_expect_success 'a receiver that is away delays no push, and gets everything in order later' '
  stop_receiver && for i in 1 2 3; do test_commit w "away$i" && git -C w push --quiet "$url/team/tool.git" main || return 1; done &&
  eventually failed_once && start_receiver && quorate webhook redeliver ci team/tool && eventually events 5 &&
  for i in 1 2 3; do same "$(field $((i + 2)) "event[\"commits\"][-1][\"message\"]")" "away$i" || return 1; done && eventually all_delivered'

test_expect_success 'what waits is delivered after a restart' '
  stop_receiver && test_commit w last && git -C w push --quiet "$url/team/tool.git" main && kill_server && start_receiver &&
  start_server --create-on-push true --config "$work/config" && eventually events 6 && same "$(field 6 "event[\"after\"]")" "$(git -C w rev-parse main)"'

test_expect_success 'it can be delivered again, and ended' '
  test_must_fail quorate webhook redeliver ci team/tool --from 9999 2>said && grep "the last entry of team/tool is" said &&
  eventually all_delivered && rm "$work/events.ids" && quorate webhook redeliver ci team/tool --from 1 && eventually events 9 && quorate webhook remove ci &&
  same "$(quorate webhook list | wc -l)" 1 && test_must_fail grep -e forged -e private.git "$work/events"'

test_expect_success 'a name of this machine that is not allowed is not called' '
  quorate webhook add near "http://localhost:$receiver_port/x" --scope near && git -C w push --quiet "$url/near.git" main &&
  eventually lists near "localhost is an address of this machine"'

test_expect_success 'a receiver may ask for a long pause' '
  touch "$work/events.busy" && quorate webhook add busy "http://127.0.0.1:$receiver_port/busy" --scope busy --secret hush &&
  begun=$(date +%s) && git -C w push --quiet "$url/busy.git" main && eventually lists busy "status 429" &&
  test "$(quorate webhook list busy --json | grep -o "next_unix.: *[0-9]*" | tr -dc 0-9)" -ge $((begun + 7200))'

test_expect_success 'one command finds the failures of all repositories' '
  lists "*" "^busy  *busy .*status 429" && lists "*" "^near " && lists team/ "no webhook fails"'

test_expect_success 'it goes on after a repository that does not answer' '
  test_must_fail "$QUORATE" webhook list "*" --server "http://127.0.0.1:$receiver_port" >rows &&
  grep "damaged .*fenced" rows && grep "whole .*failed" rows'

test_expect_success 'redeliver ends a pause' '
  rm "$work/events.busy" && quorate webhook redeliver busy busy && eventually lists busy "everything delivered"'

test_expect_success 'a new repository does not inherit the pause of a deleted one' '
  touch "$work/events.busy" && git -C w push --quiet "$url/busy.git" main:paused && eventually lists busy "status 429" &&
  quorate repo delete busy && rm "$work/events.busy" && quorate repo create busy --reuse-name && git -C w push --quiet "$url/busy.git" main:anew &&
  eventually grep --quiet refs/heads/anew "$work/events" && eventually lists busy "everything delivered"'

test_expect_success 'a new webhook with the name of a removed one hears of no earlier push' '
  quorate webhook remove busy && git -C w push --quiet "$url/busy.git" main:between &&
  quorate webhook add busy "http://127.0.0.1:$receiver_port/x" --scope busy --secret hush &&
  eventually lists busy "everything delivered" && test_must_fail grep refs/heads/between "$work/events"'

test_done
