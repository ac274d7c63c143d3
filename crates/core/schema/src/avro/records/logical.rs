//! The logical types that have a more readable form than their underlying types: decimals, dates
//! and times.

use super::unscaled::{self, MAX_DIGITS};
use crate::avro::{Node, Primitive, Shape};
use crate::record::time::{self, DAY, SECOND};

/// The highest precision of a decimal whose digits may be in a JSON string.
const MAX_QUOTED_PRECISION: usize = 128;
const CONNECT_DECIMAL: &str = "org.apache.kafka.connect.data.Decimal";
const VARIABLE_DECIMAL: &str = "io.debezium.data.VariableScaleDecimal";
/// The attribute that marks the keys and the rows of a source of SQL.
const SOURCE_ROW: &str = "headwater.source.row";
/// The name of the records that SQL writes.
const SQL_ROW: &str = "io.confluent.ksql.avro_schemas.KsqlDataSourceSchema";
const MILLISECOND: i128 = SECOND / 1000;
const INFINITE_DAYS: [i64; 2] = [2_146_033_979, -2_147_472_691];
const INFINITE_MILLISECONDS: [i64; 2] = [9_223_372_036_825_200_000, -9_223_372_036_832_400_000];

/// An Avro logical type. `unit` is the length of the type's time unit in nanoseconds.
#[derive(Clone, Copy, Debug)]
pub enum Logical {
    Decimal {
        precision: usize,
        scale: i64,
    },
    /// Debezium's record of a scale and an unscaled integer.
    VariableDecimal,
    Date,
    Time {
        unit: i128,
    },
    Timestamp {
        unit: i128,
        is_local: bool,
    },
    /// A date or time of a source, or a date of a view. It also has PostgreSQL's special values,
    /// and the years before 1 and after 9999.
    OfSource(&'static Logical),
}

/// Sets the logical type of each node of a parsed schema.
///
/// Debezium's dates and times count only in the records of a source. Scripts read the numbers in
/// those of other connectors, whose schemas can otherwise be the same.
pub fn assign(nodes: &mut [Node]) {
    let is_source_row = nodes.iter().any(|node| node.properties.get(SOURCE_ROW).is_some());
    let is_sql_row = nodes.iter().any(|node| node.branch_name() == SQL_ROW);
    let widened = |logical| match logical {
        Logical::Date if is_sql_row => Logical::OfSource(&Logical::Date),
        other => other,
    };

    for id in 0..nodes.len() {
        let node = &nodes[id];
        nodes[id].logical = Logical::of_avro(node)
            .map(widened)
            .or_else(|| is_variable_decimal(nodes, node).then_some(Logical::VariableDecimal))
            .or_else(|| Logical::of_debezium(node).filter(|_| is_source_row));
    }
}

fn is_variable_decimal(nodes: &[Node], node: &Node) -> bool {
    let Shape::Record(record) = &node.shape else { return false };
    let name = node.properties.get_str("connect.name").unwrap_or(node.branch_name());
    let fields = record.fields.iter().map(|field| (field.name.as_str(), &nodes[field.node].shape));

    name == VARIABLE_DECIMAL
        && fields.eq([
            ("scale", &Shape::Primitive(Primitive::Int)),
            ("value", &Shape::Primitive(Primitive::Bytes)),
        ])
}

impl Logical {
    /// The type that `logicalType` names. As the Avro specification requires, one that is invalid
    /// for its underlying type is ignored.
    fn of_avro(node: &Node) -> Option<Self> {
        let name = node.properties.get_str("logicalType")?;
        let (family, unit) = match name.rsplit_once('-') {
            Some((family, "millis")) => (family, SECOND / 1000),
            Some((family, "micros")) => (family, 1000),
            Some((family, "nanos")) => (family, 1),
            _ => (name, 0),
        };
        match (&node.shape, family, unit) {
            (Shape::Primitive(Primitive::Int), "date", 0) => Some(Self::Date),
            (Shape::Primitive(Primitive::Int), "time", 1_000_000)
            | (Shape::Primitive(Primitive::Long), "time", 1000) => Some(Self::Time { unit }),
            (Shape::Primitive(Primitive::Long), "timestamp" | "local-timestamp", 1..) => {
                Some(Self::Timestamp { unit, is_local: family != "timestamp" })
            }
            (Shape::Primitive(Primitive::Bytes) | Shape::Fixed(_), "decimal", 0) => {
                let precision = node.properties.get("precision")?.as_integer()?;
                let scale: i32 =
                    node.properties.get("scale").map_or(Some(0), |scale| scale.as_integer())?;

                // Connect allows any scale, as in PostgreSQL's NUMERIC(5, -2) and NUMERIC(2, 5).
                let is_valid_scale = is_within(scale.into(), precision)
                    || node.properties.get_str("connect.name") == Some(CONNECT_DECIMAL);
                (precision > 0 && is_valid_scale)
                    .then_some(Self::Decimal { precision, scale: scale.into() })
            }
            _ => None,
        }
    }

    fn of_debezium(node: &Node) -> Option<Self> {
        let name = node.properties.get_str("connect.name")?.strip_prefix("io.debezium.time.")?;
        let Shape::Primitive(primitive) = node.shape else { return None };

        Some(Self::OfSource(match (primitive, name) {
            (Primitive::Int, "Date") => &Self::Date,
            (Primitive::Int, "Time") => &Self::Time { unit: MILLISECOND },
            (Primitive::Long, "MicroTime") => &Self::Time { unit: 1000 },
            (Primitive::Long, "NanoTime") => &Self::Time { unit: 1 },
            (Primitive::Long, "Timestamp") => {
                &Self::Timestamp { unit: MILLISECOND, is_local: true }
            }
            (Primitive::Long, "MicroTimestamp") => &Self::Timestamp { unit: 1000, is_local: true },
            (Primitive::Long, "NanoTimestamp") => &Self::Timestamp { unit: 1, is_local: true },
            _ => return None,
        }))
    }

    /// The numbers by which Debezium represents PostgreSQL's special values, with their texts.
    fn special_values(self) -> Vec<(i64, &'static str)> {
        let infinities = |[last, first]: [i64; 2]| vec![(last, "infinity"), (first, "-infinity")];
        match self {
            // The second pair is what a view makes of the text `infinity`.
            Self::Date => {
                [INFINITE_DAYS, [i32::MAX.into(), i32::MIN.into()]].map(infinities).concat()
            }
            Self::Time { unit } => vec![((86_400 * SECOND / unit) as i64, "24:00:00")],
            Self::Timestamp { unit: MILLISECOND, .. } => infinities(INFINITE_MILLISECONDS),
            Self::Timestamp { .. } => infinities([i64::MAX, i64::MIN]),
            _ => Vec::new(),
        }
    }

    /// Whether this is a decimal for which every JSON string is its bytes. Stored exports have the
    /// values of these types in that form, such as 125.92 as `"10"`, and must keep their meaning.
    pub fn reads_strings_as_bytes(self) -> bool {
        matches!(self, Self::Decimal { precision, scale }
            if precision > MAX_QUOTED_PRECISION || !is_within(scale, precision))
    }

    /// Describes the valid values of this logical type, for an error message.
    pub fn describe(self) -> String {
        let precision = |unit: i128| format!("with at most {} decimals", 9 - unit.ilog10());
        match self {
            Self::Decimal { precision, scale } if is_within(scale, precision.min(MAX_DIGITS)) => {
                format!(
                    "a decimal with at most {} digits before the point and {scale} after it",
                    precision.min(MAX_DIGITS) as i64 - scale
                )
            }
            Self::Decimal { precision, scale } => {
                format!("a decimal with the precision {precision} and the scale {scale}")
            }
            Self::VariableDecimal => format!("a decimal with at most {MAX_DIGITS} digits"),
            Self::OfSource(plain) => plain.describe(),
            Self::Date => "a date such as 2024-01-31".to_owned(),
            Self::Time { unit } => format!("a time such as 23:59:59 {}", precision(unit)),
            Self::Timestamp { unit, is_local } => {
                let zone = if is_local { "" } else { "Z" };
                format!("a timestamp such as 2024-01-31T23:59:59{zone} {}", precision(unit))
            }
        }
    }

    /// Formats a date, time or timestamp; `None` if the number is outside the range that the text
    /// can express.
    pub fn print_time(self, number: i64) -> Option<String> {
        let (stored, number) = (number, i128::from(number));
        match self {
            Self::OfSource(plain) => {
                let special = plain.special_values().into_iter().find(|it| it.0 == stored);
                special.map(|(_, text)| text.to_owned()).or_else(|| plain.print_any_year(stored))
            }
            Self::Date => time::print_date(number),
            Self::Time { unit } => time::print_time(number * unit),
            Self::Timestamp { unit, is_local } => {
                Some(time::print_date_time(number * unit)? + if is_local { "" } else { "Z" })
            }
            Self::Decimal { .. } | Self::VariableDecimal => None,
        }
    }

    fn print_any_year(self, number: i64) -> Option<String> {
        match self {
            Self::Date => time::print_any_date(number.into()),
            Self::Timestamp { unit, is_local: true } => {
                let nanos = i128::from(number) * unit;
                let date = time::print_any_date(nanos.div_euclid(DAY))?;
                Some(format!("{date}T{}", time::print_time(nanos.rem_euclid(DAY))?))
            }
            _ => self.print_time(number),
        }
    }

    fn parse_any_year(self, text: &str) -> Option<i64> {
        let units_per_day = match self {
            Self::Date => 1,
            Self::Timestamp { unit, .. } => DAY / unit,
            _ => return self.parse_time(text),
        };

        // Nanoseconds do not reach all usual years.
        self.parse_time(text).or_else(|| {
            let (usual, days) = time::with_usual_year(text)?;
            (i128::from(self.parse_time(&usual)?) + days * units_per_day).try_into().ok()
        })
    }

    /// Parses a date, time or timestamp without rounding. A timestamp without an offset is in UTC.
    pub fn parse_time(self, text: &str) -> Option<i64> {
        let (amount, unit) = match self {
            Self::OfSource(plain) => {
                let special = plain.special_values().into_iter().find(|it| it.1 == text);
                return special.map(|(number, _)| number).or_else(|| plain.parse_any_year(text));
            }
            Self::Date => (time::parse_date(text)?, 1),
            Self::Time { unit } => (time::parse_time(text)?, unit),
            Self::Timestamp { unit, is_local } => match time::parse_date_time(text)? {
                (_, Some(_)) if is_local => return None,
                (written, offset) => (written - offset.unwrap_or(0), unit),
            },
            Self::Decimal { .. } | Self::VariableDecimal => return None,
        };
        (amount % unit == 0).then_some(amount / unit)?.try_into().ok()
    }

    /// The JSON number for an unscaled integer in big-endian two's complement. `None` if it exceeds
    /// the precision.
    pub fn print_decimal(self, bytes: &[u8]) -> Option<String> {
        let Self::Decimal { precision, scale } = self else { return None };
        unscaled::print(bytes, scale, precision)
    }

    /// Encodes a decimal number's text as Avro's unscaled two's complement integer, in `size` bytes
    /// or else as few as possible; the inverse of [`Self::print_decimal`]. Returns `None` instead
    /// of rounding.
    pub fn parse_decimal(self, text: &str, size: Option<usize>) -> Option<Vec<u8>> {
        let Self::Decimal { precision, scale } = self else { return None };
        unscaled::parse(text, scale, precision, size)
    }
}

/// Whether a scale is valid in Avro.
fn is_within(scale: i64, precision: usize) -> bool {
    usize::try_from(scale).is_ok_and(|scale| scale <= precision)
}
