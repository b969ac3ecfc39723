// Places in a repository, and the links and routes to them.
//
// A place is {name, rev, path}. Its `rev` and `path` stay escaped, because they are bytes that need not be UTF-8.
'use strict';

// Anyone can write an address, and it must not add parameters to a request.
function escapedValue(text) {
  return text.replace(/[^\w%/.~-]+/g, encodeURIComponent).replace(/%2F/gi, '/');
}

// The place also gets `base`, for a comparison, and the decoded `options` of its view.
function parsePlace({name, query}) {
  const value = (key) => escapedValue(query.match(new RegExp(`(?:^|&)${key}=([^&]*)`))?.[1] ?? '');
  const path = value('path').replace(/^\/+|\/+$/g, '');
  return {name, rev: value('rev') || 'HEAD', path, base: value('base'), options: new URLSearchParams(query)};
}

// Adds what every answer reports: the repository's present name, the branch of HEAD, and whether it is a mirror.
function located(place, {repository = place.name, head, is_mirror: isMirror}) {
  return {...place, name: repository, head, isMirror, formerName: repository === place.name ? null : place.name};
}

// The same for the answer that describes the repository.
function locatedIn(place, {name, head, is_mirror}) {
  return located(place, {repository: name, head: head.replace(/^ref: /, ''), is_mirror});
}

function escapedPath(text) {
  return text.split('/').map(encodeURIComponent).join('/');
}

function placeLink(view, {name, rev, path}, more = '') {
  return `${repositoryLink(name, view)}?rev=${rev}${path ? `&path=${path}` : ''}${more}`;
}

function topLink({name, rev}) {
  return rev === 'HEAD' ? repositoryLink(name) : placeLink('tree', {name, rev});
}

function entryLink(place, type, path) {
  return placeLink(type === 'folder' ? 'tree' : 'file', {...place, path});
}

function commitLink(name, id) {
  return element('a', {class: 'id', href: placeLink('commit', {name, rev: id})}, shortId(id));
}

function subjectLink(name, {id, subject}, more = '') {
  const href = placeLink('commit', {name, rev: id}, more);
  return element('a', {class: 'subject cut', href, title: subject}, subject || '(no subject)');
}

function placeRoute(resource, {name, rev, path}, more = '') {
  return `${repositoryPath(name)}/${resource}?rev=${rev}&path=${path ?? ''}${more}`;
}

// An archive has the commit that is shown. That of a tag keeps the tag's name, if the URL of a download can take it.
function forDownload(place, commit) {
  return /^refs\/tags\/[\w./-]+$/.test(place.rev) ? place : {...place, rev: commit};
}

function rawUrl({name, rev, path}) {
  return `${namePath(name)}.git/raw/${rev}/${path}`;
}

function archiveUrl(place, format) {
  if (place.path) {
    return apiUrl(placeRoute('archive', place, `&format=${format}&lfs=true`));
  }
  return `${namePath(place.name)}.git/archive/${place.rev}.${format}`;
}

function shortReference(reference) {
  return reference.replace(/^refs\/(heads|tags)\//, '');
}

function fullRevision({rev, head}) {
  return rev === 'HEAD' && head ? head : unescaped(rev);
}

function revisionName(place) {
  return shortReference(fullRevision(place)).replace(/^[0-9a-f]{40,}/, shortId);
}

function revisionIcon(revision) {
  return icon(revision.startsWith('refs/tags/') ? 'tag' : /^[0-9a-f]{7,}\b/.test(revision) ? 'commit' : 'branch');
}

// "src/tax.py at main"
function placeTitle(place) {
  return place.path ? `${unescaped(place.path)} at ${revisionName(place)}` : revisionName(place);
}
