//! Debezium's representations of bytes, decimals and geometries.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use headwater_connect_data::bigdecimal::RoundingMode;
use headwater_connect_data::bigdecimal::num_bigint::BigInt;
use headwater_connect_data::{BigDecimal, Schema, SchemaBuilder, SchemaType, Value, choices};

choices! {
    /// `binary.handling.mode`.
    pub enum BinaryMode {
        Bytes = "bytes",
        Base64 = "base64",
        Base64UrlSafe = "base64-url-safe",
        Hex = "hex",
    }
}

impl BinaryMode {
    pub fn schema_type(self) -> SchemaType {
        if self == Self::Bytes { SchemaType::Bytes } else { SchemaType::String }
    }

    pub fn value(self, bytes: Vec<u8>) -> Value {
        match self {
            Self::Bytes => bytes.into(),
            Self::Base64 => STANDARD.encode(bytes).into(),
            Self::Base64UrlSafe => URL_SAFE.encode(bytes).into(),
            Self::Hex => to_hex(&bytes).into(),
        }
    }
}

choices! {
    /// `decimal.handling.mode`.
    pub enum DecimalMode {
        Precise = "precise",
        Double = "double",
        String = "string",
    }
}

impl DecimalMode {
    /// The schema of a decimal column with a fixed scale.
    pub fn schema(self, precision: i32, scale: i32) -> SchemaBuilder {
        match self {
            Self::Precise => SchemaBuilder::decimal(scale)
                .parameter("connect.decimal.precision", precision.to_string()),
            Self::Double => SchemaBuilder::new(SchemaType::Float64),
            Self::String => SchemaBuilder::new(SchemaType::String),
        }
    }
}

/// Reads the digits at the start of `text`, and returns their value and the rest. Returns `None` if
/// there are none, or too many for 64 bits.
pub fn leading_number(text: &[u8]) -> Option<(u64, &[u8])> {
    let (mut number, mut rest) = (0_u64, text);
    while let [digit @ b'0'..=b'9', after @ ..] = rest {
        number = number.checked_mul(10)?.checked_add(u64::from(*digit - b'0'))?;
        rest = after;
    }
    (rest.len() < text.len()).then_some((number, rest))
}

/// Parses a decimal number written without an exponent. Returns `None` for NaN and infinity.
pub fn decimal(text: &str) -> Option<BigDecimal> {
    short_decimal(text.as_bytes()).or_else(|| any_decimal(text))
}

/// Parses a decimal whose digits fit 64 bits, in one pass.
fn short_decimal(text: &[u8]) -> Option<BigDecimal> {
    let (sign, unsigned) = if let [b'-', rest @ ..] = text { (-1, rest) } else { (1, text) };
    let (unscaled, scale) = match leading_number(unsigned)? {
        (whole, []) => (whole, 0),
        (whole, [b'.', digits @ ..]) => {
            let (fraction, []) = leading_number(digits)? else { return None };
            let scale = u32::try_from(digits.len()).ok()?;
            (whole.checked_mul(10_u64.checked_pow(scale)?)?.checked_add(fraction)?, scale)
        }
        _ => return None,
    };
    Some(BigDecimal::new(BigInt::from(sign * i64::try_from(unscaled).ok()?), scale.into()))
}

fn any_decimal(text: &str) -> Option<BigDecimal> {
    const MAX_DIGITS_OF_I128: usize = 38;
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let digits = || whole.bytes().chain(fraction.bytes());
    if whole.is_empty() || !digits().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let unscaled = if unsigned.len() <= MAX_DIGITS_OF_I128 {
        BigInt::from(digits().fold(0, |number, digit| number * 10 + i128::from(digit - b'0')))
    } else {
        BigInt::parse_bytes(&digits().collect::<Vec<_>>(), 10)?
    };
    Some(BigDecimal::new(
        if text.starts_with('-') { -unscaled } else { unscaled },
        fraction.len() as i64,
    ))
}

pub fn with_scale(decimal: BigDecimal, scale: i32) -> BigDecimal {
    if decimal.fractional_digit_count() == i64::from(scale) {
        decimal
    } else {
        decimal.with_scale_round(scale.into(), RoundingMode::HalfUp)
    }
}

/// Starts building a Connect schema with the logical type name `io.debezium.NAME`.
pub fn named(schema_type: SchemaType, name: &str) -> SchemaBuilder {
    SchemaBuilder::new(schema_type).name(format!("io.debezium.{name}")).version(1)
}

pub fn point_schema() -> SchemaBuilder {
    named(SchemaType::Struct, "data.geometry.Point")
        .doc("Geometry (POINT)")
        .field("x", Schema::required(SchemaType::Float64))
        .field("y", Schema::required(SchemaType::Float64))
        .field("wkb", Schema::optional(SchemaType::Bytes))
        .field("srid", Schema::optional(SchemaType::Int32))
}

pub fn geometry_schema() -> SchemaBuilder {
    named(SchemaType::Struct, "data.geometry.Geometry")
        .doc("Geometry")
        .version(2)
        .optional()
        .field("wkb", Schema::required(SchemaType::Bytes))
        .field("srid", Schema::optional(SchemaType::Int32))
        .field(
            "extensions",
            SchemaBuilder::map(Schema::string(), Schema::string()).optional().build(),
        )
}

pub fn vector_schema(item: SchemaType, name: &str) -> SchemaBuilder {
    SchemaBuilder::array(Schema::required(item)).name(format!("io.debezium.data.{name}")).version(1)
}

pub fn from_hex(text: &str) -> Option<Vec<u8>> {
    HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()
}

pub fn to_hex(bytes: &[u8]) -> String {
    HEXLOWER.encode(bytes)
}

/// Formats bytes as a UUID, after setting the version and variant bits.
pub fn uuid_text(mut bytes: [u8; 16], version: u8) -> String {
    bytes[6] = bytes[6] & 0x0f | version << 4;
    bytes[8] = bytes[8] & 0x3f | 0x80;
    hyphenated(&bytes)
}

/// Formats a UUID as hyphenated text.
pub fn hyphenated(bytes: &[u8; 16]) -> String {
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|group| to_hex(&bytes[group])).join("-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_decimal_has_the_digits_and_scale_of_the_general_parser() {
        let limits = ["9223372036854775807", "9223372036854775808", "18446744073709551616"];
        let pieces = [&["", "-", ".", "0", "050", "9999999999", "NaN"], &limits[..]].concat();
        let mut texts = vec![String::new()];
        for _ in 0..4 {
            let longer = |text| pieces.iter().map(move |piece| format!("{text}{piece}"));
            texts = texts.into_iter().flat_map(longer).collect();
        }

        let parts = |number: Option<BigDecimal>| number.map(BigDecimal::into_bigint_and_scale);
        assert_eq!(parts(short_decimal(b"-12.050")), Some((BigInt::from(-12_050), 3)));
        for text in texts {
            assert_eq!(parts(decimal(&text)), parts(any_decimal(&text)), "{text}");
        }
    }
}
