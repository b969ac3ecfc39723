"""Drives headless Chromium through chromedriver's own protocol (WebDriver)."""

import json
import os
import re
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

TAB = "\ue004"
ENTER = "\ue007"
ESCAPE = "\ue00c"
DOWN = "\ue015"


class Browser:
    def __init__(self, profile: str) -> None:
        self.driver = subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        port = next(found[1] for line in self.driver.stdout or [] if (found := re.search(r"successfully on port (\d+)", line)))
        self.base = f"http://127.0.0.1:{port}/session"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run"]
        local = ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
        # Root usually means a container, whose /dev/shm has only 64 MB.
        root = ["--no-sandbox", "--disable-dev-shm-usage"] if os.geteuid() == 0 else []
        options = {"args": ["--headless=new", "--disable-gpu", f"--user-data-dir={profile}", *quiet, *local, *root]}
        # The tests make their own certificates.
        session = self.call("", {"capabilities": {"alwaysMatch": {"acceptInsecureCerts": True, "goog:chromeOptions": options}}})
        self.base += "/" + session["sessionId"]

    def call(self, path: str, body: object = None, method: str | None = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with self.opener.open(request, timeout=120) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(json.load(error)["value"]["message"]) from None

    def run(self, script: str, *arguments: object) -> Any:
        """The script can call one(SELECTOR) and all(SELECTOR)."""
        helpers = "const all = (selector) => [...document.querySelectorAll(selector)], one = (selector) => all(selector)[0];"
        return self.call("/execute/sync", {"script": helpers + script, "args": list(arguments)})

    def value(self, expression: str, *arguments: object) -> Any:
        return self.run("return " + expression, *arguments)

    def command(self, name: str, **parameters: object) -> Any:
        return self.call("/goog/cdp/execute", {"cmd": name, "params": parameters})

    def open(self, url: str) -> None:
        self.call("/url", {"url": url})

    def press(self, keys: str) -> None:
        """Types at whatever has the focus."""
        strokes = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": strokes}]})

    def paste(self, text: str) -> None:
        self.command("Input.insertText", text=text)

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

    def resize(self, width: int, height: int) -> None:
        self.command("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def scheme(self, name: str) -> None:
        self.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": name}])

    def close(self) -> None:
        """Ends the browser, too. It would outlive the driver."""
        self.call("", method="DELETE")
        self.driver.terminate()
        self.driver.wait()
