// Who can reach a repository, as far as the caller may know. Forms ask before they widen that, and report what remains.
'use strict';

const kPublicSubjects = ['anonymous', 'authenticated'];

// The lack of a level has the rank -1.
function levelRank(level) {
  return kLevels.indexOf(level);
}

// The server lists only the grants that the caller may change. `whoami` adds those that apply to the caller, which
// include all grants to the public. These are marked as `isForeign`.
function knownGrants(listed, caller) {
  const key = ({subject, scope}) => `${subject} ${scope}`;
  const keys = new Set(listed.map(key));
  const own =
      (caller.grants ?? []).map(({through: subject, level, scope}) => ({subject, level, scope, isForeign: true}));
  return [...listed, ...own.filter((grant) => !keys.has(key(grant)))];
}

async function readAudience() {
  const [listed, caller] = await Promise.all([readGrants(kBeforeChange), ask('whoami', kBeforeChange)]);
  return {caller, grants: knownGrants(listed, caller)};
}

// The subjects whose grants apply to a user, a group or a part of the public.
function subjectsFor(subject, groups = []) {
  return new Set(subject === 'anonymous' ? [subject] : [subject, ...groups, ...kPublicSubjects]);
}

// Returns a function from a subject to the rank that these grants give it.
function ranksBy(grants) {
  const own = new Map();
  const ownRank = (subject) => own.get(subject) ?? -1;
  grants.forEach(({subject, level}) => own.set(subject, Math.max(ownRank(subject), levelRank(level))));
  return (subject) => Math.max(...[...subjectsFor(subject)].map(ownRank));
}

// "team/", "team/tools/"
function prefixesOf(name) {
  return [...name.matchAll(/\//g)].map(({index}) => name.slice(0, index + 1));
}

// Sentences on those of the subjects who are not covered by the public. rankOf(subject) is the rank on `name`.
function describeAudience(subjects, rankOf, name) {
  const named = subjects.filter((subject) => rankOf(subject) > rankOf('authenticated'))
                    .map((subject) => `${subject} (${kLevels[rankOf(subject)]})`);
  return [
    subjects.includes('anonymous') && `Every client can then read ${name} without a token.`,
    subjects.includes('authenticated') && rankOf('authenticated') > rankOf('anonymous') &&
        `Every user then has ${kLevels[rankOf('authenticated')]} on ${name}.`,
    named.length > 0 && `These gain access: ${someOf(named, kNamesShown).flat(2).filter(isPresent).join('')}.`,
  ].filter(isPresent);
}

// Sentences on the part of the public that can reach this name.
function publicAudience(caller, name) {
  const rankOf = ranksBy(knownGrants([], caller).filter(({scope}) => scopeCovers(scope, name)));
  return describeAudience(kPublicSubjects.filter((subject) => rankOf(subject) >= 0), rankOf, name);
}

// Sentences on those who gain access to the content of `from` under the name `to`. A rename takes the grants on the
// exact name along. A fork changes nothing for its origin, so only new readers count.
async function audienceGained(from, to, isRename) {
  const {caller, grants} = await readAudience();
  const applying = grants.filter(({scope}) => scopeCovers(scope, to) || (isRename && scope === from));
  const [before, after] = [grants.filter(({scope}) => scopeCovers(scope, from)), applying].map(ranksBy);
  const gains = (subject) =>
      subject !== caller.user && (isRename ? after(subject) > before(subject) : before(subject) < 0);
  const entered = prefixesOf(to).find((prefix) => !from.startsWith(prefix));
  const mayBeMore = entered && mayCreate(caller, to) && !administers(caller, entered) && before('authenticated') < 0 &&
      after('authenticated') < 0;
  return [
    ...describeAudience([...new Set(applying.map(({subject}) => subject))].filter(gains), after, to),
    ...mayBeMore ? [`Others may have grants on ${entered}, which only its administrators see.`] : [],
  ];
}

// Returns a sentence on the access that the subject has without this grant, if that is above the rank `least`.
// Otherwise it is empty.
async function accessBesides({subject, scope}, least) {
  const {caller, grants} = await readAudience();
  const user = caller.administrator && (await ask('users', kBeforeChange)).users.find(({name}) => name === subject);
  if (user?.administrator) {
    return ` ${subject} is an administrator of the server, and needs no grant.`;
  }
  const ownGroups = subject === caller.user ? caller.grants.map(({through}) => through) : [];
  const subjects = subjectsFor(subject, user ? user.groups : ownGroups);
  const applies = (one) => subjects.has(one.subject) && scopeCovers(one.scope, scope) && levelRank(one.level) > least &&
      (one.subject !== subject || one.scope !== scope);
  const [highest] = grants.filter(applies).sort((a, b) => levelRank(b.level) - levelRank(a.level));
  if (highest) {
    const source = `the grant to ${highest.subject} on ${scopeName(highest.scope)}`;
    return ` ${subject} still has ${highest.level} through ${source}.`;
  }
  const seesAll = caller.administrator || subject === caller.user || kPublicSubjects.includes(subject);
  return seesAll || least >= 0 ? '' : ' Grants to groups or on wider scopes may still apply.';
}
