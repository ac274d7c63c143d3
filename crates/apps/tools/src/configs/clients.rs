//! Quotas of users, clients and IP addresses, and users' SCRAM credentials.

use headwater_client::Admin;

use super::{Changes, quotas, scram};
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::java::{hash_order, string_hash};
use crate::json::Json;
use crate::table::Table;

/// Whether `kind` is an entity type that has client quotas: `users`, `clients` or `ips`.
pub(super) fn has(kind: &str) -> bool {
    ["users", "clients", "ips"].contains(&kind)
}

/// Runs `--describe` for client quotas and SCRAM credentials.
pub(super) async fn describe(
    admin: &Admin,
    kinds: &[String],
    names: &[String],
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let limits = quotas::find(admin, kinds, names).await?;
    if format == Format::Kafka {
        limits.iter().for_each(|entry| console.line(quotas::line(entry)));
    }

    // Look up SCRAM credentials only for named users, because the default user entity has none.
    let users = kinds == ["users"] && !names.iter().any(String::is_empty);
    let credentials = if users { scram::find(admin, names).await? } else { Vec::new() };

    match format {
        Format::Kafka => credentials.iter().for_each(|found| console.line(scram::line(found))),
        Format::Json => {
            let limits = Json::Array(limits.iter().map(quotas::json).collect());
            let credentials = Json::Array(credentials.iter().map(scram::json).collect());
            console
                .line(Json::object([("quotas", limits), ("credentials", credentials)]).to_string());
        }
        Format::Table => {
            for entry in &limits {
                let mut table = Table::new(&["QUOTA", "VALUE"]);
                table.title(&format!("Quotas of {}", quotas::described(&entry.entity)));
                for it in &entry.values {
                    table.row([it.key.clone(), it.value.to_string()]);
                }
                table.show(console);
            }
            credentials.iter().for_each(|found| console.line(scram::line(found)));
        }
    }
    Ok(())
}

/// Runs `--alter` for client quotas and SCRAM credentials.
pub(super) async fn alter(
    admin: &Admin,
    kinds: &[String],
    names: &[String],
    changes: &Changes,
) -> Result<(), Stop> {
    let keys: Vec<&String> =
        changes.added.iter().map(|(key, _)| key).chain(&changes.deleted).collect();

    if kinds == ["ips"] {
        let unknown: Vec<&str> =
            keys.iter().filter(|key| !quotas::is_ip_key(key)).map(|key| key.as_str()).collect();
        if !unknown.is_empty() {
            return Err(refused(
                "Only connection quota configs can be added for 'ips'",
                &unknown.join(", "),
            ));
        }
        return quotas::alter(admin, kinds, names, &changes.added, &changes.deleted).await;
    }

    let of_client = kinds.iter().any(|kind| kind == "clients");
    check(changes, of_client)?;
    let credentials = keys.iter().any(|key| scram::is_mechanism(key));
    if !credentials {
        return quotas::alter(admin, kinds, names, &changes.added, &changes.deleted).await;
    }

    if names.iter().any(String::is_empty) {
        let message = "The use of --entity-default or --user-defaults is not allowed with User \
                       SCRAM Credentials using --bootstrap-server.";
        return Err(Thrown::illegal_argument(message).into());
    }
    if keys.iter().any(|key| quotas::is_client_key(key)) {
        let message = "Cannot alter both quota and SCRAM credential configs simultaneously for \
                       'users' using --bootstrap-server.";
        return Err(Thrown::illegal_argument(message).into());
    }

    let user = names.first().map_or("", String::as_str);
    scram::alter(admin, user, &changes.added, &changes.deleted).await
}

fn refused(what: &str, names: &str) -> Stop {
    Thrown::illegal_argument(format!(
        "{what} using --bootstrap-server. Unexpected config names: {names}"
    ))
    .into()
}

/// Rejects keys that are neither quotas nor, for users, SCRAM mechanisms.
fn check(changes: &Changes, of_client: bool) -> Result<(), Stop> {
    let what = |verb: &str| match of_client {
        true => format!("Only quota configs can be {verb} for 'clients'"),
        false => format!("Only quota and SCRAM credential configs can be {verb} for 'users'"),
    };

    let unexpected = |keys: Vec<&String>| -> Vec<String> {
        let mut unknown: Vec<String> = Vec::new();
        let mut mechanisms: Vec<String> = Vec::new();
        for key in keys {
            if scram::is_mechanism(key) {
                mechanisms.push(key.clone());
            } else if !quotas::is_client_key(key) {
                unknown.push(key.clone());
            }
        }
        if of_client {
            unknown.extend(mechanisms);
        }
        unknown
    };

    let added =
        hash_order(changes.added.iter().map(|(key, _)| key).collect(), |key| string_hash(key));
    let added = unexpected(added);
    if !added.is_empty() {
        return Err(refused(&what("added"), &added.join(",")));
    }

    let deleted = unexpected(changes.deleted.iter().collect());
    if !deleted.is_empty() {
        return Err(refused(&what("deleted"), &deleted.join(",")));
    }
    Ok(())
}
