//! SQL scripts.

use super::{MATCHES, Site, topic};

const SCRIPT: &str = "\
CREATE TYPE point AS STRUCT<x INT, y INT>;
CREATE STREAM sales (item STRING, amount INT, place point) WITH (KAFKA_TOPIC = 'sales', VALUE_FORMAT = 'JSON');
CREATE MATERIALIZED VIEW totals AS
  SELECT item, SUM(amount) AS total FROM sales GROUP BY item;
CREATE INDEX ON totals (total DESC);
CREATE MATERIALIZED VIEW copy AS SELECT * FROM totals;
";
const QUERIES: &str = "\
SET 'auto.offset.reset' = 'earliest';
CREATE STREAM large AS SELECT item, amount FROM sales WHERE amount > ${least} AND item <> '$${x}';
INSERT INTO large WITH (QUERY_ID = 'refunds') SELECT item, amount FROM sales WHERE amount < 0;
";

fn site_with(script: &str) -> Site {
    let site = Site::start("--services --override group.streams.initial.rebalance.delay.ms=0");
    site.write("p/t.yaml", topic("sales", "{partitions: 1}"));
    site.write("p/1.sql", script);
    site
}

#[test]
fn a_view_is_replaced_only_if_its_plan_changes() {
    let site = site_with(SCRIPT);
    let plan = site.expect("apply p", 0, &["create an index of view TOTALS", "Applied 6 changes."]);
    assert!(!plan.contains("unchecked"), "{plan}");
    site.feed("produce sales", "{\"item\":\"a\",\"amount\":2}\n{\"item\":\"a\",\"amount\":3}\n");

    let respelled =
        SCRIPT.replace("VIEW totals AS", "VIEW IF NOT EXISTS totals AS -- A comment.").replace(
            "SUM(amount) AS total FROM sales GROUP BY item",
            "(sum(amount)) total FROM sales GROUP BY 1",
        );
    site.write("p/1.sql", format!("SET 'processing.guarantee' = 'at_least_once';\n{respelled}"));
    site.expect("apply p", 0, &[MATCHES]);

    // The view with `SELECT *` gets the new column too.
    site.write("p/1.sql", SCRIPT.replace("AS total", "AS total, COUNT(*) AS sales"));
    site.expect("apply p", 0, &["replace view TOTALS", "replace view COPY", "Applied 2 changes."]);
    let rows = site.feed("sql --format csv", "REFRESH MATERIALIZED VIEW copy; SELECT * FROM copy;");
    assert!(rows.contains("a,5,2"), "{rows}");

    site.write("p/1.sql", SCRIPT.replace("SUM(amount)", "MAX(item)"));
    site.expect(
        "apply p",
        1,
        &["p/1.sql:3: error: OR REPLACE cannot change the type of the column"],
    );

    // Nothing is dropped, and the views' topics are not exported.
    site.write("p/1.sql", "");
    site.expect("apply p --prune", 0, &[MATCHES]);
    site.export("export");
    assert!(site.read("export/statements.sql").contains("COUNT(*) AS sales"));
    assert!(!site.read("export/topics.yaml").contains("TOTALS"));
}

#[test]
fn an_export_creates_the_same_objects_in_a_new_cluster() {
    let site = site_with(SCRIPT);
    site.write("p/2.sql", QUERIES);
    site.expect("apply p --define least=10", 0, &["create query REFUNDS"]);
    site.expect("apply p --define least=10", 0, &[MATCHES]);
    site.expect("apply p --define least=20", 0, &["replace stream LARGE", "Applied 1 change."]);

    site.write("p/2.sql", format!("SET 'processing.guarantee' = 'at_least_once';\n{QUERIES}"));
    let refusal = "p/2.sql:4: error: The query REFUNDS differs";
    site.expect("apply p --define least=20", 1, &["replace stream LARGE", refusal]);
    site.write("p/2.sql", QUERIES);

    site.feed("sql", "ALTER STREAM sales ADD COLUMN `order` INT;");
    site.expect("apply p --define least=20", 1, &["p/1.sql:2: error: OR REPLACE cannot change"]);
    site.export("export");

    let other = Site::start("--services");
    other.ok(&format!("apply {}", site.0.path("export").display()));
    other.export("export");
    for file in ["export/statements.sql", "export/topics.yaml"] {
        assert_eq!(other.read(file), site.read(file));
    }
}

#[test]
fn functions_and_views_of_the_clock_are_compared_and_exported() {
    let functions = "\
CREATE FUNCTION twice(n bigint) RETURNS bigint LANGUAGE sql RETURN 2 * n;
CREATE FUNCTION best() RETURNS bigint LANGUAGE sql AS $$ SELECT twice(max(total)) FROM totals $$;
CREATE MATERIALIZED VIEW a_top AS SELECT best() AS best;
CREATE MATERIALIZED VIEW recent AS SELECT item FROM sales WHERE to_timestamp(amount) > now();
";
    let site = site_with(&format!("{SCRIPT}{functions}"));
    site.expect("apply p", 0, &["create function TWICE", "create function BEST"]);
    site.write("p/1.sql", format!("{SCRIPT}{}", functions.replace("RETURN 2 * n", "RETURN 2*n")));
    site.expect("apply p", 0, &[MATCHES]);

    site.write("p/1.sql", format!("{SCRIPT}{}", functions.replace("2 * n", "3 * n")));
    site.expect("apply p", 1, &["The function TWICE is used by", "Nothing was changed."]);

    site.export("export");
    let other = Site::start("--services");
    other.ok(&format!("apply {}", site.0.path("export").display()));
    other.export("export");
    assert_eq!(other.read("export/statements.sql"), site.read("export/statements.sql"));
}

#[test]
fn the_topic_of_a_view_can_be_protected_and_a_doomed_view_stops_the_plan() {
    let site = site_with(SCRIPT);
    site.ok("apply p");
    site.write("p/u.yaml", topic("COPY", "{config: {headwater.delete.protection: true}}"));
    site.expect("apply p", 0, &["change topic COPY", "Applied 1 change."]);
    site.await_output("topics config COPY", "headwater.delete.protection");

    let (code, output) = site.run("sql", "DROP MATERIALIZED VIEW copy DELETE TOPIC;");
    assert!(code == 1 && output.contains("is protected against deletion"), "{output}");
    site.expect("apply p --check", 0, &[MATCHES]);

    site.feed("produce sales", "{}\n");
    site.ok("topics purge sales --yes");
    site.write("p/2.sql", "CREATE MATERIALIZED VIEW items AS SELECT item FROM sales;");
    site.expect("apply p", 1, &["has lost its first records", "Nothing was changed."]);

    site.write("p/2.sql", "");
    site.write("p/v.json", "{\n\"apiVersion\": \"kafka.strimzi.io/v1\",}");
    site.expect("apply p --check", 1, &["p/v.json:2: The file is not valid JSON"]);
}

#[test]
fn a_statement_that_cannot_be_repeated_is_refused_with_its_line() {
    let site = site_with(SCRIPT);

    for (statements, expected) in [
        (
            "INSERT INTO sales (item) VALUES ('a');",
            "2: error: Only statements that can be repeated",
        ),
        ("DROP STREAM sales;", "2: error: Only statements that can be repeated"),
        ("ALTER STREAM sales ADD COLUMN a INT;", "2: error: Only statements that can be repeated"),
        ("INSERT INTO sales SELECT * FROM sales;", "2: error: Say where the query starts"),
        (
            "CREATE MATERIALIZED VIEW totals AS SELECT item FROM sales;",
            "TOTALS is already declared",
        ),
        ("CREATE MATERIALIZED VIEW v AS\nSELECT absent FROM totals;", "p/2.sql:3: error:"),
        ("CREATE SOURCE s FROM 'postgresql://u:s3cret@db/d' FOR;", "p/2.sql:2: error:"),
        (&QUERIES.replace("WITH (QUERY_ID = 'refunds')", ""), "4: error: Name the query"),
    ] {
        site.write("p/2.sql", format!("-- A comment.\n{statements}"));
        let output = site.expect("apply p -d least=1", 1, &[expected, "Nothing was changed."]);
        assert!(!output.contains("s3cret"), "{output}");
    }
    assert!(!site.ok("topics").contains("sales"));
}
