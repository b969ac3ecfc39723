#!/usr/bin/env bash
# The Debian packages in a root directory of their own, and `cmake --install` from a clone that is then deleted.
# usage: package.sh      builds the last commit; $PACKAGES may name a folder with other packages
export RUSTUP_HOME=${RUSTUP_HOME:-$HOME/.rustup} CARGO_HOME=${CARGO_HOME:-$HOME/.cargo}  # Tests have a home of their own.
CCACHE_DIR=$(ccache --get-config cache_dir) && export CCACHE_DIR
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_all_tasks

# One build serves both. It shares ccache with other builds, which needs their locale: ccache hashes LC_ALL.
clone=$source_dir/build/package-clone
rm -rf "$clone" && git clone --quiet "file://$source_dir" "$clone" && env --unset LC_ALL "$clone/tools/package" &&
  "$clone/tools/install" package-check || exit 1
PACKAGES=${PACKAGES:-$clone/build/packages}
root=$work/root
former_version=0.1.0+999912312359.ffffffffffff  # Later than any build of 0.1.
package=$(ls "$PACKAGES"/quorate_*.deb)
mkdir -p "$root/var/lib/dpkg" && touch "$root/var/lib/dpkg/status" "$root/var/lib/dpkg/available"

# The scripts of the package run, and leave this machine's services and accounts alone.
in_root() {
  dpkg --root="$root" --force-script-chrootless --force-depends --force-not-root --force-confold --log=/dev/null "$@"
}
# as_version VERSION FILE: the same package with another version.
as_version() {
  dpkg-deb --raw-extract "$package" "$work/raw" && sed -i "s/^Version: .*/Version: $1/" "$work/raw/DEBIAN/control" &&
    dpkg-deb --root-owner-group --build "$work/raw" "$2" >/dev/null && rm -r "$work/raw"
}
serve_installed() {
  QUORATE=$root/usr/bin/quorate
  sed "s#/run/quorate#$root/run/quorate#" "$root/etc/quorate/quorate.toml" >"$work/quorate.toml"
  start_server --config "$work/quorate.toml" --socket "$root/run/quorate/admin.sock"
}
# dead_links FOLDER: prints each relative link in the pages below the folder whose file does not exist. Code has no links.
dead_links() {
  local page target
  for page in "$1"/*.md "$1"/*/*.md; do
    while read -r target; do
      [[ $target == *://* || -e ${page%/*}/$target ]] || echo "${page##*/}: $target"
    done < <(sed '/^```/,/^```/d; s/`[^`]*`//g' "$page" | grep --only-matching --perl-regexp '\]\(\K[^)#]+')
  done
}
# has_licenses PREFIX: checks one text of each origin, and that the build has found all others.
has_licenses() (
  cd "$1/share/licenses/quorate" && test_must_fail cat MISSING.txt &&
    grep --quiet Facebook librocksdb-dev.txt && grep --quiet "Boost Software License" libboost1*.txt &&
    grep --quiet Sagalaev libjs-highlight.js.txt && grep --quiet "Apache License" crate-raft-[0-9]*.txt &&
    grep --quiet "Rust Project" rust-std.* && grep --quiet GitLab quorate.txt && grep --quiet Collet rocksdb-parts.txt &&
    grep --quiet "GCC RUNTIME LIBRARY EXCEPTION" gcc-runtime.txt
)
# needs_no_compiler PREFIX PROGRAM: the program finds the compiler's libraries below the prefix, and all others in Debian's folders.
# The cache of the dynamic linker is ignored, because it may know the compiler's folder.
needs_no_compiler() {
  local program=$1/bin/$2 linker libraries
  same "$(readelf --dynamic "$program" | sed -n 's/.*PATH).*\[\(.*\)\]$/\1/p')" '$ORIGIN/../lib/quorate' &&
    linker=$(readelf --program-headers "$program" | sed -n 's/.*interpreter: \(.*\)\]$/\1/p') &&
    libraries=$(env --unset LD_LIBRARY_PATH "$linker" --inhibit-cache --list "$program" 2>&1) && echo "$libraries" &&
    [[ $libraries != *"not found"* && $libraries == */lib/quorate/libstdc++.so.6* && $libraries == */lib/quorate/libgcc_s.so.1* ]] &&
    test_must_fail grep --quiet "\.debug_info" <(readelf --sections "$1"/lib/quorate/*)
}

test_expect_success 'lintian finds no error' '
  lintian --fail-on error "$package" "$PACKAGES"/quorate-ssh_*.deb'

test_expect_success 'an installation has what a Debian package has, and serves' '
  as_version "$former_version" "$work/old.deb" && in_root --install "$work/old.deb" && mkdir -p "$root/run/quorate" &&
  data=$root/var/lib/quorate && serve_installed && git init --quiet w && test_commit w one &&
  git -C w push --quiet "$url/a.git" main && "$QUORATE" user list --server "unix:$root/run/quorate/admin.sock" &&
  zcat "$root/usr/share/man/man1/quorate.1.gz" | groff -man -Tutf8 >/dev/null &&
  bash -n "$root/usr/share/bash-completion/completions/quorate" &&
  test_must_fail grep --quiet "\.debug_info" <(readelf --sections "$QUORATE")'

test_expect_success 'the programs start on a Debian that lacks the compiler' '
  dpkg --extract "$package" "$work/both" && dpkg --extract "$PACKAGES"/quorate-ssh_*.deb "$work/both" &&
  needs_no_compiler "$work/both/usr" quorate && needs_no_compiler "$work/both/usr" quorate-ssh'

test_expect_success 'every link in the installed pages leads to an installed file' '
  pages=$work/unpacked/usr/share/doc/quorate && dpkg --extract "$package" "$work/unpacked" &&
  test -s "$pages/start/install.md" && prints_nothing dead_links "$pages"'

test_expect_success 'the program, the package and the changelog name one release, which sorts after 0.1' '
  version=$(dpkg-deb --field "$package" Version) && dpkg --compare-versions "$version" gt "$former_version" &&
  same "$("$QUORATE" --version | cut -d + -f 1)" "quorate ${version%+*}" && grep --line-regexp "## ${version%+*}" "$pages/CHANGELOG.md"'

test_expect_success 'the package has the licences of what it contains, and depends on its shared libraries' '
  has_licenses "$root/usr" && dpkg-deb --field "$package" Depends | grep libarchive | grep libcmark-gfm-extensions | grep libcjose | grep libgumbo | grep libuchardet'

test_expect_success 'the unit lets the server write to the backup folder of the manual' '
  folder=$(sed -n "s/^ *target = \"\(\/[^\"]*\)\".*/\1/p" "$pages/operating/backup.md" | head -n 1) &&
  grep --line-regexp "ReadWritePaths=-$folder" "$root/usr/lib/systemd/system/quorate.service"'

test_expect_success 'the unit suits trial restores' '
  unit=$root/usr/lib/systemd/system/quorate.service && grep --line-regexp OOMPolicy=continue "$unit" &&
  same "$(grep ^SystemCallFilter= "$unit" | tail -n 1)" SystemCallFilter=setpriority &&
  test_must_fail grep "^ *scratch = .*/tmp/" "$pages/operating/backup.md"'

test_expect_success 'the page on the first cluster works with these packages, where namespaces are available' '
  PACKAGES=$PACKAGES bash "$source_dir/test/e2e/first_cluster.sh" || (($? == 77))'

test_expect_success 'an upgrade keeps the data and a changed configuration' '
  stop_server && echo "# changed" >>"$root/etc/quorate/quorate.toml" && in_root --install "$package" &&
  grep "# changed" "$root/etc/quorate/quorate.toml" && serve_installed &&
  same "$(git ls-remote "$url/a.git" main | cut -f1)" "$(git -C w rev-parse main)" && stop_server'

test_expect_success 'quorate-ssh leaves sshd alone after a removal, and works again after the next installation' '
  settings=$root/etc/ssh/sshd_config.d/quorate.conf && in_root --install "$PACKAGES"/quorate-ssh_*.deb && echo "# changed" >>"$settings" &&
  in_root --remove quorate-ssh && test ! -e "$settings" && in_root --install "$PACKAGES"/quorate-ssh_*.deb && grep "# changed" "$settings" &&
  test_must_fail grep --quiet "\.debug_info" <(readelf --sections "$root/usr/bin/quorate-ssh") &&
  in_root --purge quorate-ssh && prints_nothing find "$root" -path "$root/etc/*" -name "quorate.conf*"'

test_expect_success 'quorate-ssh does not take over the account of another Git server' '
  echo "git:x:999:999::/home/git:/bin/sh" >"$root/etc/passwd" && mkdir -p "$root/home/git/.ssh" && echo key >"$root/home/git/.ssh/authorized_keys" &&
  test_must_fail in_root --install "$PACKAGES"/quorate-ssh_*.deb 2>err && grep "account git is in use" err && test ! -e "$settings"'

test_expect_success 'a removal, also with the configuration, keeps the data' '
  in_root --purge quorate | grep "still in /var/lib/quorate" && test ! -e "$root/usr/bin/quorate" &&
  test ! -e "$root/etc/quorate/quorate.toml" && test -e "$root/var/lib/quorate/VERSION"'

test_expect_success 'cmake --install stays below its prefix, and keeps a changed configuration' '
  DESTDIR=$work/stage cmake --install "$clone/build/release" --prefix "$work/local" && mv "$work/stage$work/local" "$work/local" &&
  prints_nothing find "$work/stage" -type f && has_licenses "$work/local" && needs_no_compiler "$work/local" quorate &&
  grep "^ExecStart=$work/local/bin/quorate .* $work/local/etc/quorate/quorate.toml" "$work/local/lib/systemd/system/quorate.service" &&
  echo "# changed" >>"$work/local/etc/quorate/quorate.toml" && cmake --install "$clone/build/release" --prefix "$work/local" &&
  grep "# changed" "$work/local/etc/quorate/quorate.toml"'

test_expect_success 'that server needs neither clone nor build' '
  rm -rf "$clone" && QUORATE=$work/local/bin/quorate && data=$work/local-data && start_server &&
  git -C w push --quiet "$url/a.git" main && git ls-remote "$url/a.git" | grep main'

test_done
