#!/usr/bin/env bash
# What only a current Git can do or refuses to do. git_3.sh runs it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/import_lib.sh
source "$(dirname "$0")/import_lib.sh"
# shellcheck source=test/e2e/paste_lib.sh
source "$(dirname "$0")/paste_lib.sh"

start_server || exit 1
export QUORATE_SERVER=$url

test_expect_success 'Git has the defaults of 3.0, and the first push takes them' '
  git init --quiet w && same "$(git -C w rev-parse --show-object-format --show-ref-format | xargs)" "sha256 reftable" &&
  git init --quiet --bare bare.git && test_must_fail command git -C bare.git rev-parse &&
  test_commit w one && git -C w push --quiet "$url/w.git" main && git clone --quiet "$url/w.git" copy && cmp w/one copy/one'

test_expect_success 'a client asks for the size of an object' '
  blob=$(git -C w rev-parse main:one) &&
  same "$(echo "remote-object-info $url/w.git $blob" | git -C w cat-file --batch-command="%(objectname) %(objectsize)")" "$blob 4"'

test_expect_success 'repositories with reftable are imported, in both object formats' '
  for format in sha1 sha256; do
    make_source $format.git --object-format $format && test -d $format.git/reftable &&
      quorate repo import $format.git >said && test_must_fail grep "left out" said && arrived $format.git $format || return 1
  done'

test_expect_success 'the manual saves a replica that was set aside' '
  make_source source.git && paste_in . recovery "clone --mirror" "s#FOLDER#source.git#" &&
  paste_in . recovery refs/heads/rescued "s#URL#$url/rescued.git#" && same "$(remote_ref rescued rescued)" "$(git -C source.git rev-parse main)"'

# The git-filter-repo of Debian 12 cannot read SHA-256.
test_expect_success 'the manual finds a secret, and rewrites the history' '
  git init --quiet --object-format sha1 leak && mkdir leak/config && test_commit leak one && test_commit leak config/secret.env &&
  git -C leak push --quiet "$url/team/tool.git" main && paste_in . purging "git clone" && paste_in tool.git purging filter-repo &&
  same "$(remote_ref team/tool main)" "$(git -C leak rev-parse main^)" && same "$(<ids)" "$(git -C leak rev-parse main:config/secret.env)"'

test_done
