// The commands that an empty repository offers for pasting.
//
// A shell runs each pasted line even if the one before has failed, and Windows PowerShell has no `&&`. So no line may
// depend on another: a push names its URL, because a remote may lead to another server.
'use strict';

// No spelling of these means the same in sh and in PowerShell, which also takes the typographic ones for quotes.
const kShellQuotes = /['"\u2018-\u201e]/g;

// For a text without kShellQuotes.
function shellWord(text) {
  return /^\w[\w@%+=:./-]*$/.test(text) ? text : `'${text}'`;
}

function recipeBox(title, lines, ...advice) {
  const text = lines.join('\n');
  return box(
      [heading(title), div('controls', copyButton('Copy the commands', text))],
      element('pre', {class: 'plain-text recipe'}, text),
      element('p', {class: 'faint recipe-advice'}, advice));
}

// The push comes last, or its prompt for a password would read the next line.
function pushInstructions({head}, urls) {
  const url = shellWord(urls.http.replaceAll('\'', '%27'));
  const refspec = head.match(kShellQuotes) ? 'HEAD' : shellWord(`HEAD:${head}`);
  return [
    notice('This repository is empty. If Git asks for a password, give it a token.'),
    recipeBox(
        'Push an existing repository',
        [`git remote add origin ${url}`, `git push ${url} ${refspec}`],
        'A clone of another server keeps that as its origin. To send later pushes here, run ',
        code(`git remote set-url origin ${url}`)),
    recipeBox(
        'Or start a new one',
        [`git clone ${url}`],
        withCode('Put your files into the new folder, commit them, and run `git push` there.')),
  ];
}
