"""Sends each request of the route table, as users with different ACLs, to a secured deployment: `server`, the image or the chart.

The test `platform::routes` does the same for `start --secure`, and checks that the table has every route.
"""
import base64
import http.client
import json
import ssl
import sys
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from urllib.parse import urlsplit

from containers import PATIENCE_S, Container, Engine, run_scenario
from harness.paths import CONFORMANCE
from harness.results import Checks, eventually, must, wait_for
from release import PASSWORD, Release

TABLE = CONFORMANCE.parent / "crates/apps/headwater/tests/it/platform/routes.txt"
USER_PASSWORD = "s3cret"
SECRET = "t0p-secret"
EVERYTHING = "--operation All --topic '*' --group '*' --transactional-id '*'"
OF_TEAM = "--operation All --topic team- --group team- --resource-pattern-type prefixed"
# The least privileged user comes first, before an allowed request changes the resource.
USERS = ["stranger", "denied", "prefix", "wildcard"]
ALLOWED = {"all": USERS, "team": ["prefix", "wildcard"], "wild": ["denied", "wildcard"], "star": ["wildcard"], "none": []}

ADMIN_PASSWORD = "adm1n"
LOGIN = f'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="{ADMIN_PASSWORD}"'
NODE = {
    "node.id": "1",
    "process.roles": "broker,controller",
    "listeners": "CLIENT://:9092,CONTROLLER://:9093",
    "advertised.listeners": "CLIENT://broker:9092",
    "listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "inter.broker.listener.name": "CLIENT",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": "1@broker:9093",
    "log.dirs": "/var/lib/kafka/data",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.mechanism.controller.protocol": "PLAIN",
    "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
    "listener.name.client.plain.sasl.jaas.config": f'{LOGIN} user_admin="{ADMIN_PASSWORD}";',
    "listener.name.controller.plain.sasl.jaas.config": f'{LOGIN} user_admin="{ADMIN_PASSWORD}";',
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "headwater.security.profile": "secured",
}
CLIENT = {"bootstrap.servers": "broker:9092", "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.jaas.config": f"{LOGIN};"}
SERVICES = {"headwater.services.dir": "/tmp/services", "headwater.services.advertised.listener": "services:9021"}


@dataclass
class Deployment:
    # A container whose $BOOTSTRAP_SERVERS and client file are those of a super user.
    node: Container
    client_file: str
    url: str
    admin_password: str
    tls: ssl.SSLContext | None = None

    def run(self, line: str, text: str = "") -> None:
        server = "--bootstrap-server=$BOOTSTRAP_SERVERS"
        done = self.node.execute("sh", "-c", f'echo "$0" | headwater {line} {server} --command-config {self.client_file}', text)
        must(done.returncode == 0, f"{line}: {done.stdout}{done.stderr}")

    def send(self, user: str | None, request: str) -> tuple[int, str]:
        """Sends `METHOD PATH [BODY]` or a SQL statement. The body of an endless response is not read."""
        if request.endswith(";"):
            request = "POST /sql/ksql " + json.dumps({"ksql": request})
        method, path, body = [*request.split(" ", 2), ""][:3]

        headers = {"Content-Type": "application/vnd.kafka.json.v2+json" if path.startswith("/rest/topics") else "application/json"}
        if user:
            password = self.admin_password if user == "admin" else USER_PASSWORD
            headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()

        host = urlsplit(self.url).netloc
        connection = http.client.HTTPSConnection(host, timeout=60, context=self.tls) if self.tls else http.client.HTTPConnection(host, timeout=60)
        with closing(connection):
            connection.request(method, path, body.encode(), headers)
            response = connection.getresponse()
            return response.status, "" if "/tail" in path else response.read().decode(errors="replace")

    def succeed(self, request: str) -> str:
        status, body = self.send("admin", request)
        must(status < 300, f"{request}: {status} {body}")
        return body


def start_containers(engine: Engine, uses_variables: bool) -> Deployment:
    files = engine.volume("files")
    for name, settings in {"server": NODE, "client": CLIENT, "services": SERVICES}.items():
        (files / name).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    mounts = [f"{files}:/mnt/shared/config:ro"]
    client_file = "/mnt/shared/config/client"

    environment = {"BOOTSTRAP_SERVERS": "broker:9092"}
    if uses_variables:
        environment |= {"KAFKA_" + key.upper().replace(".", "_"): value for key, value in NODE.items()}
        command = ["/etc/kafka/docker/run"]
    else:
        command = ["sh", "-c", 'headwater storage format -t 4L6g3nShT-eMCtK--X86sw -c "$0" && exec headwater server "$0"', "/mnt/shared/config/server"]
    node = Container(engine, "broker", "broker", command, environment, [*mounts, f"{engine.volume('data')}:/var/lib/kafka:rw"])

    options = ["--listen=0.0.0.0:9021", "--allow-public", "--server=broker:9092", f"--command-config={client_file}", "--config=/mnt/shared/config/services"]
    Container(engine, "services", "services", ["headwater", "services", *options], {}, mounts)
    return Deployment(node, client_file, "http://services:9021", ADMIN_PASSWORD)


def install_chart(engine: Engine) -> Deployment:
    release = Release(engine, True)
    release.roll_out("replicas=1", "controllers=1", "services.replicas=1")
    return Deployment(release.node(0), "/tmp/headwater/client.properties", release.services(0).url, PASSWORD, release.tls)


def create_objects(deployment: Deployment) -> None:
    eventually(lambda: deployment.run("topics create team-orders team-old team-older other"), PATIENCE_S, every=1)
    for user in USERS:
        deployment.run(f"kafka-configs --alter --user {user} --add-config 'SCRAM-SHA-256=[password={USER_PASSWORD}]'")
    for rule in [f"allow-principal User:prefix {OF_TEAM}", f"allow-principal User:wildcard {EVERYTHING}",
                 f"allow-principal User:denied {EVERYTHING}", f"deny-principal User:denied {OF_TEAM}"]:
        deployment.run(f"kafka-acls --add --{rule}")

    deployment.run("produce team-orders", json.dumps({"n": 1, "note": SECRET}))
    deployment.run("consume team-orders --group team-readers")

    sink = {"connector.class": "FileStreamSink", "topics": "team-orders", "file": "out.txt",
            "value.converter": "org.apache.kafka.connect.storage.StringConverter"}
    deployment.succeed("POST /registry/subjects/team-orders-value/versions " + json.dumps({"schema": '"int"'}))
    eventually(lambda: deployment.succeed(f"PUT /connect/connectors/file/config {json.dumps(sink)}"), 60, every=1)
    deployment.succeed("CREATE STREAM orders (n INT) WITH (kafka_topic='team-orders', value_format='JSON');"
                       "CREATE TABLE counts WITH (kafka_topic='team-counts') AS SELECT n, COUNT(*) AS total FROM orders GROUP BY n;")
    wait_for(lambda: "COUNTS" in deployment.send("prefix", "GET /platform")[1], PATIENCE_S, "the query is not reported", 0.5)


def mismatches(deployment: Deployment) -> Iterator[str]:
    cluster = json.loads(deployment.succeed("GET /rest/v3/clusters"))["data"][0]["cluster_id"]
    guid = json.loads(deployment.succeed("GET /registry/schemas/ids/1"))["guid"]
    broker = json.loads(deployment.succeed("GET /rest/brokers"))["brokers"][0]
    rows = [line.split(None, 1) for line in TABLE.read_text().splitlines() if line and not line.startswith("#")]
    must(len(rows) > 150, f"{TABLE} has only {len(rows)} rows")

    for who, row in rows:
        # The table names broker 1, but the chart numbers its nodes from 0.
        row = row.replace("/brokers/1/", f"/brokers/{broker}/").replace("[1]", f"[{broker}]")
        request, _, text = row.replace("CLUSTER_ID", cluster).replace("GUID", guid).partition(" => ")
        is_open = " /api/session" in request or request == "GET /health"
        if not is_open and deployment.send(None, request)[0] != 401:
            yield f"without credentials: {request}"

        for user in USERS:
            status, body = deployment.send(user, request)
            is_allowed = status != 403 and "ot authorized" not in body and text in body
            has_leaked = SECRET in body and user not in ALLOWED["team"]
            if is_allowed != (user in ALLOWED[who]) or has_leaked or status >= 500:
                yield f"{user}: {request}: {status} {body[:300]}"


def each_row_holds(deployment: Deployment) -> None:
    found = list(mismatches(deployment))
    must(not found, "\n".join(found))


def scenario(engine: Engine, checks: Checks) -> None:
    if sys.argv[1] == "routes-helm":
        deployment = checks.check("the release starts", install_chart, engine)
    else:
        deployment = checks.check("the containers start", start_containers, engine, sys.argv[1] == "routes-image")
    checks.check("users, topics, a schema, a connector and a query are created", create_objects, deployment)
    checks.check("each row holds for each user", each_row_holds, deployment)


if __name__ == "__main__":
    run_scenario(scenario)
