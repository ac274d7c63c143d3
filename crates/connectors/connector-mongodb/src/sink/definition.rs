//! The settings of MongoDB's sink connector.

use headwater_change_events::definitions::{choice, flag};
use headwater_connect_data::{Config, ConfigDef, Setting, Validator};

use crate::connection;

pub const OVERRIDE: &str = "topic.override.";

macro_rules! classes {
    ($package:literal: $($name:literal),*) => { &[$(concat!("com.mongodb.kafka.connect.sink.", $package, $name)),*] };
}

const ID_STRATEGIES: &[&str] = classes!("processor.id.strategy.":
    "BsonOidStrategy", "UuidStrategy", "KafkaMetaDataStrategy", "FullKeyStrategy", "ProvidedInKeyStrategy",
    "ProvidedInValueStrategy", "UuidProvidedInKeyStrategy", "UuidProvidedInValueStrategy", "PartialKeyStrategy", "PartialValueStrategy");
const WRITE_STRATEGIES: &[&str] = classes!("writemodel.strategy.":
    "DefaultWriteModelStrategy", "InsertOneDefaultStrategy", "ReplaceOneDefaultStrategy", "ReplaceOneBusinessKeyStrategy",
    "UpdateOneDefaultStrategy", "UpdateOneTimestampsStrategy", "UpdateOneBusinessKeyTimestampStrategy", "DeleteOneDefaultStrategy",
    "DeleteOneBusinessKeyStrategy");
const DELETE_STRATEGIES: &[&str] =
    classes!("writemodel.strategy.": "DeleteOneDefaultStrategy", "DeleteOneTombstoneBusinessKeyStrategy");
const PROCESSORS: &[&str] = classes!("processor.":
    "DocumentIdAdder", "KafkaMetaAdder", "NullFieldValueRemover", "AllowListKeyProjector", "AllowListValueProjector",
    "BlockListKeyProjector", "BlockListValueProjector", "WhitelistKeyProjector", "WhitelistValueProjector", "BlacklistKeyProjector",
    "BlacklistValueProjector", "field.renaming.RenameByMapping", "field.renaming.RenameByRegExp");
const MAPPERS: &[&str] = classes!("namespace.mapping.": "DefaultNamespaceMapper", "FieldPathNamespaceMapper");
const HANDLERS: &[&str] = &[
    "",
    "com.mongodb.kafka.connect.sink.cdc.mongodb.ChangeStreamHandler",
    "com.mongodb.kafka.connect.sink.cdc.debezium.mongodb.ChangeStreamHandler",
    "com.mongodb.kafka.connect.sink.cdc.debezium.mongodb.MongoDbHandler",
    "com.mongodb.kafka.connect.sink.cdc.debezium.rdbms.RdbmsHandler",
    "com.mongodb.kafka.connect.sink.cdc.debezium.rdbms.mysql.MysqlHandler",
    "com.mongodb.kafka.connect.sink.cdc.debezium.rdbms.postgres.PostgresHandler",
];
const PROJECTIONS: &[&str] = &["", "none", "AllowList", "BlockList", "whitelist", "blacklist"];

/// The simple name of the class in a setting.
pub fn class<'a>(config: &'a Config, name: &str) -> &'a str {
    config.string(name).rsplit('.').next().unwrap_or_default()
}

fn text(name: &str, doc: &str) -> Setting {
    Setting::string(name).doc(doc)
}

pub fn definition() -> ConfigDef {
    let def = other(processors(writes(target(connection::definition("mongodb://localhost:27017")))));
    def.define(
        text(&format!("{OVERRIDE}*"), "topic.override.TOPIC.SETTING replaces a setting for one topic.").low(),
    )
}

fn target(def: ConfigDef) -> ConfigDef {
    let mut def = def
        .group("Target")
        .define(text("database", "The database to write to.").high())
        .define(text("collection", "The collection to write to. By default it has the topic's name.").high())
        .define(
            choice(
                "namespace.mapper",
                MAPPERS,
                "Whether fields of a record name its database and collection.",
            )
            .low(),
        )
        .define(
            flag(
                "namespace.mapper.error.if.invalid",
                false,
                "Whether a record without such a field is an error.",
            )
            .low(),
        );
    for name in ["key.database", "key.collection", "value.database", "value.collection"] {
        def = def.define(text(&format!("namespace.mapper.{name}.field"), "The path of that field.").low());
    }
    def.define(text("timeseries.timefield", "Makes the collection a time series with this time field.").low())
        .define(text("timeseries.metafield", "Its field for metadata.").low())
        .define(
            choice("timeseries.granularity", &["", "seconds", "minutes", "hours"], "Its granularity.").low(),
        )
        .define(
            Setting::long("timeseries.expire.after.seconds")
                .default(0)
                .at_least(0)
                .low()
                .doc("When its documents expire; 0 is never."),
        )
        .define(
            flag(
                "timeseries.timefield.auto.convert",
                false,
                "Whether milliseconds and ISO 8601 text in the time field become dates.",
            )
            .low(),
        )
}

fn writes(def: ConfigDef) -> ConfigDef {
    def.group("Writes")
        .define(choice("document.id.strategy", ID_STRATEGIES, "The _id of a value that has none."))
        .define(flag(
            "document.id.strategy.overwrite.existing",
            false,
            "Whether it also replaces a value's _id.",
        ))
        .define(
            choice(
                "document.id.strategy.uuid.format",
                &["string", "binary"],
                "The type of a generated UUID.",
            )
            .low(),
        )
        .define(choice(
            "writemodel.strategy",
            WRITE_STRATEGIES,
            "How a value is written. By default it replaces the document with its _id.",
        ))
        .define(flag(
            "delete.on.null.values",
            false,
            "Whether a tombstone deletes the document with its key.",
        ))
        .define(choice("delete.writemodel.strategy", DELETE_STRATEGIES, "How that document is found.").low())
        .define(choice(
            "change.data.capture.handler",
            HANDLERS,
            "Applies change events of this format instead of storing them.",
        ))
}

fn processors(def: ConfigDef) -> ConfigDef {
    let chain = Setting::list("post.processor.chain").validator(Validator::OneOf(PROCESSORS));
    let mut def = def
        .group("Processors")
        .define(chain.default(PROCESSORS[0]).low().doc("What changes a document before it is written."))
        .define(text("field.renamer.mapping", "A JSON array of objects with oldName and newName.").low())
        .define(
            text("field.renamer.regexp", "A JSON array of objects with regexp, pattern and replace.").low(),
        );
    for prefix in ["key", "value", "document.id.strategy.partial.key", "document.id.strategy.partial.value"] {
        def = def
            .define(
                choice(
                    &format!("{prefix}.projection.type"),
                    PROJECTIONS,
                    "Whether the listed fields are kept or removed.",
                )
                .low(),
            )
            .define(
                Setting::list(format!("{prefix}.projection.list")).low().doc("The paths of those fields."),
            );
    }
    def
}

fn other(def: ConfigDef) -> ConfigDef {
    let count = |name: &str, doc: &str| Setting::int(name).default(0).at_least(0).low().doc(doc);
    let formats = [
        "timeseries.timefield.auto.convert.date.format",
        "timeseries.timefield.auto.convert.locale.language.tag",
    ];
    def.group("Other")
        .define(count("max.batch.size", "The most writes in one command; 0 leaves it to the connector."))
        .define(count("rate.limiting.every.n", "After how many commands the task waits."))
        .define(count("rate.limiting.timeout", "How many milliseconds it then waits."))
        .define(
            text("mongo.errors.tolerance", "It must agree with errors.tolerance.")
                .one_of(&["none", "all", "data"])
                .low(),
        )
        .define(
            Setting::boolean("csfle.enabled").default(false).refused("fields would be stored unencrypted."),
        )
        .define(Setting::password("csfle.*").ignored())
        .define(Setting::class("field.value.transformer").refused("this connector cannot load Java classes."))
        .refuse(&formats, "use the transform TimestampConverter.")
        .ignore(&[
            "bulk.write.ordered",
            "max.num.retries",
            "retries.defer.timeout",
            "mongo.errors.log.enable",
            "provider",
        ])
}
