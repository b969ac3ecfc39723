// The top of a repository: its files and README, with the clone URLs and a summary beside them.
'use strict';

const kSummaryRows = 5;

function cloneUrls(name, server) {
  const path = `${escapedPath(name)}.git`;
  const http = new URL(`./${path}`, server.url ? `${server.url}/` : location).href;
  return {http, ssh: server.ssh && `ssh://git@${location.hostname}/${path}`};
}

function cloneFields({http, ssh}) {
  return [copyable('URL for HTTP', http), ssh && copyable('URL for SSH', ssh)];
}

function aboutSection({head}, {storage, forked_from: origin, former_names: formerNames}) {
  const about = facts({
    'Default branch': shortReference(head),
    'Size': packedSize(storage),
    'Git LFS': storage.lfs_files > 0 && `${size(storage.lfs_bytes)}, ${counted(storage.lfs_files, 'file')}`,
    'Fork of': origin && link(repositoryLink(origin), origin),
    'Former names': formerNames?.join(', '),
  });
  return element('section', {}, heading('About'), about);
}

async function referenceSummary({name, head}, kind) {
  const {first} = await referencePages(name, kind, {count: kSummaryRows});
  const row = (reference) => listRow(referenceChoice(topLink({name, rev: reference.ref_escaped}), reference, head));
  return first.refs.length > 0 && [
    heading(link(repositoryLink(name, kind.view), kind.title), ' ', referenceCount(first.answer)),
    rowList('plain', first.refs.map(row)),
  ];
}

async function pushSummary({name}) {
  const events = await readPushes(name, kSummaryRows);
  const row = (event) =>
      listRow(pushedReference(event), div('byline', event.actor, ' · ', time(event.time_unix_micros)));
  return events.length > 0 &&
      [heading(link(repositoryLink(name, 'pushes'), 'Last changes')), rowList('plain', events.map(row))];
}

function sidebar(place, repository, urls) {
  const summaries = [referenceSummary(place, kBranches), referenceSummary(place, kTags), pushSummary(place)];
  return element(
      'aside',
      {},
      element('section', {class: 'clone'}, heading('Clone'), cloneFields(urls)),
      aboutSection(place, repository),
      summaries.map((summary) => later(element('section'), summary)));
}

function shellWord(text) {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll('\'', '\'\\\'\'')}'`;
}

function pushInstructions({head}, urls) {
  const [url, branch] = [urls.http, shortReference(head)].map(shellWord);
  const recipe = (title, ...lines) =>
      box([heading(title), div('controls', copyButton('Copy the commands', lines.join('\n')))],
          element('pre', {class: 'plain-text'}, lines.join('\n')));
  return [
    notice('This repository is empty. If Git asks for a password, give it a token.'),
    recipe('Push an existing repository', `git remote add origin ${url}`, `git push -u origin HEAD:${branch}`),
    recipe(
        'Or start a new one',
        `git init -b ${branch}`,
        'git add .',
        'git commit -m "First commit"',
        `git remote add origin ${url}`,
        `git push -u origin ${branch}`),
  ];
}

// HEAD names no commit. Other references may exist all the same.
async function withoutFiles(place, urls) {
  const {refs} = await read(`${repositoryPath(place.name)}.git/refs?limit=1`);
  if (refs.length === 0) {
    return pushInstructions(place, urls);
  }
  return [
    placeBar('tree', place),
    notice(`The default branch ${revisionName(place)} does not exist. Choose another one.`)
  ];
}

async function overviewView(asked) {
  const readme = readmeBox(asked);
  // A short list keeps the README within reach.
  const listing = readFolder(asked, matchMedia('(max-width: 44rem)').matches ? 25 : 100);
  const [folder, repository, server] = await Promise.all([
    asked.rev === 'HEAD' ? listing.catch(nullIf(404)) : listing,
    read(repositoryPath(asked.name)),
    read('server'),
  ]);
  const place = located(asked, {repository: repository.name, head: repository.head.replace(/^ref: /, '')});
  const urls = cloneUrls(place.name, server);
  const files = folder ? folderParts(place, folder, readme) : later(div('results'), withoutFiles(place, urls));
  return framed(
      place,
      {tab: 'Files', title: place.rev !== 'HEAD' && revisionName(place)},
      div('overview', div('files', files), sidebar(place, repository, urls)));
}
