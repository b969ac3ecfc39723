// The rows of a list of references. Their dates, messages and last pushes fill in later.
'use strict';

const kReferencesWithPushes = 200;
// Proxies limit the length of a URL.
const kNamesLengthMax = 4000;

// Returns a map from the first references to their last push. That can take seconds, and the list is useful without it.
async function lastPushes(name) {
  const {refs} = await read(`${repositoryPath(name)}?refs=${kReferencesWithPushes}`).catch(() => ({refs: []}));
  return new Map(refs.filter((one) => one.time_unix_micros).map((one) => [one.ref, one]));
}

// Returns a map from the escaped names to {commit, tag}.
async function referenceDetails(name, references) {
  const batches = [];
  for (const {ref_escaped: ref} of references) {
    batches.push(batches.at(-1)?.length + ref.length < kNamesLengthMax ? `${batches.pop()}:${ref}` : ref);
  }
  const answers =
      await Promise.all(batches.map((names) => read(`${repositoryPath(name)}/refs?details=true&names=${names}`)));
  return new Map(answers.flatMap(({refs}) => refs).map((one) => [one.ref_escaped, one]));
}

// The notes below the first line unfold. Back finds them as they were left.
function tagMessage(name, {ref, tag}) {
  const [subject, body] = splitMessage(tag.message.trim() + (tag.message_cut ? '…' : ''));
  const ownVisit = visit;  // As in foldingBox().
  const ontoggle = ({target}) => ownVisit.notes[ref] = target.open;
  return !body ? subject :
                 element(
                     'details',
                     {open: visit.notes[ref], ontoggle},
                     element('summary', {}, subject),
                     element('pre', {class: 'plain-text'}, linkedMessage(name, body)));
}

function referenceStory(name, details) {
  const {commit, tag} = details;
  const person = tag?.tagger ?? commit?.committer;
  const what = tag?.tagger ? [' by ', person.name] : commit && [' · ', commit.author?.name, ' · ', commit.subject];
  return [
    div('byline cut', person && [tag?.tagger ? 'tagged ' : 'committed ', timeOf(person), what]),
    tag && div('tag-message', tagMessage(name, details)),
  ];
}

function referenceRow({name, head}, reference, {rules, pushes, details}) {
  const pushed = span('byline wide-only');
  const describe = (push) => push && ['pushed ', time(push.time_unix_micros), push.actor && ` by ${push.actor}`];
  pushes.then((byName) => fill(pushed, describe(byName.get(reference.ref))));
  const place = {name, rev: reference.ref_escaped};
  const downloads = () => kArchiveFormats.map((format) => link(archiveUrl(place, format), format));
  const story = div('story');
  fillWhenLoaded(story, details.then((byName) => referenceStory(name, byName.get(place.rev) ?? {})));
  return listRow(
      append(referenceChoice(topLink(place), reference, head), protectionMark(rules, reference)),
      pushed,
      commitLink(name, reference.peeled ?? reference.id),
      reference.ref.startsWith(kTags.prefix) ? downloads() : link(placeLink('compare', place), 'Compare'),
      story);
}

// `pushes` is the promise of lastPushes().
function referenceRows(place, references, rules, pushes) {
  const details = referenceDetails(place.name, references);
  // Messages change the height of the rows. They are filled in before the timer fires.
  visit.pending.push(details.catch(() => {}).then(() => new Promise((resolve) => setTimeout(resolve))));
  return references.map((reference) => referenceRow(place, reference, {rules, pushes, details}));
}
