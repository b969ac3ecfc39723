// Lists of commits. The history of a file continues past its renames.
'use strict';

const kLabelsOfCommit = 4;

function referenceLabels(name, {refs = [], ref_count: count}) {
  const label = ({ref, ref_escaped: rev}) => element(
      'a',
      {class: 'badge', href: topLink({name, rev}), title: ref},
      revisionIcon(ref),
      span('cut', shortReference(ref)));
  const more = count > kLabelsOfCommit && span('badge', `+${(count - kLabelsOfCommit).toLocaleString('en')}`);
  return [refs.slice(0, kLabelsOfCommit).map(label), more];
}

function commitRow(place, commit) {
  const {name} = place;
  const path = commit.path_escaped || place.path;
  const wasRenamed = unescaped(path) !== unescaped(place.path);
  const then = placeLink(commit.path ? 'file' : 'tree', {name, rev: commit.id, path});
  const subject = subjectLink(name, commit);
  const byline =
      div('byline', commit.author?.name, ' · ', timeOf(commit.author), wasRenamed && [' · as ', code(commit.path)]);
  return listRow(
      div('grow', div('labelled', subject, referenceLabels(name, commit)), byline),
      commitLink(name, commit.id),
      buttonLink(then, icon('files'), iconOnly('Browse at this commit')));
}

// `key` tells several lists of one view apart.
function commitList(place, path, first, key = 'commits') {
  if (first.commits.length === 0) {
    return placeholder('There are no commits.');
  }
  const render = ({commits}) => commits.map((commit) => commitRow(place, commit));
  return paged({key, list: rowList('commits'), first, next: byCursor(path), render});
}

// For Promise.catch(). If HEAD names no commit, the overview explains what to do.
function nullIfEmpty({rev, base}) {
  return rev === 'HEAD' && !base ? nullIf(404) : undefined;
}

async function isFileAt(place) {
  return place.path !== '' &&
      await read(placeRoute('tree', place, '&limit=1')).then(() => false, ({status}) => status === 400);
}

async function historyView(asked, isFile) {
  const follows = isFile && asked.options.get('follow') !== 'false';
  const path = placeRoute('commits', asked, `&refs=true&follow=${follows}`);
  // A link in the style of a forge does not say whether its path is a folder.
  const [first, meansFile] = await Promise.all([read(path).catch(nullIfEmpty(asked)), !isFile && isFileAt(asked)]);
  if (meansFile) {
    return redirect(placeLink('file-history', asked));
  }
  if (!first) {
    return overviewView({...asked, path: ''});
  }
  const place = located(asked, first);
  const view = isFile ? 'file-history' : 'history';
  const toggle = () => navigate(placeLink(view, place, follows ? '&follow=false' : ''));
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
