"""Checks what a wildcard ACL reaches in a release with `auth`: a new one, and one that gets the secured profile in a rolling update."""
import base64
import json
import subprocess
import sys
import urllib.request
from urllib.error import HTTPError

from containers import Engine, run_scenario
from harness.results import Checks, eventually, must
from release import Release
from workload import Load

SERVER = "--bootstrap-server=$BOOTSTRAP_SERVERS"
USER_PASSWORD = "s3cret"
CONNECTOR_SECRET = "t0ken"
ACLS = {
    "wildcard": "--operation All --topic '*' --group '*' --transactional-id '*'",
    "producer": "--operation Write --topic orders",
}
VALUES = ["services.replicas=1", r"services.config.headwater\.connect\.status\.storage\.topic=statuses"]

OWN_STATE = [
    "consume _headwater-connect-configs",
    "produce _headwater-connect-configs",
    "consume statuses",
    "groups config headwater-connect",
]
SHARED_STATE = [
    "consume _schemas",
    "consume _headwater-connect-offsets",
    "groups config connect-other",
    "groups config schema-registry",
]
# The checks of `doctor` that name the steps after an upgrade, and the settings that they advise.
STEPS = {
    "unprotected-shared-names": "headwater.acl.protect.shared.names",
    "lenient-subject-rights": "headwater.acl.strict.subjects",
}


def run(release: Release, user: str, line: str) -> subprocess.CompletedProcess[str]:
    """Runs a `headwater` command as `user` in the first node's pod."""
    module = "org.apache.kafka.common.security.scram.ScramLoginModule"
    login = f'sasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config={module} required username="{user}" password="{USER_PASSWORD}";'
    script = f'echo "$0" | cat /tmp/headwater/client.properties - >/tmp/user && echo x | headwater {line} --command-config /tmp/user'

    # Records can have bytes that are not UTF-8.
    printable = f"set -o pipefail; ({script}) 2>&1 | tr -cd '[:print:]\\n'"
    return release.node(0).execute("bash", "-c", printable, "" if user == "admin" else login)


def output(release: Release, user: str, line: str) -> str:
    done = run(release, user, line)
    must(done.returncode == 0, f"{user}: {line}: {done.stdout}")
    return done.stdout


def are_allowed(release: Release, lines: list[str]) -> None:
    for line in lines:
        output(release, "wildcard", line)


def are_refused(release: Release, lines: list[str]) -> None:
    for line in lines:
        done = run(release, "wildcard", line)
        must(done.returncode != 0 and "uthoriz" in done.stdout, f"{line}: {done.stdout}")


def producer_deletes_subject(release: Release, expected_status: int) -> None:
    services = release.services(0)
    eventually(lambda: services.call("/registry/subjects/orders-value/versions", {"schema": '"int"'}), 60, every=1)

    headers = {"Authorization": "Basic " + base64.b64encode(f"producer:{USER_PASSWORD}".encode()).decode()}
    request = urllib.request.Request(f"{services.url}/registry/subjects/orders-value", headers=headers, method="DELETE")
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=release.tls))
    try:
        with opener.open(request, timeout=60) as response:
            status = response.status
    except HTTPError as error:
        status = error.code
    must(status == expected_status, f"the deletion has the status {status}")


def populate(release: Release) -> None:
    for user, acl in ACLS.items():
        output(release, "admin", f"kafka-configs {SERVER} --alter --user {user} --add-config 'SCRAM-SHA-256=[password={USER_PASSWORD}]'")
        output(release, "admin", f"kafka-acls {SERVER} --add --allow-principal User:{user} {acl}")

    services = release.services(0)
    config = {"connector.class": "FileStreamSource", "file": "lines.txt", "topic": "lines", "password": CONNECTOR_SECRET}
    eventually(lambda: services.call("/connect/connectors", {"name": "lines", "config": config}), 60, every=1)
    services.call("/registry/subjects/lines-value/versions", {"schema": '"string"'})


def password_is_readable(release: Release) -> None:
    must(CONNECTOR_SECRET in output(release, "wildcard", OWN_STATE[0]), "the config topic lacks the password")


def is_audited(release: Release) -> None:
    events = output(release, "admin", "consume __headwater_audit")
    must("TOPIC _headwater-connect-configs" in events, "no event of a node")
    must("subjects/orders-value" in events, "no event of the services")


def doctor_names(release: Release, expected: list[str]) -> None:
    report = json.dumps(json.loads(run(release, "admin", "doctor --interval-s 0 --skip-services --format json").stdout))
    found = [check for check, setting in STEPS.items() if check in report and f"{setting}=true" in report]
    must(found == expected, report)


def take_remaining_steps(release: Release) -> None:
    for setting in STEPS.values():
        output(release, "admin", f"kafka-configs {SERVER} --alter --entity-type brokers --entity-default --add-config {setting}=true")


def install_without_profile(release: Release) -> None:
    release.roll_out(r"config.headwater\.security\.profile=kafka")
    release.values.pop()


def upgrade(checks: Checks, release: Release) -> None:
    checks.check("three nodes start without the profile", install_without_profile, release)
    checks.check("users, a connector and a schema are created", populate, release)
    checks.check("with Kafka's rules, a wildcard reads the connector's password", password_is_readable, release)
    checks.check("and a producer deletes its subject", producer_deletes_subject, release, 200)

    login = {"sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "wildcard", "sasl.password": USER_PASSWORD}
    load = checks.check("an application with wildcard ACLs writes", Load, {**release.client, **login})
    checks.check("a rolling update selects the profile", release.roll_out)
    checks.check("no write has failed", load.stop)

    checks.check("the services' own state is protected", are_refused, release, OWN_STATE)
    checks.check("other applications keep the shared names", are_allowed, release, SHARED_STATE)
    checks.check("a producer keeps its rights on subjects", producer_deletes_subject, release, 200)
    checks.check("doctor names the remaining steps", doctor_names, release, list(STEPS))
    checks.check("they need no restart", take_remaining_steps, release)


def scenario(engine: Engine, checks: Checks) -> None:
    release = checks.check("the control plane starts", Release, engine, True)
    release.values += VALUES
    if sys.argv[1] == "helm-profile-upgrade":
        upgrade(checks, release)
    else:
        checks.check("a node starts", release.roll_out, "replicas=1", "controllers=1")
        checks.check("users, a connector and a schema are created", populate, release)

    checks.check("a wildcard covers ordinary names", are_allowed, release, ["produce orders", "groups config mine"])
    checks.check("and no state of the services", eventually, lambda: are_refused(release, SHARED_STATE + OWN_STATE), 20)
    checks.check("a producer cannot delete its subject", producer_deletes_subject, release, 403)
    checks.check("nodes and services write the audit log", eventually, lambda: is_audited(release), 30)
    checks.check("doctor names no remaining step", doctor_names, release, [])


if __name__ == "__main__":
    run_scenario(scenario)
