//! DeleteAcls, key 31 (`AclControlManager.deleteAcls`).

use std::collections::BTreeSet;

use headwater_base::ErrorCode;
use headwater_base::acl::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
};
use headwater_protocol::metadata::remove_access_control_entry_record::RemoveAccessControlEntryRecord;

use crate::decision::{Decision, MAX_RECORDS_PER_USER_OP};
use crate::error::ApiError;
use crate::state::Controller;

/// Removes the ACLs that match these filters.
#[derive(Clone, Debug, PartialEq)]
pub struct DeleteAcls(pub Vec<AclBindingFilter>);

/// The ACLs that each filter matched. An ACL that matches several filters is listed under each.
pub type DeletedAcls = Vec<Result<Vec<AclBinding>, ApiError>>;

impl Controller {
    pub(crate) fn delete_acls(&self, filters: &[AclBindingFilter]) -> Decision<DeletedAcls> {
        let mut ids = BTreeSet::new();
        let results: DeletedAcls = filters
            .iter()
            .map(|filter| {
                check(filter)?;
                let taken = self.state.image.acls.iter().filter(|(_, acl)| filter.matches(acl));
                Ok(taken
                    .inspect(|(id, _)| _ = ids.insert(*id))
                    .map(|(_, acl)| acl.clone())
                    .collect())
            })
            .collect();
        if ids.len() > MAX_RECORDS_PER_USER_OP {
            // Reject the whole request, because a partial deletion could go unnoticed.
            let message = format!(
                "Cannot remove more than {MAX_RECORDS_PER_USER_OP} acls in a single delete \
                 operation."
            );
            let error = ApiError::new(ErrorCode::InvalidRequest, message);
            return Decision::answer(filters.iter().map(|_| Err(error.clone())).collect());
        }
        let records =
            ids.into_iter().map(|id| RemoveAccessControlEntryRecord { id }.into()).collect();
        Decision::atomic(records, results)
    }
}

fn check(filter: &AclBindingFilter) -> Result<(), ApiError> {
    let invalid = |message| Err(ApiError::new(ErrorCode::InvalidRequest, message));
    if filter.resource_type == AclResourceType::Unknown
        || filter.pattern_type == PatternType::Unknown
    {
        return invalid("Unknown patternFilter.");
    }
    if filter.operation == AclOperation::Unknown
        || filter.permission_type == AclPermissionType::Unknown
    {
        return invalid("Unknown entryFilter.");
    }
    Ok(())
}
