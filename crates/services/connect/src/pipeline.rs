//! Applies the transforms and converters to each record between a connector and Kafka.
//!
//! Each record consumes tokio's cooperative scheduling budget, so that a large batch does not delay
//! REST requests and the herder.

use std::collections::HashSet;
use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_connect_data::change_event::{
    envelope, is_event_header, is_update, primary_key, truncated_table,
};
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{
    ConnectError, ErrorKind, ErrorTolerance, Header, Record, Result, SchemaAndValue, Value, Written,
};
use headwater_connector_api::{Choice, Context};
use tokio::task::coop::consume_budget;

use crate::capture::REPEATED_HEADER;
use crate::changed_input::{InputChecks, TextCheck};
use crate::config::ConnectorConfig;
use crate::converters::{self, Part, TaskConverter};
use crate::encoded::{EncodedRecord, EncodedRecords, Span};
use crate::losses::LossReporter;
use crate::settings::WorkerConfig;

/// A record's processing error, with the failed stage and class for the dead-letter headers.
pub(crate) struct StageError {
    pub stage: &'static str,
    pub class: &'static str,
    pub error: ConnectError,
}

impl StageError {
    /// Explains an unreadable key that ends with the start of a time window around its record.
    fn naming_window(self, key: Option<&[u8]>, timestamp_ms: i64) -> Self {
        const MAX_WINDOW_MS: i64 = 366 * 86_400_000;
        let starts_ms = timestamp_ms.saturating_sub(MAX_WINDOW_MS)..=timestamp_ms;
        let start_ms = key.and_then(<[u8]>::last_chunk).map(|it| i64::from_be_bytes(*it));
        if !self.is_fault_of_record() || !start_ms.is_some_and(|it| starts_ms.contains(&it)) {
            return self;
        }

        let hint = "The key seems to end with a time window, which no converter reads. In SQL, use \
                    a materialized view that groups by DATE_TRUNC or DATE_BIN";
        Self { error: self.error.context(hint), ..self }
    }

    /// Whether the record itself caused the error, and so may be skipped. An outage, a refused
    /// authentication or an invalid setting would fail every record.
    pub(crate) fn is_fault_of_record(&self) -> bool {
        self.error.kind() == ErrorKind::Data
    }
}

/// A source record after the transforms, before and after the converters.
pub(crate) struct ReadBack {
    pub sent: Record,
    pub received: Record,
}

pub(crate) struct Pipeline {
    transforms: TransformChain,
    key: TaskConverter,
    value: TaskConverter,
    header: TaskConverter,
    /// `None` outside a task.
    losses: Option<LossReporter>,
    /// The topics from which a sink that tolerates errors has decoded a change event.
    event_topics: Option<HashSet<Arc<str>>>,
    /// Whether the last decoded record was the change event of an update before the transforms, or
    /// a row that a repair has repeated.
    has_decoded_update: bool,
    text_check: TextCheck,
    input_checks: InputChecks,
    /// The setting that the last decoded record needs because of those checks.
    pub decoded_choice: Option<&'static Choice>,
    /// See [`Self::take_refused_topic`].
    refused_topic: Option<Arc<str>>,
}

type StageResult<T> = std::result::Result<T, StageError>;

impl Pipeline {
    pub(crate) fn new(worker: &WorkerConfig, connector: &ConnectorConfig) -> Result<Self> {
        let converter = |part| converters::create(worker, connector.properties(), part);
        Ok(Self {
            transforms: TransformChain::new(connector.properties())?,
            key: converter(Part::Key)?,
            value: converter(Part::Value)?,
            header: converter(Part::Header)?,
            losses: None,
            event_topics: None,
            has_decoded_update: false,
            text_check: TextCheck::new(connector),
            input_checks: InputChecks::default(),
            decoded_choice: None,
            refused_topic: None,
        })
    }

    /// A pipeline that reports to a task's `context` which values it changes.
    pub(crate) fn of_task(
        worker: &WorkerConfig,
        connector: &ConnectorConfig,
        context: &Context,
    ) -> Result<Self> {
        let is_tolerant = connector.common.tolerance == ErrorTolerance::All;
        Ok(Self {
            losses: Some(LossReporter::new(context.clone())),
            event_topics: is_tolerant.then(HashSet::new),
            ..Self::new(worker, connector)?
        })
    }

    /// Whether a skipped record is a change event. Its converter may have failed, so its topic's other
    /// records count too.
    pub(crate) fn is_change_event(&self, skipped: &ConsumedRecord<'_>) -> bool {
        skipped.headers().any(|(name, _)| is_event_header(name))
            || self.event_topics.as_ref().is_some_and(|topics| topics.contains(skipped.topic))
    }

    /// Transforms and serializes a source record, and appends it to `out` unless a transform drops
    /// it.
    pub(crate) async fn encode(
        &mut self,
        index: usize,
        mut record: Record,
        out: &mut EncodedRecords,
    ) -> StageResult<()> {
        consume_budget().await;

        let mut source_offset = record.offset;
        if !self.transforms.is_empty() {
            let origin = source_offset.map(|_| (Arc::clone(&record.topic), record.partition));
            let Some(transformed) = self.transform(record)? else { return Ok(()) };
            record = transformed;
            if origin.is_some_and(|(topic, partition)| {
                topic != record.topic || partition != record.partition
            }) {
                source_offset = None;
            }
        }

        if let Some(losses) = &mut self.losses {
            let (stage, class) = (self.value.part.stage(), self.value.class);
            if let Err(error) = losses.check_write(&self.value, &record) {
                self.refused_topic = Some(record.topic);
                return Err(StageError { stage, class, error });
            }
        }

        let topic = record.topic;
        let bytes = &mut out.bytes;
        // Change events all have the same headers, which are then encoded once for each batch.
        if !are_shared(&record.headers, &out.last_headers.0) {
            let start = out.headers.len();
            for header in &record.headers {
                let value = serialize(&mut self.header, &topic, &header.value, bytes).await?;
                out.headers.push((Arc::clone(&header.key), value));
            }
            out.last_headers = (record.headers, start..out.headers.len());
        }
        let headers = out.last_headers.1.clone();
        let mut note_refusal = |failure: &StageError| {
            self.refused_topic = failure.is_fault_of_record().then(|| Arc::clone(&topic));
        };
        let key = serialize(&mut self.key, &topic, &record.key, bytes).await;
        let key = key.inspect_err(&mut note_refusal)?;
        let value = serialize(&mut self.value, &topic, &record.value, bytes).await;
        let value = value.inspect_err(note_refusal)?;

        let (partition, timestamp_ms) = (record.partition, record.timestamp_ms);
        out.records.push(EncodedRecord {
            index,
            topic,
            partition,
            source_offset,
            timestamp_ms,
            key,
            value,
            headers,
        });
        Ok(())
    }

    /// After an error of [`Self::encode`], the topic to which the transforms have routed the record,
    /// if a converter cannot represent its key or value.
    pub(crate) fn take_refused_topic(&mut self) -> Option<Arc<str>> {
        self.refused_topic.take()
    }

    /// Deserializes and transforms a consumed record for a sink; `None` if a transform drops it.
    pub(crate) async fn decode(
        &mut self,
        topic: &Arc<str>,
        consumed: &ConsumedRecord<'_>,
    ) -> StageResult<Option<Record>> {
        consume_budget().await;
        let key = deserialize(&mut self.key, consumed, consumed.key()).await;
        let key =
            key.map_err(|failure| failure.naming_window(consumed.key(), consumed.timestamp()))?;
        let value = deserialize(&mut self.value, consumed, consumed.value()).await?;
        for (converter, bytes, read) in
            [(&self.key, consumed.key(), &key), (&self.value, consumed.value(), &value)]
        {
            let (stage, class) = (converter.part.stage(), converter.class);
            let checked = self.text_check.apply(converter, bytes, read);
            checked.map_err(|error| StageError { stage, class, error })?;
        }

        let checks = self.input_checks;
        self.decoded_choice = checks
            .choice(&self.key, consumed.key(), &key)
            .or_else(|| checks.choice(&self.value, consumed.value(), &value));

        let mut record = Record::new(Arc::clone(topic), key, value);
        for (name, bytes) in consumed.headers() {
            let value = deserialize(&mut self.header, consumed, bytes).await?;
            let value = checks.header(&self.header, bytes, value);
            self.decoded_choice =
                self.decoded_choice.or(checks.choice(&self.header, bytes, &value));
            record.headers.push(Header::new(String::from_utf8_lossy(name), value));
        }
        (record.partition, record.offset) = (Some(consumed.partition), Some(consumed.offset()));
        record.timestamp_ms = Some(consumed.timestamp()).filter(|timestamp| *timestamp >= 0);

        self.has_decoded_update = is_update(&record) || record.header(REPEATED_HEADER).is_some();
        if let Some(topics) = &mut self.event_topics
            && envelope(&record).is_some()
        {
            topics.insert(Arc::clone(topic));
        }
        self.transform(record)
    }

    /// Makes [`Self::decode`] set `decoded_choice`.
    pub(crate) fn check_input(&mut self, checks: InputChecks) {
        self.input_checks = checks;
        if checks.needs_losses() {
            self.key.watch_reads();
            self.value.watch_reads();
        }
    }

    /// Whether [`Self::decode`] can neither change nor refuse a record that the converters of its
    /// key and its value accept.
    pub(crate) fn only_converts(&self) -> bool {
        let infallible = [".SimpleHeaderConverter", ".StringConverter", ".ByteArrayConverter"];
        self.transforms.is_empty() && infallible.iter().any(|it| self.header.class.ends_with(it))
    }

    pub(crate) fn has_decoded_update(&self) -> bool {
        self.has_decoded_update
    }

    /// Deserializes the key and value of a record that a source connector has produced.
    pub(crate) async fn read(&mut self, consumed: &ConsumedRecord<'_>) -> Result<Record> {
        consume_budget().await;
        let key = self.key.deserialize(consumed, consumed.key()).await?;
        Ok(Record::new(
            consumed.topic,
            key,
            self.value.deserialize(consumed, consumed.value()).await?,
        ))
    }

    /// Transforms, serializes and deserializes a source record, giving what [`Self::read`] would
    /// return for it; `None` if a transform drops it. No schema is registered.
    pub(crate) async fn read_back(&mut self, record: Record) -> Result<Option<ReadBack>> {
        consume_budget().await;
        let Some(record) = self.transform(record).map_err(|failure| failure.error)? else {
            return Ok(None);
        };
        let key = self.key.read_back(&record.topic, &record.key).await?;
        let value = self.value.read_back(&record.topic, &record.value).await?;
        let received = Record::new(Arc::clone(&record.topic), key, value);
        Ok(Some(ReadBack { sent: record, received }))
    }

    /// The topic to which the transforms route a source record; its own if they drop or reject it.
    pub(crate) fn topic_of(&mut self, record: &Record) -> Arc<str> {
        let routed = self.transforms.apply(record.clone()).ok().flatten();
        routed.map_or_else(|| Arc::clone(&record.topic), |routed| routed.topic)
    }

    /// Whether a source record has the key of a captured table, and the transforms leave it in its
    /// topic with a key that cannot be null. `None` if they drop or reject it, and for a truncate
    /// event, which never has a key.
    pub(crate) fn is_keyed_row(&mut self, record: &Record) -> Option<bool> {
        if primary_key(record).is_none() {
            return truncated_table(record).is_none().then_some(false);
        }

        let sent = self.transforms.apply(record.clone()).ok()??;
        Some(sent.topic == record.topic && sent.key.schema.is_some_and(|it| !it.is_optional()))
    }

    fn transform(&mut self, record: Record) -> StageResult<Option<Record>> {
        let transformed = match &mut self.losses {
            Some(losses) if !self.transforms.is_empty() => {
                losses.transform(&mut self.transforms, record)
            }
            _ => self.transforms.apply(record),
        };
        transformed.map_err(|(class, error)| StageError { stage: "TRANSFORMATION", class, error })
    }
}

/// Whether both lists are clones of the same string headers. Equality would cost more, and would not
/// imply equal bytes: 0.0 equals -0.0.
fn are_shared(left: &[Header], right: &[Header]) -> bool {
    let is_shared = |(left, right): (&Header, &Header)| {
        let (Value::String(text), Value::String(other)) = (&left.value.value, &right.value.value)
        else {
            return false;
        };
        let schemas = left.value.schema.as_ref().zip(right.value.schema.as_ref());
        Arc::ptr_eq(&left.key, &right.key)
            && Arc::ptr_eq(text, other)
            && schemas.is_some_and(|(left, right)| left.is_same(right))
    };
    left.len() == right.len() && left.iter().zip(right).all(is_shared)
}

async fn serialize(
    converter: &mut TaskConverter,
    topic: &str,
    data: &SchemaAndValue,
    out: &mut Vec<u8>,
) -> StageResult<Span> {
    let start = out.len();
    match converter.serialize(topic, data, out).await {
        Ok(written) => Ok((written == Written::Bytes).then_some(start..out.len())),
        Err(error) => {
            Err(StageError { stage: converter.part.stage(), class: converter.class, error })
        }
    }
}

async fn deserialize(
    converter: &mut TaskConverter,
    consumed: &ConsumedRecord<'_>,
    bytes: Option<&[u8]>,
) -> StageResult<SchemaAndValue> {
    let outcome = converter.deserialize(consumed, bytes).await;
    outcome.map_err(|error| StageError {
        stage: converter.part.stage(),
        class: converter.class,
        error,
    })
}
