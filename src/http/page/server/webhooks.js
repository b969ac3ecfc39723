// The webhooks that fail, for the view of the cluster.
'use strict';

// A node opens a repository to answer for it.
const kWebhookChecks = 50;
const kRepositoriesOfPage = 2000;

// Returns the repositories that have a webhook or a script for post-receive, and the requests that the list took.
async function followedRepositories() {
  const askPage = (after) => ask(`repositories?after=${after}&limit=${kRepositoriesOfPage}`);
  const [{webhooks}, {hooks}, first] = await Promise.all([ask('webhooks'), ask('hooks'), askPage(0)]);
  const targets = [...webhooks, ...hooks.filter(({event}) => event === 'post-receive')];
  const isFollowed = (name) => targets.some(({scope}) => scopeCovers(scope, name));
  const names = [];
  let pages = 0;
  for (let page = first; page && targets.length > 0; page = page.next && await askPage(page.next)) {
    names.push(...page.repositories.map(({name}) => name).filter(isFollowed));
    ++pages;
  }
  return {names: names.sort(), pages};
}

function webhookFailures(name) {
  const fails = (hook) => hook.attempts > 0 || (hook.deleted_owner && hook.waiting > 0);
  const row = (hook) =>
      [name, hook.name, waitingPushes(hook), hook.deleted_owner ? 'its owner was deleted' : serverText(hook.reason)];
  return readWebhooks(name).then(
      (hooks) => hooks.filter(fails).map(row), (error) => [[name, 'unknown', 'unknown', error.message]]);
}

// Fills by itself: the rest of the view must not wait for a repository that has lost its majority.
class FailingWebhooks {
  #part = div('failing-webhooks', 'Looking for failures.');
  #checked = hint();
  #begun;            // When the latest check began.
  #isCheap = false;  // That check has ended, and took few requests.
  #latest;           // Only the latest check may show its result.
  content = [this.#part, this.#checked];

  constructor() {
    this.check();
  }

  async check() {
    const run = this.#latest = {rows: []};
    [this.#begun, this.#isCheap] = [Date.now(), false];
    try {
      const {names, pages} = await followedRepositories();
      await this.#checkFrom(run, names, 0);
      this.#isCheap = pages <= 1 && names.length <= kWebhookChecks;
    } catch (error) {
      this.#show(run, span('warning', `Unknown: ${error.message}`));
      this.#isCheap = true;
    }
  }

  // A costly check is repeated only on request. Its result shows its age.
  checkIfOlderThan(millis) {
    if (this.#isCheap && Date.now() - this.#begun >= millis) {
      this.check();
    }
  }

  async #checkFrom(run, names, from) {
    const count = from + kWebhookChecks;
    run.rows.push(...(await Promise.all(names.slice(from, count).map(webhookFailures))).flat());
    const more = count < names.length &&
        paragraph(`Checked ${count} of ${names.length} repositories. `,
                  action('Check more', () => this.#checkFrom(run, names, count)));
    const none = more ? 'None so far.' : 'None.';
    this.#show(
        run,
        run.rows.length > 0 ? table(['Repository', 'Webhook', 'Pushes that wait', 'Reason'], run.rows) : none,
        more);
  }

  #show(run, ...content) {
    if (run === this.#latest) {
      fill(this.#part, content);
      fill(this.#checked, checkedAt(this.#begun));
    }
  }
}
