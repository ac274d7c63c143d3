"""Which tickets a listener accepts, and what happens when keys change or the KDC fails."""
import signal
import time

from harness.processes import Process
from harness.results import eventually, must
from kdc import OTHER_REALM
from wire import Connection, Context
from world import FROM_CACHE, PASSWORD, REJECTED, SERVED, Node, World, expect

AUTHENTICATION_FAILED = 58
NO_SECURITY_LAYER = b"\1\0\0\0"


def realms(world: World) -> None:
    foreign = world.client("admin", OTHER_REALM)
    node = Node(world).start()
    expect(node.authenticate(foreign), REJECTED)
    node.expect_log(f"admin@{OTHER_REALM}", "no rule")

    # The listener's keytab also has the key of another service.
    world.kdc.keytab("http/localhost")
    world.kdc.administer(f"ktadd -norandkey -k {world.kdc.keytab('kafka/localhost')} http/localhost")
    expect(node.authenticate(world.client("admin", service="http")), REJECTED)
    expect(node.authenticate(world.client("admin", service="absent")), "absent/localhost", "not found in Kerberos database")

    node.stop()
    node.settings["listener.name.main.sasl.kerberos.principal.to.local.rules"] = f"RULE:[1:$1@$0](.*@{OTHER_REALM})s/@.*/-Guest/L,DEFAULT"
    node.start()
    expect(node.tool("kafka-topics --create --topic guests", foreign), "Authorization failed")
    node.tool("kafka-acls --add --allow-principal User:admin-guest --operation Create --topic guests")
    eventually(lambda: expect(node.tool("kafka-topics --create --topic guests", foreign), "Created"), 60)


def replays(world: World) -> None:
    node = Node(world).start()
    world.kdc.kinit("alice")
    ticket = Context().ticket
    must(Connection(node.port).authenticate(ticket) == 0, "a fresh ticket is rejected")
    must(Connection(node.port).authenticate(ticket) is None, "a replay does not close the connection")
    node.expect_log("replay")

    node.kill()
    must(Connection(node.start().port).authenticate(ticket) is None, "a replay is accepted after a restart")


def framing(world: World) -> None:
    node = Node(world).start()
    for topic in ("visible", "hidden"):
        node.tool(f"kafka-topics --create --topic {topic}")
    node.tool("kafka-acls --add --allow-principal User:alice --operation Describe --topic visible")
    world.kdc.kinit("alice")
    eventually(lambda: expect(node.tool("kafka-topics --list", FROM_CACHE), "visible"), 60)

    for mutual in (False, True):
        context, connection = Context(mutual=mutual), Connection(node.port, version=0)
        reply = connection.exchange(context.ticket)
        if mutual:
            connection.exchange(context.step(reply))
        connection.send(context.wrap(NO_SECURITY_LAYER + b"admin"))
        topics = connection.topics()
        must(b"visible" in topics and b"hidden" not in topics, f"the user is not that of the ticket: {topics!r}")

    ticket = Context().ticket
    for token in (b"", b"no token", ticket[:100], ticket[:-8] + bytes(8)):
        must(Connection(node.port).authenticate(token) == AUTHENTICATION_FAILED, f"{token!r} is not rejected")

    own = Context()
    for context, choice in ((own, own.wrap(b"\4\0\1\0")), (Context(), Context().wrap(NO_SECURITY_LAYER)), (Context(), b"")):
        connection = Connection(node.port)
        must((connection.authenticate(context.ticket), connection.authenticate(choice)) == (0, AUTHENTICATION_FAILED), f"{choice!r} is accepted")

    connection = Connection(node.port)
    must(connection.authenticate(Context().ticket) == 0 and not connection.topics(), "a ticket alone authenticates")


def expiry(world: World) -> None:
    node = Node(world)
    node.environment["KRB5_CONFIG"] = world.kdc.client_config(clock_skew_s=1)
    node.start()

    def ticket(lifetime_s: int) -> bytes:
        world.kdc.kinit("alice", lifetime_s)
        return Context().ticket

    old, expired = ticket(3600), eventually(lambda: ticket(3), 60)
    time.sleep(6)
    for token, reason in ((expired, "Ticket expired"), (old, "Clock skew too great")):
        must(Connection(node.port).authenticate(token) == AUTHENTICATION_FAILED, f"not rejected: {reason}")
        node.expect_log(reason)
    expect(node.authenticate(FROM_CACHE), "no Kerberos ticket", "expired")


def key_rotation(world: World) -> None:
    node = Node(world, service="rotated").start()
    keytab = world.kdc.keytab("rotated/localhost")
    cached = FROM_CACHE | {"sasl.kerberos.service.name": "rotated"}
    fresh = world.client("alice", service="rotated")
    world.kdc.kinit("alice")
    expect(node.authenticate(cached), SERVED)

    world.kdc.administer(f"ktadd -k {keytab} rotated/localhost")
    expect(node.authenticate(cached), SERVED)
    expect(node.authenticate(fresh), SERVED)

    world.kdc.administer(f"ktremove -k {keytab} rotated/localhost old")
    expect(node.authenticate(cached), REJECTED)
    expect(node.authenticate(fresh), SERVED)


def kdc_outage(world: World) -> None:
    node = Node(world).start()
    world.kdc.kinit("alice")
    expect(node.authenticate(FROM_CACHE), SERVED)

    # A frozen KDC accepts connections and never responds.
    world.kdc.signal(signal.SIGSTOP)
    try:
        node.stop()
        node.start()
        expect(node.tool("kafka-topics --create --topic outage", PASSWORD), "Created")
        node.tool("kafka-console-producer --topic outage", PASSWORD, "during-the-outage\n")
        expect(node.authenticate(FROM_CACHE), SERVED)

        world.kdc.kill()
        consumer = Process(world.folder / "consumer.log")
        world.callback(consumer.close)
        consumer.spawn(node.command("kafka-console-consumer --topic outage --from-beginning"))
        eventually(lambda: expect(consumer.said(), "Cannot contact any KDC"), 60)
    finally:
        world.kdc.close()
        world.kdc.start()

    eventually(lambda: expect(consumer.said(), "during-the-outage"), 120)
