#!/usr/bin/env bash
# Runs the commands of the pages on users, TLS, SSH, rules and webhooks as they are printed, in their order.
# ssh.sh has those that need sshd, and package.sh those of the installation.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/documents_lib.sh
source "$(dirname "$0")/documents_lib.sh"

start_server --create-on-push true || exit 1
export QUORATE_SERVER=$url

# run_page PAGE [PATTERN]
run_page() {
  local commands command
  mapfile -t commands < <(commands_of "$1" "${2:-quorate|git}")
  for command in "${commands[@]}"; do
    echo "$command" && eval "$command" >said || return
    # The reader keeps the first token.
    export QUORATE_TOKEN=${QUORATE_TOKEN:-$(sed -n 's/^token: //p' said)}
  done
  ((${#commands[@]} > 0))
}

test_expect_success 'users' '
  quorate repo create team/tool && run_page users'

test_expect_success 'rules' '
  quorate repo create group/project && quorate group create release && echo "#!/bin/sh" >check.sh && run_page rules'

test_expect_success 'webhooks' '
  run_page webhooks'

test_expect_success 'renaming' '
  run_page renaming'

test_expect_success 'SSH' '
  mkdir ~/.ssh && ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519 && run_page ssh quorate'

test_expect_success 'TLS' '
  quorate cluster certificates tls --node 127.0.0.1 && cp tls/127.0.0.1.crt fullchain.pem && cp tls/127.0.0.1.key privkey.pem &&
  read -r -a words < <(commands_of tls "quorate serve") && { "$QUORATE" "${words[@]:1}" --peer 127.0.0.1:0 >serving 2>"$work/tls.log" & } &&
  pid[tls]=$! && until grep "create the first user" serving; do kill -0 "${pid[tls]}" && sleep 0.05 || return 1; done &&
  run_page tls "quorate user"'

test_expect_success 'the dashboard and the alerts use documented metrics' '
  for name in $(grep -Eho "quorate_[a-z_]+" "$source_dir"/packaging/monitoring/* | sed -E "s/_(bucket|sum|count)$//" | sort -u); do
    grep --quiet --word-regexp "$name" "$source_dir/docs/operating/metrics.md" || { echo "unknown: $name" && return 1; }
  done'

test_done
