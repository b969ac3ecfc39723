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

// A node without a majority cannot name the caller, but still shows the cluster to its administrators.
function showUnknownCaller() {
  if (!shownUser) {
    showCaller(tabToken() ? {} : null);
    document.getElementById('cluster-link').hidden = false;
  }
}

// Sets visit.caller to a promise, beside the requests of the view. It gives null for a stranger.
function identifyCaller() {
  visit.caller = ask('whoami', {mayBeStranger: true}).catch(nullIf(401));
  visit.caller.then((caller) => {
    const user = caller?.user ?? null;
    const hasChanged = (shownUser !== undefined && shownUser !== user) || (caller === null && tabToken());
    shownUser = user;
    showCaller(caller);
    if (hasChanged) {
      setTabToken(null);
      startAnew();
    }
  }, ({status}) => status === 503 && showUnknownCaller());  // The view fails in the same way, and shows it.
}

// For a 401 under a view that is shown. The view returns after the sign-in.
function askToSignInAgain(wasChange) {
  const reason = warning('You are no longer signed in.', wasChange && ' Nothing was changed.');
  setTabToken(null);
  startAnew(() => signInView(reason));
}

function forgetCaller() {
  shownUser = undefined;
  forgetVisits();
}

function startAnew(view) {
  forgetCaller();
  return route(view);
}

async function startSession(token) {
  const signal = AbortSignal.timeout(kSessionMillis);
  await ask('session', {method: 'POST', headers: bearer(token), signal, mayBeStranger: true});
  setTabToken(null);
  // A browser or a proxy may drop the cookie.
  if (!(await ask('whoami', {signal: null, mayBeStranger: true}).catch(nullIf(401)))) {
    throw new Error('The session does not work here.');
  }
  otherTabs.postMessage('changed');
}

// Makes the next view that of the token's user.
async function useToken(token) {
  await startSession(token).catch(async () => {
    await ask('whoami', {headers: bearer(token), signal: null, mayBeStranger: true});  // Refuses a wrong token.
    setTabToken(token);
  });
  forgetCaller();
}

// A node without a majority accepts the tokens that it last knew, but only for the view of the cluster.
async function useTokenForCluster(token) {
  if (!await ask('cluster?limit=1', {headers: bearer(token), mayBeStranger: true}).catch(nullIf(503))) {
    throw new Error('This node does not know that token, and cannot ask a majority of its cluster.');
  }
  setTabToken(token);
  forgetCaller();
  showUnknownCaller();
  if (currentAddress().view !== 'cluster') {
    history.pushState(null, '', serverLink('cluster'));
  }
}

// Each 503 takes seconds, so this begins with the way that is likely to work. The majority may have come or gone since.
async function signIn(token, isInOutage) {
  const hadOutage = isInOutage || await visit.caller.then(() => false, ({status}) => status === 503);
  const [first, refusal, second] =
      hadOutage ? [useTokenForCluster, 403, useToken] : [useToken, 503, useTokenForCluster];
  await first(token).catch((error) => error.status === refusal ? second(token) : Promise.reject(error));
  await route();
}

async function signOut() {
  // A session may have begun although its request timed out.
  const signal = AbortSignal.timeout(tabToken() ? kSessionMillis : 60_000);
  const mayFail = tabToken() !== null;
  setTabToken(null);
  await ask('session', {method: 'DELETE', signal}).catch((error) => mayFail || Promise.reject(error));
  otherTabs.postMessage('changed');
  await startAnew(() => signInView());
}

function listenToSession() {
  otherTabs.addEventListener('message', () => startAnew());
  main.addEventListener('click', downloadWithTabToken);
  document.getElementById('sign').addEventListener('click', () => {
    const showFailure = (error) => main.prepend(warning(`You are still signed in: ${error.message}`));
    if (shownUser || tabToken()) {
      signOut().catch(showFailure);
    } else if (document.getElementById('token')) {
      document.getElementById('token').focus();  // A report above the form may have a new token.
    } else {
      route(() => signInView());
    }
  });
}
