//! Aggregations of streams, and of tables that are grouped by a new key.

use super::stream::repartition_name;
use super::{Flow, Graph, Role, TopicKind, key_value_layout};
use crate::Part;
use crate::dataflow::{Carrier, Operator};
use crate::format::{AnyFormat, Formats, WindowedKeys};
use crate::id::NodeId;
use crate::operator::{
    Accumulator, Aggregate, Aggregator, Initializer, PassThrough, Regroup, RowFn, SessionAggregate,
    SlidingAggregate, TableAggregate, WindowAggregate,
};
use crate::record::Value;
use crate::store::{Layout, Materialized, Segmented, Shape};
use crate::window::{SessionWindows, Windows};

/// The windows of an aggregation.
#[derive(Clone)]
pub enum Windowing {
    /// Tumbling, hopping or sliding windows.
    Fixed(Windows),
    /// Session windows, with the function that combines the aggregates of two sessions when they
    /// merge.
    Sessions(SessionWindows, Accumulator),
}

/// An aggregation of one stream, or of several (a cogroup).
pub struct Aggregation {
    /// The input streams, each with the function that adds its records to the aggregate. A stream
    /// whose keys have changed first goes through a repartition topic named after the store.
    ///
    /// Aggregations with tumbling, hopping or session windows pass tombstones to the accumulator
    /// function; all others drop them.
    pub inputs: Vec<(Flow, Accumulator)>,
    /// Creates the initial aggregate of a key.
    pub init: Initializer,
    /// The format of the aggregate.
    pub format: Option<AnyFormat>,
    /// The store of the resulting table.
    pub store: Materialized,
    /// The aggregation's windows, if any. The result table's keys are then `Windowed`.
    pub windows: Option<(Windowing, WindowedKeys)>,
    /// Whether each window is emitted only once, when it has closed.
    pub emit_on_close: bool,
}

/// A table whose rows have been grouped by another key.
#[derive(Clone)]
pub struct Regrouped(pub(super) Flow);

/// The size, close delay and retention of an aggregation's windows.
struct WindowTimes {
    /// The window size; `None` for session windows.
    size_ms: Option<i64>,
    closes_after_ms: i64,
    retention_ms: i64,
}

impl Graph {
    /// Aggregates streams by key into a table.
    pub fn aggregate(&mut self, aggregation: Aggregation) -> Flow {
        let Aggregation { inputs, init, format, store: options, windows, emit_on_close } =
            aggregation;
        let user = format!("The store \"{}\"", options.name);
        let inputs: Vec<_> = inputs
            .into_iter()
            .map(|(flow, add)| (self.repartition_if_needed(&flow, &options.name), add))
            .collect();
        let key = self.require(
            &inputs.iter().find_map(|(flow, _)| flow.key_format.clone()),
            Part::Key,
            &user,
        );
        let formats = Formats { key, value: self.require(&format, Part::Value, &user) };

        let table = NodeId(self.next_node().0 + inputs.len());
        let mut nodes = Vec::new();
        for (flow, add) in inputs {
            let aggregator = Aggregator { table, init: init.clone(), add, emit_on_close };
            let operator = operator(aggregator, windows.as_ref().map(|(windowing, _)| windowing));
            nodes.push(self.add_boxed("aggregate", Role::Stream, &[flow.node], operator));
        }
        self.copartitioned.extend(nodes.iter().skip(1).map(|node| (nodes[0], *node)));
        let mut result =
            Flow::new(self.add("table", Role::Root, &nodes, PassThrough), Some(formats.clone()));

        let mut layout = key_value_layout(&options);
        if let Some((windowing, keys)) = &windows {
            let times = self.window_times(windowing, &options);
            let shape = times.size_ms.map_or(Shape::Session, |size_ms| Shape::Window { size_ms });
            layout = Layout::Segmented(Segmented {
                shape,
                retention_ms: times.retention_ms,
                original_retention_ms: options.original_retention_ms.unwrap_or(times.retention_ms),
                indexed: emit_on_close,
            });
            result.key_format = Some((keys.format)(formats.key.clone(), times.size_ms));
            result.windows = Some((*keys, times.closes_after_ms));
        } else if emit_on_close {
            self.mistake(format!("{user} has no windows, so it cannot emit on close."));
        }
        let store = self.add_store(options, layout, formats);
        let spec = &mut self.stores[store.0].spec;
        (spec.emitter, spec.windowed_keys) =
            ((!emit_on_close).then_some(table), windows.map(|(_, keys)| keys));
        self.nodes[table.0].store = Some(store);
        result
    }

    fn window_times(&mut self, windowing: &Windowing, options: &Materialized) -> WindowTimes {
        let (size_ms, closes_after_ms, needed_ms, flaw) = match *windowing {
            Windowing::Fixed(Windows::Time(windows)) => {
                let invalid = !(1..=windows.size_ms).contains(&windows.advance_ms);
                let flaw = invalid.then_some(
                    "need a size and an advance of at least 1 ms, and must not advance by more \
                     than their size",
                );
                (Some(windows.size_ms), windows.grace_ms, windows.size_ms + windows.grace_ms, flaw)
            }
            Windowing::Fixed(Windows::Sliding(windows)) => {
                let flaw = (windows.difference_ms == 0)
                    .then_some("need a time difference of at least 1 ms");
                (
                    Some(windows.difference_ms),
                    windows.grace_ms,
                    2 * windows.difference_ms + windows.grace_ms,
                    flaw,
                )
            }
            Windowing::Sessions(SessionWindows { gap_ms, grace_ms, .. }, _) => (
                None,
                gap_ms + grace_ms,
                gap_ms + grace_ms,
                (gap_ms == 0).then_some("need a gap of at least 1 ms"),
            ),
        };

        let name = &options.name;
        let retention_ms = options.retention_ms.unwrap_or(needed_ms);
        if let Some(flaw) = flaw {
            self.mistake(format!("The windows of \"{name}\" {flaw}."));
        }
        if retention_ms < needed_ms {
            self.mistake(format!(
                "The store \"{name}\" has a retention of {retention_ms} ms, but its windows and \
                 their grace need {needed_ms} ms."
            ));
        }

        WindowTimes { size_ms, closes_after_ms, retention_ms }
    }

    /// Maps each row of a table to a new key and value, and repartitions the result through the
    /// topic `APPLICATION-NAME-repartition`. Rows that are mapped to `None` are dropped.
    pub fn regroup(
        &mut self,
        table: &Flow,
        name: &str,
        key_format: AnyFormat,
        value_format: Option<AnyFormat>,
        select: RowFn<Option<(Value, Value)>>,
    ) -> Regrouped {
        let value =
            self.require(&value_format, Part::Value, &format!("The repartitioning \"{name}\""));
        self.add_regroup(table, name, Formats { key: key_format, value }, select, false)
    }

    /// Like [`Graph::regroup`], but each change in the topic also has the time of its source, which
    /// [`Graph::restore_order_of_changes`] needs. Kafka Streams cannot read that format.
    pub fn regroup_with_times(
        &mut self,
        table: &Flow,
        name: &str,
        formats: Formats,
        select: RowFn<Option<(Value, Value)>>,
    ) -> Regrouped {
        self.add_regroup(table, name, formats, select, true)
    }

    fn add_regroup(
        &mut self,
        table: &Flow,
        name: &str,
        formats: Formats,
        select: RowFn<Option<(Value, Value)>>,
        has_provenance: bool,
    ) -> Regrouped {
        let topic = self.add_topic(
            repartition_name(name),
            TopicKind::Repartition { partitions: None },
            None,
        );
        let operator =
            Regroup { parent: table.node, select, topic, formats: formats.clone(), has_provenance };
        let node = self.add("regroup", Role::Stream, &[table.node], operator);
        self.nodes[node.0].writes = Some(topic);
        self.need_old.push(table.node);

        let source = self.add_source(topic, formats.clone(), true);
        self.sources.last_mut().expect("it was just added").carrier =
            if has_provenance { Carrier::Prefix } else { Carrier::None };
        Regrouped(Flow::new(source, Some(formats)))
    }

    /// Aggregates a table that was grouped by a new key. For each update, `subtract` removes the
    /// old row from the aggregate, and then `add` adds the new one.
    pub fn aggregate_table(
        &mut self,
        Regrouped(input): &Regrouped,
        store: Materialized,
        format: Option<AnyFormat>,
        init: Initializer,
        [add, subtract]: [Accumulator; 2],
    ) -> Flow {
        let table = NodeId(self.next_node().0 + 1);
        let operator = TableAggregate {
            aggregator: Aggregator { table, init, add, emit_on_close: false },
            subtract,
        };
        let node = self.add("aggregate", Role::Stream, &[input.node], operator);
        let result = Flow {
            value_format: format,
            ..input.at(self.add("table", Role::Root, &[node], PassThrough))
        };
        self.materialize(&result, store);
        result
    }
}

fn operator(aggregator: Aggregator, windowing: Option<&Windowing>) -> Box<dyn Operator> {
    match windowing.cloned() {
        None => Box::new(Aggregate(aggregator)),
        Some(Windowing::Fixed(Windows::Time(windows))) => {
            Box::new(WindowAggregate { aggregator, windows })
        }
        Some(Windowing::Fixed(Windows::Sliding(windows))) => {
            Box::new(SlidingAggregate { aggregator, windows })
        }
        Some(Windowing::Sessions(windows, merge)) => {
            Box::new(SessionAggregate { aggregator, windows, merge })
        }
    }
}
