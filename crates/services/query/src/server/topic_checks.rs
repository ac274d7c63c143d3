//! The last results of checking topics for damage. Every SELECT of a view needs one, so they are
//! cached.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;

use crate::mutex::lock;

const MAX_AGE: Duration = Duration::from_secs(1);

struct Check {
    damage: Option<String>,
    /// The catalog's sequence number. A later statement may have repaired the topic.
    sequence: u64,
    ended_at: Instant,
}

#[derive(Default)]
pub(crate) struct TopicChecks(Mutex<BTreeMap<String, Check>>);

impl TopicChecks {
    pub(crate) fn get(&self, topic: &str, sequence: u64) -> Option<Option<String>> {
        let checks = lock(&self.0);
        let check = checks.get(topic)?;
        (check.sequence == sequence && check.ended_at.elapsed() < MAX_AGE)
            .then(|| check.damage.clone())
    }

    pub(crate) fn put(&self, topic: &str, sequence: u64, damage: Option<String>) {
        let mut checks = lock(&self.0);
        checks.retain(|_, check| check.ended_at.elapsed() < MAX_AGE);
        checks.insert(topic.to_owned(), Check { damage, sequence, ended_at: Instant::now() });
    }
}
