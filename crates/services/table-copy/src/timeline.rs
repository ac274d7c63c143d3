//! The recent cuts of one source and of its views, and the states that relations have in common.
//!
//! A state is a cut of the source, and its *position* is that cut's offset. A view writes a cut only
//! when one of its tables has changed, and skips cuts while it lags. So it has a state if one of
//! its cuts has the same end offsets for those tables.

use std::cmp::Ordering;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_streams_formats::{Cut, CutGap};

/// How long a state stays readable after the next one has arrived.
const KEEP_MS: i64 = 60_000;

/// A table, or a view with its cut topic.
#[derive(Clone, Copy)]
pub struct Relation<'a> {
    pub topic_id: [u8; 16],
    pub cut_topic: Option<&'a str>,
}

/// Why a relation does not have a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    /// The view may still reach it.
    Behind,
    /// The view has skipped it, or the source did not have the table then.
    Skipped,
}

/// A cut, with its offset in its cut topic.
#[derive(Clone)]
pub struct State {
    pub position: i64,
    arrived_at_ms: i64,
    cut: Arc<Cut>,
}

pub struct Timeline {
    source_topic: String,
    feeds: BTreeMap<String, Feed>,
    /// The first cut of the source after the last one with each gap; `None` while that is open.
    gaps: BTreeMap<CutGap, Option<Arc<Cut>>>,
}

#[derive(Default)]
struct Feed {
    cuts: VecDeque<State>,
    /// The next offset to read.
    position: i64,
}

/// Compares the state of a view with one of its source, which lists all topics but the view's own.
fn compare(view: &Cut, source: &Cut) -> Ordering {
    let tables = || view.ends.iter().filter_map(|(id, end)| Some(end.cmp(source.ends.get(id)?)));
    if tables().any(Ordering::is_lt) {
        Ordering::Less
    } else if tables().filter(|it| it.is_eq()).count() + 1 == view.ends.len() {
        Ordering::Equal
    } else {
        Ordering::Greater
    }
}

impl Timeline {
    pub fn new(source_topic: String) -> Timeline {
        Timeline { source_topic, feeds: BTreeMap::new(), gaps: BTreeMap::new() }
    }

    /// Adds the records of a cut topic that precede `position`.
    pub fn add(&mut self, topic: &str, cuts: Vec<(i64, Cut)>, position: i64, now_ms: i64) {
        let feed = self.feeds.entry(topic.to_owned()).or_default();
        let state = |(position, cut)| State { position, arrived_at_ms: now_ms, cut: Arc::new(cut) };
        feed.cuts.extend(cuts.into_iter().map(state));
        feed.position = position;

        while feed.cuts.get(1).is_some_and(|next| next.arrived_at_ms < now_ms - KEEP_MS) {
            feed.cuts.pop_front();
        }
    }

    /// Notes the gaps that are open at the next cut of the source.
    pub fn note_gaps(&mut self, cut: &Cut, open: impl IntoIterator<Item = CutGap>) {
        let mut shared = None;
        for after in self.gaps.values_mut().filter(|after| after.is_none()) {
            *after = Some(Arc::clone(shared.get_or_insert_with(|| Arc::new(cut.clone()))));
        }
        self.gaps.extend(open.into_iter().map(|gap| (gap, None)));
    }

    pub fn retain(&mut self, is_wanted: impl Fn(&str) -> bool) {
        self.feeds.retain(|topic, _| is_wanted(topic));
    }

    /// The next offset to read in a cut topic; `None` if it is not followed.
    pub fn position(&self, cut_topic: &str) -> Option<i64> {
        Some(self.feeds.get(cut_topic)?.position)
    }

    fn cuts(&self, cut_topic: Option<&str>) -> &VecDeque<State> {
        const NONE: &VecDeque<State> = &VecDeque::new();
        self.feeds.get(cut_topic.unwrap_or(&self.source_topic)).map_or(NONE, |feed| &feed.cuts)
    }

    /// The states of the source, from the latest to the oldest.
    pub fn states(&self) -> impl Iterator<Item = &State> {
        self.cuts(None).iter().rev()
    }

    /// The ends of a relation's topic in its cuts, from the oldest to the latest.
    pub fn ends(&self, relation: Relation<'_>) -> impl DoubleEndedIterator<Item = i64> {
        let id = relation.topic_id;
        self.cuts(relation.cut_topic).iter().filter_map(move |it| it.cut.ends.get(&id).copied())
    }

    /// Those [ends](Self::ends) that follow all gaps for which `concerns` holds. The cut of a view
    /// counts only once the source's cuts have reached it, because a missing one could have a gap.
    pub fn ends_after_gaps(
        &self,
        relation: Relation<'_>,
        concerns: impl Fn(&CutGap) -> bool,
    ) -> impl DoubleEndedIterator<Item = i64> {
        let gaps = self.gaps.iter().filter(|(gap, _)| concerns(gap));
        let first_cuts = Vec::from_iter(gaps.map(|(_, after)| after.as_deref()));
        let follows_gaps = move |cut: &Cut| {
            first_cuts.iter().all(|first| first.is_some_and(|it| compare(cut, it).is_ge()))
        };

        let (id, is_view) = (relation.topic_id, relation.cut_topic.is_some());
        let latest = self.cuts(None).back();
        let is_reached =
            move |cut: &Cut| !is_view || latest.is_some_and(|it| compare(&it.cut, cut).is_ge());

        let cuts = self.cuts(relation.cut_topic).iter().map(|state| &*state.cut);
        cuts.filter(move |cut| follows_gaps(cut) && is_reached(cut))
            .filter_map(move |cut| cut.ends.get(&id).copied())
    }

    /// The last cut of a view at a state. It has several if it follows the clock.
    fn view_cut(&self, cut_topic: &str, state: &State) -> Result<&Cut, Absence> {
        let mut absence = Absence::Behind;
        for State { cut, .. } in self.cuts(Some(cut_topic)).iter().rev() {
            match compare(cut, &state.cut) {
                Ordering::Equal => return Ok(cut),
                Ordering::Greater => absence = Absence::Skipped,
                Ordering::Less => break,
            }
        }
        Err(absence)
    }

    /// The end of a relation's topic at a state.
    pub fn end_at(&self, relation: Relation<'_>, state: &State) -> Result<i64, Absence> {
        let cut = match relation.cut_topic {
            Some(topic) => self.view_cut(topic, state)?,
            None => &state.cut,
        };
        cut.ends.get(&relation.topic_id).copied().ok_or(Absence::Skipped)
    }

    /// The position from which on a relation has been as it is at `state`.
    pub fn unchanged_since(&self, relation: Relation<'_>, state: &State) -> i64 {
        let id = &relation.topic_id;
        let view = relation.cut_topic.and_then(|topic| self.view_cut(topic, state).ok());
        let is_earlier = |other: &State| match view {
            _ if other.position >= state.position => false,
            Some(view) => compare(view, &other.cut).is_ne(),
            None => other.cut.ends.get(id) != state.cut.ends.get(id),
        };

        let states = self.cuts(None);
        let first = states.get(states.partition_point(is_earlier));
        first.map_or(state.position, |first| first.position.min(state.position))
    }

    /// For how long the source has had a state that a view has not reached. That is unbounded if
    /// the view has reached none of the known ones.
    pub fn lag_ms(&self, cut_topic: &str, now_ms: i64) -> i64 {
        let Some(latest) = self.cuts(Some(cut_topic)).back() else { return i64::MAX };
        let states = self.cuts(None);
        match states.partition_point(|state| compare(&latest.cut, &state.cut).is_ge()) {
            0 => i64::MAX,
            reached => states.get(reached).map_or(0, |next| now_ms - next.arrived_at_ms),
        }
    }

    /// The cut topics of the views that lag by at most `max_lag_ms`.
    pub fn current_views(&self, max_lag_ms: i64, now_ms: i64) -> Vec<String> {
        let views = self.feeds.keys().filter(|topic| **topic != self.source_topic);
        views.filter(|topic| self.lag_ms(topic, now_ms) <= max_lag_ms).cloned().collect()
    }

    pub fn has_view_at(&self, cut_topic: &str, state: &State) -> bool {
        self.view_cut(cut_topic, state).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUSY: Relation<'_> = Relation { topic_id: [1; 16], cut_topic: None };
    const QUIET: Relation<'_> = Relation { topic_id: [2; 16], cut_topic: None };
    const OF_BUSY: Relation<'_> = Relation { topic_id: [3; 16], cut_topic: Some("of-busy") };
    const OF_QUIET: Relation<'_> = Relation { topic_id: [4; 16], cut_topic: Some("of-quiet") };

    fn add(timeline: &mut Timeline, topic: &str, offset: i64, ends: [(Relation<'_>, i64); 2]) {
        let cut = Cut { number: 0, ends: ends.map(|(it, end)| (it.topic_id, end)).into() };
        timeline.add(topic, vec![(offset, cut)], offset + 1, 1_000 * offset);
    }

    /// Four states, a second apart. The view of the busy table has had the first and the third.
    fn timeline() -> Timeline {
        let mut timeline = Timeline::new("source".to_owned());
        for offset in 0..4 {
            add(&mut timeline, "source", offset, [(BUSY, 10 * offset), (QUIET, 5)]);
        }
        add(&mut timeline, "of-busy", 0, [(BUSY, 0), (OF_BUSY, 1)]);
        add(&mut timeline, "of-busy", 1, [(BUSY, 20), (OF_BUSY, 2)]);
        add(&mut timeline, "of-busy", 2, [(BUSY, 20), (OF_BUSY, 3)]);
        add(&mut timeline, "of-quiet", 0, [(QUIET, 5), (OF_QUIET, 7)]);
        timeline
    }

    #[test]
    fn a_view_has_the_states_at_which_its_tables_are_as_in_one_of_its_cuts() {
        let timeline = timeline();
        let ends = |it| Vec::from_iter(timeline.states().map(|state| timeline.end_at(it, state)));

        assert_eq!(ends(BUSY), [30, 20, 10, 0].map(Ok));
        assert_eq!(ends(OF_BUSY), [Err(Absence::Behind), Ok(3), Err(Absence::Skipped), Ok(1)]);
        assert_eq!(ends(OF_QUIET), [Ok(7); 4]);
        assert_eq!(ends(Relation { topic_id: [9; 16], ..BUSY }), [Err(Absence::Skipped); 4]);

        let third = timeline.states().nth(1).unwrap();
        let since = [BUSY, QUIET, OF_BUSY, OF_QUIET].map(|it| timeline.unchanged_since(it, third));
        assert_eq!(since, [2, 0, 2, 0]);
    }

    #[test]
    fn no_state_is_used_before_the_end_of_a_gap_or_before_its_source_has_it() {
        let mut timeline = timeline();
        let cut = |end| Cut { number: 0, ends: [(BUSY.topic_id, end), (QUIET.topic_id, 5)].into() };
        let ends = |timeline: &Timeline, relation, is_concerned| {
            Vec::from_iter(timeline.ends_after_gaps(relation, |_| is_concerned))
        };

        add(&mut timeline, "of-busy", 3, [(BUSY, 40), (OF_BUSY, 4)]);
        assert_eq!(ends(&timeline, OF_BUSY, true), [1, 2, 3]);

        timeline.note_gaps(&cut(40), [CutGap::decode(b"table:busy")]);
        timeline.add("source", vec![(4, cut(40))], 5, 4_000);
        assert_eq!([BUSY, OF_BUSY].map(|it| ends(&timeline, it, true).len()), [0, 0]);
        assert_eq!(ends(&timeline, OF_QUIET, false), [7]);

        timeline.note_gaps(&cut(50), []);
        timeline.add("source", vec![(5, cut(50))], 6, 5_000);
        assert_eq!([BUSY, OF_BUSY].map(|it| ends(&timeline, it, true)), [vec![50], vec![]]);
        add(&mut timeline, "of-busy", 4, [(BUSY, 50), (OF_BUSY, 5)]);
        assert_eq!(ends(&timeline, OF_BUSY, true), [5]);
    }

    #[test]
    fn a_view_lags_from_the_first_state_that_it_lacks_and_old_states_are_forgotten() {
        let mut timeline = timeline();
        let lags = ["of-busy", "of-quiet", "new"].map(|topic| timeline.lag_ms(topic, 3_500));
        assert_eq!(lags, [500, 0, i64::MAX]);
        assert_eq!(timeline.current_views(499, 3_500), ["of-quiet"]);

        timeline.add("source", Vec::new(), 4, 100_000);
        assert_eq!(Vec::from_iter(timeline.ends(BUSY)), [30]);
        assert_eq!(timeline.lag_ms("of-busy", 100_000), i64::MAX);
    }
}
