"""Uses the cluster of page_safeguards.sh, which has no user yet, and at the end kills two of its nodes.
Without their ids it signs in at the third one, which has started again.

usage: page_safeguards.py URL FOLDER [PID PID]
"""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from page_driver import Page, run_scenarios

URL, FOLDER, *OTHER_NODES = sys.argv[1:]
SAVED_TOKEN = Path(FOLDER, "token")
SHELLS = [shell for shell in ("bash", "dash", "zsh", "pwsh") if shutil.which(shell)]
os.environ |= {"POWERSHELL_TELEMETRY_OPTOUT": "1", "POWERSHELL_UPDATECHECK": "Off"}
tokens: dict[str, str] = {}


def show(page: Page, address: str) -> None:
    page.run("navigate(kRoot + arguments[0])", address)
    page.settle()


def api(page: Page, method: str, path: str, **body: object) -> dict:
    return page.value("ask(arguments[0], {method: arguments[1], body: arguments[2]})", path, method, body or None)


def grant(page: Page, subject: str, level: str, scope: str) -> None:
    api(page, "PUT", "grants", subject=subject, level=level, scope=scope)


def become(page: Page, user: str) -> None:
    page.run("return signIn(arguments[0])", tokens[user])
    page.settle()


def answer(page: Page, agrees: bool) -> None:
    page.run("window.writes = 0; window.asked = ''; window.confirm = (question) => (asked = question, arguments[0])", agrees)


def question_of(page: Page, address: str | None, label: str, values: dict[str, str]) -> str:
    """Sends a form, and refuses its question. Returns that, or nothing if the form has sent its change."""
    if address:
        show(page, address)
    answer(page, False)
    page.submit(label, values)
    page.wait("(asked || writes) && !one('[aria-busy=true]')")
    assert not (page.value("asked") and page.value("writes")), "a refused question sends nothing"
    return str(page.value("asked"))


def git(folder: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", "-C", folder, *arguments], text=True).strip()


def skip_ahead(page: Page, seconds: int) -> None:
    page.run("const now = Date.now; Date.now = () => now() + 1000 * arguments[0]", seconds)
    page.run("document.dispatchEvent(new Event('visibilitychange'))")


def first_administrator_is_signed_in_and_keeps_the_token(page: Page) -> None:
    page.load(URL)
    assert "This server is open" in page.text()
    page.check_widths()
    page.follow("create the first administrator")
    page.submit("Create user", {"Name": "ann"})
    page.wait_for("you are signed in with this one")
    page.wait_for("Sign out")
    tokens["ann"] = page.value("one('.report input').value")
    SAVED_TOKEN.write_text(tokens["ann"])
    page.submit("Create user", {"Name": "ann"})
    page.wait("one('.outcome .warning')")
    assert "is created" not in page.text(), "an earlier success does not stay above an error"
    assert page.value("one('.report input').value") == tokens["ann"]
    page.follow("Repositories")
    assert "This server is open" not in page.text()
    tokens["bob"] = api(page, "POST", "users", name="bob", token="first")["token"]
    api(page, "POST", "groups", name="devs")
    api(page, "PUT", "groups/devs/members/bob")
    grant(page, "devs", "write", "team/")
    Path.home().joinpath(".git-credentials").write_text(URL.replace("//", f"//ann:{tokens['ann']}@") + "\n")
    git(Path.home(), "config", "--global", "credential.helper", "store")


def ordinary_repository_is_created_found_and_deleted(page: Page) -> None:
    for name in ("tool", "x/y", "consumers/b", "a/transactions/b"):
        show(page, "-/new?name=" + name[:-1])
        page.enter(name[-1])  # The caret is after the beginning of the name.
        page.wait_for("This repository is empty")
        show(page, "")
        page.run("one('#search').focus()")
        page.paste(f" {name} ")
        assert page.texts(".repositories a") == [name]
        show(page, f"{name}.git/-/delete")
        color = page.value("getComputedStyle(one('.danger')).backgroundColor")
        move = page.move_to(".danger")
        page.call("/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": [move]}]})
        assert page.value("getComputedStyle(one('.danger:hover')).backgroundColor") == color
        page.submit("Delete repository", {f"Type {name} to confirm": name})
        page.wait_for(f"{name} is deleted.")
        assert not page.texts(".repositories a")


def recipes_of(page: Page, name: str, **options: object) -> list[str]:
    api(page, "POST", "repositories", name=name, **options)
    page.go("repository", repository=name)
    page.wait_for("This repository is empty")
    return page.texts("pre")


def paste_into(shell: str, folder: Path, recipe: str) -> None:
    """A terminal runs each line, whatever became of the one before."""
    for line in recipe.splitlines():
        subprocess.run([shell, "-c", line], cwd=folder, check=False)


def clone_of_old_server() -> tuple[Path, Path]:
    """Returns the old server, and a clone of it that is one commit ahead."""
    folder = Path(tempfile.mkdtemp())
    git(folder, "init", "--quiet", "--bare", "old.git")
    git(folder, "clone", "--quiet", "old.git", "clone")
    git(folder / "clone", "commit", "--quiet", "--allow-empty", "--message", "public")
    git(folder / "clone", "push", "--quiet", "origin", "main")
    git(folder / "clone", "commit", "--quiet", "--allow-empty", "--message", "private")
    return folder / "old.git", folder / "clone"


def recipes_bring_the_code_here_and_nowhere_else(page: Page) -> None:
    for shell in SHELLS:
        for name, branch, has_origin in [("plain", "main", False), ("moved", "main", True), ("it's (odd)", "$(x),a", True)]:
            old, clone = clone_of_old_server()
            if not has_origin:
                git(clone, "remote", "remove", "origin")
            existing, _ = recipes_of(page, f"{shell}/{name}", default_branch=branch)
            url, before = page.value("one('.clone input').value"), git(old, "show-ref")
            paste_into(shell, clone, existing)  # With an origin, its first line fails.
            assert git(clone, "ls-remote", url, branch).split()[0] == git(clone, "rev-parse", "HEAD"), (shell, name)
            assert git(old, "show-ref") == before and git(clone, "remote", "get-url", "origin") == (str(old) if has_origin else url)
        paste_into(shell, clone, page.texts(".recipe-advice code")[0])
        assert git(clone, "ls-remote", "origin") == git(clone, "ls-remote", url)
    page.resize(360, 760)
    page.run("getSelection().selectAllChildren(one('main pre'))")
    lines = page.value("new Set([...getSelection().getRangeAt(0).getClientRects()].map(({top}) => top)).size")
    assert lines == len(existing.splitlines()), "a command takes one line on a phone"
    page.check_widths()


def recipe_for_a_new_repository_changes_no_other(page: Page) -> None:
    existing, _ = recipes_of(page, "team/clone", default_branch="it's;\u2019here")
    assert existing.endswith(" HEAD"), "no quoting of that branch suits all shells"
    _, new = recipes_of(page, "lab/clone", default_branch="trunk")
    for shell in SHELLS:
        old, clone = clone_of_old_server()
        before = git(old, "show-ref"), git(clone, "show-ref")
        paste_into(shell, clone.parent, new)  # It fails, because the folder exists.
        paste_into(shell, clone, new)
        assert (git(old, "show-ref"), git(clone, "show-ref")) == before
    git(clone / "clone", "commit", "--quiet", "--allow-empty", "--message", "first")
    git(clone / "clone", "push", "--quiet")
    assert git(clone, "ls-remote", f"{URL}/lab/clone", "trunk")


def rules(page: Page) -> list[list[str]]:
    return list(page.value("all('.rules tbody tr').map((row) => [...row.cells].slice(0, 4).map((it) => it.textContent))"))


def save_rule(page: Page, values: dict[str, str]) -> None:
    assert not question_of(page, None, "Save rule", values)
    assert "is saved" in page.text(), page.text()


def rule_keeps_what_was_not_changed(page: Page) -> None:
    api(page, "POST", "repositories", name="team/app")
    show(page, "team/app.git/-/settings")
    save_rule(page, {"May push": "bob"})
    page.load(f"{URL}/team/app.git/-/settings")
    save_rule(page, {"Branch or pattern": "main", "May delete": "ann"})
    assert rules(page) == [["main", "bob", "nobody", "ann"]]
    save_rule(page, {"Branch or pattern": "main"})
    page.type_into("Branch or pattern", "main")
    page.press("t")
    save_rule(page, {})
    assert rules(page)[1] == ["maint", "writers", "nobody", "nobody"], "a longer name is another rule"
    page.click("Edit")
    page.check_widths()
    assert "The rule for maint is: writers may push" in question_of(page, None, "Save rule", {"Branch or pattern": "maint"})
    save_rule(page, {"Branch or pattern": "trunk"})
    assert rules(page) == [["maint", "writers", "nobody", "nobody"], ["trunk", "bob", "nobody", "ann"]]
    page.click("Edit")
    page.click("Cancel")
    api(page, "PUT", "repositories/team/app.git/config/protect.refs/heads/next.push", values=["ann"])
    assert "ann may push" in question_of(page, None, "Save rule", {"Branch or pattern": "next"}), "another client has set it"
    page.submit("Save description", {"Description": "Saved"})
    page.wait_for("The description is saved.")
    page.submit("Save rule", {"Branch or pattern": "other", "May push": "stranger"})
    page.wait("one('.outcome .warning')")
    assert "is saved" not in page.text()


def opening_a_repository_needs_an_answer(page: Page) -> None:
    for subject, level, scope in [("anonymous", "read", "pub/"), ("authenticated", "read", "staff/"), ("bob", "admin", "team/app")]:
        grant(page, subject, level, scope)
    for scope in ("pub/", "staff/", "shared/"):
        grant(page, "bob", "write", scope)
    everyone = {"User or group": "Authenticated", "Level": "admin"}
    assert "Give every user, also future ones, admin on team/app?" in question_of(page, "team/app.git/-/access", "Grant", everyone)
    assert "These gain access: devs (write)." in question_of(page, "lab/clone.git/-/fork", "Create fork", {"New name": "team/fork"})
    mirror = {"Name": "old", "URL": f"{URL}/team/app.git"}
    api(page, "POST", "repositories", name="pub/copy")
    assert "Every client can then read pub/copy" in question_of(page, "pub/copy.git/-/mirror", "Add mirror", mirror)
    for user in ("ann", "bob"):  # The server does not list these grants for bob.
        become(page, user)
        for address, label, field in [
            ("team/app.git/-/fork", "Create fork", "New name"),
            ("team/app.git/-/rename", "Rename repository", "New name"),
            ("-/new", "Create repository", "Name"),
        ]:
            assert "Every client can then read pub/app without a token." in question_of(page, address, label, {field: "pub/app"})
            assert "Every user then has read on staff/app." in question_of(page, address, label, {field: "staff/app.git"})
    assert "Others may have grants on shared/" in question_of(page, "team/app.git/-/fork", "Create fork", {"New name": "shared/app"})
    assert not question_of(page, "team/app.git/-/fork", "Create fork", {"New name": "team/app2"}), "the readers stay the same"
    assert not question_of(page, "pub/copy.git/-/fork", "Create fork", {"New name": "staff/copy"}), "it is public already"
    show(page, "team/app.git/-/fork")
    answer(page, True)
    page.submit("Create fork", {"New name": "pub/app"})
    page.wait_for("pub/app is a new fork of team/app.")


def every_grant_that_applies_is_shown(page: Page) -> None:
    become(page, "ann")
    grant(page, "bob", "admin", "pub/app")
    show(page, "-/user?name=bob")
    assert {"anonymous", "authenticated", "bob", "devs"} == set(page.texts("[data-head='User or group']"))
    show(page, "-/grants")
    page.submit("Grant", {"User or group": "bob", "Scope": "team/app2"})
    remains = "bob still has write through the grant to devs on team/."
    page.wait_for(f"bob has read on team/app2. {remains}")
    answer(page, True)
    page.run("one('[aria-label=\"Revoke: bob on team/app2\"]').click()")
    page.wait_for(f"is revoked. {remains}")
    assert page.value("asked").endswith(remains)
    become(page, "bob")
    show(page, "pub/app.git/-/access")
    assert "anonymous" in page.texts("[data-head='User or group']") and page.texts("[data-head=Action] button") == ["Revoke"]


def credentials_are_taken_and_dated_as_people_expect(page: Page) -> None:
    expiry = int(time.time()) + 3600
    api(page, "POST", "users/bob/tokens", name="short", expires_unix=expiry)
    show(page, "-/account")
    page.type_into("Name of the key", "putty")
    page.type_into("Public key", Path(FOLDER, "key.ssh2").read_text())
    page.click("Add key")
    page.wait_for("The key putty was added.")
    page.check_widths()
    assert "expired" not in page.text() and page.value("Date.parse(one('[data-head=Expires] time').dateTime)") == expiry * 1000
    skip_ahead(page, 7200)
    page.run("return route()")
    assert page.texts("td:has(.badge.bad)") == ["short expired"]
    page.engine.set_time_zone("America/Los_Angeles")
    page.load(URL)
    assert page.value("[day(86400), utcDay(86400)]") == ["Jan 1, 1970", "Jan 2, 1970 (UTC)"]


def unknown_and_old_values_say_so(page: Page) -> None:
    become(page, "ann")
    fail = "window.fake = (to) => to.includes(arguments[0]) ? Response.json({error: {message: 'No answer.'}}, {status: 503}) : null"
    api(page, "POST", "webhooks", name="ci", scope="lab/clone", url=f"{URL}/no/receiver")
    for route, address, text in [("/config?", "lab/clone.git/-/branches", "protection unknown"), ("/log?", "", "unknown")]:
        page.run(fail, route)
        show(page, address)
        page.wait_for(text)
    show(page, "lab/clone.git/-/webhooks")
    page.run(fail, "/webhooks?")
    skip_ahead(page, 600)
    page.wait_for("10 minutes ago. A later check has failed: No answer.")
    page.load(f"{URL}/-/cluster")
    page.wait("one('.failing-webhooks').textContent === 'None.'")
    git(clone_of_old_server()[1], "push", "--quiet", f"{URL}/lab/clone", "main:next")
    page.until(lambda: page.value("readWebhooks('lab/clone').then(([hook]) => hook.attempts)"), "a failure of the webhook")
    skip_ahead(page, 60)
    page.wait("one('.failing-webhooks [data-head=Webhook]')?.textContent === 'ci'")


def ended_session_leads_to_the_sign_in(page: Page) -> None:
    for address, act in [
        ("-/groups", lambda: page.submit("Create group", {"Name": "late"})),
        ("pub/app.git/-/settings", lambda: page.submit("Save description", {"Description": "late"})),
        ("-/cluster", lambda: page.click("Check again")),
    ]:
        page.load(f"{URL}/{address}")
        page.wait("!main.innerText.includes('Looking for')")
        title = page.value("document.title")
        api(page, "DELETE", "session")
        act()
        page.wait_for("You are no longer signed in.")
        page.enter(tokens["ann"])
        page.wait("document.title === arguments[0]", title)


def lost_majority_leads_to_the_cluster(page: Page) -> None:
    for process in OTHER_NODES:
        os.kill(int(process), signal.SIGKILL)
    page.until(lambda: page.value("ask('repositories').then(() => false, () => true)"), "the loss of the majority")
    show(page, "")
    page.run("all('main a').find((it) => it.textContent === 'Cluster').click()")
    page.wait_for("The cluster is not healthy")
    page.run("const send = fetch; window.fetch = (to, how) => send(to, {...how, credentials: 'omit'}); forgetCaller()")
    show(page, "")
    page.enter(SAVED_TOKEN.read_text())
    page.wait_for("The cluster is not healthy")


def administrator_signs_in_without_a_majority(page: Page) -> None:
    page.load(URL)
    assert page.texts("h1") == ["Sign in"] and "majority" in page.text()
    page.check_widths()
    page.enter("qrt_wrong")
    page.wait_for("does not know that token")
    page.enter(SAVED_TOKEN.read_text())
    page.wait_for("The cluster is not healthy")
    assert page.texts("[data-head=Leads]") == ["0", "unknown", "unknown"] and "Sign out" in page.text()
    page.load(URL + "/-/cluster")
    page.click("Sign out")
    page.wait("one('#token') && !sessionStorage.token")


WITH_A_MAJORITY = [
    first_administrator_is_signed_in_and_keeps_the_token,
    ordinary_repository_is_created_found_and_deleted,
    recipes_bring_the_code_here_and_nowhere_else,
    recipe_for_a_new_repository_changes_no_other,
    rule_keeps_what_was_not_changed,
    opening_a_repository_needs_an_answer,
    every_grant_that_applies_is_shown,
    credentials_are_taken_and_dated_as_people_expect,
    unknown_and_old_values_say_so,
    ended_session_leads_to_the_sign_in,
    lost_majority_leads_to_the_cluster,
]
run_scenarios(WITH_A_MAJORITY if OTHER_NODES else [administrator_signs_in_without_a_majority])
