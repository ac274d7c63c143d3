//! The history format. It is text, so that clients in any language can write it and it is readable
//! when debugging.
//!
//! ```text
//! MILLISECONDS CLIENT begin   alone|transaction [STEP; STEP; …]
//! MILLISECONDS CLIENT add     STEP; …                what the open operation does next
//! MILLISECONDS CLIENT done    alone|transaction [STEP; …]   with their results, in place of those before
//! MILLISECONDS CLIENT failed  …                      the operation had no effect
//! MILLISECONDS CLIENT unknown …                      it may have taken effect, like one that never ends
//! ```
//!
//! | Step | |
//! | --- | --- |
//! | `send t-0 17[@340]` | the record 17 goes to partition 0 of `t`, where it got offset 340; numbers are unique in a partition |
//! | `poll t-0 17@340 18@342` | the records that a `read_committed` consumer received |
//! | `log t-0 17@340 …` | the final content of the partition, as such a consumer reads it |
//! | `end t-0 343` | the end offset returned to a client |
//! | `seek t-0` | the consumer's position changed: its next poll is independent of earlier ones |
//! | `commit g t-0 18` | the offset 18 is committed for group `g` |
//! | `fetched g t-0 18` | the group's committed offset; −1 for none |
//! | `assigned 3 t-0 t-1` | a member was given partitions in generation 3 |
//! | `producer x` | the client became the producer of the transactional id `x`, and fenced the one before |

use std::fmt;

/// Topic and partition, as `topic-0`.
pub type Partition = String;

/// A record and its offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Placed {
    /// The record's offset.
    pub offset: i64,
    /// The number that identifies the record.
    pub value: u64,
}

/// One client action in a recorded test history, such as a send, poll, seek or offset commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Send { partition: Partition, value: u64, offset: Option<i64> },
    Poll { partition: Partition, records: Vec<Placed> },
    Log { partition: Partition, records: Vec<Placed> },
    End { partition: Partition, offset: i64 },
    Seek { partition: Partition },
    Commit { group: String, partition: Partition, offset: i64 },
    Fetched { group: String, partition: Partition, offset: i64 },
    Assigned { generation: i64, partitions: Vec<Partition> },
    Producer { id: String },
}

/// The type of a history event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// A client starts an operation, whose outcome is not known yet.
    Begin,
    /// Adds steps to an operation that has begun but not yet completed.
    Add,
    /// A client operation that began earlier in the history has completed successfully.
    Done,
    /// The operation had no effect.
    Failed,
    /// The operation's outcome is unknown.
    Unknown,
}

const KINDS: [(&str, EventKind); 5] = [
    ("begin", EventKind::Begin),
    ("add", EventKind::Add),
    ("done", EventKind::Done),
    ("failed", EventKind::Failed),
    ("unknown", EventKind::Unknown),
];

/// One line of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The event's time, on a clock that all clients share.
    pub at_ms: u64,
    /// The client's number. A restarted client gets a new one.
    pub client: u32,
    /// The event's type.
    pub kind: EventKind,
    /// The operation is a transaction.
    pub transaction: bool,
    /// The operation's steps.
    pub steps: Vec<Step>,
}

impl Event {
    /// Parses one line of a recorded test history into an event.
    ///
    /// # Errors
    /// A description of the syntax error.
    pub fn parse(line: &str) -> Result<Event, String> {
        let wrong = |what: &str| format!("{what} in {line:?}");
        let mut words = line.trim().splitn(4, char::is_whitespace);
        let mut word = || words.next().unwrap_or_default();
        let at_ms = word().parse().map_err(|_| wrong("no time"))?;
        let client = word().parse().map_err(|_| wrong("no client"))?;
        let name = word();
        let kind = KINDS.iter().find(|(known, _)| *known == name).map(|(_, kind)| *kind);
        let kind = kind.ok_or_else(|| wrong("no event"))?;
        let rest = word().trim();
        let (transaction, rest) = match rest.split_once(' ').unwrap_or((rest, "")) {
            ("alone", rest) => (false, rest),
            ("transaction", rest) => (true, rest),
            _ if kind == EventKind::Add => (false, rest),
            _ => return Err(wrong("neither alone nor transaction")),
        };
        let steps = rest.split(';').map(str::trim).filter(|step| !step.is_empty());
        let steps = steps
            .map(|step| parse_step(step).ok_or_else(|| wrong(step)))
            .collect::<Result<_, _>>()?;
        Ok(Event { at_ms, client, kind, transaction, steps })
    }
}

fn parse_step(text: &str) -> Option<Step> {
    let mut words = text.split_whitespace();
    let mut word = || words.next().map(str::to_owned);

    Some(match word()?.as_str() {
        "send" => {
            let (partition, record) = (word()?, word()?);
            let (value, offset) = match record.split_once('@') {
                Some((value, offset)) => (value, Some(offset.parse().ok()?)),
                None => (record.as_str(), None),
            };
            Step::Send { partition, value: value.parse().ok()?, offset }
        }
        "poll" => Step::Poll { partition: word()?, records: placed(words)? },
        "log" => Step::Log { partition: word()?, records: placed(words)? },
        "end" => Step::End { partition: word()?, offset: word()?.parse().ok()? },
        "seek" => Step::Seek { partition: word()? },
        "commit" => {
            Step::Commit { group: word()?, partition: word()?, offset: word()?.parse().ok()? }
        }
        "fetched" => {
            Step::Fetched { group: word()?, partition: word()?, offset: word()?.parse().ok()? }
        }
        "assigned" => {
            let generation = word()?.parse().ok()?;
            Step::Assigned { generation, partitions: words.map(str::to_owned).collect() }
        }
        "producer" => Step::Producer { id: word()? },
        _ => return None,
    })
}

fn placed<'a>(words: impl Iterator<Item = &'a str>) -> Option<Vec<Placed>> {
    let record = |word: &str| {
        let (value, offset) = word.split_once('@')?;
        Some(Placed { offset: offset.parse().ok()?, value: value.parse().ok()? })
    };
    words.map(record).collect()
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = KINDS.iter().find(|(_, kind)| *kind == self.kind).map_or("", |(name, _)| *name);
        write!(f, "{} {} {kind}", self.at_ms, self.client)?;
        if self.kind != EventKind::Add {
            f.write_str(if self.transaction { " transaction" } else { " alone" })?;
        }
        for (index, step) in self.steps.iter().enumerate() {
            write!(f, "{} {step}", if index == 0 { "" } else { ";" })?;
        }
        Ok(())
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |f: &mut fmt::Formatter<'_>, records: &[Placed]| {
            records.iter().try_for_each(|record| write!(f, " {}@{}", record.value, record.offset))
        };
        match self {
            Step::Send { partition, value, offset: None } => write!(f, "send {partition} {value}"),
            Step::Send { partition, value, offset: Some(offset) } => {
                write!(f, "send {partition} {value}@{offset}")
            }
            Step::Poll { partition, records } => {
                write!(f, "poll {partition}").and_then(|()| list(f, records))
            }
            Step::Log { partition, records } => {
                write!(f, "log {partition}").and_then(|()| list(f, records))
            }
            Step::End { partition, offset } => write!(f, "end {partition} {offset}"),
            Step::Seek { partition } => write!(f, "seek {partition}"),
            Step::Commit { group, partition, offset } => {
                write!(f, "commit {group} {partition} {offset}")
            }
            Step::Fetched { group, partition, offset } => {
                write!(f, "fetched {group} {partition} {offset}")
            }
            Step::Assigned { generation, partitions } => {
                write!(f, "assigned {generation} {}", partitions.join(" "))
            }
            Step::Producer { id } => write!(f, "producer {id}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_round_trip() {
        for line in [
            "0 1 begin transaction send t-0 17; commit g t-0 18",
            "1 1 add send t-0 18",
            "2 1 done transaction send t-0 17@340; commit g t-0 18",
            "3 2 begin alone",
            "3 2 done alone seek t-0; poll t-0 17@340 18@341; end t-0 343; fetched g t-0 -1",
            "4 2 failed alone log t-1",
            "5 3 unknown alone assigned 3 t-0 t-1; producer x",
        ] {
            assert_eq!(Event::parse(line).map(|event| event.to_string()), Ok(line.to_owned()));
        }
        for line in [
            "",
            "1",
            "1 2 ends alone",
            "1 2 begin",
            "1 2 done alone send t-0",
            "1 2 done alone poll t-0 7",
        ] {
            assert!(Event::parse(line).is_err(), "{line}");
        }
    }
}
