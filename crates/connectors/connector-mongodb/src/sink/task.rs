//! The MongoDB sink task. It sends consecutive writes of the same type to the same collection as
//! one ordered write command, and identifies the records that the server rejects.

use std::collections::HashSet;
use std::ops::ControlFlow;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::silence::SilenceWatch;
use headwater_connector_api::{Context, Durable, PutContext, SinkRecord, SinkTask, async_trait};
use mongodb::Client;
use mongodb::bson::{
    Document, RawArrayBuf, RawDocumentBuf, doc, rawdoc, serialize_to_raw_document_buf,
};
use mongodb::options::{Acknowledgment, WriteConcern};

use super::key_forms::KeyForms;
use super::settings::{Settings, TopicSettings};
use super::write::{Command, Write};
use crate::connection::{Namespace, classify, code, invalid_bson, is_transient};
use crate::probe::silence_watch;

/// The maximum size of the statements in one write command: half of MongoDB's 16 MiB limit.
const MAX_COMMAND_BYTES: usize = 8 * 1024 * 1024;
const NAMESPACE_EXISTS: i32 = 48;
/// The MongoDB error codes with which a single invalid statement makes a whole write command fail:
/// `BadValue`, `FailedToParse`, `TypeMismatch`, `Overflow`, `InvalidBSON`, `InvalidNamespace` and
/// `BSONObjectTooLarge`.
const STATEMENT_CODES: [i32; 7] = [2, 9, 14, 15, 22, 73, 10334];
/// MongoDB error codes that would fail every write, not just one record: `Unauthorized`, and
/// exceeded Atlas or server quotas.
const TARGET_CODES: [i32; 3] = [13, 8000, 12501];

/// A MongoDB write operation, with the index of its record in the batch passed to the sink task's
/// `put`.
struct PlannedWrite<'a> {
    index: usize,
    record: &'a SinkRecord,
    settings: &'a TopicSettings,
    namespace: Namespace,
    write: Write,
    /// How many records from the start of the `put` batch are fully written once this write
    /// succeeds; `None` if the written records are not a prefix of the batch at that point.
    prefix: Option<usize>,
}

/// The result of a write command. Statements before a rejected one were applied, and those after it
/// were not.
enum Outcome {
    Written,
    Refused {
        statement: usize,
        message: String,
    },
    /// The server rejected the whole command without identifying the invalid statement. Nothing was
    /// applied.
    Rejected(String),
}

pub struct Task {
    settings: Settings,
    key_forms: KeyForms,
    writer: Writer,
}

struct Writer {
    client: Client,
    watch: SilenceWatch,
    write_concern: RawDocumentBuf,
    created_series: HashSet<Namespace>,
    command_count: u64,
    skips_bad_records: bool,
    context: Context,
}

impl Task {
    pub async fn start(settings: Settings, context: Context) -> Result<Self> {
        let mut watch = silence_watch(&settings.deployment);
        let client = watch.answer(settings.deployment.connect()).await??.client;
        // Default to a journaled majority write concern: Kafka offsets are committed after the
        // response, so a write must survive a failover and a crash.
        let mut concern: WriteConcern = client.write_concern().cloned().unwrap_or_default();
        if concern.w.is_none() {
            concern.w = Some(Acknowledgment::Majority);
            concern.journal.get_or_insert(true);
        }
        let write_concern = serialize_to_raw_document_buf(&concern).map_err(invalid_bson)?;
        Ok(Self {
            writer: Writer {
                client,
                watch,
                write_concern,
                created_series: HashSet::new(),
                command_count: 0,
                skips_bad_records: settings.skips_bad_records,
                context,
            },
            settings,
            key_forms: KeyForms::default(),
        })
    }
}

#[async_trait]
impl SinkTask for Task {
    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        let mut planned = Vec::with_capacity(records.len());
        for (index, record) in records.iter().enumerate() {
            let settings = self.settings.of_topic(&record.record.topic)?;
            if settings.identifies_by_key()
                && let Some(gap) = self.key_forms.check(record)
            {
                self.writer.context.report_gap(gap);
            }

            match settings.writes(record) {
                Ok((namespace, writes)) => {
                    planned.extend(writes.into_iter().map(|write| PlannedWrite {
                        index,
                        record,
                        settings,
                        namespace: namespace.clone(),
                        write,
                        prefix: None,
                    }));
                }
                Err(error) => self.writer.reject(put, index, record, error.message())?,
            }
        }

        // Group the writes by collection. The sort is stable, because the order within a collection
        // matters.
        planned.sort_by(|left, right| left.namespace.cmp(&right.namespace));
        let prefixes = prefixes(&Vec::from_iter(planned.iter().map(|it| it.index)));
        planned.iter_mut().zip(prefixes).for_each(|(planned, prefix)| planned.prefix = prefix);

        let is_same_command = |left: &PlannedWrite<'_>, right: &PlannedWrite<'_>| {
            left.namespace == right.namespace && left.write.command == right.write.command
        };
        for run in planned.chunk_by(is_same_command) {
            if self.writer.write_run(run, put).await?.is_break() {
                return Ok(put.defer());
            }
        }

        Ok(Durable::All)
    }
}

/// For each planned write, computes how many records at the start of the batch are fully written
/// once it completes ([`PlannedWrite::prefix`]). `indexes` holds each write's record index, in
/// execution order.
pub(super) fn prefixes(indexes: &[usize]) -> Vec<Option<usize>> {
    let ends = indexes.iter().scan(0, |end, index| {
        *end = (index + 1).max(*end);
        Some(Some(*end))
    });
    let mut prefixes = Vec::from_iter(ends);
    let mut first_unwritten = usize::MAX;
    for (prefix, index) in prefixes.iter_mut().zip(indexes).rev() {
        *prefix = prefix.filter(|end| *end <= first_unwritten);
        first_unwritten = first_unwritten.min(*index);
    }
    prefixes
}

impl Writer {
    fn reject(
        &self,
        put: &mut PutContext,
        index: usize,
        record: &SinkRecord,
        reason: &str,
    ) -> Result<()> {
        if !self.skips_bad_records {
            return put.report(index, reason);
        }
        self.context.warn_of_skipped_record(record, &format!("{reason} (mongo.errors.tolerance)"));
        self.context.add_to_gauge("skipped_records", 1);
        Ok(())
    }

    /// Sends a sequence of write statements to one MongoDB collection, in batches. Returns `Break`
    /// if the sink task's current `put` call must end.
    async fn write_run(
        &mut self,
        mut run: &[PlannedWrite<'_>],
        put: &mut PutContext,
    ) -> Result<ControlFlow<()>> {
        let settings = run[0].settings;
        if let Some(options) = &settings.time_series {
            self.create_series(&run[0].namespace, options).await?;
        }

        let mut limit = settings.batch_size;
        while !run.is_empty() {
            let mut bytes = 0;
            let fitting = run.iter().take(limit).take_while(|planned| {
                bytes += planned.write.statement.as_bytes().len();
                bytes <= MAX_COMMAND_BYTES
            });
            let count = fitting.count().max(1);

            let (done, refusal) = match self.send(&run[..count]).await? {
                Outcome::Written => (count, None),
                Outcome::Refused { statement, message } => {
                    (statement.min(count - 1) + 1, Some(message))
                }
                Outcome::Rejected(message) => {
                    (usize::from(count == 1), (count == 1).then_some(message))
                }
            };
            if let Some(message) = refusal {
                let PlannedWrite { index, record, .. } = run[done - 1];
                self.reject(put, index, record, &format!("MongoDB refuses the record: {message}"))?;
            }

            // Halve the bulk write size after a rejection and double it after a success, so that
            // many bad records do not cause the same statements to be resent repeatedly.
            limit = if done == count {
                (limit * 2).min(settings.batch_size)
            } else {
                (count / 2).max(1)
            };

            put.acknowledge(run[..done].iter().rev().find_map(|it| it.prefix).unwrap_or(0));
            let may_yield = run[..done].last().is_some_and(|it| it.prefix.is_some());
            run = &run[done..];

            self.command_count += 1;
            if let Some((_, pause)) =
                settings.rate_limit.filter(|(every, _)| self.command_count.is_multiple_of(*every))
            {
                if may_yield { put.back_off(pause).await } else { tokio::time::sleep(pause).await }
            }
            if may_yield && put.should_yield() {
                return Ok(ControlFlow::Break(()));
            }
        }

        Ok(ControlFlow::Continue(()))
    }

    async fn send(&mut self, writes: &[PlannedWrite<'_>]) -> Result<Outcome> {
        let namespace = &writes[0].namespace;
        let concern = self.write_concern.clone();
        let collection = namespace.collection.as_str();
        let statements = RawArrayBuf::from_iter(writes.iter().map(|it| &it.write.statement));
        let command = match writes[0].write.command {
            Command::Insert => {
                rawdoc! { "insert": collection, "documents": statements, "writeConcern": concern }
            }
            Command::Update => {
                rawdoc! { "update": collection, "updates": statements, "writeConcern": concern }
            }
            Command::Delete => {
                rawdoc! { "delete": collection, "deletes": statements, "writeConcern": concern }
            }
        };
        let (database, bytes) =
            (self.client.database(&namespace.database), command.as_bytes().len());
        match self.watch.answer_to(bytes, database.run_raw_command(command).into_future()).await? {
            Ok(response) => {
                self.report_partial_inserts(writes, &response);
                outcome(&response)
            }
            Err(error) if code(&error).is_some_and(|code| STATEMENT_CODES.contains(&code)) => {
                Ok(Outcome::Rejected(error.kind.to_string()))
            }
            Err(error) => Err(classify(&error)),
        }
    }

    /// Reports the documents that were created from a record with the marker of an unchanged value.
    fn report_partial_inserts(&self, writes: &[PlannedWrite<'_>], response: &Document) {
        let upserted = response.get_array("upserted").into_iter().flatten();
        let indexes = upserted.filter_map(|it| it.as_document()?.get_i32("index").ok());
        let inserted = indexes.filter_map(|index| writes.get(usize::try_from(index).ok()?));

        for PlannedWrite { namespace, record, .. } in inserted.filter(|it| it.write.is_partial) {
            let cause = format!(
                "A document was inserted into {namespace} from a record that has only a marker for \
                 an unavailable value, so it has the marker in place of that value."
            );
            let SinkRecord { partition, offset, .. } = record;
            let gap =
                Gap::new(GapSubject::Table(namespace.to_string()), kinds::UNAVAILABLE_VALUE, cause)
                    .at(format_args!("offset {offset} of {}-{}", partition.topic, partition.index))
                    .with_remedy("Take an incremental snapshot of the source table.");
            self.context.report_gap(gap);
        }
    }

    async fn create_series(&mut self, namespace: &Namespace, options: &Document) -> Result<()> {
        if self.created_series.insert(namespace.clone()) {
            tracing::info!(%namespace, "creating a time series collection unless it exists");
            let mut command = doc! { "create": &namespace.collection };
            command.extend(options.clone());
            let database = self.client.database(&namespace.database);
            match self.watch.answer(database.run_command(command).into_future()).await? {
                Err(error) if code(&error) != Some(NAMESPACE_EXISTS) => {
                    return Err(classify(&error));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// Classifies the response to a write command, which can report write errors even with `ok: 1`.
fn outcome(response: &Document) -> Result<Outcome> {
    let describe = |error: &Document| {
        (
            error.get_i32("code").unwrap_or_default(),
            error.get_str("errmsg").unwrap_or_default().to_owned(),
        )
    };
    let failure = |(code, message): (i32, String)| {
        let message = format!("MongoDB: error {code}: {message}");
        if is_transient(code) {
            ConnectError::retriable(message)
        } else {
            ConnectError::fatal(message)
        }
    };

    if let Ok(error) = response.get_document("writeConcernError") {
        return Err(failure(describe(error)));
    }

    let errors = response.get_array("writeErrors").ok();
    let Some(error) = errors.and_then(|errors| errors.first()?.as_document()) else {
        return Ok(Outcome::Written);
    };

    match describe(error) {
        (code, message) if is_transient(code) || TARGET_CODES.contains(&code) => {
            Err(failure((code, message)))
        }
        (_, message) => Ok(Outcome::Refused {
            statement: error.get_i32("index").unwrap_or_default() as usize,
            message,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_inside_a_successful_response_is_not_a_bad_record() {
        let is_retriable = |response| outcome(&response).err().map(|error| error.is_retriable());
        assert_eq!(
            is_retriable(doc! { "writeErrors": [{ "index": 0, "code": 11602 }] }),
            Some(true)
        );
        assert_eq!(
            is_retriable(doc! {
                "writeErrors": [{ "index": 0, "code": 11000 }],
                "writeConcernError": { "code": 64 }
            }),
            Some(true)
        );
        assert_eq!(is_retriable(doc! { "writeErrors": [{ "index": 0, "code": 13 }] }), Some(false));
        assert!(matches!(
            outcome(&doc! { "writeErrors": [{ "index": 3, "code": 11000 }] }),
            Ok(Outcome::Refused { statement: 3, .. })
        ));
    }
}
