//! Sets and removes the SCRAM credentials of users. Kafka keeps a separate password for each
//! mechanism, whereas here a user has one password, and a new one ends all former ones.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::node::SaslMechanism;
use headwater_base::config::protection::{PROFILE, SECURED};
use headwater_client::admin::{ConfigResource, ResourceType, ScramAlteration};
use headwater_client::{Admin, Error, ErrorCode, Result};

pub const MECHANISMS: [SaslMechanism; 2] = [SaslMechanism::ScramSha256, SaslMechanism::ScramSha512];
/// The first user of a secured node, as which the nodes also authenticate to each other.
pub const ADMIN_USER: &str = "admin";
/// The user as which the services of a secured node authenticate to the brokers.
pub const SERVICES_USER: &str = "headwater-services";
/// The users that a secured node has in its configuration, for the mechanism PLAIN.
pub const NODE_USERS: [&str; 2] = [ADMIN_USER, SERVICES_USER];

const CHANGES_PER_REQUEST: usize = 1_000;
const BROKER_MECHANISM: &str = "sasl.mechanism.inter.broker.protocol";

pub type Mechanisms = BTreeSet<SaslMechanism>;

/// The first error of each user whose change has failed.
pub type Refusals = BTreeMap<String, Error>;

pub struct NewPassword {
    pub user: String,
    pub password: String,
    /// The user has exactly these afterwards.
    pub mechanisms: Mechanisms,
}

/// The mechanisms of each SCRAM user.
pub async fn users(admin: &Admin) -> Result<BTreeMap<String, Mechanisms>> {
    let described = admin.describe_user_scram_credentials(&[]).await?.into_iter();
    described
        .map(|(name, it)| Ok((name, it?.iter().filter_map(|it| it.mechanism).collect())))
        .collect()
}

/// Whether the brokers have the [`NODE_USERS`]. No request lists PLAIN users, so this recognizes
/// the settings of `start --secure` and of the Helm chart.
pub async fn has_node_users(admin: &Admin) -> Result<bool> {
    let brokers = admin.describe_cluster(false).await?.brokers;
    let names = Some(vec![PROFILE.to_owned(), BROKER_MECHANISM.to_owned()]);
    let wanted = brokers.iter().take(1).map(|it| {
        (ConfigResource::new(ResourceType::Broker, &it.broker_id.to_string()), names.clone())
    });

    let described = admin.describe_configs(wanted.collect(), false, false).await.pop();
    let entries = described.map_or(Ok(Vec::new()), |(_, entries)| entries)?;
    let is = |name: &str, value: &str| {
        entries.iter().any(|it| it.name == name && it.value.as_deref() == Some(value))
    };
    Ok(is(PROFILE, SECURED) && is(BROKER_MECHANISM, SaslMechanism::Plain.name()))
}

/// Refuses a user whose present password a SCRAM credential would leave valid.
pub async fn check_replaceable(admin: &Admin, user: &str) -> Result<()> {
    if !NODE_USERS.contains(&user) {
        return Ok(());
    }

    let (code, message) = match has_node_users(admin).await {
        Ok(false) => return Ok(()),
        Ok(true) => (
            ErrorCode::UnacceptableCredential,
            format!(
                "The password of {user} is in the configuration of the nodes, and would stay valid \
                 beside a SCRAM password. Choose another name. After `start --secure`, `headwater \
                 users rotate-admin` changes it."
            ),
        ),
        Err(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => (
            ErrorCode::ClusterAuthorizationFailed,
            format!(
                "{user} may have a password in the configuration of the nodes. You need \
                 DESCRIBE_CONFIGS on the cluster to find that out."
            ),
        ),
        Err(error) => return Err(error),
    };
    Err(Error::api(code, Some(message)))
}

/// Brokers store such a user, but reject its name in a SCRAM exchange.
fn not_ascii() -> Error {
    let message = "No client could sign in with this name, because SCRAM user names have only \
                   ASCII characters in Kafka.";
    Error::api(ErrorCode::UnacceptableCredential, Some(message.to_owned()))
}

/// Creates users or replaces their passwords. It can be repeated after a failure.
pub async fn set(admin: &Admin, passwords: &[NewPassword]) -> Result<Refusals> {
    for new in passwords {
        check_replaceable(admin, &new.user).await?;
    }
    let present = users(admin).await?;

    let (passwords, unusable): (Vec<_>, Vec<_>) =
        passwords.iter().partition(|it| it.user.is_ascii());
    let mut refusals: Refusals = unusable.iter().map(|it| (it.user.clone(), not_ascii())).collect();
    for mechanism in MECHANISMS {
        let wanted = passwords.iter().filter(|it| it.mechanisms.contains(&mechanism));
        let upserts = wanted.map(|it| ScramAlteration::upsert(&it.user, mechanism, &it.password));
        alter(admin, upserts.collect(), &mut refusals).await?;
    }

    // A user whose new password was refused keeps the former one.
    let accepted = passwords.iter().filter(|it| !refusals.contains_key(&it.user));
    let former = accepted.flat_map(|new| {
        let others = present.get(&new.user).into_iter().flat_map(|it| it - &new.mechanisms);
        others.map(|mechanism| (&*new.user, mechanism))
    });
    let former = Vec::from_iter(former);
    refusals.extend(remove(admin, &former).await?);
    Ok(refusals)
}

/// Removes credentials. One that does not exist counts as removed.
pub async fn remove(admin: &Admin, credentials: &[(&str, SaslMechanism)]) -> Result<Refusals> {
    let mut refusals = Refusals::new();

    for mechanism in MECHANISMS {
        let wanted = credentials.iter().filter(|it| it.1 == mechanism);
        let deletions = wanted.map(|(user, _)| ScramAlteration::delete(user, mechanism));
        alter(admin, deletions.collect(), &mut refusals).await?;
    }
    Ok(refusals)
}

/// The outcome of [`set`] or [`remove`] for a single user.
pub fn only(mut refusals: Refusals) -> Result<()> {
    refusals.pop_first().map_or(Ok(()), |(_, error)| Err(error))
}

/// The alterations must have one mechanism, because a request may change each user only once.
async fn alter(
    admin: &Admin,
    alterations: Vec<ScramAlteration>,
    refusals: &mut Refusals,
) -> Result<()> {
    for batch in alterations.chunks(CHANGES_PER_REQUEST) {
        for (user, outcome) in admin.alter_user_scram_credentials(batch.to_vec()).await? {
            if let Some(error) = outcome.err().filter(|it| !it.is(ErrorCode::ResourceNotFound)) {
                refusals.entry(user).or_insert(error);
            }
        }
    }
    Ok(())
}
