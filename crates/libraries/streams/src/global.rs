//! Keeps the global tables up to date. Stream threads read their committed contents, and wait until
//! they have been loaded.

use std::time::Duration;

use headwater_client::{Admin, Consumer};
use headwater_topology::StoreSpec;

use crate::config::with_client_id;
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::lookup::{self, Topics};
use crate::restore::RestoringStore;
use crate::state::{GLOBAL, StoreId, StoreStatus};

/// How often the topics of global tables are checked for added partitions and for a changed topic
/// id.
const TOPIC_CHECK_INTERVAL: Duration = Duration::from_secs(60);

pub(crate) fn store_id(spec: &StoreSpec) -> StoreId {
    StoreId { name: spec.name.clone(), partition: GLOBAL }
}

/// Keeps the global stores up to date until an error occurs or the future is dropped.
pub(crate) async fn run(instance: &Instance) -> Result<()> {
    if instance.topology.global_stores().is_empty() {
        return Ok(());
    }
    let admin = instance.admin("global-admin")?;
    lookup::retry(&instance.runtime, "update the global tables", async || {
        follow(instance, &admin).await
    })
    .await
}

async fn follow(instance: &Instance, admin: &Admin) -> Result<()> {
    let runtime = &instance.runtime;
    let clients = &instance.config.clients;
    let names: Vec<String> =
        instance.topology.global_stores().iter().filter_map(|it| it.changelog.clone()).collect();
    let topics = lookup::topics(admin, names.clone()).await?;

    let overrides =
        with_client_id(&clients.restore_consumer, instance.client_id("global-consumer"));
    let consumer = clients.base.local_consumer(runtime, &overrides)?;
    consumer.confirm_leaders(admin, names.clone()).await?;
    let mut stores = open(instance, admin, &topics, &consumer).await?;

    let mut is_loaded = false;
    let mut check_at = runtime.now() + TOPIC_CHECK_INTERVAL;
    loop {
        let fetched = consumer.next_fetch();
        let count = stores.iter_mut().map(|store| store.poll(&consumer)).sum::<Result<usize>>()?;
        instance.metrics().restored_records += count as u64;

        if !is_loaded && stores.iter().all(RestoringStore::is_restored) {
            is_loaded = true;
            stores.iter().for_each(|it| it.store.set_status(StoreStatus::Active));
            instance.threads.iter().for_each(|thread| thread.wake_thread.notify_one());
        }
        if count > 0 {
            tokio::task::yield_now().await;
        } else {
            let _ = runtime.timeout_at(check_at, fetched).await;
        }

        if runtime.now() >= check_at {
            if lookup::topics(admin, names.clone()).await.is_ok_and(|current| current != topics) {
                return Err(Error::new(
                    ErrorKind::Unavailable,
                    "the topic of a global table has changed",
                ));
            }
            check_at = runtime.now() + TOPIC_CHECK_INTERVAL;
        }
    }
}

async fn open(
    instance: &Instance,
    admin: &Admin,
    topics: &Topics,
    consumer: &Consumer,
) -> Result<Vec<RestoringStore>> {
    let mut stores = Vec::new();
    for spec in instance.topology.global_stores() {
        let topic = spec.changelog.as_deref().unwrap_or_default();
        let count = topics.get(topic).map_or(0, |topic| topic.partitions);
        let partitions: Vec<_> = (0..count).map(|index| lookup::partition(topic, index)).collect();
        let ranges = lookup::log_ranges(admin, &partitions).await?;
        let store = instance.state.acquire(&store_id(spec), spec.in_memory)?;
        let store =
            store.ok_or_else(|| Error::new(ErrorKind::Unavailable, "the store is still in use"))?;
        stores.push(RestoringStore::new(spec, store, partitions, topics, &ranges)?);
    }
    consumer.assign(stores.iter().flat_map(RestoringStore::partitions).collect());
    stores.iter().try_for_each(|store| store.seek(consumer))?;
    Ok(stores)
}
