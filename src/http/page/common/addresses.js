// The addresses of the views. ../../page_address.h is the server's side.
//
//   /  /PREFIX/                      lists of repositories
//   /NAME  /NAME.git                 the top of a repository
//   /NAME.git/-/VIEW?QUERY#FRAGMENT  its other views
//   /-/VIEW                          views of the server
//   /#/VIEW/NAME?QUERY#FRAGMENT      any of them as a fragment: the way back from a provider
'use strict';

// A proxy may serve the page below a path. Only the page's own links begin with this; those in content have a scheme.
const kRoot = withSingleSlashes(new URL('..', document.currentScript.src).pathname);
// Without ".git", the server may take such a name for one of its routes.
const kNameLikeRoute = /^(livez|readyz|metrics)$|\/(raw|archive)\/|(^|\/)info\/(refs|lfs)|\/git-(upload|receive)-/;

// A link that begins with two slashes would name another host.
function withSingleSlashes(path) {
  return path.replace(/\/+/g, '/');
}

function serverLink(view) {
  return view ? `${kRoot}-/${view}` : kRoot;
}

// Anyone can write a name into an address, and it must not lead out of the root.
function namePath(name) {
  return kRoot + name.split('/').filter((part) => !/^\.{0,2}$/.test(part)).map(encodeURIComponent).join('/');
}

function repositoryLink(name, view = 'repository') {
  if (view === 'repository') {
    return namePath(name) + (kNameLikeRoute.test(name) ? '.git' : '');
  }
  return view === 'prefix' && !kNameLikeRoute.test(name) ? withSingleSlashes(`${namePath(name)}/`) :
                                                           `${namePath(name)}.git/-/${view}`;
}

function isDownloadLink(href) {
  return href.startsWith(kRoot) && /^[^?#]*\.git\/(raw|archive)\b/.test(href.slice(kRoot.length));
}

function isViewLink(href) {
  return href.startsWith(kRoot) && !href.startsWith(apiUrl('')) && !isDownloadLink(href);
}

// Returns the view and the escaped name for a path below the root.
function splitPath(path) {
  if (path === '' || path.startsWith('-/')) {
    return [path.split('/')[1] ?? '', ''];
  }
  const [, name, view = 'repository'] = path.match(/^(.+?)\.git(?:\/-\/([^/]+))?\/?$/) ?? [];
  return name ? [view, name] : path.endsWith('/') ? ['prefix', path.slice(0, -1)] : ['repository', path];
}

function currentAddress() {
  const {search, hash} = location;
  const path = withSingleSlashes(location.pathname);
  const [view, name] = splitPath(path.slice(kRoot.length));
  return {base: path + search, view, name: unescaped(name), query: search.slice(1), fragment: unescaped(hash.slice(1))};
}

function fragmentLink(fragment) {
  return `${currentAddress().base}#${encodeURIComponent(fragment)}`;
}

function addressAsFragment() {
  const {view, name} = currentAddress();
  return `/${view}/${encodeURIComponent(name)}${location.search}` + location.hash;
}

// Returns the link that an address in the form of a fragment stands for, or null for any other address.
function linkInFragment() {
  if (currentAddress().view !== '' || !location.hash.startsWith('#/')) {
    return null;
  }
  const [, view, name, rest = ''] = location.hash.match(/^#\/([^/?#]*)\/?([^?#]*?)\/?([?#].*)?$/);
  if (kServerViews.has(view)) {
    return serverLink(view) + rest;
  }
  return name && kRepositoryViews.has(view) ? repositoryLink(unescaped(name), view) + rest : kRoot;
}
