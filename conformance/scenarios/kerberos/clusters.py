"""Clusters whose brokers and controllers authenticate to each other with GSSAPI."""
import re
import time
from functools import partial

from harness.results import eventually, must
from world import PASSWORD, SERVED, Node, World, expect

TICKET_LIFETIME_S = 10
CLOCK_SKEW_S = 5


def start(nodes: list[Node], kinds: list[str]) -> None:
    for node, kind in zip(nodes, kinds, strict=True):
        node.settings["controller.quorum.voters"] = ",".join(it.voter for it in nodes)
        node.launch(kind)
    for node in nodes:
        node.wait_ready()


def replicate(nodes: list[Node], topic: str) -> None:
    """Makes each node the leader of a topic, and writes a record that every other node must acknowledge."""
    def write(leader: int) -> None:
        node, name = nodes[leader], f"{topic}-{leader}"
        replicas = ":".join(it.settings["node.id"] for it in nodes[leader:] + nodes[:leader])
        node.tool(f"kafka-topics --create --topic {name} --replica-assignment {replicas} --config min.insync.replicas={len(nodes)}", PASSWORD)
        expect(node.tool(f"kafka-topics --describe --topic {name}", PASSWORD), f"ReplicationFactor: {len(nodes)}")

        errors = node.tool(f"kafka-console-producer --topic {name}", PASSWORD, "record\n")
        must(re.search(rf"{name}:0:[1-9]", node.tool(f"kafka-get-offsets --topic {name}", PASSWORD)), f"{name} is not replicated: {errors}")

    for leader in range(len(nodes)):
        eventually(partial(write, leader), 180, every=1)


def outlives_its_tickets(world: World) -> None:
    nodes = [Node(world, number, "cluster") for number in (1, 2, 3)]
    config = world.kdc.client_config(CLOCK_SKEW_S)
    for node in nodes:
        node.settings["connections.max.reauth.ms"] = "3000"
        node.environment["KRB5_CONFIG"] = config
    start(nodes, ["headwater"] * 3)
    replicate(nodes, "first")

    # The cached tickets would last a day, but their key disappears. Their successors expire soon.
    keytab = world.kdc.keytab("cluster/localhost")
    world.kdc.administer(f"modprinc -maxlife {TICKET_LIFETIME_S}s cluster/localhost")
    world.kdc.administer(f"ktadd -k {keytab} cluster/localhost")
    world.kdc.administer(f"ktremove -k {keytab} cluster/localhost old")
    eventually(lambda: expect("".join(node.said() for node in nodes), "invalid credentials"), 60)
    replicate(nodes, "rotated")

    time.sleep(TICKET_LIFETIME_S + CLOCK_SKEW_S + 1)
    replicate(nodes, "expired")

    # The cluster recovers by itself from an outage of the KDC that outlasts all tickets.
    world.kdc.kill()
    time.sleep(TICKET_LIFETIME_S + CLOCK_SKEW_S + 1)
    world.kdc.start()
    replicate(nodes, "recovered")


def mixed_with_apache_kafka(world: World) -> None:
    """With two voters and two replicas, nothing is committed unless the nodes accept each other."""
    nodes = [Node(world, number) for number in (1, 2)]
    start(nodes, ["headwater", "apache"])
    replicate(nodes, "mixed")

    for node in nodes:
        expect(node.authenticate(world.client("alice")), SERVED)
