"""Uses the views of a repository's history, on the server that page_history.sh has filled.

usage: page_history.py URL TOKEN_OF_A_WRITER TOKEN_OF_A_READER WORK_TREE QUORATE ADMIN_SOCKET [SCENARIO...]
"""

import subprocess
import sys
from pathlib import Path

from browser import ENTER
from page_driver import Page, run_scenarios

URL, WRITER, READER, WORK, QUORATE, ADMIN = sys.argv[1:7]
REMOTE = URL.replace("://", f"://bob:{WRITER}@")


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", "-C", WORK, *arguments], text=True).strip()


def branch_of(repository: str, name: str) -> str:
    return git("ls-remote", f"{REMOTE}/{repository}.git", f"refs/heads/{name}").partition("\t")[0]


def sign_in(page: Page, token: str = WRITER) -> None:
    page.open(URL)
    page.wait("document.activeElement.id === 'token'")
    page.enter(token)
    page.wait_for("Sign out")


def filter_pushes(page: Page, repository: str, text: str, rows: int) -> None:
    page.go("pushes", repository=repository)
    page.press("/")
    page.paste(text)
    page.wait("all('.pushes > li').length === arguments[0] && !one('[aria-busy]')", rows)


def open_lost_commits(page: Page, repository: str, text: str, rows: int = 2) -> None:
    filter_pushes(page, repository, text, rows)
    page.run("one('.lost summary').click()")


def lost_commits_come_back_as_a_branch(page: Page) -> None:
    open_lost_commits(page, "team/log", "heads/MAIN")
    assert page.texts(".pushes .named") == ["mainforced", "main"]
    page.wait_for("300 commits are not in the new main.")
    assert page.texts(".lost .subject")[:2] == ["step 300", "step 299"]
    page.click("Show more")
    page.wait("all('.lost .subject').length === 20")
    page.follow("step 290")
    page.back()
    page.wait("all('.lost .subject').length === 20")
    page.check_widths()
    page.submit("Bring back", {"New branch": "rescued"})
    page.wait_for("The branch rescued was created")
    assert branch_of("team/log", "rescued") == git("rev-parse", "long")


def bringing_back_obeys_rules_and_overwrites_nothing(page: Page) -> None:
    open_lost_commits(page, "team/log", "heads/main")
    page.wait_for("New branch")
    for name, refusal in (("release/1", "only ann may"), ("topic1", "exists")):
        page.submit("Bring back", {"New branch": name})
        page.wait("one('.lost .outcome').textContent.includes(arguments[0])", refusal)
    assert branch_of("team/log", "release/1") == "" and branch_of("team/log", "topic1") == git("rev-parse", "main")


def deleted_branch_and_moved_tag_come_back(page: Page) -> None:
    open_lost_commits(page, "team/log", "gone")
    page.wait_for("2 commits are not in main.")
    page.click("Bring back")
    page.wait_for("The branch gone was created")
    assert branch_of("team/log", "gone") == git("rev-parse", "long~298")
    open_lost_commits(page, "team/log", "tags/v1")
    assert page.texts(".pushes .named") == ["v1forced", "v1"]
    page.wait_for("137 commits are not in the new v1.")
    page.submit("Bring back", {"New branch": "former-v1"})
    page.wait_for("The branch former-v1 was created")
    assert branch_of("team/log", "former-v1") == git("rev-parse", "v1^{commit}")


def list_shows_more_and_only_forced_pushes(page: Page) -> None:
    page.go("pushes", repository="team/log")
    assert page.value("all('.pushes > li').length") == 50
    page.click("Show more")
    page.wait("all('.pushes > li').length > 60 && !one('.more button')")
    page.run("one('.checkbox input').click()")
    page.until(lambda: page.texts(".pushes .named") == ["v1forced", "mainforced"], "the forced pushes")
    filter_pushes(page, "team/log", "<none>", 0)
    page.wait_for("No change matches.")


def pruned_and_purged_commits_stay_gone(page: Page) -> None:
    open_lost_commits(page, "team/pruned", "heads/main", 3)
    assert page.texts(".pushes .named") == ["mainforced", "mainperhaps forced", "main"]
    page.wait_for("The former commit cannot be read.")
    assert "Bring back" not in page.text()
    open_lost_commits(page, "team/purged", "heads/main")
    page.wait_for("1 commit is not in the new main.")
    subprocess.check_output([QUORATE, "repo", "purge", "team/purged", git("rev-parse", "long~299"), "--server", ADMIN])
    page.submit("Bring back", {"New branch": "back"})
    page.wait("one('.lost .outcome .warning')")
    assert branch_of("team/purged", "back") == ""
    open_lost_commits(page, "team/purged", "heads/main")
    page.wait_for("The former commit cannot be read.")


def hidden_references_and_closed_ids_show_nothing(page: Page) -> None:
    page.go("pushes", repository="team/closed")
    page.run("one('.lost summary').click()")
    page.wait_for("The former commit cannot be read.")
    assert "secret" not in page.text() and "step" not in page.text()


def a_box_that_opens_late_leaves_the_next_view_alone(page: Page) -> None:
    page.go("pushes", repository="team/purged")
    page.run("one('.lost summary').click(); navigate(kRoot + 'team/closed.git/-/pushes')")
    page.settle()
    assert not page.value("one('.lost details').open")


def comparison_counts_and_says_which_side_contains_the_other(page: Page) -> None:
    page.go("compare", "base=long&rev=v1", "team/tool")
    assert "long contains v1, and is 163 commits ahead." in page.text() and "No file has changed" not in page.text()
    page.follow("Swap them")
    assert "163 commits" in page.texts("summary h2")
    page.go("compare", "base=2.0.0&rev=main", "team/tool")
    assert "2.0.0 and main are the same commit." in page.text()
    page.go("compare", "rev=refs/heads/main", "team/tool")
    assert "Choose two branches" in page.text()
    page.go("compare", "base=main&rev=main~1&direct=true", "team/tool")
    assert "main contains main~1" in page.text() and "1 changed file" in page.text()


def typo_keeps_the_form_of_a_comparison(page: Page) -> None:
    page.go("compare", "base=v1&rev=lnog", "team/tool")
    assert "'lnog' names no commit" in page.text()
    page.press("w")
    page.wait("document.activeElement.matches('.popup input')")
    page.enter("long")
    page.wait_for("163 commits")
    page.go("compare", "base=v1&rev=long", "team/none")
    assert page.texts("h1") == ["Not found"]


def history_of_a_linked_file_goes_past_its_rename(page: Page) -> None:
    page.load(f"{URL}/team/tool/commits/main/late.txt")
    assert page.texts(".subject") == ["rename", "first"]


def release_precedes_its_candidates(page: Page) -> None:
    page.go("tags", repository="team/tool")
    expected = ["v1", "2.0.1", "2.0.1-rc.1", "2.0.0", "2.0.0rc10", "2.0.0rc2", "2.0.0b1", "1.1.1a", "1.1.1"]
    assert page.texts(".references .choice") == expected, page.texts(".references .choice")


def alerts_are_rendered(page: Page) -> None:
    page.go("file", "path=README.md", "team/tool")
    shown = page.value("all('blockquote').map((it) => it.innerText.replace(/\\s+/g, ' '))")
    assert shown == ["Note Read this.", "Tip Two paragraphs.", "Warning After a break.", "[!CAUTION] is only mentioned.", "[!OTHER] Unknown."], shown
    assert page.value("all('.alert').length") == 3


def tap(page: Page, line: int) -> None:
    steps = [page.move_to(f"#L{line} .number"), {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0}]
    page.call("/actions", {"actions": [{"type": "pointer", "id": "finger", "parameters": {"pointerType": "touch"}, "actions": steps}]})


def narrow_window_selects_lines_and_searches(page: Page) -> None:
    page.resize(390, 800)
    page.go("file", "path=late.txt", "team/tool")
    page.press("l3-5" + ENTER)
    page.wait("location.hash === '#L3-L5' && all('.selected').length === 3")
    for line, fragment in ((12, "#L12"), (8, "#L8-L12"), (14, "#L14")):
        tap(page, line)
        page.wait("location.hash === arguments[0]", fragment)
    page.press("/")
    page.wait("document.activeElement.placeholder === 'Search code' && document.activeElement.checkVisibility()")
    page.enter("line 7")
    page.wait_for("Found 1 file.")
    page.resize(1100, 760)


def push_a_first_line() -> None:
    file = Path(WORK, "late.txt")
    file.write_text("new\n" + file.read_text())
    git("commit", "--quiet", "--all", "--message", "insert")
    git("push", "--quiet", f"{REMOTE}/team/tool.git", "main")


def links_name_the_commit_that_is_shown(page: Page) -> None:
    page.go("file", "path=late.txt#L7", "team/tool")
    shown = "".join(page.texts(".line"))
    push_a_first_line()
    assert page.value("fetch(all('a').find((it) => it.textContent === 'Raw').href).then((answer) => answer.text())") == shown
    assert page.download("late.txt").decode() == shown
    page.follow("Blame")
    page.wait("one('.selected')?.textContent === 'line 7\\n'")

    page.go("search", "q=line%2017", "team/tool")
    page.wait("one('.found mark')")
    push_a_first_line()
    page.run("one('.found mark').click()")
    page.wait("one('.selected')?.textContent === 'line 17\\n'")

    for rev, name in (("main", git("rev-parse", "main")), ("refs/tags/v1", "refs/tags/v1")):
        page.go("tree", f"rev={rev}", "team/tool")
        assert page.value("one('a[href$=\".zip\"]').pathname") == f"/team/tool.git/archive/{name}.zip"


def reader_sees_lost_commits_without_the_form(page: Page) -> None:
    page.click("Sign out")
    page.wait("one('#token')")
    sign_in(page, READER)
    open_lost_commits(page, "team/log", "heads/main")
    page.wait_for("With the level write")
    assert "step 300" in page.text() and not page.texts(".lost form")


SCENARIOS = [
    lost_commits_come_back_as_a_branch,
    bringing_back_obeys_rules_and_overwrites_nothing,
    deleted_branch_and_moved_tag_come_back,
    list_shows_more_and_only_forced_pushes,
    pruned_and_purged_commits_stay_gone,
    hidden_references_and_closed_ids_show_nothing,
    a_box_that_opens_late_leaves_the_next_view_alone,
    comparison_counts_and_says_which_side_contains_the_other,
    typo_keeps_the_form_of_a_comparison,
    history_of_a_linked_file_goes_past_its_rename,
    release_precedes_its_candidates,
    alerts_are_rendered,
    narrow_window_selects_lines_and_searches,
    links_name_the_commit_that_is_shown,
    reader_sees_lost_commits_without_the_form,
]

BY_NAME = {scenario.__name__: scenario for scenario in SCENARIOS}
run_scenarios([sign_in, *(BY_NAME[name] for name in sys.argv[7:] or BY_NAME)])
