//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_streams::Application
fn Application_members(a: &Application) { match a { Application { .. } => {  } } }
fn Application_set(this: Application, key: &str, value: impl std::fmt::Display) -> Application { <Application>::set(this, key, value) }
fn Application_set_all(this: Application, properties: &headwater_client::config::Properties) -> Application { <Application>::set_all(this, properties) }
fn Application_login(this: Application, credentials: Credentials) -> Application { <Application>::login(this, credentials) }
fn Application_exactly_once(this: Application) -> Application { <Application>::exactly_once(this) }
fn Application_threads(this: Application, count: usize) -> Application { <Application>::threads(this, count) }
fn Application_state_dir(this: Application, path: impl AsRef<std::path::Path>) -> Application { <Application>::state_dir(this, path) }
fn Application_in_memory(this: Application) -> Application { <Application>::in_memory(this) }
fn Application_commit_interval(this: Application, interval: std::time::Duration) -> Application { <Application>::commit_interval(this, interval) }
fn Application_cache_bytes(this: Application, bytes: usize) -> Application { <Application>::cache_bytes(this, bytes) }
fn Application_standby_replicas(this: Application, count: u16) -> Application { <Application>::standby_replicas(this, count) }
fn Application_bad_records(this: Application, policy: headwater_streams::BadRecords) -> Application { <Application>::bad_records(this, policy) }
fn Application_on_skipped_record(this: Application, listener: impl Fn(&BadRecord) + Send + Sync + 'static) -> Application { <Application>::on_skipped_record(this, listener) }
fn Application_on_unusable_record(this: Application, handler: impl Fn(&UnusableRecord) -> std::ops::ControlFlow<()> + Send + Sync + 'static) -> Application { <Application>::on_unusable_record(this, handler) }
fn Application_serve_queries(this: Application, address: &str) -> Application { <Application>::serve_queries(this, address) }
fn Application_start(this: Application) -> impl Future<Output = headwater_streams::Result<headwater_streams::Running>> { <Application>::start(this) }
fn Application_start_is_send(this: Application) { send(<Application>::start(this)) }
fn Application_start_is_sync(this: Application) { sync(<Application>::start(this)) }
fn Application_start_in(this: Application, pool: &Pool) -> impl Future<Output = headwater_streams::Result<headwater_streams::Running>> { <Application>::start_in(this, pool) }
fn Application_start_in_is_send(this: Application, pool: &Pool) { send(<Application>::start_in(this, pool)) }
fn Application_start_in_is_sync(this: Application, pool: &Pool) { sync(<Application>::start_in(this, pool)) }
fn Application_traits(a: Box<Application>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_streams::Connect
fn Connect_connect<This: Connect>(this: This, bootstrap_servers: &str) -> Application { <This as Connect>::connect(this, bootstrap_servers) }
fn Connect_connect_with<This: Connect>(this: This, base: &BaseConfig) -> Application { <This as Connect>::connect_with(this, base) }
const _: () = { struct Own<This>(*const This); impl<This: Connect> Connect for Own<This> { fn connect(self: Self, bootstrap_servers: &str) -> Application { loop {} } fn connect_with(self: Self, base: &BaseConfig) -> Application { loop {} } } };
fn Connect_dyn(_: &dyn Connect) {  }
fn Connect_traits(a: Box<headwater_topology::Topology>) -> Box<impl ?Sized + Connect> { a }

// headwater_streams::BadRecords
fn BadRecords_members(a: &headwater_streams::BadRecords) { match a { headwater_streams::BadRecords::Fail => {  } headwater_streams::BadRecords::Skip => {  } headwater_streams::BadRecords::DeadLetter(b0) => { let _: *const String = b0; } } }
fn BadRecords_traits(a: Box<headwater_streams::BadRecords>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_streams::Error
fn Error_members(a: &headwater_streams::Error) { match a { headwater_streams::Error { .. } => {  } } }
fn Error_kind(this: &headwater_streams::Error) -> headwater_streams::ErrorKind { <headwater_streams::Error>::kind(this) }
fn Error_code(this: &headwater_streams::Error) -> Option<ErrorCode> { <headwater_streams::Error>::code(this) }
fn Error_traits(a: Box<headwater_streams::Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + PartialEq + Eq + std::error::Error + std::fmt::Display + std::fmt::Debug + From<headwater_client::Error> + From<headwater_topology::Error> + From<BuildError> + From<StoreError>> { a }

// headwater_streams::ErrorKind
fn ErrorKind_members(a: &headwater_streams::ErrorKind) { match a { headwater_streams::ErrorKind::Config => {  } headwater_streams::ErrorKind::Topology => {  } headwater_streams::ErrorKind::BadRecord => {  } headwater_streams::ErrorKind::Processing => {  } headwater_streams::ErrorKind::State => {  } headwater_streams::ErrorKind::Broker => {  } headwater_streams::ErrorKind::Unavailable => {  } headwater_streams::ErrorKind::Stopped => {  } headwater_streams::ErrorKind::Inconsistent => {  } _ => {  } } }
fn ErrorKind_traits(a: Box<headwater_streams::ErrorKind>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_streams::Result
fn Result_alias<T, E>(a: Box<headwater_streams::Result<T, E>>) -> Box<Result<T, E>> { a }

// headwater_streams::Status
fn Status_members(a: &headwater_streams::Status) { match a { headwater_streams::Status::Rebalancing => {  } headwater_streams::Status::Running => {  } headwater_streams::Status::Stopping => {  } headwater_streams::Status::Stopped => {  } headwater_streams::Status::Failed(b0) => { let _: *const headwater_streams::Error = b0; } _ => {  } } }
fn Status_traits(a: Box<headwater_streams::Status>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_streams::Endpoint
fn Endpoint_members(a: &headwater_streams::Endpoint) { match a { headwater_streams::Endpoint { host: b0, port: b1 } => { let _: *const String = b0; let _: *const u16 = b1; } } }
fn Endpoint_traits(a: Box<headwater_streams::Endpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display> { a }

// headwater_streams::TaskId
fn TaskId_members(a: &TaskId) { match a { TaskId { subtopology: b0, partition: b1 } => { let _: *const usize = b0; let _: *const i32 = b1; } } }
fn TaskId_traits(a: Box<TaskId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display> { a }

// headwater_streams::unusable_records
fn unusable_records<'a>(offsets: impl IntoIterator<Item = &'a CommittedOffset>) -> u64 { headwater_streams::unusable_records(offsets) }

// headwater_streams::Metrics
fn Metrics_members(a: &Metrics) { match a { Metrics { processed_records: b0, dropped_records: b1, late_records: b2, bad_records: b3, produced_records: b4, restored_records: b5, cache_hits: b6, cache_misses: b7, commits: b8, rollbacks: b9, tasks: b10, .. } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const u64 = b2; let _: *const u64 = b3; let _: *const u64 = b4; let _: *const u64 = b5; let _: *const u64 = b6; let _: *const u64 = b7; let _: *const u64 = b8; let _: *const u64 = b9; let _: *const Vec<TaskStatus> = b10; } } }
fn Metrics_to_prometheus(this: &Metrics, application_id: &str) -> String { <Metrics>::to_prometheus(this, application_id) }
fn Metrics_traits(a: Box<Metrics>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_streams::TaskState
fn TaskState_members(a: &TaskState) { match a { TaskState::Restoring => {  } TaskState::Running => {  } TaskState::Standby => {  } _ => {  } } }
fn TaskState_traits(a: Box<TaskState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_streams::TaskStatus
fn TaskStatus_members(a: &TaskStatus) { match a { TaskStatus { id: b0, thread: b1, state: b2, lag: b3, .. } => { let _: *const TaskId = b0; let _: *const usize = b1; let _: *const TaskState = b2; let _: *const Option<i64> = b3; } } }
fn TaskStatus_traits(a: Box<TaskStatus>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_streams::Pool
fn Pool_members(a: &Pool) { match a { Pool { .. } => {  } } }
fn Pool_start(base: &BaseConfig, state_dir: &std::path::Path, threads: usize) -> impl Future<Output = headwater_streams::Result<Pool>> { <Pool>::start(base, state_dir, threads) }
fn Pool_start_is_send(base: &BaseConfig, state_dir: &std::path::Path, threads: usize) { send(<Pool>::start(base, state_dir, threads)) }
fn Pool_start_is_sync(base: &BaseConfig, state_dir: &std::path::Path, threads: usize) { sync(<Pool>::start(base, state_dir, threads)) }
fn Pool_delete_state(this: &Pool, application_id: &str) -> headwater_streams::Result<()> { <Pool>::delete_state(this, application_id) }
fn Pool_traits(a: Box<Pool>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_streams::Location
fn Location_members(a: &Location) { match a { Location { partition: b0, active: b1, standbys: b2, .. } => { let _: *const i32 = b0; let _: *const Option<headwater_streams::Endpoint> = b1; let _: *const Vec<headwater_streams::Endpoint> = b2; } } }
fn Location_traits(a: Box<Location>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_streams::StoreReader
fn StoreReader_members(a: &StoreReader) { match a { StoreReader { .. } => {  } } }
fn StoreReader_spec<'this>(this: &'this StoreReader) -> (&'this StoreSpec,) { let returned = (<StoreReader>::spec(this),); returned }
fn StoreReader_local(this: StoreReader) -> StoreReader { <StoreReader>::local(this) }
fn StoreReader_allow_standby(this: StoreReader) -> StoreReader { <StoreReader>::allow_standby(this) }
fn StoreReader_partition(this: StoreReader, partition: i32) -> StoreReader { <StoreReader>::partition(this, partition) }
fn StoreReader_locate(this: &StoreReader, key: &[u8]) -> headwater_streams::Result<Location> { <StoreReader>::locate(this, key) }
fn StoreReader_locations(this: &StoreReader) -> headwater_streams::Result<Vec<Location>> { <StoreReader>::locations(this) }
fn StoreReader_page(this: &StoreReader, partition: i32, cursor: &[u8], max_bytes: usize) -> headwater_streams::Result<Page> { <StoreReader>::page(this, partition, cursor, max_bytes) }
fn StoreReader_query(this: &StoreReader, query: Query) -> impl Future<Output = headwater_streams::Result<Vec<Entry>>> { <StoreReader>::query(this, query) }
fn StoreReader_query_is_send(this: &StoreReader, query: Query) { send(<StoreReader>::query(this, query)) }
fn StoreReader_query_is_sync(this: &StoreReader, query: Query) { sync(<StoreReader>::query(this, query)) }
fn StoreReader_traits(a: Box<StoreReader>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_streams::TableReader
fn TableReader_members<K, V>(a: &TableReader<K, V>) { match a { TableReader { .. } => {  } } }
fn TableReader_local<K: Data, V: Data>(this: TableReader<K, V>) -> TableReader<K, V> { <TableReader<K, V>>::local(this) }
fn TableReader_allow_standby<K: Data, V: Data>(this: TableReader<K, V>) -> TableReader<K, V> { <TableReader<K, V>>::allow_standby(this) }
fn TableReader_partition<K: Data, V: Data>(this: TableReader<K, V>, partition: i32) -> TableReader<K, V> { <TableReader<K, V>>::partition(this, partition) }
fn TableReader_locate<K: Data, V: Data>(this: &TableReader<K, V>, key: impl Into<K>) -> headwater_streams::Result<Location> { <TableReader<K, V>>::locate(this, key) }
fn TableReader_get<K: Data, V: Data>(this: &TableReader<K, V>, key: impl Into<K>) -> impl Future<Output = headwater_streams::Result<Option<V>>> { <TableReader<K, V>>::get(this, key) }
fn TableReader_get_is_send<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, key: impl Into<K> + Send + Sync) { send(<TableReader<K, V>>::get(this, key)) }
fn TableReader_get_is_sync<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, key: impl Into<K> + Send + Sync) { sync(<TableReader<K, V>>::get(this, key)) }
fn TableReader_range<K: Data, V: Data>(this: &TableReader<K, V>, from: impl Into<K>, to: impl Into<K>, limit: usize) -> impl Future<Output = headwater_streams::Result<Vec<(K, V)>>> { <TableReader<K, V>>::range(this, from, to, limit) }
fn TableReader_range_is_send<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, from: impl Into<K> + Send + Sync, to: impl Into<K> + Send + Sync, limit: usize) { send(<TableReader<K, V>>::range(this, from, to, limit)) }
fn TableReader_range_is_sync<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, from: impl Into<K> + Send + Sync, to: impl Into<K> + Send + Sync, limit: usize) { sync(<TableReader<K, V>>::range(this, from, to, limit)) }
fn TableReader_all<K: Data, V: Data>(this: &TableReader<K, V>) -> impl Future<Output = headwater_streams::Result<Vec<(K, V)>>> { <TableReader<K, V>>::all(this) }
fn TableReader_all_is_send<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>) { send(<TableReader<K, V>>::all(this)) }
fn TableReader_all_is_sync<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>) { sync(<TableReader<K, V>>::all(this)) }
fn TableReader_windows<K: Data, V: Data>(this: &TableReader<K, V>, key: impl Into<K>, from_ms: i64, to_ms: i64) -> impl Future<Output = headwater_streams::Result<Vec<WindowedValue<K, V>>>> { <TableReader<K, V>>::windows(this, key, from_ms, to_ms) }
fn TableReader_windows_is_send<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, key: impl Into<K> + Send + Sync, from_ms: i64, to_ms: i64) { send(<TableReader<K, V>>::windows(this, key, from_ms, to_ms)) }
fn TableReader_windows_is_sync<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, key: impl Into<K> + Send + Sync, from_ms: i64, to_ms: i64) { sync(<TableReader<K, V>>::windows(this, key, from_ms, to_ms)) }
fn TableReader_all_windows<K: Data, V: Data>(this: &TableReader<K, V>, from_ms: i64, to_ms: i64) -> impl Future<Output = headwater_streams::Result<Vec<WindowedValue<K, V>>>> { <TableReader<K, V>>::all_windows(this, from_ms, to_ms) }
fn TableReader_all_windows_is_send<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, from_ms: i64, to_ms: i64) { send(<TableReader<K, V>>::all_windows(this, from_ms, to_ms)) }
fn TableReader_all_windows_is_sync<K: Data + Send + Sync, V: Data + Send + Sync>(this: &TableReader<K, V>, from_ms: i64, to_ms: i64) { sync(<TableReader<K, V>>::all_windows(this, from_ms, to_ms)) }
fn TableReader_traits<K, V>(a: Box<TableReader<K, V>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_streams::WindowedValue
fn WindowedValue_members<K, V>(a: &WindowedValue<K, V>) { match a { WindowedValue { key: b0, window: b1, value: b2, .. } => { let _: *const K = b0; let _: *const Window = b1; let _: *const V = b2; } } }
fn WindowedValue_traits<K, V>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn WindowedValue_traits_2<K, V>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn WindowedValue_traits_3<K, V>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn WindowedValue_traits_4<K: Clone, V: Clone>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + Clone> { a }
fn WindowedValue_traits_5<K: std::fmt::Debug, V: std::fmt::Debug>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn WindowedValue_traits_6<K: PartialEq, V: PartialEq>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + PartialEq> { a }
fn WindowedValue_traits_7<K: Eq, V: Eq>(a: Box<WindowedValue<K, V>>) -> Box<impl ?Sized + Eq> { a }

// headwater_streams::Query
fn Query_members(a: &Query) { match a { Query::Get { key: b0 } => { let _: *const Vec<u8> = b0; } Query::Range { from: b0, to: b1, limit: b2 } => { let _: *const Option<Vec<u8>> = b0; let _: *const Option<Vec<u8>> = b1; let _: *const usize = b2; } Query::Windows { key: b0, from_ms: b1, to_ms: b2 } => { let _: *const Option<Vec<u8>> = b0; let _: *const i64 = b1; let _: *const i64 = b2; } } }
fn Query_traits(a: Box<Query>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_streams::RegistryFormat
fn RegistryFormat_members<S>(a: &RegistryFormat<S>) { match a { RegistryFormat(b0) => { let _: *const S = b0; } } }
fn RegistryFormat_traits<S>(a: Box<RegistryFormat<S>>) -> Box<impl ?Sized + Send> where S: Send { a }
fn RegistryFormat_traits_2<S>(a: Box<RegistryFormat<S>>) -> Box<impl ?Sized + Sync> where S: Sync { a }
fn RegistryFormat_traits_3<S>(a: Box<RegistryFormat<S>>) -> Box<impl ?Sized + Unpin> where S: Unpin { a }
fn RegistryFormat_traits_4<S: Clone>(a: Box<RegistryFormat<S>>) -> Box<impl ?Sized + Clone> { a }
fn RegistryFormat_traits_5<S: std::fmt::Debug>(a: Box<RegistryFormat<S>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn RegistryFormat_traits_6<T, S: AsyncSerializer<T> + AsyncDeserializer<T> + Send + Sync + 'static>(a: Box<RegistryFormat<S>>) -> Box<impl ?Sized + headwater_topology::Format<T>> { a }

// headwater_streams::Running
fn Running_members(a: &headwater_streams::Running) { match a { headwater_streams::Running { .. } => {  } } }
fn Running_status(this: &headwater_streams::Running) -> headwater_streams::Status { <headwater_streams::Running>::status(this) }
fn Running_metrics(this: &headwater_streams::Running) -> Metrics { <headwater_streams::Running>::metrics(this) }
fn Running_endpoint<'this>(this: &'this headwater_streams::Running) -> Option<&'this headwater_streams::Endpoint> { <headwater_streams::Running>::endpoint(this) }
fn Running_table<K: Data, V: Data>(this: &headwater_streams::Running, name: &str) -> headwater_streams::Result<TableReader<K, V>> { <headwater_streams::Running>::table::<K, V>(this, name) }
fn Running_store(this: &headwater_streams::Running, name: &str) -> headwater_streams::Result<StoreReader> { <headwater_streams::Running>::store(this, name) }
fn Running_until_running(this: &headwater_streams::Running) -> impl Future<Output = headwater_streams::Result<()>> { <headwater_streams::Running>::until_running(this) }
fn Running_until_running_is_send(this: &headwater_streams::Running) { send(<headwater_streams::Running>::until_running(this)) }
fn Running_until_running_is_sync(this: &headwater_streams::Running) { sync(<headwater_streams::Running>::until_running(this)) }
fn Running_until_stopped(this: &headwater_streams::Running) -> impl Future<Output = headwater_streams::Result<()>> { <headwater_streams::Running>::until_stopped(this) }
fn Running_until_stopped_is_send(this: &headwater_streams::Running) { send(<headwater_streams::Running>::until_stopped(this)) }
fn Running_until_stopped_is_sync(this: &headwater_streams::Running) { sync(<headwater_streams::Running>::until_stopped(this)) }
fn Running_until_signal(this: &headwater_streams::Running) -> impl Future<Output = headwater_streams::Result<()>> { <headwater_streams::Running>::until_signal(this) }
fn Running_until_signal_is_send(this: &headwater_streams::Running) { send(<headwater_streams::Running>::until_signal(this)) }
fn Running_until_signal_is_sync(this: &headwater_streams::Running) { sync(<headwater_streams::Running>::until_signal(this)) }
fn Running_close(this: &headwater_streams::Running) -> impl Future<Output = headwater_streams::Result<()>> { <headwater_streams::Running>::close(this) }
fn Running_close_is_send(this: &headwater_streams::Running) { send(<headwater_streams::Running>::close(this)) }
fn Running_close_is_sync(this: &headwater_streams::Running) { sync(<headwater_streams::Running>::close(this)) }
fn Running_traits(a: Box<headwater_streams::Running>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_streams::is_misplaced
fn is_misplaced(key: &[u8], partition: i32, partition_count: i32) -> bool { headwater_streams::is_misplaced(key, partition, partition_count) }
