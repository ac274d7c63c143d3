//! The identity of a share partition.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use headwater_base::{ErrorCode, PartitionIndex, Uuid};

/// A topic partition as one share group consumes it. Its text, `group:topicId:partition`, is the
/// key of FindCoordinator, and its hash selects the partition of `__share_group_state`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SharePartitionKey {
    pub group: Arc<str>,
    pub topic_id: Uuid,
    pub partition: PartitionIndex,
}

impl fmt::Display for SharePartitionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.group, self.topic_id, self.partition)
    }
}

impl FromStr for SharePartitionKey {
    type Err = ErrorCode;

    /// Parses `group:topicId:partition`, splitting from the right because a group id may contain
    /// colons.
    fn from_str(text: &str) -> Result<Self, ErrorCode> {
        let parse = || {
            let (rest, partition) = text.rsplit_once(':')?;
            let (group, topic_id) =
                rest.rsplit_once(':').filter(|(group, _)| !group.trim().is_empty())?;
            let partition = PartitionIndex(partition.parse().ok()?);
            Some(Self { group: group.into(), topic_id: topic_id.parse().ok()?, partition })
        };
        parse().ok_or(ErrorCode::InvalidRequest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_id_may_contain_colons() {
        let key = SharePartitionKey {
            group: "a:b".into(),
            topic_id: Uuid(7),
            partition: PartitionIndex(3),
        };
        assert_eq!(key.to_string(), "a:b:AAAAAAAAAAAAAAAAAAAABw:3");
        assert_eq!(key.to_string().parse(), Ok(key));
        for text in
            ["", "g", "g:3", " :AAAAAAAAAAAAAAAAAAAABw:3", "g:?:3", "g:AAAAAAAAAAAAAAAAAAAABw:x"]
        {
            assert_eq!(text.parse::<SharePartitionKey>(), Err(ErrorCode::InvalidRequest), "{text}");
        }
    }
}
