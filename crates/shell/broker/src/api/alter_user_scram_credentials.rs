//! AlterUserScramCredentials (key 51), version 0 (KIP-554): sets and deletes SCRAM credentials.
//!
//! The controller validates and applies the credential changes (`alter_user_scram_credentials.rs`
//! in `headwater_controller`). The request contains only salted passwords.

use headwater_base::{AclOperation, ErrorCode};
use headwater_controller::ApiError;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;
use headwater_protocol::messages::alter_user_scram_credentials_response::{
    AlterUserScramCredentialsResponse, AlterUserScramCredentialsResult,
};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::AlterUserScramCredentials, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AlterUserScramCredentialsRequest = request.decode(body)?;
    let named = message
        .deletions
        .iter()
        .map(|it| &it.name)
        .chain(message.upsertions.iter().map(|it| &it.name));
    let mut users: Vec<String> = named.cloned().collect();
    users.sort_unstable();
    users.dedup();
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&failed(users, &error)));
    }
    let controller = request.controller();
    Ok(request.answerer.later(async move {
        match controller.ask(message, None).await {
            Ok(answer) => answer,
            Err(error) => failed(users, &error),
        }
    }))
}

/// Builds a response that repeats the error for each user, because this API has no top-level error.
fn failed(users: Vec<String>, error: &ApiError) -> AlterUserScramCredentialsResponse {
    let code = error.code;
    let result = |user| AlterUserScramCredentialsResult {
        user,
        error_code: code.code(),
        error_message: Some(
            error.message.clone().unwrap_or_else(|| ErrorCode::message(code).to_owned()),
        ),
    };
    AlterUserScramCredentialsResponse {
        throttle_time_ms: 0,
        results: users.into_iter().map(result).collect(),
    }
}
