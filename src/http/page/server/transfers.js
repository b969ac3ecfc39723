// The copies and moves of replicas, for the view of the cluster.
'use strict';

function copyProgress({bytes_done: done, bytes}) {
  const bar = element('progress', {value: bytes > 0 && done, max: bytes > 0 && bytes, 'aria-label': 'Copied'});
  return div('gauge', bar, bytes > 0 ? `${size(done)} of ${size(bytes)}` : 'running');
}

// `replica` is missing until the group has added it.
function replicaProgress(replica) {
  if (!replica) {
    return 'waits for its turn';
  }
  if (replica.copy) {
    return copyProgress(replica.copy);
  }
  if (replica.behind === null) {
    return 'unknown: no leader reports it';
  }
  if (replica.behind > 0) {
    return `lacks ${replica.behind.toLocaleString('en')} of the log's entries`;
  }
  return replica.votes ? 'copied; the former replica is being removed' : 'copied; waits for its vote';
}

// The cluster's own moves show as new replicas. Those of read replicas, and the catalog's spare ones, get no vote.
function transfersOfPartition(partition, readReplicas) {
  const {move, replicas} = partition;
  const transfer = (what, replica) => ({subject: partition, what, replica});
  const willVote = (node) => partition.repositories.length > 0 && !readReplicas.has(node);
  const isNew = ({node, votes, copy}) => node !== move?.to && (copy || (!votes && willVote(node)));
  const describe = ({node, copy}) =>
      copy ? `Copy from node ${copy.from} to node ${node}` : `New replica on node ${node}`;
  const ordered =
      move && transfer(`Move from node ${move.from} to node ${move.to}`, replicas.find(({node}) => node === move.to));
  return [ordered, ...replicas.filter(isNew).map((one) => transfer(describe(one), one))].filter(isPresent);
}

// The nodes that are being emptied come first, and then the running copies.
function listTransfers({nodes, partitions}) {
  const readReplicas = new Set(nodes.filter((node) => node.read_replica).map(({id}) => id));
  const departure = ({id}) => {
    const isThere = ({repositories, replicas}) => repositories.length > 0 && replicas.some(({node}) => node === id);
    return {what: `Move away from node ${id}`, left: countPartitions(partitions.filter(isThere))};
  };
  const departures = nodes.filter((node) => node.leaving || node.drained).map(departure);
  const transfers = partitions.flatMap((partition) => transfersOfPartition(partition, readReplicas));
  transfers.sort((a, b) => Boolean(b.replica?.copy) - Boolean(a.replica?.copy));
  return [...departures.filter(({left}) => left > 0), ...transfers];
}

function transferTable(transfers) {
  const row = ({subject, what, replica, left}) => subject ? [partitionName(subject), what, replicaProgress(replica)] :
                                                            ['(all)', what, `${counted(left, 'replica')} left`];
  return transfers.length > 0 &&
      [heading('Copies and moves'), shortTable(['Repository', 'Transfer', 'Progress'], transfers, row)];
}
