// Line drawings on a grid of 16 by 16, in the color of the text.
'use strict';

const kIcons = {
  branch: 'M4 5v6M12 6c0 3-8 1-8 5M4 5a1.7 1.7 0 1 0-.01 0M4 14.5a1.7 1.7 0 1 0-.01 0M12 6a1.7 1.7 0 1 0-.01 0',
  check: 'M2.5 8.5l3.5 3.5 7.5-8',
  commit: 'M1 8h4M11 8h4M8 11a3 3 0 1 0-.01 0',
  compare: 'M2 5h11l-3-3M14 11H3l3 3',
  copy: 'M5.5 5.5h9v9h-9zM3 10.5H1.5v-9h9V3',
  download: 'M8 2v8M4.5 7l3.5 3.5L11.5 7M2.5 11.5V14h11v-2.5',
  file: 'M3 1.5h6l4 4v9H3zM9 1.5v4h4',
  files: 'M5 4L1.5 8 5 12M11 4l3.5 4-3.5 4',
  folder: 'M1.5 2.5H6l1.5 2h7v9h-13z',
  history: 'M8 14.5a6.5 6.5 0 1 0-.01 0M8 4.5V8l2.5 1.5',
  link: 'M2.5 13.5c0-5 2-7 11-7M10 3l3.5 3.5L10 10',
  push: 'M8 10.5v-8M4.5 5.5L8 2l3.5 3.5M2.5 11.5V14h11v-2.5',
  search: 'M7 12a5 5 0 1 0-.01 0M10.5 10.5l4 4',
  settings: 'M1.5 4.5h2M7.5 4.5h7M5.5 6.5a2 2 0 1 0-.01 0M1.5 11.5h7M12.5 11.5h2M10.5 13.5a2 2 0 1 0-.01 0',
  submodule: 'M1.5 2.5H6l1.5 2h7v9h-13zM5 9h6M9 7l2 2-2 2',
  tag: 'M2 2h5.5l7 7L9 14.5l-7-7zM5 5h.5',
};

// Screen readers skip an icon without a label.
function icon(name, label) {
  const make = (tag) => document.createElementNS('http://www.w3.org/2000/svg', tag);
  const drawing = make('svg');
  drawing.setAttribute('viewBox', '0 0 16 16');
  drawing.setAttribute('class', `icon icon-${name}`);
  drawing.setAttribute('role', 'img');
  drawing.setAttribute(label ? 'aria-label' : 'aria-hidden', label ?? 'true');
  drawing.appendChild(make('path')).setAttribute('d', kIcons[name]);
  return drawing;
}
