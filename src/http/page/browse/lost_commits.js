// The commits that a force push or a deletion took from a reference, and the form that brings them back as a branch.
'use strict';

function isObjectId(value) {
  return value !== null && !value.startsWith('ref: ');
}

function mayHaveLostCommits(event) {
  return isObjectId(event.old) && (event.new === null || event.forced !== false);
}

// A deleted reference, or one whose new commit is gone, is compared with the default branch.
// Returns {base, path, first}, or null if the former commit cannot be read.
async function readLostCommits(name, event) {
  for (const base of [event.new, 'HEAD', ''].filter(isPresent)) {
    const path = placeRoute('commits', {name, rev: event.old}, `${base && `&base=${base}`}&refs=true&limit=10`);
    const first = await read(path).catch(nullIf(404));
    if (first) {
      return {base, path, first};
    }
  }
  return null;
}

function lostCommitsSummary(event, base, {commit_count: count, commits, head}) {
  const where = base === 'HEAD' ? shortReference(head ?? base) : `the new ${shortReference(event.ref)}`;
  if (commits.length === 0) {
    return `No commit was lost: ${where} has them all.`;
  }
  return count ? `${counted(count, 'commit')} ${count === 1 ? 'is' : 'are'} not in ${where}.` :
                 `The history of the former ${shortReference(event.ref)}:`;
}

function suggestedBranch(event) {
  const short = shortReference(event.ref).replace(/^refs\//, '');
  return event.new === null && event.ref.startsWith(kBranches.prefix) ? short : `${short}-before-${event.lsn}`;
}

// The request is a push that only creates, so rules apply and no branch is overwritten.
function bringBackForm(name, event, commit) {
  const create = async (branch) => {
    const ref = kBranches.prefix + branch;
    const body = {refs: [{ref, old: null, new: commit}]};
    const {messages} = await ask(`${repositoryPath(name)}/refs`, {method: 'POST', body});
    const created = link(topLink({name, rev: escapedPath(ref)}), branch);
    return notice('The branch ', created, ' was created at ', commitLink(name, commit), '. ', messages);
  };
  const field = textField('New branch', 'ref', {required: true, value: suggestedBranch(event)});
  return submitting('Bring back', field, ({ref}) => reported(() => create(ref ?? '')));
}

function bringBackOffer(place, event, commit, caller) {
  if (place.isMirror) {
    return hint('A mirror takes no pushes. To keep these commits, fetch ', code(commit), '.');
  }
  return mayPush(caller, place.name) ? bringBackForm(place.name, event, commit) :
                                       hint('With the level write you can bring them back as a branch.');
}

async function lostCommitsContent(place, event, key) {
  const [lost, caller] = await Promise.all([readLostCommits(place.name, event), visit.caller]);
  if (!lost) {
    return warning(
        'The former commit cannot be read. It was pruned or purged, or only administrators may name it. ',
        'A backup may still have it.');
  }
  const {base, path, first} = lost;
  const hasCommits = first.commits.length > 0;
  return [
    paragraph(lostCommitsSummary(event, base, first)),
    (hasCommits || event.new === null) && bringBackOffer(place, event, first.commit, caller),
    hasCommits && box(null, commitList({name: place.name, path: ''}, path, first, `commits of ${key}`)),
  ];
}

// Loads when it first opens.
function lostCommits(place, event) {
  const key = `lost ${event.lsn} ${event.ref}`;
  const load = () => later(div('padded', hint('Loading…')), lostCommitsContent(place, event, key));
  return div('lost', foldingBox(key, false, 'Lost commits', load));
}
