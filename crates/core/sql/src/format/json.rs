//! The JSON format for keys and values. JSON is decoded directly into SQL rows. Scalars are
//! converted from their original text, so that decimals lose no digits.
//!
//! Duplicate keys are handled as in ksqlDB: the last value is used, and the earlier ones need not
//! have the right type. A key that has the same case as its field takes precedence over keys in any
//! other case.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::io::Write;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor,
};
use serde_json::value::RawValue;

use super::logical::{self, VARIABLE_DECIMAL};
use super::narrowing::{Loss, variable_decimal_type};
use super::{find_field, from_fractional_ms, from_number, in_field, mismatch};
use crate::cast;
use crate::error::ValueError;
use crate::temporal::fractional_ms;
use crate::types::{Field, Type};
use crate::value::{JavaDouble, Outcome, Row, Value};

/// How dates and times are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JsonStyle {
    /// The JSON style of Kafka records, in which dates and times are written as numbers. Those
    /// of times count milliseconds, and have a fraction if there are microseconds.
    Record,
    /// Dates and times are written as JSON strings, as in query results.
    Result,
}

/// Parses JSON text as a value of the SQL type `ty`. A number may be given as a string, and a date
/// or time as a number or a string. For STRING, any JSON value is accepted and converted to its
/// text.
pub fn read_json(text: &str, ty: &Type) -> Outcome {
    Seed { ty, fit: Fit::Narrowing }.read(text)
}

fn without_bom(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// The members of a JSON object, with the last value of each key; `None` if the text is not an
/// object.
pub(crate) fn members(text: &str) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(without_bom(text)).ok()
}

/// Converts JSON while parsing it. Fails at the first value of a wrong type, even if a duplicate
/// key would replace that value.
fn read_streaming<'de, S: DeserializeSeed<'de>>(
    text: &'de str,
    seed: S,
) -> Result<S::Value, ValueError> {
    let mut deserializer = serde_json::Deserializer::from_str(without_bom(text));
    let value =
        seed.deserialize(&mut deserializer).and_then(|value| deserializer.end().map(|()| value));
    value.map_err(|error| {
        let text = error.to_string();
        if error.is_data() {
            // `serde_json` has no accessor for the message without its position.
            ValueError::mismatch(text.rsplit_once(" at line ").map_or(&*text, |it| it.0))
        } else {
            ValueError::malformed(format!("It is not JSON: {text}.")).with_source(error)
        }
    })
}

/// How strictly JSON values are checked against the SQL column types, which are either declared or
/// inferred from sample records.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fit {
    /// A value that would lose a part in its column is an error, after which the record is read as
    /// [`Fit::Rounding`], or with the policy to skip as [`Fit::Narrowing`].
    Declared,
    /// Like [`Fit::Declared`], but a column converts such a value as a cast would. Only a fraction
    /// in an integer column is an error.
    Rounding,
    /// Like [`Fit::Rounding`], but that fraction is cut.
    Narrowing,
    /// Column types were inferred from sample records: a fractional number in an integer column is
    /// an error, and unused fields are not checked. A value that its column would distort is an
    /// error too, after which the record is read as [`Fit::Distorting`].
    Sampled,
    /// Like [`Fit::Sampled`], but a DOUBLE rounds long numbers, a STRING takes numbers, and a
    /// column takes one of several keys that differ only in case.
    Distorting,
    /// Column types were inferred from sample records, and any JSON value or field that would have
    /// changed those types is an error.
    Strict,
}

impl Fit {
    pub fn allowing_distortion(self) -> Fit {
        match self {
            Fit::Declared => Fit::Narrowing,
            Fit::Sampled => Fit::Distorting,
            _ => self,
        }
    }

    fn refuses_distortion(self) -> bool {
        matches!(self, Fit::Sampled | Fit::Strict)
    }

    fn is_inferred(self) -> bool {
        !matches!(self, Fit::Declared | Fit::Rounding | Fit::Narrowing)
    }
}

/// Whether the JSON scalar `raw` is consistent with the inferred type `ty`, so that type inference
/// would not change it.
fn is_inferred_as(raw: &str, ty: &Type) -> bool {
    match (raw.as_bytes()[0], ty) {
        (b'n', _) | (b'"', Type::String) => true,
        (b'"', _) | (_, Type::String) => false,
        (_, Type::BigInt) => !raw.contains(['.', 'e', 'E']),
        _ => true,
    }
}

/// A double holds every number with at most this many digits.
pub(super) const EXACT_DIGITS: usize = 15;

/// Whether a number has more significant digits than are ever needed to write a double.
fn exceeds_double(number: &str) -> bool {
    const ROUND_TRIP_DIGITS: usize = 17;

    let mantissa = number.split_once(['e', 'E']).map_or(number, |(mantissa, _)| mantissa);
    let digits = mantissa.trim_matches(['-', '0', '.']).bytes().filter(u8::is_ascii_digit);
    digits.count() > ROUND_TRIP_DIGITS
}

/// How a column of the inferred type `ty` would distort the JSON scalar `raw`, if it would.
fn distortion(raw: &str, ty: &Type) -> Option<&'static str> {
    match ty {
        Type::String if matches!(raw.as_bytes()[0], b'-' | b'0'..=b'9') => {
            Some("A number is read as text, which MIN, MAX and ORDER BY sort by its characters.")
        }
        Type::Double if raw.len() > EXACT_DIGITS => match raw.parse::<i128>() {
            Ok(integer) => (integer as f64 as i128 != integer)
                .then_some("A large integer is rounded to a DOUBLE."),
            Err(_) => {
                exceeds_double(raw).then_some("A number has more digits than a DOUBLE holds.")
            }
        },
        _ => None,
    }
}

/// What a column of the declared type `ty` would lose of the JSON value `raw`.
fn loss(raw: &str, ty: &Type) -> Option<Loss> {
    match (raw.as_bytes()[0], ty) {
        (b'{', Type::Decimal { .. }) => {
            Loss::of_value(&read_json(raw, &variable_decimal_type()).ok()?, ty)
        }
        (b'"', _) => Loss::of_text(&raw[1..raw.len() - 1], ty),
        _ => Loss::of_text(raw, ty),
    }
}

/// Reads Debezium's `VariableScaleDecimal`; `None` for any other object.
fn variable_decimal(raw: &str, ty: &Type) -> Option<Outcome> {
    let members = members(raw).filter(|members| members.keys().eq(VARIABLE_DECIMAL))?;
    let [scale, digits] = VARIABLE_DECIMAL.map(|name| members[name].get());
    let scale = read_json(scale, &Type::Integer).ok()?;
    Some(logical::variable_decimal(&scale, &read_json(digits, &Type::Bytes).ok()?, ty))
}

#[derive(Clone, Copy)]
pub(crate) struct Seed<'a> {
    pub ty: &'a Type,
    pub fit: Fit,
}

impl Seed<'_> {
    pub fn read(self, text: &str) -> Outcome {
        read_streaming(text, self).or_else(|error| self.read_deduplicated(text).ok_or(error))
    }

    /// Resolves duplicate keys before converting their values. It parses each level of nesting
    /// again, so it is used only after [`read_streaming`] has failed.
    fn read_deduplicated(self, text: &str) -> Option<Value> {
        match (self.ty, without_bom(text).trim_start().as_bytes().first()?) {
            (Type::Struct(fields), b'{') => {
                let object = Fields { fields, wanted: &[], capacity: fields.len(), fit: self.fit };
                Some(Value::Struct(object.read_deduplicated(text)?.into()))
            }
            (Type::Map(_, ty), b'{') => {
                let mut entries = BTreeMap::new();
                for (key, value) in members(text)? {
                    entries.insert(key.into(), Seed { ty, ..self }.read_deduplicated(value.get())?);
                }
                Some(Value::Map(entries.into()))
            }
            (Type::Array(ty), b'[') => {
                let items: Vec<&RawValue> = serde_json::from_str(without_bom(text)).ok()?;
                let values =
                    items.iter().map(|item| Seed { ty, ..self }.read_deduplicated(item.get()));
                values.collect::<Option<Row>>().map(Value::from)
            }
            _ => read_streaming(text, self).ok(),
        }
    }
}

impl<'de> DeserializeSeed<'de> for Seed<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        if self.ty.is_nested() {
            return deserializer.deserialize_any(self);
        }
        scalar(<&RawValue>::deserialize(deserializer)?.get(), self).map_err(D::Error::custom)
    }
}

pub(crate) fn scalar(raw: &str, Seed { ty, fit }: Seed<'_>) -> Outcome {
    match (raw.as_bytes()[0], ty) {
        (b'n', _) => Ok(Value::Null),
        _ if fit == Fit::Strict && !is_inferred_as(raw, ty) => Err(cast::invalid(raw, ty)),
        _ if fit.refuses_distortion()
            && let Some(distortion) = distortion(raw, ty) =>
        {
            Err(ValueError::mismatch(distortion))
        }
        _ if matches!(fit, Fit::Declared | Fit::Rounding)
            && let Some(loss) = loss(raw, ty)
            && (fit == Fit::Declared || loss == Loss::Fraction) =>
        {
            Err(ValueError::mismatch(loss.to_string()))
        }
        (_, Type::Decimal { scale: 0, .. })
            if fit.is_inferred() && cast::parse_decimal(raw).is_some_and(|it| !it.is_integer()) =>
        {
            Err(cast::invalid(raw, ty))
        }
        (b'"', _) => {
            let text: Cow<'_, str> = if raw.contains('\\') {
                serde_json::from_str::<String>(raw)
                    .map_err(|error| ValueError::malformed(error.to_string()).with_source(error))?
                    .into()
            } else {
                raw[1..raw.len() - 1].into()
            };
            match ty {
                Type::String => Ok((*text).into()),
                Type::Bytes => {
                    STANDARD.decode(&*text).map(Value::from).map_err(|_| cast::invalid(&text, ty))
                }
                Type::Boolean => cast::parse_boolean(&text)
                    .map(Value::from)
                    .ok_or_else(|| cast::invalid(&text, ty)),
                _ if ty.is_temporal() && text.parse::<i64>().is_ok() => {
                    scalar(&text, Seed { ty, fit })
                }
                _ => logical::parse_text(&text, ty),
            }
        }
        (_, Type::String) => Ok(raw.into()),
        (first @ (b't' | b'f'), Type::Boolean) => Ok((first == b't').into()),
        (b't' | b'f', _) => Err(mismatch("a boolean", ty)),
        (b'[', _) => Err(mismatch("an array", ty)),
        (b'{', _)
            if ty.is_numeric()
                && let Some(number) = variable_decimal(raw, ty) =>
        {
            number
        }
        (b'{', _) => Err(mismatch("an object", ty)),
        (_, Type::Boolean | Type::Bytes) => Err(mismatch("a number", ty)),
        (_, Type::Double | Type::Decimal { .. }) => cast::parse(raw, ty),
        _ if let Some(time) = from_fractional_ms(raw, ty) => time,
        _ => {
            let whole = || {
                raw.parse()
                    .ok()
                    .filter(|it: &f64| it.abs() < 9e18 && !(fit.is_inferred() && it.fract() != 0.0))
            };
            from_number(
                raw.parse()
                    .ok()
                    .or_else(|| whole().map(|it| it as i64))
                    .ok_or_else(|| cast::invalid(raw, ty))?,
                ty,
            )
        }
    }
}

impl<'de> Visitor<'de> for Seed<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.ty.base_name())
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut all = |ty| {
            std::iter::from_fn(|| items.next_element_seed(Seed { ty, ..self }).transpose())
                .collect::<Result<Row, _>>()
        };
        match self.ty {
            Type::Array(item) => all(item).map(Value::from),
            // Accept a JSON array of key-value entries as a map, because Kafka Connect writes maps
            // with nullable keys that way.
            Type::Map(key, value) => {
                let entry = Type::Struct(vec![
                    Field::new("key", (**key).clone()),
                    Field::new("value", (**value).clone()),
                ]);
                let entries = all(&entry)?;
                Ok(Value::map(
                    entries
                        .iter()
                        .filter_map(Value::as_slice)
                        .map(|it| (it[0].clone(), it[1].clone())),
                ))
            }
            _ => Err(A::Error::custom(mismatch("an array", self.ty))),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
        match self.ty {
            Type::Struct(fields) => {
                let row = Fields { fields, wanted: &[], capacity: fields.len(), fit: self.fit }
                    .visit_map(members)?;
                Ok(Value::Struct(row.into()))
            }
            Type::Map(_, ty) => {
                let mut entries = BTreeMap::new();
                while let Some(key) = members.next_key::<String>()? {
                    entries.insert(key.into(), members.next_value_seed(Seed { ty, ..self })?);
                }
                Ok(Value::Map(entries.into()))
            }
            _ => Err(A::Error::custom(mismatch("an object", self.ty))),
        }
    }
}

/// A deserializer that converts a JSON object to a row, and JSON null to an empty row.
#[derive(Clone, Copy)]
pub(crate) struct Fields<'a> {
    pub fields: &'a [Field],
    /// Whether the query uses each field; empty if it uses all. An unused STRING field is skipped,
    /// since any JSON is valid for it.
    pub wanted: &'a [bool],
    pub capacity: usize,
    pub fit: Fit,
}

impl Fields<'_> {
    pub fn read(self, text: &str) -> Result<Row, ValueError> {
        read_streaming(text, self).or_else(|error| self.read_deduplicated(text).ok_or(error))
    }

    /// As [`Seed::read_deduplicated`], for a row.
    fn read_deduplicated(self, text: &str) -> Option<Row> {
        // Type inference includes the replaced values, so a strict check must include them too.
        if self.fit == Fit::Strict {
            return None;
        }
        // For each field, the member with the highest precedence: exact case first, then the latest
        // position.
        let mut chosen = vec![None; self.fields.len()];
        for (name, value) in members(text)? {
            if let Some(index) =
                find_field(self.fields, &name, 0).filter(|index| !self.skips(*index))
            {
                if chosen[index].is_some() && self.fit.refuses_distortion() {
                    return None;
                }

                let precedence = (self.fields[index].name == name, value.get().as_ptr().addr());
                chosen[index] = Some((precedence, value.get())).max(chosen[index]);
            }
        }
        let values = chosen.into_iter().enumerate().map(|(index, member)| {
            self.seed(index).read_deduplicated(member.map_or("null", |(_, value)| value))
        });
        values.collect()
    }

    /// The reader of a field. What an unused one loses has no effect on the query.
    pub fn seed(&self, index: usize) -> Seed<'_> {
        let is_unused = self.wanted.get(index) == Some(&false);
        let fit = if is_unused { self.fit.allowing_distortion() } else { self.fit };
        Seed { ty: &self.fields[index].ty, fit }
    }

    /// Whether a field can be skipped because the query does not use it. A field with a declared
    /// type is still read if its value could make the record invalid.
    pub fn skips(&self, index: usize) -> bool {
        self.wanted.get(index) == Some(&false)
            && (self.fit.is_inferred() || self.fields[index].ty == Type::String)
    }

    /// Whether an unknown JSON member is an error. This is the case if inferred types are checked
    /// strictly and the query reads every field, as `SELECT *` does.
    pub fn refuses_unknown(&self) -> bool {
        self.fit == Fit::Strict && self.wanted.iter().take(self.fields.len()).all(|it| *it)
    }
}

impl<'de> DeserializeSeed<'de> for Fields<'_> {
    type Value = Row;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Row, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Fields<'_> {
    type Value = Row;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_unit<E>(self) -> Result<Row, E> {
        Ok(Row::new())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Row, A::Error> {
        let mut row = Row::with_capacity(self.capacity);
        let mut hint = 0;
        row.resize(self.fields.len(), Value::Null);
        let mut matches = FieldSet::default();
        let mut exact_matches = FieldSet::default();

        while let Some(found) = members.next_key_seed(Member { fields: self.fields, hint })? {
            if found.is_none() && self.refuses_unknown() {
                return Err(A::Error::custom("It has an unknown field."));
            }
            hint = found.map_or(hint, |(index, _)| index + 1);
            let found = found.filter(|(index, _)| !self.skips(*index));

            // Inference would have given each spelling a column. `read_deduplicated` accepts the
            // record if the keys are equal.
            if let Some((index, _)) = found.filter(|_| self.fit.refuses_distortion()) {
                if matches.contains(index) {
                    let error = ValueError::mismatch("It matches several keys of one object.");
                    return Err(A::Error::custom(in_field(&self.fields[index].name)(error)));
                }
                matches.insert(index);
            }

            let is_read =
                |&(index, is_exact): &(usize, bool)| is_exact || !exact_matches.contains(index);
            let Some((index, is_exact)) = found.filter(is_read) else {
                members.next_value::<IgnoredAny>()?;
                continue;
            };
            if is_exact {
                exact_matches.insert(index);
            }

            let Field { name, ty } = &self.fields[index];
            let seed = self.seed(index);
            row[index] = if ty.is_nested() {
                members.next_value_seed(seed)?
            } else {
                scalar(members.next_value::<&RawValue>()?.get(), seed)
                    .map_err(in_field(name))
                    .map_err(A::Error::custom)?
            };
        }

        Ok(row)
    }
}

/// A set of field indexes. It allocates only for indexes of 64 and above.
#[derive(Default)]
pub(super) struct FieldSet {
    low: u64,
    high: Vec<bool>,
}

impl FieldSet {
    #[inline(always)]
    pub fn insert(&mut self, index: usize) {
        match index.checked_sub(64) {
            None => self.low |= 1 << index,
            Some(index) => {
                self.high.resize(self.high.len().max(index + 1), false);
                self.high[index] = true;
            }
        }
    }

    #[inline(always)]
    pub fn contains(&self, index: usize) -> bool {
        match index.checked_sub(64) {
            None => self.low & (1 << index) != 0,
            Some(index) => self.high.get(index) == Some(&true),
        }
    }
}

/// Resolves a JSON member name to a field, and reports whether the name matched with the same case.
struct Member<'a> {
    fields: &'a [Field],
    hint: usize,
}

impl<'de> DeserializeSeed<'de> for Member<'_> {
    type Value = Option<(usize, bool)>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for Member<'_> {
    type Value = Option<(usize, bool)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a name")
    }

    fn visit_str<E>(self, name: &str) -> Result<Self::Value, E> {
        Ok(find_field(self.fields, name, self.hint)
            .map(|index| (index, self.fields[index].name == name)))
    }
}

fn write_serde(value: &(impl serde::Serialize + ?Sized), out: &mut Vec<u8>) {
    serde_json::to_writer(out, value).expect("strings and integers are JSON");
}

fn write_text(text: fmt::Arguments<'_>, out: &mut Vec<u8>) {
    out.write_fmt(text).expect("a vector takes all bytes");
}

/// Appends a value. Bytes are base64, and NaN and the infinities are strings.
pub fn write_json(value: &Value, ty: &Type, style: JsonStyle, out: &mut Vec<u8>) {
    match (value, ty, value.as_i64()) {
        (Value::String(text), ..) => write_serde(&**text, out),
        (_, _, Some(ms)) if style == JsonStyle::Record && value.micros() > 0 => {
            write_text(format_args!("{}", fractional_ms(ms, value.micros())), out)
        }
        (_, _, Some(number)) if style == JsonStyle::Record || !ty.is_temporal() => {
            write_serde(&number, out)
        }
        (Value::Double(number), ..) if number.is_finite() => {
            write_text(format_args!("{}", JavaDouble(*number)), out)
        }
        (Value::Null | Value::Boolean(_) | Value::Decimal(_), ..) => {
            write_text(format_args!("{}", value.display(ty)), out)
        }
        (Value::Array(items), Type::Array(item), _) => {
            write_list(*b"[]", items.iter(), out, |value, out| write_json(value, item, style, out));
        }
        (Value::Map(entries), Type::Map(key_type, value_type), _) => {
            write_list(*b"{}", entries.iter(), out, |(key, value), out| {
                write_serde(&key.display(key_type).to_string(), out);
                out.push(b':');
                write_json(value, value_type, style, out);
            })
        }
        (Value::Struct(values), Type::Struct(fields), _) => {
            write_fields(values, fields, style, out)
        }
        _ => write_text(format_args!("\"{}\"", value.display(ty)), out),
    }
}

pub(crate) fn write_fields(
    values: &[Value],
    fields: &[Field],
    style: JsonStyle,
    out: &mut Vec<u8>,
) {
    write_list(*b"{}", fields.iter().zip(values), out, |(field, value), out| {
        write_serde(&field.name, out);
        out.push(b':');
        write_json(value, &field.ty, style, out);
    });
}

fn write_list<T>(
    [open, close]: [u8; 2],
    items: impl Iterator<Item = T>,
    out: &mut Vec<u8>,
    write: impl Fn(T, &mut Vec<u8>),
) {
    out.push(open);
    for (index, item) in items.enumerate() {
        if index > 0 {
            out.push(b',');
        }
        write(item, out);
    }
    out.push(close);
}
