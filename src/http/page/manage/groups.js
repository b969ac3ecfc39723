// Groups and their members.
'use strict';

function groupPath(name) {
  return `groups/${encodeURIComponent(name)}`;
}

function groupLink(name) {
  return link(namedLink(serverLink('group'), name), name);
}

function groupsView() {
  return serverSection({section: 'Groups'}, async (caller) => {
    const {groups} = await ask('groups');
    const create = (body) => reported(async () => {
      const {name} = await ask('groups', {method: 'POST', body});
      return notice(`The group ${name} is created.`);
    }, namedLink(serverLink('group'), body.name));
    return [
      sectionHead('Groups'),
      openServerNotice(caller),
      submitting('Create group', textField('Name', 'name', {required: true}), create),
      longTable({
        noun: 'groups',
        heads: ['Name', 'Members'],
        items: groups,
        row:
            ({name,
              members}) => [groupLink(name), members.length > 0 ? someOf(members, kNamesShown) : span('faint', 'none')],
        words: ({name, members}) => [name, ...members],
        empty: 'There is no group yet. A grant to a group applies to all of its members.',
      }),
    ];
  });
}

function changeMember(method, group, user) {
  // A browser would resolve these names in a path, which then means the group itself.
  if (/^\.{0,2}$/.test(user)) {
    throw new Error(`There is no user '${user}'.`);
  }
  return ask(`${groupPath(group)}/members/${encodeURIComponent(user)}`, {method});
}

function memberTable({name, members}) {
  const removal = (user) => changeButton(
      'Remove',
      user,
      {question: `Remove ${user} from ${name}?`},
      async () => confirmation(`${user} is no longer in ${name}.`, await changeMember('DELETE', name, user)));
  return longTable({
    noun: 'members',
    heads: ['Member', 'Action'],
    items: members,
    row: (user) => [userLink(user), removal(user)],
    words: (user) => [user],
    empty: 'The group has no member.',
  });
}

function groupView({options}) {
  return serverSection({section: 'Groups', title: `Group ${options.get('name')}`}, async () => {
    const [{groups}, grants] = await Promise.all([ask('groups'), readGrants()]);
    const group = findNamed(groups, options, 'group');
    const {name} = group;
    const subjects = subjectsFor(name);
    const deletion = changeButton(
        'Delete group',
        name,
        {question: `Delete the group ${name} with its grants? Its members stay users.`, href: serverLink('groups')},
        async () => confirmation(`The group ${name} is deleted.`, await ask(groupPath(name), {method: 'DELETE'})));
    const add = ({user = ''}) =>
        reported(async () => confirmation(`${user} is in ${name}.`, await changeMember('PUT', name, user)));
    return [
      sectionHead(name, deletion),
      submitting('Add member', textField('User', 'user', {required: true}), add),
      memberTable(group),
      heading('Grants'),
      grantTable(grants.filter(({subject}) => subjects.has(subject)), 'No grant applies to this group.'),
    ];
  });
}
