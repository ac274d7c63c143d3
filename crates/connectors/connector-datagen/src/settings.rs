//! The datagen connector's settings, and the loading of the Avro schema that they specify: a
//! built-in quickstart, inline text or a file.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Properties, Result, settings};
use headwater_connector_api::{Context, FilePath, Problem};
use headwater_registry_converters::AvroDatumReader;
use serde_json::Value as Json;

use crate::generator::Generator;
use crate::schema;

const QUICKSTART: &str = "quickstart";
const SCHEMA_TEXT: &str = "schema.string";
const SCHEMA_FILE: &str = "schema.filename";
const KEY_FIELD: &str = "schema.keyfield";
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The built-in sample data sets that the `quickstart` setting selects. Each entry has the name,
/// the key field and the Avro schema.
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

settings! {
    pub(crate) struct DatagenConfig {
        .group("Records");
        /// The topic to write to.
        topic: Arc<str> = string("kafka.topic").required().non_empty();
        quickstart: Option<String> = string(QUICKSTART).high().doc(
            format!("A built-in schema: {}.", quickstart_names())
        );
        /// The Avro schema of the generated records, with arg.properties annotations that control
        /// the values.
        schema_text: Option<String> = string(SCHEMA_TEXT);
        /// The path of a file with the Avro schema, including arg.properties, from which records
        /// are generated.
        schema_file: Option<FilePath> = string(SCHEMA_FILE);
        /// The field that is also the key.
        key_field: Option<String> = string(KEY_FIELD);
        /// The longest pause before a record, in milliseconds.
        max_interval_ms: i32 = int("max.interval").default(500);
        /// The number of records that each task generates; no limit if less than 1.
        iterations: i64 = long("iterations").default(-1);
        /// The random seed. Setting it makes the generated records reproducible.
        seed: Option<i64> = long("random.seed").low();
        .ignore(&["generate.timeout"]);
    }
}

fn quickstart_names() -> String {
    QUICKSTARTS.map(|(name, ..)| name).join(", ")
}

pub(crate) struct Settings {
    pub topic: Arc<str>,
    pub generator: Generator,
    pub reader: AvroDatumReader,
    /// The index of the schema field whose value is used as the record key.
    pub key_field: Option<usize>,
    pub max_interval: Duration,
    pub iterations: i64,
    pub seed: Option<i64>,
}

impl Settings {
    pub fn parse(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config = DatagenConfig::declaration().parse(properties)?;
        let (source, schema) = match (config.quickstart, config.schema_text, config.schema_file) {
            (Some(name), None, None) => (QUICKSTART, quickstart(&name)),
            (None, Some(text), None) => (SCHEMA_TEXT, Ok((text, None))),
            (None, None, Some(file)) => {
                let text = headwater_text::decode(&file.read(context, MAX_FILE_BYTES)?);
                (SCHEMA_FILE, Ok((text.map_err(|error| file.invalid(error))?, None)))
            }
            _ => {
                return Err(Problem::error(
                    QUICKSTART,
                    format!("Set exactly one of {QUICKSTART}, {SCHEMA_TEXT} and {SCHEMA_FILE}."),
                ));
            }
        };

        let invalid =
            |error: ConnectError| Problem::error(source, format!("Invalid {source}: {error}"));
        let (text, default_key) = schema.map_err(invalid)?;
        let json: Json = serde_json::from_str(&text)
            .map_err(|error| invalid(ConnectError::config(error.to_string())))?;

        let find_field = |name: &str| {
            let index = json["fields"]
                .as_array()
                .and_then(|fields| fields.iter().position(|it| it["name"] == name));
            index.ok_or_else(|| {
                Problem::error(KEY_FIELD, format!("The schema has no field {name} ({KEY_FIELD})."))
            })
        };

        Ok(Self {
            topic: config.topic,
            generator: schema::compile(&json).map_err(invalid)?,
            reader: AvroDatumReader::new(&text).map_err(invalid)?,
            key_field: config.key_field.as_deref().or(default_key).map(find_field).transpose()?,
            max_interval: Duration::from_millis(config.max_interval_ms.try_into().unwrap_or(0)),
            iterations: Some(config.iterations).filter(|count| *count > 0).unwrap_or(i64::MAX),
            seed: config.seed,
        })
    }
}

fn quickstart(name: &str) -> Result<(String, Option<&'static str>)> {
    let found = QUICKSTARTS.into_iter().find(|(known, ..)| known.eq_ignore_ascii_case(name));
    let (_, key, schema) = found
        .ok_or_else(|| ConnectError::config(format!("it must be one of {}", quickstart_names())))?;
    Ok((schema.to_owned(), Some(key)))
}
