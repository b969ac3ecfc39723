// The worker of browse/highlighter.js. The build puts highlight.js before this file.
//
// The library's HTML stays here: the page gets only lengths and class names.
'use strict';

// Returns pairs of a length and a class for each line. A token may span lines.
function tokensOfLines(html) {
  const lines = [[]];
  const open = [''];
  for (const [part, classes] of html.matchAll(/<span class="([^"]*)">|<\/span>|\n|[^<\n]+/g)) {
    if (classes !== undefined) {
      open.push(classes.match(/^hljs-[\w-]+/)?.[0] ?? '');
    } else if (part === '</span>') {
      open.pop();
    } else if (part === '\n') {
      lines.push([]);
    } else {
      lines.at(-1).push([part.replace(/&[#\w]+;/g, '&').length, open.at(-1)]);
    }
  }
  return lines;
}

hljs.configure({hideUpgradeWarningAcceptNoSupportOrSecurityUpdates: true});

// Answers with a JSON text for each line, which the page can decode a few at a time. Null: the language is unknown.
onmessage = ({data: {language, texts}}) => {
  postMessage('started');
  const linesOf = (text) => tokensOfLines(hljs.highlight(language, text, /* ignoreIllegals= */ true).value);
  postMessage(hljs.getLanguage(language) ? texts.flatMap(linesOf).map((tokens) => JSON.stringify(tokens)) : null);
};
