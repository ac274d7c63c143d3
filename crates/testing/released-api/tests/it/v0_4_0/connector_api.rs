//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connector_api::Connector
fn Connector_provisioner<'this, This: Connector>(this: &'this This) -> Option<&'this dyn Provisioner> { <This as Connector>::provisioner(this) }
const _: () = { struct Own<This>(*const This); impl<This: Connector> Connector for Own<This> where Self: Send + Sync { fn class(self: &Self) -> &'static str { loop {} } fn task_class(self: &Self) -> &'static str { loop {} } fn config_def(self: &Self) -> ConfigDef { loop {} } fn passes_on(self: &Self, _setting: &str) -> bool { loop {} } fn default_converter(self: &Self) -> Option<&'static str> { loop {} } fn implied_settings(self: &Self, _properties: &headwater_connect_data::Properties) -> headwater_connect_data::Properties { loop {} } fn validate(self: &Self, _properties: &headwater_connect_data::Properties, _context: &Context) -> Vec<Problem> { loop {} } fn check<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = Vec<Problem>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn task_configs<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _max_tasks: usize, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<headwater_connect_data::Properties>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn provisioner(self: &Self) -> Option<&dyn Provisioner> { loop {} } fn reconfigure_interval(self: &Self, _properties: &headwater_connect_data::Properties) -> Option<std::time::Duration> { loop {} } } };

// headwater_connector_api::Context
fn Context_restricts_files(this: &Context) -> bool { <Context>::restricts_files(this) }
fn Context_set_expects_added_tables(this: &Context, expects: bool) { <Context>::set_expects_added_tables(this, expects) }
fn Context_repairs_with_updates(this: &Context) -> bool { <Context>::repairs_with_updates(this) }

// headwater_connector_api::destination::Destination
fn Destination_identity<'life0, 'life1, 'life2, 'async_trait, This: headwater_connector_api::destination::Destination>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<String>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as headwater_connector_api::destination::Destination>::identity(this, properties, context) }
fn Destination_pruner<'life0, 'life1, 'life2, 'async_trait, This: headwater_connector_api::destination::Destination>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn Pruner>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as headwater_connector_api::destination::Destination>::pruner(this, properties, context) }
fn Destination_supertraits<This: headwater_connector_api::destination::Destination>(a: This) -> impl Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: headwater_connector_api::destination::Destination> headwater_connector_api::destination::Destination for Own<This> where Self: Sync { fn identity<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<String>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn pruner<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn Pruner>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } } };
fn Destination_dyn(_: &dyn headwater_connector_api::destination::Destination) {  }

// headwater_connector_api::destination::DestinationTable
fn DestinationTable_members(a: &DestinationTable) { match a { DestinationTable { name: b0, identity: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn DestinationTable_traits(a: Box<DestinationTable>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::destination::ExtraRow
fn ExtraRow_members(a: &ExtraRow) { match a { ExtraRow { key: b0, values: b1, locator: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const String = b2; } } }
fn ExtraRow_traits(a: Box<ExtraRow>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_connector_api::destination::Pruner
fn Pruner_table_of<'life0, 'life1, 'async_trait, This: Pruner>(this: &'life0 mut This, record: &'life1 headwater_connect_data::Record) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<DestinationTable>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as Pruner>::table_of(this, record) }
fn Pruner_begin<'life0, 'life1, 'async_trait, This: Pruner>(this: &'life0 mut This, sample: &'life1 headwater_connect_data::Record) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as Pruner>::begin(this, sample) }
fn Pruner_keep<'life0, 'async_trait, This: Pruner>(this: &'life0 mut This, records: Vec<headwater_connect_data::Record>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as Pruner>::keep(this, records) }
fn Pruner_find_extra_rows<'life0, 'async_trait, This: Pruner>(this: &'life0 mut This, rows: tokio::sync::mpsc::Sender<ExtraRow>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<u64>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait { <This as Pruner>::find_extra_rows(this, rows) }
fn Pruner_delete<'life0, 'life1, 'async_trait, This: Pruner>(this: &'life0 mut This, locators: &'life1 [String]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as Pruner>::delete(this, locators) }
fn Pruner_supertraits<This: Pruner>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: Pruner> Pruner for Own<This> where Self: Send { fn table_of<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, record: &'life1 headwater_connect_data::Record) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<DestinationTable>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn begin<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, sample: &'life1 headwater_connect_data::Record) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn keep<'life0, 'async_trait>(self: &'life0 mut Self, records: Vec<headwater_connect_data::Record>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn find_extra_rows<'life0, 'async_trait>(self: &'life0 mut Self, rows: tokio::sync::mpsc::Sender<ExtraRow>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<u64>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn delete<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, locators: &'life1 [String]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } } };
fn Pruner_dyn(_: &dyn Pruner) {  }

// headwater_connector_api::gaps::Gap
fn Gap_with_fingerprint(this: headwater_connector_api::gaps::Gap, facts: &str) -> headwater_connector_api::gaps::Gap { <headwater_connector_api::gaps::Gap>::with_fingerprint(this, facts) }

// headwater_connector_api::gaps::StoredGap
fn StoredGap_awaits_first_snapshot(this: &StoredGap) -> bool { <StoredGap>::awaits_first_snapshot(this) }

// headwater_connector_api::gaps::kinds::ABANDONED_SNAPSHOT
fn abandoned_snapshot() -> &'static str { ABANDONED_SNAPSHOT }

// headwater_connector_api::tables::ALTERED
fn altered() -> &'static str { ALTERED }

// headwater_connector_api::gaps::kinds::CHANGED_DEFAULT
fn changed_default() -> &'static str { CHANGED_DEFAULT }

// headwater_connector_api::gaps::kinds::CHANGED_KEY
fn changed_key() -> &'static str { CHANGED_KEY }

// headwater_connector_api::gaps::kinds::COERCED_VALUES
fn coerced_values() -> &'static str { COERCED_VALUES }

// headwater_connector_api::gaps::kinds::DESTINATION_REPLACED
fn destination_replaced() -> &'static str { DESTINATION_REPLACED }

// headwater_connector_api::gaps::kinds::DROPPED_TOMBSTONE
fn dropped_tombstone() -> &'static str { DROPPED_TOMBSTONE }

// headwater_connector_api::gaps::kinds::EXPIRED_TOMBSTONES
fn expired_tombstones() -> &'static str { EXPIRED_TOMBSTONES }

// headwater_connector_api::gaps::kinds::FILES_NOT_READ
fn files_not_read() -> &'static str { FILES_NOT_READ }

// headwater_connector_api::gaps::kinds::FORMER_KEYS
fn former_keys() -> &'static str { FORMER_KEYS }

// headwater_connector_api::gaps::kinds::GENERATED_COLUMNS
fn generated_columns() -> &'static str { GENERATED_COLUMNS }

// headwater_connector_api::gaps::kinds::LATE_LINES
fn late_lines() -> &'static str { LATE_LINES }

// headwater_connector_api::gaps::kinds::LATE_TABLE
fn late_table() -> &'static str { LATE_TABLE }

// headwater_connector_api::gaps::kinds::LOGGED_STATEMENT
fn logged_statement() -> &'static str { LOGGED_STATEMENT }

// headwater_connector_api::gaps::kinds::LOG_TRUNCATED
fn log_truncated() -> &'static str { LOG_TRUNCATED }

// headwater_connector_api::tables::LOST_LOG
fn lost_log() -> &'static str { LOST_LOG }

// headwater_connector_api::gaps::kinds::Losses
fn Losses_members(a: &Losses) { match a { Losses { inserts: b0, updates: b1, deletes: b2 } => { let _: *const bool = b0; let _: *const bool = b1; let _: *const bool = b2; } } }
fn Losses_of(gap: &headwater_connector_api::gaps::Gap) -> Losses { <Losses>::of(gap) }
fn Losses_traits(a: Box<Losses>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::gaps::kinds::MIRROR_LOOP
fn mirror_loop() -> &'static str { MIRROR_LOOP }

// headwater_connector_api::gaps::kinds::MISSED_CHANGES
fn missed_changes() -> &'static str { MISSED_CHANGES }

// headwater_connector_api::gaps::kinds::MISSED_DELETES
fn missed_deletes() -> &'static str { MISSED_DELETES }

// headwater_connector_api::gaps::kinds::OFFSET_BEYOND_END
fn offset_beyond_end() -> &'static str { OFFSET_BEYOND_END }

// headwater_connector_api::gaps::kinds::OVERWRITTEN_VALUE
fn overwritten_value() -> &'static str { OVERWRITTEN_VALUE }

// headwater_connector_api::gaps::kinds::PARTIAL_KEY
fn partial_key() -> &'static str { PARTIAL_KEY }

// headwater_connector_api::gaps::kinds::POSITION_UNVERIFIED
fn position_unverified() -> &'static str { POSITION_UNVERIFIED }

// headwater_connector_api::gaps::kinds::PREVIOUS_FILE_MISSING
fn previous_file_missing() -> &'static str { PREVIOUS_FILE_MISSING }

// headwater_connector_api::gaps::kinds::RECORDS_DELETED
fn records_deleted() -> &'static str { RECORDS_DELETED }

// headwater_connector_api::gaps::kinds::RECORDS_SKIPPED
fn records_skipped() -> &'static str { RECORDS_SKIPPED }

// headwater_connector_api::gaps::kinds::REMOVED
fn removed() -> &'static str { REMOVED }

// headwater_connector_api::gaps::kinds::REPLACED_NULLS
fn replaced_nulls() -> &'static str { REPLACED_NULLS }

// headwater_connector_api::gaps::kinds::REUSED_IDS
fn reused_ids() -> &'static str { REUSED_IDS }

// headwater_connector_api::gaps::kinds::ROUNDED_VALUES
fn rounded_values() -> &'static str { ROUNDED_VALUES }

// headwater_connector_api::gaps::kinds::SHARED_IDS
fn shared_ids() -> &'static str { SHARED_IDS }

// headwater_connector_api::gaps::kinds::SKIPPED_DOCUMENT
fn skipped_document() -> &'static str { SKIPPED_DOCUMENT }

// headwater_connector_api::gaps::kinds::SKIPPED_EVENTS
fn skipped_events() -> &'static str { SKIPPED_EVENTS }

// headwater_connector_api::gaps::kinds::TABLE_DROPPED
fn table_dropped() -> &'static str { TABLE_DROPPED }

// headwater_connector_api::gaps::kinds::TOO_MANY_GAPS
fn too_many_gaps() -> &'static str { TOO_MANY_GAPS }

// headwater_connector_api::gaps::kinds::TOPIC_RECREATED
fn topic_recreated() -> &'static str { TOPIC_RECREATED }

// headwater_connector_api::gaps::kinds::TOPIC_RESTORED
fn topic_restored() -> &'static str { TOPIC_RESTORED }

// headwater_connector_api::gaps::kinds::TRUNCATED
fn truncated() -> &'static str { TRUNCATED }

// headwater_connector_api::gaps::kinds::UNAVAILABLE_VALUE
fn unavailable_value() -> &'static str { UNAVAILABLE_VALUE }

// headwater_connector_api::gaps::kinds::UNORDERED_TRUNCATE
fn unordered_truncate() -> &'static str { UNORDERED_TRUNCATE }

// headwater_connector_api::tables::UNREAD_ROWS
fn unread_rows() -> &'static str { UNREAD_ROWS }

// headwater_connector_api::gaps::kinds::UNREPRESENTABLE_VALUES
fn unrepresentable_values() -> &'static str { headwater_connector_api::gaps::kinds::UNREPRESENTABLE_VALUES }

// headwater_connector_api::gaps::kinds::UNRESOLVED_TOMBSTONE
fn unresolved_tombstone() -> &'static str { UNRESOLVED_TOMBSTONE }

// headwater_connector_api::gaps::kinds::UNSENT_TRUNCATE
fn unsent_truncate() -> &'static str { UNSENT_TRUNCATE }

// headwater_connector_api::gaps::kinds::ZERO_DATES
fn zero_dates() -> &'static str { ZERO_DATES }

// headwater_connector_api::gaps::GapLedger
fn GapLedger_set_repairs_with_updates(this: &GapLedger, is_enabled: bool) { <GapLedger>::set_repairs_with_updates(this, is_enabled) }

// headwater_connector_api::provisioning::COLUMN_NAME
fn column_name() -> &'static str { COLUMN_NAME }

// headwater_connector_api::provisioning::Column
fn Column_members(a: &Column) { match a { Column { name: b0, field: b1, schema: b2, is_key: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const headwater_connect_data::Schema = b2; let _: *const bool = b3; } } }
fn Column_format_list(columns: &[Column]) -> headwater_connect_data::Result<String> { <Column>::format_list(columns) }
fn Column_parse_list(text: &str) -> headwater_connect_data::Result<Vec<Column>> { <Column>::parse_list(text) }
fn Column_traits(a: Box<Column>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq> { a }

// headwater_connector_api::provisioning::FOLLOWS_MIGRATIONS
fn follows_migrations() -> &'static str { FOLLOWS_MIGRATIONS }

// headwater_connector_api::provisioning::Inspection
fn Inspection_members(a: &Inspection) { match a { Inspection { settings: b0, tables: b1, refusals: b2, statements: b3, notes: b4, .. } => { let _: *const headwater_connect_data::Properties = b0; let _: *const Vec<(String, String)> = b1; let _: *const Vec<String> = b2; let _: *const Vec<String> = b3; let _: *const Vec<String> = b4; } } }
fn Inspection_set(this: &mut Inspection, name: &str, value: impl Into<String>) { <Inspection>::set(this, name, value) }
fn Inspection_require(this: &mut Inspection, refusal: impl Into<String>, statement: impl Into<String>) { <Inspection>::require(this, refusal, statement) }
fn Inspection_traits(a: Box<Inspection>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Default> { a }

// headwater_connector_api::provisioning::JSON_KEYS
fn json_keys() -> &'static str { JSON_KEYS }

// headwater_connector_api::provisioning::OWNER
fn owner() -> &'static str { OWNER }

// headwater_connector_api::provisioning::Provisioner
fn Provisioner_schemes<This: Provisioner>(this: &This) -> (&'static [&'static str],) { let returned = (<This as Provisioner>::schemes(this),); returned }
fn Provisioner_connection_settings<This: Provisioner>(this: &This) -> [&'static str; 2] { <This as Provisioner>::connection_settings(this) }
fn Provisioner_settings<This: Provisioner>(this: &This, owner: &str) -> headwater_connect_data::Properties { <This as Provisioner>::settings(this, owner) }
fn Provisioner_inspect<'life0, 'life1, 'life2, 'life3, 'async_trait, This: Provisioner>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, tables: &'life2 [TableName], context: &'life3 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Inspection>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { <This as Provisioner>::inspect(this, properties, tables, context) }
fn Provisioner_without_tables<This: Provisioner>(this: &This, a1: &headwater_connect_data::Properties, a2: &[String]) -> headwater_connect_data::Result<headwater_connect_data::Properties> { <This as Provisioner>::without_tables(this, a1, a2) }
fn Provisioner_prepare<'life0, 'life1, 'life2, 'async_trait, This: Provisioner>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: bool, a3: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as Provisioner>::prepare(this, a1, a2, a3) }
fn Provisioner_remove<'life0, 'life1, 'life2, 'async_trait, This: Provisioner>(this: &'life0 This, a1: &'life1 headwater_connect_data::Properties, a2: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { <This as Provisioner>::remove(this, a1, a2) }
fn Provisioner_supertraits<This: Provisioner>(a: This) -> impl Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: Provisioner> Provisioner for Own<This> where Self: Sync { fn schemes(self: &Self) -> &'static [&'static str] { loop {} } fn connection_settings(self: &Self) -> [&'static str; 2] { loop {} } fn settings(self: &Self, owner: &str) -> headwater_connect_data::Properties { loop {} } fn inspect<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, tables: &'life2 [TableName], context: &'life3 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Inspection>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: Provisioner> Provisioner for Own<This> where Self: Sync { fn schemes(self: &Self) -> &'static [&'static str] { loop {} } fn connection_settings(self: &Self) -> [&'static str; 2] { loop {} } fn settings(self: &Self, owner: &str) -> headwater_connect_data::Properties { loop {} } fn inspect<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, tables: &'life2 [TableName], context: &'life3 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Inspection>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } fn without_tables(self: &Self, _properties: &headwater_connect_data::Properties, _tables: &[String]) -> headwater_connect_data::Result<headwater_connect_data::Properties> { loop {} } fn prepare<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _has_offsets: bool, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn remove<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } } };
fn Provisioner_dyn(_: &dyn Provisioner) {  }

// headwater_connector_api::provisioning::TABLE_COLUMNS
fn table_columns() -> &'static str { TABLE_COLUMNS }

// headwater_connector_api::provisioning::TableName
fn TableName_members(a: &TableName) { match a { TableName { schema: b0, name: b1 } => { let _: *const Option<String> = b0; let _: *const String = b1; } } }
fn TableName_traits(a: Box<TableName>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connector_api::provisioning::properties
fn properties<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> headwater_connect_data::Properties { headwater_connector_api::provisioning::properties(pairs) }

// headwater_connector_api::SinkConnector
fn SinkConnector_destination<'this, This: SinkConnector>(this: &'this This) -> Option<&'this dyn headwater_connector_api::destination::Destination> { <This as SinkConnector>::destination(this) }
const _: () = { struct Own<This>(*const This); impl<This: SinkConnector> SinkConnector for Own<This> where Self: Connector { fn start<'life0, 'life1, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Box<dyn SinkTask>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn tables<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<Box<dyn SinkTables>>>> + Send + 'async_trait>> where Self: Sync + 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn destination(self: &Self) -> Option<&dyn headwater_connector_api::destination::Destination> { loop {} } } };

// headwater_connector_api::SourceTask
fn SourceTask_has_started_at_end_of_log<This: SourceTask>(this: &This) -> bool { <This as SourceTask>::has_started_at_end_of_log(this) }
fn SourceTask_database_identity<This: SourceTask>(this: &This) -> Option<String> { <This as SourceTask>::database_identity(this) }
const _: () = { struct Own<This>(*const This); impl<This: SourceTask> SourceTask for Own<This> where Self: Send { fn poll<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<SourceBatch>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn committed<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, _offsets: &'life1 SourceOffsets) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn rejected<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, _failures: &'life1 [RecordFailure]) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn keep_alive<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn end_position<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Option<Fields>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn has_reached<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, _position: &'life1 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<bool>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn has_started_at_end_of_log(self: &Self) -> bool { loop {} } fn database_identity(self: &Self) -> Option<String> { loop {} } fn signal_topic(self: &Self) -> Option<SignalTopic> { loop {} } fn signal<'life0, 'async_trait>(self: &'life0 mut Self, _signal: headwater_connector_api::Signal) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn stop<'life0, 'async_trait>(self: &'life0 mut Self) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait { loop {} } fn write_observer(self: &mut Self) -> Option<Box<dyn WriteObserver>> { loop {} } } };

// headwater_connector_api::tables::DEFERRED_SNAPSHOT
fn deferred_snapshot() -> &'static str { DEFERRED_SNAPSHOT }

// headwater_connector_api::tables::SourceTables
fn SourceTables_list_named<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait, This: SourceTables>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, names: &'life3 [String], task_position: &'life4 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { <This as SourceTables>::list_named(this, properties, context, names, task_position) }
fn SourceTables_scan_in_chunks<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait, This: SourceTables>(this: &'life0 This, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { <This as SourceTables>::scan_in_chunks(this, properties, context, tables, task_position, events) }
fn SourceTables_captures_existing_rows<This: SourceTables>(this: &This, a1: &headwater_connect_data::Properties, a2: &Context) -> bool { <This as SourceTables>::captures_existing_rows(this, a1, a2) }
const _: () = { struct Own<This>(*const This); impl<This: SourceTables> SourceTables for Own<This> where Self: Sync { fn list<'life0, 'life1, 'life2, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait { loop {} } fn scan<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { loop {} } fn list_at<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, _task_position: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Listing>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } fn list_named<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, names: &'life3 [String], task_position: &'life4 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<Vec<CapturedTable>>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { loop {} } fn check_repair<'life0, 'life1, 'life2, 'life3, 'async_trait>(self: &'life0 Self, _properties: &'life1 headwater_connect_data::Properties, _context: &'life2 Context, _task_position: &'life3 Fields) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait { loop {} } fn scan_in_chunks<'life0, 'life1, 'life2, 'life3, 'life4, 'async_trait>(self: &'life0 Self, properties: &'life1 headwater_connect_data::Properties, context: &'life2 Context, tables: &'life3 [String], task_position: &'life4 Fields, events: tokio::sync::mpsc::Sender<Vec<headwater_connect_data::Record>>) -> std::pin::Pin<Box<dyn Future<Output = headwater_connect_data::Result<()>> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait, 'life2: 'async_trait, 'life3: 'async_trait, 'life4: 'async_trait { loop {} } fn captures_existing_rows(self: &Self, _properties: &headwater_connect_data::Properties, _context: &Context) -> bool { loop {} } } };

// headwater_connector_api::tables::UNREPRESENTABLE_VALUES
fn unrepresentable_values_2() -> &'static str { headwater_connector_api::tables::UNREPRESENTABLE_VALUES }

// headwater_connector_api::tables::unavailable_value
fn unavailable_value_2() -> headwater_connect_data::Value { headwater_connector_api::tables::unavailable_value() }
