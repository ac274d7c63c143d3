//! A query of one store partition of this instance.

use std::sync::Arc;

use headwater_topology::{Entry, ReadStore, StoreSpec};

use super::wire::{Query, Request};
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::machine::assignment::TaskId;
use crate::state::{CommittedStore, StoreId, StoreStatus};

pub(super) fn spec<'a>(instance: &'a Instance, name: &str) -> Result<&'a StoreSpec> {
    let topology = &instance.topology;
    topology.store(name).ok_or_else(|| {
        let names: Vec<&str> =
            topology.stores().iter().chain(topology.global_stores()).map(|it| &*it.name).collect();
        Error::new(
            ErrorKind::Config,
            format!("the topology has no store {name}; its stores are [{}]", names.join(", ")),
        )
    })
}

/// An instance that was frozen or is cut off still has its stores open after their tasks have moved.
fn is_latest(instance: &Instance, spec: &StoreSpec, partition: i32) -> bool {
    let Some(subtopology) = spec.subtopology else { return true };
    let (task, now_ms) = (TaskId { subtopology, partition }, instance.runtime.now().as_millis());
    instance.threads.iter().any(|thread| thread.member().is_sole_owner(task, now_ms))
}

pub(super) fn open(
    instance: &Instance,
    spec: &StoreSpec,
    partition: i32,
    allows_standby: bool,
) -> Result<Arc<CommittedStore>> {
    let name = &spec.name;
    let unavailable = |reason| {
        Error::new(
            ErrorKind::Unavailable,
            format!("partition {partition} of store {name} {reason}"),
        )
    };
    match instance.state.read(&StoreId { name: name.clone(), partition }) {
        Some((store, StoreStatus::Active | StoreStatus::Standby)) if allows_standby => Ok(store),
        Some((store, StoreStatus::Active)) if is_latest(instance, spec, partition) => Ok(store),
        Some((_, StoreStatus::Active)) => {
            Err(unavailable("may have moved, because the group's coordinator does not answer"))
        }
        Some((_, StoreStatus::Restoring)) => Err(unavailable("is being restored")),
        _ => Err(unavailable(
            "is not active on this instance; queries of other instances need their query.listener",
        )),
    }
}

pub(super) fn execute(instance: &Instance, request: &Request) -> Result<Vec<Entry>> {
    let Request { store: name, partition, allows_standby, query } = request;
    let spec = spec(instance, name)?;
    let store = open(instance, spec, *partition, *allows_standby)?;
    let entries = run(spec, &*store, query)?;

    // The entries can include changes that are not committed yet.
    store.before_change().map_or(Ok(entries), |snapshot| run(spec, &snapshot, query))
}

pub(super) fn run(spec: &StoreSpec, store: &dyn ReadStore, query: &Query) -> Result<Vec<Entry>> {
    Ok(match query {
        Query::Get { key } => spec.get(store, key)?.into_iter().collect(),
        Query::Range { from, to, limit } => {
            spec.range(store, from.as_deref(), to.as_deref(), *limit)?
        }
        Query::Windows { key, from_ms, to_ms } => {
            spec.windows(store, key.as_deref(), *from_ms, *to_ms)?
        }
    })
}
