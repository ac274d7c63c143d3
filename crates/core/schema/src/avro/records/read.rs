//! One walk over a record in Avro's binary encoding, which validates it or writes it as JSON without building a tree.

use std::fmt;

use super::logical::Logical;
use super::needs_name;
use crate::avro::{AvroSchema, Node, NodeId, Primitive, Record, Shape};
use crate::limits::{Budget, Exhausted, MAX_DEPTH, RECORD_BASE_VALUES, RECORD_VALUES_PER_BYTE};
use crate::record::{AvroStyle, JsonWriter, Walked, above_limit, from_zigzag, read_varint, stop, take};
use crate::value::number::{java_double, java_float};
use crate::value::{JsonString, Value, parse_record};

/// Checks that the bytes are exactly one value of the schema. It does not allocate for a valid record.
pub fn validate(schema: &AvroSchema, record: &[u8]) -> Walked {
    walk(schema, record, Discard)
}

pub fn to_json(schema: &AvroSchema, record: &[u8], style: AvroStyle, writer: JsonWriter<'_>) -> Walked {
    let naming_budget = Budget::for_record(record.len(), schema.nodes.len());
    walk(schema, record, Json { writer, style, naming_budget })
}

pub(super) trait Output {
    /// `text` is not called if the output is discarded.
    fn put<T: fmt::Display>(&mut self, text: impl FnOnce() -> T) -> Walked;
    /// `None` if the output is discarded.
    fn style(&self) -> Option<AvroStyle>;

    /// The bytes of output so far.
    fn position(&self) -> usize {
        0
    }

    /// Wraps the output from `start` on, a bare value of a union, in the name of its branch if the encoder would choose another.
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
    /// For finding out which branches need no name. After it has run out, all that might need one get it.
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
        let value = self.naming_budget.spend(text.len() / 4).ok().and_then(|()| parse_record(text).ok());
        if value.is_none_or(|value| needs_name(schema, branches, index, &value, &mut self.naming_budget)) {
            self.writer.wrap(start, schema.nodes[branches[index]].branch_name())?;
        }
        Ok(())
    }
}

fn walk(schema: &AvroSchema, record: &[u8], output: impl Output) -> Walked {
    walk_with(schema, record, output, |walker| {
        if schema.is_raw_bytes() {
            walker.bytes(&schema.nodes[schema.root], record.len())
        } else {
            walker.value(schema.root)
        }
    })
}

/// Checks that `read` consumes the whole record, and adds the offset to its error.
pub(super) fn walk_with<'a, O: Output>(
    schema: &'a AvroSchema,
    record: &'a [u8],
    output: O,
    read: impl FnOnce(&mut Walker<'a, O>) -> Walked,
) -> Walked {
    let values = RECORD_BASE_VALUES.saturating_add(record.len().saturating_mul(RECORD_VALUES_PER_BYTE));
    let mut walker = Walker { schema, rest: record, output, budget: Budget::new(values) };
    let result = read(&mut walker).and_then(|()| match walker.rest.len() {
        0 => Ok(()),
        extra => Err(stop(format_args!("{extra} bytes follow the end of the value"))),
    });
    result.map_err(|stop| stop.at(record.len() - walker.rest.len()))
}

pub(super) struct Walker<'a, O> {
    schema: &'a AvroSchema,
    pub rest: &'a [u8],
    output: O,
    pub budget: Budget,
}

impl<'a, O: Output> Walker<'a, O> {
    pub fn value(&mut self, id: NodeId) -> Walked {
        self.budget.descend().map_err(|Exhausted| {
            above_limit(format_args!(
                "it is nested more than {MAX_DEPTH} levels deep, or has too many values for its size"
            ))
        })?;
        let node = &self.schema.nodes[id];
        match &node.shape {
            Shape::Primitive(primitive) => self.primitive(node, *primitive)?,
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
                let symbol = self.choice(symbols, "symbols of the enum")?;
                self.output.put(|| JsonString(symbol))?;
            }
            Shape::Fixed(size) => self.bytes(node, *size)?,
        }
        self.budget.ascend();
        Ok(())
    }

    fn primitive(&mut self, node: &Node, primitive: Primitive) -> Walked {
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
                self.integer(node, number.into())
            }
            Primitive::Long => self.long().and_then(|number| self.integer(node, number)),
            Primitive::Float => {
                let number = f32::from_le_bytes(self.array()?);
                self.output.put(|| java_float(number))
            }
            Primitive::Double => {
                self.array().and_then(|bytes| self.output.put(|| java_double(f64::from_le_bytes(bytes))))
            }
            Primitive::Bytes => self.length().and_then(|length| self.bytes(node, length)),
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

    fn union(&mut self, branches: &[NodeId]) -> Walked {
        let id = *self.choice(branches, "branches of the union")?;
        let branch = &self.schema.nodes[id];
        if self.output.style().is_none() || matches!(branch.shape, Shape::Primitive(Primitive::Null)) {
            return self.value(id);
        }
        if self.output.style() == Some(AvroStyle::Plain) {
            let start = self.output.position();
            self.value(id)?;
            let index = branches.iter().position(|branch| *branch == id).expect("it was chosen from them");
            return self.output.name_if_needed(self.schema, branches, index, start);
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

    pub fn choice<'c, T>(&mut self, choices: &'c [T], what: &str) -> Walked<&'c T> {
        let index = self.long()?;
        let choice = usize::try_from(index).ok().and_then(|index| choices.get(index));
        choice.ok_or_else(|| stop(format_args!("the index {index} is outside the {} {what}", choices.len())))
    }

    pub fn string(&mut self) -> Walked<&'a str> {
        let length = self.length()?;
        let text = str::from_utf8(self.take(length)?).map_err(|_| stop("a string is not UTF-8"))?;
        self.output.put(|| JsonString(text)).map(|()| text)
    }

    /// The logical type of a node, if the output shows logical types.
    fn logical(&self, node: &Node) -> Option<Logical> {
        if self.output.style() == Some(AvroStyle::Plain) { Logical::of(node) } else { None }
    }

    fn integer(&mut self, node: &Node, number: i64) -> Walked {
        match self.logical(node).and_then(|logical| logical.print_time(number)) {
            Some(text) => self.output.put(|| JsonString(&text)),
            None => self.output.put(|| number),
        }
    }

    fn bytes(&mut self, node: &Node, length: usize) -> Walked {
        let bytes = self.take(length)?;
        match self.logical(node).and_then(|logical| logical.print_decimal(bytes)) {
            Some(digits) => self.output.put(|| digits),
            None => self.output.put(|| Value::String(bytes.iter().copied().map(char::from).collect())),
        }
    }

    fn length(&mut self) -> Walked<usize> {
        let length = self.long()?;
        usize::try_from(length).map_err(|_| stop(format_args!("the length {length} is negative")))
    }

    /// A zigzag varint.
    pub fn long(&mut self) -> Walked<i64> {
        read_varint(&mut self.rest).map(from_zigzag)
    }

    pub fn array<const N: usize>(&mut self) -> Walked<[u8; N]> {
        Ok(self.take(N)?.try_into().expect("the slice has N bytes"))
    }

    fn take(&mut self, length: usize) -> Walked<&'a [u8]> {
        take(&mut self.rest, length)
    }
}
