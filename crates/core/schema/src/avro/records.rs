//! One walk over a record in Avro's binary encoding, which validates it or writes it as JSON without building a tree.

use std::fmt::{self, Write};

use super::{AvroSchema, NodeId, Primitive, Record, Shape};
use crate::error::Quoted;
use crate::limits::{Budget, Exhausted, MAX_DEPTH, RECORD_BASE_VALUES, RECORD_VALUES_PER_BYTE};
use crate::value::number::java_double;
use crate::value::{JsonString, Value};

/// Validates and prints the records that were written with one Avro schema. A record is the bytes after the
/// schema id.
#[derive(Clone, Copy, Debug)]
pub struct AvroRecords<'a>(pub(crate) &'a AvroSchema);

/// How the value of a union appears in JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnionStyle {
    /// `{"string":"a"}`, as in Avro's JSON encoding.
    Tagged,
    /// `"a"`.
    Plain,
}

/// A record does not fit its schema or is above a limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordError {
    /// The value that does not fit, such as `lines[2].count`. Empty for the record as a whole.
    pub field: String,
    /// The offset in the record at which the walk stopped.
    pub offset: usize,
    problem: String,
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Invalid Avro record at byte {}", self.offset)?;
        if !self.field.is_empty() {
            write!(f, " in the field {}", Quoted(&self.field))?;
        }
        write!(f, ": {}", self.problem)
    }
}

impl std::error::Error for RecordError {}

impl AvroRecords<'_> {
    /// Checks that the bytes are exactly one value of the schema. It does not allocate for a valid record.
    pub fn validate(self, record: &[u8]) -> Result<(), RecordError> {
        walk(self.0, record, Discard)
    }

    /// The record as JSON of at most `max_bytes`. Bytes are strings with one character each, and logical types
    /// appear as their underlying types.
    pub fn to_json(self, record: &[u8], unions: UnionStyle, max_bytes: usize) -> Result<String, RecordError> {
        let mut text = String::new();
        walk(self.0, record, Json { text: &mut text, unions, max_bytes }).map(|()| text)
    }
}

/// Why a walk stopped.
struct Stop {
    problem: String,
    /// From the innermost value outward.
    path: Vec<String>,
}

type Walked<T = ()> = Result<T, Box<Stop>>;

#[cold]
fn stop(problem: impl fmt::Display) -> Box<Stop> {
    Box::new(Stop { problem: problem.to_string(), path: Vec::new() })
}

#[cold]
fn inside(mut stop: Box<Stop>, step: impl fmt::Display) -> Box<Stop> {
    stop.path.push(step.to_string());
    stop
}

trait Output {
    /// `text` is not called if the output is discarded.
    fn put<T: fmt::Display>(&mut self, text: impl FnOnce() -> T) -> Walked;
    fn tags_unions(&self) -> bool;
}

struct Discard;

impl Output for Discard {
    fn put<T>(&mut self, _: impl FnOnce() -> T) -> Walked {
        Ok(())
    }

    fn tags_unions(&self) -> bool {
        false
    }
}

struct Json<'a> {
    text: &'a mut String,
    unions: UnionStyle,
    max_bytes: usize,
}

impl Write for Json<'_> {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        if self.text.len() + piece.len() > self.max_bytes {
            Err(fmt::Error)
        } else {
            self.text.write_str(piece)
        }
    }
}

impl Output for Json<'_> {
    fn put<T: fmt::Display>(&mut self, text: impl FnOnce() -> T) -> Walked {
        write!(self, "{}", text())
            .map_err(|_| stop(format_args!("its JSON is longer than {} bytes", self.max_bytes)))
    }

    fn tags_unions(&self) -> bool {
        self.unions == UnionStyle::Tagged
    }
}

fn walk(schema: &AvroSchema, record: &[u8], output: impl Output) -> Result<(), RecordError> {
    let values = RECORD_BASE_VALUES.saturating_add(record.len().saturating_mul(RECORD_VALUES_PER_BYTE));
    let mut walker = Walker { schema, rest: record, output, budget: Budget::new(values) };
    let result = walker.value(schema.root).and_then(|()| match walker.rest.len() {
        0 => Ok(()),
        extra => Err(stop(format_args!("{extra} bytes follow the end of the value"))),
    });
    result.map_err(|stop| {
        let field: String = stop.path.into_iter().rev().collect();
        let field = field.strip_prefix('.').unwrap_or(&field).to_owned();
        RecordError { field, offset: record.len() - walker.rest.len(), problem: stop.problem }
    })
}

struct Walker<'a, O> {
    schema: &'a AvroSchema,
    rest: &'a [u8],
    output: O,
    budget: Budget,
}

impl<'a, O: Output> Walker<'a, O> {
    fn value(&mut self, id: NodeId) -> Walked {
        self.budget.descend().map_err(|Exhausted| {
            stop(format_args!(
                "it is nested more than {MAX_DEPTH} levels deep, or has too many values for its size"
            ))
        })?;
        match &self.schema.nodes[id].shape {
            Shape::Primitive(primitive) => self.primitive(*primitive)?,
            Shape::Record(record) => self.record(record)?,
            Shape::Union(branches) => self.union(branches)?,
            Shape::Array(items) => self.blocks(['[', ']'], |walker, index| {
                walker.value(*items).map_err(|stop| inside(stop, format_args!("[{index}]")))
            })?,
            Shape::Map(values) => self.blocks(['{', '}'], |walker, _| {
                let key = walker.string()?;
                walker.output.put(|| ':')?;
                walker.value(*values).map_err(|stop| inside(stop, format_args!("[{key:.200}]")))
            })?,
            Shape::Enum { symbols, .. } => {
                let symbol = self.choice(symbols, "symbols of the enum")?;
                self.output.put(|| JsonString(symbol))?;
            }
            Shape::Fixed(size) => self.bytes(*size)?,
        }
        self.budget.ascend();
        Ok(())
    }

    fn primitive(&mut self, primitive: Primitive) -> Walked {
        match primitive {
            Primitive::Null => self.output.put(|| "null"),
            Primitive::Boolean => match self.array()? {
                [byte @ (0 | 1)] => self.output.put(|| byte == 1),
                [byte] => Err(stop(format_args!("{byte} is not a boolean"))),
            },
            Primitive::Int => {
                let number = self.long()?;
                let number =
                    i32::try_from(number).map_err(|_| stop(format_args!("{number} does not fit an int")))?;
                self.output.put(|| number)
            }
            Primitive::Long => self.long().and_then(|number| self.output.put(|| number)),
            Primitive::Float => {
                let number = f32::from_le_bytes(self.array()?);
                // Through its shortest digits, so that 0.1 does not become 0.10000000149011612.
                self.output.put(|| java_double(number.to_string().parse().unwrap_or(f64::NAN)))
            }
            Primitive::Double => {
                self.array().and_then(|bytes| self.output.put(|| java_double(f64::from_le_bytes(bytes))))
            }
            Primitive::Bytes => self.length().and_then(|length| self.bytes(length)),
            Primitive::String => self.string().map(drop),
        }
    }

    fn record(&mut self, record: &Record) -> Walked {
        self.output.put(|| '{')?;
        for (index, field) in record.fields.iter().enumerate() {
            self.output.put(|| if index > 0 { "," } else { "" })?;
            self.output.put(|| JsonString(&field.name))?;
            self.output.put(|| ':')?;
            self.value(field.node).map_err(|stop| inside(stop, format_args!(".{:.200}", field.name)))?;
        }
        self.output.put(|| '}')
    }

    fn union(&mut self, branches: &[NodeId]) -> Walked {
        let id = *self.choice(branches, "branches of the union")?;
        let branch = &self.schema.nodes[id];
        if !self.output.tags_unions() || matches!(branch.shape, Shape::Primitive(Primitive::Null)) {
            return self.value(id);
        }
        self.output.put(|| format!("{{{}:", JsonString(branch.branch_name())))?;
        self.value(id)?;
        self.output.put(|| '}')
    }

    /// The items of an array or a map. A block with a negative count also states its size.
    fn blocks(&mut self, [open, close]: [char; 2], item: impl Fn(&mut Self, u64) -> Walked) -> Walked {
        self.output.put(|| open)?;
        let mut index = 0;
        loop {
            let count = self.long()?;
            if count == 0 {
                return self.output.put(|| close);
            }
            let size = if count < 0 { Some(self.length()?) } else { None };
            let before = self.rest.len();
            for _ in 0..count.unsigned_abs() {
                self.output.put(|| if index > 0 { "," } else { "" })?;
                item(self, index)?;
                index += 1;
            }
            if size.is_some_and(|size| size != before - self.rest.len()) {
                return Err(stop("the size of a block differs from that of its items"));
            }
        }
    }

    fn choice<'c, T>(&mut self, choices: &'c [T], what: &str) -> Walked<&'c T> {
        let index = self.long()?;
        let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
        choice.ok_or_else(|| stop(format_args!("the index {index} is outside the {} {what}", choices.len())))
    }

    fn string(&mut self) -> Walked<&'a str> {
        let length = self.length()?;
        let text = str::from_utf8(self.take(length)?).map_err(|_| stop("a string is not UTF-8"))?;
        self.output.put(|| JsonString(text)).map(|()| text)
    }

    fn bytes(&mut self, length: usize) -> Walked {
        let bytes = self.take(length)?;
        self.output.put(|| Value::String(bytes.iter().copied().map(char::from).collect()))
    }

    fn length(&mut self) -> Walked<usize> {
        let length = self.long()?;
        usize::try_from(length).map_err(|_| stop(format_args!("the length {length} is negative")))
    }

    /// A zigzag varint.
    fn long(&mut self) -> Walked<i64> {
        let mut bits = 0;
        for shift in (0..64).step_by(7) {
            let [byte] = self.array()?;
            if shift == 63 && byte > 1 {
                break;
            }
            bits |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok((bits >> 1) as i64 ^ -((bits & 1) as i64));
            }
        }
        Err(stop("a number has more than 64 bits"))
    }

    fn array<const N: usize>(&mut self) -> Walked<[u8; N]> {
        Ok(self.take(N)?.try_into().expect("the slice has N bytes"))
    }

    fn take(&mut self, length: usize) -> Walked<&'a [u8]> {
        let available = self.rest.len();
        self.rest
            .split_off(..length)
            .ok_or_else(|| stop(format_args!("it ends {} bytes too early", length - available)))
    }
}
