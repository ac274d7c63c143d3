//! `headwater consume TOPIC…`: prints the existing committed records, and with `--follow` new ones
//! too.

mod backlog;
mod by_key;
mod decoder;
mod follow;
mod json;
mod output;
mod selection;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, IsTerminal as _};
use std::process::ExitCode;
use std::time::Duration;

use headwater_client::admin::{CommittedOffset, IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::{
    Admin, Batch, ConsumedRecord, Consumer, ErrorCode, Runtime, TopicPartition,
};
use headwater_serdes::Part;
use headwater_tools::diagnosis::Topics;

use crate::failure::Failure;
use crate::remote::open_transactions::hidden_records;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::topic::{self, Offsets, Settings, TopicSettings, committed_offsets};
use crate::remote::watch::Watch;
use crate::terminal::OutputFormat;
use backlog::{Backlog, Clients};
pub use decoder::Decoder;
use follow::Follower;
use output::Output;
use selection::{Selection, SelectionArguments};

/// Arguments of `consume`.
#[derive(Debug, clap::Args)]
pub struct ConsumeArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// The topic, or several. --format json names the topic of each record.
    #[arg(value_name = "TOPIC", required_unless_present = "topic_flag")]
    pub topic: Vec<String>,
    /// The same as TOPIC.
    #[arg(long = "topic", value_name = "TOPIC", conflicts_with = "topic")]
    pub topic_flag: Vec<String>,
    /// Keep reading new records until Ctrl-C.
    #[arg(long, short)]
    pub follow: bool,
    /// Print each key and a tab before the value.
    #[arg(long)]
    pub keys: bool,
    /// Print this text for a null key or value, as `produce --null-marker` reads it.
    #[arg(long, value_name = "TEXT")]
    pub null_marker: Option<String>,
    /// Print no line break after a record, as for saving a binary value.
    #[arg(long)]
    pub no_newline: bool,
    /// Print --format json with the topic's settings, for `produce --input-format export`.
    #[arg(long, conflicts_with_all = ["omit_bytes", "parse_json", "no_newline"])]
    pub export: bool,
    /// Print --format json, with JSON objects and arrays as such and not as strings.
    #[arg(long)]
    pub parse_json: bool,
    /// Show the records of open and aborted transactions too.
    #[arg(long)]
    pub uncommitted: bool,
    /// End after this many records.
    #[arg(long, short = 'n', value_name = "COUNT")]
    pub max_messages: Option<u64>,
    /// Begin at this group's committed offsets, and commit what was shown. The group must have no
    /// active members.
    #[arg(long, short, value_name = "GROUP")]
    pub group: Option<String>,
    /// Begin at the first record where there is no committed offset. This is the default.
    #[arg(long)]
    pub from_beginning: bool,
    /// Show keys and values that name a registered schema as JSON. This is the default on a
    /// terminal and with --format json.
    #[arg(long)]
    pub decode: bool,
    /// Show the bytes as they are, also on a terminal.
    #[arg(long, conflicts_with = "decode")]
    pub raw: bool,
    /// With --format json, omit what only an import needs: the bytes and schemas of decoded keys
    /// and values, and the partition count.
    #[arg(long, conflicts_with = "raw")]
    pub omit_bytes: bool,
    #[command(flatten)]
    pub registry: RegistryOption,
    /// The output format. JSON has the partition, offset, timestamp, key, value and headers of each
    /// record.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    #[arg(default_value_ifs = [("export", "true", "json"), ("parse_json", "true", "json")])]
    pub format: OutputFormat,
    #[command(flatten)]
    pub selection: SelectionArguments,
}

impl ConsumeArguments {
    /// The topics, each once.
    fn topics(&self) -> Vec<String> {
        Vec::from_iter(BTreeSet::from_iter(self.topic.iter().chain(&self.topic_flag).cloned()))
    }
}

/// How long a poll waits for new records. Silence does not mean the end of the topic: the broker may be throttling
/// the client, or downloading the records from tiered storage.
const SILENCE: Duration = Duration::from_secs(1);
/// The most lines and about the most bytes that are written at once.
const MAX_LINES: usize = 500;
const MAX_TEXT_BYTES: usize = 1 << 20;
/// The most lines with `--group`, where a synced commit follows each write.
const MAX_COMMITTED_LINES: usize = 5_000;
/// The factor by which `--tail` widens the offset range that it reads when it has found too few
/// records.
const TAIL_GROWTH: i64 = 16;
/// The time limit of the check for records behind an open transaction.
const CHECK_TIMEOUT: Duration = Duration::from_secs(15);
const ISOLATION_KEY: &str = "isolation.level";

/// The output for one batch of records.
#[derive(Default)]
struct Lines {
    text: Vec<u8>,
    /// Where each line ends in the text.
    ends: Vec<usize>,
    /// With `--group`, the offset to commit after each line.
    next_offsets: Vec<(TopicPartition, i64)>,
}

pub fn run(arguments: &ConsumeArguments) -> Result<ExitCode, Failure> {
    let flags = [
        ("--omit-bytes needs --format json", arguments.omit_bytes, OutputFormat::Json),
        ("--export needs --format json", arguments.export, OutputFormat::Json),
        ("--parse-json needs --format json", arguments.parse_json, OutputFormat::Json),
        ("--null-marker needs --format text", arguments.null_marker.is_some(), OutputFormat::Text),
    ];
    if let Some((problem, ..)) =
        flags.iter().find(|(_, is_set, format)| *is_set && *format != arguments.format)
    {
        return Err(Failure::of(problem));
    }

    let topics = arguments.topics();
    if arguments.export && topics.len() > 1 {
        return Err(Failure::of("--export takes one topic, because an import writes to one"));
    }

    let decodes_by_default = io::stdout().is_terminal() || arguments.format == OutputFormat::Json;
    let registry = match (arguments.decode, decodes_by_default && !arguments.raw) {
        (true, _) => Some(arguments.registry.require(&arguments.server)?),
        (false, true) => arguments.registry.find(&arguments.server).unwrap_or_default(),
        (false, false) => None,
    };
    let decoder = Decoder::new(registry, arguments.decode);

    // The filter always evaluates decoded records, even if the output shows their raw bytes.
    let has_filter = arguments.selection.filter.is_some();
    let filter_decoder = Decoder::for_filter(if has_filter {
        arguments.registry.find(&arguments.server)?
    } else {
        None
    });

    ask(&arguments.server, async |runtime, mut given| {
        registry::remove_settings(&mut given);
        let admin = Admin::from_properties(&runtime, &given)?;
        let watch = Watch::new(&runtime, &given, Topics::Named(topics.clone()))?;
        let selection =
            Selection::new(&arguments.selection, filter_decoder, runtime.wall_clock_ms())?;

        let isolation = isolation(arguments, &mut given);
        let ends = watch.run(end_offsets(&admin, arguments, isolation)).await?;
        let mut starts = watch.run(start_offsets(&admin, arguments, &selection, &ends)).await?;

        // Otherwise `--follow` would create a deleted topic again, with default settings.
        given.entry("allow.auto.create.topics".to_owned()).or_insert_with(|| "false".to_owned());

        let mut settings = given.clone();
        if !arguments.follow || arguments.selection.tail != Some(0) {
            let has_times = selection.ending_times().is_some();
            backlog::configure(&mut settings, ends.len(), has_times, arguments.follow);
        }
        let consumer = Consumer::from_properties(&runtime, &settings)?;
        let left = arguments.max_messages.unwrap_or(u64::MAX);
        let mut reader = Reader {
            arguments,
            clients: Clients { admin: &admin, consumer: &consumer, watch: &watch },
            decoder,
            selection,
            left,
            tombstones: 0,
            settings: watch.run(exported_settings(&admin, arguments)).await?,
            // The records of selected partitions may also fit a smaller topic.
            partition_count: Some(ends.len()).filter(|count| {
                (*count > 1 || arguments.export)
                    && arguments.selection.partitions.is_empty()
                    && topics.len() == 1
            }),
        };
        if isolation == IsolationLevel::ReadCommitted
            && reader.read_by_key(&runtime, &given).await?
        {
            return Ok(ExitCode::SUCCESS);
        }
        if let Some(count) = arguments.selection.tail {
            starts = reader.find_tails(count, starts, &ends).await?;
        }

        let follower =
            arguments.follow.then(|| Follower::new(&runtime, &consumer, &admin, arguments));
        reader.run(&starts, &ends, follower).await?;

        // A group reads the rest later. A failure of this check does not affect the output.
        let has_read_all = reader.left > 0 && !arguments.follow && arguments.group.is_none();
        if has_read_all && isolation == IsolationLevel::ReadCommitted {
            warn_of_hidden_records(&runtime, &given, &admin, &topics, &ends).await;
        }

        consumer.close().await?;
        Ok(ExitCode::SUCCESS)
    })
}

async fn warn_of_hidden_records(
    runtime: &Runtime,
    given: &Properties,
    admin: &Admin,
    topics: &[String],
    stable_ends: &Offsets,
) {
    let deadline = runtime.now() + CHECK_TIMEOUT;
    for topic in topics {
        let ends = stable_ends.iter().filter(|(partition, _)| partition.topic == *topic);
        let ends = ends.map(|(partition, end)| (partition.partition.0, *end)).collect();

        let check = hidden_records(runtime, given, admin, topic, ends);
        if let Ok(Ok(Some(hidden))) = runtime.timeout_at(deadline, check).await {
            let about = if topics.len() > 1 { format!("{topic}: ") } else { String::new() };
            eprintln!("Warning: {about}{hidden}");
        }
    }
}

async fn exported_settings(
    admin: &Admin,
    arguments: &ConsumeArguments,
) -> Result<Option<Settings>, Failure> {
    if !arguments.export {
        return Ok(None);
    }

    match TopicSettings::read(admin, &arguments.topics()[0]).await {
        Ok(settings) => Ok(Some(settings.portable())),
        Err(failure) => Err(Failure(format!(
            "{failure}\n--export needs DESCRIBE_CONFIGS. --format json exports without the \
             settings."
        ))),
    }
}

struct Reader<'a> {
    arguments: &'a ConsumeArguments,
    clients: Clients<'a>,
    decoder: Decoder,
    selection: Selection,
    /// How many more records may be shown.
    left: u64,
    /// The number of null values that were shown as empty text.
    tombstones: u64,
    /// The partition count that an export states.
    partition_count: Option<usize>,
    /// The settings that the first line of an export states.
    settings: Option<Settings>,
}

impl<'a> Reader<'a> {
    async fn backlog(&self, starts: &Offsets, ends: &Offsets) -> Result<Backlog<'a>, Failure> {
        Backlog::open(self.clients, starts, ends, self.selection.ending_times()).await
    }

    /// The offset at which the last `count` selected records of each partition begin, not below its
    /// entry in `floors`. Subtracting from the end offset would count transaction markers and
    /// compacted records, so a growing range is read until it has enough records.
    async fn find_tails(
        &mut self,
        count: u32,
        mut floors: Offsets,
        ends: &Offsets,
    ) -> Result<Offsets, Failure> {
        let mut tails = ends.clone();
        let mut window = i64::from(count);
        while count > 0 && !floors.is_empty() {
            window = window.saturating_mul(TAIL_GROWTH);
            let starts: Offsets = floors
                .iter()
                .map(|(it, floor)| (it.clone(), (ends[it] - window).max(*floor)))
                .collect();
            let open_ends = floors.keys().map(|it| (it.clone(), ends[it])).collect();
            let backlog = self.backlog(&starts, &open_ends).await?;
            let last = self.last_offsets(backlog, count as usize).await?;
            floors.retain(|it, floor| {
                starts[it] > *floor
                    && last.get(it).is_none_or(|offsets| offsets.len() < count as usize)
            });
            tails.extend(last.into_iter().map(|(partition, offsets)| (partition, offsets[0])));
        }
        Ok(tails)
    }

    /// Reads to the end, and returns the offsets of the last `count` selected records of each
    /// partition that has any.
    async fn last_offsets(
        &mut self,
        mut backlog: Backlog<'_>,
        count: usize,
    ) -> Result<BTreeMap<TopicPartition, VecDeque<i64>>, Failure> {
        backlog.is_ordered = false;

        let mut last = BTreeMap::<_, VecDeque<_>>::new();
        while backlog.fill(Some(&mut self.selection)).await? {
            while let Some(record) = backlog.pop()? {
                let offsets = last.entry(record.record().place()).or_default();
                offsets.push_back(record.offset());
                offsets.drain(..offsets.len().saturating_sub(count));
            }
        }
        Ok(last)
    }

    async fn run(
        &mut self,
        starts: &Offsets,
        ends: &Offsets,
        follower: Option<Follower<'_>>,
    ) -> Result<(), Failure> {
        let mut output = Output::new(io::stdout(), self.arguments.group.is_some());
        let mut backlog = self.backlog(starts, ends).await?;
        backlog.outlasts_outages = follower.is_some();

        // A key's records are selected before the merge, so that the timestamps of other keys do
        // not affect their order. Any other search shows its first results sooner.
        let is_of_key = self.selection.is_of_key();
        let max_lines = self.arguments.group.as_ref().map_or(MAX_LINES, |_| MAX_COMMITTED_LINES);
        while self.left > 0 && backlog.fill(is_of_key.then_some(&mut self.selection)).await? {
            let mut lines = Lines::default();
            while self.left > 0
                && lines.ends.len() < max_lines
                && lines.text.len() < MAX_TEXT_BYTES
                && let Some(shared) = backlog.pop()?
            {
                let record = shared.record();
                if is_of_key || self.selection.contains(&record).await? {
                    self.add_line(&record, &mut lines).await?;
                }
            }
            self.deliver(&lines, &mut output).await?;
        }

        if let Some(follower) = follower {
            self.follow(follower, &mut output).await?;
        }
        self.warn_of_omissions();
        Ok(())
    }

    /// Shows the records after the backlog as they arrive.
    async fn follow(
        &mut self,
        mut follower: Follower<'_>,
        output: &mut Output<io::Stdout>,
    ) -> Result<(), Failure> {
        self.clients.consumer.resume(&[])?;

        while self.left > 0 {
            let batch = follower.next_batch().await?;
            self.partition_count = follower.grown_to().or(self.partition_count);

            let mut lines = Lines::default();
            for record in batch.records() {
                if self.left > 0 && self.selection.contains(&record).await? {
                    self.add_line(&record, &mut lines).await?;
                }
            }
            self.deliver(&lines, output).await?;
        }
        Ok(())
    }

    fn warn_of_omissions(&self) {
        self.selection.warn_if_nothing_matched();

        // `produce --schema` reads decoded values, but skips empty lines. After a key, `produce`
        // reads an empty value.
        let is_keyed_copy = self.arguments.keys && !io::stdout().is_terminal();
        if (self.arguments.decode || is_keyed_copy) && self.tombstones > 0 {
            eprintln!(
                "Warning: tombstones are shown without a value ({} of the records), so this output \
                 cannot restore them. --null-marker or --export keeps them.",
                self.tombstones
            );
        }
    }

    /// Writes the lines, and with `--group` commits those that have arrived.
    async fn deliver(
        &mut self,
        lines: &Lines,
        output: &mut Output<io::Stdout>,
    ) -> Result<(), Failure> {
        let mut first = 0;

        while first < lines.ends.len() && !output.is_closed() {
            let next = output
                .write(&lines.text, &lines.ends, first)
                .map_err(|error| Failure::about("standard output", error))?;

            let arrived = output.take_arrived();
            if let Some(group) = self.arguments.group.as_ref().filter(|_| arrived > 0) {
                let mut offsets = Offsets::new();
                for (partition, offset) in lines.next_offsets[first..first + arrived].iter().rev() {
                    if !offsets.contains_key(partition) {
                        offsets.insert(partition.clone(), *offset);
                    }
                }
                self.clients.watch.run(commit(self.clients.admin, group, offsets)).await?;
            }
            first = next;
        }

        if output.is_closed() {
            self.left = 0;
        }
        Ok(())
    }

    async fn add_line(
        &mut self,
        record: &ConsumedRecord<'_>,
        lines: &mut Lines,
    ) -> Result<(), Failure> {
        self.write_line(record, &mut lines.text).await?;
        lines.ends.push(lines.text.len());
        if self.arguments.group.is_some() {
            lines.next_offsets.push((record.place(), record.offset() + 1));
        }
        self.left -= 1;
        Ok(())
    }

    async fn write_line(
        &mut self,
        record: &ConsumedRecord<'_>,
        text: &mut Vec<u8>,
    ) -> Result<(), Failure> {
        let arguments = self.arguments;
        if arguments.format == OutputFormat::Json {
            let line = json::line(
                record,
                &mut self.decoder,
                arguments,
                self.partition_count,
                self.settings.take(),
            );
            text.extend(line.await?.as_bytes());
        } else {
            if arguments.keys {
                self.write_part(record, Part::Key, text).await?;
                text.push(b'\t');
            }
            self.write_part(record, Part::Value, text).await?;
        }

        text.extend((!arguments.no_newline).then_some(b'\n'));
        Ok(())
    }

    async fn write_part(
        &mut self,
        record: &ConsumedRecord<'_>,
        part: Part,
        text: &mut Vec<u8>,
    ) -> Result<(), Failure> {
        let start = text.len();
        self.decoder.write(record, part, text).await?;

        let is_null = if part == Part::Key { record.key() } else { record.value() }.is_none();
        match &self.arguments.null_marker {
            Some(marker) if is_null => text.extend(marker.as_bytes()),
            Some(marker) if text[start..] == *marker.as_bytes() => {
                return Err(Failure(format!(
                    "Offset {} of partition {} has the text of --null-marker. Choose another \
                     marker.",
                    record.offset(),
                    record.partition
                )));
            }
            Some(_) => {}
            None => self.tombstones += u64::from(is_null && part == Part::Value),
        }
        Ok(())
    }
}

async fn commit(admin: &Admin, group: &str, offsets: Offsets) -> Result<(), Failure> {
    let committed = |offset| CommittedOffset { offset, leader_epoch: -1, metadata: String::new() };
    let offsets =
        offsets.into_iter().map(|(partition, offset)| (partition, committed(offset))).collect();
    let outcome = admin.alter_group_offsets(group, offsets).await;
    match outcome.and_then(|each| each.into_iter().try_for_each(|(_, result)| result)) {
        Err(error) if error.is(ErrorCode::UnknownMemberId) => Err(Failure(format!(
            "Group {group} has active members, so nothing was committed. `kafka-console-consumer \
             --group` joins a group."
        ))),
        outcome => outcome.map_err(|error| Failure::about(format!("group {group}"), error)),
    }
}

/// Polls once. After lost records or a recreated topic, it warns and reads on.
async fn poll(consumer: &Consumer, timeout: Duration) -> Result<Batch, Failure> {
    loop {
        let error = match consumer.poll(timeout).await {
            Ok(batch) => return Ok(batch),
            Err(error) => error,
        };
        let Some(discontinuity) = error.discontinuity() else { return Err(error.into()) };

        let offset = discontinuity.resume_at.offset;
        eprintln!("Warning: {discontinuity}. Reading continues at offset {offset}.");
        consumer.resume_after(discontinuity);
    }
}

/// Chooses the isolation level and stores it in the consumer properties `given`. `--uncommitted`
/// overrides the user's properties file, which overrides the default, `read_committed`.
fn isolation(arguments: &ConsumeArguments, given: &mut Properties) -> IsolationLevel {
    if arguments.uncommitted {
        given.insert(ISOLATION_KEY.to_owned(), "read_uncommitted".to_owned());
    }
    match given
        .entry(ISOLATION_KEY.to_owned())
        .or_insert_with(|| "read_committed".to_owned())
        .trim()
    {
        "read_committed" => IsolationLevel::ReadCommitted,
        _ => IsolationLevel::ReadUncommitted,
    }
}

/// The start offsets. A partition without an entry is read from its beginning.
async fn start_offsets(
    admin: &Admin,
    arguments: &ConsumeArguments,
    selection: &Selection,
    ends: &Offsets,
) -> Result<Offsets, Failure> {
    if let Some(group) = &arguments.group {
        let mut committed = committed_offsets(admin, group).await?;
        committed.retain(|partition, _| ends.contains_key(partition));
        return Ok(committed);
    }

    let SelectionArguments { offset, tail, .. } = arguments.selection;
    let Selection { since_ms, until_ms, .. } = *selection;
    if offset.or(since_ms).or(until_ms).is_none() && tail.is_none() {
        return Ok(Offsets::new());
    }

    let spec = since_ms.map_or(OffsetSpec::Earliest, |since| OffsetSpec::Timestamp(since.max(0)));
    let wanted = ends.keys().map(|partition| (partition.clone(), spec)).collect();

    let mut starts = Offsets::new();
    for (partition, listed) in admin.list_offsets(wanted, IsolationLevel::ReadUncommitted).await {
        let end = ends[&partition];
        let first = Some(listed?.offset).filter(|first| (0..end).contains(first)).unwrap_or(end);
        let start = offset.unwrap_or(first).clamp(first, end);
        starts.insert(partition, start);
    }

    // A partition that is merely shorter than the others has nothing from that offset on.
    if let Some(offset) = offset {
        let highest = starts.iter().max_by_key(|(_, start)| **start);
        if let Some((partition, start)) = highest.filter(|(_, start)| **start != offset) {
            eprintln!(
                "Warning: partition {} is read from offset {start}, the nearest to {offset} in its \
                 range.",
                partition.partition.0
            );
        }
    }

    Ok(starts)
}

/// The current end offset of each selected partition.
async fn end_offsets(
    admin: &Admin,
    arguments: &ConsumeArguments,
    isolation: IsolationLevel,
) -> Result<Offsets, Failure> {
    let mut partitions = Vec::new();
    for name in arguments.topics() {
        let described = topic::describe(admin, &name).await?;
        partitions.extend(topic::partitions(&described, &arguments.selection.partitions)?);
    }

    let asked = partitions.into_iter().map(|it| (it, OffsetSpec::Latest)).collect();
    let ends = admin.list_offsets(asked, isolation).await.into_iter();
    ends.map(|(partition, end)| Ok((partition, end?.offset))).collect()
}
