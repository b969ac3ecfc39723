// Shows a document that the server has rendered.
//
// The server filters the HTML, and this file does so again: it parses into an inert template, and builds new elements
// from the names and attributes listed here. No parsed node enters the document.
'use strict';

const kAllowedElements = new Set(`a abbr b blockquote br caption cite code dd del details div dl dt em figcaption figure
  h1 h2 h3 h4 h5 h6 hr i img input ins kbd li mark ol p pre q s samp small span strike strong sub summary sup
  table tbody td tfoot th thead tr tt u ul var wbr`.split(/\s+/));
const kAllowedAttributes = new Map([
  ...'align alt checked colspan dir height open rowspan start title valign width'.split(' ').map((name) => [name, /^/]),
  ['class', /^(language-\S+|task-list-item|remote-picture)$/],
  ['href', /^(https?:\/\/|mailto:)/i],
  ['id', /^user-content-/],
]);

const templatePolicy = globalThis.trustedTypes?.createPolicy('template', {createHTML: (html) => html});

// Returns null unless the path is escaped and stays inside the repository.
function linkedPath({dataset: {path}}) {
  return isPresent(path) && !/[?#&\\\s]/.test(path) && !unescaped(path).split('/').includes('..') ? path : null;
}

function documentLink(source, place) {
  const path = linkedPath(source);
  const {fragment} = source.dataset;
  if (path === null) {
    return isPresent(fragment) ? {href: fragmentLink(fragment)} : {};
  }
  // The type is a guess. Either view shows the other type too, after one more request.
  const type = /[^/]\.[a-z]\w*$/i.test(path) ? 'file' : 'folder';
  return {href: entryLink(place, type, path) + (fragment ? `#${encodeURIComponent(fragment)}` : '')};
}

// The attributes that the page sets by itself.
function ownAttributes(source, place) {
  switch (source.localName) {
    case 'a':
      return documentLink(source, place);
    case 'img':
      return {src: linkedPath(source) && rawUrl({...place, rev: place.commit, path: linkedPath(source)})};
    case 'input':
      return {type: 'checkbox', disabled: true};
    default:
      return {};
  }
}

function allowedCopy(source, place) {
  if (source.nodeType === Node.TEXT_NODE) {
    return source.data;
  }
  if (!(source instanceof HTMLElement) || !kAllowedElements.has(source.localName)) {
    return null;
  }
  const allowed = [...source.attributes].filter(({name, value}) => kAllowedAttributes.get(name)?.test(value));
  const attributes = {
    ...Object.fromEntries(allowed.map(({name, value}) => [name, value])),
    ...ownAttributes(source, place)
  };
  return element(source.localName, attributes, [...source.childNodes].map((child) => allowedCopy(child, place)));
}

function addHeadingLink(title) {
  const href = fragmentLink(title.id.replace('user-content-', ''));
  title.append(element('a', {class: 'to-heading', href, 'aria-label': 'Link to this section'}));
}

function decorateExample(example) {
  const text = example.textContent.replace(/\n$/, '');
  const language = example.className.match(/^language-([^,]+)/)?.[1].toLowerCase();
  if (language) {
    const lines = text.split('\n').map((line) => new CodeText(line));
    fill(example, lines.map(({node}) => node));
    highlight(languageNamed(language), [lines]);
  }
  example.after(copyButton('Copy the code', text));
}

// GitHub's alerts: a quotation whose first line is "[!NOTE]", or one of four other kinds.
function decorateAlert(quotation) {
  const first = quotation.firstElementChild;
  const text = first.firstChild;
  const [marker, kind, lineEnd] = text?.data?.match(/^\[!(note|tip|important|warning|caution)\][ \t]*(\n|$)/i) ?? [];
  const next = text?.nextSibling;
  if (!marker || (!lineEnd && next && next.localName !== 'br')) {
    return;
  }
  text.data = text.data.slice(marker.length);
  if (!lineEnd) {
    (next ?? first).remove();
  }
  const name = kind.toLowerCase();
  quotation.className = `alert alert-${name}`;
  quotation.prepend(element('p', {class: 'alert-title'}, name[0].toUpperCase() + name.slice(1)));
}

function findHeading(fragment) {
  const find = (name) => document.getElementById(`user-content-${name}`);
  return find(fragment) ?? find(fragment.toLowerCase()) ?? (fragment === 'top' ? main : null);
}

// The second argument is an answer of the route `markdown`.
function renderedDocument(place, {commit, html, text, cut, problem}) {
  if (html === null) {
    return [
      problem && warning(problem),
      text === null ? placeholder('This file is binary.') : element('pre', {class: 'plain-text'}, text, cut && '…'),
    ];
  }
  const template = element('template');
  template.innerHTML = templatePolicy?.createHTML(html) ?? html;
  const content = [...template.content.childNodes].map((node) => allowedCopy(node, {...place, commit}));
  const article = element('article', {class: 'markdown'}, content);
  article.querySelectorAll(':is(h1, h2, h3, h4, h5, h6)[id]').forEach(addHeadingLink);
  article.querySelectorAll('pre > code').forEach(decorateExample);
  article.querySelectorAll('blockquote:has(> p:first-child)').forEach(decorateAlert);
  return [article, cut && warning('This is only the beginning of the document.')];
}
