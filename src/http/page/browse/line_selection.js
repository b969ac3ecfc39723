// Links to lines: #L10 and #L10-L20. A click on a number selects its line, and with Shift a range.
// By touch, a second tap extends one selected line to a range.
'use strict';

// Returns [first, last], or null.
function parseLines(fragment) {
  const [, from, to = from] = fragment.match(/^L(\d+)(?:-L?(\d+))?$/) ?? [];
  return from ? [Math.min(from, to), Math.max(from, to)] : null;
}

function linesFragment([first, last]) {
  return first === last ? `L${first}` : `L${first}-L${last}`;
}

class LineSelection {
  #block;
  #pager;
  #anchor = null;  // The line from which Shift extends.
  #range = null;
  #isTouch = false;

  // `pager` loads the lines that `block` lacks so far.
  constructor(block, pager) {
    this.#block = block;
    this.#pager = pager;
    this.field = this.#makeField();
    block.addEventListener('pointerdown', ({pointerType}) => this.#isTouch = pointerType !== 'mouse');
    block.addEventListener('click', (event) => this.#onClick(event));
    visit.reveal = (fragment) => this.#reveal(parseLines(fragment));
  }

  #makeField() {
    const input = element('input', {
      placeholder: 'Line',
      'aria-label': 'Go to line',
      title: '10, or 10-20',
      pattern: '\\d+(-\\d+)?',
      required: true,
      'data-key': 'l',
    });
    return form({class: 'to-line'}, () => {
      const range = parseLines(`L${input.value}`);
      input.value = '';
      replaceAddress(fragmentLink(linesFragment(range)));
      this.#reveal(range);
    }, input);
  }

  #onClick(event) {
    const number = Number(event.target.dataset.line);
    if (!number || hasModifier(event)) {
      return;
    }
    event.preventDefault();
    const isSecondTap = this.#isTouch && this.#range && this.#range[0] === this.#range[1];
    this.#anchor = ((event.shiftKey || isSecondTap) && this.#anchor) || number;
    const range = [Math.min(this.#anchor, number), Math.max(this.#anchor, number)];
    replaceAddress(fragmentLink(linesFragment(range)));
    this.#mark(range);
  }

  #line(number) {
    return this.#block.isConnected ? document.getElementById(`L${number}`) : null;
  }

  async #reveal(range) {
    if (range && !this.#line(range[1])) {
      await this.#pager?.loadUntil(() => this.#line(range[1]));
    }
    if (this.#block.isConnected) {
      this.#anchor = range?.[0];
      this.#mark(range);
      jumpTo(range && this.#line(range[0]));
    }
  }

  #mark(range) {
    this.#range = range;
    this.#block.querySelectorAll('.selected').forEach((line) => line.classList.remove('selected'));
    for (let number = range?.[0]; range && number <= range[1] && this.#line(number); ++number) {
      this.#line(number).classList.add('selected');
    }
    for (const anchor of main.querySelectorAll('[data-keeps-lines]')) {
      const base = (range && anchor.dataset.keepsLines) || anchor.pathname + anchor.search;
      anchor.setAttribute('href', `${base}${range ? `#${linesFragment(range)}` : ''}`);
    }
  }
}
