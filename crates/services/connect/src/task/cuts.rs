//! The cuts of a source: the end offsets at which its topics hold only whole transactions of its
//! database. Views commit only there (decision 152).
//!
//! A commit gets a cut if its last record ends a transaction, and if the task has caught up once
//! since its start. Before that, a snapshot can be incomplete, or newer than the streamed changes.
//! A cut lists the gaps that are open after its last batch.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use headwater_connect_data::Result;
use headwater_connector_api::{Context, Fields, SourceTask};
use headwater_streams_formats::{Cut, CutGap};

use super::Attempt;
use super::topic_ends::{EndListing, TopicEnds, UNKNOWN_ID};

/// The least time between two cuts under load. Each cut costs a commit of every affected view.
const MIN_CUT_INTERVAL: Duration = Duration::from_millis(50);

/// Finds out for a source task whether a batch can end with a cut.
#[derive(Default)]
pub(super) struct CutWatch {
    /// The end of the database's log when the task began to stream.
    start_position: Option<Fields>,
    has_caught_up: bool,
    /// Whether the end offsets were listed since the task has caught up.
    has_listed: bool,
}

impl CutWatch {
    /// Returns `None` if the source writes no cuts.
    pub(super) fn new(attempt: &Attempt<'_>) -> Option<Self> {
        attempt.connector.source.cut_topic.is_some().then(Self::default)
    }

    /// Checks between two polls whether the task has caught up.
    pub(super) async fn observe(&mut self, task: &mut dyn SourceTask) -> Result<()> {
        if self.has_caught_up || !task.is_streaming() {
            return Ok(());
        }

        if self.start_position.is_none() {
            self.start_position = task.end_position().await?;
        }
        if let Some(position) = &self.start_position {
            self.has_caught_up = task.has_streamed(position).await?;
        }
        Ok(())
    }

    /// Whether the ends of the database's transactions can become cuts.
    pub(super) fn allows_cuts(&self) -> bool {
        self.has_listed
    }

    /// Lists the end offsets at once for the first cut, and later when that is due, so that the cuts
    /// also include the records of other producers, and recreated topics.
    pub(super) async fn list(
        &mut self,
        listing: &mut EndListing,
        is_idle: bool,
    ) -> Option<TopicEnds> {
        if self.has_listed || !self.has_caught_up {
            return listing.list_if_due(is_idle).await;
        }

        let listed = listing.list_now().await;
        self.has_listed = listed.is_some();
        listed
    }
}

/// A task reports a gap no later than in the poll that passes the loss, so call this after a poll.
pub(super) fn open_gaps(context: &Context) -> BTreeSet<CutGap> {
    let subjects = context.open_gaps().into_iter().map(|it| it.gap.subject);
    subjects
        .map(|it| CutGap { subject_type: it.type_name().to_owned(), subject: it.name().to_owned() })
        .collect()
}

/// The next cut of a source task's producer.
pub(super) struct NextCut {
    pub topic: String,
    ends: TopicEnds,
    gaps: BTreeSet<CutGap>,
    number: u64,
    /// Whether the records so far end with a transaction of the database.
    is_whole: bool,
    /// Whether the last cut lacks records or topics, or has other gaps.
    is_outdated: bool,
    written_at: Option<Instant>,
}

impl NextCut {
    pub(super) fn new(topic: String) -> Self {
        let (ends, gaps) = Default::default();
        Self { topic, ends, gaps, number: 0, is_whole: false, is_outdated: true, written_at: None }
    }

    /// Notes the next batch. One without records cannot begin a transaction.
    pub(super) fn note_batch(&mut self, has_records: bool, is_whole: bool) {
        self.is_whole = is_whole || (self.is_whole && !has_records);
        self.is_outdated |= has_records;
    }

    pub(super) fn note_gaps(&mut self, open: BTreeSet<CutGap>) {
        self.is_outdated |= self.gaps != open;
        self.gaps = open;
    }

    /// The values of the cut's headers.
    pub(super) fn gaps(&self) -> Vec<Vec<u8>> {
        self.gaps.iter().map(CutGap::encode).collect()
    }

    /// Notes end offsets that were listed before the next batch was queued.
    pub(super) fn note_listed(&mut self, listed: TopicEnds) {
        for (topic, (id, end)) in listed {
            // The listing can be older than the last acknowledgement.
            let known = self.ends.entry(topic).or_insert((UNKNOWN_ID, 0));
            let is_same_topic = [id, UNKNOWN_ID].contains(&known.0);
            let new = (id, if is_same_topic { end.max(known.1) } else { end });
            self.is_outdated |= std::mem::replace(known, new) != new;
        }
    }

    /// Notes an acknowledged record, also before its topic's id is known.
    pub(super) fn note_written(&mut self, topic: &str, end: i64) {
        let (_, known_end) = self.ends.entry(topic.to_owned()).or_insert((UNKNOWN_ID, end));
        *known_end = end.max(*known_end);
    }

    pub(super) fn is_whole(&self) -> bool {
        self.is_whole
    }

    pub(super) fn is_due(&self) -> bool {
        self.is_whole && self.is_outdated
    }

    /// How long a commit should wait for further records.
    pub(super) fn delay(&self) -> Duration {
        self.written_at.map_or(Duration::ZERO, |at| MIN_CUT_INTERVAL.saturating_sub(at.elapsed()))
    }

    /// The value of the cut's record. All earlier records must be acknowledged and noted.
    pub(super) fn take(&mut self) -> Vec<u8> {
        assert!(self.is_whole, "a cut follows the end of a transaction");
        (self.is_outdated, self.written_at) = (false, Some(Instant::now()));
        self.number += 1;

        let ends = self.ends.values().copied().filter(|(id, _)| *id != UNKNOWN_ID);
        Cut { number: self.number, ends: ends.collect() }.encode()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_is_due_after_a_transaction_and_has_the_highest_known_ends() {
        let listed = |id, end| TopicEnds::from([("a".to_owned(), ([id; 16], end))]);
        let ends = |next: &mut NextCut| Cut::decode(&next.take()).expect("a cut").ends;
        let mut next = NextCut::new("cuts".to_owned());
        next.note_listed(listed(1, 5));

        for (has_records, is_whole, is_due) in
            [(false, false, false), (true, false, false), (true, true, true), (false, false, true)]
        {
            next.note_batch(has_records, is_whole);
            assert_eq!(next.is_due(), is_due);
        }
        next.note_written("a", 9);
        next.note_listed(listed(1, 7));
        assert_eq!((ends(&mut next), next.is_due()), ([([1; 16], 9)].into(), false));

        next.note_listed(listed(2, 0));
        assert_eq!((next.is_due(), ends(&mut next)), (true, [([2; 16], 0)].into()));
        next.note_batch(true, false);
        assert!(!next.is_due());
    }

    #[test]
    fn a_cut_is_due_when_a_gap_begins_or_ends() {
        let mut next = NextCut::new("cuts".to_owned());
        next.note_batch(false, true);
        next.take();

        for (open, is_due) in [(1, true), (1, false), (0, true), (0, false)] {
            let headers = vec![b"table:t".to_vec(); open];
            next.note_gaps(headers.iter().map(|it| CutGap::decode(it)).collect());
            assert_eq!((next.is_due(), next.gaps()), (is_due, headers));
            next.take();
        }
    }
}
