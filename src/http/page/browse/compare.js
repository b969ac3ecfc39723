// Compares two revisions: the commits that only `rev` has, and its changes since the merge base or against `base` itself.
'use strict';

function compareLink(place, isDirect) {
  return placeLink('compare', place, `&base=${place.base}${isDirect ? '&direct=true' : ''}`);
}

function compareBar(place, isDirect) {
  const linkWith = (change) => compareLink({...place, ...change}, isDirect);
  return div(
      'toolbar anchor',
      revisionChooser({...place, rev: place.base}, (base) => linkWith({base}), 'from'),
      buttonLink(linkWith({base: place.rev, rev: place.base}), icon('compare'), iconOnly('Swap')),
      revisionChooser(place, (rev) => linkWith({rev}), 'to'),
      div('controls', checkbox('Since the merge base', !isDirect, () => navigate(compareLink(place, !isDirect)))));
}

function comparison(place, commitsPath, first, diff) {
  if (place.base === place.rev) {
    return box(null, placeholder('Choose two branches, tags or commits to see what differs.'));
  }
  const count = heading(first.next && 'More than ', counted(first.commits.length, 'commit'));
  return [
    pathNotice(place, compareLink({...place, path: ''})),
    foldingBox('log', true, count, () => commitList(place, commitsPath, first)),
    diff instanceof Error ? warning(diff.message) : diffParts(place.name, diff),
  ];
}

async function compareView(asked) {
  const base = asked.base || 'HEAD';
  const isDirect = asked.options.has('direct');
  const commitsPath = placeRoute('commits', asked, `&base=${base}&refs=true&limit=20`);
  // Without a merge base there is no diff, but the choosers and the commits are still of use.
  const [first, diff] = await Promise.all([
    read(commitsPath).catch(nullIfEmpty(asked)),
    readDiff(asked, `&base=${base}&merge_base=${!isDirect}`).catch((error) => error),
  ]);
  if (!first) {
    return overviewView({...asked, path: ''});
  }
  const place = located({...asked, base}, first);
  const title = `Compare ${revisionName({...place, rev: base})}${isDirect ? '..' : '...'}${revisionName(place)}`;
  return framed(
      place, {tab: 'Compare', title}, compareBar(place, isDirect), comparison(place, commitsPath, first, diff));
}
