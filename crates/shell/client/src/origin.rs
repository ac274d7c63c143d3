//! The topic setting `headwater.copy.origin`, which lists the topics from which a restored or
//! mirrored topic was copied with its offsets preserved.

use std::fmt;

use headwater_base::Uuid;

/// The longest value of a topic setting.
const MAX_SETTING_LENGTH: usize = i16::MAX as usize;

/// The chain of topics from which `headwater restore` or `headwater mirror --exact` copied a topic,
/// starting with its direct source.
///
/// Serialized as `TOPIC_ID:END,END,…` for each topic that this one was copied from, with one end
/// offset per partition and `;` between topics. A copy that has not been promoted has no end
/// offsets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicOrigins(Vec<(Uuid, Vec<i64>)>);

impl TopicOrigins {
    /// The topic setting that records which topics this topic was copied from.
    pub const SETTING: &str = "headwater.copy.origin";

    /// Parses `headwater.copy.origin`. An invalid value yields no origin topics.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        let origin = |text: &str| {
            let (id, ends) = text.split_once(':')?;
            let ends =
                ends.split_terminator(',').map(|end| end.parse().ok().filter(|end| *end >= 0));
            Some((id.parse().ok()?, ends.collect::<Option<_>>()?))
        };
        Self(text.trim().split(';').map(origin).collect::<Option<_>>().unwrap_or_default())
    }

    /// Builds the list of origin topics for a new copy of topic `topic_id`: that topic first, then
    /// its own origins (`self`). Origins that exceed the size limit of the topic setting are
    /// omitted.
    #[must_use]
    pub fn of_copy(&self, topic_id: Uuid, end_offsets: &[i64]) -> Self {
        let earlier = self.0.iter().map(|(id, ends)| {
            (
                *id,
                Vec::from_iter(ends.iter().zip(end_offsets).map(|(own, copied)| *own.min(copied))),
            )
        });
        let mut length = 0;
        let mut fits = |text: String| {
            length += text.len() + 1;
            length <= MAX_SETTING_LENGTH
        };
        let origins = [(topic_id, end_offsets.to_vec())].into_iter().chain(earlier).map_while(
            |(id, ends)| {
                fits(format!("{id}:")).then(|| {
                    (id, ends.into_iter().take_while(|end| fits(end.to_string())).collect())
                })
            },
        );
        Self(origins.collect())
    }

    /// The id of the topic that the records were copied from.
    #[must_use]
    pub fn nearest(&self) -> Option<Uuid> {
        self.0.first().map(|(id, _)| *id)
    }

    /// The offset up to which this partition is a copy of the same partition of the topic
    /// `topic_id`. Records at later offsets differ between the two.
    #[must_use]
    pub fn end_offset(&self, topic_id: Uuid, partition: i32) -> Option<i64> {
        let (_, ends) = self.0.iter().find(|(id, _)| *id == topic_id)?;
        ends.get(usize::try_from(partition).ok()?).copied()
    }
}

impl fmt::Display for TopicOrigins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let origin = |(id, ends): &(Uuid, Vec<i64>)| {
            format!("{id}:{}", Vec::from_iter(ends.iter().map(i64::to_string)).join(","))
        };
        f.write_str(&Vec::from_iter(self.0.iter().map(origin)).join(";"))
    }
}
