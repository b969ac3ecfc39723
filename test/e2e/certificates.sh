#!/usr/bin/env bash
# Three nodes that prove with certificates that they belong together.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# start NODE: with the files in $work/NODE.tls.
start() {
  local tls=$work/$1.tls
  start_member "$1" --peer-ca "$tls/ca.crt" --peer-cert "$tls/node.crt" --peer-key "$tls/node.key"
}
# certify AUTHORITY NODE: gives NODE a certificate of the authority, which is made if it is new.
certify() {
  mkdir -p "$work/$2.tls" && "$QUORATE" cluster certificates "$work/$1" --node "$2.example" &&
    cp "$work/$1/ca.crt" "$work/$2.tls/ca.crt" && cp "$work/$1/$2.example.crt" "$work/$2.tls/node.crt" &&
    cp "$work/$1/$2.example.key" "$work/$2.tls/node.key"
}
push_through() { test_commit w "f$((++commits))" && git -C w push --quiet "${url_of[$1]}/group/project.git" main; }
sees() { same "$(git ls-remote "${url_of[$1]}/group/project.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }
logged() { grep --quiet --fixed-strings "$2" "$work/$1.log"; }
commits=0

days_of() {
  local dates
  mapfile -t dates < <(openssl x509 -in "$1" -noout -dates | cut -d = -f 2 | date --file - +%s)
  echo $(((dates[1] - dates[0]) / 86400 + 1))
}
# suits_apple FILE: it follows https://support.apple.com/103769, and has the three names of the next test.
suits_apple() {
  (($(days_of "$1") <= 825)) && openssl x509 -in "$1" -noout -text >text && grep "TLS Web Server Authentication" text &&
    grep "ecdsa-with-SHA256" text && grep "DNS:git.example.org, DNS:git1.example.org, IP Address:127.0.0.1$" text &&
    openssl verify -x509_strict -purpose sslserver -CAfile made/ca.crt "$1" &&
    same "$(openssl x509 -in "$1" -noout -pubkey)" "$(openssl pkey -in made/git.example.org.key -pubout)"
}

test_expect_success 'the certificate for HTTPS suits Safari, and that for nodes lasts ten years, also after a renewal' '
  for option in --alias=git1.example.org,127.0.0.1 --renew; do
    "$QUORATE" cluster certificates made --node git.example.org $option && suits_apple made/git.example.org.https.pem &&
    (($(days_of made/git.example.org.crt) >= 3650)) &&
    openssl verify -x509_strict -purpose sslclient -verify_hostname git1.example.org -CAfile made/ca.crt made/git.example.org.crt || return 1
  done'

test_expect_success 'a renewal keeps the owner and the mode, and a new file takes those of the other certificate' '
  stem=made/git.example.org && chmod 640 $stem.crt && rm $stem.https.pem && if ((EUID == 0)); then chown 708:708 $stem.crt; fi &&
  before=$(stat --format "%u %g %a" $stem.crt) && "$QUORATE" cluster certificates made --node git.example.org --renew &&
  same "$(stat --format "%u %g %a" $stem.crt $stem.https.pem | uniq)" "$before"'

test_expect_success 'three nodes with certificates are a cluster, and each takes pushes' '
  for node in a b c; do certify authority $node && start $node || return 1; done && eventually has_voters 3 &&
  git init --quiet w && for node in a b c; do push_through $node || return 1; done &&
  for node in a b c; do sees $node || return 1; done'

test_expect_success 'a node without a certificate is refused, and says why' '
  { "$QUORATE" serve --data "$work/data-x" --http 127.0.0.1:0 --peer "127.0.0.1:$(free_port)" \
    --join "127.0.0.1:$(<"$work/a.peer")" 2>"$work/x.log" & } && pid[x]=$! &&
  eventually logged x "only one side uses certificates" && eventually logged a "connection refused" &&
  "$QUORATE" cluster status --json --server "$url" >status && test_must_fail grep "\"id\": 4" status'

test_expect_success 'a node that cannot join can be stopped' '
  kill -TERM "${pid[x]}" && wait "${pid[x]}"'

refuses() { same "$(url=${url_of[$1]} metric quorate_certificate_refused)" "$2"; }
health_names() { grep "$1" <<<"$("$QUORATE" cluster health --server "${url_of[a]}" 2>&1)"; }
restart() { kill -TERM "${pid[$1]}" && wait "${pid[$1]}" && start "$1"; }
# sign AUTHORITY KEY EXTENSIONS: prints a certificate. AUTHORITY.crt and AUTHORITY.key sign it.
sign() {
  openssl req -new -key "$2" -subj "/CN=${2##*/}" | openssl x509 -req -CA "$1.crt" -CAkey "$1.key" -days 90 -extfile <(printf '%b' "$3")
}

test_expect_success 'a renewal without clientAuth is reported and not used' '
  sign "$work/authority/ca" "$work/a.tls/node.key" extendedKeyUsage=serverAuth >next.crt && mv next.crt "$work/a.tls/node.crt" &&
  eventually refuses a 1 && eventually health_names "certificate.*clientAuth" &&
  restart c && push_through a && sees c &&
  cp "$work/authority/a.example.crt" "$work/a.tls/node.crt" && eventually refuses a 0'

test_expect_success 'a node that alone gets a new authority reports it and stays connected' '
  certify successor a && eventually logged a "a trial connection to node" && refuses a 1 &&
  restart c && push_through a && sees c'

test_expect_success 'certificates of a new authority are used without a restart' '
  certify successor b && certify successor c &&
  for node in a b c; do eventually logged $node "certificates read again" && eventually refuses $node 0 || return 1; done &&
  restart c && push_through c && sees a && push_through a && sees c &&
  kill -0 "${pid[a]}" "${pid[b]}"'

renewals_exceed() { (($(grep --count "certificates read again" "$work/$1.log") > $2)); }
test_expect_success 'all nodes change at once to an intermediate authority without its root' '
  for name in root middle node; do openssl ecparam -name prime256v1 -genkey -noout -out $name.key || return 1; done &&
  openssl req -x509 -key root.key -subj /CN=root -days 90 -out root.crt &&
  sign root middle.key "basicConstraints=critical,CA:TRUE" >ca.crt && cp ca.crt middle.crt &&
  sign middle node.key "extendedKeyUsage=serverAuth,clientAuth" >node.crt &&
  for node in a b c; do cp ca.crt node.crt node.key "$work/$node.tls" || return 1; done &&
  for node in a b c; do eventually renewals_exceed $node 1 || return 1; done &&
  restart c && push_through c && sees a && push_through a && sees c'

test_expect_success 'a file that cannot be used is named' '
  echo nonsense >bad && test_must_fail "$QUORATE" serve --data "$work/data-y" --http 127.0.0.1:0 --peer "127.0.0.1:$(free_port)" \
    --peer-ca bad --peer-cert "$work/a.tls/node.crt" --peer-key "$work/a.tls/node.key" 2>refused && grep "bad" refused'

test_expect_success 'all nodes stop cleanly' '
  for node in a b c; do kill -TERM "${pid[$node]}" && wait "${pid[$node]}" || return 1; done'

test_done
