"""Fills in the forms of the page, on the server that page_forms.sh has filled.

usage: page_forms.py URL TOKEN_OF_A_WRITER TOKEN_OF_THE_REPOSITORY_S_ADMINISTRATOR
"""

import ctypes
import sys

from page_driver import Page, run_scenarios

URL, WRITER, OWNER = sys.argv[1:]


def sign_in(page: Page, token: str) -> None:
    page.wait("document.activeElement.id === 'token'")
    page.enter(token)
    page.wait_for("Sign out")
    page.settle()


def press_in_row(page: Page, pattern: str, button: int) -> None:
    page.run("all('tr').find((row) => row.cells[0].textContent === arguments[0]).querySelectorAll('button')[arguments[1]].click()", pattern, button)


def member_sees_rights_and_creates(page: Page) -> None:
    page.load(URL)
    assert "An administrator of this server gives you" in page.text()
    sign_in(page, WRITER)
    assert page.texts(".rights li") == ["write team/ through developers"]
    assert "You may create repositories below team/, also by pushing" in page.text()
    page.check_widths()
    page.follow("New repository")
    assert page.value("document.activeElement.value") == "team/"
    page.submit("Create repository", {"Name": "bob/notes"})
    page.wait_for("may not create bob/notes")
    page.check_widths()
    page.submit("Create repository", {"Name": "team/Tool", "Default branch (optional)": "trunk"})
    page.wait_for("HEAD:refs/heads/trunk")
    assert page.value("location.pathname") == "/team/Tool" and "team/tool" in page.texts(".report .warning")[0]
    page.back()
    page.back()
    assert "2 of 2 repositories" in page.text(), "Back shows the list after the change"


def writer_only_reads_the_settings(page: Page) -> None:
    page.go("settings", repository="team/tool")
    assert "needs the level admin on team/tool" in page.text() and not page.texts(".settings :is(form, button)")


def new_token_writes_and_explains_its_limit(page: Page) -> None:
    page.follow("Tokens and keys")
    page.submit("Create token", {"Name": "laptop"})
    page.wait_for("never shown again")
    assert sorted(page.texts("[data-head=Level]")) == ["all my rights", "write"]
    token = page.value("document.activeElement.value")
    page.click("Sign out")
    sign_in(page, token)
    assert "the token laptop, which is limited to write on all repositories" in page.text()


def administrator_describes_the_repository(page: Page) -> None:
    page.click("Sign out")
    sign_in(page, OWNER)
    page.go("settings", repository="team/tool")
    page.submit("Save description", {"Description": "Counts <b>everything"})
    page.wait_for("The description is saved.")
    page.submit("Set default branch", {"Default branch": "refs/heads/next"})
    page.wait_for("The default branch is next.")
    page.follow("Files")
    assert page.texts(".description") == ["Counts <b>everything"]
    page.follow("Repositories")
    page.wait_for("Counts <b>everything")
    assert "You may not create repositories" in page.text() and "New repository" not in page.text()


def administrator_protects_branches(page: Page) -> None:
    page.go("settings", repository="team/tool")
    for branch in ("main", "next"):
        page.submit("Save rule", {"Branch or pattern": branch})
        page.wait_for(f"The rule for {branch} is saved.")
    press_in_row(page, "main", 0)
    page.submit("Save rule", {"May push": " , "})
    assert page.value("one('#rule-push').validity.patternMismatch"), "an empty list would admit all writers"
    page.submit("Save rule", {"May push": "developers", "May force-push": "stranger"})
    page.wait("one('.outcome .warning')?.textContent.includes('stranger')")
    page.submit("Save rule", {"May force-push": "cat, ann"})
    page.wait_for("The rule for main is saved.")
    page.check_widths()
    page.run("window.confirm = () => true")
    press_in_row(page, "next", 1)
    page.wait_for("The rule for next is removed.")
    assert page.texts("tbody tr:last-child td")[:5] == ["main", "developers", "cat, ann", "nobody", "this repository"]
    page.follow("Branches")
    assert page.texts(".references .choice")[:2] == ["nextdefault", "mainprotected"]


def rules_of_the_prefix_and_warnings_are_shown(page: Page) -> None:
    page.go("branches", repository="team/tool")
    assert page.value("one('.references li:last-child .badge').title").startswith("From team/: writers may push")
    page.follow("Settings")
    assert page.texts("tbody tr:first-child td") == ["release/*", "writers", "nobody", "nobody", "team/", ""]
    page.submit("Save rule", {"Branch or pattern": "main,next"})
    page.wait_for("The rule for main,next is saved. Warning: ")


def marks_match_as_the_server_does(page: Page) -> None:
    patterns = ["a", "a*", "*/*b", "a?b", "a.b", "[a-c]*", "[!a]", "[^a]*", "v[[:digit:]]*", "[]a]", "a[", "\\a", "a+", "[a-]"]
    patterns += ["[:alpha:]", "*a" * 30 + "b"]
    cases = [(pattern, name) for pattern in patterns for name in ["a", "b", "-", "a/b", "a.b", "a+", "v1.0", "vx", "a" * 60]]
    found = page.value("arguments[0].filter((one) => matchesGlob(...one))", cases)
    assert found == [[pattern, name] for pattern, name in cases if ctypes.CDLL(None).fnmatch(pattern.encode(), name.encode(), 0) == 0]


run_scenarios(
    [
        member_sees_rights_and_creates,
        writer_only_reads_the_settings,
        new_token_writes_and_explains_its_limit,
        administrator_describes_the_repository,
        administrator_protects_branches,
        rules_of_the_prefix_and_warnings_are_shown,
        marks_match_as_the_server_does,
    ]
)
