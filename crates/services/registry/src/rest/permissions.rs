//! Decides what a caller may do with a subject, from the ACLs of its topic and of its own name.
//!
//! The broker says whether the caller has a permission on a name, but not why. After a refusal, the
//! registry reads the ACLs as its own principal, to tell a DENY from a missing ALLOW and a literal
//! ACL from a prefix. These ACLs never allow what the broker has refused for both names.

use std::collections::BTreeSet;
use std::sync::Once;

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclPermissionType, AclResourceType, PatternType,
};
use headwater_host::AclOperation;
use headwater_subjects::Subject;

use super::call::Call;
use crate::failure::Failure;

const WILDCARD: &str = "*";

/// The result of authorizing an operation on a subject. A refusal has the topic name that caused
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Permission<'a> {
    Allowed,
    /// No ACL allows the operation.
    Missing(&'a str),
    /// A DENY applies.
    Denied(&'a str),
}

/// Why permissions are checked.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    /// The request needs the subjects, so a refusal is a denial in the audit log.
    Access,
    /// The refused subjects are left out of a list.
    Listing,
}

/// The topic names whose ACLs apply to a subject.
#[derive(Clone, Copy)]
enum AclNames<'a> {
    /// `T-key` or `T-value`.
    Topic(&'a str),
    /// `T-RECORD`, of the topic-record name strategy.
    Record { topic: &'a str, own: &'a str },
    /// `T-word`, which is either a record such as `hr-salary` or a shared schema such as
    /// `common-types`. An ALLOW on `T` does not cover it, but a DENY does.
    Ambiguous { topic: &'a str, own: &'a str },
    /// A subject without a topic.
    Own(&'a str),
}

impl<'a> AclNames<'a> {
    fn of(subject: &'a Subject) -> Self {
        let own = subject.unqualified();
        if let Some(topic) = subject.topic() {
            return Self::Topic(topic);
        }
        if let Some(topic) = subject.topic_before_record_name() {
            return Self::Record { topic, own };
        }

        match own.rsplit_once('-') {
            Some((topic, word)) if is_topic_name(topic) && !word.contains(['.', '/']) => {
                Self::Ambiguous { topic, own }
            }
            _ => Self::Own(own),
        }
    }

    /// The topics whose DENY applies to a subject that names no topic for certain. The title of a
    /// JSON Schema can be any text, so `hr-salary-changed` may belong to `hr` or to `hr-salary`.
    /// So may `hr-salary-Changed`, whose last word is a record name without a namespace.
    fn possible_topics(self) -> impl Iterator<Item = &'a str> {
        let own = match self {
            Self::Own(own) | Self::Ambiguous { own, .. } => own,
            Self::Record { topic, own } if !own[topic.len()..].contains('.') => topic,
            Self::Topic(_) | Self::Record { .. } => "",
        };
        own.match_indices('-').map(move |(at, _)| &own[..at]).filter(|it| is_topic_name(it))
    }

    /// The names on which the broker must be asked for the caller's permission.
    fn to_check(self, operation: AclOperation) -> Vec<&'a str> {
        match self {
            Self::Topic(topic) => vec![topic],
            Self::Record { topic, own } => self.possible_topics().chain([topic, own]).collect(),
            Self::Own(own) | Self::Ambiguous { own, .. } => {
                let is_change = operation != AclOperation::Describe;
                self.possible_topics().chain(is_change.then_some(own)).collect()
            }
        }
    }
}

fn is_topic_name(name: &str) -> bool {
    (1..=249).contains(&name.len())
        && name.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it))
}

fn is_wildcard(acl: &AclBinding) -> bool {
    acl.pattern.pattern_type == PatternType::Literal && acl.pattern.name == WILDCARD
}

fn matches_name(acl: &AclBinding, name: &str) -> bool {
    match acl.pattern.pattern_type {
        PatternType::Prefixed => name.starts_with(&acl.pattern.name),
        _ => is_wildcard(acl) || acl.pattern.name == name,
    }
}

/// What the cluster reports about one caller and one operation.
struct Facts<'a> {
    operation: AclOperation,
    /// The names on which the broker allows the operation.
    allowed: BTreeSet<&'a str>,
    /// The topic ACLs of the caller and the caller's groups, for any host.
    acls: Vec<AclBinding>,
    /// The topics that exist, among those whose existence matters.
    existing: BTreeSet<String>,
    /// The topics among those that the registry itself may not describe.
    hidden: BTreeSet<String>,
}

impl Facts<'_> {
    fn decide<'a>(&self, names: AclNames<'a>) -> Permission<'a> {
        use Permission::{Allowed, Denied, Missing};

        let is_read = self.operation == AclOperation::Describe;
        let allows = |name: &str| self.allowed.contains(name);

        let is_certain = matches!(names, AclNames::Record { topic, .. } if self.may_exist(topic));
        if !is_certain && let Some(topic) = self.denied_possible_topic(names) {
            return Denied(topic);
        }

        match names {
            AclNames::Own(_) if is_read => Allowed,
            AclNames::Topic(name) | AclNames::Own(name) if allows(name) => Allowed,
            AclNames::Topic(name) | AclNames::Own(name) if self.denies(name) => Denied(name),
            AclNames::Topic(name) | AclNames::Own(name) => Missing(name),

            AclNames::Record { topic, .. } if self.denies(topic) => Denied(topic),
            AclNames::Record { own, .. } if self.denies(own) => Denied(own),
            AclNames::Record { topic, .. } if allows(topic) => Allowed,
            AclNames::Record { topic, own } => {
                // Require an ALLOW that does not match the topic. One that matches it has been
                // overridden there, even if the registry cannot see by what.
                let is_granted = self.has_literal_grant(own)
                    || !self.may_exist(topic)
                        && self.grants(own).any(|acl| !matches_name(acl, topic));
                if allows(own) && is_granted { Allowed } else { Missing(topic) }
            }

            AclNames::Ambiguous { .. } if is_read => Allowed,
            AclNames::Ambiguous { own, .. } if !allows(own) => self.decide(AclNames::Own(own)),
            AclNames::Ambiguous { topic, own } => {
                let is_foreign = self.existing.contains(topic) && !self.has_literal_grant(own);
                if is_foreign { Missing(topic) } else { Allowed }
            }
        }
    }

    fn denied_possible_topic<'a>(&self, names: AclNames<'a>) -> Option<&'a str> {
        names.possible_topics().find(|it| self.denies(it))
    }

    fn may_exist(&self, topic: &str) -> bool {
        self.existing.contains(topic) || self.hidden.contains(topic)
    }

    /// Whether the broker refuses `name`, and a DENY explains that.
    fn denies(&self, name: &str) -> bool {
        // Every operation also needs DESCRIBE.
        let operations = [self.operation, AclOperation::Describe, AclOperation::All];

        // The registry does not know which address the broker sees, so a DENY for any host counts.
        // The exception is one on all topics, which leaves nothing allowed where it applies.
        let applies = |acl: &AclBinding| {
            acl.entry.permission_type == AclPermissionType::Deny
                && operations.contains(&acl.entry.operation)
                && matches_name(acl, name)
                && (acl.entry.host == WILDCARD || !is_wildcard(acl))
        };
        !self.allowed.contains(name) && self.acls.iter().any(applies)
    }

    /// The ALLOW ACLs for the operation on `name`.
    fn grants(&self, name: &str) -> impl Iterator<Item = &AclBinding> {
        use AclOperation::{All, Alter, Delete, Describe, Read, Write};

        self.acls.iter().filter(move |acl| {
            let named = acl.entry.operation;
            let is_implied =
                self.operation == Describe && matches!(named, Read | Write | Delete | Alter);
            acl.entry.permission_type == AclPermissionType::Allow
                && (named == self.operation || named == All || is_implied)
                && matches_name(acl, name)
        })
    }

    fn has_literal_grant(&self, name: &str) -> bool {
        self.grants(name)
            .any(|acl| acl.pattern.pattern_type == PatternType::Literal && !is_wildcard(acl))
    }
}

impl Call {
    /// Authorizes an operation on each of the subjects. DESCRIBE stands for reading.
    pub(super) async fn permissions<'a>(
        &self,
        operation: AclOperation,
        subjects: &[&'a Subject],
    ) -> Result<Vec<Permission<'a>>, Failure> {
        self.permissions_for(Purpose::Access, operation, subjects).await
    }

    pub(super) async fn permissions_for<'a>(
        &self,
        purpose: Purpose,
        operation: AclOperation,
        subjects: &[&'a Subject],
    ) -> Result<Vec<Permission<'a>>, Failure> {
        if !self.caller.is_authenticated() {
            return Ok(vec![Permission::Allowed; subjects.len()]);
        }

        let subjects = Vec::from_iter(subjects.iter().copied().map(AclNames::of));
        let names = BTreeSet::from_iter(subjects.iter().flat_map(|it| it.to_check(operation)));
        let names = Vec::from_iter(names);
        let own = self.instance.context.clients();
        let answers = match purpose {
            Purpose::Access => self.caller.may_on_topics(operation, &names).await?,
            Purpose::Listing => self.caller.may_on_listed_topics(operation, &names, own).await?,
        };

        let mut allowed = BTreeSet::new();
        let mut refused = Vec::new();
        for (name, is_allowed) in names.into_iter().zip(answers) {
            if is_allowed {
                allowed.insert(name);
            } else {
                refused.push(name);
            }
        }

        // A topic's existence matters where the subject's own name is allowed without it.
        let mut topics = BTreeSet::new();
        for names in &subjects {
            if let AclNames::Record { topic, own } | AclNames::Ambiguous { topic, own } = *names
                && allowed.contains(own)
                && !allowed.contains(topic)
            {
                topics.insert(topic.to_owned());
            }
        }

        let acls = self.caller_acls(&refused).await?;
        let mut facts =
            Facts { operation, allowed, acls, existing: BTreeSet::new(), hidden: BTreeSet::new() };

        // It also decides whether a DENY on a shorter name reaches a record's subject.
        for names in &subjects {
            if let AclNames::Record { topic, .. } = *names
                && facts.denied_possible_topic(*names).is_some()
            {
                topics.insert(topic.to_owned());
            }
        }
        self.find_topics(Vec::from_iter(topics), &mut facts).await?;

        Ok(subjects.into_iter().map(|names| facts.decide(names)).collect())
    }

    /// Reads the caller's topic ACLs, unless the broker has refused nothing.
    async fn caller_acls(&self, refused: &[&str]) -> Result<Vec<AclBinding>, Failure> {
        if refused.is_empty() {
            return Ok(Vec::new());
        }

        let mut principals = vec![format!("User:{}", self.caller.name()), "User:*".to_owned()];
        let groups = self.caller.groups();
        principals.extend(groups.iter().map(|group| format!("Group:{group}")));

        // A filter takes one principal. A token can list hundreds of groups, so read all ACLs then.
        let filtered: Vec<Option<String>> = match groups {
            [] => principals.iter().cloned().map(Some).collect(),
            _ => vec![None],
        };

        let admin = self.instance.context.clients().admin()?;
        let mut acls = Vec::new();
        for principal in filtered {
            let filter = AclBindingFilter {
                resource_type: AclResourceType::Topic,
                name: None,
                pattern_type: PatternType::Any,
                principal,
                host: None,
                operation: AclOperation::Any,
                permission_type: AclPermissionType::Any,
            };
            match admin.run(async move |admin| admin.describe_acls(&filter).await).await? {
                Err(error) if error.is(ErrorCode::SecurityDisabled) => break,
                Err(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => {
                    warn_of_unreadable_acls();
                    break;
                }
                described => acls.extend(described?),
            }
        }

        acls.retain(|acl| principals.contains(&acl.entry.principal));
        Ok(acls)
    }

    /// Records in `facts` which of the topics exist.
    async fn find_topics(&self, topics: Vec<String>, facts: &mut Facts<'_>) -> Result<(), Failure> {
        if topics.is_empty() {
            return Ok(());
        }

        let admin = self.instance.context.clients().admin()?;
        let described =
            admin.run(async move |admin| admin.describe_topics(&topics).await).await??;
        for (topic, description) in described {
            match description {
                Ok(_) => facts.existing.insert(topic),
                Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => {
                    facts.hidden.insert(topic)
                }
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => continue,
                Err(error) if error.is(ErrorCode::InvalidTopicException) => continue,
                Err(error) => return Err(error.into()),
            };
        }
        Ok(())
    }
}

fn warn_of_unreadable_acls() {
    static WARNING: Once = Once::new();
    WARNING.call_once(|| {
        tracing::warn!(
            "the Schema Registry cannot read the ACLs, so it treats a DENY like a missing ALLOW \
             and ignores ACLs on the name of a TOPIC-RECORD subject; give its principal DESCRIBE \
             on the cluster"
        );
    });
}
