use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};
use headwater_health::{TierProblem, View};

use super::facts::{
    Access, Certificate, Group, Log, OpenTransaction, Sample, ShareGroup, ShareProgress,
};
use super::*;
use crate::inventory::{Inventory, LogDirectory, TopicSettings, partition};

const GIB: u64 = 1 << 30;
const DAY_MS: i64 = 86_400_000;

/// Builds the diagnostic input for a healthy test cluster: three brokers, and a busy topic that has
/// reached its retention limit.
fn healthy_facts() -> Facts {
    let replicas: [&[i32]; 3] = [&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]];
    let view = View::sample("vvv", &replicas.repeat(4));
    let log = Log {
        bytes: 7 * GIB,
        records: 7_000_000,
        new_records: 1_000,
        records_per_day: 1_000_000.0,
    };
    let directory = LogDirectory {
        path: "/data".to_owned(),
        usable_bytes: Some(24 * GIB),
        takes_replicas: true,
        replicas: view.partitions.iter().map(|it| (it.name.clone(), log.bytes)).collect(),
        ..LogDirectory::default()
    };
    let topics = vec!["t".to_owned()];

    let mut facts = Facts {
        bootstrap_servers: "host:9092".to_owned(),
        now_ms: 1_000 * DAY_MS,
        interval_ms: 15_000,
        logs: view.partitions.iter().map(|it| (it.name.clone(), log)).collect(),
        inventory: Inventory {
            view,
            directories: (1..=3).map(|id| (id, vec![directory.clone()])).collect(),
        },
        samples: [(
            "t".to_owned(),
            Sample { batches: 10, records: 500, bytes: 500_000, largest_record: 1_200 },
        )]
        .into(),
        // A group that counts as healthy: it has committed two thirds of the records produced
        // during the sampling interval.
        groups: vec![Group {
            id: "g".to_owned(),
            members: 3,
            topics,
            lag: 4_000,
            produced: 12_000,
            consumed: 8_000,
            ..Group::default()
        }],
        transactions: vec![transaction(Some("app"), 60_000)],
        certificates: vec![Certificate {
            broker: 1,
            subject: "CN=one".to_owned(),
            until_ms: 1_100 * DAY_MS,
        }],
        ..Facts::default()
    };

    set(&mut facts, "min.insync.replicas", 2);
    set(&mut facts, "retention.ms", 7 * DAY_MS);
    facts
}

fn set(facts: &mut Facts, name: &str, value: i64) {
    let TopicSettings { values, overridden } = facts.settings.entry("t".to_owned()).or_default();
    values.insert(name.to_owned(), value.to_string());
    overridden.insert(name.to_owned());
}

fn transaction(id: Option<&str>, age_ms: i64) -> OpenTransaction {
    let since_ms = 1_000 * DAY_MS - age_ms;
    let transactional_id = id.map(str::to_owned);
    OpenTransaction {
        partition: partition("t", 2),
        first_offset: 42,
        producer_id: 7,
        since_ms,
        transactional_id,
    }
}

/// Applies `change` to a healthy cluster, asserts that `check` reports the only finding, and
/// returns that finding's title and suggested command.
#[track_caller]
fn found(check: &str, change: impl FnOnce(&mut Facts)) -> (String, String) {
    let mut facts = healthy_facts();
    change(&mut facts);
    let findings = examine(&facts);
    assert_eq!(findings.iter().map(|it| it.check).collect::<Vec<_>>(), [check], "{findings:#?}");
    (findings[0].title.clone(), findings[0].command.clone().unwrap_or_default())
}

#[test]
fn a_healthy_cluster_has_no_finding() {
    assert_eq!(examine(&healthy_facts()), []);
}

#[test]
fn a_broker_without_the_delete_protection_matters_only_to_a_protected_topic() {
    let mut facts = healthy_facts();
    facts.protection.unprotecting_brokers.insert("t".to_owned(), [2].into());
    assert_eq!(examine(&facts), []);

    let (_, command) = found("unenforced-delete-protection", |it| {
        it.protection = facts.protection;
        it.protection.protected.insert("t".to_owned());
    });
    assert!(command.contains("=false && ") && command.ends_with("=true"), "{command}");
}

#[test]
fn durability() {
    found("nodes-down", |facts| facts.inventory.view.mark_down(2));
    found("damaged-replicas", |facts| {
        facts.integrity.damaged = [(partition("t", 0), vec![(1, 5..9), (2, 5..9)])].into();
    });
    found("unreadable-records", |facts| {
        facts.integrity.damaged =
            [(partition("t", 0), vec![(1, 5..9), (2, 5..9), (3, 0..7)])].into();
    });
    found("truncated-records", |facts| facts.integrity.truncated.push((partition("t", 0), 2, 512)));
    found("leaderless-partitions", |facts| facts.inventory.view.partitions[0].leader = -1);
    found("certificate-expiry", |facts| facts.certificates[0].until_ms = 1_010 * DAY_MS);
    found("replication-factor", |facts| facts.inventory.view.partitions[0].replicas = vec![1, 2]);
    for wrong in [1, 3] {
        let (_, command) =
            found("min-insync-replicas", |facts| set(facts, "min.insync.replicas", wrong));
        assert!(
            command.ends_with("host:9092 --alter --topic t --add-config min.insync.replicas=2"),
            "{command}"
        );
    }
    let (_, command) = found("min-insync-replicas", |facts| {
        set(facts, "min.insync.replicas", 1);
        facts.settings.values_mut().for_each(|it| it.overridden.clear());
    });
    assert!(command.contains("--entity-default"), "{command}");
}

#[test]
fn a_disk_fills_only_if_retention_allows_it() {
    let mut facts = healthy_facts();
    set(&mut facts, "retention.ms", 8 * DAY_MS);
    assert_eq!(examine(&facts), [], "12 GiB more fit");
    set(&mut facts, "retention.ms", 30 * DAY_MS);
    let findings = examine(&facts);
    assert_eq!(
        (findings.len(), findings[0].title.as_str()),
        (3, "The disk of broker 1 will be full in 2 d 0 h")
    );
    let limit: i64 =
        findings[0].command.iter().flat_map(|it| it.rsplit('=').next()?.parse::<i64>().ok()).sum();
    set(&mut facts, "retention.bytes", limit);
    assert_eq!((limit, examine(&facts)), (8 << 30, Vec::new()));
}

#[test]
fn distribution() {
    found("imbalance", |facts| {
        facts.inventory.view.partitions.iter_mut().for_each(|it| it.leader = 1)
    });
    let grow = |facts: &mut Facts, new_records| {
        facts
            .logs
            .entry(partition("t", 5))
            .and_modify(|log| (log.records, log.new_records) = (70_000_000, new_records));
    };
    assert_eq!(found("hot-partition", |facts| grow(facts, 9_000)).0, "t-5 is a hot partition");
    let mut formerly_hot = healthy_facts();
    grow(&mut formerly_hot, 1_000);
    assert_eq!(examine(&formerly_hot), []);
    found("too-many-partitions", |facts| {
        let replicas: [&[i32]; 3] = [&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]];
        facts.inventory = Inventory {
            view: View::sample("vvv", &replicas.repeat(1_400)),
            ..Inventory::default()
        };
        facts.logs.clear();
    });
}

#[test]
fn clients() {
    let (_, command) = found("hanging-transaction", |facts| {
        facts.transactions = vec![transaction(None, 1_000_000)]
    });
    assert!(command.ends_with("abort --topic t --partition 2 --start-offset 42"), "{command}");
    let (_, command) = found("hanging-transaction", |facts| {
        facts.transactions = vec![transaction(Some("it's; rm"), 400_000)]
    });
    assert!(command.ends_with(r"--transactionalId 'it'\''s; rm'"), "{command}");
    found("growing-lag", |facts| facts.groups[0].consumed = 3_000);
    let (_, command) = found("idle-consumers", |facts| {
        (facts.groups[0].members, facts.groups[0].idle_members) = (14, 2)
    });
    assert!(command.ends_with("--topic t --partitions 14"), "{command}");
    let sample = |facts: &mut Facts, sample| facts.samples = [("t".to_owned(), sample)].into();
    found("oversized-records", |facts| {
        sample(facts, Sample { batches: 1, records: 1, bytes: 900_000, largest_record: 900_000 })
    });
    found("tiny-batches", |facts| {
        sample(facts, Sample { batches: 500, records: 500, bytes: 50_000, largest_record: 100 })
    });
}

#[test]
fn share_groups() {
    // The partition receives 1,000 records between the two measurements.
    let group = |start_offset, lag| {
        let looks =
            [ShareProgress { start_offset: 7, lag: 9_001 }, ShareProgress { start_offset, lag }];
        ShareGroup {
            id: "jobs".to_owned(),
            progress: [(partition("t", 0), looks)].into(),
            ..ShareGroup::default()
        }
    };
    found("stalled-share-group", |facts| facts.share_groups = vec![group(7, 10_001)]);
    let timers = ShareGroup { has_delivery_times: true, ..group(7, 10_001) };
    assert_eq!(
        examine(&Facts {
            share_groups: vec![group(8, 10_000), group(7, 9_001), timers],
            ..healthy_facts()
        }),
        []
    );
    let refused = ShareGroup { dead_letter_topic: Some("t".to_owned()), ..group(9_000, 0) };
    let (_, command) = found("dead-letter-topic", |facts| facts.share_groups = vec![refused]);
    assert!(
        command.ends_with("--topic t --add-config errors.deadletterqueue.group.enable=true"),
        "{command}"
    );
}

#[test]
fn acls_for_one_host_are_reported_where_the_services_run() {
    let acl = AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Group,
            name: "g".to_owned(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: "User:ann".to_owned(),
            host: "192.0.2.1".to_owned(),
            operation: AclOperation::Read,
            permission_type: AclPermissionType::Deny,
        },
    };
    let access = Access { host_acls: vec![acl], ..Access::default() };
    let mut facts = Facts { access: Some(access), ..healthy_facts() };
    assert_eq!(examine(&facts), []);

    facts.inventory.view.partitions[0].name = partition("_headwater-sql-default_-catalog", 0);
    let findings = examine(&facts);
    assert_eq!(Vec::from_iter(findings.iter().map(|it| it.check)), ["host-acls"]);
    assert!(findings[0].evidence.ends_with("DENY User:ann from 192.0.2.1."));
}

#[test]
fn exposed_service_state_and_lenient_subject_rights_are_reported() {
    use AclOperation::{All, Describe, Read};
    use AclPermissionType::{Allow, Deny};

    let checks = |acls: &[(AclPermissionType, AclOperation, &str)],
                  protected: &[&str],
                  has_lenient_subjects| {
        let topic_acls = acls.iter().map(|&(permission_type, operation, name)| AclBinding {
            pattern: ResourcePattern {
                resource_type: AclResourceType::Topic,
                name: name.to_owned(),
                pattern_type: PatternType::Literal,
            },
            entry: AccessControlEntry {
                principal: "User:ann".to_owned(),
                host: "*".to_owned(),
                operation,
                permission_type,
            },
        });
        let protected_topics = Vec::from_iter(protected.iter().map(ToString::to_string));
        let access = Access {
            topic_acls: topic_acls.collect(),
            guarded_topics: protected_topics.clone(),
            protected_topics,
            has_lenient_subjects,
            ..Access::default()
        };
        let mut facts = Facts { access: Some(access), ..healthy_facts() };
        facts.inventory.view.partitions[0].name = partition("_schemas", 0);
        Vec::from_iter(examine(&facts).iter().map(|it| it.check)).join(" ")
    };

    assert_eq!(checks(&[(Allow, Read, "*")], &["_schemas", ""], false), "exposed-service-state");
    assert_eq!(
        checks(&[(Allow, All, "*"), (Deny, Read, "_schemas")], &[""], false),
        "exposed-service-state"
    );
    assert_eq!(checks(&[(Allow, Read, "*"), (Deny, All, "_schemas")], &[""], false), "");
    assert_eq!(checks(&[(Allow, All, "*")], &["_schemas", "other, _s*"], false), "");
    assert_eq!(checks(&[(Allow, Describe, "*")], &[""], true), "lenient-subject-rights");
}

#[test]
fn the_remaining_steps_of_the_secured_profile_are_reported() {
    let checks = |brokers: &[&[(&str, &str)]]| {
        let mut access = Access::default();
        for (id, settings) in brokers.iter().enumerate() {
            access.add_broker(&id.to_string(), |name| {
                settings.iter().find(|it| it.0 == name).map(|it| it.1.to_owned())
            });
        }
        let facts = Facts { access: Some(access), ..healthy_facts() };
        Vec::from_iter(examine(&facts).iter().map(|it| it.check)).join(" ")
    };
    let kafka = ("headwater.security.profile", "kafka");
    let secured = ("headwater.security.profile", "secured");
    let shared = ("headwater.acl.protect.shared.names", "true");

    assert_eq!(checks(&[&[kafka]]), "");
    assert_eq!(checks(&[&[secured]]), "unprotected-shared-names");
    assert_eq!(checks(&[&[secured, shared], &[]]), "");
    assert_eq!(checks(&[&[secured, shared], &[kafka, shared]]), "mixed-security-profiles");
}

fn tier(facts: &mut Facts) {
    let settings = facts.settings.entry("t".to_owned()).or_default();
    settings.values.insert("remote.storage.enable".to_owned(), "true".to_owned());
}

#[test]
fn only_local_retention_counts_for_the_disk_of_a_tiered_topic() {
    let keep_forever = |facts: &mut Facts, local_ms| {
        tier(facts);
        set(facts, "retention.ms", -1);
        set(facts, "local.retention.ms", local_ms);
    };
    let mut facts = healthy_facts();
    keep_forever(&mut facts, -2);
    let findings = examine(&facts);
    assert_eq!(
        Vec::from_iter(findings.iter().map(|it| it.check)),
        ["disk-full"; 3],
        "one for each broker"
    );
    for command in findings.iter().map(|it| it.command.as_deref().unwrap_or_default()) {
        assert!(command.ends_with("--add-config local.retention.bytes=8589934592"), "{command}");
    }
    keep_forever(&mut facts, 7 * DAY_MS);
    assert_eq!(examine(&facts), []);
}

#[test]
fn a_disk_that_fills_with_uncopied_segments_gets_no_advice_to_delete() {
    let mut facts = healthy_facts();
    tier(&mut facts);
    let replica = facts.tiers.replicas.entry((partition("t", 0), 1)).or_default();
    replica.sizes.copy_lag_bytes = Some(u64::MAX);
    let findings = examine(&facts);
    let [finding] = findings.as_slice() else { panic!("{findings:?}") };
    assert_eq!((finding.check, &finding.command), ("disk-full", &None));
}

#[test]
fn a_tiered_topic_that_inherits_compaction_is_reported() {
    let mut facts = healthy_facts();
    let settings = facts.settings.entry("t".to_owned()).or_default();
    settings.values.insert("cleanup.policy".to_owned(), "compact,delete".to_owned());
    let is_reported =
        |facts: &Facts| examine(facts).iter().any(|it| it.check == "tiered-compaction");
    assert!(!is_reported(&facts));
    tier(&mut facts);
    assert!(is_reported(&facts));
}

#[test]
fn tiered_storage() {
    found("tiered-storage", |facts| facts.tiers.problems.push(TierProblem::default()));
    let mut facts = healthy_facts();
    tier(&mut facts);
    let topic = "__remote_log_metadata";
    facts.inventory.view.partitions[0].name = partition(topic, 0);
    assert_eq!(tiers::fragile_metadata(&facts), []);
    facts.inventory.view.partitions[0].replicas = vec![1];
    let values = [("retention.ms", "1000"), ("retention.bytes", "-1")]
        .map(|(name, value)| (name.to_owned(), value.to_owned()));
    facts.settings.entry(topic.to_owned()).or_default().values = values.into();
    assert_eq!(
        Vec::from_iter(tiers::fragile_metadata(&facts).into_iter().map(|it| it.title)),
        [
            format!("{topic} has 1 replica, fewer than a tiered topic"),
            format!("{topic} has retention.ms=1000")
        ]
    );
}
