//! The settings, and the schema that they select.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConfigDef, ConnectError, Properties, Result, Setting, Validator};
use headwater_connector_api::{Context, Problem};
use headwater_registry_converters::AvroDatumReader;
use serde_json::Value as Json;

use crate::generator::Generator;
use crate::schema;

const QUICKSTART: &str = "quickstart";
const SCHEMA_TEXT: &str = "schema.string";
const SCHEMA_FILE: &str = "schema.filename";
const KEY_FIELD: &str = "schema.keyfield";
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The name, the key field and the schema of each quickstart.
pub(crate) const QUICKSTARTS: [(&str, &str, &str); 8] = [
    ("clickstream", "ip", include_str!("../quickstarts/clickstream.avsc")),
    ("clickstream_codes", "code", include_str!("../quickstarts/clickstream_codes.avsc")),
    ("clickstream_users", "user_id", include_str!("../quickstarts/clickstream_users.avsc")),
    ("orders", "orderid", include_str!("../quickstarts/orders.avsc")),
    ("pageviews", "viewtime", include_str!("../quickstarts/pageviews.avsc")),
    ("ratings", "rating_id", include_str!("../quickstarts/ratings.avsc")),
    ("stock_trades", "symbol", include_str!("../quickstarts/stock_trades.avsc")),
    ("users", "userid", include_str!("../quickstarts/users.avsc")),
];

pub(crate) fn config_def() -> ConfigDef {
    ConfigDef::new()
        .group("Records")
        .define(
            Setting::string("kafka.topic")
                .required()
                .validator(Validator::NonEmpty)
                .doc("The topic to write to."),
        )
        .define(Setting::string(QUICKSTART).high().doc(format!("A built-in schema: {}.", quickstart_names())))
        .define(Setting::string(SCHEMA_TEXT).doc("An Avro schema with arg.properties."))
        .define(Setting::string(SCHEMA_FILE).doc("A file with such a schema."))
        .define(Setting::string(KEY_FIELD).doc("The field that is also the key."))
        .define(
            Setting::int("max.interval")
                .default(500)
                .doc("The longest pause before a record, in milliseconds."),
        )
        .define(
            Setting::long("iterations").default(-1).doc("The records of each task; no limit if less than 1."),
        )
        .define(Setting::long("random.seed").low().doc("Makes the records reproducible."))
        .ignore(&["generate.timeout"])
}

fn quickstart_names() -> String {
    QUICKSTARTS.map(|(name, ..)| name).join(", ")
}

pub(crate) struct Settings {
    pub topic: Arc<str>,
    pub generator: Generator,
    pub reader: AvroDatumReader,
    /// The index of the key among the fields.
    pub key_field: Option<usize>,
    pub max_interval: Duration,
    pub iterations: i64,
    pub seed: Option<i64>,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config =
            config_def().parse(properties).map_err(|error| Problem::error(QUICKSTART, error.message()))?;
        let given =
            [QUICKSTART, SCHEMA_TEXT, SCHEMA_FILE].map(|name| Some((name, config.optional_string(name)?)));
        let [(source, value)] = Vec::from_iter(given.into_iter().flatten())[..] else {
            return Err(Problem::error(
                QUICKSTART,
                format!("Set exactly one of {QUICKSTART}, {SCHEMA_TEXT} and {SCHEMA_FILE}."),
            ));
        };
        let invalid = |error: ConnectError| Problem::error(source, format!("Invalid {source}: {error}"));
        let (text, default_key) = match source {
            QUICKSTART => quickstart(value).map_err(invalid)?,
            SCHEMA_FILE => (read_file(value, context).map_err(invalid)?, None),
            _ => (value.to_owned(), None),
        };
        let text = text.trim_start_matches('\u{feff}');
        let json: Json =
            serde_json::from_str(text).map_err(|error| invalid(ConnectError::config(error.to_string())))?;
        let find_field = |name: &str| {
            let index =
                json["fields"].as_array().and_then(|fields| fields.iter().position(|it| it["name"] == name));
            index.ok_or_else(|| {
                Problem::error(KEY_FIELD, format!("The schema has no field {name} ({KEY_FIELD})."))
            })
        };
        Ok(Self {
            topic: config.string("kafka.topic").into(),
            generator: schema::compile(&json).map_err(invalid)?,
            reader: AvroDatumReader::new(text).map_err(invalid)?,
            key_field: config.optional_string(KEY_FIELD).or(default_key).map(find_field).transpose()?,
            max_interval: Duration::from_millis(config.long("max.interval").try_into().unwrap_or(0)),
            iterations: Some(config.long("iterations")).filter(|count| *count > 0).unwrap_or(i64::MAX),
            seed: config.optional_long("random.seed"),
        })
    }
}

fn quickstart(name: &str) -> Result<(String, Option<&'static str>)> {
    let found = QUICKSTARTS.into_iter().find(|(known, ..)| known.eq_ignore_ascii_case(name));
    let (_, key, schema) =
        found.ok_or_else(|| ConnectError::config(format!("it must be one of {}", quickstart_names())))?;
    Ok((schema.to_owned(), Some(key)))
}

fn read_file(name: &str, context: &Context) -> Result<String> {
    let path = context.allowed_path(name)?;
    let text =
        path.metadata().and_then(|metadata| match metadata.is_file() && metadata.len() <= MAX_FILE_BYTES {
            true => std::fs::read_to_string(&path),
            false => Err(std::io::Error::other("it is not a regular file of at most 1 MiB")),
        });
    text.map_err(|error| ConnectError::config(format!("cannot read {}: {error}", path.display())))
}
