// Turns the patch of one file into lines of code.
'use strict';

const kLineKinds = {
  '+': 'added',
  '-': 'removed',
  ' ': 'context',
  '@': 'hunk',
  '\\': 'remark'
};

// Returns rows {kind, sign, text, before, after, isConverted}. `before` and `after` are line numbers.
function parsePatch(file) {
  const converted = new Set(file.windows_1252_lines);
  let [before, after] = [0, 0];
  return file.patch.replace(/\n$/, '').split('\n').map((line, i) => {
    const kind = kLineKinds[line[0]] ?? 'remark';
    if (kind === 'hunk') {
      [before, after] = line.match(/\d+(?:,\d+)?/g).map((range) => parseInt(range, 10));
    }
    if (kind === 'hunk' || kind === 'remark') {
      return {kind, text: line};
    }
    const numbers = {before: kind !== 'added' && before++, after: kind !== 'removed' && after++};
    return {kind, sign: line[0], text: line.slice(1), ...numbers, isConverted: converted.has(i)};
  });
}

function isChange({kind}) {
  return kind === 'added' || kind === 'removed';
}

// A carriage return stays visible only where it may be the change.
function hideLineEnds(rows) {
  const areAlike = rows.every((row, i) => !isChange(row) || row.text.endsWith('\r') || rows[i + 1]?.kind === 'remark');
  for (const row of rows.filter((one) => areAlike || !isChange(one))) {
    row.text = row.text.replace(/\r$/, '');
  }
}

// The old and the new side of each hunk, for the highlighter.
function hunkSides(rows) {
  const sides = [[], []];
  for (const row of rows) {
    if (row.kind === 'hunk') {
      sides.push([], []);
    }
    if (row.before) {
      sides.at(-2).push(row.code);
    }
    if (row.after) {
      sides.at(-1).push(row.code);
    }
  }
  return sides;
}

// oldLink and newLink: the addresses of the file's two versions.
function patchBlock(file, oldLink, newLink) {
  const rows = parsePatch(file);
  hideLineEnds(rows);
  markChangedWords(rows);
  rows.forEach((row) => row.code = new CodeText(row.text, row.marked));
  highlight(languageOfFile((file.new ?? file.old).path), hunkSides(rows));
  // Lines that differ only in their encoding look alike.
  const isRecoded = rows.some((row) => isChange(row) && !row.isConverted && /[^\0-\x7f]/.test(row.text));
  const line = (row) => codeLine(
      `line ${row.kind}${row.isConverted && isChange(row) && isRecoded ? ' converted' : ''}`,
      lineNumber(oldLink, row.before),
      lineNumber(newLink, row.after),
      span('sign', row.sign),
      row.code.node);
  return codeBlock(chunks(rows.map(line)), 'patch');
}
