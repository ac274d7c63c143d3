//! Resolves the quota that applies to a client (`ClientQuotaManager.DefaultQuotaCallback`).
//!
//! For each quota type, the first matching entity in this table that has such a quota applies:
//!
//! | user | client id | quota shared by |
//! | its own entity | its own, then the default one | all connections of the user with this client id |
//! | its own entity | – | all connections of the user |
//! | the default one | its own, then the default one | all connections of the user with this client id |
//! | the default one | – | all connections of the user |
//! | – | its own, then the default one | all connections with this client id |

use std::collections::BTreeMap;

use headwater_metadata::quotas::{QuotaEntity, QuotasImage};

/// The type of a client quota.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum QuotaKind {
    /// Produce request bytes per second.
    Produce,
    /// Fetched record bytes per second.
    Fetch,
    /// Time that requests take on the node's threads, in per cent of one thread.
    Request,
    /// Partitions created or deleted per second.
    ControllerMutation,
}

impl QuotaKind {
    pub const ALL: [QuotaKind; 4] =
        [QuotaKind::Produce, QuotaKind::Fetch, QuotaKind::Request, QuotaKind::ControllerMutation];

    /// The quota's key in the cluster metadata (`QuotaConfig`).
    #[must_use]
    pub const fn key(self) -> &'static str {
        match self {
            Self::Produce => "producer_byte_rate",
            Self::Fetch => "consumer_byte_rate",
            Self::Request => "request_percentage",
            Self::ControllerMutation => "controller_mutation_rate",
        }
    }

    /// Kafka's name in metrics (`QuotaType`).
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Produce => "Produce",
            Self::Fetch => "Fetch",
            Self::Request => "Request",
            Self::ControllerMutation => "ControllerMutation",
        }
    }
}

/// The quota that applies to a client, and the connections that share it.
#[derive(Clone, Debug, PartialEq)]
pub struct Limit {
    /// The quota's upper bound.
    pub value: f64,
    /// The user whose connections share the quota; empty if all users share it.
    pub user: String,
    /// The client id whose connections share the quota; empty if all client ids share it.
    pub client_id: String,
}

/// The user or client id of a quota entity: absent, the default, or a name.
type Part<'a> = Option<Option<&'a str>>;

fn quota(
    quotas: &QuotasImage,
    kind: QuotaKind,
    user: Part<'_>,
    client_id: Part<'_>,
) -> Option<f64> {
    let parts = [("user", user), ("client-id", client_id)];
    let named = parts
        .into_iter()
        .filter_map(|(kind, part)| Some((kind.to_owned(), part?.map(str::to_owned))));
    let entity: QuotaEntity = named.collect();
    // Ignore NaN and non-positive quotas. Kafka's controller accepts NaN, and its brokers do not
    // throttle for it.
    Some(quotas.of(&entity)?.get(kind.key())?.0).filter(|value| *value > 0.0)
}

/// The quota that applies to a user and client id; both may be empty.
#[must_use]
pub fn limit(quotas: &QuotasImage, kind: QuotaKind, user: &str, client_id: &str) -> Option<Limit> {
    let of = |user: Part<'_>, client_id: Part<'_>| quota(quotas, kind, user, client_id);
    // An empty user name or client id matches no quota entity, not even the default one.
    let default = Some(None);
    let own_user = Some(Some(user));
    let own_client = Some(Some(client_id));
    let with_client = |user: Part<'_>| of(user, own_client).or_else(|| of(user, default));
    let shared = |value: Option<f64>, user: &str, client_id: &str| {
        value.map(|value| Limit { value, user: user.to_owned(), client_id: client_id.to_owned() })
    };
    let both = |user_part: Part<'_>| {
        let value = with_client(user_part).filter(|_| !user.is_empty() && !client_id.is_empty());
        shared(value, user, client_id)
    };
    let alone =
        |user_part: Part<'_>| shared(of(user_part, None).filter(|_| !user.is_empty()), user, "");
    let of_client = || shared(with_client(None).filter(|_| !client_id.is_empty()), "", client_id);
    both(own_user)
        .or_else(|| alone(own_user))
        .or_else(|| both(default))
        .or_else(|| alone(default))
        .or_else(of_client)
}

/// The connection creation rate quotas by IP address. The key `None` is the default for all other
/// addresses.
#[must_use]
pub fn connection_rates(quotas: &QuotasImage) -> BTreeMap<Option<String>, f64> {
    let of_addresses = quotas.iter().filter_map(|(entity, values)| {
        let address = entity.get("ip")?;
        Some((address.clone(), values.get("connection_creation_rate")?.0))
    });
    of_addresses.collect()
}

#[cfg(test)]
mod tests {
    use headwater_metadata::{Changes, Image};
    use headwater_protocol::metadata::client_quota_record::{ClientQuotaRecord, EntityData};

    use super::*;

    const DEFAULT: &str = "<default>";

    /// Builds produce quotas from (user, client id, limit) tuples. An empty user or client id is
    /// omitted from the quota entity.
    fn image(quotas: &[(&str, &str, f64)]) -> QuotasImage {
        let mut image = Image::default();
        for (user, client_id, value) in quotas {
            let parts = [("user", *user), ("client-id", *client_id)];
            let entity =
                parts.into_iter().filter(|(_, name)| !name.is_empty()).map(|(kind, name)| {
                    EntityData {
                        entity_type: kind.to_owned(),
                        entity_name: Some(name.to_owned()).filter(|name| name != DEFAULT),
                    }
                });
            let entity = entity.collect();
            let key = QuotaKind::Produce.key().to_owned();
            let record = ClientQuotaRecord { entity, key, value: *value, remove: false };
            image.replay(&record.into(), &mut Changes::default()).expect("a quota");
        }
        image.quotas
    }

    fn found(quotas: &QuotasImage, user: &str, client_id: &str) -> Option<(f64, String)> {
        limit(quotas, QuotaKind::Produce, user, client_id)
            .map(|it| (it.value, format!("{}/{}", it.user, it.client_id)))
    }

    #[test]
    fn the_most_specific_quota_holds() {
        let all = [
            ("u", "c", 1.0),
            ("u", DEFAULT, 2.0),
            ("u", "", 3.0),
            (DEFAULT, "c", 4.0),
            (DEFAULT, DEFAULT, 5.0),
            (DEFAULT, "", 6.0),
            ("", "c", 7.0),
            ("", DEFAULT, 8.0),
        ];
        let shared = ["u/c", "u/c", "u/", "u/c", "u/c", "u/", "/c", "/c"];
        for (first, shared) in shared.iter().enumerate() {
            let quotas = image(&all[first..]);
            assert_eq!(
                found(&quotas, "u", "c"),
                Some((all[first].2, (*shared).to_owned())),
                "{first}"
            );
        }
        assert_eq!(found(&image(&[]), "u", "c"), None);
        assert_eq!(
            found(&image(&[("v", "c", 1.0), ("u", "d", 1.0), ("", "d", 1.0)]), "u", "c"),
            None
        );
        assert_eq!(limit(&image(&all), QuotaKind::Fetch, "u", "c"), None, "another kind");
    }
}
