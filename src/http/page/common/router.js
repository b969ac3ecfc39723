// Shows the view that the address names (addresses.js).
//
// A view is an async function of the place (browse/places.js) that returns {title, content}.
'use strict';

const kServerViews = new Map([
  ['', () => repositoriesView()],
  ['account', credentialsView],
  ['cluster', clusterView],
  ['grants', grantsView],
  ['group', groupView],
  ['groups', groupsView],
  ['new', newRepositoryView],
  ['quotas', quotasView],
  ['user', userView],
  ['users', usersView],
]);

const kRepositoryViews = new Map([
  ['access', accessView],
  ['blame', blameView],
  ['branches', (place) => referencesView(place, kBranches)],
  ['commit', commitView],
  ['compare', compareView],
  ['delete', deletionView],
  ['file', fileView],
  ['file-history', (place) => historyView(place, true)],
  ['fork', forkView],
  ['history', (place) => historyView(place, false)],
  ['mirror', mirrorFormView],
  ['mirrors', mirrorsView],
  ['prefix', prefixView],
  ['pushes', pushesView],
  ['redeliver', redeliveryView],
  ['references', (place) => referencesView(place, kAllReferences)],
  ['rename', renameView],
  ['repository', folderView],
  ['search', searchView],
  ['settings', settingsView],
  ['tags', (place) => referencesView(place, kTags)],
  ['tree', folderView],
  ['webhook', webhookFormView],
  ['webhooks', webhooksView],
]);

// Follows a link to a view. A link to the present address loads the view again, or scrolls to its fragment.
function navigate(href) {
  if (new URL(href, location).href !== location.href) {
    history.pushState(null, '', href);
    return onAddressChange();
  }
  const {fragment} = currentAddress();
  return fragment ? visit.reveal?.(fragment) : redirect(href);
}

// Shows another view in the present entry of the history. A view returns this in place of its content.
function redirect(href) {
  history.replaceState(null, '', href);
  route();
  return never();
}

// For a view that has changed by itself. Adds no entry to the history.
function replaceAddress(href) {
  history.replaceState(history.state, '', href);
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
  showReport();
}

function failureControls(exit) {
  return div('toolbar', button('Try again', () => route()), exit);
}

async function unknownView() {
  return titled('Not found', warning('The web UI has no such view.'), buttonLink(kRoot, 'All repositories'));
}

function refusalView(error, {name, view}, moreExits) {
  const hasRepository = name !== '' && view !== 'repository' && view !== 'prefix';
  const exit =
      hasRepository ? buttonLink(repositoryLink(name), `Go to ${name}`) : buttonLink(kRoot, 'All repositories');
  return titled(
      error.status === 404 ? 'Not found' : 'This did not work',
      warning(error.message),
      failureControls([exit, moreExits]));
}

// The view of the cluster works without a majority, so a 503 leads there, through the sign-in form if necessary.
async function unavailableView(error, address) {
  const caller = await visit.caller.catch(() => undefined);
  const offersSignIn = caller === undefined || (caller === null && address.name === '');
  const offersCluster = caller === undefined || caller?.administrator;
  return (offersSignIn && await outageView(error)) ||
      refusalView(error, address, offersCluster && buttonLink(serverLink('cluster'), 'Cluster'));
}

async function failureView(failure, address) {
  const error = await followForgeLink(failure, address);
  const {name} = address;
  if (error.status === 401) {
    return signInView();
  }
  if (error.status === 503) {
    return unavailableView(error, address);
  }
  const explained = error.status === 404 && name !== '' && await notFoundView(error, address).catch(() => null);
  return explained || refusalView(error, address);
}

function markCurrentPage(view) {
  const isAdministration = /^(users?|groups?|grants|quotas)$/.test(view);
  const current = isAdministration ? 'users' : view === 'cluster' || view === 'account' ? view : '';
  for (const item of document.querySelectorAll('header nav a')) {
    item.ariaCurrent = item.dataset.view === current ? 'page' : null;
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
  const build = view ?? (address.name ? kRepositoryViews : kServerViews).get(address.view) ?? unknownView;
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

async function onAddressChange() {
  notePosition();
  const meant = linkInFragment();
  if (meant) {
    history.replaceState(null, '', meant);
  }
  if (visit?.shownAddress === currentAddress().base) {
    continueVisit();
    scrollToPlace();
  } else {
    await route();
  }
}

function onLinkClick(event) {
  const href = event.target.closest('a')?.getAttribute('href');
  if (href && isViewLink(href) && !event.defaultPrevented && !hasModifier(event) && !event.shiftKey) {
    event.preventDefault();
    navigate(href);
  }
}

document.addEventListener('DOMContentLoaded', () => {
  history.scrollRestoration = 'manual';
  document.querySelectorAll('[data-view]').forEach((anchor) => anchor.href = serverLink(anchor.dataset.view));
  addEventListener('popstate', onAddressChange);
  addEventListener('click', onLinkClick);
  addEventListener('pagehide', storeNotes);
  listenToKeys();
  listenToSession();
  keepAgesCurrent();
  onAddressChange();
});
