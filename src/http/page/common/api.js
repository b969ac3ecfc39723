// Requests to the JSON API.
'use strict';

// `field` is the field of the request that must be corrected or added, if there is one.
class Refused extends Error {
  constructor(status, message, field) {
    super(message);
    this.status = status;
    this.field = field;
  }
}

function apiUrl(path) {
  return `${kRoot}api/v1/${path}`;
}

// The function that awaits this does not continue.
function never() {
  return new Promise(() => {});
}

// A GET ends with its view and then never returns, so that it cannot change the next view. A write goes on.
// parse(answer) reads a successful answer that is not JSON.
// A 401 replaces a view that is shown with the sign-in form and never returns, except with `mayBeStranger`.
async function ask(
    path, {method, body, headers, parse, mayBeStranger, signal = method ? undefined : visit.signal} = {}) {
  const options = {
    method,
    signal,
    body: body && JSON.stringify(body),
    headers: {
      ...tabCredential(),
      ...headers,
      ...body &&
          {
            'Content-Type': 'application/json'
          }
    },
    credentials: 'same-origin',
  };
  const answer = await fetch(apiUrl(path), options).catch(() => null);
  const content = await (parse && answer?.ok ? parse(answer) : answer?.json())?.catch(() => null);
  if (method) {
    forgetAnswers();
  } else if (signal?.aborted) {
    return never();
  }
  if (answer?.status === 401 && !mayBeStranger && visit.shownAddress) {
    askToSignInAgain(Boolean(method) || signal === kBeforeChange.signal);
    return never();
  }
  if (answer?.ok === false) {
    const {message = `The server answered ${answer.status}.`, field} = content?.error ?? {};
    throw new Refused(answer.status, message, field);
  }
  if (!content) {
    throw new Refused(0, 'The server does not answer.');
  }
  if (answer.headers.has('Quorate-Stale')) {
    visit.cache.staleSince = new Date(Date.now() - 1000 * answer.headers.get('Quorate-Stale'));
    showStale();
  }
  return content;
}

// Like ask(), but Back gets the same answer without a request. Callers must not change it.
async function read(path, signal) {
  const {answers} = visit.cache;
  const answer = answers.get(path) ?? await ask(path, {signal});
  return keepRecent(answers, path, answer, kAnswersCached);
}

// The last line of a job has its result or its error, unless the connection has ended before.
async function lastLineOfJob(answer) {
  return JSON.parse((await answer.text()).trimEnd().split('\n').at(-1));
}

function showStale() {
  const line = document.getElementById('stale');
  const since = visit.cache.staleSince?.toLocaleString();
  line.hidden = !since;
  fill(line, since && `This data may be stale: the server has had no majority since ${since}.`);
}

// Proxies refuse or decode %2F. Only an invalid name keeps it, because its slashes could lead to another resource.
function repositoryPath(name) {
  const isInvalid = /(^|\/)\.{0,2}(\/|$)|\.git\//.test(name);
  const escaped = encodeURIComponent(name);
  return `repositories/${isInvalid ? escaped : escaped.replaceAll('%2F', '/')}.git`;
}

// For Promise.catch(): turns a refusal with this status into null.
function nullIf(status) {
  return (error) => error.status === status ? null : Promise.reject(error);
}
