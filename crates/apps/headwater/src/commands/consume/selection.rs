//! `consume`: where reading starts, and which records are shown.

use std::ops::RangeInclusive;

use headwater_base::key_versions;
use headwater_client::ConsumedRecord;
use headwater_filter::{Data, Filter, Record};
use headwater_operations::erasure::Spelling;
use headwater_serdes::Part;
use headwater_topic_profile::{encodes_integer, integer_key};

use super::decoder::Decoder;
use crate::commands::produce::KeyEncoding;
use crate::commands::time;
use crate::failure::Failure;

/// Arguments of `consume` that select records. A group's offsets could not say which records these
/// have left out.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Selection")]
pub struct SelectionArguments {
    /// Only these partitions, such as 0,3.
    #[arg(long = "partition", short, value_delimiter = ',', value_name = "PARTITION")]
    pub partitions: Vec<i32>,
    /// Begin at this offset in each partition.
    #[arg(
        long,
        short,
        conflicts_with_all = ["group", "from_beginning"],
        value_parser = clap::value_parser!(i64).range(0..)
    )]
    pub offset: Option<i64>,
    /// Begin with the last COUNT selected records of each partition. With --follow, 0 shows only
    /// new records.
    #[arg(long, conflicts_with_all = ["group", "from_beginning"], value_name = "COUNT")]
    pub tail: Option<u32>,
    /// Only records from this time on: an age such as 30m, 2h or 7d, or a time such as
    /// 2030-01-31T08:00, in UTC unless it has an offset.
    #[arg(long, conflicts_with = "group", value_name = "TIME")]
    pub since: Option<String>,
    /// Only records before this time.
    #[arg(long, conflicts_with = "group", value_name = "TIME")]
    pub until: Option<String>,
    /// A filter of the console: words, key:KEY, or a CEL expression such as 'value.total > 100'.
    #[arg(long, conflicts_with = "group")]
    pub filter: Option<String>,
    /// Only records with this key, without a schema. A topic with headwater.key.versions=true finds
    /// them without a scan.
    #[arg(long, conflicts_with = "group")]
    pub key: Option<String>,
    /// How --key is encoded. Default: as text or as a JSON string.
    #[arg(long, value_enum, ignore_case = true, requires = "key", value_name = "FORMAT")]
    pub key_format: Option<KeyEncoding>,
    /// With --key, only records with this version or a later one.
    #[arg(long, requires = "key", value_name = "VERSION")]
    pub from_version: Option<u64>,
}

/// The number of records in which the types of a filter's operands are checked.
const TYPE_CHECKS: u32 = 100;

pub struct Selection {
    pub since_ms: Option<i64>,
    pub until_ms: Option<i64>,
    /// The spellings of `--key`; none without it.
    pub keys: Vec<Vec<u8>>,
    pub from_version: u64,
    filter: Filter,
    decoder: Decoder,
    has_matched: bool,
    type_checks_left: u32,
    has_type_warning: bool,
    /// The field names in the first JSON object that the filter rejected; `None` until then.
    first_fields: Option<Vec<String>>,
}

impl Selection {
    pub fn new(
        arguments: &SelectionArguments,
        decoder: Decoder,
        now_ms: i64,
    ) -> Result<Self, Failure> {
        let keys = match (&arguments.key, arguments.key_format) {
            (None, _) => Vec::new(),
            (Some(key), Some(encoding)) => vec![encoding.encode(key.as_bytes())?],
            (Some(key), None) => {
                let spellings = Spelling::all_of(key.as_bytes()).into_iter();
                spellings.filter(|(it, _)| *it != Spelling::Unquoted).map(|(_, it)| it).collect()
            }
        };
        Ok(Self {
            since_ms: time::of_flag("--since", arguments.since.as_deref(), now_ms)?,
            until_ms: time::of_flag("--until", arguments.until.as_deref(), now_ms)?,
            keys,
            from_version: arguments.from_version.unwrap_or(0),
            filter: Filter::parse(arguments.filter.as_deref().unwrap_or_default())
                .map_err(|error| Failure::about("--filter", error))?,
            decoder,
            has_matched: false,
            type_checks_left: TYPE_CHECKS,
            has_type_warning: false,
            first_fields: None,
        })
    }

    /// Explains an empty result, because an expression with a misspelt field matches no record.
    pub fn warn_if_nothing_matched(&self) {
        let Some(fields) = self.first_fields.as_ref().filter(|_| !self.has_matched) else { return };
        if matches!(self.filter, Filter::Expression(_))
            && !fields.is_empty()
            && !self.has_type_warning
        {
            let fields = fields.join(", ");
            eprintln!(
                "Warning: --filter matched no record. The first value has the fields {:.500}.",
                fields.escape_debug().to_string()
            );
        }
    }

    /// The selected timestamps, if they have an end.
    pub fn ending_times(&self) -> Option<RangeInclusive<i64>> {
        Some(self.since_ms.unwrap_or(i64::MIN)..=self.until_ms?.saturating_sub(1))
    }

    pub fn is_of_key(&self) -> bool {
        !self.keys.is_empty() || matches!(self.filter, Filter::Key(_))
    }

    /// Whether a record with the selected key and version can still be left out.
    pub fn has_further_conditions(&self) -> bool {
        self.since_ms.or(self.until_ms).is_some() || !matches!(self.filter, Filter::All)
    }

    fn has_key_and_version(&self, record: &ConsumedRecord<'_>) -> bool {
        let version = || {
            let name = key_versions::HEADER.as_bytes();
            let (_, value) = record.headers().filter(|(it, _)| *it == name).last()?;
            key_versions::parse_version(value?)
        };
        (self.keys.is_empty() || self.keys.iter().any(|key| record.key() == Some(&key[..])))
            && (self.from_version == 0 || version() >= Some(self.from_version))
    }

    /// Whether the record is in the selected time range and matches the filter. Every record's
    /// timestamp is checked, because timestamps need not increase with offsets.
    pub async fn contains(&mut self, record: &ConsumedRecord<'_>) -> Result<bool, Failure> {
        if !self.has_key_and_version(record) {
            return Ok(false);
        }

        let timestamp = record.timestamp();
        let is_in_range = self.since_ms.is_none_or(|since| timestamp >= since)
            && self.until_ms.is_none_or(|until| timestamp < until);
        if !is_in_range || matches!(self.filter, Filter::All) {
            return Ok(is_in_range);
        }

        if let (Filter::Key(wanted), Some(key)) = (&self.filter, record.key())
            && encodes_integer(key, wanted)
        {
            return Ok(true);
        }

        let key = self
            .decoder
            .json(record, Part::Key, record.key().filter(|_| self.filter.reads_key()))
            .await?;
        let value = self
            .decoder
            .json(record, Part::Value, record.value().filter(|_| self.filter.reads_value()))
            .await?;
        // Any other expression sees the bytes, which may only look like a binary integer.
        let numeric_key = record.key().filter(|_| self.filter.compares_key_with_number());
        let key = key.or(numeric_key.and_then(integer_key).map(|it| it.to_string()));

        let seen = Record {
            key: key.as_deref().map(Data::Json).or(record.key().map(Data::Raw)).unwrap_or_default(),
            value: value
                .as_deref()
                .map(Data::Json)
                .or(record.value().map(Data::Raw))
                .unwrap_or_default(),
            headers: &record.headers().collect::<Vec<_>>(),
            partition: record.partition,
            offset: record.offset(),
            timestamp,
            size: [record.key(), record.value()].into_iter().flatten().map(<[u8]>::len).sum(),
        };
        let too_costly = |_| {
            Failure(format!(
                "--filter is too costly for offset {} of partition {}.",
                seen.offset, seen.partition
            ))
        };
        let is_match = self.filter.matches(&seen).map_err(too_costly)?;

        if self.type_checks_left > 0 && !self.has_type_warning {
            self.type_checks_left -= 1;
            if let Some(warning) = self.filter.type_warning(&seen) {
                self.has_type_warning = true;
                eprintln!("Warning: in --filter, {warning}");
            }
        }

        self.has_matched |= is_match;
        if !self.has_matched && self.first_fields.as_ref().is_none_or(Vec::is_empty) {
            let json = value.as_deref().or_else(|| str::from_utf8(record.value()?).ok());
            let members = headwater_import::members(json.unwrap_or_default());
            self.first_fields = Some(members.into_iter().map(|(name, _)| name).collect());
        }
        Ok(is_match)
    }
}
