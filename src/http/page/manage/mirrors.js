// The mirrors of a repository, with their state.
'use strict';

const kMirrorBadges = {
  ok: 'good',
  late: 'bad',
  partial: 'bad',
  failing: 'bad',
  stopped: 'bad'
};

async function readMirrors(name, options) {
  return (await ask(`mirrors?scope=${encodeURIComponent(name)}`, options)).mirrors;
}

function mirrorPath({repository, name}, deed = '') {
  return `mirrors/${encodeURIComponent(name)}${deed}?repository=${encodeURIComponent(repository)}`;
}

async function syncMirror(mirror, force) {
  const {result, error} = await ask(mirrorPath(mirror, '/sync'), {method: 'POST', body: {force}, parse: lastLineOfJob});
  if (!result) {
    throw new Error(error?.message ?? 'The connection ended, but the run continues.');
  }
  if (result.state !== 'ok') {
    return warning(`The mirror ${mirror.name} has run, and its state is ${result.state}.`);
  }
  const {refs_changed: refs, lfs_files_copied: files} = result;
  const changes =
      isPresent(refs) ? ` This run updated ${counted(refs, 'reference')} and ${counted(files, 'LFS file')}.` : '';
  return confirmation(`The mirror ${mirror.name} is in sync.${changes}`, result);
}

function mirrorControls(mirror) {
  const {repository, name, state, direction, reason} = mirror;
  const victim = direction === 'pull' ? repository : mirror.url;
  const question =
      `Force the mirror ${name}? It rewinds and deletes references of ${victim}.\n\n${withLabels(reason ?? '')}`;
  const remove = async () =>
      confirmation(`The mirror ${name} is removed.`, await ask(mirrorPath(mirror), {method: 'DELETE'}));
  const adopt = async () =>
      confirmation(`The mirror ${name} is yours.`, await ask(mirrorPath(mirror), {method: 'PATCH', body: {}}));
  const adoption = {question: `Resume the mirror ${name} as yours? It pushes to ${mirror.url}.`};
  // Force does not help a pull whose references are protected here. A node of release 0.4.0 names the flag.
  const needsForce =
      state === 'stopped' || (state === 'partial' && (direction === 'push' || / "force" |--force/.test(reason)));
  return [
    awaitsAdoption(mirror) ? changeButton('Adopt', name, adoption, adopt) :
                             state !== 'stopped' && changeButton('Sync now', name, {}, () => syncMirror(mirror, false)),
    needsForce && changeButton('Force sync', name, {question}, () => syncMirror(mirror, true)),
    namedButton('Edit', repositoryLink(repository, 'mirror'), name),
    changeButton(
        'Remove', name, {question: `Remove the mirror ${name} with its credential? All references stay.`}, remove),
  ];
}

function mirrorCard(mirror) {
  const {name, next_unix: next, public_key: key} = mirror;
  return card({
    name,
    state: [mirrorStateBadge(mirror), mirror.running && span('badge', 'running')],
    controls: mirrorControls(mirror),
    warning: [mirror.reason, mirror.warning].filter(Boolean).join('\n') || null,
    details: {
      [mirror.direction === 'pull' ? 'Pulls from' : 'Pushes to']: code(mirror.url),
      'References': code(mirror.refs.join(', ')),
      'LFS files': mirror.lfs === false ? 'left out' :
          mirror.lacks_lfs_files        ? 'some are missing' :
                                          'included',
      'Interval': withUnit(mirror.every_seconds, kTimeUnits),
      'Last success': lastMirrorSuccess(mirror),
      'Next run': next && moment(next),
      'Added by': mirror.added_by,
      'Deploy key': key && copyable(`Deploy key of ${name}`, key),
    },
  });
}

function mirrorsView(asked) {
  return repositorySection(asked, {section: 'Mirrors'}, async ({name}) => {
    const mirrors = await readMirrors(name);
    const cards = watchedCards(mirrors, {
      load: () => readMirrors(name),
      render: mirrorCard,
      isAtWork: ({running, state, next_unix: next}) => running || state === 'unchecked' || isSoon(next),
    });
    const empty = 'There is no mirror. One follows a repository on another server, or keeps one there up to date.';
    return [
      sectionHead('Mirrors', buttonLink(repositoryLink(name, 'mirror'), 'New mirror', {class: 'button primary'})),
      mirrors.length > 0 ? cards : box(null, placeholder(empty)),
    ];
  });
}
