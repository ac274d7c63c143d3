//! Where a query last met a record that it could not use, and whether it still skips records.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use headwater_host::platform::RecordLocation;
use headwater_streams::topology::UnusableRecord;

use super::Instances;
use crate::server::lock;

/// The committed count never decreases, so skipped records are a problem only for this long after it has grown.
const SKIP_WARNING_TIME: Duration = Duration::from_secs(3_600);

#[derive(Clone, Default)]
pub(crate) struct BadRecordHistory {
    pub failed: Option<RecordLocation>,
    pub skipped: Option<RecordLocation>,
    /// The count of skipped records on all servers, and when this server first saw that value.
    committed: Option<(u64, Instant)>,
}

impl Instances {
    pub(super) fn note_bad_record(
        &self,
        application: &str,
        unusable: &UnusableRecord,
        decision: ControlFlow<()>,
    ) {
        let record = &unusable.record;
        // The result of a closed window has no source record.
        let location = (!record.topic.is_empty())
            .then(|| RecordLocation::new(&record.topic, record.partition, record.offset));
        if let Some(instance) = lock(&self.0).get_mut(application) {
            match decision {
                ControlFlow::Break(()) => instance.bad_records.failed = location,
                ControlFlow::Continue(()) => instance.bad_records.skipped = location,
            }
        }
    }

    /// Notes the committed count of skipped records, and returns whether it has grown recently.
    pub(crate) fn observe_skipped(&self, application: &str, count: u64) -> bool {
        let mut instances = lock(&self.0);
        let Some(instance) = instances.get_mut(application) else { return false };
        let committed = &mut instance.bad_records.committed;
        committed.take_if(|(known, _)| *known != count);
        let (_, since) = committed.get_or_insert((count, Instant::now()));
        count > 0 && since.elapsed() < SKIP_WARNING_TIME
    }
}
