//! Finds the backup's consistency point: committed group offsets and partition end offsets, all
//! read while no transaction is committing.
//!
//! A commit writes its markers to the partitions one by one. If every producer's coordinator
//! reports the same transaction in the same state before and after the offsets are read, and none
//! is preparing a commit, then no commit marker was written in between. Each committed transaction
//! is then either before all end offsets, with its group offsets and its input, or after all of
//! them.
//!
//! The commit-free interval in which offsets are read must be short, so only groups and producers
//! that were seen to change are read within it. The others are read before and after the whole
//! search for such an interval. If busy producers leave none, Headwater's brokers briefly pause
//! transaction commits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::admin::{IsolationLevel, OffsetSpec, TransactionFilter, TransactionState};
use headwater_client::{Admin, ErrorCode, Runtime, TopicPartition};

use super::Losses;
use super::commit_pause::CommitPause;
use super::outage::unless_deleted;
use crate::error::Error;
use crate::groups::{self, Group, GroupOffsets};
use crate::registry::SCHEMAS_TOPIC;

const SEARCH_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(1);
/// When choosing its consistency point, a backup ignores a transactional producer that has not
/// written for this long and that no visible transaction coordinator knows.
const IDLE_PRODUCER_MS: i64 = 60_000;
const CONCURRENT_REQUESTS: usize = 64;

#[derive(Default)]
pub(super) struct ConsistencyPoint {
    /// Each partition's last stable offset, read before the backup's end offsets were taken. All
    /// transactions below it are therefore complete within the backup.
    pub stable_offsets: BTreeMap<TopicPartition, i64>,
    /// Each partition's high watermark at the backup's consistency point. Partitions whose offsets
    /// could not be read are omitted.
    pub end_offsets: BTreeMap<TopicPartition, i64>,
    /// Each group's committed offsets; `None` for a group that cannot be read.
    pub groups: BTreeMap<Group, Option<GroupOffsets>>,
    /// Why each of the unreadable groups could not be read.
    pub group_errors: BTreeMap<Group, Error>,
    /// False if the groups could not be listed.
    pub has_all_groups: bool,
}

/// Identifies a transaction and its state. The start time distinguishes transactions with the same
/// epoch.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Transaction {
    producer: (i64, i16),
    start_time_ms: Option<i64>,
    state: TransactionState,
}

/// Transactions by transactional id.
type Transactions = BTreeMap<String, Transaction>;

fn is_committing(transactions: &Transactions) -> bool {
    transactions.values().any(|it| it.state == TransactionState::PrepareCommit)
}

/// Adds the keys that differ between `before` and `after` to `active`. Returns true if `active`
/// gained no key.
fn note_changes<K: Ord + Clone, V: PartialEq>(
    before: &BTreeMap<K, V>,
    after: &BTreeMap<K, V>,
    active: &mut BTreeSet<K>,
) -> bool {
    let known = active.len();
    active.extend(
        before.keys().chain(after.keys()).filter(|key| before.get(key) != after.get(key)).cloned(),
    );
    active.len() == known
}

/// Reads a mutually consistent set of partition end offsets and consumer group offsets, up to which
/// the backup will copy. If their consistency cannot be verified, adds the reason to `losses`.
pub(super) async fn take(
    runtime: &Runtime,
    admin: &Admin,
    partitions: Vec<TopicPartition>,
    losses: &mut Losses,
) -> ConsistencyPoint {
    let mut search = Search {
        runtime,
        admin,
        partitions,
        losses,
        stable_offsets: BTreeMap::new(),
        group_errors: BTreeMap::new(),
        has_all_groups: true,
        doubt: None,
    };
    let point = search.run().await;
    if let Some(doubt) = search.doubt {
        search
            .losses
            .insert(format!("The backup may have only a part of some transactions: {doubt}"));
    }
    ConsistencyPoint { group_errors: search.group_errors, ..point }
}

struct Search<'a> {
    runtime: &'a Runtime,
    admin: &'a Admin,
    /// The partitions whose backup has not failed.
    partitions: Vec<TopicPartition>,
    stable_offsets: BTreeMap<TopicPartition, i64>,
    losses: &'a mut Losses,
    group_errors: BTreeMap<Group, Error>,
    has_all_groups: bool,
    /// Why the backup's end offsets cannot be proven transactionally consistent.
    doubt: Option<String>,
}

impl Search<'_> {
    async fn run(&mut self) -> ConsistencyPoint {
        self.stable_offsets =
            self.list_offsets(self.partitions.clone(), IsolationLevel::ReadCommitted).await;
        let mut transactions = self.all_transactions().await;
        let mut groups = self.all_groups().await;

        let deadline = self.runtime.now() + SEARCH_TIMEOUT;
        let mut active_ids = BTreeSet::new();
        let mut active_groups = BTreeSet::new();
        let mut pause = CommitPause::new(self.runtime, self.admin);
        loop {
            let committing =
                transactions.iter().filter(|(_, it)| it.state == TransactionState::PrepareCommit);
            active_ids.extend(committing.map(|(id, _)| id.clone()));
            if self.runtime.now() > deadline {
                let seconds = SEARCH_TIMEOUT.as_secs();
                self.doubt.get_or_insert(format!(
                    "for {seconds} s there was no moment without a commit. Headwater pauses \
                     commits for a user with ALTER on the cluster."
                ));
            }

            let Some(mut point) = self.try_take_point(&active_ids, &active_groups).await else {
                pause.begin_if_due().await;
                self.runtime.sleep(RETRY_INTERVAL).await;
                continue;
            };

            // Re-read all transactions to find producers that were not known to be active. If the
            // backup has paused transaction commits, the pause is still in effect, so those
            // producers cannot commit before this read.
            let later_transactions = self.all_transactions().await;
            let knew_all_ids = note_changes(&transactions, &later_transactions, &mut active_ids);
            if !active_ids.is_empty() && self.doubt.is_none() {
                let mut later_groups = self.all_groups().await;
                // For share groups, keep the offsets from the earlier read. Share groups never
                // commit offsets in a transaction, so concurrent transactions cannot make those
                // offsets inconsistent with the backup.
                later_groups.retain(|group, _| !group.is_share);
                later_groups.extend(groups.clone().into_iter().filter(|(group, _)| group.is_share));
                let knew_all_groups = note_changes(&groups, &later_groups, &mut active_groups);
                if !(knew_all_ids && knew_all_groups) {
                    transactions = later_transactions;
                    groups = later_groups;
                    pause.begin_if_due().await;
                    continue;
                }
            }

            pause.end().await;
            groups.append(&mut point.groups);
            let stable_offsets = std::mem::take(&mut self.stable_offsets);
            return ConsistencyPoint {
                stable_offsets,
                groups,
                has_all_groups: self.has_all_groups,
                ..point
            };
        }
    }

    /// Tries once to read a consistent set of offsets; `None` if one of the transactional producers
    /// may have committed meanwhile.
    async fn try_take_point(
        &mut self,
        ids: &BTreeSet<String>,
        groups: &BTreeSet<Group>,
    ) -> Option<ConsistencyPoint> {
        // A leader can be deposed during the search, and its end offset would split the transactions
        // that its successor has. If no broker responds, the lookups below report that.
        let _ = self.admin.confirm_brokers().await;

        let ids = Vec::from_iter(ids.iter().cloned());
        let before = self.transactions(&ids).await;
        if is_committing(&before) && self.doubt.is_none() {
            return None;
        }
        let mut point = ConsistencyPoint {
            groups: self.groups(Vec::from_iter(groups.iter().cloned())).await,
            ..ConsistencyPoint::default()
        };
        for stage in [Stage::Positions, Stage::Records, Stage::Schemas] {
            let partitions = self
                .partitions
                .iter()
                .filter(|it| Stage::of(&it.topic) == stage)
                .cloned()
                .collect();
            point
                .end_offsets
                .append(&mut self.list_offsets(partitions, IsolationLevel::ReadUncommitted).await);
        }
        (self.transactions(&ids).await == before || self.doubt.is_some()).then_some(point)
    }

    async fn list_offsets(
        &mut self,
        partitions: Vec<TopicPartition>,
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, i64> {
        let mut offsets = BTreeMap::new();
        let mut failed = BTreeSet::new();
        let requests = partitions.into_iter().map(|it| (it, OffsetSpec::Latest)).collect();
        for (partition, listed) in
            self.admin.list_offsets_of_existing_topics(requests, isolation).await
        {
            match listed {
                Ok(listed) => offsets.extend([(partition, listed.offset)]),
                Err(error) => {
                    self.losses.insert(format!("{partition} was not copied: {error}"));
                    failed.insert(partition);
                }
            }
        }
        self.partitions.retain(|it| !failed.contains(it));
        offsets
    }

    async fn all_groups(&mut self) -> BTreeMap<Group, Option<GroupOffsets>> {
        if self.has_all_groups {
            match groups::list(self.admin).await {
                Ok(listed) => return self.groups(listed.into_keys().collect()).await,
                Err(error) => {
                    self.losses.insert(format!("The offsets of groups were not copied: {error}"))
                }
            };
        }
        self.has_all_groups = false;
        BTreeMap::new()
    }

    async fn groups(&mut self, mut groups: Vec<Group>) -> BTreeMap<Group, Option<GroupOffsets>> {
        groups.retain(|group| !self.group_errors.contains_key(group));
        let mut found =
            BTreeMap::from_iter(self.group_errors.keys().map(|group| (group.clone(), None)));
        for groups in groups.chunks(CONCURRENT_REQUESTS) {
            let results = join_all(
                groups.iter().map(|group| group.offsets(self.admin, &self.stable_offsets)),
            )
            .await;
            for (group, offsets) in groups.iter().zip(results) {
                let offsets = match offsets {
                    Ok(offsets) => Some(offsets),
                    Err(error) => {
                        self.group_errors.insert(group.clone(), error);
                        None
                    }
                };
                found.insert(group.clone(), offsets);
            }
        }
        found
    }

    /// The transactions of the producers that have written to the partitions.
    async fn all_transactions(&mut self) -> Transactions {
        let descriptions = loop {
            let request = self.admin.describe_producers(&self.partitions);
            let deleted =
                match unless_deleted(self.runtime, self.admin, &self.partitions, request).await {
                    Ok(descriptions) => break descriptions,
                    Err(topics) => topics,
                };
            for partition in self.partitions.extract_if(.., |it| deleted.contains(&it.topic)) {
                self.losses.insert(format!("{partition} was not copied: its topic was deleted."));
            }
        };

        let mut last_writes = BTreeMap::new();
        for (partition, described) in descriptions {
            match described {
                Ok(producers) => {
                    for it in producers
                        .iter()
                        .filter(|it| it.coordinator_epoch >= 0 || it.current_txn_start_offset >= 0)
                    {
                        let last_ms =
                            last_writes.entry(it.producer_id).or_insert(it.last_timestamp);
                        *last_ms = it.last_timestamp.max(*last_ms);
                    }
                }
                // Ignore a topic authorization error here, because copying the partition reports
                // the same error.
                Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => {}
                Err(error) => {
                    self.doubt = Some(format!("the producers of {partition} are unknown: {error}"))
                }
            }
        }

        if last_writes.is_empty() || self.doubt.is_some() {
            return Transactions::new();
        }

        let mut listed =
            self.admin.list_transactions(&TransactionFilter::default()).await.unwrap_or_else(
                |error| {
                    self.doubt = Some(format!("transactions cannot be listed: {error}"));
                    Vec::new()
                },
            );
        listed.retain(|it| last_writes.remove(&it.producer_id).is_some());

        let idle_before_ms = self.runtime.wall_clock_ms() - IDLE_PRODUCER_MS;
        if let Some((id, _)) = last_writes.iter().find(|(_, last_ms)| **last_ms > idle_before_ms) {
            self.doubt.get_or_insert(format!(
                "no coordinator lists producer {id}. The user needs DESCRIBE on all transactional \
                 ids."
            ));
        }
        self.transactions(&Vec::from_iter(listed.into_iter().map(|it| it.transactional_id))).await
    }

    async fn transactions(&mut self, ids: &[String]) -> Transactions {
        let mut found = Transactions::new();
        for ids in ids.chunks(CONCURRENT_REQUESTS) {
            for (id, described) in self.admin.describe_transactions(ids).await {
                match described {
                    Ok(it) => {
                        let producer = (it.producer_id, it.producer_epoch);
                        found.insert(
                            id,
                            Transaction {
                                producer,
                                start_time_ms: it.start_time_ms,
                                state: it.state,
                            },
                        );
                    }
                    Err(error) if error.is(ErrorCode::TransactionalIdNotFound) => {}
                    Err(error) => {
                        self.doubt = Some(format!("the state of {id} is unknown: {error}"))
                    }
                }
            }
        }
        found
    }
}

/// The order in which a backup reads end offsets: connector source offsets, then data topics, then
/// schemas. This is the reverse of their write order, so the backup is consistent even without
/// transactions.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Positions,
    Records,
    Schemas,
}

impl Stage {
    /// Classifies a topic by its name, which is the only way to recognize the offsets topic of a
    /// Connect cluster.
    fn of(topic: &str) -> Self {
        match topic {
            SCHEMAS_TOPIC => Self::Schemas,
            _ if topic.contains("offset") => Self::Positions,
            _ => Self::Records,
        }
    }
}
