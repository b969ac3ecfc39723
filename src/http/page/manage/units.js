// Intervals and sizes in fields, spelled as for the commands: "5m" or "20g".
'use strict';

const kTimeUnits = {
  factors: {d: 86_400, h: 3600, m: 60, s: 1},
  example: 'an interval such as 5m'
};
const kSizeUnits = {
  factors: {t: 2 ** 40, g: 2 ** 30, m: 2 ** 20, k: 2 ** 10, '': 1},
  suffix: /i?b$/,
  example: 'a size such as 20g'
};

// Exact, so that saving a form does not change a value that was not edited.
function withUnit(amount, {factors}) {
  const [unit, factor] = Object.entries(factors).find(([, one]) => one === 1 || (amount > 0 && amount % one === 0));
  return `${amount / factor}${unit}`;
}

function parseWithUnit(text, {factors, suffix = '', example}) {
  const [, number, unit] = text.toLowerCase().replace(suffix, '').match(/^(\d+(?:\.\d+)?) ?([a-z]?)$/) ?? [];
  const amount = Math.round(number * factors[unit]);
  if (!Number.isSafeInteger(amount)) {
    throw new Error(`'${text}' is not ${example}.`);
  }
  return amount;
}
