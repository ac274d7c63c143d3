//! Reads the cut topics of a source and of all views over it into their timeline.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use headwater_host::{CancellationToken, TaskResult};
use headwater_streams_formats::{Cut, CutGap};
use headwater_table_copy::Timeline;
use tokio::time::{Instant, sleep};

use super::Origin;
use super::tail::{Fetched, Tail, only_partition};
use crate::catalog::State;
use crate::failure::{BAD_STATEMENT, Result};
use crate::mutex::lock;
use crate::server::Server;
use crate::server::copies::SourceCuts;
use crate::topics::offsets;

/// The offsets that are read of the past of a cut topic. A cut and its marker take two.
const PAST_OFFSETS: i64 = 1_024;
const POLL_TIMEOUT: Duration = Duration::from_millis(250);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
const USE_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Runs while a copy or a reader has `cuts`.
pub(super) async fn run(
    server: Arc<Server>,
    cuts: Arc<SourceCuts>,
    stop: CancellationToken,
) -> TaskResult {
    let keep_following = async {
        loop {
            let Err(failure) = follow(&server, &cuts).await;
            tracing::debug!(topic = cuts.cut_topic, error = failure.message, "cannot read cuts");
            *lock(&cuts.timeline) = None;
            sleep(RETRY_INTERVAL).await;
        }
    };
    let until_unused = async {
        loop {
            sleep(USE_CHECK_INTERVAL).await;
            // The list and this task have the other two references.
            let mut sources = lock(&server.copies.sources);
            if Arc::strong_count(&cuts) <= 2 {
                return drop(sources.remove(&cuts.token));
            }
        }
    };

    tokio::select! {
        () = keep_following => {}
        () = until_unused => {}
        () = stop.cancelled() => {}
    }
    Ok(())
}

fn cut_topics(server: &Server, state: &State, cuts: &SourceCuts) -> BTreeSet<String> {
    let views = state.catalog.collections().filter(|table| table.is_view);
    let origins = views.filter_map(|view| Origin::of(server, state, view));
    let own = origins.filter(|origin| origin.source.token == cuts.token);
    own.filter_map(|origin| origin.cut_topic).chain([cuts.cut_topic.clone()]).collect()
}

/// The offset at which to read each of the `wanted` topics that exists. A view creates its own when
/// it starts.
async fn starts(
    server: &Server,
    cuts: &SourceCuts,
    wanted: &BTreeSet<String>,
) -> Result<Vec<(String, i64)>> {
    let admin = server.context.clients().admin()?;
    let mut starts = Vec::new();
    for topic in wanted {
        let known = lock(&cuts.timeline).as_ref().and_then(|it| it.position(topic));
        let start = match known {
            Some(position) => Some(position),
            None => match offsets::ranges(&admin, topic).await {
                Err(failure) if failure.code == BAD_STATEMENT => None,
                ranges => ranges?.first().map(|it| it.start.max(it.end - PAST_OFFSETS)),
            },
        };
        starts.extend(start.map(|offset| (topic.clone(), offset)));
    }
    Ok(starts)
}

async fn follow(server: &Arc<Server>, cuts: &SourceCuts) -> Result<Infallible> {
    let log = server.catalog().await?;
    let (mut followed, mut tail) = (Vec::new(), None);
    loop {
        let (state, listed_at) = (log.current(), Instant::now());
        let wanted = cut_topics(server, &state, cuts);
        let starts = starts(server, cuts, &wanted).await?;

        let topics = Vec::from_iter(starts.iter().map(|(topic, _)| topic.clone()));
        if topics != followed {
            let starts = Vec::from_iter(starts.iter().map(|(it, at)| (only_partition(it), *at)));
            (followed, tail) = (topics, Some(Tail::open(server, &starts).await?));
        }
        update(cuts, |timeline| {
            timeline.retain(|topic| wanted.contains(topic));
            for (topic, offset) in &starts {
                timeline.add(topic, Vec::new(), *offset, server.copies.now_ms());
            }
        });

        let lacks_topic = starts.len() < wanted.len();
        while log.current().sequence() == state.sequence()
            && !(lacks_topic && listed_at.elapsed() > RETRY_INTERVAL)
        {
            let Some(tail) = tail.as_mut().filter(|_| !followed.is_empty()) else {
                sleep(POLL_TIMEOUT).await;
                continue;
            };
            let fetched = tail.poll(POLL_TIMEOUT).await?;
            update(cuts, |timeline| add(timeline, cuts, &fetched, server.copies.now_ms()));
        }
    }
}

fn update(cuts: &SourceCuts, change: impl FnOnce(&mut Timeline)) {
    change(lock(&cuts.timeline).get_or_insert_with(|| Timeline::new(cuts.cut_topic.clone())));
    cuts.changed.notify_waiters();
}

fn add(timeline: &mut Timeline, source: &SourceCuts, fetched: &[Fetched], now_ms: i64) {
    for Fetched { topic, records, position, .. } in fetched {
        let mut cuts = Vec::new();
        for record in records.iter() {
            let Some(cut) = record.value().and_then(Cut::decode) else { continue };
            if *topic == source.cut_topic {
                let gaps = record.headers().into_iter().filter(|(name, _)| name == CutGap::HEADER);
                timeline.note_gaps(&cut, gaps.map(|it| CutGap::decode(&it.1.unwrap_or_default())));
            }
            cuts.push((record.offset(), cut));
        }
        timeline.add(topic, cuts, *position, now_ms);
    }
}
