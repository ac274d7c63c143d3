//! The Avro object container file format for S3 objects. Connect values map to Avro as they do in
//! `AvroConverter`.

use bytes::Bytes;
use headwater_connect_data::{Result, Schema, SchemaAndValue, Value};
use headwater_file_formats::container::{self, Blocks, take_datum};
use headwater_registry_converters::{AvroDatumReader, AvroDatumWriter};

use super::{Codec, Decoder, Encoder, Encoding};

/// The target size of an Avro data block. A block is closed as soon as it reaches this size.
const BLOCK_BYTES: usize = 64 << 10;

pub(super) struct Writer {
    datum: AvroDatumWriter,
    codec: Codec,
    data: Vec<u8>,
    /// The start of each block in `data`, and its number of values.
    blocks: Vec<(usize, i64)>,
    last_start: usize,
}

impl Writer {
    pub fn new(encoding: &Encoding, schema: Option<&Schema>) -> Result<Self> {
        let datum = AvroDatumWriter::new(schema, encoding.has_connect_metadata)?;
        Ok(Self {
            datum,
            codec: encoding.codec,
            data: Vec::new(),
            blocks: Vec::new(),
            last_start: 0,
        })
    }
}

impl Encoder for Writer {
    fn append(&mut self, value: &Value) -> Result<()> {
        self.last_start = self.data.len();
        match self.blocks.last_mut() {
            Some((start, count)) if self.last_start - *start < BLOCK_BYTES => *count += 1,
            _ => self.blocks.push((self.last_start, 1)),
        }
        self.datum.write(&mut self.data, value)
    }

    fn undo(&mut self) {
        self.data.truncate(self.last_start);
        if let Some((start, count @ 2..)) = self.blocks.pop() {
            self.blocks.push((start, count - 1));
        }
    }

    fn buffered_bytes(&self) -> usize {
        self.data.len() + self.datum.schema_text().len()
    }

    fn finish(self: Box<Self>) -> Result<Vec<u8>> {
        let ends = self.blocks.iter().skip(1).map(|(start, _)| *start).chain([self.data.len()]);
        let blocks = self.blocks.iter().zip(ends);
        let blocks = blocks.map(|((start, count), end)| (*count, &self.data[*start..end]));
        container::write(&[("avro.schema", self.datum.schema_text())], self.codec, blocks)
    }
}

struct Reader {
    datum: AvroDatumReader,
    blocks: Blocks,
    block: Bytes,
    values_in_block: usize,
}

pub(super) fn read(file: Bytes) -> Result<Decoder> {
    let blocks = Blocks::open(file)?;
    let datum = AvroDatumReader::new(&String::from_utf8_lossy(&blocks.schema))?;
    let mut reader = Reader { datum, blocks, block: Bytes::new(), values_in_block: 0 };
    Ok(Box::new(std::iter::from_fn(move || reader.next().transpose())))
}

impl Reader {
    fn next(&mut self) -> Result<Option<SchemaAndValue>> {
        while self.values_in_block == 0 {
            let Some(next) = self.blocks.next_block()? else { return Ok(None) };
            (self.values_in_block, self.block) = next;
        }
        self.values_in_block -= 1;
        take_datum(&mut self.block, &self.datum).map(Some)
    }
}
