// The tokens and SSH keys of the user who is signed in.
'use strict';

function day(unix) {
  return unix === null ? 'never' :
                         new Date(unix * 1000).toLocaleDateString('en', {dateStyle: 'medium', timeZone: 'UTC'});
}

// kind: "token" or "key".
function credentialsPath(caller, kind) {
  return `users/${encodeURIComponent(caller.user)}/${kind}s`;
}

// Shows the view again, with `outcome` on top. A new token must appear even if the lists cannot be read.
function reportChange(...outcome) {
  const withoutLists = (error) => titled('Tokens and keys', outcome, warning(error.message));
  visit.notes.position = null;
  return route((place) => credentialsView(place, outcome).catch(withoutLists));
}

function removalButton(caller, label, kind, name) {
  return action(label, async () => {
    const isInUse = kind === 'token' && name === caller.token;
    if (!confirm(`${label} the ${kind} ${name}?${isInUse ? ' You are signed in with it.' : ''}`)) {
      return;
    }
    const path = `${credentialsPath(caller, kind)}/${encodeURIComponent(name)}`;
    const {nodes_not_told: missed} = await ask(path, {method: 'DELETE'});
    const delay = missed.length > 0 && ` These nodes could not be told yet: ${missed.join(', ')}.`;
    await (isInUse ? signOut() : reportChange(notice(`The ${kind} ${name} is gone.`, delay)));
  });
}

function tokenForm(caller) {
  const name = nameField('token-name', {required: true, placeholder: 'my-laptop'});
  const option = (value) => element('option', {value, selected: value === 'write'}, tokenLevelName(value));
  const level = element('select', {id: 'token-level'}, ['read', 'write', 'admin'].map(option));
  const scope = element('input', {id: 'token-scope', value: '*', required: true});
  const days = element('input', {id: 'token-days', type: 'number', min: 1, max: 36500, value: 90});
  const fields = [
    labelled('Name', name),
    labelled('Level', level),
    labelled('Scope', scope),
    labelled('Days (empty: no end)', days)
  ];
  return submitting('Create token', fields, async () => {
    const expires = days.value ? Math.floor(Date.now() / 1000) + days.valueAsNumber * 86400 : undefined;
    const body = {name: name.value.trim(), level: level.value, scope: scope.value.trim(), expires_unix: expires};
    const made = await ask(credentialsPath(caller, 'token'), {method: 'POST', body});
    await reportChange(
        notice(`This is the token ${made.name}. Copy it now; it is never shown again.`),
        copyable('New token', made.token, {'data-focus': true}));
  });
}

function keyForm(caller) {
  const name = nameField('key-name', {required: true, placeholder: 'my-laptop'});
  const key = element('input', {id: 'key', required: true, size: 50, placeholder: 'ssh-ed25519 AAAA...'});
  return submitting('Add key', [labelled('Name', name), labelled('Public key', key)], async () => {
    const body = {name: name.value.trim(), key: key.value.trim()};
    const added = await ask(credentialsPath(caller, 'key'), {method: 'POST', body});
    await reportChange(notice(`The key ${added.name} was added.`));
  });
}

function tokenRow(caller, {name, level, scope, expires_unix: expires, last_used_unix: used}) {
  return [name, tokenLevelName(level), scope, day(expires), day(used), removalButton(caller, 'Revoke', 'token', name)];
}

function tokenTable(caller, tokens) {
  const heads = ['Name', 'Level', 'Scope', 'Expires', 'Last used', 'Action'];
  return table(heads, tokens.map((token) => tokenRow(caller, token)));
}

function keyRow(caller, {name, key, created_unix: created}) {
  const shortened = code(`${key.split(' ')[0]} …${key.slice(-16)}`);
  return [name, shortened, day(created), removalButton(caller, 'Remove', 'key', name)];
}

function keyTable(caller, keys) {
  return table(['Name', 'Key', 'Added', 'Action'], keys.map((key) => keyRow(caller, key)));
}

async function credentialsView(place, outcome) {
  const caller = await visit.caller;
  if (!caller?.user) {
    return caller === null ? signInView() : repositoriesView();
  }
  if (caller.token_limits) {
    const advice =
        ' To manage tokens and keys, sign in with a token that has all your rights, or ask an administrator.';
    return titled('Tokens and keys', notice(tokenLimits(caller), advice));
  }
  const [{tokens}, {keys}] = await Promise.all(['token', 'key'].map((kind) => ask(credentialsPath(caller, kind))));
  return titled(
      'Tokens and keys',
      outcome,
      heading('Tokens'),
      tokens.length > 0 ? tokenTable(caller, tokens) :
                          box(null, placeholder('You have no token. Git takes one as the password.')),
      tokenForm(caller),
      hint(
          'A token never has more rights than you. Only one with all your rights and the scope * manages tokens and keys.'),
      heading('SSH keys'),
      keys.length > 0 ? keyTable(caller, keys) : box(null, placeholder('You have no key.')),
      keyForm(caller));
}
