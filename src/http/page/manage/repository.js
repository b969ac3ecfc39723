// Forking, renaming and deleting a repository.
'use strict';

const kEffectsShown = 20;

// Posts a new name to a route of the repository, and opens a view of the repository of that name.
function namingForm({name}, caller, {label, route, view, value, risks = () => [], describe}) {
  if (scopesToCreateIn(caller).length === 0) {
    return lackingRight(caller, 'This needs the right to create the new name. ', whereToCreate(caller));
  }
  const send = (values) => {
    const body = {...values, name: bareName(values.name)};
    const post = async () => describe(await postName(`${repositoryPath(name)}/${route}`, body));
    const agrees = async () =>
        acceptsRisks([...risks(body), ...await audienceGained(name, body.name, route === 'rename')]);
    return reportedIf(agrees(), post, repositoryLink(body.name, view));
  };
  const field = textField('New name', 'name', {required: true, value, 'data-focus': true});
  return [hint(whereToCreate({...caller, create_on_push: false})), submitting(label, field, send, {stacked: true})];
}

function forkView(asked) {
  return repositorySection(asked, {section: 'Fork', needsAdmin: false}, (place, caller) => {
    const prefix = scopesToCreateIn(caller).find((scope) => !scopeCovers(scope, place.name));
    return [
      sectionHead('Fork'),
      paragraph(
          'A fork gets the branches, tags and LFS files, but no settings. It takes almost no time or disk space.'),
      namingForm(place, caller, {
        label: 'Create fork',
        route: 'fork',
        value: prefix ? prefix + place.name.split('/').at(-1) : `${place.name}-fork`,
        describe: (answer) => confirmation(`${answer.name} is a new fork of ${answer.from}.`, answer),
      }),
    ];
  });
}

function effectList(effects) {
  const rest = effects.length - kEffectsShown;
  const shown = [...effects.slice(0, kEffectsShown), ...rest > 0 ? [`and ${rest.toLocaleString('en')} more`] : []];
  return effects.length > 0 && element('ul', {class: 'effects'}, shown.map((effect) => listRow(effect)));
}

function renameEffects(answer) {
  const shift = (verb) => ({subject, token, before, after}) =>
      `${token ? `The token ${token} of ${subject}` : subject} ${verb} access: ${before} → ${after}`;
  return [
    ...answer.hooks_begun.map((hook) => `The ${hook} now applies`),
    ...answer.hooks_ended.map((hook) => `The ${hook} no longer applies`),
    ...(answer.rules_begun ?? []).map((prefix) => `The rules of ${prefix} now apply`),
    ...(answer.rules_ended ?? []).map((prefix) => `The rules of ${prefix} no longer apply`),
    ...answer.gains.map(shift('gains')),
    ...answer.losses.map(shift('loses')),
  ];
}

function renameForm(place, caller) {
  const risks = ({name}) => [`Rename ${place.name} to ${name}: the grants of the new name will apply.`];
  const describe = (answer) => {
    const text = `${answer.from} is now ${answer.name}.`;
    return [confirmation(text, answer), effectList(renameEffects(answer))];
  };
  const label = 'Rename repository';
  return namingForm(place, caller, {label, route: 'rename', view: 'settings', value: place.name, risks, describe});
}

function renameView(asked) {
  const text = 'Clones keep working with the former name. Grants, webhooks and mirrors of this repository move with ' +
      'it, but those of a prefix do not.';
  const build = (place, caller) => [sectionHead('Rename'), paragraph(text), renameForm(place, caller)];
  return repositorySection(asked, {section: 'Rename'}, build);
}

// Only the command deletes a repository without its majority or its archive.
function referToDeleteCommand({status, message, field}) {
  const command = `run \`quorate repo delete NAME --${field?.replace('_', '-')}\``;
  throw new Refused(status, message.replace(`add "${field}"`, command));
}

async function deleteRepository(name) {
  // Without a final slash, a name such as a/consumers/b would mean a consumer. The server refuses it after other names.
  const path = repositoryPath(name) + (/\/consumers\/[^/]+$/.test(name) ? '/' : '');
  const {reserved_by: settings = []} = await ask(path, {method: 'DELETE'}).catch(referToDeleteCommand);
  const {grants} = await ask('grants', {signal: null}).catch(() => ({grants: []}));
  const subjects = grants.filter(({scope}) => scope === name).map(({subject}) => subject);
  const remaining = subjects.length > 0 &&
      [' The ', link(serverLink('grants'), 'grants'), ' of ', someOf(subjects, kEffectsShown), ' remain.'];
  const reserved = settings.length > 0 && ` The name stays reserved for its ${settings.join(', ')}.`;
  return notice(`${name} is deleted.`, remaining, reserved);
}

function deletionView(asked) {
  return repositorySection(asked, {section: 'Delete'}, ({name}) => {
    const send = (values) => values.name === name.trim() ? reported(() => deleteRepository(name), kRoot) :
                                                           warning(`Nothing was deleted, because that is not ${name}.`);
    const field =
        textField(['Type ', element('strong', {}, name), ' to confirm'], 'name', {required: true, 'data-focus': true});
    return [
      sectionHead('Delete'),
      paragraph(
          'This removes the history, the LFS files and the mirrors from every node. Only a backup can bring the ',
          'repository back. Its forks stay.'),
      submitting('Delete repository', field, send, {stacked: true, danger: true}),
    ];
  });
}
