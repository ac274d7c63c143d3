//! Stores the console's time series in bounded space. Each series keeps one hour at 10 s
//! resolution, one day at 5 min, and one week at 1 h.
//!
//! The time series are stored in `history.json.gz`, as gzip-compressed JSON of this module's types.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use crate::api::{Chart, Series};

/// The resolutions at which metric history is kept: for each, the length of a time slot in
/// milliseconds and the number of slots.
const TIERS: [(i64, usize); 3] = [(10_000, 360), (300_000, 288), (3_600_000, 168)];
const MAX_SERIES: usize = 3_000;
/// The maximum number of time series per resource type, so that many topics cannot crowd out the
/// groups.
const MAX_SERIES_PER_SCOPE: usize = MAX_SERIES / 2 - 10;
const MAX_NAME_BYTES: usize = 256;
const WEEK_MS: i64 = TIERS[2].0 * TIERS[2].1 as i64;
const SPARKLINE_POINTS: usize = 30;
const VERSION: u32 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Scope {
    Cluster,
    Topic,
    Group,
}

/// A time series at one resolution: the mean of each consecutive time slot.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Tier {
    /// The time of the newest stored value, as a number of this tier's time slots since the Unix
    /// epoch.
    last: i64,
    /// The number of samples averaged into the newest time slot.
    samples: u32,
    values: VecDeque<Option<f32>>,
}

impl Tier {
    fn record(&mut self, slot: i64, value: f32, capacity: usize) {
        if slot > self.last || self.values.is_empty() {
            let new = if self.values.is_empty() {
                1
            } else {
                (slot - self.last).min(capacity as i64) as usize
            };
            self.values
                .drain(..(self.values.len() + new).saturating_sub(capacity).min(self.values.len()));
            self.values.extend(std::iter::repeat_n(None, new));
            (self.last, self.samples) = (slot, 0);
        }
        // Add the sample to the last time slot's mean. If the clock was set back, samples go to
        // that slot until the clock has caught up.
        self.samples = self.samples.saturating_add(1);
        if let Some(last) = self.values.back_mut() {
            *last = Some(last.map_or(value, |mean| mean + (value - mean) / self.samples as f32));
        }
    }

    fn at(&self, slot: i64) -> Option<f64> {
        let index = self.values.len().checked_sub(usize::try_from(self.last - slot).ok()? + 1)?;
        self.values[index].map(f64::from)
    }
}

/// Time series by resource name, then by metric name.
type Resources = BTreeMap<String, BTreeMap<String, [Tier; 3]>>;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Store {
    version: u32,
    scopes: BTreeMap<Scope, Resources>,
    #[serde(skip)]
    series: BTreeMap<Scope, usize>,
}

impl Default for Store {
    fn default() -> Self {
        Self { version: VERSION, scopes: BTreeMap::new(), series: BTreeMap::new() }
    }
}

impl Store {
    pub(crate) fn decode(file: &[u8], now: i64) -> Option<Self> {
        let json = std::io::BufReader::new(flate2::read::GzDecoder::new(file));
        let mut store = serde_json::from_reader::<_, Self>(json)
            .ok()
            .filter(|store| store.version == VERSION)?;
        store.expire(now);
        Some(store)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        crate::files::gzip(&serde_json::to_vec(self).expect("the keys are strings"))
    }

    /// Records a metric's value for the period from `times.start()` to `times.end()`. A topic's
    /// time series is created only at its first nonzero value, so that idle topics use no space.
    pub(crate) fn record(
        &mut self,
        (scope, name): (Scope, &str),
        figure: &str,
        times: std::ops::RangeInclusive<i64>,
        value: f64,
    ) {
        if self.tiers((scope, name), figure).is_none() {
            let count = self.series.entry(scope).or_default();
            if *count >= MAX_SERIES_PER_SCOPE
                || name.len() > MAX_NAME_BYTES
                || scope == Scope::Topic && value == 0.0
            {
                return;
            }
            *count += 1;
        }
        let figures = self.scopes.entry(scope).or_default().entry(name.to_owned()).or_default();
        for (tier, (slot_ms, capacity)) in
            figures.entry(figure.to_owned()).or_default().iter_mut().zip(TIERS)
        {
            let last = times.end() / slot_ms;
            (last.min(times.start() / slot_ms + 1)..=last)
                .for_each(|slot| tier.record(slot, value as f32, capacity));
        }
    }

    /// Drops the metric history of the resources in `scope` for which `exists` returns false.
    pub(crate) fn retain(&mut self, scope: Scope, exists: impl Fn(&str) -> bool) {
        let resources = self.scopes.entry(scope).or_default();
        resources.retain(|name, _| exists(name));
        self.series.insert(scope, resources.values().map(BTreeMap::len).sum());
    }

    /// Drops the time series of resources that no longer exist (see [`Self::retain`]), but only if
    /// the scope has reached its series limit.
    pub(crate) fn make_room(&mut self, scope: Scope, exists: impl Fn(&str) -> bool) {
        if self.series.get(&scope).is_some_and(|count| *count >= MAX_SERIES_PER_SCOPE) {
            self.retain(scope, exists);
        }
    }

    fn expire(&mut self, now: i64) {
        for (scope, resources) in &mut self.scopes {
            let is_recent = |tiers: &[Tier; 3]| {
                now.saturating_sub(tiers[0].last.saturating_mul(TIERS[0].0)) < WEEK_MS
            };
            resources.retain(|_, figures| figures.values().any(is_recent));
            self.series.insert(*scope, resources.values().map(BTreeMap::len).sum());
        }
    }

    fn tiers(&self, (scope, name): (Scope, &str), figure: &str) -> Option<&[Tier; 3]> {
        self.scopes.get(&scope)?.get(name)?.get(figure)
    }

    /// Builds a chart from the finest resolution that covers the time range.
    pub(crate) fn chart(
        &self,
        resource: (Scope, &str),
        figures: &[&str],
        now: i64,
        range_ms: i64,
    ) -> Chart {
        let range_ms = range_ms.clamp(1, WEEK_MS);
        let index = TIERS
            .iter()
            .position(|(slot_ms, slots)| slot_ms * *slots as i64 >= range_ms)
            .unwrap_or(2);
        let slot_ms = TIERS[index].0;
        let slots = (now - range_ms) / slot_ms + 1..=now / slot_ms;
        let series = |figure: &&str| {
            let tiers = self.tiers(resource, figure);
            Series {
                name: (*figure).to_owned(),
                values: slots.clone().map(|slot| tiers?[index].at(slot)).collect(),
            }
        };
        Chart {
            series: figures.iter().map(series).collect(),
            times: slots.map(|slot| slot * slot_ms).collect(),
        }
    }

    /// Downsamples a time series' last hour to a few points; empty if the series does not exist.
    pub(crate) fn sparkline(
        &self,
        resource: (Scope, &str),
        figure: &str,
        now: i64,
    ) -> Vec<Option<f64>> {
        let Some([tier, ..]) = self.tiers(resource, figure) else { return Vec::new() };
        let ((slot_ms, slots), last) = (TIERS[0], now / TIERS[0].0);
        let values: Vec<_> = ((now - slot_ms * slots as i64) / slot_ms + 1..=last)
            .map(|slot| tier.at(slot))
            .collect();
        let mean = |values: &[Option<f64>]| {
            let count = values.iter().flatten().count();
            (count > 0).then(|| values.iter().flatten().sum::<f64>() / count as f64)
        };
        // If the series has less than an hour of data, stretch that data over the sparkline's full
        // width.
        let age = slots - values.iter().take_while(|value| value.is_none()).count();
        let slots_per_point = age.div_ceil(SPARKLINE_POINTS).max(1);
        values[slots - slots_per_point * SPARKLINE_POINTS..]
            .chunks(slots_per_point)
            .map(mean)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::Random;

    use super::*;

    const NOW: i64 = 1_800_000_000_000;
    const GROUP: (Scope, &str) = (Scope::Group, "g");

    fn values(store: &Store, now: i64, range_ms: i64) -> Vec<Option<f64>> {
        store.chart(GROUP, &["lag"], now, range_ms).series.remove(0).values
    }

    #[test]
    fn the_sparkline_of_a_new_series_has_a_point_for_each_sample() {
        let mut store = Store::default();
        for time in [NOW - 20_000, NOW - 10_000, NOW] {
            store.record(GROUP, "lag", time..=time, 1.0);
        }
        let points = store.sparkline(GROUP, "lag", NOW);
        assert_eq!((points.len(), points.iter().flatten().count()), (SPARKLINE_POINTS, 3));
    }

    #[test]
    fn samples_are_averaged_and_gaps_stay_gaps() {
        let mut store = Store::default();
        for (from, to, value) in
            [(0, 0, 1.0), (0, 5_000, 3.0), (30_000, 30_000, 5.0), (30_000, 50_000, 7.0)]
        {
            store.record(GROUP, "lag", NOW + from..=NOW + to, value);
        }
        assert_eq!(
            values(&store, NOW + 60_000, 70_000),
            [Some(2.0), None, None, Some(5.0), Some(7.0), Some(7.0), None]
        );
        assert_eq!(values(&store, NOW + 60_000, 7_200_000).pop(), Some(Some(4.0)));
        assert_eq!(values(&store, NOW + 2 * WEEK_MS, i64::MAX), [None; 168]);
    }

    #[test]
    fn the_file_is_bounded() {
        let mut store = Store::default();
        let mut random = Random::new(1);
        let week = (0..200)
            .map(|hour| hour * 3_600_000)
            .chain((0..300).map(|it| 720_000_000 + it * 300_000));
        for time in week.chain((0..400).map(|it| 810_000_000 + it * 10_000)) {
            store.record(GROUP, "lag", NOW + time..=NOW + time, random.next_u64() as f64 / 1e6);
        }
        assert_eq!(
            store.tiers(GROUP, "lag").expect("a series").each_ref().map(|it| it.values.len()),
            [360, 288, 168]
        );
        assert!(
            (store.encode().len() + MAX_NAME_BYTES) * MAX_SERIES < 16_000_000,
            "the manual states this limit"
        );
        (0..MAX_SERIES).for_each(|index| {
            store.record((Scope::Group, &index.to_string()), "lag", NOW..=NOW, 1.0)
        });
        assert_eq!(store.scopes[&Scope::Group].len(), MAX_SERIES_PER_SCOPE);
    }

    #[test]
    fn a_file_of_version_1_opens() {
        let file = crate::files::gzip(include_bytes!("../../testdata/history-1.json"));
        assert_eq!(
            values(&Store::decode(&file, NOW).expect("valid"), NOW, 30_000),
            [Some(4.0), None, Some(2.5)]
        );
        assert!(Store::decode(&file, NOW + WEEK_MS).expect("valid").tiers(GROUP, "lag").is_none());
        assert!(Store::decode(&file[..file.len() / 2], NOW).is_none());
    }
}
