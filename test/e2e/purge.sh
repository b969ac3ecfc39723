#!/usr/bin/env bash
# A purge lasts: no write brings its objects back, in forks and after restores, and it finds the other copies.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"

mkdir "$work/faults"
printf '[timeouts]\nhooks_ms = 120000\n[unsafe]\nfault_points = "cluster.before_purge_list=files:%s,lfs.before_place=files:%s"\n' "$work/faults"{,} >>"$work/config"
start_server --create-on-push true --config "$work/config" || exit 1
send() { git -C "$1" push --quiet --force "$url/$2.git" "${3:-main}"; }
# leak DIR NAME: pushes a commit with a new secret, and sets $secret. DIR then has that commit as the branch `leak`, and not in main.
leak() {
  test_commit "$1" secret.env "password $2 $RANDOM" && secret=$(git -C "$1" rev-parse HEAD:secret.env) && send "$1" "$2" &&
    git -C "$1" branch --force leak && git -C "$1" reset --quiet --hard HEAD~
}
refused() { fails_with "was purged from this repository" "$@"; }
is_up_to_date() { q cluster status --json | grep -E '"behind_seconds": ?0[,}]'; }
is_packed() {
  local index
  for index in "$data"/partitions/*/objects/pack/*.idx; do git show-index <"$index" | grep "$1" && return; done
}
large_files() { find "$data/partitions" -name 'pack-*.pack' -size +1M -printf '%i\n' | sort -u | wc -l; }

test_expect_success 'an old clone cannot push the object back, and hears what to do' '
  git init --quiet w && test_commit w one && leak w tool && send w tool && first=$secret && q repo purge tool "$first" &&
  refused send w tool leak && grep "repo purged lift NAME $first" said && prints_nothing git ls-remote "$url/tool.git" leak &&
  same "$(q repo purged list tool)" "$first" && test_commit w two && send w tool'

test_expect_success 'nor can a large push, a commit through the API, an import or a pull' '
  git clone --quiet --branch leak w large && head -c 5000000 /dev/urandom >large/large && git -C large add large &&
  git -C large commit --quiet --message large && refused send large tool leak && rm -rf large &&
  content=$(git -C w show leak:secret.env) &&
  refused curl --silent --fail-with-body --header content-type:application/json "$url/api/v1/repositories/tool.git/commits" \
    --data "{\"branch\": \"main\", \"message\": \"m\", \"files\": [{\"path\": \"a\", \"content\": \"$content\\n\"}]}" &&
  git clone --quiet --bare w old/tool.git && q repo create pulled --object-format "$(git -C w rev-parse --show-object-format)" && q repo purge pulled "$first" &&
  { q mirror add pulled old --every 1d --from "$old/tool.git" || true; } && refused q mirror sync pulled old &&
  prints_nothing git ls-remote "$url/pulled.git" leak &&
  git clone --quiet --bare --single-branch w imported.git && q repo import imported.git && q repo purge imported "$first" &&
  git -C w push --quiet ../imported.git leak && refused q repo import imported.git --update'

test_expect_success 'a later fork refuses it too, until an administrator of the fork lifts that' '
  q repo fork tool later && refused send w later leak && q repo purged lift later "$first" && send w later leak &&
  prints_nothing q repo purged list later && fails_with "does not refuse" q repo purged lift later "$first" && refused send w tool leak'

test_on_one_node 'a push between the removal and its record makes the purge fail' '
  git init --quiet r && test_commit r one && leak r raced && send r raced &&
  exec 8>>"$work/faults/cluster.before_purge_list" && flock 8 && { q repo purge raced "$secret" >purged 2>&1 & } && purge=$! &&
  eventually test -s "$work/faults/cluster.before_purge_list" && send r raced leak && flock --unlock 8 && rm "$work"/faults/* &&
  ! wait "$purge" && grep "$secret is needed by refs/heads/leak" purged'

test_expect_success 'a purged LFS file cannot be uploaded again' '
  lfs_commit art kept.bin 100 && lfs_commit art secret.bin 300000 && lfs_push art "$url/art.git" && cp art/secret.bin . &&
  git -C art push --quiet --force origin HEAD~:main && q repo purge art "$(lfs_id secret.bin)" &&
  refused lfs_push art "$url/art.git" && same "$(lfs_get "$url/art.git" secret.bin)" 404'

test_expect_success 'nor can the file of a purged pointer, unless another pointer needs it' '
  lfs_commit draft kept.bin 100 && lfs_commit draft secret.bin 3000 && lfs_push draft "$url/draft.git" &&
  id=$(lfs_id draft/secret.bin) && pointer=$(git -C draft rev-parse HEAD:secret.bin) &&
  fails_with "$pointer is needed by refs/heads/main" q repo purge draft "$pointer" &&
  git -C draft push --quiet --force origin HEAD~:main && q repo purge draft "$pointer" | grep "^removed 1 LFS file" &&
  refused lfs_push draft "$url/draft.git" && same "$(lfs_get "$url/draft.git" draft/secret.bin)" 404 &&
  git -C draft reset --quiet --hard HEAD~ && git -C draft cat-file blob HEAD:kept.bin | sed s,git-lfs.github.com,hawser.github.com, >draft/twin &&
  git -C draft add twin && git -C draft commit --quiet --message twin && send draft draft && send draft draft HEAD~:main &&
  twin=$(git -C draft rev-parse HEAD:twin) && q repo purge draft "$twin" && same "$(lfs_get "$url/draft.git" draft/kept.bin)" 200 &&
  same "$(q repo purged list draft)" "$(printf "%s\n" "$pointer" "$twin" "$id" | sort)" && q repo delete draft'

test_on_one_node 'a lost LFS file can be uploaded again, also after a repeated purge' '
  lfs_commit lost lost.bin 300000 && lfs_push lost "$url/lost.git" && id=$(lfs_id lost/lost.bin) && find "$data" -name "$id" -delete &&
  q repo purge lost "$id" | grep "^removed 1 LFS file" && q repo purge lost "$id" && prints_nothing q repo purged list lost &&
  same "$(lfs_put "$url/lost.git" lost/lost.bin)" 200'

test_expect_success 'a purge outlasts the repair of its LFS file' '
  head -c 300000 /dev/urandom >mended.bin && id=$(lfs_id mended.bin) && same "$(lfs_put "$url/art.git" mended.bin)" 200 &&
  copies() { find "$data"* -name "*$id*" -type f; } && is_on_all() { same "$(copies | wc -l)" "${QUORATE_NODES:-1}"; } &&
  eventually is_on_all && eventually is_up_to_date && find "$data" -name "$id" -delete &&
  exec 8>>"$work/faults/lfs.before_place" && flock 8 &&
  { { lfs_get "$url/art.git" mended.bin && lfs_put "$url/art.git" mended.bin; } 8>&- & } && repair=$! &&
  eventually test -s "$work/faults/lfs.before_place" && { q repo purge art "$id" 8>&- & } && purge=$! &&
  is_listed() { q repo purged list art | grep "$id"; } && eventually is_listed && copies | grep incoming && kill -0 "$purge" &&
  flock --unlock 8 && rm "$work"/faults/* && wait "$purge" && prints_nothing copies &&
  { wait "$repair" || true; } && prints_nothing copies && same "$(lfs_get "$url/art.git" mended.bin)" 404'

test_expect_success 'a purge names the forks and restored copies that have the object, and no others' '
  git init --quiet s && test_commit s one && send s site && q repo fork site early && q repo gc early && leak s site && q repo fork site late &&
  eventually is_up_to_date && q repo restore site --as site-before && q repo restore late --as late-before && q repo delete late &&
  send s site && q repo purge site "$secret" >said && cat said && grep "own purge: late-before, site-before\." said'

test_expect_success '--family purges them, moves no reference, and fails while one needs the object' '
  send s site-before && fails_with "1 related repository may still have" q repo purge site "$secret" --family &&
  grep "$secret is needed by refs/heads/main" said && grep "own purge: late-before$" said &&
  same "$(remote_ref late-before main)" "$(git -C s rev-parse leak)" && refused send s site-before leak && refused send s early leak &&
  send s late-before && q repo purge site "$secret" --family && test_must_fail is_packed "$secret" &&
  q repo purge site "$secret" >said && test_must_fail grep "own purge" said'

test_on_one_node 'a family shares one new pack, although its members need different parts of the old one' '
  git init --quiet f && head -c 2000000 /dev/urandom >f/large && git -C f add large && test_commit f one &&
  for side in a b; do git -C f checkout --quiet -b $side main && test_commit f $side || return 1; done && git -C f checkout --quiet main &&
  test_commit f secret.env "password of a family" && secret=$(git -C f rev-parse HEAD:secret.env) && git -C f push --quiet --all "$url/family.git" &&
  q repo config set family uploadpack.hideRefs refs/heads/a && q repo fork family without-a &&
  q repo config set family uploadpack.hideRefs refs/heads/b && q repo fork family without-b && git -C f reset --quiet --hard HEAD~ &&
  for name in family without-a without-b; do send f $name || return 1; done && same "$(large_files)" 1 &&
  q repo purge family "$secret" --family && test_must_fail is_packed "$secret" && same "$(large_files)" 1 &&
  for name in family without-a without-b; do q repo fsck $name && git clone --quiet "$url/$name.git" $name || return 1; done &&
  git init --quiet asks && fails_with "not our ref" git -C asks fetch "$url/without-a.git" "$(git -C f rev-parse a)" &&
  git -C asks fetch --quiet "$url/without-a.git" b'

test_on_one_node 'a purge fails while a push that has the object, or an upload of the file, is under way' '
  git init --quiet h && test_commit h one && send h held && head -c 300000 /dev/urandom >h/secret.env && test_commit h two &&
  git -C h add secret.env && git -C h commit --quiet --message secret && secret=$(git -C h rev-parse HEAD:secret.env) &&
  printf "#!/bin/sh\ntouch \"%s\"\nuntil test -e \"%s\"; do sleep 0.05; done\n" "$work/judging" "$work/go" |
    "$QUORATE" hook set pre-receive - --scope held --server "unix:$data/admin.sock" &&
  { send h held 2>pushed & } && pushing=$! && eventually test -e "$work/judging" &&
  head -c 3000000 /dev/urandom >slow.bin && id=$(lfs_id slow.bin) &&
  slowly() { head -c 2500000 slow.bin && eventually test -e "$work/go" >/dev/null && tail -c 500000 slow.bin; } &&
  { slowly | curl --silent --upload-file - "$url/art.git/info/lfs/objects/$id" >uploaded & } && uploading=$! &&
  has_part() { find "$data" -name "*$id*" | grep .; } && eventually has_part &&
  { test_must_fail q repo purge art "$id" & } && purge=$! && fails_with "may still have the bytes: 1" q repo purge held "$secret" &&
  wait "$purge" && touch "$work/go" && ! wait "$pushing" && grep "was purged" pushed && wait "$uploading" && grep "was purged" uploaded &&
  q repo purge held "$secret" && q repo purge art "$id" && test_must_fail has_part'

test_expect_success 'a restored copy refuses what its source or the origin of its source refuses' '
  q repo fork tool heir && eventually is_up_to_date && q repo restore heir --as heir-again && refused send w heir-again leak &&
  q repo restore later --as later-again && prints_nothing q repo purged list later-again'

test_on_one_node 'an export has no purged object, and a repository that is imported from it refuses them' '
  eventually is_up_to_date && stop_server &&
  for source in archive data; do
    from=$work/archive && if [[ $source == data ]]; then from=$data; fi &&
    for name in tool heir art; do "$QUORATE" export "$from" --to "from-$source" --repository $name || return 1; done &&
    for name in tool heir; do test_must_fail git -C "from-$source/$name.git" cat-file -e "$first" || return 1; done &&
    prints_nothing find "from-$source" -name "$(lfs_id secret.bin)" || return 1
  done && start_server --create-on-push true --config "$work/config" &&
  for source in archive data; do
    q repo import "from-$source/heir.git" --as "back/$source" && refused send w "back/$source" leak &&
      q repo import "from-$source/art.git" --as "back/art-$source" && same "$(lfs_put "$url/back/art-$source.git" secret.bin)" 400 || return 1
  done'

test_on_one_node 'an update leaves the purge list alone, and a damaged list fails the import' '
  q repo purged lift back/data "$first" && q repo import from-data/heir.git --as back/data --update | grep "does not change the purge list" &&
  prints_nothing q repo purged list back/data && echo torn >>from-data/heir.git/quorate-export-purged &&
  fails_with "is not an id" q repo import from-data/heir.git --as back/torn &&
  for name in {,art-}{archive,data}; do q repo delete back/$name || return 1; done'

test_on_one_node 'the lists and the relations outlast two restores of the server' '
  restored() {
    eventually is_up_to_date && stop_server && data=$work/data-$2 && "$QUORATE" restore "$work/$1" --data "$data" && mkdir "$work/$2" &&
      sed -i "s,/$1\",/$2\"," "$work/config" && start_server --create-on-push true --config "$work/config"
  } &&
  for name in pulled raced held family without-a without-b imported lost; do q repo delete $name || return 1; done &&
  q repo purged lift heir "$first" && restored archive second && restored second third &&
  refused send w tool leak && refused send w heir-again leak && prints_nothing q repo purged list heir &&
  same "$(lfs_put "$url/art.git" secret.bin)" 400 &&
  q repo purge site "$(git -C w rev-parse main)" --json >said && lfs_member forks <said | grep "^..early.* .late-before.* .site-before..$"'

test_on_one_node 'before the cluster version has risen, a purge works and says that it does not last' '
  printf "[unsafe]\ncluster_version = 6\n" >former.toml && start_node former "$work/former" --create-on-push true --config former.toml &&
  other_pids+=("$node_pid") && url=$node_url leak r former && url=$node_url send r former &&
  url=$node_url q repo purge former "$secret" >said && grep "^removed 3 objects" said && grep "can bring it back" said &&
  url=$node_url prints_nothing q repo purged list former'

test_expect_success 'a user hears only of the relatives that it may read, and purges only those that it administers' '
  socket() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; } && git init --quiet u && test_commit u one && leak u team/app &&
  for name in bob/open bob/private; do q repo fork team/app $name && send u $name || return 1; done && send u team/app &&
  socket user create root --admin && socket user create ann >ann && socket grant set ann admin team/ && socket grant set ann read bob/open &&
  QUORATE_TOKEN=$(sed -n "s/^token: //p" ann) && export QUORATE_TOKEN && q repo purge team/app "$secret" >said && grep "own purge: bob/open\." said && grep "may not read: 1" said &&
  fails_with "2 related repositories may still have" q repo purge team/app "$secret" --family && test_must_fail grep private said &&
  test_must_fail q repo purged list bob/open && unset QUORATE_TOKEN && prints_nothing socket repo purged list bob/open &&
  socket repo purge team/app "$secret" --family'

test_done
