// The form for signing in. It stands in place of the view that the address names, which appears afterwards.
'use strict';

function providerButton({name}) {
  const href = apiUrl(`session/provider?view=${encodeURIComponent(addressAsFragment())}`);
  return buttonLink(href, span('cut', `Sign in with ${name}`), {class: 'button primary', 'data-focus': true});
}

// `reason` stands above the form. `whoami` does not reveal `isInOutage`, because it still answers in the first minutes.
async function signInView(reason, isInOutage) {
  const {provider} = await ask('server').catch(() => ({}));
  const field = element(
      'input', {id: 'token', type: 'password', autocomplete: 'current-password', required: true, 'data-focus': true});
  const byToken = submitting('Sign in', labelled('Token', field), () => {
    field.select();
    return signIn(field.value.trim().replace(/[^ -~]/g, '?'), isInOutage);  // A header takes only ASCII.
  });
  byToken.querySelector('button').classList.toggle('primary', !provider);
  const {title, content} = titled(
      'Sign in',
      reason,
      provider && [providerButton(provider), element('p', {class: 'faint or'}, 'or')],
      byToken,
      hint(
          'Use the token that Git takes as the password. ',
          provider ? `To make one, sign in with ${provider.name}, or ask an administrator of this server.` :
                     'An administrator of this server gives you the first one.'));
  return {title, content: div('box lone-form', content)};
}

// For a 503 to a caller who is not known to be signed in. Returns no view if a token would not help.
async function outageView(error) {
  const {has_users: hasUsers} = await ask('server').catch(() => ({}));
  const advice = ['The token of an administrator still opens ', link(serverLink('cluster'), 'Cluster'), '.'];
  const reason = [warning(error.message), paragraph(button('Try again', () => route())), hint(advice)];
  return hasUsers && signInView(reason, true);
}
