#!/usr/bin/env bash
# A refusal names the request's field through every node, and the command and the web UI word it for themselves.
# Of the four nodes, one has no replica of each repository.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

cd "$work" && printf '[webhooks]\nallow = "127.0.0.1"\n' >config || exit 1
for node in 1 2 3 4; do start_member $node --config "$work/config" || exit 1; done
eventually has_voters 3 || exit 1
nowhere=http://127.0.0.1:$(free_port)
ann=
bob=

on_socket() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
as() { QUORATE_TOKEN=$1 "$QUORATE" "${@:2}" --server "$url"; }
token_of() { "$@" | sed -n "s/^token: //p" | grep .; }
refused() { test_must_fail "${@:2}" 2>said && grep -e "$1" said || ! cat said; }
# send TOKEN METHOD PATH BODY
send() { curl --silent --request "$2" --user "x:$1" --header "Content-Type: ${type:-application/json}" --data "$4" "$url/$3"; }
# is_about FIELD METHOD PATH BODY
is_about() {
  local url
  for url in "${url_of[@]}"; do
    send "$ann" "$2" "api/v1/$3" "$4" >said && grep --fixed-strings "\"field\":\"$1\"" said && test_must_fail grep -e " --[a-z]" said || ! cat said || return
  done
}

test_expect_success 'every node names the field' '
  ann=$(token_of on_socket user create ann --admin) && as "$ann" repo create team/old && as "$ann" repo rename team/old team/tool &&
  git init --quiet w && test_commit w one && git -C w push --quiet "${url/:\/\//://x:$ann@}/team/tool.git" main &&
  mirror="\"name\": \"out\", \"direction\": \"push\"" &&
  is_about host_key POST "mirrors?repository=team/tool" "{$mirror, \"url\": \"git@127.0.0.1:tool\"}" &&
  is_about url POST "mirrors?repository=team/tool" "{$mirror, \"url\": \"$nowhere/tool?token\"}" &&
  is_about url POST "mirrors?repository=team/tool" "{$mirror}" &&
  is_about reuse_name POST repositories "{\"name\": \"team/old\"}" &&
  is_about reuse_name POST repositories/team/tool.git/fork "{\"name\": \"team/old\"}" &&
  is_about name POST repositories/team/tool.git/fork "{\"name\": \"team/tool\"}" &&
  is_about scope POST users/ann/tokens "{\"name\": \"ci\", \"scope\": \"team/*\"}"'

test_expect_success 'the command names its flag' '
  refused "SSH needs --host-key" as "$ann" mirror add team/tool out --to git@127.0.0.1:tool &&
  refused "with --reuse-name" as "$ann" repo fork team/tool team/old &&
  echo "Bearer sesame" >header && as "$ann" webhook add ci "$nowhere/a" --scope other/ --authorization-file header &&
  refused "with --authorization-file, or remove it with --no-authorization" as "$ann" webhook set ci --url "https${nowhere#http}/a" &&
  is_about authorization PATCH webhooks/ci "{\"url\": \"https${nowhere#http}/a\"}"'

test_expect_success 'a fork takes a former name on every node' '
  as "$ann" repo fork team/tool team/old --reuse-name &&
  for server in "${url_of[@]}"; do url=$server as "$ann" repo info team/old --json | grep "\"forked_from\": \"team/tool\"" || return; done'

test_expect_success 'a token warns of a scope without its slash' '
  as "$ann" token create right --scope team/ >said && test_must_fail grep warning said &&
  as "$ann" token create wrong --scope team >said && grep "^warning: .*write team/" said'

test_expect_success 'every node lists the rules and locks of a deleted user' '
  for node in 1 2 3 4; do
    url=${url_of[$node]} && bob=$(token_of as "$ann" user create "bob$node") && as "$ann" grant set "bob$node" write team/ &&
      as "$ann" repo protect team/tool "b$node" --push "ann,bob$node" && as "$ann" repo protect team/ "wide$node" --delete "bob$node" &&
      type=application/vnd.git-lfs+json send "$bob" POST team/tool.git/info/lfs/locks "{\"path\": \"art $node.psd\"}" | grep locked_at &&
      as "$ann" lfs locks team/tool && as "$ann" user delete "bob$node" >said && cat said && same "$(wc --lines <said)" 4 &&
      grep "refs/heads/b$node in team/tool" said && grep "refs/heads/wide$node in team/ " said &&
      eval "as $ann $(grep --only-matching "lfs unlock .*" said)" || return
  done'

test_expect_success 'the last administrator keeps a token that lasts' '
  as "$ann" token create laptop --level write --expires 90d && refused "no administrator could manage" as "$ann" token revoke first &&
  short=$(token_of as "$ann" token create short --expires 30d) && refused "have expired" as "$short" token revoke first &&
  as "$ann" token revoke laptop && second=$(token_of as "$ann" token create second) && as "$ann" token revoke first && ann=$second'

test_expect_success 'an administrator without a token does not count, and the socket may revoke every token' '
  as "$ann" user create cat --admin && as "$ann" token revoke first --user cat && refused "without ann" as "$ann" user delete ann &&
  send "$ann" PATCH api/v1/users/ann "{\"administrator\": false}" | grep "without ann" &&
  on_socket token revoke second --user ann && refused "without the token short" as "$short" token revoke short &&
  ann=$(token_of on_socket token create third --user ann)'

test_expect_success 'the web UI names, marks and focuses the field' '
  in_browser page_refusals.py "$url" "$ann" "$short"'

test_done
