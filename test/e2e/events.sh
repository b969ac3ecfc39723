#!/usr/bin/env bash
# The feed of events: what it records, who may read it, and that a follower and a webhook miss nothing.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

before='' heard=0 receiver_pid='' follower_pid='' receiver_port=$(free_port)
trap 'kill_own $receiver_pid $follower_pid; cleanup' EXIT

# Appends each event of the feed to $work/received once. It fails while $work/received.away exists.
python3 - "$receiver_port" "$work/received" <<'PYTHON' &
import http.server, os, sys

class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        line = self.rfile.read(int(self.headers["Content-Length"])).decode() + "\n"
        is_away = os.path.exists(sys.argv[2] + ".away")
        with open(sys.argv[2], "a+") as events:
            events.seek(0)
            if not is_away and self.headers["X-GitHub-Event"] == "feed" and line not in events.read():
                events.write(line)
        self.send_response(503 if is_away else 204)
        self.end_headers()
    def log_message(self, *_):
        pass

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
PYTHON
receiver_pid=$!

mkdir "$work/archive" "$work/faults"
printf '[webhooks]\nallow = "127.0.0.1"\n[backup]\ntarget = "%s"\n[unsafe]\nfault_points = "cluster.event_after_change=files:%s"\n' "$work/archive" "$work/faults" >"$work/config"
options=(--create-on-push true --config "$work/config")
for node in 1 2 3; do start_member $node "${options[@]}" || exit 1; done
eventually has_voters 3 || exit 1

quorate() { "$QUORATE" "$@" --server "$url"; }
token_in() { sed -n 's/^token: //p'; }
as() { printf 'http://any:%s@%s' "$1" "${url#http://}"; }
# show MEMBER...: these members of each event on standard input.
show() { python3 -c 'import json, sys; [print(*(json.loads(line)[key] for key in sys.argv[1:])) for line in sys.stdin]' "$@"; }
end() { curl --silent --fail --oauth2-bearer "$QUORATE_TOKEN" "$url/api/v1/events?after=now" | show next; }
since() { quorate events --after "$1" --json | show "${@:2}"; }
kill_node() { kill -9 "${pid[$1]}" && { wait "${pid[$1]}" 2>/dev/null || true; }; }
catalog_leader() { quorate cluster status --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["partitions"][0]["leader"])'; }

QUORATE_TOKEN=$(quorate user create ann --admin | token_in) && export QUORATE_TOKEN &&
  backend=$(quorate user create backend --robot | token_in) && quorate grant set backend admin apps/ >/dev/null &&
  reader=$(quorate user create reader | token_in) && quorate grant set reader read apps/ >/dev/null || exit 1

test_expect_success 'the life of a repository is recorded with its actor and credential, and a push is not' '
  start=$(end) && git init --quiet w && test_commit w one && git -C w push --quiet "$(as "$backend")/apps/shop.git" main main:side &&
  test_commit w two && git -C w push --quiet "$(as "$backend")/apps/shop.git" main &&
  (export QUORATE_TOKEN=$backend && quorate repo fork apps/shop apps/copy && quorate repo rename apps/copy apps/fork &&
    quorate repo config set apps/fork other.password hunter2 && quorate repo set apps/fork --default-branch side &&
    quorate repo purge apps/fork 1111111111111111111111111111111111111111 &&
    test_must_fail quorate repo config set apps/fork receive.denyDeletes perhaps &&
    quorate repo delete apps/fork && quorate repo restore apps/fork --as apps/back) &&
  same "$(since "$start" type scope source)" "repository.created apps/shop None
repository.created apps/copy apps/shop
repository.renamed apps/fork apps/copy
repository.configured apps/fork None
repository.changed apps/fork None
repository.purged apps/fork None
repository.deleted apps/fork None
repository.created apps/back apps/fork" && same "$(since "$start" actor credential outcome | sort -u)" "backend first committed"'

test_expect_success 'so are rights, rules, quotas and integrations, without their secrets' '
  rights=$(end) && token=$(quorate token create job --user backend --scope apps/shop --refs "refs/heads/a" | token_in) &&
  quorate token revoke job --user backend && quorate group create staff && quorate group add staff reader && quorate grant set staff write apps/shop &&
  quorate repo config set apps/ pushRule.maxFileSize 1m && quorate quota set apps/ --total 1g && quorate group delete staff &&
  quorate webhook add ci "http://127.0.0.1:$receiver_port/hunter2?hunter2" --scope none/ --secret hunter2 && quorate webhook set ci --secret hunter2x &&
  same "$(since "$rights" type | sort | xargs)" "grant.created grant.deleted group.created group.deleted member.created member.deleted quota.created rule.created token.created token.deleted webhook.changed webhook.created" &&
  quorate events >all && grep "ann/first token.created job of backend apps/shop .*refs/heads/a" all && test_must_fail grep -e hunter2 -e "$token" all'

test_expect_success 'a caller sees only what its rights cover' '
  quorate repo create secret/plan && quorate repo fork secret/plan apps/public && quorate repo rename apps/public secret/again &&
  (export QUORATE_TOKEN=$reader && same "$(since "$rights" type scope source)" "repository.created apps/public None
repository.renamed None apps/public" && since "$start" type >types && test_must_fail grep -e configured -e purged types) &&
  (export QUORATE_TOKEN=$backend && same "$(since "$rights" type | sort -u | xargs)" "grant.created grant.deleted repository.created repository.renamed rule.created token.created token.deleted") &&
  same "$(quorate events --scope secret/ --json | show scope | xargs)" "secret/plan secret/again" &&
  same "$(curl --silent --output /dev/null --write-out "%{http_code}" "$url/api/v1/events")" 401'

test_expect_success 'a right on a reused name does not show its former repository' '
  other=$(quorate user create other | token_in) && quorate repo create apps/fork && quorate grant set other admin apps/fork &&
  (export QUORATE_TOKEN=$other && same "$(since "$start" type | xargs)" "token.created repository.created grant.created" && quorate repo delete apps/fork &&
    same "$(since "$start" type | xargs)" "token.created repository.created grant.created repository.deleted") &&
  same "$(QUORATE_TOKEN=$reader since "$rights" type | grep -c grant)" 0 && quorate repo delete apps/shop && quorate repo create apps/shop &&
  quorate grant set other admin apps/shop && QUORATE_TOKEN=$other since "$rights" name >names && test_must_fail grep staff names'

test_expect_success 'a right on one repository follows it to its former names, also after their reuse' '
  before=$(end) && quorate repo create x/a && quorate grant set reader read x/a && quorate grant remove reader x/a && quorate repo rename x/a x/b &&
  quorate repo create x/a --reuse-name && quorate grant set other admin x/b && newcomer=$(quorate user create newcomer | token_in) && quorate grant set newcomer admin x/a &&
  same "$(QUORATE_TOKEN=$other since "$before" type scope | xargs)" "repository.created x/a grant.created x/a grant.deleted x/a repository.renamed x/b grant.created x/b" &&
  same "$(quorate events --scope x/b --json | show position)" "$(QUORATE_TOKEN=$other since "$before" position)" &&
  same "$(QUORATE_TOKEN=$newcomer since "$before" type | xargs)" "repository.created token.created grant.created"'

test_expect_success 'a deletion records the mirrors that go with it' '
  quorate repo create apps/mirrored && quorate mirror add apps/mirrored copy --from "http://127.0.0.1:$receiver_port/copy.git" && before=$(end) &&
  quorate repo delete apps/mirrored && same "$(since "$before" type actor | xargs)" "mirror.deleted ann repository.deleted ann"'

is_held() { test -s "$work/faults/cluster.event_after_change"; }
has_unknown() { same "$(since "$before" type outcome)" "repository.configured unknown"; }
test_expect_success 'a node that dies after a change of a repository still records it' '
  before=$(end) && exec {lock}>"$work/faults/cluster.event_after_change" && flock "$lock" &&
  { quorate repo config set apps/shop receive.denyDeletes true {lock}>&- & } && command=$! && eventually is_held &&
  kill_node 3 && rm "$work/faults/cluster.event_after_change" && exec {lock}>&- && test_must_fail wait "$command" &&
  start_member 3 "${options[@]}" && eventually has_unknown && quorate repo config list apps/shop | grep denydeletes'

has_all() { same "$(show position <"$1")" "$(quorate events --after "$before" --scope apps/ --json | show position)"; }
has_failed() { quorate webhook list | grep "feed of events, which failed"; }
test_expect_success 'a follower and a webhook miss nothing when the leader of the catalog dies' '
  leader=$(catalog_leader) && url=${url_of[$((leader % 3 + 1))]} &&
  QUORATE_TOKEN=$backend quorate webhook add feed "http://127.0.0.1:$receiver_port/" --scope apps/ --feed && before=$(curl --silent --oauth2-bearer "$QUORATE_TOKEN" "$url/api/v1/webhooks" |
    python3 -c "import json, sys; print(json.load(sys.stdin)[\"webhooks\"][1][\"feed_delivery\"][\"delivered\"])") &&
  { "$QUORATE" events --after "$before" --scope apps/ --follow --json --server "$url" >followed & } && follower_pid=$! &&
  for i in 1 2 3; do quorate repo create "apps/early$i" && quorate repo create "elsewhere/$i" || return 1; done &&
  kill_node "$leader" && for i in 1 2 3; do eventually quorate grant set reader write "apps/early$i" || return 1; done &&
  eventually has_all followed && eventually has_all "$work/received" && same "$(grep -c grant.created followed)" 3 && start_member "$leader" "${options[@]}"'

test_expect_success 'the events of a receiver that is away wait' '
  touch "$work/received.away" && quorate repo create apps/late && eventually has_failed && rm "$work/received.away" &&
  quorate webhook set feed --secret new && eventually has_all "$work/received"'

has_renaming() { same "$(tail -n +"$((heard + 1))" "$work/received" | show type scope source | grep repository)" "$1"; }
test_expect_success 'a webhook of one repository follows its renaming, and learns no name beyond its scope' '
  quorate webhook remove feed && heard=$(wc -l <"$work/received") && touch "$work/received.away" &&
  quorate webhook add one "http://127.0.0.1:$receiver_port/" --scope apps/late --feed && quorate repo config set apps/late receive.denyDeletes true &&
  quorate repo rename apps/late apps/later && rm "$work/received.away" && quorate webhook set one --secret new &&
  eventually has_renaming "repository.configured apps/late None
repository.renamed apps/later apps/late" && quorate webhook remove one && heard=$(wc -l <"$work/received") &&
  quorate webhook add team "http://127.0.0.1:$receiver_port/" --scope team/ --feed && quorate repo fork secret/plan team/plan &&
  eventually has_renaming "repository.created team/plan None"'

is_archived() { grep --quiet --recursive "last-grant" "$work/archive/server"; }
test_expect_success 'a restored server has the feed, and its readers continue at their positions' '
  kill_own "$follower_pid" && quorate grant set reader read last-grant/ && quorate events --json >whole && before=$(end) && eventually is_archived &&
  for node in 1 2 3; do kill_node $node || return 1; done &&
  "$QUORATE" restore "$work/archive" --data "$work/restored" && start_node restored "$work/restored" && server_pid=$node_pid && url=$node_url &&
  quorate repo create after && same "$(since "$before" type | xargs)" "feed.restored repository.created" &&
  same "$(quorate events --json | head -n -2)" "$(cat whole)" && same "$(QUORATE_TOKEN=$other quorate events --scope x/b --json | grep -c x/a)" 4'

test_done
