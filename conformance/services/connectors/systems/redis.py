"""The Redis sink: strings, hashes and a stream from one topic, over plain TCP and over TLS with a client certificate."""
import json
from collections.abc import Iterator

from fixture import PLAIN_JSON, STATIC_MEMBER, STRINGS, Connect, must_match, restart
from harness import certificates
from harness.databases import Redis
from harness.ports import free_port
from harness.results import must

INSTALL = ("redis",)
CLASS = "com.redis.kafka.connect.RedisSinkConnector"
# Lua scripts that list what each connector has written.
LISTS = {
    "STRING": "local found = {} for _, key in ipairs(redis.call('KEYS', 'STRING:*')) do found[#found + 1] = key .. ' ' .. redis.call('GET', key) end return found",
    "HASH": "local found = {} for _, key in ipairs(redis.call('KEYS', 'HASH:*')) do found[#found + 1] = key .. ' ' .. redis.call('HGET', key, 'n') end return found",
    "STREAM": "local found = {} for _, entry in ipairs(redis.call('XRANGE', 'STREAM', '-', '+')) do found[#found + 1] = entry[2][2] end return found",
}


class SecuredRedis(Redis):
    """It also has a TLS port, and a user with a password."""

    def initialize(self) -> None:
        super().initialize()
        self.tls, self.tls_port = certificates.create(self.directory), free_port()

    def command(self) -> list[str]:
        return [*super().command(), "--tls-port", str(self.tls_port), "--tls-cert-file", str(self.tls.identity), "--tls-key-file", str(self.tls.identity),
                "--tls-ca-cert-file", str(self.tls.ca), "--user", "ann", "on", ">swordfish", "~*", "+@all"]


def run(connect: Connect) -> None:
    with SecuredRedis() as server:
        plain = {"connector.class": CLASS, "topics": "redis-in", "redis.host": "127.0.0.1", "redis.port": str(server.port)}
        secured = plain | {"redis.uri": f"rediss://127.0.0.1:{server.tls_port}", "redis.username": "ann", "redis.password": "swordfish", "redis.cacert": str(server.tls.ca),
                           "redis.key.cert": str(server.tls.identity), "redis.key.file": str(server.tls.identity)}
        connect.check("strings, hashes and streams are complete despite kills, and tombstones delete", copy, connect, server, plain, secured)
        connect.check("validation finds a wrong password and an unknown CA", refusals, connect, secured)
        connect.check("without its replica, only WAIT is repeated and no record is committed", missing_replica, connect, server, plain)


def records(numbers: range) -> Iterator[tuple[str, str | None]]:
    for number in numbers:
        yield str(number), json.dumps({"n": number})
        if number % 10 == 0:
            yield str(number), None


def copy(connect: Connect, server: Redis, plain: dict[str, str], secured: dict[str, str]) -> None:
    def written(kind: str) -> list[str]:
        return server.call("EVAL", LISTS[kind], "0").splitlines()

    def stream_length() -> int:
        must((length := server.call("XLEN", "STREAM")).isdigit(), length)
        return int(length)

    connect.create_topic("redis-in")
    for kind, settings in {"STRING": plain | STRINGS, "HASH": secured | PLAIN_JSON, "STREAM": plain | PLAIN_JSON | {"redis.multiexec": "true", "behavior.on.null.values": "ignore"}}.items():
        connect.create(f"redis-{kind}", settings | {"redis.type": kind, "redis.keyspace": kind})
    connect.under_faults(lambda numbers: connect.produce("redis-in", records(numbers)), stream_length, [restart(server), restart(connect.worker)])
    kept = [number for number in range(connect.records) if number % 10]
    connect.until(lambda: must(server.call("DBSIZE") == str(2 * len(kept) + 1), "keys are missing, or were not deleted"))
    connect.until(lambda: must_match(written("STRING"), (f'STRING:{number} {{"n": {number}}}' for number in kept)))
    connect.until(lambda: must_match(written("HASH"), (f"HASH:{number} {number}" for number in kept)))
    connect.until(lambda: must_match(written("STREAM"), map(str, range(connect.records)), may_repeat=True))


def refusals(connect: Connect, secured: dict[str, str]) -> None:
    for change, cause in (({"redis.password": "herring"}, "wrongpass"), ({"redis.cacert": ""}, "certificate")):
        result = connect.worker.request("PUT", f"/connector-plugins/{CLASS}/config/validate", secured | {"name": "refused"} | change)
        errors = " ".join(error for setting in result["configs"] for error in setting["value"]["errors"])
        must(cause in errors.lower() and "herring" not in errors, f"{change}: {errors}")


def missing_replica(connect: Connect, server: Redis, plain: dict[str, str]) -> None:
    connect.create_topic("redis-waiting", 1)
    connect.produce("redis-waiting", records(range(1, 2)))
    connect.worker.put("redis-waiting", plain | PLAIN_JSON | {"topics": "redis-waiting", "redis.type": "STREAM", "redis.wait.replicas": "1",
                                                              "redis.wait.timeout": "50", "errors.retry.timeout": "2000", **STATIC_MEMBER})
    connect.until(lambda: must("Only 0 of 1 replicas" in connect.worker.task("redis-waiting").get("trace", ""), "the task has not failed"))
    must((length := server.call("XLEN", "redis-waiting")) == "1", f"the stream has {length} entries")
    offsets = connect.worker.request("GET", "/connectors/redis-waiting/offsets")["offsets"]
    must(all(it["offset"] == {"kafka_offset": 0} for it in offsets), f"{offsets}")
