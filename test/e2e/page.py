#!/usr/bin/env python3
"""Uses the page as a person would, on the server that page.sh has filled.

usage: page.py URL TOKEN [SCENARIO...]
"""

import base64
import sys

from browser import DOWN, ENTER, ESCAPE, TAB
from page_driver import Page, run_scenarios

URL, TOKEN = sys.argv[1:3]


def check_download(page: Page) -> None:
    page.go("file", "path=src/tax.py")
    assert b"RATES" in page.download("tax.py")


def sign_in(page: Page) -> None:
    page.open(URL)
    page.wait("document.activeElement.id === 'token'")
    page.enter("qrt_wrong")
    page.wait_for("invalid token")
    page.run("AbortSignal.timeout = () => undefined")  # A slow disk must not make the page give up on the session.
    page.enter(TOKEN)
    page.wait_for("3 of 3 repositories")
    page.wait_for("no push yet")
    assert page.value("document.cookie") == "" and TOKEN not in page.value("JSON.stringify([sessionStorage, localStorage])")


def keyboard_leads_to_a_file(page: Page) -> None:
    page.press("/BILL")
    page.wait_for("1 of 3 repositories")
    page.press(TAB + ENTER)
    page.wait_for("Default branch")
    page.press("t")
    page.wait("document.activeElement.placeholder === 'Find a file by name'")
    page.paste("TAX src")
    page.wait_for("Found 1 file.")
    page.press(DOWN + ENTER)
    page.wait("document.title === 'src/tax.py at main - platform/billing - Quorate'")
    page.run("one('.skip').focus()")
    page.press(ENTER)
    assert page.value("document.activeElement.id + location.hash") == "main", "skipping stays here"
    page.press("?")
    page.wait_for("Make the address permanent")
    page.press(ENTER)
    page.wait("!one('dialog').open")


def overview_has_a_readme_whose_links_work(page: Page) -> None:
    page.go("repository")
    for text in ("ann/first", "feature/search", "v1.1200", "Round taxes to cents", "latest → docs/rates.md", "vendor @ 1111111111"):
        page.wait_for(text)
    assert page.text().count("forced") == 1
    page.wait("one('.markdown img')?.naturalWidth === 80 && one('.markdown .hljs-keyword')")
    page.follow("the rates")
    page.wait_in_window("user-content-france")
    page.run("location.hash = 'top'")
    page.wait("document.activeElement === main && main.getBoundingClientRect().top > -1")
    page.back()
    page.back()
    page.follow("the sources")
    assert page.texts(".entries .named a") == ["long.c", "tax.py"]
    page.back()
    page.follow("the formula")
    page.wait("one('.selected')?.id === 'L7'")


def lfs_files_show_their_content(page: Page) -> None:
    page.go("tree", "rev=lfs", "website")
    page.wait("one('#readme pre')?.textContent === 'Large files'")
    page.wait_for("in 1 file without pointers")
    page.follow("README.md")
    assert page.texts(".line") == ["Large files\n"]
    page.go("file", "rev=lfs&path=logo.svg", "website")
    page.wait_for("30 × 20")
    page.go("file", "rev=lfs&path=tool.bin", "website")
    assert "stored with Git LFS" in page.text() and page.download("tool.bin") == b"\xff\x00"


def missing_places_lead_on(page: Page) -> None:
    page.go("file-history", "path=src/vat.py", "Platform/Billing")
    page.follow("platform/billing")
    page.run("one('.commits .button').click()")
    page.follow("Show its last version")
    assert "RATES" in "".join(page.texts(".line"))
    page.go("file", "rev=v1.7&path=src/find.py")
    assert "src/find.py does not exist at v1.7." in page.text()
    page.follow("Go to the top folder")
    assert page.value("document.title").startswith("v1.7 - ")


def content_never_runs(page: Page) -> None:
    page.go("tree", "path=docs")
    page.follow("caf\ufffd #1?.txt")
    page.wait_for("größer")
    page.follow("docs")
    page.follow("<b>note.html")
    page.wait("one('.hljs-attr')")
    assert page.texts(".line") == ['<img src=x onerror="window.ran=1">\n'] and not page.texts("main img, main b")

    active = ".markdown :is(script, svg, iframe, form, [onload], [style], [href*='ran='], [src*=far], [data-key], .popup, #stale)"
    page.go("file", "path=docs/hostile.md")
    page.wait("one('.markdown img').naturalWidth === 1")
    assert "The end" in page.text() and not page.texts(active)
    # The page's own allow-list holds without that of the server.
    page.follow("Code")
    source = "".join(page.texts(".line"))
    page.run("window.parsesInlineCode = true")  # The policy reports even what stays in the inert template.
    page.run("window.fake = (to) => to.includes('/markdown?') ? Response.json({html: arguments[0]}) : null", source)
    page.follow("Preview")
    assert "[second]" in page.text() and not page.texts(active)
    page.run("window.fake = null")

    page.go("file", "path=docs/logo.svg")
    page.wait_for("80 × 80")
    assert not page.value("window.ran")
    headers = page.value("fetch(one('.picture img').src, {method: 'HEAD'}).then((answer) => Object.fromEntries(answer.headers))")
    assert "sandbox" in headers["content-security-policy"] and headers["content-disposition"].startswith("attachment")
    page.open(URL)


def back_restores_a_long_folder(page: Page) -> None:
    page.go("tree", "path=many")
    page.click("Show more")
    page.wait("document.activeElement.textContent === 'f200' && all('.entries .subject').length === 300")
    position = page.run("all('.entries li')[245].scrollIntoView(); return scrollY")
    page.follow("f250")
    assert page.value("scrollY") == 0
    page.back()
    restored = "Math.abs(scrollY - arguments[0]) < 2 && document.activeElement.textContent === 'f250'"
    page.wait(restored, position)
    page.call("/refresh", {})
    page.wait(restored, position)


def lines_have_links(page: Page) -> None:
    page.go("file", "path=src/tax.py")
    page.wait("one('#L7 .hljs-keyword')")
    copied = page.run("getSelection().selectAllChildren(one('.code')); return getSelection().toString()")
    assert copied.startswith('"""Taxes."""\n\nRATES = {"de": 19, "fr": 20}\n\n\ndef tax(amount, country):\n    return'), copied
    page.run("one('#L6 a').click(); one('#L3 a').dispatchEvent(new MouseEvent('click', {shiftKey: true, bubbles: true, cancelable: true}))")
    page.press("y")
    page.wait("/rev=[0-9a-f]{40}&path=src.tax.py#L3-L6$/.test(location.href)")
    page.settle()
    page.follow("Blame")
    assert page.value("all('.selected').map((it) => it.id)") == ["L3", "L4", "L5", "L6"]
    assert page.texts(".origin .subject") == ["Compute taxes", "Round taxes to cents"]
    page.go("file", "path=README.md#L3")
    page.wait("one('.selected')?.id === 'L3'")
    page.follow("Preview")
    assert page.texts(".markdown h1") == ["Billing"]
    check_download(page)


def long_file_is_usable_before_it_has_colors(page: Page) -> None:
    page.run("window.post = Worker.prototype.postMessage; Worker.prototype.postMessage = function() { window.stuck = this; }")
    page.go("file", "path=src/long.c#L15020")
    page.wait_in_window("L15020")
    assert page.value("all('.line').length") == 20000 and not page.texts(".hljs-keyword")
    page.check_widths()
    page.press("l19990" + ENTER)
    page.wait_in_window("L19990")
    # The time limit ends the worker, and the next file gets a new one.
    page.wait("window.stuck")
    page.run("const real = setTimeout; setTimeout = (call) => real(call); stuck.onmessage({data: 'started'}); setTimeout = real")
    page.wait("highlightWorker === null")
    page.run("Worker.prototype.postMessage = post")
    page.go("file", "path=src/tax.py")
    page.wait("one('.hljs-keyword')")


def thousands_of_references_can_be_reached(page: Page) -> None:
    page.go("tags")
    page.click("Show more")
    page.wait("all('.references li').length === 200")
    assert page.texts(".references .choice")[::199] == ["v1.1200", "v1.1001"]
    page.follow("All references")
    page.press("/")
    page.paste("pull/999")
    page.until(lambda: page.texts(".references .choice") == ["refs/pull/999/head"], "the filter")
    page.go("tree", "path=src")
    page.press("w")
    page.wait_for("v1.1200")
    page.check_widths()
    page.press(ESCAPE)
    assert page.value("document.activeElement.matches('.chooser:not([open]) summary')")
    page.go("file", "path=src/tax.py")
    page.press("w")
    page.wait("document.activeElement.matches('.popup input')")
    page.enter("v1.7")
    page.wait("document.title.startsWith('src/tax.py at v1.7 ')")


def history_leads_to_diffs(page: Page) -> None:
    page.go("file-history", "path=src/tax.py")
    assert page.texts(".subject") == ["Round taxes to cents", "Rename the module", "Compute taxes"] and "as src/vat.py" in page.text()
    page.follow("Round taxes to cents")
    assert "+    return round(amount" in page.text() and "Invoices showed <long> fractions." in page.text()
    page.go("commit", "rev=main~1")
    page.run("one('summary.box-head').click()")
    page.click("many/f070")
    page.wait_in_window("diff-many/f070")
    page.go("compare", "base=main&rev=feature/search")
    assert page.texts(".subject") == ["Find invoices"] and page.texts(".changes a") == ["docs/caf\ufffd #1?.txt", "src/find.py"]
    assert page.texts(".removed.converted .control") == ["\r"], "a change of encoding and of line ends is visible"
    page.run("one('.checkbox input').click()")
    page.wait_for("3 changed files")


def changed_words_are_marked(page: Page) -> None:
    page.go("commit", "rev=main")
    assert page.texts(".added mark") == ["round(", ", 2)"] and not page.texts(".removed mark")
    patch = "@@ -1 +1,2 @@\n-a = sum(b, c) + d\n\\ No newline at end of file\n+# Something else\n+x = sum(b, c) + y z\n"
    page.run("fill(main, patchBlock({patch: arguments[0], new: {path: 'f'}}))", patch)
    assert page.texts("mark") == ["a", "d", "x", "y z"]


def references_have_their_own_dates_and_messages(page: Page) -> None:
    page.go("tags", repository="website")
    page.wait("/tagged Mar \\d+, 2021/.test(main.innerText)")
    assert "First release" in page.text() and "<b>Faster" not in page.text()
    page.run("one('.story summary').click()")
    page.wait_for("<b>Faster")
    page.resize(390, 800)
    page.go("branches")
    page.wait("/committed Nov \\d+, 2023/.test(main.innerText)")
    page.go("history", repository="website")
    assert page.texts(".commits .badge") == ["main", "first"]
    page.go("history")
    assert page.texts(".commits .badge") == ["main", "v1.1", "v1.10", "v1.100", "+1,197"]
    page.check_widths()


def code_begins_high_on_a_phone(page: Page) -> None:
    page.resize(390, 800)
    page.go("file", "path=src/tax.py")
    assert page.value("one('#L1').getBoundingClientRect().top") < 350
    page.check_widths()


def search_leads_to_a_line(page: Page) -> None:
    page.go("history")
    page.press("/")
    page.enter("rates[")
    page.wait("one('.found mark')?.textContent === 'RATES['")
    page.run("one('.found mark').click()")
    page.wait("one('.selected')?.id === 'L7'")


def views_take_two_rounds_and_fit_a_phone(page: Page) -> None:
    views = [
        "repository?",
        "tree?path=many",
        "file?path=README.md",
        "file?path=latest",
        "blame?path=src/tax.py",
        "history?",
        "file-history?path=src/tax.py",
        "commit?rev=main~1",
        "compare?base=main~1",
        "search?q=wide",
        "branches?",
        "tags?",
        "pushes?",
        "settings?",
        "access?",
        "webhooks?",
        "mirrors?",
        "/-/user?name=ann",
        "/platform/",
        "/-/new",
        "/-/account",
        "/-/cluster",
    ]
    titles = set()
    for view in views:
        page.run("window.held = []; navigate(arguments[0])", view if view.startswith("/") else f"/platform/billing.git/-/{view}")
        for _ in range(2):
            page.run("return Promise.allSettled(held.splice(0).map((send) => send())).then(() => null)")
        assert page.value("held.length") == 0 and not page.texts("main[aria-busy], .tabs ~ .warning, .results .warning:not(:empty)"), view
        page.run("window.held = null")
        page.check_widths()
        titles.add(page.value("document.title"))
    assert len(titles) == len(views) and not any("HEAD" in title or "not " in title.lower() for title in titles), titles


def empty_repository_shows_how_to_push(page: Page) -> None:
    page.run("window.fake = (to) => to.endsWith('/server') ? Response.json({ssh_base: 'ssh://code@127.0.0.1:2222/'}) : null")
    page.go("repository", repository="tools/old")
    page.run("window.fake = null")
    assert page.value("all('.clone input')[1].value") == "ssh://code@127.0.0.1:2222/tools/empty.git"
    page.wait_for(f"git remote add origin {URL}/tools/empty.git")
    assert "tools/old was renamed to tools/empty." in page.text()
    page.check_widths()


def credentials_can_be_managed(page: Page) -> None:
    page.run("window.confirm = () => true")
    page.follow("Tokens and keys")
    page.run("one('#token-name').focus()")
    page.enter("laptop")
    page.wait_for("never shown again")
    assert page.value("document.activeElement.value").startswith("qrt_"), "the new token is ready to copy"
    page.check_widths()
    page.run("one('#key-name').value = 'desk'")
    page.submit("Add key", {"Public key": "nonsense"})
    page.wait("one('form:last-child .warning')")
    page.submit("Add key", {"Public key": "ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + b"k" * 32).decode()})
    page.wait_for("The key desk was added.")
    page.click("Remove")
    page.wait_for("The key desk is gone.")
    page.run("all('tr').find((row) => row.cells[0].textContent === 'laptop').querySelector('button').click()")
    page.wait_for("The token laptop is gone.")


def cluster_is_shown_in_the_dark(page: Page) -> None:
    light = page.value("getComputedStyle(document.body).backgroundColor")
    page.scheme("dark")
    page.wait("getComputedStyle(document.body).backgroundColor !== arguments[0]", light)
    page.follow("Cluster")
    for text in ("Short of replicas", "Replicas behind", "Pushes that wait", "No node reports a backup"):
        page.wait_for(text)
    assert page.value("window.credentials") == "same-origin", "a proxy gets its cookie"


def tabs_share_the_session(page: Page) -> None:
    page.go("file", "path=src/tax.py")
    page.go("history")
    first = page.call("/window")
    page.call("/window", {"handle": page.call("/window/new", {"type": "tab"})["handle"]})
    page.open(URL + "/platform/billing.git")
    page.wait_for("Default branch")
    page.click("Sign out")
    page.wait("one('#token')")
    page.call("/window", {"handle": first})
    page.wait("one('#token')")
    page.back()
    assert page.texts("h1") == ["Sign in"], "Back shows nothing of the former user"


def token_stays_in_the_tab_without_a_majority(page: Page) -> None:
    """Begins at the form for signing in."""
    page.run("""window.fake = (to) => ({
        '/api/v1/session': new Response('', {status: 503}),
        '/api/v1/repositories': Response.json({repositories: []}, {headers: {'Quorate-Stale': 90}}),
    })[to]""")
    page.enter(TOKEN)
    page.wait_for("Sign out")
    page.follow("Repositories")
    page.wait_for("This data may be stale")
    check_download(page)
    assert "stale" not in page.text()
    page.click("Sign out")
    page.wait("one('#token') && !sessionStorage.token")


SCENARIOS = [
    keyboard_leads_to_a_file,
    overview_has_a_readme_whose_links_work,
    lfs_files_show_their_content,
    missing_places_lead_on,
    content_never_runs,
    back_restores_a_long_folder,
    lines_have_links,
    long_file_is_usable_before_it_has_colors,
    thousands_of_references_can_be_reached,
    history_leads_to_diffs,
    changed_words_are_marked,
    references_have_their_own_dates_and_messages,
    code_begins_high_on_a_phone,
    search_leads_to_a_line,
    views_take_two_rounds_and_fit_a_phone,
    empty_repository_shows_how_to_push,
    credentials_can_be_managed,
    cluster_is_shown_in_the_dark,
    tabs_share_the_session,
    token_stays_in_the_tab_without_a_majority,
]

BY_NAME = {scenario.__name__: scenario for scenario in SCENARIOS}
run_scenarios([sign_in, *(BY_NAME[name] for name in sys.argv[3:] or BY_NAME)])
