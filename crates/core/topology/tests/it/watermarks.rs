//! Tests how a task applies the watermarks that its runtime supplies.

use std::sync::Arc;

use headwater_topology::graph::{
    Aggregation, AnyFormat, AnyTopic, Formats, Graph, WindowedKeys, Windowing,
};
use headwater_topology::prelude::*;
use headwater_topology::{MemoryStore, Store, Task, TaskConfig, Watermark, WatermarkKind};

use crate::task::{add, at};

/// A task that orders the records of a followed topic, and emits each window's last value when the
/// window closes.
fn ordering_task() -> Task {
    let formats = Formats { key: AnyFormat::new(Text), value: AnyFormat::new(Text) };
    let mut graph = Graph::new("app");
    graph.use_watermarks();
    let stream = graph.stream(&AnyTopic::new("in", formats.clone()));
    graph.follow_writers("in");

    let ordered = graph.restore_order(&stream, true, Materialized::new("order"));
    let windows = Windowing::Fixed(TimeWindows::tumbling(millis(10)).into());
    let table = graph.aggregate(Aggregation {
        inputs: vec![(ordered, Arc::new(|_, value, _| value.cloned()))],
        init: Arc::new(|| None),
        format: Some(formats.value.clone()),
        store: Materialized::new("last"),
        windows: Some((windows, WindowedKeys::of::<String>())),
        emit_on_close: true,
    });
    let values = graph
        .transform(&table, true, |record, out| out.emit(record.with(None, record.value.clone())));
    graph.sink(&values, &AnyTopic::new("out", formats));

    let topology = graph.build().expect("valid");
    let stores =
        topology.stores().iter().map(|_| Box::new(MemoryStore::default()) as Box<dyn Store>);
    let mut task =
        Task::new(&topology, 0, 0, stores.collect(), TaskConfig::default()).expect("a task");
    topology.watermarks().iter().for_each(|spec| task.expect_watermarks(spec.kind));
    task
}

fn apply(task: &mut Task, kind: WatermarkKind, time: i64) -> Vec<u8> {
    task.add_watermark(Watermark { kind, time, end_offsets: Vec::new() });
    while task.has_due_watermark() {
        task.process(at(0), 10).expect("processed");
    }

    let results = task.output().filter(|record| record.topic == "out");
    let values = results.flat_map(|record| record.value.unwrap_or_default().to_vec()).collect();
    task.clear_output();
    values
}

#[test]
fn windows_close_when_their_buffered_records_are_released_after_the_last_watermark() {
    let mut task = ordering_task();
    for (offset, timestamp, value) in [(0, 15, b"c"), (1, 2, b"b"), (2, 1, b"a")] {
        add(&mut task, 0, offset, timestamp, value);
    }
    task.process(at(0), 10).expect("processed");

    assert_eq!(apply(&mut task, WatermarkKind::Windows, 100), b"");
    assert_eq!(apply(&mut task, WatermarkKind::Alignment, 15), b"bc");
}
