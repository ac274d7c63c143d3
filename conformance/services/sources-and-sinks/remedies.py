"""Each remedy is run as its message prints it, with statements alone."""
from functools import partial
from pathlib import Path

from shop import must_become_equal
from stopped_tables import Pipeline, Step, run_steps

from harness.results import Checks, must


def a_sink_returns_to_its_table_and_removes_stale_rows(it: Pipeline) -> None:
    it.capture("items", "id INT PRIMARY KEY, n INT", "(1, 0), (2, 0), (3, 0)")
    it.node.sql("DROP SINK items;")

    # The topic has no tombstone for the row that is added here. The note shows that a row has stayed.
    it.sql(f"DELETE FROM items WHERE id = 2; UPDATE items SET n = 1; INSERT INTO {it.copies}.items VALUES (9, 9);"
           f"ALTER TABLE {it.copies}.items ADD note VARCHAR(9); UPDATE {it.copies}.items SET note = 'kept'")
    output = it.node.sql(f"CREATE SINK again FROM items INTO {it.url('writer')} TABLE items;")
    must("does not write the column note" in output, output)
    must_become_equal(partial(it.sql, f"SELECT id, n, note FROM {it.copies}.items"), [["1", "1", "kept"], ["3", "1", "kept"]])

    it.node.refuses(f"CREATE SINK rival FROM items INTO {it.url('writer')} TABLE items;", "has not created it")
    it.node.sql("DROP SINK again DELETE TABLE;")
    it.sql(f"CREATE TABLE {it.copies}.items (id INT PRIMARY KEY)")
    it.node.refuses(f"CREATE SINK items FROM items INTO {it.url('writer')};", "has not created it")


def a_sink_returns_with_a_view_that_was_created_again(it: Pipeline) -> None:
    def create(condition: str) -> None:
        it.node.sql(f"CREATE MATERIALIZED VIEW picked AS SELECT id FROM items WHERE {condition}; REFRESH MATERIALIZED VIEW picked;"
                    f"CREATE SINK picked FROM picked INTO {it.url('writer')};")
        must_become_equal(partial(it.sql, f"SELECT id FROM {it.copies}.picked"), it.sql(f"SELECT id FROM items WHERE {condition}"))
        it.node.sql("DROP SINK picked; DROP MATERIALIZED VIEW picked DELETE TOPIC;")

    for condition in "id > 0", "id > 1", "id > 100":
        create(condition)
    it.node.refuses(f"CREATE SINK picked FROM items INTO {it.url('writer')} TABLE picked;", "has another key")


def a_sink_returns_only_when_its_view_is_built(it: Pipeline) -> None:
    """The paused view `held` holds up the build of the one that reads it."""
    rows = partial(it.sql, f"SELECT id, note FROM {it.copies}.noted")
    create = f"CREATE SINK noted FROM noted INTO {it.url('writer')};"
    it.capture("notes", "id INT PRIMARY KEY, n INT", "(1, 0), (2, 0)")
    it.node.sql(f"CREATE MATERIALIZED VIEW noted AS SELECT id, 'kept' AS note FROM notes; {create}")
    must_become_equal(rows, [["1", "kept"], ["2", "kept"]])

    it.node.sql("DROP SINK noted; DROP MATERIALIZED VIEW noted DELETE TOPIC; CREATE MATERIALIZED VIEW held AS SELECT id FROM notes WHERE n = 1;"
                "REFRESH MATERIALIZED VIEW held; PAUSE ALL;")
    it.sql("UPDATE notes SET n = 1")
    it.must_equal("notes")
    it.node.sql("CREATE MATERIALIZED VIEW noted AS SELECT id FROM held;")
    it.node.refuses(create, "is still being built")

    it.node.sql(f"RESUME ALL; {create}")
    it.sql("INSERT INTO notes VALUES (3, 1)")
    must_become_equal(partial(it.sql, f"SELECT id, COALESCE(note, 'none') FROM {it.copies}.noted"), [["1", "kept"], ["2", "kept"], ["3", "none"]])
    it.node.sql("DROP SINK noted; DROP MATERIALIZED VIEW noted; DROP MATERIALIZED VIEW held;")


def a_sinks_table_is_dropped(it: Pipeline) -> None:
    it.capture("lost", "id INT PRIMARY KEY", "(1), (2)")
    it.sql(f"DROP TABLE {it.copies}.lost; INSERT INTO lost VALUES (3)")
    problem = it.node.problem("SHOW SINKS;", "was dropped or renamed")
    it.node.sql(problem.rpartition("run: ")[2] + ";")
    it.must_recover("lost")


def a_sinks_topic_is_ahead_of_its_table(it: Pipeline) -> None:
    it.sql(f"DELETE FROM {it.copies}.lost WHERE id = 1; INSERT INTO {it.copies}.lost VALUES (9)")
    it.node.refuses(f"ALTER SINK lost SET URL {it.url('writer').replace('127.0.0.1', 'localhost')};", "stale copy: 1 rows differ")
    it.node.sql("ALTER SINK lost REPAIR;")
    it.must_recover("lost")
    it.node.sql(f"ALTER SINK lost SET URL {it.url('writer').replace('127.0.0.1', 'localhost')};")


def a_captured_table_is_dropped(it: Pipeline) -> None:
    it.sql("DROP TABLE lost")
    it.node.problem("SHOW SOURCES;", "was dropped or renamed")
    it.sql("ALTER TABLE items ADD added INT")
    it.node.refuses("ALTER SOURCE shop REFRESH;", "The other tables were refreshed")
    it.node.shows("DESCRIBE items;", "ADDED")

    it.node.sql("DROP SINK lost;")
    it.node.run_remedy("SHOW SOURCES;", "was dropped or renamed")
    it.node.must_become_healthy()


def a_view_of_a_new_column_waits_for_the_backlog(it: Pipeline) -> None:
    it.node.sql("ALTER SOURCE shop PAUSE;")
    it.node.shows("SHOW SOURCES;", "PAUSED")
    it.sql("UPDATE items SET n = 2; ALTER TABLE items ADD late INT; UPDATE items SET late = 4000")
    view = "CREATE MATERIALIZED VIEW latest AS SELECT SUM(late) AS total FROM items;"
    it.node.refuses("ALTER SOURCE shop REFRESH;", "is behind its database")

    it.node.sql(f"ALTER SOURCE shop RESUME; {view}")
    it.node.shows("SELECT total FROM latest;", "8000")


def a_generated_column_is_added(it: Pipeline) -> None:
    it.capture("computed", "id INT PRIMARY KEY", "(1)")
    it.sql("ALTER TABLE computed ADD twice INT GENERATED ALWAYS AS (id * 2) STORED; INSERT INTO computed VALUES (2)")
    it.node.run_remedy("SHOW SOURCES;", "generated columns")
    it.sql("ALTER TABLE computed RENAME twice TO doubled; INSERT INTO computed VALUES (3)")
    it.must_equal("computed", "id")
    it.node.run_remedy("SHOW SOURCES;", "generated columns", "doubled")
    it.node.must_become_healthy()


def most_rows_are_gone(it: Pipeline) -> None:
    it.sql("CREATE TABLE events (id INT PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE events_0 PARTITION OF events FOR VALUES FROM (0) TO (100);"
           "CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (100) TO (200); INSERT INTO events SELECT generate_series(1, 101)")
    statement = "ALTER SOURCE shop ADD TABLES (events);"
    it.sql(it.node.advice(statement))
    it.node.sql(f"{statement} CREATE SINK events FROM events INTO {it.url('writer')};")
    it.must_recover("events")

    it.sql("DROP TABLE events_0")
    it.node.run_remedy("SHOW SOURCES;", "events", "FORCE;")
    it.must_recover("events")


def a_value_does_not_fit_the_destination(it: Pipeline) -> None:
    it.capture("days", "id INT PRIMARY KEY, day DATE", "(1, '2026-01-02')")
    it.node.sql(f"CREATE SINK file FROM days INTO 'sqlite:{it.node.directory / 'days.db'}';")
    it.sql("INSERT INTO days VALUES (2, 'infinity')")
    it.node.refuses("ALTER SINK file ACKNOWLEDGE GAP 'none';", "has no gap none")
    it.node.accept_changed_values("file")
    it.node.run_remedy("DESCRIBE SINK file;", "gets NULL")
    it.node.must_become_healthy()


def a_date_is_zero(it: Pipeline) -> None:
    it.capture("days", "id INT PRIMARY KEY, day DATE", "(1, '2026-01-02')")
    it.sql("SET sql_mode = ''; INSERT INTO days VALUES (2, '0000-00-00')")
    it.node.problem("SHOW SOURCES;", "are skipped", "zero month")
    it.sql("UPDATE days SET day = '2026-01-03' WHERE id = 2")
    it.must_equal("days")
    it.node.must_become_healthy()


SHARED: list[Step] = [a_sink_returns_to_its_table_and_removes_stale_rows, a_sink_returns_with_a_view_that_was_created_again,
                      a_sink_returns_only_when_its_view_is_built, a_sinks_table_is_dropped,
                      a_sinks_topic_is_ahead_of_its_table, a_captured_table_is_dropped, a_view_of_a_new_column_waits_for_the_backlog]
OF_POSTGRESQL: list[Step] = [a_generated_column_is_added, most_rows_are_gone, a_value_does_not_fit_the_destination]


def run(kind: str, checks: Checks, work: Path) -> None:
    run_steps(kind, checks, work, SHARED + (OF_POSTGRESQL if kind == "postgresql" else [a_date_is_zero]))
