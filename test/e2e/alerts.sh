#!/usr/bin/env bash
# The shipped alerts, evaluated by promtool on scrapes of real nodes before and during real faults. alerts.py lets the time pass.
# A title with "derived" marks a fault that takes too long to cause: the test changes a real scrape, and states how.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/unpacked.sh
source "$(dirname "$0")/unpacked.sh"
resume_all_tasks  # Some alerts watch them.

unpack promtool || exit 1
promtool() { "$unpacked/usr/bin/promtool" "$@"; }
rules=$source_dir/packaging/monitoring/alerts.yml
page=$source_dir/docs/reference/alerts.md

# on NODE COMMAND...: a command of quorate.
on() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }
# start NODE [options]: a node that founds a cluster or has one, unless the options say --join.
start() { founder=$1 start_member "$@" --create-on-push true; }
start_cluster() {
  start "$1" && start "$2" --join "127.0.0.1:$(<"$work/$1.peer")" && start "$3" --join "127.0.0.1:$(<"$work/$1.peer")" &&
    on "$1" cluster health --wait 60
}
end() {
  local node
  for node; do
    kill -KILL "${pid[$node]}" || return
    wait "${pid[$node]}"
    unset "pid[$node]"
  done
}
# push NODE REPOSITORY
push() { git -C w push --quiet "${url_of[$1]}/$2.git" main; }
# add_entries NODE COUNT: one curl for all of them is much faster than the command.
add_entries() {
  local entry requests=()
  for entry in $(seq "$2"); do
    requests+=(--next --fail --output /dev/null --request PUT --json "{\"values\":[\"$((1000000 + entry))\"]}"
      "${url_of[$1]}/api/v1/repositories/project/config/receive.maxInputSize")
  done
  curl --silent --show-error --fail-early "${requests[@]:1}"
}

# scrape SNAPSHOT NODE...: the file of a node that has ended is empty. One node has an expired certificate.
scrape() {
  local node
  mkdir -p "$1"
  for node in "${@:2}"; do
    : >"$1/$node"
    [[ -z ${pid[$node]:-} ]] || curl --silent --show-error --fail --insecure "${url_of[$node]}/metrics" >"$1/$node" || return
  done
  # The disk of the machine that runs the test may really be almost full. Such a value is raised.
  [[ $1 == full ]] || sed -i -E 's/^(quorate_disk_free_bytes.*) [0-9]{1,10}$/\1 1e10/; s/^(quorate_disk_free_files.*) [0-9]{1,5}$/\1 1e5/' "$1"/*
}
# value SNAPSHOT SERIES: the sum over the nodes, without its fraction.
value() { awk -v series="$2" 'index($1, series) == 1 { sum += $2 } END { printf "%.0f\n", int(sum) }' "$1"/*; }
# shows SNAPSHOT SERIES LEAST NODE...: scrapes, and finds at least that value.
shows() {
  scrape "$1" "${@:4}" && (($(value "$1" "$2") >= $3)) && return
  echo "$2 is below $3" >&2
  return 1
}
# derive SNAPSHOT NEW NODE SED_SCRIPT
derive() { cp -a "$1" "$2" && sed -i -E "$4" "$2/$3"; }
# check SNAPSHOT... --after MINUTES [--fire ALERT...] [--silent PATTERN...]
check() {
  python3 "$source_dir/test/e2e/alerts.py" "$rules" "$@" >test.json && promtool test rules test.json &&
    sed -n 's/.*--fire//p' <<<"$*" | sed 's/--.*//' >>fired
}

test_expect_success 'the Helm chart has a copy of the rules' '
  test ! -L "$source_dir/packaging/helm/quorate/alerts.yml" && cmp "$rules" "$source_dir/packaging/helm/quorate/alerts.yml"'

test_expect_success 'promtool accepts the rules, the queries of the dashboard, and the configuration in the manual' '
  "$QUORATE" cluster certificates tls --node 127.0.0.1 && promtool check rules "$rules" &&
  { echo "groups: [{name: dashboard, rules: [" && sed -n "s/^ *\(\"expr\": .*\),$/{record: panel, \1},/p" "${rules%/*}/grafana.json" && echo "]}]"; } >panels.yml &&
  promtool check rules --lint none panels.yml &&
  cp tls/ca.crt quorate-ca.crt && echo token >quorate-token && cp "$rules" quorate-alerts.yml &&
  sed -n "/^\`\`\`yaml/,/^\`\`\`$/{/^\`/d; s#/etc/prometheus#$PWD#; p}" "$source_dir/docs/operating/monitoring.md" >prometheus.yml && grep "job_name: quorate$" prometheus.yml &&
  promtool check config prometheus.yml'

is_calm() {
  scrape "$@" && (($(value "$1" quorate_ready) == $# - 1)) &&
    ! grep -E '^quorate_(nodes_unreachable|partitions_(unavailable|without_leader|short_of_replicas)|replicas_behind|node_handicap.*slow.*|peer_ports_unreachable.*) [^0]' "$1"/*
}

# The nodes of the next two tests need many seconds to notice their faults. Later tests check them.

# A node answers a push before it has stored that the entry is committed. If it is killed in between, and the other copy
# is lost too, the next leader overwrites the entry. A read waits until the entry is applied, and the next write takes that to the disk.
store_commit() { git ls-remote "${url_of[$1]}/project.git" && add_entries "$1" 1; }

# Nodes x and z accept a push. Then z returns to an old copy, and goes on with y. When x is back, z has written so much that
# x cannot notice the old copy. Fixed ports keep the directory of repositories unchanged.
test_expect_success 'a cluster forgets a push that one node still has' '
  for node in x y z; do free_port >"$work/$node.http" || return 1; done && git init --quiet w && test_commit w first &&
  start_cluster x y z && push x project && eventually is_calm agreed x y z &&
  end y z && cp -a "$work/data-z" old-z && start z && test_commit w lost && eventually push x project && eventually store_commit x &&
  end x z && rm -r "$work/data-z" && mv old-z "$work/data-z" && start y && start z &&
  git -C w reset --quiet --hard HEAD^ && test_commit w instead && eventually push y project && add_entries y 40 && end z && start z && start x'

# The push may get a pack of its own at any moment, so the former one is looked for first.
push_and_spoil_pack() {
  local pack
  pack=$(echo "$work/data-packs/partitions/$(on packs repo info "$1" | awk '$1 == "partition" { print $2 }')"/objects/pack/*.pack)
  push packs "$1" && chmod u+w "$pack" && damage "$pack"
}
test_expect_success 'packs are damaged, and an archive is taken away' '
  rm -rf w && git init --quiet w && test_commit w first &&
  printf "[scrub]\ninterval_ms = 1000\n" >scrub.toml && start packs --config scrub.toml &&
  for name in r1 r2 r3; do push packs $name && on packs repo gc $name || return 1; done && scrape whole packs &&
  test_commit w second && for name in r1 r2 r3; do push_and_spoil_pack $name || return 1; done &&
  mkdir archive && printf "[backup]\ntarget = \"$PWD/archive\"\n" >archive.toml && start backup --config archive.toml && push backup project &&
  eventually shows archived quorate_archive_segments_total 1 backup &&
  mv archive unmounted && touch archive && test_commit w third && push backup project'

has_all_gauges() { is_calm "$@" && grep --quiet ^quorate_peer_ports_unreachable "$1/$2" && [[ -z $(grep --files-without-match ^quorate_scrub_age_seconds "$1"/*) ]]; }
test_expect_success 'no alert fires on a healthy cluster' '
  start_cluster a b c && push a project && eventually is_calm healthy a b c &&
  push b other && git clone --quiet "${url_of[c]}/project.git" clone && eventually has_all_gauges used a b c &&
  check healthy used --after 1500 --silent ".+"'

is_degraded() {
  shows degraded quorate_replicas_behind 1 a b c && (($(value degraded quorate_nodes_unreachable) == 2 && $(value degraded quorate_ready) == 2))
}
test_expect_success 'one node of three is killed, and misses more than 100 entries' '
  end c && add_entries a 110 && eventually is_degraded &&
  same "$(value degraded "quorate_conditions{code=\"node_unreachable\",severity=\"error\"}")" 2 &&
  check healthy degraded --after 30 --fire QuorateDown QuorateUnhealthy QuorateNodeUnreachable QuorateShortOfReplicas QuorateReplicasBehind \
    --silent QuorateMajorityLost QuorateNotReady QuorateReleasesDiffer'

test_expect_success 'a node that is away for a minute fires no alert' '
  check healthy degraded used --after 1 --silent ".+"'

unavailable='quorate_pushes_total{outcome="unavailable"}'
has_lost_majority() {
  shows alone quorate_partitions_without_leader 1 a b c && (($(value alone quorate_ready) == 0 && $(value alone quorate_partitions_unavailable) > 0))
}
test_expect_success 'two nodes of three are killed, and three pushes fail' '
  end b && test_commit w refused && pushes=() && for _ in 1 2 3; do test_must_fail push a project & pushes+=($!); done &&
  eventually has_lost_majority && wait_for_all "${pushes[@]}" &&
  eventually shows refused "$unavailable" 3 a b c && end a &&
  check healthy alone --after 5 --fire QuorateMajorityLost QuorateNoLeader QuorateNotReady &&
  check healthy refused --after 1 --fire QuoratePushesFail &&
  check refused --after 1 --fire QuoratePushesFail &&
  check healthy refused --after 20 --silent QuoratePushesFail'

test_expect_success 'damaged packs on a single node' '
  eventually shows damaged quorate_upkeep_failures_total 3 packs && eventually shows damaged quorate_replicas_damaged 1 packs && end packs &&
  check whole damaged --after 64 --fire QuorateReplicaDamaged QuorateUpkeepFails'

test_expect_success 'an archive that cannot be written' '
  eventually shows unarchived quorate_archive_failing 1 backup && eventually shows unarchived quorate_archive_behind_seconds 1 backup && end backup &&
  check archived unarchived --after 5 --fire QuorateNotArchived'

test_expect_success 'derived: the same archive, with an age of 301 seconds' '
  derive unarchived late backup "s/^(quorate_archive_behind_seconds) .*/\1 301/" && check archived late --after 5 --fire QuorateArchiveBehind'

test_expect_success 'derived: trial restores fail or lack room, and the oldest rehearsal is 46 days old' '
  derive archived unproven backup "s/^(quorate_archive_(rehearsals_failing|rehearsals_without_room|expiry_refused)) .*/\1 1/
    s/^(quorate_archive_oldest_rehearsal_seconds) .*/\1 $((46 * 86400))/" &&
  check archived --after 65 --silent "QuorateRehearsal.+" QuorateExpiryRefused &&
  check archived unproven --after 65 --fire QuorateRehearsalFails QuorateRehearsalLacksRoom QuorateRehearsalsBehind QuorateExpiryRefused'

test_expect_success 'replicas with different histories' '
  eventually shows diverged quorate_replicas_kept 1 x y z && end x y z && check agreed diverged --after 1 --fire QuorateReplicaKept'

test_expect_success 'the comparison of histories has fenced one of them' '
  check agreed diverged --after 1 --fire QuorateReplicaFenced && check diverged --after 1 --fire QuorateReplicaFenced'

failed_requests='quorate_webhooks_total{outcome="failed"}'
test_expect_success 'a webhook refuses events' '
  port=$(free_port) && { python3 -m http.server --bind 127.0.0.1 "$port" >/dev/null 2>&1 & } && pid[receiver]=$! &&
  printf "[webhooks]\nallow = \"127.0.0.1\"\n" >hooks.toml && start single --config hooks.toml && scrape calm single &&
  eventually curl --silent --output /dev/null "http://127.0.0.1:$port" && on single webhook add ci "http://127.0.0.1:$port/hook" --scope "*" &&
  push single r0 && eventually shows once "$failed_requests" 1 single &&
  for name in r1 r2 r3 r4; do push single $name || return 1; done &&
  eventually shows often "$failed_requests" $(($(value once "$failed_requests") + 4)) single && end receiver &&
  check calm once often --after 36 --fire QuorateWebhooksFail && check calm once often --after 45 --silent QuorateWebhooksFail'

test_expect_success 'derived: a mirror fails, or has had no success for an hour' '
  on single mirror add r0 old --from "${url_of[single]}/absent.git" && eventually shows unmirrored quorate_mirror_behind 1 single &&
  on single mirror remove r0 old && derive unmirrored mirrored single "s/^(quorate_mirror_behind.*) .*/\1 0/" &&
  derive mirrored mirrored_once single "s/^(quorate_mirror_success_age_seconds.*) .*/\1 3600/" &&
  check mirrored --after 20 --silent QuorateMirrorBehind && check mirrored unmirrored --after 20 --fire QuorateMirrorBehind &&
  check mirrored mirrored_once --after 20 --fire QuorateMirrorBehind'

is_short_of_files() {
  local open=("/proc/${pid[single]}/fd"/*)
  prlimit --pid "${pid[single]}" --nofile=$((${#open[@]} * 9 / 8 + 2)): && scrape crowded single &&
    ((10 * $(value crowded process_open_fds) > 8 * $(value crowded process_max_fds)))
}
test_expect_success 'a low limit of open files' '
  eventually is_short_of_files && end single && check calm crowded --after 5 --fire QuorateOpenFilesNearLimit'

# renew DAYS SNAPSHOT: replaces the certificate, and scrapes once the node uses it.
renew() {
  openssl x509 -in tls/127.0.0.1.crt -signkey tls/127.0.0.1.key -days "$1" -out next.crt && mv next.crt https.crt && kill -HUP "${pid[https]}" &&
    eventually expires_at "$(date --date "$(openssl x509 -in https.crt -noout -enddate | cut -d= -f2)" +%s)" "$2"
}
expires_at() { scrape "$2" https && same "$(value "$2" quorate_certificate_expiry_timestamp_seconds)" "$1"; }
test_expect_success 'a certificate for one day is due, has expired, which ends the scrapes, and is renewed' '
  cp tls/127.0.0.1.crt https.crt && start https --tls-cert https.crt --tls-key tls/127.0.0.1.key && scrape valid https &&
  renew 1 expiring && renew 0 expired && renew 90 renewed &&
  echo nonsense >https.crt && eventually shows unusable quorate_certificate_refused 1 https && end https && scrape rejected https &&
  check valid expiring --after 10 --silent ".+" &&
  check valid expiring --after 1100 --fire QuorateCertificateExpiresSoon --silent QuorateCertificateExpired &&
  check valid expired rejected --after 30 --fire QuorateCertificateExpired QuorateDown --silent QuorateCertificateExpiresSoon &&
  check valid expired renewed --after 1 --silent ".+"'

test_expect_success 'the files of a certificate are refused' '
  check valid unusable --after 4 --silent ".+" && check valid unusable --after 5 --fire QuorateCertificateRefused'

# The node gets a small file system, in a mount namespace of its own.
small_disk=(unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=1g,nr_inodes=20000 none "$0" && exec "$@"' "$work/data-small")
if mkdir "$work/data-small" && "${small_disk[@]}" true 2>/dev/null; then
  test_expect_success 'a disk with little space and few inodes' '
    { echo "#!/bin/bash" && echo "exec ${small_disk[*]@Q} ${QUORATE@Q} \"\$@\""; } >confined && chmod +x confined &&
    QUORATE=$PWD/confined start small && eventually shows full quorate_disk_free_files 1 small && end small &&
    check full --after 10 --fire QuorateDiskAlmostFull QuorateInodesLow'
else
  test_expect_success 'derived, for lack of mount namespaces: a disk with 1 GB and 20,000 inodes free' '
    derive used full a "s/^quorate_disk_free_bytes(.*) .*/quorate_disk_free_bytes\1 1e9\nquorate_disk_free_files\1 20000/; /^quorate_disk_free_files/d" &&
    check healthy full --after 10 --fire QuorateDiskAlmostFull QuorateInodesLow'
fi

test_expect_success 'derived: the oldest check of a pack is 22 days old' '
  derive used unchecked a "s/^(quorate_scrub_age_seconds) .*/\1 $((22 * 86400))/" && check healthy unchecked --after 1 --fire QuorateScrubbingBehind'

test_expect_success 'derived: a pruning is four days overdue, and a node doubts its clock' '
  derive used overdue a "s/^(quorate_job_overdue_seconds.*prune.*) .*/\1 $((4 * 86400))/" && check healthy overdue --after 360 --fire QuorateJobOverdue &&
  derive used doubted a "s/^(quorate_clock_doubted) .*/\1 1/" && check healthy doubted --after 15 --fire QuorateClockDoubted'

test_expect_success 'derived: a node is slow, has lost contact three times, and misses a port' '
  derive used grey a "s/^(quorate_(node_handicap|peer_ports_unreachable).*) .*/\1 1/; s/^(quorate_peer_recent_losses.*) .*/\1 3/" &&
  check healthy grey --after 15 --fire QuorateNodeSlow QuorateLinkFlaps QuoratePortUnreachable'

test_expect_success 'derived: the second witness has refused a removal' '
  derive used disputed a "s/^(quorate_removals_disputed) .*/\1 1/" && check healthy disputed --after 1 --fire QuorateRemovalDisputed'

test_expect_success 'derived: one node names another release' '
  derive healthy newer a "s/^(quorate_build_info.version=\")/\1new-/" &&
  check healthy newer --after 60 --silent ".+" &&
  check healthy newer --after 1450 --fire QuorateReleasesDiffer'

test_expect_success 'the job has another name' '
  check healthy --job git --after 10 --fire QuorateNotScraped'

test_expect_success 'each alert has fired, and links to its section of the manual' '
  for name in $(sed -n "s/^ *- alert: //p" "$rules"); do
    grep --quiet --word-regexp "$name" fired || { echo "$name has no scenario" && return 1; }
    grep --quiet --line-regexp "## $name" "$page" || { echo "$name has no section" && return 1; }
    same "$(sed -n "/- alert: $name$/,/runbook:/s/^ *runbook: //p" "$rules")" "/usr/share/doc/quorate/reference/alerts.md#${name,,}" || return 1
  done'

test_done
