//! Access control lists.

use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermissionType,
    AclResourceType, PatternType, ResourcePattern,
};
use headwater_macros::boxed;
use headwater_protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use headwater_protocol::messages::delete_acls_response::DeleteAclsMatchingAcl;
use headwater_protocol::messages::describe_acls_request::DescribeAclsRequest;

use super::{Admin, Each};
use crate::error::{Error, ErrorKind, Result, check_with};
use crate::net::routing::Target;

impl Admin {
    /// The ACLs that match a filter.
    ///
    /// # Errors
    /// SECURITY_DISABLED without an authorizer, a missing permission, or a timeout.
    #[boxed]
    pub async fn describe_acls(&self, filter: &AclBindingFilter) -> Result<Vec<AclBinding>> {
        let request = DescribeAclsRequest {
            resource_type_filter: filter.resource_type.code(),
            resource_name_filter: filter.name.clone(),
            pattern_type_filter: filter.pattern_type.code(),
            principal_filter: filter.principal.clone(),
            host_filter: filter.host.clone(),
            operation: filter.operation.code(),
            permission_type: filter.permission_type.code(),
        };
        let response = self.call(&Target::Any, &request).await?;
        check_with(response.error_code, response.error_message.as_deref())?;
        let mut acls = Vec::new();
        for resource in response.resources {
            let pattern =
                pattern(resource.resource_type, resource.resource_name, resource.pattern_type);
            acls.extend(resource.acls.into_iter().map(|acl| AclBinding {
                pattern: pattern.clone(),
                entry: entry(acl.principal, acl.host, acl.operation, acl.permission_type),
            }));
        }
        Ok(acls)
    }

    /// Adds ACLs. Adding one that exists is no error.
    ///
    /// # Errors
    /// A timeout. Each ACL has its own result.
    #[boxed]
    pub async fn create_acls(&self, acls: Vec<AclBinding>) -> Result<Each<AclBinding, ()>> {
        let creation = |AclBinding { pattern, entry }: &AclBinding| AclCreation {
            resource_type: pattern.resource_type.code(),
            resource_name: pattern.name.clone(),
            resource_pattern_type: pattern.pattern_type.code(),
            principal: entry.principal.clone(),
            host: entry.host.clone(),
            operation: entry.operation.code(),
            permission_type: entry.permission_type.code(),
        };
        let request = CreateAclsRequest { creations: acls.iter().map(creation).collect() };
        let results = self.call(&Target::Any, &request).await?.results.into_iter();
        pair(
            acls,
            results.map(|result| check_with(result.error_code, result.error_message.as_deref())),
        )
    }

    /// Deletes the ACLs that match the filters. Returns for each filter the ACLs that matched it.
    ///
    /// # Errors
    /// A timeout. Each filter and each matching ACL has its own result.
    #[boxed]
    pub async fn delete_acls(
        &self,
        filters: Vec<AclBindingFilter>,
    ) -> Result<Each<AclBindingFilter, Each<AclBinding, ()>>> {
        let filter = |filter: &AclBindingFilter| DeleteAclsFilter {
            resource_type_filter: filter.resource_type.code(),
            resource_name_filter: filter.name.clone(),
            pattern_type_filter: filter.pattern_type.code(),
            principal_filter: filter.principal.clone(),
            host_filter: filter.host.clone(),
            operation: filter.operation.code(),
            permission_type: filter.permission_type.code(),
        };
        let request = DeleteAclsRequest { filters: filters.iter().map(filter).collect() };
        let results =
            self.call(&Target::Any, &request).await?.filter_results.into_iter().map(|result| {
                check_with(result.error_code, result.error_message.as_deref())?;
                Ok(result.matching_acls.into_iter().map(deleted).collect())
            });
        pair(filters, results)
    }
}

fn deleted(acl: DeleteAclsMatchingAcl) -> (AclBinding, Result<()>) {
    let binding = AclBinding {
        pattern: pattern(acl.resource_type, acl.resource_name, acl.pattern_type),
        entry: entry(acl.principal, acl.host, acl.operation, acl.permission_type),
    };
    (binding, check_with(acl.error_code, acl.error_message.as_deref()))
}

fn pattern(resource_type: i8, name: String, pattern_type: i8) -> ResourcePattern {
    ResourcePattern {
        resource_type: AclResourceType::of(resource_type),
        name,
        pattern_type: PatternType::of(pattern_type),
    }
}

fn entry(
    principal: String,
    host: String,
    operation: i8,
    permission_type: i8,
) -> AccessControlEntry {
    let operation = AclOperation::of(operation);
    let permission_type = AclPermissionType::of(permission_type);
    AccessControlEntry { principal, host, operation, permission_type }
}

/// Pairs request entries with their results by position, because ACL responses have no other
/// identifier.
fn pair<K, T>(
    keys: Vec<K>,
    results: impl ExactSizeIterator<Item = Result<T>>,
) -> Result<Each<K, T>> {
    if results.len() != keys.len() {
        let message =
            format!("the response has {} results for {} entries", results.len(), keys.len());
        return Err(Error::new(ErrorKind::Protocol, message));
    }
    Ok(keys.into_iter().zip(results).collect())
}
