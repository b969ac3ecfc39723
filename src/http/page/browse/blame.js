// Blame: the lines of a file, each run beside the commit that last changed it.
'use strict';

const kAllRevisions = '&ignore_revs=false';

// The line has about the same number in the parent as in the run's commit.
function blameBeforeLink(name, {previous, original_line: line}, options) {
  if (!previous) {
    return span('earlier');
  }
  const href = placeLink('blame', {name, rev: previous.commit, path: previous.path_escaped}, `${options}#L${line}`);
  return element('a', {...iconOnly('Blame before this commit'), class: 'earlier', href}, icon('history'));
}

function blameRun(name, run, commit, lines, options) {
  const origin =
      div('origin',
          subjectLink(name, commit, `#${encodeURIComponent(changeAnchor({new: run}))}`),
          span('author cut', commit.author?.name),
          span('when', timeOf(commit.author)),
          blameBeforeLink(name, run, options));
  return chunk(lines.length, [origin, div('run', lines)]);
}

// `ignored` is the member `ignored_revs` of the answer.
function ignoredRevisionsNotice(place, ignored, options) {
  if (options) {
    return notice(
        'This blame does not use ', code('.git-blame-ignore-revs'), '. ', link(placeLink('blame', place), 'Use it'));
  }
  if (!ignored || ignored.count + ignored.bad_lines.length === 0) {
    return null;
  }
  const {commit: rev, path, count, bad_lines: badLines} = ignored;
  const list = placeLink('file', {name: place.name, rev, path});
  const badLinks = badLines.map((line, i) => [i > 0 && ', ', link(`${list}#L${line}`, `line ${line}`)]);
  return notice(
      `This blame ignores the ${counted(count, 'commit')} in `,
      link(list, code(path)),
      '. ',
      badLines.length > 0 && ['The list has no full commit id in ', badLinks, '. '],
      link(placeLink('blame', place, kAllRevisions), 'Ignore none'));
}

async function blameView(asked) {
  const options = asked.options.get('ignore_revs') === 'false' ? kAllRevisions : '';
  const path = placeRoute('blame', asked, `${options}&limit=10000`);
  const first = await read(path);
  const place = located(asked, first);
  const {base} = currentAddress();
  const language = languageOfFile(first.path, first.runs[0]?.lines[0]);
  const render = ({runs, commits}) => {
    const texts = runs.map((run) => run.lines.map((line) => new CodeText(line.replace(/\r$/, ''))));
    highlight(language, [texts.flat()]);
    return runs.map((run, i) => {
      const lines = texts[i].map((text, offset) => numberedLine(base, run.first_line + offset, text));
      return blameRun(place.name, run, commits[run.commit], lines, options);
    });
  };
  const list = codeBlock([], 'blame');
  const pager = new Pager({key: 'runs', list, first, next: byCursor(path), render});
  const controls = div('controls', new LineSelection(list, pager).field, fileDownloads(place, first.commit));
  const facts = first.encoding && span('faint file-facts', encodingName(first));
  return framed(
      place,
      {tab: 'Files', title: `Blame of ${placeTitle(place)}`},
      placeBar('blame', place, fileHistoryButton(place), permalink('blame', place, first.commit, options)),
      ignoredRevisionsNotice(place, first.ignored_revs, options),
      div('sticky',
          box([fileModes(place, 'Blame', first.commit), fileName(place), facts, controls], list, pager.control)));
}
