"""The cases for PostgreSQL."""
import contextlib
import subprocess
from collections.abc import Callable, Iterator

from harness.results import must
from provisioner import OWNER, Provisioner

LARGE = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, {}) n)"


def created(it: Provisioner) -> list[str]:
    names = it.sql("SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication")
    return sorted(name for [name] in names if name.split("_")[1] == it.name)


@contextlib.contextmanager
def transaction(it: Provisioner) -> Iterator[Callable[[str], None]]:
    """Yields a function that runs statements in one open transaction."""
    with subprocess.Popen(it.database.client(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as client:
        def run(statements: str) -> None:
            assert client.stdin and client.stdout
            print(f"{statements}; SELECT 'done';", file=client.stdin, flush=True)
            answer = client.stdout.readline().strip()
            must(answer == "done", f"{statements}: {answer}")

        run(f"BEGIN; SET search_path = {it.name}")
        yield run
        run("COMMIT")


def unsuitable_tables_are_refused_and_never_published(it: Provisioner) -> None:
    it.sql("""CREATE TABLE keyless (n int UNIQUE); CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE); CREATE VIEW shown AS SELECT 1;
              CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child () INHERITS (parent)""")
    refusal = it.refusal(it.source_request("keyless", "deferred", "shown", "parent"), "no primary key", "DEFERRABLE", "no table shown", "inherit")
    must("PUBLICATION" not in refusal and not created(it), refusal)

    it.refusal(it.source_request("parent") | {"url": it.url.replace("%2F", "/")}, "%2F")
    it.refusal(it.source_request("parent") | {"url": "sqlite:a.db"}, "postgresql")
    it.refusal(it.source_request("parent") | {"url": f"{it.url}?sslmode=yes"}, "sslmode")


def the_administrators_statements_suffice_and_their_publication_stays(it: Provisioner) -> None:
    it.sql("""CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL, twice int GENERATED ALWAYS AS (2 * n) STORED) PARTITION BY HASH (id);
              CREATE UNLOGGED TABLE part PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0); CREATE UNIQUE INDEX other ON part (n);
              ALTER TABLE part REPLICA IDENTITY USING INDEX other; ALTER TABLE t ENABLE ROW LEVEL SECURITY; INSERT INTO t VALUES (1, 1), (2, 2)""")
    plan = it.create(it.source_request("t"))
    must("twice is left out" in str(plan["notes"]), f"{plan['notes']}")
    it.create(it.sink_request("t", "copy"))
    it.must_equal("id, n")

    it.sql("DELETE FROM t WHERE id = 1; UPDATE t SET n = 5")
    it.must_equal("id, n")
    it.must_have_no_gap()
    it.remove(it.name)
    must(created(it) == [f"headwater_{it.name}"], f"{created(it)} remain")


def only_the_owning_cluster_removes_the_slot_and_the_publication(it: Provisioner) -> None:
    it.sql(f"CREATE TABLE t (id int PRIMARY KEY); ALTER TABLE t OWNER TO {it.name}; GRANT CREATE ON DATABASE postgres TO {it.name}")
    config = it.create(it.source_request("t"))["config"]
    it.must_show(it.name, "lag_ms")

    it.node.request("DELETE", f"/provisioning/connectors/{it.name}?owner=another0wner")
    it.node.request("PATCH", f"/connectors/{it.name}/config?force=true", {"headwater.owner.cluster": "another"})
    it.must_become(lambda: [[part["state"]] for status in it.statuses() for part in (status["connector"], *status["tasks"])], [["PAUSED"]] * 2)
    it.remove(it.name)
    must(created(it) == [f"headwater_{it.name}_{OWNER}"] * 2, f"only {created(it)} remain")

    it.node.put(it.name, config)
    it.must_show(it.name, "lag_ms")
    for _ in range(2):
        it.remove(it.name)
    must(not created(it) and not it.statuses(), f"{created(it)} remain")


def values_and_types_arrive_unchanged(it: Provisioner) -> None:
    it.sql("""CREATE TABLE t (id uuid PRIMARY KEY, a smallint DEFAULT 3, b numeric(30, 4), c numeric, d timestamp DEFAULT now(), e timestamptz, f date, g time,
                              h interval, i jsonb, j bytea, k int[], l real, m boolean, n text[], o float8)""")
    it.create(it.source_request("t"))
    it.create(it.sink_request("t", "copy"))
    it.must_equal("*")

    it.sql(r"""INSERT INTO t VALUES (gen_random_uuid(), 1, 12345678901234567890.1234, 0.1234567890123456789012345678901234567, '2024-02-29 13:00:00.123456',
                   '1969-12-31 23:59:59.999999+02', '0001-01-01', '23:59:59.000001', '1 year 2 days', '{"a": [1]}', '\x00ff', '{1,NULL}', 0.1, true, '{"a,b"}', 1e300);
               INSERT INTO t (id, a, d) VALUES (gen_random_uuid(), NULL, NULL), (gen_random_uuid(), 2, 'infinity')""")
    it.must_equal("*, pg_typeof(id), pg_typeof(a), pg_typeof(e), pg_typeof(k)")
    must(f'ALTER TABLE \\"{it.name}\\"' not in it.node.said(), "the sink has altered its new table")


def large_values_are_read_again_and_a_wait_for_their_table_is_shown(it: Provisioner) -> None:
    it.sql(f"""CREATE TABLE t (id int PRIMARY KEY, n int, body text); INSERT INTO t VALUES (1, 0, {LARGE.format(40000)});
               INSERT INTO t SELECT id, 0, {LARGE.format(300)} FROM generate_series(2, 4) id""")
    it.copy("t")
    it.must_equal("id, md5(body)")

    it.node.request("PUT", f"/connectors/{it.name}/pause")
    it.must_become(lambda: [[it.node.task(it.name)["state"]]], [["PAUSED"]])
    it.sql("UPDATE t SET n = 1; DELETE FROM t WHERE id = 2; UPDATE t SET id = 5 WHERE id = 3; UPDATE t SET id = 6 WHERE id = 5")
    # A marker would leave these values in the copy.
    it.sql("UPDATE copy SET body = ''")
    with transaction(it) as run:
        run("LOCK t")
        it.node.request("PUT", f"/connectors/{it.name}/resume")
        it.must_show(it.name, f"waiting for a lock on {it.name}.t")
    it.must_equal("id, n, md5(body)")
    it.must_have_no_gap()


def a_locked_table_does_not_stop_the_stream(it: Provisioner) -> None:
    it.sql("CREATE TABLE t (id serial PRIMARY KEY, n int DEFAULT 1, twice int GENERATED ALWAYS AS (2 * n) STORED); INSERT INTO t DEFAULT VALUES")
    it.copy("t")
    it.must_equal("id")

    it.node.request("PUT", f"/connectors/{it.name}/pause")
    it.must_become(lambda: [[it.node.task(it.name)["state"]]], [["PAUSED"]])
    it.sql("ALTER TABLE t ADD note text; INSERT INTO t DEFAULT VALUES")
    with transaction(it) as run:
        run("LOCK t")
        it.node.request("PUT", f"/connectors/{it.name}/resume")
        it.must_become(lambda: it.sql("SELECT id FROM copy"), [["1"], ["2"]])


def a_starting_task_holds_no_lock_while_it_waits_for_a_migration(it: Provisioner) -> None:
    def await_waiting_task() -> None:
        waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = 't'::regclass AND waitstart < now() - interval '1 s'"
        it.must_become(lambda: it.sql(waiting), [["1"]])

    it.sql(f"CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); ALTER USER {it.name} SUPERUSER")
    held = "SELECT mode FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE relation = 'a'::regclass AND application_name LIKE 'headwater%'"
    with transaction(it) as run:
        run("LOCK t IN SHARE MODE")
        it.create(it.source_request("a", "t"))
        await_waiting_task()
        must(not it.sql(held), "the task holds a lock while it publishes another table")
    it.create(it.sink_request("t", "copy"))
    it.must_equal("id")

    # With an existing slot, a snapshot does not wait for open transactions before it begins.
    it.node.stop_connector(it.name)
    it.node.request("PATCH", f"/connectors/{it.name}/config", {"snapshot.mode": "always"})
    with transaction(it) as run:
        run("LOCK t; INSERT INTO t VALUES (2)")
        it.node.request("PUT", f"/connectors/{it.name}/resume")
        await_waiting_task()
        must(not it.sql(held), "the snapshot holds a lock while it waits for another table")
    it.must_equal("id")


CASES = [unsuitable_tables_are_refused_and_never_published, the_administrators_statements_suffice_and_their_publication_stays,
         only_the_owning_cluster_removes_the_slot_and_the_publication, values_and_types_arrive_unchanged,
         large_values_are_read_again_and_a_wait_for_their_table_is_shown, a_locked_table_does_not_stop_the_stream,
         a_starting_task_holds_no_lock_while_it_waits_for_a_migration]
