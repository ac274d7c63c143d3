//! Makes the records of `produce` fit those that the topic has: it follows their partitioner, and
//! warns before the first record that their readers could not decode.

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::sync::mpsc;
use std::time::Duration;

use headwater_client::Record;
use headwater_serdes::{Frame, Part, block_on, id_header};
use headwater_topic_profile::{Doubt, KeyFormat, KeyPlacer, Partitioner, Placement, latest_schema};

use super::ProduceArguments;
use super::writer::Writer;
use crate::failure::Failure;

/// How long `produce` without a schema waits to learn whether the topic has one.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

pub struct Conventions<'a> {
    arguments: &'a ProduceArguments,
    /// The key of `--key`.
    fixed_key: Option<Vec<u8>>,
    /// The parts for which no record has lacked a schema id yet.
    unchecked_parts: Vec<Part>,
    has_key_subject: bool,
    has_sampled: bool,
    announces_partitioner: bool,
    placer: Option<KeyPlacer>,
    reported_doubts: BTreeSet<Doubt>,
}

impl<'a> Conventions<'a> {
    pub fn new(arguments: &'a ProduceArguments, fixed_key: Option<Vec<u8>>) -> Self {
        // Restored records have the bytes that their readers have always had.
        let unchecked_parts = if arguments.schema.restores_records() {
            Vec::new()
        } else {
            vec![Part::Key, Part::Value]
        };
        Self {
            arguments,
            fixed_key,
            unchecked_parts,
            has_key_subject: false,
            has_sampled: false,
            announces_partitioner: std::io::stderr().is_terminal(),
            placer: None,
            reported_doubts: BTreeSet::new(),
        }
    }

    /// Completes a record of the input, and sends it.
    pub async fn send(
        &mut self,
        writer: &mut Writer<'_>,
        line: u64,
        mut record: Record,
    ) -> Result<(), Failure> {
        let arguments = self.arguments;
        if writer.lines == 0 && !arguments.force.force {
            Box::pin(writer.require_no_owner(&arguments.server)).await?;
        }

        record.headers.extend_from_slice(&arguments.headers);
        record.headers.extend(arguments.null_headers.iter().map(|name| (name.clone(), None)));
        record.partition = arguments.partition.or(record.partition);
        record.key = self.fixed_key.clone().or(record.key);

        if let (Some(encoding), Some(key)) = (arguments.key_format, &mut record.key) {
            match encoding.encode(key) {
                Ok(encoded) => *key = encoded,
                Err(failure) => return writer.refuse(format!("line {line}: {failure}")).await,
            }
        }

        self.check_schemas(&record);
        if record.partition.is_none() {
            record.partition = self.partition(writer, line, record.key.as_deref()).await?;
        }
        writer.send(line, record).await
    }

    /// `None` leaves the choice to the producer.
    async fn partition(
        &mut self,
        writer: &mut Writer<'_>,
        line: u64,
        key: Option<&[u8]>,
    ) -> Result<Option<i32>, Failure> {
        let Some(key) = key else {
            if !self.arguments.round_robin {
                return Ok(None);
            }
            let count = writer.partition_count(0).await?.unsigned_abs();
            return Ok(Some((writer.lines % u64::from(count)) as i32));
        };

        if !std::mem::replace(&mut self.has_sampled, true) {
            self.placer = Box::pin(writer.key_placer()).await?;
            self.check_key_format(key);
        }

        if let Some(partitioner) = self.arguments.partitioner {
            return Ok(Some(partitioner.partition(key, writer.current_partition_count().await?)));
        }

        let placer = self
            .placer
            .as_mut()
            .filter(|it| it.sample().has_other_partitioner() && !writer.has_own_partitioner());
        let Some(placer) = placer else { return Ok(None) };
        if placer.needs_search(key) {
            Box::pin(writer.search(placer, key)).await?;
        }

        let count = writer.current_partition_count().await?;
        let Placement { partition, doubt } = placer.place(key, count);
        if let Some(doubt) = doubt
            && self.reported_doubts.insert(doubt)
        {
            let advice = match doubt {
                Doubt::SeveralPartitions => "",
                _ => " --partitioner chooses the partitions without this check.",
            };
            eprintln!("Warning: line {line}: {}{advice}", doubt.message());
        }

        // A key that the sample lacks may have been written with murmur2 before.
        if self.announces_partitioner
            && !placer.sample().contains(key)
            && partition != Partitioner::Murmur2.partition(key, count)
        {
            self.announces_partitioner = false;
            eprintln!(
                "Keys follow the topic's partitioner, not murmur2. --partitioner chooses one."
            );
        }
        Ok(Some(partition))
    }

    fn check_key_format(&self, key: &[u8]) {
        let is_chosen =
            self.arguments.key_format.is_some() || self.arguments.schema.restores_records();
        if is_chosen || self.has_key_subject || KeyFormat::of(key) != KeyFormat::Text {
            return;
        }

        let (found, flag) = match self.placer.as_ref().and_then(|it| it.sample().format()) {
            Some(KeyFormat::Int32) => ("are binary integers", "--key-format int32"),
            Some(KeyFormat::Int64) => ("are binary integers", "--key-format int64"),
            Some(KeyFormat::Schema) => ("have a schema id", "--key-schema SUBJECT"),
            _ => return,
        };
        eprintln!(
            "Warning: the keys are written as text, although the topic's keys {found}. {flag} \
             encodes them."
        );
    }

    fn check_schemas(&mut self, record: &Record) {
        let lacks_id = |part: &mut Part| {
            let bytes = if *part == Part::Key { &record.key } else { &record.value };
            bytes
                .as_ref()
                .is_some_and(|it| Frame::read(id_header(*part, &record.headers), it).is_err())
        };
        let parts = Vec::from_iter(self.unchecked_parts.extract_if(.., lacks_id));
        if parts.is_empty() {
            return;
        }

        let mut flags = Vec::new();
        for (part, subject) in subjects(self.arguments, parts) {
            self.has_key_subject |= part == Part::Key;
            flags.push(format!(
                "--{} {subject}",
                if part == Part::Key { "key-schema" } else { "schema" }
            ));
        }
        if !flags.is_empty() {
            eprintln!(
                "Warning: the records are written without the topic's schema, so its readers \
                 cannot decode them. {} encodes them.",
                flags.join(" ")
            );
        }
    }
}

/// The topic's subjects for these parts. A slow or failing registry is ignored, because producing
/// plain text does not need it.
fn subjects(arguments: &ProduceArguments, parts: Vec<Part>) -> Vec<(Part, String)> {
    let Ok(Some(registry)) = arguments.registry.find(&arguments.server) else { return Vec::new() };
    let topic = arguments.topic.name().to_owned();

    let (sender, receiver) = mpsc::sync_channel(1);
    std::thread::spawn(move || {
        let subject =
            |part| Some((part, block_on(latest_schema(&registry, &topic, part)).ok()??.subject));
        _ = sender.send(parts.into_iter().filter_map(subject).collect());
    });
    receiver.recv_timeout(LOOKUP_TIMEOUT).unwrap_or_default()
}
