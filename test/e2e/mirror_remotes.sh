#!/usr/bin/env bash
# A mirror takes the remotes that Git takes, and each failure names a command that cures it. The other server is a plain
# sshd, or `git http-backend`.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/mirror_lib.sh
source "$(dirname "$0")/mirror_lib.sh"
plain_accounts='git ann@example.org CORP\ann'
# shellcheck source=test/e2e/sshd.sh
source "$(dirname "$0")/sshd.sh"

quorate() { q "$@"; }
start() { QUORATE_NODES=1 start_server --config "$work/config"; }
start && eventually listens || exit 1
host=127.0.0.1:$port
ssh_options=(--host-key "$work/host_key.pub" --private-key "$work/id")
mirrors=0
# pulls URL [options]: a new repository $name follows it.
pulls() { name=r$((++mirrors)) && q repo create $name && q mirror add $name old --every 1d --from "$@"; }
arrives() { q mirror sync "$name" old && equal "$name" "$1"; }
# advised TEXT: the sync of $name fails with one line that has the text. Runs the command of that line.
advised() {
  fails_with "$1" q mirror sync "$name" old && same "$(grep --count "^quorate: " said)" 1 &&
    eval "$(grep --only-matching '`quorate mirror set[^`]*' said | cut -c 2-)"
}

# URL, and the folder below old/ that it means.
remotes="\
ssh://git@$host/~/tool.git|tool.git
ssh://git@$host$work/trash/old/tool.git/|tool.git
git+ssh://git@$host/~/tool|tool.git
ssh+git://git@$host/~/tool.git|tool.git
ssh://git@[127.0.0.1]:$port/~/tool.git|tool.git
ssh://ann@example.org@$host/~/tool.git|tool.git
ssh://ann%40example.org@$host/~/Web%20Shop.git|Web Shop.git
ssh://CORP%5Cann@$host/~/B%C3%BCcher.git|Bücher.git
[git@$host]:tool.git|tool.git
git@[$host]:Web Shop.git|Web Shop.git
ann@example.org@[$host]:it's; touch ran#?.git|it's; touch ran#?.git
$old/tool.git/|tool.git
$old/tool|tool.git
$old/Web%20Shop.git|Web Shop.git
$old/B%C3%BCcher|Bücher.git
$old/Bücher|Bücher.git
${old/\/\////ann:s3cret%2F!@}/private/tool/|private/tool.git"

test_expect_success 'both directions take each spelling that Git takes' '
  git init --quiet w && test_commit w one && while IFS="|" read -r -u 3 spelling folder; do
    echo "$spelling" && { [[ -d old/$folder ]] || git clone --quiet --bare w "old/$folder"; } &&
    git ls-remote "$spelling" >control && git ls-remote "old/$folder" | diff control - &&
    if [[ $spelling == http* ]]; then options=(); else options=("${ssh_options[@]}"); fi &&
    pulls "$spelling" "${options[@]}" && arrives "old/$folder" && q mirror remove $name old &&
    git -C w push --quiet "$url/$name.git" "main:refs/heads/$name" && q mirror add $name old --to "$spelling" "${options[@]}" &&
    arrives "old/$folder" && q mirror remove $name old || return
  done 3<<<"$remotes"'

# make_key NAME: in a format that people have. Allows it at the other server.
make_key() {
  case $1 in
  ed25519 | rsa | ecdsa) ssh-keygen -q -N '' -t "$1" -f "$1" ;;
  p521) ssh-keygen -q -N '' -t ecdsa -b 521 -f "$1" ;;
  rsa-* | ecdsa-*) ssh-keygen -q -N '' -t "${1%-*}" -m "${1#*-}" -f "$1" ;;
  crlf) sed 's/$/\r/' rsa | head --bytes -2 >"$1" && cp rsa.pub "$1.pub" ;;
  utf16) iconv --to-code UTF-16 ecdsa >"$1" && cp ecdsa.pub "$1.pub" ;;
  indented) sed 's/^/    /' ed25519 >"$1" && cp ed25519.pub "$1.pub" ;;
  one-line) tr '\n' ' ' <rsa-PEM >"$1" && cp rsa-PEM.pub "$1.pub" ;;
  json) sed -z 's/\n/\\n/g' ecdsa-PEM >"$1" && cp ecdsa-PEM.pub "$1.pub" ;;
  esac && cat "$1.pub" >>"$work/allowed"
}

test_expect_success 'an existing key of each usual type and format opens the other server' '
  pulls "ssh://git@$host/~/tool.git" --host-key "$work/host_key.pub" && fails_with "refuses the mirror" q mirror sync $name old &&
  for key in ed25519 rsa ecdsa p521 {rsa,ecdsa}-{PEM,PKCS8} crlf utf16 indented one-line json; do
    make_key $key && q mirror set $name old --private-key $key && arrives old/tool.git &&
    same "$(shown $name public_key | cut -d" " -f-2)" "$(cut -d" " -f-2 $key.pub)" || return
  done &&
  openssl genpkey -algorithm ed25519 | q mirror set $name old --private-key - | grep ^ssh-ed25519 >>"$work/allowed" && arrives old/tool.git'

test_expect_success 'another file is refused with its cause, and no key is listed or logged' '
  refused() { fails_with "$1" q mirror set $name old --private-key "$2"; } && refused "public key" rsa.pub &&
  for format in RFC4716 PEM PKCS8; do
    ssh-keygen -q -N password -t ecdsa -m $format -f locked-$format && refused "ssh-keygen -p" locked-$format || return
  done &&
  echo "PuTTY-User-Key-File-3: ssh-ed25519" >putty && refused puttygen putty && sed 9d rsa >short && refused damaged short &&
  refused "name of a file" " $(<rsa)" && fails_with --private-key q mirror set $name old --credential-file rsa &&
  q mirror set $name old --private-key rsa && q mirror list --json >listed && test_must_fail grep --fixed-strings "$(sed -n 12p rsa)" listed "$work/server.log"'

test_expect_success 'a changed host key names the commands that store the new one' '
  for known in "$work/unknown.pub" ecdsa.pub; do
    q mirror set $name old --host-key "$known" && fails_with "another host key" q mirror sync $name old &&
    eval "$(grep --only-matching "ssh-keyscan[^\`]*" said)" && advised --host-key && arrives old/tool.git || return
  done'

test_expect_success 'of a file known_hosts only the lines of the host count, as for ssh' '
  key=$(<"$work/host_key.pub") && wrong=$(<"$work/unknown.pub") && here="[127.0.0.1]:$port" &&
  knows() { printf "%b\n" "$@" >known && q mirror set $name old --host-key known; } &&
  trusts() { knows "$@" && q mirror sync $name old; } && refuses() { knows "$@" && fails_with "another host key" q mirror sync $name old; } &&
  refuses "$here $wrong" "lab.example.org $key" && refuses "[127.0.0.1]:1 $key" && refuses "*,!$here,!127.0.0.1 $key" &&
  refuses "$here $key" "@revoked * $key" && refuses "@cert-authority $here $key" &&
  trusts "# a comment\r" "@cert-authority *.example.org $wrong\r" "lab,[127.0.0.?]:$port\t$key\r" &&
  echo "$here $key" >plain && ssh-keygen -H -f plain && trusts "$(<plain)" && q mirror set $name old --every 2d && q mirror sync $name old &&
  fails_with "line 3 " knows "# a comment" "$here $key" "@revoke $here $key"'

test_expect_success 'any other redirect is named with the command that adopts it' '
  pulls "$old/moved/certificates.git" && fails_with "redirects to $old/certificates.git" q mirror sync $name old &&
  pulls "$old/moved/tool.git" && advised "redirects to $old/tool.git (HTTP 302)" && arrives old/tool.git &&
  mkdir old/replica && git clone --quiet --bare old/tool.git old/replica/tool.git && q mirror remove $name old &&
  git -C w push --quiet "$url/$name.git" main:refs/heads/new && q mirror add $name old --to "$old/replica/tool.git" &&
  advised "the target redirects to $old/tool.git" && arrives old/tool.git && q mirror remove $name old'

test_expect_success 'the server to which a redirect leads gets no request' '
  { python3 "$source_dir/test/e2e/old_server.py" "$PWD/old" >new.out 2>new.log & } && pid[new]=$! && disown && eventually test -s new.out &&
  cp new.out old/moved && echo ann:s3cret/! >FILE && pulls "$old/moved/private/tool.git" --credential-file FILE &&
  fails_with "$(<new.out)/private/tool.git --credential-file FILE" q mirror sync $name old && test ! -s new.log &&
  advised redirects && arrives old/private/tool.git'

test_expect_success 'an unknown certificate authority names the setting that trusts it' '
  "$QUORATE" cluster certificates tls --node 127.0.0.1 &&
  { "$QUORATE" serve --data tls-data --http 127.0.0.1:0 --peer 127.0.0.1:0 --tls-cert tls/127.0.0.1.crt --tls-key tls/127.0.0.1.key >serving 2>"$work/tls.log" & } &&
  pid[tls]=$! && disown && eventually grep https serving && eventually "$QUORATE" repo create tool --server "unix:$PWD/tls-data/admin.sock" &&
  pulls "$(grep --only-matching --max-count 1 "https://[^ ]*" serving)/tool.git" && fails_with SSL_CERT_FILE q mirror sync $name old &&
  stop_server && SSL_CERT_FILE=$PWD/tls/ca.crt start && q mirror sync $name old'

odd="ssh://git@$host/~/it's;%20touch%20ran#?.git"
test_expect_success 'a target without LFS names --no-lfs, after which only a strict sync fails' '
  folder="old/it'\''s; touch ran#?.git" && pulls "$odd" "${ssh_options[@]}" && arrives "$folder" && q mirror remove $name old &&
  git clone --quiet "$url/$name.git" art && git -C art lfs track "*.bin" && lfs_commit art logo.bin 2000 && git -C art push --quiet origin main &&
  q mirror add $name old --to "$odd" "${ssh_options[@]}" && advised "if the target has no LFS API" && test ! -e old/ran &&
  arrives "$folder" && is $name ok && same "$(shown $name lfs)" False && fails_with --lfs q mirror sync $name old --strict &&
  q mirror remove $name old'

# Like gitolite, which ends with the number of the last failed system call, or with 255.
test_expect_success 'references arrive from a source without LFS, whatever its status for an unknown command' '
  for code in 1 255 0; do
    printf "case \$SSH_ORIGINAL_COMMAND in git-lfs*) echo FATAL: unknown git/gitolite command: git-lfs-authenticate >&2; exit $code ;; esac" >old/gate &&
    pulls "$odd" "${ssh_options[@]}" && advised --no-lfs && equal $name "$folder" && q mirror sync $name old || return
  done'

if unshare --user --map-user=1000660000 true; then
  test_expect_success 'a server without an account runs its SSH mirrors' '
    printf "#!/bin/sh\nexec unshare --user --map-user=1000660000 --map-group=1000660000 %q \"\$@\"\n" "$QUORATE" >stranger && chmod +x stranger &&
    stop_server && QUORATE=$PWD/stranger start && pulls "ssh://git@$host/~/tool.git" "${ssh_options[@]}" && arrives old/tool.git'
fi

test_done
