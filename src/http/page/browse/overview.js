// The top of a repository: its files and README, with the clone URLs and a summary beside them.
'use strict';

const kSummaryRows = 5;

function cloneUrls(name, server) {
  const path = `${escapedPath(name)}.git`;
  const http = new URL(`./${path}`, server.url ? `${server.url}/` : location.origin + kRoot).href;
  const base = 'ssh_base' in server ? server.ssh_base : server.ssh && `ssh://git@${location.hostname}/`;
  // Git decodes escapes only in a URL, not in the form HOST:PATH.
  return {http, ssh: base ? base + (base.includes('://') ? path : `${name}.git`) : null};
}

function cloneFields({http, ssh}) {
  return [copyable('URL for HTTP', http), ssh && copyable('URL for SSH', ssh)];
}

// The server reads every object to count them, so only the administrators of a repository ask.
async function lfsWithoutPointers(name) {
  const {result, error} = await read(`${repositoryPath(name)}/lfs/without-pointers`, visit.signal, lastLineOfJob);
  if (!result) {
    throw new Error(error?.message ?? 'The connection ended.');
  }
  return result.files > 0 && `${size(result.bytes)} in ${counted(result.files, 'file')} without pointers`;
}

function aboutSection({name, head}, {storage, forked_from: origin, former_names: formerNames, may_configure: isAdmin}) {
  const about = facts({
    'Default branch': shortReference(head),
    'Size': packedSize(storage),
    'Git LFS': storage.lfs_files > 0 &&
        [
          `${size(storage.lfs_bytes)}, ${counted(storage.lfs_files, 'file')}`,
          isAdmin && later(element('div'), lfsWithoutPointers(name)),
        ],
    'Fork of': origin && link(repositoryLink(origin), origin),
    'Former names': formerNames?.join(', '),
  });
  return element('section', {}, heading('About'), about);
}

async function referenceSummary({name, head}, kind, rulesRead) {
  const [{first}, rules] = await Promise.all([referencePages(name, kind, {count: kSummaryRows}), rulesRead]);
  const row = (reference) => listRow(append(
      referenceChoice(topLink({name, rev: reference.ref_escaped}), reference, head), protectionMark(rules, reference)));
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
  const rules = readRulesForMarks(place.name);
  const summaries =
      [referenceSummary(place, kBranches, rules), referenceSummary(place, kTags, rules), pushSummary(place)];
  return element(
      'aside',
      {},
      element('section', {class: 'clone'}, heading('Clone'), cloneFields(urls)),
      aboutSection(place, repository),
      summaries.map((summary) => later(element('section'), summary)));
}

// HEAD names no commit. Other references may exist all the same.
async function withoutFiles(place, urls) {
  const {refs} = await read(`${repositoryPath(place.name)}/refs?limit=1`);
  if (refs.length === 0) {
    return place.isMirror ? box(null, placeholder('This mirror has received nothing from its source yet.')) :
                            pushInstructions(place, urls);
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
  const place = locatedIn(asked, repository);
  const urls = cloneUrls(place.name, server);
  const files = folder ? folderParts(place, folder, readme) : later(div('results'), withoutFiles(place, urls));
  return framed(
      place,
      {tab: 'Files', title: place.rev !== 'HEAD' && revisionName(place)},
      Boolean(repository.description) && element('p', {class: 'description'}, repository.description),
      mirrorNotices(repository),
      div('overview', div('files', files), sidebar(place, repository, urls)));
}
