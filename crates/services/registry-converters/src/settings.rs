//! The converters' settings, under Confluent's names.

use headwater_connect_data::json::{self, DecimalFormat};
use headwater_connect_data::{
    ConfigDef, ConfigProblem, Defaults, Properties, Secret, Setting, choices, settings,
};
use headwater_serdes::{SchemaType, SubjectNameStrategy};

use crate::losses::NULLS_AS_EMPTY;

const PREFIX_SERIALIZER: &str = "io.confluent.kafka.serializers.schema.id.PrefixSchemaIdSerializer";
const NO_CONTEXT: &str = "io.confluent.kafka.serializers.context.NullContextNameStrategy";
const ENHANCED_AVRO: &str = "enhanced.avro.schema.support";
const ENHANCED_PROTOBUF: &str = "enhanced.protobuf.schema.support";

choices! {
    enum StrategyClass in "io.confluent.kafka.serializers.subject." {
        Topic = "TopicNameStrategy",
        Record = "RecordNameStrategy",
        TopicRecord = "TopicRecordNameStrategy",
    }
}

fn only(name: &str, default: impl ToString) -> Setting {
    let default = default.to_string();
    Setting::string(name).refused(format!("only {default} is implemented")).default(default)
}

fn scrub_setting() -> Setting {
    Setting::boolean("scrub.invalid.names")
        .default(false)
        .low()
        .doc("Whether characters that are invalid in names become underscores.")
}

settings! {
    /// The schema registry client's settings, declared here only for validation and for the
    /// console's forms. The client parses them itself.
    struct ClientConfig {
        /// The URLs of the registry.
        _urls: Vec<String> = list("schema.registry.url").required().non_empty();
        /// The source of the user name and password for basic authentication with the schema
        /// registry.
        _credentials_source: String = string("basic.auth.credentials.source")
            .one_of(&["URL", "USER_INFO", "SASL_INHERIT"])
            .low();
        /// USER:PASSWORD for the registry.
        _user_info: Secret = password("basic.auth.user.info");
        /// A bearer token for the registry.
        _token: Secret = password("bearer.auth.token").low();
        /// The CAs that the registry's certificate is checked against.
        _trust_store: String = string("schema.registry.ssl.truststore.location").low();
        /// The password of the trust store.
        _trust_store_password: Secret = password("schema.registry.ssl.truststore.password").low();
        /// The client's certificate and key.
        _key_store: String = string("schema.registry.ssl.keystore.location").low();
        /// The password of the key store.
        _key_store_password: Secret = password("schema.registry.ssl.keystore.password").low();
    }
}

settings! {
    struct ConverterConfig(format: SchemaType) {
        _client: ClientConfig = ClientConfig::declaration();
        /// Whether new schemas are registered.
        registers: bool = boolean("auto.register.schemas").default(true).low();
        /// Whether the converter sets a subject's compatibility to NONE when the registry refuses a
        /// new schema, as it does after many migrations of a captured table.
        allows_incompatible: bool = boolean("allow.incompatible.schemas").default(false).low();
        /// Whether schemas are normalized when they are registered or looked up.
        normalizes: bool = boolean("normalize.schemas").default(false).low();
        /// Whether records are written with the subject's latest schema version. Applies only if
        /// auto.register.schemas is false.
        uses_latest: bool = boolean("use.latest.version").default(false).low();
        /// With use.latest.version: whether the subject's latest version must be able to read data
        /// written with the record's own schema.
        is_latest_strict: bool = boolean("latest.compatibility.strict").default(true).low();
        /// The id of the registered schema with which records are written. Applies only if
        /// auto.register.schemas is false.
        schema_id: i32 = int("use.schema.id").default(-1).low();
        /// Whether the schema selected by use.schema.id must be backward compatible with the
        /// record's own schema.
        is_id_strict: bool = boolean("id.compatibility.strict").default(true).low();
        /// How the subjects of keys are named.
        key_strategy: StrategyClass = class("key.subject.name.strategy").default(StrategyClass::Topic).low();
        /// How the subjects of values are named.
        value_strategy: StrategyClass = class("value.subject.name.strategy")
            .default(StrategyClass::Topic)
            .low();
        /// Whether a null stays null although its field has a default value. If it is not set,
        /// the default replaces null only in a required field or a key.
        keeps_nulls: Option<bool> = boolean("ignore.default.for.nullables").low();
        .define(only("generalized.sum.type.support", false));
        .define(only("key.schema.id.serializer", PREFIX_SERIALIZER));
        .define(only("value.schema.id.serializer", PREFIX_SERIALIZER));
        .refuse(
            &["use.schema.guid", "use.latest.with.metadata"],
            "use use.schema.id or use.latest.version"
        );
        .refuse(
            &["rule.executors", "rule.executors.*", "rule.actions", "rule.actions.*"],
            "data contract rules are not run"
        );
        .define(only("context.name.strategy", NO_CONTEXT));
        .ignore(
            &["schemas.enable", "schemas.cache.*", "max.schemas.per.subject", "latest.cache.*"]
        );
        avro: Option<AvroConfig> = AvroConfig::declaration().only_if(format == SchemaType::Avro);
        protobuf: Option<ProtobufConfig> = ProtobufConfig::declaration()
            .only_if(format == SchemaType::Protobuf);
        json: Option<JsonConfig> = JsonConfig::declaration().only_if(format == SchemaType::Json);
    }
}

settings! {
    #[derive(Default)]
    struct AvroConfig {
        /// Whether Connect's names, versions and parameters are kept in the schema.
        has_connect_metadata: bool = boolean("connect.meta.data").default(true).low();
        /// Whether the struct fields that represent the named types of an Avro union use those
        /// types' full names, including the namespace.
        uses_full_names: bool = boolean(ENHANCED_AVRO).default(false).low();
        /// The Protobuf converter's enhanced.protobuf.schema.support, accepted as an alias of
        /// enhanced.avro.schema.support.
        full_names_alias: bool = external(ENHANCED_PROTOBUF).map(is_true);
        scrubs_names: bool = scrub_setting();
        /// Whether a record's schema gets the attribute headwater.source.row, with which consume and
        /// the console show Debezium's dates and times as text. Changing it for keys changes their
        /// bytes.
        marks_rows: bool = boolean("headwater.mark.source.rows").default(false).low();
        /// Whether a long that is read keeps a logical type that Connect lacks, such as
        /// timestamp-micros, in the parameter headwater.logical.type. The Iceberg sink sets this.
        keeps_logical_types: bool = boolean("headwater.keep.logical.types").default(false).low();
        .define(only("flatten.singleton.unions", true));
        .define(only("discard.type.doc.default", false));
    }
}

settings! {
    #[derive(Default)]
    struct ProtobufConfig {
        /// Whether nullable fields are declared with Protobuf's optional keyword, so that null
        /// values are preserved. Unless this or wrapper.for.nullables is given, a source task fails
        /// at a null that would be read as zero.
        labels_optional: bool = boolean("optional.for.nullables").default(false).low();
        /// Whether optional fields use Google's wrapper types, so that null is kept.
        wraps_optional: bool = boolean("wrapper.for.nullables").default(false).low();
        /// Whether a source task writes a null array or map as an empty one, instead of failing.
        _nulls_as_empty: bool = boolean(NULLS_AS_EMPTY).default(false).low();
        /// Whether a Timestamp and a TimeOfDay are read with their microseconds, as Debezium's
        /// MicroTimestamp in UTC and MicroTime.
        reads_microseconds: bool = boolean("headwater.micro.timestamps").default(false).low();
        /// Whether a uint64 and a fixed64 are read as decimals, which hold all their values.
        unsigned_as_decimals: bool = boolean("headwater.unsigned.decimals").default(false).low();
        /// Whether enums are read as numbers.
        enums_as_numbers: bool = boolean("int.for.enums").default(false).low();
        /// Whether the members of a oneof are read as ordinary fields.
        flattens_oneofs: bool = boolean("flatten.unions").default(false).low();
        /// Whether the name of the Connect field for a Protobuf oneof includes the oneof's index.
        indexes_oneofs: bool = boolean("generate.index.for.unions").default(true).low();
        /// Whether schemas are named with their package.
        uses_full_names: bool = boolean(ENHANCED_PROTOBUF).default(false).low();
        /// The Avro converter's enhanced.avro.schema.support, accepted as an alias of
        /// enhanced.protobuf.schema.support.
        full_names_alias: bool = external(ENHANCED_AVRO).map(is_true);
        scrubs_names: bool = scrub_setting();
        .define(only("wrapper.for.raw.primitives", true));
        .define(only("optional.for.proto2", true));
        .define(only("generate.struct.for.nulls", false));
    }
}

settings! {
    #[derive(Default)]
    struct JsonConfig {
        /// How decimals are written.
        decimal_format: Option<DecimalFormat> = string("decimal.format").default("BASE64").low();
        /// Whether the schemas of objects allow other properties.
        allows_other_properties: bool = boolean("object.additional.properties").default(true).low();
        /// Whether every property that is not required is read as optional.
        nonrequired_is_optional: bool = boolean("use.optional.for.nonrequired").default(false).low();
        /// Whether each record is validated against its JSON Schema.
        keeps_text: bool = boolean("headwater.keep.json.text").default(false).low();
        validates: bool = boolean("json.fail.invalid.schema").default(false).low();
        .define(only("flatten.singleton.unions", true));
        .define(only("preserve.additional.properties", false));
    }
}

fn is_true(text: String) -> bool {
    text.eq_ignore_ascii_case("true")
}

pub(crate) fn config_def(format: SchemaType) -> ConfigDef {
    ConverterConfig::declaration(format).config_def()
}

/// Which registered schema a record is written with.
#[derive(Clone, Copy, Default)]
pub(crate) enum Selection {
    #[default]
    Register,
    Lookup,
    Latest {
        is_strict: bool,
    },
    Id {
        id: i32,
        is_strict: bool,
    },
}

/// The combined options of the Avro, Protobuf and JSON Schema converters. Options that do not apply
/// to this converter's format are false.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    pub selection: Selection,
    pub strategy: SubjectNameStrategy,
    pub normalizes: bool,
    pub allows_incompatible: bool,
    pub json: json::Options,
    pub scrubs_names: bool,
    pub uses_full_names: bool,
    pub has_connect_metadata: bool,
    pub marks_rows: bool,
    pub keeps_logical_types: bool,
    /// Whether a Protobuf field has the name of its Debezium time type. A key's field does not,
    /// because another schema id would change the key's bytes, and so its partition.
    pub names_time_types: bool,
    pub labels_optional: bool,
    pub wraps_optional: bool,
    pub reads_microseconds: bool,
    pub unsigned_as_decimals: bool,
    pub enums_as_numbers: bool,
    pub flattens_oneofs: bool,
    pub indexes_oneofs: bool,
    pub allows_other_properties: bool,
    pub nonrequired_is_optional: bool,
    pub validates_json: bool,
    pub keeps_json_text: bool,
}

impl Options {
    pub fn parse(
        format: SchemaType,
        properties: &Properties,
        is_key: bool,
    ) -> Result<Self, ConfigProblem> {
        let config = ConverterConfig::declaration(format).parse(properties)?;
        let avro = config.avro.unwrap_or_default();
        let protobuf = config.protobuf.unwrap_or_default();
        let json = config.json.unwrap_or_default();
        let defaults = Defaults::of(config.keeps_nulls.map(|keeps| !keeps));

        Ok(Self {
            selection: match config.schema_id {
                _ if config.registers => Selection::Register,
                id @ 0.. => Selection::Id { id, is_strict: config.is_id_strict },
                _ if config.uses_latest => Selection::Latest { is_strict: config.is_latest_strict },
                _ => Selection::Lookup,
            },
            strategy: match if is_key { config.key_strategy } else { config.value_strategy } {
                StrategyClass::Topic => SubjectNameStrategy::Topic,
                StrategyClass::Record => SubjectNameStrategy::Record,
                StrategyClass::TopicRecord => SubjectNameStrategy::TopicRecord,
            },
            normalizes: config.normalizes,
            allows_incompatible: config.allows_incompatible,
            json: json::Options {
                defaults: if is_key { defaults.or_always() } else { defaults },
                numeric_decimals: json.decimal_format == Some(DecimalFormat::Numeric),
            },
            scrubs_names: avro.scrubs_names || protobuf.scrubs_names,
            uses_full_names: avro.uses_full_names
                || avro.full_names_alias
                || protobuf.uses_full_names
                || protobuf.full_names_alias,
            has_connect_metadata: avro.has_connect_metadata,
            marks_rows: avro.marks_rows,
            keeps_logical_types: avro.keeps_logical_types,
            names_time_types: format == SchemaType::Protobuf && !is_key,
            labels_optional: protobuf.labels_optional,
            wraps_optional: protobuf.wraps_optional,
            reads_microseconds: protobuf.reads_microseconds,
            unsigned_as_decimals: protobuf.unsigned_as_decimals,
            enums_as_numbers: protobuf.enums_as_numbers,
            flattens_oneofs: protobuf.flattens_oneofs,
            indexes_oneofs: protobuf.indexes_oneofs,
            allows_other_properties: json.allows_other_properties,
            nonrequired_is_optional: json.nonrequired_is_optional,
            validates_json: json.validates,
            keeps_json_text: json.keeps_text,
        })
    }
}
