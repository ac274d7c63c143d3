//! Tests that no operator loses a record without a key unless the application has chosen that.

use headwater_topology::prelude::*;
use headwater_topology::{Cause, Record, TestDriver};

use crate::task::topic;

type Operator = fn(&Builder);

/// Sends a record without a key through an operator.
fn send_keyless(operator: Operator, drops: bool) -> TestDriver {
    let app = Builder::new("app");
    if drops {
        app.drop_null_keys();
    }
    operator(&app);

    let mut test = TestDriver::new(app.build().expect("a valid topology"));
    let value = Some("v".to_owned());
    let record = Record { key: None::<String>, value, timestamp: 0, headers: Vec::new() };
    test.send_record("in", record).expect("the driver reports it");
    test
}

#[test]
fn aggregations_and_tables_report_a_record_without_a_key() {
    let operators: [Operator; 6] = [
        |app| _ = app.stream(&topic("in")).group_by_key().count("s"),
        |app| _ = app.stream(&topic("in")).repartition("r").group_by_key().count("s"),
        |app| {
            let windows = TimeWindows::tumbling(seconds(1));
            app.stream(&topic("in")).group_by_key().windowed_by(windows).count("s");
        },
        |app| {
            let windows = SlidingWindows::of(seconds(1));
            app.stream(&topic("in")).group_by_key().windowed_by(windows).count("s");
        },
        |app| _ = app.table("s", &topic("in")),
        |app| _ = app.stream(&topic("in")).to_table("s"),
    ];

    for (index, operator) in operators.into_iter().enumerate() {
        for (drops, expected) in [(false, &[Cause::NullKey][..]), (true, &[])] {
            let unusable = send_keyless(operator, drops).take_unusable();
            assert_eq!(Vec::from_iter(unusable.iter().map(|it| it.cause)), expected, "{index}");
        }
    }
}

#[test]
fn a_repartition_keeps_a_record_without_a_key() {
    let copy: Operator = |app| app.stream(&topic("in")).repartition("r").to(&topic("out"));
    assert_eq!(send_keyless(copy, false).read_values::<String>("out").unwrap(), ["v"]);
    assert_eq!(send_keyless(copy, true).read_raw("out").len(), 0);
}
