// The page at "/": repositories, one repository, and the cluster, from the JSON API.
//
// The token stays in this tab. Text of users enters the page as text, never as HTML.
'use strict';

const main = document.getElementById('main');
const kEvents = 30;
const kReferences = 200;
// A node opens a repository to answer for it, so a page asks for few of them by itself.
const kDetails = 20;
const kWebhookChecks = 50;
const kTroubles = 100;

// element('td', {class: 'faint'}, 'text', otherElement)
function element(name, attributes, ...children) {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes ?? {})) {
    if (key.startsWith('on')) {
      made.addEventListener(key.slice(2), value);
    } else if (value !== undefined && value !== false) {
      made.setAttribute(key, value === true ? '' : value);
    }
  }
  made.append(...children.filter((child) => child !== undefined && child !== null));
  return made;
}

class Refused extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

// Ends the requests of a page that was left, so that a slow answer cannot replace the next one.
let leaving = new AbortController();

async function request(path, {method, body, signal} = {signal: leaving.signal}) {
  const token = sessionStorage.getItem('token');
  const answer = await fetch(`api/v1/${path}`, {
    method,
    signal,
    body: body && JSON.stringify(body),
    headers: {...token && {Authorization: `Bearer ${token}`}, ...body && {'Content-Type': 'application/json'}},
    credentials: 'same-origin',  // A proxy with single sign-on needs its cookie.
  });
  if (!answer.ok) {
    const {error} = await answer.json().catch(() => ({}));
    throw new Refused(answer.status, error?.message ?? `The server answered ${answer.status}.`);
  }
  showStale(answer.headers.get('Quorate-Stale'));
  return answer;
}

function showStale(seconds) {
  const line = document.getElementById('stale');
  const since = new Date(Date.now() - 1000 * seconds).toLocaleString();
  line.hidden = seconds === null;
  line.textContent = line.hidden ? '' : `This data may be stale: the server has had no majority since ${since}.`;
}

async function ask(path, options) {
  return (await request(path, options)).json();
}

function repositoryPath(name) {
  return `repositories/${encodeURIComponent(name)}`;
}

function time(micros) {
  const date = new Date(micros / 1000);
  return element('time', {datetime: date.toISOString(), title: date.toISOString()}, date.toLocaleString());
}

function size(bytes) {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (; bytes >= 1024 && unit + 1 < units.length; ++unit) {
    bytes /= 1024;
  }
  return `${bytes.toFixed(unit === 0 ? 0 : 1)} ${units[unit]}`;
}

// Small pushes stay in the log for a while, and only packs are counted.
function packedSize({bytes, objects}) {
  return bytes === 0 ? 'no objects packed yet' : `${size(bytes)}, ${objects} objects`;
}

function tableRow(heads, cells) {
  return element('tr', {}, ...cells.map((cell, i) => element('td', {'data-head': heads[i]}, cell ?? '')));
}

// rows: arrays of cells, each a text or an element.
function table(heads, rows) {
  return element('table', {},
    element('thead', {}, element('tr', {}, ...heads.map((head) => element('th', {scope: 'col'}, head)))),
    element('tbody', {}, ...rows.map((row) => tableRow(heads, row))));
}

// A button that is busy while `work` runs, and shows its failure.
function action(label, work) {
  const failure = element('span', {class: 'warning', role: 'alert'});
  const button = element('button', {type: 'button', onclick: async () => {
    button.disabled = true;
    failure.replaceChildren();
    await work().catch((error) => failure.replaceChildren(` ${error.message}`));
    button.disabled = false;
  }}, label);
  return element('span', {}, button, failure);
}

function show(title, ...content) {
  document.title = `${title} - Quorate`;
  main.replaceChildren(element('h1', {}, title), ...content.filter((part) => part));
}

function copyable(label, url) {
  const field = element('input', {readonly: true, value: url, 'aria-label': label, onfocus: (event) => event.target.select()});
  const button = element('button', {type: 'button', onclick: async () => {
    field.select();
    await navigator.clipboard?.writeText(url);
    button.textContent = 'Copied';
  }}, 'Copy');
  return element('div', {}, field, button);
}

// The cells for the last push and the size. They fill when the answers arrive, and stay empty without one.
function details(name) {
  const cells = [element('span'), element('span')];
  Promise.all([ask(`${repositoryPath(name)}/log?limit=1`), ask(repositoryPath(name))]).then(([{events}, {storage}]) => {
    cells[0].append(events.length ? time(events[0].time_unix_micros) : 'never');
    cells[1].append(packedSize(storage));
  }, () => {});
  return cells;
}

async function showRepositories(isStranger) {
  const {repositories} = await ask('repositories');
  if (isStranger && repositories.length === 0) {
    showSignIn();
    return;
  }
  const list = element('div', {});
  const known = new Map();
  const fill = (text) => {
    const wanted = text.toLowerCase();
    const found = repositories.filter(({name}) => name.toLowerCase().includes(wanted));
    const shown = found.slice(0, 500);
    for (const {name} of shown.slice(0, kDetails)) {
      known.set(name, known.get(name) ?? details(name));
    }
    list.replaceChildren(
      element('p', {class: 'faint'}, `${found.length} of ${repositories.length} repositories` +
        (shown.length < found.length ? `, the first ${shown.length} of them` : '')),
      table(['Name', 'Last push', 'Size'], shown.map(({name}) =>
        [element('a', {href: `#/repository/${encodeURIComponent(name)}`}, name), ...known.get(name) ?? ['', '']])));
  };
  fill('');
  show('Repositories',
    element('label', {for: 'search'}, 'Search by name'),
    element('input', {id: 'search', type: 'search', oninput: (event) => fill(event.target.value)}), list);
}

function move(event) {
  const short = (id) => id === null ? 'nothing' : id.startsWith('ref: ') ? id : id.slice(0, 10);
  return element('code', {}, `${short(event.old)} → ${short(event.new)}`,
    event.forced ? element('span', {class: 'warning'}, ' forced') : null);
}

async function showRepository(name) {
  const head = {name, rev: 'HEAD', path: ''};
  const [files, server, repository, log] = await Promise.all([
    folderParts(head).catch((error) => error.status === 404 ? [] : [element('p', {class: 'warning'}, error.message)]),
    ask('server'),
    ask(`${repositoryPath(name)}?refs=${kReferences}`),
    ask(`${repositoryPath(name)}/log?limit=${kEvents}&forced=true`),
  ]);
  const path = name.split('/').map(encodeURIComponent).join('/');
  const references = repository.refs.map((reference) => [
    element('a', {href: placeLink('tree', {name, rev: reference.ref.includes('\ufffd') ? reference.id : encodeURIComponent(reference.ref)})},
      reference.ref.replace(/^refs\/(heads|tags)\//, '')),
    commitLink(name, reference.id),
    reference.time_unix_micros ? time(reference.time_unix_micros) : '',
    reference.actor ?? '',
  ]);
  show(name,
    element('div', {class: 'urls'},
      copyable('URL for HTTP', new URL(`./${path}.git`, server.url ? `${server.url}/` : location).href),
      server.ssh ? copyable('URL for SSH', `ssh://git@${location.hostname}/${path}.git`) : null),
    files.length ? element('h2', {}, element('a', {href: placeLink('tree', head)}, 'Files'), ' and ',
      element('a', {href: placeLink('history', head)}, 'history')) : null,
    ...files,
    element('h2', {}, 'About'),
    element('dl', {},
      element('dt', {}, 'Default branch'), element('dd', {}, repository.head.replace(/^ref: refs\/heads\//, '')),
      element('dt', {}, 'Size'), element('dd', {}, packedSize(repository.storage))),
    element('h2', {}, 'Branches and tags'),
    references.length ? table(['Name', 'Commit', 'Last push', 'By'], references)
                      : element('p', {}, 'Nothing was pushed yet.'),
    repository.refs.length === kReferences ? element('p', {class: 'faint'}, `The first ${kReferences}.`) : null,
    element('h2', {}, 'Last changes'),
    table(['When', 'Who', 'What', 'Change'],
      log.events.map((event) => [time(event.time_unix_micros), event.actor, event.ref, move(event)])));
}

// The repositories that have a webhook, or a script for post-receive.
async function followedRepositories() {
  const [{webhooks}, {hooks}, {repositories}] = await Promise.all([ask('webhooks'), ask('hooks'), ask('repositories')]);
  const targets = [...webhooks, ...hooks.filter(({event}) => event === 'post-receive')];
  return repositories.map(({name}) => name).filter((name) =>
    targets.some(({scope}) => scope === '*' || scope === name || (scope.endsWith('/') && name.startsWith(scope))));
}

function webhookFailures(name) {
  return ask(`webhooks?repository=${encodeURIComponent(name)}`).then(
    ({webhooks}) => webhooks.filter(({attempts}) => attempts > 0).map((hook) => [name, hook.name, String(hook.waiting), hook.reason]),
    (error) => [[name, 'unknown', '', error.message]]);
}

// Fills by itself: the rest of the page must not wait for a repository that has lost its majority.
function failingWebhooks() {
  const part = element('div', {}, 'Looking for failures.');
  const rows = [];
  const check = async (names, from) => {
    const count = from + kWebhookChecks;
    part.querySelector('button')?.remove();
    rows.push(...(await Promise.all(names.slice(from, count).map(webhookFailures))).flat());
    part.replaceChildren(rows.length ? table(['Repository', 'Webhook', 'Pushes that wait', 'Reason'], rows) : 'None.');
    if (count < names.length) {
      part.append(element('p', {}, `Checked ${count} of ${names.length} repositories. `,
        element('button', {type: 'button', onclick: () => check(names, count)}, 'Check more')));
    }
  };
  followedRepositories().then((names) => check(names, 0)).catch((error) => part.replaceChildren(error.message));
  return part;
}

// Advice names commands between backticks.
function withCode(text) {
  return text.split('`').map((part, i) => i % 2 ? element('code', {}, part) : part);
}

function troubleOf({available, leader, replicas_missing: missing, fenced}) {
  return !available ? 'no majority' : leader === 0 ? 'no leader' : missing > 0 ? 'too few replicas' : fenced ? 'damaged here' : '';
}

function troubles(partitions) {
  const found = partitions.filter(troubleOf);
  return found.length === 0 ? [] : [
    element('h2', {}, 'In trouble'),
    table(['Repository', 'Partition', 'Trouble', 'Voters'], found.slice(0, kTroubles).map((partition) =>
      [partition.repositories[0] ?? '(directory)', String(partition.id), troubleOf(partition), partition.voters.join(', ')])),
    found.length > kTroubles ? element('p', {class: 'faint'}, `The first ${kTroubles} of ${found.length}.`) : null,
  ];
}

function milliseconds(micros) {
  return micros === null ? 'unknown' : `${(micros / 1000).toFixed(1)} ms`;
}

async function showCluster() {
  const cluster = await ask('cluster');
  const repositories = cluster.partitions.filter((partition) => partition.repositories.length > 0);
  const missing = repositories.filter((partition) => partition.replicas_missing > 0).length;
  const fenced = repositories.filter((partition) => partition.fenced).length;
  show('Cluster',
    ...cluster.advice.map((advice) => element('p', {class: 'warning', role: 'alert'}, ...withCode(advice))),
    table(['Node', 'Address', 'State', 'Leads', 'Replicas behind', 'Sync', 'Round trips', 'Free space', 'Release'], cluster.nodes.map((node) => [
      String(node.id), node.http,
      node.alive ? [node.drained ? 'drained' : node.leaving ? 'leaving' : 'running', ...node.problems, ...node.handicaps.map(({what}) => what)].join(', ')
                 : element('span', {class: 'warning'}, 'does not answer'),
      String(repositories.filter(({leader}) => leader === node.id).length),
      String(cluster.partitions.filter(({replicas}) => replicas.some((one) => one.node === node.id && one.behind > 0)).length),
      milliseconds(node.sync_micros),
      node.links.map((link) => `${milliseconds(link.round_trip_micros)} to node ${link.node}`).join(', '),
      node.spare_bytes === null ? 'unknown' : size(node.spare_bytes),
      node.release ?? 'unknown',
    ])),
    element('h2', {}, 'Repositories'),
    element('dl', {},
      element('dt', {}, 'All'), element('dd', {}, String(repositories.length)),
      element('dt', {}, 'Short of replicas'), element('dd', {class: missing ? 'warning' : ''}, String(missing)),
      element('dt', {}, 'Damaged here'), element('dd', {class: fenced ? 'warning' : ''}, String(fenced)),
      element('dt', {}, 'Being copied'), element('dd', {}, String(cluster.transfers.length))),
    ...troubles(cluster.partitions),
    element('h2', {}, 'Failing webhooks'), failingWebhooks());
}

function showSignIn(message) {
  const field = element('input', {id: 'token', type: 'password', autocomplete: 'current-password', required: true});
  show('Sign in',
    element('p', {class: message ? 'warning' : '', role: message ? 'alert' : undefined}, message ?? ''),
    element('form', {onsubmit: (event) => {
      event.preventDefault();
      sessionStorage.setItem('token', field.value.trim());
      route();
    }},
    element('label', {for: 'token'}, 'Token'), field, ' ', element('button', {}, 'Sign in'),
    element('p', {class: 'faint'}, 'The one that Git takes as the password. It is kept in this tab only.')));
  field.focus();
}

// Returns null if the server wants to know who this is. Such people see what everybody may read.
async function showCaller() {
  const caller = await ask('whoami').catch((error) => {
    if (error.status !== 401 || sessionStorage.getItem('token')) {
      throw error;
    }
    return null;
  });
  const sign = document.getElementById('sign');
  document.getElementById('caller').textContent = caller?.user ?? '';
  document.getElementById('cluster-link').hidden = !caller?.administrator;
  sign.hidden = caller !== null && caller.user === null;
  sign.textContent = caller === null ? 'Sign in' : 'Sign out';
  document.getElementById('account-link').hidden = !caller?.user;
  return caller;
}

async function route() {
  leaving.abort();
  const {signal} = leaving = new AbortController();
const [, page, argument, query] = location.hash.match(/^#?\/?([^/?]*)\/?([^/?]*)[^?]*\??(.*)/);
  for (const link of document.querySelectorAll('header nav a')) {
    const current = link.hash === (page === 'cluster' || page === 'account' ? `#/${page}` : '#/');
    current ? link.setAttribute('aria-current', 'page') : link.removeAttribute('aria-current');
  }
  main.setAttribute('aria-busy', 'true');
  try {
    const caller = await showCaller();
    if (page === 'cluster') {
      await showCluster();
    } else if (page === 'account' && caller?.user) {
      await showAccount(caller);
    } else if (page === 'repository') {
      await showRepository(decodeURIComponent(argument));
    } else if (kPlaceViews.has(page)) {
      await kPlaceViews.get(page)(parsePlace(decodeURIComponent(argument), query));
    } else {
      await showRepositories(caller === null);
    }
if (!main.contains(document.activeElement)) {
      main.focus({preventScroll: true});
    }
  } catch (error) {
    if (signal.aborted) {
      return;
    }
    if (error.status === 401) {
      const wrong = sessionStorage.getItem('token');
      sessionStorage.removeItem('token');
      showSignIn(wrong ? error.message : undefined);
    } else {
      show('This did not work', element('p', {role: 'alert'}, error.message));
    }
  }
  main.removeAttribute('aria-busy');
}

function signOut() {
  sessionStorage.removeItem('token');
  document.getElementById('caller').textContent = '';
  document.getElementById('sign').hidden = true;
  document.getElementById('account-link').hidden = true;
  showSignIn();
}

document.getElementById('sign').addEventListener('click', signOut);
document.querySelector('.skip').addEventListener('click', (event) => {
  event.preventDefault();  // The fragment of the address says which page is shown.
  main.focus();
});
window.addEventListener('hashchange', route);
route();
