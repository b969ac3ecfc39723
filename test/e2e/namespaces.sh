# Sourced before lib.sh by tests that imitate several machines. Each has a network namespace on a bridge of the test's own.
# shellcheck shell=bash

PATH=$PATH:/usr/sbin:/sbin

# isolate NEEDS PROBE [option of unshare]...: runs the test again as process 1 of new namespaces, so that its mounts, devices and
# processes end with it. Skips the test if the shell command PROBE fails there.
isolate() {
  local isolated=(unshare "${@:3}" --net --mount --pid --mount-proc --kill-child)
  [[ -z ${OWN_NAMESPACES:-} ]] || return 0
  "${isolated[@]}" sh -c "ip link add switch type bridge && ip link add one type veth peer name two && $2" || {
    echo "this test needs ip, namespaces, bridges, veth devices, $1"
    exit 77
  }
  OWN_NAMESPACES=1 exec "${isolated[@]}" bash "$0"
}

# The test itself has the address 10.7.0.1.
make_bridge() {
  mount -t tmpfs none /run && ip link set lo up && ip link add switch type bridge &&
    ip address add 10.7.0.1/24 dev switch && ip link set switch up
}

# connect NAME ADDRESS: makes the network namespace /run/netns/NAME.
connect() {
  ip netns add "$1" && ip link add "$1" type veth peer name eth0 netns "$1" && ip link set "$1" master switch up &&
    ip -n "$1" address add "$2/24" dev eth0 && ip -n "$1" link set eth0 up && ip -n "$1" link set lo up
}
