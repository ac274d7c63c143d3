//! The settings that Debezium's connectors share, checked and parsed.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;

use headwater_connect_data::transforms::Adjustment;
use headwater_connect_data::{Config, ConnectError, Result, SchemaBuilder, Value};
use headwater_connector_api::{Context, Problem};

use crate::mappers::Mappers;
use crate::patterns::{Filter, Patterns, topic_name};

/// A setting that a connector does not define is empty.
pub struct CommonSettings {
    pub config: Config,
    pub snapshot_tables: Patterns,
    pub snapshot_queries: BTreeMap<String, String>,
    pub tables: Filter,
    pub columns: Filter,
    /// One entry for each column of `message.key.columns`, in its order.
    key_columns: Vec<Patterns>,
    pub mappers: Mappers,
    pub schema_names: Adjustment,
    pub field_names: Adjustment,
    skipped_operations: String,
}

impl CommonSettings {
    pub fn new(config: Config) -> Result<Self, Problem> {
        let adjustment = |name| Adjustment::named(config.string(name));
        if config.string("topic.prefix").is_empty() {
            return Err(invalid("topic.prefix", "It must not be empty"));
        }
        Ok(Self {
            snapshot_tables: patterns(&config, "snapshot.include.collection.list")?,
            snapshot_queries: snapshot_queries(&config)?,
            tables: filter(&config, "table")?,
            columns: filter(&config, "column")?,
            key_columns: key_columns(&config)?,
            mappers: Mappers::parse(&config)?,
            schema_names: adjustment("schema.name.adjustment.mode"),
            field_names: adjustment("field.name.adjustment.mode"),
            skipped_operations: config.string("skipped.operations").to_ascii_lowercase().replace("none", ""),
            config,
        })
    }

    pub fn prefix(&self) -> &str {
        self.config.string("topic.prefix")
    }

    pub fn topic(&self, parts: &[&str]) -> String {
        topic_name(&parts.join(self.config.string("topic.delimiter")))
    }

    pub fn duration(&self, name: &str) -> Duration {
        Duration::from_millis(self.config.long(name).unsigned_abs())
    }

    /// A struct with the name `io.debezium.connector.NAME`.
    pub fn connector_struct(&self, name: &str) -> SchemaBuilder {
        SchemaBuilder::structure()
            .name(self.schema_names.schema_name(&format!("io.debezium.connector.{name}")))
            .version(1)
    }

    /// `operation` is the code in an event's field `op`.
    pub fn skips(&self, operation: char) -> bool {
        self.skipped_operations.contains(operation)
    }

    pub fn is_signal_table(&self, table: &impl Display) -> bool {
        let names = self.config.list("signal.data.collection");
        names.iter().any(|name| name.replace(['"', '`'], "").eq_ignore_ascii_case(&table.to_string()))
    }

    /// The columns that `message.key.columns` makes the key of a table, if any.
    pub fn custom_key(&self, table: &impl Display, columns: &[&str]) -> Option<Vec<String>> {
        let matching = self.key_columns.iter().flat_map(|pattern| {
            columns.iter().filter(|column| pattern.matches(&format!("{table}.{column}")))
        });
        Some(matching.map(ToString::to_string).collect::<Vec<_>>()).filter(|names| !names.is_empty())
    }
}

/// `event.converting.failure.handling.mode`.
pub enum ConversionFailures {
    Fail,
    Warn(Context),
    Skip,
}

impl ConversionFailures {
    pub fn new(config: &Config, context: &Context) -> Self {
        match config.string("event.converting.failure.handling.mode") {
            "fail" => Self::Fail,
            "skip" => Self::Skip,
            _ => Self::Warn(context.clone()),
        }
    }

    /// Handles an unconvertible column value by returning null or an error. The message omits the value, which may be confidential.
    #[cold]
    pub fn unrepresentable(&self, table: &dyn Display, column: &str, advice: &str) -> Result<Value> {
        let cause = format!("A value of the column {table}.{column} does not fit its Connect schema");
        match self {
            Self::Fail => return Err(ConnectError::fatal(format!("{cause}.{advice}"))),
            Self::Warn(context) => context.warn(format!("{cause}, and was written as null.{advice}")),
            Self::Skip => {}
        }
        Ok(Value::Null)
    }
}

pub fn invalid(name: &str, reason: impl Display) -> Problem {
    Problem::error(name, format!("Invalid value for configuration {name}: {reason}"))
}

pub fn patterns(config: &Config, name: &str) -> Result<Patterns, Problem> {
    Patterns::parse(config.string(name)).map_err(|reason| invalid(name, reason))
}

/// Reads `SUBJECT.include.list` and `SUBJECT.exclude.list`.
pub fn filter(config: &Config, subject: &str) -> Result<Filter, Problem> {
    let [include, exclude] = ["include", "exclude"].map(|list| format!("{subject}.{list}.list"));
    let filter = Filter { include: patterns(config, &include)?, exclude: patterns(config, &exclude)? };
    if !filter.include.is_empty() && !filter.exclude.is_empty() {
        return Err(invalid(&exclude, format_args!("It cannot be combined with {include}")));
    }
    Ok(filter)
}

fn snapshot_queries(config: &Config) -> Result<BTreeMap<String, String>, Problem> {
    const NAME: &str = "snapshot.select.statement.overrides";
    // The user chooses these names, and MongoDB's connector has no definition for them.
    let query = |table: &str| match config.external(&format!("{NAME}.{table}")) {
        Some(query) if !query.is_empty() => Ok((table.replace('"', ""), query.to_owned())),
        _ => Err(invalid(NAME, format_args!("The setting {NAME}.{table} is missing"))),
    };
    config.list(NAME).into_iter().map(query).collect()
}

fn key_columns(config: &Config) -> Result<Vec<Patterns>, Problem> {
    const NAME: &str = "message.key.columns";
    let mut patterns = Vec::new();
    for entry in config.string(NAME).split(';').filter(|entry| !entry.trim().is_empty()) {
        let (table, columns) =
            entry.split_once(':').ok_or_else(|| invalid(NAME, "Expected TABLE:COLUMN,COLUMN"))?;
        for column in columns.split(',') {
            let pattern = Patterns::new([format!("{}.{}", table.trim(), column.trim())]);
            patterns.push(pattern.map_err(|reason| invalid(NAME, reason))?);
        }
    }
    Ok(patterns)
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::{ConfigDef, Properties};

    use super::*;

    #[test]
    fn a_missing_snapshot_query_is_an_error_even_if_the_setting_is_not_defined() {
        let given = Properties::from([("snapshot.select.statement.overrides".to_owned(), "a.b".to_owned())]);
        let config = ConfigDef::new().parse(&given).expect("no definition can be violated");
        let problem = snapshot_queries(&config).expect_err("the table has no query");
        assert!(problem.message.contains("overrides.a.b is missing"), "{}", problem.message);
    }
}
