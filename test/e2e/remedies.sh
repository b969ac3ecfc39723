#!/usr/bin/env bash
# A refused certificate and a redirect name their remedy in one line: for a webhook, a command and an import.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/front_lib.sh
source "$(dirname "$0")/front_lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

unset GIT_SSL_CAINFO  # It would override the advised setting.
# The node trusts the authority in `known`, but not that in `private`.
known=$work/known private=$work/private
{
  quorate cluster certificates "$known" --node 127.0.0.1,other.example.test && quorate cluster certificates "$private" --node 127.0.0.1 &&
    openssl req -new -key "$known/127.0.0.1.key" -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 |
    openssl x509 -req -copy_extensions copy -CA "$known/ca.crt" -CAkey "$known/ca.key" -days 0 -out "$known/expired.crt"
} >"$work/certificates.log" 2>&1 || exit 1
start_front unknown "$private"/127.0.0.1.{crt,key} && start_front misnamed "$known"/other.example.test.{crt,key} &&
  start_front expired "$known"/{expired.crt,127.0.0.1.key} && start_front moved || exit 1
printf '[webhooks]\nallow = "127.0.0.1"\n' >"$work/config"
start_node secure "$work/secure" --create-on-push true --tls-cert "$private/127.0.0.1.crt" --tls-key "$private/127.0.0.1.key" &&
  pid[secure]=$node_pid && secure=$node_url && SSL_CERT_FILE=$known/ca.crt start_server --create-on-push true --config "$work/config" || exit 1
export QUORATE_SERVER=$url

at() { echo "https://127.0.0.1:${port[$1]}"; }
has_expired() { ! openssl verify -CAfile "$known/ca.crt" "$known/expired.crt"; }
# Runs the advice about the authority in `said`.
trust() { command=$(advised) && eval "${command/\/PATH/$private}"; }
distrust() { git config --global --remove-section "http.$secure"; }
eventually has_expired >/dev/null 2>&1 || exit 1

test_expect_success 'a webhook names what is wrong with a certificate' '
  for name in unknown misnamed expired; do quorate webhook add $name "$(at $name)/hook" --scope $name && push_to $name || return 1; done &&
  eventually fails_with unknown "authority is unknown: install it on every node" &&
  eventually fails_with misnamed "the certificate is for another name" && eventually fails_with expired "renew that certificate"'

test_expect_success 'so does a command, and the advised setting works' '
  GIT_SSL_CAINFO=$known/ca.crt refused "for another name" quorate whoami --server "$(at misnamed)" &&
  GIT_SSL_CAINFO=$known/ca.crt refused "renew that certificate" quorate whoami --server "$(at expired)" &&
  GIT_SSL_CAINFO=$known/ca.crt refused "add it to $known/ca.crt, which GIT_SSL_CAINFO names" quorate whoami --server "$secure" &&
  refused "authority is unknown" quorate whoami --server "$secure" && trust && quorate whoami --server "$secure"'

test_expect_success 'so does an import' '
  lfs_commit art a.bin 100 && git -C art push --quiet "$secure/art.git" main && distrust &&
  GIT_SSL_CAINFO=$known/ca.crt refused "for another name" quorate repo import "$(at misnamed)/art.git" &&
  GIT_SSL_CAINFO=$known/ca.crt refused "expired" quorate repo import "$(at expired)/art.git" &&
  refused "authority is unknown" quorate repo import "$secure/art.git" && trust && quorate repo import "$secure/art.git" && distrust'

test_expect_success 'also if only the LFS server has the certificate' '
  git clone --quiet --bare art pointers.git && git -C pointers.git config lfs.url "$secure/art.git/info/lfs" &&
  refused "authority is unknown" quorate repo import pointers.git && trust && quorate repo import pointers.git'

test_expect_success 'a command names where it is redirected' '
  echo "$url" >"$work/moved.requests.to" && old=http://127.0.0.1:${port[moved]}/old &&
  refused "use --server $url" quorate repo list --server "$old" &&
  echo "$url/login?next=" >"$work/moved.requests.to" && refused "it redirects to $url/login;" quorate repo list --server "$old"'

test_expect_success 'an import follows a redirect, or names the URL that needs the credential' '
  echo "$secure" >"$work/moved.requests.to" && refused "name that in GIT_SSL_CAINFO" quorate repo import "$old/art.git" --as followed &&
  export GIT_SSL_CAINFO=$private/ca.crt && quorate repo import "$old/art.git" --as followed &&
  token=$(quorate user create ann --admin --server "unix:$work/secure/admin.sock" | sed -n "s/^token: //p") &&
  refused "the source redirects to $secure/art.git," quorate repo import "${old/\/\//\/\/ann:$token@}/art.git" --as moved &&
  test_must_fail grep "$token" said printed && quorate repo import "${secure/\/\//\/\/ann:$token@}/art.git" --as moved &&
  refused "Authentication failed" quorate repo import "${secure/\/\//\/\/ann:wrong@}/art.git" && test_must_fail grep redirects said'

test_done
