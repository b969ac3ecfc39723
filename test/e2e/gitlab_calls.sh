#!/usr/bin/env bash
# The RPCs of Gitaly's protocol that read, carry Git's traffic or write references, compared with stock Git in both object formats.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/gitlab/lib.sh
source "$(dirname "$0")/gitlab/lib.sh"

seconds=1700000000
tick() { seconds=$((seconds + 60)) && export GIT_AUTHOR_DATE="$seconds +0100" GIT_COMMITTER_DATE="$seconds +0100"; }
commit() { tick && git add --all && git commit --quiet --message "$1"; }

# A merge, a rename, an open branch, a name that is not UTF-8, an LFS pointer, and signatures.
make_history() (
  set -e
  git init --quiet --object-format "$1" "$1" && cd "$1" && mkdir -p lib/deep
  seq --format 'puts %g' 30 >lib/code.rb && seq 100 >old.txt && echo deep >lib/deep/file && echo gone >gone
  echo '{}' >made.txt && echo latin >$'caf\xe9' && head -c 1000000 /dev/urandom >large
  echo '*.iso filter=lfs' >.gitattributes
  printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%064d\nsize 12\n' 7 >a.iso
  cat >LICENSE <<'END'
MIT License

Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated documentation files (the
"Software"), to deal in the Software without restriction, including without limitation the rights to use, copy, modify, merge, publish,
distribute, sublicense, and/or sell copies of the Software, and to permit persons to whom the Software is furnished to do so, subject to
the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF
MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY
CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN CONNECTION WITH THE
SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.
END
  commit Begin && git tag --message 'Version 1' v1
  git checkout --quiet -b open && echo open >open.txt && commit Open
  git checkout --quiet -b topic main && sed -i 's/puts 15/puts :needle\nputs 0/' lib/code.rb && commit $'Work on the topic\n\nChangelog: added'
  git checkout --quiet main && git mv old.txt new.txt && git rm --quiet gone && printf '\0\1' >binary && commit Rename
  tick && git merge --quiet --no-edit topic
  git tag light topic && git update-ref refs/remotes/up/main topic
  git tag --message $'Signed\n-----BEGIN PGP SIGNATURE-----\nx\n-----END PGP SIGNATURE-----' signed
  header=gpgsig && [[ $1 == sha1 ]] || header=gpgsig-sha256
  git branch sealed "$(git cat-file commit v1 | sed "s/^committer \(.*\) [0-9]* /committer \1 1700009000 /
    /^committer/a $header -----BEGIN PGP SIGNATURE-----\n x\n -----END PGP SIGNATURE-----" | git hash-object -w -t commit --stdin)"
)

calls() { (cd "$format" && ruby "$helpers/calls.rb" "127.0.0.1:${port_of[1]}" "$format.git" "$1"); }
declared() { awk -F '[ (]+' '$1 == "service" { service = $2 } $2 == "rpc" { print service "/" $3 }' "$source_dir"/proto/gitaly/*.proto | sort; }

test_expect_success 'the node starts' 'start_rails && start_front && start_gitaly 1'

for format in sha1 sha256; do
  test_expect_success "$format: a repository is created and filled from a bundle" 'make_history $format && calls fill'

  test_expect_success "$format: each read gives the answer of Git" 'calls read'

  test_expect_success "$format: pages add up to the whole list" 'calls read_pages'

  for way in http git; do
    test_expect_success "$format: stock Git clones, pushes and fetches through $way://" '
      there=$(via $way 1 $format.git) && rm -rf a b && git clone --quiet "$there" a && git -C a fsck &&
      same "$(git -C a rev-parse HEAD signed)" "$(git -C $format rev-parse main signed)" &&
      git clone --quiet --config protocol.version=0 --filter blob:none "$there" b && cmp b/large $format/large &&
      test_commit a $way && git -C a push --quiet origin main:pushed && git -C b fetch --quiet origin &&
      same "$(git -C b rev-parse origin/pushed)" "$(git -C a rev-parse main)" && git -C a push --quiet origin :pushed'
  done

  test_expect_success "$format: a remote archive is that of Git" '
    git -C $format archive --remote "$(via git 1 $format.git)" main >remote.tar && git -C $format archive main | cmp - remote.tar'

  test_expect_success "$format: references are written, all or none" 'calls write'

  test_expect_success "$format: a removed repository is gone, and its name is free" 'calls remove'
done

test_expect_success 'this test has called each RPC of its folders' 'has_called_all_of handlers traffic'

test_expect_success 'the .proto files declare the RPCs that are served, and a test checks each folder of them' '
  served . >served && test -s served && declared | diff served - &&
  served $(grep --no-filename --only-matching -P "has_called_all_of \K[a-z_ ]*[a-z]" "$source_dir"/test/e2e/gitlab_*.sh) | diff served -'

test_done
