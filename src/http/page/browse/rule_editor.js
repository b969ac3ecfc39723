// The table of a repository's rules, and the form that adds or changes one.
'use strict';

// Without `rule`, the defaults.
function holderTexts(rule) {
  return Object.fromEntries(Object.keys(kDeedLabels).map((deed) => [deed, (rule ?? kDefaultHolders)[deed].join(', ')]));
}

function fullPattern(typed) {
  return typed.startsWith('refs/') ? typed : kBranches.prefix + typed;
}

function findOwnRule(rules, pattern) {
  return rules.find((rule) => !rule.scope && rule.pattern === pattern);
}

function ruleVariables(pattern, valuesOf, deeds = Object.keys(kDeedLabels)) {
  return deeds.map((deed) => ({name: `protect.${pattern}.${deed}`, values: valuesOf(deed)}));
}

class RuleEditor {
  #name;
  #rules;
  #shown;   // The stored rule whose values the form began with, if any.
  #edited;  // The same, but only after its button Edit. Another pattern then replaces that rule's.
  #list = div('rules');
  #editing = element('p', {role: 'status', hidden: true});
  #form;

  constructor({name, head}, rules) {
    // An empty list would mean the default, which for pushes is all writers.
    const holderField = ([deed, label]) =>
        textField(label, deed, {id: `rule-${deed}`, required: true, pattern: '.*[^,\\s].*'});
    const fields = [
      textField('Branch or pattern', 'pattern', {required: true, oninput: () => this.#followPattern()}),
      Object.entries(kDeedLabels).map(holderField),
    ];
    this.#name = name;
    this.#form = submitting('Save rule', fields, (values) => this.#save(values));
    this.#show(rules);
    this.#begin(null, rules.length === 0 ? head : '');
    this.content = [
      this.#list,
      this.#editing,
      this.#form,
      hint(withCode(
          'Write `release/*` for several branches, and `refs/tags/v*` for tags. ' +
          'List users and groups with commas, or write `writers` or `nobody`.')),
    ];
  }

  #show(rules, outcome) {
    const edit = (rule) => {
      this.#begin(rule, rule.pattern);
      this.#form.elements.push.focus();
    };
    const controls = (rule) => [button('Edit', () => edit(rule)), ' ', action('Remove', () => this.#remove(rule))];
    this.#rules = rules;
    fill(this.#list, ruleTable(rules, controls), outcome && div('report', outcome));
  }

  // `rule` is null for a new one.
  #begin(rule, pattern = '') {
    const cancel = () => {
      this.#begin(null);
      this.#form.elements.pattern.focus();
    };
    this.#shown = this.#edited = rule;
    this.#editing.hidden = !rule;
    fill(this.#editing, rule && ['Editing the rule for ', code(shortPattern(pattern)), ' ', button('Cancel', cancel)]);
    presetForm(this.#form, {pattern: shortPattern(pattern), ...holderTexts(rule)});
  }

  // The pattern of a stored rule brings its values into the fields that were not changed.
  #followPattern() {
    if (!this.#edited) {
      const {elements} = this.#form;
      const before = holderTexts(this.#shown);
      this.#shown = findOwnRule(this.#rules, fullPattern(elements.pattern.value.trim()));
      for (const [deed, text] of Object.entries(holderTexts(this.#shown))) {
        elements[deed].value = elements[deed].value === before[deed] ? text : elements[deed].value;
      }
    }
  }

  async #save({pattern: typed = '', ...holders}) {
    const [pattern, shown, edited] = [fullPattern(typed), this.#shown, this.#edited];
    const rules = parseRules(await ask(rulesRoute(this.#name), kBeforeChange));
    const stored = findOwnRule(rules, pattern);
    const moved = edited && edited.pattern !== pattern && findOwnRule(rules, edited.pattern);
    const isUnseen = (rule) => rule && (rule.pattern !== shown?.pattern || ruleSummary(rule) !== ruleSummary(shown));
    const describe = (rule) => `The rule for ${shortPattern(rule.pattern)} is: ${ruleSummary(rule)}.`;
    const unseen = [stored, moved].filter(isUnseen).map(describe);
    if (unseen.length > 0 && !confirm(`${unseen.join(' ')} Replace that?`)) {
      return this.#show(rules);
    }
    // A list that is saved again would pass the right of a deleted user to a new one of the same name.
    const valuesOf = (deed) => holders[deed].match(/[^,\s]+/g);
    const changed = Object.keys(kDeedLabels).filter((deed) => valuesOf(deed).join() !== stored?.[deed].join());
    const removals = moved ? ruleVariables(moved.pattern, () => []) : [];
    const former = moved ? ` It replaces the one for ${shortPattern(moved.pattern)}.` : '';
    await this.#write(
        [...removals, ...ruleVariables(pattern, valuesOf, changed)],
        `The rule for ${shortPattern(pattern)} is saved.${former}`);
    this.#begin(null);
  }

  async #remove({pattern}) {
    if (confirm(`Remove the rule for ${shortPattern(pattern)}?`)) {
      dismissReports();
      await this.#write(ruleVariables(pattern, () => []), `The rule for ${shortPattern(pattern)} is removed.`);
      if (this.#shown?.pattern === pattern) {
        this.#begin(null);
      }
    }
  }

  async #write(variables, result) {
    const outcome = confirmation(result, await configure(this.#name, variables));
    await readRules(this.#name)
        .then((rules) => this.#show(rules, outcome), (error) => fill(this.#list, outcome, warning(error.message)));
  }
}
