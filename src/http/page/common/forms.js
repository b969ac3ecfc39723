// The parts of forms: fields with their labels, sending, and the report of a change.
'use strict';

// The options of ask() for a check that precedes a change. It goes on after its view has ended, as the change does.
const kBeforeChange = {
  signal: null
};

let fieldCount = 0;
let pendingReport = null;  // Waits for the view that is being loaded.

function labelled(label, control, help) {
  control.id ||= `field-${++fieldCount}`;
  const advice = help && element('small', {id: `${control.id}-help`, class: 'faint'}, withCode(help));
  if (advice) {
    control.setAttribute('aria-describedby', advice.id);
  }
  return div('field', element('label', {'for': control.id}, label), control, advice);
}

// `name` is the field's key in the values of its form.
function textField(label, name, {help, ...attributes} = {}) {
  return labelled(label, element('input', {name, ...kVerbatim, ...attributes}), help);
}

// The field for a secret that the server never returns. changedValues() reads its checkbox.
function storedSecretField(label, name, isStored, help) {
  // A browser fills in no saved password for a new one.
  const attributes = {type: 'password', autocomplete: 'new-password'};
  const advice = `${help} It is never shown again.${isStored ? ' If empty, the stored one stays.' : ''}`;
  return [
    textField(`${label} (optional)`, name, {...attributes, help: advice}),
    isStored && flagField(`Remove the stored ${name}`, `without_${name}`),
  ];
}

function linesField(label, name, {help, ...attributes} = {}) {
  return labelled(label, element('textarea', {name, rows: 3, wrap: 'off', ...kVerbatim, ...attributes}), help);
}

// choices: each is a value, or [value, label].
function choiceField(label, name, choices, {help, value: chosen, ...attributes} = {}) {
  const option = ([value, text = value]) => element('option', {value, selected: value === chosen}, text);
  return labelled(label, element('select', {name, ...attributes}, choices.map((one) => option([one].flat()))), help);
}

function flagField(label, name, checked) {
  return element('label', {class: 'checkbox flag'}, element('input', {type: 'checkbox', name, checked}), label);
}

// Returns the values by name, without the fields that are empty or disabled. Spaces count only in a secret.
function formValues(form) {
  const valueOf = ({type, value, checked}) => type === 'checkbox' ? checked :
      type === 'password'                                         ? value :
      type === 'number' && value                                  ? Number(value) :
                                                                    value.trim();
  const entries = [...form.querySelectorAll('[name]:enabled')].map((control) => [control.name, valueOf(control)]);
  return Object.fromEntries(entries.filter(([, value]) => value !== ''));
}

// Returns the body of a PATCH. It lacks the values that are as before, so that it undoes no other client's change.
function changedValues(values, before) {
  const body = {};
  for (const [key, value] of Object.entries(values)) {
    const secret = key.match(/^without_(.+)/)?.[1];
    if (secret && value && values[secret]) {
      throw new Refused(0, `Either enter a new ${secret}, or remove the stored one.`, secret);
    }
    if (secret ? value : JSON.stringify(value) !== JSON.stringify(before[key])) {
      body[secret ?? key] = secret ? null : value;
    }
  }
  return body;
}

// A secret in `body` is meant for the URL that the form shows. load() lists the webhooks or mirrors as they are now.
async function checkUrlUnchanged({name, url}, body, load) {
  const hasSecret = body.secret || body.authorization || body.credential || body.private_key;
  if (hasSecret && !body.url && (await load()).some((one) => one.name === name && one.url !== url)) {
    throw new Error(`Nothing was saved, because the URL of ${name} has changed meanwhile. Load this page again.`);
  }
}

function presetForm(form, values) {
  form.querySelectorAll('[name]').forEach((control) => control.value = values[control.name] ?? '');
}

// An earlier result must not be taken for that of the next change. A new token stays, because it is shown only once.
function dismissReports() {
  main.querySelectorAll('.report > :not(.copyable), .outcome > *').forEach((part) => part.remove());
  main.querySelectorAll('.report:empty').forEach((report) => report.remove());
}

// A form that shows below it what send(values) returns, or its failure. It sends one request at a time.
// With `stacked` each field has a line of its own. `cancel` is a link that leaves the form.
function submitting(label, fields, send, {stacked, cancel, danger} = {}) {
  const outcome = div('outcome');
  const control = element('button', {class: danger ? 'danger' : 'primary'}, label);
  const attempt = async () => send(formValues(made));
  const submit = () => whileBusy(control, async () => {
    dismissReports();
    unmarkFields(made);
    fill(outcome, await attempt().catch((error) => markRefusal(made, error)));
    outcome.scrollIntoView({block: 'nearest'});
    made.querySelector('[aria-invalid]')?.focus();
  });
  const controls = cancel ? div('buttons', control, buttonLink(cancel, 'Cancel')) : control;
  const made = form({class: stacked ? 'fields stacked' : 'fields'}, submit, fields, controls, outcome);
  return made;
}

// Confirms a change, and adds the reservations of the server's answer.
function confirmation(text, {warning: warnings, nodes_not_told: missed = []} = {}) {
  const notes = [
    ...warnings?.split('\n').map((line) => [' Warning: ', serverText(line)]) ?? [],
    ...missed.length > 0 ? [` These nodes could not be told yet: ${missed.join(', ')}.`] : [],
  ];
  return notes.length > 0 ? warning(text, notes) : notice(text);
}

// Runs change(), and loads the view again, or the one at `href`. That view shows what change() has returned.
async function reported(change, href) {
  const {signal} = visit;
  await reportOn(signal, await change(), href);
}

// The same, if the promise `agreement` yields true.
async function reportedIf(agreement, change, href) {
  const {signal} = visit;
  if (await agreement) {
    await reportOn(signal, await change(), href);
  }
}

// Asks only if there are risks, which are sentences.
function acceptsRisks(risks) {
  return risks.length === 0 || confirm(`${risks.join(' ')} Continue?`);
}

// `signal` is that of the view in which the change began. A report may hold a new token, so it appears even if the view
// now fails, or the reader has gone to another.
async function reportOn(signal, content, href) {
  pendingReport = content;
  if (!signal.aborted) {
    visit.notes.position = null;
    await (href ? navigate(href) : route());
  } else if (visit.shownAddress) {
    showReport();
  }
}

// Marks the place of a report in a view. Without one, the report stands on top.
function reportPlace() {
  return div('report-place');
}

function showReport() {
  if (pendingReport) {
    const report = element('div', {class: 'report', tabindex: -1}, pendingReport);
    (main.querySelector('.report-place') ?? main).prepend(report);
    (report.querySelector('input') ?? report).focus();
  }
  pendingReport = null;
}

// A button for reported(change). `subject` distinguishes it from those of other rows. It asks `question` first, which
// is a text or an async function that returns one.
// A failure is reported too, because the row may be out of date, and has no room for a message.
function changeButton(label, subject, {question, href}, change) {
  const agrees = async () => !question || confirm(typeof question === 'function' ? await question() : question);
  const attempt = ({signal}) =>
      reportedIf(agrees(), change, href).catch((error) => reportOn(signal, warning(serverText(error.message))));
  return action(label, () => attempt(visit), {'aria-label': `${label}: ${subject}`});
}
