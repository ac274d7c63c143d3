//! The sink's settings.

use headwater_connect_data::{ConnectError, Named, Result, choices, settings};
use headwater_connector_api::{Choice, Problem};

use super::partitioner::{Partitioner, PartitionerConfig};
use crate::bucket::BucketConfig;
use crate::format::{Codec, Encoding, Format};
use crate::key;

const ON_NULL: &str = "behavior.on.null.values";
const STORES_KEYS: &str = "store.kafka.keys";
const STORES_HEADERS: &str = "store.kafka.headers";
const TAGS: &str = "s3.object.tagging.key.value.pairs";
/// S3 allows ten tags on an object, and the sink sets three itself.
const MAX_EXTRA_TAGS: usize = 7;

const KEY_CHOICE: Choice = Choice {
    cause: "has a key",
    setting: STORES_KEYS,
    values: &[("true", "store keys, so that a restore has them"), ("false", "store only values")],
};

const HEADER_CHOICE: Choice = Choice {
    cause: "has a header",
    setting: STORES_HEADERS,
    values: &[("true", "store headers, so that a restore has them"), ("false", "leave them out")],
};

fn check_delimiter(text: &str) -> Result<()> {
    let is_valid = !text.is_empty() && key::escape(text) == text || text == "#";
    if is_valid { Ok(()) } else { Err(ConnectError::config("Use a character such as + or _")) }
}

choices! {
    pub(super) enum NullBehavior {
        Fail = "fail",
        Ignore = "ignore",
        Write = "write",
    }
}

choices! {
    pub(super) enum CodecName {
        None = "none" | "null" | "uncompressed",
        Deflate = "gzip" | "deflate",
        Snappy = "snappy",
        Zstd = "zstd" | "zstandard",
    }
}

choices! {
    pub(super) enum DecimalFormat {
        Base64 = "BASE64",
        Numeric = "NUMERIC",
    }
}

settings! {
    pub(super) struct SinkConfig {
        bucket: BucketConfig = BucketConfig::declaration();
        .group("Format");
        /// The file format in which record values are written to S3.
        value_format: Format = class("format.class").required();
        /// Whether record keys are written to S3 in addition to the values. If it is not set, the
        /// task stops at the first record with a key.
        stores_keys: Named<bool> = boolean(STORES_KEYS).default(false);
        /// The format of the files with keys.
        key_format: Format = class("keys.format.class").default(Format::Avro).low();
        /// Whether headers are written too. If it is not set, the task stops at the first record
        /// with a header.
        stores_headers: Named<bool> = boolean(STORES_HEADERS).default(false);
        /// The format of the files with headers.
        header_format: Format = class("headers.format.class").default(Format::Avro).low();
        /// How a tombstone is handled: it is treated as an error, it is skipped, or its key is
        /// written to a separate directory.
        on_null: NullBehavior = string(ON_NULL).default("fail");
        /// The name of the S3 directory to which tombstone records are written.
        tombstone_directory: String = string("tombstone.encoded.partition")
            .default("tombstone")
            .non_empty()
            .low();
        /// The compression of JSON files.
        json_codec: CodecName = string("s3.compression.type").default("none").one_of(&["none", "gzip"]);
        /// The gzip compression level for JSON files. -1 selects the default level, 6.
        gzip_level: i32 = int("s3.compression.level").default(-1).between(-1, 9).low();
        /// The compression of Avro files.
        avro_codec: CodecName = string("avro.codec")
            .default("null")
            .one_of(&["null", "deflate", "snappy", "zstandard"]);
        /// The compression of Parquet files.
        parquet_codec: CodecName = string("parquet.codec")
            .default("snappy")
            .one_of(&["none", "uncompressed", "snappy", "gzip", "zstd"]);
        /// The format in which decimals are written to JSON files.
        decimal_format: DecimalFormat = string("json.decimal.format").default("BASE64").low();
        /// Whether the written Avro schemas include the names, versions and parameters of the
        /// Connect schemas.
        has_connect_metadata: bool = boolean("connect.meta.data").default(true).low();
        .only(
            "schema.compatibility",
            "NONE",
            "records are not projected to another schema; each schema has its own files"
        );
        .ignore(&["enhanced.avro.schema.support", "allow.optional.map.keys", "schemas.cache.*"]);
        .ignore(&["report.null.values.to.dlq", "format.bytearray.*"]);
        partitioner: PartitionerConfig = PartitionerConfig::declaration();
        .group("Rotation");
        /// A Kafka partition's files are committed when they have this many records.
        flush_size: usize = int("flush.size").required().at_least(1);
        /// The rotation interval. Files are committed when the timestamps of their records span
        /// this interval, or when they have been open for this long.
        rotate_interval_ms: i64 = long("rotate.interval.ms").default(-1).high();
        /// The interval in milliseconds at which files are committed. The schedule is aligned to
        /// midnight.
        schedule_interval_ms: i64 = long("rotate.schedule.interval.ms").default(-1);
        /// The maximum number of bytes that a task buffers across all its partitions. When it is
        /// exceeded, the partition with the most buffered data is committed to S3.
        buffer_memory: usize = long("s3.buffer.memory").default(64 << 20).between(1024, 1 << 30);
        .ignore(
            &[
                "rotate.file.on.partition.change",
                "partitioner.max.open.files",
                "max.write.duration.ms"
            ]
        );
        .ignore(&["s3.elastic.buffer.*", "retry.backoff.ms", "max.files.scan.limit"]);
        .group("Objects");
        /// What separates topic, partition and offset in a file's name.
        file_delimiter: String = string("file.delim").default("+").checked_by(check_delimiter).low();
        /// The number of digits to which the offset in a file name is padded with zeros.
        offset_width: usize = int("filename.offset.zero.pad.width").default(10).between(0, 40).low();
        /// The size of the parts of a multipart upload.
        part_size: usize = int("s3.part.size").default(25 << 20).at_least(5 << 20).low();
        /// Whether commits use If-None-Match, which fences a task that has lost its partitions.
        has_conditional_writes: bool = boolean("enable.conditional.writes").default(true).low();
        /// Whether a missing file of the last commit is written again. Enable it if no other
        /// program moves or deletes new files.
        rewrites_missing_files: bool = boolean("s3.rewrite.missing.files").default(false).low();
        /// Whether files have the tags startOffset, endOffset and recordCount.
        has_tags: bool = boolean("s3.object.tagging").default(false).low();
        /// Additional tags for the S3 objects, each as key:value.
        tags: Vec<String> = list(TAGS).low();
        .only("s3.schema.partition.affix.type", "NONE", "schema names are not part of object keys");
        .refuse(
            &["s3.acl.canned"],
            "use a bucket policy, or the object ownership \"bucket owner enforced\""
        );
        /// Whether uploads have a SHA-256 checksum, which Object Lock requires.
        sends_digest: bool = boolean("s3.send.digest").default(true).low();
        .ignore(&["s3.object.behavior.on.tagging.error"]);
    }
}

pub(super) enum OnNull {
    Fail,
    Ignore,
    /// Tombstones are written into this directory.
    Write(String),
}

pub(super) struct Settings {
    pub topics_dir: String,
    pub partitioner: Partitioner,
    /// The encodings of values, keys and headers; `None` for a part that is not stored.
    pub encodings: [Option<Encoding>; 3],
    /// `None` if the user has chosen whether keys are stored.
    pub key_choice: Option<Choice>,
    pub header_choice: Option<Choice>,
    pub on_null: OnNull,
    pub flush_size: usize,
    pub rotate_interval_ms: Option<i64>,
    pub schedule_interval_ms: Option<i64>,
    pub buffer_memory: usize,
    pub file_delimiter: String,
    pub offset_width: usize,
    pub part_size: usize,
    pub has_conditional_writes: bool,
    pub rewrites_missing_files: bool,
    /// The user-defined tags for each S3 object; not set if object tagging is disabled.
    pub tags: Option<Vec<(String, String)>>,
}

impl Settings {
    pub fn new(config: &SinkConfig) -> Result<Self, Problem> {
        let on_null = match config.on_null {
            NullBehavior::Fail => OnNull::Fail,
            NullBehavior::Ignore => OnNull::Ignore,
            NullBehavior::Write if *config.stores_keys => {
                OnNull::Write(key::escape(&config.tombstone_directory))
            }
            NullBehavior::Write => {
                return Err(Problem::error(
                    ON_NULL,
                    format!("{ON_NULL}=write needs {STORES_KEYS}=true."),
                ));
            }
        };

        Ok(Self {
            topics_dir: config.bucket.topics_dir().to_owned(),
            partitioner: Partitioner::new(&config.partitioner)?,
            encodings: [
                Some(encoding(config, config.value_format)),
                config.stores_keys.then(|| encoding(config, config.key_format)),
                config.stores_headers.then(|| encoding(config, config.header_format)),
            ],
            key_choice: (!config.stores_keys.is_set).then_some(KEY_CHOICE),
            header_choice: (!config.stores_headers.is_set).then_some(HEADER_CHOICE),
            on_null,
            flush_size: config.flush_size,
            rotate_interval_ms: Some(config.rotate_interval_ms).filter(|ms| *ms > 0),
            schedule_interval_ms: Some(config.schedule_interval_ms).filter(|ms| *ms > 0),
            buffer_memory: config.buffer_memory,
            file_delimiter: config.file_delimiter.clone(),
            offset_width: config.offset_width,
            part_size: config.part_size,
            has_conditional_writes: config.has_conditional_writes,
            rewrites_missing_files: config.rewrites_missing_files,
            tags: config.has_tags.then(|| tags(&config.tags)).transpose()?,
        })
    }
}

fn encoding(config: &SinkConfig, format: Format) -> Encoding {
    let name = match format {
        Format::Json => config.json_codec,
        Format::Avro => config.avro_codec,
        Format::Parquet => config.parquet_codec,
    };
    let level = u32::try_from(config.gzip_level).ok().filter(|_| format == Format::Json);
    let codec = match name {
        CodecName::None => Codec::None,
        CodecName::Deflate => {
            Codec::Deflate(level.map(flate2::Compression::new).unwrap_or_default())
        }
        CodecName::Snappy => Codec::Snappy,
        CodecName::Zstd => Codec::Zstd,
    };
    Encoding {
        format,
        codec,
        has_numeric_decimals: config.decimal_format == DecimalFormat::Numeric,
        has_connect_metadata: config.has_connect_metadata,
    }
}

fn tags(pairs: &[String]) -> Result<Vec<(String, String)>, Problem> {
    let pair =
        |text: &str| text.split_once(':').map(|(key, value)| (key.to_owned(), value.to_owned()));
    let tags: Option<Vec<_>> = pairs.iter().map(String::as_str).map(pair).collect();
    tags.filter(|tags| tags.len() <= MAX_EXTRA_TAGS).ok_or_else(|| {
        Problem::error(TAGS, format!("{TAGS} takes up to {MAX_EXTRA_TAGS} pairs key:value."))
    })
}
