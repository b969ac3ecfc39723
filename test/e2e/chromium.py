"""Drives headless Chromium through chromedriver, which speaks WebDriver."""

import json
import os
import subprocess
import urllib.error
import urllib.request
from typing import Any


class Chromium:
    def __init__(self, profile: str, accepts_questions: bool) -> None:
        self.accepts_questions = accepts_questions
        # With port 0 the driver takes a free port of ::1, and exits if 127.0.0.1 has that number in use.
        port = os.environ["CHROMEDRIVER_PORT"]
        self.driver = subprocess.Popen(["chromedriver", f"--port={port}"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert any("started successfully" in line for line in self.driver.stdout or []), f"chromedriver did not start on port {port}"
        self.base = f"http://127.0.0.1:{port}/session"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run"]
        local = ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
        # Root usually means a container, whose /dev/shm has only 64 MB.
        root = ["--no-sandbox", "--disable-dev-shm-usage"] if os.geteuid() == 0 else []
        options = {"args": ["--headless=new", "--disable-gpu", f"--user-data-dir={profile}", *quiet, *local, *root]}
        # The tests make their own certificates.
        wanted = {"acceptInsecureCerts": True, "unhandledPromptBehavior": "accept" if accepts_questions else "dismiss and notify"}
        session = self.call("", {"capabilities": {"alwaysMatch": {**wanted, "goog:chromeOptions": options}}})
        self.base += "/" + session["sessionId"]
        self.call("/timeouts", {"script": 100_000})  # Some scripts wait for the server, and the default is 30 seconds.

    def call(self, path: str, body: object = None, method: str | None = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.base + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with self.opener.open(request, timeout=120) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            failure = json.load(error)["value"]
        # The driver answers a question only before a command. One that opens during a script aborts that script.
        assert self.accepts_questions and failure["error"] == "unexpected alert open", failure["message"]
        return self.call(path, body, method) if path == "/execute/sync" else None

    def command(self, name: str, **parameters: object) -> Any:
        return self.call("/goog/cdp/execute", {"cmd": name, "params": parameters})

    def run_before_each_page(self, script: str) -> None:
        self.command("Page.addScriptToEvaluateOnNewDocument", source=script)

    def paste(self, text: str) -> None:
        self.command("Input.insertText", text=text)

    def resize(self, width: int, height: int) -> None:
        self.command("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def scheme(self, name: str) -> None:
        self.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": name}])

    def set_time_zone(self, name: str) -> None:
        self.command("Emulation.setTimezoneOverride", timezoneId=name)

    def save_downloads_in(self, folder: str) -> None:
        self.command("Browser.setDownloadBehavior", behavior="allow", downloadPath=folder)

    def close(self) -> None:
        """Ends the browser, too. It would outlive the driver."""
        self.call("", method="DELETE")
        self.driver.terminate()
        self.driver.wait()
