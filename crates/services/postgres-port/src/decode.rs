//! Reads the parameters of a Bind message.

use bigdecimal::BigDecimal;
use bigdecimal::num_bigint::BigInt;
use headwater_sql::Value;
use headwater_sql::limits::MAX_PRECISION;
use headwater_sql::postgres::{Parameter, to_text};

use crate::encode::{
    EPOCH_DAYS, EPOCH_MICROS, Format, GROUP_DIGITS, JSONB_VERSION, NUMERIC_NEGATIVE, write_text,
};
use crate::error::{Error, Result, state};
use crate::types::Type;

/// The text of a binary NUMERIC can be eighty times as long, so a message's limit does not suffice.
const MAX_ARRAY_BYTES: usize = 4 << 20;

/// Reads a parameter for which the client has declared the type `declared`. `described` is the type
/// that the server has given it, in which binary values are.
pub fn parameter(
    bytes: Option<&[u8]>,
    format: Format,
    declared: Type,
    described: Type,
) -> Result<Parameter> {
    // The context gives an array of decimals its scale, and the system catalogs read the others.
    let is_left_to_context = matches!(declared, Type::UNSPECIFIED | Type::UNKNOWN)
        || declared.is_user_defined()
        || declared.element().unwrap_or(declared).definition().is_some();
    let ty = declared.to_sql();
    if ty.is_none() && !is_left_to_context {
        return Err(Error::unsupported(format_args!("parameters of the type {}", declared.0)));
    }

    let text = bytes.map(|bytes| match format {
        Format::Text => utf8(bytes).map(|text| with_midnight(text, described)),
        Format::Binary => binary_to_text(bytes, described),
    });
    Ok(Parameter { ty, text: text.transpose()? })
}

fn utf8(bytes: &[u8]) -> Result<&str> {
    let text = str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
    text.ok_or_else(|| {
        Error::new(state::CHARACTER_NOT_IN_REPERTOIRE, "A parameter is not UTF-8, or has a NUL.")
    })
}

/// Adds a time to a date with a zone, such as JDBC's `2024-01-31 +01`.
fn with_midnight(text: &str, ty: Type) -> String {
    match (text.split_once(' '), ty) {
        (Some((date, zone)), Type::DATE | Type::TIMESTAMP | Type::TIMESTAMPTZ)
            if zone.starts_with(['+', '-']) =>
        {
            format!("{date} 00:00{zone}")
        }
        _ => text.to_owned(),
    }
}

struct Reader<'a> {
    bytes: &'a [u8],
    ty: Type,
}

impl<'a> Reader<'a> {
    fn invalid(&self) -> Error {
        let message = format!("A binary parameter is no {}.", self.ty.format(None));
        Error::new(state::INVALID_BINARY_REPRESENTATION, message)
    }

    fn slice(&mut self, length: usize) -> Result<&'a [u8]> {
        self.bytes.split_off(..length).ok_or_else(|| self.invalid())
    }

    fn take<const N: usize>(&mut self) -> Result<[u8; N]> {
        Ok(self.slice(N)?.try_into().expect("the slice has this length"))
    }

    fn int2(&mut self) -> Result<i16> {
        self.take().map(i16::from_be_bytes)
    }

    fn int4(&mut self) -> Result<i32> {
        self.take().map(i32::from_be_bytes)
    }

    fn int8(&mut self) -> Result<i64> {
        self.take().map(i64::from_be_bytes)
    }

    fn rest(&mut self) -> Result<String> {
        utf8(std::mem::take(&mut self.bytes)).map(str::to_owned)
    }

    fn text_of(&self, value: &Value) -> Result<String> {
        Ok(to_text(value, &self.ty.to_sql().ok_or_else(|| self.invalid())?)?)
    }

    fn value(&mut self) -> Result<String> {
        match self.ty {
            Type::BOOL => Ok((self.take()? != [0]).to_string()),
            Type::INT2 => Ok(self.int2()?.to_string()),
            Type::INT4 => Ok(self.int4()?.to_string()),
            Type::OID => Ok(self.int4()?.cast_unsigned().to_string()),
            Type::INT8 => Ok(self.int8()?.to_string()),
            Type::FLOAT4 => {
                let number = f32::from_be_bytes(self.take()?);
                self.text_of(&Value::Double(number.into()))
            }
            Type::FLOAT8 => {
                let number = f64::from_be_bytes(self.take()?);
                self.text_of(&Value::Double(number))
            }
            Type::NUMERIC => self.numeric(),
            Type::BYTEA => {
                let bytes = std::mem::take(&mut self.bytes).iter();
                Ok(bytes.fold("\\x".to_owned(), |text, byte| text + &format!("{byte:02x}")))
            }
            ty if ty.is_user_defined() => self.rest(),
            Type::TEXT | Type::VARCHAR | Type::BPCHAR | Type::NAME | Type::CHAR | Type::JSON => {
                self.rest()
            }
            Type::JSONB => match self.take()? {
                [JSONB_VERSION] => self.rest(),
                _ => Err(self.invalid()),
            },
            Type::UUID => {
                let hex = format!("{:032x}", u128::from_be_bytes(self.take()?));
                Ok([0..8, 8..12, 12..16, 16..20, 20..32].map(|part| &hex[part]).join("-"))
            }
            Type::DATE => match self.int4()? {
                i32::MAX => Ok("infinity".to_owned()),
                i32::MIN => Ok("-infinity".to_owned()),
                days => self.text_of(&Value::Date(days.saturating_add(EPOCH_DAYS))),
            },
            Type::TIME => match self.int8()? {
                micros @ 0..86_400_000_000 => self.text_of(&micros.into()),
                _ => Err(self.invalid()),
            },
            Type::TIMESTAMP | Type::TIMESTAMPTZ => match self.int8()? {
                i64::MAX => Ok("infinity".to_owned()),
                i64::MIN => Ok("-infinity".to_owned()),
                micros => self.text_of(&Value::Timestamp(micros.saturating_add(EPOCH_MICROS))),
            },
            Type::INTERVAL => {
                let (micros, days, months) = (self.int8()?, self.int4()?, self.int4()?);
                self.text_of(&Value::structure([
                    Value::Null,
                    months.into(),
                    days.into(),
                    micros.into(),
                ]))
            }
            ty if let Some(element) = ty.element() => self.array(element),
            ty => Err(Error::unsupported(format_args!("binary parameters of {}", ty.format(None)))),
        }
    }

    fn numeric(&mut self) -> Result<String> {
        let [count, weight, sign, scale] = [self.int2()?, self.int2()?, self.int2()?, self.int2()?];
        let max_groups = (MAX_PRECISION as usize / GROUP_DIGITS) as i16;
        if ![0, NUMERIC_NEGATIVE].contains(&sign.cast_unsigned()) {
            return Err(Error::unsupported("a NUMERIC that is NaN or infinite"));
        } else if !(0..=max_groups).contains(&count)
            || !(-max_groups..=max_groups).contains(&weight)
            || !(0..=MAX_PRECISION as i16).contains(&scale)
        {
            let message = format!("A NUMERIC can have at most {MAX_PRECISION} digits.");
            return Err(Error::new(state::NUMERIC_VALUE_OUT_OF_RANGE, message));
        }

        let mut digits = BigInt::ZERO;
        for _ in 0..count {
            match self.int2()? {
                group @ 0..10_000 => digits = digits * 10_000 + group,
                _ => return Err(self.invalid()),
            }
        }
        let places = i64::from(count - 1 - weight) * GROUP_DIGITS as i64;
        let number = BigDecimal::new(if sign == 0 { digits } else { -digits }, places);
        Ok(number.with_scale(scale.into()).to_plain_string())
    }

    fn array(&mut self, element: Type) -> Result<String> {
        let [dimensions, _, oid] = [self.int4()?, self.int4()?, self.int4()?];
        let count = match dimensions {
            _ if oid.cast_unsigned() != element.0 => return Err(self.invalid()),
            0 => 0,
            // JDBC sends the lower bound 0 or 1, and means the same array.
            1 => [self.int4()?, self.int4()?][0],
            _ => return Err(Error::unsupported("arrays of several dimensions")),
        };

        let (mut items, mut bytes) = (Vec::new(), 0);
        for _ in 0..count {
            let Ok(length) = usize::try_from(self.int4()?) else {
                items.push(Value::Null);
                continue;
            };

            let item = binary_to_text(self.slice(length)?, element)?;
            bytes += item.len();
            if bytes > MAX_ARRAY_BYTES {
                let message = "An array parameter has more than 4 MiB as text.";
                return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
            }
            items.push(item.into());
        }

        let mut text = Vec::new();
        write_text(
            &Value::array(items),
            Type::TEXT.array().expect("it has one"),
            "UTC",
            &mut text,
        )?;
        utf8(&text).map(str::to_owned)
    }
}

fn binary_to_text(bytes: &[u8], ty: Type) -> Result<String> {
    let mut reader = Reader { bytes, ty };
    let text = reader.value()?;
    if reader.bytes.is_empty() { Ok(text) } else { Err(reader.invalid()) }
}
