//! `headwater tiered adopt`: gives a store to this cluster, although its brokers take it for the
//! wrong one, or their data directories for copies.

use std::collections::BTreeSet;

use headwater_base::NodeId;
use headwater_client::Admin;
use headwater_operations::Observer;
use headwater_tier::claim::{Claim, marker_key};
use serde_json::{Value, json};

use super::cluster::Cluster;
use super::objects::Objects;
use crate::failure::Failure;

pub async fn run(
    admin: &Admin,
    cluster: &mut Cluster<'_>,
    objects: &Objects,
    execute: bool,
    observer: &mut dyn Observer,
) -> Result<Value, Failure> {
    if cluster.topic.is_some() {
        return Err(Failure("A store is adopted for all topics. Omit --topic.".to_owned()));
    }
    cluster.refresh().await?;
    let described = admin.describe_cluster(true).await?;

    // A former broker's marker tells the others that its missing objects are lost.
    let uploads = cluster.partitions().flat_map(|(_, segments)| segments.finished());
    let mut brokers: BTreeSet<NodeId> = uploads.map(|segment| segment.broker).collect();
    brokers.extend(described.brokers.iter().map(|broker| NodeId(broker.broker_id)));

    let mut markers = Vec::new();
    for broker in brokers {
        let key = marker_key(&described.cluster_id, broker);
        let claim = objects.find(&key).await?.and_then(|bytes| Claim::decode(&bytes));
        let path = claim.as_ref().map(|it| it.path.clone()).filter(|path| !path.is_empty());
        observer.say(&match &path {
            Some(path) => format!("Broker {broker} last used the store from {path}."),
            None => format!("Broker {broker} has not used the store."),
        });
        markers.push(json!({"broker": broker.0, "directory": path}));

        if execute {
            let released = Claim { is_released: true, ..claim.unwrap_or_default() };
            objects.put(&key, released.encode()).await?;
        }
    }

    observer.say(if execute {
        "The brokers now upload to this store, and delete its expired segments."
    } else {
        "Nothing was changed. If no other copy of this cluster uses the store, add --execute."
    });
    Ok(json!({"brokers": markers, "executed": execute}))
}
