//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connector_api::Context
fn Context_report_gap(this: &Context, gap: headwater_connector_api::gaps::Gap) { <Context>::report_gap(this, gap) }
fn Context_gaps(this: &Context) -> Vec<StoredGap> { <Context>::gaps(this) }
fn Context_open_gaps(this: &Context) -> Vec<StoredGap> { <Context>::open_gaps(this) }
fn Context_take_repair_requests(this: &Context) -> Vec<StoredGap> { <Context>::take_repair_requests(this) }
fn Context_finish_repair(this: &Context, id: &str, revision: i64, outcome: RepairOutcome) { <Context>::finish_repair(this, id, revision, outcome) }
fn Context_gap_ledger<'this>(this: &'this Context) -> (&'this GapLedger,) { let returned = (<Context>::gap_ledger(this),); returned }

// headwater_connector_api::gaps::Gap
fn Gap_members(a: &headwater_connector_api::gaps::Gap) { match a { headwater_connector_api::gaps::Gap { subject: b0, kind: b1, cause: b2, position: b3, remedy: b4, repair: b5, details: b6, .. } => { let _: *const GapSubject = b0; let _: *const String = b1; let _: *const String = b2; let _: *const String = b3; let _: *const String = b4; let _: *const Repair = b5; let _: *const Fields = b6; } } }
fn Gap_new(subject: GapSubject, kind: &str, cause: impl Into<String>) -> headwater_connector_api::gaps::Gap { <headwater_connector_api::gaps::Gap>::new(subject, kind, cause) }
fn Gap_at(this: headwater_connector_api::gaps::Gap, position: impl std::fmt::Display) -> headwater_connector_api::gaps::Gap { <headwater_connector_api::gaps::Gap>::at(this, position) }
fn Gap_with_remedy(this: headwater_connector_api::gaps::Gap, remedy: impl Into<String>) -> headwater_connector_api::gaps::Gap { <headwater_connector_api::gaps::Gap>::with_remedy(this, remedy) }
fn Gap_repaired_by(this: headwater_connector_api::gaps::Gap, repair: Repair) -> headwater_connector_api::gaps::Gap { <headwater_connector_api::gaps::Gap>::repaired_by(this, repair) }
fn Gap_with_details(this: headwater_connector_api::gaps::Gap, details: Fields) -> headwater_connector_api::gaps::Gap { <headwater_connector_api::gaps::Gap>::with_details(this, details) }
fn Gap_id(this: &headwater_connector_api::gaps::Gap) -> String { <headwater_connector_api::gaps::Gap>::id(this) }
fn Gap_message(this: &headwater_connector_api::gaps::Gap) -> String { <headwater_connector_api::gaps::Gap>::message(this) }
fn Gap_traits(a: Box<headwater_connector_api::gaps::Gap>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::GapState
fn GapState_members(a: &GapState) { match a { GapState::Open => {  } GapState::Repairing => {  } GapState::Acknowledged => {  } GapState::Repaired => {  } _ => {  } } }
fn GapState_is_open(this: GapState) -> bool { <GapState>::is_open(this) }
fn GapState_traits(a: Box<GapState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::GapSubject
fn GapSubject_members(a: &GapSubject) { match a { GapSubject::Table(b0) => { let _: *const String = b0; } GapSubject::Topic(b0) => { let _: *const String = b0; } GapSubject::Resource(b0) => { let _: *const String = b0; } GapSubject::Connector => {  } _ => {  } } }
fn GapSubject_type_name(this: &GapSubject) -> (&'static str,) { let returned = (<GapSubject>::type_name(this),); returned }
fn GapSubject_name<'this>(this: &'this GapSubject) -> (&'this str,) { let returned = (<GapSubject>::name(this),); returned }
fn GapSubject_traits(a: Box<GapSubject>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::Repair
fn Repair_members(a: &Repair) { match a { Repair::Manual => {  } Repair::Task => {  } Repair::Verification => {  } _ => {  } } }
fn Repair_traits(a: Box<Repair>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_connector_api::gaps::RepairOutcome
fn RepairOutcome_members(a: &RepairOutcome) { match a { RepairOutcome::Repaired => {  } RepairOutcome::NeedsVerification => {  } RepairOutcome::Failed(b0) => { let _: *const String = b0; } _ => {  } } }
fn RepairOutcome_traits(a: Box<RepairOutcome>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::StoredGap
fn StoredGap_members(a: &StoredGap) { match a { StoredGap { id: b0, gap: b1, state: b2, revision: b3, occurrences: b4, first_position: b5, opened_ms: b6, task: b7, repair_error: b8, .. } => { let _: *const String = b0; let _: *const headwater_connector_api::gaps::Gap = b1; let _: *const GapState = b2; let _: *const i64 = b3; let _: *const u64 = b4; let _: *const String = b5; let _: *const i64 = b6; let _: *const u32 = b7; let _: *const Option<String> = b8; } } }
fn StoredGap_new(gap: headwater_connector_api::gaps::Gap, task: u32, now_ms: i64) -> StoredGap { <StoredGap>::new(gap, task, now_ms) }
fn StoredGap_finish_repair(this: &mut StoredGap, outcome: &RepairOutcome) { <StoredGap>::finish_repair(this, outcome) }
fn StoredGap_traits(a: Box<StoredGap>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::FinishedRepair
fn FinishedRepair_members(a: &FinishedRepair) { match a { FinishedRepair { id: b0, revision: b1, outcome: b2, .. } => { let _: *const String = b0; let _: *const i64 = b1; let _: *const RepairOutcome = b2; } } }
fn FinishedRepair_traits(a: Box<FinishedRepair>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::GapLedger
fn GapLedger_members(a: &GapLedger) { match a { GapLedger { .. } => {  } } }
fn GapLedger_scrub_with(this: &GapLedger, scrub: impl Fn(&str) -> String + Send + 'static) { <GapLedger>::scrub_with(this, scrub) }
fn GapLedger_load(this: &GapLedger, stored: Vec<StoredGap>) { <GapLedger>::load(this, stored) }
fn GapLedger_restart(this: &GapLedger) { <GapLedger>::restart(this) }
fn GapLedger_unstored(this: &GapLedger) -> Vec<StoredGap> { <GapLedger>::unstored(this) }
fn GapLedger_mark_stored(this: &GapLedger, stored: &[StoredGap]) { <GapLedger>::mark_stored(this, stored) }
fn GapLedger_take_finished(this: &GapLedger) -> Vec<FinishedRepair> { <GapLedger>::take_finished(this) }
fn GapLedger_forget_finished(this: &GapLedger, repairs: &[FinishedRepair]) { <GapLedger>::forget_finished(this, repairs) }
fn GapLedger_request_repair(this: &GapLedger, id: &str) { <GapLedger>::request_repair(this, id) }
fn GapLedger_acknowledge(this: &GapLedger, id: &str) { <GapLedger>::acknowledge(this, id) }
fn GapLedger_traits(a: Box<GapLedger>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_connector_api::gaps::MAX_GAPS
fn max_gaps() -> usize { MAX_GAPS }

// headwater_connector_api::PutContext
fn PutContext_confirm_assignment(this: &PutContext) -> impl Future<Output = headwater_connect_data::Result<()>> { <PutContext>::confirm_assignment(this) }
fn PutContext_confirm_assignment_is_send(this: &PutContext) { send(<PutContext>::confirm_assignment(this)) }
fn PutContext_is_tolerant(this: &PutContext) -> bool { <PutContext>::is_tolerant(this) }

// headwater_connector_api::PutHost
fn PutHost_confirm_assignment<'life0, 'async_trait, This: PutHost>(this: &'life0 This) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as PutHost>::confirm_assignment(this) }
const _: () = { struct Own<This>(*const This); impl<This: PutHost> PutHost for Own<This> where Self: std::fmt::Debug + Send + Sync { fn is_interrupted(self: &Self) -> bool { loop {} } fn end_offset<'life0, 'life1, 'async_trait>(self: &'life0 Self, partition: &'life1 Partition) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<i64>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn confirm_assignment<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } } };

// headwater_connector_api::SinkTask
fn SinkTask_has_postponed_writes<This: SinkTask>(this: &This) -> bool { <This as SinkTask>::has_postponed_writes(this) }
const _: () = { struct Own<This>(*const This); impl<This: SinkTask> SinkTask for Own<This> where Self: Send { fn put<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord], put: &'life2 mut PutContext) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn needs_topics(self: &Self) -> bool { loop {} } fn set_topic(self: &mut Self, _topic: headwater_connector_api::TopicInfo) -> () { loop {} } fn has_postponed_writes(self: &Self) -> bool { loop {} } fn flush<'life0, 'async_trait>(self: &'life0 mut Self, _flush: Flush) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn stop<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } } };

// headwater_connector_api::tables::Absence
fn Absence_members(a: &Absence) { match a { Absence::Null => {  } Absence::Unknown => {  } Absence::Dropped => {  } _ => {  } } }
fn Absence_traits(a: Box<Absence>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::tables::Coverage
fn Coverage_members(a: &Coverage) { match a { Coverage { absences: b0, omissions: b1, .. } => { let _: *const Vec<(std::sync::Arc<str>, std::sync::Arc<str>, Absence)> = b0; let _: *const Vec<String> = b1; } } }
fn Coverage_traits(a: Box<Coverage>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_connector_api::tables::KEYS_MOVED
fn keys_moved() -> &'static str { KEYS_MOVED }

// headwater_connector_api::tables::Listing
fn Listing_members(a: &Listing) { match a { Listing { tables: b0, omissions: b1, .. } => { let _: *const Vec<CapturedTable> = b0; let _: *const Vec<String> = b1; } } }
fn Listing_traits(a: Box<Listing>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_connector_api::tables::NEW_TOPIC
fn new_topic() -> &'static str { NEW_TOPIC }

// headwater_connector_api::tables::RENAMED
fn renamed() -> &'static str { RENAMED }

// headwater_connector_api::tables::SinkTables
fn SinkTables_adopt_newest_keys<This: SinkTables>(this: &mut This) -> bool { <This as SinkTables>::adopt_newest_keys(this) }
fn SinkTables_coverage<This: SinkTables>(this: &This) -> Coverage { <This as SinkTables>::coverage(this) }
const _: () = { struct Own<This>(*const This); impl<This: SinkTables> SinkTables for Own<This> where Self: Send { fn effects<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<Effect>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn scan<'life0, 'async_trait>(self: &'life0 mut Self, rows: tokio::sync::mpsc::Sender<Vec<TableRow>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn adopt_newest_keys(self: &mut Self) -> bool { loop {} } fn coverage(self: &Self) -> Coverage { loop {} } } };

// headwater_connector_api::tables::SourceTables
fn SourceTables_list_at<'life0, 'life1, 'life2, 'life3, 'async_trait, This: SourceTables>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, a3: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Listing>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { <This as SourceTables>::list_at(this, properties, context, a3) }
const _: () = { struct Own<This>(*const This); impl<This: SourceTables> SourceTables for Own<This> where Self: Sync { fn list<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn scan<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { loop {} } fn list_at<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, _task_position: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Listing>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } fn check_repair<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context, _task_position: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } } };

// headwater_connector_api::tables::UNREPRESENTABLE_VALUES
fn unrepresentable_values() -> &'static str { UNREPRESENTABLE_VALUES }

// headwater_connector_api::tables::is_unavailable
fn is_unavailable(value: &headwater_connect_data::Value) -> bool { headwater_connector_api::tables::is_unavailable(value) }

// headwater_connector_api::tables::unavailable_value
fn unavailable_value() -> headwater_connect_data::Value { headwater_connector_api::tables::unavailable_value() }
