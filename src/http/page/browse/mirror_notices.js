// What the top of a repository and the view of the cluster report about mirrors.
//
// Every reader learns that a repository is a mirror. URLs, states and reasons need the right to list mirrors.
'use strict';

function mirrorStateBadge({state}) {
  return span(`badge ${kMirrorBadges[state] ?? ''}`, state);
}

function lastMirrorSuccess({last_success_unix: seconds}) {
  return seconds === null ? 'none known' : time(seconds * 1e6);
}

function awaitsAdoption({state, direction, deleted_owner: deleted}) {
  return state === 'paused' && direction === 'push' && Boolean(deleted);
}

// The server gives no reason for some states.
function mirrorExplanation(mirror) {
  const {state, reason} = mirror;
  const meanings = {
    unchecked: 'No run has finished yet.',
    late: 'A run is overdue.',
    paused: awaitsAdoption(mirror) ? `Its owner ${mirror.deleted_owner} was deleted, and it waits to be adopted.` :
                                     'It was restored from a backup, and waits for a sync.',
  };
  return serverText(meanings[state] ?? reason ?? '');
}

function mirrorNotice(mirror) {
  const {repository, name, direction, url, state} = mirror;
  const isFine = (state === 'ok' || state === 'unchecked') && !mirror.warning;
  if (isFine && direction === 'push') {
    return null;
  }
  const text = [
    mirrorStateBadge(mirror),
    ' The mirror ',
    link(repositoryLink(repository, 'mirrors'), name),
    direction === 'pull' ? ' pulls from ' : ' pushes to ',
    code(url),
    '. Last success: ',
    lastMirrorSuccess(mirror),
    '.',
    state !== 'ok' && span('line-of-its-own', mirrorExplanation(mirror)),
    mirror.warning && span('line-of-its-own', serverText(mirror.warning)),
  ];
  return isFine ? notice(text) : warning(text);
}

// `repository` is the answer that describes it. Only a caller who may list its mirrors gets `mirror_count`.
function mirrorNotices({name, is_mirror: isMirror, mirror_count: count}) {
  if (!count) {
    return isMirror && notice('This repository is a mirror of one on another server. Push your changes there.');
  }
  const failed = (error) => warning(`The state of the mirrors is unknown: ${error.message}`);
  return later(div('mirror-notices'), readMirrors(name).then((mirrors) => mirrors.map(mirrorNotice), failed));
}
