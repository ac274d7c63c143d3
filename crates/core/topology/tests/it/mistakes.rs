//! Tests of the error messages of `build()` and of the test driver.

use headwater_topology::prelude::*;

fn topic(name: &str) -> Topic<String, String> {
    Topic::new(name, Text, Text)
}

fn mistakes(define: impl FnOnce(&Builder)) -> Vec<String> {
    let app = Builder::new("app");
    define(&app);
    app.build().expect_err("a mistake").mistakes
}

#[test]
fn names_must_be_legal_and_unique() {
    let rule = "Use 1 to 249 letters, digits, '.', '_' and '-'.";
    assert_eq!(mistakes(|_| {}), ["The topology reads no topic."]);
    assert_eq!(
        mistakes(|app| _ = app.table("a b", &topic("in"))),
        [format!("\"a b\" is not a valid store name. {rule}")]
    );
    assert_eq!(
        mistakes(|app| _ = app.stream(&topic(""))),
        [format!("\"\" is not a valid topic name. {rule}")]
    );

    let long = "s".repeat(240);
    assert_eq!(
        mistakes(|app| _ = app.table(long.as_str(), &topic("in"))),
        [format!("\"app-{long}-changelog\" is not a valid topic name. {rule}")]
    );
    assert_eq!(
        mistakes(|app| _ = app.table("t", &topic("in")).to_stream().to_table("t")),
        ["Two stores have the name \"t\"."]
    );
    assert_eq!(
        mistakes(|app| _ = app.stream(&topic("in")).repartition("r").repartition("r")),
        ["The internal topic \"app-r-repartition\" is used twice. Give each repartitioning and \
          join its own name."]
    );

    let renamed = mistakes(|app| {
        app.stream(&topic("in"));
        app.rename("missing", "other");
    });
    assert_eq!(renamed, ["There is no store or repartition topic \"missing\" to rename."]);
}

#[test]
fn a_topic_is_read_once() {
    assert_eq!(
        mistakes(|app| _ = (app.stream(&topic("in")), app.stream(&topic("in")))),
        ["The topic \"in\" is read twice. Read it once and use that stream in both places."]
    );
    assert_eq!(
        mistakes(|app| _ = (app.stream(&topic("in")), app.global_table("g", &topic("in")))),
        ["The topic \"in\" of the global table \"g\" is read twice."]
    );
}

#[test]
fn a_missing_format_fails_the_build_and_a_default_supplies_it() {
    let define = |app: &Builder| {
        _ = app.stream(&topic("in")).map_values(|value| (value, 1)).repartition("pairs")
    };
    assert_eq!(
        mistakes(define),
        ["The repartitioning \"pairs\" needs a format for its values. Call with_value_format() \
          before it."]
    );
    let app = Builder::new("app");
    app.default_format::<(String, i32)>(Json);
    define(&app);
    let mut test = TestDriver::new(app.build().expect("valid"));
    test.send("in", "k", "v").expect("sent");
    assert_eq!(
        test.read_raw("app-pairs-repartition")[0].value.as_deref(),
        Some(&br#"["v",1]"#[..])
    );
}

#[test]
fn windows_and_retention_are_checked() {
    let count = |windows: TimeWindows, store: Materialized| {
        mistakes(|app| {
            _ = app.stream(&topic("in")).group_by_key().windowed_by(windows).count(store)
        })
    };
    let flaw = "The windows of \"c\" need a size and an advance of at least 1 ms, and must not \
                advance by more than their size.";
    assert_eq!(count(TimeWindows::tumbling(millis(0)), "c".into()), [flaw]);
    assert_eq!(count(TimeWindows::hopping(seconds(1), seconds(2)), "c".into()), [flaw]);
    let windows = TimeWindows::tumbling(seconds(1)).grace(seconds(1));
    assert_eq!(
        count(windows, Materialized::new("c").retention(seconds(1))),
        ["The store \"c\" has a retention of 1000 ms, but its windows and their grace need 2000 \
          ms."]
    );
    assert_eq!(
        count(windows, Materialized::new("c").versioned(seconds(1))),
        ["The store \"c\" cannot be versioned; only tables without windows can."]
    );
    assert_eq!(
        mistakes(
            |app| _ = app.table("t", &topic("in")).suppress("s", Suppressed::until_window_closes())
        ),
        ["The suppression \"s\" waits until windows close, but its table has no windows."]
    );
}

#[test]
fn joins_say_what_they_need() {
    let first = |left: String, _: &String| left;
    assert_eq!(
        mistakes(|app| _ = app
            .stream(&topic("a"))
            .select_key(|_, value| value.clone())
            .join_table(app.table("t", &topic("b")), first)),
        ["A stream whose keys have changed is joined with a table. Call repartition() before the \
          join."]
    );

    for store in [Materialized::new("t"), Materialized::new("t").versioned(millis(999))] {
        assert_eq!(
            mistakes(|app| _ = app.stream(&topic("a")).join_table_with_grace(
                "j",
                app.table(store, &topic("b")),
                seconds(1),
                first
            )),
            ["The join \"j\" needs a versioned table whose history is at least its grace period."]
        );
    }

    let unstored = mistakes(|app| {
        let left = app.table("l", &topic("a"));
        let right = app.table("r", &topic("b"));
        let joined = left.foreign_key_join(
            "j",
            right,
            |_, value| Some(value.clone()),
            |left, _| left.clone(),
        );
        app.stream(&topic("c")).join_table(joined.filter(|_, _| true), first);
    });
    assert_eq!(
        unstored,
        ["A later operator needs the rows of a foreign-key join. Call materialize() on the \
             join's result."]
    );

    let unequal = mistakes(|app| {
        let [left, right] = [("a", 2), ("b", 3)]
            .map(|(name, count)| app.stream(&topic(name)).repartition_into(name, count));
        left.join("j", right, Within::of(seconds(1)));
    });
    assert_eq!(
        unequal,
        ["The topics \"app-a-repartition\" and \"app-b-repartition\" are joined, but have 2 and \
             3 partitions."]
    );
}

#[test]
fn all_mistakes_are_reported_at_once() {
    let other = Builder::new("other");
    let found = mistakes(|app| {
        app.key_value_store::<String, String>("unused", Text, Text);
        app.table("t", &topic("in")).materialize("again");
        _ = app.stream(&topic("a")).merge(other.stream(&topic("b")));
    });
    let expected = [
        "The table for the store \"again\" already has the store \"t\".",
        "Streams or tables of two builders are combined.",
        "The store \"unused\" is not used. Pass it to process().",
    ];
    assert_eq!(found, expected);
}

#[test]
fn the_driver_rejects_unknown_names_and_wrong_types() {
    let app = Builder::new("app");
    app.stream(&topic("in"))
        .group_by_key()
        .windowed_by(TimeWindows::tumbling(seconds(1)))
        .count("c");
    let mut test = TestDriver::new(app.build().expect("valid"));
    let said = |error: Option<headwater_topology::Error>| error.expect("an error").to_string();
    assert_eq!(
        said(test.send("out", "k", "v").err()),
        "The topology does not read the topic \"out\"."
    );
    assert_eq!(
        said(test.send("in", "k", 1).err()),
        "The values of \"in\" have the type alloc::string::String, not i32."
    );
    assert_eq!(said(test.table::<String, i64>("d").err()), "The topology has no store \"d\".");
    assert_eq!(
        said(test.table::<String, i32>("c").err()),
        "The values of \"c\" have the type i64, not i32."
    );
    assert_eq!(
        said(test.table::<String, i64>("c").and_then(|table| table.get("k")).err()),
        "\"c\" is a window store, which does not support lookups by key alone."
    );
}
