"""A new member's first day, on the cluster of page_deployed.sh. At the end it kills the leader.

usage: page_deployed.py URL FOLDER PROGRAM PID_OF_NODE_2 PID_OF_NODE_3
"""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

from page_driver import Page, run_scenarios

URL, FOLDER, PROGRAM = sys.argv[1:4]
PID_OF = {2: int(sys.argv[4]), 3: int(sys.argv[5])}


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", "-C", FOLDER, *arguments], text=True).strip()


def commit(clone: str, name: str) -> str:
    Path(FOLDER, clone, name).write_text(f"{name}\n")
    git("-C", clone, "add", name)
    git("-C", clone, "commit", "--quiet", "--message", f"Add {name}")
    return git("-C", clone, "rev-parse", "HEAD")


def quorate(*arguments: str) -> str:
    return subprocess.check_output([PROGRAM, *arguments, "--server", f"unix:{FOLDER}/data-1/admin.sock"], text=True)


def content(name: str) -> str:
    return Path(FOLDER, name).read_text()


def clone_urls(page: Page, name: str) -> list[str]:
    """Returns those for HTTPS and for SSH."""
    page.go("repository", repository=name)
    return page.value("all('.clone input').map((it) => it.value)")


def expect(page: Page, text: str) -> None:
    """Fails at once if the form reports something else."""
    page.wait("one('.report, .outcome > *')")
    assert text in page.text(), page.text()
    page.run("one('.report')?.remove()")


def create(page: Page, name: str) -> None:
    page.follow("Repositories")
    page.follow("New repository")
    page.submit("Create repository", {"Name": name})
    page.wait("location.href === arguments[0] && one('.clone input')", f"{URL}/{name}")


def add_key(page: Page, name: str, key: str) -> None:
    page.follow("Tokens and keys")
    page.submit("Add key", {"Name of the key": name, "Public key": key})
    expect(page, f"The key {name} was added.")


def sign_in_as(page: Page, **claims: object) -> None:
    Path(FOLDER, "id.d/person").write_text(json.dumps(claims))
    page.wait_for("Sign in with Acme")
    page.run("setTimeout(() => one('a.primary').click())")


def provider_signs_a_member_in(page: Page) -> None:
    page.load(URL + "/-/account")
    sign_in_as(page, sub="1", preferred_username="bob", groups=["Staff"])
    page.wait("one('#caller')?.textContent === 'bob' && one('#token-name') && location.href === arguments[0]", URL + "/-/account")
    page.follow("Repositories")
    assert page.texts(".rights li") == ["admin team/ through developers"]


def token_of_the_form_pushes_through_the_proxy(page: Page) -> None:
    create(page, "team/app")
    address = clone_urls(page, "team/app")[0]
    assert address == URL + "/team/app.git"
    page.follow("Tokens and keys")
    page.submit("Create token", {"Name": "laptop"})
    page.wait_for("never shown again")
    git("clone", "--quiet", address.replace("//", f"//bob:{page.value('document.activeElement.value')}@"), "by-https")
    commit("by-https", "README.md")
    git("-C", "by-https", "push", "--quiet", "origin", "HEAD:main")
    page.go("repository", repository="team/app")
    page.follow("README.md")
    assert page.download("README.md") == b"README.md\n"


def key_of_the_form_logs_in_over_ssh(page: Page) -> None:
    address = clone_urls(page, "team/app")[1]

    def is_refused() -> bool:
        return b"Permission denied" in subprocess.run(["git", "ls-remote", address], capture_output=True, check=False).stderr

    assert is_refused()
    add_key(page, "laptop", content("id.pub"))
    git("clone", "--quiet", address, "by-ssh")
    commit("by-ssh", "main.c")
    git("-C", "by-ssh", "push", "--quiet")
    page.go("pushes", repository="team/app")
    assert [line.startswith("bob/") for line in page.texts(".pushes .byline")] == [True, True], page.text()
    page.follow("Tokens and keys")
    page.run("window.confirm = () => true")
    page.click("Remove")
    expect(page, "The key laptop is gone.")
    assert is_refused()
    add_key(page, "laptop", content("id.pub"))


def add_mirror(page: Page, repository: str, values: dict[str, str]) -> None:
    page.go("mirrors", repository=repository)
    page.follow("New mirror")
    page.run("window.confirm = () => true")
    page.submit("Add mirror", {**values, "Host keys": content("host_keys")})
    expect(page, f"The mirror {values['Name']} is added.")


def sync(page: Page, repository: str, report: str) -> None:
    page.go("mirrors", repository=repository)
    page.click("Sync now")
    expect(page, report)


def mirror_pulls_over_ssh_with_its_deploy_key(page: Page) -> None:
    create(page, "team/copy")
    add_mirror(page, "team/copy", {"Name": "old", "URL": clone_urls(page, "team/app")[1]})
    key = page.value("one('.card-list .copyable input').value")
    sync(page, "team/copy", "its state is failing")
    assert "refuses the mirror" in page.text() and "_key" not in page.text(), page.text()
    add_key(page, "deploy", key)
    sync(page, "team/copy", "The mirror old is in sync.")
    page.follow("Files")
    assert page.texts(".entries .named a") == ["README.md", "main.c"]


def mirror_pushes_over_ssh_with_a_pasted_key(page: Page) -> None:
    create(page, "team/spare")
    target = clone_urls(page, "team/spare")[1]
    add_mirror(page, "team/app", {"Name": "out", "Direction": "push", "URL": target, "Private key (optional)": content("id")})
    tip = commit("by-ssh", "Makefile")
    git("-C", "by-ssh", "push", "--quiet")
    sync(page, "team/app", "The mirror out is in sync.")
    assert git("ls-remote", target, "refs/heads/main").startswith(tip)


def fork_is_renamed_and_deleted_below_the_path(page: Page) -> None:
    page.run("window.confirm = () => true")
    page.go("settings", repository="team/app")
    for section, button, values, report, path in [
        ("Fork", "Create fork", {"New name": "team/try"}, "team/try is a new fork of team/app.", "/team/try"),
        ("Rename", "Rename repository", {"New name": "team/trial"}, "team/try is now team/trial.", "/team/trial.git/-/settings"),
        ("Delete", "Delete repository", {"Type team/trial to confirm": "team/trial"}, "team/trial is deleted.", "/"),
    ]:
        page.follow("Settings")
        page.follow(section)
        page.submit(button, values)
        expect(page, report)
        assert page.value("location.href") == URL + path
    assert page.texts(".repositories a") == ["team/app", "team/copy", "team/spare"]


def leader_of_all() -> int:
    """Makes node 2 the leader of each partition, and returns its process."""
    for partition in json.loads(quorate("cluster", "status", "--json"))["partitions"]:
        if partition["leader"] != 2:
            quorate("cluster", "transfer-leader", str(partition["id"]), "2")
    return PID_OF[2]


def forms_outlast_a_leader_that_hangs(page: Page) -> None:
    page.go("settings", repository="team/app")
    os.kill(leader := leader_of_all(), signal.SIGSTOP)
    try:
        page.submit("Save description", {"Description": "Bills customers"})
        expect(page, "The description is saved.")
        page.follow("Tokens and keys")
        page.submit("Create token", {"Name": "desk"})
        expect(page, "never shown again")
    finally:
        os.kill(leader, signal.SIGCONT)
    quorate("cluster", "health", "--wait")


def forms_outlast_a_leader_that_dies(page: Page) -> None:
    page.follow("Repositories")
    page.follow("New repository")
    os.kill(leader_of_all(), signal.SIGKILL)
    page.submit("Create repository", {"Name": "team/later"})
    page.wait("one('.clone input, .outcome .warning')")
    assert page.texts(".clone"), page.text()
    page.go("settings", repository="team/app")
    page.submit("Save rule", {"Branch or pattern": "main"})
    expect(page, "The rule for main is saved.")
    assert "main" in quorate("repo", "protect", "team/app")


def stranger_is_refused_after_the_member_has_left(page: Page) -> None:
    page.click("Sign out")
    sign_in_as(page, sub="2", preferred_username="guest", groups=[])
    page.wait("document.body?.innerText.includes('allow_groups')")
    page.run("setTimeout(() => one('a').click())")
    page.wait("one('#token') && location.href.startsWith(arguments[0])", URL + "/")


run_scenarios(
    [
        provider_signs_a_member_in,
        token_of_the_form_pushes_through_the_proxy,
        key_of_the_form_logs_in_over_ssh,
        mirror_pulls_over_ssh_with_its_deploy_key,
        mirror_pushes_over_ssh_with_a_pasted_key,
        fork_is_renamed_and_deleted_below_the_path,
        forms_outlast_a_leader_that_hangs,
        forms_outlast_a_leader_that_dies,
        stranger_is_refused_after_the_member_has_left,
    ]
)
