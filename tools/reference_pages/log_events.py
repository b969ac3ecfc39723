"""The log events: the calls below src/ have the names, severities and fields. The page keeps its order, prose and meanings.

A row may have several events. It then shows the severities and fields of all, in the order of their first use.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from .source import STRINGS, SourceError, product_files, read, text_of

EVENTS_PAGE = "docs/reference/log_events.md"
SEVERITIES = {"Info": "info", "Warn": "warn", "Fail": "error", "kDebug": "debug", "kInfo": "info", "kWarning": "warn", "kError": "error"}
CALL = re.compile(r"logger_?(?:\(\))?\s*(?:\.|->)(Log|Info|Warn|Fail)\(")
TOKEN = re.compile(rf"{STRINGS}|'(?:[^'\\]|\\.)'|//.*|[][(){{}},]")
ROW = re.compile(r"^\| (`[^|]+`) \|[^|]*\|[^|]*\|", re.MULTILINE)


@dataclass
class Event:
    path: Path
    severities: list[str] = field(default_factory=list)
    fields: list[str] = field(default_factory=list)


def arguments(source: str, start: int) -> list[str]:
    """Splits the list that begins at `start`, which is just after its opening bracket."""
    found, depth = [], 0
    for token in TOKEN.finditer(source, start):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if depth < 0 or (depth == 0 and token[0] == ","):
            found.append(source[start : token.start()].strip())
            start = token.end()
        if depth < 0:
            break
    return found


def literals(expression: str) -> list[str]:
    return [text_of(strings) for strings in re.findall(STRINGS, expression)]


def passed_names(path: Path, before: str, parameter: str, sources: dict[Path, str]) -> Iterator[str]:
    """Yields the literals that the module passes as `parameter` to the function that `before` ends in, including a default."""
    for function, earlier in re.findall(rf"(\w+)\(([^()]*)\bstd::string_view {re.escape(parameter)}\b", before)[-1:]:
        for source in (text for other, text in sources.items() if other.parts[:2] == path.parts[:2]):
            for call in re.finditer(rf"\b{function}\(", source):
                for argument in arguments(source, call.end())[earlier.count(",") :][:1]:
                    yield from literals(argument)


def field_names(path: Path, fields: str) -> Iterator[str]:
    for pair in filter(None, arguments(fields, 1)):
        name = re.match(r'\{\s*"(\w+)",', pair)
        if not name or not fields.startswith("{"):
            raise SourceError(f'{path}: the fields of a log event do not have the form {{{{"name", value}}}}: {fields}')
        yield name[1]


def events_of_code() -> dict[str, Event]:
    sources = {path: read(path) for path in product_files()}
    events: dict[str, Event] = {}
    for path, source in sources.items():
        for call in CALL.finditer(source):
            given = arguments(source, call.end())
            levels = re.findall(r"Severity::(\w+)", given.pop(0)) if call[1] == "Log" else [call[1]]
            names = literals(given[0]) or list(passed_names(path, source[: call.start()], given[0], sources))
            if not names or not levels:
                raise SourceError(f"{path}: the name or the severity of the log event {given[0]} is not a literal")
            for name in names:
                event = events.setdefault(name, Event(path))
                event.severities += [SEVERITIES[level] for level in levels]
                event.fields += field_names(path, given[1]) if given[1:] else []
    return events


def cell(lists: Iterable[list[str]]) -> str:
    text = ", ".join(dict.fromkeys(item for items in lists for item in items))
    return f" {text} |" if text else " |"


def events_page() -> str:
    events = events_of_code()
    problems: list[str] = []

    def row(found: re.Match[str]) -> str:
        names = re.findall("`([^`]+)`", found[1])
        problems.extend(f"{EVENTS_PAGE}: `{name}` is not an event of the server, or appears twice" for name in names if name not in events)
        own = [events.pop(name) for name in names if name in events]
        return f"| {found[1]} |{cell(event.severities for event in own)}{cell(event.fields for event in own)}"

    page = ROW.sub(row, read(EVENTS_PAGE))
    problems += [f"{event.path}: add this row to {EVENTS_PAGE}: | `{name}` | | | MEANING |" for name, event in events.items()]
    if problems:
        raise SourceError("\n".join(problems))
    return page
