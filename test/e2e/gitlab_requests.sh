#!/usr/bin/env bash
# What a call of Gitaly's protocol sees and leaves behind: its target, its snapshot, its quarantine, and a second repository.
# Scenarios: M-01, M-02, M-03, M-04, M-07, M-08, M-09, M-10, M-11, M-12, M-13, M-14, M-16, M-17, M-18, M-19.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

requests() { (cd w && ruby "$helpers/requests.rb" "127.0.0.1:${port_of[1]}" "$rails" "$1"); }

test_expect_success 'a repository has two commits' '
  start_rails && start_front && start_gitaly 1 "storages = [\"default\", \"other\"]" && gitaly 1 RepositoryService/CreateRepository project.git &&
  git init --quiet w && test_commit w a && test_commit w b && git -C w push --quiet "$(via http 1 project.git)" main'

test_expect_success 'a call without a message, a repository, a path or a known storage is refused' 'requests targets'
test_expect_success 'a write whose handler or commit fails reports it, and changes nothing' 'requests failures'
test_expect_success 'a read sees all of a concurrent write or none of it' 'requests snapshots'
test_expect_success 'the objects of a write wait in a quarantine, and a refusal discards them' 'requests quarantines'
test_expect_success 'a write cannot choose where its objects go' 'requests directories'
test_expect_success 'a write reads a second repository, and fails without it' 'requests second_repositories'
test_expect_success 'a repository is linked to a pool, and not without one' 'requests pools'
test_expect_success 'a fork may be in another storage' 'requests forks'

test_done
