//! The stored requests for checks. A check is a comparison that writes nothing, and that decides
//! whether an event which can be harmless has caused a gap.

use headwater_connect_data::Result;
use headwater_connector_api::gaps::kinds::{DESTINATION_REPLACED, FORMER_KEYS, LOST_LOG};
use headwater_connector_api::{Fields, now_us};

use super::notes::NoteType;
use super::offsets::OffsetStore;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CheckKind {
    /// A source has started without an offset, although its topics have had records.
    EarlierRecords,
    /// A sink's database has another identity.
    Destination,
    /// The keys of this topic have moved. The check is repeated while the topic has older records.
    FormerKeys(String),
    /// A sink reads such a topic from its beginning.
    Replay,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Check {
    pub kind: CheckKind,
    pub since_ms: i64,
    /// When the last comparison began; at first equal to `since_ms`.
    pub checked_ms: i64,
}

impl Check {
    fn id(&self) -> String {
        match &self.kind {
            CheckKind::EarlierRecords => LOST_LOG.to_owned(),
            CheckKind::Destination => DESTINATION_REPLACED.to_owned(),
            CheckKind::FormerKeys(topic) => format!("{FORMER_KEYS}/{topic}"),
            CheckKind::Replay => FORMER_KEYS.to_owned(),
        }
    }

    /// `None` for a check of a later release.
    fn parse((id, note): (String, Fields)) -> Option<Self> {
        let kind = match id.split_once('/').unwrap_or((&id, "")) {
            (LOST_LOG, _) => CheckKind::EarlierRecords,
            (DESTINATION_REPLACED, _) => CheckKind::Destination,
            (FORMER_KEYS, "") => CheckKind::Replay,
            (FORMER_KEYS, topic) => CheckKind::FormerKeys(topic.to_owned()),
            _ => return None,
        };
        let since_ms = note.integer("since_ms")?;
        Some(Self { kind, since_ms, checked_ms: note.integer("checked_ms").unwrap_or(since_ms) })
    }
}

impl OffsetStore {
    pub(crate) fn checks(&self, connector: &str) -> Vec<Check> {
        self.notes_if_open(connector, NoteType::Check)
            .into_iter()
            .filter_map(Check::parse)
            .collect()
    }

    pub(crate) async fn request_check(&self, connector: &str, kind: CheckKind) -> Result<()> {
        let since_ms = now_us() / 1000;
        let id = Check { kind, since_ms, checked_ms: since_ms }.id();
        let note = Fields::new().with("since_ms", since_ms);
        self.write_notes(connector, NoteType::Check, vec![(id, Some(note))]).await
    }

    /// Ends a check, or with `checked_ms` keeps it for a repetition. A newer request stays as it is.
    pub(crate) async fn finish_check(
        &self,
        connector: &str,
        check: &Check,
        checked_ms: Option<i64>,
    ) -> Result<()> {
        if !self.checks(connector).contains(check) {
            return Ok(());
        }

        let note = checked_ms
            .map(|ms| Fields::new().with("checked_ms", ms).with("since_ms", check.since_ms));
        self.write_notes(connector, NoteType::Check, vec![(check.id(), note)]).await
    }
}
