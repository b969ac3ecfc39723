// A token that stays in one tab, if the server cannot start a session. That needs a majority, and an operator needs
// the view of the cluster just when there is none.
'use strict';

function tabToken() {
  return sessionStorage.getItem('token');
}

function setTabToken(token) {
  token ? sessionStorage.setItem('token', token) : sessionStorage.removeItem('token');
}

function bearer(token) {
  return {Authorization: `Bearer ${token}`};
}

function tabCredential() {
  return tabToken() ? bearer(tabToken()) : {};
}

async function saveDownload(url) {
  const answer = await fetch(url, {headers: tabCredential()});
  if (!answer.ok) {
    throw new Refused(answer.status, `The server answered ${answer.status}.`);
  }
  const name = answer.headers.get('Content-Disposition')?.split('\'\'')[1] ?? new URL(url).pathname.split('/').at(-1);
  const href = URL.createObjectURL(new Blob([await answer.blob()], {type: 'application/octet-stream'}));
  element('a', {href, download: unescaped(name)}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

// A plain link cannot carry the token.
function downloadWithTabToken(event) {
  const anchor = event.target.closest('a[href]');
  if (anchor && tabToken() && isDownloadLink(anchor.getAttribute('href'))) {
    event.preventDefault();
    saveDownload(anchor.href).catch((error) => main.prepend(warning(error.message)));
  }
}
