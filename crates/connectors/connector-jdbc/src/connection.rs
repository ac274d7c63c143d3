//! The `connection.*` settings of all three connectors.

use headwater_connect_data::{Config, ConfigDef, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use headwater_database::Database;
use jiff::tz::TimeZone;

pub(crate) const URL: &str = "connection.url";

/// The Java connectors' pools and retries. Any other `connection.*` setting is a property of the driver.
const TUNING: [&str; 5] = [
    "connection.attempts",
    "connection.backoff.ms",
    "connection.pool.*",
    "connection.provider",
    "connection.restart.on.errors",
];

/// `user` is the name of the setting for the user, which differs between the classes.
pub(crate) fn config_def(user: &str) -> ConfigDef {
    ConfigDef::new()
        .group("Database")
        // The URL may contain a password.
        .define(Setting::password(URL).required().doc(
            "A JDBC URL of PostgreSQL, MySQL, MariaDB or SQLite, such as jdbc:postgresql://localhost/shop.",
        ))
        .define(Setting::string(user).high().doc("The database user."))
        .define(Setting::password("connection.password").high().doc("The user's password."))
        .define(
            Setting::password("connection.sslpassword").low().doc("The password of the client's TLS key."),
        )
        .ignore(&TUNING)
        .ignore(&["dialect.name", "confluent.*"])
        .refuse(&["jdbc.credentials.provider.*"], "use connection.password with a config provider")
}

pub(crate) fn database(config: &Config, context: &Context) -> Result<Database, Problem> {
    let all = config.with_prefix("connection.");
    let is_own = |name: &str| {
        let is_tuning = TUNING.iter().any(|it| Setting::string(*it).matches(&format!("connection.{name}")));
        is_tuning || ["url", "user", "username", "password"].contains(&name)
    };
    let driver = all.iter().filter(|(name, value)| !is_own(name) && !value.is_empty());
    let driver: Vec<(&str, &str)> = driver.map(|(name, value)| (name.as_str(), value.trim())).collect();
    let resolve = |path: &std::path::Path| context.allowed_path(path).map_err(|error| error.to_string());
    let database = Database::parse_with(config.string(URL), &driver, &resolve);
    let database = database.map_err(|error| Problem::error(URL, format!("Invalid {URL}: {error}")))?;
    let user = config.optional_string("connection.user").or(config.optional_string("connection.username"));
    Ok(database.or_credentials(user, config.optional_string("connection.password")))
}

pub(crate) fn time_zone_setting(name: &str) -> Setting {
    let check =
        |zone: &str| TimeZone::get(zone).map(drop).map_err(|_| "Not the name of a time zone".to_owned());
    Setting::string(name)
        .default("UTC")
        .validator(Validator::Custom(check))
        .doc("The time zone of timestamp columns that have none.")
}

pub(crate) fn time_zone(config: &Config, name: &str) -> TimeZone {
    TimeZone::get(config.string(name)).expect("the setting's validator has found the zone")
}
