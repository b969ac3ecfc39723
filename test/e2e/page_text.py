"""Reads diffs and blame on the server that page_text.sh has filled.

usage: page_text.py URL
"""

import sys

from page_driver import Page, run_scenarios

TOOL = sys.argv[1] + "/team/tool"


def toggle_whitespace(page: Page) -> None:
    page.type_into("Hide whitespace changes", " ")
    page.settle()


def commit_hides_whitespace(page: Page) -> None:
    page.load(f"{TOOL}.git/-/commit?rev=main~2")
    assert len(page.texts(".line.added")) == 360
    toggle_whitespace(page)
    assert page.value("location.search") == "?rev=main~2&w=1"
    assert page.texts(".line.added") == ["+long field30;\n"] and "Only whitespace has changed." in page.text()
    page.check_widths()
    toggle_whitespace(page)
    assert len(page.texts(".line.added")) == 360


def comparison_keeps_the_option_of_a_link(page: Page) -> None:
    page.load(f"{TOOL}/compare/main~3...main~2?w=1")
    page.wait_for("Only whitespace has changed.")
    page.type_into("Since the merge base", " ")
    page.settle()
    assert page.value("location.search").endswith("&direct=true&w=1") and len(page.texts(".line.added")) == 1


def blame_names_its_list(page: Page) -> None:
    page.load(f"{TOOL}.git/-/blame?path=tax.py")
    assert page.texts(".origin .subject") == ["Add rates", "Raise a rate", "Add rates"]
    assert "ignores the 1 commit in .git-blame-ignore-revs" in page.text() and "no full commit id in line 2" in page.text()
    page.follow("Ignore none")
    assert page.texts(".origin .subject") == ["Reformat"]
    page.follow("Use it")
    page.check_widths()


def blame_names_the_commit_along_a_run(page: Page) -> None:
    for width in (390, 1100):
        page.resize(width, 760)
        page.run("one('#L100').scrollIntoView()")
        page.wait("((it, {x, y} = it.getBoundingClientRect()) => document.elementFromPoint(x + 5, y + 5) === it)(one('.origin .subject'))")


def blame_leads_into_the_history(page: Page) -> None:
    assert len(page.texts("a.earlier")) == 1, "the commit that added the file has no earlier blame"
    page.run("one('a.earlier').click()")
    page.settle()
    page.wait("one('.selected')?.textContent === 'rate_200 = 0\\n' && document.title.startsWith('Blame of vat.py')")
    page.follow("Add rates")
    page.wait("document.activeElement.id === 'diff-vat.py'")
    page.wait_in_window("diff-vat.py")


def encodings_and_limits_are_named(page: Page) -> None:
    for view in ("file", "blame"):
        page.load(f"{TOOL}.git/-/{view}?path=russian.c")
        assert "windows-1251 (guessed)" in page.text() and "Список клиентов" in page.text()
    page.load(f"{TOOL}.git/-/commit?rev=main^{{/Add large}}")
    assert page.text().count("This change is too large to show.") == 2 and "binary" not in page.text()


def folder_without_an_archive_says_why(page: Page) -> None:
    page.load(f"{TOOL}.git/-/tree?path=examples")
    page.run("one('summary[aria-label=Download]').click()")
    page.wait_for("the archive would be empty")
    page.resize(390, 760)
    page.wait("innerWidth === 390 && one('.popup .warning').getBoundingClientRect().left >= 0")


run_scenarios(
    [
        commit_hides_whitespace,
        comparison_keeps_the_option_of_a_link,
        blame_names_its_list,
        blame_names_the_commit_along_a_run,
        blame_leads_into_the_history,
        encodings_and_limits_are_named,
        folder_without_an_archive_says_why,
    ]
)
