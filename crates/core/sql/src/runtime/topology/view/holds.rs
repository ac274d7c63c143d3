//! Tells every task of a partitioned view whether one of them has a row that it cannot compute.
//!
//! A hold is a signed amount that travels among the failures. Each repartition sends the holds and
//! the failures that it gets to all partitions: a positive amount before the rows that follow it,
//! and a negative one after the rows that precede it. So the sum at a last task is positive from
//! before the first effect of a failure until after the last effect of its correction.
//!
//! No task but the last needs state for that. The price is that each repartition multiplies the
//! amounts by its number of partitions, so they are decimals without a limit.

use std::collections::BTreeMap;
use std::sync::Arc;

use bigdecimal::{BigDecimal, Signed, Zero};
use headwater_records::partitioner::partition_for_key;
use headwater_topology::{Processor, Record};

use super::changes::{Changes, Context, Outcome};
use crate::value::Value;

impl Changes {
    /// Removes the holds, and returns their sum.
    pub fn take_holds(&mut self) -> BigDecimal {
        let mut total = BigDecimal::zero();
        self.failures.retain(|failure, count| {
            let [Value::Decimal(amount)] = &failure[..] else { return true };
            total += &*amount.big() * BigDecimal::from(*count);
            false
        });
        total
    }
}

/// One record key for each partition of a topic.
fn key_of_each_partition(count: i32) -> Arc<[[u8; 4]]> {
    let mut keys = BTreeMap::new();
    for key in (0..u32::MAX).map(u32::to_be_bytes) {
        keys.entry(partition_for_key(&key, count)).or_insert(key);
        if keys.len() == count as usize {
            break;
        }
    }
    keys.into_values().collect()
}

/// The last step before a repartition topic. It sends holds at most twice in a transaction.
#[derive(Clone)]
pub(super) struct HoldSender {
    keys: Arc<[[u8; 4]]>,
    /// Whether this transaction has sent a positive amount.
    is_holding: bool,
    /// The amount that waits for the commit, and the time of its last change.
    unsent: BigDecimal,
    timestamp: i64,
}

impl HoldSender {
    pub fn new(partitions: i32) -> HoldSender {
        let keys = key_of_each_partition(partitions);
        HoldSender { keys, is_holding: false, unsent: BigDecimal::zero(), timestamp: 0 }
    }

    fn send(&self, cx: &mut Context<'_, '_>, amount: BigDecimal) -> Outcome {
        let hold = Changes { failures: [(vec![amount.into()], 1)].into(), ..Changes::default() };
        self.keys.iter().try_for_each(|key| hold.clone().forward_at(cx, key.into(), self.timestamp))
    }
}

impl Processor<Vec<u8>, Changes> for HoldSender {
    type Key = Vec<u8>;
    type Value = Changes;

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        if record.value.as_ref().is_none_or(|changes| changes.failures.is_empty()) {
            return cx.forward(record);
        }

        let mut changes = record.value.unwrap_or_default();
        let holds = changes.take_holds();
        let amount = changes.failures.values().fold(holds, |sum, it| sum + BigDecimal::from(*it));

        self.timestamp = record.timestamp;
        if amount.is_positive() && !std::mem::replace(&mut self.is_holding, true) {
            self.send(cx, amount)?;
        } else {
            self.unsent += amount;
        }
        changes.forward_at(cx, record.key.unwrap_or_default(), record.timestamp)
    }

    fn flush(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.is_holding = false;
        match std::mem::take(&mut self.unsent) {
            amount if amount.is_zero() => Ok(()),
            amount => self.send(cx, amount),
        }
    }
}
