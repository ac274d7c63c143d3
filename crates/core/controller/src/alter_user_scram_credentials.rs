//! AlterUserScramCredentials, key 51 (`ScramControlManager.alterCredentials`).
//!
//! Unlike in Kafka, deleting a user's last credential also removes the user's delegation tokens.

use headwater_base::ErrorCode;
use headwater_base::config::node::SaslMechanism;
use headwater_protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use headwater_protocol::messages::alter_user_scram_credentials_response::{
    AlterUserScramCredentialsResponse, AlterUserScramCredentialsResult,
};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::remove_user_scram_credential_record::RemoveUserScramCredentialRecord;
use headwater_protocol::metadata::user_scram_credential_record::UserScramCredentialRecord;
use headwater_security::scram;

use crate::decision::Decision;
use crate::error::ApiError;
use crate::java_hash_map;
use crate::state::Controller;

/// The SCRAM credential deletion or upsertion requested for one user, or the error that rejects it.
enum Change<'a> {
    Delete(&'a ScramCredentialDeletion),
    Upsert(&'a ScramCredentialUpsertion),
    Refused(ApiError),
}

/// The users of a request in order of first occurrence, each with its outcome.
#[derive(Default)]
struct Users<'a>(Vec<(&'a str, Change<'a>)>);

impl<'a> Users<'a> {
    /// Adds a change. A second change for the same user rejects all of that user's changes.
    fn add(&mut self, name: &'a str, checked: Result<Change<'a>, ApiError>) {
        match self.0.iter_mut().find(|(known, _)| *known == name) {
            None => self.0.push((name, checked.unwrap_or_else(Change::Refused))),
            Some((_, Change::Refused(_))) => {}
            Some((_, change)) => {
                let message = "A user credential cannot be altered twice in the same request";
                *change = Change::Refused(ApiError::new(ErrorCode::DuplicateResource, message));
            }
        }
    }

    /// The changes of one kind in Java `HashMap` order, which is the order of Kafka's response.
    fn in_order(&self, kind: impl Fn(&Change<'a>) -> bool) -> impl Iterator<Item = &Change<'a>> {
        let names =
            self.0.iter().filter(|(_, change)| kind(change)).map(|(name, _)| *name).collect();
        let order = java_hash_map::order(names);
        order
            .into_iter()
            .filter_map(|name| self.0.iter().find(|(it, _)| *it == name).map(|(_, change)| change))
    }
}

impl Controller {
    pub(crate) fn alter_user_scram_credentials(
        &self,
        request: &AlterUserScramCredentialsRequest,
    ) -> Decision<AlterUserScramCredentialsResponse> {
        let mut users = Users::default();
        for deletion in &request.deletions {
            let checked = self.check_level().and_then(|()| self.check_deletion(deletion));
            users.add(&deletion.name, checked.map(|()| Change::Delete(deletion)));
        }
        for upsertion in &request.upsertions {
            let checked = self.check_level().and_then(|()| check_upsertion(upsertion));
            users.add(&upsertion.name, checked.map(|()| Change::Upsert(upsertion)));
        }

        let mut response = AlterUserScramCredentialsResponse::default();
        let mut records: Vec<MetadataRecord> = Vec::new();
        let done = |user: &str| AlterUserScramCredentialsResult {
            user: user.to_owned(),
            error_code: ErrorCode::None.code(),
            error_message: None,
        };

        let mut deleted_users = Vec::new();
        for change in users.in_order(|change| matches!(change, Change::Delete(_))) {
            let Change::Delete(deletion) = change else { continue };
            if self.is_last_credential(deletion) {
                deleted_users.push(deletion.name.as_str());
            }
            response.results.push(done(&deletion.name));
            let name = deletion.name.clone();
            let mechanism = deletion.mechanism;
            records.push(RemoveUserScramCredentialRecord { name, mechanism }.into());
        }

        for change in users.in_order(|change| matches!(change, Change::Upsert(_))) {
            let Change::Upsert(upsertion) = change else { continue };
            response.results.push(done(&upsertion.name));
            records.extend(record(upsertion).map(MetadataRecord::from));
        }

        let names = users
            .0
            .iter()
            .filter(|(_, change)| matches!(change, Change::Refused(_)))
            .map(|(name, _)| *name);
        for name in java_hash_map::order(names.collect()) {
            let Some((_, Change::Refused(error))) = users.0.iter().find(|(it, _)| *it == name)
            else {
                continue;
            };
            response.results.push(AlterUserScramCredentialsResult {
                user: name.to_owned(),
                error_code: error.code.code(),
                error_message: error.message.clone(),
            });
        }

        let tokens = self.remove_tokens_of(&deleted_users);
        if tokens.is_empty() {
            return Decision::atomic(records, response);
        }
        // The tokens may not fit into one batch. They go first, so that none outlives its user.
        Decision::records([tokens, records].concat(), response)
    }

    fn is_last_credential(&self, deletion: &ScramCredentialDeletion) -> bool {
        let mechanisms = [SaslMechanism::ScramSha256, SaslMechanism::ScramSha512];
        let mut others = mechanisms
            .into_iter()
            .filter_map(SaslMechanism::scram_type)
            .filter(|mechanism| *mechanism != deletion.mechanism);
        others.all(|mechanism| self.state.image.scram.of(mechanism, &deletion.name).is_none())
    }

    fn check_level(&self) -> Result<(), ApiError> {
        if self.metadata_version().has_scram_credentials() {
            return Ok(());
        }
        let message = "The current metadata.version does not support SCRAM";
        Err(ApiError::new(ErrorCode::UnsupportedVersion, message))
    }

    fn check_deletion(&self, deletion: &ScramCredentialDeletion) -> Result<(), ApiError> {
        check_user(&deletion.name, deletion.mechanism)?;
        match self.state.image.scram.of(deletion.mechanism, &deletion.name) {
            Some(_) => Ok(()),
            None => Err(ApiError::new(
                ErrorCode::ResourceNotFound,
                "Attempt to delete a user credential that does not exist",
            )),
        }
    }
}

fn check_user(name: &str, mechanism: i8) -> Result<(), ApiError> {
    if name.is_empty() {
        return Err(ApiError::new(ErrorCode::UnacceptableCredential, "Username must not be empty"));
    }
    match SaslMechanism::of_scram_type(mechanism) {
        Some(_) => Ok(()),
        None => Err(ApiError::new(ErrorCode::UnsupportedSaslMechanism, "Unknown SCRAM mechanism")),
    }
}

fn check_upsertion(upsertion: &ScramCredentialUpsertion) -> Result<(), ApiError> {
    check_user(&upsertion.name, upsertion.mechanism)?;
    if upsertion.iterations < scram::MIN_ITERATIONS {
        return Err(ApiError::new(ErrorCode::UnacceptableCredential, "Too few iterations"));
    }
    if upsertion.iterations > scram::MAX_ITERATIONS {
        return Err(ApiError::new(ErrorCode::UnacceptableCredential, "Too many iterations"));
    }
    Ok(())
}

/// Builds the metadata record for a SCRAM credential. Its contents are enough to verify a client,
/// but not to authenticate as that client.
fn record(upsertion: &ScramCredentialUpsertion) -> Option<UserScramCredentialRecord> {
    let mechanism = SaslMechanism::of_scram_type(upsertion.mechanism)?;
    let credential = scram::credential(
        mechanism,
        &upsertion.salted_password,
        upsertion.salt.clone(),
        upsertion.iterations,
    );
    Some(UserScramCredentialRecord {
        name: upsertion.name.clone(),
        mechanism: upsertion.mechanism,
        salt: credential.salt,
        stored_key: credential.stored_key,
        server_key: credential.server_key,
        iterations: credential.iterations,
    })
}
