//! Bounds the groups that keep their offsets beyond Kafka's retention time.
//!
//! A group that has lost its offsets starts like a new one, and silently skips or repeats records.
//! So an offset is kept even after its record is gone: it is then the only evidence of the loss.
//!
//! Applications with random group ids would fill the coordinator. Their ids differ only in the
//! parts with digits, so the largest family of such ids gives way first. A group with a name of its
//! own stays, although it may have been idle for longer.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

/// The average number of offsets that a kept group may have.
const OFFSETS_PER_GROUP: usize = 100;

/// A group with offsets that Kafka would expire.
pub(super) struct IdleGroup<'a> {
    pub(super) id: &'a str,
    pub(super) offsets: usize,
    pub(super) last_commit_ms: i64,
}

/// The groups that must lose their idle offsets, so that at most `max_groups` keep theirs.
pub(super) fn surplus(mut groups: Vec<IdleGroup<'_>>, max_groups: usize) -> BTreeSet<&str> {
    let mut count = groups.len();
    let mut offsets: usize = groups.iter().map(|it| it.offsets).sum();
    // A single group is kept whatever its size, as it would be while it has members.
    let fits = |count: usize, offsets: usize| {
        count <= max_groups && (count <= 1 || offsets <= max_groups * OFFSETS_PER_GROUP)
    };
    if fits(count, offsets) {
        return BTreeSet::new();
    }

    // Rank each group by the number of newer ones in its family, and then by its age.
    groups.sort_by_key(|it| std::cmp::Reverse(it.last_commit_ms));
    let mut families: BTreeMap<Vec<&str>, usize> = BTreeMap::new();
    let mut ranked = BinaryHeap::new();
    for (age, group) in groups.iter().enumerate() {
        let newer = families.entry(family(group.id)).or_default();
        ranked.push((*newer, age, group.id, group.offsets));
        *newer += 1;
    }

    let mut surplus = BTreeSet::new();
    while !fits(count, offsets)
        && let Some((_, _, id, size)) = ranked.pop()
    {
        surplus.insert(id);
        count -= 1;
        offsets -= size;
    }
    surplus
}

/// The words of a group id that have no digit and are not hexadecimal.
fn family(id: &str) -> Vec<&str> {
    let is_generated = |word: &str| {
        word.contains(|it: char| it.is_ascii_digit())
            || word.bytes().all(|it| it.is_ascii_hexdigit())
    };
    id.split(|it: char| !it.is_alphanumeric()).filter(|word| !is_generated(word)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The groups are given from the oldest to the newest.
    fn expired<'a>(groups: &[(&'a str, usize)], max_groups: usize) -> Vec<&'a str> {
        let idle = |(last_commit_ms, &(id, offsets))| IdleGroup { id, offsets, last_commit_ms };
        Vec::from_iter(surplus((0..).zip(groups).map(idle).collect(), max_groups))
    }

    #[test]
    fn generated_ids_give_way_before_an_older_group() {
        let groups = [("billing", 1), ("app-3f2a-beef", 1), ("app-77c1-0a", 1), ("app-1-2", 1)];

        assert_eq!(expired(&groups, 4), [""; 0]);
        assert_eq!(expired(&groups, 3), ["app-3f2a-beef"]);
        assert_eq!(expired(&groups, 2), ["app-3f2a-beef", "app-77c1-0a"]);
        assert_eq!(expired(&groups, 1), ["app-3f2a-beef", "app-77c1-0a", "billing"]);
        assert_eq!(expired(&groups, 0).len(), 4);
    }

    #[test]
    fn the_offsets_are_bounded_too() {
        assert_eq!(expired(&[("old", 600), ("new", 600)], 10), ["old"]);
        assert_eq!(expired(&[("only", 5_000)], 10), [""; 0]);
    }
}
