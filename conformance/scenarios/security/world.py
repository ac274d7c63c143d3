"""Secured nodes of either kind, their identity provider, and the settings of their clients."""
import subprocess
import tempfile
import time
from collections.abc import Callable
from functools import cached_property
from pathlib import Path

from harness import server
from harness.ports import free_port
from harness.paths import HEADWATER
from harness.processes import Process
from keys import make_certificates
from provider import Provider

HERE = Path(__file__).resolve().parent
JAVA = [*server.JAVA, *server.CLASS_PATH]
ALLOWED_URLS = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="
SECURITY = "org.apache.kafka.common.security"
OAUTH = f"{SECURITY}.oauthbearer"
SCRAM = ("SCRAM-SHA-256", "SCRAM-SHA-512")
LISTENERS = {
    "OPEN": "PLAINTEXT", "ALL": "SASL_SSL", "MUTUAL": "SSL", "FILE": "SASL_SSL", "UNSIGNED": "SASL_SSL", "CONTROLLER": "PLAINTEXT",
}

Settings = dict[str, str]


def eventually(holds: Callable[[], bool], seconds: float = 60) -> bool:
    end = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > end:
            return False
        time.sleep(0.25)
    return True


def prefixed(prefix: str, settings: Settings) -> Settings:
    return {f"listener.name.{prefix}.{key}": value for key, value in settings.items()}


class World:
    def __init__(self, kind: str, folder: Path) -> None:
        self.kind, self.folder, self.ca = kind, folder, str(folder / "ca.pem")
        make_certificates(folder)
        self.provider = Provider(folder)
        self.nodes: list[Node] = []
        self.tls = {"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": self.ca}

    @cached_property
    def node(self) -> "Node":
        """The node of those parts that need none of their own."""
        return Node(self).start(self.kind).ready()

    def close(self) -> None:
        for node in self.nodes:
            node.close()

    def file(self, text: str) -> str:
        with tempfile.NamedTemporaryFile("w", dir=self.folder, delete=False) as file:
            file.write(text)
        return file.name

    def properties(self, settings: Settings) -> str:
        return self.file("".join(f"{key}={value}\n" for key, value in settings.items()))

    def login(self, mechanism: str, more: Settings) -> Settings:
        return self.tls | {"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism} | more

    def password(self, user: str, password: str = "", mechanism: str = "PLAIN", options: str = "") -> Settings:
        module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
        jaas = f'{SECURITY}.{module} required username="{user}" password="{password or user + "-secret"}" {options};'
        return self.login(mechanism, {"sasl.jaas.config": jaas})

    def of_provider(self, client: str, secret: str = "") -> Settings:
        """What gets tokens from the provider."""
        return {
            "sasl.jaas.config": f'{OAUTH}.OAuthBearerLoginModule required ssl.truststore.type="PEM" ssl.truststore.location="{self.ca}" '
                                f'clientId="{client}" clientSecret="{secret or client + "-secret"}";',
            "sasl.login.callback.handler.class": f"{OAUTH}.OAuthBearerLoginCallbackHandler",
            "sasl.oauthbearer.token.endpoint.url": f"{self.provider.url}/token",
        }

    def of_file(self, token: str) -> Settings:
        return self.login("OAUTHBEARER", self.of_provider("nobody") | {"sasl.oauthbearer.token.endpoint.url": f"file:{self.file(token)}"})

    def signed(self) -> Settings:
        """What a listener needs that takes the provider's tokens."""
        return self.of_provider("admin") | {
            "sasl.server.callback.handler.class": f"{OAUTH}.OAuthBearerValidatorCallbackHandler",
            "sasl.oauthbearer.jwks.endpoint.url": f"{self.provider.url}/keys",
            "sasl.oauthbearer.expected.audience": "kafka,streams",
            "sasl.oauthbearer.expected.issuer": "provider",
        }


class Node(Process):
    """A combined node with all of LISTENERS. `settings` can be changed before it starts."""

    def __init__(self, world: World, number: int = 1) -> None:
        self.world, self.folder = world, Path(tempfile.mkdtemp(dir=world.folder, prefix=f"node{number}-"))
        self.ports = {name: free_port() for name in LISTENERS}
        super().__init__(self.folder / "node.log")
        world.nodes.append(self)
        users = " ".join(f'user_{name}="{name}-secret"' for name in ("admin", "alice", "bob", "carol"))
        self.settings = {
            "process.roles": "broker,controller", "node.id": str(number), "log.dirs": str(self.folder / "data"),
            "controller.quorum.voters": f"{number}@{self.address('CONTROLLER')}",
            "controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "OPEN",
            "listeners": ",".join(f"{name}://{self.address(name)}" for name in LISTENERS),
            "listener.security.protocol.map": ",".join(map(":".join, LISTENERS.items())),
            "num.network.threads": "1", "headwater.metrics.listener": "off", "initial.broker.registration.timeout.ms": "180000",
            "ssl.keystore.type": "PEM", "ssl.keystore.location": str(world.folder / "node.pem"),
            "ssl.truststore.type": "PEM", "ssl.truststore.location": world.ca, "listener.name.mutual.ssl.client.auth": "required",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:admin;User:ANONYMOUS;User:brief",
            "delegation.token.secret.key": "tokens-secret", "delegation.token.expiry.check.interval.ms": "500",
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            "listener.name.all.sasl.enabled.mechanisms": ",".join(("PLAIN", *SCRAM, "OAUTHBEARER")),
            "listener.name.all.plain.sasl.jaas.config": f"{SECURITY}.plain.PlainLoginModule required {users};",
            **{f"listener.name.all.{it.lower()}.sasl.jaas.config": f"{SECURITY}.scram.ScramLoginModule required;" for it in SCRAM},
            **prefixed("all.oauthbearer", world.signed()),
            **prefixed("file.oauthbearer", {
                "sasl.jaas.config": f"{OAUTH}.OAuthBearerLoginModule required;",
                "sasl.server.callback.handler.class": f"{OAUTH}.OAuthBearerValidatorCallbackHandler",
                "sasl.oauthbearer.jwks.endpoint.url": f"file:{world.provider.file}",
                "sasl.oauthbearer.allow.unverified.issuer": "true",
                "sasl.oauthbearer.sub.claim.name": "name", "connections.max.reauth.ms": "600000",
            }),
            **prefixed("unsigned.oauthbearer", {
                "sasl.jaas.config": f'{OAUTH}.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="admin" '
                                    'unsecuredValidatorRequiredScope="read write";',
                "sasl.server.callback.handler.class": f"{OAUTH}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
            }),
        }

    def address(self, listener: str) -> str:
        return f"127.0.0.1:{self.ports[listener]}"

    def start(self, kind: str) -> "Node":
        config, provider = self.world.properties(self.settings), self.world.provider
        self.log = self.folder / f"{kind}.log"
        if not (self.folder / "data").exists():
            users = [word for it in SCRAM for word in ("--add-scram", f"{it}=[name=alice,password=alice-secret]")]
            with self.log.open("a") as log:
                subprocess.run([*server.format_command(kind, config), *users], stdout=log, stderr=log, check=False)
        urls = f"{ALLOWED_URLS}{provider.url}/keys,{provider.url}/token,file:{provider.file}"
        self.spawn(server.server_command(kind, config, [*server.JAVA, urls]))
        return self

    def ready(self) -> "Node":
        server.wait_ready(self, self.ports["OPEN"], 240)
        return self

    def tool(self, words: str, settings: Settings | None = None, listener: str = "ALL", given: str = "", after: str = "") -> str:
        """What one of our tools prints, or a class of Kafka's. Without settings `admin` runs it."""
        config = self.world.properties(self.world.password("admin") if settings is None else settings)
        command = [*(JAVA if words.startswith("org.") else [HEADWATER]), *words.split()]
        command += ["--bootstrap-server", self.address(listener), "--command-config", config, *after.split()]
        done = subprocess.run(command, input=given, capture_output=True, text=True, timeout=180, check=False)
        return done.stdout + done.stderr

    def outcome(self, settings: Settings, listener: str = "ALL") -> str:
        """Whether our client is served, or why not."""
        said = self.tool("kafka-cluster cluster-id", settings, listener)
        if said.startswith("Cluster ID"):
            return "served"
        return said.strip().splitlines()[-1].rpartition("Exception: ")[2].replace(self.world.provider.url, "PROVIDER")
