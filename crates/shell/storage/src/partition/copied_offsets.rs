//! The offsets of a topic that a restore or `mirror --exact` has written.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::config::copy_state::{MARK, ORIGIN};
use headwater_base::{Offset, PartitionIndex};

/// The end offset of the copied records in each partition of a topic. `None` if it is not a copy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CopiedOffsets(Option<Arc<[i64]>>);

impl CopiedOffsets {
    /// Reads the end offsets from a topic's own settings.
    #[must_use]
    pub fn of(overrides: &BTreeMap<String, String>) -> Self {
        if overrides.get(MARK).is_some_and(|value| value.trim().eq_ignore_ascii_case("true")) {
            return Self(Some(Arc::default()));
        }

        let nearest =
            overrides.get(ORIGIN).and_then(|text| text.split(';').next()?.split_once(':'));
        Self(
            nearest.map(|(_, ends)| {
                ends.split(',').map_while(|end| end.trim().parse().ok()).collect()
            }),
        )
    }

    /// Whether the batch at `offset` may have been copied. That holds for every offset of a
    /// partition without an end offset: its copy is still written, it was promoted without a
    /// switch-over, or the setting had no room for it.
    #[must_use]
    pub fn may_contain(&self, partition: PartitionIndex, offset: Offset) -> bool {
        self.0
            .as_ref()
            .is_some_and(|ends| ends.get(partition.0 as usize).is_none_or(|end| offset.0 < *end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_offsets_after_a_known_end_are_ruled_out() {
        let copied = |origin: &str, is_marked: bool| {
            let settings = [(ORIGIN.into(), origin.into()), (MARK.into(), is_marked.to_string())];
            let offsets = CopiedOffsets::of(&settings.into());
            [(0, 7), (0, 8), (1, 0), (2, 99)]
                .map(|(index, offset)| offsets.may_contain(PartitionIndex(index), Offset(offset)))
        };

        assert_eq!(copied("", false), [false; 4]);
        assert_eq!(copied("id:8,0;older:5,0,0", false), [true, false, false, true]);
        assert_eq!(copied("id:", false), [true; 4]);
        assert_eq!(copied("id:8,0", true), [true; 4]);
    }
}
