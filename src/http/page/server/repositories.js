// The list of repositories.
'use strict';

const kRepositoriesShown = 500;
// A node opens a repository to answer for it, so the page asks for few of them by itself.
const kRepositoriesDetailed = 20;

// The cells for the size and the last push. They stay empty without an answer.
function repositoryDetails(name) {
  const [packed, pushed] = [span('faint wide-only'), span('when')];
  Promise.all([read(`${repositoryPath(name)}/log?limit=1`), read(repositoryPath(name))])
      .then(([{events}, {storage}]) => {
        fill(packed, packedSize(storage));
        fill(pushed, events.length > 0 ? time(events[0].time_unix_micros) : 'no push yet');
      }, () => {});
  return [packed, pushed];
}

// details: the cells that were asked for so far, by name.
function repositoryList(repositories, filter, details) {
  const found = repositories.filter(({name}) => name.toLowerCase().includes(filter.toLowerCase()));
  const shown = found.slice(0, kRepositoriesShown);
  for (const {name} of shown.slice(0, kRepositoriesDetailed)) {
    details.set(name, details.get(name) ?? repositoryDetails(name));
  }
  const row = ({name}) =>
      listRow(element('a', {class: 'choice grow cut', href: repositoryLink(name)}, name), details.get(name));
  const count = span(
      'grow',
      `${found.length} of ${repositories.length} repositories`,
      shown.length < found.length && `, the first ${shown.length} of them`);
  return box(
      [count, span('when', 'Last push')],
      shown.length > 0 ? rowList('repositories', shown.map(row)) : placeholder('No name matches.'));
}

async function repositoriesView() {
  const [{repositories}, caller] = await Promise.all([read('repositories'), visit.caller]);
  if (repositories.length === 0) {
    const advice =
        placeholder('There is no repository that you may read. ', code('quorate repo create NAME'), ' makes one.');
    return caller === null ? signInView() : titled('Repositories', box(null, advice));
  }
  const list = div('results');
  const details = new Map();
  const update = () => {
    visit.notes.filter = field.value;
    fill(list, repositoryList(repositories, field.value, details));
  };
  const field = searchField(
      'Search by name', {id: 'search', class: 'grow', value: visit.notes.filter, 'data-key': '/', oninput: update});
  update();
  const search = form({class: 'toolbar'}, () => list.querySelector('a')?.click(), field);
  return titled('Repositories', element('div', {onkeydown: moveWithArrows}, search, list));
}
