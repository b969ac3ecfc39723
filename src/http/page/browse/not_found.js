// What the page offers after a 404 for a repository or a path.
'use strict';

const kViewsOfPaths = ['blame', 'file', 'tree'];

// The last commit that changed a missing path has removed it.
async function removalNote(place, view) {
  const {commits: [commit]} = await read(placeRoute('commits', place, '&limit=1'));
  if (!commit?.parents.length) {
    return null;
  }
  const before = link(placeLink(view, {...place, rev: commit.parents[0]}), 'Show its last version');
  return notice('Commit ', commitLink(place.name, commit.id), ' deleted or renamed it. ', before);
}

// Fails if the revision is missing, too.
async function missingPathView(asked, view) {
  const place = located(asked, await readFolder({...asked, path: ''}, 1));
  const top = link(topLink(place), 'Go to the top folder');
  return framed(
      place,
      {tab: 'Files', title: `No ${placeTitle(place)}`},
      placeBar(view, place),
      box(null, placeholder(code(unescaped(place.path)), ` does not exist at ${revisionName(place)}. `, top)),
      later(div('results'), removalNote(place, view).catch(() => null)));
}

async function missingRepositoryView(error, address) {
  const {name, view, query, fragment} = address;
  if (view === 'repository' && await isKnownPrefix(name)) {
    return redirect(repositoryLink(name, 'prefix'));
  }
  const {repositories} = await read('repositories');
  const similar =
      repositories.filter((other) => other.name !== name && other.name.toLowerCase() === name.toLowerCase());
  const rest = (query && `?${query}`) + (fragment && `#${encodeURIComponent(fragment)}`);
  const [, stem, meant] = name.match(/^(.+)\/-\/([a-z]+)$/) ?? [];
  if (view === 'repository' && kRepositoryViews.has(meant)) {  // The address lacks `.git`.
    return redirect(repositoryLink(stem, meant) + rest);
  }
  const offer = (other) => notice('Did you mean ', link(repositoryLink(other.name, view) + rest, other.name), '?');
  const isLinkIntoRepository = forgeReadings(address).some((reading) => reading.rest.length > 0);
  const create = similar.length === 0 && !isLinkIntoRepository && mayCreate(await visit.caller, name) &&
      creationButton('Create it', name);
  return titled(
      'Not found',
      warning(error.message),
      similar.map(offer),
      failureControls([buttonLink(kRoot, 'All repositories'), create]));
}

// Returns null if it has nothing to add to the server's message.
async function notFoundView(error, address) {
  if (!(await read(repositoryPath(address.name)).catch(nullIf(404)))) {
    return missingRepositoryView(error, address);
  }
  const place = parsePlace(address);
  return place.path && kViewsOfPaths.includes(address.view) ? missingPathView(place, address.view) : null;
}
