//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connector_api::now_ms
fn now_ms() -> i64 { headwater_connector_api::now_ms() }

// headwater_connector_api::now_us
fn now_us() -> i64 { headwater_connector_api::now_us() }

// headwater_connector_api::Connector
fn Connector_class<This: Connector>(this: &This) -> (&'static str,) { let returned = (<This as Connector>::class(this),); returned }
fn Connector_task_class<This: Connector>(this: &This) -> (&'static str,) { let returned = (<This as Connector>::task_class(this),); returned }
fn Connector_config_def<This: Connector>(this: &This) -> ConfigDef { <This as Connector>::config_def(this) }
fn Connector_passes_on<This: Connector>(this: &This, a1: &str) -> bool { <This as Connector>::passes_on(this, a1) }
fn Connector_default_converter<This: Connector>(this: &This) -> Option<&'static str> { <This as Connector>::default_converter(this) }
fn Connector_implied_settings<This: Connector>(this: &This, a1: &headwater_connect_data::Properties) -> headwater_connect_data::Properties { <This as Connector>::implied_settings(this, a1) }
fn Connector_validate<This: Connector>(this: &This, a1: &headwater_connect_data::Properties, a2: &Context) -> Vec<Problem> { <This as Connector>::validate(this, a1, a2) }
fn Connector_check<'life0, 'life1, 'life2, 'async_trait, This: Connector>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = Vec<Problem>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as Connector>::check(this, a1, a2) }
fn Connector_task_configs<'life0, 'life1, 'life2, 'async_trait, This: Connector>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: usize, a3: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<headwater_connect_data::Properties>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as Connector>::task_configs(this, a1, a2, a3) }
fn Connector_reconfigure_interval<This: Connector>(this: &This, a1: &headwater_connect_data::Properties) -> Option<std::time::Duration> { <This as Connector>::reconfigure_interval(this, a1) }
fn Connector_supertraits<This: Connector>(a: This) -> impl Send + Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: Connector> Connector for Own<This> where Self: Send + Sync { fn class(self: &Self) -> &'static str { loop {} } fn task_class(self: &Self) -> &'static str { loop {} } fn config_def(self: &Self) -> ConfigDef { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: Connector> Connector for Own<This> where Self: Send + Sync { fn class(self: &Self) -> &'static str { loop {} } fn task_class(self: &Self) -> &'static str { loop {} } fn config_def(self: &Self) -> ConfigDef { loop {} } fn passes_on(self: &Self, _setting: &str) -> bool { loop {} } fn default_converter(self: &Self) -> Option<&'static str> { loop {} } fn implied_settings(self: &Self, _properties: &headwater_connect_data::Properties) -> headwater_connect_data::Properties { loop {} } fn validate(self: &Self, _properties: &headwater_connect_data::Properties, _context: &Context) -> Vec<Problem> { loop {} } fn check<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = Vec<Problem>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn task_configs<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _max_tasks: usize, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<headwater_connect_data::Properties>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn reconfigure_interval(self: &Self, _properties: &headwater_connect_data::Properties) -> Option<std::time::Duration> { loop {} } } };
fn Connector_dyn(_: &dyn Connector) {  }

// headwater_connector_api::Plugin
fn Plugin_members(a: &headwater_connector_api::Plugin) { match a { headwater_connector_api::Plugin::Source(b0) => { let _: *const &'static dyn SourceConnector = b0; } headwater_connector_api::Plugin::Sink(b0) => { let _: *const &'static dyn SinkConnector = b0; } } }
fn Plugin_connector(this: headwater_connector_api::Plugin) -> (&'static dyn Connector,) { let returned = (<headwater_connector_api::Plugin>::connector(this),); returned }
fn Plugin_traits(a: Box<headwater_connector_api::Plugin>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy> { a }

// headwater_connector_api::Context
fn Context_members(a: &Context) { match a { Context { .. } => {  } } }
fn Context_new(connector: &str, task: u32, files: FileAccess) -> Context { <Context>::new(connector, task, files) }
fn Context_connector_name<'this>(this: &'this Context) -> (&'this str,) { let returned = (<Context>::connector_name(this),); returned }
fn Context_task_id(this: &Context) -> u32 { <Context>::task_id(this) }
fn Context_allowed_path(this: &Context, path: impl AsRef<std::path::Path>) -> headwater_connect_data::Result<std::path::PathBuf> { <Context>::allowed_path(this, path) }
fn Context_path_refusal<'this>(this: &'this Context) -> Option<&'this str> { <Context>::path_refusal(this) }
fn Context_set_progress(this: &Context, progress: Option<Progress>) { <Context>::set_progress(this, progress) }
fn Context_set_gauge(this: &Context, name: &'static str, value: i64) { <Context>::set_gauge(this, name, value) }
fn Context_add_to_gauge(this: &Context, name: &'static str, amount: i64) { <Context>::add_to_gauge(this, name, amount) }
fn Context_warn(this: &Context, message: impl Into<String>) { <Context>::warn(this, message) }
fn Context_warn_of_gap(this: &Context, message: impl Into<String>) { <Context>::warn_of_gap(this, message) }
fn Context_report_gap(this: &Context, gap: headwater_connector_api::gaps::Gap) { <Context>::report_gap(this, gap) }
fn Context_gaps(this: &Context) -> Vec<StoredGap> { <Context>::gaps(this) }
fn Context_open_gaps(this: &Context) -> Vec<StoredGap> { <Context>::open_gaps(this) }
fn Context_take_repair_requests(this: &Context) -> Vec<StoredGap> { <Context>::take_repair_requests(this) }
fn Context_finish_repair(this: &Context, id: &str, revision: i64, outcome: RepairOutcome) { <Context>::finish_repair(this, id, revision, outcome) }
fn Context_gap_ledger<'this>(this: &'this Context) -> (&'this GapLedger,) { let returned = (<Context>::gap_ledger(this),); returned }
fn Context_warn_of_skipped_record(this: &Context, record: &SinkRecord, reason: &str) { <Context>::warn_of_skipped_record(this, record, reason) }
fn Context_take_unlogged_warnings(this: &Context) -> Vec<String> { <Context>::take_unlogged_warnings(this) }
fn Context_set_retrying(this: &Context, cause: Option<ConnectError>) { <Context>::set_retrying(this, cause) }
fn Context_retrying(this: &Context) -> Option<ConnectError> { <Context>::retrying(this) }
fn Context_report(this: &Context) -> Report { <Context>::report(this) }
fn Context_traits(a: Box<Context>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::Progress
fn Progress_members(a: &Progress) { match a { Progress { description: b0, done: b1, total: b2 } => { let _: *const String = b0; let _: *const u64 = b1; let _: *const Option<u64> = b2; } } }
fn Progress_traits(a: Box<Progress>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::Report
fn Report_members(a: &Report) { match a { Report { progress: b0, gauges: b1, warnings: b2 } => { let _: *const Option<Progress> = b0; let _: *const std::collections::BTreeMap<&'static str, i64> = b1; let _: *const Vec<String> = b2; } } }
fn Report_traits(a: Box<Report>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_connector_api::FilePath
fn FilePath_members(a: &FilePath) { match a { FilePath { .. } => {  } } }
fn FilePath_resolve(this: &FilePath, context: &Context) -> Result<std::path::PathBuf, ConfigProblem> { <FilePath>::resolve(this, context) }
fn FilePath_read(this: &FilePath, context: &Context, max_bytes: u64) -> Result<Vec<u8>, ConfigProblem> { <FilePath>::read(this, context, max_bytes) }
fn FilePath_invalid(this: &FilePath, reason: impl std::fmt::Display) -> ConfigProblem { <FilePath>::invalid(this, reason) }
fn FilePath_traits(a: Box<FilePath>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + FromSetting + std::fmt::Display> { a }

// headwater_connector_api::FileAccess
fn FileAccess_members(a: &FileAccess) { match a { FileAccess::Unrestricted => {  } FileAccess::Restricted { allowed: b0, denied: b1 } => { let _: *const Vec<std::path::PathBuf> = b0; let _: *const Vec<std::path::PathBuf> = b1; } } }
fn FileAccess_within(directory: impl Into<std::path::PathBuf>) -> FileAccess { <FileAccess>::within(directory) }
fn FileAccess_resolve(this: &FileAccess, path: &std::path::Path) -> headwater_connect_data::Result<std::path::PathBuf> { <FileAccess>::resolve(this, path) }
fn FileAccess_traits(a: Box<FileAccess>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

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

// headwater_connector_api::first_inexact_number
fn first_inexact_number(json: &str) -> Option<&str> { headwater_connector_api::first_inexact_number(json) }

// headwater_connector_api::Fields
fn Fields_members(a: &Fields) { match a { Fields { .. } => {  } } }
fn Fields_new() -> Fields { <Fields>::new() }
fn Fields_with(this: Fields, name: &str, value: impl Into<serde_json::Value>) -> Fields { <Fields>::with(this, name, value) }
fn Fields_without(this: &Fields, names: &[&str]) -> Fields { <Fields>::without(this, names) }
fn Fields_get<'this>(this: &'this Fields, name: &str) -> Option<&'this serde_json::Value> { <Fields>::get(this, name) }
fn Fields_integer(this: &Fields, name: &str) -> Option<i64> { <Fields>::integer(this, name) }
fn Fields_text<'this>(this: &'this Fields, name: &str) -> Option<&'this str> { <Fields>::text(this, name) }
fn Fields_iter<'this>(this: &'this Fields) -> impl Iterator<Item = (&'this str, &'this serde_json::Value)> { <Fields>::iter(this) }
fn Fields_iter_is_send(this: &Fields) { send(<Fields>::iter(this)) }
fn Fields_iter_is_sync(this: &Fields) { sync(<Fields>::iter(this)) }
fn Fields_iter_is_unpin(this: &Fields) { unpin(<Fields>::iter(this)) }
fn Fields_from_json(value: &serde_json::Value) -> Option<Fields> { <Fields>::from_json(value) }
fn Fields_to_json(this: &Fields) -> serde_json::Value { <Fields>::to_json(this) }
fn Fields_canonical(this: &Fields) -> String { <Fields>::canonical(this) }
fn Fields_traits(a: Box<Fields>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq + std::fmt::Display> { a }

// headwater_connector_api::SourceOffsets
fn SourceOffsets_members(a: &SourceOffsets) { match a { SourceOffsets { .. } => {  } } }
fn SourceOffsets_new() -> SourceOffsets { <SourceOffsets>::new() }
fn SourceOffsets_get<'this>(this: &'this SourceOffsets, partition: &Fields) -> Option<&'this Fields> { <SourceOffsets>::get(this, partition) }
fn SourceOffsets_set(this: &mut SourceOffsets, partition: Fields, offset: impl Into<Option<Fields>>) { <SourceOffsets>::set(this, partition, offset) }
fn SourceOffsets_merge(this: &mut SourceOffsets, later: SourceOffsets) { <SourceOffsets>::merge(this, later) }
fn SourceOffsets_iter<'this>(this: &'this SourceOffsets) -> impl Iterator<Item = (&'this Fields, Option<&'this Fields>)> { <SourceOffsets>::iter(this) }
fn SourceOffsets_iter_is_send(this: &SourceOffsets) { send(<SourceOffsets>::iter(this)) }
fn SourceOffsets_iter_is_sync(this: &SourceOffsets) { sync(<SourceOffsets>::iter(this)) }
fn SourceOffsets_iter_is_unpin(this: &SourceOffsets) { unpin(<SourceOffsets>::iter(this)) }
fn SourceOffsets_is_empty(this: &SourceOffsets) -> bool { <SourceOffsets>::is_empty(this) }
fn SourceOffsets_traits(a: Box<SourceOffsets>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_connector_api::Problem
fn Problem_members(a: &Problem) { match a { Problem { setting: b0, message: b1, is_warning: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const bool = b2; } } }
fn Problem_error(setting: impl Into<String>, message: impl Into<String>) -> Problem { <Problem>::error(setting, message) }
fn Problem_warning(setting: impl Into<String>, message: impl Into<String>) -> Problem { <Problem>::warning(setting, message) }
fn Problem_traits(a: Box<Problem>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + From<ConfigProblem>> { a }
fn Problem_traits_2(a: Box<ConnectError>) -> Box<impl ?Sized + From<Problem>> { a }

// headwater_connector_api::BadRecords
fn BadRecords_alias(a: Box<headwater_connector_api::BadRecords>) -> Box<PutContext> { a }

// headwater_connector_api::PutContext
fn PutContext_members(a: &PutContext) { match a { PutContext { .. } => {  } } }
fn PutContext_report(this: &mut PutContext, index: usize, message: impl Into<String>) -> headwater_connect_data::Result<()> { <PutContext>::report(this, index, message) }
fn PutContext_publish(this: &mut PutContext, index: usize, record: ReporterRecord) { <PutContext>::publish(this, index, record) }
fn PutContext_acknowledge(this: &mut PutContext, count: usize) { <PutContext>::acknowledge(this, count) }
fn PutContext_should_yield(this: &PutContext) -> bool { <PutContext>::should_yield(this) }
fn PutContext_defer(this: &mut PutContext) -> Durable { <PutContext>::defer(this) }
fn PutContext_back_off(this: &mut PutContext, delay: std::time::Duration) -> impl Future<Output = ()> { <PutContext>::back_off(this, delay) }
fn PutContext_back_off_is_send(this: &mut PutContext, delay: std::time::Duration) { send(<PutContext>::back_off(this, delay)) }
fn PutContext_back_off_is_sync(this: &mut PutContext, delay: std::time::Duration) { sync(<PutContext>::back_off(this, delay)) }
fn PutContext_end_offset(this: &PutContext, partition: &Partition) -> impl Future<Output = headwater_connect_data::Result<Option<i64>>> { <PutContext>::end_offset(this, partition) }
fn PutContext_end_offset_is_send(this: &PutContext, partition: &Partition) { send(<PutContext>::end_offset(this, partition)) }
fn PutContext_confirm_assignment(this: &PutContext) -> impl Future<Output = headwater_connect_data::Result<()>> { <PutContext>::confirm_assignment(this) }
fn PutContext_confirm_assignment_is_send(this: &PutContext) { send(<PutContext>::confirm_assignment(this)) }
fn PutContext_is_tolerant(this: &PutContext) -> bool { <PutContext>::is_tolerant(this) }
fn PutContext_new(is_tolerant: bool) -> PutContext { <PutContext>::new(is_tolerant) }
fn PutContext_with_budget(this: PutContext, budget: std::time::Duration) -> PutContext { <PutContext>::with_budget(this, budget) }
fn PutContext_with_host(this: PutContext, host: std::sync::Arc<dyn PutHost>) -> PutContext { <PutContext>::with_host(this, host) }
fn PutContext_iter<'this>(this: &'this PutContext) -> impl Iterator<Item = (usize, &'this str)> { <PutContext>::iter(this) }
fn PutContext_iter_is_send(this: &PutContext) { send(<PutContext>::iter(this)) }
fn PutContext_iter_is_sync(this: &PutContext) { sync(<PutContext>::iter(this)) }
fn PutContext_iter_is_unpin(this: &PutContext) { unpin(<PutContext>::iter(this)) }
fn PutContext_reporter_records<'this>(this: &'this PutContext) -> (&'this [(usize, ReporterRecord)],) { let returned = (<PutContext>::reporter_records(this),); returned }
fn PutContext_acknowledged(this: &PutContext) -> usize { <PutContext>::acknowledged(this) }
fn PutContext_is_deferred(this: &PutContext) -> bool { <PutContext>::is_deferred(this) }
fn PutContext_retry_at(this: &PutContext) -> Option<tokio::time::Instant> { <PutContext>::retry_at(this) }
fn PutContext_traits(a: Box<PutContext>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Default> { a }

// headwater_connector_api::PutHost
fn PutHost_is_interrupted<This: PutHost>(this: &This) -> bool { <This as PutHost>::is_interrupted(this) }
fn PutHost_end_offset<'life0, 'life1, 'async_trait, This: PutHost>(this: &'life0 This, partition: &'life1 Partition) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<i64>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as PutHost>::end_offset(this, partition) }
fn PutHost_confirm_assignment<'life0, 'async_trait, This: PutHost>(this: &'life0 This) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as PutHost>::confirm_assignment(this) }
fn PutHost_supertraits<This: PutHost>(a: This) -> impl std::fmt::Debug + Send + Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: PutHost> PutHost for Own<This> where Self: std::fmt::Debug + Send + Sync { fn is_interrupted(self: &Self) -> bool { loop {} } fn end_offset<'life0, 'life1, 'async_trait>(self: &'life0 Self, partition: &'life1 Partition) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<i64>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: PutHost> PutHost for Own<This> where Self: std::fmt::Debug + Send + Sync { fn is_interrupted(self: &Self) -> bool { loop {} } fn end_offset<'life0, 'life1, 'async_trait>(self: &'life0 Self, partition: &'life1 Partition) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<i64>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn confirm_assignment<'life0, 'async_trait>(self: &'life0 Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } } };
fn PutHost_dyn(_: &dyn PutHost) {  }

// headwater_connector_api::reporter::ReporterConfig
fn ReporterConfig_members(a: &ReporterConfig) { match a { ReporterConfig { results: b0, errors: b1, connector: b2, servers: b3 } => { let _: *const TopicConfig = b0; let _: *const TopicConfig = b1; let _: *const String = b2; let _: *const Option<String> = b3; } } }
fn ReporterConfig_declaration() -> Declaration<ReporterConfig> { <ReporterConfig>::declaration() }
fn ReporterConfig_cluster_warning(this: &ReporterConfig) -> Option<Problem> { <ReporterConfig>::cluster_warning(this) }
fn ReporterConfig_result_topic(this: &ReporterConfig) -> Option<std::sync::Arc<ReporterTopic>> { <ReporterConfig>::result_topic(this) }
fn ReporterConfig_error_topic(this: &ReporterConfig) -> Option<std::sync::Arc<ReporterTopic>> { <ReporterConfig>::error_topic(this) }
fn ReporterConfig_traits(a: Box<ReporterConfig>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_connector_api::reporter::ReporterRecord
fn ReporterRecord_members(a: &ReporterRecord) { match a { ReporterRecord { topic: b0, value: b1, headers: b2, .. } => { let _: *const std::sync::Arc<ReporterTopic> = b0; let _: *const std::sync::Arc<[u8]> = b1; let _: *const Vec<(&'static str, String)> = b2; } } }
fn ReporterRecord_traits(a: Box<ReporterRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::reporter::ReporterTopic
fn ReporterTopic_members(a: &ReporterTopic) { match a { ReporterTopic { name: b0, partitions: b1, replication_factor: b2, is_for_errors: b3, .. } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const Option<i16> = b2; let _: *const bool = b3; } } }
fn ReporterTopic_record(this: &std::sync::Arc<ReporterTopic>, text: &[u8], status: Option<u16>) -> ReporterRecord { <ReporterTopic>::record(this, text, status) }
fn ReporterTopic_traits(a: Box<ReporterTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_connector_api::reporter::TopicConfig
fn TopicConfig_members(a: &TopicConfig) { match a { TopicConfig { name: b0, partitions: b1, replication_factor: b2, format: b3 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const Option<i16> = b2; let _: *const ValueFormat = b3; } } }
fn TopicConfig_declaration(purpose: &str) -> Declaration<TopicConfig> { <TopicConfig>::declaration(purpose) }
fn TopicConfig_traits(a: Box<TopicConfig>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_connector_api::reporter::ValueFormat
fn ValueFormat_members(a: &ValueFormat) { match a { ValueFormat::Json => {  } ValueFormat::String => {  } } }
fn ValueFormat_NAMES() -> &'static [&'static str] { <ValueFormat>::NAMES }
fn ValueFormat_traits(a: Box<ValueFormat>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + FromSetting + std::fmt::Display> { a }

// headwater_connector_api::Signal
fn Signal_members(a: &headwater_connector_api::Signal) { match a { headwater_connector_api::Signal { value: b0, position: b1 } => { let _: *const Vec<u8> = b0; let _: *const String = b1; } } }
fn Signal_traits(a: Box<headwater_connector_api::Signal>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::SignalTopic
fn SignalTopic_members(a: &SignalTopic) { match a { SignalTopic { name: b0, key: b1, position: b2, group: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const Option<String> = b2; let _: *const String = b3; } } }
fn SignalTopic_traits(a: Box<SignalTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::Durable
fn Durable_members(a: &Durable) { match a { Durable::All => {  } Durable::Unchanged => {  } Durable::Before(b0) => { let _: *const std::collections::BTreeMap<Partition, i64> = b0; } } }
fn Durable_traits(a: Box<Durable>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::Flush
fn Flush_members(a: &Flush) { match a { Flush::Periodic => {  } Flush::Final => {  } } }
fn Flush_traits(a: Box<Flush>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::Partition
fn Partition_members(a: &Partition) { match a { Partition { topic: b0, index: b1 } => { let _: *const std::sync::Arc<str> = b0; let _: *const i32 = b1; } } }
fn Partition_traits(a: Box<Partition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash> { a }

// headwater_connector_api::SinkConnector
fn SinkConnector_start<'life0, 'life1, 'async_trait, This: SinkConnector>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SinkTask>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as SinkConnector>::start(this, properties, context) }
fn SinkConnector_tables<'life0, 'life1, 'life2, 'async_trait, This: SinkConnector>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<Box<dyn SinkTables>>>> + Send + 'async_trait>> where This: Sync + 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as SinkConnector>::tables(this, a1, a2) }
fn SinkConnector_supertraits<This: SinkConnector>(a: This) -> impl Connector { a }
const _: () = { struct Own<This>(*const This); impl<This: SinkConnector> SinkConnector for Own<This> where Self: Connector { fn start<'life0, 'life1, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SinkTask>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SinkConnector> SinkConnector for Own<This> where Self: Connector { fn start<'life0, 'life1, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SinkTask>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn tables<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<Box<dyn SinkTables>>>> + Send + 'async_trait>> where Self: Sync + 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } } };
fn SinkConnector_dyn(_: &dyn SinkConnector) {  }

// headwater_connector_api::SinkRecord
fn SinkRecord_members(a: &SinkRecord) { match a { SinkRecord { record: b0, partition: b1, offset: b2 } => { let _: *const headwater_connect_data::Record = b0; let _: *const Partition = b1; let _: *const i64 = b2; } } }
fn SinkRecord_traits(a: Box<SinkRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::SinkTask
fn SinkTask_needs_topics<This: SinkTask>(this: &This) -> bool { <This as SinkTask>::needs_topics(this) }
fn SinkTask_set_topic<This: SinkTask>(this: &mut This, a1: headwater_connector_api::TopicInfo) { <This as SinkTask>::set_topic(this, a1) }
fn SinkTask_put<'life0, 'life1, 'life2, 'async_trait, This: SinkTask>(this: &'life0 mut This, records: &'life1 [SinkRecord], put: &'life2 mut PutContext) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as SinkTask>::put(this, records, put) }
fn SinkTask_has_postponed_writes<This: SinkTask>(this: &This) -> bool { <This as SinkTask>::has_postponed_writes(this) }
fn SinkTask_flush<'life0, 'async_trait, This: SinkTask>(this: &'life0 mut This, a1: Flush) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SinkTask>::flush(this, a1) }
fn SinkTask_stop<'life0, 'async_trait, This: SinkTask>(this: &'life0 mut This) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SinkTask>::stop(this) }
fn SinkTask_supertraits<This: SinkTask>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: SinkTask> SinkTask for Own<This> where Self: Send { fn put<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord], put: &'life2 mut PutContext) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SinkTask> SinkTask for Own<This> where Self: Send { fn put<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord], put: &'life2 mut PutContext) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn needs_topics(self: &Self) -> bool { loop {} } fn set_topic(self: &mut Self, _topic: headwater_connector_api::TopicInfo) -> () { loop {} } fn has_postponed_writes(self: &Self) -> bool { loop {} } fn flush<'life0, 'async_trait>(self: &'life0 mut Self, _flush: Flush) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Durable>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn stop<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } } };
fn SinkTask_dyn(_: &dyn SinkTask) {  }

// headwater_connector_api::TopicInfo
fn TopicInfo_members(a: &headwater_connector_api::TopicInfo) { match a { headwater_connector_api::TopicInfo { name: b0, id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i32 = b2; } } }
fn TopicInfo_traits(a: Box<headwater_connector_api::TopicInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::Boundary
fn Boundary_members(a: &Boundary) { match a { Boundary::Commit => {  } Boundary::Continue => {  } } }
fn Boundary_traits(a: Box<Boundary>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_connector_api::RecordFailure
fn RecordFailure_members(a: &RecordFailure) { match a { RecordFailure { index: b0, message: b1 } => { let _: *const usize = b0; let _: *const String = b1; } } }
fn RecordFailure_traits(a: Box<RecordFailure>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::SourceBatch
fn SourceBatch_members(a: &SourceBatch) { match a { SourceBatch { records: b0, offsets: b1, boundary: b2, confirm: b3 } => { let _: *const Vec<headwater_connect_data::Record> = b0; let _: *const SourceOffsets = b1; let _: *const Boundary = b2; let _: *const bool = b3; } } }
fn SourceBatch_traits(a: Box<SourceBatch>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Default> { a }

// headwater_connector_api::SourceConnector
fn SourceConnector_start<'life0, 'life1, 'life2, 'async_trait, This: SourceConnector>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, offsets: &'life2 SourceOffsets, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SourceTask>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as SourceConnector>::start(this, properties, offsets, context) }
fn SourceConnector_supports_exactly_once<This: SourceConnector>(this: &This, a1: &headwater_connect_data::Properties) -> bool { <This as SourceConnector>::supports_exactly_once(this, a1) }
fn SourceConnector_tables<'this, This: SourceConnector>(this: &'this This) -> Option<&'this dyn SourceTables> { <This as SourceConnector>::tables(this) }
fn SourceConnector_defines_transactions<This: SourceConnector>(this: &This, a1: &headwater_connect_data::Properties) -> bool { <This as SourceConnector>::defines_transactions(this, a1) }
fn SourceConnector_hidden_offset_fields<This: SourceConnector>(this: &This) -> (&'static [&'static str],) { let returned = (<This as SourceConnector>::hidden_offset_fields(this),); returned }
fn SourceConnector_alter_offsets<'life0, 'life1, 'life2, 'life3, 'async_trait, This: SourceConnector>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: &'life2 SourceOffsets, a3: &'life3 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<bool>> + Send + 'async_trait>> where This: Sync + 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { <This as SourceConnector>::alter_offsets(this, a1, a2, a3) }
fn SourceConnector_supertraits<This: SourceConnector>(a: This) -> impl Connector { a }
const _: () = { struct Own<This>(*const This); impl<This: SourceConnector> SourceConnector for Own<This> where Self: Connector { fn start<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, offsets: &'life2 SourceOffsets, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SourceTask>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SourceConnector> SourceConnector for Own<This> where Self: Connector { fn start<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, offsets: &'life2 SourceOffsets, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SourceTask>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn supports_exactly_once(self: &Self, _properties: &headwater_connect_data::Properties) -> bool { loop {} } fn tables(self: &Self) -> Option<&dyn SourceTables> { loop {} } fn defines_transactions(self: &Self, _properties: &headwater_connect_data::Properties) -> bool { loop {} } fn hidden_offset_fields(self: &Self) -> &'static [&'static str] { loop {} } fn alter_offsets<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _offsets: &'life2 SourceOffsets, _context: &'life3 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<bool>> + Send + 'async_trait>> where Self: Sync + 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } } };
fn SourceConnector_dyn(_: &dyn SourceConnector) {  }

// headwater_connector_api::SourceTask
fn SourceTask_poll<'life0, 'async_trait, This: SourceTask>(this: &'life0 mut This) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<SourceBatch>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SourceTask>::poll(this) }
fn SourceTask_committed<'life0, 'life1, 'async_trait, This: SourceTask>(this: &'life0 mut This, a1: &'life1 SourceOffsets) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as SourceTask>::committed(this, a1) }
fn SourceTask_rejected<'life0, 'life1, 'async_trait, This: SourceTask>(this: &'life0 mut This, a1: &'life1 [RecordFailure]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as SourceTask>::rejected(this, a1) }
fn SourceTask_keep_alive<'life0, 'async_trait, This: SourceTask>(this: &'life0 mut This) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SourceTask>::keep_alive(this) }
fn SourceTask_end_position<'life0, 'async_trait, This: SourceTask>(this: &'life0 mut This) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<Fields>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SourceTask>::end_position(this) }
fn SourceTask_has_reached<'life0, 'life1, 'async_trait, This: SourceTask>(this: &'life0 mut This, a1: &'life1 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<bool>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as SourceTask>::has_reached(this, a1) }
fn SourceTask_signal_topic<This: SourceTask>(this: &This) -> Option<SignalTopic> { <This as SourceTask>::signal_topic(this) }
fn SourceTask_signal<'life0, 'async_trait, This: SourceTask>(this: &'life0 mut This, a1: headwater_connector_api::Signal) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SourceTask>::signal(this, a1) }
fn SourceTask_stop<'life0, 'async_trait, This: SourceTask>(this: &'life0 mut This) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SourceTask>::stop(this) }
fn SourceTask_write_observer<This: SourceTask>(this: &mut This) -> Option<Box<dyn WriteObserver>> { <This as SourceTask>::write_observer(this) }
fn SourceTask_supertraits<This: SourceTask>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: SourceTask> SourceTask for Own<This> where Self: Send { fn poll<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<SourceBatch>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SourceTask> SourceTask for Own<This> where Self: Send { fn poll<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<SourceBatch>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn committed<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, _offsets: &'life1 SourceOffsets) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn rejected<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, _failures: &'life1 [RecordFailure]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn keep_alive<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn end_position<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<Fields>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn has_reached<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, _position: &'life1 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<bool>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn signal_topic(self: &Self) -> Option<SignalTopic> { loop {} } fn signal<'life0, 'async_trait>(self: &'life0 mut Self, _signal: headwater_connector_api::Signal) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn stop<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn write_observer(self: &mut Self) -> Option<Box<dyn WriteObserver>> { loop {} } } };
fn SourceTask_dyn(_: &dyn SourceTask) {  }

// headwater_connector_api::WriteObserver
fn WriteObserver_written<'life0, 'life1, 'async_trait, This: WriteObserver>(this: &'life0 mut This, runs: &'life1 [WrittenRun]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as WriteObserver>::written(this, runs) }
fn WriteObserver_supertraits<This: WriteObserver>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: WriteObserver> WriteObserver for Own<This> where Self: Send { fn written<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, runs: &'life1 [WrittenRun]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } } };
fn WriteObserver_dyn(_: &dyn WriteObserver) {  }

// headwater_connector_api::WrittenRun
fn WrittenRun_members(a: &WrittenRun) { match a { WrittenRun { topic: b0, partition: b1, source_offset: b2, offset: b3, count: b4 } => { let _: *const std::sync::Arc<str> = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const i64 = b3; let _: *const i64 = b4; } } }
fn WrittenRun_traits(a: Box<WrittenRun>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::suite::SinkFixture
fn SinkFixture_properties<This: SinkFixture>(this: &This) -> headwater_connect_data::Properties { <This as SinkFixture>::properties(this) }
fn SinkFixture_record<This: SinkFixture>(this: &This, id: u64) -> headwater_connect_data::Record { <This as SinkFixture>::record(this, id) }
fn SinkFixture_bad_record<This: SinkFixture>(this: &This) -> Option<headwater_connect_data::Record> { <This as SinkFixture>::bad_record(this) }
fn SinkFixture_is_idempotent<This: SinkFixture>(this: &This) -> bool { <This as SinkFixture>::is_idempotent(this) }
fn SinkFixture_stored<This: SinkFixture>(this: &mut This) -> impl Future<Output = Vec<u64>> { <This as SinkFixture>::stored(this) }
const _: () = { struct Own<This>(*const This); impl<This: SinkFixture> SinkFixture for Own<This> { fn properties(self: &Self) -> headwater_connect_data::Properties { loop {} } fn record(self: &Self, id: u64) -> headwater_connect_data::Record { loop {} } async fn stored(self: &mut Self) -> Vec<u64> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SinkFixture> SinkFixture for Own<This> { fn properties(self: &Self) -> headwater_connect_data::Properties { loop {} } fn record(self: &Self, id: u64) -> headwater_connect_data::Record { loop {} } async fn stored(self: &mut Self) -> Vec<u64> { loop {} } fn bad_record(self: &Self) -> Option<headwater_connect_data::Record> { loop {} } fn is_idempotent(self: &Self) -> bool { loop {} } } };

// headwater_connector_api::suite::SourceFixture
fn SourceFixture_properties<This: SourceFixture>(this: &This) -> headwater_connect_data::Properties { <This as SourceFixture>::properties(this) }
fn SourceFixture_append<This: SourceFixture>(this: &mut This, ids: std::ops::Range<u64>) -> impl Future<Output = ()> { <This as SourceFixture>::append(this, ids) }
fn SourceFixture_id_of<This: SourceFixture>(this: &This, record: &headwater_connect_data::Record) -> Option<u64> { <This as SourceFixture>::id_of(this, record) }
const _: () = { struct Own<This>(*const This); impl<This: SourceFixture> SourceFixture for Own<This> { fn properties(self: &Self) -> headwater_connect_data::Properties { loop {} } async fn append(self: &mut Self, ids: std::ops::Range<u64>) -> () { loop {} } fn id_of(self: &Self, record: &headwater_connect_data::Record) -> Option<u64> { loop {} } } };

// headwater_connector_api::suite::check_sink
fn check_sink(connector: &dyn SinkConnector, fixture: &mut impl SinkFixture) -> impl Future<Output = ()> { headwater_connector_api::suite::check_sink(connector, fixture) }

// headwater_connector_api::suite::check_source
fn check_source(connector: &dyn SourceConnector, fixture: &mut impl SourceFixture) -> impl Future<Output = ()> { headwater_connector_api::suite::check_source(connector, fixture) }

// headwater_connector_api::suite::Faults
fn Faults_members(a: &Faults) { match a { Faults { .. } => {  } } }
fn Faults_next_status(this: &mut Faults) -> Option<u16> { <Faults>::next_status(this) }
fn Faults_traits(a: Box<Faults>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_connector_api::suite::FaultySinkFixture
fn FaultySinkFixture_set_faults<This: FaultySinkFixture>(this: &mut This, faults: Faults) { <This as FaultySinkFixture>::set_faults(this, faults) }
fn FaultySinkFixture_supertraits<This: FaultySinkFixture>(a: This) -> impl SinkFixture { a }
const _: () = { struct Own<This>(*const This); impl<This: FaultySinkFixture> FaultySinkFixture for Own<This> where Self: SinkFixture { fn set_faults(self: &mut Self, faults: Faults) -> () { loop {} } } };

// headwater_connector_api::suite::check_sink_under_faults
fn check_sink_under_faults(connector: &dyn SinkConnector, fixture: &mut impl FaultySinkFixture) -> impl Future<Output = ()> { headwater_connector_api::suite::check_sink_under_faults(connector, fixture) }

// headwater_connector_api::tables::Absence
fn Absence_members(a: &Absence) { match a { Absence::Null => {  } Absence::Unknown => {  } Absence::Dropped => {  } _ => {  } } }
fn Absence_traits(a: Box<Absence>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::tables::CapturedTable
fn CapturedTable_members(a: &CapturedTable) { match a { CapturedTable { name: b0, obstacle: b1, blank: b2, placeholders: b3, deletion: b4 } => { let _: *const String = b0; let _: *const Option<&'static str> = b1; let _: *const headwater_connect_data::Record = b2; let _: *const Option<headwater_connect_data::Record> = b3; let _: *const Vec<headwater_connect_data::Record> = b4; } } }
fn CapturedTable_traits(a: Box<CapturedTable>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::tables::Coverage
fn Coverage_members(a: &Coverage) { match a { Coverage { absences: b0, omissions: b1, .. } => { let _: *const Vec<(std::sync::Arc<str>, std::sync::Arc<str>, Absence)> = b0; let _: *const Vec<String> = b1; } } }
fn Coverage_traits(a: Box<Coverage>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_connector_api::tables::Effect
fn Effect_members(a: &Effect) { match a { Effect::None => {  } Effect::Write(b0) => { let _: *const TableRow = b0; } Effect::Delete(b0) => { let _: *const TableRow = b0; } Effect::Truncate(b0) => { let _: *const std::sync::Arc<str> = b0; } Effect::Invalid => {  } } }
fn Effect_traits(a: Box<Effect>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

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
fn SinkTables_effects<'life0, 'life1, 'async_trait, This: SinkTables>(this: &'life0 mut This, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<Effect>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as SinkTables>::effects(this, records) }
fn SinkTables_scan<'life0, 'async_trait, This: SinkTables>(this: &'life0 mut This, rows: tokio::sync::mpsc::Sender<Vec<TableRow>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as SinkTables>::scan(this, rows) }
fn SinkTables_adopt_newest_keys<This: SinkTables>(this: &mut This) -> bool { <This as SinkTables>::adopt_newest_keys(this) }
fn SinkTables_coverage<This: SinkTables>(this: &This) -> Coverage { <This as SinkTables>::coverage(this) }
fn SinkTables_supertraits<This: SinkTables>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: SinkTables> SinkTables for Own<This> where Self: Send { fn effects<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<Effect>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn scan<'life0, 'async_trait>(self: &'life0 mut Self, rows: tokio::sync::mpsc::Sender<Vec<TableRow>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SinkTables> SinkTables for Own<This> where Self: Send { fn effects<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<Effect>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn scan<'life0, 'async_trait>(self: &'life0 mut Self, rows: tokio::sync::mpsc::Sender<Vec<TableRow>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn adopt_newest_keys(self: &mut Self) -> bool { loop {} } fn coverage(self: &Self) -> Coverage { loop {} } } };
fn SinkTables_dyn(_: &dyn SinkTables) {  }

// headwater_connector_api::tables::SourceTables
fn SourceTables_list<'life0, 'life1, 'life2, 'async_trait, This: SourceTables>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as SourceTables>::list(this, properties, context) }
fn SourceTables_list_at<'life0, 'life1, 'life2, 'life3, 'async_trait, This: SourceTables>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, a3: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Listing>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { <This as SourceTables>::list_at(this, properties, context, a3) }
fn SourceTables_check_repair<'life0, 'life1, 'life2, 'life3, 'async_trait, This: SourceTables>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: &'life2 Context, a3: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { <This as SourceTables>::check_repair(this, a1, a2, a3) }
fn SourceTables_scan<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait, This: SourceTables>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { <This as SourceTables>::scan(this, properties, context, tables, task_position, events) }
fn SourceTables_supertraits<This: SourceTables>(a: This) -> impl Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: SourceTables> SourceTables for Own<This> where Self: Sync { fn list<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn scan<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: SourceTables> SourceTables for Own<This> where Self: Sync { fn list<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn scan<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { loop {} } fn list_at<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, _task_position: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Listing>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } fn check_repair<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context, _task_position: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } } };
fn SourceTables_dyn(_: &dyn SourceTables) {  }

// headwater_connector_api::tables::TableRow
fn TableRow_members(a: &TableRow) { match a { TableRow { table: b0, key: b1, columns: b2 } => { let _: *const std::sync::Arc<str> = b0; let _: *const String = b1; let _: *const Vec<(std::sync::Arc<str>, headwater_connect_data::Value)> = b2; } } }
fn TableRow_traits(a: Box<TableRow>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::tables::UNREPRESENTABLE_VALUES
fn unrepresentable_values() -> &'static str { UNREPRESENTABLE_VALUES }

// headwater_connector_api::tables::is_unavailable
fn is_unavailable(value: &headwater_connect_data::Value) -> bool { headwater_connector_api::tables::is_unavailable(value) }

// headwater_connector_api::tables::unavailable_value
fn unavailable_value() -> headwater_connect_data::Value { headwater_connector_api::tables::unavailable_value() }
