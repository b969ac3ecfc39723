// Lists of branches, tags and other references.
'use strict';

const kBranches = {
  title: 'Branches',
  view: 'branches',
  prefix: 'refs/heads/'
};
const kTags = {
  title: 'Tags',
  view: 'tags',
  prefix: 'refs/tags/'
};
const kAllReferences = {
  title: 'References',
  view: 'references',
  prefix: 'refs/'
};

const kReferencesAsked = 5000;
const kNaturalOrder = new Intl.Collator('en', {numeric: true});
const kPrerelease = /(\d)[._]?(?=(?:alpha|beta|dev|pre|preview|rc|snapshot)(?![a-z])|[abm]\d+$)/i;

// The collator puts "-" before ".", so "2.0-rc1." is less than "2.0.". A lone letter, as in 1.1.1a, is a later release.
function versionKey(name) {
  return `${name.replace(kPrerelease, '$1-')}.`;
}

// The highest version is the first tag, and a release precedes its candidates. The default branch is the first branch.
function sortedReferences({refs, head}, kind) {
  if (kind === kTags) {
    const keyed = refs.map((reference) => [versionKey(reference.ref), reference]);
    return keyed.sort(([a], [b]) => kNaturalOrder.compare(b, a)).map(([, reference]) => reference);
  }
  return [...refs].sort((a, b) => (b.ref === head) - (a.ref === head) || kNaturalOrder.compare(a.ref, b.ref));
}

// Returns `first` and `next` for a Pager with `count` references a page. A list that needs several answers stays in
// the server's order. The name that equals the filter comes first.
async function referencePages(name, kind, {count, filter = '', signal}) {
  const query = `prefix=${kind.prefix}&filter=${encodeURIComponent(filter)}&limit=${kReferencesAsked}`;
  const path = `${repositoryPath(name)}/refs?${query}`;
  const pageOf = (answer, refs = answer.refs) =>
      ({answer, refs: refs.slice(0, count), rest: refs.slice(count), next: refs.length > count || answer.next});
  const answer = await read(path, signal);
  const sorted = answer.next ? answer.refs : sortedReferences(answer, kind);
  const isExact = ({ref}) => ref === kind.prefix + filter;
  return {
    first: pageOf(answer, sorted.toSorted((a, b) => isExact(b) - isExact(a))),
    next: async (page) =>
        page.rest.length > 0 ? pageOf(page.answer, page.rest) : pageOf(await byCursor(path)(page.answer)),
  };
}

function referenceCount({refs, next}) {
  return span('badge', refs.length.toLocaleString('en'), next && '+');
}

function referenceChoice(href, {ref}, head) {
  return element(
      'a',
      {class: 'choice', href, title: ref},
      revisionIcon(ref),
      span('cut', shortReference(ref)),
      ref === head && span('badge', 'default'));
}

async function referencesView(asked, kind) {
  const field = searchField(`Filter ${kind.view}`, {class: 'grow', value: visit.notes.filter, 'data-key': '/'});
  const load = (signal) => referencePages(asked.name, kind, {count: 100, filter: field.value.trim(), signal});
  const pushes = lastPushes(asked.name);
  const [{first}, rules] = await Promise.all([load(), readRulesForMarks(asked.name)]);
  const place = located(asked, first.answer);
  const render = ({refs}) => referenceRows(place, refs, rules, pushes);
  const results = new LiveResults(async (signal) => {
    visit.notes.filter = field.value;
    const pages = await load(signal);
    const list = paged({...pages, key: `references ${field.value}`, list: rowList('references'), render});
    return box(
        [heading(kind.title), referenceCount(pages.first.answer)],
        pages.first.refs.length > 0 ? list : placeholder(`No ${kind.view} found.`));
  });
  field.addEventListener('input', () => results.updateAfterTyping());
  await results.update();
  const toAll = kind !== kAllReferences && buttonLink(repositoryLink(place.name, 'references'), 'All references');
  return framed(
      place,
      {tab: kind.title, title: kind.title},
      element(
          'div',
          {onkeydown: moveWithArrows},
          form({class: 'toolbar'}, () => results.openFirst(), field, toAll),
          results.node));
}
