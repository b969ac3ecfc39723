#!/usr/bin/env bash
# A repository's configuration: read, changed, compared before it is changed; and what of it git is told.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

config() { "$QUORATE" repo config "$1" r "${@:2}" --server "$url"; }

start_server || exit 1

test_expect_success 'a variable is set, read, listed and unset' '
  git init --quiet a && test_commit a one && "$QUORATE" repo create r --server "$url" &&
  git -C a push --quiet "$url/r.git" main && test_must_fail config get my.number 2>err && grep "not set" err &&
  config set MY.Number 0 && same "$(config get my.number)" 0 && same "$(config list)" "my.number=0" &&
  config unset my.number && prints_nothing config list'

test_expect_success 'several values keep their order' '
  config set my.x.list b a && same "$(config get my.x.list | tr "\n" " ")" "b a " && config unset my.x.list'

test_expect_success 'what is not as expected is not changed' '
  config set my.number 1 --expect-unset && test_must_fail config set my.number 2 --expect-unset 2>err && grep "my.number" err &&
  test_must_fail config set my.number 2 --expect 7 && same "$(config get my.number)" 1 && config set my.number 2 --expect 1 &&
  same "$(config get my.number)" 2'

test_expect_success 'what is not a name or value is refused' '
  test_must_fail config set nodot 1 2>err && grep "not a valid variable name" err && test_must_fail config get nodot &&
  test_must_fail "$QUORATE" repo config list missing --server "$url"'

test_expect_success 'git is told what is harmless, at once and after a restart' '
  git clone --quiet --bare --filter=blob:none "$url/r.git" before && config set uploadpackfilter.blob:none.allow false &&
  test_must_fail git clone --quiet --bare --filter=blob:none "$url/r.git" after 2>err && grep "blob:none" err &&
  stop_server && start_server && same "$(config get uploadpackfilter.blob:none.allow)" false &&
  test_must_fail git clone --quiet --bare --filter=blob:none "$url/r.git" after && config unset uploadpackfilter.blob:none.allow &&
  git clone --quiet --bare --filter=blob:none "$url/r.git" after'

test_expect_success 'a variable that is not obeyed is refused with the reason' '
  test_must_fail config set uploadpack.packObjectsHook "touch $PWD/ran; false" 2>err && grep "a program" err &&
  test_must_fail config set receive.denyDelete true 2>err && grep "no such variable" err &&
  test_must_fail config set receive.denyDeletes maybe 2>err && grep "true or false" err'

test_expect_success 'deletions and forced pushes are denied, and others are not' '
  git -C a push --quiet "$url/r.git" main:side main:refs/tags/t && test_commit a two && git -C a push --quiet "$url/r.git" main &&
  config set receive.denyNonFastForwards yes && config set receive.denyDeletes ON &&
  test_must_fail git -C a push --force "$url/r.git" main~1:main 2>err && grep "non-fast-forward" err &&
  test_must_fail git -C a push "$url/r.git" :side 2>err && grep "deletion prohibited" err &&
  git -C a push --quiet "$url/r.git" main:side :t && config set receive.denyNonFastForwards 0 &&
  git -C a push --quiet --force "$url/r.git" main~1:side && config unset receive.denyDeletes && git -C a push --quiet "$url/r.git" :side'

test_expect_success 'the current branch can be deleted only if that is allowed' '
  "$QUORATE" repo create d --server "$url" && git -C a push --quiet "$url/d.git" main &&
  test_must_fail git -C a push "$url/d.git" :main 2>err && grep "current branch prohibited" err &&
  "$QUORATE" repo config set d receive.denyDeleteCurrent warn --server "$url" &&
  git -C a push "$url/d.git" :main 2>err && grep "warning: deleting the current branch" err'

test_expect_success 'a pack beyond receive.maxInputSize is refused' '
  config set receive.maxInputSize 1k && head -c 5000 /dev/urandom >a/large && git -C a add large && test_commit a large-one &&
  test_must_fail git -C a push "$url/r.git" main:big 2>err && grep "exceeds maximum allowed size" err &&
  config set receive.maxInputSize 1m && git -C a push --quiet "$url/r.git" main:big'

for version in 0 1 2; do
  test_expect_success "hidden references are neither shown, fetched nor written, protocol version $version" '
    g="git -c protocol.version='$version'" && git -C a push --quiet "$url/r.git" main:refs/secret/x main:refs/secret/shown &&
    $g ls-remote "$url/r.git" >refs && grep refs/secret/x refs && config set transfer.hideRefs refs/secret "!refs/secret/shown" &&
    $g ls-remote "$url/r.git" >refs && test_must_fail grep refs/secret/x refs && grep refs/secret/shown refs &&
    test_must_fail $g -C a fetch "$url/r.git" refs/secret/x && $g -C a fetch --quiet "$url/r.git" refs/secret/shown &&
    test_must_fail $g -C a push "$url/r.git" main~1:refs/secret/x 2>err && grep "deny updating a hidden ref" err &&
    $g -C a push --quiet "$url/r.git" main:refs/secret/shown && config unset transfer.hideRefs &&
    $g -C a fetch --quiet "$url/r.git" refs/secret/x'
done

test_expect_success 'uploadpack.allowRefInWant is refused, and a stored one can be removed' '
  test_must_fail config set uploadpack.allowRefInWant true 2>err && grep "shallow clones" err && config unset uploadpack.allowRefInWant'

test_expect_success 'objects that no reference shows can be refused' '
  git -C a commit --quiet --allow-empty --message lost && lost=$(git -C a rev-parse HEAD) &&
  git -C a push --quiet "$url/r.git" HEAD:refs/heads/lost && git -C a push --quiet "$url/r.git" :lost &&
  git init --quiet f && git -C f -c protocol.version=0 fetch --quiet "$url/r.git" "$lost" && git init --quiet g &&
  config set uploadpack.allowAnySHA1InWant false && test_must_fail git -C g -c protocol.version=0 fetch "$url/r.git" "$lost"'

test_expect_success 'capabilities are offered as configured' '
  capabilities() { curl --silent --header "Git-Protocol: version=$2" "$url/r.git/info/refs?service=git-$1-pack" | tr "\0" " "; } &&
  capabilities receive 0 | grep -a " atomic .*push-options" && capabilities upload 2 | grep -a "ls-refs=unborn" &&
  config set receive.advertiseAtomic false && config set receive.advertisePushOptions false && config set lsrefs.unborn ignore &&
  config set uploadpack.allowFilter false && config set transfer.advertiseSID true && capabilities receive 0 >out &&
  test_must_fail grep -a -e " atomic" -e push-options out && grep -a "session-id=" out &&
  capabilities upload 2 >out && test_must_fail grep -a -e unborn -e filter out && grep -a "session-id=" out &&
  git clone --quiet --filter=blob:none "$url/r.git" p 2>err && grep "filtering not recognized" err'

test_expect_success 'a terminal gets no control characters of a script' '
  printf "#!/bin/sh\n\t# \033[2J\n" | "$QUORATE" hook set update - --scope nowhere --server "unix:$data/admin.sock" &&
  python3 -c "import pty, sys; pty.spawn(sys.argv[1:])" "$QUORATE" hook show update --scope nowhere --server "$url" </dev/null >shown &&
  grep --fixed-strings "$(printf "\t# \\\\x1b[2J")" shown'

stop_server
test_done
