// The contents of a repository: folders, files, history, a commit with its diff, and blame.
//
// A place is {name, rev, path}. Its `rev` and `path` stay escaped, because they are bytes that need not be UTF-8.
'use strict';

const kFileBytesShown = 1 << 20;
const kLinesShown = 20000;

function placeLink(view, {name, rev, path}) {
  return `#/${view}/${encodeURIComponent(name)}?rev=${rev}${path ? `&path=${path}` : ''}`;
}

function parsePlace(name, query) {
  // The address is typed by anyone, and must not add parameters to a request.
  const value = (key) => (query.match(new RegExp(`(?:^|&)${key}=([^&]*)`))?.[1] ?? '')
    .replace(/[^\w%/.~-]+/g, encodeURIComponent);
  return {name, rev: value('rev') || 'HEAD', path: value('path')};
}

function placeRoute(resource, {name, rev, path}, more = '') {
  return `${repositoryPath(name)}.git/${resource}?rev=${rev}&path=${path}${more}`;
}

function unescaped(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function commitLink(name, id, text) {
  return element('a', {href: placeLink('commit', {name, rev: id})}, text ?? element('code', {}, id.slice(0, 10)));
}

function timeOf(person) {
  return Number.isInteger(person?.time_unix) ? time(person.time_unix * 1e6) : '';
}

// The token is in a header, so a plain link cannot ask for the file.
function downloadButton(label, route) {
  return action(label, async () => {
    const answer = await request(route, {});  // It goes on if the page is left.
    const name = unescaped(answer.headers.get('Content-Disposition').split("''")[1]);
    const href = URL.createObjectURL(await answer.blob());
    element('a', {href, download: name}).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  });
}

// Adds the pages of a list to `list`, one for each press of a button.
function paged(list, route, first, render) {
  const more = element('p');
  const add = (page) => {
    list.append(...render(page));
    more.replaceChildren(page.next ? action('Show more', async () => add(await ask(`${route}&cursor=${page.next}`))) : '');
  };
  add(first);
  return more;
}

function showPlace(view, place, isFile, ...content) {
  const parts = place.path ? place.path.split('/') : [];
  const crumbs = parts.flatMap((part, i) => [' / ', i + 1 === parts.length ? unescaped(part) :
    element('a', {href: placeLink('tree', {...place, path: parts.slice(0, i + 1).join('/')})}, unescaped(part))]);
  const tab = (to, label) => element('a', {href: placeLink(to, place), 'aria-current': to === view && 'page'}, label);
  const rev = unescaped(place.rev).replace(/^refs\/(heads|tags)\//, '').replace(/^([0-9a-f]{10})[0-9a-f]{30,}$/, '$1');
  show(place.name,
    element('p', {class: 'crumbs'},
      element('a', {href: placeLink('tree', {...place, path: ''})}, element('code', {}, rev)), ...crumbs),
    element('nav', {class: 'views', 'aria-label': 'Views'},
      element('a', {href: `#/repository/${encodeURIComponent(place.name)}`}, 'Overview'),
      isFile ? tab('file', 'File') : tab('tree', 'Files'), isFile ? tab('blame', 'Blame') : null,
      tab(isFile ? 'file-history' : 'history', 'History'),
      ...isFile ? [downloadButton('Download', placeRoute('file', place))]
                : ['zip', 'tar.gz'].map((format) => downloadButton(`Download ${format}`, placeRoute('archive', place, `&format=${format}`)))),
    ...content);
}

// The last commits may need a long walk, so they fill in later.
async function folderParts(place) {
  const route = placeRoute('tree', place, '&limit=200');
  const heads = ['Name', 'Last commit', 'When', 'Size'];
  const list = table(heads, []);
  let offset = 0;
  const more = paged(list.tBodies[0], route, await ask(route), (page) => {
    const rows = page.entries.map((entry) => tableRow(heads, [
      entry.type === 'submodule' ? `${entry.name} (submodule at ${entry.id.slice(0, 10)})` :
        element('a', {href: placeLink(entry.type === 'folder' ? 'tree' : 'file', {...place, path: entry.path_escaped})},
          entry.name + (entry.type === 'folder' ? '/' : '')),
      '', '', entry.size === null ? '' : size(entry.size)]));
    ask(`${route}&last_commits=true&cursor=${page.commit}.${offset}`).then(({entries, commits}) => entries.forEach((entry, i) => {
      const commit = commits[entry.last_commit];
      rows[i].cells[1].append(commitLink(place.name, commit.id, commit.subject));
      rows[i].cells[2].append(timeOf(commit.committer));
    }), (error) => rows[0]?.cells[1].append(error.message));
    offset += rows.length;
    return rows;
  });
  return [list, more];
}

async function showFolder(place) {
  showPlace('tree', place, false, ...await folderParts(place));
}

// Returns null for bytes that are no text.
function decodeText(bytes) {
  const utf16 = {'255,254': 'utf-16le', '254,255': 'utf-16be'}[bytes.slice(0, 2).join()];
  if (!utf16 && bytes.slice(0, 8000).includes(0)) {
    return null;
  }
  try {
    return new TextDecoder(utf16 ?? 'utf-8', {fatal: true}).decode(bytes, {stream: true});  // The end may be cut.
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

function codeLine(kind, numbers, text) {
  return element('div', {class: `line ${kind}`},
    ...numbers.map((number) => element('span', {class: 'number'}, String(number))), element('span', {}, text));
}

// Lines scroll sideways, also by keyboard.
function codeBlock(lines) {
  const block = element('div', {class: 'code', tabindex: 0});
  lines.slice(0, kLinesShown).forEach((line) => block.append(line));
  if (lines.length > kLinesShown) {
    block.append(element('p', {class: 'faint'}, `The first ${kLinesShown} lines.`));
  }
  return block;
}

async function showFile(place) {
  const answer = await request(placeRoute('file', place, `&bytes=${kFileBytesShown}`));
  const bytes = Number(answer.headers.get('Quorate-Size'));
  const text = decodeText(new Uint8Array(await answer.arrayBuffer()));
  const lines = text ? text.replace(/\r?\n?$/, '').split(/\r\n|\r|\n/, kLinesShown + 1) : [];
  showPlace('file', place, true,
    element('p', {class: 'faint'}, size(bytes) +
      (text === null ? ', binary' : bytes > kFileBytesShown ? `, the first ${size(kFileBytesShown)} of them` : '')),
    lines.length ? codeBlock(lines.map((line, i) => codeLine('', [i + 1], line))) : null);
}

async function showHistory(place, isFile) {
  const route = placeRoute('commits', place);
  const heads = ['Commit', 'Subject', 'Author', 'When'];
  const list = table(heads, []);
  const more = paged(list.tBodies[0], route, await ask(route), ({commits}) => commits.map((commit) =>
    tableRow(heads, [commitLink(place.name, commit.id), commit.subject, commit.author?.name, timeOf(commit.author)])));
  showPlace(isFile ? 'file-history' : 'history', place, isFile, list, more);
}

async function showBlame(place) {
  const route = placeRoute('blame', place);
  const list = element('div', {class: 'blame'});
  const more = paged(list, route, await ask(route), ({runs, commits}) => runs.map((run) => {
    const commit = commits[run.commit];
    return element('div', {},
      element('div', {}, commitLink(place.name, commit.id, commit.subject || undefined),
        element('div', {class: 'faint'}, commit.author?.name, ', ', timeOf(commit.author))),
      codeBlock(run.lines.map((line, i) => codeLine('', [run.first_line + i], line))));
  }));
  showPlace('blame', place, true, list, more);
}

function patchLines(patch) {
  let [before, after] = [0, 0];
  return patch.replace(/\n$/, '').split('\n', kLinesShown + 1).map((line) => {
    const hunk = line.match(/^@@ -(\d+)\S* \+(\d+)/);
    if (hunk) {
      [before, after] = [Number(hunk[1]), Number(hunk[2])];
    }
    return line[0] === '+' ? codeLine('added', ['', after++], line)
         : line[0] === '-' ? codeLine('removed', [before++, ''], line)
         : line[0] === ' ' ? codeLine('', [before++, after++], line)
                           : codeLine('hunk', ['', ''], line);
  });
}

function changedFile(name, page, file) {
  const side = file.new ?? file.old;
  const notes = [
    file.change === 'renamed' ? `renamed from ${file.old.path}` : file.change.replace('_', ' '),
    file.old && file.new && file.old.mode !== file.new.mode ? `mode ${file.old.mode} → ${file.new.mode}` : '',
    file.binary ? 'binary' : `+${file.added} −${file.removed}`,
    !file.binary && file.patch === null ? 'too large to show' : '',
  ];
  const href = placeLink('file', {name, rev: file.new ? page.commit.id : page.base, path: side.path_escaped});
  return element('section', {},
    element('h3', {}, side.mode === '160000' ? side.path : element('a', {href}, side.path), ' ',
      element('span', {class: 'faint'}, notes.filter((note) => note).join(', '))),
    file.patch ? codeBlock(patchLines(file.patch)) : null);
}

async function showCommit(place) {
  const route = placeRoute('diff', place, '&limit=50');
  const first = await ask(route);
  const {commit} = first;
  const person = (label, who) => who ? [element('dt', {}, label), element('dd', {}, `${who.name} <${who.email}>, `, timeOf(who))] : [];
  const list = element('div');
  const more = paged(list, route, first, (page) => page.files.map((file) => changedFile(place.name, page, file)));
  showPlace('commit', {name: place.name, rev: commit.id, path: ''}, false,
    element('pre', {class: 'message'}, commit.message.trimEnd() + (commit.message_cut ? '…' : '')),
    element('dl', {},
      element('dt', {}, 'Commit'), element('dd', {}, element('code', {}, commit.id)),
      ...person('Author', commit.author), ...person('Committer', commit.committer),
      ...commit.parents.flatMap((id) => [element('dt', {}, 'Parent'), element('dd', {}, commitLink(place.name, id))])),
    element('h2', {}, `${first.file_count} changed ${first.file_count === 1 ? 'file' : 'files'}` +
      (commit.parents.length > 1 ? ', against the first parent' : '')),
    list, more);
}

const kPlaceViews = new Map([
  ['tree', showFolder],
  ['file', showFile],
  ['history', (place) => showHistory(place, false)],
  ['file-history', (place) => showHistory(place, true)],
  ['blame', showBlame],
  ['commit', showCommit],
]);
