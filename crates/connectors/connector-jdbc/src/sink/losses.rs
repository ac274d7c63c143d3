//! Counts the records that a default setting makes the sink skip or change. The defaults are those
//! of the Java connectors, so they stay, and a warning names the setting to change.

use headwater_connector_api::Context;

use super::settings::Settings;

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
    pub(super) fn report(&self, settings: &Settings, context: &Context) {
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

        if self.deletes > 0 && !settings.keeps_deleted_rows {
            context.warn(format!(
                "Deletes are skipped, so deleted rows stay in the tables. The gauge \
                 skipped_deletes counts them. Set delete.enabled=true and {}=record_key to apply \
                 them, or delete.enabled=false to keep the rows.",
                settings.flavor.key_mode()
            ));
        }

        if self.truncates > 0 && !settings.keeps_truncated_rows {
            context.warn(
                "Truncate events are skipped, so truncated rows stay in the tables. The gauge \
                 skipped_truncates counts them. Set truncate.enabled=true to apply them, or \
                 truncate.enabled=false to keep the rows.",
            );
        }
    }
}
