//! The sink's settings.

use headwater_connect_data::{Config, ConfigDef, Setting, Validator};
use headwater_connector_api::Problem;

use super::partitioner::{self, Partitioner};
use crate::bucket;
use crate::format::{Codec, Encoding, Format};
use crate::key;

const JSON: &str = "io.confluent.connect.s3.format.json.JsonFormat";
const AVRO: &str = "io.confluent.connect.s3.format.avro.AvroFormat";
const PARQUET: &str = "io.confluent.connect.s3.format.parquet.ParquetFormat";
const FORMATS: &[&str] = &[JSON, AVRO, PARQUET];
const ON_NULL: &str = "behavior.on.null.values";
const TAGS: &str = "s3.object.tagging.key.value.pairs";
/// S3 allows ten, and the sink sets three.
const MAX_EXTRA_TAGS: usize = 7;

pub(super) fn config_def() -> ConfigDef {
    bucket::config_def()
        .embed("", format_def())
        .embed("", partitioner::config_def())
        .embed("", rotation_def())
        .embed("", objects_def())
}

fn format_def() -> ConfigDef {
    let format = |name| Setting::class(name).one_of(FORMATS);
    ConfigDef::new()
        .group("Format")
        .define(format("format.class").required().doc("The format of the files with values."))
        .define(Setting::boolean("store.kafka.keys").default(false).doc("Whether keys are written too."))
        .define(format("keys.format.class").default(AVRO).low().doc("The format of the files with keys."))
        .define(
            Setting::boolean("store.kafka.headers").default(false).doc("Whether headers are written too."),
        )
        .define(
            format("headers.format.class").default(AVRO).low().doc("The format of the files with headers."),
        )
        .define(Setting::string(ON_NULL).default("fail").one_of(&["fail", "ignore", "write"]).doc(
            "Whether a tombstone is a bad record, is skipped, or has its key written to its own directory.",
        ))
        .define(
            Setting::string("tombstone.encoded.partition")
                .default("tombstone")
                .validator(Validator::NonEmpty)
                .low()
                .doc("The directory of tombstones."),
        )
        .define(
            Setting::string("s3.compression.type")
                .default("none")
                .one_of(&["none", "gzip"])
                .doc("The compression of JSON files."),
        )
        .define(
            Setting::int("s3.compression.level")
                .default(-1)
                .validator(Validator::Between(-1, 9))
                .low()
                .doc("The level of gzip for JSON files; -1 is 6."),
        )
        .define(
            Setting::string("avro.codec")
                .default("null")
                .one_of(&["null", "deflate", "snappy", "zstandard"])
                .doc("The compression of Avro files."),
        )
        .define(
            Setting::string("parquet.codec")
                .default("snappy")
                .one_of(&["none", "uncompressed", "snappy", "gzip", "zstd"])
                .doc("The compression of Parquet files."),
        )
        .define(
            Setting::string("json.decimal.format")
                .default("BASE64")
                .one_of(&["BASE64", "NUMERIC"])
                .low()
                .doc("How JSON files have decimals."),
        )
        .define(
            Setting::boolean("connect.meta.data")
                .default(true)
                .low()
                .doc("Whether Avro schemas have Connect's names, versions and parameters."),
        )
        .define(
            Setting::string("schema.compatibility")
                .default("NONE")
                .refused("records are not projected to another schema; each schema has its own files"),
        )
        .ignore(&["enhanced.avro.schema.support", "allow.optional.map.keys", "schemas.cache.*"])
        .ignore(&["report.null.values.to.dlq", "format.bytearray.*"])
}

fn rotation_def() -> ConfigDef {
    ConfigDef::new()
        .group("Rotation")
        .define(
            Setting::int("flush.size")
                .required()
                .at_least(1)
                .doc("A Kafka partition's files are committed when they have this many records."),
        )
        .define(Setting::long("rotate.interval.ms").default(-1).high().doc(
            "Files are committed when their records span this time, or when they have been open that long.",
        ))
        .define(
            Setting::long("rotate.schedule.interval.ms")
                .default(-1)
                .doc("Files are committed at multiples of this time since midnight."),
        )
        .define(
            Setting::long("s3.buffer.memory")
                .default(64 << 20)
                .validator(Validator::Between(1024, 1 << 30))
                .doc("The bytes that a task buffers for all its partitions. Beyond it, the largest is committed."),
        )
        .ignore(&["rotate.file.on.partition.change", "partitioner.max.open.files", "max.write.duration.ms"])
        .ignore(&["s3.elastic.buffer.*", "retry.backoff.ms", "max.files.scan.limit"])
}

fn objects_def() -> ConfigDef {
    let delimiter = |text: &str| match !text.is_empty() && key::escape(text) == text || text == "#" {
        true => Ok(()),
        false => Err("Use a character such as + or _".to_owned()),
    };
    ConfigDef::new()
        .group("Objects")
        .define(
            Setting::string("file.delim")
                .default("+")
                .validator(Validator::Custom(delimiter))
                .low()
                .doc("What separates topic, partition and offset in a file's name."),
        )
        .define(
            Setting::int("filename.offset.zero.pad.width")
                .default(10)
                .validator(Validator::Between(0, 40))
                .low()
                .doc("The digits of the offset in a file's name."),
        )
        .define(
            Setting::int("s3.part.size")
                .default(25 << 20)
                .at_least(5 << 20)
                .low()
                .doc("The size of the parts of a multipart upload."),
        )
        .define(
            Setting::boolean("enable.conditional.writes")
                .default(true)
                .low()
                .doc("Whether commits use If-None-Match, which fences a task that has lost its partitions."),
        )
        .define(
            Setting::boolean("s3.rewrite.missing.files")
                .default(false)
                .low()
                .doc("Whether a missing file of the last commit is written again. Enable it if no other program moves or deletes new files."),
        )
        .define(
            Setting::boolean("s3.object.tagging")
                .default(false)
                .low()
                .doc("Whether files have the tags startOffset, endOffset and recordCount."),
        )
        .define(Setting::list(TAGS).low().doc("Further tags, as key:value."))
        .define(
            Setting::string("s3.schema.partition.affix.type")
                .default("NONE")
                .refused("schema names are not part of object keys"),
        )
        .refuse(&["s3.acl.canned"], "use a bucket policy, or the object ownership \"bucket owner enforced\"")
        .define(
            Setting::boolean(bucket::SEND_DIGEST)
                .default(true)
                .low()
                .doc("Whether uploads have a SHA-256 checksum, which Object Lock requires."),
        )
        .ignore(&["s3.object.behavior.on.tagging.error"])
}

pub(super) enum OnNull {
    Fail,
    Ignore,
    /// Into this directory.
    Write(String),
}

pub(super) struct Settings {
    pub topics_dir: String,
    pub partitioner: Partitioner,
    /// For values, keys and headers; none for a part that is not stored.
    pub encodings: [Option<Encoding>; 3],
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
    /// The user's own tags; none without tagging.
    pub tags: Option<Vec<(String, String)>>,
}

impl Settings {
    pub fn new(config: &Config) -> Result<Self, Problem> {
        let size = |name| config.long(name).unsigned_abs() as usize;
        let interval = |name| Some(config.long(name)).filter(|ms| *ms > 0);
        let optional_encoding = |switch, class| config.boolean(switch).then(|| encoding(config, class));
        let on_null = match config.string(ON_NULL) {
            "fail" => OnNull::Fail,
            "ignore" => OnNull::Ignore,
            _ if config.boolean("store.kafka.keys") => {
                OnNull::Write(key::escape(config.string("tombstone.encoded.partition")))
            }
            _ => {
                return Err(Problem::error(ON_NULL, format!("{ON_NULL}=write needs store.kafka.keys=true.")));
            }
        };
        Ok(Self {
            topics_dir: bucket::topics_dir(config),
            partitioner: Partitioner::new(config)?,
            encodings: [
                Some(encoding(config, "format.class")),
                optional_encoding("store.kafka.keys", "keys.format.class"),
                optional_encoding("store.kafka.headers", "headers.format.class"),
            ],
            on_null,
            flush_size: size("flush.size"),
            rotate_interval_ms: interval("rotate.interval.ms"),
            schedule_interval_ms: interval("rotate.schedule.interval.ms"),
            buffer_memory: size("s3.buffer.memory"),
            file_delimiter: config.string("file.delim").to_owned(),
            offset_width: size("filename.offset.zero.pad.width"),
            part_size: size("s3.part.size"),
            has_conditional_writes: config.boolean("enable.conditional.writes"),
            rewrites_missing_files: config.boolean("s3.rewrite.missing.files"),
            tags: config.boolean("s3.object.tagging").then(|| tags(config)).transpose()?,
        })
    }
}

fn encoding(config: &Config, class_setting: &str) -> Encoding {
    let (format, codec_setting) = match config.string(class_setting) {
        JSON => (Format::Json, "s3.compression.type"),
        AVRO => (Format::Avro, "avro.codec"),
        _ => (Format::Parquet, "parquet.codec"),
    };
    let level = u32::try_from(config.int("s3.compression.level")).ok().filter(|_| format == Format::Json);
    let codec = match config.string(codec_setting) {
        "gzip" | "deflate" => Codec::Deflate(level.map(flate2::Compression::new).unwrap_or_default()),
        "snappy" => Codec::Snappy,
        "zstd" | "zstandard" => Codec::Zstd,
        _ => Codec::None,
    };
    Encoding {
        format,
        codec,
        has_numeric_decimals: config.string("json.decimal.format") == "NUMERIC",
        has_connect_metadata: config.boolean("connect.meta.data"),
    }
}

fn tags(config: &Config) -> Result<Vec<(String, String)>, Problem> {
    let pair = |text: &str| text.split_once(':').map(|(key, value)| (key.to_owned(), value.to_owned()));
    let tags: Option<Vec<_>> = config.list(TAGS).into_iter().map(pair).collect();
    tags.filter(|tags| tags.len() <= MAX_EXTRA_TAGS)
        .ok_or_else(|| Problem::error(TAGS, format!("{TAGS} takes up to {MAX_EXTRA_TAGS} pairs key:value.")))
}
