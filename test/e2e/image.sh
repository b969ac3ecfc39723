#!/usr/bin/env bash
# Starts an image with podman as docs/operating/containers.md does: one node, and then the three of compose.yaml.
# usage: image.sh IMAGE      tools/dist runs it for each image that it builds
image=${1:?usage: image.sh IMAGE}
own_home=(HOME="$HOME" XDG_CONFIG_HOME="${XDG_CONFIG_HOME:-$HOME/.config}" TMPDIR="${TMPDIR:-/var/tmp}")  # The images are there.
# shellcheck disable=SC2034
any_python=1  # This test needs no Python package, and runs in a clone without a build.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

name=quoratetest$$
PORT1=$(free_port) PORT2=$(free_port) PORT3=$(free_port)
export PORT1 PORT2 PORT3 QUORATE_IMAGE=$image QUORATE_CERTIFICATES=$name-certificates GIT_SSL_CAINFO=$work/tls/ca.crt

podman() { env "${own_home[@]}" podman "$@"; }
compose() { env "${own_home[@]}" podman-compose --project-name "$name" --file "$source_dir/packaging/container/compose.yaml" "$@"; }
# on NODE ARGUMENT...: unlike `podman-compose exec` of Debian 12, this has the exit status of the command.
on() { podman exec "${name}_node$1_1" quorate "${@:2}"; }
with_certificates() { podman run --rm --volume "$QUORATE_CERTIFICATES:/var/lib/quorate" "$@"; }
start_single() {
  podman run --detach --name "$name" --stop-timeout 60 --publish "127.0.0.1:$PORT1:7080" \
    --volume "$name:/var/lib/quorate" --volume "$work/tls:/etc/quorate/tls:ro" "$image"
}
# create_user CONTAINER
create_user() { token=$(podman exec "$1" quorate user create ann --admin | sed -n 's/^token: //p'); }
remote() { echo "https://ann:$token@localhost:$1/project.git"; }
# has_main PORT
has_main() { rm -rf copy && git clone --quiet "$(remote "$1")" copy && same "$(git -C copy rev-parse main)" "$(git -C w rev-parse main)"; }

remove_all() {
  local container
  for container in "$name" "${name}_node"{1,2,3}_1; do
    podman logs "$container" &>"$work/$container.log"
    podman rm --force --time 0 "$container"
  done
  podman pod rm --ignore "pod_$name"
  podman volume rm --force "$name" "$QUORATE_CERTIFICATES" "${name}_data"{1,2,3}
  podman network rm "${name}_default"
}
trap 'remove_all &>/dev/null; cleanup' EXIT

test_expect_success 'the image creates certificates in a volume' '
  with_certificates "$image" cluster certificates /var/lib/quorate --node localhost && mkdir "$work/tls" &&
  with_certificates --entrypoint cat "$image" /var/lib/quorate/ca.crt >"$work/tls/ca.crt" &&
  with_certificates --entrypoint cat "$image" /var/lib/quorate/localhost.https.pem >"$work/tls/tls.crt" &&
  with_certificates --entrypoint cat "$image" /var/lib/quorate/localhost.key >"$work/tls/tls.key" && chmod -R a+rX "$work/tls"'

test_expect_success 'it has the programs and the account that the Helm chart needs, and no host key' '
  podman run --rm --entrypoint sh "$image" -c "curl --version && test -x /usr/sbin/sshd && test -x /usr/bin/quorate-ssh &&
    ldd /usr/bin/quorate-ssh | grep /lib/quorate/libstdc++ &&
    test -r /etc/ssh/sshd_config.d/quorate.conf" &&
  same "$(podman run --rm --entrypoint id "$image" --user git)" 708 &&
  prints_nothing podman run --rm --entrypoint find "$image" /etc/ssh -name "ssh_host_*"'

test_expect_success 'one node takes a push, and repacks it with the Git of the image' '
  start_single && eventually podman exec "$name" quorate repo list && create_user "$name" && git init --quiet w && test_commit w one &&
  git -C w push --quiet "$(remote "$PORT1")" main && podman exec "$name" quorate repo gc project && has_main "$PORT1"'

test_expect_success 'it stops with exit code 0, and a new container has the data' '
  podman stop "$name" && same "$(podman inspect --type container --format "{{.State.ExitCode}}" "$name")" 0 && podman rm "$name" &&
  start_single && eventually has_main "$PORT1" && podman stop "$name"'

test_expect_success 'the Compose file starts three nodes that become one cluster' '
  compose up --detach && eventually on 1 cluster init && on 1 cluster health --wait 120 && create_user "${name}_node1_1" &&
  git -C w push --quiet "$(remote "$PORT2")" main && has_main "$PORT1" && has_main "$PORT3"'

test_expect_success 'pushes go on after a node was killed' '
  on 1 cluster health --wait 120 && podman stop --time 0 "${name}_node2_1" && test_commit w two &&
  git -C w push --quiet "$(remote "$PORT3")" main && has_main "$PORT1"'

test_expect_success 'new containers find each other without another init' '
  compose down && compose up --detach && eventually has_main "$PORT2" && on 1 cluster health --wait 120'

test_done
