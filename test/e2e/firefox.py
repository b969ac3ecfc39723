"""Drives headless Firefox through WebDriver BiDi, which it speaks itself. Debian 12 has no geckodriver."""

import json
import re
import socket
import subprocess
import threading
from pathlib import Path
from typing import Any

import websocket

PREFERENCES = {
    "network.dns.disabled": True,  # It reaches only the addresses that a test names.
    "network.proxy.type": 0,
    "dom.ipc.processPrelaunch.enabled": False,
}


class Firefox:
    def __init__(self, profile: str, accepts_questions: bool) -> None:
        Path(profile, "user.js").write_text("".join(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in PREFERENCES.items()))
        # scheme() needs the access to the system.
        options = ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port=0", "--remote-allow-system-access"]
        self.process = subprocess.Popen(["firefox-esr", *options], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        said = self.process.stderr
        assert said
        port = next(int(found[1]) for line in said if (found := re.search(r"listening on ws://127.0.0.1:(\d+)", line)))
        threading.Thread(target=said.read, daemon=True).start()  # A full pipe would stop the browser.
        connection = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.socket = websocket.create_connection(f"ws://127.0.0.1:{port}/session", socket=connection, suppress_origin=True)
        wanted = {"acceptInsecureCerts": True, "unhandledPromptBehavior": "accept" if accepts_questions else "dismiss"}
        self.command("session.new", capabilities={"alwaysMatch": wanted})
        self.tab = self.command("browsingContext.create", type="tab")["context"]  # In the first tab, the address bar has the focus.

    def command(self, name: str, **parameters: object) -> Any:
        self.socket.send(json.dumps({"id": 1, "method": name, "params": parameters}))
        answer = json.loads(self.socket.recv())
        assert answer["type"] == "success", f"{name}: {answer['error']}: {answer['message']}"
        return answer["result"]

    def in_tab(self, name: str, **parameters: object) -> Any:
        return self.command(name, context=self.tab, **parameters)

    def evaluate(self, context: str, script: str, arguments: object) -> Any:
        function = f"async () => JSON.stringify(await (function() {{ {script}\n}})(...{json.dumps(arguments)}) ?? null)"
        answer = self.command("script.callFunction", functionDeclaration=function, target={"context": context}, awaitPromise=True)
        assert answer["type"] == "success", answer["exceptionDetails"]["text"]
        return json.loads(answer["result"].get("value", "null"))

    def call(self, path: str, body: Any = None) -> Any:
        """Translates the commands of classic WebDriver that the tests use."""
        match path:
            case "/execute/sync":
                return self.evaluate(self.tab, body["script"], body["args"])
            case "/actions":
                return self.in_tab("input.performActions", **body)
            case "/url":
                return self.in_tab("browsingContext.navigate", wait="complete", **body)
            case "/refresh":
                return self.in_tab("browsingContext.reload", wait="complete")
            case "/back":
                return self.in_tab("browsingContext.traverseHistory", delta=-1)
            case "/screenshot":
                return self.in_tab("browsingContext.captureScreenshot")["data"]
            case "/window/new":
                return {"handle": self.command("browsingContext.create", **body)["context"]}
            case "/window" if body is None:
                return self.tab
            case "/window":
                self.tab = body["handle"]
                return self.in_tab("browsingContext.activate")
        raise NotImplementedError(path)

    def run_before_each_page(self, script: str) -> None:
        self.command("script.addPreloadScript", functionDeclaration=f"() => {{ {script} }}", contexts=[self.tab])

    def paste(self, text: str) -> None:
        self.evaluate(self.tab, "document.execCommand('insertText', false, arguments[0])", [text])

    def resize(self, width: int, height: int) -> None:
        self.in_tab("browsingContext.setViewport", viewport={"width": width, "height": height})

    def scheme(self, name: str) -> None:
        window = self.command("browsingContext.getTree", **{"moz:scope": "chrome"})["contexts"][0]["context"]
        self.evaluate(window, "Services.prefs.setIntPref(...arguments)", ["layout.css.prefers-color-scheme.content-override", int(name == "light")])

    def set_time_zone(self, name: str) -> None:
        self.command("emulation.setTimezoneOverride", timezone=name, contexts=[self.tab])

    def save_downloads_in(self, folder: str) -> None:
        self.command("browser.setDownloadBehavior", downloadBehavior={"type": "allowed", "destinationFolder": folder})

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()
