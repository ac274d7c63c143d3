//! DescribeUserScramCredentials (key 50), version 0 (KIP-554): the users that have SCRAM
//! credentials (`ScramImage.describe`).

use std::collections::BTreeMap;

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_controller::java_hash_map;
use headwater_metadata::Image;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_user_scram_credentials_request::DescribeUserScramCredentialsRequest;
use headwater_protocol::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResponse, DescribeUserScramCredentialsResult,
};

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row =
    Row { key: ApiKey::DescribeUserScramCredentials, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeUserScramCredentialsRequest = request.decode(body)?;
    if !request.allows(AclOperation::Describe, Resource::Cluster) {
        return Ok(request.answerer.now(&unauthorized(&message)));
    }
    let image = request.server.image();
    // Count how often the request names each user, to detect duplicates.
    let mut users: BTreeMap<&str, usize> = BTreeMap::new();
    let asked = message.users.as_deref().unwrap_or_default();
    asked.iter().for_each(|user| *users.entry(&user.name).or_default() += 1);
    if users.is_empty() {
        users = image.scram.iter().map(|((_, user), _)| (user.as_str(), 1)).collect();
    }
    let order = java_hash_map::order(users.keys().copied().collect());
    let results = order.into_iter().map(|user| describe(&image, user, users[user] > 1)).collect();
    Ok(request.answerer.now(&DescribeUserScramCredentialsResponse {
        results,
        ..DescribeUserScramCredentialsResponse::default()
    }))
}

/// Builds the response for an unauthorized client. As in Kafka, it repeats the authorization error
/// for each requested user, without the user name.
fn unauthorized(
    message: &DescribeUserScramCredentialsRequest,
) -> DescribeUserScramCredentialsResponse {
    let error_code = Resource::Cluster.authorization_error().code();
    let result = DescribeUserScramCredentialsResult { error_code, ..Default::default() };
    let results = vec![result; message.users.as_ref().map_or(0, Vec::len)];
    DescribeUserScramCredentialsResponse { error_code, results, ..Default::default() }
}

fn describe(image: &Image, user: &str, is_repeated: bool) -> DescribeUserScramCredentialsResult {
    let failed = |code: ErrorCode, message: &str| DescribeUserScramCredentialsResult {
        user: user.to_owned(),
        error_code: code.code(),
        error_message: Some(format!("{message}{user}")),
        credential_infos: Vec::new(),
    };
    if is_repeated {
        let message =
            "Cannot describe SCRAM credentials for the same user twice in a single request: ";
        return failed(ErrorCode::DuplicateResource, message);
    }
    let stored = [1, 2]
        .into_iter()
        .filter_map(|mechanism| Some((mechanism, image.scram.of(mechanism, user)?)));
    let credential_infos: Vec<CredentialInfo> = stored
        .map(|(mechanism, it)| CredentialInfo { mechanism, iterations: it.iterations })
        .collect();
    if credential_infos.is_empty() {
        let message = "Attempt to describe a user credential that does not exist: ";
        return failed(ErrorCode::ResourceNotFound, message);
    }
    let user = user.to_owned();
    DescribeUserScramCredentialsResult {
        user,
        credential_infos,
        ..DescribeUserScramCredentialsResult::default()
    }
}
