// Grants: those that open a repository, and all that the caller administers.
'use strict';

const kLevels = ['read', 'write', 'admin'];
const kScopeHelp = 'A scope is a repository, a prefix such as `team/`, or `*`.';
const kGrantHelp =
    'The highest grant applies. `authenticated` stands for all users, and `anonymous` also for clients ' +
    'without a token. Granting again changes the level.';

// The server lists only the grants that the caller may change.
async function readGrants(options) {
  return (await ask('grants', options)).grants;
}

function putGrant(body) {
  return ask('grants', {method: 'PUT', body});
}

function revocationButton(grant) {
  const {subject, level, scope} = grant;
  let remaining;
  const question = async () => {
    remaining = await accessBesides(grant, -1);
    return `Revoke ${level} on ${scopeName(scope)} from ${subject}?${remaining}`;
  };
  return changeButton('Revoke', `${subject} on ${scope}`, {question}, async () => {
    const answer = await putGrant({subject, scope, level: 'none'});
    return confirmation(`The grant of ${subject} on ${scopeName(scope)} is revoked.${remaining}`, answer);
  });
}

function grantTable(grants, empty) {
  return longTable({
    noun: 'grants',
    heads: ['User or group', 'Level', 'Scope', 'Action'],
    items: grants,
    row: (grant) =>
        [grant.subject,
         span('badge', grant.level),
         scopeLink(grant.scope),
         !grant.isForeign && revocationButton(grant)],
    words: ({subject, level, scope}) => [subject, level, scope],
    empty,
  });
}

// Asks before a grant opens a scope to the public, or lowers a level. The form starts with the lowest one.
async function mayGrant({subject, level, scope}) {
  if (subject === 'anonymous') {
    return level !== 'read' || confirm(`Let every client read ${scopeName(scope)} without a token?`);
  }
  const stored = (await readGrants(kBeforeChange)).find((grant) => grant.subject === subject && grant.scope === scope);
  if (levelRank(level) < levelRank(stored?.level)) {
    return confirm(`${subject} has ${stored.level} on ${scopeName(scope)}. Lower that to ${level}?`);
  }
  const power = level === 'admin' ? ' Each of them can then change the grants and delete repositories there.' : '';
  return subject !== 'authenticated' || level === stored?.level ||
      confirm(`Give every user, also future ones, ${level} on ${scopeName(scope)}?${power}`);
}

function grantForm(fieldForScope) {
  const fields =
      [textField('User or group', 'subject', {required: true}), choiceField('Level', 'level', kLevels), fieldForScope];
  return submitting('Grant', fields, (typed) => {
    const grant = {subject: typed.subject?.toLowerCase(), level: typed.level, scope: bareName(typed.scope)};
    return reportedIf(mayGrant(grant), async () => {
      const higher = await accessBesides(grant, levelRank(grant.level));
      const answer = await putGrant(typed);
      return confirmation(`${answer.subject} has ${answer.level} on ${scopeName(answer.scope)}.${higher}`, answer);
    });
  });
}

function scopeField() {
  return textField('Scope', 'scope', {required: true, placeholder: 'team/'});
}

// Offers the repository, and the wider scopes that the caller administers.
function scopeChoice(caller, name) {
  const wider = [...prefixesOf(name).reverse(), '*'].filter((scope) => administers(caller, scope));
  return choiceField('Scope', 'scope', [name, ...wider].map((scope) => [scope, scopeName(scope)]));
}

function accessView(asked) {
  return repositorySection(asked, {section: 'Access'}, async ({name}, caller) => {
    const grants = knownGrants(await readGrants(), caller).filter(({scope}) => scopeCovers(scope, name));
    return [
      sectionHead('Access'),
      openServerNotice(caller),
      grantForm(scopeChoice(caller, name)),
      hint(withCode(kGrantHelp)),
      grantTable(grants.sort((a, b) => b.scope.length - a.scope.length), 'No grant is listed for this repository.'),
      hint(
          !administers(caller, '*') &&
              'Of the grants on wider scopes, you see only those that you administer or that apply to you. ',
          'Administrators of the server need no grant.'),
    ];
  });
}

function grantsView() {
  return serverSection({section: 'Grants', needsAdministrator: false}, async (caller) => {
    const grants = await readGrants();
    // An administrator whose token has a scope may have no grant of their own.
    if (grants.length === 0 && !caller.administrator) {
      return [sectionHead('Grants'), lackingRight(caller, 'This needs the level admin on a repository or a prefix.')];
    }
    return [
      sectionHead('Grants'),
      openServerNotice(caller),
      grantForm(scopeField()),
      hint(withCode(`${kScopeHelp} ${kGrantHelp}`)),
      grantTable(grants, 'There is no grant yet.'),
    ];
  });
}
