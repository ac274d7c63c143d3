//! Reads and writes SCRAM credentials, ACLs and quotas.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::node::SaslMechanism;
use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
    QuotaEntity, QuotaEntityType, QuotaMatch, ScramAlteration,
};
use headwater_definition::plan::{Action, Change, LiveUsers};
use headwater_definition::{Authentication, Definition, Settings};

use crate::refusal::Refusal;
use crate::{Cluster, Error, Result};

const CHANGES_PER_REQUEST: usize = 1_000;
/// The only mechanism that Strimzi's users have.
pub(crate) const MECHANISM: SaslMechanism = SaslMechanism::ScramSha512;

/// The user's name in a principal that has a password or quotas.
pub(crate) fn user_name(principal: &str) -> &str {
    principal.strip_prefix("User:").unwrap_or(principal)
}

/// The filter that matches only this ACL.
fn filter_of(AclBinding { pattern, entry }: &AclBinding) -> AclBindingFilter {
    AclBindingFilter {
        resource_type: pattern.resource_type,
        name: Some(pattern.name.clone()),
        pattern_type: pattern.pattern_type,
        principal: Some(entry.principal.clone()),
        host: Some(entry.host.clone()),
        operation: entry.operation,
        permission_type: entry.permission_type,
    }
}

/// Pairs changes with the outcomes that a response has in the same order.
fn refusals<'a, K, T>(
    changes: impl IntoIterator<Item = &'a Change>,
    outcomes: Vec<(K, headwater_client::Result<T>)>,
) -> Vec<Refusal> {
    let errors = changes
        .into_iter()
        .zip(outcomes)
        .filter_map(|(it, (_, outcome))| Some((it, outcome.err()?)));
    errors.map(|(change, error)| Refusal::new(change, &Settings::new(), &error)).collect()
}

impl Cluster {
    /// Returns `None` if the cluster has no authorizer.
    pub(crate) async fn acls(&self) -> Result<Option<BTreeSet<AclBinding>>> {
        let every = AclBindingFilter {
            resource_type: AclResourceType::Any,
            name: None,
            pattern_type: PatternType::Any,
            principal: None,
            host: None,
            operation: AclOperation::Any,
            permission_type: AclPermissionType::Any,
        };

        match self.admin.describe_acls(&every).await {
            Ok(acls) => Ok(Some(BTreeSet::from_iter(acls))),
            Err(error) if error.is(ErrorCode::SecurityDisabled) => Ok(None),
            Err(error) => {
                Err(Error::Client("list the ACLs, which needs DESCRIBE on the cluster", error))
            }
        }
    }

    /// The SCRAM mechanisms of each user.
    pub(crate) async fn mechanisms(&self) -> Result<BTreeMap<String, Vec<SaslMechanism>>> {
        const ATTEMPT: &str = "list the SCRAM users, which needs DESCRIBE on the cluster";

        let users = self.admin.describe_user_scram_credentials(&[]).await;
        let mut all = BTreeMap::new();
        for (name, credentials) in users.map_err(Error::of_client(ATTEMPT))? {
            let credentials = credentials.map_err(Error::of_client(ATTEMPT))?;
            all.insert(name, credentials.iter().filter_map(|it| it.mechanism).collect());
        }
        Ok(all)
    }

    /// The quotas of each named user, and the number of other entities with quotas.
    pub(crate) async fn quotas(&self) -> Result<(BTreeMap<String, BTreeMap<String, f64>>, usize)> {
        const ATTEMPT: &str = "list the quotas, which needs DESCRIBE_CONFIGS on the cluster";

        let every: &[(QuotaEntityType, QuotaMatch)] = &[];
        let all = self.admin.describe_client_quotas(every, false).await;
        let all = all.map_err(Error::of_client(ATTEMPT))?;

        let count = all.len();
        let of_users = BTreeMap::from_iter(all.into_iter().filter_map(|(mut entity, quotas)| {
            let name = entity.remove(&QuotaEntityType::User)??;
            entity.is_empty().then_some((name, quotas))
        }));
        let others = count - of_users.len();
        Ok((of_users, others))
    }

    pub(crate) async fn read_users(&self, definition: &Definition) -> Result<LiveUsers> {
        let mut live = LiveUsers { caller: self.caller.clone(), ..LiveUsers::default() };
        if definition.users.is_empty() {
            return Ok(live);
        }

        live.acls = self.acls().await?;
        live.quotas = self.quotas().await?.0;
        if definition.users.values().any(|user| user.authentication != Authentication::External) {
            let users = self.mechanisms().await?.into_iter();
            live.with_password =
                users.filter(|(_, it)| it.contains(&MECHANISM)).map(|it| it.0).collect();
        }
        Ok(live)
    }

    /// Whether the user may change ACLs and credentials. Those requests cannot be validated.
    pub(crate) async fn may_alter_cluster(&self) -> Result<bool> {
        let cluster = self.admin.describe_cluster(true).await;
        let operations = cluster
            .map_err(Error::of_client("describe the cluster"))?
            .cluster_authorized_operations;

        // A broker that does not report the operations sends the lowest number.
        Ok(operations == i32::MIN || operations & (1 << AclOperation::Alter.code()) != 0)
    }

    /// A user who also has a SCRAM-SHA-256 credential gets the password for both mechanisms, because
    /// the old one would otherwise stay valid.
    pub(crate) async fn set_passwords(&self, passwords: &[(&Change, String)]) -> Result<()> {
        let (present, other) = (self.mechanisms().await?, SaslMechanism::ScramSha256);
        let mut with_other = passwords.to_vec();
        with_other.retain(|(change, _)| {
            present.get(user_name(&change.name)).is_some_and(|it| it.contains(&other))
        });

        self.upsert_passwords(other, &with_other).await?;
        self.upsert_passwords(MECHANISM, passwords).await
    }

    async fn upsert_passwords(
        &self,
        mechanism: SaslMechanism,
        passwords: &[(&Change, String)],
    ) -> Result<()> {
        for batch in passwords.chunks(CHANGES_PER_REQUEST) {
            let upsert = |(change, password): &(&Change, String)| {
                ScramAlteration::upsert(user_name(&change.name), mechanism, password)
            };
            let outcomes =
                self.admin.alter_user_scram_credentials(batch.iter().map(upsert).collect());
            let outcomes =
                BTreeMap::from_iter(outcomes.await.map_err(Error::of_client("set passwords"))?);

            let refused = batch.iter().filter_map(|(change, _)| {
                let error = outcomes.get(user_name(&change.name))?.as_ref().err()?;
                Some(Refusal::new(change, &Settings::new(), error))
            });
            Refusal::if_any(refused.collect())?;
        }
        Ok(())
    }

    /// Creates and deletes the ACLs among `changes`.
    pub(crate) async fn write_acls(&self, changes: &[&Change]) -> Result<()> {
        let (mut created, mut deleted) = (Vec::new(), Vec::new());
        for &change in changes {
            match &change.action {
                Action::CreateAcl(acl) => created.push((change, acl)),
                Action::DeleteAcl(acl) => deleted.push((change, acl)),
                _ => {}
            }
        }

        for batch in created.chunks(CHANGES_PER_REQUEST) {
            let outcomes =
                self.admin.create_acls(batch.iter().map(|it| it.1.clone()).collect()).await;
            let outcomes = outcomes.map_err(Error::of_client("create ACLs"))?;
            Refusal::if_any(refusals(batch.iter().map(|it| it.0), outcomes))?;
        }
        for batch in deleted.chunks(CHANGES_PER_REQUEST) {
            let outcomes =
                self.admin.delete_acls(batch.iter().map(|it| filter_of(it.1)).collect()).await;
            let outcomes = outcomes.map_err(Error::of_client("delete ACLs"))?;
            Refusal::if_any(refusals(batch.iter().map(|it| it.0), outcomes))?;
        }
        Ok(())
    }

    /// Writes or validates the quotas among `changes`, and returns the refusals.
    pub(crate) async fn write_quotas(
        &self,
        changes: &[&Change],
        validate_only: bool,
    ) -> Vec<Refusal> {
        let altered = Vec::from_iter(changes.iter().filter_map(|&change| match &change.action {
            Action::AlterQuotas(edits) => Some((change, edits)),
            _ => None,
        }));

        let mut refused = Vec::new();
        for batch in altered.chunks(CHANGES_PER_REQUEST) {
            let request = batch.iter().map(|(change, edits)| {
                let name = Some(user_name(&change.name).to_owned());
                (
                    QuotaEntity::from([(QuotaEntityType::User, name)]),
                    Vec::from_iter((*edits).clone()),
                )
            });
            let outcomes = self.admin.alter_client_quotas(request.collect(), validate_only).await;
            refused.extend(refusals(batch.iter().map(|it| it.0), outcomes));
        }
        refused
    }
}
