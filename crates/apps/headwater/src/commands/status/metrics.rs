//! A node's metrics, scraped twice to compute rates.

use headwater_health::Samples;

/// Two consecutive scrapes.
pub struct Metrics<'a> {
    pub first: &'a Samples,
    pub second: &'a Samples,
    /// The time between the scrapes; never zero.
    pub seconds: f64,
}

impl Metrics<'_> {
    /// A metric's value in the second scrape, or 0 if it is absent.
    pub fn count(&self, name: &str) -> u64 {
        self.second.plain(name).map_or(0, |value| value as u64)
    }

    /// A metric's increase between the scrapes.
    pub fn growth(&self, name: &str) -> f64 {
        (self.second.sum(name) - self.first.sum(name)).max(0.0)
    }

    /// The increase per second of the samples whose labels match `wanted`.
    pub fn rate(
        &self,
        name: &str,
        wanted: impl Fn(&dyn Fn(&str) -> Option<String>) -> bool,
    ) -> f64 {
        let sum = |samples: &Samples| -> f64 {
            let each = samples.of(name).iter();
            each.filter(|(labels, _)| wanted(&|label| labels.get(label).cloned()))
                .map(|(_, value)| value)
                .sum()
        };
        (sum(self.second) - sum(self.first)).max(0.0) / self.seconds
    }
}
