//! Reads the rows of a Parquet file in a table's present schema, one row group at a time.
//!
//! Only the wanted columns are fetched. A column that the file lacks is NULL.

use std::ops::Range;
use std::sync::Arc;

use bytes::buf::Reader;
use bytes::{Buf as _, Bytes};
use headwater_connect_data::{ConnectError, Result};
use headwater_iceberg::datum::{Datum, Row};
use headwater_iceberg::manifest::DataFile;
use headwater_iceberg::schema::{Field, Type};
use parquet::basic::{ConvertedType, Repetition};
use parquet::column::reader::{ColumnReader, ColumnReaderImpl, get_column_reader};
use parquet::data_type::{ByteArray, DataType};
use parquet::errors::ParquetError;
use parquet::file::metadata::{ParquetMetaData, ParquetMetaDataReader};
use parquet::file::reader::{ChunkReader, Length};
use parquet::file::serialized_reader::SerializedPageReader;
use parquet::schema::types::Type as ParquetNode;

use crate::blocking;
use crate::storage::Storage;

/// The first request reads this much of a file's end, which is all of a small file.
const TAIL_BYTES: u64 = 256 << 10;
const BATCH_ROWS: usize = 2048;
/// A file ends with the length of its metadata, and `PAR1`.
const FOOTER_BYTES: usize = 8;

pub(crate) struct FileReader {
    file: RemoteFile,
    metadata: ParquetMetaData,
    /// The type of each wanted column, and its node if the file has it.
    columns: Vec<(Type, Option<Node>)>,
    /// A cursor for each wanted leaf column of the current row group.
    cursors: Vec<Option<Cursor>>,
    next_group: usize,
    rows_left_in_group: usize,
}

struct RemoteFile {
    storage: Arc<Storage>,
    path: String,
    tail: Chunk,
}

/// A field of the file's schema.
struct Node {
    id: Option<i32>,
    /// The definition level from which the field is not null.
    definition: i16,
    /// For a list or a map, the repetition level of its further items.
    repetition: Option<i16>,
    leaves: Range<usize>,
    children: Vec<Node>,
}

/// The levels and values of a leaf column for one batch of rows.
struct Cursor {
    reader: ColumnReader,
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
    level: usize,
    values: std::vec::IntoIter<Stored>,
}

enum Stored {
    Boolean(bool),
    Integer(i64),
    Real(f64),
    Bytes(ByteArray),
}

/// A part of a file, which is addressed by the file's offsets.
struct Chunk {
    start: u64,
    bytes: Bytes,
}

fn unreadable(path: &str, reason: impl std::fmt::Display) -> ConnectError {
    ConnectError::fatal(format!("Cannot read {path}: {reason}"))
}

impl FileReader {
    pub(crate) async fn open(
        storage: &Arc<Storage>,
        file: &DataFile,
        fields: &[Field],
    ) -> Result<Self> {
        let path = &file.path;
        if !file.format.eq_ignore_ascii_case("parquet") || file.key_metadata.is_some() {
            return Err(unreadable(path, "the sink reads only unencrypted Parquet files."));
        }

        let size = file.size.unsigned_abs();
        let start = size.saturating_sub(TAIL_BYTES);
        let tail = Chunk { start, bytes: storage.read_range(path, start..size).await? };
        let footer = tail.bytes.last_chunk::<FOOTER_BYTES>().filter(|it| it.ends_with(b"PAR1"));
        let end = size.saturating_sub(FOOTER_BYTES as u64);
        let start = footer.and_then(|it| end.checked_sub((&it[..]).get_u32_le().into()));
        let start = start.ok_or_else(|| unreadable(path, "it has no Parquet footer."))?;

        let remote = RemoteFile { storage: Arc::clone(storage), path: path.clone(), tail };
        let metadata = ParquetMetaDataReader::decode_metadata(&remote.read(start..end).await?);
        let metadata = metadata.map_err(|error| unreadable(path, error))?;

        let mut leaves = 0;
        let roots = metadata.file_metadata().schema().get_fields().iter();
        let nodes: Option<Vec<_>> = roots.map(|it| Node::new(it, (0, 0), &mut leaves)).collect();
        let mut nodes =
            nodes.filter(|nodes| nodes.iter().any(|node| node.id.is_some())).ok_or_else(|| {
                unreadable(path, "it has no field ids, or a type that Iceberg does not write.")
            })?;

        let columns = fields.iter().map(|field| {
            let index = nodes.iter().position(|node| node.id == Some(field.id));
            (field.ty.clone(), index.map(|index| nodes.swap_remove(index)))
        });
        Ok(Self {
            file: remote,
            metadata,
            columns: columns.collect(),
            cursors: std::iter::repeat_with(|| None).take(leaves).collect(),
            next_group: 0,
            rows_left_in_group: 0,
        })
    }

    /// The next rows, in the order of their positions.
    pub(crate) async fn next(&mut self) -> Result<Option<Vec<Row>>> {
        while self.rows_left_in_group == 0 {
            if self.next_group == self.metadata.num_row_groups() {
                return Ok(None);
            }
            self.open_group().await?;
        }

        let count = self.rows_left_in_group.min(BATCH_ROWS);
        self.rows_left_in_group -= count;
        blocking(|| self.read_batch(count)).map(Some).map_err(|it| unreadable(&self.file.path, it))
    }

    async fn open_group(&mut self) -> Result<()> {
        let group = self.metadata.row_group(self.next_group);
        let rows = usize::try_from(group.num_rows()).unwrap_or(0);
        let nodes = self.columns.iter().filter_map(|(_, node)| node.as_ref());

        for leaf in Vec::from_iter(nodes.flat_map(|node| node.leaves.clone())) {
            let column = group.column(leaf);
            let (start, length) = column.byte_range();
            let chunk = Chunk { start, bytes: self.file.read(start..start + length).await? };
            let pages = SerializedPageReader::new(Arc::new(chunk), column, rows, None);
            let pages = pages.map_err(|error| unreadable(&self.file.path, error))?;
            self.cursors[leaf] = Some(Cursor {
                reader: get_column_reader(column.column_descr_ptr(), Box::new(pages)),
                definitions: Vec::new(),
                repetitions: Vec::new(),
                level: 0,
                values: Vec::new().into_iter(),
            });
        }

        self.next_group += 1;
        self.rows_left_in_group = rows;
        Ok(())
    }

    fn read_batch(&mut self, count: usize) -> Result<Vec<Row>, ParquetError> {
        self.cursors.iter_mut().flatten().try_for_each(|cursor| cursor.fill(count))?;

        let mut row = || -> Option<Row> {
            let mut row = Vec::with_capacity(self.columns.len());
            for (ty, node) in &self.columns {
                row.push(
                    node.as_ref()
                        .map_or(Some(Datum::Null), |it| it.read(Some(ty), &mut self.cursors))?,
                );
            }
            Some(row)
        };
        let rows: Option<_> = (0..count).map(|_| row()).collect();
        rows.ok_or_else(|| ParquetError::General("a value does not have its column's type".into()))
    }
}

impl RemoteFile {
    async fn read(&self, range: Range<u64>) -> Result<Bytes> {
        match self.tail.get_bytes(range.start, (range.end - range.start) as usize) {
            Ok(bytes) => Ok(bytes),
            Err(_) => self.storage.read_range(&self.path, range).await,
        }
    }
}

impl Node {
    /// `levels` are the definition and repetition levels of the parent.
    fn new(node: &ParquetNode, levels: (i16, i16), next_leaf: &mut usize) -> Option<Self> {
        let info = node.get_basic_info();
        let is_repeated = |it: &ParquetNode| {
            let info = it.get_basic_info();
            info.has_repetition() && info.repetition() == Repetition::REPEATED
        };
        let has_other_unit = matches!(
            info.converted_type(),
            ConvertedType::TIME_MILLIS | ConvertedType::TIMESTAMP_MILLIS
        );
        if !info.has_repetition() || is_repeated(node) || has_other_unit {
            return None;
        }

        let definition = levels.0 + i16::from(info.repetition() == Repetition::OPTIONAL);
        let first_leaf = *next_leaf;
        let (fields, repetition) = match node.is_group().then(|| node.get_fields()) {
            Some([items]) if items.is_group() && is_repeated(items) => {
                (items.get_fields(), Some(levels.1 + 1))
            }
            Some(fields) => (fields, None),
            None => {
                *next_leaf += 1;
                (&[][..], None)
            }
        };

        let inner = repetition.map_or((definition, levels.1), |it| (definition + 1, it));
        let children =
            fields.iter().map(|it| Self::new(it, inner, next_leaf)).collect::<Option<_>>()?;
        let id = info.has_id().then(|| info.id());
        (*next_leaf > first_leaf).then_some(Self {
            id,
            definition,
            repetition,
            leaves: first_leaf..*next_leaf,
            children,
        })
    }

    /// Consumes one value of the field. It is NULL if the table no longer has the field's type.
    fn read(&self, ty: Option<&Type>, cursors: &mut [Option<Cursor>]) -> Option<Datum> {
        let first = cursors[self.leaves.start].as_mut()?;
        let definition = first.definitions.get(first.level).copied().unwrap_or(0);
        let is_empty = self.repetition.is_some() && definition == self.definition;
        if definition < self.definition || is_empty {
            cursors[self.leaves.clone()].iter_mut().flatten().for_each(|cursor| cursor.level += 1);
            return Some(if is_empty { Datum::Nested([].into()) } else { Datum::Null });
        }
        if self.children.is_empty() {
            first.level += 1;
            let stored = first.values.next()?;
            return ty.map_or(Some(Datum::Null), |ty| stored.into_datum(ty));
        }

        let fields = ty.map_or(&[][..], Type::children);
        let is_consistent = ty.is_none_or(|ty| match ty {
            Type::Struct(_) => self.repetition.is_none(),
            _ => self.repetition.is_some() && fields.len() == self.children.len(),
        });
        if !is_consistent {
            return None;
        }

        let mut values = Vec::new();
        let Some(repetition) = self.repetition else {
            values.resize(fields.len(), Datum::Null);
            for child in &self.children {
                let index = fields.iter().position(|field| Some(field.id) == child.id);
                let value = child.read(index.map(|index| &fields[index].ty), cursors)?;
                if let Some(index) = index {
                    values[index] = value;
                }
            }
            return Some(Datum::Nested(values.into()));
        };

        loop {
            for (index, child) in self.children.iter().enumerate() {
                values.push(child.read(fields.get(index).map(|field| &field.ty), cursors)?);
            }
            let first = cursors[self.leaves.start].as_ref()?;
            if first.repetitions.get(first.level) != Some(&repetition) {
                return Some(Datum::Nested(values.into()));
            }
        }
    }
}

impl Cursor {
    fn fill(&mut self, rows: usize) -> Result<(), ParquetError> {
        fn read<T: DataType>(
            reader: &mut ColumnReaderImpl<T>,
            (rows, definitions, repetitions): (usize, &mut Vec<i16>, &mut Vec<i16>),
            convert: impl Fn(T::T) -> Stored,
        ) -> Result<Vec<Stored>, ParquetError> {
            let mut values = Vec::new();
            match reader.read_records(rows, Some(definitions), Some(repetitions), &mut values)? {
                (read, ..) if read == rows => Ok(values.into_iter().map(convert).collect()),
                _ => Err(ParquetError::EOF("a column has too few rows".into())),
            }
        }

        self.definitions.clear();
        self.repetitions.clear();
        self.level = 0;

        let batch = (rows, &mut self.definitions, &mut self.repetitions);
        let values = match &mut self.reader {
            ColumnReader::BoolColumnReader(it) => read(it, batch, Stored::Boolean),
            ColumnReader::Int32ColumnReader(it) => read(it, batch, |it| Stored::Integer(it.into())),
            ColumnReader::Int64ColumnReader(it) => read(it, batch, Stored::Integer),
            ColumnReader::FloatColumnReader(it) => read(it, batch, |it| Stored::Real(it.into())),
            ColumnReader::DoubleColumnReader(it) => read(it, batch, Stored::Real),
            ColumnReader::ByteArrayColumnReader(it) => read(it, batch, Stored::Bytes),
            ColumnReader::FixedLenByteArrayColumnReader(it) => {
                read(it, batch, |it| Stored::Bytes(it.into()))
            }
            ColumnReader::Int96ColumnReader(_) => Err(ParquetError::NYI("INT96".into())),
        };
        self.values = values?.into_iter();
        Ok(())
    }
}

impl Stored {
    fn into_datum(self, ty: &Type) -> Option<Datum> {
        use Type::{Date, Int, Long, Time, Timestamp, TimestampTz};

        Some(match (self, ty) {
            (Self::Boolean(flag), Type::Boolean) => Datum::Boolean(flag),
            (Self::Integer(number), Type::Decimal { .. }) => Datum::decimal(number.into()),
            (Self::Integer(number), Int | Long | Date | Time | Timestamp | TimestampTz) => {
                Datum::Integer(number)
            }
            (Self::Real(number), Type::Float | Type::Double) => Datum::Real(number),
            (
                Self::Bytes(bytes),
                Type::Decimal { .. } | Type::String | Type::Uuid | Type::Fixed(_) | Type::Binary,
            ) => Datum::from_bound(bytes.data(), ty)?,
            _ => return None,
        })
    }
}

impl Length for Chunk {
    fn len(&self) -> u64 {
        self.start + self.bytes.len() as u64
    }
}

impl ChunkReader for Chunk {
    type T = Reader<Bytes>;

    fn get_read(&self, start: u64) -> Result<Self::T, ParquetError> {
        Ok(self.get_bytes(start, self.len().saturating_sub(start) as usize)?.reader())
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        let offset = start.checked_sub(self.start).map(|offset| offset as usize);
        let bytes = offset.and_then(|offset| self.bytes.get(offset..offset.checked_add(length)?));
        bytes
            .map(|it| self.bytes.slice_ref(it))
            .ok_or_else(|| ParquetError::EOF("a page ends outside its column".into()))
    }
}
