#!/usr/bin/env bash
# Members see their rights on the page, and create and configure repositories there.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

start_follower --create-on-push true && cd "$work" || exit 1
quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
token_of() { quorate "$@" | grep --only-matching 'qrt_[[:alnum:]]*'; }
git init --quiet w && test_commit w one && test_commit w two && git -C w push --quiet "$url/team/tool" main main:next main:release/1.0 || exit 1
# shellcheck disable=SC2034  # The tests read them.
{
  quorate user create ann --admin && bob=$(token_of user create bob) && cat=$(token_of user create cat) &&
    quorate group create developers && quorate group add developers bob &&
    quorate grant set developers write team/ && quorate grant set cat admin team/tool && quorate repo protect team/ 'release/*'
} >/dev/null || exit 1

test_expect_success 'the forms work in a browser' '
  in_browser page_forms.py "$url" "$bob" "$cat"'

test_expect_success 'Git meets what the forms have set' '
  remote=http://bob:$bob@${url#http://}/team/tool &&
  git ls-remote --symref "$remote" HEAD | grep refs/heads/next &&
  ! git -C "$work/w" push "$remote" +main~:main 2>said && grep "only cat, ann may force" said &&
  git -C "$work/w" push "$remote" +main~:next'

test_done
