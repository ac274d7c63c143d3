//! Joins. Their stores and topics have the names that Kafka Streams derives from the join's name.

use std::sync::Arc;
use std::time::Duration;

use super::{Flow, GlobalTableId, Graph, Role, TopicKind};
use crate::dataflow::RecordFn;
use crate::format::{AnyFormat, Formats};
use crate::id::NodeId;
use crate::operator::{
    ForeignKeyJoin, ForeignKeyStep, GlobalJoin, JoinKind, Joiner, RowFn, Side, Step, StreamJoin,
    StreamJoinResult, StreamJoinSide, StreamTableJoin, TableHistory, TableJoin, TableJoinSide,
    TableSource,
};
use crate::record::Value;
use crate::store::{Layout, Materialized, Segmented, Shape};
use crate::window::{Within, to_ms};

impl Graph {
    /// Joins the records of two streams that have equal keys and nearby timestamps.
    pub fn join_streams(
        &mut self,
        [left, right]: [&Flow; 2],
        options: Materialized,
        kind: JoinKind,
        within: Within,
        joiner: Joiner,
    ) -> Flow {
        let name = &options.name;
        let left = self.repartition_if_needed(left, &format!("{name}-left"));
        let right = self.repartition_if_needed(right, &format!("{name}-right"));
        let left_formats = self.formats(&left, &format!("The left stream of the join \"{name}\""));
        let right = Flow { key_format: Some(left_formats.key.clone()), ..right };
        let right_formats =
            self.formats(&right, &format!("The right stream of the join \"{name}\""));
        if options.retention_ms.is_some() {
            self.mistake(format!(
                "The stores of the join \"{name}\" cannot have a retention; it follows from the \
                 window."
            ));
        }

        let size_ms = within.before_ms + within.after_ms;
        let shape = Shape::Window { size_ms };
        let retention_ms = size_ms + within.grace_ms;
        let layout = Layout::Segmented(Segmented {
            original_retention_ms: options.original_retention_ms.unwrap_or(retention_ms),
            ..Segmented::new(shape, retention_ms)
        });
        let mut window_store = |suffix: &str, formats| {
            let mut options = options.internal(suffix);
            // Disable compaction for the changelogs of a join's window stores, because each of
            // their keys is unique.
            options.changelog_configs.insert("cleanup.policy".to_owned(), "delete".to_owned());
            let store = self.add_internal_store(options, layout, formats);
            self.stores[store.0].spec.join_margin_ms = 1;
            store
        };
        let (this, other, shared) = match kind {
            JoinKind::Inner => ("-this-join-store", "-other-join-store", None),
            JoinKind::Left => {
                ("-this-join-store", "-outer-other-join-store", Some("-left-shared-join-store"))
            }
            JoinKind::Outer => (
                "-outer-this-join-store",
                "-outer-other-join-store",
                Some("-outer-shared-join-store"),
            ),
        };
        let stores = [window_store(this, left_formats), window_store(other, right_formats)];
        let shared = shared
            .filter(|_| !within.eager)
            .map(|suffix| Materialized { retention_ms: None, ..options.internal(suffix) });
        let unmatched = shared
            .map(|options| self.add_internal_store(options, Layout::KeyValue, Formats::raw()));

        let result = NodeId(self.next_node().0 + 2);
        let join = Arc::new(StreamJoin { result, kind, within, joiner, stores, unmatched });
        let sides = [
            self.add(
                "left side",
                Role::Stream,
                &[left.node],
                StreamJoinSide(join.clone(), Side::Left),
            ),
            self.add(
                "right side",
                Role::Stream,
                &[right.node],
                StreamJoinSide(join.clone(), Side::Right),
            ),
        ];
        self.add("join streams", Role::Stream, &sides, StreamJoinResult(join));
        self.nodes[result.0].other_stores = stores.into_iter().chain(unmatched).collect();
        self.copartitioned.push((left.node, right.node));
        self.need_null_keys.extend((kind != JoinKind::Inner).then_some(result));
        left.keys_at(result)
    }

    /// Joins each stream record with the table row that has the same key. A versioned table
    /// supplies the row as of the record's timestamp.
    ///
    /// If the join has a grace period, which requires a versioned table, stream records are
    /// buffered for that long in the store `NAME-Buffer` before they are joined.
    pub fn join_stream_table(
        &mut self,
        stream: &Flow,
        table: &Flow,
        kind: JoinKind,
        grace: Option<(Materialized, Duration)>,
        joiner: Joiner,
    ) -> Flow {
        let grace = grace.map(|(options, grace)| {
            let user = format!("The join \"{}\"", options.name);
            let sentence = format!(
                "{user} needs a versioned table whose history is at least its grace period."
            );
            self.versioning.push((table.node, Some(to_ms(grace)), sentence));
            let formats = self.formats(stream, &user);
            (
                self.add_internal_store(options.internal("-Buffer"), Layout::KeyValue, formats),
                to_ms(grace),
            )
        });

        let join = StreamTableJoin { table: table.node, kind, joiner, grace, history: None };
        self.add_lookup(stream, join)
    }

    /// Like [`Graph::join_stream_table`] for a stream whose records an outer join can delay. Each
    /// gets the row that the table had at its time. `history` keeps the replaced rows until the
    /// watermark has passed them, so the graph must use watermarks. The table must have no cache.
    pub fn join_delayed_stream_table(
        &mut self,
        [stream, table]: [&Flow; 2],
        kind: JoinKind,
        history: Materialized,
        joiner: Joiner,
    ) -> Flow {
        let formats = self.formats(table, &format!("The store \"{}\"", history.name));
        let store = self.add_internal_store(history.internal(""), Layout::KeyValue, Formats::raw());
        let history = TableHistory { store, formats, join: NodeId(self.next_node().0 + 1) };

        let recorder = self.add("keep history", Role::Stream, &[table.node], history.clone());
        self.nodes[recorder.0].other_stores.push(store);
        self.need_old.push(table.node);

        let history = Some(history);
        self.add_lookup(
            stream,
            StreamTableJoin { table: table.node, kind, joiner, grace: None, history },
        )
    }

    fn add_lookup(&mut self, stream: &Flow, join: StreamTableJoin) -> Flow {
        let StreamTableJoin { table, kind, .. } = join;
        self.reject_outer(kind, "a stream and a table");
        if stream.key_changed {
            let sentence = "A stream whose keys have changed is joined with a table. Call \
                            repartition() before the join.";
            self.mistake(sentence.to_owned());
        }

        let store = join.grace.map(|(store, _)| store).or(join.history.as_ref().map(|it| it.store));
        let node = self.add("join table", Role::Stream, &[stream.node], join);
        self.nodes[node.0].other_stores.extend(store);
        self.lookups.push((node, table));
        self.copartitioned.push((stream.node, table));
        self.need_null_keys.extend((kind == JoinKind::Left).then_some(node));
        stream.keys_at(node)
    }

    /// Joins each record of a stream with the row of a global table whose key `select` returns.
    pub fn join_global(
        &mut self,
        stream: &Flow,
        GlobalTableId(table): GlobalTableId,
        kind: JoinKind,
        select: RecordFn<Option<Value>>,
        joiner: Joiner,
    ) -> Flow {
        self.reject_outer(kind, "a stream and a global table");
        let node = self.add(
            "join global table",
            Role::Stream,
            &[stream.node],
            GlobalJoin { table, kind, select, joiner },
        );
        self.need_null_keys.extend((kind == JoinKind::Left).then_some(node));
        stream.keys_at(node)
    }

    /// Joins the rows of two tables that have equal keys.
    pub fn join_tables(
        &mut self,
        [left, right]: [&Flow; 2],
        kind: JoinKind,
        joiner: Joiner,
    ) -> Flow {
        let join = TableJoin { left: left.node, right: right.node, kind, joiner };
        let sides =
            [(left, right, Side::Left, "left side"), (right, left, Side::Right, "right side")].map(
                |(this, other, side, label)| {
                    let node = self.add(
                        label,
                        Role::Stream,
                        &[this.node],
                        TableJoinSide(join.clone(), side),
                    );
                    self.lookups.push((node, other.node));
                    self.need_old.extend(side.is_outer(kind).then_some(this.node));
                    node
                },
            );
        self.copartitioned.push((left.node, right.node));
        self.joined_tables.extend([left.node, right.node]);
        let node = self.add("join tables", Role::Joined(left.node, right.node), &sides, join);
        let windows = left
            .windows
            .zip(right.windows)
            .map(|((keys, left_ms), (_, right_ms))| (keys, left_ms.max(right_ms)));
        Flow { windows, ..left.keys_at(node) }
    }

    /// Joins each row of the left table with the right row whose key `select` returns.
    pub fn join_on_foreign_key(
        &mut self,
        [left, right]: [&Flow; 2],
        options: Materialized,
        kind: JoinKind,
        select: RowFn<Option<Value>>,
        joiner: Joiner,
    ) -> Flow {
        self.reject_outer(kind, "two tables by a foreign key");
        let name = &options.name;
        let left_formats = self.formats(left, &format!("The left table of the join \"{name}\""));
        let right_formats = self.formats(right, &format!("The right table of the join \"{name}\""));
        let [registrations, responses] = ["registration", "response"].map(|topic| {
            self.add_topic(
                format!("{name}-subscription-{topic}-topic"),
                TopicKind::Repartition { partitions: None },
                None,
            )
        });
        let subjects = ["-pk", "-fk", "-vh"].map(|suffix| {
            self.add_topic(suffix.to_owned(), TopicKind::Subject(registrations), None)
        });
        let store = self.add_internal_store(
            options.internal("-subscription-store"),
            Layout::KeyValue,
            Formats::raw(),
        );
        let [registration_formats, response_formats] = [&right_formats, &left_formats]
            .map(|formats| Formats { key: formats.key.clone(), value: AnyFormat::raw() });
        let left_node = left.node;
        let right_node = right.node;
        let join = Arc::new(ForeignKeyJoin {
            left: left_node,
            right: right_node,
            left_formats,
            right_formats,
            kind,
            select,
            joiner,
            store,
            registrations,
            responses,
            subjects,
        });
        let step = |graph: &mut Graph, label, parent, step, writes| {
            let node =
                graph.add(label, Role::Stream, &[parent], ForeignKeyStep(join.clone(), step));
            graph.nodes[node.0].writes = writes;
            node
        };

        step(self, "subscribe", left_node, Step::LeftUpdate, Some(registrations));
        let source = self.add_source(registrations, registration_formats, false);
        let subscription =
            step(self, "respond to subscription", source, Step::Subscription, Some(responses));
        let right_update =
            step(self, "respond to update", right_node, Step::RightUpdate, Some(responses));
        self.nodes[subscription.0].other_stores.push(store);
        self.nodes[right_update.0].other_stores.push(store);
        let source = self.add_source(responses, response_formats, false);
        let response = step(self, "join response", source, Step::Response, None);

        self.lookups.extend([(subscription, right_node), (response, left_node)]);
        self.copartitioned.extend([(subscription, right_node), (response, left_node)]);
        self.need_old.extend([left_node, right_node]);
        self.joined_tables.extend([left_node, right_node]);
        left.keys_at(self.add("join by foreign key", Role::Root, &[response], TableSource))
    }

    fn reject_outer(&mut self, kind: JoinKind, sides: &str) {
        if kind == JoinKind::Outer {
            self.mistake(format!("There is no outer join of {sides}."));
        }
    }
}
