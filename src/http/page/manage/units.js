// Intervals and sizes in fields, spelled as for the commands: "5m" or "20g".
'use strict';

// `decimals` is how many digits withUnit() may write after the point.
const kTimeUnits = {
  factors: {d: 86_400, h: 3600, m: 60, s: 1},
  decimals: 0,
  example: 'an interval with its unit, such as 5m'
};
const kSizeUnits = {
  factors: {t: 2 ** 40, g: 2 ** 30, m: 2 ** 20, k: 2 ** 10, b: 1},
  decimals: 2,
  suffix: /([kmgt])i?b$/,
  example: 'a size with its unit, such as 20g or 500m'
};

// Exact, so that saving a form does not change a value that was not edited.
function withUnit(amount, {factors, decimals}) {
  const inUnit = (factor) => Number((amount / factor).toFixed(decimals));
  const isShort = (factor) => amount % factor === 0 || amount < 1024 * factor;
  const isExact = (factor) => amount >= factor && isShort(factor) && Math.round(inUnit(factor) * factor) === amount;
  const [unit, factor] = Object.entries(factors).find(([, one]) => one === 1 || isExact(one));
  return `${inUnit(factor)}${unit}`;
}

// Only 0 needs no unit. `field` is for the refusal.
function parseWithUnit(text, {factors, suffix = /$^/, example}, field) {
  const [, number, unit] = text.toLowerCase().replace(suffix, '$1').match(/^(\d+(?:\.\d+)?) ?([a-z])$/) ?? [];
  const amount = text === '0' ? 0 : Math.round(number * factors[unit]);
  if (!Number.isSafeInteger(amount)) {
    throw new Refused(0, `'${text}' is not ${example}.`, field);
  }
  return amount;
}
