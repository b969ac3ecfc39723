// The webhooks of a repository, with the state of their delivery.
'use strict';

const kEventsOffered = 100;
const kWaitingCounted = 1000;  // By the server.

async function readWebhooks(name, options) {
  return (await ask(`webhooks?repository=${encodeURIComponent(name)}`, options)).webhooks;
}

// The name of a script has its scope. Proxies refuse or decode %2F, but would merge the slash after a prefix.
function webhookPath(hook, deed, name) {
  const escaped = encodeURIComponent(hook.name);
  const spelled = hook.name.endsWith('/') ? escaped : escaped.replaceAll('%2F', '/');
  return `webhooks/${spelled}${deed ? `/${deed}?repository=${encodeURIComponent(name)}` : ''}`;
}

// The server lists scripts for post-receive among the webhooks.
function isScript(hook) {
  return hook.name.startsWith('post-receive:');
}

// The server reports a URL only to the administrators of its scope.
function managesWebhook(caller, hook) {
  return hook.url !== '' || administers(caller, hook.scope);
}

// Without `from`, the delivery continues at the event that has failed.
async function redeliver(name, hook, from) {
  await ask(webhookPath(hook, 'redeliver', name), {method: 'POST', body: {repository: name, from}});
  return notice(`${hook.name} is being called again.`);
}

function webhookControls(name, hook) {
  const skip = async () => {
    await ask(webhookPath(hook, 'skip', name), {method: 'POST'});
    return notice(`${hook.name} has skipped one event.`);
  };
  const remove = async () =>
      confirmation(`The webhook ${hook.name} is removed.`, await ask(webhookPath(hook), {method: 'DELETE'}));
  const adopt = async () =>
      confirmation(`The webhook ${hook.name} is yours.`, await ask(webhookPath(hook), {method: 'PATCH', body: {}}));
  const adoption = {question: `Resume the webhook ${hook.name} as yours? It sends all waiting events to ${hook.url}.`};
  const isPaused = Boolean(hook.deleted_owner);
  const reach = hook.scope === name ? '' : ` It applies to ${scopeName(hook.scope)}.`;
  return [
    isPaused && changeButton('Adopt', hook.name, adoption, adopt),
    !isPaused && hook.attempts > 0 && changeButton('Retry now', hook.name, {}, () => redeliver(name, hook)),
    hook.attempts > 0 &&
        changeButton('Skip event', hook.name, {question: `Drop the event that ${hook.name} has not accepted?`}, skip),
    !isPaused && namedButton('Redeliver', repositoryLink(name, 'redeliver'), hook.name),
    !isScript(hook) && namedButton('Edit', repositoryLink(name, 'webhook'), hook.name),
    !isScript(hook) &&
        changeButton('Remove', hook.name, {question: `Remove the webhook ${hook.name}?${reach}`}, remove),
  ];
}

function waitingPushes({waiting}) {
  return waiting.toLocaleString('en') + (waiting < kWaitingCounted ? '' : ' or more');
}

function webhookCard(name, caller, hook) {
  const {attempts, waiting, refused, last_refused: last} = hook;
  const secrets = [hook.signed && 'signed', hook.has_authorization && 'with an Authorization header'].filter(Boolean);
  return card({
    name: hook.name,
    state: hook.deleted_owner ? span('badge bad', 'paused') :
        attempts > 0          ? span('badge bad', 'failing') :
        waiting > 0           ? span('badge', 'sending') :
                                span('badge good', 'up to date'),
    controls: managesWebhook(caller, hook) && webhookControls(name, hook),
    warning: hook.deleted_owner ? `Its owner ${hook.deleted_owner} was deleted.` :
                                  hook.reason && `Last failure: ${hook.reason}`,
    details: {
      'URL': isScript(hook) ? 'none: this is a script on the server' :
          hook.url          ? code(hook.url) :
                              `shown to the administrators of ${scopeName(hook.scope)}`,
      'Scope': scopeLink(hook.scope),
      'Requests': !isScript(hook) && (secrets.join(', ') || 'not signed'),
      'If refused': hook.on_refusal,
      'Pushes waiting': waiting > 0 && waitingPushes(hook),
      'Next attempt':
          attempts > 0 && !hook.deleted_owner && [moment(hook.next_unix), `, after ${counted(attempts, 'failure')}`],
      'Skipped': last && [`${counted(refused, 'event')}, the last in entry ${last.lsn}: `, serverText(last.reason)],
      'Added by': hook.owner,
    },
  });
}

function webhooksView(asked) {
  return repositorySection(asked, {section: 'Webhooks'}, async ({name}, caller) => {
    const hooks = await readWebhooks(name);
    const cards = watchedCards(hooks, {
      load: () => readWebhooks(name),
      render: (hook) => webhookCard(name, caller, hook),
      isAtWork: ({waiting, attempts, next_unix: next, deleted_owner: deleted}) =>
          !deleted && (attempts > 0 ? isSoon(next) : waiting > 0),
    });
    return [
      sectionHead('Webhooks', buttonLink(repositoryLink(name, 'webhook'), 'New webhook', {class: 'button primary'})),
      hooks.length > 0 ? cards : box(null, placeholder('There is no webhook. One calls a URL after each push.')),
    ];
  });
}

// A start after the first undelivered push would drop that push.
function redeliveryChoices(events, {delivered}) {
  const pushes =
      new Map(events.filter(({lsn, ref}) => lsn <= delivered && ref !== 'HEAD').map((event) => [event.lsn, event]));
  const label = ({lsn, ref, actor, time_unix_micros: micros}) =>
      `${lsn}: ${shortReference(ref)} by ${actor}, ${ageOrDay(new Date(micros / 1000))}`;
  return [...pushes.values()].map((event) => [event.lsn, label(event)]);
}

function redeliveryView(asked) {
  return repositorySection(asked, {section: 'Webhooks', title: 'Redeliver'}, async ({name, options}, caller) => {
    const [hooks, {events}] =
        await Promise.all([readWebhooks(name), ask(`${repositoryPath(name)}/log?limit=${kEventsOffered}`)]);
    const hook = findNamed(hooks, options, 'webhook');
    const [list, choices] = [repositoryLink(name, 'webhooks'), redeliveryChoices(events, hook)];
    const field = choiceField('First push', 'from', choices, {
      'data-focus': true,
      help:
          'The receiver gets this push and all later ones again. `quorate webhook redeliver --from` goes further back.'
    });
    const send = ({from}) => reported(() => redeliver(name, hook, Number(from)), list);
    return [
      sectionHead(`Redeliver to ${hook.name}`),
      !managesWebhook(caller, hook) ? lackingAdmin(caller, hook.scope) :
          choices.length === 0      ? notice('It has received none of the recent pushes.') :
                                      submitting('Send again', field, send, {stacked: true, cancel: list}),
    ];
  });
}
