//! The iteration order of a `java.util.HashMap`. Where Kafka stops at the first invalid entry of
//! such a map, the order determines which error it reports.

/// Java's `String.hashCode`, as an unsigned number.
#[must_use]
pub fn text_hash(text: &str) -> u32 {
    headwater_java::string_hash(text).cast_unsigned()
}

/// Sorts keys from insertion order into `HashMap` order: by bucket, then by insertion.
#[must_use]
pub fn order(keys: Vec<&str>) -> Vec<&str> {
    order_by_hash(keys, 16, |key| text_hash(key))
}

/// Like [`order`] for any key type, given its `hashCode` and the map's initial capacity.
#[must_use]
pub fn order_by_hash<T>(mut keys: Vec<T>, capacity: usize, hash: impl Fn(&T) -> u32) -> Vec<T> {
    let mut buckets = capacity.next_power_of_two();
    while keys.len() > buckets * 3 / 4 {
        buckets *= 2;
    }
    // Sort by bucket index, folding in the upper 16 bits of the hash as Java's `HashMap.hash` does.
    keys.sort_by_key(|key| (hash(key) ^ (hash(key) >> 16)) as usize & (buckets - 1));
    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected orders are Java 17's output for `new HashMap<>(…).keySet()`.
    #[test]
    fn key_order_matches_java() {
        let keys = vec![
            "metadata.version",
            "kraft.version",
            "group.version",
            "share.version",
            "streams.version",
        ];
        let java = "group.version kraft.version metadata.version share.version streams.version";
        assert_eq!(order(keys).join(" "), java);
        let keys: Vec<String> = (0..20).map(|n| format!("f-{n}")).collect();
        let keys = keys.iter().map(String::as_str).collect();
        let java = "f-19 f-18 f-17 f-16 f-15 f-14 f-13 f-12 f-0 f-11 f-10 f-2 f-1 f-4 f-3 f-6 f-5 \
                    f-8 f-7 f-9";
        assert_eq!(order(keys).join(" "), java);
    }
}
