//! Hash codes, and the iteration order of `java.util.HashMap`.

/// `String.hashCode`.
#[must_use]
pub fn string_hash(text: &str) -> i32 {
    text.encode_utf16().fold(0, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

/// Computes the same hash as Java's `Long.hashCode`.
pub fn long_hash(number: i64) -> i32 {
    (number ^ (number.cast_unsigned() >> 32).cast_signed()) as i32
}

/// Sorts `items` into the iteration order of a default-sized `HashMap` or `HashSet` that was filled
/// in this order. `hash` is the key's `hashCode`.
pub fn hash_order<T>(items: Vec<T>, hash: impl Fn(&T) -> i32) -> Vec<T> {
    hash_order_sized(items, 16, hash)
}

/// Like [`hash_order`], for a map with the initial capacity `capacity`.
pub fn hash_order_sized<T>(items: Vec<T>, capacity: usize, hash: impl Fn(&T) -> i32) -> Vec<T> {
    let order = bucket_order(items.len(), capacity, &|index| hash(&items[index]));
    reorder(items, &order)
}

/// Returns the indexes of `count` keys in the order in which a Java `HashMap` would iterate over
/// them. The function is not generic, because each instantiation of the sort adds about 8 KB of
/// machine code.
fn bucket_order(count: usize, capacity: usize, hash: &dyn Fn(usize) -> i32) -> Vec<usize> {
    // Reproduce `HashMap`'s table size: a power of two that doubles above a load factor of 0.75.
    // Each bucket keeps insertion order.
    let mut table = u32::try_from(capacity.max(1).next_power_of_two()).unwrap_or(1 << 30);
    while count as u64 * 4 > u64::from(table) * 3 {
        table *= 2;
    }
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_by_cached_key(|index| {
        let hash = hash(*index).cast_unsigned();
        (hash ^ (hash >> 16)) & (table - 1)
    });
    order
}

fn reorder<T>(items: Vec<T>, order: &[usize]) -> Vec<T> {
    let mut items: Vec<Option<T>> = items.into_iter().map(Some).collect();
    order.iter().filter_map(|index| items[*index].take()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_are_hashed_by_utf16_code_units() {
        let hashes = ["", "hello", "polygenelubricants", "😀"].map(string_hash);
        assert_eq!(hashes, [0, 99_162_322, i32::MIN, 1_772_899]);
    }

    #[test]
    fn the_order_matches_a_java_hash_set() {
        // `EXPECTED` is the order in which Java prints `new HashSet<>(List.of(...))` with these
        // names.
        let names = vec!["orders", "payments", "greetings", "a", "b", "zz-top"];
        let found = hash_order(names, |name| string_hash(name));
        assert_eq!(found, EXPECTED);
    }

    const EXPECTED: [&str; 6] = ["a", "b", "zz-top", "payments", "orders", "greetings"];
}
