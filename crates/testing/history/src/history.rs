//! A history indexed for the anomaly checkers: operations with their outcomes, and the writes and
//! reads of each record.

use std::collections::{BTreeMap, BTreeSet};

use crate::format::{Event, EventKind, Partition, Placed, Step};

/// The outcome of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The operation succeeded.
    Done,
    /// The client operation failed and is known to have had no effect.
    Failed,
    /// The operation may have taken effect.
    Unknown,
}

/// One client operation, from invocation to completion.
#[derive(Clone, Debug)]
pub struct Operation {
    /// The number that identifies the test client that performed this operation.
    pub client: u32,
    /// When the client invoked the operation, in milliseconds.
    pub began_ms: u64,
    /// The completion time; `u64::MAX` if the operation never completed.
    pub ended_ms: u64,
    /// Whether the operation is a transaction.
    pub transaction: bool,
    /// The operation's outcome.
    pub outcome: Outcome,
    /// The operation's steps.
    pub steps: Vec<Step>,
}

/// A record that was sent.
#[derive(Clone, Copy, Debug)]
pub struct Write {
    /// The index in the history of the client operation that sent the record.
    pub operation: usize,
    /// The acknowledged offset, if any.
    pub offset: Option<i64>,
}

#[derive(Debug, Default)]
pub struct History {
    /// All operations, ordered by start time.
    pub operations: Vec<Operation>,
    /// The operation that wrote each record and the record's offset, by partition and record value.
    pub writes: BTreeMap<Partition, BTreeMap<u64, Write>>,
    /// The values that `read_committed` consumers received, by partition and offset.
    pub read: BTreeMap<Partition, BTreeMap<i64, BTreeSet<u64>>>,
    /// The records that each partition contained when it was read at the end of the test.
    pub logs: BTreeMap<Partition, Vec<Placed>>,
}

impl History {
    /// Parses and merges lines, which may come from several clients' files in any order.
    ///
    /// # Errors
    /// The first malformed line, or the completion of an operation that never began.
    pub fn parse(text: &str) -> Result<History, String> {
        let lines = text.lines().filter(|line| !line.trim().is_empty());
        let mut events = lines.map(Event::parse).collect::<Result<Vec<Event>, String>>()?;
        // The stable sort keeps each client's events in order.
        events.sort_by_key(|event| event.at_ms);
        let mut history = History::default();
        let mut open: BTreeMap<u32, usize> = BTreeMap::new();
        for event in events {
            history.take(event, &mut open)?;
        }
        history.index();
        Ok(history)
    }

    fn take(&mut self, event: Event, open: &mut BTreeMap<u32, usize>) -> Result<(), String> {
        let Event { at_ms, client, kind, transaction, steps } = event;
        if kind == EventKind::Begin {
            open.insert(client, self.operations.len());
            self.operations.push(Operation {
                client,
                began_ms: at_ms,
                ended_ms: u64::MAX,
                transaction,
                outcome: Outcome::Unknown,
                steps,
            });
            return Ok(());
        }

        let index =
            if kind == EventKind::Add { open.get(&client).copied() } else { open.remove(&client) };
        let operation = index.and_then(|index| self.operations.get_mut(index));
        let operation =
            operation.ok_or_else(|| format!("client {client} ends nothing at {at_ms}"))?;

        operation.outcome = match kind {
            EventKind::Add => {
                operation.steps.extend(steps);
                return Ok(());
            }
            EventKind::Done => Outcome::Done,
            EventKind::Failed => Outcome::Failed,
            EventKind::Unknown | EventKind::Begin => Outcome::Unknown,
        };
        operation.ended_ms = at_ms;
        if !steps.is_empty() {
            operation.steps = steps;
        }
        Ok(())
    }

    fn index(&mut self) {
        for (operation, it) in self.operations.iter().enumerate() {
            for step in &it.steps {
                match step {
                    Step::Send { partition, value, offset } => {
                        let writes = self.writes.entry(partition.clone()).or_default();
                        writes.insert(*value, Write { operation, offset: *offset });
                    }
                    Step::Poll { partition, records } | Step::Log { partition, records } => {
                        let read = self.read.entry(partition.clone()).or_default();
                        for record in records {
                            read.entry(record.offset).or_default().insert(record.value);
                        }
                        if matches!(step, Step::Log { .. }) {
                            self.logs.insert(partition.clone(), records.clone());
                        }
                    }
                    _ => {}
                }
            }
        }
    }

    /// The operation that sent a record.
    #[must_use]
    pub fn writer(&self, partition: &str, value: u64) -> Option<&Operation> {
        self.operations.get(self.writes.get(partition)?.get(&value)?.operation)
    }

    /// All records whose writing succeeded.
    pub fn acknowledged(&self) -> impl Iterator<Item = (&Partition, u64, &Write)> {
        let all = self.writes.iter().flat_map(|(partition, writes)| {
            writes.iter().map(move |(value, write)| (partition, *value, write))
        });
        all.filter(|(_, _, write)| self.operations[write.operation].outcome == Outcome::Done)
    }

    /// Iterates over the steps of all operations in the test history, each paired with the
    /// operation that it belongs to.
    pub fn steps(&self) -> impl Iterator<Item = (&Operation, &Step)> {
        self.operations
            .iter()
            .flat_map(|operation| operation.steps.iter().map(move |step| (operation, step)))
    }
}
