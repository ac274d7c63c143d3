//! The iteration order of Java's hash collections, which is visible in Kafka's messages.

/// Sorts strings into the iteration order of a `java.util.HashSet`, or of a `HashMap`'s keys.
pub fn hash_set_order(texts: &mut [&str]) {
    let buckets = (texts.len() * 4 / 3 + 1).next_power_of_two().max(16) as u32;
    texts.sort_by_key(|text| spread(text) & (buckets - 1));
}

/// `String.hashCode`, with its halves mixed as `HashMap` mixes them.
fn spread(text: &str) -> u32 {
    let hash = headwater_java::string_hash(text).cast_unsigned();
    hash ^ (hash >> 16)
}

#[test]
fn sets_have_the_references_order() {
    let mut keys = [
        "auto.create.topics.enable",
        "broker.rack",
        "default.replication.factor",
        "num.partitions",
        "process.roles",
    ];
    hash_set_order(&mut keys);
    let expected = [
        "num.partitions",
        "auto.create.topics.enable",
        "process.roles",
        "broker.rack",
        "default.replication.factor",
    ];
    assert_eq!(keys, expected);
}
