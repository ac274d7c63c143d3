//! Encodes rows as a Parquet file, and collects its metrics.

use std::sync::Arc;

use headwater_connect_data::{ConnectError, Result};
use headwater_file_formats::columns::{Column, Levels, compression, write_row_group};
use headwater_file_formats::{Codec, unwritable};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::manifest::DataFile;
use headwater_iceberg::metrics::Range;
use headwater_iceberg::schema::{Field, Type, decimal_length};
use parquet::basic::{LogicalType, Repetition, TimeUnit, Type as Physical};
use parquet::errors::ParquetError;
use parquet::file::properties::{EnabledStatistics, WriterProperties};
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::types::{Type as Node, TypePtr};

/// The most digits of a decimal that is stored as INT32, and as INT64.
const INT_DIGITS: u32 = 9;
const LONG_DIGITS: u32 = 18;
/// The uncompressed size at which a row group ends.
const ROW_GROUP_BYTES: usize = 32 << 20;
/// A column stops using its dictionary at this size. Building a larger one seldom repays its time.
const DICTIONARY_BYTES: usize = 128 << 10;
/// The size of the row group is checked after this many rows.
const ROWS_PER_CHECK: i64 = 16;

/// Rows that are split into their leaf columns, and not yet encoded.
pub(crate) struct RowGroup {
    columns: Vec<Column>,
    ranges: Vec<Range>,
    rows: i64,
}

impl RowGroup {
    pub(crate) fn new(fields: &[Field]) -> Self {
        let leaves = fields.iter().map(leaf_count).sum();
        Self {
            columns: std::iter::repeat_with(Column::default).take(leaves).collect(),
            ranges: vec![Range::default(); fields.len()],
            rows: 0,
        }
    }

    /// A column's entry in `texts`, if any, is its value.
    pub(crate) fn push(
        &mut self,
        fields: &[Field],
        row: &[Datum],
        texts: &[Option<&str>],
    ) -> Result<()> {
        let mut first = 0;
        for (at, ((field, value), range)) in
            fields.iter().zip(row).zip(&mut self.ranges).enumerate()
        {
            let text = texts.get(at).copied().flatten();
            if text.is_none() && matches!(value, Datum::Null | Datum::Nested(_)) {
                first += split(&mut self.columns[first..], field, value, Levels::default())?;
                if field.ty.is_primitive() {
                    range.add(value);
                }
                continue;
            }

            let column = &mut self.columns[first];
            first += 1;
            column.push_levels(Levels::of_column(!field.is_required));
            if let Some(text) = text {
                column.push_bytes(text.as_bytes())?;
                range.add_text(text);
            } else {
                push_scalar(column, &field.ty, value)?;
                range.add(value);
            }
        }
        self.rows += 1;
        Ok(())
    }

    /// The size of the values and their levels.
    pub(crate) fn bytes(&self) -> usize {
        self.columns.iter().map(Column::buffered_bytes).sum()
    }

    /// An estimate of the memory that the group takes apart from [`Self::bytes`].
    pub(crate) fn overhead(&self) -> usize {
        self.columns.len() * 2 * (size_of::<Column>() + size_of::<Range>())
    }

    /// The size at which a row group ends, in a file that is to have `target_bytes`.
    pub(crate) fn max_bytes(target_bytes: usize) -> usize {
        ROW_GROUP_BYTES.min(target_bytes)
    }
}

pub(crate) struct FileWriter {
    fields: Vec<Field>,
    file: SerializedFileWriter<Vec<u8>>,
    open: RowGroup,
    /// The metrics and the rows of the row groups that have ended.
    ranges: Vec<Range>,
    rows: i64,
    row_group_bytes: usize,
}

impl FileWriter {
    pub(crate) fn new(fields: &[Field], codec: Codec, target_bytes: usize) -> Result<Self> {
        let nodes = fields.iter().map(node).collect::<Result<_, _>>().map_err(unwritable)?;
        let message = Node::group_type_builder("table").with_fields(nodes).build();
        let properties = WriterProperties::builder()
            .set_compression(compression(codec))
            .set_statistics_enabled(EnabledStatistics::Chunk)
            .set_dictionary_page_size_limit(DICTIONARY_BYTES)
            .build();
        let message = Arc::new(message.map_err(unwritable)?);
        let file = SerializedFileWriter::new(Vec::new(), message, Arc::new(properties));

        Ok(Self {
            fields: fields.to_vec(),
            file: file.map_err(unwritable)?,
            open: RowGroup::new(fields),
            ranges: vec![Range::default(); fields.len()],
            rows: 0,
            row_group_bytes: RowGroup::max_bytes(target_bytes),
        })
    }

    pub(crate) fn push(&mut self, row: &[Datum]) -> Result<()> {
        self.open.push(&self.fields, row, &[])?;
        if self.open.rows % ROWS_PER_CHECK == 0 && self.open.bytes() >= self.row_group_bytes {
            self.end_row_group()?;
        }
        Ok(())
    }

    /// Encodes a row group that has the file's fields.
    pub(crate) fn write(&mut self, group: RowGroup) -> Result<()> {
        self.ranges.iter_mut().zip(&group.ranges).for_each(|(all, range)| all.merge(range));
        self.rows += group.rows;
        write_row_group(&mut self.file, group.columns).map_err(unwritable)
    }

    /// The size of the row groups that have ended.
    pub(crate) fn written_bytes(&self) -> usize {
        self.file.bytes_written()
    }

    fn end_row_group(&mut self) -> Result<()> {
        let group = std::mem::replace(&mut self.open, RowGroup::new(&self.fields));
        self.write(group)
    }

    /// Returns the file's bytes, and completes its description. `has_exact_bounds` keeps long texts.
    pub(crate) fn finish(mut self, file: &mut DataFile, has_exact_bounds: bool) -> Result<Vec<u8>> {
        if self.open.rows > 0 {
            self.end_row_group()?;
        }

        for (field, range) in self.fields.iter().zip(&self.ranges) {
            if field.ty.is_primitive() {
                file.metrics.add(field, range, has_exact_bounds);
            }
        }
        for group in self.file.flushed_row_groups() {
            file.split_offsets.push(group.column(0).byte_range().0.cast_signed());
            for column in group.columns() {
                let id = column.column_descr().self_type().get_basic_info().id();
                *file.metrics.column_sizes.entry(id).or_default() += column.compressed_size();
            }
        }

        let bytes = self.file.into_inner().map_err(unwritable)?;
        (file.record_count, file.size) = (self.rows, bytes.len() as i64);
        "PARQUET".clone_into(&mut file.format);
        Ok(bytes)
    }
}

fn leaf_count(field: &Field) -> usize {
    if field.ty.is_primitive() { 1 } else { field.ty.children().iter().map(leaf_count).sum() }
}

fn node(Field { id, name, is_required, ty, .. }: &Field) -> Result<TypePtr, ParquetError> {
    let repetition = if *is_required { Repetition::REQUIRED } else { Repetition::OPTIONAL };
    let children = || ty.children().iter().map(node).collect::<Result<Vec<_>, _>>();
    let group = |logical, fields| {
        let builder = Node::group_type_builder(name).with_repetition(repetition).with_id(Some(*id));
        builder.with_logical_type(logical).with_fields(fields).build().map(Arc::new)
    };
    let repeated = |name| {
        let builder = Node::group_type_builder(name).with_repetition(Repetition::REPEATED);
        builder.with_fields(children()?).build().map(|node| vec![Arc::new(node)])
    };
    let leaf = |physical, logical| {
        let builder = Node::primitive_type_builder(name, physical).with_repetition(repetition);
        builder.with_id(Some(*id)).with_logical_type(logical)
    };
    let fixed = |length: usize, logical| {
        leaf(Physical::FIXED_LEN_BYTE_ARRAY, logical).with_length(length as i32)
    };

    let builder = match *ty {
        Type::Struct(_) => return group(None, children()?),
        Type::List(_) => return group(Some(LogicalType::List), repeated("list")?),
        Type::Map(_) => return group(Some(LogicalType::Map), repeated("key_value")?),
        Type::Boolean => leaf(Physical::BOOLEAN, None),
        Type::Int => leaf(Physical::INT32, None),
        Type::Long => leaf(Physical::INT64, None),
        Type::Float => leaf(Physical::FLOAT, None),
        Type::Double => leaf(Physical::DOUBLE, None),
        Type::Date => leaf(Physical::INT32, Some(LogicalType::Date)),
        Type::Time => leaf(Physical::INT64, Some(LogicalType::time(false, TimeUnit::MICROS))),
        Type::Timestamp | Type::TimestampTz => {
            let logical = LogicalType::timestamp(*ty == Type::TimestampTz, TimeUnit::MICROS);
            leaf(Physical::INT64, Some(logical))
        }
        Type::String => leaf(Physical::BYTE_ARRAY, Some(LogicalType::String)),
        Type::Binary => leaf(Physical::BYTE_ARRAY, None),
        Type::Uuid => fixed(16, Some(LogicalType::Uuid)),
        Type::Fixed(length) => fixed(length, None),
        Type::Decimal { precision, scale } => {
            let logical = Some(LogicalType::decimal(scale as i32, precision as i32));
            let builder = match precision {
                _ if precision <= INT_DIGITS => leaf(Physical::INT32, logical),
                _ if precision <= LONG_DIGITS => leaf(Physical::INT64, logical),
                _ => fixed(decimal_length(precision), logical),
            };
            builder.with_precision(precision as i32).with_scale(scale as i32)
        }
    };
    builder.build().map(Arc::new)
}

/// Writes a value into the leaf columns of its field, which are at the start of `columns`. Returns
/// the number of those columns.
fn split(
    columns: &mut [Column],
    field: &Field,
    value: &Datum,
    mut levels: Levels,
) -> Result<usize> {
    if value.is_null() && field.is_required {
        return Err(ConnectError::fatal(format!(
            "The required column {} has no value.",
            field.name
        )));
    }
    levels.definition += i16::from(!field.is_required && !value.is_null());

    let children = field.ty.children();
    let mut count = 0;
    match value {
        Datum::Nested(values) if matches!(field.ty, Type::Struct(_)) => {
            for (child, value) in children.iter().zip(values) {
                count += split(&mut columns[count..], child, value, levels)?;
            }
        }
        Datum::Nested(values) if !values.is_empty() => {
            for (index, item) in values.chunks(children.len()).enumerate() {
                count = 0;
                for (child, value) in children.iter().zip(item) {
                    count += split(&mut columns[count..], child, value, levels.of_item(index))?;
                }
            }
        }
        Datum::Null | Datum::Nested(_) => {
            count = leaf_count(field);
            columns[..count].iter_mut().for_each(|column| column.push_levels(levels));
        }
        scalar => {
            count = 1;
            columns[0].push_levels(levels);
            push_scalar(&mut columns[0], &field.ty, scalar)?;
        }
    }
    Ok(count)
}

#[inline(always)]
fn push_scalar(column: &mut Column, ty: &Type, value: &Datum) -> Result<()> {
    let data = &mut column.data;
    match (value, ty) {
        (Datum::Boolean(flag), _) => data.push((*flag).into()),
        (Datum::Integer(number), Type::Int | Type::Date) => {
            data.extend((*number as i32).to_le_bytes())
        }
        (Datum::Integer(number), _) => data.extend(number.to_le_bytes()),
        (Datum::Real(number), Type::Float) => data.extend((*number as f32).to_le_bytes()),
        (Datum::Real(number), _) => data.extend(number.to_le_bytes()),
        (Datum::Decimal(bytes), &Type::Decimal { precision, .. }) => {
            match i128::from_be_bytes(*bytes) {
                number if precision <= INT_DIGITS => data.extend((number as i32).to_le_bytes()),
                number if precision <= LONG_DIGITS => data.extend((number as i64).to_le_bytes()),
                _ => column.push_bytes(&bytes[16 - decimal_length(precision)..])?,
            }
        }
        (Datum::Text(text), _) => column.push_bytes(text.as_bytes())?,
        (Datum::Bytes(bytes), _) => column.push_bytes(bytes)?,
        _ => unreachable!("a value is converted to the type of its column"),
    }
    Ok(())
}
