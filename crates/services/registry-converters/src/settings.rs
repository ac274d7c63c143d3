//! Confluent's settings.

use headwater_connect_data::{Config, ConfigDef, Setting, Validator, json};
use headwater_serdes::{SchemaType, SubjectNameStrategy};

const STRATEGIES: &[&str] = &[
    "io.confluent.kafka.serializers.subject.TopicNameStrategy",
    "io.confluent.kafka.serializers.subject.RecordNameStrategy",
    "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
];
const PREFIX_SERIALIZER: &str = "io.confluent.kafka.serializers.schema.id.PrefixSchemaIdSerializer";

fn flag(name: &str, default: bool, doc: &str) -> Setting {
    Setting::boolean(name).default(default).low().doc(doc)
}

fn only(name: &str, default: impl ToString) -> Setting {
    let default = default.to_string();
    Setting::string(name).refused(format!("only {default} is implemented")).default(default)
}

fn connection_settings() -> ConfigDef {
    let store = |name: &str| format!("schema.registry.ssl.{name}");
    ConfigDef::new()
        .define(
            Setting::list("schema.registry.url")
                .required()
                .validator(Validator::NonEmpty)
                .doc("The URLs of the registry."),
        )
        .define(
            Setting::string("basic.auth.credentials.source")
                .one_of(&["URL", "USER_INFO", "SASL_INHERIT"])
                .low()
                .doc("Where user name and password are."),
        )
        .define(Setting::password("basic.auth.user.info").doc("USER:PASSWORD for the registry."))
        .define(Setting::password("bearer.auth.token").low().doc("A bearer token for the registry."))
        .define(
            Setting::string(store("truststore.location"))
                .low()
                .doc("The CAs that the registry's certificate is checked against."),
        )
        .define(Setting::password(store("truststore.password")).low().doc("The password of the trust store."))
        .define(Setting::string(store("keystore.location")).low().doc("The client's certificate and key."))
        .define(Setting::password(store("keystore.password")).low().doc("The password of the key store."))
}

fn common_settings() -> ConfigDef {
    let strategy = |part: &str| {
        Setting::class(format!("{part}.subject.name.strategy"))
            .default(STRATEGIES[0])
            .one_of(STRATEGIES)
            .low()
            .doc(format!("How the subjects of {part}s are named."))
    };
    connection_settings()
        .define(flag("auto.register.schemas", true, "Whether new schemas are registered."))
        .define(flag(
            "normalize.schemas",
            false,
            "Whether schemas are normalized when they are registered or looked up.",
        ))
        .define(flag(
            "use.latest.version",
            false,
            "Without auto.register.schemas: write with the subject's latest version.",
        ))
        .define(flag(
            "latest.compatibility.strict",
            true,
            "Whether that version must be able to read the record's own schema.",
        ))
        .define(
            Setting::int("use.schema.id")
                .default(-1)
                .low()
                .doc("Without auto.register.schemas: write with this schema."),
        )
        .define(flag(
            "id.compatibility.strict",
            true,
            "Whether that schema must be able to read the record's own schema.",
        ))
        .define(strategy("key"))
        .define(strategy("value"))
        .define(flag(
            "ignore.default.for.nullables",
            false,
            "Whether a null stays null although its field has a default value.",
        ))
        .define(only("generalized.sum.type.support", false))
        .define(only("key.schema.id.serializer", PREFIX_SERIALIZER))
        .define(only("value.schema.id.serializer", PREFIX_SERIALIZER))
        .refuse(&["use.schema.guid", "use.latest.with.metadata"], "use use.schema.id or use.latest.version")
        .refuse(
            &["rule.executors", "rule.executors.*", "rule.actions", "rule.actions.*"],
            "data contract rules are not run",
        )
        .define(only(
            "context.name.strategy",
            "io.confluent.kafka.serializers.context.NullContextNameStrategy",
        ))
        .ignore(&["schemas.enable", "schemas.cache.*", "max.schemas.per.subject", "latest.cache.*"])
}

pub(crate) fn config_def(format: SchemaType) -> ConfigDef {
    let common = common_settings();
    let scrub = flag(
        "scrub.invalid.names",
        false,
        "Whether characters that are invalid in names become underscores.",
    );
    match format {
        SchemaType::Avro => common
            .define(flag(
                "connect.meta.data",
                true,
                "Whether Connect's names, versions and parameters are kept in the schema.",
            ))
            .define(flag(
                "enhanced.avro.schema.support",
                false,
                "Whether the fields for a union's named types have their full names.",
            ))
            .define(scrub)
            .define(only("flatten.singleton.unions", true))
            .define(only("discard.type.doc.default", false)),
        SchemaType::Protobuf => common
            .define(flag(
                "optional.for.nullables",
                false,
                "Whether optional fields get the label optional, so that null is kept.",
            ))
            .define(flag(
                "wrapper.for.nullables",
                false,
                "Whether optional fields use Google's wrapper types, so that null is kept.",
            ))
            .define(flag("int.for.enums", false, "Whether enums are read as numbers."))
            .define(flag(
                "flatten.unions",
                false,
                "Whether the members of a oneof are read as ordinary fields.",
            ))
            .define(flag(
                "generate.index.for.unions",
                true,
                "Whether the field for a oneof has its index in its name.",
            ))
            .define(flag(
                "enhanced.protobuf.schema.support",
                false,
                "Whether schemas are named with their package.",
            ))
            .define(scrub)
            .define(only("wrapper.for.raw.primitives", true))
            .define(only("optional.for.proto2", true))
            .define(only("generate.struct.for.nulls", false)),
        SchemaType::Json => with_json_settings(common),
    }
}

fn with_json_settings(common: ConfigDef) -> ConfigDef {
    common
        .define(
            Setting::string("decimal.format")
                .default("BASE64")
                .one_of(&["BASE64", "NUMERIC"])
                .low()
                .doc("How decimals are written."),
        )
        .define(flag(
            "object.additional.properties",
            true,
            "Whether the schemas of objects allow other properties.",
        ))
        .define(flag(
            "use.optional.for.nonrequired",
            false,
            "Whether every property that is not required is read as optional.",
        ))
        .define(flag(
            "json.fail.invalid.schema",
            false,
            "Whether each record is validated against its JSON Schema.",
        ))
        .define(only("flatten.singleton.unions", true))
        .define(only("preserve.additional.properties", false))
}

/// Which registered schema a record is written with.
#[derive(Clone, Copy)]
pub(crate) enum Selection {
    Register,
    Lookup,
    Latest { is_strict: bool },
    Id { id: i32, is_strict: bool },
}

/// The settings of all three formats; those of another format are false.
#[derive(Clone, Copy)]
pub(crate) struct Options {
    pub selection: Selection,
    pub strategy: SubjectNameStrategy,
    pub normalizes: bool,
    pub json: json::Options,
    pub scrubs_names: bool,
    pub uses_full_names: bool,
    pub has_connect_metadata: bool,
    pub labels_optional: bool,
    pub wraps_optional: bool,
    pub enums_as_numbers: bool,
    pub flattens_oneofs: bool,
    pub indexes_oneofs: bool,
    pub allows_other_properties: bool,
    pub nonrequired_is_optional: bool,
    pub validates_json: bool,
}

impl Options {
    pub fn new(config: &Config, is_key: bool) -> Self {
        let formats = [SchemaType::Avro, SchemaType::Protobuf, SchemaType::Json].map(config_def);
        let names = Vec::from_iter(formats.iter().flat_map(ConfigDef::settings).map(|it| it.name.as_str()));
        let config = config.clone().allow_undefined(&names);
        let selection = match config.int("use.schema.id") {
            _ if config.boolean("auto.register.schemas") => Selection::Register,
            id @ 0.. => Selection::Id { id, is_strict: config.boolean("id.compatibility.strict") },
            _ if config.boolean("use.latest.version") => {
                Selection::Latest { is_strict: config.boolean("latest.compatibility.strict") }
            }
            _ => Selection::Lookup,
        };
        let strategy =
            config.string(if is_key { "key.subject.name.strategy" } else { "value.subject.name.strategy" });
        let strategies =
            [SubjectNameStrategy::Topic, SubjectNameStrategy::Record, SubjectNameStrategy::TopicRecord];
        Self {
            selection,
            strategy: strategies[STRATEGIES.iter().position(|known| *known == strategy).unwrap_or_default()],
            normalizes: config.boolean("normalize.schemas"),
            json: json::Options {
                replace_null_with_default: !config.boolean("ignore.default.for.nullables"),
                numeric_decimals: config.string("decimal.format") == "NUMERIC",
            },
            scrubs_names: config.boolean("scrub.invalid.names"),
            uses_full_names: config.boolean("enhanced.avro.schema.support")
                || config.boolean("enhanced.protobuf.schema.support"),
            has_connect_metadata: config.boolean("connect.meta.data"),
            labels_optional: config.boolean("optional.for.nullables"),
            wraps_optional: config.boolean("wrapper.for.nullables"),
            enums_as_numbers: config.boolean("int.for.enums"),
            flattens_oneofs: config.boolean("flatten.unions"),
            indexes_oneofs: config.boolean("generate.index.for.unions"),
            allows_other_properties: config.boolean("object.additional.properties"),
            nonrequired_is_optional: config.boolean("use.optional.for.nonrequired"),
            validates_json: config.boolean("json.fail.invalid.schema"),
        }
    }
}
