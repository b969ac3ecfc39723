// What the page remembers for each entry of the browser's history.
//
// Back builds a view again. The cache makes that immediate, and the notes say what was opened, loaded and scrolled.
// Notes survive a reload of the tab; the cache does not, and it is used for at most five minutes.
'use strict';

const kVisitsCached = 10;
const kAnswersCached = 100;  // For each visit.
const kCacheMillis = 300_000;
const kVisitsNoted = 100;

const cachesOfVisits = new Map();
const notesOfVisits = new Map(JSON.parse(sessionStorage.getItem('visits')));

// The view that is shown or being loaded:
//   signal        aborts when the view is left
//   caller        a promise for the answer of the route `whoami`
//   pending       promises for the parts that still load
//   reveal        the view's function that scrolls to a fragment, such as "L10"
//   shownAddress  the address without its fragment; null while the view loads
//   lineCount     the lines of code so far; hiddenCount: their hidden characters
let visit = null;

// Stores a value, and drops the least recently stored one beyond `most`.
function keepRecent(map, key, value, most) {
  map.delete(key);
  map.set(key, value);
  if (map.size > most) {
    map.delete(map.keys().next().value);
  }
  return value;
}

// Binds the visit to the present entry of the history. A new entry begins with `notes` and `cache`.
function enterEntry(notes, cache) {
  const id = history.state?.id ?? Math.random();
  history.replaceState({id}, '');
  visit.notes = keepRecent(notesOfVisits, id, notesOfVisits.get(id) ?? notes, kVisitsNoted);
  visit.cache = keepRecent(cachesOfVisits, id, cachesOfVisits.get(id) ?? cache, kVisitsCached);
}

function beginVisit() {
  visit?.leaving.abort();
  const leaving = new AbortController();
  visit =
      {leaving, signal: leaving.signal, pending: [], reveal: null, lineCount: 0, hiddenCount: 0, shownAddress: null};
  if (Date.now() - cachesOfVisits.get(history.state?.id)?.begun > kCacheMillis) {
    cachesOfVisits.delete(history.state.id);
  }
  enterEntry({}, {answers: new Map(), begun: Date.now()});
}

// The address has changed only in its fragment, so the view stays.
function continueVisit() {
  enterEntry({...visit.notes, position: null}, visit.cache);
}

function notePosition() {
  if (visit?.shownAddress) {
    visit.notes.position = currentPosition();
  }
}

function storeNotes() {
  notePosition();
  sessionStorage.setItem('visits', JSON.stringify([...notesOfVisits]));
}

// After a write, Back must not show the state before it.
function forgetAnswers() {
  cachesOfVisits.forEach(({answers}) => answers.clear());
}

// Back must not show one user's data to the next.
function forgetVisits() {
  cachesOfVisits.clear();
  notesOfVisits.clear();
}
