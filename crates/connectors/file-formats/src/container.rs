//! The Avro object container file: a header with metadata, and compressed blocks of values.

use std::hash::{BuildHasher, RandomState};
use std::io::{self, Read, Write};
use std::sync::LazyLock;

use bytes::{Buf, Bytes};
use flate2::Crc;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use headwater_connect_data::{Result, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Value};
use headwater_registry_converters::{AvroDatumReader, AvroDatumWriter};

use crate::{Codec, MAX_DECOMPRESSED_BYTES, damaged, unreadable, unwritable};

const MAGIC: &[u8] = b"Obj\x01";
const SYNC_BYTES: usize = 16;

/// Writes and reads a container file's framing, which is itself encoded as Avro values.
struct Framing(AvroDatumWriter, AvroDatumReader);

static METADATA: LazyLock<Framing> = LazyLock::new(|| {
    Framing::new(&SchemaBuilder::map(Schema::string(), Schema::required(SchemaType::Bytes)).build())
});
static LONG: LazyLock<Framing> =
    LazyLock::new(|| Framing::new(&Schema::required(SchemaType::Int64)));

impl Framing {
    fn new(schema: &Schema) -> Self {
        let writer = AvroDatumWriter::new(Some(schema), false).expect("Avro has this type");
        let reader =
            AvroDatumReader::new(writer.schema_text()).expect("the writer's schema is valid");
        Self(writer, reader)
    }
}

/// Encodes a file. `metadata` must have `avro.schema`, and each block has its number of values.
pub fn write<'a>(
    metadata: &[(&str, &str)],
    codec: Codec,
    blocks: impl IntoIterator<Item = (i64, &'a [u8])>,
) -> Result<Vec<u8>> {
    let codec_name = match codec {
        Codec::None => "null",
        Codec::Deflate(_) => "deflate",
        Codec::Snappy => "snappy",
        Codec::Zstd => "zstandard",
    };
    let metadata = metadata.iter().copied().chain([("avro.codec", codec_name)]);
    let metadata =
        Value::Map(metadata.map(|(name, text)| (name.into(), text.as_bytes().into())).collect());

    // The Avro sync marker is random, so that no record can contain it.
    let sync = [0, 1].map(|half| RandomState::new().hash_one(half).to_le_bytes()).concat();
    let mut file = MAGIC.to_vec();
    METADATA.0.write(&mut file, &metadata)?;
    file.extend_from_slice(&sync);

    for (count, data) in blocks {
        let block = compress(codec, data).map_err(unwritable)?;
        LONG.0.write(&mut file, &Value::Int64(count))?;
        LONG.0.write(&mut file, &Value::Int64(block.len() as i64))?;
        file.extend_from_slice(&block);
        file.extend_from_slice(&sync);
    }
    Ok(file)
}

fn checksum(data: &[u8]) -> [u8; 4] {
    let mut crc = Crc::new();
    crc.update(data);
    crc.sum().to_be_bytes()
}

fn compress(codec: Codec, data: &[u8]) -> io::Result<Vec<u8>> {
    match codec {
        Codec::None => Ok(data.to_vec()),
        Codec::Deflate(level) => {
            let mut encoder = DeflateEncoder::new(Vec::new(), level);
            encoder.write_all(data).and_then(|()| encoder.finish())
        }
        Codec::Snappy => {
            let mut block = snap::raw::Encoder::new().compress_vec(data)?;
            block.extend(checksum(data));
            Ok(block)
        }
        Codec::Zstd => zstd::bulk::compress(data, zstd::DEFAULT_COMPRESSION_LEVEL),
    }
}

fn decompress(codec_name: &[u8], block: &[u8]) -> io::Result<Vec<u8>> {
    /// An upper bound on Snappy's compression ratio, used to validate a block's declared size. At
    /// best, Snappy encodes 64 bytes in 3.
    const MAX_SNAPPY_RATIO: usize = 22;
    let read = |decoder: &mut dyn Read| {
        let mut data = Vec::new();
        decoder.take(MAX_DECOMPRESSED_BYTES).read_to_end(&mut data).map(|_| data)
    };
    match codec_name {
        b"null" => Ok(block.to_vec()),
        b"deflate" => read(&mut DeflateDecoder::new(block)),
        b"zstandard" => read(&mut zstd::Decoder::new(block)?),
        b"snappy" => {
            let (block, expected) = block.split_last_chunk().ok_or(io::ErrorKind::UnexpectedEof)?;
            if snap::raw::decompress_len(block)? > block.len() * MAX_SNAPPY_RATIO {
                return Err(io::Error::other("a block has an impossible length"));
            }
            let data = snap::raw::Decoder::new().decompress_vec(block)?;
            if checksum(&data) == *expected {
                Ok(data)
            } else {
                Err(io::Error::other("wrong checksum"))
            }
        }
        _ => Err(io::Error::other("unknown codec")),
    }
}

/// Reads the blocks of a file.
pub struct Blocks {
    /// The Avro schema of the values, as JSON.
    pub schema: Vec<u8>,
    codec_name: Vec<u8>,
    sync: Bytes,
    rest: Bytes,
}

impl Blocks {
    pub fn open(mut file: Bytes) -> Result<Self> {
        if take(&mut file, MAGIC.len())? != MAGIC {
            return Err(damaged("it is not an Avro container"));
        }

        let metadata = take_datum(&mut file, &METADATA.1)?.value;
        let entry = |name| match metadata.get(name) {
            Some(Value::Bytes(bytes)) => Some(bytes.clone()),
            _ => None,
        };
        Ok(Self {
            schema: entry("avro.schema").ok_or_else(|| damaged("it has no avro.schema"))?,
            codec_name: entry("avro.codec").unwrap_or_else(|| b"null".into()),
            sync: take(&mut file, SYNC_BYTES)?,
            rest: file,
        })
    }

    /// The next block's number of values, and its decompressed data.
    pub fn next_block(&mut self) -> Result<Option<(usize, Bytes)>> {
        if self.rest.is_empty() {
            return Ok(None);
        }

        let (count, size) = (take_length(&mut self.rest)?, take_length(&mut self.rest)?);
        let block = take(&mut self.rest, size)?;
        if take(&mut self.rest, SYNC_BYTES)? != self.sync {
            return Err(damaged("a block does not end with the sync marker"));
        }
        Ok(Some((count, decompress(&self.codec_name, &block).map_err(unreadable)?.into())))
    }
}

fn take(bytes: &mut Bytes, length: usize) -> Result<Bytes> {
    if length <= bytes.len() { Ok(bytes.split_to(length)) } else { Err(damaged("it is truncated")) }
}

/// Decodes one value, and advances `bytes` past it.
pub fn take_datum(bytes: &mut Bytes, reader: &AvroDatumReader) -> Result<SchemaAndValue> {
    let mut rest = &bytes[..];
    let data = reader.read(&mut rest).map_err(unreadable)?;
    let consumed = bytes.len() - rest.len();
    bytes.advance(consumed);
    Ok(data)
}

fn take_length(bytes: &mut Bytes) -> Result<usize> {
    let length =
        take_datum(bytes, &LONG.1)?.value.as_i64().and_then(|length| length.try_into().ok());
    length.ok_or_else(|| damaged("a length is negative"))
}
