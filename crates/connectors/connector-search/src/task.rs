//! The search sink's task. It sends bulk requests and checks the result of each item, because a
//! bulk response has HTTP status 200 even if every item has failed.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result};
use headwater_connector_api::{
    Choice, Context, Durable, Partition, PutContext, SinkRecord, SinkTask, TopicInfo, async_trait,
};
use headwater_http_client::Retries;

use crate::action::{Action, Operation, Version, is_skipped, tombstone_choice};
use crate::cluster::{Cluster, json};
use crate::config::{OnError, OnNull};
use crate::indexes::Indexes;
use crate::markers::{overwritten_value, partial_document};
use crate::origins::Origins;
use crate::outcome::{Outcome, is_refused, outcome};
use crate::settings::Settings;

/// What the sink must do after a bulk request: nothing, handle the rejection of the whole request,
/// or resend some of its documents.
enum Remainder<'a> {
    Nothing,
    /// The server rejected the whole bulk request, because of its size or of one document operation
    /// in it. A request with several operations is split and retried.
    Refused(ConnectError),
    /// The sink has moved to a higher range of document versions (a new epoch) for a search index.
    /// The records from this position in the batch must be resent with the new versions.
    NewEpoch(usize),
    Retry {
        actions: Vec<&'a Action>,
        error: ConnectError,
        after: Option<Duration>,
    },
}

pub(crate) struct Task {
    settings: Settings,
    cluster: Cluster,
    context: Context,
    indexes: Indexes,
    origins: Origins,
    remaining_retries: Retries,
    /// The last known end offsets of the partitions that have had version conflicts.
    end_offsets: HashMap<Partition, i64>,
}

#[async_trait]
impl SinkTask for Task {
    fn writes_keys(&self) -> bool {
        self.settings.uses_all_keys()
    }

    fn needs_topics(&self) -> bool {
        true
    }

    fn set_topic(&mut self, topic: TopicInfo) {
        self.end_offsets.clear();
        self.origins.forget(&topic.name);
        self.indexes.set_topic(topic);
    }

    fn required_choice(&self, record: &Record, _: bool) -> Option<Choice> {
        tombstone_choice(&self.settings, record)
    }

    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        while put.acknowledged() < records.len() {
            if put.should_yield() {
                return Ok(put.defer());
            }
            let (actions, end) = self.next_actions(records, put).await?;
            let unfinished = self.write(records, &actions, put).await?;
            put.acknowledge(unfinished.unwrap_or(end));
        }
        Ok(Durable::All)
    }
}

impl Task {
    pub(crate) fn new(settings: Settings, cluster: Cluster, context: Context) -> Self {
        Self {
            remaining_retries: settings.retries,
            settings,
            cluster,
            context,
            indexes: Indexes::default(),
            origins: Origins::default(),
            end_offsets: HashMap::new(),
        }
    }

    /// Builds the actions of the next bulk request from the first unacknowledged records. Also
    /// returns the position of the first record not included.
    async fn next_actions(
        &mut self,
        records: &[SinkRecord],
        put: &mut PutContext,
    ) -> Result<(Vec<Action>, usize)> {
        let mut actions = Vec::new();
        let mut bytes = 0;
        for (position, record) in records.iter().enumerate().skip(put.acknowledged()) {
            let Some(action) = self.action(position, record, put).await? else { continue };
            bytes += action.lines.len();
            if actions.len() == self.settings.max_actions
                || bytes > self.settings.max_bytes && !actions.is_empty()
            {
                return Ok((actions, position));
            }
            self.origins.check(&action, &self.context);
            actions.push(action);
        }
        Ok((actions, records.len()))
    }

    async fn action(
        &mut self,
        position: usize,
        source: &SinkRecord,
        put: &mut PutContext,
    ) -> Result<Option<Action>> {
        if is_skipped(&self.settings, &source.record) {
            return Ok(None);
        }
        if source.record.is_tombstone() && self.settings.on_null == OnNull::Fail {
            put.report(
                position,
                "The value is null. Set behavior.on.null.values to delete or ignore",
            )?;
            return Ok(None);
        }

        let target =
            self.indexes.target(&mut self.cluster, &self.settings, &self.context, source).await;
        match target.and_then(|target| Action::new(&self.settings, &target, position, source)) {
            Err(error) if error.kind() == ErrorKind::Data => self
                .skip(
                    self.settings.on_invalid,
                    "invalid_records",
                    position,
                    source,
                    error.message(),
                    put,
                )
                .map(|()| None),
            outcome => outcome.map(Some),
        }
    }

    /// Handles a record that cannot be indexed according to `on_error`, and counts it in the gauge
    /// named `counter`.
    fn skip(
        &self,
        on_error: OnError,
        counter: &'static str,
        position: usize,
        record: &SinkRecord,
        why: &str,
        put: &mut PutContext,
    ) -> Result<()> {
        self.context.add_to_gauge(counter, 1);
        match on_error {
            OnError::Ignore => {}
            OnError::Warn => self.context.warn_of_skipped_record(record, why),
            OnError::Report => put.report(position, why)?,
        }
        Ok(())
    }

    /// Sends document operations to the search server in bulk requests. If a record and all later
    /// ones must be written again, returns that record's position in the batch.
    async fn write(
        &mut self,
        records: &[SinkRecord],
        actions: &[Action],
        put: &mut PutContext,
    ) -> Result<Option<usize>> {
        // A stack of pending bulk requests: the last one is sent next.
        let mut requests = vec![Vec::from_iter(actions)];
        while let Some(mut request) = requests.pop().filter(|request| !request.is_empty()) {
            match self.send(records, &request, put).await? {
                Remainder::Nothing => {}
                Remainder::NewEpoch(record) => return Ok(Some(record)),
                Remainder::Refused(error) if request.len() == 1 => {
                    self.malformed(records, request[0], error.message(), put)?
                }
                Remainder::Refused(_) => {
                    requests.extend([request.split_off(request.len() / 2), request])
                }
                Remainder::Retry { actions: failed, error, after } => {
                    let first = failed[0].record;
                    put.acknowledge(first);
                    self.context.set_retrying(Some(error.clone()));

                    // Let `put` return early only if the failed bulk operations are the last ones.
                    // Otherwise the successful operations after them would be repeated when the
                    // worker redelivers the remaining records.
                    let is_suffix = actions[actions.len() - failed.len()].record == first;
                    let retries = &mut self.remaining_retries;
                    let is_repeated = if is_suffix {
                        retries.back_off(after, put).await
                    } else {
                        retries.wait(after).await
                    };

                    if !is_repeated {
                        return Err(error);
                    }
                    if is_suffix && put.should_yield() {
                        return Ok(Some(first));
                    }
                    requests.push(failed);
                }
            }
        }

        self.remaining_retries = self.settings.retries;
        self.context.set_retrying(None);
        Ok(None)
    }

    /// Whether a version conflict is only a replay: the `stored` document version could have been
    /// written from this record's Kafka partition.
    async fn is_replay(
        &mut self,
        version: &Version,
        stored: i64,
        put: &PutContext,
    ) -> Result<bool> {
        let Some(offset) = version.epoch.own_offset(stored) else { return Ok(false) };
        if self.end_offsets.get(&version.partition).is_some_and(|end| offset < *end) {
            return Ok(true);
        }
        let end = put.end_offset(&version.partition).await?.unwrap_or(i64::MAX);
        self.end_offsets.insert(version.partition.clone(), end);
        Ok(offset < end)
    }

    /// Handles a document version conflict: skips a replayed record, or advances the index's
    /// version epoch so that the record replaces the stored document. Returns whether to retry the
    /// write.
    async fn resolve_conflict(
        &mut self,
        records: &[SinkRecord],
        action: &Action,
        why: &str,
        stored: Option<i64>,
        put: &mut PutContext,
    ) -> Result<bool> {
        if let Some((version, stored)) = action.version.as_ref().zip(stored) {
            if !self.is_replay(version, stored, put).await? {
                self.indexes
                    .supersede(&mut self.cluster, &self.context, &action.index, version, stored)
                    .await?;
                return Ok(true);
            }

            let stored_offset = version.epoch.own_offset(stored);
            if let Some(offset) = stored_offset.filter(|it| *it > records[action.record].offset) {
                self.origins.expect(action, offset, &self.context);
            }
        }

        let is_unexplained = action.operation == Operation::Create || stored.is_none();
        let on_error = if is_unexplained {
            self.settings.on_unexplained_conflict
        } else {
            self.settings.on_conflict
        };
        self.skip(on_error, "version_conflicts", action.record, &records[action.record], why, put)
            .map(|()| false)
    }

    fn report_marker(&self, records: &[SinkRecord], action: &Action, is_created: bool) {
        let gap = match action.operation {
            _ if !action.has_marker => return,
            Operation::Update if !is_created => return,
            Operation::Update => partial_document(&action.index, &records[action.record]),
            _ => overwritten_value(&action.index),
        };
        self.context.report_gap(gap);
    }

    fn malformed(
        &self,
        records: &[SinkRecord],
        action: &Action,
        why: &str,
        put: &mut PutContext,
    ) -> Result<()> {
        self.skip(
            self.settings.on_malformed,
            "malformed_documents",
            action.record,
            &records[action.record],
            why,
            put,
        )
    }

    async fn send<'a>(
        &mut self,
        records: &[SinkRecord],
        actions: &[&'a Action],
        put: &mut PutContext,
    ) -> Result<Remainder<'a>> {
        let body = Vec::from_iter(actions.iter().map(|action| action.lines.as_slice())).concat();
        let retry_all =
            |error, after| Ok(Remainder::Retry { actions: actions.to_vec(), error, after });
        let response = match self.cluster.bulk(body).await {
            Ok(response) if response.is_retriable() => {
                return retry_all(response.error(), response.retry_after());
            }
            Ok(response) if is_refused(&response) => {
                return Ok(Remainder::Refused(response.error()));
            }
            Err(error) if error.is_retriable() => return retry_all(error, None),
            outcome => outcome?.success()?,
        };

        let body = json(&response)?;
        let items = body["items"].as_array().filter(|items| items.len() == actions.len());
        let items = items.ok_or_else(|| {
            response.unexpected("a bulk response", "it lacks an item for each action")
        })?;

        let mut repeated = Vec::new();
        let mut documents = HashSet::new();
        let mut outage = None;
        for (&action, item) in actions.iter().zip(items) {
            let document = action.id.as_ref().map(|id| (&action.index, id));

            // When an action is retried, retry the later actions on the same document too, because
            // the retry would undo them.
            if document.is_some_and(|document| documents.contains(&document)) {
                repeated.push(action);
                continue;
            }

            self.origins.confirm(action, records[action.record].offset, &self.context);
            match outcome(action, item) {
                Outcome::Done { is_created } => self.report_marker(records, action, is_created),
                Outcome::Conflict { why, stored_version } => {
                    if self.resolve_conflict(records, action, &why, stored_version, put).await? {
                        return Ok(Remainder::NewEpoch(repeated.first().unwrap_or(&action).record));
                    }
                }
                Outcome::Malformed(why) => self.malformed(records, action, &why, put)?,
                Outcome::Failed(error) if error.is_retriable() => {
                    repeated.push(action);
                    documents.extend(document);
                    outage = Some(error);
                }
                Outcome::Failed(error) => return Err(error),
            }
        }

        Ok(outage.map_or(Remainder::Nothing, |error| Remainder::Retry {
            actions: repeated,
            error,
            after: None,
        }))
    }
}
