// What surrounds the settings of a repository and the administration of the server, and who may open each section.
'use strict';

// sections: [label, href]
function sectioned(name, sections, current, ...content) {
  const links = sections.map(([label, href]) => tabLink(href, label, label === current));
  return div(
      'sectioned',
      element('nav', {class: 'sections', 'aria-label': name}, links),
      div('settings', reportPlace(), content));
}

function sectionHead(title, ...controls) {
  return div('list-head', heading(title), controls);
}

// Stands in place of a form that cannot work.
function lackingRight(caller, ...text) {
  return notice(text, caller?.token_limits && [' ', tokenLimits(caller)]);
}

function lackingAdmin(caller, scope) {
  return lackingRight(caller, `This needs the level admin on ${scopeName(scope)}.`);
}

function allowedHostsHelp(caller) {
  return caller.administrator ? '' : ' An administrator of the server must have allowed its host.';
}

// Returns a view. `repository` is the answer that describes it.
function settingsFrame(place, repository, caller, {section, title = section}, ...content) {
  const [administers, creates] = [repository.may_configure, scopesToCreateIn(caller).length > 0];
  const sections =
      [
        ['General', 'settings', true],
        ['Access', 'access', administers],
        ['Webhooks', 'webhooks', administers],
        ['Mirrors', 'mirrors', administers],
        ['Fork', 'fork', creates],
        ['Rename', 'rename', administers && creates],
        ['Delete', 'delete', administers],
      ].filter(([, , isOpen]) => isOpen)
          .map(([label, view]) => [label, repositoryLink(place.name, view)]);
  return framed(place, {tab: 'Settings', title}, sectioned('Settings', sections, section, content));
}

// Returns the view of a section of a repository's settings. build(place, caller) gets the present name.
async function repositorySection(asked, {needsAdmin = true, ...names}, build) {
  const [repository, caller] = await Promise.all([read(repositoryPath(asked.name)), visit.caller]);
  if (caller === null) {
    return signInView();
  }
  const place = locatedIn(asked, repository);
  const content = needsAdmin && !repository.may_configure ?
      [sectionHead(names.section), lackingAdmin(caller, place.name)] :
      await build(place, caller);
  return settingsFrame(place, repository, caller, names, content);
}

// The same for the server. build(caller) returns the content.
async function serverSection({section, title = section, needsAdministrator = true}, build) {
  const caller = await visit.caller;
  if (caller === null) {
    return signInView();
  }
  if (needsAdministrator && !caller.administrator) {
    return titled(section, lackingRight(caller, `Only administrators of the server manage ${section.toLowerCase()}.`));
  }
  const sections = (caller.administrator ? ['Users', 'Groups', 'Grants', 'Quotas'] : [
                     section
                   ]).map((label) => [label, serverLink(label.toLowerCase())]);
  return {...titled('Administration', sectioned('Administration', sections, section, await build(caller))), title};
}

// The link to a view that shows one user, group, webhook or mirror.
function namedLink(href, name) {
  return `${href}?name=${encodeURIComponent(name)}`;
}

function namedButton(label, href, name) {
  return buttonLink(namedLink(href, name), label, {'aria-label': `${label}: ${name}`});
}

// Anyone can write a name into an address, so a view uses only a name that the server has listed.
function findNamed(items, options, noun) {
  const name = options.get('name') ?? '';
  const found = items.find((item) => item.name === name || item.name === name.toLowerCase());
  if (!found) {
    throw new Refused(404, `There is no ${noun} ${name}.`);
  }
  return found;
}

function openServerNotice(caller) {
  const text = 'This server is open: it has no users yet, so every client that it serves may do everything. ';
  const remedy = ['To close it, ', link(serverLink('users'), 'create the first administrator'), '.'];
  return caller?.user === null && warning(text, remedy);
}
