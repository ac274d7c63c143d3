"""See `run`."""
import itertools
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from harness import binlog, certificates, databases
from harness.connect import STRING_CONVERTER, Node
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must, run_parts

# The servers listen on both, and their certificate names only the first.
PUBLIC, UNNAMED = "203.0.113.7", "203.0.113.8"
REFUSAL = "a server at a public address needs TLS"
TABLE = "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)"
NUMBERS = itertools.count()

Config = dict[str, str]


class Connector(NamedTuple):
    """`at` gives its settings for a host, with further ones for the connection: none, `trusting` or `unverified`."""

    name: str
    at: Callable[[str, Config], Config]
    trusting: Config
    unverified: Config


class PostgreSQL(databases.PostgreSQL):
    def __init__(self, tls: certificates.Certificates) -> None:
        super().__init__()
        self.tls = tls

    def initialize(self) -> None:
        super().initialize()
        for name in "server.crt", "server.key":
            shutil.copy(self.tls.identity, self.data / name)
            shutil.chown(self.data / name, self.data.owner())
            (self.data / name).chmod(0o600)
        (self.data / "pg_hba.conf").write_text("host all all all trust\n")

    def command(self) -> list[str]:
        return [*super().command(), "-c", "ssl=on", "-c", "listen_addresses=*"]


class MariaDB(binlog.MariaDB):
    def __init__(self, tls: certificates.Certificates) -> None:
        super().__init__()
        self.tls = tls

    def command(self) -> list[str]:
        return [*super().command(), "--bind-address=0.0.0.0", "--skip-name-resolve", f"--ssl-cert={self.tls.identity}", f"--ssl-key={self.tls.identity}"]


class Redis(databases.Redis):
    """It has TLS on port 6380, which is free in this namespace."""

    def __init__(self, tls: certificates.Certificates) -> None:
        super().__init__()
        self.tls = tls

    def command(self) -> list[str]:
        return [*super().command(), "--bind", "0.0.0.0", "--protected-mode", "no", "--tls-port", "6380", "--tls-auth-clients", "no",
                "--tls-cert-file", str(self.tls.identity), "--tls-key-file", str(self.tls.identity)]


class MongoDB(databases.MongoDB):
    def __init__(self, tls: certificates.Certificates) -> None:
        super().__init__()
        self.tls = tls

    def command(self) -> list[str]:
        command = [word.replace("127.0.0.1", "0.0.0.0") for word in super().command()]
        return [*command, "--tlsMode", "preferTLS", "--tlsCertificateKeyFile", str(self.tls.identity), "--tlsCAFile", str(self.tls.ca),
                "--tlsAllowConnectionsWithoutCertificates", "--wiredTigerCacheSizeGB", "0.25"]


def failure(node: Node, config: Config) -> str:
    """Why a connector is refused or cannot run; empty if it has moved a record."""
    name = f"c{next(NUMBERS)}"
    status, response = node.exchange("PUT", f"/connectors/{name}/config", {key: value.replace("$NAME", name) for key, value in config.items()})
    if status >= 300:
        return str(response["message"])

    def outcome() -> str:
        state = node.request("GET", f"/connectors/{name}/status")
        if trace := "".join(part.get("trace", "") for part in (state["connector"], *state["tasks"])):
            return trace
        node.offset(name)
        return ""
    try:
        return eventually(outcome, 120, every=0.3)
    finally:
        node.request("DELETE", f"/connectors/{name}")


def try_all(checks: Checks, work: Path, connectors: list[Connector]) -> None:
    def expect(config: Config, words: str) -> None:
        found = failure(node, config)
        must(words in found if words else not found, f"the outcome is: {found or 'it runs'}")

    with Node(work) as node:
        node.start()
        subprocess.run([HEADWATER, "produce", "items", "--key-separator", ":", "--bootstrap-server", node.bootstrap], input='1:{"id":1}\n', text=True,
                       check=True, capture_output=True)
        for it in connectors:
            checks.check(f"{it.name} refuses an unknown CA at a public address", expect, it.at(PUBLIC, {}), REFUSAL)
            checks.check(f"{it.name} accepts the CA that a setting names", expect, it.at(PUBLIC, it.trusting), "")
            checks.check(f"{it.name} refuses that CA's certificate for another host", expect, it.at(UNNAMED, it.trusting), "ertificate")
            checks.check(f"{it.name} verifies nothing if a setting says so", expect, it.at(UNNAMED, it.unverified), "")
            checks.check(f"{it.name} needs no setting on the loopback address", expect, it.at("127.0.0.1", {}), "")


def query(options: Config) -> str:
    return "&".join(f"{name}={value}" for name, value in options.items())


def jdbc_source(url: str, user: str, ca_option: str, ca: Path) -> Connector:
    def at(host: str, options: Config) -> Config:
        return {"connector.class": "io.confluent.connect.jdbc.JdbcSourceConnector", "connection.url": f"{url.format(host)}?{query(options)}",
                "connection.user": user, "table.whitelist": "items", "mode": "incrementing", "incrementing.column.name": "id", "topic.prefix": "$NAME."}
    return Connector("the JDBC source", at, {ca_option: str(ca)}, {"sslmode": "prefer"})


def new_certificates(work: Path) -> certificates.Certificates:
    work.mkdir()
    return certificates.create(work, PUBLIC)


def postgresql(checks: Checks, work: Path) -> None:
    with PostgreSQL(tls := new_certificates(work)) as server:
        def at(host: str, options: Config) -> Config:
            return {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "database.hostname": host, "database.port": str(server.port),
                    "database.user": "postgres", "database.dbname": "postgres", "topic.prefix": "$NAME", "slot.name": "$NAME", **options}
        server.sql(TABLE)
        try_all(checks, work, [Connector("PostgreSQL's connector", at, {"database.sslrootcert": str(tls.ca)}, {"database.sslmode": "prefer"}),
                               jdbc_source(f"jdbc:postgresql://{{}}:{server.port}/postgres", "postgres", "sslrootcert", tls.ca)])


def mariadb(checks: Checks, work: Path) -> None:
    with MariaDB(tls := new_certificates(work)) as server:
        def at(host: str, options: Config) -> Config:
            return {"connector.class": binlog.CLASSES["mariadb"], "database.hostname": host, "database.port": str(server.port), "database.user": "cdc",
                    "database.server.id": str(100 + next(NUMBERS)), "database.include.list": "test", "topic.prefix": "$NAME", **options}
        server.sql(f"{TABLE}; CREATE USER cdc; GRANT ALL ON *.* TO cdc")
        try_all(checks, work, [Connector("MariaDB's connector", at, {"database.ssl.truststore": str(tls.ca)}, {"database.ssl.mode": "trust"}),
                               jdbc_source(f"jdbc:mariadb://{{}}:{server.port}/test", "cdc", "ssl-ca", tls.ca)])


SINK = {"topics": "items", "key.converter": STRING_CONVERTER, "value.converter": STRING_CONVERTER}


def redis(checks: Checks, work: Path) -> None:
    with Redis(tls := new_certificates(work)) as server:
        def at(host: str, options: Config) -> Config:
            is_plain = host == "127.0.0.1" or options.get("redis.tls") == "false"
            return {"connector.class": "com.redis.kafka.connect.RedisSinkConnector", "redis.host": host, "redis.port": str(server.port if is_plain else 6380),
                    "redis.type": "STRING", **SINK, **options}
        try_all(checks, work, [Connector("the Redis sink", at, {"redis.tls": "true", "redis.cacert": str(tls.ca)}, {"redis.tls": "false"})])


def mongodb(checks: Checks, work: Path) -> None:
    with MongoDB(tls := new_certificates(work)) as server:
        def at(host: str, options: Config) -> Config:
            return {"connector.class": "com.mongodb.kafka.connect.MongoSinkConnector", "database": "test", "collection": "$NAME", **SINK,
                    "connection.uri": f"mongodb://{host}:{server.port}/?{query({'serverSelectionTimeoutMS': '5000', **options})}"}
        try_all(checks, work, [Connector("the MongoDB sink", at, {"tlsCAFile": str(tls.ca)}, {"tls": "false"})])


if __name__ == "__main__":
    # The servers listen on all addresses, so there must be no other device.
    must([name for _, name in socket.if_nameindex() if name.startswith(("eth", "en", "wl"))] == [], "this needs a network namespace of its own; see `run`")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for address in PUBLIC, UNNAMED:
        subprocess.run(["ip", "address", "add", f"{address}/32", "dev", "lo"], check=True)
    sys.exit(run_parts({part.__name__: part for part in (postgresql, mariadb, redis, mongodb)}, *sys.argv[1:]))
