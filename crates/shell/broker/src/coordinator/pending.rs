//! Responses and effects that wait until the records that they depend on are committed.
//!
//! A response for one group or transactional id waits only for the last uncommitted batch that
//! affects that id; any other response waits for the last batch that affects any. A member's
//! heartbeat therefore does not wait for other groups' offset commits, and no read waits for a
//! confirmation of leadership that cannot commit.

use std::collections::{BTreeMap, VecDeque};

use headwater_runtime::sync::oneshot;
use headwater_storage::partition::Committed;

/// The state that a batch changes, and so the batches that its operation's response waits for.
#[derive(Clone, Copy)]
pub(super) enum Scope<'a> {
    /// The state of one key, such as a group id.
    Key(&'a str),
    /// Possibly the state of every key.
    All,
    /// No state. The response waits for this batch, and no other response does.
    NoOp,
}

impl<'a> From<Option<&'a str>> for Scope<'a> {
    fn from(key: Option<&'a str>) -> Self {
        key.map_or(Self::All, Self::Key)
    }
}

/// An uncommitted batch and its waiters.
struct Batch<T> {
    committed: oneshot::Receiver<Committed>,
    key: Option<String>,
    waiting: Vec<T>,
}

pub(super) struct Pending<T> {
    batches: VecDeque<Batch<T>>,
    /// The sequence number of the first pending batch.
    first: u64,
    /// For each key with uncommitted batches, the sequence number of the last one.
    last: BTreeMap<String, u64>,
    /// The sequence number of the last batch that may affect all keys, such as a transaction
    /// marker.
    last_of_all: Option<u64>,
    /// The sequence number of the last batch that is not a no-op.
    last_change: Option<u64>,
}

impl<T> Default for Pending<T> {
    fn default() -> Self {
        Self {
            batches: VecDeque::new(),
            first: 0,
            last: BTreeMap::new(),
            last_of_all: None,
            last_change: None,
        }
    }
}

impl<T> Pending<T> {
    /// Registers an appended, uncommitted batch.
    pub(super) fn appended(&mut self, committed: oneshot::Receiver<Committed>, scope: Scope<'_>) {
        let number = self.first + self.batches.len() as u64;
        let mut batch = Batch { committed, key: None, waiting: Vec::new() };
        match scope {
            Scope::Key(key) => {
                self.last.insert(key.to_owned(), number);
                self.last_change = Some(number);
                batch.key = Some(key.to_owned());
            }
            Scope::All => (self.last_of_all, self.last_change) = (Some(number), Some(number)),
            Scope::NoOp => {}
        }
        self.batches.push_back(batch);
    }

    /// A receiver for the commit result of the oldest pending batch; `None` if no batch is pending.
    pub(super) fn first_committed(&mut self) -> Option<&mut oneshot::Receiver<Committed>> {
        self.batches.front_mut().map(|batch| &mut batch.committed)
    }

    /// Removes the oldest pending batch once it is committed, and returns the items that were
    /// waiting for that commit.
    pub(super) fn release(&mut self) -> Vec<T> {
        let Some(batch) = self.batches.pop_front() else { return Vec::new() };
        let number = self.first;
        self.first += 1;
        if let Some(key) = &batch.key
            && self.last.get(key) == Some(&number)
        {
            self.last.remove(key);
        }
        self.last_of_all = self.last_of_all.filter(|last| *last > number);
        batch.waiting
    }

    /// Defers the item `waits` until the uncommitted batches of its scope are committed. If there
    /// are no such batches, returns the item so that the caller can complete it now.
    pub(super) fn hold(&mut self, scope: Scope<'_>, waits: T) -> Option<T> {
        let behind = match scope {
            Scope::Key(key) => self.last.get(key).copied().max(self.last_of_all),
            Scope::All => self.last_change,
            Scope::NoOp => (self.first + self.batches.len() as u64).checked_sub(1),
        };
        let place = behind.and_then(|number| usize::try_from(number.checked_sub(self.first)?).ok());
        match place.and_then(|place| self.batches.get_mut(place)) {
            Some(batch) => {
                batch.waiting.push(waits);
                None
            }
            None => Some(waits),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Default)]
    struct World {
        pending: Pending<&'static str>,
        released: Vec<&'static str>,
    }

    impl World {
        fn append(&mut self, key: Option<&str>) {
            // Use a dummy commit channel, because the commit result does not affect the release
            // order under test.
            self.pending.appended(oneshot::channel().1, key.into());
        }

        fn hold(&mut self, name: &'static str, key: Option<&str>) {
            self.released.extend(self.pending.hold(key.into(), name));
        }

        fn commit(&mut self) {
            self.released.extend(self.pending.release());
        }

        /// The waiters released since the last call.
        fn released(&mut self) -> Vec<&'static str> {
            std::mem::take(&mut self.released)
        }
    }

    #[test]
    fn a_waiter_without_pending_batches_is_released_at_once() {
        let mut world = World::default();
        world.hold("a", Some("a"));
        world.hold("all", None);
        assert_eq!(world.released(), ["a", "all"]);
        world.append(Some("b"));
        world.hold("a again", Some("a"));
        world.hold("b", Some("b"));
        world.hold("all again", None);
        assert_eq!(world.released(), ["a again"]);
        world.commit();
        assert_eq!(world.released(), ["b", "all again"]);
    }

    #[test]
    fn each_waits_for_the_last_batch_of_its_key() {
        let mut world = World::default();
        world.append(Some("a"));
        world.append(Some("b"));
        world.append(Some("a"));
        world.hold("a", Some("a"));
        world.hold("b", Some("b"));
        world.commit();
        assert!(world.released().is_empty());
        world.commit();
        assert_eq!(world.released(), ["b"]);
        world.commit();
        assert_eq!(world.released(), ["a"]);
        assert!(world.pending.last.is_empty());
    }

    #[test]
    fn a_batch_without_a_key_blocks_all_waiters() {
        let mut world = World::default();
        world.append(Some("a"));
        world.append(None);
        world.append(Some("b"));
        world.hold("a", Some("a"));
        world.hold("b", Some("b"));
        world.hold("c", Some("c"));
        world.commit();
        assert!(world.released().is_empty());
        world.commit();
        assert_eq!(world.released(), ["a", "c"]);
        world.hold("c again", Some("c"));
        assert_eq!(world.released(), ["c again"]);
        world.commit();
        assert_eq!(world.released(), ["b"]);
    }

    #[test]
    fn only_its_own_response_waits_for_a_no_op() {
        let mut world = World::default();
        world.append(Some("a"));
        world.pending.appended(oneshot::channel().1, Scope::NoOp);
        assert_eq!(world.pending.hold(Scope::NoOp, "confirmation"), None);
        world.hold("a", Some("a"));
        world.hold("all", None);

        world.commit();
        world.hold("all again", None);
        assert_eq!(world.released(), ["a", "all", "all again"]);
        world.commit();
        assert_eq!(world.released(), ["confirmation"]);
    }
}
