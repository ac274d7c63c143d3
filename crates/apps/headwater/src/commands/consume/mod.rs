//! `headwater consume TOPIC`: prints the existing committed records, and with `--follow` new ones
//! too.

mod decoder;
mod follow;
mod json;
mod selection;

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, IsTerminal as _, Write as _};
use std::process::ExitCode;
use std::time::Duration;

use headwater_client::admin::{CommittedOffset, IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::{Admin, Batch, Consumer, ErrorCode, PartitionIndex, TopicPartition};
use headwater_serdes::Part;
use headwater_tools::diagnosis::Topics;

use super::arguments::TopicArgument;
use crate::failure::Failure;
use crate::remote::admin::about_topic;
use crate::remote::registry::{self, RegistryOption};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::watch::Watch;
use crate::terminal::OutputFormat;
use decoder::Decoder;
use follow::Follower;
use selection::{Selection, SelectionArguments};

/// Arguments of `consume`.
#[derive(Debug, clap::Args)]
pub struct ConsumeArguments {
    #[command(flatten)]
    pub server: ServerOption,
    #[command(flatten)]
    pub topic: TopicArgument,
    /// Keep reading new records until Ctrl-C.
    #[arg(long, short)]
    pub follow: bool,
    /// Print each key and a tab before the value.
    #[arg(long)]
    pub keys: bool,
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
    pub format: OutputFormat,
    #[command(flatten)]
    pub selection: SelectionArguments,
}

/// The poll timeout. An empty poll does not mean the end of the topic: the broker may be throttling
/// the client, or downloading the records from tiered storage.
const SILENCE: Duration = Duration::from_secs(1);
/// The command fails after this many polls without progress.
const MAX_SILENCES: u32 = 60;
/// After this many polls without progress, `headwater consume` checks the cluster again for the
/// cause.
const SILENCES_PER_DIAGNOSIS: u32 = 5;
/// The factor by which `--tail` widens the offset range that it reads when it has found too few
/// records.
const TAIL_GROWTH: i64 = 16;
const ISOLATION_KEY: &str = "isolation.level";

/// Offsets by partition.
type Offsets = BTreeMap<TopicPartition, i64>;

pub fn run(arguments: &ConsumeArguments) -> Result<ExitCode, Failure> {
    if arguments.omit_bytes && arguments.format != OutputFormat::Json {
        return Err(Failure::of("--omit-bytes needs --format json"));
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
        let watch =
            Watch::new(&runtime, &given, Topics::Named(vec![arguments.topic.name().to_owned()]))?;
        let selection =
            Selection::new(&arguments.selection, filter_decoder, runtime.wall_clock_ms())?;

        let ends =
            watch.run(end_offsets(&admin, arguments, isolation(arguments, &mut given))).await?;
        let mut starts =
            watch.run(start_offsets(&admin, arguments, selection.since_ms, &ends)).await?;
        if !starts.is_empty() {
            // Default to `auto.offset.reset=earliest`, because the record at a requested start
            // offset may have been deleted.
            given.entry("auto.offset.reset".to_owned()).or_insert_with(|| "earliest".to_owned());
        }

        // Otherwise `--follow` would create a deleted topic again, with default settings.
        given.entry("allow.auto.create.topics".to_owned()).or_insert_with(|| "false".to_owned());

        let consumer = Consumer::from_properties(&runtime, &given)?;
        let left = arguments.max_messages.unwrap_or(u64::MAX);
        let mut reader = Reader {
            arguments,
            admin: &admin,
            consumer: &consumer,
            watch: &watch,
            decoder,
            selection,
            open: Offsets::new(),
            left,
            tombstones: 0,
            // The records of selected partitions may also fit a smaller topic.
            partition_count: Some(ends.len())
                .filter(|count| *count > 1 && arguments.selection.partitions.is_empty()),
        };
        if let Some(count) = arguments.selection.tail {
            starts = reader.find_tails(count, starts, &ends).await?;
        }

        reader.start(&starts, ends)?;
        reader
            .run(arguments.follow.then(|| Follower::new(&runtime, &consumer, &admin, arguments)))
            .await?;
        consumer.close().await?;
        Ok(ExitCode::SUCCESS)
    })
}

struct Reader<'a> {
    arguments: &'a ConsumeArguments,
    admin: &'a Admin,
    consumer: &'a Consumer,
    watch: &'a Watch,
    decoder: Decoder,
    selection: Selection,
    /// The end offsets that have not been reached yet.
    open: Offsets,
    /// How many more records may be shown.
    left: u64,
    /// The number of null values that were shown as empty text.
    tombstones: u64,
    /// The partition count that an export states.
    partition_count: Option<usize>,
}

impl Reader<'_> {
    /// Assigns the partitions of `ends`, and seeks each to its offset in `starts`, or else to its
    /// beginning.
    fn start(&mut self, starts: &Offsets, ends: Offsets) -> Result<(), Failure> {
        let partitions: Vec<TopicPartition> = ends.keys().cloned().collect();
        self.consumer.assign(partitions.clone());
        self.consumer.seek_to_beginning(&partitions)?;
        starts.iter().try_for_each(|(partition, offset)| self.consumer.seek(partition, *offset))?;
        self.open = ends;
        self.open.retain(|partition, end| *end > starts.get(partition).copied().unwrap_or(0));
        Ok(())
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
            self.start(&starts, floors.keys().map(|it| (it.clone(), ends[it])).collect())?;
            let last = self.last_offsets(count as usize).await?;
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
        count: usize,
    ) -> Result<BTreeMap<TopicPartition, VecDeque<i64>>, Failure> {
        let mut last = BTreeMap::<_, VecDeque<_>>::new();
        while !self.open.is_empty()
            && let Some(batch) = self.next_batch().await?
        {
            for record in batch.records() {
                let place = record.place();
                let Some(&end) = self.open.get(&place) else { continue };
                if record.offset() + 1 >= end {
                    self.open.remove(&place);
                }
                if record.offset() < end && self.selection.contains(&record).await? {
                    let offsets = last.entry(place).or_default();
                    offsets.push_back(record.offset());
                    offsets.drain(..offsets.len().saturating_sub(count));
                }
            }
        }
        Ok(last)
    }

    async fn run(mut self, mut follower: Option<Follower<'_>>) -> Result<(), Failure> {
        while self.left > 0 && (self.arguments.follow || !self.open.is_empty()) {
            let batch = match &mut follower {
                Some(follower) => Some(follower.next_batch().await?),
                None => self.next_batch().await?,
            };
            let Some(batch) = batch else { break };

            if let Some(count) = follower.as_ref().and_then(Follower::grown_to) {
                self.partition_count = Some(count);
            }

            let (text, next_offsets) = self.format(&batch).await?;
            let mut out = io::stdout();
            match out.write_all(&text).and_then(|()| out.flush()) {
                // A closed pipe, as with `head`, is not an error.
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => break,
                outcome => outcome.map_err(|error| Failure::about("standard output", error))?,
            }
            if let Some(group) = &self.arguments.group {
                self.watch.run(commit(self.admin, group, next_offsets)).await?;
            }
        }

        self.selection.warn_if_nothing_matched();

        // `produce --schema` reads decoded values, but skips empty lines. After a key, `produce`
        // reads an empty value.
        let is_keyed_copy = self.arguments.keys && !io::stdout().is_terminal();
        if (self.arguments.decode || is_keyed_copy) && self.tombstones > 0 {
            eprintln!(
                "Warning: tombstones are shown without a value ({} of the records), so this output \
                 cannot restore them. --format json keeps them.",
                self.tombstones
            );
        }
        Ok(())
    }

    /// The next records, or `None` at the end of the topic.
    async fn next_batch(&self) -> Result<Option<Batch>, Failure> {
        let mut silences = 0;
        let mut earlier_positions = None;

        loop {
            let batch = self.consumer.poll(SILENCE).await?;
            if !batch.is_empty() {
                return Ok(Some(batch));
            }

            // Compare the positions with the end offsets, because markers and aborted records may
            // follow the last visible record.
            let positions = self.consumer.positions();
            let unfinished = self.open.iter().find(|(partition, end)| {
                self.consumer.lag(partition) != Some(0)
                    && positions.get(*partition).is_none_or(|it| it.offset < **end)
            });
            let Some((partition, end)) = unfinished else { return Ok(None) };

            silences =
                if earlier_positions.as_ref() == Some(&positions) { silences + 1 } else { 1 };
            earlier_positions = Some(positions);
            if silences == MAX_SILENCES {
                return Err(Failure(format!(
                    "{partition}: the broker does not respond with the records before offset \
                     {end}. `headwater status` may show why."
                )));
            }

            if silences % SILENCES_PER_DIAGNOSIS == 0 {
                self.watch.check().await?;
            }
            if silences == 2 * SILENCES_PER_DIAGNOSIS {
                eprintln!("Still waiting for records of {partition}.");
            }
        }
    }

    /// Formats a batch of consumed records as output lines. Also returns the next offset to read in
    /// each partition.
    async fn format(&mut self, batch: &Batch) -> Result<(Vec<u8>, Offsets), Failure> {
        let mut text = Vec::new();
        let mut next_offsets = Offsets::new();
        for record in batch.records() {
            if self.left == 0 {
                break;
            }

            // Records that arrive after the start are shown only with --follow.
            let place = record.place();
            let is_new = self.open.get(&place).is_none_or(|end| record.offset() >= *end);
            if is_new && !self.arguments.follow {
                self.open.remove(&place);
                continue;
            }

            next_offsets.insert(place, record.offset() + 1);
            if !self.selection.contains(&record).await? {
                continue;
            }
            if self.arguments.format == OutputFormat::Json {
                let omit_bytes = self.arguments.omit_bytes;
                let line = json::line(&record, &mut self.decoder, omit_bytes, self.partition_count)
                    .await?;
                text.extend(line.as_bytes());
            } else {
                if self.arguments.keys {
                    self.decoder.write(&record, Part::Key, &mut text).await?;
                    text.push(b'\t');
                }
                self.decoder.write(&record, Part::Value, &mut text).await?;
                self.tombstones += u64::from(record.value().is_none());
            }
            text.push(b'\n');
            self.left -= 1;
        }
        self.open
            .retain(|partition, end| next_offsets.get(partition).is_none_or(|next| next < end));
        Ok((text, next_offsets))
    }
}

async fn committed_offsets(admin: &Admin, group: &str) -> Result<Offsets, Failure> {
    let found = admin.list_group_offsets(group, None, false).await?.into_iter();
    found
        .filter_map(|(partition, it)| it.transpose().map(|it| Ok((partition, it?.offset))))
        .collect()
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
    since_ms: Option<i64>,
    ends: &Offsets,
) -> Result<Offsets, Failure> {
    if let Some(group) = &arguments.group {
        let mut committed = committed_offsets(admin, group).await?;
        committed.retain(|partition, _| ends.contains_key(partition));
        return Ok(committed);
    }

    let SelectionArguments { offset, tail, .. } = arguments.selection;
    if offset.is_none() && tail.is_none() && since_ms.is_none() {
        return Ok(Offsets::new());
    }

    let spec = since_ms.map_or(OffsetSpec::Earliest, |since| OffsetSpec::Timestamp(since.max(0)));
    let wanted = ends.keys().map(|partition| (partition.clone(), spec)).collect();

    let mut starts = Offsets::new();
    for (partition, listed) in admin.list_offsets(wanted, IsolationLevel::ReadUncommitted).await {
        let end = ends[&partition];
        let first = Some(listed?.offset).filter(|first| (0..end).contains(first)).unwrap_or(end);
        let start = offset.unwrap_or(first).clamp(first, end);
        if let Some(offset) = offset.filter(|offset| *offset != start) {
            eprintln!(
                "Warning: partition {} is read from offset {start}, the nearest to {offset} in its \
                 range.",
                partition.partition.0
            );
        }
        starts.insert(partition, start);
    }

    Ok(starts)
}

/// The current end offset of each selected partition.
async fn end_offsets(
    admin: &Admin,
    arguments: &ConsumeArguments,
    isolation: IsolationLevel,
) -> Result<Offsets, Failure> {
    let topic = arguments.topic.name();
    let described = admin.describe_topics(&[topic.to_owned()]).await?.into_iter().next();
    let (_, described) = described.ok_or_else(|| Failure(format!("There is no topic {topic}.")))?;
    let described = described.map_err(|error| about_topic(topic, &error))?;
    let partition =
        |index| TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    let selected = &arguments.selection.partitions;
    if let Some(index) =
        selected.iter().find(|index| !(0..described.partitions.len() as i32).contains(index))
    {
        return Err(Failure(format!("The topic {topic} has no partition {index}.")));
    }
    let asked = described
        .partitions
        .iter()
        .filter(|it| selected.is_empty() || selected.contains(&it.index))
        .map(|it| (partition(it.index), OffsetSpec::Latest))
        .collect();
    let ends = admin.list_offsets(asked, isolation).await.into_iter();
    ends.map(|(partition, end)| Ok((partition, end?.offset))).collect()
}
