"""Walks all commands through their help texts, and gives each argument an empty value. usage: QUORATE MANUAL"""

import re
import subprocess
import sys
from pathlib import Path

QUORATE = sys.argv[1]
TABLE = Path(sys.argv[2]).read_text().split("## Empty values")[1].split("\n## ")[0]
# Valid values for the positional arguments that precede the empty one. Most take "1".
SAMPLES = {"LEVEL": "read", "VARIABLE": "a.b"}


def is_listed(command, argument):
    for cell in re.findall(r"^\| (.*?) \|", TABLE, re.MULTILINE):
        arguments, _, owner = cell.partition(" of ")
        if f"`{argument}`" in arguments and " ".join(command).startswith(owner.strip("`")):
            return True
    return False


def check(command, argument, words):
    # Values are checked before the help is printed, so no command runs.
    ran = subprocess.run([QUORATE, *command, "--help", *words], capture_output=True, text=True, check=False)
    is_refused = ran.returncode == 2 and f"{argument}: the value is empty" in ran.stderr
    assert ran.returncode == 0 if is_listed(command, argument) else is_refused, (command, words, ran.stderr)


def names_in(section, text):
    return re.findall(r"^  (\w[\w-]*)", text.partition(f"\n{section}:\n")[2].split("\n\n")[0], re.MULTILINE)


def walk(command):
    text = subprocess.check_output([QUORATE, *command, "--help"], text=True)
    options = re.findall(r"^  (?:-\w,)?(--[\w-]+) (?!Needs:|Excludes:)\S", text, re.MULTILINE)
    for option in options:
        check(command, option, [option, ""])
    positionals = names_in("Positionals", text)
    for i, name in enumerate(positionals):
        check(command, name, [*(SAMPLES.get(before, "1") for before in positionals[:i]), ""])
    return len(options) + len(positionals) + sum(walk([*command, name]) for name in names_in("Subcommands", text))


count = walk([])
print(count, "arguments")
assert count > 250
