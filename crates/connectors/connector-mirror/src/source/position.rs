//! The source offset of a mirrored partition. Kafka's connector reads only the field `offset`, and
//! ignores the others.

use headwater_client::Uuid;
use headwater_client::consumer::{Discontinuity, DiscontinuityKind, LogPosition};
use headwater_connector_api::Fields;

/// The mirroring progress of one partition, with known differences from the source, such as offsets
/// deleted before they were copied.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Position {
    /// The next offset to copy; 0 if nothing was read.
    pub next_offset: i64,
    /// The source topic's id; zero if unknown.
    pub topic_id: Uuid,
    /// The target topic's id; zero if unknown.
    pub target_topic_id: Uuid,
    /// The end offset and leader epoch of the last copied record. Markers between it and
    /// `next_offset` can have later epochs.
    pub last_record: Option<(i64, i32)>,
    /// How many offsets the source deleted before they were copied.
    pub deleted: i64,
    /// The number of times that the source partition was truncated, losing records that were
    /// already mirrored.
    pub truncations: i64,
    /// The number of times that the source topic was recreated.
    pub recreations: i64,
    /// When and why a task stopped copying the partition. The next task tries again.
    pub stopped: Option<(i64, String)>,
}

/// Whether a topic was recreated: its stored and current topic ids are both known and differ.
pub(crate) fn is_other_topic(stored: Uuid, current: Uuid) -> bool {
    !stored.is_zero() && !current.is_zero() && stored != current
}

impl Position {
    pub(crate) fn read(stored: Option<&Fields>) -> Self {
        let Some(stored) = stored else { return Self::default() };
        let id = |name| stored.text(name).and_then(|id| id.parse().ok()).unwrap_or(Uuid::ZERO);
        let count = |name| stored.integer(name).unwrap_or(0);
        let next_offset = stored.integer("offset").map_or(0, |last| last.saturating_add(1).max(0));
        // Detect whether a user has altered `offset`; the other stored fields may then still
        // describe the old position.
        let is_unaltered = stored.integer("next_offset") == Some(next_offset);
        let epoch = stored.integer("leader_epoch").and_then(|epoch| epoch.try_into().ok());
        Self {
            next_offset,
            topic_id: id("topic_id"),
            target_topic_id: id("target_topic_id"),
            last_record: stored.integer("record_end").zip(epoch).filter(|_| is_unaltered),
            deleted: count("deleted"),
            truncations: count("truncations"),
            recreations: count("recreations"),
            stopped: stored.integer("stopped_ms").zip(stored.text("stopped").map(str::to_owned)),
        }
    }

    pub(super) fn to_fields(&self) -> Fields {
        let mut fields = Fields::new().with("offset", self.next_offset - 1);
        for (name, id) in [("topic_id", self.topic_id), ("target_topic_id", self.target_topic_id)] {
            if !id.is_zero() {
                fields = fields.with(name, id.to_string());
            }
        }
        if let Some((end, epoch)) = self.last_record {
            fields = fields
                .with("next_offset", self.next_offset)
                .with("record_end", end)
                .with("leader_epoch", epoch);
        }
        for (name, count) in [
            ("deleted", self.deleted),
            ("truncations", self.truncations),
            ("recreations", self.recreations),
        ] {
            if count > 0 {
                fields = fields.with(name, count);
            }
        }
        match &self.stopped {
            Some((time_ms, cause)) => {
                fields.with("stopped_ms", *time_ms).with("stopped", cause.as_str())
            }
            None => fields,
        }
    }

    /// The log position from which the source consumer resumes.
    pub(super) fn log_position(&self) -> LogPosition {
        let (offset, leader_epoch) = self.last_record.unwrap_or((self.next_offset, -1));
        LogPosition { topic_id: self.topic_id, offset, leader_epoch }
    }

    /// Moves the position past deleted records, a log truncation or a topic recreation in the
    /// source. Returns false if that affects only transaction markers and aborted records that were
    /// already read.
    pub(super) fn resume_after(&mut self, discontinuity: &Discontinuity) -> bool {
        let resume_at = discontinuity.resume_at;
        let (counter, increment) = match discontinuity.kind {
            DiscontinuityKind::RecordsDeleted => {
                (&mut self.deleted, (resume_at.offset - self.next_offset).max(0))
            }
            DiscontinuityKind::TopicRecreated => (&mut self.recreations, 1),
            _ => (
                &mut self.truncations,
                self.last_record.is_none_or(|(end, _)| resume_at.offset < end).into(),
            ),
        };
        *counter += increment;
        self.next_offset = resume_at.offset;
        self.topic_id = resume_at.topic_id;
        self.last_record = None;
        increment > 0
    }
}
