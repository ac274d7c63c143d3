//! DeleteAcls (key 31), versions 1 to 3 (`AclApis.handleDeleteAcls`).
//!
//! The active controller processes this request; the logic is in `delete_acls.rs` of
//! `headwater_controller`.

use headwater_base::ErrorCode;
use headwater_base::acl::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
};
use headwater_controller::{ApiError, DeleteAcls};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use headwater_protocol::messages::delete_acls_response::{
    DeleteAclsFilterResult, DeleteAclsMatchingAcl, DeleteAclsResponse,
};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::DeleteAcls, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DeleteAclsRequest = request.decode(body)?;
    let codes = |it: &DeleteAclsFilter| {
        [it.resource_type_filter, it.pattern_type_filter, it.operation, it.permission_type]
    };
    if message.filters.iter().any(|filter| codes(filter).contains(&0)) {
        return Err(request.malformed("a filter has an unknown element"));
    }
    let count = message.filters.len();
    let refused = move |error: ApiError| response(vec![Err(error); count]);
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&refused(error)));
    }
    if !request.server.authorizer.has_acls() {
        let error = ApiError::new(ErrorCode::SecurityDisabled, "No Authorizer is configured.");
        return Ok(request.answerer.now(&refused(error)));
    }
    let operation = DeleteAcls(message.filters.into_iter().map(filter).collect());
    let controller = request.controller();
    Ok(request
        .answerer
        .later(async move { controller.ask(operation, None).await.map_or_else(refused, response) }))
}

fn filter(filter: DeleteAclsFilter) -> AclBindingFilter {
    AclBindingFilter {
        resource_type: AclResourceType::of(filter.resource_type_filter),
        name: filter.resource_name_filter,
        pattern_type: PatternType::of(filter.pattern_type_filter),
        principal: filter.principal_filter,
        host: filter.host_filter,
        operation: AclOperation::of(filter.operation),
        permission_type: AclPermissionType::of(filter.permission_type),
    }
}

fn response(results: Vec<Result<Vec<AclBinding>, ApiError>>) -> DeleteAclsResponse {
    let result = |result: Result<Vec<AclBinding>, ApiError>| match result {
        Ok(acls) => DeleteAclsFilterResult {
            matching_acls: acls.into_iter().map(matching).collect(),
            ..DeleteAclsFilterResult::default()
        },
        Err(error) => DeleteAclsFilterResult {
            error_code: error.code.code(),
            error_message: error.message,
            matching_acls: Vec::new(),
        },
    };
    DeleteAclsResponse {
        throttle_time_ms: 0,
        filter_results: results.into_iter().map(result).collect(),
    }
}

fn matching(acl: AclBinding) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl {
        resource_type: acl.pattern.resource_type.code(),
        resource_name: acl.pattern.name,
        pattern_type: acl.pattern.pattern_type.code(),
        principal: acl.entry.principal,
        host: acl.entry.host,
        operation: acl.entry.operation.code(),
        permission_type: acl.entry.permission_type.code(),
        ..DeleteAclsMatchingAcl::default()
    }
}
