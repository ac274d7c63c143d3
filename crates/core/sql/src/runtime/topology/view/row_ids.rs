//! Gives each row of a view its key, and so turns changes into the updates of a table.
//!
//! The key is a digest of the columns that identify the row, or of all if there are none. The
//! second row with one digest gets the suffix `-2`, and so on, so duplicates survive compaction.

use std::collections::BTreeSet;

use headwater_topology::{Processor, ProcessorContext, Record};

use super::changes::{Changes, Outcome};
use super::multiset::{Bucket, Member, Store};
use super::operator::check_fan_out;
use crate::format::microseconds::written;
use crate::sortable::row_id;
use crate::value::{Row, row_bytes};

#[derive(Clone)]
pub(super) struct RowIds(pub Store);

/// Each row, after the number of its last copy among the copies of all.
fn runs(members: &[Member]) -> impl Iterator<Item = (i64, &Row)> {
    members.iter().scan(0_i64, |last, member| {
        *last = last.saturating_add(member.count);
        Some((*last, &member.row))
    })
}

fn row_at(members: &[Member], number: i64) -> Option<&Row> {
    runs(members).find(|(last, _)| number <= *last).map(|(_, row)| row)
}

impl Processor<Vec<u8>, Changes> for RowIds {
    type Key = Row;
    type Value = Row;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, '_, Row, Row>,
        record: Record<Vec<u8>, Changes>,
    ) -> Outcome {
        // A batch of failures has no digest.
        let Ok(digest) = <[u8; 16]>::try_from(record.key.unwrap_or_default()) else {
            return Ok(());
        };
        let id = row_id(digest);
        // A broker refuses a timestamp that is far in the future.
        let timestamp = record.timestamp.min(cx.now_ms());

        let mut bucket = Bucket::read(cx, self.0, digest.into())?;
        let before = bucket.members.clone();
        for (row, count) in record.value.unwrap_or_default().rows {
            bucket.add(&row, count)?;
        }

        // Whole runs are compared, so that the cost does not grow with the number of duplicates.
        let ends: BTreeSet<i64> =
            runs(&before).chain(runs(&bucket.members)).map(|it| it.0).collect();
        for (previous, &last) in [&0].into_iter().chain(&ends).zip(&ends) {
            let (old, new) = (row_at(&before, last), row_at(&bucket.members, last));
            let Some(changed) = new.or(old).filter(|_| old != new) else { continue };
            check_fan_out(row_bytes(changed).saturating_mul((last - previous) as usize))?;

            for number in previous + 1..=last {
                let id = if number == 1 { id.clone() } else { format!("{id}-{number}") };
                let (key, value) =
                    (Some(vec![id.into()]), new.map(|row| row.iter().map(written).collect()));
                cx.forward(Record { key, value, timestamp, headers: Vec::new() })?;
            }
        }
        bucket.write(cx, self.0)
    }
}
