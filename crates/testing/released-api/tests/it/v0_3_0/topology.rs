//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_topology::graph::RecordFn
fn RecordFn_alias<T>(a: Box<RecordFn<T>>) -> Box<std::sync::Arc<dyn Fn(&AnyRecord) -> T + Send + Sync>> { a }

// headwater_topology::Environment
fn Environment_members<'a>(a: &Environment<'a>) { match a { Environment { now_ms: b0, global_stores: b1 } => { let _: *const i64 = b0; let _: *const &'a [&'a dyn ReadStore] = b1; } } }
fn Environment_traits<'a>(a: Box<Environment<'a>>) -> Box<impl ?Sized + Unpin + Clone + Copy> { a }

// headwater_topology::InternalTopic
fn InternalTopic_members(a: &InternalTopic) { match a { InternalTopic { name: b0, partitions: b1, configs: b2 } => { let _: *const String = b0; let _: *const Option<i32> = b1; let _: *const Vec<(String, String)> = b2; } } }
fn InternalTopic_traits(a: Box<InternalTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Subtopology
fn Subtopology_members(a: &headwater_topology::Subtopology) { match a { headwater_topology::Subtopology { inputs: b0, source_topics: b1, repartition_source_topics: b2, repartition_sink_topics: b3, changelog_topics: b4, copartition_groups: b5, stores: b6, .. } => { let _: *const Vec<String> = b0; let _: *const Vec<String> = b1; let _: *const Vec<InternalTopic> = b2; let _: *const Vec<String> = b3; let _: *const Vec<InternalTopic> = b4; let _: *const Vec<Vec<String>> = b5; let _: *const Vec<usize> = b6; } } }
fn Subtopology_traits(a: Box<headwater_topology::Subtopology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_topology::WatermarkKind
fn WatermarkKind_members(a: &WatermarkKind) { match a { WatermarkKind::Windows => {  } WatermarkKind::Alignment => {  } } }
fn WatermarkKind_traits(a: Box<WatermarkKind>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::WatermarkSpec
fn WatermarkSpec_members(a: &WatermarkSpec) { match a { WatermarkSpec { subtopology: b0, kind: b1, source_topics: b2, followed_topics: b3, intermediate_topics: b4, .. } => { let _: *const usize = b0; let _: *const WatermarkKind = b1; let _: *const Vec<String> = b2; let _: *const Vec<String> = b3; let _: *const Vec<String> = b4; } } }
fn WatermarkSpec_traits(a: Box<WatermarkSpec>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::graph::SourcePosition
fn SourcePosition_members(a: &SourcePosition) { match a { SourcePosition { time: b0, partition: b1, offset: b2, .. } => { let _: *const i64 = b0; let _: *const i32 = b1; let _: *const i64 = b2; } } }
fn SourcePosition_traits(a: Box<SourcePosition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_topology::Clock
fn Clock_members(a: &Clock) { match a { Clock::StreamTime => {  } Clock::WallClock => {  } } }
fn Clock_traits(a: Box<Clock>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Schedule
fn Schedule_members(a: &Schedule) { match a { Schedule { .. } => {  } } }
fn Schedule_traits(a: Box<Schedule>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::graph::TimestampExtractor
fn TimestampExtractor_alias(a: Box<TimestampExtractor>) -> Box<std::sync::Arc<dyn Fn(&AnyRecord, i64) -> i64 + Send + Sync>> { a }

// headwater_topology::graph::TimestampReader
fn TimestampReader_alias(a: Box<TimestampReader>) -> Box<RecordFn<Result<i64, headwater_topology::FormatError>>> { a }

// headwater_topology::RawRecord
fn RawRecord_alias(a: Box<RawRecord>) -> Box<headwater_topology::Record<Vec<u8>, Vec<u8>>> { a }

// headwater_topology::TestDriver
fn TestDriver_members(a: &TestDriver) { match a { TestDriver { .. } => {  } } }
fn TestDriver_new(topology: headwater_topology::Topology) -> TestDriver { <TestDriver>::new(topology) }
fn TestDriver_without_cache(topology: headwater_topology::Topology) -> TestDriver { <TestDriver>::without_cache(topology) }
fn TestDriver_with_cache(topology: headwater_topology::Topology, cache_bytes: usize) -> TestDriver { <TestDriver>::with_cache(topology, cache_bytes) }
fn TestDriver_send(this: &mut TestDriver, topic: &str, key: impl Data, value: impl Data) -> Result<(), headwater_topology::Error> { <TestDriver>::send(this, topic, key, value) }
fn TestDriver_send_at(this: &mut TestDriver, topic: &str, key: impl Data, value: impl Data, timestamp: i64) -> Result<(), headwater_topology::Error> { <TestDriver>::send_at(this, topic, key, value, timestamp) }
fn TestDriver_send_record<K: Data, V: Data>(this: &mut TestDriver, topic: &str, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { <TestDriver>::send_record::<K, V>(this, topic, record) }
fn TestDriver_send_raw(this: &mut TestDriver, topic: &str, record: RawRecord) -> Result<(), headwater_topology::Error> { <TestDriver>::send_raw(this, topic, record) }
fn TestDriver_advance_clock(this: &mut TestDriver, duration: std::time::Duration) -> Result<(), headwater_topology::Error> { <TestDriver>::advance_clock(this, duration) }
fn TestDriver_commit(this: &mut TestDriver) -> Result<(), headwater_topology::Error> { <TestDriver>::commit(this) }
fn TestDriver_restart(this: &mut TestDriver) -> Result<(), headwater_topology::Error> { <TestDriver>::restart(this) }
fn TestDriver_read<K: Data, V: Data>(this: &mut TestDriver, topic: &str) -> Result<Vec<headwater_topology::Record<K, V>>, headwater_topology::Error> { <TestDriver>::read::<K, V>(this, topic) }
fn TestDriver_read_values<V: Data>(this: &mut TestDriver, topic: &str) -> Result<Vec<V>, headwater_topology::Error> { <TestDriver>::read_values::<V>(this, topic) }
fn TestDriver_read_raw(this: &mut TestDriver, topic: &str) -> Vec<RawRecord> { <TestDriver>::read_raw(this, topic) }
fn TestDriver_produced_topics(this: &TestDriver) -> Vec<String> { <TestDriver>::produced_topics(this) }
fn TestDriver_table<'this, K: Data, V: Data>(this: &'this TestDriver, name: &str) -> Result<TestTable<'this, K, V>, headwater_topology::Error> { <TestDriver>::table::<K, V>(this, name) }
fn TestDriver_metrics(this: &TestDriver) -> TaskMetrics { <TestDriver>::metrics(this) }
fn TestDriver_take_unusable(this: &mut TestDriver) -> Vec<UnusableRecord> { <TestDriver>::take_unusable(this) }
fn TestDriver_traits(a: Box<TestDriver>) -> Box<impl ?Sized + Send + Unpin> { a }

// headwater_topology::TestTable
fn TestTable_members<'a, K, V>(a: &TestTable<'a, K, V>) { match a { TestTable { .. } => {  } } }
fn TestTable_get<K: Data, V: Data>(this: &TestTable<'_, K, V>, key: impl Data) -> Result<Option<V>, headwater_topology::Error> { <TestTable<'_, K, V>>::get(this, key) }
fn TestTable_get_as_of<K: Data, V: Data>(this: &TestTable<'_, K, V>, key: impl Data, timestamp: i64) -> Result<Option<V>, headwater_topology::Error> { <TestTable<'_, K, V>>::get_as_of(this, key, timestamp) }
fn TestTable_all<K: Data, V: Data>(this: &TestTable<'_, K, V>) -> Result<Vec<(K, V)>, headwater_topology::Error> { <TestTable<'_, K, V>>::all(this) }
fn TestTable_windows<K: Data, V: Data>(this: &TestTable<'_, K, V>, key: impl Data) -> Result<Vec<(Window, V)>, headwater_topology::Error> { <TestTable<'_, K, V>>::windows(this, key) }
fn TestTable_traits<'a, K, V>(a: Box<TestTable<'a, K, V>>) -> Box<impl ?Sized + Unpin> { a }

// headwater_topology::Builder
fn Builder_members(a: &headwater_topology::Builder) { match a { headwater_topology::Builder { .. } => {  } } }
fn Builder_new(application_id: &str) -> headwater_topology::Builder { <headwater_topology::Builder>::new(application_id) }
fn Builder_use_watermarks(this: &headwater_topology::Builder) { <headwater_topology::Builder>::use_watermarks(this) }
fn Builder_default_format<T: Data>(this: &headwater_topology::Builder, format: impl headwater_topology::Format<T>) { <headwater_topology::Builder>::default_format::<T>(this, format) }
fn Builder_stream<'this, K: Data, V: Data>(this: &'this headwater_topology::Builder, topic: &Topic<K, V>) -> headwater_topology::Stream<'this, K, V> { <headwater_topology::Builder>::stream::<K, V>(this, topic) }
fn Builder_table<'this, K: Data, V: Data>(this: &'this headwater_topology::Builder, store: impl Into<Materialized>, topic: &Topic<K, V>) -> Table<'this, K, V> { <headwater_topology::Builder>::table::<K, V>(this, store, topic) }
fn Builder_global_table<'this, K: Data, V: Data>(this: &'this headwater_topology::Builder, store: impl Into<Materialized>, topic: &Topic<K, V>) -> GlobalTable<'this, K, V> { <headwater_topology::Builder>::global_table::<K, V>(this, store, topic) }
fn Builder_key_value_store<K: Data, V: Data>(this: &headwater_topology::Builder, store: impl Into<Materialized>, key: impl headwater_topology::Format<K>, value: impl headwater_topology::Format<V>) -> KeyValueStore<K, V> { <headwater_topology::Builder>::key_value_store::<K, V>(this, store, key, value) }
fn Builder_window_store<K: Data, V: Data>(this: &headwater_topology::Builder, store: Materialized, size: std::time::Duration, key: impl headwater_topology::Format<K>, value: impl headwater_topology::Format<V>) -> WindowStore<K, V> { <headwater_topology::Builder>::window_store::<K, V>(this, store, size, key, value) }
fn Builder_session_store<K: Data, V: Data>(this: &headwater_topology::Builder, store: Materialized, key: impl headwater_topology::Format<K>, value: impl headwater_topology::Format<V>) -> SessionStore<K, V> { <headwater_topology::Builder>::session_store::<K, V>(this, store, key, value) }
fn Builder_rename(this: &headwater_topology::Builder, name: &str, new_name: &str) { <headwater_topology::Builder>::rename(this, name, new_name) }
fn Builder_build(this: headwater_topology::Builder) -> Result<headwater_topology::Topology, BuildError> { <headwater_topology::Builder>::build(this) }
fn Builder_traits(a: Box<headwater_topology::Builder>) -> Box<impl ?Sized + Send + Unpin> { a }

// headwater_topology::Cogroup
fn Cogroup_members<'a, K, A>(a: &Cogroup<'a, K, A>) { match a { Cogroup { .. } => {  } } }
fn Cogroup_with<'a, K: Data, A: Data, V: Data>(this: Cogroup<'a, K, A>, stream: GroupedStream<'a, K, V>, add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static) -> Cogroup<'a, K, A> { <Cogroup<'a, K, A>>::with::<V>(this, stream, add) }
fn Cogroup_aggregate<'a, K: Data, A: Data>(this: Cogroup<'a, K, A>, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static) -> Table<'a, K, A> { <Cogroup<'a, K, A>>::aggregate(this, store, format, init) }
fn Cogroup_aggregate_windows<'a, K: Data, A: Data>(this: Cogroup<'a, K, A>, windows: impl Into<Windows>, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static) -> Table<'a, Windowed<K>, A> { <Cogroup<'a, K, A>>::aggregate_windows(this, windows, store, format, init) }
fn Cogroup_aggregate_sessions<'a, K: Data, A: Data>(this: Cogroup<'a, K, A>, windows: SessionWindows, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static, merge: impl Fn(&K, &A, &mut A) + Send + Sync + 'static) -> Table<'a, Windowed<K>, A> { <Cogroup<'a, K, A>>::aggregate_sessions(this, windows, store, format, init, merge) }
fn Cogroup_traits<'a, K, A>(a: Box<Cogroup<'a, K, A>>) -> Box<impl ?Sized + Unpin> where K: Unpin, A: Unpin { a }

// headwater_topology::GroupedStream
fn GroupedStream_members<'a, K, V>(a: &GroupedStream<'a, K, V>) { match a { GroupedStream { .. } => {  } } }
fn GroupedStream_count<'a, K: Data, V: Data>(this: GroupedStream<'a, K, V>, store: impl Into<Materialized>) -> Table<'a, K, i64> { <GroupedStream<'a, K, V>>::count(this, store) }
fn GroupedStream_reduce<'a, K: Data, V: Data>(this: GroupedStream<'a, K, V>, store: impl Into<Materialized>, reduce: impl Fn(&mut V, &V) + Send + Sync + 'static) -> Table<'a, K, V> { <GroupedStream<'a, K, V>>::reduce(this, store, reduce) }
fn GroupedStream_aggregate<'a, K: Data, V: Data, A: Data>(this: GroupedStream<'a, K, V>, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static, add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static) -> Table<'a, K, A> { <GroupedStream<'a, K, V>>::aggregate::<A>(this, store, format, init, add) }
fn GroupedStream_cogroup<'a, K: Data, V: Data, A: Data>(this: GroupedStream<'a, K, V>, add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static) -> Cogroup<'a, K, A> { <GroupedStream<'a, K, V>>::cogroup::<A>(this, add) }
fn GroupedStream_windowed_by<'a, K: Data, V: Data>(this: GroupedStream<'a, K, V>, windows: impl Into<Windows>) -> WindowedStream<'a, K, V> { <GroupedStream<'a, K, V>>::windowed_by(this, windows) }
fn GroupedStream_sessions<'a, K: Data, V: Data>(this: GroupedStream<'a, K, V>, windows: SessionWindows) -> SessionStream<'a, K, V> { <GroupedStream<'a, K, V>>::sessions(this, windows) }
fn GroupedStream_traits<'a, K, V>(a: Box<GroupedStream<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn GroupedStream_traits_2<K, V>(a: Box<GroupedStream<'_, K, V>>) -> Box<impl ?Sized + Clone + Copy> { a }

// headwater_topology::GroupedTable
fn GroupedTable_members<'a, K, V>(a: &GroupedTable<'a, K, V>) { match a { GroupedTable { .. } => {  } } }
fn GroupedTable_count<'a, K: Data, V: Data>(this: &GroupedTable<'a, K, V>, store: impl Into<Materialized>) -> Table<'a, K, i64> { <GroupedTable<'a, K, V>>::count(this, store) }
fn GroupedTable_reduce<'a, K: Data, V: Data>(this: &GroupedTable<'a, K, V>, store: impl Into<Materialized>, add: impl Fn(&mut V, &V) + Send + Sync + 'static, subtract: impl Fn(&mut V, &V) + Send + Sync + 'static) -> Table<'a, K, V> { <GroupedTable<'a, K, V>>::reduce(this, store, add, subtract) }
fn GroupedTable_aggregate<'a, K: Data, V: Data, A: Data>(this: &GroupedTable<'a, K, V>, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static, add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static, subtract: impl Fn(&K, &V, &mut A) + Send + Sync + 'static) -> Table<'a, K, A> { <GroupedTable<'a, K, V>>::aggregate::<A>(this, store, format, init, add, subtract) }
fn GroupedTable_traits<'a, K, V>(a: Box<GroupedTable<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }

// headwater_topology::SessionStream
fn SessionStream_members<'a, K, V>(a: &SessionStream<'a, K, V>) { match a { SessionStream { .. } => {  } } }
fn SessionStream_emit_on_close<'a, K: Data, V: Data>(this: SessionStream<'a, K, V>) -> SessionStream<'a, K, V> { <SessionStream<'a, K, V>>::emit_on_close(this) }
fn SessionStream_count<'a, K: Data, V: Data>(this: SessionStream<'a, K, V>, store: impl Into<Materialized>) -> Table<'a, Windowed<K>, i64> { <SessionStream<'a, K, V>>::count(this, store) }
fn SessionStream_reduce<'a, K: Data, V: Data>(this: SessionStream<'a, K, V>, store: impl Into<Materialized>, reduce: impl Fn(&mut V, &V) + Send + Sync + 'static) -> Table<'a, Windowed<K>, V> { <SessionStream<'a, K, V>>::reduce(this, store, reduce) }
fn SessionStream_aggregate<'a, K: Data, V: Data, A: Data>(this: SessionStream<'a, K, V>, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static, add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static, merge: impl Fn(&K, &A, &mut A) + Send + Sync + 'static) -> Table<'a, Windowed<K>, A> { <SessionStream<'a, K, V>>::aggregate::<A>(this, store, format, init, add, merge) }
fn SessionStream_traits<'a, K, V>(a: Box<SessionStream<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn SessionStream_traits_2<K, V>(a: Box<SessionStream<'_, K, V>>) -> Box<impl ?Sized + Clone + Copy> { a }

// headwater_topology::WindowedStream
fn WindowedStream_members<'a, K, V>(a: &WindowedStream<'a, K, V>) { match a { WindowedStream { .. } => {  } } }
fn WindowedStream_emit_on_close<'a, K: Data, V: Data>(this: WindowedStream<'a, K, V>) -> WindowedStream<'a, K, V> { <WindowedStream<'a, K, V>>::emit_on_close(this) }
fn WindowedStream_count<'a, K: Data, V: Data>(this: WindowedStream<'a, K, V>, store: impl Into<Materialized>) -> Table<'a, Windowed<K>, i64> { <WindowedStream<'a, K, V>>::count(this, store) }
fn WindowedStream_reduce<'a, K: Data, V: Data>(this: WindowedStream<'a, K, V>, store: impl Into<Materialized>, reduce: impl Fn(&mut V, &V) + Send + Sync + 'static) -> Table<'a, Windowed<K>, V> { <WindowedStream<'a, K, V>>::reduce(this, store, reduce) }
fn WindowedStream_aggregate<'a, K: Data, V: Data, A: Data>(this: WindowedStream<'a, K, V>, store: impl Into<Materialized>, format: impl headwater_topology::Format<A>, init: impl Fn() -> A + Send + Sync + 'static, add: impl Fn(&K, &V, &mut A) + Send + Sync + 'static) -> Table<'a, Windowed<K>, A> { <WindowedStream<'a, K, V>>::aggregate::<A>(this, store, format, init, add) }
fn WindowedStream_traits<'a, K, V>(a: Box<WindowedStream<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn WindowedStream_traits_2<K, V>(a: Box<WindowedStream<'_, K, V>>) -> Box<impl ?Sized + Clone + Copy> { a }

// headwater_topology::Stream
fn Stream_members<'a, K, V>(a: &headwater_topology::Stream<'a, K, V>) { match a { headwater_topology::Stream { .. } => {  } } }
fn Stream_with_key_format<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, format: impl headwater_topology::Format<K>) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::with_key_format(this, format) }
fn Stream_with_value_format<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, format: impl headwater_topology::Format<V>) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::with_value_format(this, format) }
fn Stream_filter<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, keep: impl Fn(Option<&K>, &V) -> bool + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::filter(this, keep) }
fn Stream_drop_tombstones<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::drop_tombstones(this) }
fn Stream_nullable<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>) -> headwater_topology::Stream<'a, K, Option<V>> { <headwater_topology::Stream<'a, K, V>>::nullable(this) }
fn Stream_map_values<'a, K: Data, V: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(V) -> V2 + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, V2> { <headwater_topology::Stream<'a, K, V>>::map_values::<V2>(this, map) }
fn Stream_map_values_with_key<'a, K: Data, V: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(Option<&K>, V) -> V2 + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, V2> { <headwater_topology::Stream<'a, K, V>>::map_values_with_key::<V2>(this, map) }
fn Stream_filter_map_values<'a, K: Data, V: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(V) -> Option<V2> + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, V2> { <headwater_topology::Stream<'a, K, V>>::filter_map_values::<V2>(this, map) }
fn Stream_flat_map_values<'a, K: Data, V: Data, I: IntoIterator<Item: Data>>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(V) -> I + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, I::Item> { <headwater_topology::Stream<'a, K, V>>::flat_map_values::<I>(this, map) }
fn Stream_select_key<'a, K: Data, V: Data, K2: Data>(this: headwater_topology::Stream<'a, K, V>, select: impl Fn(Option<&K>, &V) -> K2 + Send + Sync + 'static) -> headwater_topology::Stream<'a, K2, V> { <headwater_topology::Stream<'a, K, V>>::select_key::<K2>(this, select) }
fn Stream_map<'a, K: Data, V: Data, K2: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(Option<K>, V) -> (K2, V2) + Send + Sync + 'static) -> headwater_topology::Stream<'a, K2, V2> { <headwater_topology::Stream<'a, K, V>>::map::<K2, V2>(this, map) }
fn Stream_flat_map<'a, K: Data, V: Data, K2: Data, V2: Data, I: IntoIterator<Item = (K2, V2)>>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(Option<K>, V) -> I + Send + Sync + 'static) -> headwater_topology::Stream<'a, K2, V2> { <headwater_topology::Stream<'a, K, V>>::flat_map::<K2, V2, I>(this, map) }
fn Stream_flat_map_records<'a, K: Data, V: Data, K2: Data, V2: Data, I: IntoIterator<Item = headwater_topology::Record<K2, V2>>>(this: headwater_topology::Stream<'a, K, V>, map: impl Fn(headwater_topology::Record<K, V>) -> I + Send + Sync + 'static) -> headwater_topology::Stream<'a, K2, V2> { <headwater_topology::Stream<'a, K, V>>::flat_map_records::<K2, V2, I>(this, map) }
fn Stream_peek<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, look: impl Fn(Option<&K>, &V) + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::peek(this, look) }
fn Stream_for_each<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, look: impl Fn(Option<&K>, &V) + Send + Sync + 'static) { <headwater_topology::Stream<'a, K, V>>::for_each(this, look) }
fn Stream_merge<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, other: headwater_topology::Stream<'a, K, V>) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::merge(this, other) }
fn Stream_branch<'a, K: Data, V: Data, const N: usize>(this: headwater_topology::Stream<'a, K, V>, choose: impl Fn(Option<&K>, Option<&V>) -> usize + Send + Sync + 'static) -> [headwater_topology::Stream<'a, K, V>; N] { <headwater_topology::Stream<'a, K, V>>::branch::<N>(this, choose) }
fn Stream_repartition<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, name: &str) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::repartition(this, name) }
fn Stream_repartition_into<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, name: &str, partitions: i32) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::repartition_into(this, name, partitions) }
fn Stream_group_by_key<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>) -> GroupedStream<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::group_by_key(this) }
fn Stream_group_by<'a, K: Data, V: Data, K2: Data>(this: headwater_topology::Stream<'a, K, V>, name: &str, format: impl headwater_topology::Format<K2>, select: impl Fn(Option<&K>, &V) -> K2 + Send + Sync + 'static) -> GroupedStream<'a, K2, V> { <headwater_topology::Stream<'a, K, V>>::group_by::<K2>(this, name, format, select) }
fn Stream_to_table<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, store: impl Into<Materialized>) -> Table<'a, K, V> { <headwater_topology::Stream<'a, K, V>>::to_table(this, store) }
fn Stream_to<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, topic: &Topic<K, V>) { <headwater_topology::Stream<'a, K, V>>::to(this, topic) }
fn Stream_to_dynamic<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, V>, like: &Topic<K, V>, choose: impl Fn(Option<&K>, Option<&V>) -> String + Send + Sync + 'static) { <headwater_topology::Stream<'a, K, V>>::to_dynamic(this, like, choose) }
fn Stream_process<'a, K: Data, V: Data, P: Processor<K, V>>(this: headwater_topology::Stream<'a, K, V>, stores: &[&dyn StoreHandle], supplier: impl Fn() -> P + Send + Sync + 'static) -> headwater_topology::Stream<'a, P::Key, P::Value> { <headwater_topology::Stream<'a, K, V>>::process::<P>(this, stores, supplier) }
fn Stream_process_values<'a, K: Data, V: Data, P: Processor<K, V, Key = K>>(this: headwater_topology::Stream<'a, K, V>, stores: &[&dyn StoreHandle], supplier: impl Fn() -> P + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, P::Value> { <headwater_topology::Stream<'a, K, V>>::process_values::<P>(this, stores, supplier) }
fn Stream_flatten<'a, K: Data, V: Data>(this: headwater_topology::Stream<'a, K, Option<V>>) -> headwater_topology::Stream<'a, K, V> { <headwater_topology::Stream<'a, K, Option<V>>>::flatten(this) }
fn Stream_join<'a, K: Data, V: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, name: impl Into<Materialized>, other: headwater_topology::Stream<'a, K, V2>, within: Within) -> headwater_topology::Stream<'a, K, (V, V2)> { <headwater_topology::Stream<'a, K, V>>::join::<V2>(this, name, other, within) }
fn Stream_left_join<'a, K: Data, V: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, name: impl Into<Materialized>, other: headwater_topology::Stream<'a, K, V2>, within: Within) -> headwater_topology::Stream<'a, K, (V, Option<V2>)> { <headwater_topology::Stream<'a, K, V>>::left_join::<V2>(this, name, other, within) }
fn Stream_outer_join<'a, K: Data, V: Data, V2: Data>(this: headwater_topology::Stream<'a, K, V>, name: impl Into<Materialized>, other: headwater_topology::Stream<'a, K, V2>, within: Within) -> headwater_topology::Stream<'a, K, (Option<V>, Option<V2>)> { <headwater_topology::Stream<'a, K, V>>::outer_join::<V2>(this, name, other, within) }
fn Stream_join_table<'a, K: Data, V: Data, T: Data, R: Data>(this: headwater_topology::Stream<'a, K, V>, table: Table<'a, K, T>, join: impl Fn(V, &T) -> R + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, R> { <headwater_topology::Stream<'a, K, V>>::join_table::<T, R>(this, table, join) }
fn Stream_left_join_table<'a, K: Data, V: Data, T: Data, R: Data>(this: headwater_topology::Stream<'a, K, V>, table: Table<'a, K, T>, join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, R> { <headwater_topology::Stream<'a, K, V>>::left_join_table::<T, R>(this, table, join) }
fn Stream_join_table_with_grace<'a, K: Data, V: Data, T: Data, R: Data>(this: headwater_topology::Stream<'a, K, V>, name: impl Into<Materialized>, table: Table<'a, K, T>, grace: std::time::Duration, join: impl Fn(V, &T) -> R + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, R> { <headwater_topology::Stream<'a, K, V>>::join_table_with_grace::<T, R>(this, name, table, grace, join) }
fn Stream_left_join_table_with_grace<'a, K: Data, V: Data, T: Data, R: Data>(this: headwater_topology::Stream<'a, K, V>, name: impl Into<Materialized>, table: Table<'a, K, T>, grace: std::time::Duration, join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, R> { <headwater_topology::Stream<'a, K, V>>::left_join_table_with_grace::<T, R>(this, name, table, grace, join) }
fn Stream_join_global<'a, K: Data, V: Data, G: Data, T: Data, R: Data>(this: headwater_topology::Stream<'a, K, V>, table: GlobalTable<'a, G, T>, select: impl Fn(Option<&K>, &V) -> Option<G> + Send + Sync + 'static, join: impl Fn(V, &T) -> R + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, R> { <headwater_topology::Stream<'a, K, V>>::join_global::<G, T, R>(this, table, select, join) }
fn Stream_left_join_global<'a, K: Data, V: Data, G: Data, T: Data, R: Data>(this: headwater_topology::Stream<'a, K, V>, table: GlobalTable<'a, G, T>, select: impl Fn(Option<&K>, &V) -> Option<G> + Send + Sync + 'static, join: impl Fn(V, Option<&T>) -> R + Send + Sync + 'static) -> headwater_topology::Stream<'a, K, R> { <headwater_topology::Stream<'a, K, V>>::left_join_global::<G, T, R>(this, table, select, join) }
fn Stream_traits<'a, K, V>(a: Box<headwater_topology::Stream<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn Stream_traits_2<K, V>(a: Box<headwater_topology::Stream<'_, K, V>>) -> Box<impl ?Sized + Clone + Copy> { a }

// headwater_topology::GlobalTable
fn GlobalTable_members<'a, K, V>(a: &GlobalTable<'a, K, V>) { match a { GlobalTable { .. } => {  } } }
fn GlobalTable_traits<'a, K, V>(a: Box<GlobalTable<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn GlobalTable_traits_2<K, V>(a: Box<GlobalTable<'_, K, V>>) -> Box<impl ?Sized + Clone + Copy> { a }

// headwater_topology::Table
fn Table_members<'a, K, V>(a: &Table<'a, K, V>) { match a { Table { .. } => {  } } }
fn Table_with_key_format<'a, K: Data, V: Data>(this: Table<'a, K, V>, format: impl headwater_topology::Format<K>) -> Table<'a, K, V> { <Table<'a, K, V>>::with_key_format(this, format) }
fn Table_with_value_format<'a, K: Data, V: Data>(this: Table<'a, K, V>, format: impl headwater_topology::Format<V>) -> Table<'a, K, V> { <Table<'a, K, V>>::with_value_format(this, format) }
fn Table_materialize<'a, K: Data, V: Data>(this: Table<'a, K, V>, store: impl Into<Materialized>) -> Table<'a, K, V> { <Table<'a, K, V>>::materialize(this, store) }
fn Table_filter<'a, K: Data, V: Data>(this: Table<'a, K, V>, keep: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> Table<'a, K, V> { <Table<'a, K, V>>::filter(this, keep) }
fn Table_map_values<'a, K: Data, V: Data, V2: Data>(this: Table<'a, K, V>, map: impl Fn(&K, &V) -> V2 + Send + Sync + 'static) -> Table<'a, K, V2> { <Table<'a, K, V>>::map_values::<V2>(this, map) }
fn Table_filter_map_values<'a, K: Data, V: Data, V2: Data>(this: Table<'a, K, V>, map: impl Fn(&K, &V) -> Option<V2> + Send + Sync + 'static) -> Table<'a, K, V2> { <Table<'a, K, V>>::filter_map_values::<V2>(this, map) }
fn Table_suppress<'a, K: Data, V: Data>(this: Table<'a, K, V>, name: impl Into<Materialized>, options: Suppressed) -> Table<'a, K, V> { <Table<'a, K, V>>::suppress(this, name, options) }
fn Table_to_stream<'a, K: Data, V: Data>(this: Table<'a, K, V>) -> headwater_topology::Stream<'a, K, V> { <Table<'a, K, V>>::to_stream(this) }
fn Table_to<'a, K: Data, V: Data>(this: Table<'a, K, V>, topic: &Topic<K, V>) { <Table<'a, K, V>>::to(this, topic) }
fn Table_group_by<'a, K: Data, V: Data, K2: Data, V2: Data>(this: Table<'a, K, V>, name: &str, key_format: impl headwater_topology::Format<K2>, select: impl Fn(&K, &V) -> (K2, V2) + Send + Sync + 'static) -> GroupedTable<'a, K2, V2> { <Table<'a, K, V>>::group_by::<K2, V2>(this, name, key_format, select) }
fn Table_join<'a, K: Data, V: Data, V2: Data, R: Data>(this: Table<'a, K, V>, other: Table<'a, K, V2>, join: impl Fn(&V, &V2) -> R + Send + Sync + 'static) -> Table<'a, K, R> { <Table<'a, K, V>>::join::<V2, R>(this, other, join) }
fn Table_left_join<'a, K: Data, V: Data, V2: Data, R: Data>(this: Table<'a, K, V>, other: Table<'a, K, V2>, join: impl Fn(&V, Option<&V2>) -> R + Send + Sync + 'static) -> Table<'a, K, R> { <Table<'a, K, V>>::left_join::<V2, R>(this, other, join) }
fn Table_outer_join<'a, K: Data, V: Data, V2: Data, R: Data>(this: Table<'a, K, V>, other: Table<'a, K, V2>, join: impl Fn(Option<&V>, Option<&V2>) -> R + Send + Sync + 'static) -> Table<'a, K, R> { <Table<'a, K, V>>::outer_join::<V2, R>(this, other, join) }
fn Table_foreign_key_join<'a, K: Data, V: Data, K2: Data, V2: Data, R: Data>(this: Table<'a, K, V>, name: impl Into<Materialized>, other: Table<'a, K2, V2>, select: impl Fn(&K, &V) -> Option<K2> + Send + Sync + 'static, join: impl Fn(&V, &V2) -> R + Send + Sync + 'static) -> Table<'a, K, R> { <Table<'a, K, V>>::foreign_key_join::<K2, V2, R>(this, name, other, select, join) }
fn Table_foreign_key_left_join<'a, K: Data, V: Data, K2: Data, V2: Data, R: Data>(this: Table<'a, K, V>, name: impl Into<Materialized>, other: Table<'a, K2, V2>, select: impl Fn(&K, &V) -> Option<K2> + Send + Sync + 'static, join: impl Fn(&V, Option<&V2>) -> R + Send + Sync + 'static) -> Table<'a, K, R> { <Table<'a, K, V>>::foreign_key_left_join::<K2, V2, R>(this, name, other, select, join) }
fn Table_traits<'a, K, V>(a: Box<Table<'a, K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn Table_traits_2<K, V>(a: Box<Table<'_, K, V>>) -> Box<impl ?Sized + Clone + Copy> { a }

// headwater_topology::Topic
fn Topic_members<K, V>(a: &Topic<K, V>) { match a { Topic { .. } => {  } } }
fn Topic_new<K: Data, V: Data>(name: &str, key: impl headwater_topology::Format<K>, value: impl headwater_topology::Format<V>) -> Topic<K, V> { <Topic<K, V>>::new(name, key, value) }
fn Topic_name<'this, K: Data, V: Data>(this: &'this Topic<K, V>) -> (&'this str,) { let returned = (<Topic<K, V>>::name(this),); returned }
fn Topic_named<K: Data, V: Data>(this: &Topic<K, V>, name: &str) -> Topic<K, V> { <Topic<K, V>>::named(this, name) }
fn Topic_timestamps<K: Data, V: Data>(this: Topic<K, V>, extract: impl Fn(&V) -> i64 + Send + Sync + 'static) -> Topic<K, V> { <Topic<K, V>>::timestamps(this, extract) }
fn Topic_timestamp_extractor<K: Data, V: Data>(this: Topic<K, V>, extract: impl Fn(Option<&K>, Option<&V>, i64, i64) -> i64 + Send + Sync + 'static) -> Topic<K, V> { <Topic<K, V>>::timestamp_extractor(this, extract) }
fn Topic_partitioner<K: Data, V: Data>(this: Topic<K, V>, choose: impl Fn(Option<&K>, Option<&V>) -> u32 + Send + Sync + 'static) -> Topic<K, V> { <Topic<K, V>>::partitioner(this, choose) }
fn Topic_erased<'this, K: Data, V: Data>(this: &'this Topic<K, V>) -> (&'this AnyTopic,) { let returned = (<Topic<K, V>>::erased(this),); returned }
fn Topic_traits<K, V>(a: Box<Topic<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn Topic_traits_2<K, V>(a: Box<Topic<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn Topic_traits_3<K, V>(a: Box<Topic<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn Topic_traits_4<K, V>(a: Box<Topic<K, V>>) -> Box<impl ?Sized + Clone + std::fmt::Debug> { a }

// headwater_topology::BadRecord
fn BadRecord_members(a: &BadRecord) { match a { BadRecord { topic: b0, partition: b1, offset: b2, timestamp: b3, key: b4, value: b5, headers: b6, reason: b7 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const i64 = b3; let _: *const Option<Vec<u8>> = b4; let _: *const Option<Vec<u8>> = b5; let _: *const Vec<headwater_topology::Header> = b6; let _: *const String = b7; } } }
fn BadRecord_traits(a: Box<BadRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::BuildError
fn BuildError_members(a: &BuildError) { match a { BuildError { mistakes: b0 } => { let _: *const Vec<String> = b0; } } }
fn BuildError_traits(a: Box<BuildError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_topology::Error
fn Error_members(a: &headwater_topology::Error) { match a { headwater_topology::Error::BadRecord(b0) => { let _: *const Box<BadRecord> = b0; } headwater_topology::Error::Unavailable(b0) => { let _: *const String = b0; } headwater_topology::Error::Format(b0) => { let _: *const String = b0; } headwater_topology::Error::Store(b0) => { let _: *const StoreError = b0; } headwater_topology::Error::Processor(b0) => { let _: *const String = b0; } headwater_topology::Error::Usage(b0) => { let _: *const String = b0; } _ => {  } } }
fn Error_traits(a: Box<headwater_topology::Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display + From<StoreError>> { a }

// headwater_topology::StoreError
fn StoreError_members(a: &StoreError) { match a { StoreError(b0) => { let _: *const String = b0; } } }
fn StoreError_traits(a: Box<StoreError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }
fn StoreError_traits_2(a: Box<headwater_topology::Error>) -> Box<impl ?Sized + From<StoreError>> { a }

// headwater_topology::graph::AnyFormat
fn AnyFormat_members(a: &AnyFormat) { match a { AnyFormat { .. } => {  } } }
fn AnyFormat_new<T: Data>(format: impl headwater_topology::Format<T>) -> AnyFormat { <AnyFormat>::new::<T>(format) }
fn AnyFormat_traits(a: Box<AnyFormat>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::Bytes
fn Bytes_members(a: &headwater_topology::Bytes) { match a { headwater_topology::Bytes => {  } } }
fn Bytes_traits(a: Box<headwater_topology::Bytes>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + headwater_topology::Format<Vec<u8>>> { a }

// headwater_topology::Field
fn Field_members<'a>(a: &headwater_topology::Field<'a>) { match a { headwater_topology::Field { topic: b0, part: b1, headers: b2 } => { let _: *const &'a str = b0; let _: *const headwater_topology::Part = b1; let _: *const &'a [headwater_topology::Header] = b2; } } }
fn Field_key<'a>(topic: &'a str) -> headwater_topology::Field<'a> { <headwater_topology::Field<'a>>::key(topic) }
fn Field_value<'a>(topic: &'a str) -> headwater_topology::Field<'a> { <headwater_topology::Field<'a>>::value(topic) }
fn Field_traits<'a>(a: Box<headwater_topology::Field<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_topology::Format
fn Format_encode<T, This: headwater_topology::Format<T>>(this: &This, field: headwater_topology::Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), headwater_topology::FormatError> { <This as headwater_topology::Format<T>>::encode(this, field, value, out) }
fn Format_decode<T, This: headwater_topology::Format<T>>(this: &This, field: headwater_topology::Field<'_>, bytes: &[u8]) -> Result<T, headwater_topology::FormatError> { <This as headwater_topology::Format<T>>::decode(this, field, bytes) }
fn Format_unpartitioned_suffix<T, This: headwater_topology::Format<T>>(this: &This) -> usize { <This as headwater_topology::Format<T>>::unpartitioned_suffix(this) }
fn Format_supertraits<T, This: headwater_topology::Format<T>>(a: This) -> impl Send + Sync + 'static { a }
const _: () = { struct Own<This>(*const This); impl<T, This: headwater_topology::Format<T>> headwater_topology::Format<T> for Own<This> where Self: Send + Sync + 'static { fn encode(self: &Self, field: headwater_topology::Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), headwater_topology::FormatError> { loop {} } fn decode(self: &Self, field: headwater_topology::Field<'_>, bytes: &[u8]) -> Result<T, headwater_topology::FormatError> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<T, This: headwater_topology::Format<T>> headwater_topology::Format<T> for Own<This> where Self: Send + Sync + 'static { fn encode(self: &Self, field: headwater_topology::Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), headwater_topology::FormatError> { loop {} } fn decode(self: &Self, field: headwater_topology::Field<'_>, bytes: &[u8]) -> Result<T, headwater_topology::FormatError> { loop {} } fn unpartitioned_suffix(self: &Self) -> usize { loop {} } } };
fn Format_dyn<T>(_: &dyn headwater_topology::Format<T>) {  }
fn Format_traits(a: Box<headwater_topology::Bytes>) -> Box<impl ?Sized + headwater_topology::Format<Vec<u8>>> { a }
fn Format_traits_2(a: Box<headwater_topology::Text>) -> Box<impl ?Sized + headwater_topology::Format<String>> { a }
fn Format_traits_3(a: Box<headwater_topology::Number>) -> Box<impl ?Sized + headwater_topology::Format<i16> + headwater_topology::Format<i32> + headwater_topology::Format<i64> + headwater_topology::Format<f32> + headwater_topology::Format<f64>> { a }
fn Format_traits_4<T: serde::Serialize + serde::de::DeserializeOwned>(a: Box<headwater_topology::Json>) -> Box<impl ?Sized + headwater_topology::Format<T>> { a }
fn Format_traits_5<K, F: headwater_topology::Format<K>>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + headwater_topology::Format<Windowed<K>>> { a }
fn Format_traits_6<K, F: headwater_topology::Format<K>>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + headwater_topology::Format<Windowed<K>>> { a }

// headwater_topology::FormatError
fn FormatError_members(a: &headwater_topology::FormatError) { match a { headwater_topology::FormatError::Invalid(b0) => { let _: *const String = b0; } headwater_topology::FormatError::Unavailable(b0) => { let _: *const String = b0; } } }
fn FormatError_traits(a: Box<headwater_topology::FormatError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_topology::graph::Formats
fn Formats_members(a: &Formats) { match a { Formats { key: b0, value: b1 } => { let _: *const AnyFormat = b0; let _: *const AnyFormat = b1; } } }
fn Formats_traits(a: Box<Formats>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::Json
fn Json_members(a: &headwater_topology::Json) { match a { headwater_topology::Json => {  } } }
fn Json_traits(a: Box<headwater_topology::Json>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default> { a }
fn Json_traits_2<T: serde::Serialize + serde::de::DeserializeOwned>(a: Box<headwater_topology::Json>) -> Box<impl ?Sized + headwater_topology::Format<T>> { a }

// headwater_topology::Number
fn Number_members(a: &headwater_topology::Number) { match a { headwater_topology::Number => {  } } }
fn Number_traits(a: Box<headwater_topology::Number>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + headwater_topology::Format<i16> + headwater_topology::Format<i32> + headwater_topology::Format<i64> + headwater_topology::Format<f32> + headwater_topology::Format<f64>> { a }

// headwater_topology::Part
fn Part_members(a: &headwater_topology::Part) { match a { headwater_topology::Part::Key => {  } headwater_topology::Part::Value => {  } } }
fn Part_traits(a: Box<headwater_topology::Part>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_topology::SessionWindowed
fn SessionWindowed_members<F>(a: &SessionWindowed<F>) { match a { SessionWindowed(b0) => { let _: *const F = b0; } } }
fn SessionWindowed_traits<F>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + Send> where F: Send { a }
fn SessionWindowed_traits_2<F>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + Sync> where F: Sync { a }
fn SessionWindowed_traits_3<F>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + Unpin> where F: Unpin { a }
fn SessionWindowed_traits_4<F: Clone>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + Clone> { a }
fn SessionWindowed_traits_5<F: Copy>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + Copy> { a }
fn SessionWindowed_traits_6<F: std::fmt::Debug>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn SessionWindowed_traits_7<K, F: headwater_topology::Format<K>>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + headwater_topology::Format<Windowed<K>>> { a }

// headwater_topology::Text
fn Text_members(a: &headwater_topology::Text) { match a { headwater_topology::Text => {  } } }
fn Text_traits(a: Box<headwater_topology::Text>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + headwater_topology::Format<String>> { a }

// headwater_topology::TimeWindowed
fn TimeWindowed_members<F>(a: &TimeWindowed<F>) { match a { TimeWindowed { .. } => {  } } }
fn TimeWindowed_new<F>(key: F, size: std::time::Duration) -> TimeWindowed<F> { <TimeWindowed<F>>::new(key, size) }
fn TimeWindowed_traits<F>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + Send> where F: Send { a }
fn TimeWindowed_traits_2<F>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + Sync> where F: Sync { a }
fn TimeWindowed_traits_3<F>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + Unpin> where F: Unpin { a }
fn TimeWindowed_traits_4<F: Clone>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + Clone> { a }
fn TimeWindowed_traits_5<F: Copy>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + Copy> { a }
fn TimeWindowed_traits_6<F: std::fmt::Debug>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn TimeWindowed_traits_7<K, F: headwater_topology::Format<K>>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + headwater_topology::Format<Windowed<K>>> { a }

// headwater_topology::graph::WindowedKeys
fn WindowedKeys_members(a: &WindowedKeys) { match a { WindowedKeys { .. } => {  } } }
fn WindowedKeys_of<K: Data>() -> WindowedKeys { <WindowedKeys>::of::<K>() }
fn WindowedKeys_traits(a: Box<WindowedKeys>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy> { a }

// headwater_topology::graph::AnyTopic
fn AnyTopic_members(a: &AnyTopic) { match a { AnyTopic { name: b0, formats: b1, extractor: b2, partitioner: b3 } => { let _: *const String = b0; let _: *const Formats = b1; let _: *const Option<TimestampExtractor> = b2; let _: *const Option<RecordFn<u32>> = b3; } } }
fn AnyTopic_new(name: &str, formats: Formats) -> AnyTopic { <AnyTopic>::new(name, formats) }
fn AnyTopic_traits(a: Box<AnyTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::graph::Flow
fn Flow_members(a: &Flow) { match a { Flow { key_format: b0, value_format: b1, .. } => { let _: *const Option<AnyFormat> = b0; let _: *const Option<AnyFormat> = b1; } } }
fn Flow_traits(a: Box<Flow>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::graph::Graph
fn Graph_members(a: &Graph) { match a { Graph { .. } => {  } } }
fn Graph_aggregate(this: &mut Graph, aggregation: Aggregation) -> Flow { <Graph>::aggregate(this, aggregation) }
fn Graph_regroup(this: &mut Graph, table: &Flow, name: &str, key_format: AnyFormat, value_format: Option<AnyFormat>, select: RowFn<Option<(headwater_topology::graph::Value, headwater_topology::graph::Value)>>) -> Regrouped { <Graph>::regroup(this, table, name, key_format, value_format, select) }
fn Graph_regroup_with_times(this: &mut Graph, table: &Flow, name: &str, formats: Formats, select: RowFn<Option<(headwater_topology::graph::Value, headwater_topology::graph::Value)>>) -> Regrouped { <Graph>::regroup_with_times(this, table, name, formats, select) }
fn Graph_aggregate_table(this: &mut Graph, a1: &Regrouped, store: Materialized, format: Option<AnyFormat>, init: Initializer, a5: [Accumulator; 2]) -> Flow { <Graph>::aggregate_table(this, a1, store, format, init, a5) }
fn Graph_build(this: Graph) -> Result<headwater_topology::Topology, BuildError> { <Graph>::build(this) }
fn Graph_changes(this: &mut Graph, a1: &Regrouped) -> Flow { <Graph>::changes(this, a1) }
fn Graph_regrouped(this: &mut Graph, changes: &Flow) -> Regrouped { <Graph>::regrouped(this, changes) }
fn Graph_join_streams(this: &mut Graph, a1: [&Flow; 2], options: Materialized, kind: JoinKind, within: Within, joiner: Joiner) -> Flow { <Graph>::join_streams(this, a1, options, kind, within, joiner) }
fn Graph_join_stream_table(this: &mut Graph, stream: &Flow, table: &Flow, kind: JoinKind, grace: Option<(Materialized, std::time::Duration)>, joiner: Joiner) -> Flow { <Graph>::join_stream_table(this, stream, table, kind, grace, joiner) }
fn Graph_join_delayed_stream_table(this: &mut Graph, a1: [&Flow; 2], kind: JoinKind, history: Materialized, joiner: Joiner) -> Flow { <Graph>::join_delayed_stream_table(this, a1, kind, history, joiner) }
fn Graph_join_global(this: &mut Graph, stream: &Flow, a2: GlobalTableId, kind: JoinKind, select: RecordFn<Option<headwater_topology::graph::Value>>, joiner: Joiner) -> Flow { <Graph>::join_global(this, stream, a2, kind, select, joiner) }
fn Graph_join_tables(this: &mut Graph, a1: [&Flow; 2], kind: JoinKind, joiner: Joiner) -> Flow { <Graph>::join_tables(this, a1, kind, joiner) }
fn Graph_join_on_foreign_key(this: &mut Graph, a1: [&Flow; 2], options: Materialized, kind: JoinKind, select: RowFn<Option<headwater_topology::graph::Value>>, joiner: Joiner) -> Flow { <Graph>::join_on_foreign_key(this, a1, options, kind, select, joiner) }
fn Graph_stream(this: &mut Graph, topic: &AnyTopic) -> Flow { <Graph>::stream(this, topic) }
fn Graph_stream_with_timestamps(this: &mut Graph, topic: &AnyTopic, reader: TimestampReader) -> Flow { <Graph>::stream_with_timestamps(this, topic, reader) }
fn Graph_sink(this: &mut Graph, flow: &Flow, topic: &AnyTopic) { <Graph>::sink(this, flow, topic) }
fn Graph_dynamic_sink(this: &mut Graph, flow: &Flow, like: &AnyTopic, choose: RecordFn<String>) { <Graph>::dynamic_sink(this, flow, like, choose) }
fn Graph_transform(this: &mut Graph, stream: &Flow, changes_keys: bool, transform: impl Fn(AnyRecord, &mut Emitter<'_, '_>) -> Result<(), headwater_topology::Error> + Send + Sync + 'static) -> Flow { <Graph>::transform(this, stream, changes_keys, transform) }
fn Graph_merge(this: &mut Graph, first: &Flow, second: &Flow) -> Flow { <Graph>::merge(this, first, second) }
fn Graph_branch(this: &mut Graph, stream: &Flow, count: usize, choose: RecordFn<usize>) -> Vec<Flow> { <Graph>::branch(this, stream, count, choose) }
fn Graph_repartition(this: &mut Graph, stream: &Flow, name: &str, partitions: Option<i32>) -> Flow { <Graph>::repartition(this, stream, name, partitions) }
fn Graph_repartition_if_needed(this: &mut Graph, stream: &Flow, name: &str) -> Flow { <Graph>::repartition_if_needed(this, stream, name) }
fn Graph_key_value_store(this: &mut Graph, options: Materialized, formats: Formats) -> StoreId { <Graph>::key_value_store(this, options, formats) }
fn Graph_window_store(this: &mut Graph, options: Materialized, formats: Formats, size: Option<std::time::Duration>) -> StoreId { <Graph>::window_store(this, options, formats, size) }
fn Graph_process<K: Data, V: Data, P: Processor<K, V>>(this: &mut Graph, stream: &Flow, changes_keys: bool, stores: &[StoreId], supplier: impl Fn() -> P + Send + Sync + 'static) -> Flow { <Graph>::process::<K, V, P>(this, stream, changes_keys, stores, supplier) }
fn Graph_to_table(this: &mut Graph, stream: &Flow, options: Materialized) -> Flow { <Graph>::to_table(this, stream, options) }
fn Graph_to_filtered_table(this: &mut Graph, stream: &Flow, options: Materialized, keep: RowFn<bool>) -> Flow { <Graph>::to_filtered_table(this, stream, options, keep) }
fn Graph_global_table(this: &mut Graph, topic: &AnyTopic, options: Materialized) -> GlobalTableId { <Graph>::global_table(this, topic, options) }
fn Graph_materialize(this: &mut Graph, table: &Flow, options: Materialized) { <Graph>::materialize(this, table, options) }
fn Graph_to_stream(this: &mut Graph, table: &Flow) -> Flow { <Graph>::to_stream(this, table) }
fn Graph_map_table(this: &mut Graph, table: &Flow, map: RowFn<Option<headwater_topology::graph::Value>>) -> Flow { <Graph>::map_table(this, table, map) }
fn Graph_filter_table(this: &mut Graph, table: &Flow, keep: RowFn<bool>) -> Flow { <Graph>::filter_table(this, table, keep) }
fn Graph_suppress(this: &mut Graph, table: &Flow, store: Materialized, options: Suppressed) -> Flow { <Graph>::suppress(this, table, store, options) }
fn Graph_use_watermarks(this: &mut Graph) { <Graph>::use_watermarks(this) }
fn Graph_always_use_watermarks(this: &mut Graph) { <Graph>::always_use_watermarks(this) }
fn Graph_follow_writers(this: &mut Graph, topic: &str) { <Graph>::follow_writers(this, topic) }
fn Graph_is_in_source_order(this: &Graph, stream: &Flow) -> bool { <Graph>::is_in_source_order(this, stream) }
fn Graph_align(this: &mut Graph, streams: [&Flow; 2], first_is_table: bool, store: Materialized) -> [Flow; 2] { <Graph>::align(this, streams, first_is_table, store) }
fn Graph_is_buffered(this: &Graph, stream: &Flow) -> bool { <Graph>::is_buffered(this, stream) }
fn Graph_always_align(this: &mut Graph, streams: [&Flow; 2], first_is_table: bool, store: Materialized) -> [Flow; 2] { <Graph>::always_align(this, streams, first_is_table, store) }
fn Graph_restore_order(this: &mut Graph, stream: &Flow, is_enabled: bool, store: Materialized) -> Flow { <Graph>::restore_order(this, stream, is_enabled, store) }
fn Graph_interleave(this: &mut Graph, updates: &Flow, is_enabled: bool, store: Materialized) -> Flow { <Graph>::interleave(this, updates, is_enabled, store) }
fn Graph_restore_order_of_changes(this: &mut Graph, a1: &Regrouped, is_enabled: bool, store: Materialized) -> Regrouped { <Graph>::restore_order_of_changes(this, a1, is_enabled, store) }
fn Graph_new(application_id: &str) -> Graph { <Graph>::new(application_id) }
fn Graph_rename(this: &mut Graph, name: &str, new_name: &str) { <Graph>::rename(this, name, new_name) }
fn Graph_default_partitions(this: &mut Graph, count: i32) { <Graph>::default_partitions(this, count) }
fn Graph_traits(a: Box<Graph>) -> Box<impl ?Sized + Send + Sync + Unpin + Default> { a }

// headwater_topology::graph::Aggregation
fn Aggregation_members(a: &Aggregation) { match a { Aggregation { inputs: b0, init: b1, format: b2, store: b3, windows: b4, emit_on_close: b5 } => { let _: *const Vec<(Flow, Accumulator)> = b0; let _: *const Initializer = b1; let _: *const Option<AnyFormat> = b2; let _: *const Materialized = b3; let _: *const Option<(Windowing, WindowedKeys)> = b4; let _: *const bool = b5; } } }
fn Aggregation_traits(a: Box<Aggregation>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_topology::graph::Regrouped
fn Regrouped_members(a: &Regrouped) { match a { Regrouped { .. } => {  } } }
fn Regrouped_traits(a: Box<Regrouped>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::graph::Windowing
fn Windowing_members(a: &Windowing) { match a { Windowing::Fixed(b0) => { let _: *const Windows = b0; } Windowing::Sessions(b0, b1) => { let _: *const SessionWindows = b0; let _: *const Accumulator = b1; } } }
fn Windowing_traits(a: Box<Windowing>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::graph::RowChange
fn RowChange_members(a: &RowChange) { match a { RowChange { old: b0, new: b1 } => { let _: *const Option<headwater_topology::graph::Value> = b0; let _: *const Option<headwater_topology::graph::Value> = b1; } } }
fn RowChange_traits(a: Box<RowChange>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::graph::GlobalTableId
fn GlobalTableId_members(a: &GlobalTableId) { match a { GlobalTableId { .. } => {  } } }
fn GlobalTableId_traits(a: Box<GlobalTableId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::StoreId
fn StoreId_members(a: &StoreId) { match a { StoreId { .. } => {  } } }
fn StoreId_traits(a: Box<StoreId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_topology::graph::Accumulator
fn Accumulator_alias(a: Box<Accumulator>) -> Box<std::sync::Arc<dyn Fn(&AnyRecord, Option<&headwater_topology::graph::Value>, Option<headwater_topology::graph::Value>) -> Option<headwater_topology::graph::Value> + Send + Sync>> { a }

// headwater_topology::graph::Initializer
fn Initializer_alias(a: Box<Initializer>) -> Box<std::sync::Arc<dyn Fn() -> Option<headwater_topology::graph::Value> + Send + Sync>> { a }

// headwater_topology::graph::JoinKind
fn JoinKind_members(a: &JoinKind) { match a { JoinKind::Inner => {  } JoinKind::Left => {  } JoinKind::Outer => {  } } }
fn JoinKind_traits(a: Box<JoinKind>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::graph::Joiner
fn Joiner_alias(a: Box<Joiner>) -> Box<std::sync::Arc<dyn Fn(Option<&headwater_topology::graph::Value>, Option<headwater_topology::graph::Value>, Option<headwater_topology::graph::Value>) -> Option<headwater_topology::graph::Value> + Send + Sync>> { a }

// headwater_topology::graph::RowFn
fn RowFn_alias<T>(a: Box<RowFn<T>>) -> Box<std::sync::Arc<dyn Fn(&headwater_topology::graph::Value, &headwater_topology::graph::Value) -> T + Send + Sync>> { a }

// headwater_topology::graph::Emitter
fn Emitter_members<'a, 'b>(a: &Emitter<'a, 'b>) { match a { Emitter { .. } => {  } } }
fn Emitter_emit(this: &mut Emitter<'_, '_>, record: AnyRecord) -> Result<(), headwater_topology::Error> { <Emitter<'_, '_>>::emit(this, record) }
fn Emitter_source_position(this: &Emitter<'_, '_>, record: &AnyRecord) -> SourcePosition { <Emitter<'_, '_>>::source_position(this, record) }
fn Emitter_refuse(this: &mut Emitter<'_, '_>, record: &AnyRecord, cause: Cause, reason: String) -> Result<(), headwater_topology::Error> { <Emitter<'_, '_>>::refuse(this, record, cause, reason) }
fn Emitter_traits<'a, 'b>(a: Box<Emitter<'a, 'b>>) -> Box<impl ?Sized + Unpin> { a }

// headwater_topology::Suppressed
fn Suppressed_members(a: &Suppressed) { match a { Suppressed { .. } => {  } } }
fn Suppressed_until_window_closes() -> Suppressed { <Suppressed>::until_window_closes() }
fn Suppressed_until_time_limit(limit: std::time::Duration) -> Suppressed { <Suppressed>::until_time_limit(limit) }
fn Suppressed_max_records(this: Suppressed, max_records: usize) -> Suppressed { <Suppressed>::max_records(this, max_records) }
fn Suppressed_max_bytes(this: Suppressed, max_bytes: usize) -> Suppressed { <Suppressed>::max_bytes(this, max_bytes) }
fn Suppressed_fail_when_full(this: Suppressed) -> Suppressed { <Suppressed>::fail_when_full(this) }
fn Suppressed_traits(a: Box<Suppressed>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::OutputRecord
fn OutputRecord_members<'a>(a: &OutputRecord<'a>) { match a { OutputRecord { topic: b0, topic_id: b1, changelog_of: b2, partitioning: b3, key: b4, value: b5, timestamp: b6, headers: b7 } => { let _: *const &'a str = b0; let _: *const Option<usize> = b1; let _: *const Option<usize> = b2; let _: *const Partitioning<'a> = b3; let _: *const Option<&'a [u8]> = b4; let _: *const Option<&'a [u8]> = b5; let _: *const i64 = b6; let _: *const &'a [headwater_topology::Header] = b7; } } }
fn OutputRecord_traits<'a>(a: Box<OutputRecord<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Partitioning
fn Partitioning_members<'a>(a: &Partitioning<'a>) { match a { Partitioning::Fixed(b0) => { let _: *const i32 = b0; } Partitioning::Hash(b0) => { let _: *const &'a [u8] = b0; } Partitioning::Modulo(b0) => { let _: *const u32 = b0; } Partitioning::Any => {  } } }
fn Partitioning_traits<'a>(a: Box<Partitioning<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::KeyValueStore
fn KeyValueStore_members<K, V>(a: &KeyValueStore<K, V>) { match a { KeyValueStore { .. } => {  } } }
fn KeyValueStore_new<K: Data, V: Data>(id: StoreId) -> KeyValueStore<K, V> { <KeyValueStore<K, V>>::new(id) }
fn KeyValueStore_get<K: Data, V: Data, A, B>(this: KeyValueStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K) -> Result<Option<V>, headwater_topology::Error> { <KeyValueStore<K, V>>::get::<A, B>(this, cx, key) }
fn KeyValueStore_get_as_of<K: Data, V: Data, A, B>(this: KeyValueStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, timestamp: i64) -> Result<Option<V>, headwater_topology::Error> { <KeyValueStore<K, V>>::get_as_of::<A, B>(this, cx, key, timestamp) }
fn KeyValueStore_put<K: Data, V: Data, A, B>(this: KeyValueStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, value: V) -> Result<(), headwater_topology::Error> { <KeyValueStore<K, V>>::put::<A, B>(this, cx, key, value) }
fn KeyValueStore_delete<K: Data, V: Data, A, B>(this: KeyValueStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K) -> Result<(), headwater_topology::Error> { <KeyValueStore<K, V>>::delete::<A, B>(this, cx, key) }
fn KeyValueStore_range<K: Data, V: Data, A, B>(this: KeyValueStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, from: Option<&K>, to: Option<&K>, limit: usize) -> Result<Vec<(K, V)>, headwater_topology::Error> { <KeyValueStore<K, V>>::range::<A, B>(this, cx, from, to, limit) }
fn KeyValueStore_all<K: Data, V: Data, A, B>(this: KeyValueStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>) -> Result<Vec<(K, V)>, headwater_topology::Error> { <KeyValueStore<K, V>>::all::<A, B>(this, cx) }
fn KeyValueStore_traits<K, V>(a: Box<KeyValueStore<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn KeyValueStore_traits_2<K, V>(a: Box<KeyValueStore<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn KeyValueStore_traits_3<K, V>(a: Box<KeyValueStore<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn KeyValueStore_traits_4<K, V>(a: Box<KeyValueStore<K, V>>) -> Box<impl ?Sized + Clone + Copy + StoreHandle> { a }

// headwater_topology::Processor
fn Processor_Key<K, V, This: Processor<K, V>>(a: Box<<This as Processor<K, V>>::Key>) -> Box<impl Data> { a }
fn Processor_Value<K, V, This: Processor<K, V>>(a: Box<<This as Processor<K, V>>::Value>) -> Box<impl Data> { a }
fn Processor_init<K, V, This: Processor<K, V>>(this: &mut This, a1: &mut ProcessorContext<'_, '_, This::Key, This::Value>) -> Result<(), headwater_topology::Error> { <This as Processor<K, V>>::init(this, a1) }
fn Processor_process<K, V, This: Processor<K, V>>(this: &mut This, cx: &mut ProcessorContext<'_, '_, This::Key, This::Value>, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { <This as Processor<K, V>>::process(this, cx, record) }
fn Processor_punctuate<K, V, This: Processor<K, V>>(this: &mut This, a1: &mut ProcessorContext<'_, '_, This::Key, This::Value>, a2: Schedule) -> Result<(), headwater_topology::Error> { <This as Processor<K, V>>::punctuate(this, a1, a2) }
fn Processor_supertraits<K, V, This: Processor<K, V>>(a: This) -> impl Send + 'static { a }
const _: () = { struct Own<This>(*const This); impl<K, V, This: Processor<K, V>> Processor<K, V> for Own<This> where Self: Send + 'static { type Key = <This as Processor<K, V>>::Key; type Value = <This as Processor<K, V>>::Value; fn process(self: &mut Self, cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<K, V, This: Processor<K, V>> Processor<K, V> for Own<This> where Self: Send + 'static { type Key = <This as Processor<K, V>>::Key; type Value = <This as Processor<K, V>>::Value; fn process(self: &mut Self, cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { loop {} } fn init(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>) -> Result<(), headwater_topology::Error> { loop {} } fn punctuate(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, _schedule: Schedule) -> Result<(), headwater_topology::Error> { loop {} } } };

// headwater_topology::ProcessorContext
fn ProcessorContext_members<'a, 'b, K, V>(a: &ProcessorContext<'a, 'b, K, V>) { match a { ProcessorContext { .. } => {  } } }
fn ProcessorContext_forward<K: Data, V: Data>(this: &mut ProcessorContext<'_, '_, K, V>, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { <ProcessorContext<'_, '_, K, V>>::forward(this, record) }
fn ProcessorContext_schedule<K, V>(this: &mut ProcessorContext<'_, '_, K, V>, interval: std::time::Duration, clock: Clock) -> Schedule { <ProcessorContext<'_, '_, K, V>>::schedule(this, interval, clock) }
fn ProcessorContext_cancel<K, V>(this: &mut ProcessorContext<'_, '_, K, V>, schedule: Schedule) { <ProcessorContext<'_, '_, K, V>>::cancel(this, schedule) }
fn ProcessorContext_request_commit<K, V>(this: &mut ProcessorContext<'_, '_, K, V>) { <ProcessorContext<'_, '_, K, V>>::request_commit(this) }
fn ProcessorContext_timestamp<K, V>(this: &ProcessorContext<'_, '_, K, V>) -> i64 { <ProcessorContext<'_, '_, K, V>>::timestamp(this) }
fn ProcessorContext_stream_time<K, V>(this: &ProcessorContext<'_, '_, K, V>) -> i64 { <ProcessorContext<'_, '_, K, V>>::stream_time(this) }
fn ProcessorContext_now_ms<K, V>(this: &ProcessorContext<'_, '_, K, V>) -> i64 { <ProcessorContext<'_, '_, K, V>>::now_ms(this) }
fn ProcessorContext_partition<K, V>(this: &ProcessorContext<'_, '_, K, V>) -> i32 { <ProcessorContext<'_, '_, K, V>>::partition(this) }
fn ProcessorContext_source<'this, K, V>(this: &'this ProcessorContext<'_, '_, K, V>) -> Option<(&'this str, i64)> { <ProcessorContext<'_, '_, K, V>>::source(this) }
fn ProcessorContext_traits<'a, 'b, K, V>(a: Box<ProcessorContext<'a, 'b, K, V>>) -> Box<impl ?Sized + Unpin> { a }

// headwater_topology::SessionStore
fn SessionStore_members<K, V>(a: &SessionStore<K, V>) { match a { SessionStore { .. } => {  } } }
fn SessionStore_find<K: Data, V: Data, A, B>(this: SessionStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, from_ms: i64, to_ms: i64) -> Result<Vec<(Window, V)>, headwater_topology::Error> { <SessionStore<K, V>>::find::<A, B>(this, cx, key, from_ms, to_ms) }
fn SessionStore_put<K: Data, V: Data, A, B>(this: SessionStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, session: Window, value: V) -> Result<(), headwater_topology::Error> { <SessionStore<K, V>>::put::<A, B>(this, cx, key, session, value) }
fn SessionStore_delete<K: Data, V: Data, A, B>(this: SessionStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, session: Window) -> Result<(), headwater_topology::Error> { <SessionStore<K, V>>::delete::<A, B>(this, cx, key, session) }
fn SessionStore_traits<K, V>(a: Box<SessionStore<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn SessionStore_traits_2<K, V>(a: Box<SessionStore<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn SessionStore_traits_3<K, V>(a: Box<SessionStore<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn SessionStore_traits_4<K, V>(a: Box<SessionStore<K, V>>) -> Box<impl ?Sized + Clone + Copy + StoreHandle> { a }

// headwater_topology::StoreHandle
fn StoreHandle_id<This: StoreHandle>(this: &This) -> StoreId { <This as StoreHandle>::id(this) }
const _: () = { struct Own<This>(*const This); impl<This: StoreHandle> StoreHandle for Own<This> { fn id(self: &Self) -> StoreId { loop {} } } };
fn StoreHandle_dyn(_: &dyn StoreHandle) {  }
fn StoreHandle_traits<K, V>(a: Box<KeyValueStore<K, V>>) -> Box<impl ?Sized + StoreHandle> { a }
fn StoreHandle_traits_2<K, V>(a: Box<WindowStore<K, V>>) -> Box<impl ?Sized + StoreHandle> { a }
fn StoreHandle_traits_3<K, V>(a: Box<SessionStore<K, V>>) -> Box<impl ?Sized + StoreHandle> { a }

// headwater_topology::WindowStore
fn WindowStore_members<K, V>(a: &WindowStore<K, V>) { match a { WindowStore { .. } => {  } } }
fn WindowStore_fetch<K: Data, V: Data, A, B>(this: WindowStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, from_ms: i64, to_ms: i64) -> Result<Vec<(Window, V)>, headwater_topology::Error> { <WindowStore<K, V>>::fetch::<A, B>(this, cx, key, from_ms, to_ms) }
fn WindowStore_get<K: Data, V: Data, A, B>(this: WindowStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, start: i64) -> Result<Option<V>, headwater_topology::Error> { <WindowStore<K, V>>::get::<A, B>(this, cx, key, start) }
fn WindowStore_put<K: Data, V: Data, A, B>(this: WindowStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, start: i64, value: V) -> Result<(), headwater_topology::Error> { <WindowStore<K, V>>::put::<A, B>(this, cx, key, start, value) }
fn WindowStore_delete<K: Data, V: Data, A, B>(this: WindowStore<K, V>, cx: &mut ProcessorContext<'_, '_, A, B>, key: &K, start: i64) -> Result<(), headwater_topology::Error> { <WindowStore<K, V>>::delete::<A, B>(this, cx, key, start) }
fn WindowStore_traits<K, V>(a: Box<WindowStore<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn WindowStore_traits_2<K, V>(a: Box<WindowStore<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn WindowStore_traits_3<K, V>(a: Box<WindowStore<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn WindowStore_traits_4<K, V>(a: Box<WindowStore<K, V>>) -> Box<impl ?Sized + Clone + Copy + StoreHandle> { a }

// headwater_topology::graph::AnyRecord
fn AnyRecord_members(a: &AnyRecord) { match a { AnyRecord { key: b0, value: b1, timestamp: b2, headers: b3, .. } => { let _: *const Option<headwater_topology::graph::Value> = b0; let _: *const Option<headwater_topology::graph::Value> = b1; let _: *const i64 = b2; let _: *const headwater_topology::graph::Headers = b3; } } }
fn AnyRecord_with(this: &AnyRecord, key: Option<headwater_topology::graph::Value>, value: Option<headwater_topology::graph::Value>) -> AnyRecord { <AnyRecord>::with(this, key, value) }
fn AnyRecord_partition(this: &AnyRecord) -> i32 { <AnyRecord>::partition(this) }
fn AnyRecord_offset(this: &AnyRecord) -> i64 { <AnyRecord>::offset(this) }
fn AnyRecord_traits(a: Box<AnyRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::Data
fn Data_supertraits<This: Data>(a: This) -> impl std::any::Any + Clone + Send + Sync { a }
fn Data_traits<T: std::any::Any + Clone + Send + Sync>(a: Box<T>) -> Box<impl ?Sized + Data> { a }

// headwater_topology::Header
fn Header_alias(a: Box<headwater_topology::Header>) -> Box<(String, Option<Vec<u8>>)> { a }

// headwater_topology::graph::Headers
fn Headers_members(a: &headwater_topology::graph::Headers) { match a { headwater_topology::graph::Headers { .. } => {  } } }
fn Headers_as_slice<'this>(this: &'this headwater_topology::graph::Headers) -> (&'this [headwater_topology::Header],) { let returned = (<headwater_topology::graph::Headers>::as_slice(this),); returned }
fn Headers_traits(a: Box<headwater_topology::graph::Headers>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Default + From<Vec<(String, Option<Vec<u8>>)>>> { a }

// headwater_topology::Record
fn Record_members<K, V>(a: &headwater_topology::Record<K, V>) { match a { headwater_topology::Record { key: b0, value: b1, timestamp: b2, headers: b3 } => { let _: *const Option<K> = b0; let _: *const Option<V> = b1; let _: *const i64 = b2; let _: *const Vec<headwater_topology::Header> = b3; } } }
fn Record_new<K, V>(key: impl Into<K>, value: impl Into<V>, timestamp: i64) -> headwater_topology::Record<K, V> { <headwater_topology::Record<K, V>>::new(key, value, timestamp) }
fn Record_tombstone<K, V>(key: impl Into<K>, timestamp: i64) -> headwater_topology::Record<K, V> { <headwater_topology::Record<K, V>>::tombstone(key, timestamp) }
fn Record_traits<K, V>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn Record_traits_2<K, V>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn Record_traits_3<K, V>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn Record_traits_4<K: Clone, V: Clone>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + Clone> { a }
fn Record_traits_5<K: std::fmt::Debug, V: std::fmt::Debug>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn Record_traits_6<K: PartialEq, V: PartialEq>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + PartialEq> { a }
fn Record_traits_7<K: Eq, V: Eq>(a: Box<headwater_topology::Record<K, V>>) -> Box<impl ?Sized + Eq> { a }

// headwater_topology::graph::Value
fn Value_members(a: &headwater_topology::graph::Value) { match a { headwater_topology::graph::Value { .. } => {  } } }
fn Value_new<T: Data>(value: T) -> headwater_topology::graph::Value { <headwater_topology::graph::Value>::new::<T>(value) }
fn Value_get<'this, T: Data>(this: &'this headwater_topology::graph::Value) -> (&'this T,) { let returned = (<headwater_topology::graph::Value>::get::<T>(this),); returned }
fn Value_get_mut<'this, T: Data>(this: &'this mut headwater_topology::graph::Value) -> (&'this mut T,) { let returned = (<headwater_topology::graph::Value>::get_mut::<T>(this),); returned }
fn Value_take<T: Data>(this: headwater_topology::graph::Value) -> T { <headwater_topology::graph::Value>::take::<T>(this) }
fn Value_traits(a: Box<headwater_topology::graph::Value>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::MemoryStore
fn MemoryStore_members(a: &MemoryStore) { match a { MemoryStore { .. } => {  } } }
fn MemoryStore_traits(a: Box<MemoryStore>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq + ReadStore + headwater_topology::Store> { a }

// headwater_topology::Order
fn Order_members(a: &Order) { match a { Order::Ascending => {  } Order::Descending => {  } } }
fn Order_traits(a: Box<Order>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::ReadStore
fn ReadStore_get<'this, This: ReadStore>(this: &'this This, key: &[u8]) -> Result<Option<std::borrow::Cow<'this, [u8]>>, StoreError> { <This as ReadStore>::get(this, key) }
fn ReadStore_scan<This: ReadStore>(this: &This, from: &[u8], to: Option<&[u8]>, order: Order, visit: &mut dyn FnMut(&[u8], &[u8]) -> bool) -> Result<(), StoreError> { <This as ReadStore>::scan(this, from, to, order, visit) }
const _: () = { struct Own<This>(*const This); impl<This: ReadStore> ReadStore for Own<This> { fn get(self: &Self, key: &[u8]) -> Result<Option<std::borrow::Cow<'_, [u8]>>, StoreError> { loop {} } fn scan(self: &Self, from: &[u8], to: Option<&[u8]>, order: Order, visit: &mut dyn FnMut(&[u8], &[u8]) -> bool) -> Result<(), StoreError> { loop {} } } };
fn ReadStore_dyn(_: &dyn ReadStore) {  }
fn ReadStore_traits(a: Box<MemoryStore>) -> Box<impl ?Sized + ReadStore> { a }

// headwater_topology::Store
fn Store_put<This: headwater_topology::Store>(this: &mut This, key: &[u8], value: &[u8]) -> Result<(), StoreError> { <This as headwater_topology::Store>::put(this, key, value) }
fn Store_delete<This: headwater_topology::Store>(this: &mut This, key: &[u8]) -> Result<(), StoreError> { <This as headwater_topology::Store>::delete(this, key) }
fn Store_delete_range<This: headwater_topology::Store>(this: &mut This, from: &[u8], to: &[u8]) -> Result<(), StoreError> { <This as headwater_topology::Store>::delete_range(this, from, to) }
fn Store_supertraits<This: headwater_topology::Store>(a: This) -> impl ReadStore + std::any::Any + Send { a }
const _: () = { struct Own<This>(*const This); impl<This: headwater_topology::Store> headwater_topology::Store for Own<This> where Self: ReadStore + std::any::Any + Send { fn put(self: &mut Self, key: &[u8], value: &[u8]) -> Result<(), StoreError> { loop {} } fn delete(self: &mut Self, key: &[u8]) -> Result<(), StoreError> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: headwater_topology::Store> headwater_topology::Store for Own<This> where Self: ReadStore + std::any::Any + Send { fn put(self: &mut Self, key: &[u8], value: &[u8]) -> Result<(), StoreError> { loop {} } fn delete(self: &mut Self, key: &[u8]) -> Result<(), StoreError> { loop {} } fn delete_range(self: &mut Self, from: &[u8], to: &[u8]) -> Result<(), StoreError> { loop {} } } };
fn Store_dyn(_: &dyn headwater_topology::Store) {  }
fn Store_traits(a: Box<MemoryStore>) -> Box<impl ?Sized + headwater_topology::Store> { a }

// headwater_topology::WindowFilter
fn WindowFilter_members(a: &WindowFilter) { match a { WindowFilter { .. } => {  } } }
fn WindowFilter_open(spec: &StoreSpec, store: &dyn ReadStore) -> Result<Option<WindowFilter>, headwater_topology::Error> { <WindowFilter>::open(spec, store) }
fn WindowFilter_insert(this: &mut WindowFilter, key: &[u8]) { <WindowFilter>::insert(this, key) }
fn WindowFilter_delete_range(this: &mut WindowFilter, from: &[u8], to: &[u8]) { <WindowFilter>::delete_range(this, from, to) }
fn WindowFilter_excludes(this: &WindowFilter, from: &[u8], to: &[u8]) -> bool { <WindowFilter>::excludes(this, from, to) }
fn WindowFilter_traits(a: Box<WindowFilter>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_topology::Entry
fn Entry_members(a: &Entry) { match a { Entry { key: b0, window: b1, value: b2, timestamp: b3 } => { let _: *const Vec<u8> = b0; let _: *const Option<Window> = b1; let _: *const Vec<u8> = b2; let _: *const i64 = b3; } } }
fn Entry_traits(a: Box<Entry>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Page
fn Page_members(a: &Page) { match a { Page { entries: b0, next: b1 } => { let _: *const Vec<Entry> = b0; let _: *const Option<Vec<u8>> = b1; } } }
fn Page_traits(a: Box<Page>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_topology::Materialized
fn Materialized_members(a: &Materialized) { match a { Materialized { .. } => {  } } }
fn Materialized_new(name: impl Into<String>) -> Materialized { <Materialized>::new(name) }
fn Materialized_in_memory(this: Materialized) -> Materialized { <Materialized>::in_memory(this) }
fn Materialized_without_cache(this: Materialized) -> Materialized { <Materialized>::without_cache(this) }
fn Materialized_without_changelog(this: Materialized) -> Materialized { <Materialized>::without_changelog(this) }
fn Materialized_retention(this: Materialized, retention: std::time::Duration) -> Materialized { <Materialized>::retention(this, retention) }
fn Materialized_versioned(this: Materialized, history: std::time::Duration) -> Materialized { <Materialized>::versioned(this, history) }
fn Materialized_purge_changelog(this: Materialized) -> Materialized { <Materialized>::purge_changelog(this) }
fn Materialized_changelog_config(this: Materialized, name: &str, value: &str) -> Materialized { <Materialized>::changelog_config(this, name, value) }
fn Materialized_traits(a: Box<Materialized>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + for<'any> From<&'any str> + From<String>> { a }

// headwater_topology::StoreKind
fn StoreKind_members(a: &StoreKind) { match a { StoreKind::KeyValue => {  } StoreKind::Versioned => {  } StoreKind::Window => {  } StoreKind::Session => {  } StoreKind::Internal => {  } } }
fn StoreKind_traits(a: Box<StoreKind>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::StoreSpec
fn StoreSpec_members(a: &StoreSpec) { match a { StoreSpec { name: b0, changelog: b1, in_memory: b2, subtopology: b3, .. } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const bool = b2; let _: *const Option<usize> = b3; } } }
fn StoreSpec_page(this: &StoreSpec, store: &dyn ReadStore, cursor: &[u8], max_bytes: usize) -> Result<Page, headwater_topology::Error> { <StoreSpec>::page(this, store, cursor, max_bytes) }
fn StoreSpec_get(this: &StoreSpec, store: &dyn ReadStore, key: &[u8]) -> Result<Option<Entry>, headwater_topology::Error> { <StoreSpec>::get(this, store, key) }
fn StoreSpec_get_as_of(this: &StoreSpec, store: &dyn ReadStore, key: &[u8], timestamp: i64) -> Result<Option<Entry>, headwater_topology::Error> { <StoreSpec>::get_as_of(this, store, key, timestamp) }
fn StoreSpec_range(this: &StoreSpec, store: &dyn ReadStore, from: Option<&[u8]>, to: Option<&[u8]>, limit: usize) -> Result<Vec<Entry>, headwater_topology::Error> { <StoreSpec>::range(this, store, from, to, limit) }
fn StoreSpec_windows(this: &StoreSpec, store: &dyn ReadStore, key: Option<&[u8]>, from_ms: i64, to_ms: i64) -> Result<Vec<Entry>, headwater_topology::Error> { <StoreSpec>::windows(this, store, key, from_ms, to_ms) }
fn StoreSpec_kind(this: &StoreSpec) -> StoreKind { <StoreSpec>::kind(this) }
fn StoreSpec_encode_key<K: Data>(this: &StoreSpec, key: &K) -> Result<Vec<u8>, headwater_topology::Error> { <StoreSpec>::encode_key::<K>(this, key) }
fn StoreSpec_decode_key<K: Data>(this: &StoreSpec, bytes: &[u8]) -> Result<K, headwater_topology::Error> { <StoreSpec>::decode_key::<K>(this, bytes) }
fn StoreSpec_decode_value<V: Data>(this: &StoreSpec, bytes: &[u8]) -> Result<V, headwater_topology::Error> { <StoreSpec>::decode_value::<V>(this, bytes) }
fn StoreSpec_traits(a: Box<StoreSpec>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_topology::Restorer
fn Restorer_members(a: &Restorer) { match a { Restorer { .. } => {  } } }
fn Restorer_new(spec: &StoreSpec) -> Restorer { <Restorer>::new(spec) }
fn Restorer_cap_time(this: &mut Restorer, time: i64) { <Restorer>::cap_time(this, time) }
fn Restorer_apply(this: &mut Restorer, store: &mut dyn headwater_topology::Store, key: &[u8], value: Option<&[u8]>, timestamp: i64, headers: &[headwater_topology::Header]) -> Result<(), headwater_topology::Error> { <Restorer>::apply(this, store, key, value, timestamp, headers) }
fn Restorer_traits(a: Box<Restorer>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_topology::CommitOffset
fn CommitOffset_members(a: &CommitOffset) { match a { CommitOffset { input: b0, offset: b1, metadata: b2 } => { let _: *const usize = b0; let _: *const i64 = b1; let _: *const String = b2; } } }
fn CommitOffset_traits(a: Box<CommitOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Task
fn Task_members(a: &Task) { match a { Task { .. } => {  } } }
fn Task_cap_time_at_clock(this: &mut Task, max_ahead_ms: i64) { <Task>::cap_time_at_clock(this, max_ahead_ms) }
fn Task_expect_watermarks(this: &mut Task, kind: WatermarkKind) { <Task>::expect_watermarks(this, kind) }
fn Task_last_watermark(this: &Task) -> i64 { <Task>::last_watermark(this) }
fn Task_awaited_alignment(this: &Task) -> Option<i64> { <Task>::awaited_alignment(this) }
fn Task_add_watermark(this: &mut Task, watermark: Watermark) { <Task>::add_watermark(this, watermark) }
fn Task_has_due_watermark(this: &Task) -> bool { <Task>::has_due_watermark(this) }
fn Task_new(topology: &headwater_topology::Topology, subtopology: usize, partition: i32, stores: Vec<Box<dyn headwater_topology::Store>>, config: TaskConfig) -> Result<Task, headwater_topology::Error> { <Task>::new(topology, subtopology, partition, stores, config) }
fn Task_resume(this: &mut Task, input: usize, offset: i64, metadata: &str) { <Task>::resume(this, input, offset, metadata) }
fn Task_reset_position(this: &mut Task, input: usize) { <Task>::reset_position(this, input) }
fn Task_note_loss(this: &mut Task, topic: &str, loss: InputLoss, offset: i64) { <Task>::note_loss(this, topic, loss, offset) }
fn Task_report_unusable(this: &mut Task, with_bytes: bool) { <Task>::report_unusable(this, with_bytes) }
fn Task_take_unusable(this: &mut Task) -> Vec<UnusableRecord> { <Task>::take_unusable(this) }
fn Task_add(this: &mut Task, input: usize, record: InputRecord<'_>) { <Task>::add(this, input, record) }
fn Task_set_position(this: &mut Task, input: usize, position: i64, end_offset: Option<i64>) { <Task>::set_position(this, input, position, end_offset) }
fn Task_buffered_records(this: &Task, input: usize) -> usize { <Task>::buffered_records(this, input) }
fn Task_buffered_bytes(this: &Task, input: usize) -> usize { <Task>::buffered_bytes(this, input) }
fn Task_process(this: &mut Task, env: Environment<'_>, max_records: usize) -> Result<usize, headwater_topology::Error> { <Task>::process(this, env, max_records) }
fn Task_punctuate(this: &mut Task, env: Environment<'_>) -> Result<(), headwater_topology::Error> { <Task>::punctuate(this, env) }
fn Task_next_punctuation_ms(this: &Task) -> Option<i64> { <Task>::next_punctuation_ms(this) }
fn Task_flush(this: &mut Task, env: Environment<'_>) -> Result<(), headwater_topology::Error> { <Task>::flush(this, env) }
fn Task_output<'this>(this: &'this Task) -> impl Iterator<Item = OutputRecord<'this>> { <Task>::output(this) }
fn Task_output_is_send(this: &Task) { send(<Task>::output(this)) }
fn Task_output_is_sync(this: &Task) { sync(<Task>::output(this)) }
fn Task_output_is_unpin(this: &Task) { unpin(<Task>::output(this)) }
fn Task_output_bytes(this: &Task) -> usize { <Task>::output_bytes(this) }
fn Task_clear_output(this: &mut Task) { <Task>::clear_output(this) }
fn Task_commit_needed(this: &Task) -> bool { <Task>::commit_needed(this) }
fn Task_commit_requested(this: &Task) -> bool { <Task>::commit_requested(this) }
fn Task_offsets(this: &Task) -> Vec<CommitOffset> { <Task>::offsets(this) }
fn Task_offset_metadata(this: &Task, input: usize, extension: &[u8]) -> String { <Task>::offset_metadata(this, input, extension) }
fn Task_mark_committed(this: &mut Task) { <Task>::mark_committed(this) }
fn Task_set_cache_bytes(this: &mut Task, bytes: usize) { <Task>::set_cache_bytes(this, bytes) }
fn Task_store<'this>(this: &'this Task, index: usize) -> (&'this dyn headwater_topology::Store,) { let returned = (<Task>::store(this, index),); returned }
fn Task_store_mut<'this>(this: &'this mut Task, index: usize) -> (&'this mut dyn headwater_topology::Store,) { let returned = (<Task>::store_mut(this, index),); returned }
fn Task_into_stores(this: Task) -> Vec<Box<dyn headwater_topology::Store>> { <Task>::into_stores(this) }
fn Task_metrics(this: &Task) -> TaskMetrics { <Task>::metrics(this) }
fn Task_late_records(this: &Task) -> u64 { <Task>::late_records(this) }
fn Task_changelog_needed_from(this: &Task, index: usize) -> Option<i64> { <Task>::changelog_needed_from(this, index) }
fn Task_traits(a: Box<Task>) -> Box<impl ?Sized + Send + Unpin> { a }

// headwater_topology::TaskConfig
fn TaskConfig_members(a: &TaskConfig) { match a { TaskConfig { cache_bytes: b0, max_idle_ms: b1, emit_interval_ms: b2 } => { let _: *const usize = b0; let _: *const i64 = b1; let _: *const i64 = b2; } } }
fn TaskConfig_traits(a: Box<TaskConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + Default> { a }

// headwater_topology::TaskMetrics
fn TaskMetrics_members(a: &TaskMetrics) { match a { TaskMetrics { processed_records: b0, dropped_records: b1, cache_hits: b2, cache_misses: b3, cache_bytes: b4, stream_time: b5 } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const u64 = b2; let _: *const u64 = b3; let _: *const usize = b4; let _: *const i64 = b5; } } }
fn TaskMetrics_traits(a: Box<TaskMetrics>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_topology::InputRecord
fn InputRecord_members<'a>(a: &InputRecord<'a>) { match a { InputRecord { offset: b0, timestamp: b1, key: b2, value: b3, headers: b4 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const Option<&'a [u8]> = b2; let _: *const Option<&'a [u8]> = b3; let _: *const Vec<headwater_topology::Header> = b4; } } }
fn InputRecord_traits<'a>(a: Box<InputRecord<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_topology::InputLoss
fn InputLoss_members(a: &InputLoss) { match a { InputLoss::Truncated => {  } InputLoss::Deleted => {  } _ => {  } } }
fn InputLoss_traits(a: Box<InputLoss>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_topology::OffsetMetadata
fn OffsetMetadata_members(a: &OffsetMetadata) { match a { OffsetMetadata { partition_time: b0, extension: b1, .. } => { let _: *const i64 = b0; let _: *const Vec<u8> = b1; } } }
fn OffsetMetadata_decode(metadata: &str) -> Option<OffsetMetadata> { <OffsetMetadata>::decode(metadata) }
fn OffsetMetadata_topics_with_loss<'this>(this: &'this OffsetMetadata, loss: InputLoss) -> impl Iterator<Item = &'this str> { <OffsetMetadata>::topics_with_loss(this, loss) }
fn OffsetMetadata_topics_with_loss_is_send(this: &OffsetMetadata, loss: InputLoss) { send(<OffsetMetadata>::topics_with_loss(this, loss)) }
fn OffsetMetadata_topics_with_loss_is_sync(this: &OffsetMetadata, loss: InputLoss) { sync(<OffsetMetadata>::topics_with_loss(this, loss)) }
fn OffsetMetadata_topics_with_loss_is_unpin(this: &OffsetMetadata, loss: InputLoss) { unpin(<OffsetMetadata>::topics_with_loss(this, loss)) }
fn OffsetMetadata_watermark_limit(this: &OffsetMetadata, kind: WatermarkKind) -> i64 { <OffsetMetadata>::watermark_limit(this, kind) }
fn OffsetMetadata_buffer_limit(this: &OffsetMetadata, kind: WatermarkKind) -> i64 { <OffsetMetadata>::buffer_limit(this, kind) }
fn OffsetMetadata_traits(a: Box<OffsetMetadata>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Watermark
fn Watermark_members(a: &Watermark) { match a { Watermark { kind: b0, time: b1, end_offsets: b2 } => { let _: *const WatermarkKind = b0; let _: *const i64 = b1; let _: *const Vec<(usize, i64)> = b2; } } }
fn Watermark_traits(a: Box<Watermark>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::Topology
fn Topology_members(a: &headwater_topology::Topology) { match a { headwater_topology::Topology { .. } => {  } } }
fn Topology_application_id<'this>(this: &'this headwater_topology::Topology) -> (&'this str,) { let returned = (<headwater_topology::Topology>::application_id(this),); returned }
fn Topology_subtopologies<'this>(this: &'this headwater_topology::Topology) -> (&'this [headwater_topology::Subtopology],) { let returned = (<headwater_topology::Topology>::subtopologies(this),); returned }
fn Topology_watermarks<'this>(this: &'this headwater_topology::Topology) -> (&'this [WatermarkSpec],) { let returned = (<headwater_topology::Topology>::watermarks(this),); returned }
fn Topology_stores<'this>(this: &'this headwater_topology::Topology) -> (&'this [StoreSpec],) { let returned = (<headwater_topology::Topology>::stores(this),); returned }
fn Topology_global_stores<'this>(this: &'this headwater_topology::Topology) -> (&'this [StoreSpec],) { let returned = (<headwater_topology::Topology>::global_stores(this),); returned }
fn Topology_store<'this>(this: &'this headwater_topology::Topology, name: &str) -> Option<&'this StoreSpec> { <headwater_topology::Topology>::store(this, name) }
fn Topology_written_topics<'this>(this: &'this headwater_topology::Topology) -> (&'this [String],) { let returned = (<headwater_topology::Topology>::written_topics(this),); returned }
fn Topology_repartition_topics<'this>(this: &'this headwater_topology::Topology) -> (&'this [String],) { let returned = (<headwater_topology::Topology>::repartition_topics(this),); returned }
fn Topology_traits(a: Box<headwater_topology::Topology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + std::fmt::Display> { a }

// headwater_topology::Cause
fn Cause_members(a: &Cause) { match a { Cause::Unreadable => {  } Cause::Late => {  } Cause::Unwritable => {  } Cause::Overflow => {  } Cause::Misplaced => {  } Cause::Deleted => {  } Cause::NullKey => {  } _ => {  } } }
fn Cause_name(this: Cause) -> (&'static str,) { let returned = (<Cause>::name(this),); returned }
fn Cause_traits(a: Box<Cause>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_topology::graph::Refusal
fn Refusal_members(a: &Refusal) { match a { Refusal { aggregate: b0, cause: b1, reason: b2 } => { let _: *const Option<headwater_topology::graph::Value> = b0; let _: *const Cause = b1; let _: *const String = b2; } } }
fn Refusal_traits(a: Box<Refusal>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_topology::UnusableRecord
fn UnusableRecord_members(a: &UnusableRecord) { match a { UnusableRecord { cause: b0, record: b1 } => { let _: *const Cause = b0; let _: *const BadRecord = b1; } } }
fn UnusableRecord_traits(a: Box<UnusableRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_topology::SessionWindows
fn SessionWindows_members(a: &SessionWindows) { match a { SessionWindows { .. } => {  } } }
fn SessionWindows_with_gap(gap: std::time::Duration) -> SessionWindows { <SessionWindows>::with_gap(gap) }
fn SessionWindows_grace(this: SessionWindows, grace: std::time::Duration) -> SessionWindows { <SessionWindows>::grace(this, grace) }
fn SessionWindows_traits(a: Box<SessionWindows>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::SlidingWindows
fn SlidingWindows_members(a: &SlidingWindows) { match a { SlidingWindows { .. } => {  } } }
fn SlidingWindows_of(difference: std::time::Duration) -> SlidingWindows { <SlidingWindows>::of(difference) }
fn SlidingWindows_grace(this: SlidingWindows, grace: std::time::Duration) -> SlidingWindows { <SlidingWindows>::grace(this, grace) }
fn SlidingWindows_traits(a: Box<SlidingWindows>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }
fn SlidingWindows_traits_2(a: Box<Windows>) -> Box<impl ?Sized + From<SlidingWindows>> { a }

// headwater_topology::TimeWindows
fn TimeWindows_members(a: &TimeWindows) { match a { TimeWindows { .. } => {  } } }
fn TimeWindows_tumbling(size: std::time::Duration) -> TimeWindows { <TimeWindows>::tumbling(size) }
fn TimeWindows_hopping(size: std::time::Duration, advance: std::time::Duration) -> TimeWindows { <TimeWindows>::hopping(size, advance) }
fn TimeWindows_grace(this: TimeWindows, grace: std::time::Duration) -> TimeWindows { <TimeWindows>::grace(this, grace) }
fn TimeWindows_traits(a: Box<TimeWindows>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }
fn TimeWindows_traits_2(a: Box<Windows>) -> Box<impl ?Sized + From<TimeWindows>> { a }

// headwater_topology::Window
fn Window_members(a: &Window) { match a { Window { start: b0, end: b1 } => { let _: *const i64 = b0; let _: *const i64 = b1; } } }
fn Window_traits(a: Box<Window>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash> { a }

// headwater_topology::Windowed
fn Windowed_members<K>(a: &Windowed<K>) { match a { Windowed { key: b0, window: b1 } => { let _: *const K = b0; let _: *const Window = b1; } } }
fn Windowed_traits<K>(a: Box<Windowed<K>>) -> Box<impl ?Sized + Send> where K: Send { a }
fn Windowed_traits_2<K>(a: Box<Windowed<K>>) -> Box<impl ?Sized + Sync> where K: Sync { a }
fn Windowed_traits_3<K>(a: Box<Windowed<K>>) -> Box<impl ?Sized + Unpin> where K: Unpin { a }
fn Windowed_traits_4<K, F: headwater_topology::Format<K>>(a: Box<TimeWindowed<F>>) -> Box<impl ?Sized + headwater_topology::Format<Windowed<K>>> { a }
fn Windowed_traits_5<K, F: headwater_topology::Format<K>>(a: Box<SessionWindowed<F>>) -> Box<impl ?Sized + headwater_topology::Format<Windowed<K>>> { a }
fn Windowed_traits_6<K: Clone>(a: Box<Windowed<K>>) -> Box<impl ?Sized + Clone> { a }
fn Windowed_traits_7<K: std::fmt::Debug>(a: Box<Windowed<K>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn Windowed_traits_8<K: PartialEq>(a: Box<Windowed<K>>) -> Box<impl ?Sized + PartialEq> { a }
fn Windowed_traits_9<K: Eq>(a: Box<Windowed<K>>) -> Box<impl ?Sized + Eq> { a }
fn Windowed_traits_10<K: PartialOrd>(a: Box<Windowed<K>>) -> Box<impl ?Sized + PartialOrd> { a }
fn Windowed_traits_11<K: Ord>(a: Box<Windowed<K>>) -> Box<impl ?Sized + Ord> { a }
fn Windowed_traits_12<K: std::hash::Hash>(a: Box<Windowed<K>>) -> Box<impl ?Sized + std::hash::Hash> { a }

// headwater_topology::Windows
fn Windows_members(a: &Windows) { match a { Windows::Time(b0) => { let _: *const TimeWindows = b0; } Windows::Sliding(b0) => { let _: *const SlidingWindows = b0; } } }
fn Windows_traits(a: Box<Windows>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + From<TimeWindows> + From<SlidingWindows>> { a }

// headwater_topology::Within
fn Within_members(a: &Within) { match a { Within { .. } => {  } } }
fn Within_new(before: std::time::Duration, after: std::time::Duration) -> Within { <Within>::new(before, after) }
fn Within_of(difference: std::time::Duration) -> Within { <Within>::of(difference) }
fn Within_after(after: std::time::Duration) -> Within { <Within>::after(after) }
fn Within_before(before: std::time::Duration) -> Within { <Within>::before(before) }
fn Within_grace(this: Within, grace: std::time::Duration) -> Within { <Within>::grace(this, grace) }
fn Within_eager(this: Within) -> Within { <Within>::eager(this) }
fn Within_traits(a: Box<Within>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::days
const fn days(count: u64) -> std::time::Duration { headwater_topology::days(count) }

// headwater_topology::hours
const fn hours(count: u64) -> std::time::Duration { headwater_topology::hours(count) }

// headwater_topology::millis
const fn millis(count: u64) -> std::time::Duration { headwater_topology::millis(count) }

// headwater_topology::minutes
const fn minutes(count: u64) -> std::time::Duration { headwater_topology::minutes(count) }

// headwater_topology::seconds
const fn seconds(count: u64) -> std::time::Duration { headwater_topology::seconds(count) }
