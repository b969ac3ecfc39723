# Sourced after lib.sh by tests that need a server or promtool from Debian. An installed package would start a service.
# tools/test unpacks them before the tests, so only a test that runs alone downloads one.
# shellcheck shell=bash

# is_offered PACKAGE: this release of the system has it.
is_offered() { [[ -n $(apt-cache madison "$1") ]]; }

# unpack PROGRAM: unpacks the packages of sshd, nginx, haproxy or promtool into the build folder, once.
# The program is $unpacked/usr/sbin/PROGRAM, or $unpacked/usr/bin/promtool.
# sshd and haproxy need LD_LIBRARY_PATH=$unpacked/usr/lib/$(uname -m)-linux-gnu.
# $NEW_SSHD, $NEW_NGINX, $NEW_HAPROXY and $NEW_PROMTOOL may name a program to use instead.
unpack() {
  local package packages=("$1") program=usr/sbin/$1 other=NEW_${1^^}
  [[ $1 != promtool ]] || program=usr/bin/promtool
  if [[ -n ${!other:-} ]]; then
    unpacked=${QUORATE%/src/server/quorate}/new-$1
    mkdir -p "$unpacked/${program%/*}" && ln --symbolic --force "$(realpath --canonicalize-existing "${!other}")" "$unpacked/$program"
    return
  fi
  unpacked=${QUORATE%/src/server/quorate}/$1
  [[ -x $unpacked/$program ]] && return
  case $1 in
  sshd)
    packages=(openssh-server libwrap0)
    ! is_offered libwtmpdb0 || packages+=(libwtmpdb0)  # From Debian 13 on.
    ;;
  haproxy)  # Its libraries differ between releases.
    mapfile -t -O 1 packages < <(apt-cache depends --recurse --important haproxy | grep -E '^lib(lua|opentracing|jemalloc)' | sort --unique)
    ;;
  promtool) is_offered promtool || packages=(prometheus) ;;  # A package of its own from Debian 13 on.
  esac
  # Two tests may do this at once. The folder appears whole, and the first one stays.
  (scratch=$(mktemp -d "$unpacked.XXXXXX") && trap 'rm -rf "$scratch"' EXIT && cd "$scratch" && apt-get download --quiet=2 "${packages[@]}" &&
    for package in *.deb; do dpkg --extract "$package" root || exit; done && mv --no-target-directory root "$unpacked")
  [[ -x $unpacked/$program ]] || { echo "$1 cannot be fetched; does 'apt-get update' help?" >&2; return 1; }
}

# start_nginx [PATH]: the shipped example in front of the node at $node_url, as one process that writes only below $work.
# It uses the certificate in $work/tls, and $proxy is its URL.
# shellcheck disable=SC2154
start_nginx() {
  local port
  port=$(free_port) && proxy=https://127.0.0.1:$port${1:-} && unpack nginx || return
  {
    ((EUID != 0)) || echo "user root root;"  # Debian lacks the default group of other builds.
    echo "daemon off; master_process off; pid $work/nginx.pid; events {} http { access_log off;"
    printf "%s_temp_path $work/nginx;\n" client_body proxy fastcgi uwsgi scgi
    sed "s#listen 443#listen 127.0.0.1:$port#; s#http://127.0.0.1:7080#$node_url${1:+/}#; s#location / #location ${1:-}/ #
      s#/etc/.*/fullchain.pem#$work/tls/127.0.0.1.crt#; s#/etc/.*/privkey.pem#$work/tls/127.0.0.1.key#" "$source_dir/packaging/nginx.conf"
    echo "}"
  } >"$work/nginx.conf"
  "$unpacked/usr/sbin/nginx" -e "$work/nginx.log" -c "$work/nginx.conf" &
  pid[nginx]=$!
  eventually curl --silent --fail "$proxy/readyz"
}
