"""Every client with every credential, over TLS.

A client's program is given a file with the cases. It asks for metadata with each, and prints `CLIENT<tab>CASE<tab>served` or its errors.
Of those the node's own words are kept; how a client notices that a connection has ended is not the same twice.
"""
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import asdict, dataclass

from delegation import create
from world import ALLOWED_URLS, HERE, JAVA, SCRAM, Settings, World, eventually

TOLD = re.compile(r"^served$|Invalid username or password|invalid credentials with SASL mechanism [A-Z0-9-]+|invalid_token")


@dataclass
class Case:
    name: str
    address: str
    ca: str
    mechanism: str = ""
    user: str = ""
    # The password, or the token.
    secret: str = ""
    delegated: bool = False
    certificate: str = ""
    # Where a client that cannot be handed a token asks for it.
    endpoint: str = ""

    def settings(self, world: World) -> Settings:
        if self.mechanism == "OAUTHBEARER":
            return world.of_file(self.secret)
        if self.mechanism:
            return world.password(self.user, self.secret, self.mechanism, f'tokenauth="{self.delegated}"')
        return world.tls | ({"ssl.keystore.type": "PEM", "ssl.keystore.location": self.certificate} if self.certificate else {})


def all_cases(world: World) -> Iterator[Case]:
    node, bearer, bob = world.node, world.provider.token, world.password("bob")
    place = (node.address("ALL"), world.ca)
    for mechanism in ("PLAIN", *SCRAM):
        for name, user, password in (("right", "alice", "alice-secret"), ("wrong", "alice", "wrong"), ("unknown", "nobody", "wrong")):
            yield Case(f"{mechanism} {name}", *place, mechanism, user, password)
    for name, token in (("right", bearer()), ("wrong", bearer("p384", "ES384", {"kid": "rsa"})), ("expired", bearer(exp=-60))):
        yield Case(f"OAUTHBEARER {name}", *place, "OAUTHBEARER", secret=token, endpoint=f"{world.provider.url}/token")
    expired, right = create(node, bob, 1), create(node, bob)
    eventually(lambda: right.id in (said := node.tool("kafka-delegation-tokens --describe", bob)) and expired.id not in said)
    for name, user, password in (("right", right.id, right.hmac), ("wrong", right.id, expired.hmac), ("expired", expired.id, expired.hmac)):
        yield Case(f"delegation token {name}", *place, SCRAM[1], user, password, delegated=True)
    yield Case("login missing", *place)
    for name in ("right", "wrong", "expired"):
        yield Case(f"certificate {name}", node.address("MUTUAL"), world.ca, certificate=str(world.folder / f"{name}.pem"))
    yield Case("certificate missing", node.address("MUTUAL"), world.ca)


def run(world: World) -> Iterator[str]:
    cases = [(case, case.settings(world)) for case in all_cases(world)]
    file = world.file(json.dumps([asdict(case) | {"settings": settings} for case, settings in cases]))
    urls = ",".join(value for _, settings in cases for value in settings.values() if value.startswith("file:"))
    patience = {"default.api.timeout.ms": "10000", "request.timeout.ms": "10000"}
    lines = [
        f"native\t{case.name}\t{world.node.outcome(settings | patience, 'MUTUAL' if 'certificate' in case.name else 'ALL')}"
        for case, settings in cases
    ]
    for command in ([*JAVA, ALLOWED_URLS + urls, "Logins.java"], [sys.executable, "logins.py"], ["node", "logins.mjs"], ["go", "run", "."]):
        lines += subprocess.check_output([*command, file], cwd=HERE / "clients", text=True, timeout=900).splitlines()
    (world.folder / "clients.txt").write_text("\n".join(lines))
    for client, name, said in sorted(line.split("\t", 2) for line in lines if line.count("\t") > 1):
        told = TOLD.search(said)
        yield f"{client} {name}: {told[0] if told else 'refused'}"
