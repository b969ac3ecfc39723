#!/usr/bin/env python3
"""Finds commands whose failure an end-to-end test would not notice, or after which a pasted block of the manual would go on.

The result of a test is the exit status of its body, so the body must be one chain of `&&`. The same holds for its groups,
branches and functions. The body of a loop must end with `|| return`. Write `{ COMMAND || true; }` if a command may fail,
and `{ COMMAND & }` to run it in the background. Command substitutions and code outside of the bodies are not checked.

A block of code in a page must be such a chain too. A loop can only be its last command, with `|| break`. There are two exceptions:
a block that names another language, such as `text`, and a list of commands that are each used alone, whose fence says `sh examples`.
"""

import argparse
import dataclasses
import itertools
import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

TEST = re.compile(r"^(?:[^#\n]*[;&|{])?[ \t]*(?:test_expect_success|test_on_one_node) (?!\"\$@\")", re.MULTILINE)
BLANKS = re.compile(r"(?:[ \t]|\\\n|#.*)*")
OPERATOR = re.compile(r"&&|\|\||;;|\|&|&(?!>)|\((?!\()|[;|)\n]|\Z")
HERE_DOCUMENT = re.compile(r"<<-? *[\\'\"]?(\w+)['\"]?")
REDIRECTION = re.compile(r"<<<|[<>]&|&>|>\|")
CONDITION = re.compile(r"\[\[\s.*?\s\]\]", re.DOTALL)
ANSI_STRING = re.compile(r"\$'(?:\\.|[^'\\])*'")
PLAIN_ASSIGNMENT = re.compile(r"\w+(\[\S*\])?\+?=(?!.*(\$\(|`))", re.DOTALL)
CLOSERS = {"(": ")", "${": "}", "$(": ")", '"': '"', "`": "`"}
FAILING = ("return", "exit", "false")
END = ""

ROOT = Path(__file__).resolve().parent.parent
BLOCK = re.compile(r"^( *)```(.*)\n((?:.*\n)*?)\1```$", re.MULTILINE)
SHELLS = ("", "sh", "bash", "shell")
LAST_BREAK = re.compile(r"(?<=\|\| )break(?=;?\s*done\s*\Z)")

BROKEN = "the chain ends here, so its result is ignored: continue it with &&"
BACKGROUND = "& sends the whole chain to the background: write { COMMAND & }"
LOOP = "only the last round of this loop counts: end its body with || return"
FORGIVEN = "|| also forgives the commands before the last &&: write { COMMAND || OTHER; }"
PASTED = "a pasted block goes on if this fails: join its commands with &&, or see --help for lists and other text"
# Each pattern applies to the blocks with these fences.
TRAPS = [
    (SHELLS, r"&& +#", "zsh runs a pasted # as a command, and then the next line: move the comment into the text"),
    (SHELLS, r"\bexport \w+=\S*(\$\(|`)", "export hides the failure of this command: assign first, and export afterwards"),
    (("sh examples",), r"(^|&& )(cd |export |\w+=|git (init|clone|remote add) ).*\n(?=.)", "later lines depend on this one: make the block a chain"),
]


class Unreadable(Exception):
    """The text is not shell code that this tool understands."""


def end_of_piece(text: str, at: int, in_quotes: bool = False) -> int:
    """The end of the character, escape, string, substitution or parenthesis that begins at `at`."""
    if text[at] == "\\":
        return at + 2
    if not in_quotes and (match := ANSI_STRING.match(text, at) or re.compile("'[^']*'").match(text, at)):
        return match.end()
    opener = next((opener for opener in CLOSERS if text.startswith(opener, at)), None)
    if opener is None or (in_quotes and opener == "("):
        return at + 1
    at += len(opener)
    while not text.startswith(CLOSERS[opener], at):
        if at >= len(text):
            raise Unreadable(f"{opener} is not closed")
        at = end_of_piece(text, at, opener in ('"', "${"))
    return at + 1


def word_at(text: str, at: int) -> Iterator[str]:
    """The pieces of a word. Redirections count as words."""
    while at < len(text):
        if match := REDIRECTION.match(text, at):
            end = match.end()
        elif text[at] in " \t\n;&|)":
            return
        else:
            end = end_of_piece(text, at)
        yield text[at:end]
        at = end


def unquoted(piece: str) -> str:
    if piece.startswith('"'):
        return re.sub(r'\\([\\"$`])', r"\1", piece[1:-1])
    return piece[1:-1] if piece.startswith("'") else piece.removeprefix("\\")


def after_blanks(text: str, at: int) -> int:
    match = BLANKS.match(text, at)
    return match.end() if match else at


@dataclasses.dataclass(frozen=True)
class Token:
    text: str
    line: int  # Counts from 0.
    is_operator: bool


def tokens_of(text: str) -> Iterator[Token]:
    at = 0
    delimiters: list[str] = []
    while (at := after_blanks(text, at)) < len(text):
        operator = OPERATOR.match(text, at)
        if here := HERE_DOCUMENT.match(text, at):
            delimiters.append(here[1])
        match = operator or here or CONDITION.match(text, at)
        word = match[0] if match else "".join(word_at(text, at))
        yield Token(word, text.count("\n", 0, at), operator is not None)
        at += len(word)
        while word == "\n" and delimiters:
            if not (end := re.compile(rf"^\t*{delimiters.pop(0)}$\n?", re.MULTILINE).search(text, at)):
                raise Unreadable("a here-document does not end")
            at = end.end()
    yield Token(END, text.count("\n"), True)


@dataclasses.dataclass(frozen=True)
class Chain:
    """Pipelines that && and || join."""

    operators: list[str]
    last_command: str  # Its name. A group has that of its last command, and a command that needs no check is "true".
    end: Token

    def leaves_on_failure(self) -> bool:
        return self.last_command in ("return", "exit") and self.operators[-1:] != ["&&"]

    def needs_check(self) -> bool:
        return not (self.leaves_on_failure() or self.end.text == "&" or ("&&" not in self.operators and self.last_command in ("true", ":")))


class Body:
    """Parses the body of one test by recursive descent, and collects `findings` as pairs of line and message."""

    def __init__(self, text: str) -> None:
        self.findings: list[tuple[int, str]] = []
        self._tokens = list(tokens_of(text))[::-1]
        self._list(END)

    def _next(self) -> Token:
        return self._tokens[-1]

    def _take(self) -> str:
        if self._next().text == END:
            raise Unreadable("the body ends too early")
        return self._tokens.pop().text

    def _skip(self, *texts: str) -> None:
        while self._next().text in texts:
            self._take()

    def _reads_status(self) -> bool:
        return any("$?" in token.text for token in itertools.takewhile(lambda token: not token.is_operator, reversed(self._tokens)))

    def _list(self, *closers: str) -> Chain:
        """Reads up to one of `closers`, and returns the last chain."""
        while True:
            chain = self._chain()
            self._skip(";", "&", "\n")
            if self._next().text in closers:
                return chain
            if chain.needs_check() and not self._reads_status():
                self.findings.append((chain.end.line, BROKEN))

    def _chain(self) -> Chain:
        operators: list[str] = []
        command = self._pipeline()
        while (operator := self._next()).text in ("&&", "||"):
            operators.append(self._take())
            command = self._pipeline()
            if operators[-2:] == ["&&", "||"] and command not in FAILING:
                self.findings.append((operator.line, FORGIVEN))
        if operators and self._next().text == "&":
            self.findings.append((self._next().line, BACKGROUND))
        return Chain(operators, command, self._next())

    def _pipeline(self) -> str:
        command = self._command()
        while self._next().text in ("|", "|&"):
            self._take()
            self._command()
            command = "|"
        return command

    def _command(self) -> str:
        self._skip("\n", "!")
        if self._next().is_operator and self._next().text != "(":
            raise Unreadable(f"expected a command, found {self._next().text!r}")
        name = self._take()
        if re.fullmatch(r"\w+\(\)", name):
            self._command()
            return "true"
        if name in ("{", "(", "for", "while", "until", "if", "case"):
            name = self._compound(name)
            self._words("}", "done", "fi")  # Redirections.
        elif PLAIN_ASSIGNMENT.match(name) and self._next().is_operator:
            return "true"
        else:
            self._words()
        return name

    def _words(self, *closers: str) -> None:
        while not self._next().is_operator and self._next().text not in closers:
            self._take()

    def _compound(self, keyword: str) -> str:
        if keyword in ("{", "("):
            last = self._list("}" if keyword == "{" else ")")
            self._take()
            return last.last_command if keyword == "{" and (last.last_command in FAILING or not last.needs_check()) else keyword
        if keyword == "if":
            self._branches()
        elif keyword == "case":
            self._cases()
        else:
            self._loop(keyword)
            return "true"  # A failure in it ends the test.
        return keyword

    def _loop(self, keyword: str) -> None:
        if keyword == "for":
            self._words()
            self._skip(";", "\n")
        else:
            self._list("do")
        self._take()
        if (last := self._list("done")).needs_check():
            self.findings.append((last.end.line, LOOP))
        self._take()

    def _branches(self) -> None:
        while True:
            self._list("then", "elif", "else", "fi")
            if self._take() == "fi":
                return

    def _cases(self) -> None:
        while self._next().text != "esac":
            while self._take() != ")":
                pass
            self._skip("\n")
            if self._next().text != ";;":
                self._list(";;", "esac")
            self._skip(";;", "\n")
        self._take()


def findings_in(script: str) -> Iterator[tuple[int, str]]:
    for call in TEST.finditer(script):
        at = after_blanks(script, call.end())
        try:
            at = after_blanks(script, at + len("".join(word_at(script, at))))  # The title.
            findings = Body("".join(map(unquoted, word_at(script, at)))).findings
        except Unreadable as error:
            findings = [(0, f"this test cannot be checked: {error}")]
        yield from ((script.count("\n", 0, at) + 1 + line, message) for line, message in sorted(findings))


def findings_in_block(language: str, code: str) -> Iterator[tuple[int, str]]:
    for languages, pattern, message in TRAPS:
        if language in languages:
            yield from ((code.count("\n", 0, trap.start()), message) for trap in re.finditer(pattern, code, re.MULTILINE))
    if language in SHELLS and not code.startswith("$ "):  # A transcript is not pasted.
        try:
            yield from ((line, PASTED) for line, _ in Body(LAST_BREAK.sub("return", code)).findings)
        except Unreadable as error:
            yield 0, f"this is no shell code, so name its language: {error}"


def findings_in_page(page: str) -> Iterator[tuple[int, str]]:
    for block in BLOCK.finditer(page):
        first_line = page.count("\n", 0, block.start()) + 2
        yield from ((first_line + line, message) for line, message in sorted(findings_in_block(block[2], textwrap.dedent(block[3]))))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE", help="default: every *.sh below test/, the README and the manual")
    pages = [page for page in ROOT.glob("docs/*/*.md") if page.parent.name not in ("internals", "formats", "decisions")]
    files = parser.parse_args().files or sorted([*ROOT.glob("test/**/*.sh"), ROOT / "README.md", *pages])
    findings = [
        f"{file}:{line}: {message}\n"
        for file in files
        for line, message in (findings_in_page if file.suffix == ".md" else findings_in)(file.read_text())
    ]
    sys.stdout.writelines(findings)
    return 1 if findings else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except OSError as error:
        sys.exit(f"check_chains.py: {error}")
