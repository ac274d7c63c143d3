//! Tables and the operators on one table.

use super::{AnyTopic, Flow, Graph, Role, key_value_layout, new_spec};
use crate::operator::{
    DecidedTableSource, FilteredTableSource, RowFn, Suppress, Suppressed, TableMap, TableSource,
    ToStream,
};
use crate::record::Value;
use crate::store::{Layout, Materialized};

/// Identifies a global table within its graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GlobalTableId(pub(super) usize);

impl Graph {
    /// Converts a stream to a table of each key's last value. If an upstream operator changed the
    /// keys, the stream is repartitioned first, through a topic named after `options`.
    pub fn to_table(&mut self, stream: &Flow, options: Materialized) -> Flow {
        let stream = self.repartition_if_needed(stream, &options.name);
        let table = stream.at(self.add("table", Role::Root, &[stream.node], TableSource));
        self.materialize(&table, options);
        table
    }

    /// Equivalent to [`Graph::to_table`] followed by [`Graph::filter_table`], but never stores the
    /// rows that are filtered out.
    pub fn to_filtered_table(
        &mut self,
        stream: &Flow,
        options: Materialized,
        keep: RowFn<bool>,
    ) -> Flow {
        let stream = self.repartition_if_needed(stream, &options.name);
        let table =
            stream.at(self.add("table", Role::Root, &[stream.node], FilteredTableSource(keep)));
        self.materialize(&table, options);
        table
    }

    /// Converts a partitioned stream to a table. `decide` gets a key's row and a record's value. It
    /// returns `None` to keep that row, and otherwise the new one, which is `None` for a deletion.
    #[doc(hidden)]
    pub fn to_decided_table(
        &mut self,
        stream: &Flow,
        options: Materialized,
        decide: impl Fn(Option<&Value>, Value) -> Option<Option<Value>> + Send + Sync + 'static,
    ) -> Flow {
        let table =
            stream.at(self.add("table", Role::Root, &[stream.node], DecidedTableSource(decide)));
        self.materialize(&table, options);
        table
    }

    /// Adds a global table to the topology. Every application instance keeps a full copy of it,
    /// built from all partitions of the topic.
    pub fn global_table(&mut self, topic: &AnyTopic, options: Materialized) -> GlobalTableId {
        if options.history_ms.is_some() || options.retention_ms.is_some() {
            let name = &options.name;
            self.mistake(format!(
                "The global table \"{name}\" can have neither versions nor a retention."
            ));
        }
        self.user_topic(topic);
        let mut spec = new_spec(&options, Layout::KeyValue, topic.formats.clone());
        (spec.changelog, spec.topic) = (Some(topic.name.clone()), topic.name.clone());
        self.global_stores.push(spec);
        GlobalTableId(self.global_stores.len() - 1)
    }

    /// Gives a table a store, so that it can be queried and its rows are not computed again for
    /// each lookup.
    pub fn materialize(&mut self, table: &Flow, options: Materialized) {
        let name = options.name.clone();
        if let Some(store) = self.nodes[table.node.0].store {
            let first = self.stores[store.0].spec.name.clone();
            return self.mistake(format!(
                "The table for the store \"{name}\" already has the store \"{first}\"."
            ));
        }
        if matches!(self.roles[table.node.0], Role::Stream | Role::Suppressed(_)) {
            return self.mistake(format!(
                "The store \"{name}\" cannot materialize a stream or a suppressed table. Call \
                 to_table() on a stream."
            ));
        }
        let formats = self.formats(table, &format!("The store \"{name}\""));
        let layout = key_value_layout(&options);
        let store = self.add_store(options, layout, formats);
        self.stores[store.0].spec.emitter = Some(table.node);
        self.nodes[table.node.0].store = Some(store);
    }

    /// The updates of a table as a stream.
    pub fn to_stream(&mut self, table: &Flow) -> Flow {
        table.at(self.add("to stream", Role::Stream, &[table.node], ToStream))
    }

    /// Keeps the number of a table's rows that meet `condition` in a counter, as
    /// [`Emitter::add_to_counter`](super::Emitter::add_to_counter) does.
    #[doc(hidden)]
    pub fn count_rows(
        &mut self,
        table: &Flow,
        counter: String,
        condition: impl Fn(&Value) -> bool + Send + Sync + 'static,
    ) {
        self.need_old.push(table.node);
        self.transform(table, false, move |record, out| {
            let [old, new] =
                [&record.old, &record.value].map(|it| it.as_ref().is_some_and(&condition));
            if old != new {
                out.add_to_counter(&counter, if new { 1 } else { -1 });
            }
            Ok(())
        });
    }

    /// Maps the values of a table; `None` deletes the row.
    pub fn map_table(&mut self, table: &Flow, map: RowFn<Option<Value>>) -> Flow {
        let operator = TableMap { parent: table.node, map, is_filter: false };
        table.keys_at(self.add("map table", Role::Mapped(table.node), &[table.node], operator))
    }

    /// Adds an operator that keeps only the table rows for which `keep` returns true.
    pub fn filter_table(&mut self, table: &Flow, keep: RowFn<bool>) -> Flow {
        let map = std::sync::Arc::new(move |key: &Value, value: &Value| {
            keep(key, value).then(|| value.clone())
        });
        let operator = TableMap { parent: table.node, map, is_filter: true };
        let node = self.add("filter table", Role::Mapped(table.node), &[table.node], operator);
        self.want_old.extend([table.node, node]);
        table.at(node)
    }

    /// Holds back the updates of a table in the store `NAME-store`.
    pub fn suppress(&mut self, table: &Flow, store: Materialized, options: Suppressed) -> Flow {
        let user = format!("The suppression \"{}\"", store.name);
        let (wait_ms, window_end) = match (options.time_limit_ms, table.windows) {
            (Some(limit_ms), _) => (limit_ms, None),
            (None, Some((keys, grace_ms))) => (grace_ms, Some(keys)),
            (None, None) => {
                self.mistake(format!(
                    "{user} waits until windows close, but its table has no windows."
                ));
                (0, None)
            }
        };
        let formats = self.formats(table, &user);
        let store = self.add_internal_store(store.internal("-store"), Layout::KeyValue, formats);
        let operator = Suppress { parent: table.node, store, options, wait_ms, window_end };
        let node = self.add("suppress", Role::Suppressed(table.node), &[table.node], operator);
        self.nodes[node.0].other_stores.push(store);
        self.need_old.push(table.node);
        self.versioning.push((
            table.node,
            None,
            format!("{user} cannot follow a versioned table."),
        ));
        table.at(node)
    }
}
