// The description, the default branch and the protection of a repository. Only its administrators get the forms.
'use strict';

const kDeedLabels = {
  push: 'May push',
  force: 'May force-push',
  delete: 'May delete'
};

// Sets all variables or none. config: [{name, values}]
function configure(name, config) {
  return ask(`${repositoryPath(name)}/config`, {method: 'PATCH', body: {config}});
}

function descriptionForm({name, description}) {
  const field = labelled('Description', element('input', {id: 'description', name: 'text', value: description}));
  return submitting('Save description', field, async ({text}) => {
    const variable = {name: 'gitweb.description', values: text ? [text] : []};
    return confirmation('The description is saved.', await configure(name, [variable]));
  });
}

// The name must be typed if there are no branches yet, or too many to list.
function defaultBranchForm({name, head}, {refs, next}) {
  const choices = [...new Set([head, ...refs.map(({ref}) => ref)])].map((ref) => [ref, shortReference(ref)]);
  const field = refs.length === 0 || next ?
      textField(
          'Default branch',
          'branch',
          {id: 'default-branch', 'data-field': 'default_branch', value: shortReference(head), required: true}) :
      choiceField('Default branch', 'branch', choices, {id: 'default-branch'});
  return submitting('Set default branch', field, async ({branch = ''}) => {
    const answer = await ask(repositoryPath(name), {method: 'PATCH', body: {default_branch: branch}});
    return confirmation(`The default branch is ${shortReference(branch)}.`, answer);
  });
}

// A pattern as people type it.
function shortPattern(pattern) {
  return pattern.replace(/^refs\/heads\/(?!refs\/)/, '');
}

// controls(rule) returns the buttons for one of the repository's own rules.
function ruleTable(rules, controls) {
  const holders = (rule, deed) =>
      rule[deed].map((one) => rule.unknown.includes(one) ? `${one} (unknown)` : one).join(', ');
  const row = (rule) =>
      [code(shortPattern(rule.pattern)),
       ...Object.keys(kDeedLabels).map((deed) => holders(rule, deed)),
       rule.scope ? scopeLink(rule.scope) : 'this repository',
       ...controls ? [!rule.scope && controls(rule)] : [],
  ];
  const heads = ['Pattern', ...Object.values(kDeedLabels), 'Set for', ...controls ? ['Action'] : []];
  return [
    rules.length > 0 ? table(heads, rules.map(row)) :
                       box(null, placeholder('No rule protects a branch from force-pushes and deletion.')),
    rules.some(({scope}) => scope) &&
        hint(
            'A push must satisfy every matching rule. An administrator of a prefix changes its rules with ',
            code('quorate repo protect'),
            '.'),
  ];
}

function settingsForReaders({name, head}, {description}, caller) {
  return [
    lackingRight(caller, `Changing these needs the level admin on ${name}.`),
    facts({'Description': description || 'none', 'Default branch': shortReference(head)}),
  ];
}

async function settingsView(asked) {
  const path = repositoryPath(asked.name);
  const [repository, rules, branches, caller] = await Promise.all(
      [read(path), readRules(asked.name), read(`${path}/refs?prefix=${kBranches.prefix}`), visit.caller]);
  const place = locatedIn(asked, repository);
  const mayChange = repository.may_configure;
  return settingsFrame(place, repository, caller, {section: 'General', title: 'Settings'}, [
    sectionHead('General'),
    mayChange ? [descriptionForm(repository), defaultBranchForm(place, branches)] :
                settingsForReaders(place, repository, caller),
    heading('Protected branches and tags'),
    mayChange ? new RuleEditor(place, rules).content : ruleTable(rules),
  ]);
}
