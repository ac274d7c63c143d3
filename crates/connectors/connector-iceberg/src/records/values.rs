//! Converts a record's values to the types of their columns, exactly or not at all.
//! `rounding.rs` has the exceptions.

use std::borrow::Cow;
use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_connect_data::bigdecimal::ToPrimitive as _;
use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{BigDecimal, Defaults, Logical, Schema, Value, decimal_from_bytes};
use headwater_connector_api::first_inexact_number;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::{Field, Type};
use jiff::civil::{DateTime, Time};
use jiff::fmt::temporal::Pieces;
use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer as _};
use serde_json::value::RawValue;

use super::kinds::{Origin, accepts, is_number, is_temporal};
use super::names::Names;
use super::rounding::rounded;
use super::types::{VARIABLE_DECIMAL, avro_type, debezium_name};

pub(super) const MICROSECOND: i128 = 1000;
const MILLISECOND: i128 = 1_000_000;
const DAY: i128 = 86_400_000 * MILLISECOND;
const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
/// A longer text is not parsed as a number, which would take quadratic time.
pub(super) const MAX_NUMBER_BYTES: usize = 20_000;
/// The most digits that PostgreSQL has before the point. A number with more gets an exponent.
const MAX_PLAIN_DIGITS: u64 = 131_072;
const FOUR_DIGIT_YEARS_MS: std::ops::Range<i64> = -62_167_219_200_000..253_402_300_800_000;
const USUAL_MEMBERS: usize = 16;
/// The days and the milliseconds that Debezium writes for `infinity` and `-infinity`.
const INFINITE_DAYS: [i128; 2] = [2_146_033_979, -2_147_472_691];
const INFINITE_MILLISECONDS: [i128; 2] = [9_223_372_036_825_200_000, -9_223_372_036_832_400_000];

/// How one sink converts its values.
pub(super) struct Conversion {
    pub origin: Origin,
    pub defaults: Defaults,
    pub names: Names,
    pub rounds_decimals: bool,
    pub rounds_numbers: bool,
}

/// A part of a record. JSON stays text until its type is known, so that no number is rounded.
#[derive(Clone, Copy)]
pub(super) enum Input<'a> {
    Value(&'a Value, Option<&'a Schema>),
    /// The schema says which numbers have a unit or a scale. Only JSON_SR has such a one.
    Json(&'a str, Option<&'a Schema>),
}

pub(super) type Member<'a> = (Cow<'a, str>, Input<'a>);

/// The name of a JSON object's member, which is copied only if it has an escape.
#[derive(Deserialize)]
pub(super) struct Name<'a>(#[serde(borrow)] pub Cow<'a, str>);

/// Splits a JSON object into its members. It runs for each record, and so copies no text.
struct JsonObject;

impl<'a> Visitor<'a> for JsonObject {
    type Value = Vec<Member<'a>>;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::with_capacity(USUAL_MEMBERS);
        while let Some((Name(name), value)) = map.next_entry::<Name<'a>, &RawValue>()? {
            members.push((name, Input::Json(value.get(), None)));
        }
        Ok(members)
    }
}

/// Finds the last member with exactly this name.
pub(super) fn exact_member<'a>(members: &[Member<'a>], wanted: &str) -> Option<Input<'a>> {
    members.iter().rfind(|(name, _)| name == wanted).map(|(_, input)| *input)
}

/// Finds the last member with exactly this name, or else ignoring case.
pub(super) fn member<'a>(members: &[Member<'a>], wanted: &str) -> Option<Input<'a>> {
    let similar = || members.iter().rfind(|(name, _)| name.eq_ignore_ascii_case(wanted));
    exact_member(members, wanted).or_else(|| Some(similar()?.1))
}

impl<'a> Input<'a> {
    /// A record's key or value, which is JSON if it is a text.
    pub(super) fn row(value: &'a Value) -> Self {
        value.as_str().map_or(Self::Value(value, None), |text| Self::Json(text, None))
    }

    /// The same for a row within a change event, which is JSON in those of MongoDB.
    pub(super) fn into_row(self) -> Self {
        if let Self::Value(value, _) = self { Self::row(value) } else { self }
    }

    /// One member. It is looked for in every record, so JSON without that name is not parsed.
    pub(super) fn get(self, name: &str) -> Option<Self> {
        match self {
            Self::Value(value, _) => Some(Self::Value(value.get(name)?, None)),
            Self::Json(text, _) => {
                let is_quoted = |(at, _): (usize, &str)| {
                    text[..at].ends_with('"') && text[at + name.len()..].starts_with('"')
                };
                let may_have = text.match_indices(name).any(is_quoted) || text.contains('\\');
                exact_member(&may_have.then(|| self.members())??, name)
            }
        }
    }

    pub(super) fn text(self) -> Option<Cow<'a, str>> {
        match self {
            Self::Value(value, _) => value.as_str().map(Cow::from),
            Self::Json(json, _) => serde_json::from_str(json).ok().map(|Name(text)| text),
        }
    }

    /// The fields of a struct, or the entries of a map or of a JSON object.
    pub(super) fn members(self) -> Option<Vec<Member<'a>>> {
        match self {
            Self::Json(text, schema) => {
                let mut parser = serde_json::Deserializer::from_str(text);
                let mut members = parser.deserialize_map(JsonObject).ok()?;
                for (name, input) in members.iter_mut().take_while(|_| schema.is_some()) {
                    if let (Self::Json(_, of_member), Some(schema)) = (input, schema) {
                        *of_member =
                            schema.field(name).map(|it| &it.schema).or(schema.value_schema());
                    }
                }
                parser.end().ok().map(|()| members)
            }
            Self::Value(Value::Struct(fields), _) => {
                let fields = fields.iter();
                Some(
                    fields
                        .map(|(it, value)| {
                            ((*it.name).into(), Self::Value(value, Some(&it.schema)))
                        })
                        .collect(),
                )
            }
            Self::Value(Value::Map(entries), schema) => {
                let schema = schema.and_then(Schema::value_schema);
                entries
                    .iter()
                    .map(|(key, it)| Some((key.as_str()?.into(), Self::Value(it, schema))))
                    .collect()
            }
            Self::Value(..) => None,
        }
    }

    pub(super) fn is_null(self) -> bool {
        matches!(self, Self::Json("null", _) | Self::Value(Value::Null, _))
    }

    /// False for a text that is not JSON. The members of a valid one need no such check.
    pub(super) fn is_valid(self) -> bool {
        !matches!(self, Self::Json(text, _) if serde_json::from_str::<IgnoredAny>(text).is_err())
    }

    pub(super) fn items(self) -> Option<Vec<Self>> {
        match self {
            Self::Json(text, schema) => {
                let items: Vec<&RawValue> = serde_json::from_str(text).ok()?;
                let schema = schema.and_then(Schema::value_schema);
                Some(items.into_iter().map(|item| Self::Json(item.get(), schema)).collect())
            }
            Self::Value(Value::Array(items), schema) => {
                let schema = schema.and_then(Schema::value_schema);
                Some(items.iter().map(|item| Self::Value(item, schema)).collect())
            }
            Self::Value(..) => None,
        }
    }

    /// The entries of a map that Connect has written as a JSON array of keys and values.
    fn entries(self) -> Option<Vec<Member<'a>>> {
        let Self::Json(_, schema) = self else { return None };
        let entry = |item: Self| {
            let Self::Json(key, _) = member(&item.members()?, "key")? else { return None };
            let Self::Json(value, _) = member(&item.members()?, "value")? else { return None };
            let name = Self::Json(key, None).text().or((key != "null").then_some(key.into()))?;
            Some((name, Self::Json(value, schema.and_then(Schema::value_schema))))
        };

        // As in an object, the last value of a key counts.
        let entries = self.items()?.into_iter().map(entry);
        Some(entries.collect::<Option<BTreeMap<_, _>>>()?.into_iter().collect())
    }

    /// The same value in the type of `field`; `None` if that cannot hold it.
    pub(super) fn convert(self, field: &Field, conversion: &Conversion) -> Option<Datum> {
        let input = match self {
            Self::Value(value, Some(schema)) => {
                Self::Value(conversion.defaults.resolve(value, schema), Some(schema))
            }
            Self::Json(text, Some(schema)) if has_logical_type(text, schema, &field.ty) => {
                let value = json::read(text, Some(schema), Options::default()).ok();
                let value = value.filter(|_| accepts(field, schema, conversion))?;
                return Input::Value(&value, Some(schema)).convert(field, conversion);
            }
            other => other,
        };

        let nested: Option<Box<[Datum]>> = match (input, &field.ty) {
            (Self::Json("null", _) | Self::Value(Value::Null, _), _) => {
                return (!field.is_required).then_some(Datum::Null);
            }
            (_, Type::List(element)) => {
                input.items()?.into_iter().map(|it| it.convert(element, conversion)).collect()
            }
            (Self::Value(Value::Map(entries), schema), Type::Map(entry)) => {
                let schemas =
                    [schema.and_then(Schema::key_schema), schema.and_then(Schema::value_schema)];
                let parts = entries.iter().flat_map(|(key, value)| [(key, 0), (value, 1)]);
                parts
                    .map(|(it, at)| Self::Value(it, schemas[at]).convert(&entry[at], conversion))
                    .collect()
            }
            (_, Type::Map(entry)) => {
                let is_declared = conversion.origin == Origin::Declaration;
                let members = input.members().or_else(|| input.entries().filter(|_| is_declared));
                let parts = members?.into_iter().flat_map(|(key, value)| {
                    [
                        scalar(&(*key).into(), None, &entry[0].ty),
                        value.convert(&entry[1], conversion),
                    ]
                });
                parts.collect()
            }
            (_, Type::Struct(fields)) => {
                let members = input.members()?;
                let value = |it: &Field| {
                    let found = conversion.names.field((it, fields), &members, |(name, _)| name);
                    found
                        .map_or(Self::Json("null", None), |(_, input)| *input)
                        .convert(it, conversion)
                };
                fields.iter().map(value).collect()
            }
            (_, Type::Timestamp | Type::TimestampTz) if input.has_other_unit() => return None,
            // A column that SQL declares as DOUBLE has the nearest value, as in a SELECT.
            (Self::Json(text, _), ty @ (Type::Float | Type::Double))
                if conversion.origin != Origin::Declaration && !text.starts_with('"') =>
            {
                return json_real(text, ty).or_else(|| rounded(input, ty, conversion));
            }
            (_, ty) => return input.exact(ty).or_else(|| rounded(input, ty, conversion)),
        };
        nested.map(Datum::Nested)
    }

    fn exact(self, ty: &Type) -> Option<Datum> {
        match self {
            Self::Json(text, _) if text.starts_with('"') => {
                match text[1..].strip_suffix('"').filter(|it| !it.contains('\\')) {
                    Some(unescaped) => from_text(unescaped, ty),
                    None => from_text(&serde_json::from_str::<String>(text).ok()?, ty),
                }
            }
            Self::Json(text, _) => parse(text, ty),
            Self::Value(value, schema) => scalar(value, schema, ty),
        }
    }

    /// Whether a number without a schema is too large for milliseconds, as Debezium's
    /// microseconds and nanoseconds are.
    fn has_other_unit(self) -> bool {
        let count = match self {
            Self::Json(text, _) => {
                text.parse().ok().or_else(|| text.parse::<f64>().ok().map(|it| it as i64))
            }
            Self::Value(value, schema) => value.as_i64().filter(|_| schema.is_none()),
        };
        let is_finite = |ms| !is_infinite(i128::from(ms) * MILLISECOND, &Type::Timestamp);
        count.is_some_and(|ms| !FOUR_DIGIT_YEARS_MS.contains(&ms) && is_finite(ms))
    }
}

/// Whether only its schema says what a JSON value means in a column of this type. A column of
/// another type gets the stored number or text, as in SQL.
fn has_logical_type(json: &str, schema: &Schema, ty: &Type) -> bool {
    let name = debezium_name(schema);
    match schema.logical() {
        Some(Logical::Decimal { .. }) => is_number(ty) && json.starts_with('"'),
        None if name == VARIABLE_DECIMAL => is_number(ty) && json.starts_with('{'),
        None if !name.starts_with("time.") => false,
        _ => is_temporal(ty) && json.parse::<i64>().is_ok(),
    }
}

fn scalar(value: &Value, schema: Option<&Schema>, ty: &Type) -> Option<Datum> {
    match (value, ty) {
        (Value::String(text), Type::String) => Some(Datum::Text(text.clone())),
        (Value::String(text), _) => from_text(text, ty),
        (Value::Boolean(flag), Type::Boolean) => Some(Datum::Boolean(*flag)),
        (Value::Float32(number), Type::Float | Type::Double) => Some(Datum::Real((*number).into())),
        (Value::Float64(number), Type::Double) => Some(Datum::Real(*number)),
        (Value::Float64(number), Type::Float) => {
            // Without a schema, 0.1 is read as a double although it was written as a float.
            let float = *number as f32;
            let is_same = number.is_nan()
                || f64::from(float) == *number
                || float.to_string() == number.to_string();
            is_same.then_some(Datum::Real(float.into()))
        }
        (Value::Int32(_) | Value::Int64(_) | Value::Decimal(_), Type::Float | Type::Double) => {
            exact_real(&text(value, schema)?, ty)
        }
        (Value::Bytes(bytes), Type::Binary | Type::Fixed(_) | Type::Uuid) => sized(bytes, ty),
        (Value::Decimal(number), Type::Decimal { .. }) => decimal(number, ty),
        (Value::Decimal(number), Type::String) if schema.is_some() => {
            Some(Datum::Text(shortest_text(number).into()))
        }
        (_, Type::Date | Type::Time | Type::Timestamp | Type::TimestampTz) => {
            let nanos = value.epoch_ms().map(|ms| i128::from(ms) * MILLISECOND);
            time(nanos.or_else(|| Some(i128::from(value.as_i64()?) * unit(schema, ty)))?, ty)
        }
        (_, Type::Int | Type::Long) if value.as_i64().is_some() => integer(value.as_i64()?, ty),
        (_, Type::Binary | Type::Fixed(_) | Type::Uuid) => None,
        _ => parse(&text(value, schema)?, ty),
    }
}

/// An integer or a decimal in a column of floating-point numbers, if it is read back as the same.
fn exact_real(text: &str, ty: &Type) -> Option<Datum> {
    let Datum::Real(real) = parse(text, ty)? else { return None };
    let shortest = if *ty == Type::Float { (real as f32).to_string() } else { real.to_string() };

    let number = text.parse::<BigDecimal>().ok()?;
    let is_same = shortest.parse::<BigDecimal>().is_ok_and(|it| it == number)
        || BigDecimal::try_from(real).is_ok_and(|it| it == number);
    is_same.then_some(Datum::Real(real))
}

/// A number of JSON, by the rules for the value that `JsonConverter` would make of it.
fn json_real(text: &str, ty: &Type) -> Option<Datum> {
    match text.contains(['.', 'e', 'E']) {
        false if text.len() <= f32::DIGITS as usize => parse(text, ty),
        false => exact_real(text, ty),
        true if first_inexact_number(text).is_some() => None,
        true => scalar(&Value::Float64(text.parse().ok()?), None, ty),
    }
}

/// A decimal without trailing zeros after its point, so that equal numbers have equal texts.
fn shortest_text(number: &BigDecimal) -> String {
    let number = number.normalized();
    match number.fractional_digit_count().unsigned_abs() <= MAX_PLAIN_DIGITS {
        true => number.to_plain_string(),
        false => number.to_scientific_notation(),
    }
}

/// A value as a number or as JSON, for a column of another type.
pub(super) fn text(value: &Value, schema: Option<&Schema>) -> Option<String> {
    let is_variable_decimal = schema.is_some_and(|it| debezium_name(it) == VARIABLE_DECIMAL);
    Some(match (value, value.get("value"), value.get("scale")) {
        (Value::Decimal(number), ..) => number.to_plain_string(),
        (Value::Float32(number), ..) => number.to_string(),
        (Value::Float64(number), ..) => number.to_string(),
        (_, Some(Value::Bytes(bytes)), Some(Value::Int32(scale))) if is_variable_decimal => {
            shortest_text(&decimal_from_bytes(bytes, *scale))
        }
        // The number of a date or a time, and the Base64 of bytes, would be another value.
        (Value::Date(_) | Value::Time(_) | Value::Timestamp(_) | Value::Bytes(_), ..) => {
            return None;
        }
        _ if value.as_i64().is_some()
            && schema.is_some_and(|it| debezium_name(it).starts_with("time.")) =>
        {
            return None;
        }
        _ => {
            let options = Options { defaults: Defaults::Never, numeric_decimals: true };
            let mut out = Vec::new();
            json::write(&mut out, schema, value, options).ok()?;
            String::from_utf8(out).ok()?
        }
    })
}

/// Converts a text, unless another text would give the same number, as `007` does beside `7`.
fn from_text(text: &str, ty: &Type) -> Option<Datum> {
    let datum = parse(text, ty)?;
    let is_plain_number = || {
        !text.contains(['e', 'E'])
            && text.parse::<BigDecimal>().is_ok_and(|it| it.to_plain_string() == text)
    };
    let is_same = match (ty, &datum) {
        (Type::Int | Type::Long, Datum::Integer(number)) => number.to_string() == text,
        (_, Datum::Real(number)) if !number.is_finite() => true,
        (_, Datum::Real(_)) => is_plain_number() && exact_real(text, ty).is_some(),
        _ if is_number(ty) => is_plain_number(),
        (Type::Uuid, _) => {
            text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
                && !text.contains(|it: char| it.is_ascii_uppercase())
        }
        (Type::Date | Type::Time | Type::Timestamp | Type::TimestampTz, _) => {
            text.parse::<i64>().is_err()
        }
        _ => true,
    };
    is_same.then_some(datum)
}

pub(super) fn parse(text: &str, ty: &Type) -> Option<Datum> {
    let number = || text.parse::<BigDecimal>().ok();
    match ty {
        Type::String => Some(Datum::Text(text.into())),
        Type::Binary | Type::Fixed(_) => sized(&STANDARD.decode(text).ok()?, ty),
        _ if text.len() > MAX_NUMBER_BYTES => None,
        Type::Boolean => text.parse().ok().map(Datum::Boolean),
        Type::Int | Type::Long => {
            let whole = || unscaled(&number()?, 19, 0)?.try_into().ok();
            integer(text.parse().ok().or_else(whole)?, ty)
        }
        Type::Float | Type::Double => {
            let real = if *ty == Type::Float {
                text.parse::<f32>().ok()?.into()
            } else {
                text.parse::<f64>().ok()?
            };
            let has_overflowed =
                real.is_infinite() && text.contains(|it: char| it.is_ascii_digit());
            (!has_overflowed).then_some(Datum::Real(real))
        }
        Type::Decimal { .. } => decimal(&number()?, ty),
        Type::Uuid => {
            let digits =
                Some(text.replace('-', "")).filter(|it| it.len() == 32 && !it.starts_with('+'))?;
            Some(Datum::Bytes(u128::from_str_radix(&digits, 16).ok()?.to_be_bytes().into()))
        }
        Type::Date | Type::Timestamp | Type::TimestampTz
            if matches!(text, "infinity" | "-infinity") =>
        {
            Some(infinity(text == "infinity", ty))
        }
        Type::Date | Type::Time | Type::Timestamp | Type::TimestampTz => {
            match text.parse::<i64>() {
                Ok(count) => time(i128::from(count) * unit(None, ty), ty),
                Err(_) => time(parse_time(text, ty)?, ty),
            }
        }
        Type::Struct(_) | Type::List(_) | Type::Map(_) => None,
    }
}

fn integer(number: i64, ty: &Type) -> Option<Datum> {
    (*ty == Type::Long || i32::try_from(number).is_ok()).then_some(Datum::Integer(number))
}

fn sized(bytes: &[u8], ty: &Type) -> Option<Datum> {
    let length = match ty {
        Type::Fixed(length) => *length,
        Type::Uuid => 16,
        _ => bytes.len(),
    };
    (bytes.len() == length).then(|| Datum::Bytes(bytes.into()))
}

pub(super) fn decimal(number: &BigDecimal, ty: &Type) -> Option<Datum> {
    let Type::Decimal { precision, scale } = *ty else { return None };
    unscaled(number, precision, scale).map(Datum::decimal)
}

/// The digits of `number` at this scale; `None` if it would be rounded or has too many.
pub(super) fn unscaled(number: &BigDecimal, precision: u32, scale: u32) -> Option<i128> {
    let rescale = |number: &BigDecimal| {
        let (digits, own_scale) = number.as_bigint_and_scale();
        let zeros = u32::try_from(i64::from(scale).checked_sub(own_scale)?).ok()?;
        digits.to_i128()?.checked_mul(10_i128.checked_pow(zeros)?)
    };
    let digits = rescale(number).or_else(|| rescale(&number.normalized()))?;
    (digits.unsigned_abs() < 10_u128.pow(precision)).then_some(digits)
}

/// The nanoseconds that one unit of an integer stands for.
pub(super) fn unit(schema: Option<&Schema>, ty: &Type) -> i128 {
    match schema.map_or("", debezium_name) {
        "time.Date" => DAY,
        "time.Time" | "time.Timestamp" => MILLISECOND,
        "time.MicroTime" | "time.MicroTimestamp" => MICROSECOND,
        "time.NanoTime" | "time.NanoTimestamp" => 1,
        _ if *ty == Type::Date => DAY,
        _ => match schema.map_or("", avro_type).rsplit('-').next() {
            Some("micros") => MICROSECOND,
            Some("nanos") => 1,
            _ => MILLISECOND,
        },
    }
}

/// The value that DuckDB shows as `infinity`, or as `-infinity`.
fn infinity(is_positive: bool, ty: &Type) -> Datum {
    let limit = if *ty == Type::Date { i32::MAX.into() } else { i64::MAX };
    Datum::Integer(if is_positive { limit } else { -limit })
}

/// Whether a source or a view has written this date or timestamp for an infinite one.
fn is_infinite(nanos: i128, ty: &Type) -> bool {
    let is_one_of = |counts: [i128; 2], unit: i128| counts.iter().any(|it| it * unit == nanos);
    let limits = [i64::MAX.into(), i64::MIN.into()];
    match ty {
        Type::Date => {
            is_one_of(INFINITE_DAYS, DAY) || is_one_of([i32::MAX.into(), i32::MIN.into()], DAY)
        }
        Type::Time => false,
        _ => {
            is_one_of(INFINITE_MILLISECONDS, MILLISECOND)
                || [1, MICROSECOND, MILLISECOND].into_iter().any(|unit| is_one_of(limits, unit))
        }
    }
}

pub(super) fn time(nanos: i128, ty: &Type) -> Option<Datum> {
    // Nearly all timestamps need only the much faster division of 64 bits.
    if let (Type::Timestamp | Type::TimestampTz, Ok(nanos)) = (ty, i64::try_from(nanos))
        && nanos % 1000 == 0
    {
        return Some(Datum::Integer(nanos / 1000));
    }
    if is_infinite(nanos, ty) {
        return Some(infinity(nanos > 0, ty));
    }

    let (unit, range) = match ty {
        Type::Date => (DAY, i32::MIN.into()..=i32::MAX.into()),
        Type::Time => (MICROSECOND, 0..=DAY / MICROSECOND - 1),
        _ => (MICROSECOND, i64::MIN.into()..=i64::MAX.into()),
    };
    (nanos % unit == 0 && range.contains(&(nanos / unit)))
        .then(|| Datum::Integer((nanos / unit) as i64))
}

/// Parses ISO 8601. A timestamp without an offset is in UTC.
pub(super) fn parse_time(text: &str, ty: &Type) -> Option<i128> {
    if *ty == Type::Time {
        let local = text.strip_suffix('Z').unwrap_or(text);
        let time: Time = local.parse().ok().filter(|_| !local.contains(['+', '-']))?;
        return Some(time.duration_since(Time::midnight()).as_nanos());
    }

    // The parser wants six digits in a year that has a sign.
    let text = match text.strip_prefix('-').and_then(|it| it.split_once('-')) {
        Some((year, rest)) => format!("-{year:0>6}-{rest}").into(),
        None if !text.contains(':') => Cow::from(text.trim_end_matches('Z')),
        None => text.into(),
    };
    let pieces = Pieces::parse(text.as_bytes()).ok()?;
    let local = pieces.date().to_datetime(pieces.time().unwrap_or(Time::midnight()));
    let offset_seconds = pieces.to_numeric_offset().map_or(0, |offset| offset.seconds());
    Some(local.duration_since(EPOCH).as_nanos() - i128::from(offset_seconds) * 1000 * MILLISECOND)
}
