// Quotas, and how much of each is used.
'use strict';

function quotaPath(scope) {
  return `quotas?scope=${encodeURIComponent(scope)}`;
}

// The limits as the fields spell them. One that is not set is null.
function quotaLimits({total_bytes: total = null, each_bytes: each = null, repositories = null}) {
  const text = (bytes) => bytes === null ? null : withUnit(bytes, kSizeUnits);
  return {total: text(total), each: text(each), repositories};
}

function describeLimits(quota) {
  const {total, each, repositories: count} = quotaLimits(quota);
  const limits =
      [total && `total size ${total}`, each && `size of each ${each}`, count !== null && `repositories ${count}`];
  return limits.filter(Boolean).join(', ');
}

// A quota is replaced as a whole, so this asks before it replaces limits that the form has not shown.
async function mayReplaceQuota(scope, edited) {
  const stored = (await ask('quotas', kBeforeChange)).quotas.find((quota) => quota.scope === bareName(scope));
  return !stored || (edited?.scope === scope && describeLimits(edited) === describeLimits(stored)) ||
      confirm(`The quota for ${scopeName(scope)} has these limits: ${describeLimits(stored)}. Replace them all?`);
}

// Returns the form, and a function that fills it with a quota.
function quotaEditor() {
  let edited = null;
  const fields = [
    scopeField(),
    textField('Total size', 'total', {placeholder: 'no limit'}),
    textField('Size of each', 'each', {placeholder: 'no limit'}),
    textField('Repositories', 'repositories', {type: 'number', min: 0, placeholder: 'no limit'}),
  ];
  const bytes = (text, field) => text && parseWithUnit(text, kSizeUnits, field);
  const content = submitting('Set quota', fields, async ({scope = '', total, each, repositories}) => {
    const body = {total_bytes: bytes(total, 'total'), each_bytes: bytes(each, 'each'), repositories};
    const put = async () => {
      const answer = await ask(quotaPath(scope), {method: 'PUT', body});
      const other = edited && edited.scope !== answer.scope ? ` The one for ${scopeName(edited.scope)} stays.` : '';
      return confirmation(`The quota for ${scopeName(answer.scope)} is set.${other}`, answer);
    };
    return reportedIf(mayReplaceQuota(scope, edited), put);
  });
  const edit = (quota) => {
    edited = quota;
    presetForm(content, {scope: quota.scope, ...quotaLimits(quota)});
    content.elements.total.focus();
  };
  return {content, edit};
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
  const remove = async () =>
      confirmation(`The quota for ${scopeName(scope)} is removed.`, await ask(quotaPath(scope), {method: 'DELETE'}));
  return [
    scopeLink(scope),
    quotaUse(quota.used_bytes, quota.total_bytes, size, unmeasured > 0 && `${unmeasured} not measured`),
    quotaUse(
        quota.largest_bytes,
        quota.each_bytes,
        size,
        [quota.largest_repository, unmeasured > 0 && ' (of those measured)']),
    quotaUse(quota.used_repositories, quota.repositories, (count) => count.toLocaleString('en')),
    [
      button('Edit', () => editor.edit(quota), {'aria-label': `Edit: ${scope}`}),
      ' ',
      changeButton('Remove', scope, {question: `Remove the quota for ${scopeName(scope)}?`}, remove),
    ],
  ];
}

function quotasView() {
  return serverSection({section: 'Quotas'}, async () => {
    const {quotas} = await ask('quotas');
    const editor = quotaEditor();
    return [
      sectionHead('Quotas'),
      editor.content,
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
