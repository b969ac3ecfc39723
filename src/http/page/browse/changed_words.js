// Finds the words that differ between the removed and the added lines of a patch.
'use strict';

// An alignment takes a step for each pair of items. Beyond these limits, the marks get coarser.
const kLinePairsMax = 2500;
const kWordPairsMax = 10_000;
// The share of their words that two lines need in common to count as versions of one line.
const kLikenessMin = 0.4;

// Returns the ascending pairs of indexes [i, j] with the highest sum of score(a[i], b[j]).
function align(a, b, score) {
  const width = b.length + 1;
  const best = new Float64Array((a.length + 1) * width);
  const at = (i, j) => best[i * width + j];
  for (let i = a.length - 1; i >= 0; --i) {
    for (let j = b.length - 1; j >= 0; --j) {
      best[i * width + j] = Math.max(at(i + 1, j), at(i, j + 1), at(i + 1, j + 1) + score(a[i], b[j]));
    }
  }
  const pairs = [];
  for (let [i, j] = [0, 0]; at(i, j) > 0;) {
    const gain = score(a[i], b[j]);
    if (gain > 0 && at(i, j) === at(i + 1, j + 1) + gain) {
      pairs.push([i++, j++]);
    } else if (at(i, j) === at(i + 1, j)) {
      ++i;
    } else {
      ++j;
    }
  }
  return pairs;
}

// Each character outside a word is a word of its own, but does not count for likeness.
function wordedLine(row) {
  const words = row.text.match(/[\p{L}\p{M}\p{N}_]+|[^]/gu) ?? [];
  return {row, words, distinct: new Set(words.filter((word) => /[\p{L}\p{N}]/u.test(word)))};
}

function likeness({distinct: a}, {distinct: b}) {
  const share = 2 * [...a].filter((word) => b.has(word)).length / (a.size + b.size);
  return share >= kLikenessMin ? share : 0;
}

// Returns the ranges of the line for which isChanged(index of the word) holds. A space does not separate two.
function changedRanges(words, isChanged) {
  const ranges = [];
  let offset = 0;
  words.forEach((word, i) => {
    if (isChanged(i) || (word === ' ' && isChanged(i - 1) && isChanged(i + 1))) {
      ranges.push([ranges.at(-1)?.[1] === offset ? ranges.pop()[0] : offset, offset + word.length]);
    }
    offset += word.length;
  });
  return ranges;
}

function markLinePair(...lines) {
  const [a, b] = lines.map(({words}) => words);
  const most = Math.min(a.length, b.length);
  let [front, back] = [0, 0];
  while (front < most && a[front] === b[front]) {
    ++front;
  }
  while (front + back < most && a.at(-1 - back) === b.at(-1 - back)) {
    ++back;
  }
  const [x, y] = [a, b].map((words) => words.slice(front, words.length - back));
  const pairs = x.length * y.length > kWordPairsMax ? [] : align(x, y, (one, other) => one === other ? one.length : 0);
  lines.forEach(({row, words}, side) => {
    const kept = new Set(pairs.map((pair) => front + pair[side]));
    row.marked = changedRanges(words, (i) => i >= front && i < words.length - back && !kept.has(i));
  });
}

function linePairs(removed, added) {
  if (removed.length * added.length <= kLinePairsMax) {
    return align(removed, added, likeness);
  }
  return removed.flatMap((line, i) => i < added.length && likeness(line, added[i]) > 0 ? [[i, i]] : []);
}

// Sets `marked` in the rows of parsePatch().
function markChangedWords(patch) {
  const rows = patch.filter(({kind}) => kind !== 'remark');
  const signs = rows.map(({sign}) => sign ?? ' ').join('');
  for (const {indices, 2: pluses} of signs.matchAll(/(-+)(\+*)/dg)) {
    if (pluses) {
      const [removed, added] = indices.slice(1).map((range) => rows.slice(...range).map(wordedLine));
      linePairs(removed, added).forEach(([i, j]) => markLinePair(removed[i], added[j]));
    }
  }
}
