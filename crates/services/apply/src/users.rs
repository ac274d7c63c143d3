//! Reads and writes SCRAM credentials, ACLs and quotas.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
    QuotaEntity, QuotaEntityType, QuotaMatch,
};
use headwater_definition::plan::{Action, Change, LiveUsers};
use headwater_definition::{Authentication, Definition, Settings};
use headwater_operations::passwords::{self, Mechanisms, NewPassword, Refusals};

use crate::refusal::Refusal;
use crate::{Cluster, Error, Result};

const CHANGES_PER_REQUEST: usize = 1_000;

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

fn fail_if_refused<'a>(
    changes: impl IntoIterator<Item = &'a Change>,
    refused: &Refusals,
) -> Result<()> {
    let refusal = |change: &Change| {
        Some(Refusal::new(change, &Settings::new(), refused.get(user_name(&change.name))?))
    };
    Refusal::if_any(changes.into_iter().filter_map(refusal).collect())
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
    pub(crate) async fn mechanisms(&self) -> Result<BTreeMap<String, Mechanisms>> {
        const ATTEMPT: &str = "list the SCRAM users, which needs DESCRIBE on the cluster";

        passwords::users(&self.admin).await.map_err(Error::of_client(ATTEMPT))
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
        live.credentials = self.mechanisms().await?;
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

    /// An undeclared mechanism gets the new password too, because only `--prune` removes it.
    pub(crate) async fn set_passwords(
        &self,
        definition: &Definition,
        changes: &[(&Change, String)],
    ) -> Result<()> {
        let mut present = self.mechanisms().await?;
        let new = Vec::from_iter(changes.iter().map(|(change, password)| {
            let user = user_name(&change.name).to_owned();
            let mut mechanisms = present.remove(&user).unwrap_or_default();
            if let Authentication::Scram { mechanisms: declared, .. } =
                &definition.users[&change.name].authentication
            {
                mechanisms.extend(declared);
            }
            NewPassword { user, password: password.clone(), mechanisms }
        }));

        let refused = passwords::set(&self.admin, &new).await;
        fail_if_refused(
            changes.iter().map(|it| it.0),
            &refused.map_err(Error::of_client("set passwords"))?,
        )
    }

    pub(crate) async fn delete_credentials(&self, changes: &[Change]) -> Result<()> {
        let credentials = Vec::from_iter(changes.iter().filter_map(|change| match change.action {
            Action::DeleteCredential(mechanism) => Some((user_name(&change.name), mechanism)),
            _ => None,
        }));

        let refused = passwords::remove(&self.admin, &credentials).await;
        fail_if_refused(changes, &refused.map_err(Error::of_client("remove credentials"))?)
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
