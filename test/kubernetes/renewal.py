"""Renews the generated certificates as the manual describes, while the pods keep running."""

import datetime
import json
import ssl

from control_plane import CORE
from machine import SOURCE, check, run, wait_for
from release import HOST, NAME, Clone, Release, example
from stories import secrets_of, step


def renew(release: Release) -> int:
    """Runs the manual's commands, and returns the days until the date that they print."""
    (release.work / "values.yaml").write_text(json.dumps(release.values))
    output = run("sh", "-ec", f'cd "$0"\n{example("Renews the certificate")}', release.work)
    return (datetime.date.fromisoformat(output.split()[-1]) - today()).days


def today() -> datetime.date:
    return datetime.datetime.now(datetime.UTC).date()


def record_days_left(release: Release, days: int | None) -> None:
    """Rewrites the Secret as an earlier upgrade would have left it. Release 0.4.0 recorded no date."""
    secret = json.loads(run("kubectl", "get", "secret", f"{NAME}-tls", "--output=json"))
    del secret["metadata"]["annotations"]["quorate/expires"]
    if days is not None:
        secret["metadata"]["annotations"]["quorate/expires"] = str(today() + datetime.timedelta(days))
    run("kubectl", "apply", "--server-side", "--field-manager=helm", "--filename=-", given=json.dumps(secret))


def check_renews(release: Release) -> None:
    former = secrets_of(release)
    check(renew(release) in (729, 730), "the certificate does not last for two years")
    changed = [name for name, data in secrets_of(release).items() if data != former.get(name)]
    check(changed == [f"{NAME}-tls"], f"the renewal has changed {changed}")
    wanted = ssl.PEM_cert_to_DER_cert(release.secret("tls", "tls.crt"))
    addresses = [(pod["status"]["podIP"], 7080) for pod in release.pods()]
    wait_for("the new certificate", lambda: all(ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(one)) == wanted for one in addresses))


def renewal(release: Release) -> None:
    (release.work / "packaging").symlink_to(SOURCE / "packaging")
    release.install({"hosts": [HOST]})
    release.check_health(3)
    pods = {pod["metadata"]["uid"] for pod in release.pods()}
    clone, url = Clone(release.work / "tool"), f"{release.url()}/team/tool.git"
    clone.push(url)

    step("an upgrade in the certificate's first year keeps it")
    record_days_left(release, 370)
    secrets = secrets_of(release)
    check(renew(release) in (369, 370) and secrets_of(release) == secrets, "the upgrade has changed a Secret")

    for when, days in (("in its second year", 360), ("after its end", -1), ("from release 0.4.0", None)):
        step(f"an upgrade {when} renews it, and clients keep their authority")
        record_days_left(release, days)
        check_renews(release)
        clone.push(url)

    step("so does an upgrade after the deletion of its Secret")
    run("kubectl", "delete", "secret", f"{NAME}-tls")
    check_renews(release)

    step("Git verifies a pod by an address in hosts")
    address = release.api.find(f"{CORE}/pods/{NAME}-0")["status"]["podIP"]
    release.values["hosts"].append(address)
    check_renews(release)
    clone.push(f"{release.url(address)}/team/tool.git")

    step("the deletion of the peers' Secret and an upgrade give the running nodes a new authority")
    run("kubectl", "delete", "secret", f"{NAME}-peer")
    renew(release)
    wait_for("the new authority", lambda: all("certificates read again" in release.output_of(pod) for pod in release.pods()))
    check({pod["metadata"]["uid"] for pod in release.pods()} == pods, "a renewal has replaced a pod")
    release.check_health(3)
    clone.push(url)
