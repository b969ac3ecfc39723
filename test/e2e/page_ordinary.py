"""Uses each form once, on the empty server of page_ordinary.sh. It reaches them by their links, with the mouse and the browser's own questions.

usage: page_ordinary.py URL URL_OF_ANOTHER_REPOSITORY URL_OF_A_RECEIVER FOLDER WIDTH
"""

import subprocess
import sys
from pathlib import Path

from page_driver import Page, run_scenarios

URL, SOURCE, RECEIVER, FOLDER, WIDTH = sys.argv[1:]
tokens: dict[str, str] = {}


def git(*arguments: str, repository: str = "team/app", user: str = "bob") -> subprocess.CompletedProcess[str]:
    """The remote `here` is the repository."""
    remote = URL.replace("//", f"//{user}:{tokens[user]}@") + f"/{repository}.git"
    return subprocess.run(["git", "-C", f"{FOLDER}/w", "-c", f"remote.here.url={remote}", *arguments], capture_output=True, text=True, check=False)


def may_read(repository: str = "team/app", user: str = "bob") -> bool:
    return git("ls-remote", "here", repository=repository, user=user).returncode == 0


def visit(page: Page, *links: str) -> None:
    for link in links:
        page.point(link)
        page.settle()


def use(page: Page, button: str, values: dict[str, str], report: str) -> None:
    page.run("all('.report, .outcome > *').forEach((it) => it.remove())")
    page.fill(values)
    page.point(button)
    page.wait("one('.report, .outcome > *')")
    assert report in "".join(page.texts(".report, .outcome")) and not page.texts(".report .warning, .outcome .warning"), page.text()
    page.settle()


def new_token(page: Page) -> str:
    return page.value("one('.report input').value")


def create(page: Page, name: str) -> None:
    visit(page, "Quorate", "New repository")
    page.fill({"Name": name})
    page.point("Create repository")
    page.wait_for(f"{URL}/{name}.git")


def team_is_set_up(page: Page) -> None:
    page.resize(int(WIDTH), 800)
    page.load(URL)
    visit(page, "Administration")
    use(page, "Create user", {"Name": "ann"}, "ann")
    page.wait("one('#caller').textContent === 'ann'")
    use(page, "Create user", {"Name": "bob"}, "The user bob is created")
    tokens["bob"] = new_token(page)
    visit(page, "Groups")
    use(page, "Create group", {"Name": "developers"}, "The group developers is created.")
    visit(page, "Groups", "developers")
    use(page, "Add member", {"User": "bob"}, "bob is in developers.")
    create(page, "team/app")
    visit(page, "Administration", "Grants")
    use(page, "Grant", {"User or group": "developers", "Level": "write", "Scope": "team/"}, "developers has write on team/.")
    visit(page, "Quotas")
    use(page, "Set quota", {"Scope": "team/", "Total size": "20g"}, "The quota for team/ is set.")


def webhook_gets_the_first_push(page: Page) -> None:
    visit(page, "Quorate", "team/app", "Settings", "Webhooks", "New webhook")
    use(page, "Add webhook", {"Name": "ci", "URL": RECEIVER}, "The webhook ci is added.")
    git("push", "here", "main", "main:develop").check_returncode()
    page.until(lambda: "POST /hook -" in Path(FOLDER, "receiver.requests").read_text(), "the event")
    visit(page, "Edit: ci")
    use(page, "Save webhook", {"URL": RECEIVER + "2"}, "The webhook ci is saved.")
    git("push", "here", "main~:refs/tags/v1.0").check_returncode()
    page.until(lambda: "POST /hook2 -" in Path(FOLDER, "receiver.requests").read_text(), "the event at the new URL")
    use(page, "Remove: ci", {}, "The webhook ci is removed.")


def settings_take_effect(page: Page) -> None:
    visit(page, "General")
    use(page, "Save description", {"Description": "Bills customers"}, "The description is saved.")
    use(page, "Set default branch", {"Default branch": "refs/heads/develop"}, "The default branch is develop.")
    assert "ref: refs/heads/develop" in git("ls-remote", "--symref", "here", "HEAD").stdout
    use(page, "Save rule", {"Branch or pattern": "main"}, "The rule for main is saved.")
    assert "protected" in git("push", "here", "+main~:main").stderr


def links_lead_through_the_code(page: Page) -> None:
    visit(page, "Files")
    assert page.texts(".description") == ["Bills customers"]
    visit(page, "Commits", "README.md", "Browse files")
    assert page.texts(".entries .named a") == ["README.md"]
    visit(page, "Quorate", "team/app", "README.md", "Permalink")
    assert git("rev-parse", "main").stdout.strip() in page.value("location.search")
    assert page.download("README.md") == b"README.md\n"


def token_works_until_it_is_revoked(page: Page) -> None:
    visit(page, "Tokens and keys")
    use(page, "Create token", {"Name": "laptop"}, "This is the token laptop.")
    tokens["ann"] = new_token(page)
    assert may_read(user="ann")
    use(page, "Revoke: laptop", {}, "The token laptop is gone.")
    assert not may_read(user="ann")


def mirror_of_a_public_repository_fills_a_new_one(page: Page) -> None:
    create(page, "team/tool")
    visit(page, "Settings", "Mirrors", "New mirror")
    use(page, "Add mirror", {"Name": "old", "URL": SOURCE}, "The mirror old is added.")
    use(page, "Sync now: old", {}, "The mirror old is in sync.")
    assert "refs/heads/main" in git("ls-remote", "here", repository="team/tool").stdout
    use(page, "Remove: old", {}, "The mirror old is removed.")


def fork_is_renamed_shared_and_deleted(page: Page) -> None:
    visit(page, "Fork")
    use(page, "Create fork", {"New name": "team/trial"}, "team/trial is a new fork of team/tool.")
    visit(page, "Settings", "Rename")
    use(page, "Rename repository", {"New name": "lab/trial"}, "team/trial is now lab/trial.")
    assert not may_read("lab/trial")
    visit(page, "Access")
    use(page, "Grant", {"User or group": "bob"}, "bob has read on lab/trial.")
    assert may_read("lab/trial")
    use(page, "Revoke: bob on lab/trial", {}, "is revoked.")
    visit(page, "Delete")
    use(page, "Delete repository", {"Type lab/trial to confirm": "lab/trial"}, "lab/trial is deleted.")
    assert page.texts(".repositories a") == ["team/app", "team/tool"]


def team_is_taken_apart(page: Page) -> None:
    visit(page, "Administration", "Quotas")
    use(page, "Remove: team/", {}, "The quota for team/ is removed.")
    visit(page, "Grants")
    use(page, "Revoke: developers on team/", {}, "is revoked.")
    assert not may_read()
    visit(page, "Users", "bob")
    use(page, "Delete user: bob", {}, "bob is deleted")
    page.point("Sign out")
    page.wait("one('#token')")


run_scenarios(
    [
        team_is_set_up,
        webhook_gets_the_first_push,
        settings_take_effect,
        links_lead_through_the_code,
        token_works_until_it_is_revoked,
        mirror_of_a_public_repository_fills_a_new_one,
        fork_is_renamed_shared_and_deleted,
        team_is_taken_apart,
    ],
    accepts_questions=True,
)
