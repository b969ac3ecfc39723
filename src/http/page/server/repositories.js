// The list of repositories.
'use strict';

const kRepositoriesShown = 500;
// A node opens a repository to answer for it, so the page asks for few of them by itself.
const kRepositoriesDetailed = 20;

// The cells for the description and the last push.
function repositoryDetails(name) {
  const [about, pushed] = [span('faint cut description'), span('when')];
  Promise.all([read(`${repositoryPath(name)}/log?limit=1`), read(repositoryPath(name))])
      .then(([{events}, {description}]) => {
        fill(about, description || null);
        fill(pushed, events.length > 0 ? time(events[0].time_unix_micros) : 'no push yet');
      }, (error) => fill(pushed, element('span', {class: 'warning', title: error.message}, 'unknown')));
  return [about, pushed];
}

// details: the cells that were asked for so far, by name.
function repositoryList(repositories, filter, details) {
  const found = repositories.filter(({name}) => name.toLowerCase().includes(filter.toLowerCase()));
  const shown = found.slice(0, kRepositoriesShown);
  for (const {name} of shown.slice(0, kRepositoriesDetailed)) {
    details.set(name, details.get(name) ?? repositoryDetails(name));
  }
  const row = ({name}) =>
      listRow(element('a', {class: 'choice cut', href: repositoryLink(name)}, name), details.get(name));
  const count = span(
      'grow',
      `${found.length} of ${repositories.length} repositories`,
      shown.length < found.length && `, the first ${shown.length} of them`);
  return box(
      [count, span('when', 'Last push')],
      shown.length > 0 ? rowList('repositories', shown.map(row)) : placeholder('No name matches.'));
}

function searchableList(repositories) {
  const list = div('results');
  const details = new Map();
  const update = () => {
    visit.notes.filter = field.value;
    fill(list, repositoryList(repositories, field.value.trim(), details));
  };
  const field = searchField(
      'Search by name', {id: 'search', class: 'grow', value: visit.notes.filter, 'data-key': '/', oninput: update});
  update();
  const search = form({class: 'toolbar'}, () => list.querySelector('a')?.click(), field);
  return element('div', {onkeydown: moveWithArrows}, search, list);
}

// `prefix` is empty, or ends with a slash.
async function repositoriesView(prefix = '') {
  const [{repositories}, caller] = await Promise.all([read('repositories'), visit.caller]);
  if (repositories.length === 0 && caller === null) {
    return signInView();
  }
  const below = repositories.filter(({name}) => `${name}/`.startsWith(prefix));
  const list =
      below.length > 0 ? searchableList(below) : box(null, placeholder('There is no repository that you may read.'));
  const title = prefix || 'Repositories';
  const creates = prefix ? mayCreate(caller, prefix) : scopesToCreateIn(caller).length > 0;
  return {
    title,
    content: [
      div('list-head', element('h1', {}, title), creates && creationButton('New repository', prefix)),
      openServerNotice(caller),
      caller?.user && caller.grants ? div('overview', list, element('aside', {}, rightsSection(caller))) : list,
    ],
  };
}

// Whether the caller knows of repositories or rights below this name.
async function isKnownPrefix(name) {
  const [{repositories}, caller] = await Promise.all([read('repositories'), visit.caller]);
  const known = [...repositories.map((one) => one.name), ...(caller?.grants ?? []).map(({scope}) => scope)];
  return known.some((one) => one.startsWith(`${name}/`));
}

// People and Git also write the address of a repository with a final slash.
async function prefixView({name}) {
  return await isKnownPrefix(name) ? repositoriesView(`${name}/`) :
                                     redirect(repositoryLink(name) + location.search + location.hash);
}
