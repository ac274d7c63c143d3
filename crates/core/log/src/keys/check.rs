//! Decides whether a batch may be appended to a partition with key versions.
//!
//! | record | result |
//! |---|---|
//! | names its key's next version | appended |
//! | names no version | appended with the next one in a new header |
//! | names another version | conflict |
//! | names no version, and its key was erased | conflict |
//! | is a mark | refused, unless it comes from an erasure |
//! | its key is in another producer's open transaction | retried if it could follow that transaction's commit; else conflict |

use std::collections::BTreeMap;
use std::collections::btree_map::Entry as MapEntry;
use std::ops::RangeInclusive;

use headwater_base::Offset;
use headwater_base::key_versions::{HEADER, SETTING, conflict_sentence, parse_version};
use headwater_key_marks::{KeyHash, Mark};
use headwater_records::{BatchBuilder, BatchOptions, BatchView, Header, Record, Scratch};

use super::index::all_of;
use super::{Entry, KeyError, KeyIndex, KeyVersion, RECORDS_LIMIT, version_header};

/// The maximum number of records in a partition's open transactions, which are in memory.
const MAX_UNDECIDED: usize = 500_000;

/// The result of the check of a batch.
#[derive(Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The batch may be appended.
    Accepted,
    /// This copy of the batch may be appended, in which every record has its version.
    Numbered(Vec<u8>),
    /// Nothing of the batch may be appended, because of the record with this index.
    Refused(i32, Violation),
}

/// Why a record is refused. The messages omit the key, because brokers and clients log them.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs)] // The messages explain the variants.
pub enum Violation {
    #[error("The topic has {SETTING}=true, so each record needs a key.")]
    NoKey,
    #[error("The header {HEADER} must be a decimal number from 1 to {}.", i64::MAX)]
    InvalidVersion,
    #[error(
        "The key belongs into partition {expected}. A topic with {SETTING}=true needs the \
         partitioner of Kafka's Java client, which librdkafka calls murmur2_random."
    )]
    WrongPartition { expected: i32 },
    #[error(
        "{} The record has version {named}, and the next one is {next}.",
        conflict_sentence(current.version)
    )]
    Conflict { current: KeyVersion, named: u64, next: u64 },
    #[error(
        "{} The key was erased. Only a record with version {} begins it again.",
        conflict_sentence(current.version),
        current.version + 1
    )]
    Erased { current: KeyVersion },
    #[error("The record is the mark of an erasure or a deletion, which only the broker may write.")]
    Mark,
    #[error(
        "{} An open transaction of another producer is writing the key.",
        conflict_sentence(current.version)
    )]
    Reserved { current: KeyVersion },
    #[error("An open transaction of another producer is writing the key. Send the batch again.")]
    Undecided,
    #[error("The partition's open transactions may have at most {MAX_UNDECIDED} records.")]
    TooManyUndecided,
}

/// What the index knows about one key of a batch.
struct KeyState {
    /// The last record that is committed, or in the producer's own transaction.
    current: KeyVersion,
    /// The last version in an open transaction of another producer.
    reserved: Option<u64>,
    /// The version after the batch's earlier records.
    last: u64,
}

impl KeyState {
    /// Takes the next version for a record that names this one, or none.
    fn advance(&mut self, named: Option<u64>, is_erasure: bool) -> Result<u64, Violation> {
        let (current, next) = (self.current, self.last + 1);
        let begins_again = current.is_erased && self.last == current.version && !is_erasure;
        match (self.reserved, named) {
            // A transaction's markers arrive after its producer has seen the commit.
            (Some(reserved), _) if named.is_none_or(|it| it == reserved + 1) => {
                Err(Violation::Undecided)
            }
            (Some(_), _) => Err(Violation::Reserved { current }),
            (None, _) if begins_again && named != Some(next) => Err(Violation::Erased { current }),
            (None, Some(named)) if named != next => {
                Err(Violation::Conflict { current, named, next })
            }
            (None, _) if next > i64::MAX as u64 => Err(Violation::InvalidVersion),
            (None, _) => {
                self.last = next;
                Ok(next)
            }
        }
    }
}

impl KeyIndex {
    /// Checks a validated batch that would be appended at the index's end. With `is_erasure`, it is
    /// the broker's own mark.
    ///
    /// # Errors
    /// I/O errors, and damage of a run.
    pub fn check(
        &self,
        batch: &BatchView<'_>,
        is_erasure: bool,
        log_start: Offset,
        scratch: &mut Scratch,
    ) -> Result<Verdict, KeyError> {
        let undecided = || self.open.values().map(|it| it.versions.len()).sum::<usize>();
        if batch.is_transactional() && undecided() + batch.record_count as usize > MAX_UNDECIDED {
            return Ok(Verdict::Refused(0, Violation::TooManyUndecided));
        }

        let unreadable = |error| KeyError::Records(self.end_offset(), error);
        let mut space = Vec::new();
        let records = batch.records(scratch, &mut space, RECORDS_LIMIT).map_err(unreadable)?;
        let mut keys: BTreeMap<KeyHash, KeyState> = BTreeMap::new();
        // The version to add to each record; `None` if it names one.
        let mut added = Vec::new();

        for (index, record) in (0..).zip(records.clone()) {
            let record = record.map_err(unreadable)?;
            let taken = match self.key_and_version(&record, is_erasure) {
                Ok((key, named)) => {
                    let state = match keys.entry(key) {
                        MapEntry::Occupied(known) => known.into_mut(),
                        MapEntry::Vacant(new) => new.insert(self.state_of(key, batch, log_start)?),
                    };
                    let version = state.advance(named, is_erasure);
                    version.map(|version| named.is_none().then_some(version))
                }
                Err(violation) => Err(violation),
            };
            match taken {
                Ok(version) => added.push(version),
                Err(violation) => return Ok(Verdict::Refused(index, violation)),
            }
        }
        if added.iter().all(Option::is_none) {
            return Ok(Verdict::Accepted);
        }

        let mut builder = BatchBuilder::new(BatchOptions::of(batch.header()));
        for (record, version) in records.map_while(Result::ok).zip(added) {
            let text = version.map(|version| version.to_string());
            let header = text
                .as_ref()
                .map(|it| Header { key: HEADER.as_bytes(), value: Some(it.as_bytes()) });
            let headers: Vec<Header<'_>> = record.headers().chain(header).collect();
            builder.append(record.timestamp, record.key, record.value, &headers);
        }
        Ok(Verdict::Numbered(builder.build()))
    }

    fn key_and_version(
        &self,
        record: &Record<'_>,
        is_erasure: bool,
    ) -> Result<(KeyHash, Option<u64>), Violation> {
        let key = match (Mark::of(record), record.key) {
            (Some(Mark::Erasure(key)), _) if is_erasure => key,
            (Some(_), _) => return Err(Violation::Mark),
            (None, None) => return Err(Violation::NoKey),
            (None, Some(key)) => match self.placement.other_partition(key) {
                Some(expected) => return Err(Violation::WrongPartition { expected }),
                None => KeyHash::of(key),
            },
        };
        let named =
            version_header(record).map(|it| parse_version(it).ok_or(Violation::InvalidVersion));
        Ok((key, named.transpose()?))
    }

    fn state_of(
        &self,
        key: KeyHash,
        batch: &BatchView<'_>,
        log_start: Offset,
    ) -> Result<KeyState, KeyError> {
        let mut current = self.version(key, log_start)?;
        let mut reserved = None;
        for (producer, transaction) in &self.open {
            match transaction.versions.range(all_of(key)).next_back() {
                Some((_, &version)) if *producer != batch.producer_id => reserved = Some(version),
                // A mark that keeps the earlier version can follow the transaction's record.
                Some((&(_, offset), &version))
                    if offset > current.offset || version > current.version =>
                {
                    current = KeyVersion::of(Entry { key, offset, version }, offset);
                }
                _ => {}
            }
        }
        Ok(KeyState { current, reserved, last: current.version })
    }
}

/// Builds an uncompressed batch, without a producer, from the records of a stored batch that have
/// this key and one of these offsets. It is empty if there are none. The mark of the key's
/// erasure becomes a tombstone of the key, so that a reader with an earlier state notices it.
///
/// # Errors
/// The batch is unreadable.
pub fn select_records(
    batch: &BatchView<'_>,
    key: &[u8],
    offsets: RangeInclusive<Offset>,
    scratch: &mut Scratch,
) -> Result<Vec<u8>, KeyError> {
    let (from, to) = offsets.into_inner();
    let unreadable = |error| KeyError::Records(batch.base_offset, error);
    let mut space = Vec::new();
    let records = batch.records(scratch, &mut space, RECORDS_LIMIT).map_err(unreadable)?;
    let BatchOptions { leader_epoch, log_append_time, .. } = BatchOptions::of(batch.header());
    let options =
        BatchOptions { base_offset: from, leader_epoch, log_append_time, ..Default::default() };

    let mut builder = BatchBuilder::new(options);
    for record in records {
        let record = record.map_err(unreadable)?;
        let is_erasure = || Mark::of(&record) == Some(Mark::Erasure(KeyHash::of(key)));
        if (from..=to).contains(&record.offset)
            && (record.key == Some(key) || record.value.is_none() && is_erasure())
        {
            let headers: Vec<Header<'_>> = record.headers().collect();
            let delta = (record.offset - from) as i32;
            builder.append_at(delta, record.timestamp, Some(key), record.value, &headers);
        }
        if record.offset >= to {
            break;
        }
    }
    Ok(builder.build())
}
