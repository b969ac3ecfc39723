// Shortcuts. A key presses or focuses the last element that names it in the attribute data-key.
// Visible elements come first, because a narrow window hides some.
'use strict';

let typedAhead = '';  // While a view loads: people start on a file name right after pressing "t".

function hasModifier(event) {
  return event.ctrlKey || event.metaKey || event.altKey;
}

function onShortcut(event) {
  if (hasModifier(event) || event.target.closest('input, select, textarea, dialog')) {
    return;
  }
  if (main.hasAttribute('aria-busy')) {
    typedAhead += event.key.length === 1 ? event.key : '';
    return;
  }
  const named = [...document.querySelectorAll('[data-key]')].filter(({dataset}) => dataset.key === event.key);
  const target = named.findLast((one) => one.getClientRects().length > 0) ?? named.at(-1);
  if (target) {
    event.preventDefault();
    target.matches('input') ? target.focus() : target.click();
  }
}

function focusNewView() {
  const target = main.querySelector('[data-focus]') ?? main;
  target.focus({preventScroll: true});
  if (target.type === 'search') {
    target.setRangeText(typedAhead, target.value.length, target.value.length, 'end');
    if (typedAhead !== '') {
      target.dispatchEvent(new Event('input'));
    }
  } else if (target.type === 'text') {
    target.setSelectionRange(target.value.length, target.value.length);  // Typing continues a prefilled name.
  }
  typedAhead = '';
}

// A keydown listener for a field and its results: the arrow keys move through them.
function moveWithArrows(event) {
  const step = {ArrowDown: 1, ArrowUp: -1}[event.key];
  if (step && !event.defaultPrevented) {
    event.preventDefault();
    const stops = [...event.currentTarget.querySelectorAll('input[type=search], a.choice')];
    stops[stops.indexOf(document.activeElement) + step]?.focus();
  }
}

function listenToKeys() {
  document.body.addEventListener('keydown', onShortcut);
  document.getElementById('show-keys').addEventListener('click', () => document.getElementById('keys').showModal());
  document.querySelector('.skip').addEventListener('click', (event) => {
    event.preventDefault();  // The fragment of the address belongs to the view.
    main.focus();
  });
}
