"""The programs that docs/develop/errors.md names."""
import json
import os
import subprocess
from collections.abc import Callable

from harness.databases import PostgreSQL
from harness.results import eventually, must, wait_for
from world import PATIENCE, World, exit_status, headers_of, same, stop_cleanly, wait_for_text

PAYMENTS = 600


def retry_in_place_keeps_the_order_and_its_letter_is_redriven(world: World) -> None:
    world.create({"statistic": 1})
    for count in ("x", "1"):
        world.produce("statistic", json.dumps({"count": count}), count)
    listener = world.example("retry_in_place")
    wait_for_text(listener, "counted 1")
    same(listener.said().splitlines(), ["attempt 1 of x", "attempt 2 of x", "attempt 3 of x", "attempt 1 of 1", "counted 1"])
    world.wait_for_key("statistic.DLT", "x")
    same(world.redrive("statistic.DLT", "--execute")["sent"], 1)
    world.wait_for_key("statistic.DLT", "x", 2)
    same(world.redrive("statistic.DLT", "--execute")["skipped"][0]["reason"], "failed_again")
    same(world.redrive("statistic.DLT", "--execute", "--max-redrives", "2", "--replace", '"x"', '"7"')["sent"], 1)
    wait_for_text(listener, "counted 7")
    stop_cleanly(listener)


def retry_topics_let_later_records_pass(world: World) -> None:
    world.create({"stat": 1})
    for key, value in [("x", '{"count":"x"}'), ("garbled", "{"), ("1", '{"count":"1"}')]:
        world.produce("stat", value, key)
    listener = world.example("retry_topics")
    same(dict(headers_of(world.wait_for_key("stat-retry-4000", "x")))["retry_topic-attempts"], b"\0\0\0\3")
    world.wait_for_key("stat-dlt", "garbled")
    stop_cleanly(listener)
    same(listener.said().splitlines()[:4], ["attempt 1 of x", "attempt 1 of 1", "counted 1", "attempt 2 of x"])


def parallel_keys_write_each_invoice_once_and_in_order(world: World) -> None:
    world.create({"orders": 2, "invoices": 2})
    for number in range(300):
        world.enqueue("orders", json.dumps({"id": number, "cents": -1 if number == 7 else number}), f"customer-{number % 10}")
    world.flush()
    listener = world.example("parallel_keys")
    wait_for(lambda: len(list(world.read("invoices"))) >= 299, PATIENCE, "invoices are missing", every=0.3)
    stop_cleanly(listener)
    numbers = [json.loads(record.value() or b"")["order"] for record in world.read("invoices")]
    same(sorted(numbers, key=lambda number: number % 10), sorted((number for number in range(300) if number != 7), key=lambda number: number % 10))
    same([(row["cause"], row["letters"]) for row in world.redrive("orders-dlt")["causes"]], [("negative total in order", 1)])


def the_durable_producer_loses_nothing_when_the_broker_and_it_are_killed(world: World) -> None:
    world.create({"readings": 1})
    command = [f"{os.environ['EXAMPLES']}/durable_producer", str(world.work / "unsent.db")]
    environment = {**os.environ, "BOOTSTRAP_SERVERS": world.broker.bootstrap}
    with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as producer:
        def send(number: int) -> str:
            assert producer.stdin and producer.stdout
            print(number, file=producer.stdin, flush=True)
            return producer.stdout.readline().split(" ")[0]
        try:
            must({send(number) for number in range(10)} <= {"sent", "stored"}, "a record was not accepted")
            wait_for(lambda: len(list(world.read("readings"))) >= 10, PATIENCE, "the first records do not arrive")
            world.broker.kill()
            same({send(number) for number in range(10, 100)}, {"stored"})
        finally:
            producer.kill()
    world.broker.start()
    subprocess.run(command, env=environment, input="100\n101\n", stdout=subprocess.DEVNULL, text=True, timeout=PATIENCE, check=True)
    # A slow machine can make one of the first acknowledgements late, which repeats that record.
    same(list(dict.fromkeys(int(record.value() or b"") for record in world.read("readings"))), list(range(102)))


def balances_count_each_payment_once(world: World) -> None:
    world.create({"payments": 2})
    for number in range(PAYMENTS):
        # Every third payment has an id and is produced twice.
        for copy in range(2 if number % 3 == 0 else 1):
            payment = json.dumps({"account": f"a{number % 5}", "cents": number})
            world.enqueue("payments", payment, None, [("id", str(number))] if number % 3 == 0 else None, (number + copy) % 2)
    world.flush()
    with PostgreSQL() as database:
        url = f"postgres://postgres@127.0.0.1:{database.port}/postgres"
        first = world.example("balances", DATABASE_URL=url)
        eventually(lambda: must(database.sql("SELECT 1 FROM balances"), "nothing is booked"), PATIENCE, every=0.01)
        first.kill()
        for partition in (0, 1):
            world.produce("payments", json.dumps({"account": "end", "cents": 1}), partition=partition)
        # A new group has no committed offsets, so it gets every record again, and does not wait for the killed member.
        second = world.example("balances", DATABASE_URL=url, GROUP_ID="restored")
        eventually(lambda: same(database.sql("SELECT cents FROM balances WHERE account = 'end'"), [["2"]]), PATIENCE)
        stop_cleanly(second)
        same(database.sql("SELECT account, cents FROM balances WHERE account <> 'end' ORDER BY 1"),
             [[f"a{account}", str(sum(range(account, PAYMENTS, 5)))] for account in range(5)])
        same(database.sql("SELECT count(*) FROM consumed_offsets WHERE topic = 'payments@id'"), [["2"]])

        # After a truncation, the claims are ahead of the log, and a later leader epoch uses their offsets again.
        database.sql("UPDATE consumed_offsets SET last_offset = last_offset + 10 WHERE topic = 'payments'")
        world.broker.kill_and_start()
        world.produce("payments", json.dumps({"account": "end", "cents": 1}), partition=0)
        third = world.example("balances", DATABASE_URL=url, GROUP_ID="restored")
        must(exit_status(third) != 0 and "was truncated since the last claim" in third.said(), third.said())
    same(list(world.read("payments-dlt")), [])


def checks(_kind: str) -> list[Callable[[World], None]]:
    return [retry_in_place_keeps_the_order_and_its_letter_is_redriven, retry_topics_let_later_records_pass,
            parallel_keys_write_each_invoice_once_and_in_order, the_durable_producer_loses_nothing_when_the_broker_and_it_are_killed,
            balances_count_each_payment_once]
