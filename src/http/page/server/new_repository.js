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

function createRepository(values) {
  const body = {...values, name: bareName(values.name)};
  const agrees = async () => acceptsRisks(publicAudience(await ask('whoami', kBeforeChange), body.name));
  return reportedIf(agrees(), async () => {
    const made = await ask('repositories', {method: 'POST', body});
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
    flagField('Take the name, with its grants and webhooks, even if another repository had it', 'reuse_name'),
  ];
  const {title, content} = titled(
      'New repository',
      hint(whereToCreate(caller)),
      scopes.length > 0 && submitting('Create repository', fields, createRepository));
  return {title, content: div('box lone-form', content)};
}
