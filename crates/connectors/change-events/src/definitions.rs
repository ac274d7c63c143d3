//! The definitions of the settings that Debezium's connectors share, and helpers to define others.

use headwater_connect_data::{ConfigDef, Setting, Validator};

use crate::patterns::Patterns;

/// Defines a setting with a fixed list of values, of which the first is the default.
pub fn choice(name: &str, values: &'static [&'static str], doc: &str) -> Setting {
    Setting::string(name).one_of(values).default(values[0]).doc(doc)
}

pub fn flag(name: &str, default: bool, doc: &str) -> Setting {
    Setting::boolean(name).default(default).doc(doc)
}

pub fn patterns(name: &str, doc: &str) -> Setting {
    Setting::list(name).validator(Validator::Custom(|list| Patterns::parse(list).map(drop))).doc(doc)
}

pub fn topic_part(name: &str, doc: &str) -> Setting {
    let check = |part: &str| match part.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c)) {
        true => Ok(()),
        false => Err("Only letters, digits, hyphens, dots and underscores are allowed".to_owned()),
    };
    Setting::string(name).validator(Validator::Custom(check)).doc(doc)
}

pub fn events(def: ConfigDef) -> ConfigDef {
    let adjustments = &["none", "avro", "avro_unicode"];
    def.group("Events")
        .define(flag("tombstones.on.delete", true, "Whether a tombstone follows each delete event."))
        .define(flag(
            "provide.transaction.metadata",
            false,
            "Whether BEGIN and END events are written, and events name their transaction.",
        ))
        .define(
            Setting::string("message.key.columns")
                .doc("Other keys than the primary key, as TABLE_REGEX:COLUMN,COLUMN;…"),
        )
        .define(choice(
            "schema.name.adjustment.mode",
            adjustments,
            "How schema names are made valid for Avro.",
        ))
        .define(choice("field.name.adjustment.mode", adjustments, "How field names are made valid for Avro."))
        .define(
            flag("extended.headers.enabled", true, "Whether events have the __debezium.context headers.")
                .low(),
        )
        .define(
            flag(
                "include.schema.comments",
                false,
                "Whether a column's comment becomes its field's documentation.",
            )
            .low(),
        )
        .define(topic_part("topic.delimiter", "What separates the parts of a topic name.").default(".").low())
        .define(
            topic_part("topic.transaction", "The last part of the transaction topic's name.")
                .default("transaction")
                .low(),
        )
        .define(
            topic_part("topic.heartbeat.prefix", "The first part of the heartbeat topic's name.")
                .default("__debezium-heartbeat")
                .low(),
        )
        .define(topic_part("topic.heartbeat.name", "The whole name of the heartbeat topic.").low())
}

pub fn columns(def: ConfigDef) -> ConfigDef {
    def.group("Columns")
        .define(patterns("column.truncate.to.*.chars", "The columns to cut to this length.").low())
        .define(
            patterns("column.mask.with.*.chars", "The string columns to replace with this many asterisks.")
                .low(),
        )
        .define(
            patterns(
                "column.mask.hash.*.with.salt.*",
                "The string columns to replace with their salted hash.",
            )
            .low(),
        )
        .define(
            patterns(
                "column.propagate.source.type",
                "The columns whose type, length and scale become schema parameters.",
            )
            .low(),
        )
        .define(
            patterns(
                "datatype.propagate.source.type",
                "The same, for a table's qualified name followed by .TYPE.",
            )
            .low(),
        )
}

/// `source_maker` is the default class of `sourceinfo.struct.maker`.
pub fn refused(def: ConfigDef, source_maker: &str) -> ConfigDef {
    const JAVA: &str = "it names a Java class.";
    let only =
        |name: &str, default: &str, reason: &str| Setting::string(name).default(default).refused(reason);
    def.refuse(&["converters", "post.processors"], JAVA)
        .define(only("topic.naming.strategy", "io.debezium.schema.SchemaTopicNamingStrategy", JAVA))
        .define(only("sourceinfo.struct.maker", source_maker, JAVA))
        .define(only(
            "transaction.metadata.factory",
            "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory",
            JAVA,
        ))
        .define(only("snapshot.query.mode", "select_all", "use snapshot.select.statement.overrides."))
        .define(only("guardrail.collections.limit.action", "warn", "the number of tables is not limited."))
        .define(only(
            "notification.enabled.channels",
            "log",
            "a snapshot's progress is in the task's status.",
        ))
}
