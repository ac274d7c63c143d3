//! Interactive queries. They read committed state: from a local store on the caller's thread, or
//! from the instance that has the partition, over that instance's query listener.

mod index;
mod local;
mod remote;
pub(crate) mod server;
mod snapshot;
mod typed;
mod wire;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use headwater_records::partitioner::partition_for_key;
use headwater_runtime::Tick;
use headwater_runtime::sync::{Either, lock, oneshot, select2};
use headwater_topology::{Entry, Page, StoreSpec};

pub use index::{IndexPage, StoreIndex};
pub use snapshot::StoreSnapshot;
pub use typed::{TableReader, WindowedValue};
pub use wire::Query;
use wire::Request;

use crate::error::{Error, ErrorKind, Result};
use crate::instance::{Instance, Status};
use crate::machine::assignment::{Endpoint, Hosts};
use crate::state::GLOBAL;

const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// The state store partition that holds a key, and the application instances that host that
/// partition.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Location {
    /// The state store partition that holds the queried key.
    pub partition: i32,
    /// The instance with the active task, if it advertises an endpoint.
    pub active: Option<Endpoint>,
    /// The endpoints of the application instances that have a standby replica of the store
    /// partition.
    pub standbys: Vec<Endpoint>,
}

/// A handle for interactive queries on one state store, using serialized keys and values. Cheap to
/// clone.
#[derive(Clone)]
pub struct StoreReader {
    instance: Arc<Instance>,
    spec: Arc<StoreSpec>,
    is_local: bool,
    allows_standby: bool,
    partition: Option<i32>,
}

fn unavailable(message: String) -> Error {
    Error::new(ErrorKind::Unavailable, message)
}

impl StoreReader {
    pub(crate) fn new(instance: &Arc<Instance>, name: &str) -> Result<StoreReader> {
        let spec = Arc::new(local::spec(instance, name)?.clone());
        Ok(StoreReader {
            instance: Arc::clone(instance),
            spec,
            is_local: false,
            allows_standby: false,
            partition: None,
        })
    }

    /// The store's definition, which also serializes and deserializes its keys and values.
    #[must_use]
    pub fn spec(&self) -> &StoreSpec {
        &self.spec
    }

    /// Restricts queries to this instance's local stores, without waiting for unavailable
    /// partitions. A key lookup fails if another instance has the key; other queries cover only the
    /// local partitions.
    #[must_use]
    pub fn local(self) -> StoreReader {
        StoreReader { is_local: true, ..self }
    }

    /// Also reads standbys, which may lag behind, so that queries keep working while a task moves or
    /// the brokers cannot be reached.
    #[must_use]
    pub fn allow_standby(self) -> StoreReader {
        StoreReader { allows_standby: true, ..self }
    }

    /// Restricts all queries, including key lookups, to one partition. This is required if the
    /// store's input topic is written with a custom partitioner.
    #[must_use]
    pub fn partition(self, partition: i32) -> StoreReader {
        StoreReader { partition: Some(partition), ..self }
    }

    /// Finds a key's partition and the instances that host its active and standby tasks, for an
    /// application that routes interactive queries itself.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] until the input topics exist, and [`ErrorKind::Config`] for a
    /// global table, which is everywhere.
    pub fn locate(&self, key: &[u8]) -> Result<Location> {
        let partition = self.partitions(Some(key))?[0];
        if partition == GLOBAL {
            return Err(Error::new(
                ErrorKind::Config,
                format!("{} is a global table, which every instance has", self.spec.name),
            ));
        }
        let Hosts { active, standbys } = self.hosts(partition);
        Ok(Location { partition, active, standbys })
    }

    /// The active and standby instances that host each partition of the store.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] until the input topics exist.
    pub fn locations(&self) -> Result<Vec<Location>> {
        let location = |partition| {
            let Hosts { active, standbys } = self.hosts(partition);
            Location { partition, active, standbys }
        };
        Ok(self.partitions(None)?.into_iter().map(location).collect())
    }

    /// Reads about `max_bytes` of entries from a local partition of the store. Pass an empty
    /// `cursor` for the first page. Each page reflects the commits made before it is read; the
    /// pages of a [`StoreReader::snapshot`] all have the same state.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the partition is elsewhere or is being restored.
    pub fn page(&self, partition: i32, cursor: &[u8], max_bytes: usize) -> Result<Page> {
        if self.instance.is_stopping() {
            return Err(Error::stopped());
        }
        let store = local::open(&self.instance, &self.spec, partition, self.allows_standby)?;
        Ok(self.spec.page(&*store, cursor, max_bytes)?)
    }

    /// The last committed state of a local partition of the store.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if the partition is elsewhere or is being restored.
    pub fn snapshot(&self, partition: i32) -> Result<StoreSnapshot> {
        if self.instance.is_stopping() {
            return Err(Error::stopped());
        }

        let open = || local::open(&self.instance, &self.spec, partition, self.allows_standby);
        let contents = open()?.snapshot();
        // A restore that has begun meanwhile may have cleared the store.
        open()?;
        Ok(StoreSnapshot { spec: Arc::clone(&self.spec), contents })
    }

    fn partitions(&self, key: Option<&[u8]>) -> Result<Vec<i32>> {
        let Some(subtopology) = self.spec.subtopology else { return Ok(vec![GLOBAL]) };
        let name = &self.spec.name;
        let count = self.instance.task_count(subtopology);
        let count = count.ok_or_else(|| {
            unavailable(format!("the partitions of store {name} are not known yet"))
        })?;
        match (self.partition, key) {
            (Some(partition), _) if (0..count).contains(&partition) => Ok(vec![partition]),
            (Some(partition), _) => Err(Error::new(
                ErrorKind::Config,
                format!("store {name} has no partition {partition}"),
            )),
            (None, Some(key)) => Ok(vec![partition_for_key(key, count)]),
            (None, None) => Ok((0..count).collect()),
        }
    }

    /// The partitions of the store that this instance has tasks for, if there are any.
    fn assigned_partitions(&self) -> Option<Vec<i32>> {
        let metrics = self.instance.metrics();
        let tasks =
            metrics.tasks.iter().filter(|it| Some(it.id.subtopology) == self.spec.subtopology);
        let partitions = BTreeSet::from_iter(tasks.map(|it| it.id.partition));
        (!partitions.is_empty()).then(|| Vec::from_iter(partitions))
    }

    fn hosts(&self, partition: i32) -> Hosts {
        let topology = &self.instance.topology;
        let inputs = self
            .spec
            .subtopology
            .into_iter()
            .flat_map(|index| &topology.subtopologies()[index].inputs);
        let hosts = lock(&self.instance.hosts);
        inputs
            .filter_map(|topic| hosts.get(&(topic.clone(), partition)))
            .next()
            .cloned()
            .unwrap_or_default()
    }

    fn request(&self, partition: i32, query: &Query) -> Request {
        Request {
            store: self.spec.name.clone(),
            partition,
            allows_standby: self.allows_standby,
            query: query.clone(),
        }
    }

    /// Runs a query. The entries are ordered by key bytes and then by window. While a partition is
    /// being moved or restored, the query waits for up to `query.timeout.ms`.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] after that time, and [`ErrorKind::Config`] for a query that does
    /// not fit the kind of store.
    pub async fn query(&self, query: Query) -> Result<Vec<Entry>> {
        if self.instance.is_stopping() {
            return Err(Error::stopped());
        }
        if self.is_local || query.key().is_some() {
            match self.query_local(&query) {
                Err(error) if error.is_temporary() && !self.is_local => {}
                outcome => return outcome,
            }
        }
        let (reader, (sender, receiver)) = (self.clone(), oneshot::channel());
        self.instance.runtime.spawn_on(
            self.instance.background_core(),
            "streams-query",
            |_| async move {
                let _ = sender.send(reader.query_until_timeout(&query).await);
            },
        );
        match select2(receiver, self.instance.wait_for(Status::has_ended)).await {
            Either::First(Ok(outcome)) => outcome,
            _ => Err(Error::stopped()),
        }
    }

    fn query_local(&self, query: &Query) -> Result<Vec<Entry>> {
        let may_skip =
            query.key().is_none() && self.partition.is_none() && self.spec.subtopology.is_some();
        let partitions = match self.partitions(query.key()) {
            // Tasks can be assigned before the partition counts have been looked up.
            Err(error) if may_skip => self.assigned_partitions().ok_or(error)?,
            partitions => partitions?,
        };

        let mut entries = Vec::new();
        for partition in partitions {
            match local::execute(&self.instance, &self.request(partition, query)) {
                Err(error) if error.is_temporary() && may_skip => {}
                outcome => query.merge(&mut entries, outcome?),
            }
        }
        Ok(entries)
    }

    async fn query_until_timeout(&self, query: &Query) -> Result<Vec<Entry>> {
        let deadline = self.instance.runtime.now() + self.instance.config.queries.timeout;
        let mut entries = Vec::new();
        for partition in self.retry(deadline, async || self.partitions(query.key())).await? {
            let request = self.request(partition, query);
            query.merge(
                &mut entries,
                self.retry(deadline, async || self.query_partition(&request).await).await?,
            );
        }
        Ok(entries)
    }

    async fn retry<T>(&self, deadline: Tick, attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
        let runtime = &self.instance.runtime;
        loop {
            match attempt().await {
                Err(error) if error.is_temporary() && self.instance.is_stopping() => {
                    return Err(Error::stopped());
                }
                Err(error) if error.is_temporary() && runtime.now() < deadline => {
                    runtime.sleep(RETRY_BACKOFF).await
                }
                outcome => return outcome,
            }
        }
    }

    /// Queries one store partition locally. After a temporary error, tries the instance with the
    /// active task, and then, if allowed, those with standby tasks.
    async fn query_partition(&self, request: &Request) -> Result<Vec<Entry>> {
        let mut outcome = local::execute(&self.instance, request);
        let Hosts { active, standbys } = self.hosts(request.partition);
        let endpoints =
            active.into_iter().chain(standbys.into_iter().filter(|_| self.allows_standby));
        for endpoint in
            endpoints.filter(|endpoint| Some(endpoint) != self.instance.endpoint.as_ref())
        {
            if outcome.as_ref().is_err_and(Error::is_temporary) {
                outcome = remote::execute(&self.instance, &endpoint, request).await;
            }
        }
        outcome
    }
}
