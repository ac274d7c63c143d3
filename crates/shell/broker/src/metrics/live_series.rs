//! Series that exist only as long as what they measure, such as a connection or a replica fetcher.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_runtime::sync::lock;

/// The maximum number of series in one set. Clients choose some of the labels.
const MAX_SERIES: usize = 1024;

/// A value for each set of labels. A series ends when its last holder is dropped.
#[derive(Debug)]
pub(crate) struct LiveSeries<L, V>(Mutex<BTreeMap<L, Arc<V>>>);

impl<L, V> Default for LiveSeries<L, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<L: Ord, V: Default> LiveSeries<L, V> {
    /// Starts or joins a series. Beyond the limit, the returned value is not reported.
    pub(crate) fn hold(&self, labels: L) -> Arc<V> {
        let mut series = lock(&self.0);
        if series.len() >= MAX_SERIES && !series.contains_key(&labels) {
            series.retain(|_, value| Arc::strong_count(value) > 1);
            if series.len() >= MAX_SERIES {
                return Arc::default();
            }
        }

        Arc::clone(series.entry(labels).or_default())
    }

    /// Calls `visit` with the labels, the value and the number of holders of each series.
    pub(crate) fn for_each(&self, mut visit: impl FnMut(&L, &V, usize)) {
        let mut series = lock(&self.0);
        series.retain(|_, value| Arc::strong_count(value) > 1);
        for (labels, value) in series.iter() {
            visit(labels, value, Arc::strong_count(value) - 1);
        }
    }
}
