// Shows the view that the address names: #/VIEW/REPOSITORY?QUERY#FRAGMENT.
//
// A view is an async function of the place (browse/places.js) that returns {title, content}.
'use strict';

const kViews = new Map([
  ['account', credentialsView],
  ['blame', blameView],
  ['branches', (place) => referencesView(place, kBranches)],
  ['cluster', clusterView],
  ['commit', commitView],
  ['compare', compareView],
  ['file', fileView],
  ['file-history', (place) => historyView(place, true)],
  ['history', (place) => historyView(place, false)],
  ['pushes', pushesView],
  ['references', (place) => referencesView(place, kAllReferences)],
  ['repository', folderView],
  ['search', searchView],
  ['tags', (place) => referencesView(place, kTags)],
  ['tree', folderView],
]);

function currentAddress() {
  // Some chat programs escape the second "#" of a link.
  const [, target = '', fragment = ''] = location.hash.replace(/%23(L\d+(-L?\d+)?)$/, '#$1').split('#');
  const [, view, name, query] = target.match(/^\/?([^/?]*)\/?([^?]*?)\/?(?:\?(.*))?$/);
  return {base: `#${target || '/'}`, view, name: unescaped(name), query: query ?? '', fragment: unescaped(fragment)};
}

function fragmentLink(fragment) {
  return `${currentAddress().base}#${encodeURIComponent(fragment)}`;
}

// For a view that has changed by itself. Adds no entry to the history.
function replaceAddress(hash) {
  history.replaceState(history.state, '', hash);
  visit.shownAddress &&= currentAddress().base;
}

function titled(title, ...content) {
  return {title, content: [element('h1', {}, title), content]};
}

function setTitle(title) {
  document.title = `${title} - Quorate`;
}

function show({title, content}) {
  setTitle(title);
  announce(title);
  fill(main, content).removeAttribute('aria-busy');
  scrollTo(0, 0);
  focusNewView();
}

function failureControls(exit) {
  return div('toolbar', button('Try again', () => route()), exit);
}

async function failureView(error, address) {
  const {name, view} = address;
  if (error.status === 401) {
    return signInView();
  }
  const explained = error.status === 404 && name !== '' && await notFoundView(error, address).catch(() => null);
  if (explained) {
    return explained;
  }
  const hasRepository = name !== '' && view !== 'repository';
  const exit = hasRepository ? buttonLink(repositoryLink(name), `Go to ${name}`) : buttonLink('#/', 'All repositories');
  return titled(
      error.status === 404 ? 'Not found' : 'This did not work', warning(error.message), failureControls(exit));
}

function markCurrentPage(view) {
  const current = view === 'cluster' || view === 'account' ? `#/${view}` : '#/';
  for (const item of document.querySelectorAll('header nav a')) {
    item.ariaCurrent = item.hash === current ? 'page' : null;
  }
}

function scrollToPlace() {
  const {position} = visit.notes;
  visit.reveal?.(currentAddress().fragment);
  if (position) {
    restorePosition(position);
  }
}

// Late parts can move the place. The page scrolls again after them, unless the reader has taken over.
async function scrollWhenLoaded() {
  const {signal, pending} = visit;
  let isTakenOver = false;
  for (const type of ['wheel', 'pointerdown', 'keydown']) {
    addEventListener(type, () => isTakenOver = true, {signal, once: true, passive: true});
  }
  scrollToPlace();
  while (pending.length > 0) {
    await pending.shift();
    if (!signal.aborted && !isTakenOver) {
      scrollToPlace();
    }
  }
}

// `view` replaces the one that the address names.
async function route(view) {
  beginVisit();
  const {signal} = visit;
  const address = currentAddress();
  main.setAttribute('aria-busy', 'true');
  identifyCaller();
  const build = view ?? kViews.get(address.view) ?? repositoriesView;
  const built = await build(parsePlace(address)).catch((error) => failureView(error, address));
  if (signal.aborted) {
    return;
  }
  markCurrentPage(address.view);
  showStale();
  show(built);
  visit.shownAddress = address.base;
  if (address.fragment || visit.notes.position) {
    scrollWhenLoaded();
  }
}

function onAddressChange() {
  notePosition();
  if (visit.shownAddress === currentAddress().base) {
    continueVisit();
    scrollToPlace();
  } else {
    route();
  }
}

// The browser reports no change for a link to the present address. Such a link loads the view again.
function onLinkToHere(event) {
  if (event.target.closest('a')?.href !== location.href || event.defaultPrevented || hasModifier(event)) {
    return;
  }
  event.preventDefault();
  const {fragment} = currentAddress();
  if (fragment) {
    visit.reveal?.(fragment);
  } else {
    history.replaceState(null, '');
    route();
  }
}

document.addEventListener('DOMContentLoaded', () => {
  history.scrollRestoration = 'manual';
  addEventListener('hashchange', onAddressChange);
  addEventListener('click', onLinkToHere);
  addEventListener('pagehide', storeNotes);
  listenToKeys();
  listenToSession();
  route();
});
