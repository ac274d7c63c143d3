//! Decodes Protobuf records into SQL values.

use std::borrow::Cow;
use std::sync::Arc;

use headwater_schema::binary::protobuf::{Occurrence, Raw, Reader, WireType};
use headwater_schema::binary::{Strictness, from_zigzag};
use headwater_schema::{ProtobufField, ProtobufLabel, ProtobufMessage, ProtobufType};

use super::{Layout, Role};
use crate::error::ValueError;
use crate::format::internal::{self, Input};
use crate::format::logical::{VARIABLE_DECIMAL, variable_decimal};
use crate::format::{InvalidText, adapt, find_field, from_number, in_field, mismatch};
use crate::temporal;
use crate::types::{Field, Type};
use crate::value::{Outcome, Row, Value};

struct Decoder<'a> {
    messages: &'a [(ProtobufMessage, Role)],
    invalid_text: InvalidText,
}

impl Layout {
    /// Decodes a Protobuf message into a row. A string field whose entry in `wanted` is false is
    /// left NULL.
    pub fn read(
        &self,
        id: usize,
        bytes: &[u8],
        fields: &[Field],
        wanted: &[bool],
        invalid_text: InvalidText,
    ) -> Result<Row, ValueError> {
        Decoder { messages: &self.messages, invalid_text }.read(id, bytes, fields, wanted, 0)
    }
}

impl Decoder<'_> {
    fn read(
        &self,
        id: usize,
        bytes: &[u8],
        fields: &[Field],
        wanted: &[bool],
        depth: usize,
    ) -> Result<Row, ValueError> {
        let declared = &self.messages[id].0.fields;
        let mut hint = 0;
        let target = |field: &ProtobufField| {
            let index = find_field(fields, &field.name, hint)?;
            hint = index + 1;
            let ty = &fields[index].ty;
            let is_skipped = wanted.get(index) == Some(&false)
                && *ty == Type::String
                && field.field_type == ProtobufType::String;
            (!is_skipped).then_some((index, ty))
        };
        let targets: Vec<_> = declared.iter().map(target).collect();
        let mut row = vec![Value::Null; fields.len()];
        self.read_into(id, bytes, &targets, &mut row, depth).map(|()| row)
    }

    /// Decodes a Protobuf message into `row`. `targets` gives the row position and SQL type of each
    /// field to be read.
    fn read_into(
        &self,
        id: usize,
        bytes: &[u8],
        targets: &[Option<(usize, &Type)>],
        row: &mut [Value],
        depth: usize,
    ) -> Result<(), ValueError> {
        let declared = &self.messages[id].0.fields;
        let depth = Input::deeper(depth)?;
        let mut reader = Reader::new(bytes, Strictness::Lenient);

        // Protobuf merges the occurrences of a singular message field, which is the same as
        // decoding their concatenation.
        let mut messages: Vec<(usize, Cow<'_, [u8]>)> = Vec::new();
        while let Some(occurrence) = reader.next_field()? {
            let Ok(position) =
                declared.binary_search_by_key(&occurrence.number, |field| field.number)
            else {
                continue;
            };
            let field = &declared[position];
            for (other, (index, _)) in
                oneof_siblings(declared, position).filter_map(|it| Some((it, targets[it]?)))
            {
                row[index] = Value::Null;
                messages.retain(|(known, _)| *known != other);
            }

            let Some((index, ty)) = targets[position] else { continue };
            if let (
                ProtobufLabel::Optional,
                ProtobufType::Message(_),
                WireType::Delimited | WireType::StartGroup,
            ) = (field.label, &field.field_type, occurrence.wire_type)
            {
                match messages.iter_mut().find(|(known, _)| *known == position) {
                    Some((_, bytes)) => bytes.to_mut().extend_from_slice(occurrence.value.bytes),
                    None => messages.push((position, occurrence.value.bytes.into())),
                }
            } else {
                self.merge(field, occurrence, ty, &mut row[index], depth)
                    .map_err(in_field(&field.name))?;
            }
        }

        for (position, bytes) in messages {
            let (field, Some((index, ty))) = (&declared[position], targets[position]) else {
                continue;
            };
            let raw = Raw { bytes: &bytes, ..Raw::default() };
            row[index] = self
                .read_single(&field.field_type, raw, ty, depth)
                .map_err(in_field(&field.name))?;
        }

        for (field, (index, ty)) in
            declared.iter().zip(targets).filter_map(|(field, target)| Some((field, (*target)?)))
        {
            match (field.label, ty) {
                _ if !row[index].is_null() => {}
                (ProtobufLabel::Optional, _) => {}
                (ProtobufLabel::Implicit, _) => {
                    row[index] = self.read_single(&field.field_type, Raw::default(), ty, depth)?
                }
                (_, Type::Map(..)) => row[index] = Value::map([]),
                (_, Type::Array(_)) => row[index] = Value::array([]),
                _ => {}
            }
        }
        Ok(())
    }

    /// Decodes one occurrence of a Protobuf field, and merges it into the value decoded from
    /// earlier occurrences.
    fn merge(
        &self,
        field: &ProtobufField,
        Occurrence { wire_type, value: raw, .. }: Occurrence<'_>,
        ty: &Type,
        value: &mut Value,
        depth: usize,
    ) -> Result<(), ValueError> {
        let own = &field.field_type;
        let is_repeated = matches!(field.label, ProtobufLabel::Repeated | ProtobufLabel::Map);
        let is_packed =
            is_repeated && wire_type == WireType::Delimited && own.wire_type() != wire_type;
        // Accept group encoding for a message field: a schema registered as a descriptor is stored
        // with its groups as plain messages.
        let is_group = wire_type == WireType::StartGroup && matches!(own, ProtobufType::Message(_));
        if wire_type != own.wire_type() && !is_packed && !is_group {
            return Err(ValueError::malformed(
                "The field has another wire type than its schema says.",
            ));
        }

        if is_repeated && value.is_null() {
            *value = if matches!(ty, Type::Map(..)) { Value::map([]) } else { Value::array([]) };
        }
        match (own, ty, value) {
            (_, _, value) if !is_repeated => *value = self.read_single(own, raw, ty, depth)?,
            (ProtobufType::Message(id), Type::Map(key_type, value_type), Value::Map(entries))
                if self.messages[*id].1 == Role::Entry =>
            {
                let [key, value] =
                    self.entry(*id, field.label, raw.bytes, [key_type, value_type], depth)?;
                Arc::make_mut(entries).insert(key, value);
            }
            (_, Type::Array(item), Value::Array(items)) if is_packed => {
                let mut reader = Reader::new(raw.bytes, Strictness::Lenient);
                while let Some(raw) = reader.next_packed(own.wire_type())? {
                    Arc::make_mut(items).push(self.read_single(own, raw, item, depth)?);
                }
            }
            (_, Type::Array(item), Value::Array(items)) => {
                Arc::make_mut(items).push(self.read_single(own, raw, item, depth)?)
            }
            _ => return Err(mismatch("a repeated field", ty)),
        }

        Ok(())
    }

    /// Decodes the key and value of a map entry. In a `map` field an omitted scalar has its default
    /// value. In a repeated entry message, as Kafka Connect writes maps, an omitted optional field
    /// is NULL.
    fn entry(
        &self,
        id: usize,
        label: ProtobufLabel,
        bytes: &[u8],
        types: [&Type; 2],
        depth: usize,
    ) -> Result<[Value; 2], ValueError> {
        let mut entry = [Value::Null, Value::Null];
        self.read_into(id, bytes, &[Some((0, types[0])), Some((1, types[1]))], &mut entry, depth)?;
        for ((value, ty), field) in entry.iter_mut().zip(types).zip(&self.messages[id].0.fields) {
            if label == ProtobufLabel::Map
                && value.is_null()
                && !matches!(field.field_type, ProtobufType::Message(_))
            {
                *value = self.read_single(&field.field_type, Raw::default(), ty, depth)?;
            }
        }
        Ok(entry)
    }

    fn read_single(
        &self,
        own: &ProtobufType,
        Raw { bits, bytes }: Raw<'_>,
        ty: &Type,
        depth: usize,
    ) -> Outcome {
        let value = match own {
            ProtobufType::Varint { is_signed, is_64_bits }
            | ProtobufType::Fixed { is_signed, is_64_bits } => match (is_signed, is_64_bits) {
                (true, false) => Value::BigInt((bits as i32).into()),
                (false, true) if i64::try_from(bits).is_err() => {
                    internal::decimal(&u128::from(bits).to_be_bytes(), 0)?
                }
                _ => Value::BigInt(bits as i64),
            },
            ProtobufType::Zigzag { .. } => from_zigzag(bits).into(),
            ProtobufType::Float => f64::from(f32::from_bits(bits as u32)).into(),
            ProtobufType::Double => f64::from_bits(bits).into(),
            ProtobufType::Bool => (bits != 0).into(),
            ProtobufType::String => self.invalid_text.read(bytes)?,
            ProtobufType::Bytes => bytes.into(),
            ProtobufType::Enum(names) => {
                match names.iter().find(|(number, _)| *number == bits as i32) {
                    Some((_, name)) => name.as_str().into(),
                    None => (bits as i32).to_string().into(),
                }
            }
            ProtobufType::Message(id) => return self.read_nested(*id, bytes, ty, depth),
            ProtobufType::Other => Value::Null,
        };

        adapt(value, ty)
    }

    fn read_nested(&self, id: usize, bytes: &[u8], ty: &Type, depth: usize) -> Outcome {
        let (message, role) = (&self.messages[id].0, self.messages[id].1);
        match (role, ty) {
            (_, Type::Struct(fields)) => {
                return Ok(Value::Struct(self.read(id, bytes, fields, &[], depth)?.into()));
            }
            (Role::Struct, _) if message.fields.iter().map(|it| &it.name).eq(VARIABLE_DECIMAL) => {
                let targets = [Some((0, &Type::Integer)), Some((1, &Type::Bytes))];
                let mut parts = [Value::Null, Value::Null];
                self.read_into(id, bytes, &targets, &mut parts, depth)?;
                return variable_decimal(&parts[0], &parts[1], ty);
            }
            (Role::Struct | Role::Entry, _) => return Err(mismatch("a message", ty)),
            (Role::Wrapper, _) => {
                let mut value = Value::Null;
                return self
                    .read_into(id, bytes, &[Some((0, ty))], std::slice::from_mut(&mut value), depth)
                    .map(|()| value);
            }
            _ => {}
        }

        let mut parts = [Raw::default(); 5];
        let mut reader = Reader::new(bytes, Strictness::Lenient);
        while let Some(Occurrence { number, value, .. }) = reader.next_field()? {
            if let Some(part) = parts.get_mut(number as usize) {
                *part = value;
            }
        }

        let [_, a, b, c, d] = parts.map(|part| i64::from(part.bits as i32));
        let micros = |nanos: i64| (nanos.max(0) / 1_000 % 1_000) as u16;
        let value = match role {
            Role::Timestamp => {
                let ms = (parts[1].bits as i64).saturating_mul(1_000).saturating_add(b / 1_000_000);
                Value::Timestamp(ms).with_micros(micros(b))
            }
            Role::Date => Value::Date(
                temporal::days(a, b, c)
                    .ok_or_else(|| ValueError::out_of_range("The date does not exist."))?,
            ),
            Role::Time => {
                from_number(((a * 60 + b) * 60 + c) * 1_000 + d / 1_000_000, &Type::Time)?
                    .with_micros(micros(d))
            }
            _ => internal::decimal(parts[1].bytes, c)?,
        };
        adapt(value, ty)
    }
}

/// The positions of the other fields in the oneof of the field at `position`.
fn oneof_siblings(fields: &[ProtobufField], position: usize) -> impl Iterator<Item = usize> {
    let oneof = |at: usize| fields[at].oneof.as_ref().map(|(index, _)| *index);
    let candidates = 0..oneof(position).map_or(0, |_| fields.len());
    candidates.filter(move |other| *other != position && oneof(*other) == oneof(position))
}
