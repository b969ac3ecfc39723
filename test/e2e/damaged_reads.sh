#!/usr/bin/env bash
# Each kind of reader reports the damage that it meets. Scrubbing is off, so nothing else finds it.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"

printf '[webhooks]\nallow = "127.0.0.1"\n[scrub]\ninterval_ms = 0\n' >"$work/config"
start_member a --config "$work/config" || exit 1

partition_of() { q repo info "$1" | awk '$1 == "partition" { print $2 }'; }
# file_of NODE NAME SUFFIX: the largest such file of the replica.
file_of() { find "$work/data-$1/partitions/$(partition_of "$2")" -path '*/objects/*' -name "pack-*$3" -printf '%s %p\n' | sort -n | tail -1 | cut -d' ' -f2 | grep .; }
# rot NODE NAME: in the large file.
rot() { local pack && pack=$(file_of "$1" "$2" .pack) && chmod u+w "$pack" && damage "$pack"; }
# rotten NAME: a new repository with a damaged pack.
rotten() { git -C w push --quiet "$url/$1.git" main && eventually file_of a "$1" .pack && rot a "$1"; }
damaged() { q cluster status --json | lfs_member nodes.0.damaged_partitions; }
is_reported() { damaged | grep --word-regexp "$(partition_of "$1")"; }
get() { curl --silent --show-error --fail --output got "$url/api/v1/repositories/$1"; }
clones() { rm -rf copy && git "${@:2}" clone --quiet "$1" copy; }

test_expect_success 'bad requests make no replica a suspect' '
  git init --quiet w && head -c 300000 /dev/urandom >w/large && git -C w add large && test_commit w small &&
  git -C w push --quiet "$url/good.git" main && absent=$(printf "1%.0s" {1..40}) &&
  test_must_fail git -C w fetch "$url/good.git" "$absent" && test_must_fail get "good.git/tree?rev=$absent" &&
  line="packed object $(git -C w rev-parse main:large) (stored in x) is corrupt" &&
  printf "%04x%s0000" $((${#line} + 9)) "want $line" |
    curl --silent --header "Content-Type: application/x-git-upload-pack-request" --data-binary @- "$url/good.git/git-upload-pack" | grep ERR &&
  clones "$url/good.git" && clones "$url/good.git" -c protocol.version=0 &&
  q cluster health && test_must_fail grep "may be damaged" "$work/a.log"'

test_expect_success 'a clone; the only replica serves what it can, and health fails' '
  rotten cloned && test_must_fail clones "$url/cloned.git" && is_reported cloned && grep "replica may be damaged" "$work/a.log" &&
  test_must_fail q cluster health && get "cloned.git/commits" && test_commit w more && git -C w push --quiet "$url/cloned.git" main'

test_expect_success 'a fetch that git upload-pack answers, with either protocol' '
  for version in 0 2; do
    rotten "since$version" && test_must_fail git -c protocol.version=$version clone --shallow-since 2001-01-01 "$url/since$version.git" since &&
    is_reported "since$version" || return 1
  done'

test_expect_success 'a file and a download' '
  rotten file && test_must_fail get "file.git/file?path=large" && is_reported file &&
  rotten download && test_must_fail get "download.git/archive" && is_reported download'

# retype PACK ID: the header of an entry is outside zlib's checksum.
retype() {
  local offset
  offset=$(git show-index <"${1%.pack}.idx" | awk -v id="$2" '$2 == id { print $1 }') && chmod u+w "$1" &&
    python3 -c 'import os, sys
file, at = os.open(sys.argv[1], os.O_RDWR), int(sys.argv[2])
os.pwrite(file, bytes([os.pread(file, 1, at)[0] ^ 0x10]), at)' "$1" "$offset"
}

test_expect_success 'a file whose entry has a wrong type' '
  git -C w push --quiet "$url/typed.git" main && eventually file_of a typed .pack && retype "$(file_of a typed .pack)" "$(git -C w rev-parse main:large)" &&
  test_must_fail get "typed.git/file?path=large" && is_reported typed'

test_expect_success 'such an entry that git upload-pack copies' '
  git -C w push --quiet "$url/copied.git" main && eventually file_of a copied .pack && retype "$(file_of a copied .pack)" "$(git -C w rev-parse main:large)" &&
  test_must_fail git clone --shallow-since 2001-01-01 "$url/copied.git" since && is_reported copied'

test_expect_success 'git archive --remote' '
  rotten remote && curl --silent --output got --header "Content-Type: application/x-git-upload-archive-request" \
    --data "0011argument main0000" "$url/remote/git-upload-archive" && is_reported remote'

test_expect_success 'a script that fails, but no plain refusal' '
  rotten scripted && printf "#!/bin/sh\ngit cat-file blob main:large >/dev/null\nexit 1\n" >script &&
  for name in good scripted; do
    "$QUORATE" hook set pre-receive script --scope $name --server "unix:$work/data-a/admin.sock" &&
    test_must_fail git -C w push "$url/$name.git" main:other || return 1
  done && is_reported scripted && test_must_fail is_reported good'

test_expect_success 'a push mirror' '
  rotten mirrored && git init --quiet --bare old/target.git && q mirror add mirrored out --to "$old/target.git" --every 1d &&
  test_must_fail q mirror sync mirrored out && is_reported mirrored'

test_expect_success 'a pack that is cut or lost while the repository is open' '
  git -C w push --quiet "$url/cut.git" main && eventually file_of a cut .pack && clones "$url/cut.git" &&
  pack=$(file_of a cut .pack) && chmod u+w "$pack" && truncate --size 1000 "$pack" &&
  test_must_fail get "cut.git/file?path=large" && is_reported cut &&
  git -C w push --quiet "$url/lost.git" main && eventually file_of a lost .pack && rm "$(file_of a lost .pack)" &&
  test_must_fail clones "$url/lost.git" && is_reported lost'

test_expect_success 'an LFS file that no other replica has' '
  head -c 300000 /dev/urandom >art && git -C w push --quiet "$url/art.git" main && same "$(lfs_put "$url/art.git" art)" 200 &&
  stored=$(find "$work/data-a/partitions/$(partition_of art)/lfs" -name "$(lfs_id art)") && chmod u+w "$stored" && damage "$stored" &&
  { lfs_get "$url/art.git" art || true; } && is_reported art'

# misdirect INDEX ID OTHER: the index gets the offset of OTHER for ID. zlib's checksum holds there.
misdirect() {
  chmod u+w "$1" && python3 -c 'import os, sys
file = os.open(sys.argv[1], os.O_RDWR)
index = os.read(file, 1 << 20)
count = int.from_bytes(index[1028:1032], "big")
one, other = (1032 + 24 * count + (index.index(bytes.fromhex(name)) - 1032) // 5 for name in sys.argv[2:])
os.pwrite(file, index[other : other + 4], one)' "$@"
}

test_expect_success 'a replica with known damage serves only what it can verify, and so do its forks' '
  git init --quiet twins && for name in one two; do head -c 300000 /dev/urandom >twins/$name || return 1; done && git -C twins add . && test_commit twins small &&
  git -C twins push --quiet "$url/twins.git" main && eventually file_of a twins .idx && q repo fork twins twins2 &&
  index=$(file_of a twins .idx) && cp "$index" intact.idx && misdirect "$index" $(git -C twins rev-parse main:one main:two) &&
  test_must_fail q repo fsck twins && for name in twins twins2; do
    test_must_fail get "$name.git/file?path=one" && test_must_fail get "$name.git/archive" &&
    get "$name.git/file?path=small" && cmp got twins/small || return 1
  done && test_must_fail clones "$url/twins.git"'

test_expect_success 'a partial clone rescues the intact files, and a file that is put back ends the refusals' '
  git clone --quiet --filter=blob:none --no-checkout "$url/twins.git" rescued && git -C rescued cat-file blob main:small | cmp - twins/small &&
  cat intact.idx >"$index" && q repo fsck twins && get "twins.git/archive" && get "twins.git/file?path=one" && cmp got twins/one'

test_expect_success 'a part of a large file with known damage' '
  git init --quiet huge && head -c 9000000 /dev/urandom >huge/file && git -C huge add . && test_commit huge small &&
  git -C huge push --quiet "$url/huge.git" main && eventually file_of a huge .pack && get "huge.git/file?path=file" && cmp got huge/file &&
  rot a huge && test_must_fail get "huge.git/file?path=file" && is_reported huge && test_must_fail get "huge.git/file?path=file&bytes=4000000"'

test_expect_success 'no part of a damaged LFS file is sent, nor by a fork' '
  head -c 3000000 /dev/urandom >film && git -C w push --quiet "$url/film.git" main && same "$(lfs_put "$url/film.git" film)" 200 &&
  printf "version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize 3000000\n" "$(lfs_id film)" >pointer &&
  git init --quiet pointing && mv pointer pointing/film &&
  git -C pointing add film && test_commit pointing small && git -C pointing push --quiet "$url/film.git" main:pointing && q repo fork film film2 &&
  damage "$(find "$work/data-a/partitions/$(partition_of film)/lfs" -name "$(lfs_id film)")" && same "$(lfs_get "$url/film.git" film)" 503 &&
  for name in film2 film; do same "$(lfs_get "$url/$name.git" film --range 0-1999999)" 503 || return 1; done &&
  same "$(lfs_put "$url/film.git" film)" 200 && same "$(lfs_get "$url/film2.git" film)" 200 && cmp got film'

test_expect_success 'in a cluster the next request goes to an intact replica, and the damaged one is replaced' '
  test_must_fail is_reported good && founder= && for node in x y z; do start_member $node --config "$work/config" || return 1; done &&
  eventually has_voters 3 && git -C w push --quiet "$url/tool.git" main && eventually file_of z tool .pack && rot z tool &&
  test_must_fail clones "$url/tool.git" && clones "$url/tool.git" &&
  eventually grep "partition copied" "$work/z.log" && q cluster health --wait 60s'

test_expect_success 'replicas that are all damaged serve what they can' '
  git -C w push --quiet "$url/all.git" main && for node in x y z; do eventually file_of $node all .pack && rot $node all || return 1; done &&
  for node in x y z; do test_must_fail clones "${url_of[$node]}/all.git" || return 1; done &&
  eventually get all.git/commits && test_must_fail q cluster health'

test_done
