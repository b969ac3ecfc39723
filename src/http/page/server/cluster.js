// The state of the cluster, for administrators. The server's verdict names the conditions; this view judges nothing.
'use strict';

const kClusterRoute = 'cluster?summary=true&health=true';
const kClusterRows = 100;
const kClusterRefreshMillis = 5000;
const kClusterAtRestMillis = 30_000;
const kClusterPatienceMillis = 15_000;

// An item of the summary may stand for many partitions.
function countPartitions(partitions) {
  return partitions.reduce((sum, {count}) => sum + (count ?? 1), 0);
}

// The label lets the focus return to the link after an update.
function labelledLink(name, view) {
  return element('a', {href: repositoryLink(name, view), 'aria-label': name}, name);
}

function partitionName({repositories: [name], count = 1}) {
  return [name ? labelledLink(name) : '(catalog)', count > 1 && ` and ${count - 1} more`];
}

// A table of the first items, with a note on the others.
function shortTable(heads, items, row) {
  const rest = items.length > kClusterRows && hint(`Only the first ${kClusterRows} are shown.`);
  return [table(heads, items.slice(0, kClusterRows).map(row)), rest];
}

function verdictBox(kind, title, ...content) {
  return element('section', {class: `verdict ${kind}`}, heading(title), content);
}

function unknownVerdict(...reason) {
  return verdictBox('unknown', 'The health of the cluster is unknown', paragraph(reason));
}

// A node of release 0.4.0 sends only texts.
function conditionsOf({conditions, health, advice}) {
  const of = (severity) => (text) => ({severity, text});
  return conditions ?? [...health.troubles.map(of('error')), ...advice.map(of('warning'))];
}

function conditionLines({code: name, text, remedy}) {
  return [withCode(text), name && [' ', span('badge', name), span('line-of-its-own', withCode(remedy))]];
}

function healthVerdict(cluster) {
  const {healthy, tolerance, stops} = cluster.health;
  const all = (severity) => conditionsOf(cluster).filter((one) => one.severity === severity).map(conditionLines);
  return [
    verdictBox(
        healthy ? 'good' : 'bad',
        healthy ? 'The cluster is healthy' : 'The cluster is not healthy',
        !healthy && element('ul', {}, all('error').map((lines) => listRow(lines))),
        paragraph(tolerance),
        paragraph(`${stops[0].toUpperCase()}${stops.slice(1)}.`)),
    all('warning').map((lines) => warning(lines)),
  ];
}

function unhealthyPartitions({partitions, health}) {
  const reasons = new Map(health.partitions.map(({id, trouble}) => [id, trouble]));
  const found = partitions.filter(({id}) => reasons.has(id));
  const row = (one) => [partitionName(one), one.id, reasons.get(one.id), one.voters.join(', ')];
  return found.length > 0 &&
      [heading('In trouble'), shortTable(['Repository', 'Partition', 'Trouble', 'Voters'], found, row)];
}

function repositoryFigures({partitions}) {
  const figure = (label, matches, isBad) => {
    const count = countPartitions(partitions.filter((one) => one.repositories.length > 0 && matches(one)));
    return div('box', span('faint', label), element('strong', {class: isBad && count > 0 && 'warning'}, count));
  };
  return div(
      'figures',
      figure('All', () => true),
      figure('Short of replicas', (one) => one.replicas_missing > 0, true),
      figure('Damaged here', (one) => one.fenced, true),
      figure('Being copied', (one) => one.replicas.some(({copy}) => copy)));
}

// They do not count for the health, so their warning stands beside the verdict.
function mirrorsWarning(mirrors) {
  const lines = mirrors && [
    mirrors.not_ok.length > 0 && `${mirrors.not_ok.length} of ${counted(mirrors.count, 'mirror')} may be out of date. `,
    mirrors.lacking_lfs_files > 0 && `LFS files are missing in ${counted(mirrors.lacking_lfs_files, 'mirror')}. `,
  ];
  return Boolean(lines?.some(Boolean)) && warning(lines, code('quorate mirror list'), ' shows all.');
}

function mirrorsOutOfDate(mirrors) {
  if (!mirrors) {
    return null;
  }
  const row = (mirror) =>
      [labelledLink(mirror.repository, 'mirrors'),
       `${mirror.name} (${mirror.direction})`,
       mirrorStateBadge(mirror),
       lastMirrorSuccess(mirror),
       mirrorExplanation(mirror),
  ];
  const heads = ['Repository', 'Mirror', 'State', 'Last success', 'Reason'];
  return [
    heading('Mirrors'),
    mirrors.not_ok.length > 0 ? shortTable(heads, mirrors.not_ok, row) :
                                paragraph(`The last run of every mirror has succeeded (${mirrors.count} in all).`),
  ];
}

// A part that has not changed stays, with its focus and selection. A screen reader does not repeat its warnings.
function updatePart(part, content) {
  replaceIfChanged(part, [element('div', {}, content)]);
}

// The parts of the view that follow the status. It is read more often while there are errors, copies or moves.
class ClusterParts {
  #mirrors;
  #mirrorsReadAt = Date.now();
  #timer = 0;
  #isLoading = false;
  #mirrorsChecked = hint();
  #webhooks;
  checked = span('faint');
  verdict = div('live');
  #parts = [div('live'), div('live'), div('live'), div('live'), div('live')];
  rest = this.#parts.toSpliced(4, 0, this.#mirrorsChecked);

  constructor(cluster, webhooks) {
    this.#webhooks = webhooks;
    this.#mirrors = cluster.mirrors;
    this.#show(cluster);
    visit.signal.addEventListener('abort', () => clearTimeout(this.#timer));
    document.addEventListener('visibilitychange', () => this.#refreshIfSeen(), {signal: visit.signal});
  }

  refreshAll() {
    this.#webhooks.check();
    return this.#refresh(true);
  }

  async #refresh(withMirrors) {
    if (this.#isLoading) {
      return;
    }
    this.#isLoading = true;
    this.#schedule(() => this.#showUnknown('The server has not answered yet.'), kClusterPatienceMillis);
    try {
      const cluster = await ask(`${kClusterRoute}&mirrors=${withMirrors}`);
      if (withMirrors) {
        [this.#mirrors, this.#mirrorsReadAt] = [cluster.mirrors, Date.now()];
      }
      this.#show(cluster);
    } catch (error) {
      this.#showUnknown(error.message);
      clearTimeout(this.#timer);
      if (error.status !== 403) {
        this.#schedule(() => this.#refreshIfSeen(), kClusterRefreshMillis);
      }
    }
    this.#isLoading = false;
  }

  #show(cluster) {
    const transfers = listTransfers(cluster);
    fill(this.checked, checkedAt(Date.now()));
    updatePart(this.verdict, [healthVerdict(cluster), mirrorsWarning(this.#mirrors)]);
    const contents = [
      [heading('Nodes'), nodeTable(cluster)],
      transferTable(transfers),
      [heading('Repositories'), repositoryFigures(cluster), unhealthyPartitions(cluster)],
      mirrorsOutOfDate(this.#mirrors),
      [heading('Backup'), backupFacts(cluster.archive)],
    ];
    contents.forEach((content, i) => updatePart(this.#parts[i], content));
    fill(this.#mirrorsChecked, this.#mirrors && checkedAt(this.#mirrorsReadAt)).hidden = !this.#mirrors;
    const isAtRest = transfers.length === 0 && cluster.health.healthy !== false;
    this.#schedule(() => this.#refreshIfSeen(), isAtRest ? kClusterAtRestMillis : kClusterRefreshMillis);
  }

  #showUnknown(reason) {
    updatePart(this.verdict, unknownVerdict(reason, ' The rest of this view is from the last check.'));
  }

  // Reading the state of all mirrors costs more, so the frequent checks leave it out.
  #refreshIfSeen() {
    if (!document.hidden) {
      this.#refresh(Date.now() - this.#mirrorsReadAt >= kClusterAtRestMillis);
      this.#webhooks.checkIfOlderThan(kClusterAtRestMillis);
    }
  }

  #schedule(step, millis) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(step, millis);
  }
}

async function clusterView() {
  const webhooks = new FailingWebhooks();
  const parts = new ClusterParts(await ask(kClusterRoute), webhooks);
  const again = button('Check again', async () => {
    await parts.refreshAll();
    announce(parts.verdict.querySelector('h2').textContent);
  });
  return {
    title: 'Cluster',
    content: [
      div('list-head cluster-head', element('h1', {}, 'Cluster'), div('controls', parts.checked, again)),
      parts.verdict,
      parts.rest,
      heading('Failing webhooks'),
      webhooks.content,
    ],
  };
}
