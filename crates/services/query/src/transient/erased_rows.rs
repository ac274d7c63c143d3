//! Keeps erased rows out of the lookups in a SOURCE table. Its state store cannot apply an erasure,
//! whose mark has no key, so the broker's index confirms each row of a topic with key versions.

use std::time::Duration;

use headwater_base::key_versions;
use headwater_streams::topology::RawRecord;
use tokio::time::{Instant, timeout};

use super::by_key::{event_store, needs_scan};
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::{Call, Server};
use crate::topics::topic_settings::TopicSettings;

/// How long a topic's setting is kept, and how long a lookup waits for its next value.
const SETTING_LIFETIME: Duration = Duration::from_secs(1);
/// The time for which a setting is kept that cannot be read, because the broker logs each denial.
const DENIAL_LIFETIME: Duration = Duration::from_secs(60);
/// A topic without a lookup within this time is forgotten.
const MAX_IDLE_TIME: Duration = Duration::from_secs(3_600);
/// The most rows that are confirmed one by one.
const MAX_CONFIRMED_ROWS: usize = 1_000;

/// While no broker answers, the last value applies, so that lookups go on.
async fn has_key_versions(server: &Server, topic: &str) -> Result<bool> {
    let now = Instant::now();
    let last = match lock(&server.key_versions).get_mut(topic) {
        Some((expiry, is_enabled)) if now < *expiry => return Ok(*is_enabled),
        Some((expiry, is_enabled)) => {
            *expiry = now + SETTING_LIFETIME;
            Some(*is_enabled)
        }
        None => None,
    };

    let read = TopicSettings::read(server, topic);
    let settings = match last {
        None => read.await?,
        Some(last) => match timeout(SETTING_LIFETIME, read).await {
            Ok(Ok(settings)) => settings,
            _ => return Ok(last),
        },
    };

    let lifetime = if settings.is_some() { SETTING_LIFETIME } else { DENIAL_LIFETIME };
    let is_enabled =
        key_versions::is_enabled(settings.as_ref().map(|it| it.get(key_versions::SETTING)));
    let mut known = lock(&server.key_versions);
    known.retain(|_, (expiry, _)| now < *expiry + MAX_IDLE_TIME);
    known.insert(topic.to_owned(), (now + lifetime, is_enabled));
    Ok(is_enabled)
}

/// The rows that the topic still has of those in a state store; `None` if only a scan can tell.
pub(super) async fn confirm(
    call: &Call,
    topic: &str,
    found: Vec<(i32, RawRecord)>,
) -> Result<Option<Vec<(i32, RawRecord)>>> {
    if found.is_empty() || !has_key_versions(&call.server, topic).await? {
        return Ok(Some(found));
    }
    if found.len() > MAX_CONFIRMED_ROWS {
        return Ok(None);
    }

    let (store, mut rows) = (event_store(call)?, Vec::new());
    for (partition, RawRecord { key, .. }) in found {
        let mut history = match store.read_last(topic, key.as_deref().unwrap_or_default()).await {
            Err(error) if needs_scan(&error) => return Ok(None),
            history => history?,
        };
        match history.records.pop() {
            // The store may have encoded the key differently.
            None if history.version == 0 => return Ok(None),
            // The key may have begun again, and the store may not have that row yet.
            Some(last) if last.value.is_some() => {
                let (value, timestamp, headers) = (last.value, last.timestamp, Vec::new());
                rows.push((partition, RawRecord { key, value, timestamp, headers }));
            }
            _ => {}
        }
    }
    Ok(Some(rows))
}
