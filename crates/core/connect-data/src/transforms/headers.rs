//! The transforms for record headers: `InsertHeader` adds one, `DropHeaders` removes some, and
//! `HeaderFrom` makes them from key or value fields.

use std::sync::Arc;

use super::fields::{Defaults, Operation, Projection, not_a_map, require_map, require_struct};
use super::{Configurable, PartTransform};
use crate::java::parse_literal;
use crate::{
    ConfigDef, ConnectError, Header, Properties, Record, Result, SchemaAndValue, SchemaCache,
    Transform, Value, settings,
};

pub(super) struct InsertHeader(Header);

settings! {
    struct InsertHeaderConfig {
        /// The name of the header.
        name: String = string("header").required();
        /// The value of the header.
        literal: String = string("value.literal").required();
    }
}

impl Configurable for InsertHeader {
    fn config_def() -> ConfigDef {
        InsertHeaderConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = InsertHeaderConfig::declaration().parse(properties)?;
        Ok(Self(Header::new(config.name, parse_literal(&config.literal))))
    }
}

impl Transform for InsertHeader {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        record.headers.push(self.0.clone());
        Ok(Some(record))
    }
}

pub(super) struct DropHeaders(Vec<Arc<str>>);

settings! {
    struct DropHeadersConfig {
        /// The names of the headers to remove.
        headers: Vec<Arc<str>> = list("headers").required().non_empty();
    }
}

impl Configurable for DropHeaders {
    fn config_def() -> ConfigDef {
        DropHeadersConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = DropHeadersConfig::declaration().parse(properties)?;
        Ok(Self(config.headers))
    }
}

impl Transform for DropHeaders {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        record.headers.retain(|header| !self.0.contains(&header.key));
        Ok(Some(record))
    }
}

pub(super) struct HeaderFrom {
    fields: Vec<Arc<str>>,
    headers: Vec<Arc<str>>,
    moves: bool,
    defaults: Defaults,
    remaining: SchemaCache<Projection>,
}

settings! {
    struct HeaderFromConfig {
        /// The fields that become headers.
        fields: Vec<Arc<str>> = list("fields").required().non_empty();
        /// The names of the headers to create, one for each entry of the fields setting and in the
        /// same order.
        headers: Vec<Arc<str>> = list("headers").required().non_empty();
        /// Whether the fields are copied or moved into headers. With move, the original fields are
        /// removed.
        operation: Operation = string("operation").required().one_of_exactly(Operation::NAMES);
        defaults: Defaults = Defaults::setting();
    }
}

impl Configurable for HeaderFrom {
    fn config_def() -> ConfigDef {
        HeaderFromConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let HeaderFromConfig { fields, headers, operation, defaults } =
            HeaderFromConfig::declaration().parse(properties)?;
        if fields.len() != headers.len() {
            return Err(ConnectError::config(
                "'fields' config must have the same number of elements as 'headers' config.",
            ));
        }
        let moves = operation == Operation::Move;
        Ok(Self { fields, headers, moves, defaults, remaining: SchemaCache::default() })
    }
}

impl PartTransform for HeaderFrom {
    fn apply(&mut self, data: SchemaAndValue, record: &mut Record) -> Result<SchemaAndValue> {
        let purpose = if self.moves { "header move" } else { "header copy" };
        let pairs = self.fields.iter().zip(&self.headers);

        match (&data.schema, &data.value) {
            (_, Value::Null) => Ok(data),
            (None, Value::Map(_)) => {
                let header = |(field, name): (&Arc<str>, &Arc<str>)| {
                    Header::new(
                        name.clone(),
                        SchemaAndValue::schemaless(data.value.get(field).cloned()),
                    )
                };
                record.headers.extend(pairs.map(header));

                let mut entries = require_map(data.value, purpose)?;
                for field in self.fields.iter().filter(|_| self.moves) {
                    entries.remove(field);
                }
                Ok(SchemaAndValue::schemaless(entries))
            }
            (None, other) => Err(not_a_map(other, purpose)),
            (Some(_), _) => {
                let value = require_struct(data.value, purpose)?;
                for (field, name) in pairs {
                    let (schema, value) = self.defaults.field(&value, field)?;
                    record
                        .headers
                        .push(Header::new(name.clone(), SchemaAndValue::new(schema, value)));
                }

                if !self.moves {
                    return Ok(value.into());
                }
                let keep = |name: &Arc<str>| (!self.fields.contains(name)).then(|| name.clone());
                let remaining = self
                    .remaining
                    .get_or_try_insert(value.schema(), || Projection::new(value.schema(), keep))?;
                Ok(remaining.apply(value, self.defaults).into())
            }
        }
    }
}
