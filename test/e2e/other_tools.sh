#!/usr/bin/env bash
# What other tools ask of a Git server: `go get` and `git archive --remote`. ssh.sh has the latter over SSH.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_server || exit 1
q() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
# go_import PATH [options of curl]
go_import() { curl --silent --fail "${@:2}" "$url/$1?go-get=1" | sed -n 's/.*name="go-import" content="\([^"]*\)".*/\1/p'; }
root_of() { go_import "$@" | cut -d' ' -f1 | cut -d/ -f2-; }

test_expect_success 'go get finds the repository of a package' '
  q repo create team/deep/tool && q repo create flat &&
  same "$(go_import team/deep/tool/sub/v2)" "${url#http://}/team/deep/tool git $url/team/deep/tool.git" &&
  same "$(root_of flat/sub)" flat'

test_expect_success 'also behind a proxy with a path' '
  same "$(go_import flat -H "Host: example.org" -H "X-Forwarded-Proto: https" -H "X-Forwarded-Prefix: /git/")" \
    "example.org/git/flat git https://example.org/git/flat.git"'

test_expect_success 'markup in the request does not reach the page' '
  same "$(go_import "a%22%3E")" "" && same "$(go_import flat -H "X-Forwarded-Prefix: /\"><script>")" ""'

test_expect_success 'the answer to a stranger reveals no private name' '
  token=$(q user create ann --admin | sed -n "s/^token: //p") &&
  same "$(root_of team/deep/tool/sub)" team/deep && same "$(root_of team/deep/none/sub)" team/deep &&
  same "$(root_of team/deep/tool/sub --user "ann:$token")" team/deep/tool'

test_done
