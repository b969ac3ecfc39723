// Times, sizes and counts as people read them.
'use strict';

const kAgeRefreshMillis = 30_000;
const kAgeFormat = new Intl.RelativeTimeFormat('en');
const kDayFormat = new Intl.DateTimeFormat('en', {dateStyle: 'medium'});
const kMomentFormat = new Intl.DateTimeFormat(undefined, {dateStyle: 'medium', timeStyle: 'long'});

// "3 hours ago" within a month, else the day.
function ageOrDay(date) {
  const minutes = (Date.now() - date) / 60_000;
  if (minutes < -1 || minutes > 30 * 24 * 60) {
    return kDayFormat.format(date);
  }
  const units = [['day', 24 * 60], ['hour', 60], ['minute', 1]];
  const [unit, length] = units.find(([, least]) => minutes >= least) ?? [];
  return unit ? kAgeFormat.format(-Math.floor(minutes / length), unit) : 'just now';
}

// A commit may have any number as its date, or none.
function time(micros, format = ageOrDay) {
  const date = new Date(micros / 1000);
  if (Number.isNaN(date.getTime())) {
    return '';
  }
  const attributes = {datetime: date.toISOString(), title: kMomentFormat.format(date), 'data-age': format === ageOrDay};
  return element('time', attributes, format(date));
}

// "just now" must not stay in a tab that is left open.
function updateAges() {
  for (const node of document.hidden ? [] : main.querySelectorAll('time[data-age]')) {
    const text = ageOrDay(new Date(node.dateTime));
    if (node.textContent !== text) {
      fill(node, text);
    }
  }
}

function keepAgesCurrent() {
  setInterval(updateAges, kAgeRefreshMillis);
  document.addEventListener('visibilitychange', updateAges);
}

// When a part of a view was read, and how long ago that is.
function checkedAt(millis) {
  return ['Checked at ', time(millis * 1000, (date) => date.toLocaleTimeString()), ', ', time(millis * 1000)];
}

function moment(unix) {
  const date = new Date(unix * 1000);
  return time(unix * 1e6, () => date.toLocaleString(undefined, {dateStyle: 'medium', timeStyle: 'short'}));
}

// In the reader's time zone.
function day(unix) {
  return kDayFormat.format(unix * 1000);
}

// For a time of which the server records only the day.
function utcDay(unix) {
  return `${new Date(unix * 1000).toLocaleDateString('en', {dateStyle: 'medium', timeZone: 'UTC'})} (UTC)`;
}

function timeOf(person, format) {
  return time((person?.time_unix ?? NaN) * 1e6, format);
}

function size(bytes) {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (; bytes >= 1024 && unit + 1 < units.length; ++unit) {
    bytes /= 1024;
  }
  return unit === 0 ? counted(bytes, 'byte') : `${bytes.toFixed(1)} ${units[unit]}`;
}

function counted(count, noun) {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}

// Small pushes stay in the log for a while, and only packs are counted.
function packedSize({bytes, objects}) {
  return bytes > 0 && `${size(bytes)}, ${counted(objects, 'object')}`;
}

function shortId(id) {
  return id.slice(0, 10);
}

// Decodes percent escapes. Bytes that are not UTF-8 become U+FFFD.
function unescaped(text) {
  return new URLSearchParams(`text=${text.replace(/[+&]/g, encodeURIComponent)}`).get('text');
}
