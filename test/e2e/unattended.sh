#!/usr/bin/env bash
# A cluster that programs set up: `cluster bootstrap`, the first administrator from a file, and the probe for orchestrators.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

for name in a b c; do
  free_port >"$work/$name.peer"
  url_of[$name]=http://127.0.0.1:$(free_port)
done
peer_of() { echo "127.0.0.1:$(<"$work/$1.peer")"; }
everyone=$(peer_of a),$(peer_of b),$(peer_of c)
token=0123456789abcdef0123456789abcdef01234567
for authority in ours other; do
  "$QUORATE" cluster certificates "$work/$authority" --node node >/dev/null || exit 1
done
proof=(--peer-ca "$work/ours/ca.crt" --peer-cert "$work/ours/node.crt" --peer-key "$work/ours/node.key")
mkdir "$work/archive" && printf '[backup]\ntarget = "%s"\n' "$work/archive" >"$work/backup.toml" || exit 1

# status_of NAME TARGET STATUS [options of curl]
status_of() { same "$(curl --silent --output /dev/null --write-out '%{http_code}' "${@:4}" "${url_of[$1]}/$2")" "$3"; }
launch() {
  "$QUORATE" serve --data "$work/data-$1" --http "${url_of[$1]#http://}" --peer "$(peer_of "$1")" --join "${2:-$everyone}" \
    "${proof[@]}" --config "$work/backup.toml" --admin-token-file "$work/token" --admin-user ann >>"$work/$1.log" 2>&1 &
  pid[$1]=$!
  eventually status_of "$1" livez 200
}
end() { kill -INT "${pid[$1]}" && wait "${pid[$1]}" && unset "pid[$1]"; }
bootstrap() { "$QUORATE" cluster bootstrap --join "$everyone" --nodes 3 "$@"; }
as_ann() { QUORATE_TOKEN=$token "$QUORATE" "${@:2}" --server "${url_of[$1]}"; }
all_caught_up() { status_of a 'readyz?replicas=true' 200 && status_of b 'readyz?replicas=true' 200 && status_of c 'readyz?replicas=true' 200; }

test_expect_success 'plain HTTP beyond loopback needs the file, and a weak token is refused at once' '
  test_must_fail timeout 60 "$QUORATE" serve --data single --http 0.0.0.0:0 2>said && grep -e --admin-token-file said &&
  echo secret >weak && test_must_fail timeout 60 "$QUORATE" serve --data single --http 0.0.0.0:0 --admin-token-file weak 2>said &&
  grep "auth.admin_token_file: weak must have 32" said'

test_expect_success 'every expected node must answer, also one that the list lacks' '
  launch a "$(peer_of a),$(peer_of b)" && launch b "$(peer_of a),$(peer_of b)" && status_of a "readyz?replicas=true" 503 &&
  test_must_fail bootstrap "${proof[@]}" --wait 0 2>said && grep "only 2 of 3 nodes have answered" said'

test_expect_success 'a caller without a certificate of the cluster founds nothing' '
  end a && end b && launch a && launch b && launch c && test_must_fail bootstrap --wait 0 &&
  test_must_fail bootstrap --wait 0 "${proof[@]:0:2}" --peer-cert "$work/other/node.crt" --peer-key "$work/other/node.key" &&
  test_must_fail grep "founded a cluster" "$work"/?.log'

test_expect_success 'the cluster serves no client, not even a local one, until it has read the token' '
  bootstrap "${proof[@]}" >said && grep "^founded the cluster; nodes: 3" said &&
  eventually grep "first administrator not created yet.*/token" "$work/c.log" && status_of a readyz 503 &&
  status_of a api/v1/users 503 --data "{\"name\": \"eve\", \"admin\": true}" --header "Content-Type: application/json" &&
  status_of c api/v1/repositories 503'

test_expect_success 'the token, as Windows saves it, pushes through any node' '
  printf "\xef\xbb\xbf%s\r\n" "$token" >"$work/token" && eventually all_caught_up && status_of b api/v1/users 401 &&
  git init --quiet w && test_commit w one && git -C w push --quiet "http://ann:$token@${url_of[c]#http://}/team/tool.git" main &&
  same "$(cat "$work"/?.log | grep --count "first administrator created")" 1 && as_ann b cluster health --wait'

test_expect_success 'a second call changes nothing' '
  bootstrap "${proof[@]}" >said && grep "^the cluster exists already; nodes: 3" said'

test_expect_success 'neither the old file nor a new one revives a revoked token' '
  as_ann a token create second && as_ann a token revoke first && end a && end b && end c && launch a && launch b && launch c && eventually all_caught_up &&
  status_of a api/v1/users 401 --user "ann:$token" && end c && echo "${token}89" >"$work/token" && launch c &&
  eventually all_caught_up && status_of c api/v1/users 401 --user "ann:${token}89"'

test_expect_success 'empty nodes found no cluster beside an archive that has one' '
  end a && end b && end c && rm -r "$work"/data-? && launch a && launch b && launch c &&
  test_must_fail bootstrap "${proof[@]}" 2>said && grep "the archive .* has one.*quorate restore" said && status_of a readyz 503 &&
  end a && end b && end c'

test_expect_success 'a cluster of one node survives a restart before its first repository' '
  rm -r "$work"/data-? "$work"/archive/* && launch a "$(peer_of a)" &&
  "$QUORATE" cluster bootstrap --join "$(peer_of a)" --nodes 1 "${proof[@]}" && eventually status_of a readyz 200 &&
  end a && launch a "$(peer_of a)" && eventually status_of a readyz 200 && end a'

test_done
