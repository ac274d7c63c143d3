//! Converts PostgreSQL `numeric` and `money` values to Connect values. Floating point, which can
//! lose precision, is used only with `decimal.handling.mode=double`.

use std::borrow::Cow;

use headwater_change_events::values::{DecimalMode, decimal, named, with_scale};
use headwater_connect_data::{Schema, SchemaBuilder, SchemaType, Struct, Value, decimal_to_bytes};

use super::{Modes, PgType};

#[derive(Clone, Copy, Debug)]
pub struct Numeric {
    mode: DecimalMode,
    precision: Option<i32>,
    /// The column's scale; `None` if each value has its own scale.
    scale: Option<i32>,
    /// For `money`, the decimal places in a value's text.
    currency_digits: Option<usize>,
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
        Self { mode, precision, scale, currency_digits: None }
    }

    pub fn money(pg_type: &PgType, modes: &Modes) -> Self {
        let currency_digits = pg_type.currency_digits.or(Some(2));
        let scale = Some(modes.money_digits);
        Self { mode: modes.decimal, precision: None, scale, currency_digits }
    }

    /// For `money`, how many decimal places of the currency an event lacks.
    pub fn lost_digits(self) -> usize {
        match (self.mode, self.currency_digits.zip(self.scale)) {
            (DecimalMode::Precise, Some((digits, scale))) => {
                digits.saturating_sub(scale.max(0) as usize)
            }
            _ => 0,
        }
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
        let text = match self.currency_digits {
            Some(digits) => Cow::Owned(plain_money(text, digits)),
            None => Cow::Borrowed(text),
        };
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
}

/// Converts the text of a `money` value to a plain decimal, removing the `lc_monetary` formatting.
/// A separator followed by three digits is a thousands separator, unless the currency has three
/// decimal `places`. A column's default can be a plain number, with any count of them.
fn plain_money(text: &str, places: usize) -> String {
    let digits = |part: &str| part.chars().filter(char::is_ascii_digit).collect::<String>();
    let sign = if text.contains(['-', '(']) { "-" } else { "" };
    let number = text.trim_matches(|c: char| !c.is_ascii_digit());
    match number.rsplit_once(['.', ',']) {
        Some((whole, fraction)) if fraction.len() != 3 || places == 3 => {
            format!("{sign}{}.{fraction}", digits(whole))
        }
        _ => format!("{sign}{}", digits(number)),
    }
}

fn fraction(text: &str) -> &str {
    text.split_once('.').map_or("", |(_, fraction)| fraction)
}
