// Leads links in the style of GitHub, GitLab and Gitea to their views: /NAME[.git][/-]/WORD/REST.
//
// Such an address is first taken for the name of a repository. Only if the caller can read none of that name, the page
// tries the shorter names. It uses the caller's own requests, so it reveals no repository. ../../page_address.cc knows
// the same words.
'use strict';

const kForgeNamesTried = 8;
const kForgeRevisionParts = 12;
// The words that REV/PATH follows, with their views.
const kForgeViewsOfPaths = new Map([
  ['blame', 'blame'],
  ['blob', 'file'],
  ['commits', 'history'],
  ['raw', 'file'],
  ['src', 'file'],
  ['tree', 'tree'],
]);
// Gitea writes the kind of a revision before it.
const kGiteaKinds = new Map([['branch', 'refs/heads/'], ['tag', 'refs/tags/'], ['commit', '']]);

// Like a place, they stay escaped. GitLab and Gitea may escape the slashes of a branch.
function forgeSegments({name}) {
  let path = withSingleSlashes(location.pathname).slice(kRoot.length);
  if (kNameLikeRoute.test(name)) {
    path = path.replace(/\.git$/, '');  // repositoryLink() has added it, for example after a sign-in.
  }
  return escapedValue(path).split('/').filter(Boolean);
}

function isForgeView(word, rest) {
  if (rest.length === 0) {
    return ['branches', 'commits', 'compare', 'releases', 'tags'].includes(word);
  }
  return word === 'src' ? kGiteaKinds.has(rest[0]) && rest.length > 1 :
                          kForgeViewsOfPaths.has(word) || word === 'commit' || isForgeView(word, []);
}

// The ways to read the address as {name, word, rest}, with the shortest name first.
function forgeReadings(address) {
  const segments = ['repository', 'prefix'].includes(address.view) && address.name ? forgeSegments(address) : [];
  const reading = (word, i) => {
    const name = unescaped(segments.slice(0, i).join('/')).replace(/(\.git)?(\/-)?$/, '');
    const rest = segments.slice(i + 1);
    return name && isForgeView(word, rest) ? [{name, word, rest}] : [];
  };
  return segments.flatMap(reading).slice(0, kForgeNamesTried);
}

// The references that REV/PATH may begin with, as {ref, rev, path}, with the preferred one first.
function forgeRevisions({word, rest}) {
  const along = (prefix, parts, isExact) => parts.slice(0, kForgeRevisionParts).map((_, i) => {
    const name = parts.slice(0, i + 1).join('/');
    return {ref: prefix + name, rev: isExact ? prefix + name : name, path: parts.slice(i + 1).join('/')};
  });
  const [first, ...others] = rest;
  if (!kForgeViewsOfPaths.has(word) || rest.length === 0 || /^(HEAD|[0-9a-f]{40}|[0-9a-f]{64})$/.test(first)) {
    return [];
  }
  if (first === 'refs') {
    return along('', rest);
  }
  const typed = kGiteaKinds.get(first) ? along(kGiteaKinds.get(first), others, true) : [];
  const kind = new URLSearchParams(location.search).get('ref_type');  // GitLab's.
  const kinds = kind === 'heads' || kind === 'tags' ? [kind] : ['heads', 'tags'];
  return word === 'src' ? typed : [...kinds.flatMap((one) => along(`refs/${one}/`, rest, one === kind)), ...typed];
}

// For an id, or a name that the view will report as missing.
function forgeRevisionWithoutReference(rest) {
  const [rev = 'HEAD', ...path] = rest.slice(kGiteaKinds.has(rest[0]) && rest.length > 1 ? 1 : 0);
  return {rev, path: path.join('/')};
}

// Fails unless the caller may read the repository.
async function findForgePlace(reading) {
  const revisions = forgeRevisions(reading);
  const query = revisions.length > 0 ? `names=${revisions.map(({ref}) => ref).join(':')}` : 'limit=1';
  const {refs} = await read(`${repositoryPath(reading.name)}/refs?${query}`);
  const exists = ({ref}) => refs.some((one) => one.ref === unescaped(ref));
  const {rev, path} = revisions.find(exists) ?? forgeRevisionWithoutReference(reading.rest);
  return {name: reading.name, rev, path};
}

function forgeComparison(name, range) {
  const asked = new URLSearchParams(location.search);
  const [from, to] = ['from', 'to'].map((key) => escapedPath(asked.get(key) ?? ''));  // GitLab's.
  if (!range && !to) {
    return repositoryLink(name, 'compare') + location.search;
  }
  const [, base = from, dots, rev = range || to] = range.match(/^(.*?)(\.\.\.?)(.*)$/) ?? [];
  return compareLink(
      {name, base: base || 'HEAD', rev: rev || 'HEAD'}, dots === '..' || asked.get('straight') === 'true');
}

function forgeTarget({name, word, rest}, place) {
  switch (word) {
    case 'branches':
      return repositoryLink(name, 'branches') + location.search;
    case 'commit':
      return placeLink('commit', {name, rev: rest.join('/').replace(/\.(diff|patch)$/, '')}, whitespaceOption());
    case 'compare':
      return forgeComparison(name, rest.join('/'));
    case 'releases':
    case 'tags': {
      const tag = rest.slice(word === 'releases' && rest[0] === 'tag' ? 1 : 0).join('/');
      const isList = !tag || (word === 'releases' && tag === 'latest');
      return isList ? repositoryLink(name, 'tags') + location.search : topLink({name, rev: `refs/tags/${tag}`});
    }
  }
  const view = kForgeViewsOfPaths.get(word);
  const source = view === 'file' && new URLSearchParams(location.search).get('plain') === '1' ? '&source=true' : '';
  // GitHub's links to lines may have columns.
  const fragment = location.hash.replace(/^(#L\d+)C\d+/, '$1').replace(/^(#L\d+-L\d+)C\d+$/, '$1');
  return placeLink(place.path || view === 'history' ? view : 'tree', place, source) + fragment;
}

// Called after the view of `address` has failed. Redirects, or returns the failure to show.
async function followForgeLink(error, address) {
  const isRefusal = ({status}) => [400, 401, 403, 404].includes(status);
  const readings = isRefusal(error) ? forgeReadings(address) : [];
  if (readings.length === 0) {
    return error;
  }
  // The failure may be that of a revision in a repository which has the whole name.
  const whole = {name: address.name, word: '', rest: []};
  const [named, ...places] = await Promise.all([whole, ...readings].map((one) => findForgePlace(one).catch((e) => e)));
  const last = places.findLastIndex((place) => !(place instanceof Error && isRefusal(place)));
  if (!(named instanceof Error) || last < 0) {
    return error.status === 400 && named instanceof Error ? places[0] : error;
  }
  return places[last] instanceof Error ? places[last] : redirect(forgeTarget(readings[last], places[last]));
}
