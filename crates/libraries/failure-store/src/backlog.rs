//! An async wrapper around the failure store. Its record counts are updated only under the store's
//! lock on a blocking thread, so they stay correct if a task is cancelled.

use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_client::Record;
use headwater_client::shared::ProducerBuilder;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;

use crate::store::{RejectedRecord, Store, Stored, Totals, size};
use crate::{Error, SendError, resend};

/// The counts and size of the records in a failure store, and the last send error.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// The records that are still to be sent.
    pub waiting_records: u64,
    /// The records that the cluster has rejected after they were stored.
    pub rejected_records: u64,
    /// The total size of the waiting and the rejected records.
    pub bytes: u64,
    /// The limit on the total size of the waiting and rejected records, in bytes.
    pub max_bytes: u64,
    /// The latest error that prevented a stored record from being sent; `None` if no records are
    /// waiting to be sent.
    pub last_error: Option<Error>,
}

#[derive(Default)]
struct State {
    totals: Totals,
    last_error: Option<Error>,
    is_closed: bool,
}

type Insert = (Record, oneshot::Sender<Result<(), SendError>>);

pub(crate) struct Backlog {
    /// The settings of the producers that send stored records.
    pub producers: ProducerBuilder,
    max_bytes: u64,
    /// The failure store; `None` after it is closed.
    store: Mutex<Option<Store>>,
    /// Records queued for insertion into the failure store. They are written in one database
    /// transaction, so concurrent sends share a disk sync.
    inserts: Mutex<Vec<Insert>>,
    state: watch::Sender<State>,
    /// One resend task for each topic in `Totals::waiting`.
    resenders: Mutex<JoinSet<()>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Backlog {
    /// Starts resending the records in the failure store.
    pub fn start(
        store: Store,
        totals: Totals,
        max_bytes: u64,
        producers: ProducerBuilder,
    ) -> Arc<Self> {
        let topics: Vec<String> = totals.waiting.keys().cloned().collect();
        let backlog = Arc::new(Self {
            producers,
            max_bytes,
            store: Mutex::new(Some(store)),
            inserts: Mutex::default(),
            state: watch::Sender::new(State { totals, ..State::default() }),
            resenders: Mutex::default(),
        });
        topics.into_iter().for_each(|topic| backlog.start_resender(topic));
        backlog
    }

    fn start_resender(self: &Arc<Self>, topic: String) {
        let mut resenders = lock(&self.resenders);
        while resenders.try_join_next().is_some() {}
        resenders.spawn(resend::run(Arc::clone(self), topic));
    }

    pub fn status(&self) -> Status {
        let state = self.state.borrow();
        Status {
            waiting_records: state.totals.waiting.values().sum(),
            rejected_records: state.totals.rejected,
            bytes: state.totals.bytes,
            max_bytes: self.max_bytes,
            last_error: state.last_error.clone().filter(|_| !state.totals.waiting.is_empty()),
        }
    }

    pub fn has_waiting(&self, topic: &str) -> bool {
        self.state.borrow().totals.waiting.contains_key(topic)
    }

    pub fn is_closed(&self) -> bool {
        self.state.borrow().is_closed
    }

    pub fn note_error(&self, error: Error) {
        self.state.send_modify(|state| state.last_error = Some(error));
    }

    /// Waits until no stored record is left to resend. Returns false if the producer is closed
    /// first.
    pub async fn emptied(&self) -> bool {
        let mut changes = self.state.subscribe();
        let state =
            changes.wait_for(|state| state.is_closed || state.totals.waiting.is_empty()).await;
        state.is_ok_and(|state| state.totals.waiting.is_empty())
    }

    pub async fn closed(&self) {
        let _ = self.state.subscribe().wait_for(|state| state.is_closed).await;
    }

    pub fn begin_closing(&self) {
        self.state.send_modify(|state| state.is_closed = true);
    }

    /// Stops the tasks that resend stored records, waits for them to end, and closes and unlocks
    /// the failure store's file.
    pub async fn close(self: &Arc<Self>) {
        self.begin_closing();
        let mut resenders = std::mem::take(&mut *lock(&self.resenders));
        while resenders.join_next().await.is_some() {}
        let backlog = Arc::clone(self);
        let _ = tokio::task::spawn_blocking(move || drop(lock(&backlog.store).take())).await;
    }

    async fn with_store<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Backlog, &mut Store) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let backlog = Arc::clone(self);
        let work = move || work(&backlog, lock(&backlog.store).as_mut().ok_or(Error::Closed)?);
        tokio::task::spawn_blocking(work).await.unwrap_or(Err(Error::Closed))
    }

    /// Stores a record, and waits until it is synced to disk.
    pub async fn insert(self: &Arc<Self>, record: Record) -> Result<(), SendError> {
        let (done, is_done) = oneshot::channel();
        let backlog = Arc::clone(self);
        let topic = record.topic.clone();
        lock(&self.inserts).push((record, done));
        tokio::task::spawn_blocking(move || backlog.insert_all());
        // Report a dropped result channel as `Closed`, because that happens only when the runtime
        // shuts down.
        let lost = || SendError {
            record: Box::new(Record { topic, ..Record::default() }),
            error: Error::Closed,
        };
        is_done.await.unwrap_or_else(|_| Err(lost()))
    }

    fn insert_all(self: &Arc<Self>) {
        let mut store = lock(&self.store);
        let (inserts, mut bytes) =
            (std::mem::take(&mut *lock(&self.inserts)), self.state.borrow().totals.bytes);
        let (fitting, refused): (Vec<Insert>, Vec<Insert>) =
            inserts.into_iter().partition(|(record, _)| {
                let fits = bytes + size(record) <= self.max_bytes;
                bytes += if fits { size(record) } else { 0 };
                fits
            });

        let respond = |inserts: Vec<Insert>, outcome: Result<(), Error>| {
            for (record, done) in inserts {
                let _ = done.send(
                    outcome.clone().map_err(|error| SendError { record: Box::new(record), error }),
                );
            }
        };
        respond(refused, Err(Error::Full { max_bytes: self.max_bytes }));
        if fitting.is_empty() {
            return;
        }

        let records = || fitting.iter().map(|(record, _)| record);
        let outcome = store.as_mut().ok_or(Error::Closed).and_then(|store| store.insert(records()));

        if outcome.is_ok() {
            let mut new_topics = Vec::new();
            self.state.send_modify(|State { totals, .. }| {
                totals.bytes = bytes;
                for record in records() {
                    let entry = totals.waiting.entry(record.topic.clone());
                    new_topics
                        .extend(matches!(entry, Entry::Vacant(_)).then(|| record.topic.clone()));
                    *entry.or_default() += 1;
                }
            });
            new_topics.into_iter().for_each(|topic| self.start_resender(topic));
        }

        respond(fitting, outcome);
    }

    pub async fn waiting(
        self: &Arc<Self>,
        topic: &str,
        max_records: usize,
    ) -> Result<Vec<Stored>, Error> {
        let topic = topic.to_owned();
        self.with_store(move |_, store| store.waiting(&topic, max_records)).await
    }

    /// Deletes acknowledged records from the store and marks rejected ones. Returns whether the
    /// topic has more records to send.
    pub async fn settle(
        self: &Arc<Self>,
        topic: &str,
        records: Vec<(Stored, Option<String>)>,
    ) -> Result<bool, Error> {
        let topic = topic.to_owned();
        self.with_store(move |backlog, store| {
            store.settle(
                records.iter().map(|(stored, rejection)| (stored.id, rejection.as_deref())),
            )?;
            backlog.state.send_modify(|State { totals, .. }| {
                for (stored, rejection) in &records {
                    match rejection {
                        None => totals.bytes -= stored.bytes,
                        Some(_) => totals.rejected += 1,
                    }
                }
                let remaining = totals.waiting.remove(&topic).unwrap_or(0) - records.len() as u64;
                totals.waiting.extend((remaining > 0).then(|| (topic.clone(), remaining)));
            });
            Ok(backlog.has_waiting(&topic))
        })
        .await
    }

    pub async fn rejected(self: &Arc<Self>) -> Result<Vec<RejectedRecord>, Error> {
        self.with_store(|_, store| store.rejected()).await
    }

    pub async fn discard(self: &Arc<Self>, rejected: &RejectedRecord) -> Result<(), Error> {
        let id = rejected.id;
        self.with_store(move |backlog, store| {
            if let Some(bytes) = store.discard(id)? {
                backlog.state.send_modify(|State { totals, .. }| {
                    (totals.rejected, totals.bytes) = (totals.rejected - 1, totals.bytes - bytes);
                });
            }
            Ok(())
        })
        .await
    }
}
