//! One redrive pass over a dead-letter topic. A preview selects the same records as a real run, but
//! has no [`Sender`] to produce them.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};

use headwater_client::shared::{BaseConfig, ConsumerRecord};
use headwater_client::{Error, ErrorCode, ErrorKind, Record, Result, Uuid};

use crate::ledger::Ledger;
use crate::letter::{Identity, Letter, redrive_count};
use crate::reader::Reader;
use crate::report::{NotSent, Progress, Report, SkipReason};
use crate::sender::Sender;
use crate::sources::Sources;
use crate::topics::Topics;
use crate::{Options, about, content};

/// Reports what [`execute`] would do, and writes nothing. `on_progress` is called at least after
/// each poll, and can end the run.
///
/// # Errors
/// The topic does not exist, [`Options::to`] cannot receive records, or a request has failed.
pub async fn preview(
    clients: &BaseConfig,
    topic: &str,
    options: &Options,
    mut on_progress: impl FnMut(Progress) -> ControlFlow<()>,
) -> Result<Report> {
    Run::start(clients, topic, options, false).await?.finish(&mut on_progress).await
}

/// Redrives the selected dead letters that no earlier run has redriven. `on_progress` is called as
/// the run proceeds, and after each transaction.
///
/// # Errors
/// As [`preview`], and [`Error::is_fenced`] if another run on the topic has started. What was
/// committed stays sent.
pub async fn execute(
    clients: &BaseConfig,
    topic: &str,
    options: &Options,
    mut on_progress: impl FnMut(Progress) -> ControlFlow<()>,
) -> Result<Report> {
    Run::start(clients, topic, options, true).await?.finish(&mut on_progress).await
}

struct Run<'a> {
    topic: &'a str,
    topic_id: Uuid,
    options: &'a Options,
    topics: Topics,
    reader: Reader,
    sources: Sources,
    ledger: Ledger,
    sender: Option<Sender>,
    report: Report,
}

/// How the original record of a dead letter was obtained.
#[derive(Clone, Copy, PartialEq)]
enum Origin {
    Exact,
    UnverifiedOffset,
    CopyWithoutHeaders,
}

fn skipped(reason: SkipReason, message: impl Into<String>) -> NotSent {
    NotSent::Skipped(reason, message.into())
}

impl<'a> Run<'a> {
    async fn start(
        clients: &BaseConfig,
        topic: &'a str,
        options: &'a Options,
        sends: bool,
    ) -> Result<Self> {
        let mut topics = Topics::new(clients.admin().build()?, topic);
        let (topic_id, partitions) = topics.dead_letter_topic().await?;
        if let Some(to) = &options.to {
            match topics.target(to).await {
                Ok(_) | Err(NotSent::FilteredOut) => {}
                Err(NotSent::Skipped(_, message)) => {
                    return Err(Error::new(ErrorKind::Config, message));
                }
                Err(NotSent::Failed(error)) => return Err(error),
            }
        }

        let sender =
            if sends { Some(Sender::new(clients, topic_id, options.rate).await?) } else { None };
        let origins = topics.dead_letter_origins().await?;
        let ledger = Ledger::load(clients, topic, (topic_id, origins), sends).await?;
        let reader = Reader::new(clients)?;
        let sources = Sources::new(clients)?;
        let report = Report::default();
        let mut run =
            Run { topic, topic_id, options, topics, reader, sources, ledger, sender, report };

        let available = run
            .reader
            .available(topic, 0..partitions)
            .await
            .map_err(about(format!("Topic {topic}")))?;
        run.plan(available).await.map(|()| run)
    }

    /// Starts reading each partition at its first dead letter that has not been redriven. Also
    /// deletes the stored redrive progress for offsets below the log start offsets.
    async fn plan(&mut self, mut ranges: BTreeMap<i32, Range<i64>>) -> Result<()> {
        let mut tombstones = Vec::new();
        for (partition, range) in &mut ranges {
            tombstones.extend(self.ledger.expired(*partition, range.start));
            if let Some(ends) = &self.options.end_offsets {
                range.end = ends
                    .get(partition)
                    .map_or(range.start, |end| range.end.min(*end).max(range.start));
            }
            self.report.already_sent += self.ledger.count(*partition, range);
            range.start = range
                .clone()
                .find(|offset| !self.ledger.contains(*partition, *offset))
                .unwrap_or(range.end);
        }
        if let Some(sender) = &mut self.sender {
            sender.delete(tombstones).await?;
        }
        self.reader.start(self.topic, ranges).await
    }

    async fn finish(
        mut self,
        on_progress: &mut impl FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<Report> {
        self.report.is_complete = self.read_all(on_progress).await?.is_continue();
        self.report.end_offsets = self.reader.positions();
        self.report.sort();
        Ok(self.report)
    }

    async fn read_all(
        &mut self,
        on_progress: &mut impl FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<ControlFlow<()>> {
        let total_offsets = self.reader.remaining_offsets();
        let mut report_progress = |run: &Self, unvisited: usize| {
            let read_offsets =
                total_offsets.saturating_sub(run.reader.remaining_offsets() + unvisited as u64);
            on_progress(Progress { read_offsets, total_offsets, sent: run.report.sent })
        };

        while self.reader.remaining_offsets() > 0 {
            let letters =
                self.reader.poll().await.map_err(about(format!("Topic {}", self.topic)))?;
            for (index, letter) in letters.iter().enumerate() {
                if Some(self.report.selected) == self.options.max_letters {
                    return self.flush().await.map(ControlFlow::Break);
                }

                self.visit(letter).await?;
                if self.sender.as_ref().is_some_and(Sender::is_full) {
                    self.flush().await?;
                    if report_progress(self, letters.len() - index - 1).is_break() {
                        return Ok(ControlFlow::Break(()));
                    }
                }
            }

            if self.reader.remaining_offsets() > 0 && report_progress(self, 0).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }

        self.flush().await.map(ControlFlow::Continue)
    }

    async fn flush(&mut self) -> Result<()> {
        let Some(sender) = &mut self.sender else { return Ok(()) };
        // Fail if the dead-letter topic was recreated: the consumer reads it by name, but resent
        // offsets are recorded by topic id.
        if self.topics.dead_letter_topic().await?.0 != self.topic_id {
            let message = format!(
                "The topic {} was deleted and created again during the redrive.",
                self.topic
            );
            return Err(Error::new(ErrorKind::IllegalState, message));
        }
        sender.flush(&mut self.ledger, &mut self.report).await
    }

    async fn visit(&mut self, record: &ConsumerRecord) -> Result<()> {
        let place = (record.partition, record.offset);
        if self.ledger.contains(record.partition, record.offset) {
            return Ok(());
        }
        let letter = Letter::parse(record);
        match (self.prepare(&letter).await, &mut self.sender) {
            (Ok(outgoing), Some(sender)) => sender.push(place, outgoing),
            (Ok(_), None) => {}
            (Err(NotSent::Skipped(reason, message)), _) => {
                self.report.count_skipped(place, reason, &message)
            }
            (Err(NotSent::FilteredOut), _) => {
                self.report.filtered_out += 1;
                return Ok(());
            }
            (Err(NotSent::Failed(error)), _) => return Err(error),
        }
        self.report.count_cause(&letter);
        Ok(())
    }

    /// Builds the record to resend for a dead letter.
    async fn prepare(&mut self, letter: &Letter<'_>) -> std::result::Result<Record, NotSent> {
        let options = self.options;
        if !options.selects(letter) {
            return Err(NotSent::FilteredOut);
        }
        let (mut record, origin) = self.original(letter).await?;
        content::filter(options, letter, &record).await?;
        if self.ledger.may_have_sent(letter.record) && !options.allows_duplicates {
            return Err(skipped(
                SkipReason::MaybeSent,
                "The letter may have been sent before its topic was restored or recreated.",
            ));
        }
        let earlier = redrive_count(&record);
        if earlier > options.earlier_redrives {
            let times = if earlier == 1 { "once".to_owned() } else { format!("{earlier} times") };
            return Err(skipped(
                SkipReason::FailedAgain,
                format!("The record was redriven {times} and has failed again."),
            ));
        }
        let source = letter.topic.filter(|_| !options.ignores_source);
        let name = source.or(options.to.as_deref());
        let name = name.ok_or_else(|| {
            skipped(SkipReason::NoSource, "The letter has no header that names its source topic.")
        })?;
        let target = self.topics.target(name).await?;

        let original_key = record.key.clone();
        let example = content::edit(options, letter, &mut record).await?;
        if record.key.is_none() && target.is_compacted == Some(true) {
            return Err(skipped(
                SkipReason::NoKey,
                format!("The record has no key, and the topic {name} is compacted."),
            ));
        }
        letter.mark(&mut record.headers, earlier);
        self.report.count_selected(name, target.is_compacted);
        self.report.unverified += u64::from(origin == Origin::UnverifiedOffset);
        self.report.without_headers += u64::from(origin == Origin::CopyWithoutHeaders);
        self.report.edit_example = self.report.edit_example.take().or(example);
        let keeps_partition = source.is_some() && record.key == original_key;
        Ok(Record {
            topic: name.to_owned(),
            partition: letter
                .partition
                .filter(|partition| keeps_partition && *partition < target.partitions),
            key: record.key,
            value: record.value,
            headers: record.headers,
            timestamp: (options.keeps_timestamps && record.timestamp >= 0)
                .then_some(record.timestamp),
        })
    }

    /// Returns the record that originally failed: from the dead letter if that has a complete copy,
    /// otherwise from the source topic.
    async fn original(
        &mut self,
        letter: &Letter<'_>,
    ) -> std::result::Result<(ConsumerRecord, Origin), NotSent> {
        if !letter.needs_source() {
            return Ok((letter.copy(), Origin::Exact));
        }

        let unidentified = |reason: &str| {
            Err(skipped(
                SkipReason::Unidentified,
                format!("The letter has no copy of its record, and {reason}."),
            ))
        };
        match self.read_source(letter).await? {
            Some((Identity::Same, record)) => Ok((record, Origin::Exact)),
            Some((Identity::Doubtful(_) | Identity::Unverified, record))
                if self.options.trusts_offsets =>
            {
                Ok((record, Origin::UnverifiedOffset))
            }
            Some((Identity::Doubtful(reason), _)) => unidentified(reason),
            Some((Identity::Unverified, _)) if self.ledger.may_have_sent(letter.record) => {
                unidentified("its topic was restored")
            }
            Some((Identity::Unverified, record)) => Ok((record, Origin::UnverifiedOffset)),
            _ if letter.has_copy() => Ok((letter.copy(), Origin::CopyWithoutHeaders)),
            _ => Err(skipped(
                SkipReason::RecordGone,
                "The letter has no copy of its record, and the source topic no longer has it.",
            )),
        }
    }

    async fn read_source(
        &mut self,
        letter: &Letter<'_>,
    ) -> std::result::Result<Option<(Identity, ConsumerRecord)>, NotSent> {
        let (Some(topic), Some(partition), Some(offset)) =
            (letter.topic, letter.partition, letter.offset)
        else {
            return Ok(None);
        };

        let source = match self.topics.source(topic).await {
            Ok(source) if partition < source.partitions => source,
            Ok(_) | Err(NotSent::Skipped(SkipReason::UnknownTopic, _)) => return Ok(None),
            Err(other) => return Err(other),
        };
        let origin_end = letter
            .topic_id()
            .filter(|id| *id != source.id)
            .and_then(|id| source.origins.end_offset(id, partition));
        let identify = |record: &ConsumerRecord| match origin_end.filter(|_| !letter.has_copy()) {
            Some(end) if offset < end => Identity::Same,
            Some(_) => Identity::Other,
            None => letter.identify(record, source.id),
        };

        match self.sources.read(topic, partition, offset).await {
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => Ok(None),
            read => Ok(read
                .map_err(about(format!("Topic {topic}")))?
                .map(|record| (identify(&record), record))),
        }
    }
}
