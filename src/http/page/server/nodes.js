// The table of nodes, for the view of the cluster.
'use strict';

function milliseconds(micros) {
  return micros === null ? 'unknown' : `${(micros / 1000).toFixed(1)} ms`;
}

function roundTrip({node, round_trip_micros: micros}) {
  return div('unbroken', `${milliseconds(micros)} to node ${node}`);
}

// `verdict` is the node's item in the member `health`.
function nodeState(node, verdict) {
  if (!verdict.answers) {
    return span('badge bad', 'does not answer');
  }
  const state = node.drained ? 'drained' : node.leaving ? 'leaving' : 'running';
  const isFine = state === 'running' && verdict.troubles.length === 0 && node.handicaps.length === 0;
  return [
    span(isFine ? 'badge good' : 'badge', state),
    verdict.troubles.length > 0 && [' ', span('badge bad', 'in trouble')],
    node.handicaps.map(({what}) => div('warning', what)),
  ];
}

// The bar is full when the node refuses pushes, so it leaves out the reserve.
function diskBar({id, disk, spare_bytes: spare}) {
  if (spare === null) {
    return 'unknown';
  }
  const share = disk && (spare === 0 ? 1 : disk.used_bytes / (disk.used_bytes + spare));
  const attributes = {value: share, low: 0.8, high: 0.95, optimum: 0, 'aria-label': `Disk of node ${id}`};
  return div(
      'gauge',
      disk && element('meter', attributes),
      disk && [span('unbroken', `${size(disk.used_bytes)} used,`), ' '],
      spare === 0 ? span('warning', 'full') : span('unbroken', `${size(spare)} left`));
}

// Only a leader knows how far a replica is behind. Sleeping partitions were not read.
function replicasBehind({id}, partitions) {
  const count = (matches) => countPartitions(
      partitions.filter(({replicas, sleeps}) => !sleeps && replicas.some((one) => one.node === id && matches(one))));
  const [known, unknown] = [count(({behind}) => behind > 0), count(({behind}) => behind === null)];
  return unknown === 0 ? known : [known > 0 && `${known}, and `, `${unknown} unknown`];
}

// What the cluster remembers of a node that does not answer may be old, such as the partitions that it led.
function nodeRow(node, {partitions, health}) {
  const verdict = health.nodes.find(({id}) => id === node.id);
  const ifAnswers = (cell) => verdict.answers ? cell : 'unknown';
  const isLed = ({repositories, leader, sleeps, available}) =>
      repositories.length > 0 && leader === node.id && available && !sleeps;
  return [
    node.id,
    [
      node.http,
      node.zone !== '' && div('byline', `zone ${node.zone}`),
      node.read_replica && div('byline', 'read replica')
    ],
    nodeState(node, verdict),
    ifAnswers(diskBar(node)),
    ifAnswers(countPartitions(partitions.filter(isLed))),
    ifAnswers(replicasBehind(node, partitions)),
    ifAnswers(milliseconds(node.sync_micros)),
    ifAnswers(node.links.map(roundTrip)),
    node.release ?? 'unknown',
  ];
}

function nodeTable(cluster) {
  const heads = ['Node', 'Address', 'State', 'Disk', 'Leads', 'Replicas behind', 'Sync', 'Round trips', 'Release'];
  return table(heads, cluster.nodes.map((node) => nodeRow(node, cluster)));
}
