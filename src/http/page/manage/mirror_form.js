// The form that adds a mirror or changes one.
'use strict';

const kNewMirror = {
  url: '',
  refs: ['refs/heads/*', 'refs/tags/*'],
  every_seconds: 300,
  lfs: true
};

// Git takes HOST:PATH for SSH. The beginning of an HTTP URL must not count while it is being typed.
function isSshUrl(url) {
  const scheme = url.match(/^([\w+]+):\/\//)?.[1];
  return scheme ? /ssh/i.test(scheme) : /^[^/]*[@:]/.test(url) && !/^https?:/i.test(url);
}

// Returns the fields for HTTP and those for SSH. Only those that suit the URL are shown and sent.
function mirrorCredentialFields(urlControl, isNew) {
  const ifEmpty = (otherwise) => isNew ? otherwise : ' If empty, nothing changes.';
  const hostHelp = 'The output of `ssh-keyscan HOST`. Compare it with the keys that the server publishes.';
  const keyHelp = 'A key without a passphrase. It is never shown again.';
  const http =
      element('fieldset', {}, storedSecretField('Credential', 'credential', !isNew, 'A token, or `USER:PASSWORD`.'));
  const ssh = element(
      'fieldset',
      {},
      linesField('Host keys', 'host_key', {required: isNew, help: hostHelp + ifEmpty('')}),
      linesField(
          'Private key (optional)', 'private_key', {help: keyHelp + ifEmpty(' If empty, the mirror makes its own.')}));
  const update = () => {
    http.hidden = http.disabled = isSshUrl(urlControl.value.trim());
    ssh.hidden = ssh.disabled = !http.hidden;
  };
  urlControl.addEventListener('input', update);
  update();
  return [http, ssh];
}

// A repository has at most one source.
function directionChoice({isMirror}) {
  const pull = ['pull', 'Pull from the other server'];
  return choiceField('Direction', 'direction', [...isMirror ? [] : [pull], ['push', 'Push to the other server']]);
}

function mirrorFields(place, caller, mirror) {
  const isNew = mirror === kNewMirror;
  const moved =
      mirror.direction === 'push' ? ' Change it only if the target has moved; for another target, add a mirror.' : '';
  const url = textField('URL', 'url', {
    required: true,
    value: mirror.url,
    placeholder: 'https://old.example.org/tool.git',
    'data-focus': !isNew,
    help: `HTTP or SSH, as Git takes it.${moved}${allowedHostsHelp(caller)}`
  });
  return [
    isNew && textField('Name', 'name', {required: true, placeholder: 'old', 'data-focus': true}),
    isNew && directionChoice(place),
    url,
    mirrorCredentialFields(url.querySelector('input'), isNew),
    textField(
        'References',
        'refs',
        {required: true, value: mirror.refs.join(' '), help: 'Full names with at most one `*` each.'}),
    textField('Interval', 'every', {
      required: true,
      value: withUnit(mirror.every_seconds, kTimeUnits),
      'data-field': 'every_seconds',
      help: 'From `1s` to `30d`, such as `5m` or `2h`.'
    }),
    flagField('Copy LFS files', 'lfs', mirror.lfs ?? true),
  ];
}

function mirrorRequest({every = '', refs = '', ...values}, before) {
  const patterns = refs.split(/,?\s+|,(?=refs\/)/);  // A name may contain a comma.
  return changedValues(
      {...values, refs: patterns, every_seconds: parseWithUnit(every, kTimeUnits, 'every_seconds')},
      {...kNewMirror, ...before});
}

// What a request may destroy or publish, as sentences. The server keeps a key for a new URL only for its own administrators.
function mirrorRisks(name, caller, mirror, body) {
  const {direction, url} = {...mirror, ...body};
  const moves = mirror !== kNewMirror && url !== mirror.url;
  const losesKey = moves && mirror.public_key && !body.private_key && !(isSshUrl(url) && caller.administrator);
  return [
    direction === 'pull' && (body.url || body.refs) &&
        `The mirror rewinds and deletes references of ${name} to follow ${url}, except those that were pushed here.`,
    ...direction === 'pull' && body.url ? publicAudience(caller, name) : [],
    direction === 'push' && moves &&
        `The mirror takes ${url} for its former target, and may rewind and delete references there.`,
    losesKey && 'Its stored private key is discarded.',
  ].filter(Boolean);
}

async function saveMirror(name, mirror, body) {
  const isNew = mirror === kNewMirror;
  if (!isNew) {
    await checkUrlUnchanged(mirror, body, () => readMirrors(name, kBeforeChange));
  }
  const answer = await (
      isNew ? ask(`mirrors?repository=${encodeURIComponent(name)}`, {method: 'POST', body}) :
              ask(mirrorPath(mirror), {method: 'PATCH', body}));
  const hasNewKey = answer.public_key && answer.public_key !== mirror.public_key && !body.private_key;
  const advice = hasNewKey ? ' Add its deploy key to the other server.' : '';
  return confirmation(`The mirror ${answer.name} is ${isNew ? 'added' : 'saved'}.${advice}`, answer);
}

// With a name in the address, it changes that mirror.
function mirrorFormView(asked) {
  const isNew = !asked.options.has('name');
  const title = isNew ? 'New mirror' : 'Edit mirror';
  return repositorySection(asked, {section: 'Mirrors', title}, async (place, caller) => {
    const {name, options} = place;
    const mirror = isNew ? kNewMirror : findNamed(await readMirrors(name), options, 'mirror');
    const list = repositoryLink(name, 'mirrors');
    const send = (values) => {
      const body = mirrorRequest(values, mirror);
      return reportedIf(
          acceptsRisks(mirrorRisks(name, caller, mirror, body)), () => saveMirror(name, mirror, body), list);
    };
    return [
      sectionHead(isNew ? title : `Edit the ${mirror.direction} mirror ${mirror.name}`),
      submitting(isNew ? 'Add mirror' : 'Save mirror', mirrorFields(place, caller, mirror), send, {
        stacked: true,
        cancel: list
      }),
    ];
  });
}
