"""Opens, reloads and leaves the addresses of the page, on the server that page_addresses.sh has filled.

usage: page_addresses.py URL
"""

import sys

from page_driver import Page, run_scenarios

URL = sys.argv[1]


def check_address(page: Page, path: str, title: str) -> None:
    page.wait("location.href === arguments[0] && document.title === arguments[1]", URL + path, f"{title} - Quorate")


def reload(page: Page) -> None:
    page.call("/refresh", {})
    page.settle()


def sign_in_returns_to_the_view(page: Page) -> None:
    page.load(URL + "/team/c%23%20%C3%A9.git/-/file?rev=main&path=a%2Bb%20%26%252F%3F%27%C3%A9%23L1#L2")
    page.run("setTimeout(() => one('a.primary').click())")
    page.wait("one('.selected')?.id === 'L2'")
    assert page.value("location.pathname") == "/git/team/c%23%20%C3%A9.git/-/file"
    assert page.texts(".crumbs strong") == ["a+b &%2F?'é#L1"]


def other_spellings_lead_to_the_view(page: Page) -> None:
    for typed, shown, title in [
        ("/team/tool/", "/team/tool", "team/tool"),
        ("/team/tool.git/", "/team/tool.git/", "team/tool"),
        ("/team", "/team/", "team/"),
        ("/none/", "/none", "Not found"),
        ("/team/tool.git/-/nothing", "/team/tool.git/-/nothing", "Not found"),
        ("/team/old.git/-/tags", "/team/old.git/-/tags", "Tags - team/tool"),
        ("/a/config", "/a/config", "a/config"),
        ("/a/raw/b/c", "/a/raw/b/c.git", "a/raw/b/c"),
        ("/metrics/-/file?path=info/refs#L2", "/metrics.git/-/file?path=info/refs#L2", "info/refs at main - metrics"),
        ("/#/file/metrics?path=info/refs#L2", "/metrics.git/-/file?path=info/refs#L2", "info/refs at main - metrics"),
        ("/#/account", "/-/account", "Tokens and keys"),
        ("/#/repository/%2F..%2Fteam%2Ftool", "/team/tool", "team/tool"),
        ("/#/", "/", "Repositories"),
        ("/#/repository/team%2Ftool", "/team/tool", "team/tool"),  # Changes only the fragment of the open page.
    ]:
        page.open(URL + typed)
        check_address(page, shown, title)


def odd_names_survive_reload_and_back(page: Page) -> None:
    page.load(URL + "/")
    for name, path in [("team/-/tags", "/team/-/tags"), ("metrics", "/metrics.git"), ("a/info/refs", "/a/info/refs.git")]:
        page.follow(name)
        reload(page)
        check_address(page, path, name)
        page.call("/back", {})
        check_address(page, "/", "Repositories")
    page.follow("team/c# é")
    assert page.value("one('.clone input').value") == URL + "/team/c%23%20%C3%A9.git"
    page.follow("caf\ufffd")
    reload(page)
    assert page.texts(".line") == ["1\n", "2\n", "3\n"]


def links_stay_below_the_path_and_in_the_document(page: Page) -> None:
    page.load(URL + "/team/tool.git/-/file?path=info/refs")
    assert page.download("refs") == b"1\n2\n3\n"
    page.run("window.isSame = true")
    page.follow("team/")
    assert page.texts(".repositories a") == ["team/-/tags", "team/c# é", "team/tool"]
    assert page.value("askWorker({language: 'c', texts: ['int a;']}, visit.signal)"), "the worker loads"
    page.follow("Repositories")
    check_address(page, "/", "Repositories")
    assert page.value("window.isSame")


run_scenarios(
    [sign_in_returns_to_the_view, other_spellings_lead_to_the_view, odd_names_survive_reload_and_back, links_stay_below_the_path_and_in_the_document]
)
