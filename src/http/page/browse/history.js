// Lists of commits. The history of a file continues past its renames.
'use strict';

function commitRow(place, commit) {
  const {name} = place;
  const path = commit.path_escaped || place.path;
  const wasRenamed = unescaped(path) !== unescaped(place.path);
  const then = placeLink(commit.path ? 'file' : 'tree', {name, rev: commit.id, path});
  const subject = subjectLink(name, commit);
  const byline =
      div('byline', commit.author?.name, ' · ', timeOf(commit.author), wasRenamed && [' · as ', code(commit.path)]);
  return listRow(
      div('grow', subject, byline),
      commitLink(name, commit.id),
      buttonLink(then, icon('files'), iconOnly('Browse at this commit')));
}

function commitList(place, path, first) {
  if (first.commits.length === 0) {
    return placeholder('There are no commits.');
  }
  const render = ({commits}) => commits.map((commit) => commitRow(place, commit));
  return paged({key: 'commits', list: rowList('commits'), first, next: byCursor(path), render});
}

// For Promise.catch(). If HEAD names no commit, the overview explains what to do.
function nullIfEmpty({rev, base}) {
  return rev === 'HEAD' && !base ? nullIf(404) : undefined;
}

async function historyView(asked, isFile) {
  const follows = isFile && asked.options.get('follow') !== 'false';
  const path = placeRoute('commits', asked, follows ? '&follow=true' : '');
  const first = await read(path).catch(nullIfEmpty(asked));
  if (!first) {
    return overviewView({...asked, path: ''});
  }
  const place = located(asked, first);
  const view = isFile ? 'file-history' : 'history';
  const toggle = () => location.assign(placeLink(view, place, follows ? '&follow=false' : ''));
  return framed(
      place,
      {tab: 'Commits', title: `History of ${placeTitle(place)}`},
      placeBar(
          view,
          place,
          isFile && checkbox('Follow renames', follows, toggle),
          place.path !== '' &&
              buttonLink(placeLink(isFile ? 'file' : 'tree', place), isFile ? 'View file' : 'View folder')),
      box(null, commitList(place, path, first)));
}
