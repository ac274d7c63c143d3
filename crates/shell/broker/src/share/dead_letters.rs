//! Writes dead letters (KIP-1191), with the headers and settings of Kafka 4.4.
//!
//! The broker writes dead letters with its own permissions, so a topic that a group names must have
//! the configured name prefix and `errors.deadletterqueue.group.enable`. A source's default topic
//! needs neither, and its letters also have their records' headers.
//!
//! Letters are written with `acks=all` to the source partition's index modulo the partition count.
//! After a failure all are written again, so duplicates are possible.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::dead_letters::{DEFAULT_TOPIC_SETTINGS, is_default_topic};
use headwater_base::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, Principal, TopicIdPartition};
use headwater_log::ReadMode;
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::messages::create_topics_request::{
    CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};
use headwater_records::{BatchBuilder, BatchOptions, Header, Record};
use headwater_remote::RemoteLogManager;
use headwater_runtime::sync::select2;
use headwater_share::DeadLetter;
use headwater_storage::partition::{FetchBound, ParkedFetch, Partition, ReadRequest};

use super::batches::{Walk, WalkError};
use super::settings::DeadLetterTopic;
use super::{LeaderSharePartition, ShareContext};
use crate::inter_broker::{InternalProducer, PRODUCE_TIMEOUT};

const CONSENT: &str = "errors.deadletterqueue.group.enable";
/// The approximate size of a batch of dead-letter records, and of one read from the source
/// partition.
const BATCH_BYTES: usize = 256 * 1024;
/// The approximate size of a dead-letter record's headers.
const HEADER_BYTES: usize = 256;
/// The interval at which a read that is waiting for a remote storage download is retried, even if
/// no completion notification arrives.
const DOWNLOAD_RECHECK: Duration = Duration::from_millis(500);
/// The pause between attempts to write to a topic that has just been created.
const NEW_TOPIC_RECHECK: Duration = Duration::from_millis(50);

/// What a dead letter copies from its record.
#[derive(Default)]
struct Content {
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
    headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

impl Content {
    fn of(record: &Record<'_>) -> Self {
        Self {
            key: record.key.map(Vec::from),
            value: record.value.map(Vec::from),
            headers: record.headers().map(|it| (it.key.into(), it.value.map(Vec::from))).collect(),
        }
    }

    fn bytes(&self) -> usize {
        let length = |part: &Option<Vec<u8>>| part.as_ref().map_or(0, Vec::len);
        let headers = self.headers.iter().map(|(key, value)| key.len() + length(value));
        length(&self.key) + length(&self.value) + headers.sum::<usize>()
    }
}

/// The contents that one log read found for dead-lettering, by offset, and the end of the
/// offset range that the read covered.
type RecordsByOffset = (BTreeMap<Offset, Content>, Offset);

/// A write to a dead-letter topic failed.
#[derive(Debug, thiserror::Error)]
#[error("{topic}: {cause}")]
pub(super) struct DeadLetterError {
    pub(super) topic: String,
    pub(super) cause: WriteError,
}

/// Why dead letters cannot be written.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    #[error("the name does not start with \"{prefix}\", or is that of an internal topic")]
    ForbiddenName { prefix: String },
    #[error("the topic does not exist")]
    UnknownTopic,
    #[error("the topic does not have {CONSENT}=true")]
    NotEnabled,
    #[error(
        "{0} has configured this topic and can read it, but lacks READ on the records' own topic; \
         grant that, or set errors.deadletterqueue.topic.name as another user"
    )]
    OwnerDenied(Principal),
    #[error("the controller is not available to create the topic")]
    NoController,
    #[error("cannot create the topic: {}: {message}", .code.name())]
    Create { code: ErrorCode, message: String },
    #[error("the high watermark is behind")]
    AboveHighWatermark,
    #[error("cannot read the record: {}", .0.name())]
    Fetch(ErrorCode),
    #[error("cannot read the record: {0:?}")]
    Read(WalkError),
    #[error("{}", .0.name())]
    Produce(ErrorCode),
}

struct DeadLetterRecord<'a> {
    offset: Offset,
    due: &'a DeadLetter,
    /// The record's content; `None` if the group does not copy records, or the record is no
    /// longer in the log.
    copy: Option<Content>,
}

struct Writer<'a> {
    source: &'a LeaderSharePartition,
    topic: &'a DeadLetterTopic,
    destination: TopicIdPartition,
}

/// Writes a dead-letter record for each offset, and returns when all are committed.
///
/// The brokers learn of a new default topic a moment after its creation. That is no failure: it
/// would raise a warning, and the record would be delivered again if the last consumer left.
pub(super) async fn write(
    source: &LeaderSharePartition,
    topic: &DeadLetterTopic,
    due: &[DeadLetter],
) -> Result<(), WriteError> {
    use ErrorCode::{NotLeaderOrFollower, UnknownTopicId, UnknownTopicOrPartition};

    let server = &source.context.server;
    let is_new = topic.is_default && server.image().topics.by_name(&topic.name).is_none();
    let deadline = server.runtime.now() + PRODUCE_TIMEOUT;
    loop {
        let outcome = write_once(source, topic, due).await;
        let is_early = match &outcome {
            Err(WriteError::UnknownTopic) => true,
            Err(WriteError::Produce(code)) => {
                [NotLeaderOrFollower, UnknownTopicId, UnknownTopicOrPartition].contains(code)
            }
            _ => false,
        };
        if !(is_new && is_early) || server.runtime.now() >= deadline {
            return outcome;
        }
        server.runtime.sleep(NEW_TOPIC_RECHECK).await;
    }
}

async fn write_once(
    source: &LeaderSharePartition,
    topic: &DeadLetterTopic,
    due: &[DeadLetter],
) -> Result<(), WriteError> {
    let authorizer = &source.context.server.authorizer;
    if let Some(owner) = topic.owner.as_ref().filter(|_| topic.copies_records)
        && owner.gains_access(authorizer, &source.log.name.topic, &topic.name)
    {
        return Err(WriteError::OwnerDenied(owner.principal.clone()));
    }

    let writer = Writer { source, topic, destination: destination(source, topic).await? };

    let mut letters = Vec::new();
    let mut bytes = 0;
    // Cache the source records from the last log read, with the offset range that it covered.
    let mut copies = BTreeMap::new();
    let mut covered = Offset::ZERO..Offset::ZERO;

    for due in due {
        for offset in (due.first_offset.0..=due.last_offset.0).map(Offset) {
            if topic.copies_records && !covered.contains(&offset) {
                (copies, covered.end) = await_records(source, offset).await?;
                covered.start = offset;
            }

            let copy = copies.remove(&offset);
            bytes += HEADER_BYTES + copy.as_ref().map_or(0, Content::bytes);
            letters.push(DeadLetterRecord { offset, due, copy });

            if bytes >= BATCH_BYTES {
                writer.send(&std::mem::take(&mut letters)).await?;
                bytes = 0;
            }
        }
    }

    writer.send(&letters).await
}

fn is_allowed_name(name: &str, prefix: &str) -> bool {
    name.starts_with(prefix) && !name.starts_with("__")
}

impl ShareContext {
    /// Whether brokers may write dead letters to a topic.
    pub(crate) fn accepts_dead_letters(&self, topic: &str) -> bool {
        if is_default_topic(topic) {
            return true;
        }

        let image = self.server.image();
        let resource = ConfigResource { kind: ResourceType::TOPIC, name: topic.into() };
        is_allowed_name(topic, &self.server.config.groups().share.dead_letter_topic_prefix)
            && image
                .configs
                .value(&resource, CONSENT)
                .is_some_and(|it| it.trim().eq_ignore_ascii_case("true"))
    }
}

/// The target partition in the dead-letter topic, if that topic may be used. Creates the topic if
/// it is the default one, or if the broker's settings allow it.
async fn destination(
    source: &LeaderSharePartition,
    topic: &DeadLetterTopic,
) -> Result<TopicIdPartition, WriteError> {
    let (context, name) = (&source.context, &topic.name);
    let settings = context.server.config.groups();
    let prefix = &settings.share.dead_letter_topic_prefix;
    // A group that could name a default topic would show its records to another source's readers.
    if !topic.is_default && (!is_allowed_name(name, prefix) || is_default_topic(name)) {
        return Err(WriteError::ForbiddenName { prefix: prefix.clone() });
    }
    // A later topic with the source's name, and so its readers, would inherit the letters.
    let current_image = || {
        let image = context.server.image();
        let is_orphan = topic.is_default && image.topics.by_id(source.key.topic_id).is_none();
        if is_orphan { Err(WriteError::Fetch(ErrorCode::UnknownTopicId)) } else { Ok(image) }
    };
    if (topic.is_default || settings.share.create_dead_letter_topics)
        && current_image()?.topics.by_name(name).is_none()
    {
        create(context, definition(source, topic)).await?;
    }

    let image = current_image()?;
    let found = image.topics.by_name(name).ok_or(WriteError::UnknownTopic)?;
    if !context.accepts_dead_letters(name) {
        return Err(WriteError::NotEnabled);
    }
    let count = i32::try_from(found.partition_count()).unwrap_or(i32::MAX).max(1);
    let partition = PartitionIndex(source.key.partition.0 % count);
    Ok(TopicIdPartition { topic_id: found.id, partition })
}

/// A named topic gets the cluster's defaults. A default topic has one partition, and as many
/// replicas as its source.
fn definition(source: &LeaderSharePartition, topic: &DeadLetterTopic) -> CreatableTopic {
    let config = |(name, value): (&str, &str)| CreatableTopicConfig {
        name: name.to_owned(),
        value: Some(value.to_owned()),
    };
    let named = CreatableTopic {
        name: topic.name.clone(),
        num_partitions: -1,
        replication_factor: -1,
        configs: vec![config((CONSENT, "true"))],
        ..CreatableTopic::default()
    };
    if !topic.is_default {
        return named;
    }

    let image = source.context.server.image();
    let partition = image.topics.partition(source.key.topic_id, source.key.partition);
    let replicas = partition.map(|it| it.replicas.len() - it.adding_replicas.len());
    CreatableTopic {
        num_partitions: 1,
        replication_factor: replicas.and_then(|it| i16::try_from(it).ok()).unwrap_or(-1),
        configs: DEFAULT_TOPIC_SETTINGS.map(config).into(),
        ..named
    }
}

async fn create(context: &ShareContext, topic: CreatableTopic) -> Result<(), WriteError> {
    let request = CreateTopicsRequest { topics: vec![topic], ..CreateTopicsRequest::default() };
    let created =
        context.server.runtime.timeout(PRODUCE_TIMEOUT, context.server.quorum.ask(request)).await;
    let response = created.ok().and_then(Result::ok).ok_or(WriteError::NoController)?;
    match response
        .topics
        .into_iter()
        .map(|it| (ErrorCode::from_code(it.error_code), it.error_message))
        .next()
    {
        None | Some((ErrorCode::None | ErrorCode::TopicAlreadyExists, _)) => Ok(()),
        Some((code, message)) => {
            Err(WriteError::Create { code, message: message.unwrap_or_default() })
        }
    }
}

/// Reads the original records for dead letters, waiting if they must be downloaded from remote
/// storage. Failing instead would restart the dead-letter write, which might never find all its
/// records cached at once.
async fn await_records(
    source: &LeaderSharePartition,
    from: Offset,
) -> Result<RecordsByOffset, WriteError> {
    let context = &source.context;
    let parked = Arc::new(ParkedFetch::default());
    loop {
        let log = Arc::clone(&source.log);
        let remote = context.remote.clone();
        let park = Arc::clone(&parked);
        if let Some(copies) = context
            .cold_reads
            .run(move || read_records(remote.as_deref(), &log, from, &park))
            .await?
        {
            return Ok(copies);
        }
        select2(parked.progress.notified(), context.server.runtime.sleep(DOWNLOAD_RECHECK)).await;
    }
}

/// Reads the records to copy to a dead-letter topic, starting at offset `from`. Returns `None`
/// while they are being downloaded from remote storage. May block on the disk.
fn read_records(
    remote: Option<&RemoteLogManager>,
    log: &Arc<Partition>,
    from: Offset,
    park: &Arc<ParkedFetch>,
) -> Result<Option<RecordsByOffset>, WriteError> {
    let request = ReadRequest {
        from,
        max_bytes: BATCH_BYTES as u64,
        min_one_batch: true,
        bound: FetchBound::HighWatermark,
        from_follower: false,
        current_leader_epoch: LeaderEpoch::NONE,
        last_fetched_epoch: LeaderEpoch::NONE,
    };

    let read =
        RemoteLogManager::read(remote, log, ReadMode::MayWait, &request, remote.and(Some(park)))
            .expect("the read may wait");
    if remote.is_some() {
        log.unpark(park);
    }

    let mut records = BTreeMap::new();
    let mut end = Offset(from.0 + 1);
    let slice = match (read.error, read.slice) {
        (ErrorCode::None, Some(slice)) => slice,
        _ if read.is_downloading => return Ok(None),
        // Fail if the high watermark has not reached the record: a new leader may not know yet that
        // it is committed.
        (ErrorCode::None, None) if from >= read.high_watermark => {
            return Err(WriteError::AboveHighWatermark);
        }
        (ErrorCode::None | ErrorCode::OffsetOutOfRange, _) => return Ok(Some((records, end))),
        (error, _) => return Err(WriteError::Fetch(error)),
    };

    let mut walk = Walk::new(&slice, None, log.settings().topic.max_message_bytes);
    let mut copy = || -> Result<(), WalkError> {
        while let Some(header) = walk.next_header()? {
            end = header.next_offset();
            if !header.is_control() {
                walk.records(|it| drop(records.insert(it.offset, Content::of(&it))))?;
            }
        }
        Ok(())
    };

    match copy() {
        // If the original record is corrupt, still write its dead-letter record, but without the
        // key and value.
        Ok(()) | Err(WalkError::Corrupt(_)) => Ok(Some((records, end))),
        Err(error) => Err(WriteError::Read(error)),
    }
}

impl Writer<'_> {
    /// Sends dead-letter records, halving a batch that is too large for the topic. A single
    /// oversized record is sent without the original key and value.
    async fn send(&self, letters: &[DeadLetterRecord<'_>]) -> Result<(), WriteError> {
        let mut parts = vec![(letters, true)];
        while let Some((part, with_copies)) = parts.pop() {
            if part.is_empty() {
                continue;
            }
            match self.produce(self.batch(part, with_copies)).await {
                Ok(()) => self.source.context.metrics.dead_letters.add_shared(part.len() as u64),
                Err(ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge) if with_copies => {
                    let (first, second) = part.split_at(part.len() / 2);
                    parts.extend([(second, part.len() > 1), (first, true)]);
                }
                Err(error) => return Err(WriteError::Produce(error)),
            }
        }
        Ok(())
    }

    fn batch(&self, letters: &[DeadLetterRecord<'_>], with_copies: bool) -> Vec<u8> {
        let source = self.source;
        let now_ms = self.source.now().wall_ms;
        let partition = source.key.partition.0.to_string();
        let mut builder = BatchBuilder::new(BatchOptions::default());
        // Add the source topic id and leader epoch as headers, so that a reader can check whether
        // the source offset still holds the same record.
        let topic_id = source.key.topic_id.to_string();
        let leader_epoch = source.leader_epoch.0.to_string();
        for DeadLetterRecord { offset, due, copy } in letters {
            let offset = offset.0.to_string();
            let count = due.delivery_count.to_string();
            let headers = [
                ("__dlq.errors.topic", source.log.name.topic.as_str()),
                ("__dlq.errors.partition", &partition),
                ("__dlq.errors.offset", &offset),
                ("__dlq.errors.group", &source.key.group),
                ("__dlq.errors.delivery.count", &count),
                ("__dlq.errors.message", due.cause.message()),
                ("__dlq.errors.topic.id", &topic_id),
                ("__dlq.errors.leader.epoch", &leader_epoch),
            ];
            let added = headers
                .map(|(key, value)| Header { key: key.as_bytes(), value: Some(value.as_bytes()) });

            let nothing = Content::default();
            let copy = copy.as_ref().filter(|_| with_copies).unwrap_or(&nothing);
            // The added headers come last, so that a record's own cannot take their place.
            let own = copy.headers.iter().filter(|_| self.topic.is_default);
            let own = own.map(|(key, value)| Header { key, value: value.as_deref() });
            let headers = Vec::from_iter(own.chain(added));
            builder.append(now_ms, copy.key.as_deref(), copy.value.as_deref(), &headers);
        }
        builder.build()
    }

    async fn produce(&self, batch: Vec<u8>) -> Result<(), ErrorCode> {
        let context = &self.source.context;
        let producer = InternalProducer {
            runtime: &context.server.runtime,
            config: context.server.config.file(),
            image: &context.server.image(),
            partitions: &context.partitions,
            sender: &context.leader_sender,
        };
        producer.produce(&self.topic.name, self.destination, batch).await
    }
}
