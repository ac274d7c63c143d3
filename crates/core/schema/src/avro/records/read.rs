//! Validates an Avro binary record, or converts it to JSON, in a single pass without building an
//! in-memory value.

use std::borrow::Cow;
use std::fmt;

use super::logical::Logical;
use super::{needs_name, unscaled};
use crate::avro::{AvroSchema, Node, NodeId, Primitive, Record, Shape};
use crate::binary::Strictness;
use crate::binary::avro::{Blocks, Reader};
use crate::limits::Budget;
use crate::record::{AvroStyle, JsonWriter, Walked, stop};
use crate::value::number::java_float;
use crate::value::{JsonString, Value, parse_record};

/// Checks that the bytes are exactly one value of the schema. It does not allocate for a valid
/// record.
pub fn validate(schema: &AvroSchema, record: &[u8]) -> Walked {
    walk(schema, record, Discard)
}

pub fn to_json(
    schema: &AvroSchema,
    record: &[u8],
    style: AvroStyle,
    writer: JsonWriter<'_>,
) -> Walked {
    let naming_budget = Budget::for_record(record.len(), schema.nodes.len());
    walk(schema, record, Json { writer, style, naming_budget })
}

pub(super) trait Output {
    /// Appends JSON text. `text` is not called if the output is discarded.
    fn put<T: fmt::Display>(&mut self, text: impl FnOnce() -> T) -> Walked;
    /// The JSON style of the output; `None` if the output is discarded.
    fn style(&self) -> Option<AvroStyle>;

    /// The bytes of output so far.
    fn position(&self) -> usize {
        0
    }

    /// Wraps the union value written from `start` on in an object with its branch name, if the
    /// encoder would otherwise choose another branch.
    fn name_if_needed(
        &mut self,
        _schema: &AvroSchema,
        _branches: &[NodeId],
        _index: usize,
        _start: usize,
    ) -> Walked {
        Ok(())
    }
}

pub(super) struct Discard;

impl Output for Discard {
    fn put<T>(&mut self, _: impl FnOnce() -> T) -> Walked {
        Ok(())
    }

    fn style(&self) -> Option<AvroStyle> {
        None
    }
}

struct Json<'a> {
    writer: JsonWriter<'a>,
    style: AvroStyle,
    /// Limits the work spent checking whether a union value can be printed without its branch name.
    /// Once the budget is spent, every value that might need the name is printed with it.
    naming_budget: Budget,
}

impl Output for Json<'_> {
    fn put<T: fmt::Display>(&mut self, text: impl FnOnce() -> T) -> Walked {
        self.writer.put(text())
    }

    fn style(&self) -> Option<AvroStyle> {
        Some(self.style)
    }

    fn position(&self) -> usize {
        self.writer.written().len()
    }

    fn name_if_needed(
        &mut self,
        schema: &AvroSchema,
        branches: &[NodeId],
        index: usize,
        start: usize,
    ) -> Walked {
        if !schema.may_need_name(branches, index) {
            return Ok(());
        }
        let text = &self.writer.written()[start..];
        let value =
            self.naming_budget.spend(text.len() / 4).ok().and_then(|()| parse_record(text).ok());
        if value.is_none_or(|value| {
            needs_name(schema, branches, index, &value, &mut self.naming_budget)
        }) {
            self.writer.wrap(start, schema.nodes[branches[index]].branch_name())?;
        }
        Ok(())
    }
}

fn walk(schema: &AvroSchema, record: &[u8], output: impl Output) -> Walked {
    walk_with(schema, record, output, |walker| {
        if schema.is_raw_bytes() {
            walker
                .reader
                .fixed(record.len())
                .and_then(|bytes| walker.bytes(&schema.nodes[schema.root], bytes))
        } else {
            walker.value(schema.root)
        }
    })
}

/// Runs `read` over an Avro record, and fails if any bytes are left over. Errors include the byte
/// offset in the record.
pub(super) fn walk_with<'a, O: Output>(
    schema: &'a AvroSchema,
    record: &'a [u8],
    output: O,
    read: impl FnOnce(&mut Walker<'a, O>) -> Walked,
) -> Walked {
    let mut walker = Walker { schema, reader: Reader::new(record, Strictness::Strict), output };
    let result = read(&mut walker).and_then(|()| match walker.reader.rest().len() {
        0 => Ok(()),
        extra => Err(stop(format_args!("{extra} bytes follow the end of the value"))),
    });
    result.map_err(|stop| stop.at(record.len() - walker.reader.rest().len()))
}

pub(super) struct Walker<'a, O> {
    schema: &'a AvroSchema,
    pub reader: Reader<'a>,
    output: O,
}

impl<'a, O: Output> Walker<'a, O> {
    pub fn value(&mut self, id: NodeId) -> Walked {
        self.reader.enter()?;
        let node = &self.schema.nodes[id];
        match &node.shape {
            Shape::Primitive(primitive) => self.primitive(node, *primitive)?,
            Shape::Record(_) if self.logical(node).is_some() => self.variable_decimal()?,
            Shape::Record(record) => self.record(record)?,
            Shape::Union(branches) => self.union(branches)?,
            Shape::Array(items) => self.blocks(['[', ']'], |walker, index| {
                walker.value(*items).map_err(|stop| stop.in_item(index))
            })?,
            Shape::Map(values) => self.blocks(['{', '}'], |walker, _| {
                let key = walker.string()?;
                walker.output.put(|| ':')?;
                walker.value(*values).map_err(|stop| stop.in_item(key))
            })?,
            Shape::Enum { symbols, .. } => {
                let symbol = self.reader.symbol(symbols)?;
                self.output.put(|| JsonString(symbol))?;
            }
            Shape::Fixed(size) => {
                self.reader.fixed(*size).and_then(|bytes| self.bytes(node, bytes))?
            }
        }
        self.reader.leave();
        Ok(())
    }

    fn primitive(&mut self, node: &Node, primitive: Primitive) -> Walked {
        match primitive {
            Primitive::Null => self.output.put(|| "null"),
            Primitive::Boolean => self.reader.boolean().and_then(|value| self.output.put(|| value)),
            Primitive::Int => {
                self.reader.int().and_then(|number| self.integer(node, number.into()))
            }
            Primitive::Long => self.reader.long().and_then(|number| self.integer(node, number)),
            Primitive::Float => {
                self.reader.float().and_then(|number| self.output.put(|| java_float(number)))
            }
            Primitive::Double => {
                self.reader.double().and_then(|number| self.output.put(|| Value::double(number)))
            }
            Primitive::Bytes => self.reader.bytes().and_then(|bytes| self.bytes(node, bytes)),
            Primitive::String => self.string().map(drop),
        }
    }

    fn record(&mut self, record: &Record) -> Walked {
        self.output.put(|| '{')?;
        for (index, field) in record.fields.iter().enumerate() {
            self.output.put(|| if index > 0 { "," } else { "" })?;
            self.output.put(|| JsonString(&field.name))?;
            self.output.put(|| ':')?;
            self.value(field.node).map_err(|stop| stop.in_field(&field.name))?;
        }
        self.output.put(|| '}')
    }

    fn variable_decimal(&mut self) -> Walked {
        let scale = self.reader.int().map_err(|stop| stop.in_field("scale"))?;
        let bytes = self.reader.bytes().map_err(|stop| stop.in_field("value"))?;

        self.output.put(|| {
            unscaled::print_with_scale(bytes, scale.into())
                .unwrap_or_else(|| format!(r#"{{"scale":{scale},"value":{}}}"#, as_string(bytes)))
        })
    }

    fn union(&mut self, branches: &[NodeId]) -> Walked {
        let id = *self.reader.branch(branches)?;
        let branch = &self.schema.nodes[id];
        if self.output.style().is_none()
            || matches!(branch.shape, Shape::Primitive(Primitive::Null))
        {
            return self.value(id);
        }
        if self.output.style() == Some(AvroStyle::Plain) {
            let start = self.output.position();
            self.value(id)?;
            let index =
                branches.iter().position(|branch| *branch == id).expect("it was chosen from them");
            return self.output.name_if_needed(self.schema, branches, index, start);
        }
        self.output.put(|| format!("{{{}:", JsonString(branch.branch_name())))?;
        self.value(id)?;
        self.output.put(|| '}')
    }

    /// Reads the items of an Avro array or map.
    fn blocks(
        &mut self,
        [open, close]: [char; 2],
        item: impl Fn(&mut Self, u64) -> Walked,
    ) -> Walked {
        self.output.put(|| open)?;
        let mut index = 0;
        let mut blocks = Blocks::default();
        while self.reader.next_item(&mut blocks)? {
            self.output.put(|| if index > 0 { "," } else { "" })?;
            item(self, index)?;
            index += 1;
        }
        self.output.put(|| close)
    }

    pub fn string(&mut self) -> Walked<Cow<'a, str>> {
        let text = self.reader.string()?;
        self.output.put(|| JsonString(&text))?;
        Ok(text)
    }

    /// The Avro logical type of a schema node. Always `None` unless the output style is
    /// `AvroStyle::Plain`.
    fn logical(&self, node: &Node) -> Option<Logical> {
        if self.output.style() == Some(AvroStyle::Plain) { node.logical } else { None }
    }

    fn integer(&mut self, node: &Node, number: i64) -> Walked {
        match self.logical(node).and_then(|logical| logical.print_time(number)) {
            Some(text) => self.output.put(|| JsonString(&text)),
            None => self.output.put(|| number),
        }
    }

    fn bytes(&mut self, node: &Node, bytes: &[u8]) -> Walked {
        match self.logical(node).and_then(|logical| logical.print_decimal(bytes)) {
            Some(digits) => self.output.put(|| digits),
            None => self.output.put(|| as_string(bytes)),
        }
    }
}

fn as_string(bytes: &[u8]) -> Value {
    Value::String(bytes.iter().copied().map(char::from).collect())
}
