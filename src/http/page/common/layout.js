// Boxes, tables and notices.
'use strict';

function box(head, ...content) {
  return element('section', {class: 'box'}, head && div('box-head', head), content);
}

function heading(...text) {
  return element('h2', {}, text);
}

function paragraph(...text) {
  return element('p', {}, text);
}

function hint(...text) {
  return element('p', {class: 'faint'}, text);
}

// The server's messages name commands between backticks.
function withCode(text) {
  return text.split('`').map((part, i) => i % 2 ? code(part) : part);
}

function notice(...text) {
  return element('p', {class: 'notice', role: 'status'}, text);
}

function warning(...text) {
  return element('p', {class: 'notice warning', role: 'alert'}, text);
}

// Stands in a box in place of its content.
function placeholder(...text) {
  return element('p', {class: 'placeholder'}, text);
}

// For screen readers.
function announce(text) {
  fill(document.getElementById('spoken'), text);
}

function tableRow(heads, cells) {
  return element('tr', {}, cells.map((cell, i) => element('td', {'data-head': heads[i]}, cell)));
}

// rows: arrays of cells. On a phone each row becomes a card.
function table(heads, rows) {
  return box(
      null,
      element(
          'table',
          {class: 'cards'},
          element('thead', {}, element('tr', {}, heads.map((head) => element('th', {scope: 'col'}, head)))),
          element('tbody', {}, rows.map((cells) => tableRow(heads, cells)))));
}

// Leaves out the terms without a value.
function facts(values) {
  const present = Object.entries(values).filter(([, value]) => isPresent(value));
  return element('dl', {}, present.map(([term, value]) => [element('dt', {}, term), element('dd', {}, value)]));
}

function rowList(classes, ...rows) {
  return element('ul', {class: `rows ${classes}`}, rows);
}

function listRow(...cells) {
  return element('li', {}, cells);
}
