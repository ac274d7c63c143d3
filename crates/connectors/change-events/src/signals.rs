//! The queue of incremental snapshots, which Debezium's signals and the repairs of gaps control. It
//! is stored in the connector's source offset.

use std::collections::VecDeque;
use std::mem;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::gaps::kinds::Losses;
use headwater_connector_api::gaps::{RepairOutcome, StoredGap};
use headwater_connector_api::{Context, Fields, now_us};
use serde::{Deserialize, Serialize};
use tracing::info;

use crate::definitions::KafkaSignalConfig;
use crate::gaps;
use crate::patterns::Patterns;
use crate::settings::CommonSettings;

/// The source offset field that lists the tables queued for an incremental snapshot, under the same
/// name as in Debezium. Debezium stores the last row key as a serialized Java object, so after a
/// switch of connectors the current table is read again.
const QUEUE: &str = "incremental_snapshot_collections";
const LAST_KEY: &str = "headwater_incremental_snapshot_key";
const SIGNAL_POSITION: &str = "headwater_signal_position";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotRequest {
    #[serde(rename = "incremental_snapshot_collections_id")]
    pub table: String,
    #[serde(rename = "incremental_snapshot_collections_additional_condition")]
    pub condition: Option<String>,
    #[serde(rename = "incremental_snapshot_collections_surrogate_key")]
    pub surrogate_key: Option<String>,
    /// The gap that the snapshot repairs, as `ID:REVISION`. Debezium accepts only strings here.
    #[serde(rename = "headwater_gap", default, skip_serializing_if = "Option::is_none")]
    pub gap: Option<String>,
}

impl SnapshotRequest {
    pub fn of_table(table: String) -> Self {
        Self { table, ..Self::default() }
    }

    /// A snapshot that ends the present revision of a table's gap.
    pub fn repairing(gap: &StoredGap) -> Self {
        let table = gap.gap.subject.name().to_owned();
        Self { gap: Some(format!("{}:{}", gap.id, gap.revision)), ..Self::of_table(table) }
    }

    fn gap(&self) -> Option<(&str, i64)> {
        let (id, revision) = self.gap.as_ref()?.split_once(':')?;
        Some((id, revision.parse().ok()?))
    }

    fn finish(&self, outcome: RepairOutcome, context: &Context) {
        let Some((id, revision)) = self.gap() else { return };
        let may_need_deletes =
            context.gaps().iter().any(|it| it.id == id && Losses::of(&it.gap).deletes);
        let outcome = match outcome {
            RepairOutcome::Repaired if may_need_deletes => RepairOutcome::NeedsVerification,
            other => other,
        };
        context.finish_repair(id, revision, outcome);
    }
}

/// The value of a record in the signal topic.
#[derive(Deserialize)]
struct Message {
    id: Option<String>,
    r#type: String,
    data: Option<serde_json::Value>,
}

/// The JSON payload in the `data` column of a Debezium signal.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Signal {
    r#type: Option<String>,
    data_collections: Vec<String>,
    additional_conditions: Vec<Condition>,
    additional_condition: Option<String>,
    surrogate_key: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Condition {
    data_collection: String,
    filter: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SnapshotQueue {
    requests: VecDeque<SnapshotRequest>,
    /// The key of the last row that the incremental snapshot has sent from the first queued table.
    last_key: Option<Vec<String>>,
    /// The position in the signal topic after the last signal that was read.
    signal_position: Option<String>,
    is_paused: bool,
    is_modified: bool,
}

impl SnapshotQueue {
    pub fn from_offset(offset: &Fields) -> Self {
        let text = |name| offset.text(name).unwrap_or_default();
        Self {
            requests: serde_json::from_str(text(QUEUE)).unwrap_or_default(),
            last_key: serde_json::from_str(text(LAST_KEY)).unwrap_or_default(),
            signal_position: offset.text(SIGNAL_POSITION).map(str::to_owned),
            ..Self::default()
        }
    }

    pub fn add_to_offset(&self, offset: Fields) -> Fields {
        let offset = self
            .signal_position
            .iter()
            .fold(offset, |offset, it| offset.with(SIGNAL_POSITION, it.as_str()));
        if self.requests.is_empty() {
            return offset;
        }
        offset
            .with(QUEUE, serde_json::json!(self.requests).to_string())
            .with(LAST_KEY, serde_json::json!(self.last_key).to_string())
    }

    /// Whether the snapshot queue's fields in the source offset have changed since the last call.
    pub fn take_is_modified(&mut self) -> bool {
        mem::take(&mut self.is_modified)
    }

    /// The incremental snapshot request in progress; `None` while paused.
    pub fn active(&self) -> Option<&SnapshotRequest> {
        self.requests.front().filter(|_| !self.is_paused)
    }

    /// All requests in their order, also while the queue is paused.
    pub fn requests(&self) -> impl Iterator<Item = &SnapshotRequest> {
        self.requests.iter()
    }

    pub fn last_key(&self) -> Option<&[String]> {
        self.last_key.as_deref()
    }

    /// Queues a snapshot for each gap whose repair was requested. Call it in each poll.
    pub fn accept_repairs(&mut self, settings: &CommonSettings, context: &Context) {
        for request in context.take_repair_requests().iter().map(SnapshotRequest::repairing) {
            match settings.may_read_whole(&request.table) {
                true => self.push(request),
                false => request.finish(RepairOutcome::NeedsVerification, context),
            }
        }
    }

    pub fn push(&mut self, request: SnapshotRequest) {
        if let Some((id, _)) = request.gap() {
            if self.requests.iter().any(|queued| queued.gap == request.gap) {
                return;
            }

            // The repair of an earlier revision is of no use, unless it has begun.
            let active = self.requests.pop_front();
            self.requests.retain(|queued| queued.gap().is_none_or(|(other, _)| other != id));
            active.into_iter().for_each(|active| self.requests.push_front(active));
        }

        info!(table = request.table, "queued an incremental snapshot");
        self.requests.push_back(request);
        self.is_modified = true;
    }

    /// Records that an incremental snapshot chunk ending at `last_key` was sent. `None` means that
    /// the table is complete, and removes it from the queue.
    pub fn advance(&mut self, last_key: Option<Vec<String>>, context: &Context) {
        if last_key.is_none() {
            self.end_active(RepairOutcome::Repaired, context);
        }
        self.last_key = last_key;
        self.is_modified = true;
    }

    /// Abandons the incremental snapshot of the first queued table. A repair continues with a
    /// verification, and any other snapshot leaves a gap.
    pub fn abandon(&mut self, error: &ConnectError, context: &Context) {
        if let Some(SnapshotRequest { table, gap, .. }) = self.requests.front() {
            let cause = format!("The incremental snapshot of {table} was abandoned: {error}");
            match gap {
                Some(_) => context.warn(cause),
                None => context.report_gap(
                    gaps::abandoned(table, cause).at(format_args!("time {} µs", now_us())),
                ),
            }
        }
        self.end_active(RepairOutcome::NeedsVerification, context);
    }

    fn end_active(&mut self, outcome: RepairOutcome, context: &Context) {
        if let Some(request) = self.requests.pop_front() {
            info!(table = request.table, "the incremental snapshot has ended");
            context.set_progress(None);
            request.finish(outcome, context);
        }
        self.last_key = None;
        self.is_modified = true;
    }

    /// Applies a Debezium signal that starts, stops, pauses or resumes an incremental snapshot; the
    /// caller then discards any unsent chunk of rows. An invalid signal only causes a warning,
    /// because an error would recur at every restart of the task.
    pub fn signal(
        &mut self,
        [id, kind, data]: [&str; 3],
        captured_tables: Vec<String>,
        context: &Context,
    ) {
        let outcome = match kind {
            "execute-snapshot" => {
                Signal::parse(data).and_then(|it| self.execute(&it, captured_tables))
            }
            "stop-snapshot" => Signal::parse(data).and_then(|it| self.stop(&it, context)),
            "pause-snapshot" | "resume-snapshot" => {
                self.is_paused = kind == "pause-snapshot";
                Ok(())
            }
            _ => Err(ConnectError::data(format!("its type {kind} is not supported"))),
        };
        if let Err(error) = outcome {
            context.warn(format!("The signal {id} was ignored: {error}."));
        }
    }

    /// Applies a signal from the Kafka signal topic like [`Self::signal`], and stores the topic
    /// position after it.
    pub fn kafka_signal(
        &mut self,
        record: headwater_connector_api::Signal,
        config: &KafkaSignalConfig,
        captured_tables: Vec<String>,
        context: &Context,
    ) {
        let place = format!("before {}", record.position);
        self.signal_position = Some(record.position);
        self.is_modified = true;
        let message: Message = match serde_json::from_slice(&record.value) {
            Ok(message) => message,
            Err(error) => {
                return context
                    .warn(format!("The signal {place} was ignored: it is invalid: {error}."));
            }
        };
        let id = message.id.unwrap_or(place);
        let data = message.data.map(|data| data.to_string()).unwrap_or_default();
        // Ignore a Kafka signal with a SQL condition unless that is enabled: permission to write to
        // the topic must not imply permission to run SQL.
        if Signal::parse(&data).is_ok_and(|signal| signal.has_sql()) && !*config.allows_sql {
            return context.warn(format!(
                "The signal {id} was ignored: its SQL condition needs {}=true.",
                config.allows_sql.name
            ));
        }
        self.signal([&id, &message.r#type, &data], captured_tables, context);
    }

    pub(crate) fn signal_position(&self) -> Option<&str> {
        self.signal_position.as_deref()
    }

    /// Whether a row of this type is one of the watermarks that Debezium writes to the signal
    /// table.
    pub fn is_watermark(kind: &str) -> bool {
        matches!(kind, "snapshot-window-open" | "snapshot-window-close")
    }

    fn execute(&mut self, signal: &Signal, mut tables: Vec<String>) -> Result<()> {
        let wanted = patterns(&signal.data_collections)?;
        let conditions =
            patterns(signal.additional_conditions.iter().map(|it| &it.data_collection))?;
        tables.retain(|table| wanted.matches(table));
        if tables.is_empty() {
            return Err(ConnectError::data("data-collections matches no captured table"));
        }
        for table in tables {
            let filter = conditions
                .position(&table)
                .map(|index| &signal.additional_conditions[index].filter);
            let condition = filter.or(signal.additional_condition.as_ref()).cloned();
            self.push(SnapshotRequest {
                table,
                condition,
                surrogate_key: signal.surrogate_key.clone(),
                gap: None,
            });
        }
        Ok(())
    }

    fn stop(&mut self, signal: &Signal, context: &Context) -> Result<()> {
        let wanted = patterns(&signal.data_collections)?;
        let is_stopped =
            |request: &SnapshotRequest| wanted.is_empty() || wanted.matches(&request.table);
        let stopped = || RepairOutcome::Failed("A signal has stopped the snapshot.".to_owned());
        if self.requests.front().is_some_and(is_stopped) {
            self.end_active(stopped(), context);
        }

        for request in self.requests.iter().filter(|request| is_stopped(request)) {
            request.finish(stopped(), context);
        }
        self.requests.retain(|request| !is_stopped(request));
        self.is_modified = true;
        Ok(())
    }
}

impl Signal {
    fn has_sql(&self) -> bool {
        let filters = self.additional_conditions.iter().map(|condition| &condition.filter);
        filters.chain(&self.additional_condition).any(|sql| !sql.is_empty())
    }

    fn parse(data: &str) -> Result<Self> {
        let signal: Self = serde_json::from_str(if data.is_empty() { "{}" } else { data })
            .map_err(|error| {
                ConnectError::data(format!("its data is invalid: {error}")).with_source(error)
            })?;
        if signal.r#type.as_ref().is_some_and(|kind| !kind.eq_ignore_ascii_case("incremental")) {
            return Err(ConnectError::data("only incremental snapshots are supported"));
        }
        Ok(signal)
    }
}

fn patterns<'a>(names: impl IntoIterator<Item = &'a String>) -> Result<Patterns> {
    Patterns::new(names.into_iter().map(|name| name.replace(['"', '`'], "")))
        .map_err(|error| error.with_kind(ErrorKind::Data))
}
