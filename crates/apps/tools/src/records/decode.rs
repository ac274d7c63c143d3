//! Decodes a message into JSON according to its schema.

use headwater_base::Uuid;
use headwater_login::base64;

use super::notation::{Field, Message};
use crate::java::utf8_text;
use crate::json::Json;

/// Why a message or a coordinator's record cannot be decoded, with Kafka's messages. `part` is
/// `key` or `value`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("Error reading byte array of {count} byte(s): only {available} byte(s) available")]
    Truncated { count: usize, available: usize },
    #[error("Varint is too long, the most significant bit in the 5th byte is set")]
    VarintTooLong,
    #[error("non-nullable field {field} was serialized as null")]
    Null { field: String },
    #[error("Could not read version from {part}'s buffer.")]
    MissingVersion { part: &'static str },
    #[error("Found an unknown record version {version} for {kind} type")]
    UnknownVersion { kind: i16, version: i16 },
    #[error("Could not read record with version {version} from {part}'s buffer due to: {cause}.")]
    Record { part: &'static str, version: i16, cause: Box<DecodeError> },
}

/// The remaining input bytes.
#[derive(Clone, Copy, Debug)]
pub struct Input<'a>(pub &'a [u8]);

impl<'a> Input<'a> {
    fn take(&mut self, count: usize) -> Result<&'a [u8], DecodeError> {
        match self.0.split_at_checked(count) {
            Some((taken, rest)) => {
                self.0 = rest;
                Ok(taken)
            }
            None => Err(DecodeError::Truncated { count, available: self.0.len() }),
        }
    }

    fn word<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        let mut word = [0; N];
        word.copy_from_slice(self.take(N)?);
        Ok(word)
    }

    pub fn int16(&mut self) -> Result<i16, DecodeError> {
        Ok(i16::from_be_bytes(self.word()?))
    }

    fn int32(&mut self) -> Result<i32, DecodeError> {
        Ok(i32::from_be_bytes(self.word()?))
    }

    /// Reads an unsigned varint.
    pub fn varint(&mut self) -> Result<u32, DecodeError> {
        let mut value = 0_u32;
        for shift in [0, 7, 14, 21, 28] {
            let [byte] = self.word()?;
            value |= u32::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(value);
            }
        }
        Err(DecodeError::VarintTooLong)
    }

    /// A length of a string, bytes or an array; `None` is null.
    fn length(&mut self, flexible: bool, short: bool) -> Result<Option<usize>, DecodeError> {
        let length = match (flexible, short) {
            (true, _) => i64::from(self.varint()?) - 1,
            (false, true) => i64::from(self.int16()?),
            (false, false) => i64::from(self.int32()?),
        };
        Ok(usize::try_from(length).ok())
    }
}

/// Reads a message of `version`.
pub fn decode(message: &Message, version: i16, input: &mut Input<'_>) -> Result<Json, DecodeError> {
    let reader = Reader { message, version, flexible: message.is_flexible(version) };
    reader.structure(&message.fields, input)
}

struct Reader<'a> {
    message: &'a Message,
    version: i16,
    flexible: bool,
}

impl Reader<'_> {
    fn structure(&self, fields: &[Field], input: &mut Input<'_>) -> Result<Json, DecodeError> {
        let mut found: Vec<Option<Json>> = vec![None; fields.len()];
        for (slot, field) in found.iter_mut().zip(fields) {
            if field.tag.is_none() && field.versions.contain(self.version) {
                *slot = Some(self.field(field, input)?);
            }
        }
        if self.flexible {
            for _ in 0..input.varint()? {
                let tag = input.varint()?;
                let size = input.varint()? as usize;
                let mut content = Input(input.take(size)?);
                let known =
                    |field: &Field| field.tag == Some(tag) && field.versions.contain(self.version);
                if let Some(at) = fields.iter().position(known) {
                    let value = self.tagged(&fields[at], &mut content)?;
                    found[at] = Some(value).filter(|value| !is_default(&fields[at], value));
                }
            }
        }
        let members = found.into_iter().zip(fields);
        Ok(Json::Object(
            members.filter_map(|(value, field)| Some((field.name.clone(), value?))).collect(),
        ))
    }

    /// Decodes a tagged field. A nullable struct has a different null marker than in an untagged
    /// field.
    fn tagged(&self, field: &Field, input: &mut Input<'_>) -> Result<Json, DecodeError> {
        let nullable = field.nullable.is_some_and(|nullable| nullable.contain(self.version));
        let fields = self.message.structure(field);
        if field.array || !nullable || fields.is_empty() {
            return self.field(field, input);
        }
        if input.varint()? == 0 { Ok(Json::Null) } else { self.structure(fields, input) }
    }

    fn field(&self, field: &Field, input: &mut Input<'_>) -> Result<Json, DecodeError> {
        if !field.array {
            return self.value(field, input);
        }
        let Some(length) = input.length(self.flexible, false)? else { return self.null(field) };
        let mut values = Vec::new();
        for _ in 0..length {
            values.push(self.value(field, input)?);
        }
        Ok(Json::Array(values))
    }

    fn null(&self, field: &Field) -> Result<Json, DecodeError> {
        if field.nullable.is_some_and(|nullable| nullable.contain(self.version)) {
            return Ok(Json::Null);
        }
        Err(DecodeError::Null { field: field.name.clone() })
    }

    fn value(&self, field: &Field, input: &mut Input<'_>) -> Result<Json, DecodeError> {
        Ok(match field.kind.as_str() {
            "bool" => Json::Bool(input.word::<1>()? != [0]),
            "int8" => Json::integer(i64::from(i8::from_be_bytes(input.word()?))),
            "int16" => Json::integer(i64::from(input.int16()?)),
            "uint16" => Json::integer(i64::from(u16::from_be_bytes(input.word()?))),
            "int32" => Json::integer(i64::from(input.int32()?)),
            "uint32" => Json::integer(i64::from(u32::from_be_bytes(input.word()?))),
            "int64" => Json::integer(i64::from_be_bytes(input.word()?)),
            "float64" => Json::double(f64::from_be_bytes(input.word()?)),
            "uuid" => Json::String(Uuid::from_bytes(input.word()?).to_string()),
            "string" => match input.length(self.flexible, true)? {
                Some(length) => Json::String(utf8_text(input.take(length)?)),
                None => self.null(field)?,
            },
            "bytes" => match input.length(self.flexible, false)? {
                Some(length) => Json::String(base64::encode(input.take(length)?)),
                None => self.null(field)?,
            },
            _ => {
                let nullable =
                    field.nullable.is_some_and(|nullable| nullable.contain(self.version));
                if !field.array && nullable && input.word::<1>()? == [0xff] {
                    return Ok(Json::Null);
                }
                self.structure(self.message.structure(field), input)?
            }
        })
    }
}

/// Whether `value` is the field's default. A tagged field with its default value is omitted from
/// the output, even if the record encodes it.
fn is_default(field: &Field, value: &Json) -> bool {
    match (value, field.default.as_deref()) {
        (Json::Null, default) => default == Some("null"),
        (Json::Bool(value), default) => value.to_string() == default.unwrap_or("false"),
        (Json::Number(digits), default) if field.kind != "float64" => {
            digits == default.unwrap_or("0")
        }
        (Json::String(text), _) if field.kind == "uuid" => *text == Uuid::ZERO.to_string(),
        (Json::String(text), default) if field.kind == "bytes" => {
            text.is_empty() && default.is_none()
        }
        (Json::String(text), default) => text == default.unwrap_or_default().trim_matches('"'),
        (Json::Array(values), default) => values.is_empty() && default.is_none(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::records::{Coordinator, coordinator_record};

    #[test]
    fn a_tagged_structure_may_be_null() {
        let (_, message) =
            coordinator_record(Coordinator::Group, 5).expect("a member of a consumer group");
        let begin = [0, 0, 1, 1, 1, 0, 0, 0, 0, 7, 0];
        let read = |tags: &[u8]| {
            let bytes = [&begin[..], tags].concat();
            let json = decode(&message, 0, &mut Input(&bytes)).expect("whole");
            json.get("classicMemberMetadata").map(Json::to_string)
        };
        assert_eq!(read(&[0]), None);
        assert_eq!(read(&[1, 0, 1, 0]).as_deref(), Some("null"));
        let classic = "{\"sessionTimeoutMs\":9,\"supportedProtocols\":[]}";
        assert_eq!(read(&[1, 0, 7, 1, 0, 0, 0, 9, 1, 0]).as_deref(), Some(classic));
    }
}
