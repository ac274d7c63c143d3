//! The `connection.*` settings that the JDBC sink and source connectors share.

use headwater_connect_data::{
    ConfigProblem, ConnectError, FromSetting, Properties, RawValue, Secret, Setting, Validator,
    settings,
};
use headwater_connector_api::{Context, Problem};
use headwater_database::Database;
use jiff::tz::TimeZone;

pub(crate) const URL: &str = "connection.url";

/// The `connection.*` settings with which the Java JDBC connectors tune their connection pools and
/// retries. Any other `connection.*` setting is a database driver property.
const TUNING: [&str; 5] = [
    "connection.attempts",
    "connection.backoff.ms",
    "connection.pool.*",
    "connection.provider",
    "connection.restart.on.errors",
];

settings! {
    /// The database connection settings. Connector classes differ in whether they declare
    /// `connection.user` or `connection.username` (`user_setting`), but all accept both.
    pub(crate) struct ConnectionConfig(user_setting: &str) {
        .group("Database");
        // The JDBC URL is declared as a secret, because it may contain a password.
        /// A JDBC URL of PostgreSQL, MySQL, MariaDB or SQLite, such as
        /// jdbc:postgresql://localhost/shop.
        url: Secret = password(URL).required();
        .define(string(user_setting).high().doc("The database user."));
        user: Option<String> = external("connection.user");
        username: Option<String> = external("connection.username");
        /// The user's password.
        password: Option<Secret> = password("connection.password").high();
        /// The connector's unparsed settings, from which the database driver's properties are read.
        properties: Properties = originals();
        .define(
            password("connection.sslpassword").low().doc("The password of the client's TLS key.")
        );
        .ignore(&TUNING);
        .ignore(&["dialect.name", "confluent.*"]);
        .refuse(&["jdbc.credentials.provider.*"], "use connection.password with a config provider");
    }
}

pub(crate) fn database(config: &ConnectionConfig, context: &Context) -> Result<Database, Problem> {
    let all = config
        .properties
        .iter()
        .filter_map(|(name, value)| Some((name.strip_prefix("connection.")?, value)));
    let is_own = |name: &str| {
        let is_tuning =
            TUNING.iter().any(|it| Setting::string(*it).matches(&format!("connection.{name}")));
        is_tuning || ["url", "user", "username", "password"].contains(&name)
    };
    let driver = all.filter(|(name, value)| !is_own(name) && !value.is_empty());
    let driver: Vec<(&str, &str)> = driver.map(|(name, value)| (name, value.trim())).collect();
    let resolve = |path: &std::path::Path| context.allowed_path(path);
    let database = Database::parse_with(config.url.expose(), &driver, &resolve);
    let database =
        database.map_err(|error| Problem::error(URL, format!("Invalid {URL}: {error}")))?;
    let user = config.user.as_deref().or(config.username.as_deref());
    Ok(database.or_credentials(user, config.password.as_ref().map(Secret::expose)))
}

pub(crate) struct Zone(pub TimeZone);

impl FromSetting for Zone {
    const VALIDATOR: Option<Validator> = Some(Validator::Custom(|name| {
        TimeZone::get(name)
            .map(drop)
            .map_err(|error| ConnectError::config("Not the name of a time zone").with_source(error))
    }));

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        TimeZone::get(value.text).map(Self).map_err(|error| value.invalid(error))
    }
}
