#!/usr/bin/env bash
# The view of the cluster, and what the page reports about mirrors.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

cd "$work" && printf '[webhooks]\nallow = "127.0.0.1"\n[cluster]\ncopy_bytes_per_second = 1\n' >slow.toml || exit 1
for node in 1 2 3; do start_member $node --config "$work/slow.toml" || exit 1; done
url=${url_of[1]} && eventually has_voters 3 || exit 1
admin=unix:$work/data-1/admin.sock
quorate() { "$QUORATE" "$@" --server "$admin"; }
token_of() { quorate "$@" | grep --only-matching 'qrt_[[:alnum:]]*'; }
status_of() { curl --silent --output body --write-out '%{http_code}' "${@:2}" "$url/api/v1/$1"; }

git init --quiet w && head --bytes 3000000 /dev/urandom >w/large && git -C w add . && test_commit w one || exit 1
# shellcheck disable=SC2034  # The tests read them.
{
  for name in source 'team/<b>large' team/copy team/empty; do quorate repo create "$name" || exit 1; done
  git -C w push --quiet "$url/team/%3Cb%3Elarge" main && git init --quiet small && test_commit small one && git -C small push --quiet "$url/source" main &&
    ann=$(token_of user create ann --admin) && bob=$(token_of user create bob) &&
    quorate grant set bob write team/ && quorate grant set anonymous read source &&
    quorate mirror add team/copy old --from "$url/source.git" && quorate mirror sync team/copy old &&
    quorate mirror add team/empty old --from "$url/private-address.git" && ! quorate mirror sync team/empty old &&
    quorate mirror add 'team/<b>large' away --to "$url/private-address.git" && ! quorate mirror sync 'team/<b>large' away &&
    start_member 4 --config "$work/slow.toml" && url=${url_of[1]} && quorate cluster health --wait
} >setup 2>&1 || ! cat setup || exit 1

test_expect_success 'the verdict is part of a summary, and needs an administrator' '
  same "$(status_of "cluster?summary=true&health=true" --user "ann:$ann")" 200 && grep "\"healthy\": *true" body &&
  same "$(status_of "cluster?health=true" --user "ann:$ann")" 400 &&
  same "$(status_of "cluster?summary=true&health=1" --user "ann:$ann")" 400 &&
  same "$(status_of "cluster?summary=true&health=true" --user "bob:$bob")" 403'

test_expect_success 'a reader learns that a repository is a mirror, and nothing else about mirrors' '
  for route in "" /refs; do
    same "$(status_of "repositories/team/empty.git$route" --user "bob:$bob")" 200 && grep is_mirror body && ! grep "private-address\|mirror_count" body &&
    same "$(status_of "repositories/team/%3Cb%3Elarge.git$route" --user "bob:$bob")" 200 && ! grep mirror body || return
  done'

test_expect_success 'the views work in a browser' '
  in_browser page_cluster.py "$url" "$ann" "$bob" "$QUORATE" "${pid[3]}"'

test_done
