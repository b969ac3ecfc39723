// Compares two revisions: the commits that only `rev` has, and its changes since the merge base or against `base` itself.
'use strict';

function compareLink(place, isDirect) {
  return placeLink('compare', place, `&base=${place.base}${isDirect ? '&direct=true' : ''}${whitespaceOption()}`);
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

function nothingChosen() {
  return box(null, placeholder('Choose two branches, tags or commits to see what differs.'));
}

// `rev` has no commit that `base` lacks, so the opposite comparison is usually the one that was meant.
async function containmentNotice(place, isDirect) {
  const swapped = {...place, base: place.rev, rev: place.base};
  const [larger, smaller] = [swapped, place].map((side) => element('strong', {}, revisionName(side)));
  const opposite = await read(placeRoute('commits', swapped, `&base=${swapped.base}&limit=1`));
  if (opposite.commits.length === 0) {
    return revisionName(place) === revisionName(swapped) ? nothingChosen() :
                                                           notice(larger, ' and ', smaller, ' are the same commit.');
  }
  const swap = link(compareLink(swapped, isDirect), 'Swap them');
  return notice(
      larger, ' contains ', smaller, `, and is ${commitCount(opposite)} ahead. `, swap, ' to see what is new.');
}

// A node of 0.4 does not count them.
function commitCount({commit_count: count, commits, next}) {
  return (next && !count ? 'more than ' : '') + counted(count ?? commits.length, 'commit');
}

async function comparison(place, isDirect, {commitsPath, first, diff}) {
  if (place.base === place.rev) {
    return nothingChosen();
  }
  const changes = () => diff instanceof Error ? warning(diff.message) : diffParts(place.name, diff);
  if (first.commits.length === 0 && place.path === '') {
    return [await containmentNotice(place, isDirect), isDirect && changes()];
  }
  return [
    pathNotice(place, compareLink({...place, path: ''})),
    foldingBox('log', true, heading(commitCount(first)), () => commitList(place, commitsPath, first)),
    changes(),
  ];
}

// Keeps the choosers, so that a mistyped revision can be corrected. Fails if the repository is missing.
async function refusedComparisonView(asked, isDirect, error) {
  const place = located(asked, await read(`${repositoryPath(asked.name)}/refs?limit=1`));
  return framed(
      {...place, rev: 'HEAD'}, {tab: 'Compare', title: 'Compare'}, compareBar(place, isDirect), warning(error.message));
}

async function compareView(asked) {
  const base = asked.base || 'HEAD';
  const isDirect = asked.options.has('direct');
  const commitsPath = placeRoute('commits', asked, `&base=${base}&refs=true&limit=20`);
  const keepRefusal = (error) => [400, 404].includes(error.status) ? error : Promise.reject(error);
  // Without a merge base there is no diff, but the choosers and the commits are still of use.
  const [first, diff] = await Promise.all([
    read(commitsPath).catch(nullIfEmpty(asked)).catch(keepRefusal),
    readDiff(asked, `&base=${base}&merge_base=${!isDirect}`).catch((error) => error),
  ]);
  if (!first) {
    return overviewView({...asked, path: ''});
  }
  if (first instanceof Error) {
    return refusedComparisonView({...asked, base}, isDirect, first);
  }
  const place = located({...asked, base}, first);
  const title = `Compare ${revisionName({...place, rev: base})}${isDirect ? '..' : '...'}${revisionName(place)}`;
  const content = await comparison(place, isDirect, {commitsPath, first, diff});
  return framed(place, {tab: 'Compare', title}, compareBar(place, isDirect), content);
}
