//! Converts values between the types of the system catalogs.
//!
//! Every integer and OID is a BIGINT value, and every kind of text a STRING.

use headwater_sql::postgres::from_text;
use headwater_sql::{Type as SqlType, Value};

use super::catalog::{Catalog, Class};
use super::rows::procedures;
use crate::encode::write_text;
use crate::error::{Error, Result, state};
use crate::tokens::{Tokens, parse_boolean};
use crate::types::Type;

/// The keywords of PostgreSQL that need quotes as a name, as far as they are likely in one.
pub(super) const KEYWORDS: &str = "all analyze and any array as asc between bigint bit boolean both case cast \
    char character check collate column constraint create cross current_date current_time \
    current_timestamp current_user decimal default desc distinct do else end except exists extract \
    false fetch float for foreign from full grant group having ilike in inner int integer intersect \
    interval into is join leading left like limit natural none not null numeric offset on only or \
    order out outer position precision primary real references returning right row select similar \
    smallint some table then time timestamp to trailing true union unique user using values varchar \
    when where window with";

/// The types of one family have the same values, so they compare without a conversion.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Family {
    Integer,
    Float,
    Text,
    Other(Type),
}

pub(super) fn family(ty: Type) -> Family {
    match ty {
        Type::INT2 | Type::INT4 | Type::INT8 | Type::OID => Family::Integer,
        _ if is_named_oid(ty) => Family::Integer,
        Type::FLOAT4 | Type::FLOAT8 => Family::Float,
        Type::TEXT | Type::VARCHAR | Type::NAME | Type::CHAR | Type::BPCHAR => Family::Text,
        _ => Family::Other(ty),
    }
}

/// Whether a type is an OID whose text is the name of its object.
pub(super) fn is_named_oid(ty: Type) -> bool {
    matches!(
        ty,
        Type::REGCLASS | Type::REGTYPE | Type::REGPROC | Type::REGPROCEDURE | Type::REGNAMESPACE
    )
}

/// Whether [`Catalog::cast`] supports these types.
pub(super) fn is_supported(from: Type, to: Type) -> bool {
    let has_text = |ty: Type| !matches!(family(ty), Family::Other(_)) || ty == Type::BOOL;
    match (family(from), family(to)) {
        _ if to == Type::INT2VECTOR => from == to,
        _ if let (Some(from), Some(to)) = (from.element(), to.element()) => is_supported(from, to),
        (from, to) if from == to => true,
        (Family::Text | Family::Other(Type::UNKNOWN), _) => {
            has_text(to.element().unwrap_or(to)) || to == Type::JSON
        }
        (_, Family::Text) => has_text(from.element().unwrap_or(from)) || from == Type::JSON,
        (Family::Integer, Family::Float) | (Family::Float, Family::Integer) => true,
        _ => [from, to] == [Type::BOOL, Type::INT4] || [from, to] == [Type::INT4, Type::BOOL],
    }
}

pub(crate) fn quote_identifier(name: &str) -> String {
    let is_plain =
        name.bytes().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit() || it == b'_')
            && name.starts_with(|first: char| !first.is_ascii_digit())
            && !KEYWORDS.split(' ').any(|keyword| keyword == name);
    if is_plain { name.to_owned() } else { format!("\"{}\"", name.replace('"', "\"\"")) }
}

pub(super) fn quote_literal(text: &str) -> String {
    let prefix = if text.contains('\\') { "E" } else { "" };
    format!("{prefix}'{}'", text.replace('\'', "''").replace('\\', "\\\\"))
}

pub(super) fn fit_integer(number: Option<i64>, ty: Type) -> Result<Value> {
    let fits = |number: &i64| match ty {
        Type::INT2 => i16::try_from(*number).is_ok(),
        Type::INT4 => i32::try_from(*number).is_ok(),
        Type::INT8 => true,
        _ => u32::try_from(*number).is_ok(),
    };
    number.filter(fits).map(Value::BigInt).ok_or_else(|| {
        let message = format!("A number is outside the range of {}.", ty.format(None));
        Error::new(state::NUMERIC_VALUE_OUT_OF_RANGE, message)
    })
}

impl Catalog<'_> {
    pub(super) fn cast(&self, value: &Value, from: Type, to: Type) -> Result<Value> {
        self.count_value(value)?;
        Ok(match (value, family(to)) {
            (Value::Null, _) => Value::Null,
            _ if from == to => value.clone(),
            (_, Family::Text) if from == Type::INT2VECTOR => plain_text(value, from)?,
            (Value::Array(items), _) if let Some(element) = from.element() => {
                let target = to.element().unwrap_or(Type::TEXT);
                let items = items.iter().map(|item| self.cast(item, element, target));
                let array = Value::from(items.collect::<Result<Vec<_>>>()?);
                if to.element().is_some() { array } else { plain_text(&array, text_array())? }
            }
            (Value::String(text), Family::Text) if to == Type::CHAR => {
                text.chars().take(1).collect::<String>().into()
            }
            // The length of the type is not known, and is 1 for CHAR.
            (Value::String(text), _) if to == Type::BPCHAR && text.len() > 1 => {
                return Err(Error::unsupported("a cast of several characters to CHAR here"));
            }
            (Value::String(_), Family::Text) => value.clone(),
            (Value::String(text), _) => self.parse(text, to)?,
            (Value::Boolean(value), Family::Text) => value.to_string().into(),
            (Value::Boolean(value), _) => Value::BigInt((*value).into()),
            (Value::BigInt(oid), Family::Text) if is_named_oid(from) => {
                self.object_name(*oid, from)?.unwrap_or_else(|| oid.to_string()).into()
            }
            (_, Family::Text) => plain_text(value, from)?,
            (Value::BigInt(number), Family::Integer) => fit_integer(Some(*number), to)?,
            (Value::BigInt(number), Family::Float) => (*number as f64).into(),
            (Value::BigInt(number), _) => (*number != 0).into(),
            (Value::Double(number), Family::Integer) => {
                let is_in_range = number.abs() < i64::MAX as f64;
                fit_integer(is_in_range.then(|| number.round_ties_even() as i64), to)?
            }
            _ => value.clone(),
        })
    }

    fn parse(&self, text: &str, to: Type) -> Result<Value> {
        let invalid = || {
            let message = format!("\"{text:.80}\" is no {}.", to.format(None));
            Error::new(state::INVALID_TEXT_REPRESENTATION, message)
        };
        match family(to) {
            Family::Integer if let Ok(number) = text.trim().parse() => {
                fit_integer(Some(number), to)
            }
            Family::Integer if is_named_oid(to) => {
                self.object_oid(text, to)?.map(Value::BigInt).ok_or_else(|| undefined(text, to))
            }
            Family::Float => Ok(from_text(text, &SqlType::Double)?),
            Family::Other(Type::BOOL) => parse_boolean(text).map(Value::from).ok_or_else(invalid),
            Family::Other(Type::JSON) => {
                from_text(text, &Type::JSON.to_sql().ok_or_else(invalid)?)?;
                Ok(text.into())
            }
            _ if to.element().is_some() => {
                self.cast(&from_text(text, &SqlType::array(SqlType::String))?, text_array(), to)
            }
            _ => Err(invalid()),
        }
    }

    /// The OID of the relation, type, schema or function with this name in SQL.
    pub(super) fn object_oid(&self, text: &str, kind: Type) -> Result<Option<i64>> {
        if kind == Type::REGTYPE {
            let name = text.trim().trim_start_matches("pg_catalog.").to_ascii_lowercase();
            if let Some(ty) = Type::named(&name) {
                return Ok(Some(ty.0.into()));
            } else if name.contains(['(', '[']) || name.contains(' ') && !name.contains('"') {
                return Ok(None);
            }
        }

        // No function here has overloads.
        let signature = text.split_once('(').filter(|_| kind == Type::REGPROCEDURE);
        let mut tokens = Tokens::new(signature.map_or(text, |(name, _)| name))?;
        let (mut schema, mut name) = (None, tokens.name()?);
        while tokens.take(".") {
            schema = Some(std::mem::replace(&mut name, tokens.name()?));
        }
        tokens.expect_end()?;

        Ok(match kind {
            Type::REGCLASS => self.class_named(schema.as_deref(), &name)?.map(|class| class.oid),
            Type::REGTYPE => {
                let is_built_in = schema.as_deref().is_none_or(|schema| schema == "pg_catalog");
                match Type::named(&name).filter(|_| is_built_in) {
                    Some(ty) => Some(ty.0.into()),
                    None => self.enum_named(schema.as_deref(), &name)?,
                }
            }
            Type::REGPROC | Type::REGPROCEDURE => {
                procedures().find(|(_, own)| *own == name).map(|(oid, _)| oid)
            }
            _ => self.schemas()?.into_iter().find(|(_, own)| *own == name).map(|(oid, _)| oid),
        })
    }

    fn object_name(&self, oid: i64, kind: Type) -> Result<Option<String>> {
        Ok(match kind {
            _ if oid == 0 => Some("-".to_owned()),
            Type::REGCLASS => self.class(&oid.into())?.map(Class::shortest_name),
            Type::REGPROCEDURE => return Err(Error::unsupported("the text of a regprocedure")),
            Type::REGTYPE => {
                Some(self.format_type(Type(oid as u32), None)?).filter(|name| name != "???")
            }
            Type::REGPROC => procedures().find(|it| it.0 == oid).map(|it| it.1.to_owned()),
            _ => self.schemas()?.get(&oid).map(|name| quote_identifier(name)),
        })
    }
}

pub(super) fn text_array() -> Type {
    Type::TEXT.array().expect("TEXT has an array")
}

fn plain_text(value: &Value, ty: Type) -> Result<Value> {
    let mut text = Vec::new();
    write_text(value, ty, "UTC", &mut text)?;
    Ok((*String::from_utf8_lossy(&text)).into())
}

fn undefined(name: &str, kind: Type) -> Error {
    let (state, noun) = match kind {
        Type::REGCLASS => (state::UNDEFINED_TABLE, "relation"),
        Type::REGNAMESPACE => (state::INVALID_SCHEMA_NAME, "schema"),
        Type::REGPROC | Type::REGPROCEDURE => (state::UNDEFINED_FUNCTION, "function"),
        _ => (state::UNDEFINED_OBJECT, "type"),
    };
    Error::new(state, format!("There is no {noun} {name:.80}."))
}
