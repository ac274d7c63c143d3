//! Decodes the binlog's table map events and row images, without any I/O.
//!
//! This module replaces the MySQL driver's binlog row decoder, which rebuilds the column metadata
//! for each row and reads integer signedness from metadata that the server may omit.

use headwater_change_events::time::SECOND_US;

use super::metadata::Metadata;
use crate::reader::Reader;
use crate::schema::{Definition, Family, is_same_name};
use crate::types::{Cell, DateTime, packed};

/// How a column is stored in a row image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Storage {
    Integer {
        bytes: u8,
    },
    Float,
    Double,
    Decimal {
        precision: u8,
        scale: u8,
    },
    Bits {
        bytes: u8,
    },
    Year,
    Date,
    /// A TIME column, with the size of its fractional seconds in bytes. `None` is the format before
    /// MySQL 5.6.
    Time(Option<u8>),
    DateTime(Option<u8>),
    Timestamp(Option<u8>),
    /// A fixed-length string column, with the size of its length prefix in bytes.
    Fixed(u8),
    Variable(u8),
    Json(u8),
    Enum {
        bytes: u8,
    },
}

impl Storage {
    fn parse(column_type: u8, metadata: &mut Reader<'_>) -> Option<Self> {
        let length_bytes = |max_length: u64| if max_length > 255 { 2 } else { 1 };
        Some(match column_type {
            1 | 2 | 8 => Self::Integer { bytes: column_type },
            9 => Self::Integer { bytes: 3 },
            3 => Self::Integer { bytes: 4 },
            4 => metadata.byte().and(Some(Self::Float))?,
            5 => metadata.byte().and(Some(Self::Double))?,
            packed::DECIMAL => {
                Self::Decimal { precision: metadata.byte()?, scale: metadata.byte()? }
            }
            16 => Self::Bits { bytes: metadata.byte()?.min(1).checked_add(metadata.byte()?)? },
            13 => Self::Year,
            packed::DATE | 14 => Self::Date,
            packed::TIME => Self::Time(None),
            packed::DATETIME => Self::DateTime(None),
            packed::TIMESTAMP => Self::Timestamp(None),
            17..=19 => {
                let fraction = Some(metadata.byte()?.min(6).div_ceil(2));
                [Self::Timestamp, Self::DateTime, Self::Time][usize::from(column_type - 17)](
                    fraction,
                )
            }
            15 | 253 => Self::Variable(length_bytes(metadata.little_endian(2)?)),
            // The column type codes of VECTOR (242), BLOB and TEXT (249 to 252), and GEOMETRY
            // (255).
            242 | 249..=252 | 255 => Self::Variable(metadata.byte()?),
            245 => Self::Json(metadata.byte()?),
            254 => match (metadata.byte()?, metadata.byte()?) {
                (247 | 248, bytes @ 1..=8) => Self::Enum { bytes },
                // Bits 0x30 of the first metadata byte are the inverted high bits of the column's
                // length, and so determine the size of its length prefix.
                (real_type, _) => Self::Fixed(if real_type & 0x30 == 0x30 { 1 } else { 2 }),
            },
            _ => return None,
        })
    }

    fn holds(self, family: Family, has_fraction: bool) -> bool {
        match (self, family) {
            (Self::Integer { bytes }, Family::Integer { bytes: expected }) => bytes == expected,
            // Reject MariaDB's old temporal format if the column has fractional seconds, because
            // the binlog does not give its size.
            (Self::Time(fraction), Family::Time)
            | (Self::DateTime(fraction), Family::DateTime)
            | (Self::Timestamp(fraction), Family::Timestamp) => fraction.is_some() || !has_fraction,
            (Self::Integer { bytes: 1 }, Family::Boolean)
            | (Self::Float | Self::Double, Family::Float | Family::Real | Family::Double)
            | (Self::Decimal { .. }, Family::Decimal)
            | (Self::Bits { .. }, Family::Bits)
            | (Self::Year, Family::Year)
            | (Self::Date, Family::Date)
            | (
                Self::Fixed(_),
                Family::Text | Family::Binary | Family::Uuid | Family::Address { .. },
            )
            | (Self::Variable(_), Family::Text | Family::Binary | Family::Json)
            | (Self::Variable(_), Family::Point | Family::Geometry | Family::Vector)
            | (Self::Json(_), Family::Json)
            | (Self::Enum { .. }, Family::Enum | Family::Set)
            | (_, Family::Unknown) => true,
            _ => false,
        }
    }

    fn read<'a>(self, reader: &mut Reader<'a>) -> Option<Cell<'a>> {
        let fraction_us = |reader: &mut Reader<'_>, bytes: u8| {
            Some(reader.big_endian(bytes.into())? * 100u64.pow(3 - u32::from(bytes)))
        };
        // The old temporal formats store a time as the decimal number HHMMSS.
        let clock_us = |digits: i64| {
            (digits / 10_000 * 3600 + digits / 100 % 100 * 60 + digits % 100) * SECOND_US
        };
        Some(match self {
            Self::Integer { bytes } | Self::Enum { bytes } => {
                Cell::Integer { bits: reader.little_endian(bytes.into())?, bytes }
            }
            Self::Float => Cell::Float(f32::from_bits(reader.little_endian(4)? as u32)),
            Self::Double => Cell::Double(f64::from_bits(reader.little_endian(8)?)),
            Self::Decimal { precision, scale } => {
                Cell::Decimal(packed::decimal(precision, scale, reader)?)
            }
            Self::Bits { bytes } => Cell::Bytes(reader.take(bytes.into())?),
            Self::Year => {
                let since_1900 = u64::from(reader.byte()?);
                Cell::Integer {
                    bits: if since_1900 == 0 { 0 } else { 1900 + since_1900 },
                    bytes: 8,
                }
            }
            Self::Date => {
                let bits = reader.little_endian(3)?;
                Cell::DateTime(DateTime {
                    year: (bits >> 9) as u16,
                    month: (bits >> 5 & 15) as u8,
                    day: (bits & 31) as u8,
                    us: 0,
                })
            }
            Self::Time(Some(bytes)) => {
                // Decode the TIME's seconds and fraction together as one biased integer, because
                // the fraction of a negative time borrows from its seconds.
                let bits = 8 * u32::from(bytes);
                let signed =
                    reader.big_endian(3 + usize::from(bytes))?.cast_signed() - (0x80_0000 << bits);
                let fraction =
                    (signed.abs() & ((1 << bits) - 1)) * 100i64.pow(3 - u32::from(bytes));
                Cell::Time(packed::time_us(
                    signed.signum() * (signed.abs() >> bits << 24 | fraction),
                ))
            }
            Self::Time(None) => {
                Cell::Time(clock_us((reader.little_endian(3)? << 40).cast_signed() >> 40))
            }
            Self::DateTime(Some(bytes)) => Cell::DateTime(packed::date_time(
                reader.big_endian(5)? << 24 | fraction_us(reader, bytes)?,
            )),
            Self::DateTime(None) => {
                let digits = reader.little_endian(8)?;
                let (date, us) = (digits / 1_000_000, clock_us((digits % 1_000_000).cast_signed()));
                Cell::DateTime(DateTime {
                    year: (date / 10_000) as u16,
                    month: (date / 100 % 100) as u8,
                    day: (date % 100) as u8,
                    us,
                })
            }
            Self::Timestamp(Some(bytes)) => Cell::Timestamp(
                (reader.big_endian(4)? * 1_000_000 + fraction_us(reader, bytes)?).cast_signed(),
            ),
            Self::Timestamp(None) => {
                Cell::Timestamp(reader.little_endian(4)?.cast_signed() * SECOND_US)
            }
            Self::Fixed(width) => Cell::Unpadded(reader.prefixed(width.into())?),
            Self::Variable(width) => Cell::Bytes(reader.prefixed(width.into())?),
            Self::Json(width) => Cell::BinaryJson(reader.prefixed(width.into())?),
        })
    }
}

/// The binlog's table map event, which describes a table for the row events that follow it.
#[derive(Clone, Copy, Debug)]
pub struct TableMap<'a> {
    /// The numeric id by which row events refer to the table.
    pub number: u64,
    pub database: &'a str,
    pub name: &'a str,
    columns: Reader<'a>,
}

impl<'a> TableMap<'a> {
    pub fn parse(data: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(data);
        let (number, _flags) = (reader.little_endian(6)?, reader.take(2)?);
        let mut name = || {
            reader.prefixed(1).zip(reader.byte()).and_then(|(name, _nul)| str::from_utf8(name).ok())
        };
        Some(Self { number, database: name()?, name: name()?, columns: reader })
    }

    /// Parses the column layout; `None` if it is malformed or has an unsupported type, such as a
    /// compressed column of MariaDB.
    pub fn layout(&self) -> Option<Layout> {
        let mut reader = self.columns;
        let types = reader.string()?;
        let mut metadata = Reader::new(reader.string()?);
        let columns =
            types.iter().map(|it| Storage::parse(*it, &mut metadata)).collect::<Option<_>>()?;
        let _nullable = reader.take(types.len().div_ceil(8))?;
        let metadata = Metadata::parse(reader);
        Some(Layout { columns, names: metadata.names(), metadata })
    }
}

/// The columns of a table as the binlog describes them.
#[derive(Debug)]
pub struct Layout {
    columns: Vec<Storage>,
    /// The column names, which the binlog has only with `binlog_row_metadata=FULL`.
    names: Vec<String>,
    pub metadata: Metadata,
}

impl Layout {
    /// Whether the binlog's column types, and its column names if present, match the table
    /// `definition`. Allows for the hidden hash column that MariaDB appends for each unique key on
    /// long text.
    pub fn fits(&self, definition: &Definition, is_mariadb: bool) -> bool {
        let is_hash = |index: usize| {
            let has_its_name =
                self.names.get(index).is_none_or(|name| name.starts_with("DB_ROW_HASH_"));
            is_mariadb
                && definition.has_unique_key
                && self.columns[index] == Storage::Integer { bytes: 8 }
                && has_its_name
        };
        (definition.columns.len()..self.columns.len()).all(is_hash)
            && definition.columns.iter().enumerate().all(|(index, column)| {
                self.columns
                    .get(index)
                    .is_some_and(|it| it.holds(column.family(), column.length > Some(0)))
                    && self.names.get(index).is_none_or(|name| is_same_name(name, &column.name))
            })
    }

    /// Decodes the next row image of a binlog row event into `cells`, replacing their contents. The
    /// image must include all columns.
    pub fn read_image<'a>(&self, reader: &mut Reader<'a>, cells: &mut Vec<Cell<'a>>) -> Option<()> {
        let nulls =
            reader.take(self.columns.len().div_ceil(8)).filter(|nulls| !nulls.is_empty())?;
        cells.clear();
        for (index, storage) in self.columns.iter().enumerate() {
            cells.push(if is_set(nulls, index) { Cell::Null } else { storage.read(reader)? });
        }
        Some(())
    }
}

fn is_set(bitmap: &[u8], index: usize) -> bool {
    bitmap[index / 8] >> (index % 8) & 1 == 1
}

/// A binlog rows event, which contains changed rows of one table. An update has a before image and
/// an after image for each row.
#[derive(Clone, Copy, Debug)]
pub struct Rows<'a> {
    pub table_number: u64,
    pub has_all_columns: bool,
    pub images: Reader<'a>,
}

impl<'a> Rows<'a> {
    pub fn parse(data: &'a [u8], is_version_2: bool, is_update: bool) -> Option<Self> {
        let mut reader = Reader::new(data);
        let (table_number, _flags) = (reader.little_endian(6)?, reader.take(2)?);
        if is_version_2 {
            let extra_bytes = reader.little_endian(2)?.checked_sub(2)?;
            reader.take(extra_bytes as usize)?;
        }
        let count = reader.length()?;
        let mut has_all_columns = true;
        for _ in 0..=u8::from(is_update) {
            let present = reader.take(count.div_ceil(8))?;
            has_all_columns &= (0..count).all(|index| is_set(present, index));
        }
        Some(Self { table_number, has_all_columns, images: reader })
    }
}
