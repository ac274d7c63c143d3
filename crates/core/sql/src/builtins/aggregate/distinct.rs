//! The COUNT_DISTINCT aggregate function. Its state is an exact set of values, which is converted
//! to a HyperLogLog sketch when it grows too large for a changelog record.

use std::sync::Arc;

use super::Aggregator;
use crate::error::ValueError;
use crate::format::internal;
use crate::value::Value;

/// The HyperLogLog precision. The standard error is 1.04 / √2^14, or 0.8 %.
const INDEX_BITS: u32 = 14;
const REGISTERS: usize = 1 << INDEX_BITS;

/// If the size of COUNT_DISTINCT's state is limited, a value of more than this many bytes is stored
/// only as its hash.
const MAX_KEPT_BYTES: usize = 64;

/// The COUNT_DISTINCT aggregate. While the count is exact, its state is a map keyed by the distinct
/// values; a key that is only a value's hash is flagged with TRUE. Once the count is approximate,
/// the state is the bytes of the HyperLogLog registers.
pub(crate) struct CountDistinct {
    max_exact: usize,
}

impl CountDistinct {
    pub const BOUNDED: CountDistinct = CountDistinct { max_exact: 1_000 };
    pub const EXACT: CountDistinct = CountDistinct { max_exact: usize::MAX };

    fn insert(&self, state: &mut Value, value: &Value) {
        let is_large = self.max_exact < usize::MAX
            && internal::max_size(std::slice::from_ref(value)) > MAX_KEPT_BYTES;
        // Store a large value as its hash, unless the set already has the full value. That is
        // possible in the state of a query with plan format 1.
        if is_large && !state.as_map().is_some_and(|set| set.contains_key(value)) {
            self.insert_entry(state, &Value::BigInt(hash(value).cast_signed()), &true.into());
        } else {
            self.insert_entry(state, value, &Value::Null);
        }
    }

    fn insert_entry(&self, state: &mut Value, key: &Value, is_hash: &Value) {
        if let Value::Map(set) = state
            && (set.len() < self.max_exact || set.contains_key(key))
        {
            Arc::make_mut(set).insert(key.clone(), is_hash.clone());
        } else {
            observe(registers(state), key, is_hash);
        }
    }
}

/// The HyperLogLog registers of a state. An exact set is converted to a sketch first.
fn registers(state: &mut Value) -> &mut [u8] {
    if let Value::Map(set) = state {
        let mut registers = vec![0; REGISTERS];
        set.iter().for_each(|(key, is_hash)| observe(&mut registers, key, is_hash));
        *state = registers.into();
    }
    let Value::Bytes(registers) = state else { unreachable!("the state is a set or a sketch") };
    Arc::make_mut(registers)
}

fn hash(value: &Value) -> u64 {
    let mut bytes = Vec::new();
    internal::write_value(value, &mut bytes);
    // Hash the serialized value with FNV-1a, then apply MurmurHash3's finalizer so that the high
    // bits are well mixed.
    let mut hash = bytes.iter().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3)
    });
    for factor in [0xff51_afd7_ed55_8ccd, 0xc4ce_b9fe_1a85_ec53] {
        hash = (hash ^ hash >> 33).wrapping_mul(factor);
    }
    hash ^ hash >> 33
}

fn observe(registers: &mut [u8], key: &Value, is_hash: &Value) {
    let hash =
        key.as_i64().filter(|_| !is_hash.is_null()).map_or_else(|| hash(key), i64::cast_unsigned);
    let register = &mut registers[(hash >> (64 - INDEX_BITS)) as usize];
    *register =
        (*register).max((hash << INDEX_BITS | 1 << (INDEX_BITS - 1)).leading_zeros() as u8 + 1);
}

impl Aggregator for CountDistinct {
    fn initial(&self) -> Value {
        Value::map([])
    }

    fn add(&self, state: &mut Value, args: &[Value], _: i64) -> Result<(), ValueError> {
        args.iter().filter(|value| !value.is_null()).for_each(|value| self.insert(state, value));
        Ok(())
    }

    fn merge(&self, state: &mut Value, other: &Value) -> Result<(), ValueError> {
        match other.as_bytes() {
            Some(other) => registers(state)
                .iter_mut()
                .zip(other)
                .for_each(|(ours, theirs)| *ours = *theirs.max(ours)),
            None => other.as_map().into_iter().flatten().for_each(|(key, is_hash)| {
                if is_hash.is_null() {
                    self.insert(state, key)
                } else {
                    self.insert_entry(state, key, is_hash)
                }
            }),
        }
        Ok(())
    }

    fn result(&self, state: &Value) -> Value {
        let Some(registers) = state.as_bytes() else {
            return (state.as_map().map_or(0, |set| set.len()) as i64).into();
        };
        let size = REGISTERS as f64;
        let empty = registers.iter().filter(|register| **register == 0).count() as f64;
        let harmonic: f64 = registers.iter().map(|register| 1.0 / (1_u64 << register) as f64).sum();
        let estimate = 0.7213 / (1.0 + 1.079 / size) * size * size / harmonic;
        // Use linear counting while many registers are empty, because it is then more accurate than
        // the HyperLogLog estimate.
        let estimate = if estimate <= 3.0 * size && empty > 0.0 {
            size * (size / empty).ln()
        } else {
            estimate
        };
        Value::BigInt(estimate.round() as i64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merged_sketches_estimate_the_union() {
        let counter = CountDistinct::BOUNDED;
        let state = |numbers: std::ops::Range<i64>| {
            let mut state = counter.initial();
            numbers.for_each(|number| counter.insert(&mut state, &number.into()));
            state
        };
        assert_eq!(counter.result(&state(0..1_000)), Value::BigInt(1_000));
        for (first, second, expected) in
            [(0..500, 0..3_000, 3_000.0), (0..60_000, 40_000..100_000, 100_000.0)]
        {
            let mut merged = state(first);
            counter.merge(&mut merged, &state(second)).expect("merges");
            let estimate = counter.result(&merged).as_f64().expect("a number");
            assert!((estimate / expected - 1.0).abs() < 0.025, "{estimate}");
        }
    }
}
