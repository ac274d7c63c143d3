//! Compares the ACLs. None is deleted, because a DENY that was added since the run must not be lost.

use std::collections::BTreeSet;

use headwater_client::ErrorCode;
use headwater_client::admin::AclBinding;

use super::comparison::{Comparison, StateKind, StatePlan};
use crate::error::{Error, Result};
use crate::planner::acls::{Resources, describe_acls, not_copied};

impl Comparison<'_> {
    /// Returns the ACLs to create.
    pub(super) async fn acls(&self, plan: &mut StatePlan) -> Result<Vec<AclBinding>> {
        let saved = BTreeSet::from_iter(self.cluster.acls.iter().cloned().map(AclBinding::from));
        let present = match describe_acls(self.admin).await {
            Ok(present) => BTreeSet::from_iter(present),
            Err(error) if error.is(ErrorCode::SecurityDisabled) => {
                return Err(Error::Refused(
                    "The cluster has no authorizer. Set authorizer.class.name on its nodes, or \
                     remove acls from --only."
                        .to_owned(),
                ));
            }
            Err(error) => return Err(Error::about("the ACLs", &error)),
        };

        let groups = self.groups();
        let resources = Resources {
            topics: self.options.topics.iter().map(String::as_str).collect(),
            groups: groups.iter().map(String::as_str).collect(),
        };
        let is_selected = |acl: &AclBinding| self.is_whole() || resources.need(acl);

        let mut missing = Vec::new();
        for acl in saved.difference(&present) {
            if is_selected(acl) {
                plan.add(StateKind::Acls, format!("ACL {acl}"), None, Some("present"));
                missing.push(acl.clone());
            } else if resources.leave_out(acl) {
                plan.notes.insert(not_copied(acl));
            }
        }

        let added =
            present.difference(&saved).filter(|it| is_selected(it) || resources.leave_out(it));
        plan.notes.extend(
            added.map(|acl| format!("The cluster keeps an ACL that the backup lacks: {acl}")),
        );
        Ok(missing)
    }
}
