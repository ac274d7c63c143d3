"""Lints and renders the chart, and checks the values that it must refuse."""
import re
import subprocess
import sys
import tomllib
from contextlib import suppress

from harness.paths import CACHE, CONFORMANCE
from harness.results import Checks, Failed, must

CHART = CONFORMANCE.parent / "packaging/helm/headwater"
SECURE = ["tls.secretName=tls", "auth.secretName=auth"]
BALANCERS = [*SECURE, "external.enabled=true", "external.type=LoadBalancer"]
REFUSED = {
    "replicas must be at least controllers": ["replicas=2"],
    "/controllers": ["controllers=2"],
    "replica'": ["replica=5"],
    "requires tls.secretName": ["auth.secretName=auth"],
    "external.allowPublic": ["external.enabled=true"],
    "external.host is required": BALANCERS,
    "must contain {id}": [*BALANCERS, "external.host=kafka.example.com"],
    "the chart sets log.dirs": [r"config.log\.dirs=/tmp"],
}


def helm(command: str, *values: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([CACHE / "helm/bin/helm", *command.split(), CHART, *(f"--set={it}" for it in values)], text=True, capture_output=True)


def output(command: str, *values: str) -> str:
    done = helm(command, *values)
    must(done.returncode == 0, done.stdout + done.stderr)
    return done.stdout


def contains(text: str, *parts: str) -> None:
    must(all(part in text for part in parts), f"missing: {[part for part in parts if part not in text]}")


def load_balancers() -> None:
    text = output("template", *BALANCERS, r"external.host=k-{id}.example.com", r"external.annotations.dns=k-{id}.example.com")
    contains(text, "k-$(KAFKA_NODE_ID).example.com", '"dns":"k-2.example.com"', "port: 30094")


def settings() -> None:
    text = output(r'template --set-json config={"log.retention.bytes":50000000000,"super.users":"User:ops","a_b-c":"$(X)\\"}', *SECURE)
    contains(text, 'value: "50000000000"', 'value: "User:admin;User:ops"', "name: KAFKA_A__B___C", r'value: "$$(X)\\\\"')


def nodes_know_the_names_of_the_state() -> None:
    source = (CONFORMANCE.parent / "crates/apps/headwater/src/services/state.rs").read_text()
    names = re.findall(r'(?:setting:|const [A-Z_]+: &str =) "([a-z.]+)"', source)
    must(len(names) == source.count("Row { setting:") > 0, f"state.rs has other settings than {names}")

    values = ["services.config." + name.replace(".", r"\.") + "=renamed" for name in names]
    text = output("template --show-only templates/nodes.yaml", *SECURE, *values)
    contains(text, 'value: "secured"', *("KAFKA_" + name.replace(".", "_").upper() for name in names))


def scaling_keeps_the_pods() -> None:
    three, five = (output("template --show-only templates/nodes.yaml", f"replicas={count}") for count in (3, 5))
    must(three.replace("replicas: 3", "replicas: 5") == five, "the pod template depends on the number of replicas")


def a_job_applies_the_definition() -> None:
    must("kind: Job" not in output("template"), "there is a Job without a definition")

    values = ["apply.configMaps={topics,views}", "apply.connectorsConfigMap=sinks", "apply.secrets={billing}", "apply.options={--prune}"]
    output("lint --strict", *SECURE, *values)
    text = output("template --show-only templates/apply.yaml", *SECURE, *values)
    contains(text, "helm.sh/hook: post-install,post-upgrade", "--wait-for-brokers=3", '"--prune"', "--services-url=https://",
             "/etc/headwater/definition/01-views", "/etc/headwater/definition/connectors", "/etc/headwater/secrets/billing")


def main() -> None:
    checks = Checks()
    version = tomllib.loads((CONFORMANCE.parent / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    with suppress(Failed):
        checks.check("helm lint", output, "lint --strict")
        checks.check("the image has the version of the workspace", contains, output("template"), f'"headwater:{version}"')
        checks.check("a load balancer for each node", load_balancers)
        checks.check("settings keep their values", settings)
        checks.check("auth selects the secured profile, with renamed state", nodes_know_the_names_of_the_state)
        checks.check("a scale-up restarts no pod", scaling_keeps_the_pods)
        checks.check("a Job applies the definition", a_job_applies_the_definition)
        for message, values in REFUSED.items():
            checks.check(f"refused: {values[-1]}", contains, helm("template", *values).stderr, message)
    print(f"{checks.passed} passed, {checks.failed} failed")
    sys.exit(1 if checks.failed else 0)


if __name__ == "__main__":
    main()
