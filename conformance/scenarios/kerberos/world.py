"""Nodes whose listeners use GSSAPI, and the settings of their clients."""
import os
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from harness import server
from harness.paths import HEADWATER
from harness.ports import free_port
from harness.processes import Process
from harness.results import eventually, must
from kdc import REALM, Kdc

MODULE = "com.sun.security.auth.module.Krb5LoginModule required"
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"
GSSAPI = {"security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": "kafka"}
FROM_CACHE = GSSAPI | {"sasl.jaas.config": f"{MODULE} useTicketCache=true;"}
PASSWORD = {
    "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
    "sasl.jaas.config": f'{PLAIN_MODULE} username="admin" password="admin-secret";',
}
SERVED = "Cluster ID"
REJECTED = "invalid credentials with SASL mechanism GSSAPI"

Settings = dict[str, str]


def output(command: list[str], stdin: str = "", environment: Settings | None = None) -> str:
    done = subprocess.run(command, input=stdin, env=os.environ | (environment or {}), capture_output=True, text=True, timeout=300, check=False)
    must(done.returncode >= 0, f"{command} ended by a signal: {done.stderr}")
    return done.stdout + done.stderr


def expect(text: str, *parts: str) -> None:
    for part in parts:
        must(part in text, f"{part!r} is not in: {text[-1200:]}")


def jvm() -> list[str]:
    return [*server.JAVA, f"-Djava.security.krb5.conf={os.environ['KRB5_CONFIG']}"]


class World(ExitStack):
    """The files and processes of one check."""

    def __init__(self, kdc: Kdc, folder: Path) -> None:
        super().__init__()
        self.kdc, self.folder = kdc, folder
        folder.mkdir()

    def file(self, text: str) -> str:
        with tempfile.NamedTemporaryFile("w", dir=self.folder, delete=False) as file:
            file.write(text)
        return file.name

    def properties(self, settings: Settings) -> str:
        return self.file("".join(f"{key}={value}\n" for key, value in settings.items()))

    def module(self, name: str, realm: str = REALM) -> str:
        return f'{MODULE} useKeyTab=true storeKey=true keyTab="{self.kdc.keytab(name, realm)}" principal="{name}@{realm}";'

    def client(self, name: str, realm: str = REALM, service: str = "kafka") -> Settings:
        return GSSAPI | {"sasl.jaas.config": self.module(name, realm), "sasl.kerberos.service.name": service}


class Node(Process):
    """A combined node with the principal SERVICE/localhost. Its settings can be changed until it starts."""

    def __init__(self, world: World, number: int = 1, service: str = "kafka") -> None:
        self.folder = Path(tempfile.mkdtemp(dir=world.folder))
        super().__init__(self.folder / f"node{number}.log")
        world.callback(self.close)

        self.world, self.service = world, service
        self.port, self.open_port, controller_port = free_port(), free_port(), free_port()
        self.address = f"localhost:{self.port}"
        self.voter = f"{number}@localhost:{controller_port}"
        self.environment: Settings = {}

        module = world.module(f"{service}/localhost")
        self.settings = {
            "process.roles": "broker,controller", "node.id": str(number), "log.dirs": str(self.folder / "data"),
            "listeners": f"MAIN://{self.address},OPEN://127.0.0.1:{self.open_port},CONTROLLER://localhost:{controller_port}",
            "listener.security.protocol.map": "MAIN:SASL_PLAINTEXT,OPEN:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "controller.quorum.voters": self.voter, "controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "MAIN",
            "sasl.kerberos.service.name": service, "listener.name.main.sasl.enabled.mechanisms": "GSSAPI,PLAIN",
            "listener.name.main.gssapi.sasl.jaas.config": module, "listener.name.controller.gssapi.sasl.jaas.config": module,
            "listener.name.main.plain.sasl.jaas.config": f'{PLAIN_MODULE} user_admin="admin-secret";',
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": f"User:admin;User:{service}",
            "offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0",
            "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1", "transaction.state.log.num.partitions": "1",
            "headwater.metrics.listener": "off", "initial.broker.registration.timeout.ms": "300000",
        }

    def launch(self, kind: str = "headwater") -> None:
        config = self.world.properties(self.settings)
        if not (self.folder / "data").exists():
            expect(output(server.format_command("headwater", config), environment=self.environment), "Formatting")
        self.spawn(server.server_command(kind, config, jvm()), self.environment)

    def wait_ready(self) -> None:
        server.wait_ready(self, self.open_port, 300)

    def start(self) -> "Node":
        self.launch()
        self.wait_ready()
        return self

    def command(self, words: str, client: Settings | None = None) -> list[str]:
        """The command line of a Headwater tool or of a Java class. The default client is the super user admin."""
        config = self.world.properties(client or self.world.client("admin", service=self.service))
        program = [*jvm(), *server.CLASS_PATH] if words.startswith("org.") else [HEADWATER]
        return [*program, *words.split(), "--bootstrap-server", self.address, "--command-config", config]

    def tool(self, words: str, client: Settings | None = None, stdin: str = "") -> str:
        return output(self.command(words, client), stdin)

    def authenticate(self, client: Settings) -> str:
        return self.tool("kafka-cluster cluster-id", client)

    def read(self, topic: str, count: int) -> list[str]:
        return self.tool(f"kafka-console-consumer --topic {topic} --from-beginning --max-messages {count} --timeout-ms 120000").split()[:count]

    def expect_log(self, *parts: str) -> None:
        eventually(lambda: expect(self.said(), *parts), 60)
