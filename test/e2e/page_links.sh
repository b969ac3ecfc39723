#!/usr/bin/env bash
# Links in the style of GitHub, GitLab and Gitea, in Chromium. Nginx serves the node below a path.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "$0")/unpacked.sh"

cd "$work" && "$QUORATE" cluster certificates tls --node 127.0.0.1 >/dev/null || exit 1
export CURL_CA_BUNDLE=$work/tls/ca.crt
free_port >1.http && start_member 1 && start_nginx /git || exit 1
quorate() { "$QUORATE" "$@" --server "unix:$work/data-1/admin.sock"; }
push() { git -C "$work/w" push --quiet "$url/$1.git" "${@:2}"; }

git init --quiet w && mkdir -p w/{src,data/raw/2024,info} || exit 1
for name in README.md src/a.c data/raw/2024/x.csv info/refs '<img src=x>&path=50%+é*' $'caf\xe9'; do seq 30 >"w/$name"; done
git -C w add . && git -C w commit --quiet --message first && git -C w tag v1 && git -C w tag both && test_commit w second || exit 1
for name in team/old public secret team/tool/tree/own team/tool/tree/hidden; do quorate repo create $name >/dev/null && push $name main v1 || exit 1; done
push public main:refs/heads/topic/one && push team/old main~:refs/heads/release/1.0 main:refs/tags/release main:refs/heads/{own,hidden,both} refs/tags/both &&
  quorate repo rename team/old team/tool >/dev/null || exit 1
# shellcheck disable=SC2034  # The tests read it.
first=$(git -C w rev-parse v1)

raw() { curl --silent --show-error --fail "$url/team/tool/raw/$1"; }

test_expect_success 'the raw URLs of Gitea deliver the file' '
  for rev in branch/main branch/release/1.0 tag/v1 "commit/$first"; do raw "$rev/src/a.c" | cmp - "$work/w/src/a.c" || return; done &&
  raw branch/both/second && ! raw tag/both/second && ! raw branch/v1/src/a.c'

test_expect_success 'a reference named branch/main keeps its raw URLs, but cannot replace a protected main' '
  push team/tool main~:refs/tags/branch/main && ! raw branch/main/second &&
  quorate repo protect team/tool main && raw branch/main/second'

# shellcheck disable=SC2034  # The tests read it.
{
  quorate user create ann --admin && bob=$(quorate user create bob | grep --only-matching 'qrt_[[:alnum:]]*') &&
    quorate grant set anonymous read public && quorate grant set bob read team/tool && quorate grant set bob read team/tool/tree/own &&
    quorate grant set bob write bob/
} >/dev/null || exit 1
answer_for() { curl --silent --include --header 'Accept: text/html' "${@:2}" "$url/$1" | grep --invert-match --ignore-case '^date:\|-id:'; }

test_expect_success 'the answer is the same whether a forbidden repository exists or not' '
  for rest in "/commit/$first" .git/tags /-/raw/main/README.md /blob/main/data/raw/2024/x.csv /blob/main/50%25; do
    answer_for "secret$rest" >known && grep page.js known && answer_for "absent$rest" | diff - known || return
  done &&
  answer_for team/tool/tree/hidden/raw/main/second --user "bob:$bob" >known &&
  answer_for team/tool/tree/absent/raw/main/second --user "bob:$bob" | diff - known'

test_expect_success 'a repository whose name looks like a link keeps its downloads' '
  answer_for team/tool/tree/own/raw/main/second --user "bob:$bob" | tail -n 1 | cmp - "$work/w/second"'

test_expect_success 'the links work in a browser' '
  in_browser page_links.py "$proxy" "$url" "$bob" "$first"'

test_done
