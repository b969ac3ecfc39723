// Who is signed in. The session is a cookie that no script can read, and all tabs share it.
'use strict';

const kSessionMillis = 5000;

const otherTabs = new BroadcastChannel('session');
let shownUser;  // Undefined until the server has answered.

function showCaller(caller) {
  const sign = document.getElementById('sign');
  fill(document.getElementById('caller'), caller?.user);
  document.getElementById('cluster-link').hidden = !caller?.administrator;
  document.getElementById('admin-link').hidden = !caller?.administrator;
  document.getElementById('account-link').hidden = !caller?.user;
  // The page cannot sign out a user whom a proxy names.
  sign.hidden = caller !== null && !caller.session && !tabToken();
  fill(sign, caller === null ? 'Sign in' : 'Sign out');
}

// Sets visit.caller to a promise, beside the requests of the view. It gives null for a stranger.
function identifyCaller() {
  visit.caller = ask('whoami').catch(nullIf(401));
  visit.caller.then((caller) => {
    const user = caller?.user ?? null;
    const hasChanged = (shownUser !== undefined && shownUser !== user) || (caller === null && tabToken());
    shownUser = user;
    showCaller(caller);
    if (hasChanged) {
      setTabToken(null);
      startAnew();
    }
  }, () => {});  // The view fails in the same way, and shows it.
}

function startAnew(view) {
  shownUser = undefined;
  forgetVisits();
  return route(view);
}

async function startSession(token) {
  await ask('session', {method: 'POST', headers: bearer(token), signal: AbortSignal.timeout(kSessionMillis)});
  setTabToken(null);
  // A browser or a proxy may drop the cookie.
  if (!(await ask('whoami', {signal: null}).catch(nullIf(401)))) {
    throw new Error('The session does not work here.');
  }
  otherTabs.postMessage('changed');
}

async function signIn(token) {
  await startSession(token).catch(async () => {
    await ask('whoami', {headers: bearer(token)});  // Refuses a wrong token.
    setTabToken(token);
  });
  await startAnew();
}

async function signOut() {
  // A session may have begun although its request timed out.
  const signal = AbortSignal.timeout(tabToken() ? kSessionMillis : 60_000);
  const mayFail = tabToken() !== null;
  setTabToken(null);
  await ask('session', {method: 'DELETE', signal}).catch((error) => mayFail || Promise.reject(error));
  otherTabs.postMessage('changed');
  await startAnew(signInView);
}

function listenToSession() {
  otherTabs.addEventListener('message', () => startAnew());
  main.addEventListener('click', downloadWithTabToken);
  document.getElementById('sign').addEventListener('click', () => {
    const showFailure = (error) => main.prepend(warning(`You are still signed in: ${error.message}`));
    shownUser ? signOut().catch(showFailure) : route(signInView);
  });
}
