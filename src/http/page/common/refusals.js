// Words the server's texts for the web UI. They name the fields of requests in double quotes, which have labels here.
'use strict';

// For the texts that stand outside of a form, such as the reason why a mirror fails.
const kFieldLabels = new Map(Object.entries({
  authorization: 'Authorization header',
  credential: 'Credential',
  force: 'Force sync',
  host_key: 'Host keys',
  lfs: 'Copy LFS files',
  object_format: 'Object format',
  on_refusal: 'If refused',
  private_key: 'Private key',
  public_key: 'Deploy key',
  refs: 'References',
  url: 'URL',
}));

// A control whose name differs from the request's field has that in `data-field`.
function controlOfField(form, field) {
  const controls = [...form?.querySelectorAll('[name]:enabled') ?? []];
  return controls.find(({name, dataset}) => (dataset.field ?? name) === field);
}

function labelOfControl(control) {
  return control?.labels[0]?.textContent.replace(/ \(.*\)$/, '');
}

// Replaces "url", "lfs": false and "credential": null. The last one is a checkbox of storedSecretField().
function withLabels(text, form) {
  return text.replace(/(^| )"(\w+)"(?:: (?:(null)|(false)|"(\S*)"))?/g, (whole, space, field, isNull, isOff, value) => {
    const label = labelOfControl(controlOfField(form, isNull ? `without_${field}` : field)) ?? kFieldLabels.get(field);
    return label ? `${space}“${label}”${isOff ? ': off' : value ? `: ${value}` : ''}` : whole;
  });
}

// A text of the server, as nodes.
function serverText(text, form) {
  return withCode(withLabels(text, form));
}

function unmarkFields(form) {
  form.querySelectorAll('[aria-invalid]').forEach((control) => control.removeAttribute('aria-invalid'));
}

// Marks the control that the error is about. Returns the message, after that label unless it names the field itself.
function markRefusal(form, {message, field}) {
  const control = controlOfField(form, field);
  const label = labelOfControl(control);
  control?.setAttribute('aria-invalid', 'true');
  control?.addEventListener('input', () => unmarkFields(form), {once: true});
  return warning(label && !message.includes(`"${field}"`) && `${label}: `, serverText(message, form));
}
