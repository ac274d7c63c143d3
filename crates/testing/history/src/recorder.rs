//! Writes a client's events down: each line is one write, so that a kill leaves whole lines and at most one that is not.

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
    /// Adds to a file.
    pub fn open(path: &str, client: u32) -> io::Result<Self> {
        let file = OpenOptions::new().create(true).append(true).open(path)?;
        Ok(Self { file, client, transaction: false })
    }

    /// The number of the client.
    pub fn client(&self) -> u32 {
        self.client
    }

    /// An operation begins.
    pub fn begin(&mut self, transaction: bool, steps: Vec<Step>) {
        self.transaction = transaction;
        self.write(EventKind::Begin, steps);
    }

    /// It does more, or ends.
    pub fn write(&mut self, kind: EventKind, steps: Vec<Step>) {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let at_ms = u64::try_from(now.as_millis()).unwrap_or(u64::MAX);
        let event = Event { at_ms, client: self.client, kind, transaction: self.transaction, steps };
        // What is not written down cannot be judged: better no client than one that nobody hears of.
        if self.file.write_all(format!("{event}\n").as_bytes()).is_err() {
            std::process::exit(1);
        }
    }
}
