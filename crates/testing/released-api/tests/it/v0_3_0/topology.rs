//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_topology::WatermarkSpec
fn WatermarkSpec_members(a: &WatermarkSpec) { match a { WatermarkSpec { subtopology: b0, kind: b1, source_topics: b2, followed_topics: b3, intermediate_topics: b4, .. } => { let _: *const usize = b0; let _: *const WatermarkKind = b1; let _: *const Vec<String> = b2; let _: *const Vec<String> = b3; let _: *const Vec<String> = b4; } } }

// headwater_topology::graph::SourcePosition
fn SourcePosition_members(a: &SourcePosition) { match a { SourcePosition { time: b0, partition: b1, offset: b2, .. } => { let _: *const i64 = b0; let _: *const i32 = b1; let _: *const i64 = b2; } } }
fn SourcePosition_traits(a: Box<SourcePosition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_topology::graph::Graph
fn Graph_regroup_with_times(this: &mut Graph, table: &Flow, name: &str, formats: Formats, select: RowFn<Option<(headwater_topology::graph::Value, headwater_topology::graph::Value)>>) -> Regrouped { <Graph>::regroup_with_times(this, table, name, formats, select) }
fn Graph_changes(this: &mut Graph, a1: &Regrouped) -> Flow { <Graph>::changes(this, a1) }
fn Graph_regrouped(this: &mut Graph, changes: &Flow) -> Regrouped { <Graph>::regrouped(this, changes) }
fn Graph_join_delayed_stream_table(this: &mut Graph, a1: [&Flow; 2], kind: JoinKind, history: Materialized, joiner: Joiner) -> Flow { <Graph>::join_delayed_stream_table(this, a1, kind, history, joiner) }
fn Graph_always_use_watermarks(this: &mut Graph) { <Graph>::always_use_watermarks(this) }
fn Graph_follow_writers(this: &mut Graph, topic: &str) { <Graph>::follow_writers(this, topic) }
fn Graph_is_in_source_order(this: &Graph, stream: &Flow) -> bool { <Graph>::is_in_source_order(this, stream) }
fn Graph_is_buffered(this: &Graph, stream: &Flow) -> bool { <Graph>::is_buffered(this, stream) }
fn Graph_always_align(this: &mut Graph, streams: [&Flow; 2], first_is_table: bool, store: Materialized) -> [Flow; 2] { <Graph>::always_align(this, streams, first_is_table, store) }
fn Graph_restore_order(this: &mut Graph, stream: &Flow, is_enabled: bool, store: Materialized) -> Flow { <Graph>::restore_order(this, stream, is_enabled, store) }
fn Graph_interleave(this: &mut Graph, updates: &Flow, is_enabled: bool, store: Materialized) -> Flow { <Graph>::interleave(this, updates, is_enabled, store) }
fn Graph_restore_order_of_changes(this: &mut Graph, a1: &Regrouped, is_enabled: bool, store: Materialized) -> Regrouped { <Graph>::restore_order_of_changes(this, a1, is_enabled, store) }

// headwater_topology::graph::RowChange
fn RowChange_members(a: &RowChange) { match a { RowChange { old: b0, new: b1 } => { let _: *const Option<headwater_topology::graph::Value> = b0; let _: *const Option<headwater_topology::graph::Value> = b1; } } }
fn RowChange_traits(a: Box<RowChange>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::graph::Emitter
fn Emitter_source_position(this: &Emitter<'_, '_>, record: &AnyRecord) -> SourcePosition { <Emitter<'_, '_>>::source_position(this, record) }

// headwater_topology::KeyValueStore
fn KeyValueStore_new<K: Data, V: Data>(id: StoreId) -> KeyValueStore<K, V> { <KeyValueStore<K, V>>::new(id) }

// headwater_topology::Materialized
fn Materialized_purge_changelog(this: Materialized) -> Materialized { <Materialized>::purge_changelog(this) }

// headwater_topology::Restorer
fn Restorer_cap_time(this: &mut Restorer, time: i64) { <Restorer>::cap_time(this, time) }

// headwater_topology::Task
fn Task_cap_time_at_clock(this: &mut Task, max_ahead_ms: i64) { <Task>::cap_time_at_clock(this, max_ahead_ms) }
fn Task_note_loss(this: &mut Task, topic: &str, loss: InputLoss, offset: i64) { <Task>::note_loss(this, topic, loss, offset) }
fn Task_late_records(this: &Task) -> u64 { <Task>::late_records(this) }
fn Task_changelog_needed_from(this: &Task, index: usize) -> Option<i64> { <Task>::changelog_needed_from(this, index) }

// headwater_topology::InputLoss
fn InputLoss_members(a: &InputLoss) { match a { InputLoss::Truncated => {  } InputLoss::Deleted => {  } _ => {  } } }
fn InputLoss_traits(a: Box<InputLoss>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_topology::OffsetMetadata
fn OffsetMetadata_topics_with_loss<'this>(this: &'this OffsetMetadata, loss: InputLoss) -> impl Iterator<Item = &'this str> { <OffsetMetadata>::topics_with_loss(this, loss) }
fn OffsetMetadata_topics_with_loss_is_send(this: &OffsetMetadata, loss: InputLoss) { send(<OffsetMetadata>::topics_with_loss(this, loss)) }
fn OffsetMetadata_topics_with_loss_is_sync(this: &OffsetMetadata, loss: InputLoss) { sync(<OffsetMetadata>::topics_with_loss(this, loss)) }
fn OffsetMetadata_topics_with_loss_is_unpin(this: &OffsetMetadata, loss: InputLoss) { unpin(<OffsetMetadata>::topics_with_loss(this, loss)) }
fn OffsetMetadata_buffer_limit(this: &OffsetMetadata, kind: WatermarkKind) -> i64 { <OffsetMetadata>::buffer_limit(this, kind) }

// headwater_topology::Topology
fn Topology_repartition_topics<'this>(this: &'this headwater_topology::Topology) -> (&'this [String],) { let returned = (<headwater_topology::Topology>::repartition_topics(this),); returned }

// headwater_topology::Cause
fn Cause_members(a: &Cause) { match a { Cause::Unreadable => {  } Cause::Late => {  } Cause::Unwritable => {  } Cause::Overflow => {  } Cause::Misplaced => {  } Cause::Deleted => {  } Cause::NullKey => {  } _ => {  } } }
