//! The part of Avro's binary encoding that manifests need. Records are read by their field ids,
//! which a general Avro library does not keep.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value as Json;

use crate::{Error, Result, invalid};

const MAX_DEPTH: usize = 16;
/// Bounds the values of a block, because a null takes no bytes.
const MAX_VALUES_PER_BYTE: usize = 16;

#[derive(Clone, Debug)]
pub(crate) enum Schema {
    Null,
    Boolean,
    Long,
    Float,
    Double,
    Bytes,
    Fixed(usize),
    Array(Arc<Schema>),
    Union(Arc<[Schema]>),
    /// The id and the type of each field.
    Record(Arc<[(i32, Schema)]>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value<'a> {
    Null,
    Boolean(bool),
    Long(i64),
    Real(f64),
    Bytes(&'a [u8]),
    Array(Vec<Value<'a>>),
    Record(Vec<(i32, Value<'a>)>),
}

fn damaged() -> Error {
    invalid("a manifest is damaged")
}

impl Schema {
    pub(crate) fn parse(text: &[u8]) -> Result<Self> {
        let json = serde_json::from_slice(text).map_err(invalid)?;
        Self::of(&json, &mut BTreeMap::new())
            .ok_or_else(|| invalid("a manifest has an unknown schema"))
    }

    fn of(json: &Json, named: &mut BTreeMap<String, Self>) -> Option<Self> {
        if let Some(branches) = json.as_array() {
            return branches
                .iter()
                .map(|it| Self::of(it, named))
                .collect::<Option<_>>()
                .map(Self::Union);
        }

        let schema = match json.as_str().or(json["type"].as_str())? {
            "null" => Self::Null,
            "boolean" => Self::Boolean,
            "int" | "long" => Self::Long,
            "float" => Self::Float,
            "double" => Self::Double,
            "bytes" | "string" => Self::Bytes,
            "fixed" => Self::Fixed(json["size"].as_u64()?.try_into().ok()?),
            "array" => Self::Array(Self::of(json.get("items")?, named)?.into()),
            "record" => {
                let fields = json["fields"].as_array()?.iter().map(|field| {
                    let id = field["field-id"].as_i64()?.try_into().ok()?;
                    Some((id, Self::of(field.get("type")?, named)?))
                });
                Self::Record(fields.collect::<Option<_>>()?)
            }
            name => return named.get(name.rsplit('.').next()?).cloned(),
        };
        named.extend(json["name"].as_str().map(|name| (name.to_owned(), schema.clone())));
        Some(schema)
    }

    /// Decodes the `count` records of a block.
    pub(crate) fn read_block<T>(
        &self,
        bytes: &[u8],
        count: usize,
        mut convert: impl FnMut(&Value<'_>) -> Option<T>,
    ) -> Result<Vec<T>> {
        let mut reader = Reader { bytes, budget: bytes.len() * MAX_VALUES_PER_BYTE };
        let mut records = Vec::new();
        for _ in 0..count {
            let value = reader.value(self, 0).ok_or_else(damaged)?;
            records.push(convert(&value).ok_or_else(damaged)?);
        }
        if reader.bytes.is_empty() { Ok(records) } else { Err(damaged()) }
    }
}

struct Reader<'a> {
    bytes: &'a [u8],
    budget: usize,
}

impl<'a> Reader<'a> {
    fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.bytes.split_off(..length)
    }

    fn long(&mut self) -> Option<i64> {
        let mut zigzag = 0_u64;
        for shift in (0..64).step_by(7) {
            let byte = self.take(1)?[0];
            zigzag |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed());
            }
        }
        None
    }

    fn length(&mut self) -> Option<usize> {
        self.long()?.try_into().ok()
    }

    fn value(&mut self, schema: &Schema, depth: usize) -> Option<Value<'a>> {
        self.budget = self.budget.checked_sub(1).filter(|_| depth < MAX_DEPTH)?;
        Some(match schema {
            Schema::Null => Value::Null,
            Schema::Boolean => Value::Boolean(self.take(1)?[0] != 0),
            Schema::Long => Value::Long(self.long()?),
            Schema::Float => Value::Real(f32::from_le_bytes(self.take(4)?.try_into().ok()?).into()),
            Schema::Double => Value::Real(f64::from_le_bytes(self.take(8)?.try_into().ok()?)),
            Schema::Bytes => Value::Bytes(self.length().and_then(|length| self.take(length))?),
            Schema::Fixed(length) => Value::Bytes(self.take(*length)?),
            Schema::Union(branches) => {
                let branch = branches.get(self.length()?)?;
                self.value(branch, depth + 1)?
            }
            Schema::Record(fields) => {
                let fields = fields.iter().map(|(id, it)| Some((*id, self.value(it, depth + 1)?)));
                Value::Record(fields.collect::<Option<_>>()?)
            }
            Schema::Array(item) => {
                let mut items = Vec::new();
                while let count @ (..=-1 | 1..) = self.long()? {
                    // A negative count is followed by the size of its block.
                    if count < 0 {
                        self.long()?;
                    }
                    for _ in 0..count.unsigned_abs() {
                        items.push(self.value(item, depth + 1)?);
                    }
                }
                Value::Array(items)
            }
        })
    }
}

impl<'a> Value<'a> {
    /// A record's field; null if the record has none with this id.
    pub(crate) fn field(&self, id: i32) -> &Self {
        let Self::Record(fields) = self else { return &Value::Null };
        fields.iter().find(|(known, _)| *known == id).map_or(&Value::Null, |(_, value)| value)
    }

    pub(crate) fn long(&self) -> Option<i64> {
        if let Self::Long(number) = self { Some(*number) } else { None }
    }

    pub(crate) fn int(&self) -> Option<i32> {
        self.long()?.try_into().ok()
    }

    pub(crate) fn boolean(&self) -> Option<bool> {
        if let Self::Boolean(flag) = self { Some(*flag) } else { None }
    }

    pub(crate) fn bytes(&self) -> Option<&'a [u8]> {
        if let Self::Bytes(bytes) = self { Some(bytes) } else { None }
    }

    pub(crate) fn text(&self) -> Option<&'a str> {
        str::from_utf8(self.bytes()?).ok()
    }

    /// An array's items; none for null.
    pub(crate) fn items(&self) -> &[Self] {
        if let Self::Array(items) = self { items } else { &[] }
    }
}

#[derive(Default)]
pub(crate) struct Writer(pub Vec<u8>);

impl Writer {
    pub(crate) fn long(&mut self, number: i64) {
        let mut zigzag = (number << 1 ^ number >> 63).cast_unsigned();
        while zigzag >= 0x80 {
            self.0.push(zigzag as u8 | 0x80);
            zigzag >>= 7;
        }
        self.0.push(zigzag as u8);
    }

    pub(crate) fn boolean(&mut self, flag: bool) {
        self.0.push(flag.into());
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) {
        self.long(bytes.len() as i64);
        self.0.extend_from_slice(bytes);
    }

    /// Writes a union of null and another type.
    pub(crate) fn optional<T>(&mut self, value: Option<T>, write: impl FnOnce(&mut Self, T)) {
        self.long(value.is_some().into());
        if let Some(value) = value {
            write(self, value);
        }
    }

    /// Writes an optional array, which is null if it has no items.
    pub(crate) fn items<T>(
        &mut self,
        items: impl ExactSizeIterator<Item = T>,
        write: impl Fn(&mut Self, T),
    ) {
        self.optional((items.len() > 0).then_some(items), |out, items| {
            out.long(items.len() as i64);
            items.for_each(|item| write(out, item));
            out.long(0);
        });
    }
}
