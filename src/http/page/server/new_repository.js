// The form that creates a repository.
'use strict';

// `name` is what the form begins with.
function creationButton(label, name) {
  return buttonLink(serverLink('new') + (name && `?name=${escapedPath(name)}`), label, {class: 'button primary'});
}

// People also type a name as it stands in a clone URL.
function bareName(name = '') {
  return name.replace(/\.git$/, '');
}

// Sends a request that gives a repository its name. It asks before it takes the name of another one.
function postName(path, body) {
  return ask(path, {method: 'POST', body}).catch((error) => {
    if (error.field !== 'reuse_name') {
      throw error;
    }
    const question = `Another repository has had the name ${body.name}. Clones that still use it will reach this ` +
        'one. Any grants, webhooks, scripts and tokens that remain on the name will apply. Take the name?';
    if (!confirm(question)) {
      throw new Refused(error.status, `Another repository has had the name ${body.name}. Choose a new one.`, 'name');
    }
    return ask(path, {method: 'POST', body: {...body, reuse_name: true}});
  });
}

function createRepository(values) {
  const body = {...values, name: bareName(values.name)};
  const agrees = async () => acceptsRisks(publicAudience(await ask('whoami', kBeforeChange), body.name));
  return reportedIf(agrees(), async () => {
    const made = await postName('repositories', body);
    return made.warning && warning(withCode(made.warning));
  }, repositoryLink(body.name));
}

async function newRepositoryView({options}) {
  const caller = await visit.caller;
  if (caller === null) {
    return signInView();
  }
  const scopes = scopesToCreateIn(caller);
  const value = options.get('name') ?? (scopes.length === 1 && scopes[0] !== '*' ? scopes[0] : '');
  const fields = [
    textField('Name', 'name', {required: true, value, placeholder: 'team/tool', 'data-focus': true}),
    textField('Default branch (optional)', 'default_branch', {placeholder: 'main'}),
    choiceField(
        'Object format', 'object_format', [['', 'As in the first push'], ['sha1', 'SHA-1'], ['sha256', 'SHA-256']]),
  ];
  const {title, content} = titled(
      'New repository',
      hint(whereToCreate(caller)),
      scopes.length > 0 && submitting('Create repository', fields, createRepository));
  return {title, content: div('box lone-form', content)};
}
