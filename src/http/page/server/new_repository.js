// The form that creates a repository.
'use strict';

// `name` is what the form begins with.
function creationButton(label, name) {
  return buttonLink(serverLink('new') + (name && `?name=${escapedPath(name)}`), label, {class: 'button primary'});
}

async function createRepository(name, branch) {
  const body = {name: name.replace(/\.git$/, ''), default_branch: branch || undefined};
  const made = await ask('repositories', {method: 'POST', body});
  await navigate(repositoryLink(made.name));
  if (made.warning) {
    main.prepend(warning(withCode(made.warning)));
  }
}

async function newRepositoryView({options}) {
  const caller = await visit.caller;
  if (caller === null) {
    return signInView();
  }
  const scopes = scopesToCreateIn(caller);
  const name = nameField('new-name', {required: true, placeholder: 'team/tool', 'data-focus': true});
  name.value = options.get('name') ?? (scopes.length === 1 && scopes[0] !== '*' ? scopes[0] : '');
  const branch = nameField('new-branch', {placeholder: 'main'});
  const fields = [labelled('Name', name), labelled('Default branch (optional)', branch)];
  const create = () => createRepository(name.value.trim(), branch.value.trim());
  const {title, content} = titled(
      'New repository',
      hint(whereToCreate(caller)),
      scopes.length > 0 && submitting('Create repository', fields, create));
  return {title, content: div('box lone-form', content)};
}
