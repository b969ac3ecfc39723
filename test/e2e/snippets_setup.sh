#!/usr/bin/env bash
# Pastes the manual's blocks that install or deploy Quorate. Programs that would change the machine are stand-ins, which record
# their calls. The recorded commands of quorate then run against real nodes. package.sh and image.sh test the real installations.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/paste_lib.sh
source "$(dirname "$0")/paste_lib.sh"

version=$(sed -n 's/^project(quorate VERSION \([0-9.]*\).*/\1/p' "$source_dir/CMakeLists.txt")
export CALLS=$work/calls

# The call with the number $FAILING fails. Like the real program, `podman load` refuses an empty input.
cat >"$work/stand-in" <<'END'
#!/bin/bash
echo "${0##*/} $*" >>"$CALLS" && mapfile calls <"$CALLS" && ((${#calls[@]} != FAILING)) || exit 1
[[ ${0##*/} != run ]] || echo "SKIP_PACKAGES=$SKIP_PACKAGES $CMAKE_OPTIONS" >environment
[[ $* != load ]] || read -r
END
chmod +x "$work/stand-in" && mkdir -p "$work/bin" "$work/trash/"{tools,build/packages} && cd "$work/trash" &&
  ln --symbolic "$source_dir/packaging" . && ln --symbolic "$(command -v git)" "$(command -v gzip)" "$(command -v sha256sum)" "$(command -v zcat)" "$work/bin" || exit 1
for program in "$work"/bin/{cmake,gitlab-backup,kubectl,podman,podman-compose,quorate,rustup,sudo} tools/{install,package,run,toolchain}; do
  ln --symbolic "$work/stand-in" "$program" || exit 1
done

# record FAILING: runs the prepared block. Its PATH has nothing else, so a new line of a page cannot reach this machine's programs.
record() { : >"$CALLS" && FAILING=$1 PATH=$work/bin "$BASH" "$work/pasted"; }
# follow PAGE TEXT: the block stops at whichever call fails, and succeeds if none does. $CALLS then has all calls.
follow() {
  local steps step
  prepare "$@" && record 0 && steps=$(wc --lines <"$CALLS") || return
  for ((step = 1; step <= steps; step++)); do
    test_must_fail record "$step" && same "$(wc --lines <"$CALLS")" "$step" || return
  done
  record 0 && cat "$CALLS"
}
called() { grep --line-regexp -- "$1" "$CALLS" || { echo "not called: $1" && return 1; }; }
# files_exist PREFIX: the calls name files after the prefix, and each of them exists.
files_exist() { grep --only-matching --perl-regexp -- "$1\K\S+" "$CALLS" | xargs --no-run-if-empty ls; }
# replay COMMAND [SED_SCRIPT]: runs the one recorded command of quorate that begins with these words.
replay() {
  local words
  read -r -a words < <(grep --only-matching "quorate $1\( .*\)\?$" "$CALLS" | sed "${2:-}") && "$QUORATE" "${words[@]:1}"
}

# launch_three NAME CERTIFICATE: three empty nodes wait at $peers. CERTIFICATE lacks its suffix. Commands then go to the first node.
launch_three() {
  local node each=("127.0.0.1:$(free_port)" "127.0.0.1:$(free_port)" "127.0.0.1:$(free_port)")
  peers=$(IFS=, && echo "${each[*]}")
  for node in 0 1 2; do
    "$QUORATE" serve --data "$work/$1$node" --http 127.0.0.1:0 --peer "${each[node]}" --join "$peers" \
      --peer-ca "${2%/*}/ca.crt" --peer-cert "$2.crt" --peer-key "$2.key" &>"$work/$1$node.log" &
    pid[$1$node]=$!
    disown
  done
  export QUORATE_SERVER=unix:$work/${1}0/admin.sock
}
stop_nodes() { kill_own "${pid[@]}" && pid=(); }
is_alive() { curl --silent --fail --unix-socket "$work/$1/admin.sock" http://localhost/livez; }
# creates_admin: the recorded command prints a token on a new server.
creates_admin() { rm -rf "$data" && start_server && QUORATE_SERVER=unix:$data/admin.sock replay "user create" | grep "^token: " && kill_server; }

test_expect_success 'the toolchain is installed in the folder that goes into the PATH' '
  follow install tools/toolchain && called "toolchain $HOME/quorate-toolchain" && grep "PATH=~/quorate-toolchain/bin:" "$work/pasted"'

test_expect_success 'the package of a clone is installed, without its symbols and SSH' '
  touch build/packages/quorate{,-ssh,-dbgsym}_1_amd64.deb && follow install tools/package &&
  called "sudo apt install ./build/packages/quorate_1_amd64.deb" && creates_admin'

test_expect_success 'a package of a release is installed only if its checksum is right' '
  for file in quorate{,-ssh}_$version.debian{12,13}_amd64.deb; do echo "$file" >"$file" || return; done &&
  sha256sum ./*.deb >SHA256SUMS && rm quorate-ssh_* && follow install SHA256SUMS && called "sudo apt install ./quorate_$version.debian13_amd64.deb" &&
  echo changed >"quorate_$version.debian13_amd64.deb" && test_must_fail record 0 && test ! -s "$CALLS"'

test_expect_success 'the folder for backups is the one that the unit allows' '
  folder=$(sed -n "s/^ReadWritePaths=-//p" packaging/quorate.service*) && follow install "install --directory" &&
  called "sudo install --directory --owner quorate .* $folder" && called "sudo systemctl restart quorate"'

test_expect_success 'a build without a package names presets and options that exist' '
  follow install "cmake --install" && called "sudo cmake --install build/release .*" &&
  preset=$(sed -n "s/^cmake --preset //p" "$CALLS") && called "cmake --build --preset $preset .*" &&
  grep "\"configurePreset\": \"$preset\"" "$source_dir/CMakePresets.json" && follow install SKIP_PACKAGES && grep "^SKIP_PACKAGES=1 -D" environment &&
  for option in $(grep --only-matching "QUORATE_[A-Z_]*" environment); do
    grep --recursive --quiet --word-regexp --include CMakeLists.txt --include "*.cmake" "$option" "$source_dir"/{CMakeLists.txt,cmake,src} || return
  done'

test_expect_success 'HAProxy restarts only with the copied file' '
  follow load_balancers "install haproxy" && called "sudo cp haproxy.cfg /etc/haproxy/" && test -f packaging/haproxy.cfg &&
  same "$(tail --lines 1 "$CALLS")" "sudo systemctl restart haproxy"'

test_expect_success 'the keys for a load balancer let a node take its probes' '
  prepare load_balancers proxy_protocol_from "s/10.7.0.10/127.0.0.1/" && rm -rf "$data" && start_server --config "$work/pasted" &&
  curl --silent --fail --haproxy-protocol "$url/readyz" && kill_server'

test_expect_success 'a node serves GitLab with the section of the manual' '
  (umask 077 && echo token-of-this-test >gitaly-token && echo secret-of-this-test >gitlab-shell-secret) &&
  prepare gitlab "[gitlab]" "s/^ *//; s#0.0.0.0:8075#127.0.0.1:$(free_port)#; s#/etc/quorate#$PWD#; s#https://gitlab.example.org#http://127.0.0.1:$(free_port)#" &&
  start_server --config "$work/pasted" && eventually grep "serving GitLab" "$work/server.log" && kill_server'

test_expect_success 'each example of a backup of GitLab is one call' '
  prepare gitlab "gitlab-backup restore" && record 0 && diff "$work/pasted" "$CALLS"'

test_expect_success 'one container runs the image that was built' '
  follow containers "podman build" && files_exist "--file " && called "podman build .* --tag localhost/quorate \." &&
  called "podman run .*--name quorate .* localhost/quorate" && called "podman exec quorate .*" && creates_admin'

test_expect_success 'the image of this release is tagged only after it was loaded' '
  echo image | gzip >"quorate-image_${version}_amd64.tar.gz" && follow containers "podman load" &&
  called "podman tag localhost/quorate:$version localhost/quorate" && rm quorate-image_* && test_must_fail record 0 && same "$(<"$CALLS")" "podman load"'

# The `podman-compose exec` of Debian 12 succeeds even if its command fails.
test_expect_success 'the steps for Compose found a cluster, even before its nodes listen' '
  follow containers "podman-compose up" && test_must_fail called "podman-compose exec .*" &&
  same "$(git config --global --get-regexp "^http\.https://localhost:.*sslcainfo" | grep --count "$HOME/quorate-ca.crt")" 3 &&
  replay "cluster certificates" "s#/var/lib/quorate#certificates#" && launch_three compose certificates/localhost &&
  replay "cluster bootstrap" "s#node1:[^ ]*#$peers#; s#/certificates#certificates#g" && replay "cluster health" &&
  replay "user create" | grep "^token: " && stop_nodes'

test_expect_success 'the steps for Kubernetes make the secrets of the manifest, and found a cluster' '
  follow containers "kubectl apply" && replay "cluster certificates" && files_exist "--from-file=" && files_exist "--filename " &&
  for secret in $(grep --only-matching --perl-regexp "secretName: \K[a-z-]+" packaging/container/statefulset.yaml); do
    called "kubectl create secret [a-z]* $secret .*" || return
  done &&
  launch_three pod peer/node && for node in 0 1 2; do eventually is_alive pod$node || return; done &&
  follow containers "quorate-0 -- quorate cluster init" && replay "cluster init" && replay "cluster health" && replay "user create" | grep "^token: "'

test_expect_success 'a node answers the probe of the manual' '
  follow containers "readyz?replicas" &&
  eventually curl --silent --fail --unix-socket "$work/pod1/admin.sock" "http://localhost$(grep --only-matching "/readyz.*" "$CALLS")"'

test_expect_success 'the Job succeeds on a cluster that exists' '
  follow containers "bootstrap --join quorate-peers" && (cd peer && replay "cluster bootstrap" "s#quorate-peers:7081#$peers#") && stop_nodes'

test_done
