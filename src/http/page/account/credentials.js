// The tokens and SSH keys of a user: the caller's own, or those of any user for an administrator.
'use strict';

// kind: "token" or "key".
function credentialsPath(user, kind) {
  return `${userPath(user)}/${kind}s`;
}

// A sentence if the new token or key ends earlier than `wanted`, which is undefined for never. Otherwise it is empty.
function earlierExpiry({expires_unix: granted}, wanted) {
  if (!isPresent(granted) || granted === wanted) {
    return '';
  }
  return ` It expires on ${kMomentFormat.format(granted * 1000)}, because it cannot outlive the token ` +
      'with which you have signed in.';
}

function newTokenReport(text, answer, wantedExpiry) {
  const field = copyable('New token', answer.token);
  field.prepend(span('faint cut', answer.name));  // The field outlasts the text.
  return [
    confirmation(`${text} Copy it now; it is never shown again.${earlierExpiry(answer, wantedExpiry)}`, answer),
    field
  ];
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

// A token cannot be corrected later, so this asks before a scope without a final slash names no repository.
async function checkTokenScope(scope) {
  const name = bareName(scope);
  const isMissing = !/(^|[*/])$/.test(name) &&
      await ask(repositoryPath(name), kBeforeChange).then(() => false, ({status}) => status === 404);
  const advice = `There is no repository ${name}. For the repositories below it, write ${name}/ with the slash.`;
  if (isMissing && !confirm(`${advice} Create a token for a future repository ${name} instead?`)) {
    throw new Refused(0, advice, 'scope');
  }
  return true;
}

function tokenForm(caller, user) {
  const levels = kLevels.map((level) => [level, tokenLevelName(level, user === caller.user)]);
  const fields = [
    textField('Name', 'name', {id: 'token-name', required: true, placeholder: 'my-laptop'}),
    choiceField('Level', 'level', levels, {value: 'write'}),
    textField('Scope', 'scope', {value: '*', required: true}),
    textField('Days (empty: no end)', 'days', {type: 'number', min: 1, max: 36500, value: 90}),
  ];
  return submitting('Create token', fields, ({name, level, scope = '', days}) => {
    const body = {name, level, scope, expires_unix: days && Math.floor(Date.now() / 1000) + days * 86400};
    return reportedIf(checkTokenScope(scope), async () => {
      const made = await ask(credentialsPath(user, 'token'), {method: 'POST', body});
      return newTokenReport(`This is the token ${made.name}.`, made, body.expires_unix);
    });
  });
}

function keyForm(user) {
  const fields = [
    textField('Name of the key', 'name', {id: 'key-name', required: true, placeholder: 'my-laptop'}),
    linesField('Public key', 'key', {
      id: 'key',
      required: true,
      placeholder: 'ssh-ed25519 AAAA...',
      help: 'One line as in `id_ed25519.pub`, or the SSH2 format that PuTTY saves.'
    }),
  ];
  const add = async (body) => {
    const added = await ask(credentialsPath(user, 'key'), {method: 'POST', body});
    return notice(`The key ${added.name} was added.${earlierExpiry(added)}`);
  };
  return submitting('Add key', fields, (body) => reported(() => add(body)), {stacked: true});
}

function credentialName({name, suspended, expires_unix: expires}) {
  const hasExpired = isPresent(expires) && expires * 1000 <= Date.now();
  return [name, suspended && [' ', span('badge', 'suspended')], hasExpired && [' ', span('badge bad', 'expired')]];
}

function expiryOf({expires_unix: expires}) {
  return isPresent(expires) ? moment(expires) : 'never';
}

function tokenTable(caller, user, tokens) {
  return longTable({
    noun: 'tokens',
    heads: ['Name', 'Level', 'Scope', 'Expires', 'Last used', 'Action'],
    items: tokens,
    row: (token) =>
        [credentialName(token),
         tokenLevelName(token.level, user === caller.user),
         token.scope,
         expiryOf(token),
         token.last_used_unix === null ? 'never' : utcDay(token.last_used_unix),
         removalButton(caller, user, 'Revoke', 'token', token.name)],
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
    row: (key) =>
        [credentialName(key),
         shortened(key.key),
         day(key.created_unix),
         expiryOf(key),
         removalButton(caller, user, 'Remove', 'key', key.name)],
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
