#!/usr/bin/env bash
# Rules for a prefix on four nodes: each way in which references and commits arrive. Also guards that match nothing.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

resume_tasks choose_repack # It prunes a new fork, for which writes wait.
mkdir "$work/archive" && printf '[backup]\ntarget = "%s"\n[webhooks]\nallow = "127.0.0.1"\n' "$work/archive" >"$work/config"
for node in 1 2 3 4; do start_member "$node" --create-on-push true --config "$work/config" || exit 1; done
node=1
token() { sed -n 's/^token: //p' "$work/$1"; }
# as USER COMMAND...: through $node, like the next two.
as() { QUORATE_TOKEN=$(token "$1") "$QUORATE" "${@:2}" --server "${url_of[$node]}"; }
# push USER NAME REFSPEC...
push() { git -C w push --quiet "http://x:$(token "$1")@${url_of[$node]#http://}/$2.git" "${@:3}"; }
# ask USER PATH OPTION...
ask() { curl --silent --show-error --fail-with-body --user "x:$(token "$1")" "${url_of[$node]}/$2" "${@:3}"; }
# These two take PATTERN COMMAND...
refused() { ! "${@:2}" &>said && grep -- "$1" said || ! cat said; }
warns() { "${@:2}" &>said && grep "^warning: .*$1" said || ! cat said; }
no_warning() { "$@" &>said && test_must_fail grep warning said; }
write() { mkdir -p "w/$(dirname "$1")" && echo "$2" >"w/$1" && git -C w add . && git -C w commit --quiet --message "$2"; }

test_expect_success 'a rule holds for present and future repositories, through every node' '
  "$QUORATE" user create ann --admin --server "$url" >"$work/ann" && as ann user create bob >"$work/bob" && as ann user create lea >"$work/lea" &&
  as ann grant set bob write team/ && as ann grant set bob admin bob/ && as ann grant set lea admin team/ && as ann grant set lea admin bob/ &&
  git init --quiet w && write a "T-1 one" && write bin/install "T-2 two" && push bob team/tool main && as ann grant set bob admin team/tool &&
  refused team/ as bob repo protect team/ main && as lea repo protect team/ main --force lea &&
  for node in 1 2 3 4; do
    refused "only lea may force it, by a rule of team/" push bob team/tool +main~1:main &&
      push bob "team/deep/new$node" main && refused "rule of team/" push ann "team/deep/new$node" +main~1:main || return
  done &&
  push lea team/deep/new1 +main~1:main && push ann teammate main && push ann teammate +main~1:main'

test_expect_success 'a repository or a narrower prefix can only add to it' '
  warns "a rule of team/ still applies" as bob repo protect team/tool main --force bob &&
  refused "rule of team/" push bob team/tool +main~1:main && refused "only bob" push lea team/tool +main~1:main &&
  as bob repo protect team/tool >said && grep "main .* lea .* team/$" said && grep "main .* bob .* team/tool$" said &&
  warns "still applies" as bob repo unprotect team/tool main && refused "belongs to team/" as bob repo unprotect team/tool main &&
  warns "still applies" as lea repo protect team/deep/ main --force writers && refused "rule of team/" push bob team/deep/new2 +main~1:main &&
  as ann repo protect "*" | grep "team/deep/$" && refused "may read" as bob repo protect "*" && as lea repo unprotect team/deep/ main'

test_expect_success 'wrong rules are refused whole' '
  refused "no user or group leo" as lea repo protect team/ other --force leo && refused "takes only" as lea repo config set team/ receive.denyDeletes true &&
  refused "only add" as lea repo config set team/ pushRule.lfs false && test_must_fail as lea repo config set team/ pushRule.message "(" &&
  refused expected as lea repo config set team/ pushRule.message a --expect b && refused "write team/" as lea repo protect "team/*" main &&
  same "$(as lea repo config list team/ | wc --lines)" 3'

test_expect_success 'a commit must keep the rules of the prefix and of the repository, also in the API' '
  as lea repo config set team/ pushRule.message "^T-" && as lea repo config set team/ pushRule.branch "^[a-z/0-9]*$" &&
  as bob repo config set team/tool pushRule.message "[a-z]$" && as bob repo config list team/tool | grep "^# from team/: pushrule.message=^T-" &&
  git -C w switch --quiet --create own && write b "T-3" && refused "does not match" push bob team/tool own &&
  git -C w switch --quiet --create bad main && write bin/install "no number" && refused "that is a rule of team/" push bob team/tool bad &&
  git -C w switch --quiet main && refused "must match.*rule of team/" push bob team/tool main:Capital &&
  post() { ask bob api/v1/repositories/team/tool.git/commits --json "{\"branch\":\"api\",\"message\":\"$1\",\"files\":[{\"path\":\"c\",\"content\":\"$1\"}]}"; } &&
  push bob team/tool main:api && refused "rule" post "no number" && post "T-4 four"'

test_expect_success 'a fork and the import of a member are judged like a first push' '
  push bob bob/good main && push bob bob/bad main bad && as bob repo fork bob/good team/good &&
  refused "no number.*rule of team/" as bob repo fork bob/bad team/bad && test_must_fail as ann repo info team/bad &&
  refused "rule" as bob repo import w/.git --as team/imported && as ann repo import w/.git --as team/old && as bob repo fork team/old team/old-fork &&
  as lea repo protect team/ "release/*" --push lea && push bob bob/released main main:release/1 &&
  refused "only lea may push" as bob repo fork bob/released team/released && as lea repo fork bob/released team/released'

test_expect_success 'so is the detached HEAD of a fork, unless it is hidden and stays behind' '
  git clone --quiet --branch bad w loose && git -C loose switch --quiet --detach && git -C loose branch --quiet --delete bad &&
  git -C loose branch --quiet main origin/main && git -C loose remote remove origin && as bob repo import loose --as bob/loose &&
  refused "no number.*rule of team/" as bob repo fork bob/loose team/loose && loose=$(git -C w rev-parse bad) &&
  heads() { git ls-remote "http://x:$(token bob)@${url#http://}/$1" HEAD | cut --fields 1; } &&
  as bob repo fork bob/loose bob/loose2 && same "$(heads bob/loose2)" "$loose" &&
  as bob repo config set bob/loose transfer.hideRefs HEAD && as bob repo fork bob/loose team/loose &&
  same "$(heads team/loose)" "$(git -C w rev-parse main)" && refused "no number" push bob team/loose bad'

test_expect_success 'scripts see a detached HEAD of a fork' '
  printf "#!/bin/sh\ntest \$3 != %s\n" "$loose" >update && as ann grant set bob write checked/ &&
  "$QUORATE" hook set update update --scope checked/ --server "unix:$work/data-1/admin.sock" &&
  refused "HEAD: hook declined" as bob repo fork bob/loose2 checked/loose && as bob repo fork bob/good checked/good'

test_expect_success 'an import cannot detach HEAD at a commit that a script has refused' '
  put() { ask bob "api/v1/repositories/checked/$1.git/import" --request PUT --json "$2"; } &&
  as bob repo create checked/in && put in "{\"state\":\"unfinished\"}" &&
  refused "hook declined" push bob checked/in --push-option quorate.import main bad &&
  refused "to a reference before" put in "{\"state\":\"finished\",\"head\":\"$loose\"}" &&
  git -C loose switch --quiet --detach main && git -C loose commit --quiet --allow-empty --message fine &&
  as bob repo import loose --as checked/fine && same "$(heads checked/fine)" "$(git -C loose rev-parse HEAD)"'

test_expect_success 'a mirror obeys them' '
  as ann grant set anonymous read bob/ && push bob bob/source main && as bob repo create team/mirror && as ann grant set bob admin team/mirror &&
  as bob mirror add team/mirror up --every 1d --from "${url_of[1]}/bob/source.git" && as bob mirror sync team/mirror up &&
  push bob bob/source main:refs/tags/main && as bob mirror sync team/mirror up && push bob bob/source :refs/tags/main &&
  push bob bob/source bad && refused "no number.*rule of team/" as bob mirror sync team/mirror up &&
  push bob bob/source :bad +main~1:main main:release/1 main:Capital main:topic && test_must_fail as bob mirror sync team/mirror up --force &&
  git ls-remote --heads "http://x:$(token bob)@${url#http://}/team/mirror" >refs && tip=$(git -C w rev-parse main) &&
  same "$(xargs <refs)" "$tip refs/heads/main $tip refs/heads/topic"'

test_expect_success 'a mirror has the rights of the last user who chose its references, or took it over' '
  as ann user create cat >"$work/cat" && as ann grant set cat admin team/second && as bob repo create team/second &&
  as lea mirror add team/second up --every 1d --from "${url_of[1]}/bob/source.git" --refs refs/heads/main &&
  as cat mirror set team/second up --refs "refs/heads/main,refs/heads/release/*" && refused "only lea may push" as cat mirror sync team/second up &&
  as ann user delete cat && refused "takes it over" as lea mirror sync team/second up &&
  as lea mirror set team/second up --every 2d && as lea mirror sync team/second up'

test_expect_success 'a rename needs admin on the prefix to leave its rules, or to bring in a history' '
  refused "would lose the rules of team/" as bob repo rename team/tool bob/tool && refused "rules of team/" as bob repo rename bob/bad team/bad &&
  as lea repo rename team/good bob/moved | grep "rules of team/ no longer apply" && push bob team/good +main~1:main main:old &&
  as lea repo rename bob/moved team/back | grep "rules of team/ now apply" && push bob bob/moved main && refused "rule of team/" push bob bob/moved +main~1:main'

test_expect_success 'no reference hides a protected branch' '
  refused "would hide the branch" push bob team/old bad:refs/tags/main && refused "would hide" push bob team/released main:refs/release/1 &&
  refused "would hide" push bob team/old bad:refs/tags/origin/main && refused "would hide" push bob team/both main main~1:refs/tags/main &&
  push bob team/released main:refs/tags/release/2 && push lea team/old main:refs/tags/main && push bob team/old :refs/tags/main &&
  git -C w switch --quiet --create other && write install "T-5 other" && push bob team/tool other:refs/tags/main/bin &&
  same "$(ask bob team/tool/raw/main/bin/install)" "T-2 two" && same "$(ask bob team/tool/raw/main/bin/a)" "T-1 one"'

test_expect_success 'nor the default branch under the names that it has in a clone' '
  for ref in tags/origin tags/origin/HEAD heads/HEAD; do
    refused "would hide the branch refs/heads/main" push bob team/old "main:refs/$ref" || return
  done &&
  as ann repo protect bob/ trunk && refused "would hide the branch refs/heads/trunk" push bob bob/first main:trunk main:refs/tags/origin &&
  push bob bob/good main:trunk main:refs/tags/origin/HEAD && as ann repo unprotect bob/ trunk'

test_expect_success 'no new reference hides a protected tag' '
  as ann repo protect bob/ "refs/tags/v*" --push writers --force lea && push bob bob/tagged main main:v0 main:refs/tags/v1 main:refs/tags/v/1 &&
  refused "would hide the tag refs/tags/v1, .*only lea may force" push bob bob/tagged other:v1-draft other:refs/heads/v1 &&
  refused "would hide the tag" push bob bob/tagged other:refs/v/1 && refused "would hide the tag" push bob bob/tagged main:refs/tags/v2 other:refs/heads/v2 &&
  refused "would hide the tag" ask bob api/v1/repositories/bob/tagged.git/commits \
    --json "{\"branch\":\"v1\",\"old\":null,\"start\":\"main\",\"message\":\"m\",\"files\":[{\"path\":\"c\",\"content\":\"c\"}]}" &&
  push bob bob/tagged main:refs/tags/v0 2>&1 | grep "warning: there is also a branch v0" && push bob bob/tagged other:refs/heads/v0 &&
  as bob repo create bob/copy && as bob mirror add bob/copy up --every 1d --from "${url_of[1]}/bob/tagged.git" && as bob mirror sync bob/copy up &&
  push lea bob/tagged other:refs/heads/v1 && refused "would hide the tag refs/tags/v1" as bob mirror sync bob/copy up &&
  as bob mirror remove bob/copy up'

test_expect_success 'a guard that matches nothing proposes the likely spelling' '
  warns "write team/" as ann grant set bob read team && no_warning as ann grant remove bob team && no_warning as ann grant set lea read team/tool &&
  warns "mean .team/tool.?" as ann quota set team/tol --each 1g && warns "mean .team/.?" as ann repo protect Team/ main &&
  warns "mean .team/tool.?" as ann webhook add ci http://127.0.0.1:9/ --scope tool && warns "mean .team/tool.?" as ann repo protect team/tool/ main &&
  warns "mean .main.?" as bob repo protect team/tool "^main$" && no_warning as bob repo protect team/tool api &&
  as ann grant set bob admin teammat && warns "no repository" as bob grant set lea read teammat && test_must_fail grep teammate said'

test_expect_success 'a node that was away applies them, and so does a restored server' '
  stop() { kill -INT "${pid[$1]}" && wait "${pid[$1]}" && unset "pid[$1]"; } &&
  node=1 && stop 2 && as lea repo protect team/ api --push lea | grep "Node 2 does not answer" &&
  start_member 2 --config "$work/config" && node=2 && refused "only lea may push" push bob team/old main:api &&
  is_archived() { same "$(as ann cluster status --json | lfs_member archive.behind_seconds)" 0; } && eventually is_archived &&
  eventually grep --recursive --quiet "heads/api.push" "$work/archive/server" && grep --recursive --quiet "^quorate server 5" "$work/archive/server" &&
  stop 1 && stop 2 && stop 3 && stop 4 && "$QUORATE" restore "$work/archive" --data "$work/data-5" && founder=5 start_member 5 && node=5 &&
  refused "only lea may push" push bob team/old main:api && push lea team/old main:api'

test_done
