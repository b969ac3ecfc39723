# Sourced after lib.sh: starts an sshd without privileges on loopback, for a server whose `ssh.socket` is $QUORATE_SSH_SOCKET.
# Git then uses the key $work/id, and reaches it at $remote after `eventually listens`.
# With $plain_accounts, a list of names, it is another server: each name opens a shell in $work/trash/old for the keys in $work/allowed.
# That shell first reads the file "gate" there, if it exists.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "${BASH_SOURCE[0]}")/unpacked.sh"

unpack sshd || exit 1
program=${QUORATE%/server/quorate}/ssh/quorate-ssh
export QUORATE_SSH_SOCKET=$work/ssh.sock
sshd_pid=
trap '[[ -n $sshd_pid ]] && kill "$sshd_pid" 2>/dev/null; cleanup' EXIT

# The shipped configuration, for the account that runs this test. sshd wants its command to belong to root, as /bin/sh does.
port=$(free_port)
ssh-keygen -q -t ed25519 -N '' -f "$work/host_key" && ssh-keygen -q -t ed25519 -N '' -C ann@laptop -f "$work/id" &&
  ssh-keygen -q -t ed25519 -N '' -f "$work/unknown"
# The host trusts a certificate authority, and runs all commands through a wrapper, as session recorders do.
ssh-keygen -q -t ed25519 -N '' -f "$work/authority" && ssh-keygen -q -t ed25519 -N '' -f "$work/certified" &&
  ssh-keygen -q -s "$work/authority" -I operator -n "$(id -un)" "$work/certified.pub"
# 200 of the usual exchanges of keys take a slow machine half a minute.
cat >"$work/sshd_config" <<CONFIG
ListenAddress 127.0.0.1:$port
HostKey $work/host_key
PidFile none
StrictModes no
UsePAM no
KexAlgorithms curve25519-sha256
SetEnv QUORATE_SSH_SOCKET=$QUORATE_SSH_SOCKET
TrustedUserCAKeys $work/authority.pub
ForceCommand sh -c "\$SSH_ORIGINAL_COMMAND"
CONFIG
echo "QUORATE_SSH_SOCKET=$QUORATE_SSH_SOCKET $program \"\$@\" | sed s#/usr/bin/quorate-ssh#$program#" >"$work/command"
if [[ -z ${plain_accounts:-} ]]; then
  sed "s/User git/User $(id -un)/; s#/usr/bin/quorate-ssh#/bin/sh $work/command#" "$source_dir/packaging/ssh/sshd_config.conf" >>"$work/sshd_config"
else
  cp "$work/id.pub" "$work/allowed" && printf 'AuthorizedKeysFile %s\nAuthenticationMethods publickey\n' "$work/allowed" >>"$work/sshd_config"
  sed -i 's#^ForceCommand #&[ ! -e gate ] || . ./gate; #' "$work/sshd_config"
fi
# From OpenSSH 9.8 on, sshd starts other programs.
for part in Session Auth; do
  helper=$unpacked/usr/lib/openssh/sshd-${part,,}
  [[ ! -x $helper ]] || sed -i "1i Sshd${part}Path $helper" "$work/sshd_config"
done
LD_LIBRARY_PATH=$(printf '%s:' "$unpacked"/lib/*/ "$unpacked"/usr/lib/*/)
export LD_LIBRARY_PATH
sshd=("$unpacked/usr/sbin/sshd" -D -e -f "$work/sshd_config")
if [[ -n ${plain_accounts:-} ]]; then
  for account in $plain_accounts; do printf '%s:*:%s:%s::%s:/bin/sh\n' "$account" "$EUID" "$(id -g)" "$work/trash/old"; done >"$work/accounts"
  echo "sshd:*:65533:65534::/run/sshd:/usr/sbin/nologin" >>"$work/accounts"
  sshd=(env LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD="$work/accounts" NSS_WRAPPER_GROUP=/etc/group "${sshd[@]}")
fi
# Under root, sshd needs an account and a folder of its own.
if ((EUID == 0)) && ! unshare --mount true 2>/dev/null; then  # A container without privileges gets what sshd's package creates.
  flock /etc sh -c 'getent passwd sshd >/dev/null || useradd --system --home-dir /run/sshd --shell /usr/sbin/nologin sshd' &&
    install --directory --mode 755 /run/sshd ${NEW_SSHD:+/var/empty} || exit 1
elif ((EUID == 0)); then  # Only sshd sees them.
  # It starts each command with the shell of the account, and bash would read ~/.bashrc, which can take seconds.
  { sed '/^root:/s#[^:]*$#/bin/sh#' /etc/passwd; echo "sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin"; } >"$work/passwd"
  empty_folder=/run/sshd
  [[ -z ${NEW_SSHD:-} ]] || empty_folder=/var/empty  # OpenSSH's own default.
  sshd=(unshare --mount sh -c "mount --bind '$work/passwd' /etc/passwd && mount -t tmpfs none ${empty_folder%/*} && mkdir -m 755 $empty_folder && exec \"\$@\"" sh "${sshd[@]}")
fi
"${sshd[@]}" 2>"$work/sshd.log" &
sshd_pid=$!
unset LD_LIBRARY_PATH
export GIT_SSH_COMMAND="ssh -i $work/id -o IdentitiesOnly=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR"
listens() { (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; }
key_id=$(cut -d" " -f2 "$work/id.pub" | tr -d "\n" | sha256sum | cut -c-64)
remote=ssh://$(id -un)@127.0.0.1:$port
