#!/usr/bin/env bash
# What other tools ask of a Git server: `go get` and `git archive --remote`. ssh.sh has the latter over SSH.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

token=
start_server --insecure || exit 1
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
  curl --silent "$url/a%22%3E?go-get=1" >pages && curl --silent -H "X-Forwarded-Prefix: /\"><script>" "$url/flat?go-get=1" >>pages &&
  ! grep go-import pages'

test_expect_success 'the answer to a stranger reveals no private name' '
  token=$(q user create ann --admin | sed -n "s/^token: //p") &&
  same "$(root_of team/deep/tool/sub)" team/deep && same "$(root_of team/deep/none/sub)" team/deep &&
  same "$(root_of team/deep/tool/sub --user "ann:$token")" team/deep/tool'

# Git speaks to this program as to `git upload-archive`. Only newer versions can use HTTP by themselves.
cat >"$work/over-http" <<'END'
#!/usr/bin/env python3
import os, sys, urllib.request
request = b""
while (head := sys.stdin.buffer.read(4)) != b"0000":
    request += head + sys.stdin.buffer.read(int(head, 16) - 4)
headers = {"Content-Type": "application/x-git-upload-archive-request", "Authorization": "Bearer " + os.environ["token"]}
with urllib.request.urlopen(urllib.request.Request(os.environ["remote"] + "/git-upload-archive", request + head, headers)) as answer:
    sys.stdout.buffer.write(answer.read())
END
chmod +x "$work/over-http"
archive() { token=$token remote=$url/flat.git git archive --remote=. --exec="$work/over-http" "$@"; }

test_expect_success 'git archive --remote gets files of a reference' '
  git init --quiet w && test_commit w one && git -C w push --quiet "${url/\/\//\/\/ann:$token@}/flat.git" main &&
  same "$(archive --prefix=a/ main one | tar --extract --to-stdout a/one)" one && archive --format=zip HEAD >a.zip && test -s a.zip'

test_expect_success 'its bytes do not depend on the size from which packing streams a file' '
  test_commit w .gitattributes "one eol=crlf" && git -C w push --quiet "${url/\/\//\/\/ann:$token@}/flat.git" main &&
  q repo config set flat core.bigFileThreshold 1 && archive main >remote.tar && git -C w archive main | cmp - remote.tar'

test_expect_success 'it gets nothing of a hidden reference, and no file of the server' '
  test_commit w secret && git -C w push --quiet "${url/\/\//\/\/ann:$token@}/flat.git" main:refs/hidden/x &&
  archive refs/hidden/x >/dev/null && q repo config set flat transfer.hideRefs refs/hidden &&
  test_must_fail archive refs/hidden/x && test_must_fail archive "$(git -C w rev-parse main)" &&
  test_must_fail archive --add-file="$data/VERSION" main 2>said && grep "does not take the option" said'

test_expect_success 'the command takes a token with its line end, and says when it has none' '
  same "$(QUORATE_TOKEN=$(printf " %s\r\n" "$token") "$QUORATE" repo list --server "$url" | xargs)" "flat team/deep/tool" &&
  QUORATE_TOKEN=$(printf "a\nb") test_must_fail "$QUORATE" repo list --server "$url" 2>said && grep QUORATE_TOKEN said &&
  prints_nothing "$QUORATE" repo list --server "$url" 2>said && grep "not logged in" said'

test_expect_success 'a mistyped command gets a suggestion, and delete and remove stand for each other' '
  { "$QUORATE" repo creat x 2>said; same $? 2; } && grep "unknown command .creat.; did you mean .create.?" said &&
  test_must_fail "$QUORATE" version 2>said && grep -e --version said &&
  test_must_fail "$QUORATE" repo frobnicate 2>said && grep "quorate repo --help" said &&
  q repo remove team/deep/tool && same "$(q repo list)" flat'

test_expect_success 'an unknown option is named before what is missing or invalid, and without its value' '
  unknown() { { "$QUORATE" "${@:2}" 2>said; same $? 2; } && same "$(<said)" "quorate: unknown option $1"; } &&
  unknown "'"'--descripton'; did you mean '--description'?"'" repo set flat --descripton text &&
  unknown "'"'--secert'; did you mean '--secret'?"'" webhook add ci --secert=hush &&
  unknown "'"'--owner'; \\\`quorate repo create --help\\\` lists the options"'" repo create --owner "not a name" &&
  unknown "'"'-x'; \\\`quorate --help\\\` lists the options"'" -x && "$QUORATE" repo set --frobnicate --help >/dev/null &&
  test_must_fail "$QUORATE" repo set flat 2>said && grep -e "--default-branch or --description is required" said'

test_expect_success 'repo set changes the description' '
  q repo set flat --description "Tools <b>& more" && same "$(q repo config get flat gitweb.description)" "Tools <b>& more" &&
  q repo set flat --description Tools --default-branch main && same "$(q repo config get flat gitweb.description)" Tools &&
  test_must_fail q repo set absent --description Tools'

test_done
