//! CreateAcls (key 30), versions 1 to 3 (`AclApis.handleCreateAcls`).
//!
//! This handler validates the ACLs and passes the valid ones to the controller, which creates them
//! (`headwater_controller`, `create_acls.rs`).

use headwater_base::ErrorCode;
use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, CLUSTER_NAME,
    PatternType, ResourcePattern,
};
use headwater_controller::{ApiError, CreateAcls};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_protocol::messages::create_acls_response::{AclCreationResult, CreateAclsResponse};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::CreateAcls, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: CreateAclsRequest = request.decode(body)?;
    let codes = |it: &AclCreation| {
        [it.resource_type, it.resource_pattern_type, it.operation, it.permission_type]
    };
    if message.creations.iter().any(|creation| codes(creation).contains(&0)) {
        return Err(request.malformed("an ACL has an unknown element"));
    }

    let count = message.creations.len();
    if let Err(error) = check(request, &message) {
        return Ok(request.answerer.now(&response(vec![Err(error); count])));
    }

    let acls: Vec<AclBinding> = message.creations.into_iter().map(binding).collect();
    let checked: Vec<Result<(), ApiError>> = acls.iter().map(check_name).collect();
    let valid =
        acls.into_iter().zip(&checked).filter(|(_, result)| result.is_ok()).map(|(acl, _)| acl);
    let operation = CreateAcls(valid.collect());

    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(operation, None).await {
            Ok(created) => {
                let mut created = created.into_iter();
                let result = |checked: Result<(), ApiError>| {
                    checked.and_then(|()| created.next().unwrap_or(Ok(())))
                };
                response(checked.into_iter().map(result).collect())
            }
            Err(error) => response(vec![Err(error); count]),
        }
    }))
}

/// Checks for errors that fail the whole request.
fn check(request: &ControllerRequest<'_>, message: &CreateAclsRequest) -> Result<(), ApiError> {
    request.check_cluster(AclOperation::Alter)?;
    if !request.server.authorizer.has_acls() {
        return Err(ApiError::new(ErrorCode::SecurityDisabled, "No Authorizer is configured."));
    }
    // ANY and MATCH are valid only in filters; Kafka fails to construct an ACL from them.
    let is_filter = |it: &AclCreation| {
        it.resource_type == AclResourceType::Any.code()
            || [PatternType::Any.code(), PatternType::Match.code()]
                .contains(&it.resource_pattern_type)
            || it.operation == AclOperation::Any.code()
            || it.permission_type == AclPermissionType::Any.code()
    };
    match message.creations.iter().any(is_filter) {
        true => Err(ApiError::of(ErrorCode::UnknownServerError)),
        false => Ok(()),
    }
}

fn binding(creation: AclCreation) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::of(creation.resource_type),
            name: creation.resource_name,
            pattern_type: PatternType::of(creation.resource_pattern_type),
        },
        entry: AccessControlEntry {
            principal: creation.principal,
            host: creation.host,
            operation: AclOperation::of(creation.operation),
            permission_type: AclPermissionType::of(creation.permission_type),
        },
    }
}

fn check_name(acl: &AclBinding) -> Result<(), ApiError> {
    let ResourcePattern { resource_type, name, .. } = &acl.pattern;
    let invalid = |message: String| Err(ApiError::new(ErrorCode::InvalidRequest, message));
    if *resource_type == AclResourceType::Cluster && name != CLUSTER_NAME {
        return invalid(format!("The only valid name for the CLUSTER resource is {CLUSTER_NAME}"));
    }
    if name.is_empty() {
        return invalid("Invalid empty resource name".to_owned());
    }
    Ok(())
}

fn response(results: Vec<Result<(), ApiError>>) -> CreateAclsResponse {
    let result = |result: Result<(), ApiError>| match result {
        Ok(()) => AclCreationResult::default(),
        Err(error) => {
            AclCreationResult { error_code: error.code.code(), error_message: error.message }
        }
    };
    CreateAclsResponse { throttle_time_ms: 0, results: results.into_iter().map(result).collect() }
}
