//! The `headwater doctor` checks of who can access the services' internal state, in a cluster with
//! an authorizer.

use std::collections::BTreeSet;

use headwater_base::acl::AclResourceType::{Group, Topic};
use headwater_base::config::protection::{
    PROFILE, PROTECT_SHARED_NAMES, REGISTRATION_COMPLETE, SECURED, SERVICE_PRINCIPALS,
    SERVICE_REGISTRATIONS, SERVICE_TOPICS, entry_matches, shared_names,
};
use headwater_client::admin::{AclBinding, AclOperation, AclPermissionType, PatternType};

use super::facts::Access;
use super::{Facts, Finding, some_of, word};

/// The settings that [`Access::add_broker`] reads.
pub(super) const BROKER_SETTINGS: [&str; 8] = [
    PROFILE,
    PROTECTED_TOPICS,
    PROTECTED_GROUPS,
    PROTECT_SHARED_NAMES,
    STRICT_SUBJECTS,
    SERVICE_TOPICS,
    SERVICE_PRINCIPALS,
    SERVICE_REGISTRATIONS,
];

const PROTECTED_GROUPS: &str = "headwater.acl.protected.groups";
const PROTECTED_TOPICS: &str = "headwater.acl.protected.topics";
const STRICT_SUBJECTS: &str = "headwater.acl.strict.subjects";
const SCHEMAS_TOPIC: &str = "_schemas";
/// The default names of the registry's, Connect's and the SQL service's state topics, in the syntax
/// of [`PROTECTED_TOPICS`].
const STATE_TOPICS: &str = "_schemas,_headwater-connect-*,_headwater-sql-*";
const ALL_USERS: &str = "User:*";

impl Access {
    /// Adds what a broker's settings say, which `value` looks up.
    pub(super) fn add_broker(&mut self, id: &str, value: impl Fn(&str) -> Option<String>) {
        let is = |setting: &str, expected: &str| {
            value(setting).is_some_and(|it| it.trim().eq_ignore_ascii_case(expected))
        };
        let protected = |kind, setting: &str| {
            let shared = if is(PROTECT_SHARED_NAMES, "true") { shared_names(kind) } else { &[] };
            format!("{},{}", value(setting).unwrap_or_default(), shared.join(","))
        };

        let listed = protected(Topic, PROTECTED_TOPICS);
        let with_services = format!("{listed},{}", value(SERVICE_TOPICS).unwrap_or_default());
        let registrations = value(SERVICE_REGISTRATIONS).unwrap_or_default();
        let is_complete = registrations.split(',').any(|it| it.trim() == REGISTRATION_COMPLETE);
        let (strict, guarded) = match value(SERVICE_PRINCIPALS).unwrap_or_default().trim() {
            "" if !is_complete => (&listed, &with_services),
            ALL_USERS => (&listed, &listed),
            _ => (&with_services, &with_services),
        };
        self.protected_topics.push(strict.clone());
        self.guarded_topics.push(guarded.clone());
        self.has_lenient_subjects |= is(STRICT_SUBJECTS, "false");

        // A broker without this setting, such as Apache Kafka's, has no profile.
        if value(PROFILE).is_some() {
            self.profiles.push((id.to_owned(), is(PROFILE, SECURED)));
        }
        if !is(PROFILE, SECURED) {
            return;
        }

        for (kind, noun, setting) in
            [(Topic, "topic", PROTECTED_TOPICS), (Group, "group", PROTECTED_GROUPS)]
        {
            let list = protected(kind, setting);
            let open = shared_names(kind).iter().filter(|name| !is_listed(&list, name));
            self.open_shared_names.extend(open.map(|name| format!("{noun} {name}")));
        }
        self.open_shared_names.sort();
        self.open_shared_names.dedup();
    }
}

/// Whether a list of names, and of prefixes that end with `*`, matches a topic.
fn is_listed(list: &str, topic: &str) -> bool {
    list.split(',').any(|entry| entry_matches(entry.trim(), topic))
}

pub(super) fn is_wildcard(acl: &AclBinding) -> bool {
    acl.pattern.pattern_type == PatternType::Literal && acl.pattern.name == "*"
}

fn applies(acl: &AclBinding, topic: &str, operation: AclOperation) -> bool {
    let matches = match acl.pattern.pattern_type {
        PatternType::Prefixed => topic.starts_with(&acl.pattern.name),
        _ => is_wildcard(acl) || acl.pattern.name == topic,
    };
    matches && [operation, AclOperation::All].contains(&acl.entry.operation)
}

/// Returns the principals that may perform `operation` on `topic` only because of an ALLOW ACL on
/// the wildcard topic `*`.
fn wildcard_principals<'a>(
    access: &'a Access,
    topic: &str,
    operation: AclOperation,
) -> Vec<&'a str> {
    let (wildcards, others): (Vec<_>, Vec<_>) =
        access.topic_acls.iter().filter(|acl| applies(acl, topic, operation)).partition(|acl| {
            is_wildcard(acl) && acl.entry.permission_type == AclPermissionType::Allow
        });
    // Do not report a wildcard ALLOW if another ACL applies to the same principal and host. A DENY
    // removes the access, and an ALLOW by topic name or prefix shows that the access is intended.
    let is_decided = |wildcard: &AclBinding| {
        others.iter().any(|AclBinding { entry, .. }| {
            (entry.principal == wildcard.entry.principal || entry.principal == ALL_USERS)
                && (entry.host == wildcard.entry.host || entry.host == "*")
        })
    };
    wildcards
        .into_iter()
        .filter(|acl| !is_decided(acl))
        .map(|acl| acl.entry.principal.as_str())
        .collect()
}

pub(super) fn exposed_state(facts: &Facts) -> Vec<Finding> {
    let Some(access) = &facts.access else { return Vec::new() };
    let is_protected =
        |topic: &str| access.protected_topics.iter().all(|list| is_listed(list, topic));

    let mut topics = Vec::new();
    let mut principals = BTreeSet::new();
    for (topic, _) in
        facts.topics().filter(|(name, _)| is_listed(STATE_TOPICS, name) && !is_protected(name))
    {
        let [readers, writers] = [AclOperation::Read, AclOperation::Write]
            .map(|it| BTreeSet::from_iter(wildcard_principals(access, topic, it)));
        let is_guarded = access.guarded_topics.iter().all(|list| is_listed(list, topic));
        let found = if is_guarded { &readers & &writers } else { &readers | &writers };
        topics.extend((!found.is_empty()).then_some(topic));
        principals.extend(found);
    }

    let principals = Vec::from_iter(principals);
    let options = |option: &str, names: &[&str]| {
        Vec::from_iter(names.iter().map(|it| format!("{option} {}", word(it)))).join(" ")
    };
    let deny = format!(
        "--add {} --operation Read --operation Write {}",
        options("--deny-principal", &principals),
        options("--topic", &topics)
    );

    let finding = (!topics.is_empty()).then(|| Finding {
        check: "exposed-service-state",
        title: "An ACL on all topics exposes the state of the services".to_owned(),
        evidence: format!(
            "{} can read or write {}. Such topics hold connector passwords, and a record in them \
             can change a schema or start a connector or query.",
            some_of(&principals),
            some_of(&topics)
        ),
        advice: format!(
            "Set {PROFILE}={SECURED} on every node and {PROTECT_SHARED_NAMES}=true \
             (docs/secure/service-access.md), or deny the access to each principal other than \
             that of the services, which {SERVICE_PRINCIPALS} should name."
        ),
        // Suggest no DENY command for `User:*`, because it would also deny the services.
        command: facts.command("kafka-acls", &deny).filter(|_| !principals.contains(&ALL_USERS)),
    });
    Vec::from_iter(finding)
}

/// Reports the ACLs for one host that a user can evade through the services, because the brokers
/// then see the services' address.
pub(super) fn host_acls(facts: &Facts) -> Vec<Finding> {
    let Some(access) = &facts.access else { return Vec::new() };
    let has_services = access.profiles.iter().any(|(_, is_secured)| *is_secured)
        || facts.topics().any(|(name, _)| name.starts_with("_headwater"));
    if access.host_acls.is_empty() || !has_services {
        return Vec::new();
    }

    let described =
        BTreeSet::from_iter(access.host_acls.iter().map(|AclBinding { entry, .. }| {
            let is_allow = entry.permission_type == AclPermissionType::Allow;
            let permission = if is_allow { "ALLOW" } else { "DENY" };
            format!("{permission} {} from {}", entry.principal, entry.host)
        }));
    vec![Finding {
        check: "host-acls",
        title: "ACLs for one host do not work through the services".to_owned(),
        evidence: format!(
            "For requests through the console, SQL, the Schema Registry and the REST Proxy, the \
             brokers see the services' address. A DENY for the user's host does not apply there, \
             and an ALLOW for the services' host applies from everywhere: {}.",
            some_of(&Vec::from_iter(described.iter().map(String::as_str)))
        ),
        advice: "Use ACLs for all hosts, and restrict addresses with a firewall that also covers \
                 the services' port."
            .to_owned(),
        command: None,
    }]
}

pub(super) fn mixed_profiles(facts: &Facts) -> Vec<Finding> {
    let Some(access) = &facts.access else { return Vec::new() };
    let without = access.profiles.iter().filter(|(_, is_secured)| !is_secured);
    let without = Vec::from_iter(without.map(|(id, _)| id.as_str()));
    if without.is_empty() || without.len() == access.profiles.len() {
        return Vec::new();
    }

    vec![Finding {
        check: "mixed-security-profiles",
        title: "Only some brokers have the secured profile".to_owned(),
        evidence: format!(
            "Each broker authorizes its own requests, and these lack the profile: {}.",
            some_of(&without)
        ),
        advice: format!("Set {PROFILE}={SECURED} on every broker and controller."),
        command: None,
    }]
}

pub(super) fn unprotected_shared_names(facts: &Facts) -> Vec<Finding> {
    let Some(access) = facts.access.as_ref().filter(|it| !it.open_shared_names.is_empty()) else {
        return Vec::new();
    };

    let enable = format!(
        "--alter --entity-type brokers --entity-default --add-config {PROTECT_SHARED_NAMES}=true"
    );
    vec![Finding {
        check: "unprotected-shared-names",
        title: "The secured profile does not protect all state of the services yet".to_owned(),
        evidence: format!(
            "An ALLOW on * still covers these, because other applications can use them too: {}.",
            access.open_shared_names.join(", ")
        ),
        advice: "Give ACLs with these names to any other Schema Registry, ksqlDB server, Connect \
                 cluster, outbox relay, mirror or lag monitor, then protect them:"
            .to_owned(),
        command: facts.command("kafka-configs", &enable),
    }]
}

pub(super) fn lenient_subject_rights(facts: &Facts) -> Vec<Finding> {
    let is_lenient = facts.access.as_ref().is_some_and(|it| it.has_lenient_subjects);
    let finding =
        (is_lenient && facts.topics().any(|(name, _)| name == SCHEMAS_TOPIC)).then(|| {
            Finding {
        check: "lenient-subject-rights",
        title: "Producers can reconfigure and delete subjects in the Schema Registry".to_owned(),
        evidence: format!(
            "With {STRICT_SUBJECTS}=false, WRITE on a topic allows changing the compatibility \
             level of its subjects and deleting them."
        ),
        advice: "Give the users who manage subjects the ACLs in docs/secure/service-access.md, \
                 then require them:".to_owned(),
        command: facts.command("kafka-configs", &format!(
            "--alter --entity-type brokers --entity-default --add-config {STRICT_SUBJECTS}=true"
        )),
    }
        });
    Vec::from_iter(finding)
}
