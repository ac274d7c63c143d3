"""`schemas`, `produce --schema`, `consume`, Confluent's console tools and `schema-registry-start`, as a user runs them."""
import pty
import subprocess
from pathlib import Path

import records
from harness.broker import Broker
from harness.ports import free_port
from harness.paths import HEADWATER
from harness.processes import Process
from harness.results import Checks, eventually, must
from user import User

ORDER = '{"type":"record","name":"Order","fields":[{"name":"item","type":"string"},{"name":"count","type":"int"}%s]}'
NOTE = ',{"name":"note","type":["null","string"],"default":null}'


def schemas(user: User) -> None:
    (user.work / "one.avsc").write_text(ORDER % "", encoding="utf-16")
    (user.work / "two.json").write_text(ORDER % NOTE, encoding="utf-8-sig")
    (user.work / "bad.avsc").write_text(ORDER % ',{"name":"price","type":"int"}')
    (user.work / "broken.avsc").write_text("{")
    user.says("schemas --check orders-value one.avsc", "can be registered")
    user.says("schemas register orders-value one.avsc", "is version 1 of orders-value, with id 1")
    user.says("schemas register orders-value two.json --check", "can be registered")
    user.says("schemas check orders-value bad.avsc", "'price'", "default", "The old schema is version 1.", code=1)
    user.says("schemas register orders-value bad.avsc", "cannot be registered", "'price'", code=1)
    user.says("schemas check orders-value broken.avsc", "Syntax error", code=1)
    user.says("schemas check orders-value missing.avsc", "missing.avsc", code=2)
    user.says(f"schemas check orders-value one.avsc --registry localhost:{free_port()}", "not available", code=2)
    user.says("schemas register orders-value two.json", "is version 2")
    user.says("schemas diff orders-value", '+      "name": "note"', "Backward: the new schema can read")
    user.says("schemas diff orders-value bad.avsc", "+++ bad.avsc", "Backward: the new schema cannot read")
    user.says("schemas show orders-value 1", "Versions: 1, 2. Compatibility: BACKWARD.", '  "name": "Order",')
    must(user.output("schemas")[0].split() == b"SUBJECT VERSION ID TYPE orders-value 2 2 AVRO".split(), "the listing is wrong")
    (user.work / "money.proto").write_text('syntax = "proto3"; message Money { int32 cents = 1; }')
    (user.work / "bill.proto").write_text('syntax = "proto3"; import "money.proto"; message Other {} message Bill { Money sum = 1; }')
    user.says("schemas register money money.proto", "is version 1")
    user.says("produce bills --schema bill.proto --reference money.proto=money --message Bill", stdin="sum.cents\n5\n")
    user.prints('{"sum":{"cents":5}}\n', "consume bills --decode")


def on_a_terminal(user: User, line: str) -> bytes:
    ours, theirs = pty.openpty()
    with open(ours, "rb", buffering=0) as terminal, open(theirs, "wb") as out:
        subprocess.run([HEADWATER, *line.split()], stdout=out, env=user.environment, check=True, timeout=120)
        return terminal.read(4096)


def produce_and_consume(user: User) -> None:
    user.says("produce orders --schema orders-value --key-separator =", stdin='a={"item":"tea","count":2}\n\n')
    user.says("produce orders --schema two.json --key-column ID", stdin='\ufeffid;Count;Item;note\r\nb;3;"x;\r\ny";\r\n;;;\r\n\r\nc;4;z;é')
    user.says("produce orders --schema orders-value", "line 3: ", "'count'", "lines before it were written", stdin="item,count\nok,5\nbad,many\n", code=1)
    user.says("produce orders --schema orders-value", "line 2: ", "'cuont'", "Nothing was written", stdin='\n{"item":"a","cuont":1}', code=1)
    user.says("produce orders --schema orders-value", "line 2: a quote is not closed", stdin='count,item\n1,"a\n2,b\n', code=1)
    user.says("produce orders --schema orders-value", "line 2: the text is not UTF-8", stdin=b"count,item\n1,caf\xe9\n", code=1)
    user.says("produce orders --schema order-value", "neither a file nor a subject", code=1)
    user.says("produce orders", stdin="plain\n")
    user.prints('a\t{"item":"tea","count":2,"note":null}\nb\t{"item":"x;\\r\\ny","count":3,"note":null}\nc\t{"item":"z","count":4,"note":"é"}\n'
                '\t{"item":"ok","count":5,"note":null}\n\tplain\n', "consume orders --keys --decode")
    framed = b"\0\0\0\0\2\6tea\4\0"
    must(user.output("consume orders -n 1")[0] == framed + b"\n", "a pipe does not get the bytes")
    must(on_a_terminal(user, "consume orders -n 1") == b'{"item":"tea","count":2,"note":null}\r\n', "a terminal does not get JSON")
    must(on_a_terminal(user, "consume orders -n 1 --raw") == framed + b"\r\n", "--raw does not give the bytes")
    user.says(f"consume orders --decode --registry localhost:{free_port()}", "not available", code=1)


def console_tools(user: User) -> None:
    cases = {"avro": (ORDER % NOTE, '{"item":"tea","count":2,"note":{"string":"hot"}}'),
             "json-schema": ('{"type":"object","properties":{"count":{"type":"integer"}}}', '{"count":2}'),
             "protobuf": ('syntax = "proto3"; message Order { int32 count = 1; }', '{"count":2}')}
    url = f"schema.registry.url={user.environment['SCHEMA_REGISTRY_URL']}"
    for name, (schema, row) in cases.items():
        where = f"--bootstrap-server {user.bootstrap} --topic {name}"
        wrong = row.replace("2", '"many"')
        errors = user.output(f"kafka-{name}-console-producer {where} --property {url} --property parse.key=true --property key.separator=|", "--property",
                             f"value.schema={schema}", "--property", f"key.schema={schema}", stdin=f'{row}|{row}\n{row}|{wrong}\n', code=1)[1]
        must("SerializationException: Line 2: " in errors and "'count'" in errors, errors)
        consumer = f"kafka-{name}-console-consumer {where} --formatter-property {url} --partition 0 --offset 0 --max-messages 1"
        user.prints(f"{row}\t{row}\n", f"{consumer} --formatter-property print.key=true")
    user.prints('{"item":"tea","count":2,"note":null}:2\n', consumer.replace(f"--topic {name}", "--topic orders"),
                "--formatter-property", "print.schema.ids=true", "--formatter-property", "schema.id.separator=:")


def run(checks: Checks, broker: Broker, work: Path) -> None:
    url, file = f"http://127.0.0.1:{free_port()}", work / "schema-registry.properties"
    user, registry = User(broker, url, work), Process(work / "registry-started.log")
    settings = (f"listeners={url}\nkafkastore.bootstrap.servers=PLAINTEXT://{broker.bootstrap}\nkafkastore.topic=commands-schemas\n"
                "schema.registry.group.id=commands\nkafkagroup.heartbeat.interval.ms=100\ndebug=false\n")
    file.write_text(settings + "authentication.method=BASIC\n")
    checks.check("schema-registry-start refuses a restriction that it lacks", lambda: user.says(f"schema-registry-start {file}", "authentication.method", code=1))
    file.write_text(settings)
    try:
        registry.spawn([HEADWATER, "schema-registry-start", str(file)])
        checks.check("schema-registry-start serves", lambda: eventually(lambda: user.says("schemas", "There are no subjects."), 60))
        checks.check("schemas: check, register, diff, show, list", schemas, user)
        checks.check("produce --schema with JSON Lines and CSV; consume in a pipe and on a terminal", produce_and_consume, user)
        checks.check("the console producers and consumers of three formats", console_tools, user)
        checks.check("a schema id is read in the context of its topic", records.contexts, user)
        checks.check("a union keeps its branch", records.unions, user)
        checks.check("files of spreadsheets, and keys with a schema", records.spreadsheets, user)
        checks.check("an export restores its topic", records.exports, user)
        checks.check("consume selects by partition, offset, time and filter", records.selection, user)
        checks.check("plain text for a topic with a schema gets a warning",
                     lambda: eventually(lambda: user.says("produce orders", "--schema orders-value", stdin="plain\n"), 60))
    finally:
        registry.close()
