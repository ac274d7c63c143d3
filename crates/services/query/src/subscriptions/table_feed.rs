//! The feed of a table or view, which follows its local copy from commit to commit.

use std::pin::pin;
use std::sync::Arc;

use headwater_table_copy::{Relation, Snapshot, Version};
use tokio::task::block_in_place;

use super::audience::{Audience, Floor};
use super::catch_up::CopiedRows;
use super::position::Point;
use super::{Obstacle, cannot_follow};
use crate::catalog::State;
use crate::copies::{self, Origin};
use crate::failure::{Failure, Result};
use crate::health::readers;
use crate::mutex::lock;
use crate::server::Server;
use crate::server::copies::{LocalCopy, Status};
use crate::transient::copy_failure;

/// A feed that is further behind sends all these commits as one.
const MAX_PENDING_COMMITS: usize = 16;

pub(super) fn cut_topic(server: &Server, origin: Origin<'_>) -> String {
    origin.cut_topic.unwrap_or_else(|| copies::source_cut_topic(server, origin.source))
}

/// A topic's id, and the version of each of its partitions.
type Versions = ([u8; 16], Arc<[Version]>);

struct Feed<'a> {
    copy: Arc<LocalCopy>,
    audience: &'a mut Audience,
    /// The topic with the relation's cuts, and the version of the catalog that has named it.
    cut_topic: (Option<String>, Option<u64>),
    current: Option<(Point, CopiedRows)>,
}

/// Ends when the audience has gone.
pub(super) async fn follow(
    server: &Arc<Server>,
    copy: Arc<LocalCopy>,
    audience: &mut Audience,
) -> Result<()> {
    let log = server.catalog().await?;
    copies::delay_compaction(server, &copy.table).await;

    let mut feed =
        Feed { copy: Arc::clone(&copy), audience, cut_topic: (None, None), current: None };
    while !feed.audience.is_gone() {
        let mut changed = pin!(copy.cuts.changed.notified());
        changed.as_mut().enable();

        let state = log.current();
        feed.follow_catalog(server, &state);
        let has_advanced = feed.advance(&state)?;
        feed.admit();

        feed.audience.sweep(feed.current.as_ref().map(|(point, _)| point));
        let read_at = *lock(&copy.read_at);
        *lock(&copy.read_at) = read_at.max(feed.audience.used_at);
        tokio::select! {
            biased;
            () = feed.audience.until_due() => {}
            () = tokio::task::yield_now(), if has_advanced => {}
            () = changed => {}
        }
    }
    Ok(())
}

impl Feed<'_> {
    /// A view that is replaced gets another cut topic.
    fn follow_catalog(&mut self, server: &Server, state: &State) {
        if self.cut_topic.1 != Some(state.sequence()) {
            let tables = state.catalog.collections().filter(|it| it.topic == self.copy.table.topic);
            let mut origins = tables.filter_map(|table| Origin::of(server, state, table));
            let origin = origins.find(|origin| origin.source.token == self.copy.cuts.token);
            self.cut_topic = (origin.map(|it| cut_topic(server, it)), Some(state.sequence()));
        }
    }

    /// The next cut that the copy has, with its end. It passes over the cuts of a gap.
    fn next_cut(
        &self,
        state: &State,
        topic_id: [u8; 16],
        version: &Version,
    ) -> Option<(i64, Snapshot)> {
        let timeline = lock(&self.copy.cuts.timeline);
        let timeline = timeline.as_ref()?;
        let relation = Relation { topic_id, cut_topic: Some(self.cut_topic.0.as_deref()?) };

        let is_new = |end: &i64| self.current.as_ref().is_none_or(|(it, _)| *end > it.end(0));
        let concerns = readers::concerns(state, &self.copy.table.topic);
        let usable = timeline.ends_after_gaps(relation, concerns);
        let mut pending = Vec::from_iter(usable.rev().take_while(is_new));
        pending.dedup();
        if self.current.is_some() && pending.len() <= MAX_PENDING_COMMITS {
            pending.reverse();
        }

        let is_marker = |offset| {
            timeline.ends(relation).rev().take_while(|end| *end >= offset).any(|it| it == offset)
        };
        pending.into_iter().find_map(|end| Some((end, version.at(end, is_marker).ok()?)))
    }

    /// For each partition, its end and its rows in the next committed state, or else in the current.
    fn next_state(
        &self,
        state: &State,
        topic_id: [u8; 16],
        versions: &[Version],
    ) -> Option<(Vec<i64>, Vec<Snapshot>)> {
        let of_partition = |(index, version): (usize, &Version)| {
            let at = |end| Some((end, version.at(end, |_| false).ok()?));
            let next = match self.copy.cuts.token.is_empty() {
                true => at(version.stable_position()),
                false => self.next_cut(state, topic_id, version),
            };
            next.or_else(|| {
                // A quiet relation must not keep the files that a merge has replaced.
                let (point, rows) = self.current.as_ref()?;
                at(point.end(index)).or_else(|| Some((point.end(index), rows.parts[index].clone())))
            })
        };
        versions.iter().enumerate().map(of_partition).collect()
    }

    fn reset(&mut self) {
        self.current = None;
        self.audience.dismiss();
    }

    /// `None` during a build.
    fn versions(&self, state: &State) -> Result<Option<Versions>> {
        let name = &self.copy.table.name;
        match lock(&self.copy.status).clone() {
            Status::Ready { topic_id, versions } => Ok(Some((topic_id, versions))),
            Status::Building => Ok(None),
            Status::Partitioned => {
                Err(cannot_follow(state, &self.copy.table, Obstacle::ScatteredKeys))
            }
            Status::Failed(cause) => Err(Failure::unavailable(format!(
                "This server has no copy of {name}: {}.",
                cause.trim_end_matches('.')
            ))),
        }
    }

    /// Sends the next commit, and returns whether there was one.
    fn advance(&mut self, state: &State) -> Result<bool> {
        let Some((topic_id, versions)) = self.versions(state)? else {
            self.reset();
            return Ok(false);
        };
        if self.current.as_ref().is_some_and(|(_, rows)| !versions[0].continues(&rows.parts[0])) {
            self.reset();
        }

        let Some((ends, parts)) = self.next_state(state, topic_id, &versions) else {
            return Ok(false);
        };
        let (copy, parts) = (Arc::clone(&self.copy), parts.into());
        let mut rows = CopiedRows { copy, parts, digests: Arc::default() };
        if let Some((point, current)) = &mut self.current {
            rows.digests = Arc::clone(&current.digests);
            if *point.ends == *ends {
                *current = rows;
                return Ok(false);
            }
        }

        let earlier = self.current.as_ref().and_then(|(point, _)| rows.earlier(point));
        if earlier.is_none() {
            self.reset();
        }
        let mut digest = self.current.take().map_or(0, |(point, _)| point.digest);
        let read = block_in_place(|| {
            for change in rows.changes_since(&earlier.unwrap_or_else(|| rows.empty())) {
                let (partition, change) = change?;
                digest = digest.wrapping_add(change.digest());
                self.audience.offer(partition, &change);
            }
            Ok(())
        });
        read.map_err(|error| copy_failure(&self.copy.table.name, error))?;

        let point = Point { topic_id, ends: ends.into(), digest };
        self.audience.commit(&point);
        rows.digests.insert(&point.ends, digest);
        self.current = Some((point, rows));
        Ok(true)
    }

    /// Replaces the floors whose cuts have been read with their ends, and admits those that it can.
    fn admit(&mut self) {
        let Some((point, rows)) = &self.current else { return };
        self.audience.waiting.retain_mut(|application| {
            let Floor::Cut(topic, listed) = &application.floor else { return true };
            let relation = Relation { topic_id: point.topic_id, cut_topic: Some(topic) };
            let timeline = lock(&self.copy.cuts.timeline);
            let timeline = timeline.as_ref().filter(|it| it.position(topic) >= Some(*listed));

            match timeline.and_then(|it| it.ends(relation).next_back()) {
                Some(end) => application.floor = Floor::Ends(vec![end]),
                // The subscriber applies again, with the present catalog.
                None => return self.cut_topic.0.as_ref() == Some(topic),
            }
            true
        });
        self.audience.admit(point, Some(rows));
    }
}
