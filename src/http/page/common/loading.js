// Parts of a view that load after it is shown: late content, further pages, and results while typing.
'use strict';

const kTypingPauseMillis = 150;

// Fills `node` with what the promise gives, or with its failure.
async function fillWhenLoaded(node, promise) {
  fill(node, await promise.catch((error) => span('warning', error.message)));
}

// The same for a node whose height changes, so that the router must scroll again. Returns the node.
function later(node, promise) {
  visit.pending.push(fillWhenLoaded(node, promise));
  return node;
}

// Returns a function from one page of a route to the next.
function byCursor(path) {
  return (page) => read(`${path}&cursor=${page.next}`);
}

// Appends the pages of a list to `list`, one for each press of its button. Back loads as many again.
class Pager {
  #options;
  #page;
  #count = 0;
  #loading = null;
  control = div('more');

  // key: names the list in the notes of the visit. next(page) loads a page, and render(page) returns its elements.
  constructor({key, list, first, next, render}) {
    this.#options = {key, list, next, render};
    const wanted = visit.notes[key] ?? 1;
    this.#add(first);
    if (wanted > 1) {
      visit.pending.push(this.loadUntil(() => this.#count >= wanted));
    }
  }

  // Also ends at the last page and at a failure, which it shows.
  async loadUntil(isEnough) {
    try {
      while (this.#page.next && !isEnough()) {
        await this.#loadNext();
      }
    } catch (error) {
      fill(this.control.querySelector('.warning'), ` ${error.message}`);
    }
  }

  // Callers share a page that is on its way.
  #loadNext() {
    return this.#loading ??= this.#addNext().finally(() => this.#loading = null);
  }

  async #addNext() {
    const page = await this.#options.next(this.#page);
    visit.notes[this.#options.key] = this.#count + 1;
    return this.#add(page);
  }

  #add(page) {
    const items = this.#options.render(page);
    append(this.#options.list, items);
    this.#page = page;
    ++this.#count;
    fill(this.control, page.next ? action('Show more', () => this.#showMore()) : null);
    return items;
  }

  // The keyboard continues at the first new item.
  async #showMore() {
    const items = await this.#loadNext();
    [...items, this.control].map((item) => item.querySelector(kFocusable)).find(isPresent)?.focus({
      preventScroll: true
    });
  }
}

// A list with its button for more.
function paged(options) {
  return [options.list, new Pager(options).control];
}

// Shows what load(signal) returns. Each update ends the one before it.
class LiveResults {
  #load;
  #running = null;
  #timer = 0;
  node = div('results');

  constructor(load) {
    this.#load = load;
    visit.signal.addEventListener('abort', () => this.#cancel());
  }

  async update() {
    this.#cancel();
    const {signal} = this.#running = new AbortController();
    this.node.ariaBusy = 'true';
    const content = await this.#load(signal).catch((error) => warning(error.message));
    if (!signal.aborted) {
      fill(this.node, content).ariaBusy = null;
    }
  }

  updateAfterTyping() {
    this.#cancel();
    this.#timer = setTimeout(() => this.update(), kTypingPauseMillis);
  }

  async openFirst() {
    await this.update();
    this.node.querySelector('a.choice')?.click();
  }

  #cancel() {
    clearTimeout(this.#timer);
    this.#running?.abort();
  }
}
