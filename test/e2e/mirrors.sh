#!/usr/bin/env bash
# Pull and push mirrors on one node, against `git http-backend`, a second server, and its sshd.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"
# shellcheck source=test/e2e/sshd.sh
source "$(dirname "$0")/sshd.sh"

start_member other --create-on-push true --config <(printf '[ssh]\nsocket = "%s"\n' "$QUORATE_SSH_SOCKET") && QUORATE_NODES=1 start_server --config "$work/config" || exit 1
other() { "$QUORATE" "$@" --server "unix:$work/data-other/admin.sock"; }
# pulls NAME URL [options]: a new repository, whose mirror runs only when it is told to, or has failed.
pulls() { q repo create "$1" && q mirror add "$1" old --every 1d --from "${@:2}"; }
source_git=$work/trash/old/private/tool.git
to_source() { git -C w push --quiet --no-verify --atomic "$source_git" "$@"; }
to_server() { git -C w push --quiet --no-verify "$url/tool.git" "$@"; }
to() { git -C w push --quiet --no-verify "$@"; }
# leak TEXT: sets $blob, and $leak to a commit that has it.
leak() {
  blob=$(git -C w hash-object -w --stdin <<<"$1") &&
    leak=$(git -C w commit-tree -m leak "$(printf '100644 blob %s\tleak\n' "$blob" | git -C w mktree)")
}

test_expect_success 'a pull brings branches, tags and HEAD' '
  git init --quiet --initial-branch trunk w && test_commit w one && git -C w tag --message v1 v1 &&
  git init --quiet --bare --initial-branch trunk "$source_git" && to_source trunk v1 trunk:a trunk:b trunk:c &&
  echo "ann:s3cret/!" >credential && pulls tool "$old/private/tool.git" --credential-file credential &&
  eventually is tool ok && equal tool "$source_git" && q repo log tool >log && grep mirror/old log &&
  q cluster status >status && grep "^All mirrors work" status'

test_expect_success 'a pull follows rewrites and deletions, and has no entry without news' '
  git -C w commit --quiet --amend --message again && to_source +trunk :c && to_source trunk:c/below &&
  q mirror sync tool old && equal tool "$source_git" &&
  applied() { q cluster status --json | lfs_member partitions.1.applied; } &&
  before=$(applied) && q mirror sync tool old && same "$(applied)" "$before"'

test_expect_success 'a default branch that a user has set stays for as long as that branch does' '
  sets_head() { curl --silent --fail --request PATCH --header "Content-Type: application/json" --data "{\"default_branch\": \"$1\"}" "$url/api/v1/repositories/tool"; } &&
  has_head() { q mirror sync tool old && git ls-remote --symref "$url/tool.git" HEAD | grep "^ref: refs/heads/$1"; } &&
  to_source trunk:chosen && has_head trunk && sets_head chosen && has_head chosen && to_source trunk:other && has_head chosen &&
  to_source :chosen && has_head trunk && sets_head other && has_head other &&
  q repo config unset tool quorate.keptHead && has_head trunk && to_source :other && has_head trunk && equal tool "$source_git"'

test_expect_success 'only other references take pushes' '
  test_commit w two && fails_with "$old/private/tool.git" to_server trunk && fails_with "mirrored from" to_server :a &&
  to_server trunk:refs/notes/own && q mirror sync tool old && test -n "$(remote_ref tool refs/notes/own)" && to_server :refs/notes/own'

test_expect_success 'a protected branch advances, but is not rewound or deleted' '
  q repo protect tool trunk --push nobody && q repo protect tool a && to_source trunk && q mirror sync tool old &&
  to_source +trunk~:trunk :a +trunk:b && fails_with "refs/heads/a, refs/heads/trunk" q mirror sync tool old --force && is tool partial &&
  same "$(remote_ref tool trunk) $(remote_ref tool b)" "$(git -C w rev-parse trunk trunk | xargs)" && test -n "$(remote_ref tool a)" &&
  q repo unprotect tool trunk && q repo unprotect tool a && q mirror sync tool old && equal tool "$source_git"'

test_expect_success 'a missing source changes nothing, and an empty one stops the mirror, also after a restart' '
  mv "$source_git" whole.git && fails_with "not found" q mirror sync tool old && is tool failing &&
  q cluster status >status && grep "^tool .*failing" status &&
  git init --quiet --bare "$source_git" && fails_with "the source is empty" q mirror sync tool old && equal tool whole.git &&
  rm -r "$source_git" && mv whole.git "$source_git" && stop_server && QUORATE_NODES=1 start_server --config "$work/config" &&
  is tool stopped && test "$(shown tool last_success_unix)" -gt 0 && fails_with stopped q mirror sync tool old && q mirror sync tool old --force'

test_expect_success 'the loss of most references needs force' '
  to_source +trunk:trunk && q mirror sync tool old && to_source +trunk~:trunk :b :c/below :v1 && fails_with "lacks 3 of 4 references (refs/heads/b, refs/heads/c/below, refs/tags/v1)" q mirror sync tool old && test -n "$(remote_ref tool v1)" &&
  q mirror sync tool old --force >said && grep "has deleted refs/heads/b, " said && equal tool "$source_git" && is tool ok'

test_expect_success 'a pull obeys quotas' '
  to_source trunk && test_commit w three && q quota set tool --each 1 && to_source trunk && fails_with "quota exceeded" q mirror sync tool old &&
  q quota remove tool && q mirror sync tool old && equal tool "$source_git"'

test_expect_success 'patterns choose the references, and a full name may be missing' '
  to_source v1 trunk:b trunk:b2 && pulls some "${old/:\/\//://ann:s3cret%2F!@}/private/tool.git" --refs "refs/heads/b,refs/tags/v*" &&
  q mirror sync some old && test -n "$(remote_ref some b)" && to_source :b && q mirror sync some old &&
  same "$(git ls-remote --refs "$url/some.git" | cut -f2)" refs/tags/v1'

test_expect_success 'no answer and no log has the credential' '
  { q mirror list --json && q cluster status --json && q repo log some; } >all &&
  test_must_fail grep -e s3cret -e YW5uOnMz all "$work/server.log"'

test_expect_success 'mirrors follow a rename, and pass to no fork and no later repository' '
  q repo rename some renamed && q mirror sync some old && same "$(shown some repository)" renamed &&
  q repo create some --reuse-name && q repo fork renamed fork && q repo delete renamed && q repo create renamed &&
  same "$(q mirror list --json | grep --count "\"repository\"")" 1 && git -C w push --quiet --no-verify "$url/renamed.git" trunk:b'

test_expect_success 'a host outside the list, a redirect and a shallow source are refused' '
  pulls unlisted "${old/127.0.0.1/localhost}/unlisted.git" && fails_with "[webhooks] allow" q mirror sync unlisted old &&
  test_must_fail grep unlisted "$work/old.log" && git clone --quiet --bare --depth 1 "file://$source_git" old/shallow.git &&
  pulls moved "$old/moved/shallow.git" && fails_with 302 q mirror sync moved old &&
  pulls shallow "$old/shallow.git" && fails_with "shallow clone" q mirror sync shallow old'

test_expect_success 'after the change-over a push mirror keeps the old server in step' '
  q mirror sync tool old && q mirror remove tool old && test_commit w four && to_server trunk &&
  q mirror add tool back --to "$old/private/tool.git" --credential-file credential --every 1d && eventually equal tool "$source_git" &&
  git -C w commit --quiet --amend --message again && to_server +trunk :b2 trunk:new && eventually equal tool "$source_git" && q mirror sync tool back'

test_expect_success 'only force overwrites what others have put at the target' '
  foreign=$(git -C w commit-tree -p trunk -m foreign "trunk^{tree}") && to_source "$foreign:new" "$foreign:refs/heads/theirs" &&
  test_commit w five && to_server trunk trunk:new && fails_with refs/heads/new q mirror sync tool back && is tool partial &&
  same "$(git -C "$source_git" rev-parse trunk new theirs)" "$(git -C w rev-parse trunk "$foreign" "$foreign")" &&
  grep "deletes what only the target has: refs/heads/theirs$" said &&
  q mirror sync tool back --force >said && grep "has deleted refs/heads/theirs at" said && equal tool "$source_git"'

test_expect_success 'hidden references are not pushed' '
  q repo config set tool uploadpack.hideRefs refs/heads/embargo && to_server trunk:embargo && q mirror sync tool back &&
  prints_nothing git ls-remote "$source_git" embargo'

test_expect_success 'a slow transfer stays due, and does not delay the purge of another repository' '
  git clone --quiet --bare w old/slow.git && touch old/slow.git/hold "$source_git/hold" && pulls slow "$old/slow.git" &&
  to_server trunk:waits && eventually test -e old/slow.git/held && eventually test -e "$source_git/held" &&
  is_due() { test "$(shown tool next_unix)" -lt $(($(date +%s) + 3600)); } && eventually is_due &&
  leak first && to "$url/renamed.git" "$leak:refs/heads/leak" && to "$url/renamed.git" :leak && q repo purge renamed "$blob" &&
  rm {old/slow.git,"$source_git"}/{hold,held} && q mirror sync slow old && q mirror sync tool back'

test_expect_success 'a purge ends a transfer, which begins again without the object' '
  leak second && touch "$source_git/hold" && to_server --atomic "$leak:refs/heads/leak" trunk:stays && eventually rm "$source_git/held" &&
  to_server :leak && { q repo purge tool "$blob" & } && purge=$! && eventually test -e "$source_git/held" && rm "$source_git/hold" && wait "$purge" &&
  q mirror sync tool back && git -C "$source_git" rev-parse stays && test_must_fail git -C "$source_git" cat-file -e "$blob"'

test_expect_success 'a reference that becomes hidden stays at the target' '
  to_server :embargo && q repo config set tool uploadpack.hideRefs refs/heads/stays && q mirror sync tool back --force &&
  git -C "$source_git" rev-parse stays'

test_expect_success 'a pattern that matches nothing is a warning in both directions' '
  pulls typo "$old/slow.git" --refs "refs/head/*" && q mirror sync typo old >said && grep "no reference matches refs/head/" said &&
  q mirror add renamed typo --to "$old/slow.git" --refs "refs/head/*" && eventually is renamed ok && shown renamed warning | grep refs/head/'

test_expect_success 'a symbolic branch of the target is left out' '
  git -C "$source_git" symbolic-ref refs/heads/alias refs/heads/trunk && to_server trunk~:refs/heads/alias &&
  fails_with "not sent: refs/heads/alias" q mirror sync tool back --force &&
  same "$(git -C "$source_git" rev-parse alias)" "$(git -C w rev-parse trunk)" &&
  to_server trunk:alias && q mirror sync tool back && to_server :alias'

test_expect_success 'a new name waits for the protected branch that it collides with' '
  to ../old/slow.git trunk:x trunk:y/1 && q mirror sync slow old && q repo protect slow x && q repo protect slow y/1 &&
  to ../old/slow.git :x :y/1 && to ../old/slow.git trunk:x/1 trunk:y trunk:x1 &&
  fails_with "refs/heads/x, refs/heads/y/1" q mirror sync slow old && is slow partial && test -n "$(remote_ref slow x1)"'

test_expect_success 'references that the target refuses do not hold back the others' '
  mkdir -p "$source_git/hooks" && printf "#!/bin/sh\n! grep wip\n" >"$source_git/hooks/pre-receive" && chmod +x "$source_git/hooks/pre-receive" &&
  git -C "$source_git" config receive.denyDeletes true && to_server --atomic :waits trunk:wip trunk:yes &&
  fails_with "refuses refs/heads/waits (deletion prohibited), refs/heads/wip (" q mirror sync tool back && is tool partial &&
  git -C "$source_git" rev-parse yes && git -C "$source_git" config receive.denyDeletes false && rm "$source_git/hooks/pre-receive" &&
  q mirror sync tool back && same "$(git ls-remote "$source_git" waits wip | cut -f2)" refs/heads/wip'

test_expect_success 'references wait for their LFS files, whose links obey the rule for hosts' '
  lfs_commit art small.bin 100 && lfs_commit art large.bin 2500000 && ln -s "$PWD/art/.git" old/art.git && touch old/down &&
  pulls art "$old/art.git" && fails_with "answers 500" q mirror sync art old &&
  echo "localhost:${old##*:}" >old/links && rm old/down && fails_with "[webhooks] allow" q mirror sync art old &&
  prints_nothing git ls-remote "$url/art.git" && rm old/links && q mirror sync art old && lfs_clones "$url/art.git" art'

test_expect_success 'a file that the source lacks is a warning, until a sync finds it' '
  git -C art switch --quiet --detach && lfs_commit art lost.bin 200 && mv art/.git/lfs/objects away && git -C art branch --force main &&
  q mirror sync art old >said && grep "the source lacks 1 " said &&
  rm -rf art/.git/lfs/objects && mv away art/.git/lfs/objects && q mirror sync art old >said && test_must_fail grep warning said &&
  lfs_clones "$url/art.git" art'

test_expect_success 'a push mirror creates its target, and sends LFS files over HTTP' '
  other user create ann --admin | sed -n "s/^token: //p" >token && there=${url_of[other]/:\/\//://ann:$(<token)@} &&
  q mirror add art public --to "${url_of[other]}/art" --credential-file - <token && q mirror sync art public && lfs_clones "$there/art.git" art'

test_expect_success 'both directions work over SSH with a key of their own, and only with the right host' '
  eventually listens && other repo create second && fails_with --host-key q mirror add art ssh --to "$remote/second.git" &&
  q mirror add art ssh --to "$remote/second.git" --host-key "$work/host_key.pub" | grep ^ssh-ed25519 >push.pub &&
  other key add push push.pub --user ann && q mirror sync art ssh &&
  pulls third "$remote/second.git" --host-key "$(<"$work/host_key.pub")" && shown third public_key >pull.pub &&
  other key add pull pull.pub --user ann && q mirror sync third old && lfs_clones "$url/third.git" art &&
  pulls wrong "$remote/second.git" --host-key "$work/unknown.pub" && fails_with "has another host key" q mirror sync wrong old &&
  shown wrong public_key >kept.pub && other key add kept kept.pub --user ann && iconv --to-code UTF-16 "$work/host_key.pub" >wide.pub &&
  q mirror set wrong old --host-key wide.pub && q mirror sync wrong old'

test_expect_success 'the administrator of a repository needs a listed host, and sees only its mirrors' '
  other user create bob | sed -n "s/^token: //p" >bob && other grant set bob admin art && other grant set bob write second &&
  other mirror add second unseen --to "$old/art.git" && as_bob() { QUORATE_TOKEN=$(<bob) url=${url_of[other]} q "$@"; } &&
  fails_with "only an administrator" as_bob mirror add art out --to "$old/art.git" && same "$(as_bob mirror list --json | lfs_member mirrors)" "[]"'

test_expect_success 'in a restored copy a new mirror owns what the former one has pulled' '
  restores() { q repo restore third --as third-copy && equal third-copy "$url/third.git"; } &&
  is_archived() { q cluster status | grep --ignore-case "up to date"; } && eventually is_archived && restores &&
  git init --quiet anew && test_commit anew one && ln -s "$PWD/anew/.git" old/anew.git &&
  q mirror add third-copy again --every 1d --from "$old/anew.git" && q mirror sync third-copy again && equal third-copy anew'

test_expect_success 'a base in the archive keeps apart what a mirror has synced and what was pushed' '
  git init --quiet based && test_commit based one && git -C based branch found && ln -s "$PWD/based/.git" old/based.git &&
  git -C based push --quiet "$url/based.git" main found main:refs/notes/mine && test_commit based two &&
  q mirror add based old --every 1d --from "$old/based.git" && q mirror sync based old && q repo archive based'

test_expect_success 'a hanging source delays no other mirror, and no stop' '
  pulls hangs "$old/hangs/tool.git" && eventually test -e old/hanging && q mirror sync tool back && stop_server'

test_expect_success 'a restored server pauses its mirrors, and then rewinds nothing' '
  rm "$(dirname "$work"/archive/repositories/*/*.base)"/00000000000000000000-*.changes &&
  "$QUORATE" restore "$work/archive" --data "$work/data-restored" && test_commit w later && to_source trunk &&
  head -n 2 "$work/config" >restored.toml && founder=restored start_member restored --config restored.toml &&
  is tool paused && is art paused && fails_with refs/heads/trunk q mirror sync tool back && is art paused &&
  same "$(git -C "$source_git" rev-parse trunk)" "$(git -C w rev-parse trunk)" && q mirror sync art old && is art ok'

test_expect_success 'a restored pull mirror still owns what it has synced, and nothing else' '
  q repo log based | grep quorate/base && git -C based commit --quiet --amend --message again && git -C based branch -D found &&
  q mirror sync based old && same "$(git ls-remote --heads "$url/based.git")" "$(git ls-remote --heads based)" &&
  q mirror set based old --refs "refs/*" && fails_with "deletes refs/notes/mine" q mirror sync based old'

test_done
