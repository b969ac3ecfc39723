// Lists of settings: tables that may be long, and cards whose state changes.
'use strict';

const kRowsOfPage = 50;
const kRowsWithoutFilter = 10;
const kWatchMillis = 2000;
const kAtRestMillis = 30_000;
const kSoonMillis = 60_000;

// Builds only the rows that it shows. row(item) returns cells, and words(item) the texts that the filter searches.
// `noun` is a plural. Back and a change leave the filter as it was.
function longTable({noun, heads, items, row, words, empty}) {
  if (items.length <= kRowsWithoutFilter) {
    return items.length > 0 ? table(heads, items.map(row)) : box(null, placeholder(empty));
  }
  const texts = items.map((item) => words(item).join(' ').toLowerCase());
  const [results, count] = [div('results'), element('span', {class: 'faint', role: 'status'})];
  const update = () => {
    const wanted = field.value.toLowerCase().split(' ');
    const found = items.filter((_, i) => wanted.every((word) => texts[i].includes(word)));
    visit.notes[`filter ${noun}`] = field.value;
    fill(count, `${found.length.toLocaleString('en')} of ${items.length.toLocaleString('en')}`);
    fill(
        results,
        found.length > 0 ? pagedTable(`${noun} ${field.value}`, heads, found, row) :
                           box(null, placeholder(`No ${noun} match.`)));
  };
  const field = searchField(
      `Filter ${noun}`, {class: 'grow', value: visit.notes[`filter ${noun}`], 'data-key': '/', oninput: update});
  update();
  return [div('toolbar', field, count), results];
}

function pagedTable(key, heads, items, row) {
  const made = table(heads, []);
  const pageAt = (start) => ({start, next: start + kRowsOfPage < items.length});
  const pager = new Pager({
    key,
    list: made.querySelector('tbody'),
    first: pageAt(0),
    next: async ({start}) => pageAt(start + kRowsOfPage),
    render: ({start}) => items.slice(start, start + kRowsOfPage).map((item) => tableRow(heads, row(item))),
  });
  return append(made, pager.control);
}

// "ann, bob, cat and 12 more"
function someOf(items, most) {
  const rest = items.length - most;
  return [
    items.slice(0, most).map((item, i) => [i > 0 && ', ', item]),
    rest > 0 && ` and ${rest.toLocaleString('en')} more`
  ];
}

// `warning` is a text from the server.
function card({name, state, controls, warning, details}) {
  return box(
      [element('h3', {}, name), state, div('controls', controls)],
      warning && element('p', {class: 'notice warning'}, serverText(warning)),
      div('card-facts', facts(details)));
}

function isSoon(unix) {
  return unix !== null && unix * 1000 < Date.now() + kSoonMillis;
}

// Shows render(item) for each item, and calls load() again and again: often while the server works on any of them.
function watchedCards(items, {load, render, isAtWork}) {
  const [list, checked] = [fill(div('card-list'), items.map(render)), hint(checkedAt(Date.now()))];
  const {signal} = visit;
  let [shown, readAt] = [items, Date.now()];
  const refresh = async () => {
    try {
      [shown, readAt] = [await load(), Date.now()];
      replaceIfChanged(list, shown.map(render));
      fill(checked, checkedAt(readAt));
    } catch (error) {  // The cards stay as they are during a failure, such as a change of leader.
      fill(checked, checkedAt(readAt), span('warning', `. A later check has failed: ${error.message}`));
    }
  };
  const watch = async () => {
    if (!signal.aborted) {
      const isDue = shown.some(isAtWork) || Date.now() - readAt >= kAtRestMillis;
      await (isDue && !document.hidden && refresh());
      setTimeout(watch, kWatchMillis);
    }
  };
  if (items.length > 0) {
    setTimeout(watch, kWatchMillis);
  }
  return [list, checked];
}

// The focus stays on the control with the same label.
function replaceIfChanged(list, cards) {
  if (cards.map(({textContent}) => textContent).join('') !== list.textContent) {
    const label = list.contains(document.activeElement) && document.activeElement.ariaLabel;
    [...fill(list, cards).querySelectorAll(kFocusable)].find(({ariaLabel}) => label && ariaLabel === label)?.focus();
  }
}
