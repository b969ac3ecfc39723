// Text in Git LFS. The routes `text` and `markdown` return the pointer, so the content takes another request.
'use strict';

const kLfsBytesShown = 1 << 20;

// Replaces the pointer in an answer of the route `text` with the content, or with null and perhaps a `problem`.
async function withLfsText(file) {
  if (file.lfs.size > kLfsBytesShown || isPicture(file.path)) {
    return {...file, text: null};
  }
  const path = placeRoute('text', {name: file.repository, rev: file.commit, path: file.path_escaped}, '&lfs=true');
  const content = await read(path).catch((error) => ({text: null, problem: error.message}));
  return {...file, ...content};
}

async function readText(place) {
  const file = await read(placeRoute('text', place, `&bytes=${kFileBytesShown}`));
  return file.lfs ? withLfsText(file) : file;
}

// Takes an answer of the route `markdown`, which does not mark pointers. Returns null unless the file is in LFS.
async function lfsReadme({repository: name, commit: rev, path_escaped: path, html, text}) {
  const file = /^oid sha256:/m.test(html ?? text) && await readText({name, rev, path});
  if (!file.lfs) {
    return null;
  }
  return file.text === null ? downloadNote({name, rev, path}, file) : element('pre', {class: 'plain-text'}, file.text);
}
