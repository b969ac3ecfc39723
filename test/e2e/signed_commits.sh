#!/usr/bin/env bash
# pushRule.signed = verified: whose SSH signatures count, and in each way in which commits arrive.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

token() { sed -n 's/^token: //p' "$work/$1.token"; }
# as USER COMMAND...
as() { QUORATE_TOKEN=$(token "$1") "$QUORATE" "${@:2}" --server "$url"; }
# refused PATTERN COMMAND...
refused() { ! "${@:2}" &>said && grep -- "$1" said || ! cat said; }
add_user() { as ann user create "$1" >"$work/$1.token" && as ann grant set "$1" write team/; }
# add_key USER FILE [OPTIONS OF ssh-keygen]
add_key() { ssh-keygen -q -N "" -f "$work/$2" -t ed25519 "${@:3}" && as "$1" key add "$2" "$work/$2.pub"; }
# sign KEY [OPTIONS OF git]: replaces the only commit of the folder w.
sign() { git -C w -c gpg.format=ssh "${@:2}" commit --quiet --amend --allow-empty --message "$((++commits))" --gpg-sign="$work/$1"; }
# push USER [NAME]
push() { git -C w push --quiet --force "http://x:$(token "$1")@${url#http://}/${2:-team/tool}.git" main; }
# rewrite SCRIPT: edits the commit with sed.
rewrite() { git -C w update-ref HEAD "$(git -C w cat-file commit HEAD | sed "$1" | git -C w hash-object -t commit -w --stdin)"; }
# openssh_verifies KEY
openssh_verifies() { echo "anyone $(<"$work/$1.pub")" >"$work/allowed" && git -C w -c gpg.ssh.allowedSignersFile="$work/allowed" verify-commit HEAD; }
signer=$source_dir/test/e2e/ssh_signer.py
unknown_key="is not a valid key of the pushing user"
commits=0

printf '[unsafe]\ncluster_version = 6\n' >"$work/before"
printf '[webhooks]\nallow = "127.0.0.1"\n' >"$work/config"
start_server --config "$work/before" || exit 1

test_expect_success 'the rule waits for cluster version 7' '
  "$QUORATE" user create ann --admin --server "$url" >"$work/ann.token" && add_user bob && add_user lea && as ann repo create team/tool &&
  for scope in team/tool team/; do
    refused "cluster finalize" as ann repo config set $scope pushRule.signed verified &&
    refused "cluster finalize" as ann repo config set $scope pushRule.signers bob || return 1
  done &&
  as ann repo config set team/tool pushRule.signed true &&
  stop_server && start_server --config "$work/config" && eventually as ann cluster finalize && as ann repo config set team/tool pushRule.signed verified &&
  refused "true, false or verified" as ann repo config set team/tool pushRule.signed verify &&
  refused "a user, a group" as ann repo config set team/tool pushRule.signers writers &&
  refused "no user or group" as ann repo config set team/tool pushRule.signers absent'

test_expect_success 'each type of key signs, and no signature fits another commit' '
  git init --quiet w && git -C w commit --quiet --allow-empty --message unsigned && refused "is not signed" push bob &&
  add_key bob bob && add_key bob rsa -t rsa -b 2048 &&
  for bits in 256 384 521; do add_key bob ecdsa$bits -t ecdsa -b $bits || return 1; done &&
  for key in bob rsa ecdsa256 ecdsa384 ecdsa521; do
    sign $key && push bob && rewrite "\$s/^/forged /" && refused "does not match the commit" push bob || return 1
  done'

test_expect_success 'security keys and RSA with SHA-256 count as they do for OpenSSH, and SHA-1 does not' '
  for key in sk-ssh-ed25519@openssh.com sk-ecdsa-sha2-nistp256@openssh.com rsa-sha2-256 ssh-rsa; do
    "$signer" new $key "$work/$key" && as bob key add "${key%@*}" "$work/$key.pub" || return 1
  done &&
  for key in sk-ssh-ed25519@openssh.com sk-ecdsa-sha2-nistp256@openssh.com rsa-sha2-256; do
    sign $key -c gpg.ssh.program="$signer" && openssh_verifies $key && push bob &&
    rewrite "\$s/^/forged /" && refused "does not match the commit" push bob || return 1
  done &&
  sign ssh-rsa -c gpg.ssh.program="$signer" && test_must_fail openssh_verifies ssh-rsa && refused "too weak" push bob'

test_expect_success 'other namespaces, damaged signatures and unsigned additions are refused' '
  printf "#!/bin/sh\nexec ssh-keygen -Y sign -n file -f \"\$6\" \"\$7\"\n" >for_files && chmod +x for_files &&
  sign bob -c gpg.ssh.program="$PWD/for_files" && refused "no SSH signature for Git" push bob &&
  for edit in "s/SSH SIGNATURE/PGP SIGNATURE/" "/BEGIN SSH/{n;d}" "/BEGIN SSH/a\\ Comment: unsigned" "/END SSH/a\\ unsigned"; do
    sign bob && rewrite "$edit" && refused "no SSH signature for Git" push bob || return 1
  done &&
  sign bob && rewrite "/END SSH/agpgsig-sha256 unsigned" && refused "several signatures" push bob &&
  sign bob && rewrite "/END SSH/aextra unsigned" && refused "does not match the commit" push bob'

test_expect_success 'a key counts for its own user, and for all if the user or a group is listed' '
  ssh-keygen -q -N "" -t ed25519 -f "$work/stranger" && sign stranger &&
  refused "$(ssh-keygen -l -f "$work/stranger.pub" | cut -d " " -f 2) $unknown_key" push bob &&
  add_key lea lea && sign lea && refused "$unknown_key" push bob && refused "$unknown_key" push ann &&
  as ann repo config set team/tool pushRule.signers lea && push bob &&
  same "$(as ann repo config get team/tool pushRule.signers)" lea &&
  as ann group create release && as ann repo config set team/tool pushRule.signers release &&
  sign lea && refused "$unknown_key" push bob && as ann group add release lea && push bob'

test_expect_success 'a bad commit cannot hide below a good one' '
  sign stranger && git -C w -c gpg.format=ssh commit --quiet --allow-empty --message top --gpg-sign="$work/bob" &&
  refused "$unknown_key" push bob && git -C w reset --quiet --hard HEAD~'

test_expect_success 'a removed or expired key no longer signs, and a new user does not inherit a listing' '
  add_key bob old && sign old && as bob key remove old && refused "$unknown_key" push bob &&
  ssh-keygen -q -N "" -t ed25519 -f "$work/brief" && sign brief &&
  brief=$(curl --silent --fail --user "x:$(token bob)" --json "{\"name\":\"brief\",\"expires_unix\":$(($(date +%s) + 5))}" "$url/api/v1/users/bob/tokens" |
    python3 -c "import json, sys; print(json.load(sys.stdin)[\"token\"])") &&
  QUORATE_TOKEN=$brief "$QUORATE" key add brief "$work/brief.pub" --server "$url" &&
  sign_and_push() { sign brief && push bob; } && eventually refused "$unknown_key" sign_and_push &&
  as ann repo config set team/tool pushRule.signers lea && as ann user delete lea && add_user lea && as lea key add lea "$work/lea.pub" &&
  sign lea && refused "$unknown_key" push bob && push lea &&
  curl --silent --fail --user "x:$(token ann)" "$url/api/v1/repositories/team/tool.git/config" | grep -F "\"unknown\":[\"lea\"]"'

test_expect_success 'a JSON commit is refused, because nothing signs it' '
  refused "is not signed" curl --silent --fail-with-body --user "x:$(token bob)" "$url/api/v1/repositories/team/tool.git/commits" \
    --json "{\"branch\":\"main\",\"message\":\"m\",\"files\":[{\"path\":\"a\",\"content\":\"a\"}]}"'

test_expect_success 'a repository cannot add signers to the rule of a prefix, which also judges forks and mirrors' '
  as ann grant set bob admin strict/ && as ann repo config set strict/ pushRule.signed verified && as bob repo create strict/tool &&
  as bob repo config set strict/tool pushRule.signers lea && refused "rule of strict/" push bob strict/tool &&
  refused "$unknown_key" as bob repo fork team/tool strict/fork &&
  as ann grant set anonymous read team/ && as ann repo create strict/mirror &&
  as ann mirror add strict/mirror source --every 1d --from "$url/team/tool.git" && refused "$unknown_key" as ann mirror sync strict/mirror source &&
  as ann repo config set strict/ pushRule.signers lea &&
  push bob strict/tool && as bob repo fork team/tool strict/fork && as ann mirror sync strict/mirror source'

test_expect_success 'SHA-256 repositories have their own header' '
  rm -rf w && git init --quiet --object-format sha256 w && git -C w commit --quiet --allow-empty --message unsigned &&
  as bob repo create strict/new --object-format sha256 && sign bob && rewrite "s/^gpgsig-sha256/gpgsig/" && refused "is not signed" push bob strict/new &&
  sign stranger && refused "$unknown_key" push bob strict/new && sign bob && push bob strict/new'

test_done
