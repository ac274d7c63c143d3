"""Three combined nodes. Controllers and brokers log in at each other by OAUTHBEARER, over TLS, and ACLs are in force."""
from collections.abc import Iterator

from delegation import Token, create
from world import LISTENERS, Node, World, eventually, prefixed


def logs_in(token: Token, nodes: list[Node]) -> bool:
    return eventually(lambda: all(node.outcome(token.login(node.world)) == "served" for node in nodes))


def transact(node: Node, total: int) -> bool:
    """Writes 30 records in transactions over all brokers; whether so many are committed then."""
    node.tool("kafka-producer-perf-test --topic spread --num-records 30 --record-size 20000 --throughput -1 --transaction-duration-ms 50")
    read = f"kafka-console-consumer --topic spread --from-beginning --isolation-level read_committed --max-messages {total} --timeout-ms 90000"
    return f"a total of {total} messages" in node.tool(read)


def run(world: World) -> Iterator[str]:
    nodes = {number: Node(world, number) for number in (1, 2, 3)}
    for node in nodes.values():
        node.settings |= prefixed("controller.oauthbearer", world.signed()) | {
            "controller.quorum.voters": ",".join(f"{number}@{it.address('CONTROLLER')}" for number, it in nodes.items()),
            "listener.security.protocol.map": ",".join(map(":".join, (LISTENERS | {"CONTROLLER": "SASL_SSL"}).items())),
            "inter.broker.listener.name": "ALL", "super.users": "User:admin",
            "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER", "sasl.mechanism.controller.protocol": "OAUTHBEARER",
            "connections.max.reauth.ms": "5000", "group.initial.rebalance.delay.ms": "0",
            "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1",
        }
        node.start(world.kind)
    everybody = [node.ready() for node in nodes.values()]
    yield nodes[1].tool("kafka-topics --create --topic spread --partitions 3 --replication-factor 3 --config min.insync.replicas=2").strip()
    yield f"transactions are committed: {transact(nodes[1], 30)}"
    for number, node in nodes.items():
        token = create(node, world.password("alice"))
        yield f"a token asked for at {number} logs in everywhere: {logs_in(token, everybody)}"
        yield f"and has no more rights than its owner: {node.tool('kafka-topics --create --topic more', token.login(world)).splitlines()[0]}"
    status = nodes[1].tool("kafka-metadata-quorum", after="describe --status").split()
    nodes.pop(int(status[status.index("LeaderId:") + 1])).kill()
    rest = list(nodes.values())
    eventually(lambda: rest[0].tool("kafka-topics --describe --topic spread --under-replicated-partitions").count("Partition: ") == 3, 120)
    yield f"without the active controller transactions go on: {transact(rest[0], 60)}"
    yield f"old and new tokens log in: {logs_in(token, rest) and logs_in(create(rest[1], world.password('bob')), rest)}"
