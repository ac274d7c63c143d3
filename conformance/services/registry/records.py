"""Records pass through `produce`, `consume` and `redrive` unchanged, and `consume` selects exactly what it is asked for."""
import json

from harness.results import must
from user import User


def record_type(name: str, **fields: object) -> dict[str, object]:
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def register(user: User, subject: str, schema: object) -> None:
    (user.work / "schema.avsc").write_text(json.dumps(schema))
    user.says(f"schemas register {subject} schema.avsc")


def contexts(user: User) -> None:
    """Id 1 of the default context is an order, whose fields have the same types."""
    register(user, ":.eu:refunds-value", record_type("Refund", customer="string", cents="int"))
    refund = '{"customer":"c1","cents":250}\n'
    user.says("produce refunds --schema :.eu:refunds-value", stdin=refund)
    user.prints(refund, "consume refunds --decode")
    user.says("produce refunds-dlq --schema :.eu:refunds-value -H __connect.errors.topic=refunds", "in another context", stdin=refund)
    user.prints(refund, "consume refunds-dlq --decode")
    user.says("redrive refunds-dlq --set value.cents=5", '{"customer":"c1","cents":5}')
    user.says(f"kafka-avro-console-consumer --bootstrap-server {user.bootstrap} --topic refunds --partition 0 --offset 0 --max-messages 1", refund)


def unions(user: User) -> None:
    register(user, "events-value", record_type("E", note="string", e=[record_type("Opened", id="int"), record_type("Closed", id="int")]))
    closed = '{"note":"n","e":{"Closed":{"id":7}}}\n'
    user.says("produce events --schema events-value", stdin=closed)
    user.prints(closed, "consume events --decode")
    user.says("produce events --schema events-value", '{"Opened": ...} or {"Closed": ...}', stdin='{"note":"n","e":{"id":7}}', code=1)


def spreadsheets(user: User) -> None:
    register(user, "sales-value", record_type("Sale", count="int", price="double"))
    register(user, "sales-key", "long")
    user.says("produce sales --schema sales-value", "line 2: ", "15000 with a decimal comma", stdin="count;price\n15.000;2.500\n", code=1)
    keyed = "produce sales --schema sales-value --key-schema sales-key --key-column"
    user.says(f"{keyed} id --decimal-separator comma --skip-column note", stdin="id\tcount\tprice\tnote\r\n1\t15.000\t2,5\tx\r\n".encode("utf-16"))
    user.says(f"{keyed} count", stdin='[\n  {"count": 2,\n   "price": 1}\n]')
    user.prints('1\t{"count":15000,"price":2.5}\n2\t{"count":2,"price":1.0}\n', "consume sales --keys --decode")


def exports(user: User) -> None:
    (user.work / "shop.proto").write_text('syntax = "proto3"; message Placed { int32 id = 1; } message Refunded { int32 id = 1; }')
    user.says("topics create shop shop-copy --partitions 3")
    user.says("produce shop --schema shop.proto --message Refunded -p 2 -H a=b=c --key-separator =", stdin='k={"id":1}')
    user.says("produce shop -p 2", stdin=b"\xff\n\n")
    export = user.output("consume shop --format json")[0].decode()
    must('"headers":[{"key":"a","value":"b=c"}]' in export, export)
    user.says("produce shop-copy --input-format export", stdin=export)

    # The copy has its own subject, on which the label of its schema depends.
    copy = user.output("consume shop-copy --format json")[0].decode()
    label, own_label = (json.loads(text.splitlines()[0])["valueSchema"] for text in (export, copy))
    must(copy == export.replace('"shop', '"shop-copy').replace(label, own_label), copy)

    user.says("topics create shop-small --partitions 1")
    user.says("produce shop-small --input-format export", "no partition 2", "Nothing was written", stdin=export, code=1)
    user.says("produce shop-small --input-format export --repartition", stdin=export)


def selection(user: User) -> None:
    days = [1, 2, 9, 4, 5] + [8] * 40
    lines = [json.dumps({"partition": 1, "offset": at, "timestamp": (day - 1) * 86_400_000, "key": None, "value": {"n": at}, "headers": []})
             for at, day in enumerate(days)]
    user.says(f"kafka-topics --bootstrap-server {user.bootstrap} --create --topic days --partitions 2 --config retention.ms=-1")
    user.says("produce days --input-format export", stdin="\n".join(reversed(lines)))
    user.says("topics create expiring --partitions 2")
    user.says("produce expiring --input-format export", "older than the topic's retention.ms", "Nothing was written", stdin=lines[0], code=1)
    for options, numbers in [("--since 1970-01-03 --until 1970-01-06", [3, 4]), ("-p 1 --offset 7 -n 2", [7, 8]), ("-p 0", []), ("--since 1h", []),
                             ("--tail 2", [43, 44]), ("--tail 2 --filter value.n<3", [1, 2]), ("--tail 0", [])]:
        user.prints("".join(f'{{"n": {number}}}\n' for number in numbers), f"consume days {options}")
    user.says("consume days -p 2", "no partition 2", code=1)
