#!/usr/bin/env bash
# Runs docs/start/first_cluster.md as it is printed, on four machines that are made of namespaces.
# ssh, scp, sshd, apt and systemctl are stand-ins. HAProxy, dpkg, the package's scripts, accounts and file permissions are real.
# usage: first_cluster.sh      packs $QUORATE with the files of packaging/; $PACKAGES may name a folder with real packages
# shellcheck source=test/e2e/namespaces.sh
source "$(dirname "$0")/namespaces.sh"
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "$0")/unpacked.sh"
# The namespaces have no network. With $PACKAGES, $QUORATE is in no build folder.
build_folder=$(realpath "$(dirname "$0")/../..")/build/dev
[[ ${QUORATE:-} != */src/server/quorate ]] || build_folder=${QUORATE%/src/server/quorate}
mkdir -p "$build_folder" && QUORATE=$build_folder/src/server/quorate unpack haproxy || exit 1
# The service has an account of its own, so one user id is not enough.
accounts=()
((EUID == 0)) || accounts=(--map-root-user --map-auto)
# The imitated machines have only the system's programs, so their systemctl uses the Python that git-filter-repo brings.
isolate 'overlayfs, dpkg, systemd-sysusers, and root or subordinate user ids' '
  which dpkg deb-systemd-invoke systemd-sysusers >/dev/null && test -x /usr/bin/python3 &&
  setpriv --reuid 999 true && mount -t tmpfs none /run && mkdir /run/upper /run/work &&
  mount -t overlay -o lowerdir=/usr,upperdir=/run/upper,workdir=/run/work none /usr' "${accounts[@]}"
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

page=$source_dir/docs/start/first_cluster.md
declare -A address=([git]=10.7.0.10 [git1]=10.7.0.11 [git2]=10.7.0.12 [git3]=10.7.0.13)

# code_of TITLE: the code in the section of the page whose title begins so.
code_of() { sed -n "/^##* $1/,/^## /p" "$page" | sed -n '/^```sh/,/^```$/{/^```/!p}'; }
step() { code_of "$1\."; }
# inline PREFIX: the code in the page's text that begins with the prefix.
inline() { grep --only-matching "\`$1[^\`]*\`" "$page" | tr --delete '`'; }
# commands: each command of the page on one line, without the text of a file. Those for each node are indented.
commands() { sed -n '/^```/,/^```$/{/^```/!p}' "$page" | sed "/<<'END'/,/^END/{/<<'END'/!d}; /^for .*; do$/d; /^done$/d; s/ &&$//; s/ || break$//"; }
# follow COMMANDS: runs them in the reader's clone, and fails if one of them does.
follow() { (cd "$work/clone" && PATH=$work/reader:$PATH bash -x -c "${1//|| break/|| exit}"); }

# Stand-ins. Each function becomes a program of its own.

fake_ssh() {
  local machine=${1#root@}
  nsenter --target "$(pgrep --parent "$(<"$work/${machine%.example.org}.pid")")" --mount --net --pid --root --wd \
    env -i PATH=/usr/sbin:/usr/bin HOME=/root bash -c "cd && ${*:2}"
}

fake_scp() {
  local file target=${*: -1}
  for file in "${@:1:$#-1}"; do
    ssh "${target%:*}" install --mode "$(stat --format %a "$file")" /dev/stdin "${target#*:}${file##*/}" <"$file" || return
  done
}

# The machine has the dependencies, but its dpkg has no record of them.
fake_apt() {
  if [[ $* == 'install --yes haproxy' ]]; then
    mkdir /etc/haproxy && systemd-sysusers --inline 'u haproxy -'
    return
  fi
  [[ "$1 $2 $3" == 'install --yes --option' && $4 == Dpkg::Options::=* ]] &&
    dpkg --force-depends "${4#*=}" --install "${@:5}" </dev/null
}

# The package only lets it check the configuration.
fake_sshd() { [[ $1 == -t && -s /etc/ssh/sshd_config.d/quorate.conf ]]; }

fake_systemctl() {
  case " $* " in
    *' is-enabled '*) echo enabled ;;
    *' is-active '*) [[ -e /run/main.pid ]] && ! flock --nonblock /run/main.pid true ;;
    *' daemon-reload '* | *' preset '* | *' ssh.service '*) ;;
    ' restart haproxy ')  # The machine has no syslog.
      sed 's#log /dev/log#log stderr#' /etc/haproxy/haproxy.cfg >/run/haproxy.cfg &&
        LD_LIBRARY_PATH=/opt/haproxy/usr/lib/$(uname -m)-linux-gnu setsid --fork /opt/haproxy/usr/sbin/haproxy -f /run/haproxy.cfg &>>/var/log/journal
      ;;
    *' restart '*)
      [[ ! -e /run/main.pid ]] || { kill "$(</run/main.pid)" && flock /run/main.pid true; } || return
      # Type=notify: the start succeeds when the service reports READY, and fails if it exits before.
      python3 -c 'import os, select, socket, subprocess, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind("\0manager")
log = open("/var/log/journal", "a")
service = subprocess.Popen(["unshare", "--mount", "run-unit"], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                           env={"PATH": os.environ["PATH"], "NOTIFY_SOCKET": "@manager"})
while service.poll() is None:
    if select.select([manager], [], [], 0.1)[0] and b"READY=1" in manager.recv(4096):
        sys.exit(0)
sys.exit("quorate.service failed")'
      ;;
    *) echo "systemctl $*: not imitated" >&2 && return 1 ;;
  esac
}

# Executes the installed unit with its account and capabilities. Only the folders that the unit names are writable.
run_unit() {
  setting() { sed -n "s/^$1=//p" /usr/lib/systemd/system/quorate.service; }
  local user state runtime capability folder command
  user=$(setting User) state=/var/lib/$(setting StateDirectory) runtime=/run/$(setting RuntimeDirectory)
  capability=$(setting AmbientCapabilities | sed 's/^CAP_/+/') && read -r -a command < <(setting ExecStart)
  [[ "$(setting Type) $(setting ProtectSystem) $(setting PrivateTmp) $(setting ProtectHome)" == 'notify strict yes yes' ]] || return
  # The server inherits the lock, and so releases it when it exits.
  echo $$ >/run/main.pid && exec 9</run/main.pid && flock 9 || return
  install --directory --owner "$user" --group "$user" --mode "$(setting StateDirectoryMode)" "$state" &&
    install --directory --owner "$user" --group "$user" "$runtime" || return
  for folder in "$state" "$runtime" $(setting ReadWritePaths | sed 's/^-//'); do
    mount --bind "$folder" "$folder" || return
  done
  mount -t tmpfs none /tmp && mount -t tmpfs -o ro,mode=0 none /root || return
  for folder in / /usr /run /mnt/backup; do
    mount -o remount,bind,ro "$folder" || return
  done
  cd / && exec setpriv --reuid "$user" --regid "$user" --init-groups --no-new-privs --bounding-set "-all,$capability" \
    --inh-caps "$capability" --ambient-caps "$capability" "${command[@]}"
}

# as_program FUNCTION FILE
as_program() { printf '#!/bin/bash\n%s\n%s "$@"\n' "$(declare -f "$1")" "$1" >"$2" && chmod 755 "$2"; }

# pack FOLDER: a package with the shipped unit, account, configuration and scripts. Its program is a link to $QUORATE.
pack() {
  local tree=$work/tree packaging=$source_dir/packaging
  mkdir -p "$tree"/{DEBIAN,etc/quorate,usr/bin,usr/lib/{systemd/system,sysusers.d}} &&
    install "$packaging"/debian/{postinst,prerm,postrm} "$tree/DEBIAN" && cp "$packaging/debian/conffiles" "$tree/DEBIAN" &&
    printf '%s\n' 'Package: quorate' 'Version: 0' 'Architecture: all' 'Maintainer: none' 'Description: test' >"$tree/DEBIAN/control" &&
    ln --symbolic /opt/quorate "$tree/usr/bin/quorate" && cp "$packaging/sysusers.conf" "$tree/usr/lib/sysusers.d/quorate.conf" &&
    cmake "-Dinstalled_config=$tree/etc/quorate/quorate.toml" -P "$source_dir/cmake/QuorateInstalledConfig.cmake" &&
    sed 's#@CMAKE_INSTALL_FULL_BINDIR@#/usr/bin#; s#@CMAKE_INSTALL_FULL_SYSCONFDIR@#/etc#' "$packaging/quorate.service.in" \
      >"$tree/usr/lib/systemd/system/quorate.service" &&
    dpkg-deb --root-owner-group --build "$tree" "$1/quorate_0_all.deb" >/dev/null
}

# pack_ssh FOLDER: quorate-ssh without its program, which ssh.sh tests behind a real sshd.
pack_ssh() {
  local tree=$work/ssh-tree packaging=$source_dir/packaging/ssh
  install -D --target-directory "$tree/DEBIAN" "$packaging"/{preinst,postinst,postrm} &&
    sed 's/^Package: .*/&-ssh/' "$work/tree/DEBIAN/control" >"$tree/DEBIAN/control" &&
    install -D --mode 644 "$packaging/sshd_config.conf" "$tree/etc/ssh/sshd_config.d/quorate.conf" &&
    install -D --mode 644 "$packaging/sysusers.conf" "$tree/usr/lib/sysusers.d/quorate-ssh.conf" &&
    dpkg-deb --root-owner-group --build "$tree" "$1/quorate-ssh_0_all.deb" >/dev/null
}

# The clone as tools/package leaves it.
make_clone() {
  local build=$work/clone/build program=$QUORATE
  mkdir -p "$build"/{packages,release/src/server} && install -D --target-directory "$work/clone/packaging" "$source_dir/packaging/haproxy.cfg" || return
  if [[ -n ${PACKAGES:-} ]]; then
    cp "$PACKAGES"/quorate{,-ssh}_*.deb "$build/packages" && dpkg --extract "$build"/packages/quorate_*.deb "$work/tree" && program=$work/tree/usr/bin/quorate
  else
    pack "$build/packages" && pack_ssh "$build/packages"
  fi && ln --symbolic "$(realpath "$program")" "$build/release/src/server/quorate"
}

# become_machine NAME: runs as process 1 of the machine. Its root is in memory, and its /usr is an overlay of the real one.
become_machine() {
  local root=$work/root folder
  mount -t tmpfs -o mode=755 none "$root" && cd "$root" &&
    mkdir -p .upper .work dev etc mnt/backup opt/haproxy proc root run tmp usr var/{lib/dpkg,log} || return
  for folder in bin lib lib64 sbin; do
    ln --symbolic "usr/$folder" "$folder"
  done
  mount -t overlay -o "lowerdir=/usr,upperdir=$root/.upper,workdir=$root/.work" none usr && mount --rbind /dev dev &&
    mount -t proc proc proc && mount -t tmpfs -o mode=755 none run && mkdir -p run/systemd/system &&
    mount --bind "$work/shared" mnt/backup && touch var/log/journal "$work/$1.log" && mount --bind "$work/$1.log" var/log/journal || return
  if [[ -z ${PACKAGES:-} ]]; then
    # The machine has no build folder, so the compiler's libraries replace those of the system.
    touch opt/quorate && mount --bind --read-only "$QUORATE" opt/quorate &&
      ldd "$QUORATE" | awk '$1 ~ /^lib(stdc\+\+|gcc_s)\./ { print $3 }' |
      xargs cp --remove-destination --target-directory "usr/lib/$(uname -m)-linux-gnu" || return
  fi
  if [[ -n ${NEW_HAPROXY:-} ]]; then
    install -D "$unpacked/usr/sbin/haproxy" opt/haproxy/usr/sbin/haproxy
  else
    mount --bind --read-only "$unpacked" opt/haproxy
  fi && echo 'nameserver 127.0.0.1' >etc/resolv.conf || return
  # Images for containers have a policy-rc.d that starts no service. A real machine has none.
  rm -f usr/sbin/{policy-rc.d,sshd} && cp --remove-destination "$work"/machine/* usr/bin || return
  echo root:x:0:0::/root:/bin/bash >etc/passwd && echo root:x:0: >etc/group && echo 'hosts: files' >etc/nsswitch.conf &&
    # Debian's installer gives the machine's own name a loopback address.
    sed "s/.* $1\./127.0.1.1 $1./" "$work/hosts" >etc/hosts && exec chroot . sleep infinity
}
export -f become_machine
export work QUORATE unpacked

is_up() { pgrep --parent "${pid[$1]}" --exact sleep >/dev/null; }

make_machines() {
  local machine
  mkdir -p "$work"/{machine,reader,root,shared} && mkdir "$work/shared/quorate" && make_bridge && as_program fake_sshd "$work/machine/sshd" &&
    as_program fake_ssh "$work/reader/ssh" && as_program fake_scp "$work/reader/scp" && as_program fake_apt "$work/machine/apt" &&
    as_program fake_systemctl "$work/machine/systemctl" && as_program run_unit "$work/machine/run-unit" || return
  echo '127.0.0.1 localhost' >"$work/hosts"
  for machine in "${!address[@]}"; do
    echo "${address[$machine]} $machine.example.org" >>"$work/hosts"
  done
  mount --bind "$work/hosts" /etc/hosts || return
  for machine in "${!address[@]}"; do
    connect "$machine" "${address[$machine]}" || return
    nsenter --net="/run/netns/$machine" unshare --mount --pid --kill-child bash -c 'become_machine "$1"' bash "$machine" &
    pid[$machine]=$!
    echo $! >"$work/$machine.pid" && disown && eventually is_up "$machine" || return
  done
}

# on MACHINE COMMAND...
on() { fake_ssh "root@$1.example.org" "${@:2}"; }
# as_service MACHINE COMMAND...: with the mounts and the account of the running server.
as_service() { on "$1" 'nsenter --target "$(cat /run/main.pid)" --mount --root setpriv --reuid quorate --regid quorate --init-groups' "${@:2}"; }
through_balancer() { curl --silent --fail --cacert ~/cluster/ca.crt "https://git.example.org$1"; }
# Stands in for sshd: it sends the name of its machine.
greet_on_port_22() {
  nsenter --net="/run/netns/$1" python3 -c 'import socket, sys
listener = socket.create_server(("", 22))
while True:
    with listener.accept()[0] as client:
        client.sendall(sys.argv[1].encode() + b"\n")' "$1" &
  disown
}
# ssh_reaches MACHINE...: six connections to the balancer's port for SSH reach these machines, and no other.
ssh_reaches() { same "$(for _ in {1..6}; do cat </dev/tcp/git.example.org/2222; done | sort --unique | xargs)" "$*"; }
is_archived() { on git1 "$(inline 'quorate cluster status')" | grep 'archive is up to date'; }

token=
unset GIT_SSL_CAINFO  # It would override the page's setting.
umask 022
make_clone && make_machines || exit 1

test_expect_success 'the page has at most three commands for each node, and eight more' '
  commands >typed && cat typed && test_must_fail grep "[;&|]" typed &&
  (($(grep --count "^ " typed) <= 3 && $(grep --count "^[^ ]" typed) <= 8)) &&
  same "$(sed -n "/^\`\`\`/,/^\`\`\`$/{/^\`\`\`/!p}" "$page")" "$(step 1 && step 2 && step 3 && step 4)"'

test_expect_success 'the nodes start with one configuration, and wait' '
  follow "$(step 1)" && follow "$(step 2)" >installed && cat installed && same "$(grep --count "quorate cluster init" installed)" 3 &&
  same "$(curl --silent --cacert ~/cluster/ca.crt --output /dev/null --write-out "%{http_code}" https://git1.example.org/readyz)" 503'

test_expect_success 'the service cannot change its files, other accounts cannot read its key, and no node has the key of the authority' '
  as_service git1 test -r /etc/quorate/git.example.org.key && as_service git1 test ! -w /etc/quorate/quorate.toml &&
  test_must_fail as_service git1 touch /var/new 2>said && grep "Read-only file system" said &&
  on git1 setpriv --reuid 1 --regid 1 --clear-groups test ! -r /etc/quorate/git.example.org.key &&
  prints_nothing on git1 find /etc /root -name ca.key'

test_expect_success 'a node that has the package already follows the variant of the page' '
  on git3 "kill \$(cat /run/main.pid) && flock /run/main.pid rm -r /run/main.pid /var/lib/quorate /etc/quorate" &&
  on git3 dpkg --force-depends --force-confmiss --install "quorate_*.deb" && on git3 test -e /var/lib/quorate/VERSION &&
  follow "$(step 2 | sed "s/ in .*;/ in git3.example.org;/; s/install -D/& $(inline --group)/; s/apt install[^|]*/$(inline "systemctl restart") /")"'

test_expect_success 'the third step founds a cluster of three nodes with an administrator' '
  follow "$(step 3)" >founded && cat founded && token=$(sed -n "s/^token: //p" founded) && test -n "$token" &&
  same "$(on git1 "$(inline "quorate cluster status")" | grep --count "git[123].example.org:7081 ")" 3 &&
  on git2 "$(inline "quorate cluster health")" && on git3 "$(inline "quorate cluster health")"'

test_expect_success 'the sections of haproxy.cfg have different names, as HAProxy 3.3 demands' '
  prints_nothing awk "/^(frontend|backend|listen) / && seen[\$2]++" "$source_dir/packaging/haproxy.cfg"'

test_expect_success 'the balancer serves, and the nodes log the address of its client' '
  follow "$(step 4)" && eventually through_balancer /livez?first &&
  eventually grep --extended-regexp "10\.7\.0\.1:.*livez\?first" "$work"/git[123].log'

test_expect_success 'a push over HTTPS through the balancer needs the token, and is cloned from a node' '
  follow "$(inline "git config")" && git init --quiet "$work/clone" && test_commit "$work/clone" one &&
  test_must_fail follow "$(inline "git push")" 2>said && grep "could not read Username" said &&
  git config --global credential.helper "!printf \"username=ann\npassword=$token\n\" #" && follow "$(inline "git push")" &&
  GIT_SSL_CAINFO=~/cluster/ca.crt git clone --quiet https://git3.example.org/team/tool.git copy &&
  same "$(git -C copy rev-parse HEAD)" "$(git -C "$work/clone" rev-parse main)"'

# serves MACHINE FILE: its HTTPS port has this certificate.
serves() { same "$(openssl s_client -connect "$1.example.org:443" </dev/null 2>/dev/null | openssl x509)" "$(<"$2")"; }
has_reloaded() { grep "certificates read again" "$work/$1.log"; }

test_expect_success 'the commands of the page on TLS renew the certificates without a restart' '
  cp ~/cluster/git.example.org.https.pem former.crt && serves git1 former.crt &&
  PATH=$work/clone/build/release/src/server:$PATH follow "$(page=$source_dir/docs/operating/tls.md code_of Renewal)" &&
  test_must_fail cmp former.crt ~/cluster/git.example.org.https.pem &&
  for machine in git1 git2 git3; do eventually serves $machine ~/cluster/git.example.org.https.pem && eventually has_reloaded $machine || return 1; done &&
  test_commit "$work/clone" two && follow "$(inline "git push")" && on git2 "$(inline "quorate cluster health")"'

test_expect_success 'the URL for SSH names an account that the nodes have' '
  curl --silent --cacert ~/cluster/ca.crt https://git1.example.org/api/v1/server | grep "\"ssh_base\":\"ssh://git@git.example.org:2222/\"" &&
  on git2 setpriv --reuid git --regid git --clear-groups test -w /run/quorate/ssh.sock'

test_expect_success 'the archive is up to date, and has the repository' '
  eventually is_archived && eventually on git1 "quorate backup list /mnt/backup/quorate 2>&1 | grep team/tool"'

test_expect_success 'HTTPS and SSH avoid a machine whose node is down' '
  for machine in git1 git2 git3; do greet_on_port_22 "$machine" || return; done && eventually ssh_reaches git1 git2 git3 &&
  on git3 "kill -KILL \$(cat /run/main.pid)" && eventually ssh_reaches git1 git2 &&
  through_balancer /livez && through_balancer /livez && through_balancer /livez'

test_done
