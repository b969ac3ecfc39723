// A file: code, a document, a picture, a symbolic link or a submodule.
'use strict';

const kFileBytesShown = 4 << 20;
const kLinesShown = 100_000;

function isPicture(path) {
  return /\.(png|jpe?g|gif|webp|avif|bmp|ico|svg)$/i.test(path);
}

function isMarkdown(path) {
  return /\.(md|markdown|mdown|mkdn?)$/i.test(path);
}

function hasPreview(path) {
  return isMarkdown(path) || /\.svg$/i.test(path);
}

// An SVG runs no script and loads nothing inside <img>.
function picture(place, label) {
  const caption = element('figcaption', {}, label);
  const image = element('img', {
    src: rawUrl(place),
    alt: unescaped(place.path),
    onload: () => fill(caption, label, ` ${image.naturalWidth} × ${image.naturalHeight}`),
    onerror: () => image.replaceWith('The browser cannot show this picture.'),
  });
  return element('figure', {class: 'picture'}, image, caption);
}

// The switch between the views of a file. Selected lines are those of `commit`, so their links name it.
function fileModes(place, current, commit) {
  const mode = (label, href, attributes) => tabLink(href, label, label === current, attributes);
  const withLines = (label, view, more, attributes) => mode(
      label,
      placeLink(view, place, more),
      {'data-keeps-lines': placeLink(view, {...place, rev: commit}, more), ...attributes});
  return element(
      'nav',
      {class: 'modes', 'aria-label': 'Views'},
      hasPreview(place.path) && mode('Preview', placeLink('file', place)),
      withLines('Code', 'file', hasPreview(place.path) ? '&source=true' : ''),
      withLines('Blame', 'blame', '', {'data-key': 'b'}));
}

// The head of the box stays in the window when the path has left it.
function fileName({path}) {
  return element('h2', {class: 'cut wide-only'}, unescaped(path.split('/').at(-1)));
}

function fileHistoryButton(place) {
  return buttonLink(placeLink('file-history', place), 'History', {'data-key': 'h'});
}

function fileDownloads(place, commit) {
  const url = rawUrl({...place, rev: commit});
  return [
    buttonLink(url, 'Raw'),
    buttonLink(`${url}?download=true`, [icon('download'), span('unseen', 'Download')], iconOnly('Download'))
  ];
}

function fileFacts(file, lineCount) {
  const all = [
    lineCount && counted(lineCount, 'line'),
    file.type === 'submodule' ? 'submodule' : size(file.lfs?.size ?? file.size),
    file.lfs && 'Git LFS',
    file.mode === '100755' && 'executable',
    file.encoding && file.encoding !== 'utf-8' && encodingName(file),
    file.text?.includes('\r\n') && 'CRLF',
  ];
  return span('faint file-facts', all.filter(Boolean).join(' · '));
}

// Returns the `body` of the box, and `lineCount` and `controls` for its head.
function codeDisplay(file) {
  const all = file.text.replace(/\r?\n$/, '').split(/\r?\n/, kLinesShown + 1);
  const isCut = file.cut || all.length > kLinesShown;
  const lines = all.slice(0, kLinesShown).map((text) => new CodeText(text));
  const {base} = currentAddress();
  const block = codeBlock(chunks(lines.map((line, i) => numberedLine(base, i + 1, line))));
  highlight(languageOfFile(file.path, all[0]), [lines]);
  return {
    body: [
      isCut && warning(`This is only the beginning of the file: ${counted(lines.length, 'line')}. Raw has all of it.`),
      block
    ],
    lineCount: !isCut && lines.length,
    controls: [new LineSelection(block).field, !isCut && copyButton('Copy the content', file.text)],
  };
}

function linkNote(place, {target, target_type: type, target_path_escaped: path}) {
  const leadsTo = isPresent(path) ? link(entryLink(place, type, path), code(target)) :
                                    [code(target), ', which is not in this commit'];
  return placeholder('A symbolic link to ', leadsTo);
}

function submoduleNote({url, id}) {
  const source = /^https?:\/\//.test(url) ? link(url, url) : code(url);
  return placeholder('A submodule at commit ', code(id), url && [' of ', source]);
}

function downloadNote(place, {commit, lfs, problem}) {
  const download = link(`${rawUrl({...place, rev: commit})}?download=true`, 'Download it');
  return [
    problem && warning(problem),
    placeholder(lfs ? 'This file is stored with Git LFS. ' : 'This file is binary. ', download)
  ];
}

// A link to lines of a document means its source.
function redirectToSource(place) {
  return redirect(placeLink('file', place, `&source=true#${currentAddress().fragment}`));
}

// Returns null for a file that is shown as code.
function fileBody(place, file, rendered, wantsSource) {
  if (file.type !== 'file') {
    return file.type === 'link' ? linkNote(place, file) : submoduleNote(file);
  }
  if (isPicture(place.path) && !(wantsSource && file.text)) {
    return picture({...place, rev: file.commit});
  }
  if (file.text === null) {
    return downloadNote(place, file);
  }
  if (rendered?.html && !file.lfs) {
    visit.reveal = (fragment) => parseLines(fragment) ? redirectToSource(place) : jumpTo(findHeading(fragment));
    return renderedDocument(place, rendered);
  }
  return file.text === '' ? placeholder('This file is empty.') : null;
}

function fileBox(place, file, body) {
  const shown = body ? {body} : codeDisplay(file);
  const hasModes = file.type === 'file' && Boolean(file.text) && !file.lfs;
  const head = [
    hasModes && fileModes(place, body ? 'Preview' : 'Code', file.commit),
    fileName(place),
    fileFacts(file, shown.lineCount),
    div('controls', shown.controls, file.type !== 'submodule' && fileDownloads(place, file.commit)),
  ];
  return div('sticky', box(head, shown.body));
}

async function fileView(asked) {
  const wantsSource = asked.options.has('source');
  if (hasPreview(asked.path) && !wantsSource && parseLines(currentAddress().fragment)) {
    return redirectToSource(asked);
  }
  const renders = isMarkdown(asked.path) && !wantsSource;
  const lastCommit = lastCommitLine(asked);
  const [file, rendered] = await Promise.all([
    readText(asked),
    renders ? read(placeRoute('markdown', asked)).catch((error) => ({problem: error.message})) : null,
  ]);
  if (file.type === 'folder') {
    const readme = readmeBox(asked);
    return subfolderView(asked, await readFolder(asked, kFirstEntries), readme);
  }
  const place = located(asked, file);
  const source = wantsSource && hasPreview(place.path) ? '&source=true' : '';
  return framed(
      place,
      {tab: 'Files', title: placeTitle(place)},
      placeBar('file', place, fileHistoryButton(place), permalink('file', place, file.commit, source)),
      div('box padded file-commit', lastCommit),
      file.type === 'file' && rendered?.problem && warning(rendered.problem),
      fileBox(place, file, fileBody(place, file, rendered, wantsSource)));
}
