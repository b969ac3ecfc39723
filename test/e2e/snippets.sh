#!/usr/bin/env bash
# Pastes blocks of the README and the manual into a shell, which goes on after a failed line. Each one must do its job,
# and do no harm if its first line fails. tools/check_chains.py checks the form of all blocks.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"
# shellcheck source=test/e2e/paste_lib.sh
source "$(dirname "$0")/paste_lib.sh"

printf '[webhooks]\nallow = "127.0.0.1"\n' >"$work/config"
for node in 1 2 3; do start_member $node --create-on-push true --config "$work/config" || exit 1; done
url=${url_of[1]} && eventually has_voters 3 && mkdir "$work/bin" && ln --symbolic "$QUORATE" "$work/bin/quorate" || exit 1
export PATH=$work/bin:$PATH QUORATE_SERVER=$url
addresses="s#:7180#:${url_of[2]##*:}#; s#:7280#:${url_of[3]##*:}#; s#https://old.example.org#$old#"

# stops FOLDER PAGE TEXT [SED_SCRIPT]: the block fails, and changes neither the clone `mine` nor the server of its origin.
stops() {
  local before
  before=$(state_of_mine) && test_must_fail paste_in "$@" && test -s "$work/pasted" && same "$(state_of_mine)" "$before"
}
state_of_mine() { git -C mine log --all --format='%H %D' && git -C mine status --short && git -C mine ls-remote origin; }
is_missing() { test_must_fail quorate repo info "$1" 2>said && grep "no repository" said; }
subjects() { git clone --quiet --bare "$url/$1.git" "$TMPDIR/$count.git" && git --git-dir="$TMPDIR/$count.git" log --format=%s "${2:-main}" | xargs; }

cd "$work/trash" && git init --quiet --bare old/tool.git && git init --quiet mine && git -C mine remote add origin "$old/tool.git" &&
  mkdir mine/config && test_commit mine README && test_commit mine config/secret.env && git -C mine push --quiet --set-upstream origin main || exit 1

test_expect_success 'the first push of the README does not publish the clone in which a folder cannot be made' '
  touch mine/project && stops mine README "git init" && is_missing group/project && rm mine/project'

test_expect_success 'the first push of the README works' '
  paste_in . README "git init" && same "$(git -C project/copy log --format=%s)" first'

test_expect_success 'a member creates a repository' '
  paste_in . members "git init" && same "$(subjects team/notes)" "Start the notes"'

test_expect_success 'the switch from an old server keeps the mirror until the last run has succeeded' '
  echo secret >token && paste_in . mirrors "mirror list" "/public\|mirror remove/d" && mv old/tool.git old/away.git &&
  test_must_fail paste_in . mirrors "old --strict" && same "$(shown team/tool name)" old && mv old/away.git old/tool.git &&
  test_commit mine last && git -C mine push --quiet && paste_in . mirrors "old --strict" && same "$(shown team/tool name)" back &&
  equal team/tool "$old/tool.git" && quorate mirror remove team/tool back'

test_expect_success 'the size of the repositories of GitLab is added up' '
  same "$(paste_in . gitlab_moving disk-usage "s#/var/opt/[^ ]*#old#")" "$(git --git-dir=old/tool.git rev-list --all --objects --disk-usage)"'

test_expect_success 'a deleted branch comes back' '
  git clone --quiet "$url/team/tool.git" gone && test_commit gone work && git -C gone push --quiet origin main:topic &&
  git -C gone push --quiet origin :topic && lost=$(git -C gone rev-parse main) && quorate repo log team/tool --json | grep "$lost" &&
  stops mine forks "git fetch" "s#URL#$url/none.git#; s#ID#main#" && is_missing none &&
  paste_in mine forks "git fetch" "s#URL#$url/team/tool.git#; s#ID#$lost#" && same "$(remote_ref team/tool refs/heads/back)" "$lost" &&
  git -C gone push --quiet origin :back'

test_expect_success 'a store for LFS files is named only if it is new' '
  quorate repo create team/assets && stops mine lfs "repo create" && quorate repo delete team/assets &&
  paste_in gone lfs "repo create" && git -C gone show :.lfsconfig | grep "$url/team/assets.git/info/lfs"'

test_expect_success 'a large file is not pushed into Git where LFS cannot be installed' '
  echo picture >mine/cover.psd && mkdir -p mine/.git/hooks && printf "#!/bin/sh\n" >mine/.git/hooks/pre-push &&
  stops mine lfs "git lfs install" && rm mine/.git/hooks/pre-push &&
  git clone --quiet "$url/team/notes.git" art && mv mine/cover.psd art && paste_in art lfs "git lfs install" &&
  quorate lfs list team/notes | grep cover.psd'

test_expect_success 'a purge rewrites no other clone' '
  stops mine purging "git clone" "s#team/tool#team/none#" && test ! -e ids && stops mine purging filter-repo && equal team/tool "$old/tool.git"'

test_expect_success 'a purge erases the secret' '
  secret=$(git -C mine rev-parse main:config/secret.env) && paste_in . purging "git clone" && same "$(<ids)" "$secret" &&
  paste_in tool.git purging filter-repo && paste_in tool.git purging "repo purge team" && same "$(subjects team/tool)" "last README" &&
  quorate repo purged list team/tool | grep "$secret"'

# This pip only lists the archive.
printf '#!/bin/sh\ntest "$1" = install && curl --silent --fail "$2" | tar --list --gzip >installed\n' >"$work/bin/pip" && chmod +x "$work/bin/pip" || exit 1

test_expect_success 'an archive and a file are downloaded' '
  git clone --quiet "$url/team/tool.git" release && mkdir release/docs saved && test_commit release docs/manual.pdf && git -C release tag v1.2.0 &&
  git -C release push --quiet origin main v1.2.0 && paste_each saved downloads "curl -fOJ" && cmp saved/manual.pdf release/docs/manual.pdf &&
  tar --list --file saved/tool-v1.2.0.tar.gz | cmp - saved/installed && grep tool-v1.2.0/docs/manual.pdf saved/installed'

test_expect_success 'a failed download saves no error page' '
  rm saved/* && test_must_fail paste_in saved downloads "curl -fOJ" "s#team/tool#team/none#; /^pip/d" && test -s "$work/pasted" && prints_nothing ls saved'

test_expect_success 'a folder that cannot be saved pushes nothing' '
  stops mine recovery "clone --mirror" "s#FOLDER#none#" && stops mine recovery "refs/heads/rescued" "s#URL#$url/team/none.git#" && is_missing team/none'

printf '#!/bin/sh\ntouch %s/restarted\n' "$work" >"$work/bin/systemctl" && chmod +x "$work/bin/systemctl" || exit 1

test_expect_success 'a node of a healthy cluster is restarted' '
  paste_in . nodes "systemctl restart" "s/ID/3/" && rm "$work/restarted"'

test_expect_success 'the README loses a node, but only after the push to it' '
  test_must_fail paste_in . README "kill -9" "s/PID/${pid[2]}/" && curl --silent --fail "${url_of[2]}/livez" &&
  paste_in project README "kill -9" "s/PID/${pid[2]}/" && same "$(subjects group/project)" "second first"'

test_expect_success 'no other node is restarted then' '
  eventually test_must_fail quorate cluster health --stop 3 &&
  test_must_fail paste_in . nodes "systemctl restart" "s/ID/3/; s/--wait/& 1/" && test ! -e "$work/restarted"'

is_archived() { quorate cluster status --json --server "$url" | grep -E '"behind_seconds": ?0[,}]'; }

test_expect_success 'a stopped node and its archive are exported, and a new server imports the result' '
  printf "%064d\n" 7 >backup.key && printf "[backup]\ntarget = \"%s\"\nkey_file = \"%s\"\n" "$work/archive" "$PWD/backup.key" >backup.toml &&
  start_server --create-on-push true --config backup.toml && git -C release push --quiet "$url/team/tool.git" main && eventually is_archived && stop_server &&
  folders="s#/var/lib/quorate#$data#; s#/mnt/backup/quorate#$work/archive#; s#/srv#$PWD/srv#" && mkdir srv &&
  paste_each srv exporting "git clone" "$folders; s#backup.key#../&#; s#12h#$(date --utc --date "1 second" +%FT%TZ)#" && cmp srv/tool/docs/manual.pdf release/docs/manual.pdf &&
  same "$(git --git-dir=srv/rescue-2/team/tool.git rev-parse main)" "$(git -C release rev-parse main)" &&
  rm -r "$data" && start_server && QUORATE_SERVER=$url paste_in . exporting "repo import" "$folders" && equal team/tool srv/rescue/team/tool.git'

test_done
