#!/usr/bin/env bash
# `quorate repo rename` on one server: former names, access, hooks, forks and the archive. rename_in_a_cluster.sh has the rest.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

mkdir "$work/archive"
export QUORATE_SSH_SOCKET=$work/ssh.sock
printf '[backup]\ntarget = "%s"\n[ssh]\nsocket = "%s"\n' "$work/archive" "$QUORATE_SSH_SOCKET" >"$work/config"
ssh_program=${QUORATE_SSH:-${QUORATE%/server/quorate}/ssh/quorate-ssh}
QUORATE_NODES=1 start_server --create-on-push true --config "$work/config" || exit 1

declare -A token=()
quorate() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
token_in() { grep --only-matching 'qrt_[A-Za-z0-9_-]*' | head -n 1; }
# as USER WORDS...
as() { QUORATE_TOKEN=${token[$1]} "$QUORATE" "${@:2}" --server "$url"; }
# url_for USER NAME
url_for() { echo "${url/:\/\//://x:${token[$1]}@}/$2.git"; }
# push USER NAME: a new commit. What Git prints is in `said`.
push() { git -C w commit --quiet --allow-empty --message next && git -C w push --quiet "$(url_for "$1" "$2")" main 2>said; }
tip() { git ls-remote "$(url_for "$1" "$2")" main | cut -f1; }
has_all() { same "$(tip "$1" "$2")" "$(git -C w rev-parse main)"; }
# set_hook HOOK SCOPE LINE
set_hook() { printf '#!/bin/sh\n%s\n' "$3" | quorate hook set "$1" - --scope "$2"; }
has_lines() { (($(wc --lines <"$1") >= $2)); }
scripts_are_through() { same "$(quorate webhook list team/tool --json | grep --only-matching '"waiting": *0' | wc --lines)" 2; }
restores_whole() { quorate repo delete probe 2>/dev/null; quorate repo restore "$1" --as probe && has_all root probe; }
is_archived() { quorate cluster status --json | grep '"behind_seconds": *0\b' >/dev/null; }

test_expect_success 'the former name takes pushes, which print the new URL' '
  token[root]=$(quorate user create root --admin | token_in) && git init --quiet w && push root first &&
  quorate repo rename first.git second && has_all root first && has_all root second &&
  push root first && grep "git remote set-url origin $url/second.git" said && has_all root second &&
  push root second && test ! -s said && same "$(quorate repo list)" second &&
  git clone --quiet "$(url_for root first)" clone && quorate repo info first | grep "former_names  *first"'

test_expect_success 'all former names lead to the present one, and each can come back' '
  quorate repo rename second third && push root first && grep /third.git said &&
  quorate repo rename third first && push root second && grep /first.git said && push root first && test ! -s said'

test_expect_success 'mistakes are named, and change nothing' '
  quorate repo create other &&
  test_must_fail quorate repo rename first other 2>why && grep "exists already" why &&
  test_must_fail quorate repo rename first first 2>why && grep "has this name already" why &&
  test_must_fail quorate repo rename first ../up && test_must_fail quorate repo rename missing new &&
  test_must_fail quorate repo rename second new 2>why && grep "renamed to first" why &&
  test_must_fail quorate repo delete second 2>why && grep "renamed to first" why &&
  for words in "create second" "fork other second" "rename other second"; do
    read -r -a words <<<"$words" && test_must_fail quorate repo "${words[@]}" 2>why && grep -e --reuse-name why || return 1
  done && same "$(quorate repo list | xargs)" "first other"'

test_expect_success '--reuse-name takes a former name, and a deletion frees the rest' '
  quorate repo create second --reuse-name && prints_nothing tip root second && has_all root third &&
  quorate repo delete first && test_must_fail git ls-remote "$(url_for root third)" &&
  quorate repo create first && test_must_fail git ls-remote "$(url_for root third)" && quorate repo create third'

test_expect_success 'it needs admin on the old name, and the right to create the new one' '
  for user in ann bob eve max; do token[$user]=$(quorate user create $user | token_in) || return 1; done &&
  push root team/tool && quorate grant set ann admin team/tool && quorate grant set bob write team/ &&
  quorate grant set eve read platform/ && quorate grant set max write "*" &&
  test_must_fail as max repo rename team/tool platform/tool 2>why && grep "needs admin" why &&
  test_must_fail as ann repo rename team/tool platform/tool 2>why && grep "may not create" why'

test_expect_success 'what has exactly that name moves along, and the command prints who gains and loses' '
  quorate grant set ann write platform/ && token[ci]=$(quorate token create ci --user max --scope team/tool | token_in) &&
  quorate webhook add exact http://127.0.0.1:"$(free_port)"/ --scope team/tool &&
  set_hook update team/tool "test \$1 != refs/heads/frozen" &&
  for scope in team/tool team/ platform/; do set_hook post-receive $scope "cut -d\" \" -f2 >>$work/told-${scope//\//-}" || return 1; done &&
  push ci team/tool && eventually has_lines "$work/told-team-tool" 1 && git -C w rev-parse main >expected &&
  eventually scripts_are_through &&
  test_must_fail as ann repo rename team/tool platform/tool 2>why && grep "needs admin on platform/tool" why &&
  quorate grant set ann admin platform/tool &&
  as ann repo rename team/tool platform/tool >report &&
  same "$(tail -n +2 report)" "eve gains access: none -> read
bob loses access: write -> none
hook post-receive of platform/ now applies to it
hook post-receive of team/ no longer applies to it" &&
  quorate grant list | grep "ann .*platform/tool" && quorate grant list >said && ! grep team/tool said &&
  quorate webhook list | grep "exact .*platform/tool" &&
  test_must_fail git -C w push "$(url_for ci team/tool)" main:frozen 2>said && grep "hook declined" said'

test_expect_success 'the former name has the grants of the new one' '
  has_all eve team/tool && test_must_fail git -C w push "$(url_for eve team/tool)" main:new &&
  test_must_fail git -C w push "$(url_for bob team/tool)" main:new 2>said && ! grep platform said &&
  test_must_fail as bob repo info team/tool && test_must_fail as ann grant set eve admin team/tool &&
  push ci team/tool && has_all ci platform/tool'

test_expect_success 'a grant, webhook or script for a former name comes with a warning' '
  quorate grant set bob read team/tool | grep "^warning: team/tool is a former name" && quorate grant remove bob team/tool &&
  quorate webhook add late http://127.0.0.1:1/ --scope team/tool | grep "^warning: team/tool is a former name" && quorate webhook remove late &&
  set_hook pre-receive team/tool false | grep "^warning: team/tool is a former name" && quorate hook remove pre-receive --scope team/tool &&
  same "$(quorate grant set eve read platform/)" "eve may read platform/"'

test_expect_success 'no script hears of a push twice, or of one from before it applied' '
  git -C w rev-parse main >>expected && eventually has_lines "$work/told-team-tool" 2 && eventually has_lines "$work/told-platform-" 1 &&
  same "$(cat "$work/told-team-tool")" "$(cat expected)" && same "$(cat "$work/told-platform-")" "$(tail -n 1 expected)"'

test_expect_success 'SSH serves the former name, too' '
  ssh-keygen -q -t ed25519 -N "" -f key && quorate key add laptop key.pub --user ann && read -r type blob _ <key.pub &&
  id=$("$ssh_program" keys git "$type" "$blob" | sed -n "s/.* session \([^\"]*\)\".*/\1/p") &&
  printf "#!/bin/sh\nSSH_ORIGINAL_COMMAND=\$2 exec %s session %s\n" "$ssh_program" "$id" >ssh && chmod +x ssh &&
  git -C w commit --quiet --allow-empty --message ssh &&
  GIT_SSH=$PWD/ssh GIT_SSH_VARIANT=simple git -C w push ssh://localhost/team/tool.git main 2>said &&
  grep "ssh://git@127.0.0.1/platform/tool.git" said && has_all ann platform/tool'

test_expect_success 'so does Git LFS, over both' '
  lfs_commit art one.bin 200000 && lfs_push art "$(url_for ann platform/art)" && quorate repo rename platform/art team/art &&
  quorate grant set ann write team/art && lfs_commit art two.bin 200000 && lfs_push art "$(url_for ann platform/art)" &&
  git -C art lfs lock one.bin && quorate lfs locks team/art | grep one.bin && lfs_clones "$(url_for bob platform/art)" art &&
  same "$(lfs_get "$(url_for eve platform/art)" art/one.bin)" 404 && lfs_commit art three.bin 10 &&
  GIT_SSH=$PWD/ssh GIT_SSH_VARIANT=simple lfs_push art ssh://localhost/platform/art.git && lfs_clones "$(url_for bob team/art)" art'

test_expect_success 'a fork follows the name of its origin' '
  quorate repo fork team/tool ann/tool && quorate repo rename platform/tool platform/kit && quorate repo rename ann/tool ann/kit &&
  quorate repo info ann/kit | grep "forked_from  *platform/kit" && has_all root ann/tool'

test_expect_success 'the new URL can be pasted, whatever the name' '
  push root plain && quorate repo rename plain "c#/my tool" && push root plain && grep "set-url origin $url/c%23/my%20tool.git" said'

test_expect_success 'a restore finds a repository by each name, also after its deletion' '
  push root old && eventually is_archived && saved=$(git -C w rev-parse main) && sleep 1 && before=$(date --utc "+%F %T") && sleep 1 &&
  quorate repo rename old new && quorate repo restore new --as at-once && push root new && eventually is_archived &&
  for name in old new; do quorate repo restore $name --as latest-$name && has_all root latest-$name || return 1; done &&
  quorate repo delete new && eventually is_archived &&
  quorate repo restore new --until "$before" --as earlier && same "$(tip root earlier)" "$saved" &&
  "$QUORATE" backup list "$work/archive" 2>&1 | grep "^old: .* renamed to new"'

test_expect_success 'a restore right after a swap of names takes the repository that has the name now' '
  push root left && push root right && eventually is_archived && eventually restores_whole right &&
  quorate repo rename left aside && quorate repo rename right left --reuse-name && quorate repo restore left --as swapped && has_all root swapped'

test_expect_success 'a restored server has the former names' '
  push root team/tool && stop_server && "$QUORATE" backup verify "$work/archive" && data=$work/restored &&
  "$QUORATE" restore "$work/archive" --data "$data" && QUORATE_NODES=1 start_server &&
  has_all eve team/tool && has_all ci platform/tool && test_must_fail quorate repo create team/tool'

moment=
# restore_moment DIRECTORY OPTIONS...
restore_moment() { data=$work/$1 && "$QUORATE" restore "$work/moves" --data "$data" --until "$moment" "${@:2}" >said; }
is_public() { git ls-remote --exit-code "$url/$1.git"; }

test_expect_success 'a restore to a moment repeats the moves out of an open prefix' '
  stop_server && mkdir "$work/moves" && printf "[backup]\ntarget = \"%s\"\n" "$work/moves" >"$work/moves_config" && data=$work/moving &&
  QUORATE_NODES=1 start_server --create-on-push true --config "$work/moves_config" &&
  token[root]=$(quorate user create root --admin | token_in) && token[ann]=$(quorate user create ann | token_in) &&
  for name in pub/gone pub/kept pub/taken priv/taken pub/s; do push root $name || return 1; done && saved=$(git -C w rev-parse main) &&
  quorate repo fork pub/s pub/fork && quorate grant set anonymous read pub/ && quorate grant set ann read pub/s &&
  quorate grant set ann read priv/taken && quorate webhook add own http://127.0.0.1:"$(free_port)"/ --scope pub/s &&
  quorate mirror add pub/s out --to "$url/pub/kept.git" --every 1d &&
  eventually is_archived && eventually grep -r mirrors/pub/s "$work/moves/server" && sleep 1 && moment=$(date --utc "+%F %T") && sleep 1 &&
  quorate repo rename priv/taken priv/aside && quorate repo rename pub/taken priv/taken --reuse-name && quorate repo rename pub/kept pub/other &&
  quorate repo rename pub/s priv/s && push root priv/s && quorate repo rename pub/gone priv/gone &&
  eventually grep -r repository/priv/gone "$work/moves/server" && quorate repo delete priv/gone && stop_server &&
  restore_moment closed && grep "not restored: access to pub/s .* priv/s" said && QUORATE_NODES=1 start_server &&
  same "$(quorate repo list | sed "s/-[0-9]*$//" | xargs)" "priv/gone priv/s priv/taken priv/taken.moved pub/fork pub/kept" &&
  for name in {pub,priv}/{s,gone,taken}; do test_must_fail is_public $name || return 1; done && is_public pub/kept && is_public pub/fork &&
  same "$(tip ann priv/s)" "$saved" && same "$(tip ann pub/s)" "$saved" && test_must_fail git ls-remote "$(url_for ann pub/taken)" &&
  quorate webhook list priv/s | grep own && quorate mirror list priv/s | grep out && quorate repo info pub/fork | grep "forked_from  *priv/s"'

test_expect_success 'so does the restore of one repository, but not --revive-access' '
  stop_server && restore_moment alone --repository pub/taken && QUORATE_NODES=1 start_server && quorate repo list | grep "^priv/taken.moved-" &&
  test_must_fail is_public pub/taken && test_must_fail git ls-remote "$(url_for ann pub/taken)" && stop_server &&
  restore_moment revived --revive-access && grep "but restored: access to pub/s" said && QUORATE_NODES=1 start_server && is_public pub/s'

test_expect_success 'a repository of the former release, which its archive knows by name, continues that archive' '
  stop_server && rm -r "$work/data" "$work/archive" && mkdir "$work/archive" && data=$work/data &&
  tar --extract --xz --file "$source_dir/test/compat/e5ee062.tar.xz" --directory "$work" &&
  QUORATE_NODES=1 start_server --config "$work/config" && eventually is_archived &&
  quorate repo rename group/small moved && quorate cluster status --json | grep "\"version\": *6\b" >/dev/null &&
  git -C w push --quiet "$url/group/small.git" main:after && stop_server && ! grep "timeline begun" "$work/server.log" &&
  data=$work/one && "$QUORATE" restore "$work/archive" --data "$data" --repository group/small && QUORATE_NODES=1 start_server &&
  same "$(quorate repo list)" moved && same "$(remote_ref group/small refs/heads/after)" "$(git -C w rev-parse main)"'

test_done
