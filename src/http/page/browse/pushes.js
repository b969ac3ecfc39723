// The log of pushes: who moved which reference, and when.
'use strict';

const kPushesOfPage = 50;

function pushesRoute(name, limit, more = '') {
  return `${repositoryPath(name)}/log?limit=${limit}&forced=true${more}`;
}

async function readPushes(name, limit) {
  return (await read(pushesRoute(name, limit))).events;
}

function pushedChange(name, event) {
  if (isObjectId(event.old) && isObjectId(event.new)) {
    const href = compareLink({name, base: event.old, rev: event.new}, true);
    return element('a', {class: 'id', href}, `${shortId(event.old)} → ${shortId(event.new)}`);
  }
  const side = (value) => isObjectId(value) ? commitLink(name, value) : code(value);
  if (event.old === null || event.new === null) {
    return span('faint', event.old === null ? 'created at ' : 'deleted at ', side(event.new ?? event.old));
  }
  return span('faint', side(event.old), ' → ', side(event.new));
}

function forcedMark(forced) {
  if (isPresent(forced)) {
    return span('badge bad', 'forced');
  }
  const title = 'The server cannot read the commits that would show it, for example after pruning.';
  return forced !== false && element('span', {class: 'badge', title}, 'perhaps forced');
}

function pushedReference({ref, forced}) {
  return div('named', revisionIcon(ref), span('cut', shortReference(ref)), forcedMark(forced));
}

function pushRow(place, event) {
  const byline = div('byline', event.actor, ' · ', time(event.time_unix_micros, kMomentFormat.format));
  return listRow(
      div('grow', pushedReference(event), byline),
      pushedChange(place.name, event),
      mayHaveLostCommits(event) && lostCommits(place, event));
}

// A page of only forced pushes may be empty although more follow.
async function firstPageWithEvents(path, page, signal) {
  while (page.events.length === 0 && page.next) {
    page = await read(`${path}&cursor=${page.next}`, signal);
  }
  return page;
}

async function pushList(name, {filter = '', onlyForced}, signal) {
  const more = searchParameters({filter: filter.trim(), only_forced: onlyForced});
  const path = pushesRoute(name, kPushesOfPage, more);
  const first = await firstPageWithEvents(path, await read(path, signal), signal);
  if (first.events.length === 0) {
    return box(heading('Last changes'), placeholder(more ? 'No change matches.' : 'Nothing was pushed yet.'));
  }
  const next = async (page) => firstPageWithEvents(path, await byCursor(path)(page));
  const render = ({events}) => events.map((event) => pushRow(located({name}, first), event));
  return box(heading('Last changes'), paged({key: path, list: rowList('pushes'), first, next, render}));
}

async function pushesView(asked) {
  const results = new LiveResults((signal) => pushList(asked.name, visit.notes, signal));
  const [repository] = await Promise.all([read(repositoryPath(asked.name)), results.update()]);
  const oninput = ({target}) => {
    visit.notes.filter = target.value;
    results.updateAfterTyping();
  };
  const field = searchField(
      'Filter by branch, tag or user', {class: 'grow', value: visit.notes.filter, 'data-key': '/', oninput});
  const onlyForced = checkbox('Only forced', visit.notes.onlyForced, ({target}) => {
    visit.notes.onlyForced = target.checked;
    results.update();
  });
  return framed(
      locatedIn(asked, repository),
      {tab: 'Pushes', title: 'Pushes'},
      form({class: 'toolbar'}, () => results.update(), field, onlyForced),
      results.node);
}
