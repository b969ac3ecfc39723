// The tokens and SSH keys of the person who is signed in.
'use strict';

function labelled(label, field) {
  return element('div', {}, element('label', {for: field.id}, label), field);
}

// A form whose failure is shown below it.
function submitting(label, fields, send) {
  const failure = element('p', {class: 'warning', role: 'alert'});
  return element('form', {class: 'fields', onsubmit: (event) => {
    event.preventDefault();
    send().catch((error) => failure.replaceChildren(error.message));
  }}, ...fields, element('button', {}, label), failure);
}

function day(unix, otherwise) {
  return unix === null ? otherwise : new Date(unix * 1000).toLocaleDateString(undefined, {timeZone: 'UTC'});
}

// `notice` is shown once, on top.
async function showAccount(caller, notice) {
  const base = `users/${encodeURIComponent(caller.user)}`;
  const [{tokens}, {keys}] = await Promise.all([ask(`${base}/tokens`), ask(`${base}/keys`)]);
  const removal = (label, kind, name) => action(label, async () => {
    const isInUse = kind === 'token' && name === caller.token;
    if (!confirm(`${label} the ${kind} ${name}?${isInUse ? ' You are signed in with it.' : ''}`)) {
      return;
    }
    const {nodes_not_told: missed} = await ask(`${base}/${kind}s/${encodeURIComponent(name)}`, {method: 'DELETE'});
    if (isInUse) {
      signOut();
      return;
    }
    await showAccount(caller, element('p', {role: 'status'}, `The ${kind} ${name} is gone.` +
      (missed.length ? ` These nodes could not be told yet: ${missed.join(', ')}.` : '')));
  });

  const tokenName = element('input', {id: 'token-name', required: true});
  const level = element('select', {id: 'token-level'}, ...['read', 'write', 'admin'].map((name) => element('option', {}, name)));
  const scope = element('input', {id: 'token-scope', value: '*', required: true});
  const days = element('input', {id: 'token-days', type: 'number', min: 1, max: 36500, value: 90});
  const createToken = async () => {
    const {name, token} = await ask(`${base}/tokens`, {method: 'POST', body: {
      name: tokenName.value.trim(), level: level.value, scope: scope.value.trim(),
      expires_unix: days.value ? Math.floor(Date.now() / 1000) + days.valueAsNumber * 86400 : undefined,
    }});
    await showAccount(caller, element('div', {class: 'urls', role: 'status'},
      element('p', {}, `This is the token ${name}. Copy it now; it is never shown again.`), copyable('New token', token)));
    main.querySelector('input').focus();
  };

  const keyName = element('input', {id: 'key-name', required: true});
  const key = element('input', {id: 'key', required: true, size: 50, placeholder: 'ssh-ed25519 AAAA...'});
  const addKey = async () => {
    const {name} = await ask(`${base}/keys`, {method: 'POST', body: {name: keyName.value.trim(), key: key.value.trim()}});
    await showAccount(caller, element('p', {role: 'status'}, `The key ${name} was added.`));
  };

  show('Tokens and keys', notice,
    element('h2', {}, 'Tokens'),
    table(['Name', 'Level', 'Scope', 'Expires', 'Last used', 'Action'], tokens.map((token) => [
      token.name, token.level, token.scope, day(token.expires_unix, 'never'), day(token.last_used_unix, 'never'),
      removal('Revoke', 'token', token.name)])),
    submitting('Create token',
      [labelled('Name', tokenName), labelled('Level', level), labelled('Scope', scope), labelled('Days (empty: no end)', days)], createToken),
    element('h2', {}, 'SSH keys'),
    keys.length ? table(['Name', 'Key', 'Added', 'Action'], keys.map((one) => [
      one.name, element('code', {}, `${one.key.split(' ')[0]} …${one.key.slice(-16)}`), day(one.created_unix),
      removal('Remove', 'key', one.name)])) : element('p', {}, 'None.'),
    submitting('Add key', [labelled('Name', keyName), labelled('Public key', key)], addKey));
}
