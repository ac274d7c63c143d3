//! Which partition of an internal topic a key belongs to.

use headwater_java::string_hash;

/// Returns the coordinator partition for a key, in a topic with `count` partitions
/// (`Utils.abs(key.hashCode()) % count`).
pub(super) fn place(key: &str, count: i32) -> i32 {
    string_hash(key).checked_abs().unwrap_or(0) % count
}

/// The coordinator partition to which earlier Headwater builds mapped `key`. They cleared the
/// hash's sign bit, like `Utils.toPositive`.
pub(super) fn former_place(key: &str, count: i32) -> i32 {
    (string_hash(key) & i32::MAX) % count
}

/// A stored log may have keys in the wrong coordinator partition. Given the wrong partition, this
/// returns the correct one, and vice versa. That works because the old hash and the correct hash
/// add up to 2³¹.
pub(super) fn partner(partition: i32, count: i32) -> i32 {
    ((i32::MAX - partition) % count + 1) % count
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_moves_between_partners() {
        let keys = (0..1_000).map(|number| format!("{number}-orders"));
        for (key, count) in
            keys.filter(|key| string_hash(key) < 0).zip([1, 2, 3, 7, 50, 64].into_iter().cycle())
        {
            let now = place(&key, count);
            let before = former_place(&key, count);
            assert_eq!(
                (partner(before, count), partner(now, count)),
                (now, before),
                "{key} of {count}"
            );
        }
    }

    #[test]
    fn keys_map_to_the_same_partitions_as_in_kafka() {
        assert_eq!(string_hash(""), 0);
        assert_eq!(string_hash("group"), 98_629_247);
        assert_eq!(string_hash("orders"), -1_008_770_331);
        assert_eq!(string_hash("polygenelubricants"), i32::MIN);
        // The emoji must be hashed as two UTF-16 code units, as in Java.
        assert_eq!(string_hash("hello, \u{1f600}") & i32::MAX, 1_197_204_905);
        let places =
            ["group", "orders", "my-group", "polygenelubricants"].map(|key| place(key, 50));
        assert_eq!(places, [47, 31, 12, 0]);
        assert_eq!((former_place("group", 50), former_place("orders", 50)), (47, 17));
    }
}
