//! The cluster's finalized features, as reported by the brokers.

use std::rc::Rc;

use headwater_link::Versions;

use super::cluster::Cluster;

impl Cluster {
    /// Records the features of an ApiVersions response. They are reported once per connection, so
    /// the highest epoch is kept.
    pub(super) fn record_features(&self, versions: &Rc<Versions>) {
        let mut newest = self.inner.features.borrow_mut();
        let epoch = |it: &Rc<Versions>| it.response.finalized_features_epoch;
        if newest.as_ref().is_none_or(|newest| epoch(newest) < epoch(versions)) {
            *newest = Some(Rc::clone(versions));
        }
    }

    /// The finalized level of a feature; 0 if it has none or no broker has reported it.
    pub(crate) fn finalized_level(&self, feature: &str) -> i16 {
        let newest = self.inner.features.borrow();
        let mut finalized =
            newest.iter().flat_map(|versions| &versions.response.finalized_features);
        finalized.find(|it| it.name == feature).map_or(0, |it| it.max_version_level)
    }
}
