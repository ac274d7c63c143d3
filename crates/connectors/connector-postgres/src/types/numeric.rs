//! Converts PostgreSQL `numeric` and `money` values to Connect values. Floating point, which can
//! lose precision, is used only with `decimal.handling.mode=double`.

use std::borrow::Cow;

use headwater_change_events::values::{DecimalMode, decimal, named, with_scale};
use headwater_connect_data::{Schema, SchemaBuilder, SchemaType, Struct, Value, decimal_to_bytes};

#[derive(Clone, Copy, Debug)]
pub struct Numeric {
    mode: DecimalMode,
    precision: Option<i32>,
    /// The column's scale; `None` if each value has its own scale.
    scale: Option<i32>,
    is_money: bool,
}

/// The precision and scale in the modifier of `numeric`. The scale has 11 bits, and can be negative
/// from PostgreSQL 15 on.
pub fn precision_and_scale(modifier: i32) -> Option<(i32, i32)> {
    let packed = modifier.checked_sub(4).filter(|packed| *packed >= 0)?;
    Some((packed >> 16, ((packed & 0x7ff) ^ 0x400) - 0x400))
}

impl Numeric {
    pub fn decimal(modifier: i32, mode: DecimalMode) -> Self {
        let (precision, scale) = precision_and_scale(modifier).unzip();
        Self { mode, precision, scale, is_money: false }
    }

    pub fn money(digits: i32, mode: DecimalMode) -> Self {
        Self { mode, precision: None, scale: Some(digits), is_money: true }
    }

    pub fn schema(self) -> SchemaBuilder {
        match (self.mode, self.precision, self.scale) {
            (DecimalMode::Double, ..) => SchemaBuilder::new(SchemaType::Float64),
            (DecimalMode::String, ..) => SchemaBuilder::new(SchemaType::String),
            (mode, Some(precision), Some(scale)) => mode.schema(precision, scale),
            (_, None, Some(scale)) => SchemaBuilder::decimal(scale),
            (.., None) => named(SchemaType::Struct, "data.VariableScaleDecimal")
                .doc("Variable scaled decimal")
                .field("scale", Schema::required(SchemaType::Int32))
                .field("value", Schema::required(SchemaType::Bytes)),
        }
    }

    pub fn parse(self, text: &str, schema: &Schema) -> Option<Value> {
        let text =
            if self.is_money { Cow::Owned(self.plain_money(text)) } else { Cow::Borrowed(text) };
        Some(match (self.mode, self.scale, &*text) {
            (DecimalMode::Double, ..) => Value::Float64(text.parse().ok()?),
            (DecimalMode::String, _, "NaN") => "NAN".into(),
            (DecimalMode::String, _, "Infinity") => "POSITIVE_INFINITY".into(),
            (DecimalMode::String, _, "-Infinity") => "NEGATIVE_INFINITY".into(),
            (DecimalMode::String, Some(scale), text)
                if fraction(text).len() < scale.max(0) as usize =>
            {
                with_scale(decimal(text)?, scale).to_plain_string().into()
            }
            (DecimalMode::String, _, text) => text.into(),
            (DecimalMode::Precise, Some(scale), text) => with_scale(decimal(text)?, scale).into(),
            (DecimalMode::Precise, None, text) => {
                let shortest = if text.contains('.') { text.trim_end_matches('0') } else { text };
                let values = vec![
                    (fraction(shortest).len() as i32).into(),
                    decimal_to_bytes(&decimal(shortest)?).into(),
                ];
                Struct::from_values(schema.clone(), values).into()
            }
        })
    }

    /// Converts a PostgreSQL `money` string to a plain decimal, removing the `lc_monetary`
    /// formatting. A separator followed by three digits is a thousands separator, unless the
    /// currency has three decimals.
    fn plain_money(self, text: &str) -> String {
        let digits = |part: &str| part.chars().filter(char::is_ascii_digit).collect::<String>();
        let sign = if text.contains(['-', '(']) { "-" } else { "" };
        let number = text.trim_matches(|c: char| !c.is_ascii_digit());
        match number.rsplit_once(['.', ',']) {
            Some((whole, fraction)) if fraction.len() != 3 || self.scale == Some(3) => {
                format!("{sign}{}.{fraction}", digits(whole))
            }
            _ => format!("{sign}{}", digits(number)),
        }
    }
}

fn fraction(text: &str) -> &str {
    text.split_once('.').map_or("", |(_, fraction)| fraction)
}
