// Quotas, and how much of each is used.
'use strict';

function quotaPath(scope) {
  return `quotas?scope=${encodeURIComponent(scope)}`;
}

function quotaForm() {
  const fields = [
    scopeField(),
    textField('Total size', 'total', {placeholder: 'no limit'}),
    textField('Size of each', 'each', {placeholder: 'no limit'}),
    textField('Repositories', 'repositories', {type: 'number', min: 0, placeholder: 'no limit'}),
  ];
  const bytes = (text) => text && parseWithUnit(text, kSizeUnits);
  return submitting(
      'Set quota', fields, ({scope = '', total, each, repositories}) => reported(async () => {
                             const body = {total_bytes: bytes(total), each_bytes: bytes(each), repositories};
                             const answer = await ask(quotaPath(scope), {method: 'PUT', body});
                             return confirmation(`The quota for ${scopeName(answer.scope)} is set.`, answer);
                           }));
}

// Pushes print a warning from 90% of a limit.
function quotaUse(used, limit, format, remark) {
  const share = {value: limit > 0 ? used / limit : 1, low: 0.9, high: 0.999, optimum: 0, 'aria-hidden': 'true'};
  return div(
      'gauge',
      limit !== null && element('meter', share),
      format(used),
      limit === null ? span('faint', ', no limit') : ` of ${format(limit)}`,
      remark && div('faint', remark));
}

function quotaRow(quota, editor) {
  const {scope, unmeasured_repositories: unmeasured} = quota;
  const edit = () => {
    const text = (bytes) => bytes === null ? null : withUnit(bytes, kSizeUnits);
    presetForm(editor, {...quota, total: text(quota.total_bytes), each: text(quota.each_bytes)});
    editor.elements.total.focus();
  };
  const remove = async () =>
      confirmation(`The quota for ${scopeName(scope)} is removed.`, await ask(quotaPath(scope), {method: 'DELETE'}));
  return [
    scopeLink(scope),
    quotaUse(quota.used_bytes, quota.total_bytes, size, unmeasured > 0 && `${unmeasured} not measured`),
    quotaUse(quota.largest_bytes, quota.each_bytes, size, quota.largest_repository),
    quotaUse(quota.used_repositories, quota.repositories, (count) => count.toLocaleString('en')),
    [
      button('Edit', edit, {'aria-label': `Edit: ${scope}`}),
      ' ',
      changeButton('Remove', scope, {question: `Remove the quota for ${scopeName(scope)}?`}, remove),
    ],
  ];
}

function quotasView() {
  return serverSection({section: 'Quotas'}, async () => {
    const {quotas} = await ask('quotas');
    const editor = quotaForm();
    return [
      sectionHead('Quotas'),
      editor,
      hint(withCode(
          `${kScopeHelp} Write sizes as \`500m\` or \`20g\`. Setting a quota replaces all limits of its scope.`)),
      longTable({
        noun: 'quotas',
        heads: ['Scope', 'Total size', 'Largest', 'Repositories', 'Action'],
        items: quotas,
        row: (quota) => quotaRow(quota, editor),
        words: ({scope}) => [scope],
        empty: 'There is no quota. One keeps a team from filling the disks.',
      }),
    ];
  });
}
