"""What the tests of the page share: a browser that knows the page, and the checks after each scenario."""

import os
import tempfile
from collections.abc import Callable
from pathlib import Path

from browser import ENTER, TAB, Browser

# Runs before the page. It records errors, counts `writes`, and lets a test hold requests back (`held`) or answer them (`fake`).
PROBE = """{
  const fail = (what) => sessionStorage.failures = `${sessionStorage.failures ?? ''} ${what}`;
  addEventListener('error', (event) => fail(event.error?.stack ?? event.message));
  addEventListener('unhandledrejection', (event) => fail(event.reason.stack));
  const defaultIcon = `${location.origin}/favicon.ico`;  // Firefox itself asks for it on the server's plain pages of refusal.
  addEventListener('securitypolicyviolation', ({violatedDirective: rule, blockedURI}) =>
      (window.parsesInlineCode && rule.endsWith('-attr')) || blockedURI === defaultIcon || fail(`${rule} ${blockedURI}`));
  const real = fetch;
  window.writes = 0;
  const send = async (to, how) => {
    window.writes += Boolean(how?.method);
    window.credentials = new Request(to, how).credentials;
    const answer = window.fake?.(to) ?? await real(to, how);
    const json = await answer.clone().json().catch(() => ({}));
    return Object.assign(answer, {json: async () => json});
  };
  window.fetch = (to, how) => !window.held ? send(to, how) : new Promise((resolve) => held.push(async () => resolve(await send(to, how))));
}"""


class Page(Browser):
    def settle(self) -> None:
        self.wait("typeof visit === 'object' && visit?.shownAddress === currentAddress().base")

    def go(self, view: str, query: str = "", repository: str = "platform/billing") -> None:
        self.run("navigate(kRoot + arguments[0])", f"{repository}.git/-/{view}?{query}")
        self.settle()

    def follow(self, label: str) -> None:
        self.click(label)
        self.settle()

    def back(self) -> None:
        self.run("return new Promise((resolve) => { addEventListener('popstate', () => resolve()); history.back(); })")
        self.settle()

    def texts(self, selector: str) -> list[str]:
        return list(self.value("all(arguments[0]).map((it) => it.textContent)", selector))

    def wait_in_window(self, element: str) -> None:
        self.wait("((box) => box?.bottom > 0 && box.top < innerHeight)(document.getElementById(arguments[0])?.getBoundingClientRect())", element)

    def move_to(self, selector: str) -> dict[str, object]:
        """Scrolls to the element, and returns the action that moves a pointer to its middle."""
        self.run("one(arguments[0]).scrollIntoView({block: 'nearest'})", selector)
        box = self.value("one(arguments[0]).getBoundingClientRect().toJSON()", selector)
        return {"type": "pointerMove", "x": round(box["x"] + box["width"] / 2), "y": round(box["y"] + box["height"] / 2)}

    def enter(self, text: str) -> None:
        self.paste(text)
        self.press(ENTER)

    def check_widths(self) -> None:
        for width in (360, 1100):
            self.resize(width, 760)
            self.wait("innerWidth === arguments[0]", width)
            overflow = self.value("document.documentElement.scrollWidth - document.documentElement.clientWidth")
            assert overflow <= 0, f"{self.value('location.href')} is wider than {width} pixels"
            assert self.value("all('.id, time').every((it) => it.getClientRects().length < 2)"), "ids and dates take one line"

    def download(self, name: str) -> bytes:
        with tempfile.TemporaryDirectory() as folder:
            saved = Path(folder, name)
            self.engine.save_downloads_in(folder)
            self.click("Download")
            self.until(lambda: os.listdir(folder) == [name] and saved.stat().st_size > 0, "the download")
            return saved.read_bytes()

    def load(self, url: str) -> None:
        self.open(url)
        self.settle()

    def fill(self, values: dict[str, str]) -> None:
        """Fills the fields with these labels."""
        script = """const {control} = all('label').find((it) => it.textContent === arguments[0]);
            control.value = arguments[1];
            control.dispatchEvent(new Event('input'));"""
        for name, value in values.items():
            self.run(script, name, value)

    def submit(self, label: str, values: dict[str, str]) -> None:
        self.fill(values)
        self.click(label)

    def tab_to(self, label: str) -> None:
        """Presses Tab until the control with this label has the focus."""
        script = "((it) => it.ariaLabel ?? it.labels?.[0]?.textContent ?? it.textContent)(document.activeElement)"
        for _ in range(100):
            if self.value(script) == label:
                return
            self.press(TAB)
        raise AssertionError(f"the keyboard does not reach {label!r}:\n{self.text()}")

    def type_into(self, label: str, text: str) -> None:
        """Replaces the text of a field, chooses an option, or presses a checkbox with a space."""
        self.tab_to(label)
        if self.value("document.activeElement.matches('select, [type=checkbox]')"):
            self.press(text)
        else:
            self.run("document.activeElement.select()")
            self.paste(text)


def run_scenarios(scenarios: list[Callable[[Page], None]], accepts_questions: bool = False) -> None:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        page = Page(profile, accepts_questions)
        try:
            page.engine.run_before_each_page(PROBE)
            page.resize(1100, 760)
            page.scheme("light")
            for scenario in scenarios:
                scenario(page)
                assert not (failures := page.value("sessionStorage.failures")), f"{scenario.__name__}: {failures}"
                hosts = set(page.value("performance.getEntriesByType('resource').map((entry) => new URL(entry.name).origin)"))
                assert hosts <= {page.value("location.origin")}, f"a request went to another host: {hosts}"
        finally:
            page.close()
