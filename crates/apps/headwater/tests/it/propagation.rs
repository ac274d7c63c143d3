//! Waits until a metadata change has reached every broker. The controller responds once a change is
//! committed, and each broker applies it later.

use std::net::{SocketAddr, TcpStream};

use headwater_base::ErrorCode;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::describe_quorum_request::{
    DescribeQuorumRequest, PartitionData, TopicData,
};
use headwater_protocol::messages::describe_quorum_response::DescribeQuorumResponse;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_testkit::{wait_for, wait_until};

use crate::administration::finalized;
use crate::client::Client;

/// Waits until all running brokers of a cluster have applied the committed metadata.
pub fn wait_for_cluster(bootstrap: SocketAddr) {
    let request = MetadataRequest { topics: Some(Vec::new()), ..MetadataRequest::default() };
    let metadata: MetadataResponse =
        Client::connect(bootstrap).call(ApiKey::Metadata, 12, &request);

    // A killed broker stays listed until its session expires.
    let running = metadata.brokers.iter().filter_map(|broker| {
        TcpStream::connect(format!("{}:{}", broker.host, broker.port)).ok()?.peer_addr().ok()
    });
    wait_for_brokers(&mut Vec::from_iter(running.map(Client::connect)));
}

/// Waits until these brokers have applied the committed metadata. If ACLs hide the quorum, waits
/// until they have all metadata that one of them has now.
pub fn wait_for_brokers(brokers: &mut [Client]) {
    let committed = committed_offset(&mut brokers[0]);
    let latest = brokers.iter_mut().map(applied_offset).chain(committed).max().unwrap();

    for broker in brokers {
        wait_until("the broker has the latest metadata", || applied_offset(broker) >= latest);
    }
}

/// Whether a command of `headwater` changes topics, ACLs, users or configurations.
pub fn changes_metadata(words: &str) -> bool {
    let mut words = words.split(' ');
    let actions: &[&str] = match words.next() {
        Some("topics") => &["create", "delete"],
        Some("kafka-topics" | "kafka-configs") => &["--create", "--alter", "--delete"],
        Some("kafka-acls") => &["--add", "--remove"],
        _ => &[],
    };
    words.any(|word| actions.contains(&word))
}

/// A broker reports the offset of its last metadata record as the epoch of its finalized features.
fn applied_offset(broker: &mut Client) -> i64 {
    finalized(broker, "metadata.version").1
}

/// The offset of the last committed metadata record, or `None` if ACLs hide it.
fn committed_offset(broker: &mut Client) -> Option<i64> {
    let topic = TopicData {
        topic_name: "__cluster_metadata".to_owned(),
        partitions: vec![PartitionData::default()],
    };
    let request = DescribeQuorumRequest { topics: vec![topic] };

    wait_for("the quorum has a leader", || {
        let response: DescribeQuorumResponse = broker.call(ApiKey::DescribeQuorum, 0, &request);
        if response.error_code == ErrorCode::ClusterAuthorizationFailed.code() {
            return Some(None);
        }

        let log = response.topics.first()?.partitions.first()?;
        (log.error_code == 0 && log.high_watermark > 0).then_some(Some(log.high_watermark - 1))
    })
}
