//! Keeps the states at which subscriptions can resume (decision 185).
//!
//! A topic's `min.compaction.lag.ms` protects them from compaction, and also tells the other servers
//! that the relation has subscribers.

use std::collections::VecDeque;
use std::sync::atomic::Ordering;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_sql::Collection;

use crate::failure::{Failure, Result};
use crate::server::Server;
use crate::server::copies::LocalCopy;
use crate::topics::offsets::{self, Range};
use crate::topics::topic_settings::TopicSettings;

const MIN_LAG: &str = "min.compaction.lag.ms";

fn resume_ms(server: &Server) -> i64 {
    server.context.settings().size("query.subscribe.resume.ms") as i64
}

/// Raises the compaction lag of a topic that SQL has created. Another topic is its user's to configure.
pub(crate) async fn delay_compaction(server: &Server, table: &Collection) {
    let delay = async {
        let settings = TopicSettings::read(server, &table.topic).await?.unwrap_or_default();
        let limit_ms = settings.get("max.compaction.lag.ms").parse().unwrap_or(i64::MAX);
        let lag_ms = resume_ms(server).min(limit_ms);
        if settings.get(MIN_LAG).parse().is_ok_and(|present_ms: i64| present_ms < lag_ms) {
            let admin = server.context.clients().admin()?;
            admin.set_topic_config(&table.topic, &[(MIN_LAG, Some(&*lag_ms.to_string()))]).await?;
        }
        Ok::<_, Failure>(())
    };

    if (table.is_view || table.capture.is_some())
        && let Err(failure) = delay.await
    {
        tracing::warn!(
            topic = table.topic,
            error = failure.message,
            "cannot set min.compaction.lag.ms, so compaction can end the positions of subscriptions"
        );
    }
}

/// For each partition, the first offset whose timestamp is recent enough to resume before it; `None`
/// if the relation has no subscribers.
pub(super) async fn first_recent_offsets(
    server: &Server,
    local: &LocalCopy,
    ranges: &[Range],
    now_ms: i64,
) -> Result<Option<Vec<i64>>> {
    let settings = TopicSettings::read(server, &local.table.topic).await?.unwrap_or_default();
    if ["", "0"].contains(&settings.get(MIN_LAG)) && !local.is_subscribed.load(Ordering::Relaxed) {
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
