// Names the language of a file for highlight.js, which knows most endings by itself.
'use strict';

const kLanguagesByName = [
  [/^(gnu)?makefile(\.|$)/, 'makefile'],
  [/^(docker|container)file(\.|$)/, 'dockerfile'],
  [/^cmakelists\.txt$/, 'cmake'],
  [/^(gem|rake|vagrant)file$/, 'ruby'],
  [/^jenkinsfile$/, 'groovy'],
  [/^(cargo\.lock|\.gitmodules|\.gitconfig|\.editorconfig)$/, 'ini'],
  [/^\.clang-(format|tidy)$/, 'yaml'],
  [/^\.(bashrc|zshrc|profile)$/, 'bash'],
];

// Endings and interpreters that the library lacks or mistakes: it takes C for Arduino.
// The files of gettext have comments and strings like those of a shell.
const kLanguageAliases = {
  bash: 'bats dash ksh po pot',
  cpp: 'c c++ cc cu cxx h h++ hh hpp hxx inl ipp',
  elixir: 'ex exs',
  ini: 'cfg service',
  javascript: 'node',
  json: 'ipynb jsonc',
  julia: 'jl',
  kotlin: 'kts',
  lisp: 'el',
  objectivec: 'm',
  protobuf: 'proto',
  python: 'bazel bzl pyi',
  tcl: 'tclsh wish',
  typescript: 'cts mts tsx',
  xml: 'csproj htm svelte vue xaml',
};

function languageNamed(name) {
  const language = Object.keys(kLanguageAliases).find((one) => kLanguageAliases[one].split(' ').includes(name));
  return name === 'txt' ? undefined : language ?? name;
}

// Returns undefined for plain text.
function languageOfFile(path, firstLine = '') {
  const name = path.split('/').at(-1).toLowerCase().replace(/\.in$/, '');
  const [, byName] = kLanguagesByName.find(([pattern]) => pattern.test(name)) ?? [];
  const ending = name.match(/.\.([^.]+)$/)?.[1];
  const interpreter = firstLine.slice(0, 100).match(/^#! ?\S*\/(?:env +(?:-S +)?)?([a-z]+)/)?.[1];
  return byName ?? languageNamed(ending ?? interpreter);
}
