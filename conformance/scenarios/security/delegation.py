"""Delegation tokens, by the tool of the node's own kind, and logins with them."""
import re
from collections.abc import Iterator
from dataclasses import dataclass

from world import SCRAM, Node, Settings, World, eventually

CREATE = "--create --max-life-time-period"
HMAC = r"[\w+/]{86}=="


@dataclass
class Token:
    id: str
    hmac: str

    @staticmethod
    def of(said: str) -> "Token":
        found = re.search(rf"^(\S+) +({HMAC})", said, re.MULTILINE)
        assert found, said
        return Token(found[1], found[2])

    def login(self, world: World, mechanism: str = SCRAM[0]) -> Settings:
        return world.password(self.id, self.hmac, mechanism, 'tokenauth="true"')


def create(node: Node, settings: Settings, lifetime_ms: int = -1) -> Token:
    return Token.of(node.tool(f"kafka-delegation-tokens {CREATE} {lifetime_ms}", settings))


def steady(said: str) -> str:
    """On one line, without Java's stack and log, and without what is not the same twice."""
    said = re.sub(r"(?m)(^\t|^Caused by|SLF4J: ).*\n", "", said)
    for pattern, word in ((HMAC, "HMAC"), (r"(?<=tokenId : )\S+|\S{22}(?= HMAC)", "ID"), (r"\d{4}-\d\d-\d\dT\d\d:\d\d", "DATE")):
        said = re.sub(pattern, word, said)
    return said.replace("\n", "|")


def run(world: World) -> Iterator[str]:
    node = world.node
    own = "org.apache.kafka.tools.DelegationTokenCommand" if world.kind == "apache" else "kafka-delegation-tokens"
    alice, bob, carol = map(world.password, ("alice", "bob", "carol"))

    def ask(words: str, settings: Settings, listener: str = "ALL") -> str:
        """The sum, or the error."""
        said = node.tool(f"kafka-delegation-tokens {words}", settings, listener)
        return steady(re.findall(r"(?m)^(?:Total|Created|Completed|org\.).*", said)[0])

    node.tool("kafka-topics --create --topic of-alice")
    node.tool("kafka-acls --add --allow-principal User:alice --operation Describe --topic of-alice")
    made = node.tool(f"{own} {CREATE} -1 --renewer-principal User:bob", alice)
    token = Token.of(made)
    renew, expire = f"--renew --hmac {token.hmac} --renew-time-period -1", f"--expire --hmac {token.hmac} --expiry-time-period"
    describe = "--describe --owner-principal User:alice"
    yield f"made: {steady(made)}"
    eventually(lambda: node.outcome(token.login(world)) == "served")
    for name, words, user in (("shown", describe, alice), ("renewed", renew, bob), ("by another", renew, carol), ("cut", f"{expire} 900000", bob)):
        yield f"{name}: {steady(node.tool(f'{own} {words}', user))}"
    for mechanism in SCRAM:
        yield f"{mechanism} has the owner's rights: {node.tool('kafka-topics --list', token.login(world, mechanism)).strip()}"
    yield f"a wrong HMAC: {node.outcome(Token(token.id, 'wrong').login(world))}"
    yield f"a user as a token: {node.outcome(Token('alice', 'alice-secret').login(world))}"
    yield f"a token as a user: {node.outcome(world.password(token.id, token.hmac, SCRAM[0]))}"
    certified = world.tls | {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(world.folder / "right.pem")}
    for name, user, listener in (("a token", token.login(world), "ALL"), ("nobody", {}, "OPEN"), ("a certificate", certified, "MUTUAL")):
        for words in (f"{CREATE} -1", renew, f"{expire} -1", describe):
            yield f"{words.split()[0]} by {name}: {ask(words, user, listener)}"
    yield f"a renewer who is no user: {ask(f'{CREATE} -1 --renewer-principal Group:all', alice)}"
    yield f"a renewer sees: {ask('--describe', bob)}"
    yield f"another sees: {ask('--describe', carol)}"
    node.tool(f"kafka-acls --add --allow-principal User:carol --operation Describe --delegation-token {token.id}")
    yield f"with an ACL she sees it: {eventually(lambda: ask(describe, carol).endswith('1'))}"
    yield f"ended: {ask(f'{expire} -1', alice)}"
    yield f"then it is refused: {eventually(lambda: 'invalid credentials' in node.outcome(token.login(world)))}"
    yield f"and not renewed: {ask(renew, alice)}"
    brief = create(node, alice, 1_000)
    gone = eventually(lambda: "NotFound" in ask(f"--renew --hmac {brief.hmac} --renew-time-period -1", alice))
    yield f"the controller removes one whose time is over: {gone}"
