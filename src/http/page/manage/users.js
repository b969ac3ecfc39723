// The users of the server.
'use strict';

const kNamesShown = 5;

function userPath(name) {
  return `users/${encodeURIComponent(name)}`;
}

function userLink(name) {
  return link(namedLink(serverLink('user'), name), name);
}

function userKinds({administrator, robot, issuer, suspended}) {
  const kinds = [administrator && 'administrator', robot && 'robot', issuer && 'from the provider'];
  return [...kinds, suspended && 'suspended'].filter(Boolean);
}

function userBadges(user) {
  return userKinds(user).map((kind) => [span('badge', kind), ' ']);
}

// The server now refuses this tab. Returns a sentence for the report, which must appear in any case.
function signInAsFirst(token) {
  return useToken(token).then(
      () => ' From now on every request needs a token, and you are signed in with this one.',
      () => ' From now on every request needs a token, so sign in with this one.');
}

function userForm(isFirst) {
  const kinds = [['member', 'Member'], ['robot', 'Robot, for a program'], ['administrator', 'Administrator']];
  const fields =
      [textField('Name', 'name', {required: true}), choiceField('Kind', 'kind', isFirst ? kinds.slice(-1) : kinds)];
  return submitting(
      'Create user',
      fields,
      ({name, kind}) => reported(async () => {
        const body = {name, robot: kind === 'robot', administrator: kind === 'administrator', token: 'first'};
        const made = await ask('users', {method: 'POST', body});
        const advice = made.first ? await signInAsFirst(made.token) : '';
        return newTokenReport(`The user ${made.name} is created, and this is its token.${advice}`, made);
      }));
}

function usersView() {
  return serverSection({section: 'Users'}, async (caller) => {
    const {users} = await ask('users');
    return [
      sectionHead('Users'),
      openServerNotice(caller),
      userForm(users.length === 0),
      longTable({
        noun: 'users',
        heads: ['Name', 'Groups', 'Created'],
        items: users,
        row: (user) => [
            [userLink(user.name), ' ', userBadges(user)],
            someOf(user.groups.map(groupLink), kNamesShown),
            day(user.created_unix)],
        words: (user) => [user.name, ...userKinds(user), ...user.groups],
        empty: 'The first user must be an administrator.',
      }),
    ];
  });
}

function roleButton({name, administrator: was}) {
  const question =
      was ? `Take the rights of an administrator from ${name}?` : `Let ${name} do everything on this server?`;
  return changeButton(was ? 'Make member' : 'Make administrator', name, {question}, async () => {
    const answer = await ask(userPath(name), {method: 'PATCH', body: {administrator: !was}});
    return confirmation(`${name} is ${was ? 'no longer' : 'now'} an administrator.`, answer);
  });
}

function userDeletionButton(caller, {name}) {
  const question =
      `Delete the user ${name} with all tokens, keys and grants?${name === caller.user ? ' That is you.' : ''}`;
  return changeButton('Delete user', name, {question, href: serverLink('users')}, async () => {
    const answer = await ask(userPath(name), {method: 'DELETE'});
    const effects = [
      ...answer.webhooks.map(
          (hook) => `The webhook ${hook.name} for ${scopeName(hook.scope)} is paused until it is adopted`),
      ...answer.mirrors.map(
          ({name: mirror, repository, direction}) => `The mirror ${mirror} of ${repository} ` +
              (direction === 'push' ? 'is paused until it is adopted' : 'continues')),
    ];
    const {rules = [], locks = [], complete} = answer;
    const ofRule = ({scope, pattern}) =>
        `The rule for ${shortPattern(pattern)} in ${scopeName(scope)} still names ${name}`;
    const ofLock = ({repository, path}) => `The LFS lock of ${path} in ${repository} stays`;
    return [
      confirmation(`The user ${name} is deleted.${complete ? '' : ' Further rules and LFS locks may remain.'}`, answer),
      [effects, rules.map(ofRule), locks.map(ofLock)].map(effectList),
      locks.length > 0 && hint(withCode('`quorate lfs unlock REPOSITORY PATH` removes a lock.')),
    ];
  });
}

function userView({options}) {
  return serverSection({section: 'Users', title: `User ${options.get('name')}`}, async (caller) => {
    // The name is not known to be a user's yet. One such as ".." would lead to another route.
    const name = options.get('name')?.toLowerCase() ?? '';
    const credentials = /^\w/.test(name) && credentialSections(caller, name).catch((error) => warning(error.message));
    const [{users}, grants] = await Promise.all([ask('users'), readGrants()]);
    const user = findNamed(users, options, 'user');
    const subjects = subjectsFor(user.name, user.groups);
    return [
      sectionHead(
          [user.name, ' ', userBadges(user)], div('controls', roleButton(user), userDeletionButton(caller, user))),
      facts({
        'Created': day(user.created_unix),
        'Provider': user.issuer,
        'Groups': user.groups.length > 0 ? someOf(user.groups.map(groupLink), Infinity) : 'none',
      }),
      heading('Grants'),
      user.administrator && paragraph('An administrator may do everything, and needs no grant.'),
      grantTable(grants.filter(({subject}) => subjects.has(subject)), 'No grant applies to this user.'),
      await credentials,
    ];
  });
}
