//! The cluster data that the rules of `headwater doctor` evaluate.

use std::collections::BTreeMap;

use headwater_client::TopicPartition;
use headwater_client::admin::AclBinding;
use headwater_health::unknown::Unknown;
use headwater_health::words::{some_of, things};
use headwater_health::{IntegrityReport, Placed, TierReport};

use super::upgrade::EarlierBrokers;
use crate::delete_protection::Enforcement;
use crate::inventory::{Inventory, TopicSettings};

#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// The bootstrap servers for the commands that findings suggest.
    pub(super) bootstrap_servers: String,
    pub(super) now_ms: i64,
    /// The time between the two measurements of offsets.
    pub(super) interval_ms: i64,
    pub(super) inventory: Inventory,
    pub(super) unknown: Vec<Unknown>,
    /// The topics of which the user may see only the replicas and settings.
    pub(super) protected_topics: Vec<String>,
    /// The groups whose offsets could not be read, usually for lack of DESCRIBE.
    pub(super) unread_groups: Vec<String>,
    pub(super) integrity: IntegrityReport,
    pub(super) tiers: TierReport,
    pub(super) ignored_settings: IgnoredSettings,
    pub(super) protection: Enforcement,
    pub(super) settings: BTreeMap<String, TopicSettings>,
    /// The logs of the partitions that have a leader.
    pub(super) logs: BTreeMap<TopicPartition, Log>,
    /// The record sample of each topic.
    pub(super) samples: BTreeMap<String, Sample>,
    pub(super) groups: Vec<Group>,
    pub(super) share_groups: Vec<ShareGroup>,
    pub(super) transactions: Vec<OpenTransaction>,
    pub(super) certificates: Vec<Certificate>,
    /// The cluster's ACL information; `None` without an authorizer.
    pub(super) access: Option<Access>,
    pub(super) earlier: EarlierBrokers,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Access {
    pub topic_acls: Vec<AclBinding>,
    pub group_acls: Vec<AclBinding>,
    /// The ACLs on any resource that apply only to one client address.
    pub host_acls: Vec<AclBinding>,
    /// `headwater.acl.protected.topics` of each broker whose settings the user may read. It is
    /// empty where a broker lacks the setting.
    pub protected_topics: Vec<String>,
    /// As `protected_topics`, plus the services' topics on a broker that does not know their
    /// principal. An ALLOW on `*` covers those only for a principal that may read and write them.
    pub guarded_topics: Vec<String>,
    /// Whether any broker has strict ACLs for registry subjects turned off
    /// (`headwater.acl.strict.subjects=false`).
    pub has_lenient_subjects: bool,
    /// The names that the services share with other applications, and that a broker with the
    /// secured profile does not protect.
    pub open_shared_names: Vec<String>,
    /// Whether each broker whose settings the user may read has the secured profile, by broker id.
    pub profiles: Vec<(String, bool)>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Log {
    pub bytes: u64,
    /// The number of offsets between the log's start and end.
    pub records: u64,
    /// The number of records written between the two measurements.
    pub new_records: u64,
    /// The records written per day, averaged over the last day. It is 0 for a tiered log whose
    /// local size is already limited by local retention.
    pub records_per_day: f64,
}

/// Size statistics from a sample of a topic: the newest batches of its largest partition.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    pub batches: u64,
    pub records: u64,
    pub bytes: u64,
    /// The stored size per record, in bytes, of the sampled batch with the largest records on
    /// average.
    pub largest_record: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Group {
    pub id: String,
    pub members: usize,
    /// Members of a stable group that have no partition.
    pub idle_members: usize,
    /// The topics that are assigned to the group's members.
    pub topics: Vec<String>,
    /// The group's lag in the later of the two offset samples that `headwater doctor` takes.
    pub lag: u64,
    /// The number of records produced between the doctor's two samples of offsets, in the
    /// partitions for which the group has committed offsets.
    pub produced: u64,
    pub consumed: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ShareGroup {
    pub id: String,
    /// The number of members; `None` if the group could not be described.
    pub members: Option<usize>,
    pub dead_letter_topic: Option<String>,
    /// Whether the share group's records can wait for a delivery time. They count as lag meanwhile.
    pub has_delivery_times: bool,
    /// Each share-partition's start offset and lag at the first and second measurement.
    pub progress: BTreeMap<TopicPartition, [ShareProgress; 2]>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct ShareProgress {
    pub start_offset: i64,
    pub lag: u64,
}

#[derive(Clone, Debug)]
pub(super) struct OpenTransaction {
    pub partition: TopicPartition,
    pub first_offset: i64,
    pub producer_id: i64,
    /// The transaction's start time if its coordinator knows it, otherwise the timestamp of its
    /// last record.
    pub since_ms: i64,
    /// The open transaction's transactional id. `None` if no coordinator knows the transaction, in
    /// which case no timeout will end it.
    pub transactional_id: Option<String>,
}

/// The stored settings that brokers ignore. Apache Kafka reports none.
#[derive(Clone, Debug, Default)]
pub(super) struct IgnoredSettings {
    /// The key is the setting's name and the id of its broker, unless it is a cluster-wide default.
    pub settings: BTreeMap<(String, Option<String>), Ignored>,
    /// The brokers whose settings could not be read.
    pub unread_brokers: Vec<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Ignored {
    /// `None` if the reason may quote a secret.
    pub reason: Option<String>,
    /// The topic setting whose deletion is suspended on at least one broker.
    pub suspends: Option<String>,
}

/// The earliest-expiring certificate in the TLS chain that a broker presents.
#[derive(Clone, Debug)]
pub(super) struct Certificate {
    pub broker: i32,
    pub subject: String,
    pub until_ms: i64,
}

impl Facts {
    /// Warnings about the groups, topics and brokers that the checks skipped. They are not
    /// findings, because a user with ACLs on `*` gets them on a healthy cluster.
    pub fn skipped_checks(&self) -> Vec<String> {
        let warning = |checks: &str, kind: &str, names: &[String]| {
            let count = things(names.len() as u64, kind);
            let listed = some_of(&Vec::from_iter(names.iter().map(String::as_str)));
            (!names.is_empty()).then(|| {
                format!(
                    "{checks} were not checked for {count} whose offsets could not be read: \
                     {listed}"
                )
            })
        };

        let groups = warning("lag and members", "group", &self.unread_groups);
        let topics = warning("traffic and transactions", "protected topic", &self.protected_topics);

        let unread = &self.ignored_settings.unread_brokers;
        let brokers = (!unread.is_empty()).then(|| {
            format!("the stored settings of these brokers could not be read: {}", unread.join(", "))
        });
        groups.into_iter().chain(topics).chain(brokers).collect()
    }

    /// The partitions of each topic.
    pub(super) fn topics(&self) -> impl Iterator<Item = (&str, &[Placed])> {
        let topics = self.inventory.view.partitions.chunk_by(|a, b| a.name.topic == b.name.topic);
        topics.map(|partitions| (partitions[0].name.topic.as_str(), partitions))
    }

    pub(super) fn log(&self, partition: &TopicPartition) -> Log {
        self.logs.get(partition).copied().unwrap_or_default()
    }

    /// Formats a command line for `program`, with `--bootstrap-server` set to this cluster.
    pub(super) fn command(&self, program: &str, arguments: &str) -> Option<String> {
        let servers = super::word(&self.bootstrap_servers);
        Some(format!("{program} --bootstrap-server {servers} {arguments}").trim_end().to_owned())
    }
}
