#!/usr/bin/env bash
# A webhook's Authorization header, where it may go, and `webhook set` as the remedy for a redirect.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/front_lib.sh
source "$(dirname "$0")/front_lib.sh"

quorate cluster certificates "$work/tls" --node ci.example.test >/dev/null && export SSL_CERT_FILE=$work/tls/ca.crt &&
  start_front ci && start_front other && start_front proxy && start_front secure "$work"/tls/ci.example.test.{crt,key} || exit 1
ci=http://127.0.0.1:${port[ci]} other=http://127.0.0.1:${port[other]}
mkdir "$work/archive"
printf '[webhooks]\nallow = "127.0.0.1"\nproxy = "http://127.0.0.1:%s"\n[backup]\ntarget = "%s"\n' "${port[proxy]}" "$work/archive" >"$work/config"
start_server --create-on-push true --config "$work/config" || exit 1
export QUORATE_SERVER=unix:$data/admin.sock

api() { curl --silent --show-error --fail-with-body --unix-socket "$data/admin.sock" --request "$1" "http://localhost/api/v1/$2" --json "$3" >&2; }
as() { QUORATE_TOKEN=$1 quorate "${@:2}" --server "$url"; }
is_archived() { grep --recursive --quiet "^quorate server [45]" "$work/archive/server" && quorate cluster status | grep "archive is up to date"; }

test_expect_success 'it is sent, and listed as a boolean' '
  echo "Bearer sesame" >header && quorate webhook add ci "$ci/one" --scope team/ --authorization-file header &&
  quorate webhook add plain "$ci/plain" --scope plain &&
  push_to team/tool && push_to plain && eventually got ci "POST /one Bearer sesame" && eventually got ci "POST /plain -" &&
  same "$(quorate webhook list --json | grep --only-matching "has_authorization.: *[a-z]*" | sed "s/.*: *//" | xargs)" "true false"'

test_expect_success 'a receiver that wants one gets the waiting event after the advised command' '
  quorate webhook set plain --url "$ci/guarded" && push_to plain &&
  eventually fails_with plain "quorate webhook set plain --authorization-file FILE" && quorate webhook set plain --authorization-file header &&
  quorate webhook redeliver plain plain && eventually got ci "POST /guarded Bearer sesame"'

test_expect_success 'with a password in the URL, the advice is a new URL' '
  quorate webhook set plain --url "${ci/\/\//\/\/ann:pw@}/locked" --no-authorization && push_to plain &&
  eventually fails_with plain "quorate webhook set plain --url URL" && quorate webhook set plain --url "$ci/plain"'

test_expect_success 'its file may come from any editor, or from standard input' '
  printf "\xef\xbb\xbfBearer sesame-1\r\n" >1 && printf "Bearer sesame-2\r\n" | iconv -t UTF-16 >2 && printf " Bearer sesame-3" >3 &&
  for n in 1 2 3; do
    quorate webhook set ci --authorization-file - <$n && push_to team/tool && eventually got ci "POST /one Bearer sesame-$n" || return 1
  done'

test_expect_success 'a value that is no header is refused, and not quoted' '
  add() { refused "$1" quorate webhook add bad "${2:-$ci}" --scope bad --authorization-file value && test_must_fail grep sesame said; } &&
  refused "cannot be read" quorate webhook set ci --authorization-file "Bearer sesame" && test_must_fail grep sesame said &&
  add "cannot be read" && echo >value && add "one line" && printf "Bearer sesame\nX-More: 1\n" >value && add "one line" &&
  printf "Bearer \xffsesame" >value && add "one line" && echo "Authorization: Bearer sesame" >value && add "without its name" &&
  printf "Bearer sesame%8192s" x >value && add "8192 bytes" && cp header value && add "only one of them" "${ci/\/\//\/\/ann:pw@}" &&
  for value in "a\\r\\nX-More: 1" "a\\u0000b" "a\\u00e9" " "; do
    test_must_fail api POST webhooks "{\"name\":\"bad\",\"url\":\"$ci\",\"scope\":\"bad\",\"authorization\":\"$value\"}" 2>said &&
    grep invalid_argument said && test_must_fail api PATCH webhooks/ci "{\"authorization\":\"$value\"}" || return 1
  done && test_must_fail api PATCH webhooks/ci "{\"authorization\":\"\"}" && same "$(quorate webhook list | wc --lines)" 3 &&
  refused "only one of them" quorate webhook set ci --url "${ci/\/\//\/\/ann:pw@}/one"'

test_expect_success 'a redirect is named, and the advised command delivers what waits' '
  echo /new >"$work/ci.requests.to" && quorate webhook set ci --url "$ci/old" && push_to team/tool &&
  eventually fails_with team/tool "status 301: it redirects to $ci/new;" && test_must_fail got ci "POST /new Bearer sesame-3" &&
  eval "$(advised)" && quorate webhook redeliver ci team/tool && eventually got ci "POST /new Bearer sesame-3"'

test_expect_success 'another server gets the header only if it is given again' '
  echo "${other/\/\//\/\/ann:sesame@}/it'"'"'s?key=sesame" >"$work/ci.requests.to" && quorate webhook set ci --url "$ci/old" && push_to team/tool &&
  eventually fails_with team/tool "it redirects to $other/it%27s;" && test_must_fail grep sesame said && command=$(advised) &&
  refused "another host, port or protocol" quorate webhook set ci --url "$other/x" && prints_nothing cat "$work/other.requests" &&
  eval "${command/FILE/header}" && quorate webhook redeliver ci team/tool && eventually got other "POST /it%27s Bearer sesame"'

test_expect_success 'it can be removed, and a new webhook of the same name has none' '
  quorate webhook set ci --url "$ci/none" --no-authorization && push_to team/tool && eventually got ci "POST /none -" &&
  quorate webhook set ci --authorization-file header && quorate webhook remove ci && quorate webhook add ci "$other/anew" --scope team/ &&
  push_to team/tool && eventually got other "POST /anew -" && refused "there is no webhook" quorate webhook set gone --no-secret'

test_expect_success 'a proxy never sees it' '
  quorate webhook add far "http://ci.example.test/far" --scope far --authorization-file header && push_to far &&
  eventually fails_with far "add ci.example.test to [webhooks] no_proxy" && prints_nothing cat "$work/proxy.requests" &&
  quorate webhook set far --url "https://ci.example.test:${port[secure]}/far" --authorization-file header && quorate webhook redeliver far far &&
  eventually got secure "POST /far Bearer sesame" && same "$(sort --unique "$work/proxy.requests")" "CONNECT ci.example.test:${port[secure]} -"'

test_expect_success 'the administrator of a repository sees no wider redirect, and cannot lead a header elsewhere' '
  echo /hidden >"$work/ci.requests.to" && quorate webhook set ci --url "$ci/old" && push_to team/tool && eventually fails_with team/tool /hidden &&
  quorate webhook add own "$ci/own" --scope team/tool --authorization-file header &&
  root=$(quorate user create root --admin | sed -n "s/^token: //p") && bob=$(quorate user create bob | sed -n "s/^token: //p") &&
  quorate grant set bob admin team/tool && as "$bob" webhook list team/tool >said && grep "status 301" said && test_must_fail grep hidden said &&
  test_must_fail as "$bob" webhook set ci --no-secret && refused "another path" as "$bob" webhook set own --url "$ci/mine" &&
  refused "[webhooks] allow" as "$bob" webhook set own --url http://ci.example.test/ --no-authorization &&
  as "$bob" webhook set own --url "$ci/mine" --authorization-file header && quorate webhook list | grep "^own .* bob$" &&
  as "$bob" webhook set own --url "$ci/old" --authorization-file header && url=${url/\/\//\/\/root:$root@} push_to team/tool &&
  eventually fails_with team/tool "webhook set own" && as "$bob" webhook list team/tool | grep "set own --url $ci/hidden --authorization-file FILE"'

test_expect_success 'no listing or log has it, nor the path of a redirect' '
  { quorate webhook list --json && quorate webhook list team/tool --json && quorate webhook list "*"; } >listed &&
  test_must_fail grep sesame listed && grep "change webhook ci" "$work/server.log" && test_must_fail grep -e sesame -e /hidden "$work/server.log"'

test_expect_success 'a restored server sends it, and earlier releases refuse its archive' '
  quorate webhook add last "$ci/last" --scope last --authorization-file header && eventually is_archived && kill -INT "$server_pid" && wait "$server_pid" &&
  data=$work/restored && quorate restore "$work/archive" --data "$data" && start_server --create-on-push true --config "$work/config" &&
  url=${url/\/\//\/\/root:$root@} push_to last && eventually got ci "POST /last Bearer sesame"'

test_done
