// The form that adds a webhook or changes one.
'use strict';

const kRefusalChoices = [['retry', 'Retry it; later events wait'], ['skip', 'Skip it, as GitHub does']];

// `hook` is null for a new one.
function webhookFields(name, caller, hook) {
  const url = {
    required: true,
    value: hook && hook.url,
    placeholder: 'https://ci.example.org/hook',
    'data-focus': hook !== null,
    help: `It gets the push event of GitHub, as JSON.${allowedHostsHelp(caller)}`,
  };
  return [
    !hook && textField('Name', 'name', {required: true, 'data-focus': true, help: 'It must be unique on this server.'}),
    textField('URL', 'url', url),
    !hook && scopeChoice(caller, name),
    storedSecretField('Secret', 'secret', hook?.signed, 'It signs each request.'),
    storedSecretField(
        'Authorization header', 'authorization', hook?.has_authorization, 'The whole value, such as `Bearer TOKEN`.'),
    choiceField('If the receiver refuses an event', 'on_refusal', kRefusalChoices, {value: hook?.on_refusal}),
  ];
}

async function addWebhook(body) {
  const answer = await ask('webhooks', {method: 'POST', body});
  return confirmation(`The webhook ${answer.name} is added. It starts with the next push.`, answer);
}

async function changeWebhook(name, hook, values) {
  const body = changedValues(values, hook);
  await checkUrlUnchanged(hook, body, () => readWebhooks(name, kBeforeChange));
  return confirmation(`The webhook ${hook.name} is saved.`, await ask(webhookPath(hook), {method: 'PATCH', body}));
}

// With a name in the address, it changes that webhook.
function webhookFormView(asked) {
  const isNew = !asked.options.has('name');
  const title = isNew ? 'New webhook' : 'Edit webhook';
  return repositorySection(asked, {section: 'Webhooks', title}, async ({name, options}, caller) => {
    const hook =
        isNew ? null : findNamed((await readWebhooks(name)).filter((one) => !isScript(one)), options, 'webhook');
    const list = repositoryLink(name, 'webhooks');
    const send = (values) => reported(() => isNew ? addWebhook(values) : changeWebhook(name, hook, values), list);
    const label = isNew ? 'Add webhook' : 'Save webhook';
    return [
      sectionHead(isNew ? title : `Edit the webhook ${hook.name} for ${scopeName(hook.scope)}`),
      isNew || managesWebhook(caller, hook) ?
          submitting(label, webhookFields(name, caller, hook), send, {stacked: true, cancel: list}) :
          lackingAdmin(caller, hook.scope),
    ];
  });
}
