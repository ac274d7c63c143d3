//! Records a client's events. Each line is a single write, so a kill leaves at most one incomplete
//! line.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::time::{SystemTime, UNIX_EPOCH};

use headwater_history::format::{Event, EventKind, Step};

pub struct Recorder {
    file: File,
    client: u32,
    transaction: bool,
}

impl Recorder {
    /// Opens a history file for appending.
    pub fn open(path: &str, client: u32) -> io::Result<Self> {
        let file = OpenOptions::new().create(true).append(true).open(path)?;
        Ok(Self { file, client, transaction: false })
    }

    /// The numeric id of the test client whose operations are recorded.
    pub fn client(&self) -> u32 {
        self.client
    }

    /// Records the start of an operation.
    pub fn begin(&mut self, transaction: bool, steps: Vec<Step>) {
        self.transaction = transaction;
        self.write(EventKind::Begin, steps);
    }

    /// Appends one event to the history file: further steps of the client's current operation, or
    /// that operation's outcome.
    pub fn write(&mut self, kind: EventKind, steps: Vec<Step>) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let at_ms = u64::try_from(now.as_millis()).unwrap_or(u64::MAX);
        let event =
            Event { at_ms, client: self.client, kind, transaction: self.transaction, steps };
        // Exit on a write error, because unrecorded operations cannot be checked.
        if self.file.write_all(format!("{event}\n").as_bytes()).is_err() {
            std::process::exit(1);
        }
    }
}
