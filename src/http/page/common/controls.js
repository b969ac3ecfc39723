// Buttons, fields and menus.
'use strict';

const kVerbatim = {
  autocomplete: 'off',
  autocapitalize: 'off',
  spellcheck: 'false'
};

function button(label, onclick, attributes) {
  return element('button', {type: 'button', onclick, ...attributes}, label);
}

function buttonLink(href, label, attributes) {
  return element('a', {class: 'button', href, ...attributes}, label);
}

// The attributes of a control that shows only an icon.
function iconOnly(label) {
  return {class: 'button quiet', title: label, 'aria-label': label};
}

// Does nothing while earlier work runs. A disabled control would lose the focus.
async function whileBusy(control, work) {
  if (!control.ariaBusy) {
    control.ariaBusy = 'true';
    await work();
    control.ariaBusy = null;
  }
}

// A button that is busy while `work` runs, and shows its failure.
function action(label, work, attributes) {
  const failure = element('span', {class: 'warning', role: 'alert'});
  const attempt = () => {
    fill(failure);
    return work().catch((error) => fill(failure, ' ', withCode(error.message)));
  };
  const control = button(label, () => whileBusy(control, attempt), attributes);
  return span('action', control, failure);
}

function form(attributes, submit, ...content) {
  const onsubmit = (event) => {
    event.preventDefault();
    submit();
  };
  return element('form', {...attributes, onsubmit}, content);
}

function checkbox(label, checked, onchange) {
  return element('label', {class: 'checkbox'}, element('input', {type: 'checkbox', checked, onchange}), label);
}

function searchField(label, attributes) {
  return element('input', {type: 'search', placeholder: label, 'aria-label': label, ...kVerbatim, ...attributes});
}

// Browsers offer navigator.clipboard only with HTTPS and on loopback.
async function copyText(text) {
  if (navigator.clipboard) {
    await navigator.clipboard.writeText(text);
    return;
  }
  const supply = (event) => {
    event.preventDefault();
    event.clipboardData.setData('text/plain', text);
  };
  document.addEventListener('copy', supply);
  document.execCommand('copy');
  document.removeEventListener('copy', supply);
}

function copyButton(label, text) {
  const control = button(icon('copy'), async () => {
    await copyText(text);
    announce('Copied');
    fill(control, icon('check'));
    setTimeout(() => fill(control, icon('copy')), 1500);
  }, iconOnly(label));
  return control;
}

function copyable(label, value, attributes) {
  const onfocus = (event) => event.target.select();
  const field = element('input', {readonly: true, value, 'aria-label': label, onfocus, ...attributes});
  return div('copyable', field, copyButton(`Copy: ${label}`, value));
}

// A button with a popup. Escape closes it, and so does a click or the focus elsewhere.
function menu(label, attributes, ...content) {
  const summary = element('summary', {class: 'button', ...attributes}, label);
  const details = element('details', {class: 'menu'}, summary, div('popup', content));
  details.addEventListener('keydown', ({key}) => {
    if (key === 'Escape') {
      details.open = false;
      summary.focus();
    }
  });
  const closeFromOutside = ({target}) => details.open &&= details.contains(target);
  addEventListener('pointerdown', closeFromOutside, {signal: visit.signal});
  addEventListener('keyup', ({key, target}) => key === 'Tab' && closeFromOutside({target}), {signal: visit.signal});
  return details;
}

// A box that folds. It calls `build` for its content when it first opens. Back finds it as it was left.
function foldingBox(key, isOpen, head, build) {
  const ownVisit = visit;  // The browser may send `toggle` after the next visit has begun.
  const open = visit.notes[key] ?? isOpen;
  const details = element('details', {class: 'box', open}, element('summary', {class: 'box-head'}, head));
  const complete = () => append(details, details.open && details.children.length === 1 && build());
  details.addEventListener('toggle', () => {
    ownVisit.notes[key] = details.open === isOpen ? undefined : details.open;
    complete();
  });
  return complete();
}
