"""OAUTHBEARER: what a node answers to each token, and how our client comes by one."""
import hmac
import json
import socket
import ssl
import struct
from collections.abc import Iterator
from typing import Any

from keys import url64
from provider import ASSERTION, BRIEF_S, Provider
from world import OAUTH, World, eventually

CLAIMS: list[dict[str, Any]] = [
    {"exp": 120}, {"exp": 120.5}, {"exp": -1}, {"exp": -60}, {"exp": None}, {"exp": "soon"},
    {"iat": None}, {"iat": 300}, {"iat": 7200}, {"iat": "now"}, {"nbf": -60}, {"nbf": 20}, {"nbf": 300},
    {"aud": "streams"}, {"aud": ["other", "kafka"]}, {"aud": "other"}, {"aud": "KAFKA"}, {"aud": []}, {"aud": None}, {"aud": ["kafka", 1]},
    {"iss": "other"}, {"iss": None}, {"iss": ["provider"]}, {"sub": None}, {"sub": ""}, {"sub": " "}, {"sub": 7},
    {"scope": "read write"}, {"scope": ["read", "write"]}, {"scope": ["read"]}, {"scope": ["read", "read"]}, {"scope": ""}, {"scope": 7},
]
MESSAGES = [
    "n,a=alice,|auth=Bearer T||", "n,a=bob,|auth=Bearer T||", "n,,|auth=bEARER   T||", "n,,|host=h|auth=Bearer T|pool=p||",
    "n,,|auth=Bearer T|", "y,,|auth=Bearer T||", "n,,|host=h||", "n,,|auth=Bearer ||", "n,,|auth=Bearer T!||", "n,,|auth=Bearer T|1=2||", "|", "",
]


def show(world: World, listener: str, token: str, message: str = "n,,|auth=Bearer T||") -> str:
    """Logs in without any client."""
    plain = socket.create_connection(("127.0.0.1", world.node.ports[listener]), 30)
    with ssl.create_default_context(cafile=world.ca).wrap_socket(plain, server_hostname="localhost") as line, line.makefile("rb") as answers:
        def ask(key: int, body: bytes) -> bytes:
            line.sendall(struct.pack(">ihhih", 10 + len(body), key, 1, 0, 0) + body)
            return answers.read(int.from_bytes(answers.read(4), "big"))[4:]

        ask(17, b"\0\x0bOAUTHBEARER")
        said = ""
        for step in (message.replace("|", "\x01").replace("T", token).encode(), b"\x01"):
            answer = ask(36, struct.pack(">i", len(step)) + step)
            if not answer:
                break
            code, length = struct.unpack_from(">hh", answer)
            if code:
                return f"{said}error {code} {answer[4:4 + length].decode()}"
            challenge = answer[8 + max(length, 0):-8]
            if not challenge:
                return f"{said}taken for {round(int.from_bytes(answer[-8:], 'big') / 60_000)} min"
            said = f"{challenge.decode()}, then "
        return f"{said}closed"


def signatures(provider: Provider) -> Iterator[tuple[str, str]]:
    token = provider.token
    rsa = [("rsa", f"{padding}{bits}") for padding in ("RS", "PS") for bits in (256, 384, 512)]
    for key, algorithm in (*rsa, ("p256", "ES256"), ("p384", "ES384"), ("ed", "EdDSA"), ("rsa", "none"), ("p384", "ES256")):
        yield f"{algorithm} by {key}", token(key, algorithm)
    header, claims, signature = token().split(".")
    yield "no id of a key", token(header={"kid": None})
    yield "an unknown id", token(header={"kid": "unknown"})
    yield "the id of another key", token("next", "ES256", {"kid": "p256"})
    yield "its own key in the header", token("next", "ES256", {"kid": None, "jwk": provider.keys["next"].public})
    yield "a critical extension", token(header={"crit": ["x"], "x": 1})
    yield "no algorithm", token(header={"alg": None})
    yield "other claims", f"{header}.{token(sub='admin').split('.')[1]}.{signature}"
    yield "no signature", f"{header}.{claims}."
    yield "a signature of zeros", f"{token('p256', 'ES256').rpartition('.')[0]}.{url64(bytes(64))}"
    shared = token(header={"alg": "HS256"}).rpartition(".")[0]
    yield "the public key as a secret", f"{shared}.{url64(hmac.digest(provider.keys['rsa'].public['n'].encode(), shared.encode(), 'sha256'))}"
    yield "two parts", f"{header}.{claims}"
    yield "no JWT", "opaque"


def native(world: World) -> Iterator[str]:
    node, assertion = world.node, {"sasl.oauthbearer.assertion.file": world.file(f"{ASSERTION}\n")}
    module, stranger = f"{OAUTH}.OAuthBearerLoginModule required", world.of_provider("alice", "wrong")
    for name, settings in {
        "a secret": world.of_provider("alice"),
        "a wrong secret": stranger,
        "an assertion": stranger | assertion,
        "jwt-bearer": stranger | assertion | {"sasl.oauthbearer.jwt.retriever.class": f"{OAUTH}.JwtBearerJwtRetriever"},
        "a provider of an unknown authority": stranger | {"sasl.jaas.config": f'{module} clientId="alice" clientSecret="alice-secret";'},
        "a file as editors save it": world.of_file(f"\ufeff{world.provider.token()}\r\n"),
    }.items():
        yield f"our client with {name}: {node.outcome(world.login('OAUTHBEARER', settings))}"
    jaas = f'{module} unsecuredLoginStringClaim_sub="alice" unsecuredLoginListClaim_scope=",read,write" unsecuredLoginExtension_pool="p";'
    for listener in ("UNSIGNED", "ALL"):
        yield f"our client with its own token at {listener}: {node.outcome(world.login('OAUTHBEARER', {'sasl.jaas.config': jaas}), listener)}"
    # Without retries, a connection that ends with its token would lose a record.
    brief = world.login("OAUTHBEARER", world.of_provider("brief") | {"retries": "0", "enable.idempotence": "false"})
    node.tool("kafka-topics --create --topic brief")
    node.tool("kafka-console-producer --topic brief", given="first\n")
    node.tool(f"kafka-producer-perf-test --topic brief --num-records {(BRIEF_S + 2) * 5} --throughput 5 --record-size 1", brief)
    written = node.tool("kafka-get-offsets --topic brief").strip()
    yield f"our client outlives its token: {written}, with a new one: {world.provider.issued['brief'] > 1}"


def run(world: World) -> Iterator[str]:
    provider = world.provider
    world.node.ready()
    for name, token in signatures(provider):
        yield f"{name}: {show(world, 'ALL', token)}"
    for claims in CLAIMS:
        yield f"signed {json.dumps(claims)}: {show(world, 'ALL', provider.token(**claims))}"
        unsigned = provider.token(algorithm="none", **{"scope": ["write", "read"], **claims})
        yield f"unsigned {json.dumps(claims)}: {show(world, 'UNSIGNED', unsigned)}"
    yield f"signed where nothing is: {show(world, 'UNSIGNED', provider.token(scope=['read', 'write']))}"
    for message in MESSAGES:
        yield f"message {message!r}: {show(world, 'ALL', provider.token(), message)}"
    for claims in ({"name": "n", "aud": None}, {"name": "n", "aud": None, "iss": None}, {"name": "n"}, {"aud": None}):
        yield f"keys of a file, nothing expected {json.dumps(claims)}: {show(world, 'FILE', provider.token(**claims))}"
    provider.publish("rsa", "next")
    yield from native(world)
    yield from renewed(world, "ALL")
    yield from renewed(world, "FILE", name="n", aud=None)


def renewed(world: World, listener: str, **claims: Any) -> Iterator[str]:
    new, old = (world.provider.token(key, "ES256", **claims) for key in ("next", "p256"))
    yield f"a new key is soon known at {listener}: {eventually(lambda: show(world, listener, new).startswith('taken'), 30)}"
    yield f"the key before it: {show(world, listener, old)}"
