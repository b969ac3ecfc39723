// Makes elements. A string always enters the document as text, never as HTML.
'use strict';

const main = document.getElementById('main');

// element('td', {class: 'faint', onclick: listener}, 'text', otherElement)
function element(name, attributes = {}, ...children) {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith('on')) {
      made.addEventListener(key.slice(2), value);
    } else if (isPresent(value)) {
      made.setAttribute(key, value === true ? '' : value);
    }
  }
  return append(made, children);
}

function isPresent(value) {
  return value !== undefined && value !== null && value !== false;
}

// Flattens arrays and skips absent children, so that a caller can write `condition && child`.
function append(parent, ...children) {
  children.flat(Infinity).filter(isPresent).forEach((child) => parent.append(child));
  return parent;
}

function fill(parent, ...children) {
  parent.replaceChildren();
  return append(parent, children);
}

function div(classes, ...children) {
  return element('div', {class: classes}, children);
}

function span(classes, ...children) {
  return element('span', {class: classes}, children);
}

function link(href, ...children) {
  return element('a', {href}, children);
}

function code(...children) {
  return element('code', {}, children);
}
