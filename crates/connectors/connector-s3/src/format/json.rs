//! JSON Lines: one value a line, as `JsonConverter` writes it without schemas.

use std::io::{BufRead, BufReader, Cursor, Read, Write};

use bytes::Bytes;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{Defaults, Result, Schema, SchemaAndValue, Value};

use super::{Codec, Decoder, Encoder, Encoding, MAX_DECOMPRESSED_BYTES, unreadable, unwritable};

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
const OPTIONS: Options = Options { defaults: Defaults::Never, numeric_decimals: false };

pub(super) struct Writer {
    schema: Option<Schema>,
    options: Options,
    codec: Codec,
    lines: Vec<u8>,
    last_start: usize,
}

impl Writer {
    pub fn new(encoding: &Encoding, schema: Option<&Schema>) -> Self {
        let options = Options { numeric_decimals: encoding.has_numeric_decimals, ..OPTIONS };
        Self {
            schema: schema.cloned(),
            options,
            codec: encoding.codec,
            lines: Vec::new(),
            last_start: 0,
        }
    }
}

impl Encoder for Writer {
    fn append(&mut self, value: &Value) -> Result<()> {
        self.last_start = self.lines.len();
        json::write(&mut self.lines, self.schema.as_ref(), value, self.options)?;
        self.lines.push(b'\n');
        Ok(())
    }

    fn undo(&mut self) {
        self.lines.truncate(self.last_start);
    }

    fn buffered_bytes(&self) -> usize {
        self.lines.len()
    }

    fn finish(self: Box<Self>) -> Result<Vec<u8>> {
        let Codec::Deflate(level) = self.codec else { return Ok(self.lines) };
        let mut encoder = GzEncoder::new(Vec::new(), level);
        encoder.write_all(&self.lines).and_then(|()| encoder.finish()).map_err(unwritable)
    }
}

pub(super) fn read(schema: Option<Schema>, file: Bytes) -> Decoder {
    let text: Box<dyn BufRead + Send> = match file.starts_with(&GZIP_MAGIC) {
        true => {
            Box::new(BufReader::new(GzDecoder::new(Cursor::new(file)).take(MAX_DECOMPRESSED_BYTES)))
        }
        false => Box::new(Cursor::new(file)),
    };
    Box::new(text.lines().map(move |line| {
        let value = json::read(&line.map_err(unreadable)?, schema.as_ref(), OPTIONS)?;
        Ok(SchemaAndValue { schema: schema.clone(), value })
    }))
}
