// The tokens and SSH keys of a user: the caller's own, or those of any user for an administrator.
'use strict';

// kind: "token" or "key".
function credentialsPath(user, kind) {
  return `${userPath(user)}/${kind}s`;
}

function newTokenReport(text, answer) {
  return [confirmation(`${text} Copy it now; it is never shown again.`, answer), copyable('New token', answer.token)];
}

function removalButton(caller, user, label, kind, name) {
  const isInUse = kind === 'token' && user === caller.user && name === caller.token;
  const question = `${label} the ${kind} ${name}?${isInUse ? ' You are signed in with it.' : ''}`;
  return changeButton(label, name, {question}, async () => {
    const answer = await ask(`${credentialsPath(user, kind)}/${encodeURIComponent(name)}`, {method: 'DELETE'});
    if (isInUse) {
      await signOut();
    }
    return confirmation(`The ${kind} ${name} is gone.`, answer);
  });
}

function tokenForm(caller, user) {
  const levels = kLevels.map((level) => [level, tokenLevelName(level, user === caller.user)]);
  const fields = [
    textField('Name', 'name', {id: 'token-name', required: true, placeholder: 'my-laptop'}),
    choiceField('Level', 'level', levels, {value: 'write'}),
    textField('Scope', 'scope', {value: '*', required: true}),
    textField('Days (empty: no end)', 'days', {type: 'number', min: 1, max: 36500, value: 90}),
  ];
  return submitting(
      'Create token',
      fields,
      ({name, level, scope = '', days}) => reported(async () => {
        const body = {name, level, scope, expires_unix: days && Math.floor(Date.now() / 1000) + days * 86400};
        const made = await ask(credentialsPath(user, 'token'), {method: 'POST', body});
        return newTokenReport(`This is the token ${made.name}.`, made);
      }));
}

function keyForm(user) {
  const fields = [
    textField('Name of the key', 'name', {id: 'key-name', required: true, placeholder: 'my-laptop'}),
    textField('Public key', 'key', {id: 'key', required: true, size: 50, placeholder: 'ssh-ed25519 AAAA...'}),
  ];
  return submitting('Add key', fields, (body) => reported(async () => {
                                         const added = await ask(credentialsPath(user, 'key'), {method: 'POST', body});
                                         return notice(`The key ${added.name} was added.`);
                                       }));
}

function credentialName(name, suspended) {
  return suspended ? [name, ' ', span('badge', 'suspended')] : name;
}

function tokenTable(caller, user, tokens) {
  return longTable({
    noun: 'tokens',
    heads: ['Name', 'Level', 'Scope', 'Expires', 'Last used', 'Action'],
    items: tokens,
    row: ({name, level, scope, expires_unix: expires, last_used_unix: used, suspended}) =>
        [credentialName(name, suspended),
         tokenLevelName(level, user === caller.user),
         scope,
         day(expires),
         day(used),
         removalButton(caller, user, 'Revoke', 'token', name)],
    words: ({name, scope}) => [name, scope],
    empty: 'There is no token. Git takes one as the password.',
  });
}

function keyTable(caller, user, keys) {
  const shortened = (key) => code(`${key.split(' ')[0]} …${key.slice(-16)}`);
  return longTable({
    noun: 'keys',
    heads: ['Name', 'Key', 'Added', 'Expires', 'Action'],
    items: keys,
    row: ({name, key, created_unix: created, expires_unix: expires = null, suspended}) =>
        [credentialName(name, suspended),
         shortened(key),
         day(created),
         day(expires),
         removalButton(caller, user, 'Remove', 'key', name)],
    words: ({name, key}) => [name, key],
    empty: 'There is no key.',
  });
}

async function credentialSections(caller, user) {
  const [{tokens}, {keys}] = await Promise.all(['token', 'key'].map((kind) => ask(credentialsPath(user, kind))));
  return [
    heading('Tokens'),
    tokenTable(caller, user, tokens),
    tokenForm(caller, user),
    hint(
        'A token never has more rights than its user. Only one with all rights and the scope * manages tokens and keys.'),
    heading('SSH keys'),
    keyTable(caller, user, keys),
    keyForm(user),
  ];
}

async function credentialsView() {
  const caller = await visit.caller;
  if (!caller?.user) {
    return caller === null ? signInView() : repositoriesView();
  }
  if (caller.token_limits) {
    const advice =
        ' To manage tokens and keys, sign in with a token that has all your rights, or ask an administrator.';
    return titled('Tokens and keys', notice(tokenLimits(caller), advice));
  }
  return titled('Tokens and keys', reportPlace(), await credentialSections(caller, caller.user));
}
