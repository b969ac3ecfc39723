#!/usr/bin/env bash
# Webhooks and the archive with more repositories than may be open.
# usage: crowded.sh [NODES [REPOSITORIES]]
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

nodes=${1:-1} repositories=${2:-20} branch=one port=$(free_port)
mkdir "$work/archive"
printf '[limits]\nopen_partitions = 8\n[webhooks]\nallow = "127.0.0.1"\n[backup]\ntarget = "%s"\n' "$work/archive" >"$work/config"
python3 - "$port" >>"$work/events" 2>/dev/null <<'PYTHON' &
import http.server, json, sys

class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        print(event["repository"]["name"], event["ref"], flush=True)
        self.send_response(204)
        self.end_headers()

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
PYTHON
other_pids+=($!)
disown
for node in $(seq "$nodes"); do start_member "$node" --config "$work/config" || exit 1; done
eventually has_voters "$nodes" || exit 1

quorate() { "$QUORATE" "$@" --server "$url"; }
# each COMMAND: for the number of each repository. A node whose open repositories are all in use asks to try again.
each() { for i in $(seq "$repositories"); do url=${url_of[$((i % nodes + 1))]} eventually "$1" "$i" || return; done; }
push() { git -C w push --quiet "$url/r$1.git" "main:$branch"; }
delivered() { test "$(grep "refs/heads/$branch" "$work/events" | sort -u | wc -l)" = "$repositories"; }
archived() {
  test "$(grep --recursive --files-with-matches --include '*.changes' "refs/heads/$branch" "$work/archive" | sed 's,/[^/]*$,,' | sort -u | wc -l)" = "$repositories"
}
# Each opening appends an entry.
entries() { quorate cluster status --json | grep --only-matching '"applied": *[0-9]*'; }
rests() { entries >before && sleep "$1" && entries | cmp before -; }

test_expect_success 'every push is delivered and archived' '
  quorate webhook add ci "http://127.0.0.1:$port/" --scope "*" && git init --quiet w && test_commit w first &&
  each push && eventually delivered && eventually archived'

test_expect_success 'then no repository is opened any more' '
  rests 3 || rests 5 || rests 5 || rests 5'

test_expect_success 'the status names closed repositories that cannot be archived' '
  mv "$work/archive/repositories" away && touch "$work/archive/repositories" && branch=two && each push &&
  fail() { test "$(quorate cluster status --json | grep --only-matching "\"r[0-9]*\"" | sort | uniq -d | wc -l)" = "$repositories"; } &&
  eventually fail'

test_done
