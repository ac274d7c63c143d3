//! Encodes JSON values in Avro's binary format.
//!
//! The encoder selects a union branch by trying each in turn, and a field default can contain
//! further defaults. Both can take exponential time, so the encoder limits its total number of
//! steps.

use super::{DecimalForms, unscaled};
use crate::avro::{AvroSchema, Field, Node, NodeId, Primitive, Record, Shape};
use crate::binary::avro::{write_bytes, write_long};
use crate::error::Quoted;
use crate::limits::{Budget, MAX_RECORD_STEPS};
use crate::record::{
    AvroStyle, Stop, Walked, ambiguous, check_length, mismatch, missing_field, too_complex,
    unknown_field,
};
use crate::value::decimal::Decimal;
use crate::value::number::as_float;
use crate::value::{Object, Value};

/// The cost, in work budget steps, of building the error for a union branch that does not match.
const STEPS_PER_FAILURE: usize = 32;

pub fn encode(
    schema: &AvroSchema,
    value: &Value,
    text_bytes: usize,
    style: AvroStyle,
    out: &mut Vec<u8>,
) -> Walked<DecimalForms> {
    let budget = &mut Budget::for_record(text_bytes, schema.nodes.len());
    let mut encoder = Encoder::new(schema, style, out, budget);
    if schema.is_raw_bytes() {
        let root = &schema.nodes[schema.root];
        let bytes =
            encoder.bytes(root, value, None).ok_or_else(|| mismatch(expected(root), value))?;
        encoder.out.extend(bytes);
        encoder.decimals.add(root, value);
    } else {
        encoder.value(schema.root, value)?;
    }
    Ok(encoder.decimals)
}

/// Encodes a field that is missing from the input, as its default value or, if it has none, as
/// null.
pub(super) fn encode_absent(schema: &AvroSchema, field: &Field, out: &mut Vec<u8>) -> Walked {
    let budget = &mut Budget::new(MAX_RECORD_STEPS);
    Encoder::new(schema, AvroStyle::Standard, out, budget).absent(field)
}

/// Whether the JSON for a union value must name its branch, because the bare value would not be
/// encoded as branch `index`. Also true if the work budget runs out.
pub fn needs_name(
    schema: &AvroSchema,
    branches: &[NodeId],
    index: usize,
    value: &Value,
    budget: &mut Budget,
) -> bool {
    let out = &mut Vec::new();
    let mut encoder = Encoder::new(schema, AvroStyle::Plain, out, budget);
    !encoder
        .union(branches, value)
        .is_ok_and(|(chosen, content)| chosen == index && std::ptr::eq(content, value))
}

struct Encoder<'a> {
    schema: &'a AvroSchema,
    out: &'a mut Vec<u8>,
    /// Where the record starts in `out`.
    start: usize,
    style: AvroStyle,
    /// Whether a field's default is being encoded. A default has no logical types, and its union
    /// values take the first branch that fits.
    is_in_default: bool,
    budget: &'a mut Budget,
    decimals: DecimalForms,
}

impl<'a> Encoder<'a> {
    fn new(
        schema: &'a AvroSchema,
        style: AvroStyle,
        out: &'a mut Vec<u8>,
        budget: &'a mut Budget,
    ) -> Self {
        let decimals = DecimalForms::default();
        Self { schema, start: out.len(), out, style, is_in_default: false, budget, decimals }
    }

    fn value(&mut self, id: NodeId, value: &Value) -> Walked {
        self.budget.descend().map_err(too_complex)?;
        let node = &self.schema.nodes[id];
        let result = match (&node.shape, value) {
            (Shape::Union(branches), _) => self.union(branches, value).map(drop),
            (Shape::Record(record), Value::Object(object)) => self.record(node, record, object),
            (Shape::Array(id), Value::Array(items)) => self.array(*id, items),
            (Shape::Map(id), Value::Object(object)) => self.map(*id, object),
            _ => self.scalar(node, value),
        };
        self.budget.ascend();
        result
    }

    fn long(&mut self, number: i64) {
        write_long(self.out, number);
    }

    fn with_length(&mut self, bytes: &[u8]) {
        write_bytes(self.out, bytes);
    }

    fn scalar(&mut self, node: &Node, value: &Value) -> Walked {
        let text_bytes =
            if let Value::String(text) | Value::Number(text) = value { text.len() } else { 0 };
        let symbols = if let Shape::Enum { symbols, .. } = &node.shape { symbols.len() } else { 0 };
        self.budget
            .spend((text_bytes + symbols * (1 + text_bytes / 32)) / 32)
            .map_err(too_complex)?;
        self.try_scalar(node, value).ok_or_else(|| mismatch(expected(node), value))?;
        if !self.is_in_default {
            self.decimals.add(node, value);
        }
        check_length(self.out.len() - self.start)
    }

    fn try_scalar(&mut self, node: &Node, value: &Value) -> Option<()> {
        match (&node.shape, value) {
            (Shape::Primitive(Primitive::Null), Value::Null) => {}
            (Shape::Primitive(Primitive::Boolean), Value::Bool(flag)) => {
                self.out.push((*flag).into())
            }
            (Shape::Primitive(Primitive::Int), _) => {
                self.long(i32::try_from(integer(node, value)?).ok()?.into())
            }
            (Shape::Primitive(Primitive::Long), _) => self.long(integer(node, value)?),
            (Shape::Primitive(Primitive::Float), _) => {
                self.out.extend(as_float::<f32>(value)?.to_le_bytes())
            }
            (Shape::Primitive(Primitive::Double), _) => {
                self.out.extend(as_float::<f64>(value)?.to_le_bytes())
            }
            (Shape::Primitive(Primitive::String), Value::String(text)) => {
                self.with_length(text.as_bytes())
            }
            (Shape::Primitive(Primitive::Bytes), _) => {
                self.with_length(&self.bytes(node, value, None)?)
            }
            (Shape::Fixed(size), _) => self.out.extend(self.bytes(node, value, Some(*size))?),
            (Shape::Enum { symbols, .. }, Value::String(text)) => {
                self.long(symbols.iter().position(|symbol| symbol == text)? as i64);
            }
            (Shape::Record(_), Value::Number(text) | Value::String(text))
                if node.logical.is_some() =>
            {
                let (bytes, scale) = unscaled::parse_with_scale(text)?;
                self.long(scale);
                self.with_length(&bytes);
            }
            _ => return None,
        }
        Some(())
    }

    /// Converts a JSON value to Avro bytes. For a decimal type, standard Avro JSON treats a string
    /// as raw bytes. Plain JSON parses the string as a number instead, so that text such as `n/a`
    /// is rejected. A string with a control character is treated as raw bytes even then, because a
    /// person would not have typed it.
    fn bytes(&self, node: &Node, value: &Value, size: Option<usize>) -> Option<Vec<u8>> {
        let is_plain = self.style == AvroStyle::Plain && !self.is_in_default;
        let as_bytes = |text: &str| {
            let bytes: Vec<u8> =
                text.chars().map(|c| u8::try_from(c).ok()).collect::<Option<_>>()?;
            size.is_none_or(|size| size == bytes.len()).then_some(bytes)
        };
        match (value, node.logical) {
            (Value::Number(digits), Some(decimal)) => decimal.parse_decimal(digits, size),
            (Value::String(text), Some(decimal)) if decimal.reads_strings_as_bytes() => {
                as_bytes(text)
            }
            (Value::String(text), Some(decimal)) if is_plain && text.contains(char::is_control) => {
                as_bytes(text).filter(|bytes| decimal.print_decimal(bytes).is_some())
            }
            (Value::String(text), Some(decimal)) if is_plain => decimal.parse_decimal(text, size),
            // Digits such as "12.50" are valid bytes too, but usually exceed the precision.
            (Value::String(text), Some(decimal)) if !self.is_in_default => {
                as_bytes(text).filter(|bytes| decimal.print_decimal(bytes).is_some())
            }
            (Value::String(text), _) => as_bytes(text),
            _ => None,
        }
    }

    fn array(&mut self, id: NodeId, items: &[Value]) -> Walked {
        if !items.is_empty() {
            self.long(items.len() as i64);
        }
        for (index, item) in items.iter().enumerate() {
            self.value(id, item).map_err(|stop| stop.in_item(index))?;
        }
        self.long(0);
        Ok(())
    }

    fn map(&mut self, id: NodeId, object: &Object) -> Walked {
        if !object.is_empty() {
            self.long(object.len() as i64);
        }
        for (key, value) in object.iter() {
            self.budget.spend_on_text(key.len()).map_err(too_complex)?;
            self.with_length(key.as_bytes());
            check_length(self.out.len() - self.start)?;
            self.value(id, value).map_err(|stop| stop.in_item(key))?;
        }
        self.long(0);
        Ok(())
    }

    fn record(&mut self, node: &Node, record: &Record, object: &Object) -> Walked {
        // Report unknown fields before missing ones, because a misspelled name is the more useful
        // explanation.
        for (name, _) in object.iter() {
            self.budget.spend_on_text(name.len()).map_err(too_complex)?;
            if record.field(name).is_none() && !self.is_in_default {
                return Err(unknown_field(name, node.branch_name()));
            }
        }
        for field in &record.fields {
            self.budget.spend(field.name.len() / 32).map_err(too_complex)?;
            match object.get(&field.name) {
                Some(value) => {
                    self.value(field.node, value).map_err(|stop| stop.in_field(&field.name))?
                }
                None => self.absent(field)?,
            }
        }
        Ok(())
    }

    fn absent(&mut self, field: &Field) -> Walked {
        let was_in_default = std::mem::replace(&mut self.is_in_default, true);
        let result = self.value(field.node, field.default.as_ref().unwrap_or(&Value::Null));
        self.is_in_default = was_in_default;
        result.map_err(|stop| match field.default {
            None if !stop.is_limit() => missing_field(&field.name),
            _ => stop.in_field(&field.name),
        })
    }

    /// Lists the Avro union branches that a value might match, in the order in which to try them.
    /// Each entry has the branch index and the value to encode.
    fn candidate_branches<'v>(
        &self,
        branches: &[NodeId],
        value: &'v Value,
    ) -> Vec<(usize, &'v Value)> {
        let node = |index: &usize| &self.schema.nodes[branches[*index]];
        let mut bare: Vec<usize> =
            (0..branches.len()).filter(|index| has_form_of(node(index), value)).collect();
        if self.is_in_default {
            return bare.into_iter().map(|index| (index, value)).collect();
        }
        bare.sort_by_key(|index| node(index).rank());
        let wrapped = value.only_member().and_then(|(name, inner)| {
            let has_simple_name = |index: &usize| has_short_name(node(index), name);
            let exact = (0..branches.len()).find(|index| node(index).branch_name() == name);
            Some((exact.or_else(|| (0..branches.len()).find(has_simple_name))?, inner))
        });
        let bare = bare.into_iter().map(|index| (index, value));
        // If the value is wrapped in a union branch name exactly as the JSON printer would write
        // it, try that branch first.
        let is_printed_name =
            wrapped.zip(value.only_member()).is_some_and(|((index, _), (name, _))| {
                node(&index).branch_name() == name && self.schema.may_need_name(branches, index)
            });
        if is_printed_name || self.style == AvroStyle::Standard {
            wrapped.into_iter().chain(bare).collect()
        } else {
            bare.chain(wrapped).collect()
        }
    }

    /// Encodes a union value and returns the matching branch. If none matches, returns the error of
    /// the branch that got furthest.
    fn union<'v>(&mut self, branches: &[NodeId], value: &'v Value) -> Walked<(usize, &'v Value)> {
        let name_bytes =
            value.as_object().and_then(|it| it.iter().next()).map_or(0, |(name, _)| name.len());
        self.budget.spend(branches.len() * (1 + name_bytes / 32) / 4).map_err(too_complex)?;

        let start = self.out.len();
        let decimals = self.decimals;
        let mut furthest: Option<(usize, Stop)> = None;
        for (index, attempt) in self.candidate_branches(branches, value) {
            let steps_before = self.budget.remaining();
            self.long(index as i64);
            let stop = match self.value(branches[index], attempt) {
                Ok(()) => {
                    return self
                        .check_unambiguous(branches, index, value, attempt)
                        .map(|()| (index, attempt));
                }
                Err(stop) if stop.is_mismatch() => stop,
                Err(stop) => return Err(stop),
            };

            self.out.truncate(start);
            self.decimals = decimals;
            // If the value explicitly names a union branch, prefer that branch's error over all
            // others.
            let progress = if std::ptr::eq(attempt, value) {
                steps_before - self.budget.remaining()
            } else {
                usize::MAX
            };
            self.budget.spend(STEPS_PER_FAILURE + stop.depth()).map_err(too_complex)?;
            if furthest.as_ref().is_none_or(|(most, _)| progress > *most) {
                furthest = Some((progress, stop));
            }
        }

        Err(furthest.map_or_else(|| self.no_branch(branches, value), |(_, stop)| stop))
    }

    /// Fails if a JSON value that matches the Avro union branch `index` also matches a later
    /// branch, and so needs an explicit branch name. `content` is `value` without any wrapper
    /// object that names a branch.
    fn check_unambiguous(
        &mut self,
        branches: &[NodeId],
        index: usize,
        value: &Value,
        content: &Value,
    ) -> Walked {
        let chosen = &self.schema.nodes[branches[index]];
        let name =
            value.only_member().filter(|_| !std::ptr::eq(value, content)).map(|(name, _)| name);
        if self.is_in_default || name == Some(chosen.branch_name()) {
            return Ok(());
        }

        let end = self.out.len();
        for id in &branches[index + 1..] {
            let other = &self.schema.nodes[*id];
            let members =
                content.as_object().into_iter().flat_map(Object::iter).map(|(name, _)| name);
            let has_name = name.is_none_or(|name| has_short_name(other, name));
            if !(chosen.is_same_kind(other) && has_name && other.has_fields(members)) {
                continue;
            }

            match self.value(*id, content) {
                Ok(()) => {
                    let [first, second] = [chosen, other].map(Node::branch_name);
                    return Err(ambiguous(format_args!(
                        "the value fits two branches of the union; write {{\"{first:.200}\": ...}} \
                         or {{\"{second:.200}\": ...}}"
                    )));
                }
                Err(stop) if stop.is_mismatch() => {
                    self.budget.spend(STEPS_PER_FAILURE + stop.depth()).map_err(too_complex)?
                }
                Err(stop) => return Err(stop),
            }
            self.out.truncate(end);
        }

        Ok(())
    }

    fn no_branch(&self, branches: &[NodeId], value: &Value) -> Stop {
        let mut names: Vec<String> =
            branches.iter().take(8).map(|id| self.schema.nodes[*id].describe()).collect();
        names.extend((branches.len() > 8).then(|| "another branch".to_owned()));
        mismatch(if names.is_empty() { "no value".to_owned() } else { names.join(" or ") }, value)
    }
}

/// Whether `name` is the Avro type's full name with leading namespace components omitted, such as
/// `b.C` or `C` for `a.b.C`.
fn has_short_name(node: &Node, name: &str) -> bool {
    node.branch_name().strip_suffix(name).is_some_and(|namespace| namespace.ends_with('.'))
}

fn integer(node: &Node, value: &Value) -> Option<i64> {
    match value {
        Value::Number(digits) => Decimal::parse_integer(digits),
        Value::String(text) => node.logical?.parse_time(text),
        _ => None,
    }
}

/// Whether the Avro type accepts values of this JSON type.
fn has_form_of(node: &Node, value: &Value) -> bool {
    use Primitive::{Boolean, Bytes, Double, Float, Int, Long, Null};
    match (&node.shape, value) {
        (Shape::Primitive(Null), Value::Null)
        | (Shape::Primitive(Boolean), Value::Bool(_))
        | (Shape::Primitive(Int | Long | Float | Double), Value::Number(_))
        | (
            Shape::Primitive(Bytes | Primitive::String) | Shape::Fixed(_) | Shape::Enum { .. },
            Value::String(_),
        )
        | (Shape::Array(_), Value::Array(_))
        | (Shape::Map(_) | Shape::Record(_), Value::Object(_)) => true,
        (Shape::Primitive(Float | Double), Value::String(_)) => as_float::<f64>(value).is_some(),
        (_, Value::Number(_) | Value::String(_)) => node.logical.is_some(),
        _ => false,
    }
}

fn expected(node: &Node) -> String {
    match (&node.shape, node.logical) {
        (_, Some(logical)) => logical.describe(),
        (Shape::Primitive(Primitive::Null), _) => "null".to_owned(),
        (Shape::Primitive(Primitive::Int), _) => "an int (a whole number of 32 bits)".to_owned(),
        (Shape::Primitive(Primitive::Long), _) => "a long (a whole number of 64 bits)".to_owned(),
        (Shape::Primitive(Primitive::Bytes), _) => {
            "bytes (a string of characters up to U+00FF)".to_owned()
        }
        (Shape::Fixed(size), _) => format!("{size} bytes (a string of characters up to U+00FF)"),
        (Shape::Enum { symbols, .. }, _) => {
            let first: Vec<String> =
                symbols.iter().take(8).map(|symbol| Quoted(symbol).to_string()).collect();
            format!(
                "one of the symbols {}{}",
                first.join(", "),
                if symbols.len() > 8 { ", ..." } else { "" }
            )
        }
        (Shape::Array(_), _) => "an array".to_owned(),
        (Shape::Map(_) | Shape::Record(_), _) => format!("an object for the {}", node.describe()),
        _ => format!("a {}", node.describe()),
    }
}
