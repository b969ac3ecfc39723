"""Makes ordinary mistakes in the forms. The cluster of refusals.sh has team/tool, and the webhook ci for other/.

usage: page_refusals.py URL TOKEN TOKEN_THAT_EXPIRES
"""

import http.server
import re
import sys
import threading

from page_driver import Page, run_scenarios

URL, TOKEN, EXPIRING_TOKEN = sys.argv[1:]
TOOL = "team/tool.git/-/"


class Doorman(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(401)
        self.send_header("WWW-Authenticate", "Basic")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


doorman = http.server.HTTPServer(("127.0.0.1", 0), Doorman)
threading.Thread(target=doorman.serve_forever, daemon=True).start()
OTHER = f"http://127.0.0.1:{doorman.server_port}"


def api(page: Page, method: str, path: str, **body: object) -> dict:
    return page.value("ask(arguments[0], {method: arguments[1], body: arguments[2]})", path, method, body or None)


def show(page: Page, address: str) -> None:
    page.run("navigate(kRoot + arguments[0])", address)
    page.settle()


def send(page: Page, address: str, button: str, values: dict[str, str], agrees: bool = True) -> str:
    """Returns the report or the refusal."""
    show(page, address)
    page.run("window.asked = ''; window.confirm = (question) => (asked += question, arguments[0])", agrees)
    page.submit(button, values)
    page.wait("one('.outcome .warning, .report')")
    return "".join(page.texts(".outcome .warning, .report"))


def check_marked(page: Page, label: str) -> None:
    assert page.value("all('[aria-invalid]').map((it) => [it.labels[0].textContent, it === document.activeElement])") == [[label, True]], page.text()
    assert not re.search(" --[a-z]", "".join(page.texts(".outcome"))), page.text()


def refusal_names_and_marks_its_field(page: Page) -> None:
    page.load(URL)
    page.run("return signIn(arguments[0])", TOKEN)
    mirror = {"Name": "out", "Direction": "push", "URL": f"{OTHER}/tool"}
    for address, button, values, label, text in [
        ("-/new", "Create repository", {"Name": "team/tool"}, "Name", "Name: repository team/tool exists"),
        ("-/users", "Create user", {"Name": "ann"}, "Name", "Name: the name ann is in use"),
        ("-/grants", "Grant", {"User or group": "zed", "Scope": "team/"}, "User or group", "User or group: there is no"),
        (TOOL + "mirror", "Add mirror", {**mirror, "URL": "git@127.0.0.1:tool", "Host keys": "x"}, "Host keys", "SSH needs “Host keys”"),
        (TOOL + "mirror", "Add mirror", {**mirror, "Interval": "40d"}, "Interval", "Interval: the interval"),
        (TOOL + "mirror", "Add mirror", {**mirror, "URL": f"{OTHER}/tool?token"}, "URL", "give a token with “Credential”"),
    ]:
        assert text in send(page, address, button, values), page.text()
        check_marked(page, label)
    page.check_widths()
    page.paste("x")
    assert not page.texts("[aria-invalid]"), "a correction ends the mark"


def stored_secret_is_asked_for_again(page: Page) -> None:
    api(page, "POST", "webhooks", name="own", url=OTHER, scope="team/tool", authorization="Bearer sesame")
    refusal = send(page, TOOL + "webhook?name=own", "Save webhook", {"URL": OTHER.replace("http", "https")})
    assert "again with “Authorization header”, or remove it with “Remove the stored authorization”" in refusal, refusal
    check_marked(page, "Authorization header (optional)")


def failing_mirror_names_the_field(page: Page) -> None:
    api(page, "POST", "mirrors?repository=team/tool", name="out", direction="push", url=f"{OTHER}/tool")
    show(page, TOOL + "mirrors")
    page.click("Sync now")
    page.wait_for("to store a new one, set “Credential”")


def name_of_another_repository_is_taken_after_a_question(page: Page) -> None:
    for name in ("one", "two", "three"):
        api(page, "POST", "repositories", name=f"lab/{name}")
        api(page, "POST", f"repositories/lab/{name}.git/rename", name=f"lab/new-{name}")
    api(page, "POST", "repositories", name="lab/gone")
    api(page, "PUT", "grants", subject="cat", level="read", scope="lab/gone")
    api(page, "DELETE", "repositories/lab/gone.git")
    assert "Choose a new one" in send(page, "-/new", "Create repository", {"Name": "lab/one"}, agrees=False)
    check_marked(page, "Name")
    page.run("window.confirm = () => true")
    page.click("Create repository")
    page.wait("location.pathname.startsWith('/lab/one')")
    assert api(page, "GET", "repositories/lab/one.git")["name"] == "lab/one"
    for address, button, name, report in [
        (TOOL + "fork", "Create fork", "lab/two", "lab/two is a new fork"),
        (TOOL + "fork", "Create fork", "lab/gone", "lab/gone is a new fork"),
        ("lab/two.git/-/rename", "Rename repository", "lab/three", "lab/two is now lab/three"),
    ]:
        assert report in send(page, address, button, {"New name": name}) and "Take the name?" in page.value("asked"), page.text()


def quota_needs_a_unit_and_keeps_it(page: Page) -> None:
    assert "such as 20g" in send(page, "-/quotas", "Set quota", {"Scope": "team/", "Total size": "20"})
    check_marked(page, "Total size")
    assert "is set" in send(page, "-/quotas", "Set quota", {"Scope": "team/", "Total size": "1.1g", "Size of each": "1181116007b"})
    page.click("Edit")
    assert page.value("all('form input').map((it) => it.value)") == ["team/", "1.1g", "1181116007b", ""]


def token_asks_about_a_scope_without_its_slash(page: Page) -> None:
    assert "write team/ with the slash" in send(page, "-/account", "Create token", {"Name": "a", "Scope": "team"}, agrees=False)
    check_marked(page, "Scope")
    for name, scope in {"a": "team/", "b": "team/tool", "c": "*"}.items():
        report = send(page, "-/account", "Create token", {"Name": name, "Scope": scope}, agrees=False)
        assert f"This is the token {name}" in report and "It expires" not in report, report


def deleted_user_leaves_a_rule(page: Page) -> None:
    api(page, "POST", "users", name="dan")
    assert "main" in send(page, TOOL + "settings", "Save rule", {"Branch or pattern": "main", "May push": "dan"})
    show(page, "-/user?name=dan")
    page.click("Delete user")
    page.wait_for("The rule for main in team/tool still names dan")


def shortened_expiry_is_explained(page: Page) -> None:
    page.run("return signIn(arguments[0])", EXPIRING_TOKEN)
    for address, button, values in [
        ("-/account", "Create token", {"Name": "endless", "Days (empty: no end)": ""}),
        ("-/users", "Create user", {"Name": "build", "Kind": "robot"}),
    ]:
        assert re.search(r"It expires on .*\d{4}.*, because it cannot outlive", send(page, address, button, values)), page.text()
        page.check_widths()


run_scenarios(
    [
        refusal_names_and_marks_its_field,
        stored_secret_is_asked_for_again,
        failing_mirror_names_the_field,
        name_of_another_repository_is_taken_after_a_question,
        quota_needs_a_unit_and_keeps_it,
        token_asks_about_a_scope_without_its_slash,
        deleted_user_leaves_a_rule,
        shortened_expiry_is_explained,
    ]
)
