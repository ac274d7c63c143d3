//! Buffers the leaf columns of a Parquet row group, with their definition and repetition levels.

use bytes::{Buf, Bytes};
use headwater_connect_data::{ConnectError, Result};
use parquet::basic::Compression;
use parquet::column::writer::{ColumnWriter, ColumnWriterImpl};
use parquet::data_type::{ByteArray, DataType};
use parquet::errors::ParquetError;
use parquet::file::writer::SerializedFileWriter;

use crate::Codec;

/// The number of definition and repetition levels passed to the Parquet writer in one call, rounded
/// up to whole rows.
const WRITE_BATCH_LEVELS: usize = 4096;

#[derive(Default)]
pub struct Column {
    definition_levels: Vec<i16>,
    /// It lacks the zeros at its end, so a column outside any list has none.
    repetition_levels: Vec<i16>,
    /// The column's encoded non-null values. Numbers are little-endian, and each byte array is
    /// prefixed with its length.
    pub data: Vec<u8>,
    /// The column's definition/repetition level count and data size in bytes before the last row
    /// was added.
    before_last_row: (usize, usize),
}

/// The Parquet definition and repetition levels of a value, which locate it in a nested row.
#[derive(Clone, Copy, Default)]
pub struct Levels {
    /// The Parquet definition level: how many of the value's optional and repeated ancestors are
    /// present.
    pub definition: i16,
    /// The depth of the list that this value continues; 0 at the start of a row.
    repetition: i16,
    /// The number of lists around the value.
    depth: i16,
}

impl Levels {
    /// The levels of a value that is present in one of the row's own columns.
    #[inline]
    pub fn of_column(is_optional: bool) -> Self {
        Self { definition: is_optional.into(), ..Self::default() }
    }

    /// The levels of an item of the list or map that has these levels.
    #[inline]
    #[must_use]
    pub fn of_item(self, index: usize) -> Self {
        Self {
            definition: self.definition + 1,
            repetition: if index == 0 { self.repetition } else { self.depth + 1 },
            depth: self.depth + 1,
        }
    }
}

pub fn compression(codec: Codec) -> Compression {
    match codec {
        Codec::None => Compression::UNCOMPRESSED,
        Codec::Deflate(_) => Compression::GZIP(Default::default()),
        Codec::Snappy => Compression::SNAPPY,
        Codec::Zstd => Compression::ZSTD(Default::default()),
    }
}

/// Appends a row group. `columns` has one for each leaf of the file's schema.
pub fn write_row_group(
    file: &mut SerializedFileWriter<Vec<u8>>,
    columns: impl IntoIterator<Item = Column>,
) -> Result<(), ParquetError> {
    let byte_array = |data: &mut Bytes| {
        let length = data.get_u32_le() as usize;
        ByteArray::from(data.split_to(length))
    };

    let mut group = file.next_row_group()?;
    for column in columns {
        let mut writer =
            group.next_column()?.expect("the message has as many columns as the schema");
        match writer.untyped() {
            ColumnWriter::BoolColumnWriter(writer) => {
                column.write(writer, |data| data.get_u8() != 0)
            }
            ColumnWriter::Int32ColumnWriter(writer) => column.write(writer, Bytes::get_i32_le),
            ColumnWriter::Int64ColumnWriter(writer) => column.write(writer, Bytes::get_i64_le),
            ColumnWriter::FloatColumnWriter(writer) => column.write(writer, Bytes::get_f32_le),
            ColumnWriter::DoubleColumnWriter(writer) => column.write(writer, Bytes::get_f64_le),
            ColumnWriter::ByteArrayColumnWriter(writer) => column.write(writer, byte_array),
            ColumnWriter::FixedLenByteArrayColumnWriter(writer) => {
                column.write(writer, |data| byte_array(data).into())
            }
            ColumnWriter::Int96ColumnWriter(_) => unreachable!("no type is stored as INT96"),
        }?;
        writer.close()?;
    }
    group.close().map(drop)
}

impl Column {
    /// Notes the state to which [`Self::undo_row`] returns.
    #[inline]
    pub fn begin_row(&mut self) {
        self.before_last_row = (self.definition_levels.len(), self.data.len());
    }

    pub fn undo_row(&mut self) {
        let (levels, bytes) = self.before_last_row;
        self.definition_levels.truncate(levels);
        self.repetition_levels.truncate(levels);
        self.data.truncate(bytes);
    }

    #[inline]
    pub fn buffered_bytes(&self) -> usize {
        self.definition_levels.len() * 4 + self.data.len()
    }

    #[inline]
    pub fn push_levels(&mut self, levels: Levels) {
        if levels.repetition != 0 {
            self.repetition_levels.resize(self.definition_levels.len(), 0);
            self.repetition_levels.push(levels.repetition);
        }
        self.definition_levels.push(levels.definition);
    }

    #[inline]
    pub fn push_bytes(&mut self, bytes: &[u8]) -> Result<()> {
        let length =
            i32::try_from(bytes.len()).map_err(|_| ConnectError::data("A value exceeds 2 GiB"))?;
        self.data.extend(length.to_le_bytes());
        self.data.extend_from_slice(bytes);
        Ok(())
    }

    /// Writes a buffered Parquet column in batches to limit memory use, because short byte array
    /// values take more memory when decoded than in the buffer.
    fn write<T: DataType>(
        mut self,
        writer: &mut ColumnWriterImpl<'_, T>,
        take: impl Fn(&mut Bytes) -> T::T,
    ) -> Result<(), ParquetError> {
        let (present, count) =
            (writer.get_descriptor().max_def_level(), self.definition_levels.len());
        if writer.get_descriptor().max_rep_level() > 0 {
            self.repetition_levels.resize(count, 0);
        }

        let (mut data, mut values) = (Bytes::from(self.data), Vec::new());
        let mut start = 0;
        while start < count {
            let mut end = (start + WRITE_BATCH_LEVELS).min(count);
            let rest = self.repetition_levels.get(end..).unwrap_or_default();
            end += rest.iter().take_while(|level| **level != 0).count();

            let definitions = &self.definition_levels[start..end];
            let length = definitions.iter().filter(|level| **level == present).count();
            values.clear();
            values.extend((0..length).map(|_| take(&mut data)));
            writer.write_batch(
                &values,
                Some(definitions),
                self.repetition_levels.get(start..end),
            )?;
            start = end;
        }
        Ok(())
    }
}
