// The log of pushes: who moved which reference, and when.
'use strict';

// The server checks so many events for a forced push.
const kPushesShown = 50;

async function readPushes(name, limit) {
  return (await read(`${repositoryPath(name)}/log?limit=${limit}&forced=true`)).events;
}

function pushedChange(name, event) {
  const isId = (value) => value !== null && !value.startsWith('ref: ');
  if (isId(event.old) && isId(event.new)) {
    const href = compareLink({name, base: event.old, rev: event.new}, true);
    return element('a', {class: 'id', href}, `${shortId(event.old)} → ${shortId(event.new)}`);
  }
  const side = (value) => isId(value) ? commitLink(name, value) : code(value);
  if (event.old === null || event.new === null) {
    return span('faint', event.old === null ? 'created at ' : 'deleted at ', side(event.new ?? event.old));
  }
  return span('faint', side(event.old), ' → ', side(event.new));
}

function pushedReference({ref, forced}) {
  return div('named', revisionIcon(ref), span('cut', shortReference(ref)), forced && span('badge bad', 'forced'));
}

async function pushesView(asked) {
  const [events, {name, is_mirror}] =
      await Promise.all([readPushes(asked.name, kPushesShown), read(repositoryPath(asked.name))]);
  const row = (event) => listRow(
      div('grow',
          pushedReference(event),
          div('byline', event.actor, ' · ', time(event.time_unix_micros, kMomentFormat.format))),
      pushedChange(name, event));
  return framed(
      located(asked, {repository: name, is_mirror}),
      {tab: 'Pushes', title: 'Pushes'},
      box(heading('Last changes'),
          events.length > 0 ? rowList('pushes', events.map(row)) : placeholder('Nothing was pushed yet.')),
      events.length === kPushesShown && placeholder(code('quorate repo log'), ' lists earlier changes.'));
}
