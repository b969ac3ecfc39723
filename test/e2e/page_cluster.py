"""Looks at the cluster and the mirrors that page_cluster.sh has set up. At the end it kills a node.

usage: page_cluster.py URL TOKEN_OF_AN_ADMINISTRATOR TOKEN_OF_A_WRITER PROGRAM PID_OF_NODE_3
"""

import os
import re
import signal
import subprocess
import sys

from browser import ENTER, TAB
from page_driver import Page, run_scenarios

URL, ADMINISTRATOR, WRITER, PROGRAM, NODE_3 = sys.argv[1:]
LARGE = "team/<b>large"


def sign_in(page: Page, token: str) -> None:
    page.wait("document.activeElement.id === 'token'")
    page.enter(token)
    page.wait_for("Sign out")
    page.settle()


def agrees_with_the_command(page: Page) -> bool:
    command = [PROGRAM, "cluster", "health", "--server", URL]
    ran = subprocess.run(command, env=os.environ | {"QUORATE_TOKEN": ADMINISTRATOR}, capture_output=True, text=True, check=False)
    stops, tolerance = ran.stdout.removeprefix("the cluster is healthy; ").splitlines()[:2]
    printed = re.findall(r"^error (\w+): (.*)\n  (.*)", ran.stdout.replace("`", ""), re.MULTILINE)
    errors = [f"{text} {code}{remedy}" for code, text, remedy in printed]
    said = ["the cluster is not healthy" if ran.returncode else "the cluster is healthy", *errors, tolerance, stops]
    page.click("Check again")
    return [text.lower().rstrip(".") for text in page.texts(".verdict :is(h2, li, p)")] == [text.lower().rstrip(".") for text in said]


def answer_with(page: Page, change: str) -> None:
    """Shows the present status after a script has changed it."""
    page.run(f"""window.fake = null;
        return ask(kClusterRoute).then((status) => {{
          {change};
          window.fake = (to) => to.includes('/cluster?') ? Response.json(status) : null;
          return route();
        }})""")


def writer_learns_only_that_it_is_a_mirror(page: Page) -> None:
    page.load(URL + "/team/empty")
    sign_in(page, WRITER)
    page.wait_for("has received nothing from its source")
    assert "is a mirror" in page.text() and not any(word in page.text() for word in ("git push", "private-address", "failing"))
    page.check_widths()
    for view in ("tree", "history", "branches", "pushes", "search", "settings"):
        page.go(view, repository="team/copy")
        assert page.texts("h1 .badge") == ["Mirror"], view
    page.go("tree", repository=LARGE)
    assert "mirror" not in page.text().lower(), "a push mirror concerns only administrators"


def writer_is_refused_the_cluster(page: Page) -> None:
    page.load(URL + "/-/cluster")
    assert "This did not work" in page.text() and not page.texts(".verdict")


def administrator_sees_why_a_mirror_fails(page: Page) -> None:
    page.click("Sign out")
    sign_in(page, ADMINISTRATOR)
    for name, text in [("team/empty", "old pulls from"), (LARGE, "away pushes to")]:
        page.go("tree", repository=name)
        page.wait_for(f"failing The mirror {text} {URL}/private-address.git")
        assert page.texts(".mirror-notices .warning .line-of-its-own")[0], "it has a reason"
        page.check_widths()
    page.go("tree", repository="team/copy")
    page.wait_for(f"ok The mirror old pulls from {URL}/source.git")


def view_leads_with_the_verdict(page: Page) -> None:
    page.follow("Cluster")
    page.until(lambda: agrees_with_the_command(page) and page.texts(".verdict.good"), "a healthy cluster")
    assert "survives the failure of any one node" in page.texts(".verdict")[0]
    assert "2 of 3 mirrors may be out of date" in page.texts(".verdict ~ .warning")[-1]
    assert page.texts("tr:has([data-head=Mirror]) [data-head=Repository]") == [LARGE, "team/empty"]
    assert page.texts("[data-head=Address]")[0] == URL.removeprefix("http://")
    disk = os.statvfs(".")
    least = (disk.f_blocks - disk.f_bfree) / disk.f_blocks - 0.1
    assert [least < share <= 1 and share > 0 for share in page.value("all('meter').map((it) => it.value)")] == [True] * 4
    page.check_widths()


def unchecked_things_are_not_called_fine(page: Page) -> None:
    unhealthy = "Object.assign(status.health, {healthy: false, troubles: ['<img src=x> has no leader']})"
    answer_with(page, unhealthy + "; delete status.conditions")  # As release 0.4.0 does.
    assert page.texts(".verdict.bad li") == ["<img src=x> has no leader"]
    answer_with(page, unhealthy + "; status.conditions = [{code: '<b>', severity: 'error', text: '<i>', remedy: '<u>'}]")
    assert page.texts(".verdict.bad li") == ["<i> <b><u>"]
    answer_with(page, "")
    page.run("window.fake = () => Response.json({error: {message: 'It <i>fails.'}}, {status: 503}); one('main').focus()")
    page.press(TAB + ENTER)
    page.wait("one('.verdict.unknown')?.textContent.includes('It <i>fails.')")
    page.run("window.fake = null")
    page.press(ENTER)
    page.wait("one('.verdict.good')")


def healthy_verdict_does_not_outlive_its_check(page: Page) -> None:
    page.run("""window.realTimeout = setTimeout;
        window.setTimeout = (step, millis) => millis > kClusterRefreshMillis ? void (window.due = step) : realTimeout(step, millis);
        return route()""")
    page.wait("one('.verdict.good') && one('.failing-webhooks').textContent === 'None.'")
    for cause in ("due()", "document.dispatchEvent(new Event('visibilitychange'))"):
        page.run(f"window.held = []; {cause}")
        assert page.value("held.length") == 1, cause
        page.run("due()")
        assert "has not answered yet" in page.texts(".verdict.unknown")[0]
        page.run("const [send] = held; window.held = null; send()")
        page.wait("one('.verdict.good')")
    page.run("window.setTimeout = realTimeout")


def check_again_includes_the_webhooks(page: Page) -> None:
    page.wait_for("None.")
    page.run("window.fake = (to) => to.endsWith('/webhooks') ? Response.json({error: {message: 'No list.'}}, {status: 503}) : null")
    page.click("Check again")
    page.wait_for("No list.")
    page.run("window.fake = null")


def move_shows_its_progress(page: Page) -> None:
    assert "Copies and moves" not in page.text()
    page.run(
        """return ask(repositoryPath(arguments[0])).then(
             ({partition}) => ask('cluster/move', {method: 'POST', body: {partition, from: 2, to: 4}})).then(() => route())""",
        LARGE,
    )
    assert page.texts("tr:has([data-head=Transfer]) td") == [LARGE, "Move from node 2 to node 4", "waits for its turn"], "balancing is paused"
    page.run("one('tr:has([data-head=Transfer]) a').focus(); return ask('cluster/nodes/2/drain', {method: 'POST'})")
    page.wait("one('progress')")  # The view follows by itself.
    assert page.texts("[data-head=Transfer]")[0] == "Move away from node 2" and page.texts("[data-head=Progress]")[0].endswith(" left")
    assert page.texts("tr:has(progress) [data-head=Transfer]")[0].endswith("to node 4")
    assert page.value("document.activeElement.textContent") == LARGE
    answer_with(page, "status.partitions[1].replicas[0].copy = {from: 3, bytes_done: 1024, bytes: 4096}")
    assert page.texts("tr:has(progress[value='1024'][max='4096']) .gauge") == ["1.0 KiB of 4.0 KiB"]
    page.check_widths()
    page.run("window.fake = null")


def lost_node_changes_the_verdict(page: Page) -> None:
    os.kill(int(NODE_3), signal.SIGKILL)
    page.wait("/node 3 .* does not answer/.test(one('.verdict.bad')?.textContent)")
    page.until(lambda: agrees_with_the_command(page), "the conditions of the command")
    assert "The failure of one node can now stop" in page.texts(".verdict")[0]
    assert "3 (" not in page.texts(".verdict p")[-1], "a node that is down is not offered to be stopped"
    assert page.texts("[data-head=State]")[2] == "does not answer" and page.texts("[data-head=Disk]")[2] == "unknown"
    assert page.texts("[data-head=Leads]")[2] == "unknown" and "in trouble" not in page.texts("[data-head=State]")[0]
    assert "too few replicas" in page.texts("[data-head=Trouble]")
    page.check_widths()


run_scenarios(
    [
        writer_learns_only_that_it_is_a_mirror,
        writer_is_refused_the_cluster,
        administrator_sees_why_a_mirror_fails,
        view_leads_with_the_verdict,
        unchecked_things_are_not_called_fine,
        healthy_verdict_does_not_outlive_its_check,
        check_again_includes_the_webhooks,
        move_shows_its_progress,
        lost_node_changes_the_verdict,
    ]
)
