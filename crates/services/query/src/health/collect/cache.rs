//! Keeps a fact for a moment, so that a series of lookups costs few requests, and a server that
//! hangs delays few of them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, timeout};

use crate::failure::Result;
use crate::health::facts::{Fact, Unknown};
use crate::mutex::lock;

const MAX_AGE: Duration = Duration::from_secs(1);
/// How long a caller waits for a new answer while the last one is recent, and after a timeout.
const RENEWAL_WAIT: Duration = Duration::from_millis(500);
const RECOVERY_WAIT: Duration = Duration::from_millis(100);
/// After this time, an answer is forgotten.
const RETENTION: Duration = Duration::from_secs(60);

pub(super) async fn within<T>(
    limit: Duration,
    request: impl Future<Output = Result<T>>,
) -> Fact<T> {
    timeout(limit, request).await.map_err(|_| Unknown::TimedOut)?.map_err(Unknown::Failed)
}

pub(super) struct Cache<T>(Mutex<BTreeMap<String, Arc<Slot<T>>>>);

struct Slot<T> {
    last: Mutex<Option<Answer<T>>>,
    /// Held by the running request.
    turn: Arc<tokio::sync::Mutex<()>>,
}

struct Answer<T> {
    fact: Fact<T>,
    /// The catalog's sequence number before the request. A later statement may have changed the fact.
    sequence: u64,
    received_at: Instant,
}

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Cache(Mutex::default())
    }
}

impl<T: Clone> Slot<T> {
    fn get(&self, sequence: u64, max_age: Duration) -> Option<Fact<T>> {
        let last = lock(&self.last);
        let is_valid =
            |it: &&Answer<T>| it.sequence >= sequence && it.received_at.elapsed() < max_age;
        Some(last.as_ref().filter(is_valid)?.fact.clone())
    }
}

impl<T: Clone + Send + 'static> Cache<T> {
    /// Also the answers of the requests that are running are not used afterwards.
    pub(super) fn clear(&self) {
        lock(&self.0).clear();
    }

    /// Returns a fact that was asked for after the catalog had reached `sequence`. One request runs
    /// at a time, for at most `limit`, and meanwhile other callers continue with the last answer.
    pub(super) async fn get<F>(
        &self,
        key: &str,
        sequence: u64,
        limit: Duration,
        request: impl FnOnce() -> F,
    ) -> Fact<T>
    where
        F: Future<Output = Result<T>> + Send + 'static,
    {
        let slot = self.slot(key);
        if let Some(fact) = slot.get(sequence, MAX_AGE) {
            return fact;
        }

        // A timeout also concerns the objects of later statements.
        let hung = slot.get(0, RETENTION).filter(|fact| matches!(fact, Err(Unknown::TimedOut)));
        let wait = if hung.is_some() { RECOVERY_WAIT } else { RENEWAL_WAIT };
        let earlier = hung.or_else(|| slot.get(sequence, MAX_AGE + limit));
        let turn = match (Arc::clone(&slot.turn).try_lock_owned(), &earlier) {
            (Ok(turn), _) => turn,
            (Err(_), Some(fact)) => return fact.clone(),
            (Err(_), None) => Arc::clone(&slot.turn).lock_owned().await,
        };
        if let Some(fact) = slot.get(sequence, MAX_AGE) {
            return fact;
        }

        let request = request();
        let renewal = tokio::spawn(async move {
            let fact = within(limit, request).await;
            let answer = Answer { fact: fact.clone(), sequence, received_at: Instant::now() };
            *lock(&slot.last) = Some(answer);
            drop(turn);
            fact
        });
        let renewed = match earlier {
            Some(_) => timeout(wait, renewal).await.ok().and_then(|it| it.ok()),
            None => renewal.await.ok(),
        };
        renewed.or(earlier).unwrap_or(Err(Unknown::TimedOut))
    }

    fn slot(&self, key: &str) -> Arc<Slot<T>> {
        let mut slots = lock(&self.0);
        if let Some(slot) = slots.get(key) {
            return Arc::clone(slot);
        }

        slots.retain(|_, slot| Arc::strong_count(slot) > 1 || slot.get(0, RETENTION).is_some());
        let slot = Arc::new(Slot { last: Mutex::default(), turn: Arc::default() });
        slots.insert(key.to_owned(), Arc::clone(&slot));
        slot
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    const LONG: Duration = Duration::from_secs(600);

    async fn get(cache: &Cache<u8>, key: &str, sequence: u64, answer: u8) -> u8 {
        cache.get(key, sequence, LONG, || ready(Ok(answer))).await.unwrap()
    }

    /// Gives the answer for `key` this age.
    fn set_age(cache: &Cache<u8>, key: &str, age: Duration) {
        lock(&cache.slot(key).last).as_mut().unwrap().received_at = Instant::now() - age;
    }

    #[tokio::test]
    async fn an_answer_is_reused_until_a_statement_its_age_or_refresh_ends_it() {
        let cache = Cache::default();
        assert_eq!(get(&cache, "a", 1, 1).await, 1);
        assert_eq!(get(&cache, "b", 1, 2).await, 2);
        set_age(&cache, "a", Duration::ZERO);
        assert_eq!(get(&cache, "a", 1, 3).await, 1);

        assert_eq!(get(&cache, "a", 2, 4).await, 4);
        set_age(&cache, "a", MAX_AGE);
        assert_eq!(get(&cache, "a", 2, 5).await, 5);
        cache.clear();
        assert_eq!(get(&cache, "a", 2, 6).await, 6);
    }

    #[tokio::test]
    async fn callers_continue_with_the_last_answer_while_one_request_hangs() {
        let cache = Cache::default();
        get(&cache, "a", 1, 1).await;
        set_age(&cache, "a", MAX_AGE);

        assert!(matches!(cache.get("a", 1, LONG, pending).await, Ok(1)));
        assert_eq!(get(&cache, "a", 1, 2).await, 1);
    }

    #[tokio::test]
    async fn after_a_timeout_nobody_waits_for_the_limit_again() {
        let cache = Cache::<u8>::default();
        for (sequence, limit) in [(1, Duration::ZERO), (2, LONG), (3, LONG)] {
            let fact = timeout(LONG / 60, cache.get("a", sequence, limit, pending)).await;
            assert!(matches!(fact, Ok(Err(Unknown::TimedOut))));
        }
    }
}
