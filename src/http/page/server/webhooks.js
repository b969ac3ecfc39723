// The webhooks that fail, for the view of the cluster.
'use strict';

// A node opens a repository to answer for it.
const kWebhookChecks = 50;
const kRepositoriesOfPage = 2000;

// The repositories that have a webhook, or a script for post-receive.
async function followedRepositories() {
  const askPage = (after) => ask(`repositories?after=${after}&limit=${kRepositoriesOfPage}`);
  const [{webhooks}, {hooks}, first] = await Promise.all([ask('webhooks'), ask('hooks'), askPage(0)]);
  const targets = [...webhooks, ...hooks.filter(({event}) => event === 'post-receive')];
  const names = [];
  for (let page = first; page && targets.length > 0; page = page.next && await askPage(page.next)) {
    names.push(...page.repositories.map(({name}) => name)
                   .filter((name) => targets.some(({scope}) => scopeCovers(scope, name))));
  }
  return names.sort();
}

function webhookFailures(name) {
  return ask(`webhooks?repository=${encodeURIComponent(name)}`)
      .then(
          ({webhooks}) => webhooks.filter((hook) => hook.attempts > 0 || (hook.deleted_owner && hook.waiting > 0))
                              .map(
                                  (hook) =>
                                      [name,
                                       hook.name,
                                       String(hook.waiting),
                                       hook.deleted_owner ? 'its owner was deleted' : hook.reason]),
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
      part.append(element(
          'p',
          {},
          `Checked ${count} of ${names.length} repositories. `,
          button('Check more', () => check(names, count))));
    }
  };
  followedRepositories().then((names) => check(names, 0)).catch((error) => part.replaceChildren(error.message));
  return part;
}
