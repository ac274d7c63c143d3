//! Infers a type from JSON objects while they are parsed. Fields keep the order in which they first
//! appear.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};

use crate::limits::MAX_TYPE_DEPTH;
use crate::types::{Field, Type};

/// The maximum number of distinct field names in a sampled JSON object. An object with more is
/// assumed to be a map with arbitrary keys, and is kept as JSON text instead of becoming a struct.
const MAX_SAMPLED_FIELDS: usize = 500;

/// Selects a small subset of a topic's record values that gives the same inferred columns as the
/// whole topic.
pub struct TypeSurvey {
    inferred: Type,
    /// A working copy of the inferred type, which is widened while a sample value is parsed. It is
    /// reset to `inferred` if the value turns out to be invalid JSON.
    candidate: Type,
}

impl Default for TypeSurvey {
    fn default() -> TypeSurvey {
        TypeSurvey { inferred: Type::Null, candidate: Type::Null }
    }
}

impl TypeSurvey {
    /// Adds a record value to the type inference. Returns true if it is a JSON object that widened
    /// the types inferred so far.
    pub fn widens(&mut self, value: &[u8]) -> bool {
        self.add(value.strip_prefix("\u{feff}".as_bytes()).unwrap_or(value)) == Some(true)
    }

    /// Widens the inferred SQL type so that it also fits this sampled record value. Returns whether
    /// the type changed, or `None` if the value is not a JSON object.
    pub(crate) fn add(&mut self, value: &[u8]) -> Option<bool> {
        let mut has_changed = false;
        let mut parser = serde_json::Deserializer::from_slice(value);
        let widener = Widener { ty: &mut self.candidate, depth: 0, has_changed: &mut has_changed };
        let is_object = parser.deserialize_map(widener).and_then(|()| parser.end()).is_ok();
        if has_changed && is_object {
            self.inferred = self.candidate.clone();
        } else if has_changed {
            self.candidate = self.inferred.clone();
        }
        is_object.then_some(has_changed)
    }

    pub(crate) fn into_type(self) -> Type {
        unknown_as_string(self.inferred)
    }
}

/// Replaces the types that could not be inferred from the sampled records with STRING.
fn unknown_as_string(ty: Type) -> Type {
    match ty {
        Type::Array(item) => Type::array(unknown_as_string(*item)),
        Type::Struct(fields) if !fields.is_empty() => Type::Struct(
            fields
                .into_iter()
                .map(|field| Field::new(field.name, unknown_as_string(field.ty)))
                .collect(),
        ),
        Type::Null | Type::Struct(_) => Type::String,
        _ => ty,
    }
}

/// Infers a SQL type from sampled JSON by widening the type until it can hold the next value.
/// STRING can hold any JSON value.
struct Widener<'a> {
    ty: &'a mut Type,
    depth: usize,
    has_changed: &'a mut bool,
}

impl Widener<'_> {
    fn set(&mut self, wider: Type) {
        let wider = if self.depth >= MAX_TYPE_DEPTH { Type::String } else { wider };
        if *self.ty != wider {
            *self.ty = wider;
            *self.has_changed = true;
        }
    }
}

impl<'de> DeserializeSeed<'de> for Widener<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Widener<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E>(mut self, _: bool) -> Result<(), E> {
        self.set(if matches!(self.ty, Type::Null | Type::Boolean) {
            Type::Boolean
        } else {
            Type::String
        });
        Ok(())
    }

    fn visit_i64<E>(mut self, _: i64) -> Result<(), E> {
        match self.ty {
            Type::BigInt | Type::Decimal { .. } | Type::Double => {}
            Type::Null => self.set(Type::BigInt),
            _ => self.set(Type::String),
        }
        Ok(())
    }

    fn visit_u64<E: serde::de::Error>(self, number: u64) -> Result<(), E> {
        match i64::try_from(number) {
            Ok(number) => self.visit_i64(number),
            Err(_) => self.visit_f64(number as f64),
        }
    }

    fn visit_f64<E>(mut self, number: f64) -> Result<(), E> {
        // Infer DECIMAL for an integer beyond the BIGINT range, such as an unsigned 64-bit id,
        // which the JSON parser supplies only as a double.
        let is_long_integer = (i64::MAX as f64..1e38).contains(&number.abs());
        self.set(match self.ty {
            Type::Null | Type::BigInt | Type::Decimal { .. } if is_long_integer => {
                Type::decimal(38, 0)
            }
            Type::Null | Type::BigInt | Type::Decimal { .. } | Type::Double => Type::Double,
            _ => Type::String,
        });
        Ok(())
    }

    fn visit_str<E>(mut self, _: &str) -> Result<(), E> {
        self.set(Type::String);
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<(), A::Error> {
        match self.ty {
            Type::Array(_) => {}
            Type::Null => self.set(Type::array(Type::Null)),
            _ => self.set(Type::String),
        }
        let Widener { ty, depth, has_changed } = self;
        let ty = if let Type::Array(item) = ty { &mut **item } else { &mut Type::String };
        while items.next_element_seed(Widener { ty, depth: depth + 1, has_changed })?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<(), A::Error> {
        match self.ty {
            Type::Struct(_) => {}
            Type::Null => self.set(Type::Struct(Vec::new())),
            _ => self.set(Type::String),
        }

        while let Some(name) = members.next_key::<String>()? {
            let mut ty = &mut Type::String;
            if let Type::Struct(fields) = self.ty
                && !name.is_empty()
            {
                let index =
                    fields.iter().position(|field| field.name == name).unwrap_or(fields.len());
                if index == fields.len() {
                    fields.push(Field::new(name, Type::Null));
                    *self.has_changed = true;
                }
                ty = &mut fields[index].ty;
            }

            members.next_value_seed(Widener {
                ty,
                depth: self.depth + 1,
                has_changed: self.has_changed,
            })?;
            if matches!(self.ty, Type::Struct(fields) if fields.len() > MAX_SAMPLED_FIELDS) {
                self.set(Type::String);
            }
        }

        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_that_is_not_a_json_object_changes_no_type() {
        let mut survey = TypeSurvey::default();
        let values = [
            r#"{"b":1}"#,
            r#"{"b":"x","c":"#,
            r#"{"b":0.5} x"#,
            "[1]",
            r#"{"b":2}"#,
            r#"{"a":[true]}"#,
        ];
        assert_eq!(
            values.map(|value| survey.widens(value.as_bytes())),
            [true, false, false, false, false, true]
        );
        let fields =
            vec![Field::new("b", Type::BigInt), Field::new("a", Type::array(Type::Boolean))];
        assert_eq!(survey.into_type(), Type::Struct(fields));
    }
}
