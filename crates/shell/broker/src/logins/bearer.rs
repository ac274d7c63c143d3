//! Validates OAUTHBEARER tokens for one listener, and keeps the signing keys (JWKS) refreshed, like
//! Kafka's `RefreshingHttpsJwks`.
//!
//! Authentication never waits for the identity provider. A token with an unknown key is rejected
//! and triggers an early key refresh. If the provider is down at the start, the node starts without
//! keys.

use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use headwater_base::Principal;
use headwater_base::config::Value;
use headwater_base::config::node::NodeConfig;
use headwater_base::config::oauth::{Endpoint, Validation};
use headwater_base::config::protection::{PROFILE, SECURED};
use headwater_oauth::{Jwt, KeySet, UnknownGroups, Unverified};
use headwater_runtime::Runtime;
use headwater_runtime::sync::{Notify, select2};
use headwater_security::Authenticated;
use headwater_security::acl::{Groups, group};
use headwater_security::bearer::{InvalidToken, check_signed, check_unsecured};

/// The minimum interval between fetches of the OAuth signing keys (JWKS), so that clients' tokens
/// cannot trigger more frequent ones. It is also the interval for rereading a key file and for
/// retrying a failed identity provider.
const PAUSE: Duration = Duration::from_secs(5);
const RESERVED_USERS: &str = "headwater.oauth.reserved.users";
const RESERVE_PASSWORD_USERS: &str = "headwater.oauth.reserve.password.users";

/// Why a listener's token signing keys cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum JwksError {
    #[error("listener {listener}: sasl.oauthbearer.jwks.endpoint.url: {cause}")]
    Fetch { listener: String, cause: headwater_oauth::Failure },
    #[error(
        "listener {listener}: sasl.oauthbearer.jwks.endpoint.url: {url} has no key for signatures \
         that can be used: of RSA with 2048 bits and more, on P-256 or P-384, or of Ed25519"
    )]
    NoUsableKey { listener: String, url: String },
}

pub(crate) struct Validator {
    listener: String,
    validation: Validation,
    keys: ArcSwap<KeySet>,
    unknown_key: Notify,
    groups_claim: Option<String>,
    requires_groups_claim: bool,
    reserved_users: Vec<String>,
    reserves_password_users: bool,
    /// The users whose names are reserved if they have a password.
    reserved_super_users: Vec<Principal>,
}

/// The super users, if the secured profile reserves their names. It does not if the nodes use tokens
/// themselves, because they could lock each other out.
fn reserved_super_users(config: &NodeConfig) -> Vec<Principal> {
    let is = |name, wanted: &str| matches!(config.value(name), Value::Text(text) if text == wanted);
    let applies = is(PROFILE, SECURED)
        && !config.is_set(RESERVE_PASSWORD_USERS)
        && !is("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER")
        && !is("sasl.mechanism.controller.protocol", "OAUTHBEARER");

    let authorizer = config.authorizer.iter().filter(|_| applies);
    authorizer.flat_map(|it| &it.super_users).cloned().collect()
}

impl Validator {
    pub(super) fn new(listener: String, validation: Validation, config: &NodeConfig) -> Self {
        let groups_claim = match config.value("headwater.oauth.groups.claim.name") {
            Value::Text(name) if !name.is_empty() => Some(name),
            _ => None,
        };
        let reserved_users = match config.value(RESERVED_USERS) {
            Value::List(users) => users,
            _ => Vec::new(),
        };
        Self {
            listener,
            validation,
            keys: ArcSwap::default(),
            unknown_key: Notify::new(),
            groups_claim,
            requires_groups_claim: config.value("headwater.oauth.groups.claim.required")
                != Value::Boolean(false),
            reserved_users,
            reserves_password_users: config.value(RESERVE_PASSWORD_USERS) == Value::Boolean(true),
            reserved_super_users: reserved_super_users(config),
        }
    }

    /// Validates a token and returns its user and groups.
    pub(crate) fn check(
        &self,
        token: &str,
        wall_clock_ms: i64,
        has_password: impl Fn(&str) -> bool,
    ) -> Result<(Authenticated, Groups), InvalidToken> {
        let token = Jwt::parse(token).ok_or(InvalidToken::NotJwt)?;
        let client = self.validate(&token, wall_clock_ms)?;
        if self.reserved_users.contains(&client.user) {
            return Err(InvalidToken::ReservedUser { user: client.user });
        }
        let is_reserved = self.reserves_password_users
            || self.reserved_super_users.contains(&Principal::user(client.user.clone()));
        if is_reserved && has_password(&client.user) {
            return Err(InvalidToken::PasswordUser { user: client.user });
        }

        let claims = token.claims().ok_or(InvalidToken::UnreadableClaims)?;
        let is_named_by_email = matches!(
            &self.validation, Validation::Signed { claims, .. } if claims.subject_claim == "email"
        );
        if is_named_by_email && claims.is_false("email_verified") {
            return Err(InvalidToken::UnverifiedEmail { user: client.user });
        }

        let Some(name) = &self.groups_claim else { return Ok((client, Groups::new())) };
        match claims.groups(name) {
            Ok(groups) => Ok((client, groups.into_iter().map(group).collect())),
            Err(UnknownGroups::Missing) if !self.requires_groups_claim => {
                Ok((client, Groups::new()))
            }
            Err(error) => Err(error.into()),
        }
    }

    fn validate(&self, token: &Jwt<'_>, wall_clock_ms: i64) -> Result<Authenticated, InvalidToken> {
        let claims = match &self.validation {
            Validation::Unsecured(claims) => return check_unsecured(token, claims, wall_clock_ms),
            Validation::Signed { claims, .. } => claims,
        };
        let Err(unverified) = self.keys.load().verify(token) else {
            return check_signed(token, claims, wall_clock_ms);
        };
        let algorithm = token.algorithm().to_owned();
        let key = token.header.get("kid").and_then(|id| id.as_str()).unwrap_or_default().to_owned();
        Err(match unverified {
            Unverified::Algorithm => InvalidToken::UnsupportedAlgorithm { algorithm },
            Unverified::Extension => InvalidToken::CriticalExtensions,
            Unverified::Signature => InvalidToken::WrongSignature { key },
            Unverified::Key => {
                self.unknown_key.notify_one();
                InvalidToken::UnknownKey { key, algorithm }
            }
        })
    }

    /// Fetches the JWKS keys for the first time, and warns about any token checks that are
    /// disabled.
    pub(super) async fn load(&self, runtime: &Runtime) -> Result<(), JwksError> {
        let listener = &self.listener;
        let Validation::Signed { keys: endpoint, claims, .. } = &self.validation else {
            tracing::warn!(
                listener,
                "unsigned tokens are accepted: any client can claim any identity"
            );
            return Ok(());
        };

        if claims.issuer.is_none() {
            tracing::warn!(
                listener,
                "tokens of any issuer are accepted: set sasl.oauthbearer.expected.issuer"
            );
        }
        if claims.audiences.is_empty() {
            tracing::warn!(
                listener,
                "only tokens without an audience are accepted: set \
                 sasl.oauthbearer.expected.audience"
            );
        }

        // An outage of the provider must not stop clients that have passwords.
        let why = match runtime.timeout(PAUSE, KeySet::fetch(runtime, endpoint)).await {
            Ok(Ok(keys)) if keys.count() == 0 => {
                return Err(JwksError::NoUsableKey {
                    listener: listener.clone(),
                    url: endpoint.to_string(),
                });
            }
            Ok(Ok(keys)) => {
                self.keys.store(Arc::new(keys));
                return Ok(());
            }
            Ok(Err(cause)) if cause.is_permanent() => {
                return Err(JwksError::Fetch { listener: listener.clone(), cause });
            }
            Ok(Err(cause)) => cause.to_string(),
            Err(_) => format!("{endpoint}: no keys within {} s", PAUSE.as_secs()),
        };
        tracing::warn!(
            listener,
            why,
            "cannot fetch the keys of tokens; tokens are refused until the provider responds"
        );
        Ok(())
    }

    /// Periodically reloads the JWKS keys that verify OAUTHBEARER tokens. If a reload fails, the
    /// previous keys stay in use.
    pub(super) async fn follow(self: Arc<Self>, runtime: Runtime) {
        let Validation::Signed { keys: endpoint, refresh_ms, .. } = &self.validation else {
            return;
        };
        let listener = &self.listener;
        let mut failure = None;

        loop {
            runtime.sleep(PAUSE).await;
            let has_keys = self.keys.load().count() > 0;
            if failure.is_none() && has_keys && matches!(endpoint, Endpoint::Http(_)) {
                let due = runtime.sleep(Duration::from_millis(*refresh_ms).saturating_sub(PAUSE));
                select2(self.unknown_key.notified(), due).await;
            }

            let fetched = KeySet::fetch(&runtime, endpoint).await;
            // Remember the message, so that the same warning is not logged twice in a row.
            let told =
                std::mem::replace(&mut failure, fetched.as_ref().err().map(ToString::to_string));
            match fetched {
                Ok(keys) if keys != **self.keys.load() => {
                    tracing::info!(listener, keys = keys.count(), "JWKS signing keys refreshed");
                    self.keys.store(Arc::new(keys));
                }
                Err(why) if failure != told => {
                    tracing::warn!(
                        listener, %why, "cannot fetch the keys of tokens; the previous ones stay"
                    );
                }
                Ok(_) | Err(_) => {}
            }
        }
    }
}
