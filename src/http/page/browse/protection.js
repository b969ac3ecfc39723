// Reads the rules that protect references, and marks the references that they match. Only the server enforces them.
'use strict';

const kDefaultHolders = {
  push: ['writers'],
  force: ['nobody'],
  delete: ['nobody']
};
const kGlobClasses = new Map(Object.entries({
  alnum: 'A-Za-z0-9',
  alpha: 'A-Za-z',
  digit: '0-9',
  lower: 'a-z',
  punct: '!-/:-@[-`{-~',
  upper: 'A-Z',
  xdigit: '0-9A-Fa-f'
}));

function rulesRoute(name) {
  return `${repositoryPath(name)}/config?prefix=protect.`;
}

async function readRules(name) {
  return parseRules(await read(rulesRoute(name)));
}

// Returns rules {pattern, scope, push, force, delete, unknown}. Only a rule that comes from a prefix has a scope.
function parseRules({config, inherited = []}) {
  const rules = new Map();
  for (const {name: variable, values, scope, unknown = []} of [...inherited, ...config]) {
    const [, pattern, deed] = variable.match(/^protect\.(.+)\.(push|force|delete)$/) ?? [];
    const key = JSON.stringify([scope, pattern]);
    const rule = rules.get(key) ?? {pattern, scope, ...kDefaultHolders, unknown: []};
    if (pattern) {
      rules.set(key, {...rule, [deed]: values, unknown: [...rule.unknown, ...unknown]});
    }
  }
  return [...rules.values()];
}

// `part` is "?", a set in brackets, or a character.
function globPartMatches(part, character) {
  if (!/^\[./.test(part)) {
    return part === '?' || part.replace(/^\\/, '') === character;
  }
  const [, negation, set] = part.match(/^\[([!^]?)(.*)\]$/);
  const expanded = set.replace(/\[:(\w+):\]/g, (_, name) => kGlobClasses.get(name) ?? '');
  const ranges = [...expanded.matchAll(/\\?(.)(?:-(.))?/gu)];
  return ranges.some(([, from, to = from]) => from <= character && character <= to) !== Boolean(negation);
}

// As fnmatch(3) without flags. A regular expression could take exponential time.
function matchesGlob(pattern, text) {
  const characters = [...text];
  let ends = [0];  // The lengths of the beginnings of the text that match so far.
  for (const part of pattern.match(/\[[!^]?\]?(?:\[:\w+:\]|[^\]])*\]|\\?./gu)) {
    ends = part === '*' ?
        [...characters.keys(), characters.length].filter((end) => end >= ends[0]) :
        ends.filter((end) => end < characters.length && globPartMatches(part, characters[end])).map((end) => end + 1);
  }
  return ends.includes(characters.length);
}

function ruleSummary(rule) {
  const rights = Object.keys(kDefaultHolders).map((deed) => `${rule[deed].join(', ')} may ${deed}`);
  return (rule.scope ? `From ${rule.scope}: ` : '') + rights.join('; ');
}

// Gives null after a failure. A list is useful without the rules.
function readRulesForMarks(name) {
  return readRules(name).catch(() => null);
}

function protectionMark(rules, {ref}) {
  if (!rules) {
    return span('badge', 'protection unknown');
  }
  const matching = rules.filter(({pattern}) => matchesGlob(pattern, ref));
  return matching.length > 0 &&
      element('span', {class: 'badge good', title: matching.map(ruleSummary).join('\n')}, 'protected');
}
