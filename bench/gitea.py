"""The working day of day.py against Gitea, with SQLite and its default settings for Git.

Gitea does more for each push: it checks a token, runs its hooks, and records branches and activity in its database.
"""

import os
import pathlib
import pwd
import secrets
import shutil
import subprocess
import sys
import tempfile
import typing

from day import Day, play
from launcher import Port
from measure import Bench
from servers import Quorate, Server

SETTINGS = """
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[repository]
ROOT = {home}/repositories
ENABLE_PUSH_CREATE_USER = true
DEFAULT_PUSH_CREATE_PRIVATE = false
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
"""


class Gitea(Server):
    name = "gitea"

    def __init__(self, program: pathlib.Path, home: pathlib.Path) -> None:
        port = Port()
        account = pwd.getpwuid(os.getuid()) if os.getuid() else pwd.getpwnam("nobody")  # Gitea does not run as root.
        self.options: dict[str, typing.Any] = {"cwd": home, "env": {"HOME": str(home), "USER": account.pw_name, "PATH": os.environ["PATH"]}}
        (home / "app.ini").write_text(SETTINGS.format(port=port.number, home=home))
        if not os.getuid():
            self.options |= {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
            for path in (home, home / "app.ini"):
                shutil.chown(path, account.pw_uid, account.pw_gid)
        gitea = [str(program), f"--work-path={home}", f"--config={home}/app.ini"]
        user = [*gitea, "admin", "user"]
        self.run(*gitea, "migrate")
        self.run(*user, "create", "--username=bench", "--email=b@example.org", f"--password={secrets.token_hex()}", "--must-change-password=false")
        # Gitea would hash a password for each request.
        token = self.run(*user, "generate-access-token", "--username=bench", "--scopes=all", "--raw").split()[-1]
        self.process = subprocess.Popen([*gitea, "web"], stdout=subprocess.DEVNULL, **self.options)
        self.url = f"http://{port.address}"
        self.wait("/api/healthz", deadline=120)
        self.url = f"http://bench:{token}@{port.address}/bench"

    def run(self, *command: str) -> str:
        done = subprocess.run(command, capture_output=True, text=True, check=False, **self.options)
        if done.returncode:
            sys.exit(f"{' '.join(command)}: {done.stdout}{done.stderr}")
        return str(done.stdout)

    def create(self, name: str) -> None:
        """The first push creates the repository."""

    def repack(self, name: str) -> None:
        self.run("git", "-C", f"repositories/bench/{name}.git", "gc", "--quiet")


def gitea_rows(bench: Bench, quorate: Quorate, program: pathlib.Path, folder: pathlib.Path, source: pathlib.Path, revision: str, steps: int) -> None:
    # Beside the folder of the run, which no other account may enter.
    with tempfile.TemporaryDirectory(prefix="quorate-bench-gitea.", dir=folder.resolve().parent) as home:
        gitea = Gitea(program, pathlib.Path(home))
        try:
            ours, theirs = Day(quorate, folder / "gitea-day/ours", source), Day(gitea, folder / "gitea-day/theirs", source)
            play((ours, theirs), source, revision, steps, hidden_refs=0)
        finally:
            gitea.stop()

    def row(work: str, a: float, b: float) -> None:
        bench.row(f"Gitea, {work}", f"{a / max(b, 0.001):.3f}x", "", f"{a * 1000:.1f} ms / {b * 1000:.1f} ms")

    row("first push: elapsed time", ours.first_push_seconds, theirs.first_push_seconds)
    for work, count in ours.count.items():
        row(f"{work}: processor time", ours.seconds[work] / count, theirs.seconds[work] / count)
        row(f"{work}: elapsed time", ours.elapsed[work] / count, theirs.elapsed[work] / count)
    row("the whole day: processor time", sum(ours.seconds.values()), sum(theirs.seconds.values()))
    row("the whole day: elapsed time", sum(ours.elapsed.values()), sum(theirs.elapsed.values()))
