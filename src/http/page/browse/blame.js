// Blame: the lines of a file, each run beside the commit that last changed it.
'use strict';

function blameRun(name, commit, lines) {
  const origin =
      div('origin',
          subjectLink(name, commit),
          span('author cut', commit.author?.name),
          span('when', timeOf(commit.author)));
  return chunk(lines.length, [origin, div('run', lines)]);
}

async function blameView(asked) {
  const path = placeRoute('blame', asked, '&limit=10000');
  const first = await read(path);
  const place = located(asked, first);
  const {base} = currentAddress();
  const language = languageOfFile(first.path, first.runs[0]?.lines[0]);
  const render = ({runs, commits}) => {
    const texts = runs.map((run) => run.lines.map((line) => new CodeText(line.replace(/\r$/, ''))));
    highlight(language, [texts.flat()]);
    return runs.map((run, i) => {
      const lines = texts[i].map((text, offset) => numberedLine(base, run.first_line + offset, text));
      return blameRun(place.name, commits[run.commit], lines);
    });
  };
  const list = codeBlock([], 'blame');
  const pager = new Pager({key: 'runs', list, first, next: byCursor(path), render});
  const controls = div('controls', new LineSelection(list, pager).field, fileDownloads(place, first.commit));
  return framed(
      place,
      {tab: 'Files', title: `Blame of ${placeTitle(place)}`},
      placeBar('blame', place, fileHistoryButton(place), permalink('blame', place, first.commit)),
      div('sticky', box([fileModes(place, 'Blame', first.commit), fileName(place), controls], list, pager.control)));
}
