//! Deserializes Avro records into Connect values.

use headwater_connect_data::{
    ConnectError, Logical, Result, Schema, SchemaAndValue, SchemaType, Struct, Value,
    decimal_from_bytes,
};
use headwater_schema::binary::{Strictness, avro};

use super::read_schema::{Layout, Mapper, Node, Place};
use super::{ANYTHING, ANYTHING_FIELDS};
use crate::settings::Options;
use crate::wire::{out_of_range, undecodable};

const MAX_ANYTHING_DEPTH: usize = 100;

/// Reads the records of one schema.
pub(crate) struct Reader {
    /// The root of the mapped schema; `None` for schemaless values.
    root: Option<Node>,
}

impl Reader {
    pub fn new(schema: &headwater_schema::Schema, options: &Options) -> Result<Self> {
        let root = schema.avro_type().expect("the caller has checked the format");
        let has_schema = root.full_name() != Some(ANYTHING);
        Ok(Self {
            root: has_schema
                .then(|| Mapper::new(options).node(root, Place::default()))
                .transpose()?,
        })
    }

    pub fn read(&self, mut record: &[u8]) -> Result<SchemaAndValue> {
        match &self.root {
            // Read a top-level Avro `bytes` value without a length prefix, as Confluent's
            // serializer writes it.
            Some(Node { schema, layout: Layout::Scalar })
                if schema.schema_type() == SchemaType::Bytes =>
            {
                Ok(SchemaAndValue::new(schema.clone(), from_bytes(record, schema)))
            }
            _ => self.read_datum(&mut record),
        }
    }

    /// Reads the first value of `rest`, and advances past it.
    pub(super) fn read_datum(&self, rest: &mut &[u8]) -> Result<SchemaAndValue> {
        let mut input = Input(avro::Reader::new(rest, Strictness::Lenient));
        let data = match &self.root {
            None => SchemaAndValue::schemaless(input.anything(0)?),
            Some(root) => SchemaAndValue::new(root.schema.clone(), input.value(root)?),
        };
        *rest = input.0.rest();
        Ok(data)
    }
}

pub(super) fn from_long(number: i64, schema: &Schema) -> Result<Value> {
    let value = match (schema.logical(), schema.schema_type()) {
        (Some(Logical::Date), _) => number.try_into().map(Value::Date),
        (Some(Logical::Time), _) => number.try_into().map(Value::Time),
        (Some(Logical::Timestamp), _) => Ok(Value::Timestamp(number)),
        (_, SchemaType::Int8) => number.try_into().map(Value::Int8),
        (_, SchemaType::Int16) => number.try_into().map(Value::Int16),
        (_, SchemaType::Int32) => number.try_into().map(Value::Int32),
        _ => Ok(Value::Int64(number)),
    };
    value.map_err(|_| out_of_range(schema))
}

pub(super) fn from_bytes(bytes: &[u8], schema: &Schema) -> Value {
    match schema.logical() {
        Some(Logical::Decimal { scale }) => decimal_from_bytes(bytes, scale).into(),
        _ => bytes.into(),
    }
}

struct Input<'a>(avro::Reader<'a>);

impl Input<'_> {
    fn blocks<T>(&mut self, mut read: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = Vec::new();
        let mut blocks = avro::Blocks::default();
        while self.0.next_item(&mut blocks).map_err(undecodable)? {
            items.push(read(self)?);
        }
        Ok(items)
    }

    fn value(&mut self, node: &Node) -> Result<Value> {
        self.0.enter().map_err(undecodable)?;

        let schema = &node.schema;
        let value = match &node.layout {
            Layout::Null => Value::Null,
            Layout::Scalar => self.scalar(schema)?,
            Layout::Fixed(size) => from_bytes(self.0.fixed(*size).map_err(undecodable)?, schema),
            Layout::Enum(symbols) => self.0.symbol(symbols).map_err(undecodable)?.clone().into(),
            Layout::Array(item) => Value::Array(self.blocks(|input| input.value(item))?),
            Layout::Map(entry) => Value::map(
                self.blocks(|input| Ok((input.value(&entry[0])?, input.value(&entry[1])?)))?,
            ),
            Layout::Record(fields) => {
                let mut value = Struct::new(schema.clone());
                for (slot, field) in value.values_mut().iter_mut().zip(fields) {
                    *slot = self.value(field)?;
                }
                value.into()
            }
            Layout::Nullable(branches) => {
                let branch = self.0.branch(branches).map_err(undecodable)?;
                self.value(branch)?
            }
            Layout::Union(branches) => match self.0.branch(branches).map_err(undecodable)? {
                (None, _) => Value::Null,
                (Some(index), branch) => {
                    let mut value = Struct::new(schema.clone());
                    value.values_mut()[*index] = self.value(branch)?;
                    value.into()
                }
            },
        };

        self.0.leave();
        Ok(value)
    }

    fn scalar(&mut self, schema: &Schema) -> Result<Value> {
        let value = match schema.schema_type() {
            SchemaType::Boolean => self.0.boolean().map(Value::from),
            SchemaType::Float32 => self.0.float().map(Value::from),
            SchemaType::Float64 => self.0.double().map(Value::from),
            SchemaType::String => self.0.string().map(|text| Value::String(text.into())),
            SchemaType::Bytes => self.0.bytes().map(|bytes| from_bytes(bytes, schema)),
            _ => return from_long(self.0.long().map_err(undecodable)?, schema),
        };
        value.map_err(undecodable)
    }

    fn anything(&mut self, depth: usize) -> Result<Value> {
        use SchemaType::{Boolean, Bytes, Float32, Float64, Int32, Int64};
        const SCALARS: [SchemaType; 7] =
            [Boolean, Bytes, Float64, Float32, Int32, Int64, SchemaType::String];
        if depth > MAX_ANYTHING_DEPTH {
            return Err(ConnectError::data(format!(
                "The record has more than {MAX_ANYTHING_DEPTH} levels"
            )));
        }
        let mut value = Value::Null;
        for field in 0..ANYTHING_FIELDS {
            value = match (self.0.long().map_err(undecodable)?, SCALARS.get(field)) {
                (0, _) => value,
                (_, Some(scalar)) => self.scalar(&Schema::required(*scalar))?,
                _ if field == SCALARS.len() => {
                    Value::Array(self.blocks(|input| input.anything(depth + 1))?)
                }
                _ => Value::map(self.blocks(|input| {
                    Ok((input.anything(depth + 1)?, input.anything(depth + 1)?))
                })?),
            };
        }
        Ok(value)
    }
}
