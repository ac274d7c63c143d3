//! Decides whether a stored consumer position still refers to the same records. An offset alone
//! cannot show this, because offsets are reused after a truncation or topic recreation. In an
//! offset-preserving copy of a topic, a position from the source topic is valid up to the offset
//! that was copied.

use std::fmt;

use headwater_base::{TopicPartition, Uuid};

/// An offset with the identity of the log that it was read from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogPosition {
    /// The topic's id. Zero means unknown, and matches any topic.
    pub topic_id: Uuid,
    /// The next offset to read.
    pub offset: i64,
    /// The leader epoch of the record before `offset`, or −1 if it is unknown.
    pub leader_epoch: i32,
}

/// Why reading cannot continue at a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DiscontinuityKind {
    /// The topic id has changed because the topic was recreated. Reading resumes at the start of
    /// the new topic.
    TopicRecreated,
    /// Records that were read are no longer in the log, as after an unclean election or a restore.
    /// Reading resumes where the logs diverge.
    Truncated,
    /// Retention or DeleteRecords removed offsets that were not read. Reading resumes at the log
    /// start offset.
    RecordsDeleted,
    /// The position is after the log's end, and no leader epoch shows where the logs diverge.
    /// Reading resumes at the log start offset.
    BeyondEnd,
}

/// A consumer position that no longer matches the partition's log, with the cause and where to
/// resume. `Display` names the partition and the affected offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Discontinuity {
    /// The partition whose log no longer matches the position.
    pub partition: TopicPartition,
    /// The cause of the discontinuity.
    pub kind: DiscontinuityKind,
    /// The invalid position.
    pub position: LogPosition,
    /// The position from which reading skips no record that is still in the log.
    pub resume_at: LogPosition,
}

/// The result of checking whether a consumer's position is still valid in the partition's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PositionCheck {
    /// Reading can continue at this position, which has the topic's current id.
    Valid(LogPosition),
    /// The consumer's position is no longer valid in the log, so reading cannot continue from it.
    Invalid(Discontinuity),
}

/// A partition's topic id and offsets, as reported by its leader.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogBounds {
    pub(crate) topic_id: Uuid,
    pub(crate) start_offset: i64,
    pub(crate) end_offset: i64,
    /// The log's largest leader epoch that is not above the consumer position's epoch, and that
    /// epoch's end offset. It is used to detect truncation (KIP-320).
    pub(crate) epoch_end: Option<(i32, i64)>,
    /// If this log is an offset-preserving copy of the topic that the consumer's position came
    /// from: the offset up to which records were copied.
    pub(crate) origin_end: Option<i64>,
}

/// Whether the stored and current topic ids are both known and differ, as after the topic was
/// recreated.
pub(crate) fn is_other_topic(stored: Uuid, current: Uuid) -> bool {
    !stored.is_zero() && !current.is_zero() && stored != current
}

impl LogBounds {
    pub(crate) fn check(&self, partition: &TopicPartition, position: LogPosition) -> PositionCheck {
        let start =
            LogPosition { topic_id: self.topic_id, offset: self.start_offset, leader_epoch: -1 };

        // Ignore leader epochs if this topic is a restored or mirrored copy of the position's
        // topic, because their epochs are unrelated.
        let (leader_epoch, shared_end) = match self.origin_end {
            Some(end) => (-1, Some((-1, end))),
            None => (position.leader_epoch, self.epoch_end),
        };
        let divergence = shared_end.filter(|(_, end)| (0..position.offset).contains(end));
        let (kind, resume_at) =
            if self.origin_end.is_none() && is_other_topic(position.topic_id, self.topic_id) {
                (DiscontinuityKind::TopicRecreated, start)
            } else if let Some((leader_epoch, offset)) = divergence {
                (DiscontinuityKind::Truncated, LogPosition { offset, leader_epoch, ..start })
            } else if position.offset < self.start_offset {
                (DiscontinuityKind::RecordsDeleted, start)
            } else if position.offset > self.end_offset {
                (DiscontinuityKind::BeyondEnd, start)
            } else {
                return PositionCheck::Valid(LogPosition {
                    topic_id: self.topic_id,
                    leader_epoch,
                    ..position
                });
            };

        PositionCheck::Invalid(Discontinuity {
            partition: partition.clone(),
            kind,
            position,
            resume_at,
        })
    }
}

impl fmt::Display for Discontinuity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Discontinuity { partition, kind, position, resume_at } = self;
        let offset = position.offset;

        match kind {
            DiscontinuityKind::TopicRecreated => write!(
                f,
                "The topic of {partition} was recreated: offset {offset} belongs to topic id {}, \
                 and the id is now {}",
                position.topic_id, resume_at.topic_id
            ),
            DiscontinuityKind::Truncated => write!(
                f,
                "{partition} was truncated: the records that were read at offsets {} to {} are no \
                 longer in the log",
                resume_at.offset,
                offset - 1
            ),
            DiscontinuityKind::RecordsDeleted => write!(
                f,
                "Offsets {offset} to {} of {partition} were deleted before they were read",
                resume_at.offset - 1
            ),
            DiscontinuityKind::BeyondEnd => {
                write!(
                    f,
                    "Offset {offset} is after the end of {partition}, which was truncated or \
                     recreated"
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::PartitionIndex;

    use super::DiscontinuityKind::*;
    use super::*;

    #[test]
    fn a_position_is_valid_only_inside_the_same_log() {
        let partition = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };

        // Each case has the position's topic id and offset, the end offset of its leader epoch, and
        // the expected result.
        for (id, offset, epoch_end, expected) in [
            (7, 10, None, None),
            (0, 50, None, None),
            (7, 30, Some(30), None),
            (7, 30, Some(-1), None),
            (7, 31, Some(30), Some((Truncated, 30))),
            (7, 99, Some(30), Some((Truncated, 30))),
            (8, 31, Some(30), Some((TopicRecreated, 10))),
            (7, 9, Some(30), Some((RecordsDeleted, 10))),
            (7, 51, None, Some((BeyondEnd, 10))),
        ] {
            let epoch_end = epoch_end.map(|end| (2, end));
            let log = LogBounds {
                topic_id: Uuid(7),
                start_offset: 10,
                end_offset: 50,
                epoch_end,
                origin_end: None,
            };
            let position = LogPosition { topic_id: Uuid(id), offset, leader_epoch: 2 };

            let found = match log.check(&partition, position) {
                PositionCheck::Valid(_) => None,
                PositionCheck::Invalid(it) => Some((it.kind, it.resume_at.offset)),
            };
            assert_eq!(found, expected, "{position:?} in {log:?}");
        }
    }
}
