#!/usr/bin/env python3
"""Drives the page in headless Chromium, through chromedriver's own protocol (WebDriver).

usage: page.py URL TOKEN FOLDER      puts screenshots into FOLDER
"""

import base64
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request

ENTER = "\ue007"
TAB = "\ue004"
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # The key that the standard gives references to elements.


class Browser:
    def __init__(self, profile):
        self.driver = subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        port = next(found[1] for line in self.driver.stdout if (found := re.search(r"successfully on port (\d+)", line)))
        self.base = f"http://127.0.0.1:{port}/session"
        quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run"]
        root = ["--no-sandbox"] if os.geteuid() == 0 else []
        options = {"args": ["--headless=new", "--disable-gpu", f"--user-data-dir={profile}", *quiet, *root]}
        session = self.post("", {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options}}})
        self.base += "/" + session["sessionId"]

    def post(self, path, body):
        request = urllib.request.Request(self.base + path, json.dumps(body).encode(), {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return json.load(answer)["value"]

    def run(self, script, *arguments):
        return self.post("/execute/sync", {"script": script, "args": list(arguments)})

    def command(self, name, **parameters):
        return self.post("/goog/cdp/execute", {"cmd": name, "params": parameters})

    def open(self, url):
        self.post("/url", {"url": url})

    def press(self, keys):
        """Types at whatever has the focus."""
        focused = self.run("return document.activeElement")
        self.post(f"/element/{focused[ELEMENT]}/value", {"text": keys})

    def text(self):
        return self.run("return document.body.innerText")

    def wait_for(self, wanted):
        for _ in range(200):
            if wanted in self.text():
                return
            time.sleep(0.05)
        sys.exit(f"the page never shows {wanted!r}, but:\n{self.text()}")

    def click(self, label):
        """Waits for a link or a button with this text."""
        script = "const it = [...document.querySelectorAll('a, button')].find((one) => one.textContent === arguments[0]); it?.click(); return !!it"
        until(lambda: self.run(script, label), f"there is {label!r} to click")

    def resize(self, width, height):
        self.command("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def scheme(self, name):
        self.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": name}])

    def picture(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.command("Page.captureScreenshot")["data"]))

    def close(self):
        """Ends the browser, too. It would outlive the driver."""
        request = urllib.request.Request(self.base, method="DELETE")
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()
        self.driver.terminate()
        self.driver.wait()


def check(condition, what):
    if not condition:
        sys.exit(f"failed: {what}")


def until(condition, what):
    for _ in range(600):
        if condition():
            return
        time.sleep(0.05)
    check(False, what)


def check_widths(browser):
    for width in (360, 1100):
        browser.resize(width, 760)
        overflow = browser.run("return document.documentElement.scrollWidth - document.documentElement.clientWidth")
        check(overflow <= 0, f"nothing of {browser.run('return location.hash')} is wider than {width} pixels")


def browse(browser, folder):
    """Begins and ends on the page of the repository."""
    browser.click("docs/")
    browser.click("<b>note.html")
    browser.wait_for('<img src=x onerror="window.ran=1">')
    check(browser.run("return !window.ran && !document.querySelector('main img, main b')"), "contents and names stay text")
    browser.click("docs")
    browser.click("caf\ufffd #1?.txt")
    browser.wait_for("größer")

    browser.click("HEAD")
    browser.click("src/")
    browser.click("tax.py")
    browser.wait_for("def tax(amount, country):")
    check_widths(browser)
    with tempfile.TemporaryDirectory() as downloads:
        browser.command("Browser.setDownloadBehavior", behavior="allow", downloadPath=downloads)
        browser.click("Download")
        until(lambda: os.listdir(downloads) == ["tax.py"] and os.path.getsize(f"{downloads}/tax.py") > 0, "the file is downloaded")
    browser.click("Blame")
    browser.wait_for("Compute taxes")
    check_widths(browser)
    browser.picture(f"{folder}/blame.png")
    browser.click("History")
    browser.wait_for("Subject")
    browser.run("document.querySelector('tbody a').click()")
    browser.wait_for("+    return round(amount")
    check("Invoices showed <long> fractions." in browser.text(), "the message is shown")
    check_widths(browser)
    browser.picture(f"{folder}/commit.png")
    browser.click("Overview")
    browser.wait_for("ann/first")


def manage_credentials(browser, folder):
    browser.run("window.confirm = () => true")
    browser.click("Tokens and keys")
    browser.wait_for("SSH keys")
    browser.run("document.getElementById('token-name').focus()")
    browser.press("laptop" + ENTER)
    browser.wait_for("never shown again")
    check(browser.run("return document.activeElement.value").startswith("qrt_"), "the new token is ready to copy")
    check_widths(browser)
    browser.run("document.getElementById('key-name').value = 'desk'; document.getElementById('key').focus()")
    browser.press("nonsense" + ENTER)
    until(lambda: browser.run("return document.querySelector('form:last-child .warning').textContent"), "a wrong key is refused")
    browser.run("document.getElementById('key').value = ''")
    browser.press("ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + b"k" * 32).decode() + ENTER)
    browser.wait_for("The key desk was added.")
    browser.picture(f"{folder}/account.png")
    browser.click("Remove")
    browser.wait_for("The key desk is gone.")
    browser.run("[...document.querySelectorAll('tr')].find((row) => row.cells[0].textContent === 'laptop').querySelector('button').click()")
    browser.wait_for("The token laptop is gone.")


def main():
    url, token, folder = sys.argv[1:]
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        browser = Browser(profile)
        try:
            visit(browser, url, token, folder)
        finally:
            browser.close()


def visit(browser, url, token, folder):
    browser.resize(1100, 760)
    browser.scheme("light")
    browser.open(url)
    browser.wait_for("Sign in")
    browser.press("qrt_wrong" + ENTER)
    browser.wait_for("invalid token")
    browser.press(token + ENTER)
    browser.wait_for("4 of 4 repositories")
    browser.wait_for(" objects")

    # By keyboard alone: to the search field, then to the first repository that is found.
    browser.run("document.getElementById('search').focus()")
    browser.press("BILL")
    browser.wait_for("1 of 4 repositories")
    browser.press(TAB)
    browser.press(ENTER)
    browser.wait_for("ann/first")
    check("feature/search" in browser.text() and "v1.0" in browser.text(), "branches and tags are shown")
    check(browser.text().count("forced") == 1, "the forced push is marked")
    browser.wait_for("Round taxes to cents")
    browser.picture(f"{folder}/repository.png")
    browse(browser, folder)

    browser.run("document.querySelector('.skip').focus()")
    browser.press(ENTER)
    check(browser.run("return document.activeElement.id + location.hash").startswith("main#/repository/"), "skipping stays here")

    check_widths(browser)
    manage_credentials(browser, folder)
    light = browser.run("return getComputedStyle(document.body).backgroundColor")
    browser.scheme("dark")
    check(light != browser.run("return getComputedStyle(document.body).backgroundColor"), "there is a dark page")

    browser.run("const real = fetch; fetch = (to, how) => { window.sent = new Request(to, how).credentials; return real(to, how); }")
    browser.open(url + "/#/cluster")
    browser.wait_for("Short of replicas")
    check(browser.run("return window.sent") == "same-origin", "a proxy gets its cookie")
    browser.wait_for("Replicas behind")
    browser.wait_for("Pushes that wait")
    browser.picture(f"{folder}/cluster.png")
    hosts = browser.run("return performance.getEntriesByType('resource').map((entry) => new URL(entry.name).origin)")
    check(set(hosts) <= {url}, f"no request to another host: {set(hosts)}")

    browser.open(url + "/platform/billing.git")
    browser.wait_for("Default branch")
    browser.run("document.getElementById('sign').click()")
    browser.wait_for("Sign in")


main()
