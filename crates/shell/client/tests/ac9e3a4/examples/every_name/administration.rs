//! Administration. What a broker does not offer is an error; here only the calls and their types
//! count.

use std::fmt::Debug;

use headwater_client::admin::{
    AlterConfig, AlterOperation, CommittedOffset, ConfigEntries, ConfigResource, Each,
    ElectionType, FeatureUpdate, GroupDescription, IsolationLevel, ListedOffset, MemberToRemove,
    NewPartitions, NewTopic, OffsetSpec, PartitionDescription, ResourceType, TopicDescription,
    TopicListing,
};
use headwater_client::config::{ClientConfig, properties};
use headwater_client::messages::api_versions_response::ApiVersionsResponse;
use headwater_client::messages::create_topics_response::CreatableTopicResult;
use headwater_client::messages::describe_cluster_response::DescribeClusterResponse;
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult;
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::messages::describe_producers_response::ProducerState;
use headwater_client::messages::describe_quorum_response::{DescribeQuorumResponse, PartitionData};
use headwater_client::messages::list_groups_response::ListedGroup;
use headwater_client::messages::list_partition_reassignments_response::OngoingPartitionReassignment;
use headwater_client::messages::metadata_request::MetadataRequest;
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::messages::{consumer_group_describe_response, describe_groups_response};
use headwater_client::{
    Admin, Error, PartitionIndex, Result, Runtime, Target, TopicPartition, Uuid,
};

fn at(index: i32) -> TopicPartition {
    TopicPartition { topic: "every-name".to_owned(), partition: PartitionIndex(index) }
}

pub async fn ask(runtime: &Runtime, bootstrap: &str) -> Result<()> {
    has! {
        Admin: Clone;
        Target: Clone, Debug, Eq;
        FeatureUpdate: Clone, Debug, Eq;
        ResourceType: Clone, Copy, Debug, Ord;
        ConfigResource: Clone, Debug, Ord;
        AlterOperation: Clone, Copy, Debug, Eq;
        AlterConfig: Clone, Debug, Eq;
        TopicDescription: Clone, Debug, Default, Eq;
        PartitionDescription: Clone, Debug, Default, Eq;
        CommittedOffset: Clone, Debug, Eq, From<i64>;
        GroupDescription: Clone, Debug, PartialEq;
        MemberToRemove: Clone, Debug, Eq;
        OffsetSpec: Clone, Copy, Debug, Eq;
        IsolationLevel: Clone, Copy, Debug, Default, Eq;
        ListedOffset: Clone, Copy, Debug, Eq;
        ElectionType: Clone, Copy, Debug, Eq;
        NewTopic: Clone, Debug, Default;
        NewPartitions: Clone, Debug, Default;
        TopicListing: Clone, Debug, Eq;
    }
    are! { fn(&Runtime, ClientConfig) -> Admin = Admin::new; }
    let given = properties([("bootstrap.servers", bootstrap), ("default.api.timeout.ms", "5000")]);
    let admin = Admin::from_properties(runtime, &given)?;
    cluster(&admin).await?;
    topics(&admin).await?;
    configurations(&admin).await;
    groups(&admin).await;
    partitions(&admin).await;
    Admin::close(&admin);
    Ok(())
}

async fn cluster(admin: &Admin) -> Result<()> {
    let _: Result<DescribeClusterResponse> = Admin::describe_cluster(admin, false).await;
    let versions: ApiVersionsResponse = Admin::api_versions(admin, &Target::Any).await?;
    assert!(!versions.api_keys.is_empty());
    let update = FeatureUpdate { feature: "f".to_owned(), level: 1, upgrade_type: 1 };
    let _: Result<Each<String, ()>> = Admin::update_features(admin, vec![update], true).await;
    let _: Result<(PartitionData, DescribeQuorumResponse)> = Admin::describe_quorum(admin).await;
    let listeners: Vec<(String, String, u16)> = vec![("L".to_owned(), "h".to_owned(), 1)];
    let _: Result<()> = Admin::add_raft_voter(admin, None, 9, Uuid(1), listeners).await;
    let _: Result<()> = Admin::remove_raft_voter(admin, Some("c".to_owned()), 9, Uuid(1)).await;
    let _: Result<()> = Admin::unregister_broker(admin, 99).await;
    let _: Each<i32, Vec<DescribeLogDirsResult>> =
        Admin::describe_log_dirs(admin, &[1], Some(&[at(0)])).await;
    let _: Each<(TopicPartition, i32), ()> =
        Admin::alter_replica_log_dirs(admin, vec![(at(0), 1, "/d".to_owned())]).await;
    let _: Each<TopicPartition, Vec<ProducerState>> =
        Admin::describe_producers(admin, &[at(0)]).await;
    let targets = [
        Target::Any,
        Target::Controller,
        Target::Node(1),
        Target::Leader("every-name".to_owned(), 0),
        Target::Group("every-name".to_owned()),
        Target::Transaction("every-name".to_owned()),
    ];
    for target in targets {
        match &target {
            Target::Any | Target::Controller | Target::Node(_) | Target::Leader(_, _) => {}
            Target::Group(_) | Target::Transaction(_) => continue,
        }
        let answer: MetadataResponse =
            Admin::call(admin, &target, &MetadataRequest::default()).await?;
        assert_eq!(answer.brokers.len(), 1);
    }
    Ok(())
}

async fn topics(admin: &Admin) -> Result<()> {
    let new = NewTopic {
        name: "every-name-2".to_owned(),
        partitions: Some(1),
        replication_factor: Some(1),
        assignments: Vec::new(),
        configs: vec![("retention.ms".to_owned(), None)],
    };
    let topics = vec![new, NewTopic::new("every-name-3")];
    let _: Result<Each<String, CreatableTopicResult>> =
        Admin::create_topics(admin, topics, true).await;
    let names = ["every-name-2".to_owned()];
    let _: Result<Each<String, ()>> = Admin::delete_topics(admin, &names).await;
    let _: Result<Each<Uuid, ()>> = Admin::delete_topics_by_id(admin, &[Uuid(1)]).await;
    let wanted = NewPartitions { topic: "every-name".to_owned(), total: 9, assignments: None };
    let _: Result<Each<String, ()>> = Admin::create_partitions(admin, vec![wanted], true).await;
    for TopicListing { name, id: _, internal } in Admin::list_topics(admin, false).await? {
        assert!(!name.is_empty() && !internal);
    }
    let described: Each<String, TopicDescription> =
        Admin::describe_topics(admin, &["every-name".to_owned()]).await?;
    for (name, description) in described {
        let TopicDescription {
            name: same,
            id: _,
            internal: _,
            partitions,
            authorized_operations: _,
        } = description?;
        assert_eq!(name, same);
        for it in partitions {
            let PartitionDescription {
                index: _,
                leader,
                leader_epoch: _,
                replicas: _,
                isr: _,
                eligible_leader_replicas: _,
                last_known_elr: _,
                offline: _,
            } = it;
            assert!(leader.is_some());
        }
    }
    Ok(())
}

async fn configurations(admin: &Admin) {
    let kinds = [
        ResourceType::Topic,
        ResourceType::Broker,
        ResourceType::BrokerLogger,
        ResourceType::ClientMetrics,
        ResourceType::Group,
    ];
    let codes = kinds.map(|kind| match kind {
        ResourceType::Topic
        | ResourceType::Broker
        | ResourceType::BrokerLogger
        | ResourceType::ClientMetrics
        | ResourceType::Group => kind as i8,
    });
    assert_eq!(codes, [2, 4, 8, 16, 32]);
    let resource = ConfigResource::new(ResourceType::Topic, "every-name");
    let same = ConfigResource { kind: ResourceType::Topic, name: "every-name".to_owned() };
    assert_eq!(resource, same);
    let _: Each<ConfigResource, Vec<DescribeConfigsResourceResult>> = Admin::describe_configs(
        admin,
        vec![(same, Some(vec!["retention.ms".to_owned()]))],
        true,
        false,
    )
    .await;
    let operations = [
        AlterOperation::Set,
        AlterOperation::Delete,
        AlterOperation::Append,
        AlterOperation::Subtract,
    ];
    let changes = operations.map(|operation| match operation {
        AlterOperation::Set
        | AlterOperation::Delete
        | AlterOperation::Append
        | AlterOperation::Subtract => {
            AlterConfig { name: "retention.ms".to_owned(), operation, value: Some("1".to_owned()) }
        }
    });
    let changes = vec![(resource.clone(), changes.to_vec())];
    let _: Each<ConfigResource, ()> = Admin::incremental_alter_configs(admin, changes, true).await;
    let entries: ConfigEntries = vec![("retention.ms".to_owned(), None)];
    let _: Each<ConfigResource, ()> =
        Admin::alter_configs(admin, vec![(resource, entries)], true).await;
    let _: Result<Vec<(i8, String)>> = Admin::list_config_resources(admin, &kinds).await;
}

async fn groups(admin: &Admin) {
    let group = ["every-name".to_owned()];
    let _: Result<Vec<ListedGroup>> = Admin::list_groups(admin, &[], &[]).await;
    let _: Each<String, describe_groups_response::DescribedGroup> =
        Admin::describe_classic_groups(admin, &group).await;
    let described: Each<String, GroupDescription> =
        Admin::describe_consumer_groups(admin, &group).await;
    for (_, it) in described {
        match it {
            Ok(GroupDescription::Classic(it)) => {
                let _: describe_groups_response::DescribedGroup = it;
            }
            Ok(GroupDescription::Consumer(it)) => {
                let _: consumer_group_describe_response::DescribedGroup = it;
            }
            Err(error) => {
                let _: Error = error;
            }
        }
    }
    let member = MemberToRemove {
        member_id: "m".to_owned(),
        group_instance_id: None,
        reason: Some("r".to_owned()),
    };
    let _: Result<Each<MemberToRemove, ()>> =
        Admin::remove_group_members(admin, "every-name", vec![member]).await;
    let committed = CommittedOffset { offset: 1, leader_epoch: -1, metadata: String::new() };
    assert_eq!(committed, 1.into());
    let _: Result<Each<TopicPartition, ()>> =
        Admin::alter_group_offsets(admin, "every-name", vec![(at(0), committed)]).await;
    let _: Result<Each<TopicPartition, Option<CommittedOffset>>> =
        Admin::list_group_offsets(admin, "every-name", None, false).await;
    let _: Result<Each<TopicPartition, ()>> =
        Admin::delete_group_offsets(admin, "every-name", &[at(0)]).await;
    let _: Each<String, ()> = Admin::delete_groups(admin, &group).await;
}

async fn partitions(admin: &Admin) {
    let specs = [
        OffsetSpec::Earliest,
        OffsetSpec::Latest,
        OffsetSpec::MaxTimestamp,
        OffsetSpec::EarliestLocal,
        OffsetSpec::LatestTiered,
        OffsetSpec::EarliestPendingUpload,
        OffsetSpec::Timestamp(1),
    ];
    for spec in specs {
        let isolation = match spec {
            OffsetSpec::Earliest | OffsetSpec::Latest | OffsetSpec::MaxTimestamp => {
                IsolationLevel::default()
            }
            OffsetSpec::EarliestLocal | OffsetSpec::LatestTiered => IsolationLevel::ReadUncommitted,
            OffsetSpec::EarliestPendingUpload | OffsetSpec::Timestamp(_) => {
                IsolationLevel::ReadCommitted
            }
        };
        match isolation {
            IsolationLevel::ReadUncommitted | IsolationLevel::ReadCommitted => {}
        }
        let found: Each<TopicPartition, ListedOffset> =
            Admin::list_offsets(admin, vec![(at(0), spec)], isolation).await;
        for ListedOffset { offset, timestamp: _, leader_epoch: _ } in
            found.into_iter().flat_map(|it| it.1)
        {
            assert!(offset >= -1);
        }
    }
    let _: Each<TopicPartition, i64> = Admin::delete_records(admin, vec![(at(0), 0)]).await;
    for election in [ElectionType::Preferred, ElectionType::Unclean] {
        match election {
            ElectionType::Preferred | ElectionType::Unclean => {}
        }
        let _: Result<Each<TopicPartition, ()>> =
            Admin::elect_leaders(admin, election, Some(&[at(0)])).await;
    }
    let moves = vec![(at(0), Some(vec![1])), (at(1), None)];
    let _: Result<Each<TopicPartition, ()>> =
        Admin::alter_partition_reassignments(admin, moves, true).await;
    let _: Result<Vec<(TopicPartition, OngoingPartitionReassignment)>> =
        Admin::list_partition_reassignments(admin, None).await;
}
