// One commit: its message, its people and its diff.
'use strict';

const kHeadingLength = 120;

// Links web addresses and full commit ids.
function linkedMessage(name, text) {
  const target = (part) => part.startsWith('http') ? part : placeLink('commit', {name, rev: part});
  const parts = text.split(/(https?:\/\/[^\s<>"]{0,2000}[\w/=]|\b[0-9a-f]{40}(?:[0-9a-f]{24})?\b)/);
  return parts.map((part, i) => i % 2 ? link(target(part), part) : part);
}

function personLine(person) {
  return person && [person.name, span('faint', ` <${person.email}> · `, timeOf(person, kMomentFormat.format))];
}

function commitFacts(name, {id, parents, author, committer}) {
  return facts({
    Author: personLine(author),
    Committer: JSON.stringify(author) !== JSON.stringify(committer) && personLine(committer),
    Commit: [code(id), copyButton('Copy the id', id)],
    Parent: parents.length === 1 && commitLink(name, parents[0]),
    Parents: parents.length > 1 && parents.map((parent) => [commitLink(name, parent), ' ']),
  });
}

// Returns the heading and the body. A very long first line stays in the body, too.
function splitMessage(message) {
  const [first] = message.split('\n', 1);
  if (first.length > kHeadingLength) {
    return [`${first.slice(0, kHeadingLength)}…`, message];
  }
  return [first, message.slice(first.length).replace(/^\n+/, '')];
}

function commitBox(name, commit) {
  const [subject, body] = splitMessage(commit.message.trim() + (commit.message_cut ? '…' : ''));
  const head = [
    element('h2', {class: 'grow'}, subject || '(no subject)'),
    buttonLink(topLink({name, rev: commit.id}), 'Browse files')
  ];
  const message = body && element('pre', {class: 'plain-text'}, linkedMessage(name, body));
  return div('commit', box(head, message, commitFacts(name, commit)));
}

function pathNotice({path}, wholeLink) {
  return path !== '' && notice('Only the changes of ', code(unescaped(path)), '. ', link(wholeLink, 'Show all'));
}

async function commitView(asked) {
  const diff = await readDiff(asked);
  const {commit} = diff.patches;
  const place = located({...asked, rev: commit.id}, diff.patches);
  return framed(
      place,
      {tab: 'Commits', title: `${commit.subject.slice(0, kHeadingLength)} (${shortId(commit.id)})`},
      commitBox(place.name, commit),
      pathNotice(place, placeLink('commit', {...place, path: ''}, whitespaceOption())),
      diffParts(place.name, diff, commit.parents.length > 1 && ', against the first parent'));
}
