//! Keeps the states that transactions have (decision 180), and those at which subscriptions can resume
//! (decision 185).
//!
//! A topic's `min.compaction.lag.ms` protects them from compaction, and also tells the other servers
//! that the relation has subscribers.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_sql::{Collection, SourceOrSink};

use super::{Origin, cuts_of, only_partition};
use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::Server;
use crate::server::copies::{LocalCopy, SourceCuts};
use crate::topics::offsets::{self, Range};
use crate::topics::topic_settings::TopicSettings;

const MIN_LAG: &str = "min.compaction.lag.ms";
/// The lag that transactions need. It covers the life of a state and the build of a large copy.
const TRANSACTION_LAG_MS: i64 = 300_000;
/// How long a transaction waits for its source's topics to get that lag. The next one tries again.
const PROTECTION_TIMEOUT: Duration = Duration::from_secs(5);
const CONCURRENT_TOPICS: usize = 16;

fn resume_ms(server: &Server) -> i64 {
    server.context.settings().size("query.subscribe.resume.ms") as i64
}

pub(super) fn compaction_lag_ms(settings: &TopicSettings) -> i64 {
    settings.get(MIN_LAG).parse().unwrap_or(0)
}

/// Raises a topic's compaction lag to the value that `wanted` has for the present one.
async fn raise_lag(server: &Server, topic: &str, wanted: impl Fn(i64) -> i64) -> Result<()> {
    let settings = TopicSettings::read(server, topic).await?.unwrap_or_default();
    let Ok(present_ms) = settings.get(MIN_LAG).parse() else { return Ok(()) };
    let limit_ms = settings.get("max.compaction.lag.ms").parse().unwrap_or(i64::MAX);

    let lag_ms = wanted(present_ms).min(limit_ms);
    if present_ms < lag_ms {
        let admin = server.context.clients().admin()?;
        admin.set_topic_config(topic, &[(MIN_LAG, Some(&*lag_ms.to_string()))]).await?;
    }
    Ok(())
}

/// Raises the compaction lag of a topic that SQL has created. Another topic is its user's to configure.
pub(crate) async fn delay_compaction(server: &Server, table: &Collection) {
    // The lag of transactions would not announce subscribers.
    let resume_ms = resume_ms(server);
    let wanted = move |present_ms: i64| match present_ms.max(resume_ms) {
        TRANSACTION_LAG_MS => TRANSACTION_LAG_MS + 1,
        lag_ms => lag_ms,
    };

    if (table.is_view || table.capture.is_some())
        && let Err(failure) = raise_lag(server, &table.topic, wanted).await
    {
        tracing::warn!(
            topic = table.topic,
            error = failure.message,
            "cannot set min.compaction.lag.ms, so compaction can end the positions of subscriptions"
        );
    }
}

/// Keeps compaction away from the next records of all relations of a source. A copy that is built
/// later then has the state that a transaction is about to choose.
pub(crate) async fn protect_next_states(
    server: &Arc<Server>,
    state: &State,
    source: &SourceOrSink,
) {
    let cuts = cuts_of(server, source);
    let topics = {
        if lock(&cuts.protection).sequence == Some(state.sequence()) {
            return;
        }
        // A known name may now be that of another topic.
        let is_own = |table: &&Collection| {
            Origin::of(server, state, table).is_some_and(|it| it.source.token == cuts.token)
        };
        Vec::from_iter(state.catalog.collections().filter(is_own).map(|it| it.topic.clone()))
    };

    let all = stream::iter(topics).for_each_concurrent(CONCURRENT_TOPICS, |topic| {
        let cuts = &cuts;
        async move {
            if let Err(failure) = protect(server, cuts, &topic).await {
                tracing::debug!(topic, error = failure.message, "cannot delay compaction");
            }
        }
    });
    if tokio::time::timeout(PROTECTION_TIMEOUT, all).await.is_ok() {
        lock(&cuts.protection).sequence = Some(state.sequence());
    }
}

/// Gives a topic the lag unless it has one of its own, and notes the offset from which on compaction
/// has never run without it.
async fn protect(server: &Server, cuts: &SourceCuts, topic: &str) -> Result<()> {
    let admin = server.context.clients().admin()?;
    let settings = admin.topic_config(topic).await?;
    if settings.iter().any(|it| it.name == MIN_LAG && it.is_default) {
        lock(&cuts.protection).first_offsets.remove(topic);
        raise_lag(server, topic, |_| TRANSACTION_LAG_MS).await?;
    } else if lock(&cuts.protection).first_offsets.contains_key(topic) {
        return Ok(());
    }

    let ends =
        offsets::ends(&admin, [only_partition(topic)], IsolationLevel::ReadCommitted).await?;
    let end = ends.into_values().next().unwrap_or(i64::MAX);
    lock(&cuts.protection).first_offsets.insert(topic.to_owned(), end);
    Ok(())
}

/// The least offset and the least timestamp of a record that compaction cannot have reached.
pub(super) fn uncompacted_from(local: &LocalCopy, lag_ms: i64, now_ms: i64) -> (i64, i64) {
    let first = lock(&local.cuts.protection).first_offsets.get(&local.table.topic).copied();
    // The last minute allows for the broker's clock.
    let age_ms = lag_ms.min(TRANSACTION_LAG_MS) - 60_000;
    (first.filter(|_| age_ms > 0).unwrap_or(i64::MAX), now_ms - age_ms)
}

/// For each partition, the first offset whose timestamp is recent enough to resume before it; `None`
/// if the relation has no subscribers.
pub(super) async fn first_recent_offsets(
    server: &Server,
    local: &LocalCopy,
    ranges: &[Range],
    (lag_ms, now_ms): (i64, i64),
) -> Result<Option<Vec<i64>>> {
    if [0, TRANSACTION_LAG_MS].contains(&lag_ms) && !local.is_subscribed.load(Ordering::Relaxed) {
        return Ok(None);
    }

    let admin = server.context.clients().admin()?;
    let partitions = Vec::from_iter(ranges.iter().map(|range| range.partition.clone()));
    let since = OffsetSpec::Timestamp((now_ms - resume_ms(server)).max(0));
    let found = offsets::list(&admin, &partitions, since, IsolationLevel::ReadCommitted).await?;
    let first = |(offset, range): (i64, &Range)| if offset < 0 { range.end } else { offset };
    Ok(Some(found.into_iter().zip(ranges).map(first).collect()))
}

/// The end offsets that a topic has recently had, with their times. They protect the changes whose
/// timestamps are old, as those of a view that lags.
#[derive(Default)]
pub(super) struct RecentEnds(VecDeque<(i64, i64)>);

impl RecentEnds {
    pub(super) fn add(&mut self, server: &Server, now_ms: i64, end: i64) {
        self.0.push_back((now_ms, end));
        while self.0.get(1).is_some_and(|(at_ms, _)| *at_ms < now_ms - resume_ms(server)) {
            self.0.pop_front();
        }
    }

    pub(super) fn oldest(&self) -> i64 {
        self.0.front().map_or(i64::MAX, |(_, end)| *end)
    }
}
