//! Runs a group coordinator for each `__consumer_offsets` partition that this node leads. The group
//! state machine is in `headwater_group`.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::{AclOperation, Principal, Resource};
use headwater_group::consumer::RegexJob;
use headwater_group::{Caller, Event, GroupConfig, GroupEvent, Shard};
use headwater_protocol::group::RecordKey;
use headwater_protocol::group::group_metadata_key::GroupMetadataKey;
use headwater_records::Codec;
use headwater_runtime::sync::lock;
use headwater_runtime::{LineLimit, LocalBoxFuture, Runtime, Tick};
use headwater_security::acl::{Client, Groups, Member, NodeProtection, StandardAuthorizer};
use headwater_storage::partition::Partition;
use headwater_storage::partition::table::PartitionTable;

use super::{
    CoordinatorRuntime, CoordinatorService, EffectContext, GroupCounts, GroupMetrics,
    InternalTopic, Outcome, Subject, outcome,
};
use crate::live_config::LiveConfig;

/// The topic that holds groups and offsets.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";
/// The maximum number of users whose groups are cached. An evicted user is added again by the next
/// heartbeat.
const MAX_USERS_WITH_GROUPS: usize = 10_000;

/// The group coordinators of this node.
pub type GroupCoordinators = CoordinatorRuntime<GroupService>;

pub struct GroupService {
    config: Arc<LiveConfig>,
    /// The metrics shared by all group coordinators.
    pub metrics: GroupMetrics,
    /// The `Group:` principals of each user at its last heartbeat, used to authorize topics when
    /// that user's regex subscription is resolved.
    user_groups: Arc<Mutex<BTreeMap<Principal, Groups>>>,
}

impl GroupCoordinators {
    /// Creates the group coordinator runtime, before the node's metadata is loaded.
    #[must_use]
    pub fn new(runtime: Runtime, config: Arc<LiveConfig>, table: Arc<PartitionTable>) -> Arc<Self> {
        Self::with_service(
            runtime,
            table,
            GroupService { config, metrics: GroupMetrics::default(), user_groups: Arc::default() },
        )
    }
}

impl GroupService {
    pub(crate) fn note_user_groups(&self, user: &Principal, groups: &Groups) {
        let mut known = lock(&self.user_groups);
        if groups.is_empty() {
            known.remove(user);
        } else if known.get(user) != Some(groups) {
            if known.len() >= MAX_USERS_WITH_GROUPS {
                known.pop_first();
            }
            known.insert(user.clone(), groups.clone());
        }
    }

    /// The configured definition of `__consumer_offsets`.
    #[must_use]
    pub fn topic(&self) -> InternalTopic {
        let topic = self.config.current().offsets_topic();
        InternalTopic {
            name: OFFSETS_TOPIC,
            partitions: topic.partitions,
            replication_factor: topic.replication_factor,
            configs: vec![
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "producer".to_owned()),
                ("segment.bytes", topic.segment_bytes.to_string()),
            ],
        }
    }

    /// Logs a group event and its reason. Events over the rate limit are logged at debug level.
    fn log(event: &GroupEvent, lines: &LineLimit, now: Tick) {
        let group = &*event.group;
        let generation = event.generation;
        let kind = event.kind.name();
        let why = &event.reason;
        let eviction = event.eviction.as_deref();
        // `limit` and `silent_ms` are set only when a member is evicted; otherwise they are omitted
        // from the log line.
        let limit = eviction.map(|out| out.limit.name());
        let silent_ms = eviction.and_then(|out| out.silent_ms);
        match lines.admit(now) {
            Some(unlogged) => {
                tracing::info!(
                    group,
                    generation,
                    event = kind,
                    limit,
                    silent_ms,
                    why,
                    unlogged,
                    "group"
                );
            }
            None => {
                tracing::debug!(group, generation, event = kind, limit, silent_ms, why, "group")
            }
        }
    }
}

impl CoordinatorService for GroupService {
    type Machine = Shard;

    const TOPIC: &'static str = OFFSETS_TOPIC;
    const NAME: &'static str = "group coordinator";
    const CONTENT: &'static str = "groups and offsets";

    fn config(&self) -> Arc<GroupConfig> {
        Arc::clone(&self.config.groups().machine)
    }

    fn codec(&self) -> Codec {
        Codec::from_id(self.config.groups().codec).unwrap_or(Codec::None)
    }

    fn load_buffer_bytes(&self) -> usize {
        self.config.current().groups().offsets_load_buffer
    }

    fn keys(machine: &Shard) -> BTreeSet<Arc<str>> {
        machine.group_ids()
    }

    /// Decodes a record key into its group id and its rank in the order in which a group's
    /// tombstones must be written. Apache Kafka rejects a log in which a group is deleted before
    /// its members, or a member before its assignments.
    fn subject(record_key: &[u8]) -> Option<Subject> {
        let (key, part) = match RecordKey::decode(record_key).ok()? {
            RecordKey::OffsetCommit(key) => (key.group, None),
            RecordKey::ConsumerGroupCurrentMemberAssignment(key) => (key.group_id, Some(0)),
            RecordKey::ConsumerGroupTargetAssignmentMember(key) => (key.group_id, Some(1)),
            RecordKey::ConsumerGroupTargetAssignmentMetadata(key) => (key.group_id, Some(2)),
            RecordKey::ConsumerGroupMemberMetadata(key) => (key.group_id, Some(3)),
            RecordKey::ConsumerGroupRegularExpression(key) => (key.group_id, Some(4)),
            RecordKey::ConsumerGroupMetadata(key) => (key.group_id, Some(5)),
            RecordKey::StreamsGroupCurrentMemberAssignment(key) => (key.group_id, Some(0)),
            RecordKey::StreamsGroupTargetAssignmentMember(key) => (key.group_id, Some(1)),
            RecordKey::StreamsGroupTargetAssignmentMetadata(key) => (key.group_id, Some(2)),
            RecordKey::StreamsGroupMemberMetadata(key) => (key.group_id, Some(3)),
            RecordKey::StreamsGroupTopology(key) => (key.group_id, Some(4)),
            RecordKey::StreamsGroupMetadata(key) => (key.group_id, Some(5)),
            RecordKey::GroupMetadata(key) => (key.group, Some(6)),
            _ => return None,
        };
        Some(Subject { key, part })
    }

    fn last_record_key(group: &str) -> Option<Vec<u8>> {
        RecordKey::from(GroupMetadataKey { group: group.to_owned() }).encode().ok()
    }

    fn loaded(&self, partition: &Partition, machine: &Shard, took: Duration) {
        let groups = machine.group_counts().values().sum::<usize>();
        let offsets = machine.offset_count();
        let took_ms = took.as_millis() as u64;
        if groups > 0 {
            tracing::info!(partition = %partition.name, groups, offsets, took_ms, "groups loaded");
        }
    }

    fn happened(&self, machine: &Shard, event: Event, lines: &LineLimit, now: Tick) {
        match event {
            Event::Group(event) => {
                self.metrics.event(machine.protocol_of(&event.group).unwrap_or("none"), &event);
                Self::log(&event, lines, now);
                self.metrics.rebalance_log.record(&event, now);
            }
            Event::OffsetsCommitted(count) => self.metrics.offset_commits.add_shared(count as u64),
            Event::OffsetsDeleted(count) => self.metrics.offset_deletions.add_shared(count as u64),
            Event::OffsetsExpired(count) => {
                self.metrics.offset_expirations.add_shared(count as u64)
            }
        }
    }

    /// Resolves regex subscriptions on the log directory's threads.
    fn carry_out(
        &self,
        effect: RegexJob,
        surroundings: EffectContext,
    ) -> LocalBoxFuture<'static, Outcome<Shard>> {
        let authorizer = self.config.file().authorizer.clone().map(StandardAuthorizer);
        let user_groups = Arc::clone(&self.user_groups);
        let protected = NodeProtection::of_node(self.config.file());

        Box::pin(async move {
            let EffectContext { runtime, partition, image } = surroundings;
            let image = image.get();
            let wall_ms = runtime.wall_clock_ms();

            let resolve = move || {
                let groups = OnceCell::new();
                let may_describe = |member: &Caller, topic: &str| {
                    let host = member.client_host.trim_start_matches('/');
                    let groups = groups.get_or_init(|| {
                        lock(&user_groups).get(&member.principal).cloned().unwrap_or_default()
                    });
                    let client =
                        Member { client: Client { principal: &member.principal, host }, groups };

                    authorizer.as_ref().is_none_or(|it| {
                        let topic = Resource::Topic(topic);
                        it.authorize_protecting(
                            protected.for_resource(&image.configs, topic),
                            &image.acls,
                            client,
                            AclOperation::Describe,
                            topic,
                        )
                        .allows()
                    })
                };
                effect.run(&image, wall_ms, may_describe)
            };

            let resolved = partition.directory().io.run(resolve).await;
            outcome(resolved)
        })
    }
}

impl GroupCoordinators {
    /// Counts the coordinators by state, and their groups and offsets.
    pub async fn counts(&self) -> (super::CoordinatorCounts, GroupCounts) {
        let look = |shard: &Shard| GroupCounts {
            groups: shard.counts_by_protocol(),
            offsets: shard.offset_count(),
        };
        let (coordinators, seen) = self.look(look).await;
        let mut counts = GroupCounts::default();
        for part in seen {
            counts.offsets += part.offsets;
            for (kind, count) in part.groups {
                *counts.groups.entry(kind).or_default() += count;
            }
        }
        (coordinators, counts)
    }
}
