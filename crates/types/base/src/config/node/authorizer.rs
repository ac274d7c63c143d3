//! The authorizer's settings (`StandardAuthorizer.configure`).

use std::collections::{BTreeMap, BTreeSet};

use super::Values;
use crate::Principal;
use crate::config::value::ConfigError;

/// The setting that selects the authorizer.
pub(super) const CLASS: &str = "authorizer.class.name";
/// The only supported authorizer class.
const STANDARD: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const SUPER_USERS: &str = "super.users";
const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";
/// The authorizer's own settings, which are not in Kafka's `ConfigDef`.
pub(super) const KEYS: [&str; 2] = [SUPER_USERS, ALLOW_EVERYONE];

/// The authorizer's static configuration. The ACLs are in the metadata log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuthorizerConfig {
    /// `super.users`: the principals that are allowed all operations, regardless of ACLs.
    pub super_users: BTreeSet<Principal>,
    /// `allow.everyone.if.no.acl.found`: whether a resource without ACLs is open to all principals.
    pub allow_everyone_if_no_acl_found: bool,
}

pub(super) fn read(
    values: &Values,
    texts: &BTreeMap<String, String>,
) -> Result<Option<AuthorizerConfig>, ConfigError> {
    let class = values.text(CLASS);
    match class.trim() {
        "" => return Ok(None),
        STANDARD => {}
        other => {
            return Err(ConfigError(format!(
                "{CLASS}: {other} cannot be loaded in this build, only {STANDARD}"
            )));
        }
    }
    let text = |key: &str| texts.get(key).map_or("", |text| text.trim());
    let users = text(SUPER_USERS).split(';').map(str::trim).filter(|user| !user.is_empty());
    Ok(Some(AuthorizerConfig {
        super_users: users.map(principal).collect::<Result<_, _>>()?,
        allow_everyone_if_no_acl_found: text(ALLOW_EVERYONE).eq_ignore_ascii_case("true"),
    }))
}

fn principal(text: &str) -> Result<Principal, ConfigError> {
    Principal::parse(text).ok_or_else(|| {
        ConfigError(format!(
            "expected a string in format principalType:principalName but got {text}"
        ))
    })
}
