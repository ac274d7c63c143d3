//! `kafka-configs`: shows and changes configurations of topics, brokers, loggers, groups and
//! subscriptions to client metrics, quotas of users, clients and addresses, and users' SCRAM
//! credentials (`kafka.admin.ConfigCommand`).

mod clients;
mod describe;
mod options;
mod quotas;
mod scram;
mod values;

use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::config::providers;

use crate::cluster::{admin, admin_config, block_on, bootstrap_properties};
use crate::command_line::help_or_version;
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::jopt::{OptionSet, parse};

/// The settings to add and to delete.
struct Changes {
    added: Vec<(String, String)>,
    deleted: Vec<String>,
}

const INVALID_CONFIGURATION: &str = "org.apache.kafka.common.errors.InvalidConfigurationException";

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            let plain = [
                "java.lang.IllegalArgumentException",
                INVALID_CONFIGURATION,
                "org.apache.kafka.common.errors.InvalidTopicException",
            ];
            if plain.contains(&thrown.class.as_str()) || thrown.class.starts_with("joptsimple.") {
                console.error_line(thrown.text());
            } else {
                let line = arguments
                    .iter()
                    .map(|word| without_secrets(word))
                    .collect::<Vec<_>>()
                    .join(" ");
                console
                    .error_line(format!("Error while executing config command with args '{line}'"));
                console.error_line(thrown.described());
            }
            1
        }
    }
}

/// Redacts a command-line argument from its first secret value to its end. All of the rest is
/// hidden, because in an invalid command line it is unknown where the secret ends.
fn without_secrets(word: &str) -> String {
    let is_secret = |at: &usize| {
        let key =
            word[..*at].rsplit([',', '=', '[']).next().unwrap_or_default().trim().to_lowercase();
        ["scram", "password", "secret"].iter().any(|part| key.contains(part))
            || providers::is_secret(&key)
    };
    let first = word.match_indices('=').map(|(at, _)| at).find(is_secret);
    first.map_or_else(|| word.to_owned(), |at| format!("{}=[hidden]", &word[..at]))
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let options = parse(options::OPTIONS, false, &arguments)?;
    let about = "This tool helps to manipulate and describe entity config for a topic, client, \
                 user, broker, ip, client-metrics or group";
    help_or_version(console, &options, &arguments, about)?;
    options::check(console, &options)?;

    let kinds = options::types(&options)?;
    let names = options::names(&options)?;
    let properties = bootstrap_properties(
        options.value("command-config")?.as_deref(),
        options.value("bootstrap-server")?.as_deref(),
        options.value("bootstrap-controller")?.as_deref(),
    )?;
    // Parse the client configuration first, so that its errors are reported before a missing entity
    // name.
    let config = admin_config(&properties)?;
    if options.has("alter") && kinds.len() != names.len() {
        return Err(Thrown::illegal_argument(
            "An entity name must be specified for every entity type",
        )
        .into());
    }

    block_on(async |runtime| {
        let admin = admin(&runtime, config);
        let outcome = if options.has("describe") {
            show(&admin, &options, &kinds, &names, format, console).await
        } else {
            change(&admin, &options, &kinds, &names, console).await
        };
        admin.close();
        outcome
    })
}

async fn show(
    admin: &Admin,
    options: &OptionSet<'_>,
    kinds: &[String],
    names: &[String],
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let kind = kinds.first().map_or("", String::as_str);
    if clients::has(kind) {
        return clients::describe(admin, kinds, names, format, console).await;
    }
    let all = options.has("all");
    // Reject the request with `--bootstrap-controller`, because only brokers can list non-broker
    // entities.
    if options.has("bootstrap-controller")
        && !kind.starts_with("broker")
        && (!all || names.is_empty())
    {
        let message = "This Admin API is not yet supported when communicating directly with the \
                       controller quorum.";
        let thrown =
            Thrown::new("org.apache.kafka.common.errors.UnsupportedEndpointTypeException", message);
        return Err(thrown.wrapped("java.util.concurrent.ExecutionException").into());
    }
    describe::describe(admin, kind, names.first(), all, format, console).await
}

async fn change(
    admin: &Admin,
    options: &OptionSet<'_>,
    kinds: &[String],
    names: &[String],
    console: &mut Console,
) -> Result<(), Stop> {
    let kind = kinds.first().map_or("", String::as_str);
    let name = names.first().map_or("", String::as_str);
    let added = values::to_add(options)?;
    let deleted =
        options.values("delete-config")?.iter().map(|key| key.trim().to_owned()).collect();
    let changes = Changes { added, deleted };
    if clients::has(kind) {
        clients::alter(admin, kinds, names, &changes).await?;
    } else {
        alter(admin, kind, name, changes).await?;
    }
    if name.is_empty() {
        console.line(format!("Completed updating default config for {kind} in the cluster."));
    } else {
        console.line(format!("Completed updating config for {} {name}.", singular(kind)));
    }
    Ok(())
}

async fn alter(admin: &Admin, kind: &str, name: &str, changes: Changes) -> Result<(), Stop> {
    let Changes { added, deleted } = changes;
    if kind == "broker-loggers" {
        let known = describe::entries(admin, kind, name, false, true).await?;
        let unknown: Vec<&str> = deleted
            .iter()
            .chain(added.iter().map(|(key, _)| key))
            .filter(|key| !known.iter().any(|entry| entry.name == **key))
            .map(String::as_str)
            .collect();
        if !unknown.is_empty() {
            let message = format!("Invalid broker logger(s): {}", unknown.join(","));
            return Err(Thrown::new(INVALID_CONFIGURATION, message).into());
        }
    }

    if kind == "brokers" && !name.is_empty() {
        describe::broker_id(name, kind)?;
    }

    let delete =
        |name| AlterConfig { name, operation: AlterOperation::Delete, value: Some(String::new()) };
    let set =
        |(name, value)| AlterConfig { name, operation: AlterOperation::Set, value: Some(value) };
    let changes = deleted.into_iter().map(delete).chain(added.into_iter().map(set)).collect();
    let resource = ConfigResource::new(resource_type(kind), name);

    for (_, result) in admin.incremental_alter_configs(vec![(resource, changes)], false).await {
        result.map_err(|error| {
            Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
        })?;
    }
    Ok(())
}

/// The resource type for an `--entity-type` value.
fn resource_type(kind: &str) -> ResourceType {
    match kind {
        "topics" => ResourceType::Topic,
        "brokers" => ResourceType::Broker,
        "broker-loggers" => ResourceType::BrokerLogger,
        "client-metrics" => ResourceType::ClientMetrics,
        _ => ResourceType::Group,
    }
}

/// Removes the last letter of a plural entity type.
fn singular(kind: &str) -> &str {
    &kind[..kind.len() - 1]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_are_repeated_without_secrets() {
        for (word, shown) in [
            ("retention.ms=soon,a=[b,c]", "retention.ms=soon,a=[b,c]"),
            ("SCRAM-SHA-512=[iterations=1,password=x]", "SCRAM-SHA-512=[hidden]"),
            (
                "--add-config=a=1,ssl.keystore.key =x,y",
                "--add-config=a=1,ssl.keystore.key =[hidden]",
            ),
            (
                "listener.name.a.plain.sasl.jaas.config=b user_c=d",
                "listener.name.a.plain.sasl.jaas.config=[hidden]",
            ),
        ] {
            assert_eq!(without_secrets(word), shown);
        }
    }
}
