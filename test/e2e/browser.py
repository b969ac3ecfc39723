"""A headless browser: Chromium, or Firefox with QUORATE_BROWSER=firefox."""

import os
import time
from collections.abc import Callable
from typing import Any

from chromium import Chromium
from firefox import Firefox

TAB = "\ue004"
ENTER = "\ue007"
ESCAPE = "\ue00c"
DOWN = "\ue015"
ENGINES: dict[str, type[Chromium | Firefox]] = {"chromium": Chromium, "firefox": Firefox}


class Browser:
    def __init__(self, profile: str, accepts_questions: bool = False) -> None:
        self.engine = ENGINES[os.environ.get("QUORATE_BROWSER", "chromium")](profile, accepts_questions)

    def call(self, path: str, body: object = None) -> Any:
        """Sends a command of WebDriver."""
        return self.engine.call(path, body)

    def run(self, script: str, *arguments: object) -> Any:
        """The script can call one(SELECTOR) and all(SELECTOR)."""
        helpers = "const all = (selector) => [...document.querySelectorAll(selector)], one = (selector) => all(selector)[0];"
        return self.call("/execute/sync", {"script": helpers + script, "args": list(arguments)})

    def value(self, expression: str, *arguments: object) -> Any:
        return self.run("return " + expression, *arguments)

    def open(self, url: str) -> None:
        self.call("/url", {"url": url})

    def press(self, keys: str) -> None:
        """Types at whatever has the focus."""
        strokes = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": strokes}]})

    def paste(self, text: str) -> None:
        self.engine.paste(text)

    def text(self) -> str:
        return str(self.value("document.body.innerText"))

    def until(self, condition: Callable[[], object], what: str) -> None:
        deadline = time.monotonic() + 60
        while not condition():
            assert time.monotonic() < deadline, f"waited in vain for {what} at {self.value('location.href')}:\n{self.text()[:2000]}"
            time.sleep(0.05)

    def wait(self, expression: str, *arguments: object) -> None:
        self.until(lambda: self.value(f"Boolean({expression})", *arguments), f"{expression} {arguments}")

    def wait_for(self, text: str) -> None:
        self.wait("document.body.innerText.includes(arguments[0])", text)

    def click(self, label: str) -> None:
        """Waits for a link or a button with this text."""
        script = "const it = all('a, button').find((it) => it.textContent === arguments[0]); it?.focus(); it?.click(); return !!it"
        self.until(lambda: self.run(script, label), f"{label!r} to click")

    def point(self, label: str) -> None:
        """Like click(), but with the mouse, which misses a control that is hidden or covered."""
        script = """const it = all('a, button').find((it) => [it.textContent, it.ariaLabel].includes(arguments[0]) && it.checkVisibility());
            it?.scrollIntoView({block: 'center'});
            const box = it?.getClientRects()[0];
            return box && {x: Math.round(box.x + box.width / 2), y: Math.round(box.y + box.height / 2)};"""
        self.until(lambda: self.run(script, label), f"{label!r} to point at")
        steps = [{"type": "pointerMove", **self.run(script, label)}, {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0}]
        self.call("/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": steps}]})

    def resize(self, width: int, height: int) -> None:
        self.engine.resize(width, height)

    def scheme(self, name: str) -> None:
        self.engine.scheme(name)

    def close(self) -> None:
        self.engine.close()
