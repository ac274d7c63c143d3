//! Authorizes schema registry requests with Kafka ACLs. `docs/secure/service-access.md` lists the
//! ACLs that each operation needs.
//!
//! A subject has the ACLs of its topic. A version is also readable if a readable schema references
//! it, because that schema cannot be used without it, unless a DENY applies to its subject.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use headwater_client::ErrorCode;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_host::{AclOperation, Resource};
use headwater_subjects::{Deleted, Entry, Error, Reference, Registry, Subject, VersionSelector};

use super::call::Call;
use super::permissions::{Permission, Purpose};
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

/// The authorization checks for requests that read subjects and schemas.
impl Call {
    pub(super) async fn require_read(&self, subject: &Subject) -> Result<(), Failure> {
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
        self.require_no_denied_reference(state, subject, references).await
    }

    /// Fails if a DENY applies to a schema that these references lead to, directly or indirectly.
    pub(super) async fn require_no_denied_reference(
        &self,
        state: &Registry,
        subject: &Subject,
        references: &[Reference],
    ) -> Result<(), Failure> {
        if !self.caller.is_authenticated() {
            return Ok(());
        }
        let referenced = state.referenced_subjects(subject, references);
        self.require_no_deny(AclOperation::Describe, &Vec::from_iter(&referenced)).await
    }

    /// Authorizes the messages of a compatibility check. They name the fields of the subject's
    /// versions, including those of referenced schemas.
    pub(super) async fn require_compatibility_messages(
        &self,
        state: &Registry,
        subject: &Subject,
    ) -> Result<(), Failure> {
        let mut references = Vec::new();
        for entry in state.versions(subject, Deleted::Include).unwrap_or_default() {
            references.extend(entry.definition.references.iter().cloned());
        }
        self.require_no_denied_reference(state, subject, &references).await
    }

    /// The subject in the request path, with any alias resolved. Fails unless the caller may read
    /// the resolved subject.
    pub(super) async fn readable_subject(&self, state: &Registry) -> Result<Subject, Failure> {
        let subject = state.resolve_alias(self.scope());
        self.require_read(&subject).await.map(|()| subject)
    }

    /// The items of a list whose subjects the caller may read.
    pub(super) async fn listed<T>(
        &self,
        items: Vec<T>,
        subject: impl Fn(&T) -> &Subject,
    ) -> Result<Vec<T>, Failure> {
        self.filter(Purpose::Listing, items, subject).await
    }

    /// The items that a request needs and whose subjects the caller may read.
    async fn readable<T>(
        &self,
        items: Vec<T>,
        subject: impl Fn(&T) -> &Subject,
    ) -> Result<Vec<T>, Failure> {
        self.filter(Purpose::Access, items, subject).await
    }

    async fn filter<T>(
        &self,
        purpose: Purpose,
        items: Vec<T>,
        subject: impl Fn(&T) -> &Subject,
    ) -> Result<Vec<T>, Failure> {
        if !self.caller.is_authenticated() {
            return Ok(items);
        }

        let subjects = Vec::from_iter(items.iter().map(&subject));
        let permissions = self.permissions_for(purpose, AclOperation::Describe, &subjects).await?;
        let allowed = Vec::from_iter(permissions.into_iter().map(|it| it == Permission::Allowed));

        Ok(items.into_iter().zip(allowed).filter_map(|(item, keep)| keep.then_some(item)).collect())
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

    /// Whether a schema that the caller may read references this version, and no DENY applies to
    /// it.
    async fn is_referenced(&self, state: &Registry, entry: &Entry) -> Result<bool, Failure> {
        let dependents = Vec::from_iter(state.dependent_subjects(entry));
        if self.readable(dependents, |subject| subject).await?.is_empty() {
            return Ok(false);
        }

        let permissions = self.permissions(AclOperation::Describe, &[&entry.subject]).await?;
        Ok(!matches!(permissions[0], Permission::Denied(_)))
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
            Change::Register => return self.require(AclOperation::Write, scope).await,
            Change::Configure => AclOperation::AlterConfigs,
            Change::Delete => AclOperation::Delete,
        };
        if self.is_strict().await? {
            return self.require(operation, scope).await;
        }

        // WRITE replaces the ALLOW for the operation, but does not override a DENY of it.
        self.require(AclOperation::Write, scope).await?;
        self.require_no_deny(operation, &[scope]).await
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
        let name = match self.permissions(operation, &[subject]).await?[0] {
            Permission::Allowed => return Ok(()),
            Permission::Missing(name) | Permission::Denied(name) => name,
        };

        let has_topic =
            name != subject.unqualified() || subject.topic_before_record_name().is_some();
        let hint = if has_topic {
            ""
        } else {
            ". A subject without a topic has the topic ACLs that match its own name"
        };
        Err(self.denied(&format!("{operation} on topic {name}{hint}")))
    }

    /// Fails if a DENY applies to one of the subjects. No ALLOW is needed.
    pub(super) async fn require_no_deny(
        &self,
        operation: AclOperation,
        subjects: &[&Subject],
    ) -> Result<(), Failure> {
        for permission in self.permissions(operation, subjects).await? {
            if let Permission::Denied(name) = permission {
                return Err(self.denied(&format!("{operation} on topic {name}")));
            }
        }
        Ok(())
    }

    fn denied(&self, what: &str) -> Failure {
        Failure::http(
            StatusCode::FORBIDDEN,
            format!("User:{} is not authorized for {what}.", self.caller.name()),
        )
    }
}
