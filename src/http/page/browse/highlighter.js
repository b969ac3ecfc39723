// Colors code that is already shown. A worker (worker/tokens.js) finds the tokens, one job at a time.
//
// Some inputs keep a grammar busy for minutes. The worker is then ended, and that code stays plain.
'use strict';

const kHighlightMillis = 10_000;
const kPaintMillis = 8;
const kTokensOfLineMax = 2000;

const kWorkerUrl = new URL('highlight.js', document.currentScript.src).href;
const workerPolicy = globalThis.trustedTypes?.createPolicy('worker', {createScriptURL: () => kWorkerUrl});

let highlightWorker = null;
let highlightQueue = Promise.resolve();

// Returns the worker's answer, or null after a failure, the time limit or the end of the view.
function askWorker(job, signal) {
  return new Promise((resolve) => {
    const worker = highlightWorker ??= new Worker(workerPolicy?.createScriptURL('') ?? kWorkerUrl);
    let timer = 0;
    const finish = (answer) => {
      clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
      resolve(answer);
    };
    const giveUp = () => {
      worker.terminate();
      highlightWorker = null;
      finish(null);
    };
    // The time to load the worker does not count.
    worker.onmessage = ({data}) => data === 'started' ? timer = setTimeout(giveUp, kHighlightMillis) : finish(data);
    worker.onerror = giveUp;
    signal.addEventListener('abort', giveUp);
    worker.postMessage(job);
  });
}

// Works in slices, so that the page scrolls meanwhile. Leaves the lines alone in which a selection begins or ends.
async function paintLines(lines, tokensOfLines, signal) {
  for (let i = 0; i < lines.length && !signal.aborted;) {
    const {anchorNode, focusNode, isCollapsed} = getSelection();
    const isSelected = ({node}) => !isCollapsed && (node.contains(anchorNode) || node.contains(focusNode));
    for (const end = performance.now() + kPaintMillis; i < lines.length && performance.now() < end; ++i) {
      const tokens = JSON.parse(tokensOfLines[i] ?? '[]');
      if (tokens.length <= kTokensOfLineMax && !isSelected(lines[i])) {
        lines[i].paint(tokens);
      }
    }
    await new Promise((resolve) => setTimeout(resolve));
  }
}

async function colorPassages(language, passages, signal) {
  const texts = passages.map((lines) => lines.map(({text}) => text).join('\n'));
  const tokensOfLines = !signal.aborted && await askWorker({language, texts}, signal);
  if (tokensOfLines) {
    await paintLines(passages.flat(), tokensOfLines, signal);
  }
}

// passages: arrays of CodeText. The grammar starts anew with each passage.
function highlight(language, passages) {
  const {signal} = visit;
  const filled = passages.filter((lines) => lines.length > 0);
  if (language) {
    highlightQueue = highlightQueue.then(() => colorPassages(language, filled, signal)).catch(reportError);
  }
}
