//! The values of a table's rows. A value's column says what it means.

use std::cmp::Ordering;
use std::sync::Arc;

use crate::schema::Type;

#[derive(Clone, Debug, Default)]
pub enum Datum {
    #[default]
    Null,
    Boolean(bool),
    /// An int, a long, a date in days, or a time or timestamp in microseconds.
    Integer(i64),
    /// A float or a double.
    Real(f64),
    /// The unscaled value. An `i128` would align every datum to 16 bytes.
    Decimal([u8; 16]),
    Text(Arc<str>),
    /// A binary, a fixed or a UUID.
    Bytes(Box<[u8]>),
    /// The fields of a struct, the elements of a list, or a map's keys and values in turn.
    Nested(Box<[Datum]>),
}

/// A value for each column of a schema.
pub type Row = Vec<Datum>;

impl Datum {
    pub fn decimal(unscaled: i128) -> Self {
        Self::Decimal(unscaled.to_be_bytes())
    }

    /// Reads a big-endian number in two's complement.
    pub fn decimal_from_bytes(bytes: &[u8]) -> Option<Self> {
        let mut all = [if *bytes.first()? < 0x80 { 0 } else { 0xff }; 16];
        all[16_usize.checked_sub(bytes.len())?..].copy_from_slice(bytes);
        Some(Self::Decimal(all))
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    pub fn is_nan(&self) -> bool {
        matches!(self, Self::Real(number) if number.is_nan())
    }

    /// An estimate of the memory that the value takes.
    pub fn weight(&self) -> usize {
        /// What the allocator and a reference count add.
        const OVERHEAD: usize = 24;

        size_of::<Self>()
            + match self {
                Self::Text(text) => OVERHEAD + text.len(),
                Self::Bytes(bytes) => OVERHEAD + bytes.len(),
                Self::Nested(items) => OVERHEAD + items.iter().map(Self::weight).sum::<usize>(),
                _ => 0,
            }
    }

    /// Appends bytes that are equal only for equal values, also after a promotion of the column.
    pub fn write_identity(&self, out: &mut Vec<u8>) {
        let mut sized = |bytes: &[u8]| {
            out.extend((bytes.len() as u32).to_be_bytes());
            out.extend_from_slice(bytes);
        };
        match self {
            Self::Null => out.extend(u32::MAX.to_be_bytes()),
            Self::Boolean(flag) => sized(&[(*flag).into()]),
            Self::Integer(number) => sized(&number.to_be_bytes()),
            Self::Real(number) if number.is_nan() => sized(&[]),
            Self::Real(number) => sized(&number.to_be_bytes()),
            Self::Decimal(bytes) => sized(bytes),
            Self::Text(text) => sized(text.as_bytes()),
            Self::Bytes(bytes) => sized(bytes),
            Self::Nested(items) => {
                out.extend((items.len() as u32).to_be_bytes());
                items.iter().for_each(|item| item.write_identity(out));
            }
        }
    }

    /// The specification's binary form of a single value, in which bounds are stored.
    pub fn to_bound(&self, ty: &Type) -> Option<Vec<u8>> {
        Some(match (self, ty) {
            (Self::Boolean(flag), _) => vec![(*flag).into()],
            (Self::Integer(number), Type::Int | Type::Date) => {
                (*number as i32).to_le_bytes().into()
            }
            (Self::Integer(number), _) => number.to_le_bytes().into(),
            (Self::Real(number), Type::Float) => (*number as f32).to_le_bytes().into(),
            (Self::Real(number), _) => number.to_le_bytes().into(),
            (Self::Decimal(bytes), _) => shortest(bytes).into(),
            (Self::Text(text), _) => text.as_bytes().into(),
            (Self::Bytes(bytes), _) => bytes.to_vec(),
            (Self::Null | Self::Nested(_), _) => return None,
        })
    }

    /// Reads a bound. One that was written before a promotion has four bytes.
    pub fn from_bound(bytes: &[u8], ty: &Type) -> Option<Self> {
        let (short, long) = (<[u8; 4]>::try_from(bytes).ok(), <[u8; 8]>::try_from(bytes).ok());
        match ty {
            Type::Boolean => Some(Self::Boolean(*bytes.first()? != 0)),
            Type::Float | Type::Double => {
                let float = short.map(|it| f32::from_le_bytes(it).into());
                float.or(long.map(f64::from_le_bytes)).map(Self::Real)
            }
            Type::Decimal { .. } => Self::decimal_from_bytes(bytes),
            Type::String => str::from_utf8(bytes).ok().map(|text| Self::Text(text.into())),
            Type::Uuid | Type::Fixed(_) | Type::Binary => Some(Self::Bytes(bytes.into())),
            Type::Struct(_) | Type::List(_) | Type::Map(_) => None,
            _ => {
                let int = short.map(|it| i32::from_le_bytes(it).into());
                int.or(long.map(i64::from_le_bytes)).map(Self::Integer)
            }
        }
    }

    fn rank(&self) -> u8 {
        match self {
            Self::Null => 0,
            Self::Boolean(_) => 1,
            Self::Integer(_) => 2,
            Self::Real(_) => 3,
            Self::Decimal(_) => 4,
            Self::Text(_) => 5,
            Self::Bytes(_) => 6,
            Self::Nested(_) => 7,
        }
    }
}

/// A big-endian number without the leading bytes that only repeat its sign.
pub(crate) fn shortest(bytes: &[u8; 16]) -> &[u8] {
    let number = i128::from_be_bytes(*bytes);
    let sign_bits = if number < 0 { number.leading_ones() } else { number.leading_zeros() };
    &bytes[(sign_bits as usize - 1) / 8..]
}

/// Iceberg's sort order, with NULL first and NaN last.
impl Ord for Datum {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Boolean(left), Self::Boolean(right)) => left.cmp(right),
            (Self::Integer(left), Self::Integer(right)) => left.cmp(right),
            (Self::Real(left), Self::Real(right)) if left.is_nan() || right.is_nan() => {
                left.is_nan().cmp(&right.is_nan())
            }
            (Self::Real(left), Self::Real(right)) => left.total_cmp(right),
            (Self::Decimal(left), Self::Decimal(right)) => {
                i128::from_be_bytes(*left).cmp(&i128::from_be_bytes(*right))
            }
            (Self::Text(left), Self::Text(right)) => left.cmp(right),
            (Self::Bytes(left), Self::Bytes(right)) => left.cmp(right),
            (Self::Nested(left), Self::Nested(right)) => left.cmp(right),
            _ => self.rank().cmp(&other.rank()),
        }
    }
}

impl PartialOrd for Datum {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Datum {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Datum {}
