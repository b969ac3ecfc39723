// Notes and restores the scroll position and the focus.
//
// Code outside the window has only an estimated height, and pictures load late. So a position refers to a landmark
// in the window if there is one.
'use strict';

const kLandmarks = '.chunk, .markdown > *';
const kFocusable = 'a[href]:not(.number), button, input, select, textarea, summary';

function isInWindow(node) {
  const {top, bottom} = node.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

function focusables() {
  return [...main.querySelectorAll(kFocusable)].filter((node) => !node.closest('.popup'));
}

function currentPosition() {
  const landmarks = [...main.querySelectorAll(kLandmarks)];
  const landmark = scrollY > 0 ? landmarks.findIndex(isInWindow) : -1;
  const top = landmarks[landmark]?.getBoundingClientRect().top;
  const href = document.activeElement.getAttribute('href');
  return {scroll: scrollY, landmark, top, href, focus: focusablesTo(href).indexOf(document.activeElement)};
}

// Links that load late do not shift the others in this list.
function focusablesTo(href) {
  return focusables().filter((node) => node.getAttribute('href') === href);
}

function restorePosition({scroll, landmark, top, href, focus}) {
  const node = main.querySelectorAll(kLandmarks)[landmark];
  layOutAround(node);
  scrollTo(0, node ? scrollY + node.getBoundingClientRect().top - top : scroll);
  focusablesTo(href)[focus]?.focus({preventScroll: true});
}

// Gives the nearest chunks of code their real height, so that a jump to `node` is exact.
function layOutAround(node) {
  const nearest = node?.closest('.chunk');
  nearest?.classList.remove('lazy');
  nearest?.previousElementSibling?.classList.remove('lazy');
}

function jumpTo(node) {
  if (node) {
    layOutAround(node);
    node.scrollIntoView();
    node.tabIndex = -1;
    node.focus({preventScroll: true});
  }
}
