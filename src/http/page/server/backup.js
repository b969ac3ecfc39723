// The state of the backup, for the view of the cluster. The server's advice names what is not archived.
'use strict';

// As in `quorate cluster status`: changes arrive in pieces.
const kArchivedSeconds = 15;
const kRehearsalsNamed = 5;

function archiveState({failing, unknown, behind_seconds: behind, nodes_without: without}) {
  if (failing.length > 0 || without.length > 0) {
    return span('badge bad', 'not complete');
  }
  if (unknown) {
    return [span('badge', 'unknown'), ` ${unknown}`];
  }
  const lag = behind < 120 ? counted(behind, 'second') : counted(Math.floor(behind / 60), 'minute');
  return behind < kArchivedSeconds ? span('badge good', 'up to date') : span('badge', `${lag} behind`);
}

function rehearsalState(
    {interval_seconds: interval, oldest_seconds: oldest, pending, failing, without_room: tooLarge}) {
  const failed = [...failing, ...tooLarge];
  if (failed.length > 0) {
    const line = ({what, reason}) => div('warning', `${what}: ${reason}`);
    return [span('badge bad', `${failed.length} not passed`), failed.slice(0, kRehearsalsNamed).map(line)];
  }
  if (interval === 0 || pending > 0) {
    return span('badge', interval === 0 ? 'off' : `${pending} pending`);
  }
  return [span('badge good', 'all passed'), ` within ${counted(Math.ceil(oldest / 86400) || 1, 'day')}`];
}

function backupFacts(archive) {
  if (!archive) {
    return paragraph('No node reports a backup. Set ', code('backup.target'), ' on every node.');
  }
  return facts({
    'Archive': archiveState(archive),
    'Rehearsed restores': archive.rehearsals ? rehearsalState(archive.rehearsals) : span('badge', 'unknown'),
    'Old files': archive.not_expired && span('warning', `do not expire: ${archive.not_expired}`),
  });
}
