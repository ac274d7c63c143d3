//! Sends bulk requests and judges each item of their responses, which have the status 200 even if every item has failed.

use std::collections::HashSet;
use std::time::Duration;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::{BadRecords, Context, Durable, SinkRecord, SinkTask, TopicInfo, async_trait};
use headwater_http_client::{Response, StatusCode, is_retriable};
use serde_json::Value;

use crate::action::{Action, Operation, is_skipped};
use crate::cluster::{Cluster, json};
use crate::indexes::Indexes;
use crate::settings::{OnError, OnNull, Settings};

/// The result of one action.
enum Outcome {
    Done,
    /// The document has this or a later version: normally a replay.
    Conflict(String),
    Malformed(String),
    Failed(ConnectError),
}

/// What is left to do after a bulk request.
enum Remainder<'a> {
    Nothing,
    /// The server refuses the request as a whole, because of its size or of one action.
    Refused(ConnectError),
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
}

#[async_trait]
impl SinkTask for Task {
    fn needs_topics(&self) -> bool {
        true
    }

    fn set_topic(&mut self, topic: TopicInfo) {
        self.indexes.set_topic(topic);
    }

    async fn put(&mut self, records: &[SinkRecord], bad: &mut BadRecords) -> Result<Durable> {
        let (mut actions, mut bytes) = (Vec::new(), 0);
        for (position, record) in records.iter().enumerate() {
            let Some(action) = self.action(position, record, bad).await? else { continue };
            if actions.len() == self.settings.max_actions
                || bytes + action.lines.len() > self.settings.max_bytes
            {
                self.write(&actions, bad).await?;
                (actions, bytes) = (Vec::new(), 0);
            }
            bytes += action.lines.len();
            actions.push(action);
        }
        self.write(&actions, bad).await?;
        Ok(Durable::All)
    }
}

impl Task {
    pub(crate) fn new(settings: Settings, cluster: Cluster, context: Context) -> Self {
        Self { settings, cluster, context, indexes: Indexes::default() }
    }

    async fn action(
        &mut self,
        position: usize,
        source: &SinkRecord,
        bad: &mut BadRecords,
    ) -> Result<Option<Action>> {
        if is_skipped(&self.settings, &source.record) {
            return Ok(None);
        }
        if source.record.is_tombstone() && self.settings.on_null == OnNull::Fail {
            bad.report(position, "The value is null. Set behavior.on.null.values to delete or ignore")?;
            return Ok(None);
        }
        let target = self.indexes.target(&mut self.cluster, &self.settings, &self.context, source).await;
        match target.and_then(|target| Action::new(&self.settings, &target, position, source)) {
            Err(error) if error.kind() == ErrorKind::Data => self
                .skip(self.settings.on_invalid, "invalid_records", position, error.message(), bad)
                .map(|()| None),
            outcome => outcome.map(Some),
        }
    }

    /// Counts a record that is not written in the gauge `counter`.
    fn skip(
        &self,
        on_error: OnError,
        counter: &'static str,
        position: usize,
        why: &str,
        bad: &mut BadRecords,
    ) -> Result<()> {
        self.context.add_to_gauge(counter, 1);
        match on_error {
            OnError::Ignore => {}
            OnError::Warn => self.context.warn(format!("A record was skipped: {why}")),
            OnError::Report => bad.report(position, why)?,
        }
        Ok(())
    }

    async fn write(&mut self, actions: &[Action], bad: &mut BadRecords) -> Result<()> {
        // The last one is sent next.
        let mut requests = vec![Vec::from_iter(actions)];
        let mut retries = self.settings.retries;
        while let Some(mut request) = requests.pop().filter(|request| !request.is_empty()) {
            match self.send(&request, bad).await? {
                Remainder::Nothing => {}
                Remainder::Refused(error) if request.len() == 1 => {
                    self.malformed(request[0], error.message(), bad)?
                }
                Remainder::Refused(_) => requests.extend([request.split_off(request.len() / 2), request]),
                Remainder::Retry { actions, error, after } => {
                    if !retries.wait(after).await {
                        return Err(error);
                    }
                    requests.push(actions);
                }
            }
        }
        Ok(())
    }

    fn malformed(&self, action: &Action, why: &str, bad: &mut BadRecords) -> Result<()> {
        self.skip(self.settings.on_malformed, "malformed_documents", action.record, why, bad)
    }

    async fn send<'a>(&mut self, actions: &[&'a Action], bad: &mut BadRecords) -> Result<Remainder<'a>> {
        let body = Vec::from_iter(actions.iter().map(|action| action.lines.as_slice())).concat();
        let retry_all = |error, after| Ok(Remainder::Retry { actions: actions.to_vec(), error, after });
        let response = match self.cluster.bulk(body).await {
            Ok(response) if response.is_retriable() => {
                return retry_all(response.error(), response.retry_after());
            }
            Ok(response) if is_refused(&response) => return Ok(Remainder::Refused(response.error())),
            Err(error) if error.is_retriable() => return retry_all(error, None),
            outcome => outcome?.success()?,
        };
        let body = json(&response)?;
        let items = body["items"].as_array().filter(|items| items.len() == actions.len());
        let items = items
            .ok_or_else(|| response.unexpected("a bulk response", "it lacks an item for each action"))?;
        let (mut repeated, mut documents, mut outage) = (Vec::new(), HashSet::new(), None);
        for (&action, item) in actions.iter().zip(items) {
            let document = action.id.as_ref().map(|id| (&action.index, id));
            // A repeated action would undo the later ones of its document, so those are repeated too.
            if document.is_some_and(|document| documents.contains(&document)) {
                repeated.push(action);
                continue;
            }
            match outcome(action, item) {
                Outcome::Done => {}
                Outcome::Conflict(why) => {
                    self.skip(self.settings.on_conflict, "version_conflicts", action.record, &why, bad)?
                }
                Outcome::Malformed(why) => self.malformed(action, &why, bad)?,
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

/// A 400 without the server's kind of error comes from a proxy, and is no record's fault.
fn is_refused(response: &Response) -> bool {
    match response.status {
        StatusCode::PAYLOAD_TOO_LARGE => true,
        StatusCode::BAD_REQUEST => json(response).is_ok_and(|body| body["error"]["type"].is_string()),
        _ => false,
    }
}

fn outcome(action: &Action, item: &Value) -> Outcome {
    let item = item.as_object().and_then(|item| item.values().next()).unwrap_or(&Value::Null);
    let status = item["status"].as_u64().and_then(|status| u16::try_from(status).ok()).unwrap_or_default();
    if matches!((status, action.operation), (200..300, _) | (404, Operation::Delete)) {
        return Outcome::Done;
    }
    let (error, index) = (&item["error"], &action.index);
    let kind = error["type"].as_str().unwrap_or_default();
    let reasons =
        Vec::from_iter([error, &error["caused_by"]].into_iter().filter_map(|it| it["reason"].as_str()));
    let why = format!("The index {index} responded {status} {kind}: {}", reasons.join(": "));
    // A read-only, closed or deleted index is an outage, whatever its status is.
    let is_unavailable =
        matches!(kind, "cluster_block_exception" | "index_closed_exception" | "index_not_found_exception");
    match status {
        _ if is_unavailable || is_retriable(status) => Outcome::Failed(ConnectError::retriable(why)),
        // An update conflicts with a concurrent writer, and has not been applied.
        409 if action.operation == Operation::Update => Outcome::Failed(ConnectError::retriable(why)),
        409 => Outcome::Conflict(why),
        400 => Outcome::Malformed(why),
        _ => Outcome::Failed(ConnectError::fatal(why)),
    }
}
