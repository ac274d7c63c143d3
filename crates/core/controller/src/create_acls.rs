//! CreateAcls, key 30 (`AclControlManager.createAcls`).

use std::collections::BTreeSet;

use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
};
use headwater_base::{ErrorCode, Uuid};
use headwater_metadata::{MetadataVersion, acls};
use headwater_protocol::metadata::MetadataRecord;
use headwater_security::cidr::Cidr;

use crate::decision::{Context, Decision, MAX_RECORDS_PER_USER_OP};
use crate::error::ApiError;
use crate::random::Random;
use crate::state::Controller;

/// Adds ACLs. An ACL that already exists is not an error.
#[derive(Clone, Debug, PartialEq)]
pub struct CreateAcls(pub Vec<AclBinding>);

/// The result for each ACL.
pub type CreatedAcls = Vec<Result<(), ApiError>>;

impl Controller {
    pub(crate) fn create_acls(
        &self,
        context: &Context,
        wanted: &[AclBinding],
    ) -> Decision<CreatedAcls> {
        let mut random = Random::new(context.random);
        let results: CreatedAcls =
            wanted.iter().map(|acl| check(acl, self.metadata_version())).collect();
        let valid =
            wanted.iter().zip(&results).filter(|(_, result)| result.is_ok()).map(|(acl, _)| acl);
        let mut seen = BTreeSet::new();
        let new = valid.filter(|acl| !self.state.image.acls.contains(acl) && seen.insert(*acl));
        let records: Vec<MetadataRecord> =
            new.map(|acl| acls::record(self.fresh_acl_id(&mut random), acl).into()).collect();
        if records.len() > MAX_RECORDS_PER_USER_OP {
            let message = "Unable to perform excessively large batch operation.";
            let error = ApiError::new(ErrorCode::PolicyViolation, message);
            return Decision::answer(wanted.iter().map(|_| Err(error.clone())).collect());
        }
        Decision::atomic(records, results)
    }

    fn fresh_acl_id(&self, random: &mut Random) -> Uuid {
        loop {
            let id = random.uuid();
            if !self.state.image.acls.has_id(id) {
                return id;
            }
        }
    }
}

fn check(acl: &AclBinding, version: MetadataVersion) -> Result<(), ApiError> {
    let invalid = |message: String| Err(ApiError::new(ErrorCode::InvalidRequest, message));
    let (pattern, entry) = (&acl.pattern, &acl.entry);

    if matches!(pattern.resource_type, AclResourceType::Unknown | AclResourceType::Any) {
        return invalid(format!("Invalid resourceType {}", pattern.resource_type));
    }
    if !matches!(pattern.pattern_type, PatternType::Literal | PatternType::Prefixed) {
        return invalid(format!("Invalid patternType {}", pattern.pattern_type));
    }
    if matches!(entry.operation, AclOperation::Unknown | AclOperation::Any) {
        return invalid(format!("Invalid operation {}", entry.operation));
    }
    if !matches!(entry.permission_type, AclPermissionType::Deny | AclPermissionType::Allow) {
        return invalid(format!("Invalid permissionType {}", entry.permission_type));
    }

    if pattern.name.is_empty() {
        return invalid("Resource name should not be empty".to_owned());
    }
    if !entry.principal.contains(':') {
        return invalid(format!(
            "Could not parse principal from `{}` (no colon is present separating the principal \
             type from the principal name)",
            entry.principal
        ));
    }

    if entry.host.is_empty() {
        return invalid("Host pattern cannot be null or empty".to_owned());
    }
    if entry.host.contains('/') {
        if !version.has_cidr_acls() {
            let message =
                "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.";
            return Err(ApiError::new(ErrorCode::UnsupportedVersion, message));
        }
        if let Err(error) = entry.host.parse::<Cidr>() {
            return invalid(format!("Invalid CIDR notation '{}': {error}", entry.host));
        }
    }

    Ok(())
}
