//! Combines the cuts of a source and of upstream views into the stops of one task.
//!
//! A view writes a cut only when one of its own tables has changed, and it skips cuts while it
//! lags. So its cuts are matched with those of the source by the end offsets of its tables.

use std::collections::VecDeque;

use headwater_streams_formats::{Cut, CutEnds};

/// A reader pauses a cut topic while this many of its cuts, or this many stops, are waiting.
const MAX_WAITING: usize = 2_048;

/// The index of the source's cut topic. Those of upstream views follow it.
pub(crate) const SOURCE: usize = 0;

/// The feed of an input that does not depend on the source, and so has no cut topic.
pub(crate) const INDEPENDENT: usize = usize::MAX;

/// What a task needs to know about an input topic.
#[derive(Clone, Copy)]
pub(crate) struct InputTopic {
    pub(crate) id: [u8; 16],
    /// The index of the cut topic that has the input's end offsets.
    pub(crate) feed: usize,
}

/// A state of the database that all inputs of the task have had.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Stop {
    /// The end offset of each input.
    pub(crate) ends: Vec<i64>,
    /// The source's cut, with only the tables from which the inputs are computed.
    pub(crate) cut: Cut,
    /// The offset of the stop's record in each cut topic.
    pub(crate) positions: Vec<i64>,
}

impl Stop {
    pub(crate) fn alignment(&self) -> u32 {
        self.cut.number.trailing_zeros()
    }
}

/// How the state of a view relates to a cut of the source.
#[derive(PartialEq)]
enum Relation {
    Earlier,
    Same,
    /// Also if the source's cut lacks one of the view's tables.
    Later,
}

fn relation(view: &Cut, own_id: &[u8; 16], source: &Cut) -> Relation {
    let tables = || view.ends.iter().filter(|(id, _)| *id != own_id);
    if tables().all(|(id, end)| source.ends.get(id) == Some(end)) {
        Relation::Same
    } else if tables().any(|(id, end)| source.ends.get(id) > Some(end)) {
        Relation::Earlier
    } else {
        Relation::Later
    }
}

pub(crate) struct Stops {
    pub(crate) inputs: Vec<InputTopic>,
    /// For each cut topic, the cuts that can still become part of a stop, with their offsets.
    feeds: Vec<VecDeque<(i64, Cut)>>,
    /// The last stable offset of each independent input, by its topic id.
    independent_ends: CutEnds,
    pub(crate) waiting: VecDeque<Stop>,
    /// The stop that was found last, with the positions of the latest cuts that repeat it.
    pub(crate) latest: Option<Stop>,
}

impl Stops {
    pub(crate) fn new(inputs: Vec<InputTopic>, feed_count: usize) -> Stops {
        let feeds = vec![VecDeque::new(); feed_count];
        Stops {
            inputs,
            feeds,
            independent_ends: CutEnds::new(),
            waiting: VecDeque::new(),
            latest: None,
        }
    }

    pub(crate) fn room(&self, feed: usize) -> usize {
        MAX_WAITING.saturating_sub(self.feeds[feed].len().max(self.waiting.len()))
    }

    /// Forgets all cuts and stops, because an input may continue in another topic.
    pub(crate) fn replace_topic(&mut self, input: usize, id: [u8; 16]) {
        // The other independent inputs may never get another stable end.
        let mut independent_ends = std::mem::take(&mut self.independent_ends);
        independent_ends.remove(&self.inputs[input].id);

        self.inputs[input].id = id;
        *self = Stops {
            independent_ends,
            ..Stops::new(std::mem::take(&mut self.inputs), self.feeds.len())
        };
    }

    /// Adds the next record of a cut topic. Returns whether that has given a new stop.
    pub(crate) fn add(&mut self, feed: usize, offset: i64, cut: Cut) -> bool {
        let mut own_inputs = self.inputs.iter().filter(|input| input.feed == feed);
        if !own_inputs.all(|input| cut.ends.contains_key(&input.id)) {
            return false;
        }
        self.feeds[feed].push_back((offset, cut));
        self.find_stops()
    }

    /// Notes the last stable offset of an input. That of an independent one is between two commits
    /// of its writer, and so stands for a cut. Returns whether that has given a new stop.
    pub(crate) fn note_stable_end(&mut self, input: usize, offset: i64) -> bool {
        let InputTopic { id, feed } = self.inputs[input];
        if feed != INDEPENDENT || self.independent_ends.get(&id) >= Some(&offset) {
            return false;
        }

        self.independent_ends.insert(id, offset);
        self.find_stops()
    }

    fn find_stops(&mut self) -> bool {
        // The last cut of the source is kept, because a replaced view can match it again.
        let mut has_new_stop = false;
        while let Some(is_matched) = self.match_views() {
            has_new_stop |= is_matched && self.push_stop();
            if self.feeds[SOURCE].len() == 1 {
                break;
            }
            self.feeds[SOURCE].pop_front();
        }
        has_new_stop
    }

    /// Drops the cuts of views that precede the source's first cut. Returns whether all views have
    /// had that state, or `None` if that is not known yet.
    fn match_views(&mut self) -> Option<bool> {
        let (source, views) = self.feeds.split_first_mut().expect("the source has a cut topic");
        let (_, source) = source.front()?;

        let (mut is_known, mut is_skipped) = (true, false);
        for input in self.inputs.iter().filter(|input| input.feed != SOURCE) {
            if input.feed == INDEPENDENT {
                is_known &= self.independent_ends.contains_key(&input.id);
                continue;
            }

            let cuts = &mut views[input.feed - 1];
            let relate = |(_, cut): &(i64, Cut)| relation(cut, &input.id, source);
            let is_outdated = |cuts: &VecDeque<(i64, Cut)>| {
                let Some(next) = cuts.get(1) else { return false };
                let has_other_tables = !cuts[0].1.ends.keys().eq(next.1.ends.keys());
                match relate(&cuts[0]) {
                    Relation::Earlier => true,
                    Relation::Same => relate(next) == Relation::Same,
                    Relation::Later => has_other_tables,
                }
            };
            while is_outdated(cuts) {
                cuts.pop_front();
            }

            match cuts.front().map(relate) {
                Some(Relation::Same) => {}
                Some(Relation::Later) => is_skipped = true,
                Some(Relation::Earlier) | None => is_known = false,
            }
        }
        (is_skipped || is_known).then_some(!is_skipped)
    }

    /// Adds the stop of the first cuts, which match. Returns false if it repeats the latest one.
    fn push_stop(&mut self) -> bool {
        let mut tables = CutEnds::new();
        let mut ends = Vec::new();
        for input in &self.inputs {
            if input.feed == INDEPENDENT {
                ends.push(self.independent_ends[&input.id]);
                continue;
            }

            let (_, cut) = &self.feeds[input.feed][0];
            ends.push(cut.ends[&input.id]);
            tables.extend(
                cut.ends.iter().filter(|(id, _)| (**id == input.id) == (input.feed == SOURCE)),
            );
        }

        let cut = Cut { number: self.feeds[SOURCE][0].1.number, ends: tables };
        let positions = self.feeds.iter().map(|cuts| cuts[0].0).collect();
        let stop = Stop { ends, cut, positions };

        let is_same = |other: &Stop| other.ends == stop.ends && other.cut.ends == stop.cut.ends;
        let is_new = !self.latest.as_ref().is_some_and(is_same);
        if is_new {
            self.waiting.push_back(stop.clone());
        } else if let Some(last) = self.waiting.back_mut()
            && stop.alignment() > last.alignment()
        {
            last.cut.number = stop.cut.number;
        }
        self.latest = Some(stop);
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUSY: u8 = 1;
    const QUIET: u8 = 2;
    const VIEW: u8 = 3;

    fn cut(number: u64, ends: &[(u8, i64)]) -> Cut {
        Cut { number, ends: ends.iter().map(|(id, end)| ([*id; 16], *end)).collect() }
    }

    /// The stops of a task that reads the busy table and a view.
    fn of_table_and_view() -> Stops {
        let table = InputTopic { id: [BUSY; 16], feed: SOURCE };
        Stops::new(vec![table, InputTopic { id: [VIEW; 16], feed: 1 }], 2)
    }

    fn ends(stops: &Stops) -> Vec<&[i64]> {
        stops.waiting.iter().map(|stop| &stop.ends[..]).collect()
    }

    #[test]
    fn a_view_of_a_quiet_table_matches_every_cut() {
        let mut stops = of_table_and_view();
        stops.add(1, 0, cut(1, &[(QUIET, 4), (VIEW, 9)]));
        for number in 1..=3 {
            stops.add(SOURCE, number, cut(number as u64, &[(BUSY, 10 * number), (QUIET, 4)]));
        }

        assert_eq!(ends(&stops), [[10, 9], [20, 9], [30, 9]]);
        assert_eq!(stops.waiting[2].cut, cut(3, &[(BUSY, 30), (QUIET, 4)]));
    }

    #[test]
    fn each_stable_end_of_an_independent_input_matches_the_latest_cut() {
        let table = InputTopic { id: [BUSY; 16], feed: SOURCE };
        let mut stops =
            Stops::new(vec![table, InputTopic { id: [VIEW; 16], feed: INDEPENDENT }], 1);
        stops.add(SOURCE, 0, cut(1, &[(BUSY, 10)]));
        assert!(!stops.note_stable_end(0, 11) && stops.waiting.is_empty());

        assert!(stops.note_stable_end(1, 3));
        stops.add(SOURCE, 1, cut(2, &[(BUSY, 20)]));
        assert!(!stops.note_stable_end(1, 3) && stops.note_stable_end(1, 6));

        assert_eq!(ends(&stops), [[10, 3], [20, 3], [20, 6]]);
        assert_eq!(stops.waiting[2].cut, cut(2, &[(BUSY, 20)]));

        stops.replace_topic(0, [QUIET; 16]);
        stops.add(SOURCE, 2, cut(3, &[(QUIET, 1)]));
        assert_eq!(ends(&stops), [[1, 6]]);
    }

    #[test]
    fn a_cut_that_a_view_has_skipped_or_not_reached_is_no_stop() {
        let mut stops = of_table_and_view();
        for number in 1..=4 {
            stops.add(SOURCE, number, cut(number as u64, &[(BUSY, 10 * number)]));
        }
        stops.add(1, 0, cut(1, &[(BUSY, 10), (VIEW, 1)]));
        stops.add(1, 1, cut(3, &[(BUSY, 30), (VIEW, 2)]));

        assert_eq!(ends(&stops), [[10, 1], [30, 2]]);
    }

    #[test]
    fn a_view_that_writes_a_state_again_gives_a_new_stop_and_other_topic_ids_none() {
        let mut stops = of_table_and_view();
        stops.add(SOURCE, 0, cut(1, &[(BUSY, 10)]));
        stops.add(1, 0, cut(1, &[(BUSY, 10), (VIEW, 1)]));
        stops.add(1, 1, cut(1, &[(BUSY, 10), (VIEW, 7)]));
        stops.add(SOURCE, 1, cut(2, &[(QUIET, 20)]));

        assert_eq!(ends(&stops), [[10, 1], [10, 7]]);
    }
}
