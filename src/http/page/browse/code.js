// Lines of code, for files, blame, diffs and search results.
//
// Every line is in the document, so the browser's find and copy work. The browser lays out a lazy chunk of lines only
// near the window. Line numbers come from the style sheet, so they are neither found nor copied.
'use strict';

const kChunkLines = 100;
const kEagerLines = 1000;
// Control characters, and characters that hide or reorder code.
const kHiddenCharacter = /([\0-\x08\x0b-\x1f\x7f\u200b\u202a-\u202e\u2066-\u2069\ufeff])/;
// Each needs an element. Further ones in a view appear as U+FFFD.
const kHiddenCharactersNamed = 20_000;

function withVisibleCharacters(text) {
  const nameOf = (character) =>
      character === '\r' ? 'CR' : `U+${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const visible = (character) => element('span', {class: 'control', 'data-name': nameOf(character)}, character);
  const parts = text.split(kHiddenCharacter);
  visit.hiddenCount += (parts.length - 1) / 2;
  if (visit.hiddenCount > kHiddenCharactersNamed) {
    return text.replace(new RegExp(kHiddenCharacter, 'g'), '\ufffd');
  }
  return parts.map((part, i) => i % 2 ? visible(part) : part);
}

// The text of one line. `marked` has the ascending ranges [begin, end) that stand out: a match, or what a diff changed.
class CodeText {
  node = document.createElement('span');

  constructor(text, marked = []) {
    this.text = text;
    this.marked = marked;
    this.paint([[text.length, '']]);
  }

  // tokens: pairs of a length and a class. They color the text, and cannot change it.
  paint(tokens) {
    this.node.replaceChildren();
    let painted = 0;
    for (const [begin, end] of this.marked) {
      this.#appendRange(this.node, tokens, painted, begin);
      this.#appendRange(this.node.appendChild(element('mark')), tokens, begin, end);
      painted = end;
    }
    this.#appendRange(this.node, tokens, painted, Infinity);
    this.node.append('\n');  // Without it, a copy would lose empty lines.
  }

  #appendRange(parent, tokens, begin, end) {
    let offset = 0;
    for (const [length, classes] of [...tokens, [Infinity, '']]) {
      const text = this.text.slice(Math.max(offset, begin), Math.min(offset + length, end));
      if (text !== '') {
        const holder = classes ? parent.appendChild(span(classes)) : parent;
        kHiddenCharacter.test(text) ? append(holder, withVisibleCharacters(text)) : holder.append(text);
      }
      offset += length;
    }
  }
}

// `base` is the address of the file. This and codeLine() run for each line, so they avoid the cost of element().
function lineNumber(base, number) {
  const anchor = document.createElement('a');
  anchor.className = 'number';
  if (number) {
    anchor.setAttribute('href', `${base}#L${number}`);
    anchor.setAttribute('data-line', number);
    anchor.tabIndex = -1;
  }
  return anchor;
}

function codeLine(classes, ...children) {
  const line = document.createElement('div');
  line.className = classes;
  line.append(...children);
  return line;
}

// A line that a link can select.
function numberedLine(base, number, text) {
  const line = codeLine('line', lineNumber(base, number), text.node);
  line.id = `L${number}`;
  return line;
}

function chunk(lineCount, content) {
  visit.lineCount += lineCount;
  const node = div(visit.lineCount > kEagerLines ? 'chunk lazy' : 'chunk', content);
  node.style.setProperty('--lines', lineCount);
  return node;
}

function chunks(lines) {
  return Array.from({length: Math.ceil(lines.length / kChunkLines)}, (_, i) => {
    const part = lines.slice(i * kChunkLines, (i + 1) * kChunkLines);
    return chunk(part.length, part);
  });
}

function codeBlock(content, kind = '') {
  return element('div', {class: `code ${kind}`, translate: 'no'}, content);
}
