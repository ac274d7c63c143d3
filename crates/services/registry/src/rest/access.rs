//! Authorizes schema registry requests with Kafka ACLs. `docs/secure/service-access.md` lists the
//! ACLs that each operation needs.
//!
//! A subject has the ACLs of its topic. A version is also readable if a readable schema references
//! it, because that schema cannot be used without it.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use headwater_client::ErrorCode;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_host::{AclOperation, Resource};
use headwater_subjects::{Entry, Error, Reference, Registry, Subject, VersionSelector};

use super::call::Call;
use crate::failure::Failure;

/// The setting that enables strict ACLs for subjects. It is a broker setting, so that all registry
/// instances agree on it, and new and upgraded clusters can differ.
const STRICT_SETTING: &str = "headwater.acl.strict.subjects";

/// The kind of change that a request makes to a subject (register, configure or delete), which
/// determines the ACL operation that it needs.
#[derive(Clone, Copy)]
pub(super) enum Change {
    Register,
    Configure,
    Delete,
}

/// The topic that a subject is named after, by the topic name or topic-record name strategy.
fn topic_of(subject: &Subject) -> Option<&str> {
    subject.topic().or_else(|| subject.topic_before_record_name())
}

/// Returns the topic names whose ACLs control access to a subject. There is always at least one
/// name, and permission on any of them is enough.
fn acl_names(subject: &Subject) -> impl Iterator<Item = &str> {
    topic_of(subject).into_iter().chain(subject.topic().is_none().then(|| subject.unqualified()))
}

/// The authorization checks for requests that read subjects and schemas.
impl Call {
    pub(super) async fn require_read(&self, subject: &Subject) -> Result<(), Failure> {
        if topic_of(subject).is_none() {
            return Ok(());
        }
        self.require(AclOperation::Describe, subject).await
    }

    /// Authorizes the result of a version lookup in `subject`. A caller that may not read the
    /// subject gets the version only if a readable schema references it; otherwise it gets the
    /// authorization error, even if the lookup failed.
    pub(super) async fn readable_version(
        &self,
        state: &Registry,
        subject: &Subject,
        found: Result<Entry, Error>,
    ) -> Result<Entry, Failure> {
        let Err(denial) = self.require_read(subject).await else { return Ok(found?) };
        match found {
            Ok(entry) if self.is_referenced(state, &entry).await? => Ok(entry),
            _ => Err(denial),
        }
    }

    /// Requires read access to all referenced schemas, because a schema's resolved form and its
    /// error messages reveal them.
    pub(super) async fn require_references(
        &self,
        state: &Registry,
        subject: &Subject,
        references: &[Reference],
    ) -> Result<(), Failure> {
        let targets: BTreeSet<(Subject, i32)> =
            references.iter().map(|it| (subject.sibling(&it.subject), it.version)).collect();
        let readable = self.readable(targets.iter().collect(), |target| &target.0).await?;
        for target @ (subject, version) in &targets {
            if readable.binary_search(&target).is_err() {
                let found =
                    state.version(subject, VersionSelector::Number(*version), true).cloned();
                self.readable_version(state, subject, found).await?;
            }
        }
        Ok(())
    }

    /// The subject in the request path, with any alias resolved. Fails unless the caller may read
    /// the resolved subject.
    pub(super) async fn readable_subject(&self, state: &Registry) -> Result<Subject, Failure> {
        let subject = state.resolve_alias(self.scope());
        self.require_read(&subject).await.map(|()| subject)
    }

    /// The items whose subjects the caller may read.
    pub(super) async fn readable<T>(
        &self,
        mut items: Vec<T>,
        subject: impl Fn(&T) -> &Subject,
    ) -> Result<Vec<T>, Failure> {
        if !self.caller.is_authenticated() {
            return Ok(items);
        }
        let mut names = BTreeSet::new();
        for restricted in items.iter().map(&subject).filter(|it| topic_of(it).is_some()) {
            names.extend(acl_names(restricted).map(str::to_owned));
        }
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let allowed = self.caller.may_on_topics(AclOperation::Describe, &names).await?;
        let is_allowed = |name: &str| names.binary_search(&name).is_ok_and(|index| allowed[index]);
        items.retain(|item| {
            topic_of(subject(item)).is_none() || acl_names(subject(item)).any(is_allowed)
        });
        Ok(items)
    }

    /// Filters the versions of one schema id or GUID to those that the caller may read. Fails if
    /// there are none.
    pub(super) async fn readable_versions(
        &self,
        state: &Registry,
        entries: Vec<Entry>,
    ) -> Result<Vec<Entry>, Failure> {
        let readable = self.readable(entries.clone(), |entry| &entry.subject).await?;
        if !readable.is_empty() {
            return Ok(readable);
        }
        for entry in entries {
            if self.is_referenced(state, &entry).await? {
                return Ok(vec![entry]);
            }
        }
        Err(self.denied("DESCRIBE on the topic of any subject of this schema"))
    }

    /// Whether a schema that the caller may read references this version.
    async fn is_referenced(&self, state: &Registry, entry: &Entry) -> Result<bool, Failure> {
        let dependents = Vec::from_iter(state.dependent_subjects(entry));
        Ok(!self.readable(dependents, |subject| subject).await?.is_empty())
    }
}

/// Authorization checks for REST requests that modify the Schema Registry.
impl Call {
    pub(super) async fn require_change(
        &self,
        change: Change,
        scope: &Subject,
    ) -> Result<(), Failure> {
        if scope.is_context() {
            return self.require_cluster_alter().await;
        }
        let operation = match change {
            Change::Configure if self.is_strict().await? => AclOperation::AlterConfigs,
            Change::Delete if self.is_strict().await? => AclOperation::Delete,
            _ => AclOperation::Write,
        };
        self.require(operation, scope).await
    }

    /// Resolves the request's subject or alias like [`Call::readable_subject`], and authorizes a
    /// change to it.
    pub(super) async fn changeable_subject(
        &self,
        change: Change,
        state: &Registry,
    ) -> Result<Subject, Failure> {
        let subject = state.resolve_alias(self.scope());
        self.require_change(change, &subject).await.map(|()| subject)
    }

    /// Requires ALTER on the cluster if a new version or alias would create a schema context or
    /// take precedence over another subject. A producer could otherwise use another context to
    /// bypass its subject's mode and compatibility level.
    pub(super) async fn require_context(
        &self,
        state: &Registry,
        subject: &Subject,
    ) -> Result<(), Failure> {
        let purpose = if state.contexts().all(|context| context != subject.context()) {
            format!("create the context '{}'", subject.context())
        } else if let Some(displaced) = state.displaced_by(subject) {
            format!("create a subject that takes precedence over '{displaced}'")
        } else {
            return Ok(());
        };
        if self.caller.may(AclOperation::Alter, Resource::Cluster).await? {
            return Ok(());
        }
        Err(self.denied(&format!("ALTER on the cluster, which is needed to {purpose}")))
    }

    pub(super) async fn require_cluster_alter(&self) -> Result<(), Failure> {
        Ok(self.caller.require(AclOperation::Alter, Resource::Cluster).await?)
    }

    /// Whether strict ACL checks apply, under which configuring or deleting a subject requires a
    /// specific ACL for that operation.
    async fn is_strict(&self) -> Result<bool, Failure> {
        let context = &self.instance.context;
        if !self.caller.is_authenticated() || context.settings().boolean("strict.acls") {
            return Ok(true);
        }
        let admin = context.clients().admin()?;
        let described = admin.run(async |admin| {
            let brokers = admin.describe_cluster(false).await?.brokers;
            let id = brokers.first().map(|broker| broker.broker_id.to_string()).unwrap_or_default();
            let wanted = (
                ConfigResource::new(ResourceType::Broker, &id),
                Some(vec![STRICT_SETTING.to_owned()]),
            );
            admin.describe_configs(vec![wanted], false, false).await.swap_remove(0).1
        });
        match described.await? {
            // Assume that strict authorization is off if its broker setting cannot be read: on an
            // external cluster, the services' principal may lack DESCRIBE_CONFIGS.
            Err(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => Ok(false),
            settings => Ok(settings?.iter().any(|it| {
                it.name == STRICT_SETTING
                    && it.value.as_ref().is_some_and(|it| it.eq_ignore_ascii_case("true"))
            })),
        }
    }

    async fn require(&self, operation: AclOperation, subject: &Subject) -> Result<(), Failure> {
        let names: Vec<&str> = acl_names(subject).collect();
        if self.caller.may_on_topics(operation, &names).await?.contains(&true) {
            return Ok(());
        }
        let hint = match topic_of(subject) {
            Some(_) => "",
            None => ". A subject without a topic has the topic ACLs that match its own name",
        };
        Err(self.denied(&format!("{operation} on topic {}{hint}", names[0])))
    }

    fn denied(&self, what: &str) -> Failure {
        Failure::http(
            StatusCode::FORBIDDEN,
            format!("User:{} is not authorized for {what}.", self.caller.name()),
        )
    }
}
