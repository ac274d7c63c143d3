//! Share sessions: the partitions that a member fetches from this broker, and the epoch of its next
//! request.
//!
//! Epoch 0 opens a session and −1 closes it. ShareFetch and ShareAcknowledge count the same epoch.
//! When a session closes, or the connection that opened it, the broker releases the member's
//! records in the partitions that are returned here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{ErrorCode, TopicIdPartition};

const INITIAL_EPOCH: i32 = 0;
const FINAL_EPOCH: i32 = -1;

/// The maximum number of partitions in a share session. A limit is needed because a session also
/// accepts partitions that do not exist.
const MAX_SESSION_PARTITIONS: usize = 100_000;

/// Identifies a share session. A share group member has at most one session per broker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SessionKey {
    pub group: Arc<str>,
    pub member: Arc<str>,
}

/// The share session fields of a ShareFetch request.
#[derive(Clone, Copy, Debug)]
pub struct SessionFetch<'a> {
    pub key: &'a SessionKey,
    pub epoch: i32,
    /// Identifies the connection within this broker.
    pub connection: u64,
    pub has_acknowledgements: bool,
    pub partitions: &'a [TopicIdPartition],
    pub forgotten: &'a [TopicIdPartition],
}

#[derive(Debug)]
struct Session {
    next_epoch: i32,
    connection: u64,
    /// The session's partitions, each with whether the next response must list it even without
    /// records.
    partitions: BTreeMap<TopicIdPartition, bool>,
}

/// The share sessions of a broker (`ShareSessionCache`).
#[derive(Debug, Default)]
pub struct ShareSessions {
    sessions: BTreeMap<SessionKey, Session>,
    by_connection: BTreeMap<u64, BTreeSet<SessionKey>>,
}

impl ShareSessions {
    /// Opens or continues a session, and returns the partitions to fetch. Their order rotates with
    /// the epoch, so that a busy partition cannot starve the others. The final epoch fetches none;
    /// call [`Self::close`] after its acknowledgements.
    ///
    /// # Errors
    /// The top-level error of the response.
    pub fn fetch(
        &mut self,
        request: SessionFetch<'_>,
        max_sessions: usize,
    ) -> Result<Vec<TopicIdPartition>, ErrorCode> {
        match request.epoch {
            INITIAL_EPOCH => self.open(&request, max_sessions)?,
            FINAL_EPOCH => return self.acknowledge(request.key, FINAL_EPOCH).map(|()| Vec::new()),
            epoch => self.acknowledge(request.key, epoch)?,
        }

        let session =
            self.sessions.get_mut(request.key).expect("the session was opened or checked");
        for partition in request.partitions {
            if session.partitions.len() >= MAX_SESSION_PARTITIONS
                && !session.partitions.contains_key(partition)
            {
                return Err(ErrorCode::InvalidRequest);
            }
            session.partitions.entry(*partition).or_insert(true);
        }
        if request.epoch != INITIAL_EPOCH {
            for partition in request.forgotten {
                session.partitions.remove(partition);
            }
        }

        let mut partitions: Vec<_> = session.partitions.keys().copied().collect();
        let rotation =
            (request.epoch.unsigned_abs() as usize).checked_rem(partitions.len()).unwrap_or(0);
        partitions.rotate_left(rotation);
        Ok(partitions)
    }

    /// Opens a share session, replacing the member's previous one. The member keeps its acquired
    /// records, and closing the old session's connection no longer releases them.
    fn open(&mut self, request: &SessionFetch<'_>, max_sessions: usize) -> Result<(), ErrorCode> {
        if request.has_acknowledgements {
            return Err(ErrorCode::InvalidRequest);
        }
        self.close(request.key);
        if self.sessions.len() >= max_sessions {
            return Err(ErrorCode::ShareSessionLimitReached);
        }
        let session =
            Session { next_epoch: 1, connection: request.connection, partitions: BTreeMap::new() };
        self.sessions.insert(request.key.clone(), session);
        self.by_connection.entry(request.connection).or_default().insert(request.key.clone());
        Ok(())
    }

    /// Checks and advances the epoch for a ShareAcknowledge request, which cannot open a session.
    ///
    /// # Errors
    /// The top-level error of the response.
    pub fn acknowledge(&mut self, key: &SessionKey, epoch: i32) -> Result<(), ErrorCode> {
        if epoch == INITIAL_EPOCH {
            return Err(ErrorCode::InvalidShareSessionEpoch);
        }
        let session = self.sessions.get_mut(key).ok_or(ErrorCode::ShareSessionNotFound)?;
        if epoch == session.next_epoch {
            session.next_epoch = epoch.checked_add(1).unwrap_or(1);
        } else if epoch != FINAL_EPOCH {
            return Err(ErrorCode::InvalidShareSessionEpoch);
        }
        Ok(())
    }

    /// Whether a ShareFetch response lists a partition: if it has records or an error, is new, or
    /// had an error last time.
    pub fn must_respond(
        &mut self,
        key: &SessionKey,
        partition: TopicIdPartition,
        has_records: bool,
        has_error: bool,
    ) -> bool {
        let owed =
            self.sessions.get_mut(key).and_then(|session| session.partitions.get_mut(&partition));
        owed.is_none_or(|owed| std::mem::replace(owed, has_error)) || has_records || has_error
    }

    /// Whether the member has a session. A fetch that waited must not acquire records after its
    /// session has closed.
    #[must_use]
    pub fn contains(&self, key: &SessionKey) -> bool {
        self.sessions.contains_key(key)
    }

    /// Closes a session, and returns its partitions.
    pub fn close(&mut self, key: &SessionKey) -> Option<Vec<TopicIdPartition>> {
        let session = self.sessions.remove(key)?;
        if let Some(keys) = self.by_connection.get_mut(&session.connection) {
            keys.remove(key);
            if keys.is_empty() {
                self.by_connection.remove(&session.connection);
            }
        }
        Some(session.partitions.into_keys().collect())
    }

    /// Closes the sessions that a connection opened, and returns them with their partitions.
    pub fn disconnected(&mut self, connection: u64) -> Vec<(SessionKey, Vec<TopicIdPartition>)> {
        let keys = self.by_connection.remove(&connection).unwrap_or_default();
        keys.into_iter()
            .filter_map(|key| self.close(&key).map(|partitions| (key, partitions)))
            .collect()
    }

    #[must_use]
    pub fn session_count(&self) -> usize {
        self.sessions.len()
    }

    #[must_use]
    pub fn partition_count(&self) -> usize {
        self.sessions.values().map(|session| session.partitions.len()).sum()
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, Uuid};

    use super::*;

    const P: [TopicIdPartition; 3] = [partition(0), partition(1), partition(2)];

    const fn partition(index: i32) -> TopicIdPartition {
        TopicIdPartition { topic_id: Uuid(9), partition: PartitionIndex(index) }
    }

    fn key(member: &str) -> SessionKey {
        SessionKey { group: "g".into(), member: member.into() }
    }

    fn request(key: &SessionKey, epoch: i32) -> SessionFetch<'_> {
        SessionFetch {
            key,
            epoch,
            connection: 1,
            has_acknowledgements: false,
            partitions: &[],
            forgotten: &[],
        }
    }

    #[test]
    fn both_apis_count_one_epoch() {
        let mut sessions = ShareSessions::default();
        let a = key("a");
        assert_eq!(sessions.fetch(request(&a, 1), 9), Err(ErrorCode::ShareSessionNotFound));
        assert_eq!(sessions.fetch(request(&a, -1), 9), Err(ErrorCode::ShareSessionNotFound));
        assert_eq!(sessions.acknowledge(&a, 0), Err(ErrorCode::InvalidShareSessionEpoch));
        let with_acknowledgements = SessionFetch { has_acknowledgements: true, ..request(&a, 0) };
        assert_eq!(sessions.fetch(with_acknowledgements, 9), Err(ErrorCode::InvalidRequest));

        assert_eq!(
            sessions.fetch(SessionFetch { partitions: &P, ..request(&a, 0) }, 9),
            Ok(P.to_vec())
        );
        assert_eq!(sessions.acknowledge(&a, 1), Ok(()));
        assert_eq!(sessions.fetch(request(&a, 1), 9), Err(ErrorCode::InvalidShareSessionEpoch));
        assert_eq!(sessions.fetch(request(&a, 2), 9), Ok(vec![P[2], P[0], P[1]]));
        assert_eq!(
            sessions.fetch(SessionFetch { forgotten: &P[1..], ..request(&a, 3) }, 9),
            Ok(vec![P[0]])
        );
        assert_eq!(sessions.fetch(request(&a, -1), 9), Ok(vec![]));
        assert_eq!(sessions.close(&a), Some(vec![P[0]]));
        assert_eq!(sessions.acknowledge(&a, 4), Err(ErrorCode::ShareSessionNotFound));
    }

    #[test]
    fn a_replaced_session_no_longer_depends_on_its_first_connection() {
        let mut sessions = ShareSessions::default();
        let a = key("a");
        assert_eq!(sessions.fetch(request(&a, 0), 1), Ok(vec![]));
        assert_eq!(
            sessions.fetch(request(&key("b"), 0), 1),
            Err(ErrorCode::ShareSessionLimitReached)
        );
        let again = SessionFetch { connection: 2, partitions: &P[..1], ..request(&a, 0) };
        assert_eq!(sessions.fetch(again, 1), Ok(vec![P[0]]));
        assert_eq!(sessions.disconnected(1), []);
        assert_eq!(sessions.disconnected(2), [(a, vec![P[0]])]);
        assert_eq!(sessions.session_count(), 0);
    }

    #[test]
    fn an_idle_partition_is_listed_once_and_again_after_an_error() {
        let mut sessions = ShareSessions::default();
        let a = key("a");
        assert!(sessions.fetch(SessionFetch { partitions: &P, ..request(&a, 0) }, 1).is_ok());
        let responses = [
            (false, false),
            (false, false),
            (true, false),
            (false, true),
            (false, false),
            (false, false),
        ];
        let listed =
            responses.map(|(records, error)| sessions.must_respond(&a, P[0], records, error));
        assert_eq!(listed, [true, false, true, true, true, false]);
    }
}
