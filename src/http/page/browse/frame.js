// What surrounds every view of a repository: its name, its tabs, and the bar with revision and path.
'use strict';

function tabLink(href, label, isCurrent, attributes) {
  return element('a', {href, 'aria-current': isCurrent && 'page', ...attributes}, label);
}

function repositoryTabs({name, rev}, current) {
  const tab = (label, symbol, href, attributes) =>
      tabLink(href, [icon(symbol), span('label', label)], label === current, attributes);
  return element(
      'nav',
      {class: 'tabs', 'aria-label': 'Repository'},
      tab('Files', 'files', topLink({name, rev})),
      tab('Commits', 'history', placeLink('history', {name, rev}), {'data-key': 'h'}),
      tab('Branches', 'branch', repositoryLink(name, 'branches')),
      tab('Tags', 'tag', repositoryLink(name, 'tags')),
      tab('Compare', 'compare', placeLink('compare', {name, rev})),
      tab('Pushes', 'push', repositoryLink(name, 'pushes')),
      tab('Settings', 'settings', repositoryLink(name, 'settings'), {class: 'to-settings', 'aria-label': 'Settings'}));
}

function quickSearch({name, rev}) {
  const field = searchField('Search code', {'data-key': '/'});
  const submit = () => navigate(searchLink({name, rev}, {q: field.value}));
  const toFile = buttonLink(searchLink({name, rev}, {in : 'names'}), 'Go to file', {'data-key': 't'});
  const toSearch = buttonLink(
      searchLink({name, rev}, {}),
      icon('search'),
      {class: 'button narrow-only', 'aria-label': 'Search', 'data-key': '/'});
  return [form({class: 'quick-search wide-only', role: 'search'}, submit, field, toFile), toSearch];
}

function repositoryHeading({name, isMirror}) {
  const prefix = name.slice(0, name.lastIndexOf('/') + 1);
  return element(
      'h1',
      {},
      prefix && span('prefix', scopeLink(prefix)),
      link(repositoryLink(name), name.slice(prefix.length)),
      isMirror && span('badge', 'Mirror'));
}

// Returns a view. `place` comes from located(), and `tab` is the label of the current tab.
function framed(place, {tab, title}, ...content) {
  const {name, formerName} = place;
  return {
    title: title ? `${title} - ${name}` : name,
    content: [
      div('repository-head', repositoryHeading(place), tab !== 'Search' && quickSearch(place)),
      repositoryTabs(place, tab),
      formerName && notice(`${formerName} was renamed to `, link(repositoryLink(name), name), '.'),
      content,
    ],
  };
}

function crumbs(place) {
  const parts = place.path.split('/');
  const folder = (part, i) => link(entryLink(place, 'folder', parts.slice(0, i + 1).join('/')), unescaped(part));
  const folders = [link(topLink(place), place.name.split('/').at(-1)), ...parts.slice(0, -1).map(folder)];
  return element(
      'nav',
      {class: 'crumbs', 'aria-label': 'Path'},
      folders.map((one) => [one, span('slash', '/'), element('wbr')]),
      element('strong', {}, unescaped(parts.at(-1))),
      copyButton('Copy the path', unescaped(place.path)));
}

function placeBar(view, place, ...controls) {
  const chooser = revisionChooser(place, (rev) => placeLink(view, {...place, rev}));
  return div('toolbar anchor', chooser, place.path !== '' && crumbs(place), div('controls', controls));
}

// A link with data-keeps-lines gets the selected lines as its fragment (line_selection.js).
// It then leads to the attribute's value, if there is one.
function permalink(view, place, commit, more) {
  const attributes = {'data-key': 'y', 'data-keeps-lines': true, title: 'The same view at this commit'};
  return buttonLink(placeLink(view, {...place, rev: commit}, more), 'Permalink', attributes);
}

// The last commit that changed the place. Finding it may need a long walk.
function lastCommitLine(place) {
  const describe = (commit) =>
      [element('strong', {class: 'cut'}, commit.author?.name),
       subjectLink(place.name, commit),
       commitLink(place.name, commit.id),
       span('faint', timeOf(commit.committer)),
  ];
  const line = div('last-commit');
  fillWhenLoaded(line, read(placeRoute('commits', place, '&limit=1')).then(({commits}) => commits.map(describe)));
  return line;
}
