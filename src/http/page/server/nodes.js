// The table of nodes, for the view of the cluster.
'use strict';

function milliseconds(micros) {
  return micros === null ? 'unknown' : `${(micros / 1000).toFixed(1)} ms`;
}

function roundTrip({node, round_trip_micros: micros}) {
  return div('unbroken', micros === null ? `none to node ${node}` : `${milliseconds(micros)} to node ${node}`);
}

// `verdict` is the node's item in the member `health`, which an earlier release lacks.
function nodeState(node, verdict) {
  if (!(verdict?.answers ?? node.alive)) {
    return span('badge bad', 'does not answer');
  }
  const state = node.drained ? 'drained' : node.leaving ? 'leaving' : 'running';
  const isFine = state === 'running' && verdict?.troubles.length === 0 && node.handicaps.length === 0;
  return [
    span(isFine ? 'badge good' : 'badge', state),
    verdict?.troubles.length > 0 && [' ', span('badge bad', 'in trouble')],
    node.handicaps.map(({what}) => div('warning', what)),
  ];
}

// The bar is full when the node refuses pushes, so it leaves out the reserve. Releases up to 0.3.0 report no `disk`.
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

function nodeRow(node, {partitions, health}) {
  const isLed = ({repositories, leader, sleeps}) => repositories.length > 0 && leader === node.id && !sleeps;
  const isBehind = ({replicas}) => replicas.some((one) => one.node === node.id && one.behind > 0);
  return [
    node.id,
    [
      node.http,
      node.zone !== '' && div('byline', `zone ${node.zone}`),
      node.read_replica && div('byline', 'read replica')
    ],
    nodeState(node, health?.nodes.find(({id}) => id === node.id)),
    diskBar(node),
    countPartitions(partitions.filter(isLed)),
    countPartitions(partitions.filter(isBehind)),
    milliseconds(node.alive ? node.sync_micros : null),  // Its last report may be old.
    node.alive && node.links.map(roundTrip),
    node.release ?? 'unknown',
  ];
}

function nodeTable(cluster) {
  const heads = ['Node', 'Address', 'State', 'Disk', 'Leads', 'Replicas behind', 'Sync', 'Round trips', 'Release'];
  return table(heads, cluster.nodes.map((node) => nodeRow(node, cluster)));
}
