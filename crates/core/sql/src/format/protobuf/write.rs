//! From values to Protobuf records.

use headwater_schema::binary::protobuf::{
    WireType, write_bits, write_bytes, write_delimited, write_group, write_tag,
};
use headwater_schema::binary::to_zigzag;
use headwater_schema::{ProtobufField, ProtobufLabel, ProtobufType};

use super::{Layout, Role};
use crate::error::ValueError;
use crate::format::{find_field, in_field};
use crate::temporal;
use crate::types::{Field, Type};
use crate::value::Value;

type Written = Result<(), ValueError>;

fn misfit(value: &Value, ty: &Type) -> ValueError {
    if value.is_null() {
        ValueError::mismatch("A Protobuf list cannot hold NULL.")
    } else {
        ValueError::mismatch(format!("The schema does not allow this {ty}."))
    }
}

/// Converts a SQL value to the raw 64-bit wire value of a varint or fixed-width Protobuf type;
/// `None` if it does not fit that type.
fn bits(own: &ProtobufType, value: &Value) -> Option<u64> {
    match *own {
        ProtobufType::Varint { is_signed, is_64_bits }
        | ProtobufType::Fixed { is_signed, is_64_bits } => {
            let fits = |it: &i64| {
                is_64_bits
                    || if is_signed {
                        i32::try_from(*it).is_ok()
                    } else {
                        u32::try_from(*it).is_ok()
                    }
            };
            value.as_i64().filter(fits).map(|number| number as u64)
        }
        ProtobufType::Zigzag { is_64_bits } => {
            value.as_i64().filter(|it| is_64_bits || i32::try_from(*it).is_ok()).map(to_zigzag)
        }
        ProtobufType::Float => value.as_f64().map(|number| (number as f32).to_bits().into()),
        ProtobufType::Double => value.as_f64().map(f64::to_bits),
        ProtobufType::Bool => value.as_bool().map(u64::from),
        ProtobufType::Enum(ref names) => {
            names.iter().find(|it| Some(&*it.1) == value.as_str()).map(|it| i64::from(it.0) as u64)
        }
        _ => None,
    }
}

impl Layout {
    pub fn write(
        &self,
        id: usize,
        values: &[Value],
        fields: &[Field],
        out: &mut Vec<u8>,
    ) -> Written {
        for (position, field) in self.messages[id].0.fields.iter().enumerate() {
            if let Some(index) = find_field(fields, &field.name, position) {
                self.write_field(id, field, &values[index], &fields[index].ty, out)
                    .map_err(in_field(&field.name))?;
            }
        }
        Ok(())
    }

    /// Writes one field of the Protobuf message `owner`.
    fn write_field(
        &self,
        owner: usize,
        field: &ProtobufField,
        value: &Value,
        ty: &Type,
        out: &mut Vec<u8>,
    ) -> Written {
        let own = &field.field_type;
        let wire = own.wire_type();
        match (field.label, value, ty, own) {
            (_, Value::Null, ..) => Ok(()),
            (ProtobufLabel::Implicit, ..) if bits(own, value) == Some(0) => Ok(()),
            (ProtobufLabel::Implicit, ..)
                if value.as_str() == Some("") || value.as_bytes() == Some(&[]) =>
            {
                Ok(())
            }
            (ProtobufLabel::Implicit | ProtobufLabel::Optional, ..) => {
                self.write_single(owner, field, value, ty, out)
            }
            (
                _,
                Value::Map(entries),
                Type::Map(key_type, value_type),
                ProtobufType::Message(id),
            ) if self.messages[*id].1 == Role::Entry => {
                let parts = &self.messages[*id].0.fields;
                entries.iter().try_for_each(|(key, value)| {
                    self.write_message(owner, field, out, |out| {
                        self.write_field(*id, &parts[0], key, key_type, out)?;
                        self.write_field(*id, &parts[1], value, value_type, out)
                    })
                })
            }
            (_, Value::Array(items), Type::Array(item), _)
                if wire == WireType::Delimited || items.is_empty() =>
            {
                items.iter().try_for_each(|value| self.write_single(owner, field, value, item, out))
            }
            (_, Value::Array(items), Type::Array(item), _) => {
                write_delimited(out, field.number, |out| {
                    items.iter().try_for_each(|it| {
                        bits(own, it)
                            .map(|bits| write_bits(out, wire, bits))
                            .ok_or_else(|| misfit(it, item))
                    })
                })
            }
            _ => Err(misfit(value, ty)),
        }
    }

    fn write_single(
        &self,
        owner: usize,
        field: &ProtobufField,
        value: &Value,
        ty: &Type,
        out: &mut Vec<u8>,
    ) -> Written {
        let bytes = match (&field.field_type, value) {
            (_, Value::Null) => return Err(misfit(value, ty)),
            (ProtobufType::String, Value::String(text)) => text.as_bytes(),
            (ProtobufType::Bytes, Value::Bytes(bytes)) => bytes,
            (ProtobufType::Message(id), _) => {
                return self.write_message(owner, field, out, |out| {
                    self.write_nested(*id, value, ty, out)
                });
            }
            (own, _) => {
                write_tag(out, field.number, own.wire_type());
                return bits(own, value)
                    .map(|bits| write_bits(out, own.wire_type(), bits))
                    .ok_or_else(|| misfit(value, ty));
            }
        };
        write_bytes(out, field.number, bytes);
        Ok(())
    }

    fn write_message(
        &self,
        owner: usize,
        field: &ProtobufField,
        out: &mut Vec<u8>,
        content: impl FnOnce(&mut Vec<u8>) -> Written,
    ) -> Written {
        if self.codec.is_protobuf_group(owner, field.number) {
            write_group(out, field.number, content)
        } else {
            write_delimited(out, field.number, content)
        }
    }

    fn write_nested(&self, id: usize, value: &Value, ty: &Type, out: &mut Vec<u8>) -> Written {
        let (message, role) = &self.messages[id];
        let nanos = |ms: i64| ms.rem_euclid(1_000) * 1_000_000 + i64::from(value.micros()) * 1_000;
        let numbers: [i64; 4] = match (role, value, ty) {
            (_, Value::Struct(values), Type::Struct(fields)) => {
                return self.write(id, values, fields, out);
            }
            (Role::Wrapper, ..) => return self.write_field(id, &message.fields[0], value, ty, out),
            (Role::Timestamp, Value::Timestamp(ms) | Value::FineTimestamp(ms, _), _) => {
                [ms.div_euclid(1_000), nanos(*ms), 0, 0]
            }
            (Role::Date, Value::Date(days), _) => {
                let (year, month, day) = temporal::civil((*days).into());
                [year, month, day, 0]
            }
            (Role::Time, Value::Time(ms) | Value::FineTime(ms, _), _) => {
                let ms = i64::from(*ms);
                [ms / 3_600_000, ms / 60_000 % 60, ms / 1_000 % 60, nanos(ms)]
            }
            (Role::Decimal, Value::Decimal(number), _) => {
                // A quotient lacks its trailing zeros, and readers expect the scale of the column.
                let places = ty.digits().map_or(0, |(_, scale)| scale.into());
                let number = number.big().with_scale(number.scale().max(places));
                let (digits, scale) = number.as_bigint_and_scale();
                self.write_field(
                    id,
                    &message.fields[0],
                    &digits.to_signed_bytes_be().into(),
                    &Type::Bytes,
                    out,
                )?;
                [0, number.digits() as i64, scale, 0]
            }
            _ => return Err(misfit(value, ty)),
        };

        for (number, field) in numbers.into_iter().zip(1..).filter(|(number, _)| *number != 0) {
            write_tag(out, field, WireType::Varint);
            write_bits(out, WireType::Varint, number as u64);
        }
        Ok(())
    }
}
