//! Selects the ACLs of some topics and groups, and compares them with those of the target.

use std::collections::BTreeSet;

use headwater_base::acl::WILDCARD;
use headwater_base::config::protection::shared_names;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};
use headwater_client::{Admin, ErrorCode};
use headwater_health::words::{some_of, things};

use super::{AclChoice, Change, Choices, Transfer};
use crate::error::Result;

const SKIP: &str = "--acls skip creates no ACL";

/// The names of the topics and the groups that are transferred.
pub(crate) struct Resources<'a> {
    pub topics: BTreeSet<&'a str>,
    pub groups: BTreeSet<&'a str>,
}

impl Resources<'_> {
    /// Whether an ACL must be transferred with these resources: it names one of them literally, or
    /// it is a DENY that matches one. A wider ALLOW would also open the target's other resources.
    pub(crate) fn need(&self, acl: &AclBinding) -> bool {
        self.match_any(&acl.pattern) && !is_wider_allow(acl)
    }

    /// Whether an ACL applies to one of these resources, but is not transferred with them.
    pub(crate) fn leave_out(&self, acl: &AclBinding) -> bool {
        self.match_any(&acl.pattern) && is_wider_allow(acl)
    }

    fn match_any(&self, pattern: &ResourcePattern) -> bool {
        let names = match pattern.resource_type {
            AclResourceType::Topic => &self.topics,
            AclResourceType::Group => &self.groups,
            _ => return false,
        };
        let name = pattern.name.as_str();
        match pattern.pattern_type {
            PatternType::Literal if name == WILDCARD => !names.is_empty(),
            PatternType::Literal => names.contains(name),
            _ => names.range(name..).next().is_some_and(|it| it.starts_with(name)),
        }
    }
}

fn is_wider_allow(AclBinding { pattern, entry }: &AclBinding) -> bool {
    entry.permission_type != AclPermissionType::Deny
        && (pattern.pattern_type != PatternType::Literal || pattern.name == WILDCARD)
}

/// Whether an ALLOW gives every client all rights, as a cluster without an authorizer does.
fn allows_everything(AclBinding { entry, .. }: &AclBinding) -> bool {
    entry.principal == "User:*" && entry.host == WILDCARD && entry.operation == AclOperation::All
}

fn applies_to(acl: &AclBinding, topic: &str) -> bool {
    Resources { topics: [topic].into(), groups: BTreeSet::new() }.match_any(&acl.pattern)
}

/// The transferred topics that only the ALLOWs that are left out close to some clients.
fn closed_by_wider_allows<'t>(transfer: &Transfer<'t>) -> Vec<&'t str> {
    let is_closed = |topic: &&str| {
        let mut allows = transfer.wider_allows.iter().filter(|it| applies_to(it, topic)).peekable();
        allows.peek().is_some()
            && !allows.any(allows_everything)
            && !transfer.acls.iter().any(|it| applies_to(it, topic))
    };
    transfer.topics.keys().copied().filter(is_closed).collect()
}

pub(crate) async fn describe_acls(admin: &Admin) -> headwater_client::Result<Vec<AclBinding>> {
    let every = AclBindingFilter {
        resource_type: AclResourceType::Any,
        name: None,
        pattern_type: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    admin.describe_acls(&every).await
}

pub(super) async fn plan(
    target: &Admin,
    transfer: &Transfer<'_>,
    choices: Choices,
    change: &mut Change,
) -> Result<()> {
    if transfer.acls.is_empty() && transfer.wider_allows.is_empty() {
        return Ok(());
    }
    if choices.acls == Some(AclChoice::Skip) {
        let count = things((transfer.acls.len() + transfer.wider_allows.len()) as u64, "ACL");
        change.notes.push(format!("Left out because of --acls skip: {count}."));
        return Ok(());
    }

    let count = things(transfer.acls.len() as u64, "ACL");
    match describe_acls(target).await {
        Ok(present) => {
            let present = BTreeSet::from_iter(present);
            compare(transfer, &present, choices, change);
            check_wider_allows(transfer, &present, change);
        }
        Err(error) if error.is(ErrorCode::SecurityDisabled) => {
            let closed = closed_by_wider_allows(transfer);
            let effect = if !transfer.acls.is_empty() {
                format!("{count} cannot be created, and every client can read and write the topics")
            } else if !closed.is_empty() {
                format!(
                    "every client can read and write {}, unlike in the source",
                    some_of(&closed)
                )
            } else {
                return Ok(());
            };
            change.lacks(
                transfer.operation,
                format!("The target has no authorizer, so {effect}."),
                "Enable it, or add --acls skip.",
            );
        }
        Err(error)
            if error.is(ErrorCode::ClusterAuthorizationFailed) && transfer.acls.is_empty() =>
        {
            change.notes.extend(transfer.wider_allows.iter().map(not_copied));
        }
        Err(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => change
            .blockers
            .push(format!("The user needs ALTER on the target cluster to create {count}; {SKIP}.")),
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

pub(crate) fn not_copied(acl: &AclBinding) -> String {
    format!("Not copied, because it also covers other resources: {acl}")
}

/// Names the wider ALLOWs that the target lacks, and the topics that have no ACL without them.
fn check_wider_allows(
    transfer: &Transfer<'_>,
    present: &BTreeSet<AclBinding>,
    change: &mut Change,
) {
    let missing = transfer.wider_allows.iter().filter(|it| !present.contains(it));
    change.notes.extend(missing.map(not_copied));

    let mut topics = closed_by_wider_allows(transfer);
    topics.retain(|topic| !present.iter().any(|it| applies_to(it, topic)));
    // This is no refusal, because brokers hide the value of the setting that decides.
    if !topics.is_empty() {
        change.notes.push(format!(
            "The target has no ACL for {}, so only super users have access, or every client if the \
             brokers have allow.everyone.if.no.acl.found=true. Create the ACLs that are not copied.",
            some_of(&topics)
        ));
    }
}

fn compare(
    transfer: &Transfer<'_>,
    present: &BTreeSet<AclBinding>,
    choices: Choices,
    change: &mut Change,
) {
    let missing = BTreeSet::from_iter(transfer.acls.iter().filter(|it| !present.contains(it)));
    change.new_acls = missing.iter().copied().cloned().collect();

    // Someone has decided who may use a resource that has ACLs in the target.
    let decided = BTreeSet::from_iter(present.iter().map(|it| &it.pattern));
    let is_doubtful = |acl: &&AclBinding| {
        transfer.is_same_cluster
            || transfer.possibly_deleted_acls.contains(acl)
            || (decided.contains(&acl.pattern) && !is_operators(&acl.pattern))
    };
    let doubtful = Vec::from_iter(missing.iter().copied().filter(is_doubtful));
    if !doubtful.is_empty() && choices.acls.is_none() {
        let lines = String::from_iter(doubtful.iter().map(|acl| format!("\n  {acl}")));
        change.blockers.push(format!(
            "The target lacks {} that may have been deleted on purpose. --acls add creates the \
             missing ones, and {SKIP}:{lines}",
            things(doubtful.len() as u64, "ACL")
        ));
    }

    let wanted = BTreeSet::from_iter(&transfer.acls);
    let patterns = BTreeSet::from_iter(wanted.iter().map(|it| &it.pattern));
    let own = present.iter().filter(|it| patterns.contains(&it.pattern) && !wanted.contains(it));
    change.notes.extend(own.map(|acl| format!("The target keeps its own ACL {acl}.")));

    let stops_producers = |AclBinding { pattern, entry }: &&AclBinding| {
        pattern.resource_type == AclResourceType::Topic
            && entry.permission_type == AclPermissionType::Deny
            && entry.operation == AclOperation::Write
    };
    change.notes.extend(missing.into_iter().filter(stops_producers).map(|acl| {
        format!("If this ACL only stopped the source's producers, delete it in the target: {acl}")
    }));
}

/// Whether the user of a restore or a mirror needs ACLs on this pattern to run the command. Such
/// ACLs in the target do not show that others were deleted.
pub(crate) fn is_operators(ResourcePattern { resource_type, name, .. }: &ResourcePattern) -> bool {
    *resource_type == AclResourceType::Cluster
        || name == WILDCARD
        || name.starts_with('_')
        || name.starts_with("headwater-")
        || shared_names(*resource_type).iter().any(|it| it.trim_end_matches('*') == name)
}

#[cfg(test)]
mod tests {
    use headwater_client::admin::AccessControlEntry;
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn name(random: &mut Random) -> String {
        (0..=random.below(3)).map(|_| *random.pick(&['a', 'b'])).collect()
    }

    /// The oracle is the filter that finds the ACLs which the authorizer applies to a resource.
    #[test]
    fn a_selection_needs_its_literal_acls_and_every_deny_that_matches() {
        for seed in seeds(500) {
            let random = &mut Random::new(seed);
            let topics = Vec::from_iter((0..random.below(3)).map(|_| name(random)));
            let resources = Resources {
                topics: topics.iter().map(String::as_str).collect(),
                groups: BTreeSet::new(),
            };
            let (name, pattern_type) = match random.below(5) {
                0 => (WILDCARD.to_owned(), PatternType::Literal),
                1 | 2 => (name(random), PatternType::Literal),
                _ => (name(random), PatternType::Prefixed),
            };
            let permission_type =
                *random.pick(&[AclPermissionType::Allow, AclPermissionType::Deny]);
            let resource_type = *random.pick(&[AclResourceType::Topic, AclResourceType::Group]);
            let acl = AclBinding {
                pattern: ResourcePattern { resource_type, name, pattern_type },
                entry: AccessControlEntry {
                    principal: "User:ann".to_owned(),
                    host: WILDCARD.to_owned(),
                    operation: AclOperation::Read,
                    permission_type,
                },
            };

            let filter = |topic: &String| AclBindingFilter {
                resource_type: AclResourceType::Topic,
                name: Some(topic.clone()),
                pattern_type: match permission_type {
                    AclPermissionType::Deny => PatternType::Match,
                    _ => PatternType::Literal,
                },
                principal: None,
                host: None,
                operation: AclOperation::Any,
                permission_type,
            };
            let expected = topics.iter().any(|topic| filter(topic).matches(&acl));
            assert_eq!(resources.need(&acl), expected, "seed {seed}: {acl} for {topics:?}");

            let applies = topics.iter().any(|topic| {
                AclBindingFilter { pattern_type: PatternType::Match, ..filter(topic) }.matches(&acl)
            });
            assert_eq!(resources.leave_out(&acl), applies && !expected, "seed {seed}: {acl}");
        }
    }
}
