"""Manages a team on the page. The server of page_manage.sh has the repository team/tool, and no user yet.

usage: page_manage.py URL URL_OF_ANOTHER_GIT_SERVER UNUSED_PORT FOLDER
"""

import http.server
import shutil
import subprocess
import sys
import threading
from dataclasses import dataclass, field
from pathlib import Path

from browser import ENTER
from page_driver import Page, run_scenarios

URL, SOURCE, UNUSED_PORT, FOLDER = sys.argv[1:]
MARKUP = '"><i id=injected>'
TOOL = "team/tool.git/-/"
PUBLIC_KEY = " ".join(Path(FOLDER, "key.pub").read_text().split()[:2])
PRIVATE_KEY = Path(FOLDER, "key").read_text()
SECRETS = ["hush", "s3cret", "letmein", PRIVATE_KEY.splitlines()[2]]
tokens: dict[str, str] = {}


class Receiver(http.server.BaseHTTPRequestHandler):
    status = 503
    accepted: list[str] = []  # The header Authorization of each event.

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        if (status := Receiver.status) == 200:
            Receiver.accepted.append(self.headers["Authorization"])
        self.send_response(status)
        self.send_header("Retry-After", "3600")  # Only the buttons cause another attempt.
        self.end_headers()
        self.wfile.write(MARKUP.encode())

    def log_message(self, *_: object) -> None:
        pass


receiver = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
threading.Thread(target=receiver.serve_forever, daemon=True).start()


@dataclass
class Form:
    """Each refusal changes one of the values, and names a part of the message."""

    address: str
    button: str
    values: dict[str, str]
    refusals: list[tuple[str, str, str]]
    report: str
    asks: str = ""
    shows: list[str] = field(default_factory=list)


@dataclass
class Button:
    address: str
    label: str
    asks: str
    report: str


def check_secrets(page: Page) -> None:
    shown = page.value("document.body.innerHTML + all('input, textarea').map((it) => it.value) + JSON.stringify(sessionStorage)")
    assert not [secret for secret in SECRETS if secret in shown], "a secret is never shown again"


def check_page(page: Page) -> None:
    assert not page.texts("#injected"), "markup stays text"
    check_secrets(page)
    page.check_widths()


def show(page: Page, address: str) -> None:
    page.run("navigate(kRoot + arguments[0])", address)
    page.settle()


def become(page: Page, user: str) -> None:
    show(page, "-/account")
    page.run("return signIn(arguments[0])", tokens[user])
    page.settle()


def api(page: Page, method: str, path: str, **body: object) -> dict:
    return page.value("ask(arguments[0], {method: arguments[1], body: arguments[2]})", path, method, body)


def answer(page: Page, agrees: bool) -> None:
    page.run("window.asked = ''; window.confirm = (question) => (asked = question, arguments[0])", agrees)


def press_and_confirm(page: Page, asks: str, report: str) -> None:
    """Presses the button that has the focus. A question must come first, and a refusal of it must send nothing."""
    if asks:
        answer(page, False)
        page.run("window.writes = 0")
        page.press(ENTER)
        page.wait("(asked || writes) && !one('button[aria-busy=true]')")
        assert asks in page.value("asked") and not page.value("writes"), page.value("asked")
    answer(page, True)
    page.press(ENTER)
    page.wait("one('.report, .outcome .warning')")
    assert report in "".join(page.texts(".report")) and bool(asks) == bool(page.value("asked")), page.text()
    assert page.value("one('.report').contains(document.activeElement)"), "the keyboard continues at the report"


def check(page: Page, *steps: Form | Button) -> None:
    for step in steps:
        show(page, step.address)
        if isinstance(step, Form):
            check_secrets(page)
            answer(page, True)
            for name, value, message in step.refusals:
                page.submit(step.button, {**step.values, name: value})
                page.wait("one('.outcome .warning, .report')")
                assert message in "".join(page.texts(".outcome .warning")), (step.button, name, page.text())
                assert not page.texts("#injected"), "markup stays text"
            page.check_widths()
            show(page, step.address)
            for name, value in step.values.items():
                page.type_into(name, value)
        page.tab_to(step.button if isinstance(step, Form) else step.label)
        press_and_confirm(page, step.asks, step.report)
        for text in step.shows if isinstance(step, Form) else []:
            page.wait_for(text)
        check_page(page)


def named_badly(name: str = "Name") -> tuple[str, str, str]:
    return name, MARKUP, f"'{MARKUP}' cannot be a name"


def push(message: str, repository: str = "team/tool") -> None:
    git = ["git", "-C", f"{FOLDER}/w"]
    subprocess.run([*git, "commit", "--quiet", "--allow-empty", "--message", message], check=True)
    subprocess.run([*git, "push", "--quiet", URL.replace("//", f"//ann:{tokens['ann']}@") + f"/{repository}", "main"], check=True)


def first_user_sees_the_token_although_the_server_closes(page: Page) -> None:
    page.load(URL)
    check(page, Form("-/users", "Create user", {"Name": "ann"}, [], "you are signed in with this one", shows=["Sign out"]))
    tokens["ann"] = page.value("document.activeElement.value")
    become(page, "ann")
    assert not page.texts(".report")


def administrator_builds_a_team(page: Page) -> None:
    check(page, Form("-/users", "Create user", {"Name": "Bob"}, [named_badly(), ("Name", "ann", "in use")], "The user bob is created"))
    tokens["bob"] = page.value("document.activeElement.value")
    for user in ("cat", "dan", "eve"):
        tokens[user] = api(page, "POST", "users", name=user, token="first")["token"]
    api(page, "PUT", "grants", subject="eve", level="admin", scope="team/tool")
    grant = {"User or group": "cat", "Level": "admin", "Scope": "team/"}
    key = {"Name of the key": "desk", "Public key": PUBLIC_KEY}
    quota = {"Scope": "team/", "Total size": "1.5 GiB", "Size of each": "500m", "Repositories": "20"}
    check(
        page,
        Form("-/users", "Create user", {"Name": "build", "Kind": "Robot"}, [], "never shown again", shows=["build robot"]),
        Form("-/user?name=build", "Create token", {"Name": "nightly"}, [named_badly(), ("Scope", "team/*", "no wildcards")], "the token nightly"),
        Button("-/user?name=build", "Revoke: first", "Revoke the token first?", "The token first is gone."),
        Form("-/user?name=build", "Add key", key, [named_badly("Name of the key"), ("Public key", MARKUP, "key")], "The key desk was added."),
        Button("-/user?name=ann", "Delete user: ann", "That is you.", "only administrator"),
        Button("-/user?name=dan", "Make administrator: dan", "do everything", "dan is now an administrator."),
        Button("-/user?name=dan", "Make member: dan", "Take the rights", "dan is no longer an administrator."),
        Form("-/groups", "Create group", {"Name": "devs"}, [named_badly(), ("Name", "bob", "in use")], "The group devs is created."),
        Form(
            "-/group?name=devs",
            "Add member",
            {"User": "bob"},
            [named_badly("User"), ("User", "..", "no user"), ("User", "zed", "zed")],
            "bob is in devs.",
        ),
        Form("-/grants", "Grant", grant, [named_badly("User or group"), ("Scope", "team/*", "no wildcards")], "cat has admin on team/."),
        Form("-/grants", "Grant", {**grant, "Scope": MARKUP}, [], f"cat has admin on {MARKUP}. Warning: "),
        Button("-/grants", f"Revoke: cat on {MARKUP}", "Revoke admin", "is revoked."),
        Form(
            "-/quotas",
            "Set quota",
            quota,
            [("Total size", MARKUP, "not a size"), ("Size of each", MARKUP, "not a size"), ("Scope", "team", "only a prefix")],
            "The quota for team/ is set.",
            shows=["of 1.5 GiB", "of 500.0 MiB", "1 of 20"],
        ),
        Form("-/quotas", "Set quota", {"Scope": MARKUP, "Total size": "0"}, [("Total size", "", "at least one limit")], f"for {MARKUP} is set"),
        Button("-/quotas", f"Remove: {MARKUP}", "Remove the quota", "is removed."),
    )
    page.tab_to("Edit: team/")
    page.press(ENTER)
    assert page.value("all('form input').map((it) => it.value)") == ["team/", "1.5g", "500m", "20"]


def owner_grants_access(page: Page) -> None:
    become(page, "cat")
    grant = {"User or group": "devs", "Level": "write", "Scope": "team/"}
    check(
        page,
        Form(
            TOOL + "access",
            "Grant",
            grant,
            [named_badly("User or group"), ("User or group", "zed", "no user or group zed")],
            "devs has write on team/.",
        ),
        Form(TOOL + "access", "Grant", {"User or group": "dan"}, [], "dan has read on team/tool."),
        Form(TOOL + "access", "Grant", {"User or group": "anonymous"}, [], "anonymous has read", asks="without a token"),
        Button(TOOL + "access", "Revoke: anonymous on team/tool", "Revoke read", "is revoked."),
    )
    assert page.texts("[data-head='User or group']") == ["dan", "eve", "cat", "devs"]
    assert page.texts("[name=scope] option") == ["team/tool", "team/"]


def webhook_fails_and_is_redelivered(page: Page) -> None:
    hook = {
        "Name": "ci",
        "URL": f"http://127.0.0.1:{receiver.server_port}/hook",
        "Scope": "team/",
        "Secret (optional)": "hush" + MARKUP,
        "Authorization header (optional)": "Bearer letmein" + MARKUP,
    }
    refusals = [named_badly(), ("URL", MARKUP, "URL"), ("URL", f"http://localhost:{UNUSED_PORT}/", "not in [webhooks] allow")]
    check(page, Form(TOOL + "webhook", "Add webhook", hook, refusals, "The webhook ci is added.", shows=["signed, with an Authorization header"]))
    push("two")
    push("three")
    show(page, TOOL + "webhooks")
    page.wait("one('.card-list .notice')?.textContent.includes('503')")
    check_page(page)
    check(page, Button(TOOL + "webhooks", "Skip event: ci", "Drop the event", "ci has skipped one event."))
    page.wait("one('.card-list .notice') && main.innerText.includes('skipped by cat')")
    Receiver.status = 200
    page.tab_to("Retry now: ci")
    page.run("one('.report').remove()")
    press_and_confirm(page, "", "ci is being called again.")
    page.wait_for("up to date")
    assert set(Receiver.accepted) == {"Bearer letmein" + MARKUP}
    before = len(Receiver.accepted)
    check(page, Form(TOOL + "redeliver?name=ci", "Send again", {}, [], "ci is being called again."))
    page.until(lambda: len(Receiver.accepted) > before, "the redelivery")
    show(page, TOOL + "redeliver?name=ci")
    page.run("one('[name=from] option').value = 999")
    page.click("Send again")
    page.wait_for("the last entry of team/tool is")


def webhook_is_changed_without_showing_a_secret(page: Page) -> None:
    form = TOOL + "webhook?name=ci"
    with_password = {"URL": f"http://ci:s3cret@127.0.0.1:{receiver.server_port}/", "Remove the stored authorization": " "}
    skips = {"If the receiver refuses an event": "skip"}
    check(
        page,
        Form(form, "Save webhook", with_password, [("URL", MARKUP, "URL")], "The webhook ci is saved.", shows=["http://…@127.0.0.1"]),
        Form(form, "Save webhook", skips, [("URL", "http://…@127.0.0.1/other", "write the URL with them")], "is saved."),
    )
    assert page.texts(".card-facts dd")[2:4] == ["signed", "skip"]
    push("four")
    page.until(lambda: Receiver.accepted[-1] == "Basic Y2k6czNjcmV0", "an event with the password")


def mirrors_are_added_changed_and_synced(page: Page) -> None:
    api(page, "POST", "repositories", name="team/copy")
    form, mirrors = "team/copy.git/-/mirror", "team/copy.git/-/mirrors"
    pull = {"Name": "old", "URL": SOURCE, "Credential (optional)": "ann:s3cret" + MARKUP, "References": "refs/heads/*, refs/tags/*", "Interval": "1d"}
    refusals = [named_badly(), ("URL", MARKUP, "URL"), ("References", MARKUP, "refs/"), ("Interval", MARKUP, "not an interval")]
    ssh = {
        "Name": "out",
        "Direction": "push",
        "URL": f"ssh://git@127.0.0.1:{UNUSED_PORT}/tool.git",
        "Host keys": f"[127.0.0.1]:{UNUSED_PORT} {PUBLIC_KEY}",
        "Private key (optional)": PRIVATE_KEY,
        "Copy LFS files": " ",
    }
    check(
        page,
        Form(form, "Add mirror", pull, refusals, "The mirror old is added.", asks="rewinds and deletes references of team/copy", shows=["failing"]),
        Button(mirrors, "Sync now: old", "", "its state is failing"),
        Form(form + "?name=old", "Save mirror", {"Credential (optional)": "ann:s3cret/!"}, [("Interval", "31d", "30 days")], "is saved."),
        Form(form + "?name=old", "Save mirror", {"Interval": "2h"}, [("URL", MARKUP, "URL")], "is saved.", shows=["2h"]),
        Button(mirrors, "Sync now: old", "", "The mirror old is in sync."),
        Form(
            form,
            "Add mirror",
            ssh,
            [("Host keys", MARKUP, "key"), ("Private key (optional)", MARKUP, "key")],
            "The mirror out is added.",
            shows=["left out"],
        ),
    )
    assert page.value("one('.card-list .copyable input').value").startswith(PUBLIC_KEY)
    source = Path(FOLDER, "trash/old/private/tool.git")
    shutil.rmtree(source)
    subprocess.run(["git", "init", "--quiet", "--bare", source], check=True)
    check(
        page,
        Button(mirrors, "Remove: out", "Remove the mirror out", "The mirror out is removed."),
        Button(mirrors, "Sync now: old", "", "its state is stopped"),
        Button(mirrors, "Force sync: old", "the source is empty", "This run updated 1 reference"),
    )


def fields_follow_the_url_of_a_mirror(page: Page) -> None:
    show(page, "team/copy.git/-/mirror")
    assert page.texts("[name=direction] option") == ["Push to the other server"], "it has a source already"
    for url, is_ssh in [("https:", False), ("https://a@old:1/a", False), ("old:a.git", True), ("git+ssh://old/a", True), ("git@old", True)]:
        page.run("const url = one('[name=url]'); url.value = arguments[0]; url.dispatchEvent(new Event('input'))", url)
        assert ("Host keys" in page.text(), "Credential" in page.text()) == (is_ssh, not is_ssh), url
    page.tab_to("Host keys")
    page.press("ssh/t")
    assert page.value("document.activeElement.value") == "ssh/t", "the keys are no shortcuts here"


def users_without_the_right_learn_why(page: Page) -> None:
    of_admins = ["access", "webhooks", "webhook", "webhook?name=ci", "redeliver?name=ci", "mirrors", "mirror", "mirror?name=old", "rename", "delete"]
    of_server = ["users", "user?name=bob", "groups", "group?name=devs", "quotas"]
    tokens["limited"] = api(page, "POST", "users/cat/tokens", name="limited", level="write")["token"]
    for user, sections, views in [
        ("bob", ["General", "Fork"], {TOOL + view: "needs the level admin on team/tool" for view in of_admins}),
        ("dan", ["General"], {TOOL + "fork": "You may not create repositories", "-/grants": "needs the level admin"}),
        ("cat", None, {f"-/{view}": "Only administrators of the server" for view in of_server}),
        ("limited", ["General", "Fork"], {TOOL + "access": "the token limited, which is limited to write"}),
        (
            "eve",
            ["General", "Access", "Webhooks", "Mirrors", "Delete"],
            {
                TOOL + "rename": "the right to create the new name",
                **{TOOL + view + "?name=ci": "needs the level admin on team/." for view in ("webhook", "redeliver")},
            },
        ),
    ]:
        become(page, user)
        for address, reason in views.items():
            show(page, address)
            assert reason in "".join(page.texts("main .notice")) and not page.texts("main :is(form:not([role=search]), button)"), (user, address)
        show(page, TOOL + "settings")
        assert sections in (None, page.texts(".sections a")) and page.value("one('#admin-link').hidden"), user
    show(page, TOOL + "webhooks")
    assert "shown to the administrators of team/" in page.text() and not page.texts(".card-list :is(button, .button)")


def repository_is_forked_renamed_and_deleted(page: Page) -> None:
    become(page, "bob")
    refusals = [("New name", MARKUP, f"may not create {MARKUP}"), ("New name", "team/copy", "exists")]
    check(page, Form(TOOL + "fork", "Create fork", {"New name": f"team/{MARKUP}.git"}, refusals, f"team/{MARKUP} is a new fork of team/tool."))
    fork = page.value("location.pathname.slice(1)") + ".git/-/"
    become(page, "ann")
    name = "a/consumers/b"  # It ends like another route.
    api(page, "PUT", "grants", subject="dan", level="read", scope=name)
    effects = ["The webhook ci no longer applies", "devs loses access: write → none"]
    confirmation = f"Type {name} to confirm"
    check(
        page,
        Form(
            fork + "rename",
            "Rename repository",
            {"New name": name},
            [("New name", "team/copy", "exists")],
            f"{MARKUP} is now {name}.",
            "Rename",
            effects,
        ),
        Form(
            name + ".git/-/delete",
            "Delete repository",
            {confirmation: name},
            [(confirmation, MARKUP, "Nothing was deleted")],
            f"{name} is deleted. The grants of dan remain",
        ),
    )
    assert page.texts(".repositories a") == ["team/copy", "team/tool"]


def team_is_taken_apart(page: Page) -> None:
    check(
        page,
        Button("-/user?name=cat", "Delete user: cat", "Delete the user cat", "The webhook ci for team/ is paused"),
        Button(TOOL + "webhooks", "Adopt: ci", "Resume the webhook ci as yours?", "The webhook ci is yours."),
        Button(TOOL + "webhooks", "Remove: ci", "It applies to team/.", "The webhook ci is removed."),
        Button("-/group?name=devs", "Remove: bob", "Remove bob from devs?", "bob is no longer in devs."),
        Button("-/group?name=devs", "Delete group: devs", "with its grants", "The group devs is deleted."),
    )
    for address in ("-/user?name=cat", "-/user?name=..", "-/group?name=..", f"{TOOL}mirror?name={MARKUP}", f"{TOOL}redeliver?name=ci"):
        show(page, address)
        assert page.texts("h1") == ["Not found"] and not page.texts("#injected"), address


def script_is_retried_with_plain_slashes(page: Page) -> None:
    push("five", "lab/tool")
    hooks, name = "lab/tool.git/-/webhooks", "post-receive:lab/tool"
    show(page, hooks)
    page.wait("one('.card-list .notice')?.textContent.includes(arguments[0])", MARKUP)
    assert page.texts(".card-list :is(button, .button)") == ["Retry now", "Skip event", "Redeliver"]
    page.run("window.fake = (to) => /^[^?]*%2F/.test(to) ? new Response('', {status: 404}) : null")  # As Apache does.
    check(page, Button(hooks, f"Skip event: {name}", "Drop the event", f"{name} has skipped one event."))
    check(page, Form(f"lab/tool.git/-/redeliver?name={name}", "Send again", {}, [], f"{name} is being called again."))
    page.run("window.fake = null")


def quota_loses_no_limit_without_a_question(page: Page) -> None:
    asks = "total size 1.5g, size of each 500m, repositories 20. Replace them all?"
    check(page, Form("-/quotas", "Set quota", {"Scope": "team/", "Repositories": "30"}, [], "is set.", asks, ["of 30"]))
    for other_change, asks in [({}, ""), ({"each_bytes": 1024}, "size of each 1k.")]:
        page.tab_to("Edit: team/")
        page.press(ENTER)
        if other_change:
            api(page, "PUT", "quotas?scope=team/", **other_change)
        page.type_into("Total size", "2g")
        page.run("one('.report').remove()")
        press_and_confirm(page, asks, "is set.")


def grant_is_not_lowered_without_a_question(page: Page) -> None:
    check(page, Form(TOOL + "access", "Grant", {"User or group": "Eve"}, [], "has read on", asks="eve has admin on team/tool. Lower that to read?"))
    check(page, Form(TOOL + "access", "Grant", {"User or group": "eve", "Level": "admin"}, [], "eve has admin"))


def new_url_of_a_mirror_names_its_risks(page: Page) -> None:
    url = f"ssh://git@127.0.0.1:{UNUSED_PORT}/"
    body = {"name": "out", "direction": "push", "host_key": f"[127.0.0.1]:{UNUSED_PORT} {PUBLIC_KEY}", "private_key": PRIVATE_KEY}
    api(page, "POST", "mirrors?repository=team/tool", url=url + "a.git", **body)
    form = TOOL + "mirror?name=out"
    check(page, Form(form, "Save mirror", {"URL": url + "b.git"}, [], "is saved.", "may rewind and delete references there. Continue?"))
    assert page.value("one('.card-list .copyable input').value").startswith(PUBLIC_KEY)
    assert "copied" not in page.text(), "no run has copied an LFS file"
    become(page, "eve")
    check(page, Form(form, "Save mirror", {"URL": url + "c.git"}, [], "Add its deploy key", "Its stored private key is discarded."))
    become(page, "ann")
    api(page, "DELETE", "mirrors/out?repository=team/tool")


def secret_is_not_saved_for_a_url_that_the_form_did_not_show(page: Page) -> None:
    api(page, "POST", "webhooks", name="late", scope="team/copy", url=f"http://127.0.0.1:{UNUSED_PORT}/a")
    for kind, name, field_label in [("webhook", "late", "Authorization header (optional)"), ("mirror", "old", "Credential (optional)")]:
        show(page, f"team/copy.git/-/{kind}?name={name}")
        api(page, "PATCH", f"{kind}s/{name}" + ("?repository=team/copy" if kind == "mirror" else ""), url=SOURCE + "/moved")
        page.run("window.writes = 0")
        page.submit(f"Save {kind}", {field_label: "letmein"})
        page.wait("one('.outcome .warning, .report')")
        assert "has changed meanwhile" in page.text() and not page.value("writes"), kind


def partial_push_mirror_is_forced(page: Page) -> None:
    target = f"{FOLDER}/trash/old/target.git"
    subprocess.run(["git", "init", "--quiet", "--bare", target], check=True)
    git = ["git", "-C", f"{FOLDER}/w"]
    foreign = subprocess.check_output([*git, "commit-tree", "-m", "foreign", "main^{tree}"], text=True).strip()
    subprocess.run([*git, "push", "--quiet", target, f"{foreign}:refs/heads/main", f"{foreign}:refs/heads/theirs"], check=True)
    api(page, "POST", "mirrors?repository=team/tool", name="out", direction="push", url=SOURCE.replace("private/tool", "target"))
    check(
        page,
        Button(TOOL + "mirrors", "Sync now: out", "", "its state is partial"),
        Button(TOOL + "mirrors", "Force sync: out", "refs/heads/theirs", "has deleted refs/heads/theirs"),
    )


def report_follows_a_reader_who_has_left(page: Page) -> None:
    show(page, "-/users")
    page.run("window.held = []")
    page.submit("Create user", {"Name": "late"})
    page.run("[window.send] = held; window.held = null")
    show(page, "-/groups")
    page.run("one('[name=name]').value = 'typed'; send()")
    page.wait_for("The user late is created")
    assert page.value("all('main input').map((it) => it.value.slice(0, 4))") == ["qrt_", "type"]


def long_lists_stay_short_on_the_page(page: Page) -> None:
    page.run("""const names = Array.from({length: 20000}, (_, i) => `user${i}`);
      const lists = {
        users: names.map((name) => ({name, groups: ['all'], created_unix: 0})),
        groups: [{name: 'all', members: names}],
        grants: names.map((subject) => ({subject, level: 'read', scope: 'team/'})),
      };
      window.fake = (to) => to.split('/').at(-1) in lists ? Response.json(lists) : null;""")
    for address in ("-/users", "-/group?name=all", "-/grants", TOOL + "access"):
        show(page, address)
        page.click("Show more")
        page.wait("all('tbody tr').length === 100")
        page.run("one('.settings [type=search]').focus()")
        page.paste("USER1999")
        assert "11 of 20,000" in page.text() and len(page.texts("tbody tr")) == 11, address
        page.check_widths()
    page.back()
    assert "11 of 20,000" in page.text(), "Back keeps the filter"
    show(page, "-/groups")
    assert "user4 and 19,995 more" in page.text()


run_scenarios(
    [
        first_user_sees_the_token_although_the_server_closes,
        administrator_builds_a_team,
        owner_grants_access,
        webhook_fails_and_is_redelivered,
        webhook_is_changed_without_showing_a_secret,
        mirrors_are_added_changed_and_synced,
        fields_follow_the_url_of_a_mirror,
        users_without_the_right_learn_why,
        repository_is_forked_renamed_and_deleted,
        team_is_taken_apart,
        script_is_retried_with_plain_slashes,
        quota_loses_no_limit_without_a_question,
        grant_is_not_lowered_without_a_question,
        new_url_of_a_mirror_names_its_risks,
        secret_is_not_saved_for_a_url_that_the_form_did_not_show,
        partial_push_mirror_is_forced,
        report_follows_a_reader_who_has_left,
        long_lists_stay_short_on_the_page,
    ]
)
