#!/usr/bin/env bash
# Force pushes, comparisons, links to what is shown, and lines on a phone, in Chromium.
# usage: page_history.sh [SCENARIO...]      only these functions of page_history.py
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# shellcheck disable=SC2034  # The test reads it.
scenarios=("$@")
start_server --create-on-push true && cd "$work" || exit 1
quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
token_of() { quorate "$@" | grep --only-matching 'qrt_[[:alnum:]]*'; }
push() { git -C "$work/w" push --quiet "$url/team/$1.git" "${@:2}"; }

export GIT_COMMITTER_DATE='1700000000 +0000'
git init --quiet w && seq --format 'line %g' 30 >w/early.txt || exit 1
cat >w/README.md <<'END'
> [!NOTE]
> Read *this*.

> [!tip]
>
> Two paragraphs.

> [!WARNING]\
> After a break.

> [!CAUTION] is only mentioned.

> [!OTHER]
> Unknown.
END
git -C w add . && git -C w commit --quiet --message first && git -C w mv early.txt late.txt && git -C w commit --quiet --message rename || exit 1
{
  printf 'reset refs/heads/long\nfrom refs/heads/main\n'
  seq --format 'commit refs/heads/long|committer A <a@example.org> 1700000000 +0000|data <<END|step %g|END' 300 | tr '|' '\n'
} | git -C w fast-import --quiet || exit 1
for tag in 1.1.1 1.1.1a 2.0.0 2.0.0rc2 2.0.0rc10 2.0.0b1 2.0.1 2.0.1-rc.1; do git -C w tag $tag main || exit 1; done
git -C w tag --message old v1 long~163 && push tool main long --tags || exit 1

mapfile -t branches < <(seq --format 'main:refs/heads/topic%g' 60)
push log long:refs/heads/main && push log +main && push log "${branches[@]}" || exit 1
push log long~298:refs/heads/gone v1 && push log :gone +main:refs/tags/v1 || exit 1
push pruned long~:refs/heads/main && push pruned long:main && push pruned +main && quorate repo gc team/pruned --prune now >/dev/null || exit 1
for name in purged closed; do push $name long~299:refs/heads/main && push $name +main || exit 1; done
push closed long~298:refs/heads/secret && push closed +main:secret || exit 1
# shellcheck disable=SC2034  # The test reads them.
{
  quorate user create ann --admin && bob=$(token_of user create bob) && cat=$(token_of user create cat) &&
    quorate grant set bob write team/ && quorate grant set cat read team/ && quorate repo protect team/log 'release/*' --push ann &&
    quorate repo config set team/closed transfer.hideRefs refs/heads/secret &&
    quorate repo config set team/closed uploadpack.allowAnySHA1InWant false
} >/dev/null || exit 1

test_expect_success 'the views work in a browser' '
  in_browser page_history.py "$url" "$bob" "$cat" "$work/w" "$QUORATE" "unix:$data/admin.sock" "${scenarios[@]}"'

test_done
