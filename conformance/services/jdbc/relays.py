"""`headwater outbox`: exactly once and in order while everything is killed; a row that the broker refuses."""
import contextlib
import json
import os
import random
import signal
import sqlite3
import subprocess
import time
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path

from harness.broker import Broker
from harness.paths import HEADWATER, TARGET
from harness.processes import Process
from harness.results import eventually, must, wait_for
from load import writers
from servers import Postgres, Server

WRITERS = 8
AGGREGATES = 40
PATIENCE_S = 300


class Relay(Process):
    def __init__(self, log: Path, url: str, bootstrap: str, *options: str) -> None:
        super().__init__(log)
        config = log.with_suffix(".properties")
        config.write_text("session.timeout.ms=1500\nheartbeat.interval.ms=300\n")
        self.command = [HEADWATER, "outbox", "--database", url, "--bootstrap-server", bootstrap, "--command-config", str(config), *options]

    def start(self) -> None:
        self.spawn(self.command)


def table_definition(url: str, table: str = "outbox") -> str:
    return subprocess.check_output([HEADWATER, "outbox", "--database", url, "--table", table, "--print-table"], text=True)


def committed(bootstrap: str, topic: str, at_least: int) -> list[list[str]]:
    """Key, headers and value of each committed record. A transaction's markers follow the response to its commit, so this waits for them."""
    def read() -> list[list[str]]:
        lines = subprocess.check_output(command, text=True, timeout=PATIENCE_S).splitlines()
        must(len(lines) >= at_least, f"{topic} has {len(lines)} of {at_least} records")
        return [line.split("\t") for line in lines]

    command = ["kcat", "-C", "-b", bootstrap, "-t", topic, "-e", "-q", "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=10", "-f", r"%k\t%h\t%s\n"]
    return eventually(read, 60)


def transaction(numbers: random.Random, kind: str, is_postgres: bool, most_events: int) -> str:
    """Locks an aggregate and adds events whose payloads are its next versions. Some transactions are long, and some roll back."""
    aggregate, count = numbers.randrange(AGGREGATES), numbers.randint(1, most_events)
    payload = "to_jsonb(version - {})" if is_postgres else "version - {}"
    rows = (f"('{kind}', '{aggregate}', 'Changed', (SELECT {payload.format(later)} FROM aggregates WHERE id = {aggregate}))" for later in reversed(range(count)))
    pause = f"SELECT {'pg_' if is_postgres else ''}sleep({0.6 if numbers.random() < 0.1 else 0.01});"
    return (f"BEGIN; UPDATE aggregates SET version = version + {count} WHERE id = {aggregate}; "
            f"INSERT INTO outbox (aggregatetype, aggregateid, type, payload) VALUES {','.join(rows)}; {pause} "
            f"{'ROLLBACK' if numbers.random() < 0.05 else 'COMMIT'};\n")


def kills(server: Server, broker: Broker, work: Path, events: int, faults: int) -> None:
    """Two relays run at once. On PostgreSQL they mark the rows, on MariaDB they delete them."""
    is_postgres = isinstance(server, Postgres)
    kind = type(server).__name__.lower()
    server.sql(table_definition(server.url) + "CREATE TABLE aggregates (id int PRIMARY KEY, version int NOT NULL);"
               f"INSERT INTO aggregates VALUES {','.join(f'({number}, 0)' for number in range(AGGREGATES))}")
    relays = [Relay(work / f"relay-{kind}-{number}.log", server.url, broker.bootstrap, *([] if is_postgres else ["--delete"])) for number in range(2)]
    backlog = 0

    def counts() -> tuple[int, int]:
        """The events that are committed, and those of them that are sent."""
        for relay in relays:
            relay.must_run()
        [[written, unsent]] = server.sql("SELECT (SELECT SUM(version) FROM aggregates), (SELECT COUNT(*) FROM outbox WHERE sent_at IS NULL)")
        nonlocal backlog
        backlog = int(unsent)
        return int(written), int(written) - backlog

    def script(numbers: random.Random) -> str:
        """The writers pause while the relays are far behind, so that a slow machine does not get more events."""
        if backlog > events // 10:
            time.sleep(0.3)
            return ""
        return "".join(transaction(numbers, kind, is_postgres, max(12, min(events // 1000, 60))) for _ in range(10))

    def wait_until_sent(count: int) -> None:
        wait_for(lambda: counts()[1] >= count, PATIENCE_S, f"fewer than {count} events are sent", every=0.2)

    def kill_relays() -> None:
        for relay in relays:
            relay.kill()
            relay.start()

    def kill_server() -> None:
        server.kill()
        server.start()

    def stall_and_kill() -> None:
        """Frozen relays lose their place in the group, but keep their connections."""
        for relay in relays:
            relay.signal(signal.SIGSTOP)
        time.sleep(2)
        relays[0].kill()
        relays[0].start()
        relays[1].signal(signal.SIGCONT)

    steps: list[Callable[[], None]] = [kill_relays, kill_server, broker.kill_and_start] * faults + [stall_and_kill] * (faults - 1)
    with contextlib.ExitStack() as ends:
        for relay in relays:
            ends.callback(relay.close)
            relay.start()
        with writers(server, WRITERS, script):
            # Each fault meets a relay that has recovered from the previous one and is busy.
            for number, step in enumerate(steps, 1):
                wait_until_sent(max(counts()[1] + 1, events * number // (len(steps) + 1)))
                step()
            wait_for(lambda: counts()[0] >= events, PATIENCE_S, "the writers are not done", every=0.2)
        total = counts()[0]
        wait_until_sent(total)
    records = committed(broker.bootstrap, f"outbox.event.{kind}", total)
    versions = defaultdict(list)
    for key, _, value in records:
        versions[key].append(int(value))
    for key, version in server.sql("SELECT id, version FROM aggregates"):
        wrong = next((at for at, found in enumerate(versions[key]) if found != at + 1), len(versions[key]))
        must(versions[key] == list(range(1, int(version) + 1)), f"aggregate {key} of {version} events has {versions[key][wrong:wrong + 9]} after {wrong}")
    must(len({headers for _, headers, _ in records}) == len(records) >= events, "the header id is not unique")
    print(f"{len(records)} events, {len(steps)} faults", flush=True)


def example(broker: Broker, work: Path) -> None:
    """The example program of the documentation, which `./test build` has built."""
    url = f"sqlite:{work}/example.db"
    for _ in range(2):
        subprocess.run([TARGET / "checked/examples/place_order", "ann"], env=os.environ | {"DATABASE_URL": url}, check=True)
    with contextlib.closing(Relay(work / "relay-example.log", url, broker.bootstrap)) as relay, contextlib.closing(sqlite3.connect(work / "example.db", 60)) as database:
        relay.start()
        wait_for(lambda: relay.ended() or not database.execute("SELECT 1 FROM outbox WHERE sent_at IS NULL").fetchall(), PATIENCE_S, "nothing is sent")
        relay.must_run()
        expected = [["ann", f"id={event}", f'{{"order":{order}}}'] for order, event in database.execute("SELECT seq, id FROM outbox ORDER BY seq")]
    found = committed(broker.bootstrap, "outbox.event.customer", 2)
    must(found == expected and len(found) == 2, str(found))


def failures(broker: Broker, work: Path) -> None:
    """A row that is too large holds back its aggregate, causes a notification, and is sent once it is corrected."""
    url = f"sqlite:{work}/shop.db"
    database = sqlite3.connect(work / "shop.db", timeout=60, isolation_level=None)
    database.executescript(table_definition(url))
    rows = [("a", "1"), ("a", "x" * 2_000_000), ("a", "3"), ("b", "4")]
    database.executemany("INSERT INTO outbox (aggregatetype, aggregateid, type, payload) VALUES ('large', ?, 'Changed', ?)", rows)
    relay = Relay(work / "relay-sqlite.log", url, broker.bootstrap, "--notify-topic", "alerts", "--notify-after", "2", "--set", "retry.backoff.ms=10")

    def wait_for_rows(condition: str, expected: list[int]) -> None:
        def holds() -> bool:
            relay.must_run()
            return [seq for (seq,) in database.execute(f"SELECT seq FROM outbox WHERE {condition} ORDER BY seq")] == expected
        wait_for(holds, PATIENCE_S, f"the rows with {condition} are not {expected}")

    with contextlib.closing(relay), contextlib.closing(database):
        relay.start()
        wait_for_rows("failures > 2", [2])
        wait_for_rows("sent_at IS NOT NULL", [1, 4])
        alert = json.loads(committed(broker.bootstrap, "alerts", 1)[0][2])
        must((alert["seq"], alert["aggregateid"], alert["failures"]) == (2, "a", 2), str(alert))
        database.execute("UPDATE outbox SET payload = '2' WHERE seq = 2")
        wait_for_rows("sent_at IS NULL", [])
        found = [(key, value) for key, _, value in committed(broker.bootstrap, "outbox.event.large", 4)]
        must(sorted(found, key=lambda it: it[0]) == [("a", "1"), ("a", "2"), ("a", "3"), ("b", "4")], str(found))
        process = relay.process
        relay.stop()
        must(process and process.returncode == 0, f"SIGTERM is no orderly stop: {relay.said()[-500:]}")
