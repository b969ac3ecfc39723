#!/usr/bin/env bash
# Each request has one id on all its nodes, and its answer and its log line say where its time went.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

printf '[cluster]\nhold = ["elsewhere/"]\n' >"$work/edge.toml"
start_member main && start_member edge --read-replica --config "$work/edge.toml" || exit 1

quorate() { "$QUORATE" "$@" --server "$url"; }
token_in() { sed -n 's/^token: //p'; }
tool=/api/v1/repositories/team/tool.git
# ask PATH [curl options]: keeps the headers of the answer.
ask() { curl --silent --output answer --dump-header headers --oauth2-bearer "$QUORATE_TOKEN" "${@:2}" "$url$1"; }
header() { tr -d '\r' <headers | sed -n "s/^$1: //p"; }
logged() { grep " request .*credential=first request_id=$2 " "$work/$1.log"; }

QUORATE_TOKEN=$(quorate user create ann --admin | token_in) && export QUORATE_TOKEN && url=${url_of[main]} quorate repo create team/tool >/dev/null || exit 1

test_expect_success 'an id is made up, returned once, and logged by both nodes with the credential' '
  ask $tool && id=$(header X-Request-Id) && [[ $id =~ ^[0-9a-f]{32}$ ]] && eventually logged edge "$id" && eventually logged main "$id" &&
  same "$(header Server-Timing | wc -l)" 1 && ask $tool && test "$(header X-Request-Id)" != "$id"'

test_expect_success 'the id of a client or of its trace is kept, unless it is malformed' '
  trace=00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01 &&
  ask $tool --header "X-Request-Id: job-7" --header "traceparent: $trace" && same "$(header X-Request-Id)" job-7 && eventually logged main job-7 &&
  ask $tool --header "X-Request-Id: a \"b" --header "traceparent: $trace" && same "$(header X-Request-Id)" 4bf92f3577b34da6a3ce929d0e0e4736 &&
  ask /nothing/here --header "X-Request-Id: lost" && same "$(header X-Request-Id)" lost'

test_expect_success 'an event names its request' '
  ask /api/v1/groups --json "{\"name\":\"staff\"}" --header "X-Request-Id: job-8" && quorate events --json | grep "\"request_id\":\"job-8\".*group.created"'

# The script sleeps, so its stage has a lower bound on any machine.
test_expect_success 'the time of a script is charged to the scripts' '
  printf "#!/bin/sh\nsleep 1\n" | "$QUORATE" hook set pre-receive - --server "unix:$work/data-main/admin.sock" &&
  ask $tool/commits --header "X-Request-Id: slow" --json "{\"branch\":\"main\",\"message\":\"m\",\"files\":[{\"path\":\"a\",\"content\":\"a\"}]}" &&
  header Server-Timing | grep -E "^admission;dur=[0-9.]+, waking;dur=[0-9.]+, checks;dur=[0-9.]+, scripts;dur=[0-9]{4,}[.][0-9], replication;dur=[0-9.]+, total;dur=[0-9]{4}" &&
  test_must_fail grep "replication;dur=0[.]0," headers && eventually logged main slow && logged main slow | grep -E "scripts_ms=[0-9]{4}"'

test_expect_success 'a caller who may not read the repository gets no times' '
  stranger=$(quorate user create stranger | token_in) && for url in "${url_of[@]}"; do
    QUORATE_TOKEN=$stranger ask $tool && grep not_found answer && prints_nothing header Server-Timing && test -n "$(header X-Request-Id)" || return 1
  done'

test_done
