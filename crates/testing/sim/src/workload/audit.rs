//! Compares Metadata responses with the acknowledged topic changes.

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::{MetadataResponse, MetadataResponseTopic};

use crate::client::{Client, Lost};
use crate::history::{History, MetadataFault, PartitionId, TopicHistory};

/// Requests metadata for all topics and records those that are missing, unexpected or different.
///
/// # Errors
/// [`Lost`] if there is no response.
pub async fn audit(client: &Client) -> Result<(), Lost> {
    let (incarnation, expected) = {
        let history = client.history.borrow();
        (history.incarnation(), history.topics.clone())
    };

    let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
    let answer: MetadataResponse = client.ask(12, &request).await?;

    let mut history = client.history.borrow_mut();
    if history.incarnation() != incarnation {
        return Ok(());
    }

    let found: BTreeMap<Uuid, &MetadataResponseTopic> =
        answer.topics.iter().map(|topic| (topic.topic_id, topic)).collect();
    for (id, topic) in &expected {
        // Reload the topic's expected state, because its deletion or more partitions may have been
        // requested during the Metadata request.
        let now = history.topics.get(id).unwrap_or(topic);
        let topic =
            &TopicHistory { deleting: now.deleting, growing_to: now.growing_to, ..topic.clone() };
        if let Some(what) = compare(topic, found.get(id).copied()) {
            history
                .metadata_faults
                .push(MetadataFault { incarnation, what: format!("{} {id}: {what}", topic.name) });
        }
    }

    for (id, topic) in found {
        note_epochs(&mut history, incarnation, id, topic);
    }
    Ok(())
}

fn compare(expected: &TopicHistory, found: Option<&MetadataResponseTopic>) -> Option<String> {
    match found {
        Some(_) if expected.deleted => Some("exists after its deletion".to_owned()),
        None if expected.deleting => None,
        None => Some("is missing after its creation".to_owned()),
        Some(found) if found.error_code != 0 => {
            Some(format!("Metadata returned {}", ErrorCode::from_code(found.error_code).name()))
        }
        Some(found) if found.name.as_deref() != Some(&expected.name) => {
            Some(format!("is called {:?} now", found.name))
        }
        Some(found) => {
            let count = found.partitions.len() as i32;
            let from = expected.partitions;
            let to = expected.growing_to;
            (!(from..=to).contains(&count))
                .then(|| format!("{count} partitions instead of {from} to {to}"))
        }
    }
}

fn note_epochs(history: &mut History, incarnation: usize, id: Uuid, topic: &MetadataResponseTopic) {
    for partition in &topic.partitions {
        // Skip leaderless partitions, which report the epoch of their previous leader.
        if partition.leader_id < 0 {
            continue;
        }
        let place = PartitionId { topic: id, partition: partition.partition_index };
        history.partition(place).leader_epochs.push((incarnation, partition.leader_epoch));
    }
}
