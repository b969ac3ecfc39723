// A folder: its entries with their last commits, and its README.
'use strict';

const kArchiveFormats = ['zip', 'tar.gz'];
const kFirstEntries = 200;
const kMoreEntries = 1000;

function folderRoute(place, limit) {
  return placeRoute('tree', place, `&details=true&limit=${limit}`);
}

function readFolder(place, limit) {
  return read(folderRoute(place, limit));
}

function entryIcon(type) {
  return icon(type, type === 'link' ? 'symbolic link' : type);
}

function entryRow(place, entry) {
  const name = span(
      'cut',
      link(entryLink(place, entry.type, entry.path_escaped), entry.name),
      entry.type === 'link' && span('faint', ` → ${entry.target ?? ''}`),
      entry.type === 'submodule' && span('faint', ` @ ${shortId(entry.id)}`));
  name.title = name.textContent;
  return listRow(
      div('named', entryIcon(entry.type), name, entry.lfs && span('badge', 'LFS')),
      span('last cut wide-only'),
      span('size wide-only', entry.type === 'file' && size(entry.lfs?.size ?? entry.size)),
      span('when'));
}

// The last commits may need a long walk, so they fill in later.
async function addLastCommits(place, cursor, rows) {
  try {
    const {entries, commits} =
        await read(placeRoute('tree', place, `&last_commits=true&limit=${rows.length}&cursor=${cursor}`));
    entries.map((entry) => commits[entry.last_commit]).forEach((commit, i) => {
      fill(rows[i].querySelector('.last'), commit && subjectLink(place.name, commit));
      fill(rows[i].querySelector('.when'), timeOf(commit?.committer));
    });
  } catch (error) {
    fill(rows[0].querySelector('.last'), span('warning', error.message));
  }
}

function entryList(place, first) {
  const list = rowList('entries');
  const render = (page) => {
    const rows = page.entries.map((entry) => entryRow(place, entry));
    addLastCommits(place, `${page.commit}.${list.children.length}`, rows);
    return rows;
  };
  return paged({key: 'entries', list, first, next: byCursor(folderRoute(place, kMoreEntries)), render});
}

// Stays empty if the folder has no README.
function readmeBox(place) {
  const render = async (readme) => readme?.path &&
      box([icon('file'), link(entryLink(place, 'file', readme.path_escaped), readme.path.split('/').at(-1))],
          await lfsReadme(readme) ?? renderedDocument(place, readme));
  return later(element('div', {id: 'readme'}), read(placeRoute('markdown', place)).then(render));
}

// The server refuses an archive without files. The answer to HEAD lacks the reason.
async function archiveRefusal(place) {
  const path = placeRoute('archive', place);
  const answer = await fetch(apiUrl(path), {method: 'HEAD', headers: tabCredential()}).catch(() => null);
  return answer?.status === 400 && ask(path).catch((error) => error.message);
}

function downloadMenu(place) {
  const choice = (format) => element('a', {class: 'choice', href: archiveUrl(place, format)}, `Download ${format}`);
  const node =
      menu([icon('download'), span('wide-only', 'Download')], {'aria-label': 'Download'}, kArchiveFormats.map(choice));
  const explain = (reason) => reason && fill(node.querySelector('.popup'), warning(reason));
  node.addEventListener('toggle', () => archiveRefusal(place).then(explain), {once: true});
  return node;
}

function folderParts(place, folder, readme) {
  visit.reveal = (fragment) => jumpTo(findHeading(fragment) ?? (fragment === 'readme' ? readme : null));
  return [
    placeBar(
        'tree',
        place,
        folder.entries.length > 20 && buttonLink(fragmentLink('readme'), 'README', {id: 'to-readme'}),
        place.path !== '' && buttonLink(placeLink('history', place), 'History', {'data-key': 'h'}),
        permalink('tree', place, folder.commit),
        downloadMenu(forDownload(place, folder.commit))),
    box(lastCommitLine({...place, rev: folder.commit}),
        folder.entries.length > 0 ? entryList(place, folder) : placeholder('There are no files here.')),
    readme,
  ];
}

async function folderView(asked) {
  if (asked.path === '') {
    return overviewView(asked);
  }
  const readme = readmeBox(asked);
  // A link in a document does not say whether it leads to a folder.
  const folder = await readFolder(asked, kFirstEntries).catch(nullIf(400));
  return folder ? subfolderView(asked, folder, readme) : fileView(asked);
}

function subfolderView(asked, folder, readme) {
  const place = located(asked, folder);
  return framed(place, {tab: 'Files', title: placeTitle(place)}, folderParts(place, folder, readme));
}
