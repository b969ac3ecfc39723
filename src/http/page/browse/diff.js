// The files that a commit or a comparison changes: their list, and a box with the patch of each.
'use strict';

// Longer patches and longer lists start folded.
const kOpenPatchLines = 2000;
const kOpenListFiles = 30;

// The address has the option in the spelling of GitHub and GitLab, or in that of Gitea.
function hidesWhitespace() {
  const options = new URLSearchParams(location.search);
  return options.get('w') === '1' || options.get('whitespace') === 'ignore-all';
}

// For a link to another diff.
function whitespaceOption() {
  return hidesWhitespace() ? '&w=1' : '';
}

function whitespaceCheckbox() {
  const [path, query = ''] = currentAddress().base.split('?');
  const others = query.split('&').filter((part) => part !== '' && !/^(w|whitespace)=/.test(part));
  const toggled = `${path}?${[...others, ...hidesWhitespace() ? [] : ['w=1']].join('&')}`;
  return div('toolbar', checkbox('Hide whitespace changes', hidesWhitespace(), () => navigate(toggled)));
}

// `more` selects the base. The list of names is cheap, so it is read far ahead of the patches.
async function readDiff(place, more = '') {
  const patchesPath = placeRoute('diff', place, `${more}&ignore_whitespace=${hidesWhitespace()}&utf16=true&limit=50`);
  const namesPath = placeRoute('diff', place, `${more}&patches=false&limit=1000`);
  const [patches, names] = await Promise.all([read(patchesPath), read(namesPath)]);
  return {patchesPath, namesPath, patches, names};
}

function changeBadge({change}) {
  const color = {added: 'good', deleted: 'bad'}[change] ?? '';
  return span(`badge change ${color}`, change.replace('_', ' '));
}

function changedName(file) {
  return file.change === 'renamed' ? `${file.old.path} → ${file.new.path}` : (file.new ?? file.old).path;
}

function changeAnchor(file) {
  return `diff-${(file.new ?? file.old).path_escaped}`;
}

function lineCounts({binary, too_large: isTooLarge, added, removed}) {
  if (binary || (isTooLarge && added + removed === 0)) {
    return span('counts', binary ? 'binary' : 'too large');
  }
  return span('counts', span('plus', `+${added}`), ' ', span('minus', `−${removed}`));
}

function encodingName({encoding, encoding_guessed: isGuessed}) {
  return isGuessed ? `${encoding} (guessed)` : encoding ?? 'utf-8';
}

// Two guesses may differ although nothing was converted.
function changeNotes(file) {
  const versions = [file.old, file.new].filter(Boolean);
  const encodings = [...new Set(versions.map(encodingName))];
  const shown = versions.every((one) => one.encoding_guessed) ? encodings.at(-1) : encodings.join(' → ');
  return [
    file.old && file.new && file.old.mode !== file.new.mode &&
        span('faint', `mode ${file.old.mode} → mode ${file.new.mode}`),
    shown !== 'utf-8' && span('faint', shown),
  ];
}

// before and after: the places of the two versions, or null.
function changeBody(file, before, after) {
  if (file.patch) {
    return patchBlock(file, before && placeLink('file', before), after && placeLink('file', after));
  }
  if (file.old?.id === file.new?.id) {
    return placeholder('The content is the same.');
  }
  if (file.patch === null && isPicture((after ?? before).path)) {
    return div('pictures', before && picture(before, 'Before:'), after && picture(after, 'After:'));
  }
  if (file.binary) {
    return placeholder('This file is binary.');
  }
  if (file.patch === null) {
    return placeholder('This change is too large to show.');
  }
  return placeholder(
      file.old && file.new && hidesWhitespace() ? 'Only whitespace has changed.' : 'No line has changed.');
}

function changeBox(name, page, file) {
  const before = file.old && {name, rev: page.base, path: file.old.path_escaped};
  const after = file.new && {name, rev: page.commit.id, path: file.new.path_escaped};
  const head = [
    element('h3', {class: 'grow'}, link(placeLink('file', after ?? before), changedName(file))),
    changeNotes(file),
    file.change !== 'modified' && changeBadge(file),
    lineCounts(file),
  ];
  const isOpen = file.added + file.removed <= kOpenPatchLines;
  const node = foldingBox(changeAnchor(file), isOpen, head, () => changeBody(file, before, after));
  node.id = changeAnchor(file);
  return node;
}

function changedFileList({names, namesPath, patches}, remark) {
  const known = new Map(patches.files.map((file) => [changeAnchor(file), lineCounts(file)]));
  const row = (file) => listRow(
      changeBadge(file),
      span('grow', link(fragmentLink(changeAnchor(file)), changedName(file))),
      known.get(changeAnchor(file)));
  const sum = (member) => patches.files.reduce((total, file) => total + file[member], 0);
  const head = [
    element('h2', {class: 'grow'}, counted(names.file_count, 'changed file'), remark),
    !patches.next && lineCounts({added: sum('added'), removed: sum('removed')}),
  ];
  const render = ({files}) => files.map(row);
  return foldingBox(
      'list',
      names.file_count <= kOpenListFiles,
      head,
      () => paged({key: 'names', list: rowList('changes'), first: names, next: byCursor(namesPath), render}));
}

// `diff` comes from readDiff().
function diffParts(name, diff, remark) {
  if (diff.names.file_count === 0) {
    return box(null, placeholder('No file has changed', remark, '.'));
  }
  const list = div('sticky');
  const render = (page) => page.files.map((file) => changeBox(name, page, file));
  const pager = new Pager({key: 'patches', list, first: diff.patches, next: byCursor(diff.patchesPath), render});
  visit.reveal = async (fragment) => {
    const find = () => [...list.children].find(({id}) => id === fragment);
    if (fragment.startsWith('diff-') && !find()) {
      await pager.loadUntil(find);
    }
    find()?.setAttribute('open', '');
    jumpTo(find());
  };
  return [whitespaceCheckbox(), changedFileList(diff, remark), list, pager.control];
}
