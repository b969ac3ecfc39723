// The state of the cluster, for administrators.
'use strict';

const kTroubles = 100;

// An item of the summary may stand for many partitions.
function countPartitions(partitions) {
  return partitions.reduce((sum, {count}) => sum + (count ?? 1), 0);
}

function troubleOf({available, leader, replicas_missing: missing, fenced}) {
  return !available ? 'no majority' :
      leader === 0  ? 'no leader' :
      missing > 0   ? 'too few replicas' :
      fenced        ? 'damaged here' :
                      '';
}

function troubleRow(partition) {
  return [partition.repositories[0] ?? '(catalog)', partition.id, troubleOf(partition), partition.voters.join(', ')];
}

function troubles(partitions) {
  const found = partitions.filter(troubleOf);
  return found.length === 0 ? [] : [
    heading('In trouble'),
    table(['Repository', 'Partition', 'Trouble', 'Voters'], found.slice(0, kTroubles).map(troubleRow)),
    found.length > kTroubles ? element('p', {class: 'faint'}, `The first ${kTroubles} of ${countPartitions(found)}.`) :
                               null,
  ];
}

function milliseconds(micros) {
  return micros === null ? 'unknown' : `${(micros / 1000).toFixed(1)} ms`;
}

function nodeState(node) {
  if (!node.alive) {
    return span('badge bad', 'does not answer');
  }
  const state = node.drained ? 'drained' : node.leaving ? 'leaving' : 'running';
  const unknown = node.unanswered.length === 0 ? [] : [`has not reported on: ${node.unanswered.join(', ')}`];
  const problems = [...unknown, ...node.problems, ...node.handicaps.map(({what}) => what)];
  const isFine = state === 'running' && problems.length === 0;
  return [span(isFine ? 'badge good' : 'badge', state), problems.map((problem) => div('warning', problem))];
}

function nodeRow(node, partitions, repositories) {
  return [
    node.id,
    node.http,
    nodeState(node),
    countPartitions(repositories.filter(({leader, sleeps}) => leader === node.id && !sleeps)),
    countPartitions(partitions.filter(({replicas}) => replicas.some((one) => one.node === node.id && one.behind > 0))),
    milliseconds(node.sync_micros),
    node.links.map((to) => element('div', {}, `${milliseconds(to.round_trip_micros)} to node ${to.node}`)),
    node.spare_bytes === null ? 'unknown' : size(node.spare_bytes),
    node.release ?? 'unknown',
  ];
}

function nodeTable({nodes, partitions}, repositories) {
  const heads =
      ['Node', 'Address', 'State', 'Leads', 'Replicas behind', 'Sync', 'Round trips', 'Free space', 'Release'];
  return table(heads, nodes.map((node) => nodeRow(node, partitions, repositories)));
}

async function clusterView() {
  const [cluster, webhooks] = await Promise.all([ask('cluster?summary=true&mirrors=false'), failingWebhooks()]);
  const repositories = cluster.partitions.filter((partition) => partition.repositories.length > 0);
  const missing = countPartitions(repositories.filter((partition) => partition.replicas_missing > 0));
  const fenced = countPartitions(repositories.filter((partition) => partition.fenced));
  const figure = (label, count, isBad) =>
      div('box', span('faint', label), element('strong', {class: isBad && 'warning'}, count));
  return titled(
      'Cluster',
      cluster.advice.map((advice) => warning(withCode(advice))),
      nodeTable(cluster, repositories),
      heading('Repositories'),
      div('figures',
          figure('All', countPartitions(repositories)),
          figure('Short of replicas', missing, missing > 0),
          figure('Damaged here', fenced, fenced > 0),
          figure('Being copied', cluster.transfers.length)),
      troubles(cluster.partitions),
      heading('Backup'),
      backupFacts(cluster.archive),
      heading('Failing webhooks'),
      webhooks);
}
