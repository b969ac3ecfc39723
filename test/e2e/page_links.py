"""Opens links in the style of forges, on the server that page_links.sh has filled.

usage: page_links.py URL_OF_THE_PROXY URL_OF_THE_NODE TOKEN_OF_A_READER FIRST_COMMIT
"""

import sys

from page_driver import Page, run_scenarios

URL, NODE, READER, FIRST = sys.argv[1:]
ODD = "%3Cimg%20src%3Dx%3E%26path%3D50%25%2B%C3%A9*"


def check_link(page: Page, typed: str, shown: str, title: str) -> None:
    page.load(URL + typed)
    page.wait("location.href === arguments[0] && document.title.startsWith(arguments[1])", URL + shown, title)


def stranger_reaches_a_public_repository(page: Page) -> None:
    check_link(page, "/public/blob/main/src/a.c", "/public.git/-/file?rev=main&path=src/a.c", "src/a.c at main")
    page.load(NODE + "/public/-/tree/topic%2Fone/src")  # The proxy would decode it.
    page.wait("location.search === '?rev=topic/one&path=src'")


def sign_in_continues_to_the_view(page: Page) -> None:
    texts = set()
    for name in ("absent", "secret", "team/tool"):
        page.load(f"{URL}/{name}/blob/main/src/a.c#L7")
        page.wait("document.activeElement.id === 'token'")
        texts.add(page.text())
    assert len(texts) == 1, texts
    page.enter(READER)
    page.wait("one('.selected')?.id === 'L7'")


def links_lead_to_their_views(page: Page) -> None:
    for typed, shown, title in [
        (f"/commit/{FIRST}", f"commit?rev={FIRST}", "first ("),
        (f".git/commit/{FIRST[:8]}", f"commit?rev={FIRST[:8]}", "first ("),
        (f"/-/commit/{FIRST}.diff", f"commit?rev={FIRST}", "first ("),
        ("/tree/main", "tree?rev=main", "main"),
        ("/tree/main/src/", "tree?rev=main&path=src", "src at main"),
        ("/blob/release/1.0/src/a.c", "file?rev=release/1.0&path=src/a.c", "src/a.c at release/1.0"),  # Beside the tag "release".
        ("/blob/release/second", "file?rev=release&path=second", "second at release"),
        ("/-/blob/both/second?ref_type=heads", "file?rev=refs/heads/both&path=second", "second at both"),
        ("/blob/refs/tags/v1/src/a.c", "file?rev=refs/tags/v1&path=src/a.c", "src/a.c at v1"),
        (f"/blob/{FIRST}/src/a.c", f"file?rev={FIRST}&path=src/a.c", "src/a.c at"),
        ("/blob/HEAD/README.md?plain=1", "file?rev=HEAD&path=README.md&source=true", "README.md at main"),
        ("/blob/main/data/raw/2024/x.csv", "file?rev=main&path=data/raw/2024/x.csv", "data/raw/2024/x.csv"),
        ("/blob/main/info/refs", "file?rev=main&path=info/refs", "info/refs"),
        (f"/blob/main/{ODD}", f"file?rev=main&path={ODD}", "<img src=x>&path=50%+é* at main"),
        ("/blob/main/caf%E9", "file?rev=main&path=caf%E9", "caf\ufffd at main"),
        ("/-/raw/main/src/a.c", "file?rev=main&path=src/a.c", "src/a.c at main"),
        ("/src/branch/release/1.0/src", "file?rev=refs/heads/release/1.0&path=src", "src at release/1.0"),
        ("/src/tag/v1", "tree?rev=refs/tags/v1", "v1"),
        (f"/src/commit/{FIRST}/src/a.c", f"file?rev={FIRST}&path=src/a.c", "src/a.c at"),
        ("/blame/main/src/a.c", "blame?rev=main&path=src/a.c", "Blame"),
        ("/blame/branch/own/src/a.c", "blame?rev=refs/heads/own&path=src/a.c", "Blame"),
        ("/commits", "history?rev=HEAD", "History of main"),
        ("/-/commits/release/1.0/src", "history?rev=release/1.0&path=src", "History of src at release/1.0"),
        ("/commits/tag/v1", "history?rev=refs/tags/v1", "History of v1"),
        ("/branches/all", "branches", "Branches"),
        ("/tags", "tags", "Tags"),
        ("/-/releases", "tags", "Tags"),
        ("/releases/tag/v1", "tree?rev=refs/tags/v1", "v1"),
        ("/-/tags/v1", "tree?rev=refs/tags/v1", "v1"),
        ("/compare/release/1.0...main", "compare?rev=main&base=release/1.0", "Compare release/1.0...main"),
        ("/compare/v1..main", "compare?rev=main&base=v1&direct=true", "Compare v1..main"),
        ("/compare/v1", "compare?rev=v1&base=HEAD", "Compare main...v1"),
        ("/-/compare?from=v1&to=main", "compare?rev=main&base=v1", "Compare v1...main"),
        ("/-/compare?base=v1&rev=main", "compare?base=v1&rev=main", "Compare v1...main"),
        ("/blob/none/src/a.c", "file?rev=none&path=src/a.c", "Not found"),
    ]:
        check_link(page, "/team/tool" + typed, "/team/tool.git/-/" + shown, title)
    check_link(page, "/team/old/tags", "/team/old.git/-/tags", "Tags - team/tool")


def lines_are_selected_and_back_leaves(page: Page) -> None:
    for anchor in ("L3-L5", "L3-5", "L3C2-L5C9"):
        page.load(URL + "/")
        page.load(f"{URL}/team/tool/blob/main/README.md#{anchor}")
        page.wait("all('.selected').map((line) => line.id).join() === 'L3,L4,L5'")
        page.call("/back", {})
        page.wait("document.title.startsWith('Repositories')")


def only_a_readable_repository_keeps_its_name(page: Page) -> None:
    check_link(page, "/team/tool/tree/own", "/team/tool/tree/own", "team/tool/tree/own")
    check_link(page, "/team/tool/tree/own?rev=none", "/team/tool/tree/own?rev=none", "Not found")
    check_link(page, "/team/tool/tree/own/tags", "/team/tool/tree/own.git/-/tags", "Tags - team/tool/tree/own")
    check_link(page, "/team/tool/tree/hidden", "/team/tool.git/-/tree?rev=hidden", "hidden - team/tool")


def forbidden_repository_looks_like_a_missing_one(page: Page) -> None:
    for rest in (f"/commit/{FIRST}", "/tags", f"/blob/main/{ODD}"):
        texts = set()
        for name in ("secret", "absent"):
            check_link(page, f"/{name}{rest}", f"/{name}{rest}", "Not found")
            texts.add(page.text().replace(name, ""))
        assert len(texts) == 1, texts


def only_a_name_is_offered_for_creation(page: Page) -> None:
    page.load(URL + "/bob/tags")
    assert "Create it" in page.text()
    page.load(URL + "/bob/none/blob/main/README.md")
    assert "Create it" not in page.text()


run_scenarios(
    [
        stranger_reaches_a_public_repository,
        sign_in_continues_to_the_view,
        links_lead_to_their_views,
        lines_are_selected_and_back_leaves,
        only_a_readable_repository_keeps_its_name,
        forbidden_repository_looks_like_a_missing_one,
        only_a_name_is_offered_for_creation,
    ]
)
