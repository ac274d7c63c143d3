//! The changes for brokers, share groups and principals.

use std::collections::BTreeMap;

use headwater_base::config::protection::{PROFILE, SECURED};
use headwater_client::Admin;
use headwater_client::admin::{
    AclBinding, AclPermissionType, ConfigResource, PatternType, ResourceType,
};

use super::{Change, Written, list};
use crate::doctor::access::is_wildcard;
use crate::doctor::{Facts, Finding};

/// `ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG` and `DEFAULT_CONFIG` in a DescribeConfigs response.
const CLUSTER_WIDE: i8 = 3;
const DEFAULT: i8 = 5;
/// A setting that the previous release lacks.
const NEW_SETTING: &str = "headwater.offsets.idle.groups.max";
const MIN_IN_SYNC: &str = "min.insync.replicas";
const CREATES_DEAD_LETTER_TOPICS: &str = "errors.deadletterqueue.auto.create.topics.enable";

#[derive(Clone, Debug, Default)]
pub(super) struct Broker {
    pub settings: Written,
    /// The number of brokers in its cluster.
    pub peers: usize,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ShareGroup {
    pub settings: Written,
    pub broker: Written,
}

/// The brokers of the previous release by id, and the share groups if there are such brokers.
#[derive(Clone, Debug, Default)]
pub(in crate::doctor) struct EarlierBrokers {
    pub(super) brokers: BTreeMap<String, Broker>,
    pub(super) share_groups: BTreeMap<String, ShareGroup>,
}

const OF_BROKERS: &[Change<Broker>] = &[
    Change {
        affects: |it| accepts_any_issuer(&it.settings),
        effect: "a broker with OAUTHBEARER and no expected issuer does not start",
        step: "Set sasl.oauthbearer.expected.issuer, or keep accepting any issuer with \
               sasl.oauthbearer.allow.unverified.issuer=true.",
    },
    Change {
        affects: |it| it.settings.lacks("offsets.retention.minutes"),
        effect: "the offsets of an idle group no longer expire after 7 days",
        step: "To keep that expiry, set offsets.retention.minutes=10080.",
    },
    Change {
        affects: |it| it.peers > 1 && it.settings.lacks("default.replication.factor"),
        effect: "a new topic gets up to three replicas",
        step: "To keep one replica, set default.replication.factor=1 on the controllers.",
    },
    Change {
        affects: |it| it.peers > 2 && it.settings.lacks(MIN_IN_SYNC),
        effect: "a new topic with three replicas gets min.insync.replicas=2",
        step: "To keep 1, set min.insync.replicas=1 in the controllers' files.",
    },
    Change {
        affects: |_| true,
        effect: "only their owner and group can read the data directories",
        step: "Add other accounts that read them to the directory's group.",
    },
    Change {
        affects: |it| it.peers > 1,
        effect: "the fetches of followers count as FetchFollower in the request metrics",
        step: "Use that label instead of headwater_follower_fetch_milliseconds, and leave it out \
               of sums over all requests.",
    },
];

const OF_SHARE_GROUPS: &[Change<ShareGroup>] = &[
    Change {
        affects: |it| it.settings.lacks("share.auto.offset.reset"),
        effect: "a share group begins a partition that it has never read at the earliest record",
        step: "To begin at the end, set share.auto.offset.reset=latest for the group.",
    },
    Change {
        affects: |it| it.settings.lacks("share.isolation.level"),
        effect: "a share group gets no aborted records, and waits for open transactions",
        step: "To get them at once, set share.isolation.level=read_uncommitted for the group.",
    },
    Change {
        affects: |it| {
            it.settings.lacks("errors.deadletterqueue.topic.name")
                && !it.broker.is(CREATES_DEAD_LETTER_TOPICS, "false")
        },
        effect: "a share group keeps rejected and exhausted jobs in a dead-letter topic",
        step: "To discard them, set errors.deadletterqueue.auto.create.topics.enable=false on the \
               brokers.",
    },
    Change {
        affects: |it| {
            !it.settings.get("errors.deadletterqueue.topic.name").is_empty()
                && it.settings.lacks("errors.deadletterqueue.copy.record.enable")
                && !it.broker.is(CREATES_DEAD_LETTER_TOPICS, "false")
        },
        effect: "a share group with its own dead-letter topic keeps the content of failed jobs",
        step: "To keep only their offsets, set errors.deadletterqueue.copy.record.enable=false for \
               the group.",
    },
];

const OF_WILDCARD_PRINCIPALS: &[Change<()>] = &[Change {
    affects: |()| true,
    effect: "an ALLOW on * no longer covers the state of the services and the processing log",
    step: "Give backup users and the log's readers ACLs for those topics and groups. If the \
           services have several principals, name them in headwater.acl.services.principals. \
           headwater.security.profile=kafka keeps Kafka's rules.",
}];

/// The objects are the groups of SQL that a principal's ACLs name one by one.
const OF_SQL_PRINCIPALS: &[Change<Vec<String>>] = &[Change {
    affects: |groups| !groups.iter().any(|group| group.ends_with("-servers")),
    effect: "the SQL servers join a further group",
    step: "Give their principal READ on the group _headwater-sql-ID-servers.",
}];

/// A listener's own setting has a prefix, and takes the place of the general one.
fn accepts_any_issuer(settings: &Written) -> bool {
    let listeners = settings.0.keys();
    let mut listeners =
        listeners.filter_map(|it| it.strip_suffix("sasl.oauthbearer.jwks.endpoint.url"));
    listeners.any(|listener| {
        ["expected.issuer", "allow.unverified.issuer"].iter().all(|name| {
            let name = format!("sasl.oauthbearer.{name}");
            settings.lacks(&name) && settings.lacks(&format!("{listener}{name}"))
        })
    })
}

impl EarlierBrokers {
    pub(in crate::doctor) async fn of(admin: &Admin, ids: &[i32], share_groups: &[String]) -> Self {
        let all = |kind, names: Vec<String>| {
            let wanted = names.iter().map(|name| (ConfigResource::new(kind, name), None));
            admin.describe_configs(wanted.collect(), true, false)
        };

        let mut found = Self::default();
        for (broker, entries) in
            all(ResourceType::Broker, ids.iter().map(i32::to_string).collect()).await
        {
            // A broker does not name its release, but only Headwater has a profile.
            let entries = entries.unwrap_or_default();
            let knows = |name: &str| entries.iter().any(|it| it.name == name);
            if !knows(PROFILE) || knows(NEW_SETTING) {
                continue;
            }

            let written = entries.into_iter().filter(|it| match it.config_source {
                DEFAULT => false,
                // The controller stores this default itself.
                CLUSTER_WIDE if it.name == MIN_IN_SYNC && it.value.as_deref() == Some("1") => {
                    it.synonyms.iter().any(|it| ![CLUSTER_WIDE, DEFAULT].contains(&it.source))
                }
                _ => true,
            });
            let settings = written.map(|it| (it.name, it.value.unwrap_or_default())).collect();
            found
                .brokers
                .insert(broker.name, Broker { settings: Written(settings), peers: ids.len() });
        }

        let Some(Broker { settings: broker, .. }) = found.brokers.values().next() else {
            return found;
        };
        for (group, entries) in all(ResourceType::Group, share_groups.to_vec()).await {
            let written = entries.into_iter().flatten().filter(|it| it.config_source != DEFAULT);
            let settings = written.map(|it| (it.name, it.value.unwrap_or_default())).collect();
            let described = ShareGroup { settings: Written(settings), broker: broker.clone() };
            found.share_groups.insert(group.name, described);
        }
        found
    }
}

pub(in crate::doctor) fn changes(facts: &Facts) -> Vec<Finding> {
    let EarlierBrokers { brokers, share_groups } = &facts.earlier;

    let is_open =
        |it: &Broker| !it.settings.is(PROFILE, SECURED) && !it.settings.is(PROFILE, "kafka");
    let allows_all = |acl: &&AclBinding| {
        is_wildcard(acl) && acl.entry.permission_type == AclPermissionType::Allow
    };
    let acls = facts.access.iter().filter(|_| brokers.values().any(is_open));
    let acls = acls.flat_map(|access| &access.topic_acls).filter(allows_all);
    let principals = acls.map(|acl| (acl.entry.principal.clone(), ())).collect();

    let mut sql_groups: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let access = facts.access.iter().filter(|_| !brokers.is_empty());
    for AclBinding { pattern, entry, .. } in access.flat_map(|access| &access.group_acls) {
        if entry.permission_type == AclPermissionType::Allow
            && pattern.pattern_type == PatternType::Literal
            && pattern.name.starts_with("_headwater-sql-")
        {
            sql_groups.entry(entry.principal.clone()).or_default().push(pattern.name.clone());
        }
    }

    [
        list(OF_BROKERS, "broker", brokers),
        list(OF_WILDCARD_PRINCIPALS, "principal", &principals),
        list(OF_SQL_PRINCIPALS, "principal", &sql_groups),
        list(OF_SHARE_GROUPS, "share group", share_groups),
    ]
    .concat()
}
