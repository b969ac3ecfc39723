#!/usr/bin/env bash
# Commits that the server signs, with each kind of key. Stock Git, OpenSSH and GnuPG judge them.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

project=project.git
export GNUPGHOME=$work/gnupg
mkdir --mode 700 "$GNUPGHOME" && echo no-autostart >"$GNUPGHOME/gpg.conf"

ask() { ruby "$helpers/settings.rb" "127.0.0.1:${port_of[1]}" "$@"; }
# sign_with FILE [LINES]
sign_with() { stop_member 1 && start_gitaly 1 "$(printf 'signing_key_file = "%s"\n%s' "$PWD/$1" "${2:-}")"; }
# commit FILE: sets $made.
commit() { made=$(ask commit $project "$1") && git -C w pull --quiet "$(via http 1 $project)" main; }
# Sets $forged to a pushed commit that has the signature of $made, and another message.
forge() {
  forged=$(git -C w cat-file commit "$made" | sed 's/^Add /Remove /' | git -C w hash-object -t commit -w --stdin) &&
    git -C w push --quiet "$(via http 1 $project)" "$forged:refs/heads/forged-$forged"
}
# does_not_start FILE WORDS
does_not_start() {
  configure 2 "signing_key_file = \"$PWD/$1\"" &&
    test_must_fail timeout 60 "$QUORATE" serve --data "$work/data-2" --http 127.0.0.1:0 --peer 127.0.0.1:0 --config "$work/2.toml" 2>why &&
    grep "gitlab.signing_key_file.*$2" why
}

test_expect_success 'without a key nothing is signed' '
  start_rails && start_front && start_gitaly 1 "committer_name = \"GitLab\"" && gitaly 1 RepositoryService/CreateRepository $project &&
  git init --quiet w && commit plain && same "$(git -C w log -1 --format="%G? %cn")" "N Ann" && ask key >key && test ! -s key'

test_expect_success 'Git accepts the signatures of keys of OpenSSH, and only valid ones of the present key count as those of the server' '
  git -C w config gpg.ssh.allowedSignersFile "$PWD/signers" && former= &&
  for kind in ed25519:256 rsa:2048 ecdsa:256 ecdsa:384 ecdsa:521; do
    ssh-keygen -q -t ${kind%:*} -b ${kind#*:} -N "" -C "" -f $kind && sign_with $kind && ask key >key && same "$(<key) " "$(<$kind.pub)" &&
    echo "server $(<key)" >signers && commit $kind && git -C w verify-commit "$made" && forge &&
    same "$(ask signers $project "$made" "$forged" $former)" "SIGNER_SYSTEM SIGNER_USER${former:+ SIGNER_USER}" && former=$made || return 1
  done && same "$(git -C w log -1 --format=%cn)" Ann'

test_expect_success 'the same for a key of OpenPGP, in armour or binary, and the committer is replaced' '
  sqop generate-key "GitLab <gitlab@example.org>" >armoured && sqop dearmor <armoured >binary &&
  for file in armoured binary; do
    sign_with $file "$(printf "committer_name = \"GitLab\"\ncommitter_email = \"gitlab@example.org\"")" &&
    ask key >key && grep "BEGIN PGP PUBLIC KEY" key && gpg --batch --import key && commit $file && git -C w verify-commit "$made" && forge &&
    same "$(ask signers $project "$made" "$forged" "$former")" "SIGNER_SYSTEM SIGNER_USER SIGNER_USER" || return 1
  done && same "$(git -C w log -1 --format="%an, %cn %ce")" "Ann, GitLab gitlab@example.org"'

test_expect_success 'a node does not start with a key that it cannot use' '
  does_not_start missing "No such file" && does_not_start rsa:2048.pub "is a public key" && does_not_start key "is a public key" &&
  : >empty && does_not_start empty "is not a private key" &&
  sed 3d rsa:2048 >damaged && does_not_start damaged "is damaged" &&
  ssh-keygen -q -t ed25519 -a 1 -N passphrase -f locked && does_not_start locked "is encrypted" &&
  ssh-keygen -q -t ecdsa -m PEM -N "" -f pem && does_not_start pem "has the format PEM" &&
  echo passphrase >password && sqop generate-key --with-key-password password Name >locked.asc && does_not_start locked.asc "is encrypted" &&
  sqop dearmor <key >public.gpg && does_not_start public.gpg "cannot sign" &&
  head -c 100 binary >short.gpg && does_not_start short.gpg "sqop"'

test_expect_success 'ServerInfo asks Git for its version only once' '
  mkdir bin && printf "#!/bin/sh\necho \"\$*\" >>$PWD/started; exec $(command -v git) \"\$@\"\n" >bin/git && chmod +x bin/git &&
  stop_member 1 && PATH=$PWD/bin:$PATH start_gitaly 1 && : >started &&
  same "git version $(ask git-version)" "$(git version)" && same "git version $(ask git-version)" "$(git version)" &&
  same "$(grep --count "^version" started)" 1'

test_done
