#!/usr/bin/env bash
# Git LFS on one node with the stock client: over HTTP, sshd, and nginx with TLS and a path.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"
# shellcheck source=test/e2e/sshd.sh
source "$(dirname "$0")/sshd.sh"

# restart [TOML]
restart() {
  [[ -z $server_pid ]] || stop_server || return
  printf '[ssh]\nsocket = "%s"\n%b\n' "$QUORATE_SSH_SOCKET" "${1:-}" >"$work/quorate.toml" &&
    start_server --create-on-push true --config "$work/quorate.toml"
}
admin() { "$QUORATE" "$@" --server "unix:$data/admin.sock"; }
declare -A token
new_user() { token[$1]=$(admin user create "$@" | sed -n 's/^token: //p') && [[ -n ${token[$1]} ]]; }
# as USER [SERVER]: the URL of the repository with the token of the user.
as() { local server=${2:-$url} && echo "${server/:\/\//://$1:${token[$1]}@}/team/art.git"; }
uploads() { grep --count 'service="\?lfs upload' "$work/server.log"; }
over_ssh() { $GIT_SSH_COMMAND -p "$port" 127.0.0.1 "$@"; }

free_port >"$work/server.http"
restart "" || exit 1
art=$url/team/art.git

test_expect_success 'the first push creates the repository, and a clone has files of every size' '
  git init --quiet --initial-branch trunk w && git -C w lfs track "*.bin" &&
  lfs_commit w empty.bin 0 && lfs_commit w tiny.bin 1 && lfs_commit w large.bin 300000 && lfs_commit w large.bin 5000000 &&
  lfs_push w "$url/team/art" && lfs_clones "$art" w && same "$(git -C copy branch --show-current)" trunk &&
  test_must_fail git -C w config --get-regexp locksverify false'

test_expect_success 'a repeated push sends only the missing file' '
  before=$(metric quorate_lfs_bytes_total) && lfs_commit w more.bin 2000 && git -C w lfs push --all origin &&
  same "$(metric quorate_lfs_bytes_total)" $((before + 2000)) && lfs_push w "$art"'

test_expect_success 'the client continues an interrupted download' '
  GIT_LFS_SKIP_SMUDGE=1 git clone --quiet "$art" resumed && mkdir -p resumed/.git/lfs/incomplete &&
  head -c 3000000 w/large.bin >"resumed/.git/lfs/incomplete/$(lfs_id w/large.bin).part" &&
  before=$(metric quorate_lfs_bytes_total) && git -C resumed lfs pull --include large.bin && cmp resumed/large.bin w/large.bin &&
  same "$(metric quorate_lfs_bytes_total)" $((before + 2000000))'

test_expect_success 'wrong bytes fail the push, and leave no repository' '
  lfs_commit bad a.bin 400000 && id=$(lfs_id bad/a.bin) && damage "bad/.git/lfs/objects/${id:0:2}/${id:2:2}/$id" &&
  test_must_fail lfs_push bad "$url/bad.git" && grep "lfs upload.*status=400" "$work/server.log" &&
  admin repo list >list && test_must_fail grep bad list'

test_on_one_node 'a file that is lost in a crash leaves its repository open, and a push brings it back' '
  lfs_commit crashed a.bin 400000 && lfs_push crashed "$url/crashed.git" && lfs_clones "$url/crashed.git" crashed &&
  kill_server && id=$(lfs_id crashed/a.bin) && rm "$data"/partitions/*/lfs/*/"$id" && restart &&
  git ls-remote --exit-code "$url/crashed.git" HEAD && test_must_fail admin repo fsck crashed >said 2>&1 && grep "$id is missing" said &&
  git -C crashed lfs push --all origin && admin repo fsck crashed && lfs_clones "$url/crashed.git" crashed'

test_on_one_node 'so does one whose entry was not yet applied' '
  restart "[unsafe]\nfault_points = \"txn.after_install=crash\"" && lfs_commit crashed b.bin 400000 &&
  { lfs_put "$url/crashed.git" crashed/b.bin || true; } && wait_for_server_death &&
  id=$(lfs_id crashed/b.bin) && rm "$data"/partitions/*/lfs/*/"$id" && restart &&
  test_must_fail admin repo fsck crashed >said 2>&1 && grep "$id is missing" said &&
  lfs_push crashed "$url/crashed.git" && admin repo fsck crashed && lfs_clones "$url/crashed.git" crashed'

test_expect_success 'a refused first push leaves the repository that has its files' '
  same "$(lfs_put "$url/kept.git" w/more.bin)" 200 &&
  test_must_fail git -C w push --no-verify "$url/kept.git" HEAD:refs/quorate/x && same "$(lfs_get "$url/kept.git" w/more.bin)" 200'

test_expect_success 'the client shows that a file is too large' '
  restart "[limits]\nobject_bytes = 100000" && cp -r w big && lfs_commit big big.bin 100001 &&
  test_must_fail lfs_push big "$art" >why 2>&1 && grep "limits.object_bytes allows 100000" why'

test_expect_success 'with a full disk the client shows why, and downloads go on' '
  restart "[limits]\nfree_disk_bytes = 1099511627776" &&
  test_must_fail lfs_push big "$art" >why 2>&1 && grep "disk of the server is too full" why &&
  test_must_fail git -C big lfs lock big.bin >why 2>&1 && grep "disk is almost full" why &&
  same "$(lfs_put "$art" big/big.bin)" 507 && lfs_clones "$art" w'

test_on_one_node 'with a full disk, purging and pruning free the space of files' '
  restart && for name in a b c; do lfs_commit room $name.bin 200000 && lfs_push room "$url/room.git" || return 1; done &&
  git -C room push --quiet --force origin HEAD~2:main && restart "[limits]\nfree_disk_bytes = 1099511627776" &&
  admin repo purge room "$(lfs_id room/b.bin)" && same "$(find "$data" -name "$(lfs_id room/b.bin)")" "" &&
  test_must_fail admin repo gc room --prune now 2>why && grep "pruned the LFS files that nothing needs (1)" why'

test_expect_success 'a writer uploads each file once, and a reader only downloads' '
  restart && new_user root --admin && new_user ann && new_user bob && admin grant set ann write team/ && admin grant set bob read team/ &&
  before=$(uploads) && lfs_commit w ann.bin 200000 && lfs_push w "$(as ann)" && lfs_clones "$(as bob)" w && same "$(uploads)" $((before + 1)) &&
  lfs_commit copy bob.bin 10 && test_must_fail git -C copy lfs push origin trunk 2>why && grep "may only read" why &&
  same "$(lfs_get "$art" w/ann.bin)" 401'

test_expect_success 'a client with a header of its own needs no password' '
  rm -rf copy && git clone --quiet --config "http.extraHeader=Authorization: Bearer ${token[bob]}" "$art" copy && cmp copy/ann.bin w/ann.bin'

test_expect_success 'push and clone over SSH' '
  admin key add laptop "$work/id.pub" --user ann && eventually listens &&
  lfs_commit w ssh.bin 300000 && lfs_push w "$remote/team/art.git" && lfs_clones "$remote/team/art" w'

quoted="team/rock'n'roll  2"
test_expect_success 'over SSH, the files of a name with quotes and spaces reach that repository' '
  lfs_commit rock a.bin 2000 && lfs_push rock "$remote/$quoted.git" && lfs_clones "$remote/$quoted.git" rock &&
  same "$(admin repo list | grep rock)" "$quoted"'

test_expect_success 'git-lfs-authenticate names the cause of a refusal' '
  test_must_fail over_ssh git-lfs-authenticate other/art.git download 2>why && grep "there is no repository other/art" why &&
  test_must_fail over_ssh git-lfs-authenticate team/art.git delete 2>why && grep usage why'

test_expect_success 'its credential outlives a restart, and ends with the key' '
  over_ssh git-lfs-authenticate team/art.git download >answer && same "$(lfs_member href <answer)" "$art/info/lfs" &&
  header="Authorization: $(lfs_member header.Authorization <answer)" && restart &&
  same "$(lfs_get "$art" w/ssh.bin --header "$header")" 200 && admin key remove laptop --user ann &&
  same "$(lfs_get "$art" w/ssh.bin --header "$header")" 401 && test_must_fail grep qlfs_ "$work/server.log"'

test_expect_success 'nginx with TLS needs no setting' '
  "$QUORATE" cluster certificates "$work/tls" --node 127.0.0.1 && export GIT_SSL_CAINFO=$work/tls/ca.crt CURL_CA_BUNDLE=$work/tls/ca.crt &&
  start_nginx && lfs_commit w tls.bin 3000000 && lfs_push w "$(as ann "$proxy")" && lfs_clones "$(as bob "$proxy")" w'

test_expect_success 'a password in http.extraHeader passes nginx, as CI jobs have it' '
  own="http.extraHeader=AUTHORIZATION: basic $(printf "job:%s" "${token[ann]}" | base64 --wrap 0)" &&
  rm -rf job && git clone --quiet --config "$own" "$proxy/team/art.git" job && cmp job/tls.bin w/tls.bin &&
  lfs_commit w job.bin 200000 && git -C w -c "$own" push --quiet "$proxy/team/art.git" HEAD && lfs_clones "$(as bob)" w'

test_expect_success 'below a path, the links of HTTP and SSH follow server.url' '
  kill "${pid[nginx]}" && start_nginx /git && restart "[server]\nurl = \"$proxy/\"" &&
  lfs_commit w path.bin 3000000 && lfs_push w "$(as ann "$proxy")" && lfs_clones "$(as bob "$proxy")" w &&
  admin key add laptop "$work/id.pub" --user ann && over_ssh git-lfs-authenticate team/art download >answer &&
  same "$(lfs_member href <answer)" "$proxy/team/art.git/info/lfs" && lfs_clones "$remote/team/art.git" w'

test_done
