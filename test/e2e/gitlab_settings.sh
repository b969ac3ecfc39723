#!/usr/bin/env bash
# Custom hooks, and `quorate gitlab check`, on four nodes of which one has no replica.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

project=group/project.git name=gitlab/default/group/project
leader='' outsider='' voters='' follower=''
on="custom_hooks = true
[backup]
target = \"$work/archive\""

ask() { ruby "$helpers/settings.rb" "127.0.0.1:${port_of[$1]}" "${@:2}"; }
set_hooks() { ask "$1" set SetCustomHooks "${2:-$project}"; }
has_no_hooks() { ask "$1" get GetCustomHooks "${2:-$project}" >none.tar && test ! -s none.tar; }
push() { git -C w push "$(via "$1" "$2" $project)" "${@:3}"; }
tip() { git -C w rev-parse main; }
remote_lines() { sed -n 's/^remote: \(.*[^ ]\) *$/\1/p' "$1"; }
restart() { { [[ -z ${pid[$1]:-} ]] || stop_member "$1"; } && start_gitaly "$@"; }
check() { admin 1 gitlab check "$@" >report; }
find_follower() { find_group 1 $name && follower=$(tr ' ' '\n' <<<"$voters" | grep --invert-match -e "$leader" -e 1 | head -n 1); }

# hook PATH COMMANDS
hook() { mkdir -p "$(dirname "custom_hooks/$1")" && printf '#!/bin/sh\n%s\n' "$2" >"custom_hooks/$1" && chmod +x "custom_hooks/$1"; }
# has_these_hooks NODE RPC: it returns the files of ./custom_hooks.
has_these_hooks() {
  rm -rf got && mkdir got && ask "$1" get "$2" $project | tar -x -C got && diff --recursive --no-dereference custom_hooks got/custom_hooks &&
    same "$(cd got && find custom_hooks -perm -100 | sort)" "$(find custom_hooks -perm -100 | sort)"
}
# is_refused WORDS <TAR
is_refused() { fails_with InvalidArgument set_hooks "$outsider" && grep -- "$1" "$work/status"; }

test_expect_success 'the check passes on nodes with the same settings' '
  mkdir "$work/archive" && start_rails && start_front && for node in 1 2 3 4; do start_gitaly $node "$on" || return 1; done &&
  gitaly 1 RepositoryService/CreateRepository $project && eventually find_follower && eventually check &&
  same "$(grep --count "GitLab 18.9.0 accepts the secret$" report)" 4 && grep "have the same settings" report &&
  grep "the newest GitLab that this release knows is [0-9.]*$" report'

test_expect_success 'hooks come back as they were set, from each format of tar and through every node' '
  long=lib/$(printf %090d 1)/$(printf %090d 2) &&
  hook pre-receive "echo \"first \$GL_ID \$GL_PROTOCOL \$GL_REPOSITORY \$GIT_PUSH_OPTION_0\"; exec \"\$(dirname \"\$0\")/$long\"" &&
  hook "$long" "while read -r _ new _; do git log -1 --format=\"helper sees %s\" \$new; git cat-file -e \$new:secret 2>/dev/null && exit 1; done; true" &&
  hook pre-receive.d/b "echo third" && hook lib/second "echo second" && ln -s ../lib/second custom_hooks/pre-receive.d/a &&
  hook pre-receive.d/c~ "exit 1" && hook pre-receive.d/d "exit 1" && chmod -x custom_hooks/pre-receive.d/d &&
  hook update "test \$1 != refs/heads/closed || { echo \"GL-HOOK-ERR: closed for \$GL_ID\"; exit 1; }" &&
  hook post-receive "echo \"\$(cat) \$(git rev-parse main) \$GL_ID,\$GL_USERNAME,\$GL_PROTOCOL,\$GL_PROJECT_PATH\" >>$work/posted; echo posted" &&
  hook post-receive.d/a "exit 3" && hook post-receive.d/b "echo never" && ln custom_hooks/update custom_hooks/lib/copy &&
  has_no_hooks "$outsider" &&
  tar -c --format=ustar custom_hooks | set_hooks "$leader" && has_these_hooks "$outsider" GetCustomHooks &&
  set_hooks "$outsider" </dev/null && has_no_hooks "$follower" &&
  tar -c --format=pax ./custom_hooks | ask "$follower" set RestoreCustomHooks $project && has_these_hooks "$outsider" BackupCustomHooks &&
  tar -c --format=gnu custom_hooks | set_hooks "$outsider" && has_these_hooks "$leader" GetCustomHooks &&
  url=${url_of[$outsider]} && ask "$outsider" get GetCustomHooks $project | ask "$outsider" set RestoreCustomHooks $project && has_called_all_of hooks'

test_expect_success 'a push runs them in their order, and then the scripts of the server' '
  printf "#!/bin/sh\necho \"script \$GL_ID\"\n" >script && admin 1 hook set pre-receive script --scope gitlab/default/ &&
  git init --quiet w && test_commit w a && push http "$outsider" --push-option note main 2>said &&
  same "$(remote_lines said)" "$(printf "%s\n" "first user-1 http project-1 note" "helper sees a" second third "script user-1" "Rails was told" posted)" &&
  grep "^$(printf %040d 0) $(tip) refs/heads/main $(tip) user-1," "$work/posted" && grep "custom post-receive hook has failed" "$work"/[1-4].log &&
  admin 1 hook remove pre-receive --scope gitlab/default/'

test_expect_success 'pre-receive refuses the push, and update one reference' '
  test_commit w secret && test_must_fail push git "$follower" main 2>said && grep "pre-receive hook declined" said &&
  grep "first user-1 ssh" said && ! grep second said && git -C w reset --quiet --hard main~ &&
  test_must_fail push http "$leader" main:closed main:open 2>said && grep "GL-HOOK-ERR: closed for user-1" said &&
  same "$(git ls-remote --heads "$(via http "$outsider" $project)" | cut -f2 | xargs)" "refs/heads/main refs/heads/open" &&
  same "$(cut -d" " -f3 "$work/posted" | xargs)" "refs/heads/main refs/heads/open"'

test_expect_success 'they also judge the commits that users make on the pages of GitLab' '
  fails_with PermissionDenied ask "$outsider" commit $project secret &&
  made=$(ask "$outsider" commit $project page) && grep "$(tip) $made refs/heads/main $made user-7,ann,web,group/project" "$work/posted" &&
  git -C w pull --quiet "$(via http "$leader" $project)" main'

test_expect_success 'a tar that is damaged, unsafe or too large is refused, and the hooks stay' '
  mkdir -p link/custom_hooks pipe/custom_hooks large/custom_hooks && ln -s "$PWD/script" link/custom_hooks/update && mkfifo pipe/custom_hooks/update &&
  tar -c -C link custom_hooks | is_refused "is a link to no file" && tar -c -C pipe custom_hooks | is_refused "is not a file, folder or link" &&
  tar -c --absolute-names custom_hooks/../script | is_refused "has ...." && tar -c -C custom_hooks . | is_refused "must be in a folder" &&
  tar -cz custom_hooks | is_refused "is compressed" &&
  head -c 800000 /dev/urandom >large/custom_hooks/data && tar -c -C large custom_hooks | is_refused "may have 750" &&
  head -c 9000000 /dev/zero >large/custom_hooks/data && tar -c -C large custom_hooks | is_refused "at most 8 MiB" &&
  test_must_fail admin 1 repo config set $name gitlab.customhooks x && has_these_hooks "$follower" GetCustomHooks'

test_expect_success 'post-receive waits until GitLab has been told' '
  echo 503 >"$rails/post_receive.status" && test_commit w late && push http "$leader" main && ! grep "$(tip)" "$work/posted" &&
  rm "$rails/post_receive.status" && eventually grep "$(tip) refs/heads/main" "$work/posted"'

test_expect_success 'the leader runs post-receive for a node that has died' '
  restart "$follower" "$(printf "%s\n[unsafe]\nfault_points = \"gitlab.before_post_receive=crash\"" "$on")" &&
  test_commit w b && test_must_fail push http "$follower" main && wait_for_end "$follower" &&
  eventually grep "$(tip) refs/heads/main $(tip) user-1,.*,http," "$work/posted"'

test_expect_success 'the check fails while a node is down' '
  test_must_fail check && grep "problem: node $follower: not checked" report && ! grep -e "node $follower: GitLab" -e "same settings" report &&
  test_must_fail check --json && python3 -c "import json, sys
report = json.load(sys.stdin)
sys.exit([n[\"id\"] for n in report[\"nodes\"] if not n[\"answered\"]] != [$follower] or len(report[\"problems\"]) != 1)" <report'

test_expect_success 'a node without the setting neither skips hooks nor takes new ones' '
  restart "$follower" && test_commit w c && test_must_fail push http "$follower" main 2>said &&
  grep "gitlab.custom_hooks is off on node $follower" said && fails_with PermissionDenied ask "$follower" commit $project other &&
  tar -c custom_hooks | fails_with FailedPrecondition set_hooks "$follower" && has_these_hooks "$follower" GetCustomHooks'

test_expect_success 'a fork and a new repository of the same name have no hooks, and a restored one has them' '
  gitaly "$leader" RepositoryService/CreateFork fork.git "{\"source_repository\":{\"storage_name\":\"default\",\"relative_path\":\"$project\"}}" &&
  has_no_hooks "$outsider" fork.git && restart "$follower" "$on" && push http "$follower" main &&
  eventually sh -c "\"$QUORATE\" cluster status --server unix:$work/data-1/admin.sock | grep \"archive is up to date\"" &&
  admin 1 repo restore $name --as $name-restored && project=group/project-restored.git has_these_hooks "$outsider" GetCustomHooks &&
  admin 1 repo config unset $name-restored gitlab.customhooks && has_no_hooks "$leader" group/project-restored.git &&
  gitaly 1 RepositoryService/RemoveRepository $project && fails_with NotFound ask "$outsider" get GetCustomHooks $project &&
  gitaly 1 RepositoryService/CreateRepository $project && has_no_hooks "$outsider" && test_commit w secret && push http 1 main'

test_expect_success 'the check names each setting that differs, and shows no secret' '
  (umask 077 && echo another-token >token && echo another-secret >secret) && ssh-keygen -q -t ed25519 -N "" -f key &&
  stop_member 4 && configure 4 "$(printf "storages = [\"default\", \"more\"]\nsigning_key_file = \"$PWD/key\"\ncommitter_name = \"GitLab\"")" &&
  sed -i "s|$work/token|$PWD/token|; s|$rails/secret|$PWD/secret|" "$work/4.toml" && start_member 4 --config "$work/4.toml" &&
  eventually sh -c "\"$QUORATE\" gitlab check --server unix:$work/data-1/admin.sock | grep differs" && test_must_fail check &&
  same "$(grep --only-matching -P "^problem: gitlab.\K\w+(?= differs)" report | xargs)" "committer_name custom_hooks secret_file signing_key_file storages token_file" &&
  grep "false on node 4; true on nodes 1, 2, 3" report && grep "problem: node 4: GitLab refuses the secret; gitlab.secret_file" report &&
  test_must_fail admin 1 gitlab check --json >>report && ! grep -e another- -e "$GITALY_TOKEN" -e "$(<"$rails/secret")" report'

test_expect_success 'the check tells a wrong clock from a wrong URL and from a GitLab that is down' '
  echo 600 >"$rails/skew" && test_must_fail check && grep -E "the clock is [0-9]{3} s behind" report && grep "correct the clock first" report &&
  echo -600 >"$rails/skew" && test_must_fail check && grep "s ahead of" report && rm "$rails/skew" &&
  echo 404 >"$rails/check.status" && test_must_fail check && grep "nodes 1, 2, 3: gitlab.url does not lead" report &&
  echo 200 >"$rails/check.status" && test_must_fail check && grep "nodes 1, 2, 3: gitlab.url does not lead" report &&
  kill_member rails && test_must_fail check && grep "cannot be reached at gitlab.url" report &&
  stop_member 4 && start_member 4 && test_must_fail admin 4 gitlab check >report && grep "node 4: GitLab is not served here" report'

test_done
