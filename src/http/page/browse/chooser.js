// The menu that chooses a branch, a tag or a commit. It loads when it opens.
'use strict';

async function chooserGroup(place, kind, linkTo, options) {
  const pages = await referencePages(place.name, kind, {count: 50, ...options});
  const render = ({refs}) => refs.map((reference) => {
    const choice = referenceChoice(linkTo(reference.ref_escaped), reference, place.head);
    choice.ariaCurrent = reference.ref === fullRevision(place) ? 'true' : null;
    return listRow(choice);
  });
  return pages.first.refs.length > 0 && [
    element('h3', {}, kind.title, ' ', referenceCount(pages.first.answer)),
    div('choices', paged({...pages, key: `chooser ${kind.view} ${options.filter}`, list: rowList('plain'), render})),
  ];
}

// linkTo(rev) returns the address for a choice.
function revisionChooser(place, linkTo, label) {
  const field = searchField('Branch, tag or commit', {oninput: () => results.updateAfterTyping()});
  const results = new LiveResults(async (signal) => {
    const filter = field.value.trim();
    const groups =
        await Promise.all([kBranches, kTags].map((kind) => chooserGroup(place, kind, linkTo, {filter, signal})));
    const typed = element(
        'a',
        {class: 'choice', href: linkTo(escapedPath(filter))},
        icon('commit'),
        span('cut', `Use “${filter}” as typed`));
    return [groups, filter !== '' && typed];
  });
  // Enter prefers the tag "v2" to the branch "fix-v2".
  const openBest = async () => {
    await results.update();
    const choices = [...results.node.querySelectorAll('a.choice')];
    (choices.find(({title}) => shortReference(title) === field.value.trim()) ?? choices[0])?.click();
  };
  const current = [revisionIcon(fullRevision(place)), label && span('faint', label), span('cut', revisionName(place))];
  const chooser =
      menu(current, {'data-key': 'w', title: 'Choose a branch or tag'}, form({}, openBest, field), results.node);
  chooser.classList.add('chooser');
  chooser.addEventListener('keydown', moveWithArrows);
  chooser.addEventListener('toggle', () => {
    if (chooser.open) {
      field.focus();
      results.update();
    }
  });
  return chooser;
}
