//! Counts the records that the sink skips or changes.

use headwater_connector_api::Context;

/// The losses of one batch. They are reported after its commit, so that a retry does not count them
/// twice.
#[derive(Default)]
pub(super) struct Losses {
    pub deletes: i64,
    pub truncates: i64,
    pub replaced_nulls: i64,
    pub rounded_values: i64,
    pub coerced_values: i64,
    pub unresolved_tombstones: i64,
}

impl Losses {
    pub(super) fn report(&self, context: &Context) {
        let gauges = [
            ("skipped_deletes", self.deletes),
            ("skipped_truncates", self.truncates),
            ("records_with_replaced_nulls", self.replaced_nulls),
            ("rounded_values", self.rounded_values),
            ("coerced_values", self.coerced_values),
            ("unresolved_tombstones", self.unresolved_tombstones),
        ];
        for (gauge, count) in gauges.into_iter().filter(|(_, count)| *count > 0) {
            context.add_to_gauge(gauge, count);
        }
    }
}
