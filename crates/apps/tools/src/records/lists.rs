//! The schemas of Kafka's internal records, by record type number.

use super::notation::Message;

macro_rules! spec {
    ($path:literal) => {
        include_str!(concat!("../../../../types/protocol/spec/", $path))
    };
}

/// The message schemas of the record types in the KRaft metadata log.
const METADATA: &[&str] = &[
    spec!("metadata/00_register_broker_record.txt"),
    spec!("metadata/01_unregister_broker_record.txt"),
    spec!("metadata/02_topic_record.txt"),
    spec!("metadata/03_partition_record.txt"),
    spec!("metadata/04_config_record.txt"),
    spec!("metadata/05_partition_change_record.txt"),
    spec!("metadata/07_fence_broker_record.txt"),
    spec!("metadata/08_unfence_broker_record.txt"),
    spec!("metadata/09_remove_topic_record.txt"),
    spec!("metadata/10_delegation_token_record.txt"),
    spec!("metadata/11_user_scram_credential_record.txt"),
    spec!("metadata/12_feature_level_record.txt"),
    spec!("metadata/14_client_quota_record.txt"),
    spec!("metadata/15_producer_ids_record.txt"),
    spec!("metadata/17_broker_registration_change_record.txt"),
    spec!("metadata/18_access_control_entry_record.txt"),
    spec!("metadata/19_remove_access_control_entry_record.txt"),
    spec!("metadata/20_no_op_record.txt"),
    spec!("metadata/21_zk_migration_state_record.txt"),
    spec!("metadata/22_remove_user_scram_credential_record.txt"),
    spec!("metadata/23_begin_transaction_record.txt"),
    spec!("metadata/24_end_transaction_record.txt"),
    spec!("metadata/25_abort_transaction_record.txt"),
    spec!("metadata/26_remove_delegation_token_record.txt"),
    spec!("metadata/27_register_controller_record.txt"),
    spec!("metadata/28_clear_elr_record.txt"),
    spec!("metadata/29_unregister_controller_record.txt"),
];

/// Keys and values in `__consumer_offsets`.
const GROUP: &[&str] = &[
    spec!("group/00_legacy_offset_commit.txt"),
    spec!("group/01_offset_commit.txt"),
    spec!("group/02_group_metadata.txt"),
    spec!("group/03_consumer_group_metadata.txt"),
    spec!("group/04_consumer_group_partition_metadata.txt"),
    spec!("group/05_consumer_group_member_metadata.txt"),
    spec!("group/06_consumer_group_target_assignment_metadata.txt"),
    spec!("group/07_consumer_group_target_assignment_member.txt"),
    spec!("group/08_consumer_group_current_member_assignment.txt"),
    spec!("group/10_share_group_member_metadata.txt"),
    spec!("group/11_share_group_metadata.txt"),
    spec!("group/12_share_group_target_assignment_metadata.txt"),
    spec!("group/13_share_group_target_assignment_member.txt"),
    spec!("group/14_share_group_current_member_assignment.txt"),
    spec!("group/15_share_group_state_partition_metadata.txt"),
    spec!("group/16_consumer_group_regular_expression.txt"),
    spec!("group/17_streams_group_metadata.txt"),
    spec!("group/19_streams_group_member_metadata.txt"),
    spec!("group/20_streams_group_target_assignment_metadata.txt"),
    spec!("group/21_streams_group_target_assignment_member.txt"),
    spec!("group/22_streams_group_current_member_assignment.txt"),
    spec!("group/23_streams_group_topology.txt"),
];

/// The schema definitions of the record keys and values in `__transaction_state`.
const TRANSACTION: &[&str] = &[spec!("transaction/00_transaction_log.txt")];

/// The schema definitions of the record keys and values in `__share_group_state`.
const SHARE: &[&str] = &[spec!("share/00_share_snapshot.txt"), spec!("share/01_share_update.txt")];

/// The message schemas of Raft control records, and of the classic consumer protocol's
/// subscriptions and assignments.
const DATA: &[&str] = &[
    spec!("data/consumer_protocol_assignment.txt"),
    spec!("data/consumer_protocol_subscription.txt"),
    spec!("data/kraft_version_record.txt"),
    spec!("data/leader_change_message.txt"),
    spec!("data/snapshot_footer_record.txt"),
    spec!("data/snapshot_header_record.txt"),
    spec!("data/voters_record.txt"),
];

/// The schema of the metadata record with this API key.
pub fn metadata_record(key: i16) -> Option<Message> {
    METADATA.iter().flat_map(|text| Message::parse_all(text)).find(|message| message.key == key)
}

/// The kind of coordinator that wrote a record, and thus its internal topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coordinator {
    /// The group coordinator's topic, `__consumer_offsets`.
    Group,
    /// The transaction coordinator's topic, `__transaction_state`.
    Transaction,
    /// The share coordinator's topic, `__share_group_state`.
    Share,
}

/// The key and value schemas of a coordinator record.
pub fn coordinator_record(of: Coordinator, key: i16) -> Option<(Message, Message)> {
    let texts = match of {
        Coordinator::Group => GROUP,
        Coordinator::Transaction => TRANSACTION,
        Coordinator::Share => SHARE,
    };
    let mut messages = texts.iter().map(|text| Message::parse_all(text));
    let mut found =
        messages.find(|messages| messages.first().is_some_and(|message| message.key == key))?;
    let value = found.pop()?;
    Some((found.pop()?, value))
}

/// The schema of a KRaft control record or a consumer protocol message, by name.
pub fn data(name: &str) -> Option<Message> {
    DATA.iter().flat_map(|text| Message::parse_all(text)).find(|message| message.name == name)
}
