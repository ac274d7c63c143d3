//! Reads a whole topic and checks it against the producer's acknowledgements. Used by
//! `conformance/scenarios/kills`.
//!
//! Each record value is a sequence number followed by padding, and the numbers increase within a
//! partition. A file for each partition has one little-endian i64 per number sent: the acknowledged
//! offset, or −1.
//!
//! With `--keys N` the producer is still running, a record's key is its number modulo N, and
//! compaction and retention may have removed records. After reading everything, the command prints
//! `read` and expects one line `RETAINED WHOLE` per partition on standard input. From number
//! RETAINED on, retention must have removed nothing, and from WHOLE on no record may be missing. In
//! between, only records superseded by a later one with the same key may be missing.

use std::io::BufRead;
use std::time::{Duration, Instant};

use crate::arguments::Arguments;
use crate::batch::{self, Record};
use crate::wire::{Connection, earliest, fetch_request, fetched};

/// How long to wait for a partition to get a leader, for example after the broker has started.
const PATIENCE: Duration = Duration::from_secs(30);
const MAX_BYTES: i32 = 4 << 20;

/// The records of a partition that compaction or retention may have removed.
#[derive(Clone, Copy)]
struct Allowed {
    /// Retention may have removed the records whose sequence number is below this value.
    retained_from: usize,
    /// Compaction may have removed the records whose sequence number is below this value.
    whole_from: usize,
}

impl Allowed {
    /// Parses a line with two numbers: `retained_from` and `whole_from`.
    fn parse(line: &str) -> Result<Self, String> {
        let mut numbers = line.split_whitespace().map(str::parse);
        match (numbers.next(), numbers.next(), numbers.next()) {
            (Some(Ok(retained_from)), Some(Ok(whole_from)), None) => {
                Ok(Self { retained_from, whole_from })
            }
            _ => Err(format!("\"{line}\" is not RETAINED WHOLE")),
        }
    }
}

/// The verification state of one partition.
struct PartitionVerifier {
    /// The number of distinct record keys when verifying a topic with compaction or retention while
    /// the producer is running; otherwise 0.
    keys: usize,
    /// For each key, the highest record sequence number.
    newest: Vec<i64>,
    /// The acknowledged offset of each record, indexed by its sequence number; −1 if it was not
    /// acknowledged.
    acknowledged: Vec<i64>,
    seen: Vec<bool>,
    /// The offset of the last verified record, and the sequence number that the benchmark's
    /// producer gave it.
    last: Option<(i64, i64)>,
    records: u64,
    digest: u64,
    wrong: Vec<String>,
}

impl PartitionVerifier {
    fn of(acknowledged: Vec<i64>, keys: usize) -> Self {
        Self {
            keys,
            newest: vec![-1; keys],
            seen: vec![false; acknowledged.len()],
            acknowledged,
            last: None,
            records: 0,
            digest: 0xcbf2_9ce4_8422_2325,
            wrong: Vec::new(),
        }
    }

    fn record(&mut self, record: &Record<'_>) {
        let number = record.value.split(|byte| *byte == b' ').next().and_then(|word| {
            let text = std::str::from_utf8(word).ok()?;
            text.parse::<i64>().ok()
        });
        let sent = if self.keys > 0 { i64::MAX } else { self.seen.len() as i64 };
        let Some(number) = number.filter(|number| (0..sent).contains(number)) else {
            return self.wrong.push(format!("offset {}: a record that nobody sent", record.offset));
        };

        let at = number as usize;
        if at >= self.seen.len() {
            self.seen.resize(at + 1, false);
            self.acknowledged.resize(at + 1, -1);
        }
        if self.keys > 0 {
            self.newest[at % self.keys] = number;
        }

        if let Some((offset, before)) = self.last {
            if record.offset <= offset {
                self.wrong.push(format!("offset {} comes after {offset}", record.offset));
            }
            if number <= before {
                let what = if self.seen[at] { "doubled" } else { "out of order" };
                self.wrong.push(format!(
                    "offset {}: number {number} is {what}, after {before}",
                    record.offset
                ));
            }
        }

        let acknowledged = self.acknowledged[at];
        if acknowledged >= 0 && acknowledged != record.offset && !self.seen[at] {
            let offset = record.offset;
            self.wrong.push(format!(
                "number {number} lies at {offset}, and was acknowledged at {acknowledged}"
            ));
        }

        self.seen[at] = true;
        self.last = Some((record.offset, number));
        self.records += 1;
        for bytes in [&record.offset.to_be_bytes()[..], record.value] {
            for byte in bytes {
                self.digest = (self.digest ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
            }
        }
    }

    /// Whether retention or compaction may have removed the record with this sequence number.
    fn may_miss(&self, number: usize, allowed: Allowed) -> bool {
        number < allowed.retained_from
            || (number < allowed.whole_from && self.newest[number % self.keys] > number as i64)
    }

    /// Returns all violations. Call after the last record.
    fn end(&mut self, allowed: Option<Allowed>) -> &[String] {
        let mut lost = self.acknowledged.iter().zip(&self.seen).enumerate().filter(
            |(number, (offset, seen))| {
                **offset >= 0
                    && !**seen
                    && !allowed.is_some_and(|allowed| self.may_miss(*number, allowed))
            },
        );
        if let Some((number, (offset, _))) = lost.next() {
            let count = lost.count() + 1;
            self.wrong.push(format!(
                "{count} acknowledged records are lost, the first is number {number} at {offset}"
            ));
        }
        if allowed.is_some() {
            return &self.wrong;
        }
        let sent = self.acknowledged.len() as i64;
        let end = self.last.map_or(0, |(_, number)| number + 1);
        if end != sent {
            self.wrong.push(format!(
                "it ends with number {}, and numbers up to {} were sent",
                end - 1,
                sent - 1
            ));
        }
        &self.wrong
    }
}

/// Reads and verifies the topic. The result has the record count and a digest of all records.
pub fn run(given: &Arguments) -> Result<String, String> {
    let count = given.count("partitions", 1)?;
    let folder = given.text("acknowledged", ".");
    let keys =
        usize::try_from(given.number("keys", 0)?).map_err(|_| "--keys must not be negative")?;

    let mut judges = Vec::new();
    for partition in 0..count {
        let path = format!("{folder}/{partition}");
        let bytes = std::fs::read(&path).map_err(|error| format!("{path}: {error}"))?;
        let offsets = bytes
            .chunks_exact(8)
            .map(|bytes| i64::from_le_bytes(bytes.try_into().expect("eight bytes")));
        judges.push(PartitionVerifier::of(offsets.collect(), keys));
    }

    read(given, &mut judges)?;
    if keys > 0 {
        println!("read");
    }

    let mut lines = std::io::stdin().lock().lines();
    let mut wrong = Vec::new();
    for (partition, judge) in judges.iter_mut().enumerate() {
        let allowed = if keys > 0 {
            let line = lines.next().ok_or("nobody says what may be missing")?;
            Some(Allowed::parse(&line.map_err(|error| error.to_string())?)?)
        } else {
            None
        };
        let first = judge.end(allowed).iter().take(3);
        wrong.extend(first.map(|why| format!("partition {partition}: {why}")));
    }
    if !wrong.is_empty() {
        return Err(wrong.join("; "));
    }

    let records: u64 = judges.iter().map(|judge| judge.records).sum();
    let digests: Vec<String> =
        judges.iter().map(|judge| format!("{:016x}", judge.digest)).collect();
    Ok(format!("records={records} digest={}", digests.join("-")))
}

/// Reads every partition from the first offset to the high watermark.
fn read(given: &Arguments, judges: &mut [PartitionVerifier]) -> Result<(), String> {
    let mut connection = Connection::open(&given.broker)?;
    for (partition, judge) in judges.iter_mut().enumerate() {
        let mut next = 0;
        let mut progress = Instant::now();
        loop {
            connection.send(&fetch_request(
                &given.topic,
                &[(partition, next)],
                MAX_BYTES,
                1,
                100,
            ))?;

            let mut end = i64::MAX;
            let mut read = next;
            let mut bad = None;
            let outcome = fetched(connection.receive()?, |one| {
                end = one.high_watermark;
                match batch::records(one.records, |record| judge.record(record)) {
                    Ok(behind) => read = behind.unwrap_or(next),
                    Err(why) => bad = Some(why),
                }
            });

            if let Some(why) = bad {
                return Err(format!("partition {partition} from {next} on: {why}"));
            }
            match outcome {
                Ok(()) if read >= end => break,
                Ok(()) if read > next => progress = Instant::now(),
                Ok(()) if progress.elapsed() > PATIENCE => {
                    return Err(format!(
                        "partition {partition}: nothing comes at {next}, before {end}"
                    ));
                }
                Err(why) if progress.elapsed() > PATIENCE => return Err(why),
                Ok(()) => std::thread::sleep(Duration::from_millis(50)),
                Err(_) => {
                    std::thread::sleep(Duration::from_millis(50));
                    // After a fetch error, skip ahead to the log start offset, which may have
                    // advanced.
                    read = next
                        .max(earliest(&mut connection, &given.topic, partition).unwrap_or(next));
                }
            }
            next = read;
        }
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts the violations that the verifier finds in the `stored` (offset, record number) pairs,
    /// given that ten records were acknowledged at offsets 0 to 9.
    fn wrong(stored: &[(i64, i64)]) -> usize {
        let mut judge = PartitionVerifier::of((0..10).collect(), 0);
        for (offset, number) in stored {
            let value = format!("{number} xx");
            judge.record(&Record { offset: *offset, value: value.as_bytes() });
        }
        judge.end(None).len()
    }

    #[test]
    fn planted_damage_is_found() {
        let good: Vec<(i64, i64)> = (0..10).map(|number| (number, number)).collect();
        assert_eq!(wrong(&good), 0);
        assert!(wrong(&good[..9]) > 0, "a lost end");
        let without = |at: usize| [&good[..at], &good[at + 1..]].concat();
        assert!(wrong(&without(3)) > 0, "a lost record");
        assert!(wrong(&[&good[..], &[(10, 9)]].concat()) > 0, "a double");
        let mut swapped = good.clone();
        (swapped[3], swapped[4]) = ((3, 4), (4, 3));
        assert!(wrong(&swapped) > 0, "a swap");
        let mut moved = good.clone();
        moved[9] = (10, 9);
        assert!(wrong(&moved) > 0, "another offset than was acknowledged");
        assert!(wrong(&[&good[..], &[(10, 10)]].concat()) > 0, "one that was not sent");
    }

    #[test]
    fn unacknowledged_records_may_be_missing_in_the_middle() {
        let mut judge = PartitionVerifier::of(vec![0, -1, 1], 0);
        for (offset, value) in [(0, "0 x"), (1, "2 x")] {
            judge.record(&Record { offset, value: value.as_bytes() });
        }
        assert!(judge.end(None).is_empty());
    }

    #[test]
    fn retention_and_compaction_may_remove_only_the_allowed_records() {
        // Returns whether the verifier accepts a log in which only `left` remain of ten
        // acknowledged records with three keys.
        let fits = |left: &[i64], retained_from, whole_from| {
            let mut judge = PartitionVerifier::of((0..10).collect(), 3);
            for number in left {
                let value = format!("{number} xx");
                judge.record(&Record { offset: *number, value: value.as_bytes() });
            }
            judge.end(Some(Allowed { retained_from, whole_from })).is_empty()
        };
        let all: Vec<i64> = (0..10).collect();
        assert!(fits(&all, 0, 0));
        assert!(fits(&all[4..], 4, 4) && !fits(&all[4..], 3, 3), "retention");
        assert!(fits(&[7, 8, 9], 0, 10), "the last of each key");
        assert!(!fits(&[8, 9], 0, 10) && fits(&[8, 9], 8, 10), "of a key nothing is left");
        assert!(
            !fits(&[7, 8, 9], 0, 6) && fits(&[6, 7, 8, 9], 0, 6),
            "not compacted from the sixth on"
        );
        assert!(fits(&[7, 8, 9, 10, 13], 0, 10), "the writer goes on");
        assert!(!fits(&[7, 9, 8], 0, 10), "a swap");
        assert!(Allowed::parse("3 5").is_ok() && Allowed::parse("3").is_err());
    }
}
