//! The settings of the log directories' journals.

use super::NodeConfig;

/// When a log directory has a journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JournalMode {
    /// Each log syncs its own files.
    Never,
    /// A new log directory gets a journal once many of its logs wait for small syncs.
    OnDemand,
    /// Every log directory has a journal from the start.
    Always,
}

/// The settings `headwater.log.journal.*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JournalConfig {
    /// `headwater.log.journal.enable`.
    pub mode: JournalMode,
    /// The size of each journal.
    pub bytes: usize,
}

impl NodeConfig {
    /// The settings of the log directories' journals.
    #[must_use]
    pub fn journal(&self) -> JournalConfig {
        let enable = self.values.text("headwater.log.journal.enable").to_ascii_lowercase();
        let mode = match enable.as_str() {
            "true" => JournalMode::Always,
            "false" => JournalMode::Never,
            _ => JournalMode::OnDemand,
        };
        JournalConfig { mode, bytes: self.values.long("headwater.log.journal.bytes") as usize }
    }
}
