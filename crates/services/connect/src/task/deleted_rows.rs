//! Reports a gap if records are deleted from the topic of a table that a source of SQL captures.
//! Other sources' topics may lose records on purpose, as by retention.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::OffsetSpec;
use headwater_client::shared::SharedAdmin;
use headwater_client::{PartitionIndex, TopicPartition};
use headwater_connect_data::{Properties, Result};
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use headwater_host::platform::connect::OUTPUT_TOPICS;
use headwater_host::platform::provisioning::OWNER;

use crate::clients::connect_error;

/// The topics that must keep every row.
pub(super) fn table_topics(connector: &Properties) -> BTreeSet<String> {
    let outputs = connector.get(OUTPUT_TOPICS).filter(|_| connector.contains_key(OWNER));
    outputs.into_iter().flat_map(|list| list.split(',')).map(str::to_owned).collect()
}

/// The log start offset of each topic's only partition, if its leader responds.
pub(super) async fn start_offsets(
    admin: &SharedAdmin,
    topics: impl Iterator<Item = &String>,
) -> Result<BTreeMap<String, i64>> {
    let wanted = Vec::from_iter(topics.map(|topic| {
        let partition = TopicPartition { topic: topic.clone(), partition: PartitionIndex(0) };
        (partition, OffsetSpec::Earliest)
    }));
    if wanted.is_empty() {
        return Ok(BTreeMap::new());
    }

    let listed = admin.list_offsets(wanted).await.map_err(connect_error)?.into_iter();
    Ok(listed.filter_map(|(partition, it)| Some((partition.topic, it.ok()?.offset))).collect())
}

pub(super) fn gap(topic: &str, topic_id: &str, start_offset: i64) -> Gap {
    let cause = format!(
        "The records of {topic} before offset {start_offset} were deleted, so its table lacks the \
         rows that have not changed since."
    );
    Gap::new(GapSubject::Topic(topic.to_owned()), kinds::ROWS_DELETED, cause)
        .at(format_args!("offset {start_offset} of topic id {topic_id}"))
        .with_remedy("Its repair writes those rows again.")
        .repaired_by(Repair::Verification)
}
