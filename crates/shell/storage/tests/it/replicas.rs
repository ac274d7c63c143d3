//! How replicas react to metadata changes.

use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};
use headwater_log::{Log, LogConfig};
use headwater_metadata::{Image, directory};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::partition_change_record::PartitionChangeRecord;
use headwater_protocol::metadata::partition_record::PartitionRecord;
use headwater_protocol::metadata::register_broker_record::RegisterBrokerRecord;
use headwater_protocol::metadata::topic_record::TopicRecord;
use headwater_storage::partition::{Role, sample};

use crate::support::{DIRECTORIES, Node, TOPIC, batch, now, with_node};

const OTHER: NodeId = NodeId(2);

#[test]
fn a_reassigned_replica_stops_leading_and_its_log_is_deleted() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        assert_eq!(node.write("k", "v").await, Ok(0));
        assert_eq!(node.folders("/a"), ["t-0"]);
        node.reassign(OTHER).await;
        assert_eq!(partition.role(), Role::Offline { why: ErrorCode::NotLeaderOrFollower });
        let topic = node.storage.partitions.topic_by_id(TOPIC).expect("the topic lives on");
        assert_eq!(topic.partition(0).err(), Some(ErrorCode::NotLeaderOrFollower));
        assert_eq!(topic.partition(1).err(), Some(ErrorCode::UnknownTopicOrPartition));
        assert!(node.folders("/a").iter().all(|folder| folder.ends_with("-delete")));
        // Sleep past `file.delete.delay.ms`, after which the renamed partition directory must be
        // gone.
        node.runtime.sleep(Duration::from_secs(61)).await;
        assert_eq!(node.folders("/a"), Vec::<String>::new());
    });
}

#[test]
fn a_replica_that_is_assigned_again_starts_empty() {
    with_node(&[], |mut node| async move {
        node.create_topic(&[]).await;
        assert_eq!(node.write("k", "old").await, Ok(0));
        node.reassign(OTHER).await;
        node.reassign(sample::NODE).await;
        assert!(
            matches!(node.partition().role(), Role::Leader { epoch, .. } if epoch > LeaderEpoch(1))
        );
        assert_eq!(node.partition().extent(), (Offset(0), Offset(0)));
        assert_eq!(node.write("k", "new").await, Ok(0));
    });
}

#[test]
fn a_deleted_topics_name_can_be_reused() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        assert_eq!(node.write("k", "v").await, Ok(0));
        node.delete_topic().await;
        assert_eq!(partition.role(), Role::Offline { why: ErrorCode::UnknownTopicOrPartition });
        assert!(node.storage.partitions.topic("t").is_none());
        node.create_topic(&[]).await;
        assert_eq!(node.partition().extent(), (Offset(0), Offset(0)));
    });
}

/// The settings of a broker-only test node, whose controllers run on other nodes.
const BROKER: [(&str, &str); 3] = [
    ("process.roles", "broker"),
    ("listeners", "PLAINTEXT://node:1"),
    ("controller.quorum.bootstrap.servers", "other:2"),
];

/// Returns the metadata records of a test topic with one partition, which this node leads and
/// another node follows.
fn replicated_topic() -> Vec<MetadataRecord> {
    let this = sample::NODE.0;
    let other = OTHER.0;
    let topic = TopicRecord { name: "t".to_owned(), topic_id: TOPIC };
    let partition = PartitionRecord {
        partition_id: 0,
        topic_id: TOPIC,
        replicas: vec![this, other],
        isr: vec![this, other],
        leader: this,
        leader_epoch: 1,
        partition_epoch: 1,
        directories: vec![DIRECTORIES[0].1, Uuid(2_001)],
        ..PartitionRecord::default()
    };
    vec![topic.into(), partition.into()]
}

/// Registers this process with broker epoch 7, while the metadata shows a registration with
/// `broker_epoch`.
async fn register(node: &mut Node, broker_epoch: i64) {
    node.storage.prepare_registration(&Image::default(), Uuid(5)).await;
    node.storage.registered(7);
    let record =
        RegisterBrokerRecord { broker_id: sample::NODE.0, broker_epoch, ..Default::default() };
    node.follow(vec![record.into()]).await;
}

#[test]
fn a_process_does_not_lead_in_the_epoch_of_the_one_before() {
    with_node(&BROKER, |mut node| async move {
        register(&mut node, 3).await;
        node.follow(replicated_topic()).await;
        assert_eq!(
            node.partition().role(),
            Role::Follower { epoch: LeaderEpoch(1), leader: NodeId::NONE }
        );
    });
}

#[test]
fn a_replica_does_not_take_records_that_may_be_another_topics() {
    with_node(&BROKER, |mut node| async move {
        let disk = node.runtime.disk("/a".as_ref()).unwrap();
        let mut log = Log::create(disk, "t-0", LogConfig::default(), None, 0).unwrap();
        log.append_as_follower(&batch("k", "v"), 0).unwrap();
        log.close().unwrap();
        node.follow(replicated_topic()).await;
        assert_eq!(node.partition().extent(), (Offset(0), Offset(0)));
        assert!(node.folders("/a").iter().any(|folder| folder.ends_with("-stray")));
    });
}

#[test]
fn a_partition_changes_between_leading_and_following() {
    with_node(&BROKER, |mut node| async move {
        let other = OTHER.0;
        register(&mut node, 7).await;
        node.follow(replicated_topic()).await;
        assert_eq!(node.partition().isr(), [sample::NODE, OTHER].into());
        let change = PartitionChangeRecord {
            partition_id: 0,
            topic_id: TOPIC,
            leader: other,
            ..PartitionChangeRecord::default()
        };
        node.follow(vec![change.into()]).await;
        assert_eq!(
            node.partition().role(),
            Role::Follower { epoch: LeaderEpoch(2), leader: OTHER }
        );
        assert_eq!(node.write("k", "v").await, Err(ErrorCode::NotLeaderOrFollower));
        assert!(node.partition().isr().is_empty());
    });
}

#[test]
fn a_sole_replica_keeps_leading_while_another_is_added() {
    with_node(&BROKER, |mut node| async move {
        register(&mut node, 7).await;
        node.create_topic(&[]).await;
        let change = PartitionChangeRecord {
            partition_id: 0,
            topic_id: TOPIC,
            replicas: Some(vec![OTHER.0, sample::NODE.0]),
            adding_replicas: Some(vec![OTHER.0]),
            removing_replicas: Some(vec![sample::NODE.0]),
            directories: Some(vec![Uuid(2_001), DIRECTORIES[0].1]),
            ..PartitionChangeRecord::default()
        };
        node.follow(vec![change.into()]).await;
        assert_eq!(node.write("k", "v").await, Ok(0));
    });
}

#[test]
fn d14_a_missing_directory_is_created_only_when_the_controller_knows_of_the_loss() {
    with_node(&BROKER, |mut node| async move {
        node.follow(replicated_topic()).await;
        let evidence = node.storage.prepare_registration(&Image::default(), Uuid(5)).await;
        assert_eq!((evidence.lost.len(), evidence.previous_broker_epoch), (1, -1));
        register(&mut node, 7).await;
        assert_eq!(
            node.folders("/a"),
            Vec::<String>::new(),
            "a crash now would find the loss again"
        );

        let change = PartitionChangeRecord {
            partition_id: 0,
            topic_id: TOPIC,
            ..PartitionChangeRecord::default()
        };
        let directories = Some(vec![directory::LOST, Uuid(2_001)]);
        node.follow(vec![
            PartitionChangeRecord { leader: -1, directories, ..change.clone() }.into(),
        ])
        .await;
        assert_eq!(node.folders("/a"), ["t-0"]);
        // The lost replica's new directory must be reported only once another replica leads,
        // because Apache Kafka's controller may keep the replica in the ISR.
        assert!(now(node.storage.data.placed()).await.is_none());
        node.follow(vec![
            PartitionChangeRecord { leader: OTHER.0, isr: Some(vec![OTHER.0]), ..change }.into(),
        ])
        .await;
        assert_eq!(node.storage.data.placed().await[0].directory, DIRECTORIES[0].1);
    });
}

#[test]
fn a_partition_that_no_checkpoint_lists_is_new() {
    with_node(&BROKER, |mut node| async move {
        for directory in node.storage.data.all() {
            directory.checkpoints.list(&*directory.disk, &node.storage.partitions.all()).unwrap();
        }
        node.follow(replicated_topic()).await;
        assert_eq!(node.folders("/a"), ["t-0"]);
        assert_eq!(node.storage.prepare_registration(&Image::default(), Uuid(5)).await.lost, []);
    });
}

#[test]
fn d6_a_topic_that_is_deleted_from_a_full_disk_frees_its_space_at_once() {
    for is_full_before in [true, false] {
        with_node(&[], |mut node| async move {
            let directory = node.create_topic(&[]).await.directory();
            node.write("key", "value").await.unwrap();
            if is_full_before {
                directory.out_of_space(100);
            }
            node.delete_topic().await;
            node.runtime.sleep(Duration::from_secs(1)).await;
            assert_eq!(
                node.folders("/a").is_empty(),
                is_full_before,
                "file.delete.delay.ms holds otherwise"
            );
            directory.out_of_space(100);
            node.runtime.sleep(Duration::from_secs(1)).await;
            assert!(node.folders("/a").is_empty());
        });
    }
}
