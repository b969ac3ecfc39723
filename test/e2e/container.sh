#!/usr/bin/env bash
# Runs the commands and probes of packaging/container in namespaces that imitate pods, without a container engine.
# Each server is process 1, with its own address, a read-only root, a low limit of open files and a fresh volume.
# shellcheck source=test/e2e/namespaces.sh
source "$(dirname "$0")/namespaces.sh"
isolate 'and nested user namespaces' 'unshare --map-user=1 true' --map-root-user
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

image=$source_dir/packaging/container/Containerfile
manifest=$source_dir/packaging/container/statefulset.yaml

# instruction NAME: the arguments of an instruction in the last stage of the Containerfile, one on each line.
instruction() { sed --null-data 's/.*\nFROM //' "$image" | sed -n "s/^$1 //p" | sed 's/^\[//; s/\]$//' | tr --delete '",' | tr ' ' '\n'; }
# field NAME: the value of a field of the manifest.
field() { sed -n "s/^ *$1: //p" "$manifest"; }
# pod_arguments POD
pod_arguments() { sed -n '/^ *args:/,/^ *env:/s/^ *- //p' "$manifest" | sed "s/\$(POD_NAME)/$1/"; }

mapfile -t entrypoint < <(instruction ENTRYPOINT)
mapfile -t environment < <(echo PATH=/image:/usr/bin:/bin && echo LD_LIBRARY_PATH=/image && instruction ENV)
account=$(instruction USER)
service=$(field serviceName)
pods=(quorate-0 quorate-1 quorate-2)
declare -A address=([quorate-0]=10.7.0.10 [quorate-1]=10.7.0.11 [quorate-2]=10.7.0.12 [single]=10.7.0.20)
readonly open_files=256

# Connects all pods to a bridge. The headless service's name has the addresses of all three.
make_network() {
  local pod
  make_bridge || return
  for pod in "${!address[@]}"; do
    connect "$pod" "${address[$pod]}" || return
  done
  mkdir -p "$work/etc" && echo 'hosts: files' >"$work/etc/nsswitch.conf" && echo 'multi on' >"$work/etc/host.conf" &&
    echo '127.0.0.1 localhost' >"$work/etc/hosts" || return
  for pod in "${pods[@]}"; do
    printf '%s %s\n' "${address[$pod]}" "$pod.$service" "${address[$pod]}" "$service" >>"$work/etc/hosts"
  done
}

# The two secrets of the manual. Clients call every node "quorate".
make_secrets() {
  "$QUORATE" cluster certificates "$work/peer-ca" --node node && "$QUORATE" cluster certificates "$work/tls-ca" --node quorate &&
    mkdir "$work/peer" "$work/tls" && cp "$work"/peer-ca/{ca.crt,node.crt,node.key} "$work/peer" &&
    cp "$work/tls-ca/quorate.crt" "$work/tls/tls.crt" && cp "$work/tls-ca/quorate.key" "$work/tls/tls.key" &&
    chmod 440 "$work"/{peer,tls}/*
}

# become_pod POD COMMAND...: runs as process 1 of the pod's namespaces. Builds the root directory and executes the command.
become_pod() {
  local pod=$1 root=$work/root folder name path
  shift
  mount -t tmpfs none "$root" && mkdir "$root"/{dev,image,proc,usr} && cp -r "$work/etc" "$root" && touch "$root/image/quorate" || return
  for folder in /bin /lib /lib64; do
    [[ ! -e $folder ]] || ln --symbolic "usr$folder" "$root$folder"
  done
  mount --rbind /usr "$root/usr" && mount --rbind /dev "$root/dev" && mount -t proc proc "$root/proc" &&
    mount --bind "$QUORATE" "$root/image/quorate" && mount --bind "$work/etc/hosts" "$root/etc/hosts" || return
  # The pod has no build folder, where the program finds the compiler's libraries.
  ldd "$QUORATE" | awk '$1 ~ /^lib(stdc\+\+|gcc_s)\./ { print $3 }' | xargs cp --target-directory "$root/image" || return
  while read -r name path; do
    mkdir -p "$root$path"
    case $name in
      tls | peer) mount --bind --read-only "$work/$name" "$root$path" ;;
      *) mkdir -p "$work/$pod/$name/lost+found" && mount --bind "$work/$pod/$name" "$root$path" ;;
    esac || return
  done < <(sed -n 's/.*{name: \([a-z]*\), mountPath: \([^,}]*\).*/\1 \2/p' "$manifest")
  # A build with ThreadSanitizer needs its suppressions here, too.
  cp "$source_dir/tools/sanitize.tsan.txt" "$root/etc/tsan.txt" &&
    mount -o remount,bind,ro "$root" && ulimit -S -n "$open_files" &&
    exec unshare --map-user="${account%:*}" --map-group="${account#*:}" --root="$root" env -i TSAN_OPTIONS=suppressions=/etc/tsan.txt "$@"
}
export -f become_pod
export source_dir work manifest account open_files QUORATE

# start_container POD ARGUMENT...
start_container() {
  local pod=$1
  shift
  nsenter --net="/run/netns/$pod" unshare --mount --pid --kill-child \
    bash -c 'become_pod "$@"' bash "$pod" "${environment[@]}" "${entrypoint[@]}" "$@" >>"$work/$pod.log" 2>&1 &
  pid[$pod]=$!
}
start_pod() {
  local arguments
  mapfile -t arguments < <(pod_arguments "$1")
  start_container "$1" "${arguments[@]}"
}
# first_of POD: the id of the pod's process 1, as the test sees it.
first_of() { pgrep --parent "${pid[$1]}"; }
# server_of POD: process 1 forks, and its oldest child serves.
server_of() { pgrep --oldest --parent "$(first_of "$1")" --exact quorate; }
orphan_of() { pgrep --parent "$(first_of "$1")" --exact sleep; }
# in_pod POD COMMAND...: like `kubectl exec`.
in_pod() { nsenter --target "$(first_of "$1")" --mount --net --pid --root --wd env -i "${environment[@]}" "${@:2}"; }

# answers POD PROBE STATUS: sends the probe of the manifest from outside the pod. A kubelet does not verify certificates.
answers() {
  local target
  target=$(sed -n "/^ *$2Probe:/{n;s#.*scheme: \(.*\), port: \(.*\), path: \(.*\)}#\1://${address[$1]}:\2\3#p}" "$manifest" | tr --delete '"')
  [[ $(curl --silent --insecure --max-time 5 --output /dev/null --write-out '%{http_code}' "$target") == "$3" ]]
}
# all_answer PROBE STATUS
all_answer() {
  local pod
  for pod in "${pods[@]}"; do answers "$pod" "$@" || return; done
}
# git_through POD ARGUMENT...: Git as a client whose connections to the service reach this pod.
git_through() {
  GIT_SSL_CAINFO=$work/tls-ca/ca.crt git -c "http.curloptResolve=quorate:7080:${address[$1]}" "${@:2}"
}
# create_user POD: $remote is then the URL of a repository, with the user's token.
create_user() {
  local token
  token=$(in_pod "$1" quorate user create ann --admin | sed -n 's/^token: //p') && remote=https://ann:$token@quorate:7080/project.git
}
has_main() { same "$(git_through "$1" ls-remote "$remote" main | cut -f1)" "$(git -C w rev-parse main)"; }

mkdir "$work/root" && make_network && make_secrets >/dev/null || exit 1

test_expect_success 'the manifest fits the image and the times of a stop' '
  same "$(field runAsUser):$(field runAsGroup)" "$account" && grep "mountPath: $(instruction VOLUME)}" "$manifest" &&
  same "$(field podManagementPolicy) $(field publishNotReadyAddresses)" "Parallel true" &&
  (($(field terminationGracePeriodSeconds) > 5 + 30 && $(field minReadySeconds) > 15))'

test_expect_success 'the default command of the image serves as process 1 on a fresh volume' '
  mapfile -t default < <(instruction CMD) && start_container single "${default[@]}" && eventually answers single readiness 200 &&
  grep "^NSpid:.*[[:space:]]1$" "/proc/$(first_of single)/status" && create_user single &&
  git init --quiet w && test_commit w one && git_through single -C w push --quiet "$remote" main && has_main single'

test_expect_success 'the server raises its limit of open files' '
  (($(prlimit --pid "$(server_of single)" --nofile --output SOFT --noheadings) > open_files))'

# A process that has ended keeps its entry in /proc until its parent reaps it.
test_expect_success 'process 1 adopts an orphan and reaps it' '
  in_pod single sh -c "sleep 600 &" && eventually orphan_of single >orphan &&
  kill "$(<orphan)" && eventually test ! -e "/proc/$(<orphan)" && answers single liveness 200'

test_expect_success 'SIGTERM stops process 1 with exit code 0' '
  kill -TERM "$(first_of single)" && wait "${pid[single]}"'

test_expect_success 'new pods are alive and not ready' '
  for pod in "${pods[@]}"; do start_pod "$pod" || return 1; done &&
  eventually all_answer startup 200 && all_answer liveness 200 && all_answer readiness 503'

test_expect_success 'cluster init in one pod makes all three ready' '
  in_pod quorate-0 quorate cluster init && eventually all_answer readiness 200 && in_pod quorate-1 quorate cluster health --wait 60'

test_expect_success 'a push through one pod is visible through the others' '
  create_user quorate-0 && git_through quorate-1 -C w push --quiet "$remote" main && has_main quorate-0 && has_main quorate-2'

test_expect_success 'a pod reports its stop to the readiness probe while it still serves' '
  in_pod quorate-0 quorate cluster health --wait 60 && answers quorate-2 readiness 200 && kill -TERM "$(first_of quorate-2)" &&
  eventually answers quorate-2 readiness 503 && has_main quorate-2 && wait "${pid[quorate-2]}"'

test_expect_success 'pushes go on without it, and it catches up at another address' '
  test_commit w two && git_through quorate-0 -C w push --quiet "$remote" main &&
  ip -n quorate-2 address flush dev eth0 && ip -n quorate-2 address add 10.7.0.13/24 dev eth0 &&
  hosts=$(sed "s/^${address[quorate-2]} /10.7.0.13 /" "$work/etc/hosts") && address[quorate-2]=10.7.0.13 &&
  echo "$hosts" >"$work/etc/hosts" && start_pod quorate-2 &&
  in_pod quorate-0 quorate cluster health --wait 60 && eventually answers quorate-2 readiness 200 && has_main quorate-2'

test_expect_success 'after all pods were killed, the cluster comes back without another init' '
  for pod in "${pods[@]}"; do kill -KILL "$(first_of "$pod")" && { wait "${pid[$pod]}" || true; } || return 1; done &&
  for pod in "${pods[@]}"; do start_pod "$pod" || return 1; done &&
  eventually all_answer readiness 200 && in_pod quorate-0 quorate cluster health --wait 60 && has_main quorate-1'

test_done
