//! Collects the cluster data that `headwater doctor` checks. It changes nothing, fetches record
//! batches only to count them, and never reads from remote storage.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::{
    AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, ConfigResource,
    IsolationLevel, OffsetSpec, PatternType, ResourceType, TransactionFilter, TransactionState,
};
use headwater_client::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_client::messages::list_groups_response::ListedGroup;
use headwater_client::shared::ConsumerGroupDescription;
use headwater_client::{Admin, ErrorCode, Target, TopicPartition};
use headwater_health::unknown::{Unknown, silent_brokers};
use headwater_health::{IntegrityReport, TierReport};
use headwater_protocol::Records;

use super::access::BROKER_SETTINGS;
use super::facts::{
    Access, Facts, Group, IgnoredSettings, Log, OpenTransaction, Sample, ShareGroup, ShareProgress,
};
use super::queues::ACCEPTS_DEAD_LETTERS;
use super::upgrade::EarlierBrokers;
use crate::delete_protection::Enforcement;
use crate::error::Result;
use crate::group_batches;
use crate::inventory::{Inventory, REMOTE_STORAGE, Survey, TopicSettings, topic_names};

const SETTINGS: [&str; 9] = [
    "min.insync.replicas",
    "cleanup.policy",
    "retention.ms",
    "retention.bytes",
    ACCEPTS_DEAD_LETTERS,
    REMOTE_STORAGE,
    "local.retention.ms",
    "local.retention.bytes",
    "unclean.leader.election.enable",
];
const DAY_MS: i64 = 86_400_000;
/// A rate is averaged over at least this long, so that the first load of a new topic is not taken
/// for its steady rate.
const MIN_RATE_MS: i64 = 3_600_000;
/// The number of topics whose record batches are sampled, largest first.
const SAMPLED_TOPICS: usize = 100;
const SAMPLED_RECORDS: i64 = 500;
const SAMPLED_BYTES: i32 = 1024 * 1024;

type Offsets = BTreeMap<TopicPartition, i64>;

/// End offsets, and the committed offsets or the progress of each group.
struct OffsetSnapshot {
    ends: Offsets,
    groups: Vec<ListedGroup>,
    commits: BTreeMap<String, Offsets>,
    shares: BTreeMap<String, BTreeMap<TopicPartition, ShareProgress>>,
    /// The listed groups whose offsets could not be read.
    unread_groups: Vec<String>,
}

/// The first of the two cluster measurements that `headwater doctor` takes. Comparing them detects
/// growing consumer lag and very small producer batches.
///
/// The `doctor` checks skip partitions and groups that cannot be read. Their timestamps are in
/// milliseconds since 1970.
pub struct Examination {
    inventory: Inventory,
    /// The topics whose offsets the user may not read.
    protected: Vec<String>,
    unknown: Vec<Unknown>,
    settings: BTreeMap<String, TopicSettings>,
    began_ms: i64,
    first: OffsetSnapshot,
}

impl Examination {
    pub async fn begin(admin: &Admin, clock: impl Fn() -> i64) -> Result<Self> {
        let Survey { inventory, protected, unknown } = Inventory::survey(admin).await?;
        let settings =
            TopicSettings::of_readable(admin, &topic_names(&inventory.view), Some(&SETTINGS))
                .await?;
        let (began_ms, first) =
            (clock(), Reader::new(admin, &inventory, &protected).snapshot().await?);
        Ok(Self { inventory, protected, unknown, settings, began_ms, first })
    }

    /// Whether a node is down or does not respond.
    pub fn lacks_a_node(&self) -> bool {
        !all_brokers_respond(&self.inventory)
            || self.inventory.view.members.values().any(|member| !member.is_up)
    }

    /// Takes the second sample of the cluster's offsets, and returns all facts for the doctor's
    /// checks. Suggested commands use `bootstrap_servers`, or else a running broker.
    pub async fn finish(
        self,
        admin: &Admin,
        bootstrap_servers: Option<&str>,
        clock: impl Fn() -> i64,
    ) -> Result<Facts> {
        let Self { mut inventory, protected, mut unknown, settings, began_ms, first } = self;
        let silent =
            silent_brokers(admin, &Vec::from_iter(inventory.directories.keys().copied())).await;
        inventory.directories.retain(|id, _| !silent.contains(id));
        unknown.extend(Unknown::list(silent, Vec::new()));

        let reader = Reader::new(admin, &inventory, &protected);
        let (now_ms, second) = (clock(), reader.snapshot().await?);
        let local_starts =
            reader.offsets(OffsetSpec::EarliestLocal, IsolationLevel::ReadUncommitted).await;
        let logs = reader.logs(&inventory, &first, &second, &local_starts, now_ms).await;

        let brokers = Vec::from_iter(inventory.directories.keys().copied());
        let tiers = TierReport::of(admin, &brokers).await?;
        unknown.extend(tiers.unknown());

        let share_groups = Vec::from_iter(second.shares.keys().cloned());
        let mut up = inventory.directories.keys().filter_map(|id| inventory.view.members.get(id));
        let any_broker = up.find_map(|member| Some(member.broker.as_ref()?.to_string()));
        Ok(Facts {
            bootstrap_servers: bootstrap_servers
                .map(str::to_owned)
                .or(any_broker)
                .unwrap_or_default(),
            now_ms,
            interval_ms: now_ms - began_ms,
            samples: reader.samples(&logs, &second.ends, &local_starts).await?,
            groups: reader.groups(&first, &second).await,
            share_groups: reader.share_groups(&first, &second).await,
            transactions: reader.transactions(&second.ends).await?,
            access: access(admin, &inventory).await?,
            integrity: IntegrityReport::of(admin, &brokers, &[]).await?,
            ignored_settings: IgnoredSettings::of(admin, &brokers).await,
            protection: Enforcement::of(admin, &brokers, &Vec::from_iter(settings.keys().cloned()))
                .await,
            earlier: EarlierBrokers::of(admin, &brokers, &share_groups).await,
            tiers,
            inventory,
            unknown,
            protected_topics: protected,
            unread_groups: second.unread_groups.clone(),
            settings,
            logs,
            certificates: Vec::new(),
        })
    }
}

fn all_brokers_respond(inventory: &Inventory) -> bool {
    inventory.view.brokers().iter().all(|id| inventory.directories.contains_key(id))
}

struct Reader<'a> {
    admin: &'a Admin,
    /// The partitions whose leaders respond.
    partitions: Vec<TopicPartition>,
    /// Whether every broker responds. If not, groups and transactions are not listed, because that
    /// needs a response from all brokers.
    all_brokers_respond: bool,
}

impl<'a> Reader<'a> {
    fn new(admin: &'a Admin, inventory: &Inventory, protected: &[String]) -> Self {
        let responds = |id: &i32| inventory.directories.contains_key(id);
        let online = inventory
            .view
            .partitions
            .iter()
            .filter(|it| responds(&it.leader) && !protected.contains(&it.name.topic))
            .map(|it| it.name.clone());
        Self {
            admin,
            partitions: online.collect(),
            all_brokers_respond: all_brokers_respond(inventory),
        }
    }

    /// Lists each partition's offset for `spec` with its timestamp, skipping failed lookups.
    async fn listed(
        &self,
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> impl Iterator<Item = (TopicPartition, i64, i64)> {
        let wanted = self.partitions.iter().map(|name| (name.clone(), spec)).collect();
        let listed =
            self.admin.list_offsets_of_existing_topics(wanted, isolation).await.into_iter();
        listed.filter_map(|(name, it)| {
            it.ok().filter(|it| it.offset >= 0).map(|it| (name, it.offset, it.timestamp))
        })
    }

    async fn offsets(&self, spec: OffsetSpec, isolation: IsolationLevel) -> Offsets {
        self.listed(spec, isolation).await.map(|(name, offset, _)| (name, offset)).collect()
    }

    async fn snapshot(&self) -> Result<OffsetSnapshot> {
        let mut commits = BTreeMap::new();
        let mut shares = BTreeMap::new();
        let mut unread_groups = Vec::new();

        let groups = if self.all_brokers_respond {
            self.admin.list_groups(&[], &[]).await?
        } else {
            Vec::new()
        };
        let mut batch = group_batches::committed_offsets(self.admin, &groups).await;
        for group in &groups {
            if group.group_type.eq_ignore_ascii_case("share") {
                let listed = self.admin.list_share_group_offsets(&group.group_id, None).await;
                if listed.is_err() {
                    unread_groups.push(group.group_id.clone());
                }

                let progress = listed.into_iter().flatten().filter_map(|(name, it)| {
                    let it = it.ok()??;
                    Some((
                        name,
                        ShareProgress {
                            start_offset: it.start_offset,
                            lag: it.lag?.unsigned_abs(),
                        },
                    ))
                });
                shares.insert(group.group_id.clone(), progress.collect());
            } else if let Ok(listed) =
                group_batches::take_offsets(self.admin, &mut batch, &group.group_id).await
            {
                let offsets = listed.into_iter().map(|(name, it)| (name, it.offset));
                commits.insert(group.group_id.clone(), offsets.collect());
            } else {
                unread_groups.push(group.group_id.clone());
            }
        }
        unread_groups.sort_unstable();

        Ok(OffsetSnapshot {
            groups,
            commits,
            shares,
            unread_groups,
            ends: self.offsets(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await,
        })
    }

    async fn logs(
        &self,
        inventory: &Inventory,
        first: &OffsetSnapshot,
        second: &OffsetSnapshot,
        local_starts: &Offsets,
        now_ms: i64,
    ) -> BTreeMap<TopicPartition, Log> {
        let sizes = inventory.sizes();
        let mut logs = BTreeMap::new();
        let mut fully_local = Reader { partitions: Vec::new(), ..*self };

        for (name, start) in
            self.offsets(OffsetSpec::Earliest, IsolationLevel::ReadUncommitted).await
        {
            let Some(&end) = second.ends.get(&name) else { continue };
            let new_records = first.ends.get(&name).map_or(0, |before| distance(*before, end));
            let bytes = sizes.get(&name).copied().unwrap_or(0);
            if local_starts.get(&name).is_none_or(|local_start| *local_start <= start) {
                fully_local.partitions.push(name.clone());
            }
            logs.insert(
                name,
                Log { bytes, records: distance(start, end), new_records, records_per_day: 0.0 },
            );
        }

        let since_yesterday = fully_local
            .listed(OffsetSpec::Timestamp(now_ms - DAY_MS), IsolationLevel::ReadUncommitted);
        for (name, offset, timestamp) in since_yesterday.await {
            if let Some(log) = logs.get_mut(&name) {
                let records = distance(offset, second.ends[&name]);
                // Average the write rate over a full day if the log has older records, and
                // otherwise over the time since its first record.
                let span_ms = if records < log.records {
                    DAY_MS
                } else {
                    (now_ms - timestamp).clamp(MIN_RATE_MS, DAY_MS)
                };
                log.records_per_day = records as f64 * DAY_MS as f64 / span_ms as f64;
            }
        }

        logs
    }

    async fn samples(
        &self,
        logs: &BTreeMap<TopicPartition, Log>,
        ends: &Offsets,
        local_starts: &Offsets,
    ) -> Result<BTreeMap<String, Sample>> {
        let ids: BTreeMap<_, _> =
            self.admin.list_topics(false).await?.into_iter().map(|it| (it.name, it.id)).collect();
        let mut largest: Vec<_> = logs
            .iter()
            .filter(|(name, log)| log.records > 0 && ids.contains_key(&name.topic))
            .collect();
        largest.sort_by_key(|(_, log)| Reverse(log.bytes));

        let mut samples = BTreeMap::new();
        for (name, log) in largest {
            if samples.len() == SAMPLED_TOPICS || samples.contains_key(&name.topic) {
                continue;
            }

            let fetch_offset = ends[name] - SAMPLED_RECORDS.min(log.records.cast_signed());
            let fetch_offset = fetch_offset.max(local_starts.get(name).copied().unwrap_or(0));
            let partition = FetchPartition {
                partition: name.partition.0,
                fetch_offset,
                partition_max_bytes: SAMPLED_BYTES,
                ..Default::default()
            };
            let topic = FetchTopic {
                topic: name.topic.clone(),
                topic_id: ids[&name.topic],
                partitions: vec![partition],
            };
            let request = FetchRequest {
                max_bytes: SAMPLED_BYTES,
                topics: vec![topic],
                ..FetchRequest::default()
            };

            let response = self
                .admin
                .call(&Target::Leader(name.topic.clone(), name.partition.0), &request)
                .await?;
            let data = response.responses.into_iter().flat_map(|topic| topic.partitions).next();
            let sample = match data.map(|data| data.records) {
                Some(Records::Bytes(bytes)) => sample(&bytes),
                _ => Sample::default(),
            };
            samples.insert(name.topic.clone(), sample);
        }

        Ok(samples)
    }

    async fn groups(&self, first: &OffsetSnapshot, second: &OffsetSnapshot) -> Vec<Group> {
        let mut described = group_batches::descriptions(self.admin, second.groups.iter()).await;
        let others = second.commits.keys().filter(|id| !described.contains_key(*id));
        let others = self.admin.describe_consumer_groups(&Vec::from_iter(others.cloned())).await;
        described.extend(others.into_iter().filter_map(|(id, it)| Some((id, it.ok()?))));

        let mut groups = Vec::new();
        for (id, commits) in &second.commits {
            let mut group = Group { id: id.clone(), ..Group::default() };
            if let Some(ConsumerGroupDescription { state, members, .. }) =
                described.remove(id).map(Into::into)
            {
                let topics: BTreeSet<_> = members
                    .iter()
                    .flat_map(|it| &it.assignment)
                    .map(|it| it.topic.clone())
                    .collect();
                let idle =
                    members.iter().filter(|it| state == "Stable" && it.assignment.is_empty());
                (group.members, group.idle_members, group.topics) =
                    (members.len(), idle.count(), Vec::from_iter(topics));
            }

            for (name, &committed) in commits {
                let committed_before = first.commits.get(id).and_then(|commits| commits.get(name));
                let (Some(&end), Some(&end_before), Some(&before)) =
                    (second.ends.get(name), first.ends.get(name), committed_before)
                else {
                    continue;
                };
                group.lag += distance(committed, end);
                group.produced += distance(end_before, end);
                group.consumed += distance(before, committed);
            }
            groups.push(group);
        }

        groups
    }

    async fn share_groups(
        &self,
        first: &OffsetSnapshot,
        second: &OffsetSnapshot,
    ) -> Vec<ShareGroup> {
        let ids: Vec<_> = second.shares.keys().cloned().collect();
        let mut groups = Vec::new();
        for (id, described) in self.admin.describe_share_groups(&ids).await {
            let wanted = vec![(ConfigResource::new(ResourceType::Group, &id), None)];
            let settings = self.admin.describe_configs(wanted, false, false).await.pop();
            let settings = settings.and_then(|(_, it)| it.ok()).unwrap_or_default();
            let setting = |name: &str| {
                let value = settings.iter().find(|it| it.name == name)?.value.as_deref()?.trim();
                (!value.is_empty()).then(|| value.to_owned())
            };
            let progress = second.shares[&id].iter().filter_map(|(name, after)| {
                Some((name.clone(), [*first.shares.get(&id)?.get(name)?, *after]))
            });
            groups.push(ShareGroup {
                members: described.ok().map(|it| it.members.len()),
                dead_letter_topic: setting("errors.deadletterqueue.topic.name"),
                has_delivery_times: setting("headwater.share.deliver.at.enable")
                    .is_some_and(|it| it.eq_ignore_ascii_case("true")),
                progress: progress.collect(),
                id,
            });
        }
        groups
    }

    async fn transactions(&self, ends: &Offsets) -> Result<Vec<OpenTransaction>> {
        let mut stable = self.offsets(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await;
        stable.retain(|name, offset| ends.get(name).is_some_and(|end| *offset < *end));
        if stable.is_empty() || !self.all_brokers_respond {
            return Ok(Vec::new());
        }

        let states = vec![
            TransactionState::Ongoing,
            TransactionState::PrepareCommit,
            TransactionState::PrepareAbort,
        ];
        let listed = self
            .admin
            .list_transactions(&TransactionFilter { states, ..TransactionFilter::default() })
            .await?;
        let ids: Vec<_> = listed.into_iter().map(|it| it.transactional_id).collect();
        let known = self.admin.describe_transactions(&ids).await.into_iter();
        let known: BTreeMap<_, _> =
            known.filter_map(|(id, it)| it.ok().map(|it| (it.producer_id, (id, it)))).collect();

        let mut open = Vec::new();
        for (partition, producers) in
            self.admin.describe_producers(&Vec::from_iter(stable.into_keys())).await
        {
            for producer in
                producers.into_iter().flatten().filter(|it| it.current_txn_start_offset >= 0)
            {
                let known = known
                    .get(&producer.producer_id)
                    .filter(|(_, it)| it.partitions.contains(&partition));
                open.push(OpenTransaction {
                    partition: partition.clone(),
                    first_offset: producer.current_txn_start_offset,
                    producer_id: producer.producer_id,
                    since_ms: known
                        .and_then(|(_, it)| it.start_time_ms)
                        .unwrap_or(producer.last_timestamp),
                    transactional_id: known.map(|(id, _)| id.clone()),
                });
            }
        }
        Ok(open)
    }
}

async fn access(admin: &Admin, inventory: &Inventory) -> Result<Option<Access>> {
    let filter = AclBindingFilter {
        resource_type: AclResourceType::Any,
        name: None,
        pattern_type: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let acls = match admin.describe_acls(&filter).await {
        Err(error) if error.is(ErrorCode::SecurityDisabled) => return Ok(None),
        described => described?,
    };
    let host_acls = acls.iter().filter(|acl| acl.entry.host != "*").cloned().collect();
    let [topic_acls, group_acls] = [AclResourceType::Topic, AclResourceType::Group]
        .map(|kind| acls.iter().filter(|acl| acl.pattern.resource_type == kind).cloned().collect());
    let mut access = Access { topic_acls, group_acls, host_acls, ..Access::default() };

    let names = BROKER_SETTINGS.map(str::to_owned).to_vec();
    let wanted = inventory.directories.keys().map(|id| {
        (ConfigResource::new(ResourceType::Broker, &id.to_string()), Some(names.clone()))
    });
    for (broker, settings) in admin.describe_configs(wanted.collect(), false, false).await {
        let Ok(settings) = settings else { continue };
        access.add_broker(&broker.name, |name| {
            settings.iter().find(|it| it.name == name)?.value.clone()
        });
    }

    Ok(Some(access))
}

fn distance(from: i64, to: i64) -> u64 {
    u64::try_from(to.saturating_sub(from)).unwrap_or(0)
}

fn sample(bytes: &[u8]) -> Sample {
    let mut sample = Sample::default();
    for batch in headwater_records::batches(bytes).map_while(std::result::Result::ok) {
        let records = u64::try_from(batch.header().record_count).unwrap_or(0);
        let bytes = batch.bytes().len() as u64;
        if records > 0 && !batch.header().is_control() {
            sample = Sample {
                batches: sample.batches + 1,
                records: sample.records + records,
                bytes: sample.bytes + bytes,
                largest_record: sample.largest_record.max(bytes / records),
            };
        }
    }
    sample
}
