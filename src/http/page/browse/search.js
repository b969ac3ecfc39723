// Searches the content or the file names of one revision. Names are searched while the user types.
'use strict';

// query: {q, in, match_case}, as the route `search` takes them.
function searchParameters(query) {
  return Object.entries(query).map(([key, value]) => value ? `&${key}=${encodeURIComponent(value)}` : '').join('');
}

function searchLink(place, query) {
  return placeLink('search', place, searchParameters(query));
}

function withMarkedWords(text, {q, match_case: matchesCase}) {
  const words = q.trim().split(/\s+/).map((word) => word.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  const parts = text.split(new RegExp(`(${words.join('|')})`, matchesCase ? '' : 'i'));
  return parts.map((part, i) => i % 2 ? element('mark', {}, part) : part);
}

function foundName(place, file, name = file.path) {
  const href = entryLink(place, file.type, file.path_escaped);
  return element('a', {class: 'choice', href}, entryIcon(file.type), span('grow', name));
}

// The whole line is a link.
function foundLine(base, {number, before, match, after, cut}) {
  const text = new CodeText(
      before + match + after.replace(/\r$/, '') + (cut ? ' …' : ''), [[before.length, before.length + match.length]]);
  return {text, node: codeLine('line', lineNumber(base, number), link(`${base}#L${number}`, text.node))};
}

function foundLines(place, file) {
  const lines = file.lines.map((line) => foundLine(entryLink(place, 'file', file.path_escaped), line));
  highlight(languageOfFile(file.path), lines.map(({text}) => [text]));
  return codeBlock(lines.map(({node}) => node), 'found');
}

function foundContent(place, query, file) {
  const isWholeFile = unescaped(place.path) === file.path;
  const toAll = link(searchLink({...place, path: file.path_escaped}, {...query, lines: 1000}), 'Show all');
  const isCut = file.lines.length < file.line_count;
  const count = span('faint', isCut && `${file.lines.length} of `, counted(file.line_count, 'line'));
  return box([foundName(place, file), count, isCut && !isWholeFile && toAll], foundLines(place, file));
}

function searchSummary(count, skipped, hasMore) {
  return [
    count === 0 ? 'Nothing found' : `Found ${counted(count, 'file')}`,
    hasMore ? ' so far.' : '.',
    skipped > 0 && ` Too large to search: ${counted(skipped, 'file')}.`,
  ];
}

async function searchResults(place, query, signal) {
  const inNames = query.in === 'names';
  if (query.q.trim() === '') {
    return placeholder(
        inNames ? 'Type parts of a path, in any order.' : 'Type the exact text to find, and press Enter.');
  }
  const path = placeRoute('search', place, searchParameters(query));
  const summary = element('p', {class: 'faint', role: 'status'});
  let [count, skipped] = [0, 0];
  // A line number holds only for the commit that was searched.
  const item = (file, commit) => inNames ? listRow(foundName(place, file, withMarkedWords(file.path, query))) :
                                           foundContent({...place, rev: commit}, query, file);
  const render = (page) => {
    count += page.files.length;
    skipped += page.skipped;
    fill(summary, searchSummary(count, skipped, page.next));
    return page.files.map((file) => item(file, page.commit));
  };
  const list = inNames ? rowList('box') : element('div');
  return [summary, paged({key: path, list, first: await read(path, signal), next: byCursor(path), render})];
}

function searchTitle({q, in : scope}) {
  return (scope === 'names' ? 'Go to file' : 'Search') + (q && `: ${q}`);
}

// Typing changes `query`.
function searchForm(place, query, results) {
  const inNames = query.in === 'names';
  const label = inNames ? 'Find a file by name' : 'Search code';
  const field = searchField(label, {class: 'grow', value: query.q, 'data-key': '/', 'data-focus': inNames || !query.q});
  const go = (change) => navigate(searchLink(place, {...query, q: field.value, ...change}));
  field.addEventListener('input', () => {
    if (inNames) {
      query.q = field.value;
      replaceAddress(searchLink(place, query));
      setTitle(`${searchTitle(query)} - ${place.name}`);
      results.updateAfterTyping();
    }
  });
  const mode = (name, scope) => button(name, () => go({in : scope}), {'aria-current': query.in === scope && 'true'});
  return form(
      {class: 'search', role: 'search'},
      () => inNames ? results.openFirst() : go(),
      field,
      div('modes', mode('Content', 'content'), mode('Names', 'names')),
      checkbox('Match case', query.match_case, () => go({match_case: !query.match_case})));
}

async function searchView(asked) {
  const {options} = asked;
  const scope = options.get('in') === 'names' ? 'names' : 'content';
  const query = {q: options.get('q') ?? '', in: scope, match_case: options.get('match_case') === 'true', lines: options.get('lines')};
  const results = new LiveResults((signal) => searchResults(asked, {...query}, signal));
  fill(results.node, placeholder('Searching…'));
  visit.pending.push(results.update());
  const place = located(asked, await read(`${repositoryPath(asked.name)}/refs?limit=1`));
  const chooser = revisionChooser(place, (rev) => searchLink({...place, rev}, query));
  const everywhere = link(searchLink({...place, path: ''}, {...query, lines: null}), 'Search everywhere');
  return framed(
      place,
      {tab: 'Search', title: searchTitle(query)},
      element(
          'div',
          {onkeydown: moveWithArrows},
          div('toolbar anchor', chooser, searchForm(place, query, results)),
          place.path !== '' && notice('Only in ', code(unescaped(place.path)), '. ', everywhere),
          results.node));
}
