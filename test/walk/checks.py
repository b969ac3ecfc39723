"""The promises of an answer. Each function yields a text for every promise that is broken."""

import re

from clients import Verdict

REFUSALS = {Verdict.REFUSED, Verdict.TRY_AGAIN}


def check_read(case, sample, answer, verdicts):
    if sample.is_job and not answer.is_done and answer.verdict in verdicts:
        return
    if not (answer.status == sample.status if sample.status else answer.is_done):
        yield f"not served: {answer}"
    elif not re.search(case.fill(sample.shows).encode(), answer.body):
        yield f"wrong content: {sample.shows} is not in {answer}"


def check_write(case, answer, verdicts):
    changes, lines = case.changes(), case.audited() - case.audited_before
    if answer.verdict not in verdicts:
        yield f"wrong answer: {answer}"
    if answer.verdict in REFUSALS:
        if changes:
            yield f"refused but changed: {changes} after {answer}"
    elif changes != case.expected and (changes or answer.is_done):
        yield f"wrong change: {changes} instead of {case.expected} after {answer}"
    if case.sample.audit and lines not in ([1] if changes else [0] if answer.verdict in REFUSALS else [0, 1]):
        yield f"wrong audit: {lines} events '{case.sample.audit}' for {changes} after {answer}"
