#!/usr/bin/env bash
# Runs the commands of the pages on users, TLS, SSH, rules and webhooks as they are printed, in their order.
# ssh.sh has those that need sshd, and package.sh those of the installation.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/documents_lib.sh
source "$(dirname "$0")/documents_lib.sh"

start_server --create-on-push true || exit 1
export QUORATE_SERVER=$url

# run_page PAGE [PATTERN]: all but `quorate serve`, which does not return.
run_page() {
  local commands command
  mapfile -t commands < <(commands_of "$1" "${2:-quorate|git}" | grep --invert-match "^quorate serve ")
  for command in "${commands[@]}"; do
    echo "$command" && eval "$command" >said || return
    # The reader keeps the first token.
    export QUORATE_TOKEN=${QUORATE_TOKEN:-$(sed -n 's/^token: //p' said)}
  done
  ((${#commands[@]} > 0))
}

# serve_page PAGE LINE: starts the page's one `quorate serve`, and waits until it prints the line into `serving`.
serve_page() {
  local words
  same "$(commands_of "$1" "quorate serve" | wc --lines)" 1 && read -r -a words < <(commands_of "$1" "quorate serve") || return
  "$QUORATE" "${words[@]:1}" --peer 127.0.0.1:0 >serving 2>"$work/$1.log" &
  pid[$1]=$!
  until grep "$2" serving; do kill -0 "${pid[$1]}" && sleep 0.05 || return; done
}

test_expect_success 'users' '
  quorate repo create team/tool && run_page users'

test_expect_success 'the first administrator from a file' '
  printf "[server]\ndata = \"from-file\"\nhttp = \"127.0.0.1:0\"\n" >quorate.toml &&
  run_page users openssl && serve_page users "quorate: serving" && other=$(awk "/^quorate: serving/ { print \$3 }" serving) &&
  eventually curl --silent --fail "$other/readyz" && QUORATE_TOKEN=$(<admin-token) quorate whoami --server "$other" | grep "^ann.*administrator"'

test_expect_success 'rules' '
  quorate repo create group/project && quorate group create release && echo "#!/bin/sh" >check.sh && run_page rules'

test_expect_success 'webhooks' '
  echo "Bearer sesame" >header.txt && run_page webhooks'

test_expect_success 'renaming' '
  run_page renaming'

test_expect_success 'quotas, the configuration of a repository, and the user for Prometheus' '
  run_page quotas && run_page repository_configuration && run_page monitoring "quorate (user|token)"'

test_expect_success 'SSH' '
  mkdir ~/.ssh && ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519 && run_page ssh quorate'

test_expect_success 'TLS' '
  quorate cluster certificates tls --node 127.0.0.1 && cp tls/127.0.0.1.crt fullchain.pem && cp tls/127.0.0.1.key privkey.pem &&
  serve_page tls "create the first user" && run_page tls "quorate user"'

test_expect_success 'the dashboard and the alerts use documented metrics' '
  for name in $(grep -Eho "quorate_[a-z_]+" "$source_dir"/packaging/monitoring/* | sed -E "s/_(bucket|sum|count)$//" | sort -u); do
    grep --quiet --word-regexp "$name" "$source_dir/docs/reference/metrics.md" || { echo "unknown: $name" && return 1; }
  done'

test_done
