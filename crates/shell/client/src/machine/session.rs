//! Fetch sessions (KIP-227). The broker caches a consumer's partitions, so that a request lists
//! only changes.
//!
//! | epoch | request | response |
//! | --- | --- | --- |
//! | 0 | all partitions; creates a session | with a session id: epoch 1 next; without: 0 again |
//! | n | changed and forgotten partitions | success: n + 1 next, wrapping from 2³¹−1 to 1 |
//! | any | | unknown session: restart without an id; wrong epoch or no response: restart and close the old session |

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use headwater_base::{ErrorCode, Uuid};

/// A partition's entry in a fetch session: its topic id, fetch offset and leader epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wanted {
    /// The topic id; zero if it is unknown.
    pub topic_id: Uuid,
    /// The fetch offset.
    pub offset: i64,
    /// The current leader epoch; −1 if unknown.
    pub leader_epoch: i32,
}

/// Topic and partition.
pub type Key = (String, i32);

/// The client's fetch session with one broker.
#[derive(Clone, Debug, Default)]
pub struct FetchSession {
    id: i32,
    epoch: i32,
    partitions: BTreeMap<Key, Wanted>,
    /// The partitions that have changed since the last request, each with the entry that the broker
    /// has for it.
    changed: BTreeMap<Key, Option<Wanted>>,
    /// The name of each topic id in `partitions`, and how many entries have that id.
    topics: BTreeMap<Uuid, (String, usize)>,
}

/// The session fields of a Fetch request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// The session id; 0 for none.
    pub id: i32,
    /// The session epoch; 0 creates a new session.
    pub epoch: i32,
    /// The partitions to list in the request.
    pub named: Vec<(Key, Wanted)>,
    /// The partitions to remove from the session.
    pub forgotten: Vec<(Key, Uuid)>,
}

impl FetchSession {
    /// Builds the next Fetch request's changes to the fetch session, so that the session contains
    /// exactly the `wanted` partitions.
    pub fn ask(&mut self, wanted: BTreeMap<Key, Wanted>) -> Asked {
        let unwanted = self.partitions.keys().filter(|key| !wanted.contains_key(*key)).cloned();
        for key in Vec::from_iter(unwanted) {
            self.want(key, None);
        }

        wanted.into_iter().for_each(|(key, wanted)| self.want(key, Some(wanted)));
        self.ask_for_changes()
    }

    /// Sets a partition's entry for the next request, or removes it.
    pub(crate) fn want(&mut self, key: Key, wanted: Option<Wanted>) {
        let before = match wanted {
            Some(wanted) => self.partitions.insert(key.clone(), wanted),
            None => self.partitions.remove(&key),
        };

        if let Some(Wanted { topic_id, .. }) = wanted {
            self.topics.entry(topic_id).or_insert_with(|| (key.0.clone(), 0)).1 += 1;
        }
        if let Some(Entry::Occupied(mut topic)) = before.map(|it| self.topics.entry(it.topic_id)) {
            topic.get_mut().1 -= 1;
            if topic.get().1 == 0 {
                topic.remove();
            }
        }
        self.changed.entry(key).or_insert(before);
    }

    /// Builds the next request. Within a session, it costs only the entries that have been
    /// [set](Self::want) since the last one.
    pub(crate) fn ask_for_changes(&mut self) -> Asked {
        let (id, epoch) = (self.id, self.epoch);
        let changed = std::mem::take(&mut self.changed);
        if epoch == 0 {
            let named = self.partitions.iter().map(|(key, now)| (key.clone(), *now)).collect();
            return Asked { id, epoch, named, forgotten: Vec::new() };
        }

        let (mut named, mut forgotten) = (Vec::new(), Vec::new());
        for (key, before) in changed {
            let now = self.partitions.get(&key).copied();

            // Remove partitions that are no longer wanted from the fetch session, and those of a
            // recreated topic under its old topic id.
            let is_gone = |before: &Wanted| now.is_none_or(|now| now.topic_id != before.topic_id);
            forgotten.extend(before.filter(is_gone).map(|before| (key.clone(), before.topic_id)));
            named.extend(now.filter(|_| now != before).map(|now| (key, now)));
        }
        Asked { id, epoch, named, forgotten }
    }

    pub(crate) fn wanted(&self, key: &Key) -> Option<Wanted> {
        self.partitions.get(key).copied()
    }

    /// Whether the id of every partition's topic is known.
    pub(crate) fn has_topic_ids(&self) -> bool {
        !self.topics.contains_key(&Uuid::ZERO)
    }

    /// Handles a response's error code and session id.
    pub fn answered(&mut self, code: ErrorCode, id: i32) {
        match code {
            ErrorCode::None if id == 0 => (self.id, self.epoch) = (0, 0),
            ErrorCode::None => {
                self.id = id;
                self.epoch = self.epoch.checked_add(1).unwrap_or(1);
            }
            ErrorCode::FetchSessionIdNotFound => (self.id, self.epoch) = (0, 0),
            _ => self.lost(),
        }
    }

    /// Handles a missing or invalid response. The next request creates a new session and closes the
    /// old one.
    pub fn lost(&mut self) {
        self.epoch = 0;
    }

    /// The request that closes the session, if there is one.
    #[must_use]
    pub fn close(&self) -> Option<Asked> {
        let last = Asked { id: self.id, epoch: -1, named: Vec::new(), forgotten: Vec::new() };
        (self.id != 0).then_some(last)
    }

    /// Resolves a topic id to its name, using the partitions of the session's last Fetch request.
    #[must_use]
    pub fn topic(&self, id: Uuid) -> Option<&str> {
        self.topics.get(&id).map(|(name, _)| name.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wanted(parts: &[(&str, i32, u128, i64)]) -> BTreeMap<Key, Wanted> {
        let one = |(topic, index, id, offset): &(&str, i32, u128, i64)| {
            (
                ((*topic).to_owned(), *index),
                Wanted { topic_id: Uuid(*id), offset: *offset, leader_epoch: 0 },
            )
        };
        parts.iter().map(one).collect()
    }

    #[allow(clippy::type_complexity)]
    fn names(asked: &Asked) -> (i32, Vec<(&str, i64)>, Vec<(&str, u128)>) {
        let named =
            asked.named.iter().map(|((topic, _), it)| (topic.as_str(), it.offset)).collect();
        let forgotten =
            asked.forgotten.iter().map(|((topic, _), id)| (topic.as_str(), id.0)).collect();
        (asked.epoch, named, forgotten)
    }

    #[test]
    fn incremental_requests_list_only_changes() {
        let mut session = FetchSession::default();
        let first = session.ask(wanted(&[("a", 0, 1, 5), ("b", 0, 2, 7)]));
        assert_eq!(names(&first), (0, vec![("a", 5), ("b", 7)], vec![]));
        session.answered(ErrorCode::None, 99);
        let second = session.ask(wanted(&[("a", 0, 1, 6), ("b", 0, 2, 7)]));
        assert_eq!((second.id, names(&second)), (99, (1, vec![("a", 6)], vec![])));
        session.answered(ErrorCode::None, 99);
        let third = session.ask(wanted(&[("a", 0, 8, 0)]));
        assert_eq!(names(&third), (2, vec![("a", 0)], vec![("a", 1), ("b", 2)]));
        assert_eq!((session.topic(Uuid(8)), session.topic(Uuid(1))), (Some("a"), None));
    }

    #[test]
    fn session_errors_start_a_new_session() {
        for (code, id) in
            [(ErrorCode::FetchSessionIdNotFound, 0), (ErrorCode::InvalidFetchSessionEpoch, 99)]
        {
            let mut session = FetchSession::default();
            session.ask(wanted(&[("a", 0, 1, 5)]));
            session.answered(ErrorCode::None, 99);
            session.ask(wanted(&[("a", 0, 1, 5)]));
            session.answered(code, 0);
            let again = session.ask(wanted(&[("a", 0, 1, 5)]));
            assert_eq!((again.id, names(&again)), (id, (0, vec![("a", 5)], vec![])));
        }
        let mut without = FetchSession::default();
        without.ask(wanted(&[("a", 0, 1, 5)]));
        without.answered(ErrorCode::None, 0);
        assert_eq!(names(&without.ask(wanted(&[("a", 0, 1, 5)]))).1, vec![("a", 5)]);
        assert_eq!(without.close(), None);
    }

    #[test]
    fn entries_stay_until_they_are_set_again_and_enter_a_new_session() {
        let mut session = FetchSession::default();
        let entries = wanted(&[("a", 0, 1, 5), ("b", 0, 2, 7), ("c", 0, 3, 9)]);
        session.ask(entries.clone());
        session.answered(ErrorCode::None, 99);

        // An entry that is removed and restored between two requests is no change.
        let (a, b) = (("a".to_owned(), 0), ("b".to_owned(), 0));
        session.want(a.clone(), None);
        session.want(a.clone(), Some(entries[&a]));
        session.want(b, None);
        assert_eq!(names(&session.ask_for_changes()), (1, vec![], vec![("b", 2)]));

        session.answered(ErrorCode::FetchSessionIdNotFound, 0);
        assert_eq!(names(&session.ask_for_changes()), (0, vec![("a", 5), ("c", 9)], vec![]));
    }

    #[test]
    fn epochs_wrap_to_one() {
        let mut session = FetchSession { id: 9, epoch: i32::MAX, ..FetchSession::default() };
        session.answered(ErrorCode::None, 9);
        assert_eq!(session.epoch, 1);
    }
}
