"""Runs Git, and the commands of the manual."""

import contextlib
import os
import re
import signal
import subprocess

from clients import ROOT
from launcher import Failure, need

COMMAND_SECONDS = 300  # Only a command that never ends takes so long.


@contextlib.contextmanager
def terminal(line):
    keyboard, device = os.openpty()
    try:
        os.write(keyboard, f"{line}\n".encode())
        yield device
    finally:
        os.close(keyboard)
        os.close(device)


def run(*words, given=None, typed=None, statuses=(0,), **options):
    """Returns the finished process, with its output as text. Its input is `given` in a pipe, or `typed` at a terminal."""
    line = " ".join(map(str, words))
    with (
        terminal(typed) if typed else contextlib.nullcontext(subprocess.PIPE) as source,
        subprocess.Popen(list(map(str, words)), stdin=source, stdout=subprocess.PIPE, stderr=subprocess.PIPE, process_group=0, **options) as child,
    ):
        try:
            output, errors = (stream.decode(errors="replace") for stream in child.communicate(given, COMMAND_SECONDS))
        except subprocess.TimeoutExpired as late:
            raise Failure(f"`{line}` does not end: {((late.stdout or b'') + (late.stderr or b''))[-1000:]}") from None
        finally:
            if child.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(child.pid, signal.SIGKILL)
    need(child.returncode in statuses, f"`{line}` exits with {child.returncode}:\n{output[-2000:]}{errors[-2000:]}")
    return subprocess.CompletedProcess(words, child.returncode, output, errors)


def git(folder, *words, **options):
    return run("git", "-C", folder, *words, **options).stdout


def references(folder):
    return dict(line.split() for line in git(folder, "for-each-ref", "--format=%(refname) %(objectname)").splitlines())


def token_in(done):
    return re.search(r"^token: (\S+)", done.stdout, re.MULTILINE)[1]


def from_manual(page, command, values):
    """Returns the command with `values` in place of its examples. The page must print exactly this command."""
    text = re.sub(r"\|\n +", "| ", next(ROOT.glob(f"docs/*/{page}.md")).read_text())
    printed = re.search(rf"`{re.escape(command)}`|^ *(\$ )?{re.escape(command)}( +#.*| &&)?$", text, re.MULTILINE)
    need(printed, f"{page}.md does not print `{command}`")
    need(all(example in command for example in values), f"`{command}` lacks one of {list(values)}")
    command = re.sub("^sudo (-u quorate )?", "", command)
    return re.sub("|".join(map(re.escape, values)), lambda example: str(values[example[0]]), command) if values else command
