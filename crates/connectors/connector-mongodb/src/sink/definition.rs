//! The settings of MongoDB's sink connector.

use std::time::Duration;

use headwater_connect_data::{ErrorTolerance, Named, Properties, Validator, choices, settings};

use super::documents::Part;
use crate::connection::ConnectionConfig;

pub const OVERRIDE: &str = "topic.override.";

choices! {
    pub enum IdClass in "com.mongodb.kafka.connect.sink.processor.id.strategy." {
        ObjectId = "BsonOidStrategy",
        Uuid = "UuidStrategy",
        Coordinates = "KafkaMetaDataStrategy",
        FullKey = "FullKeyStrategy",
        InKey = "ProvidedInKeyStrategy",
        InValue = "ProvidedInValueStrategy",
        UuidInKey = "UuidProvidedInKeyStrategy",
        UuidInValue = "UuidProvidedInValueStrategy",
        PartialKey = "PartialKeyStrategy",
        PartialValue = "PartialValueStrategy",
    }
}

choices! {
    pub enum WriteModel in "com.mongodb.kafka.connect.sink.writemodel.strategy." {
        Default = "DefaultWriteModelStrategy",
        Insert = "InsertOneDefaultStrategy",
        Replace = "ReplaceOneDefaultStrategy",
        ReplaceByBusinessKey = "ReplaceOneBusinessKeyStrategy",
        Update = "UpdateOneDefaultStrategy",
        UpdateWithTimestamps = "UpdateOneTimestampsStrategy",
        UpdateByBusinessKey = "UpdateOneBusinessKeyTimestampStrategy",
        Delete = "DeleteOneDefaultStrategy",
        DeleteByBusinessKey = "DeleteOneBusinessKeyStrategy",
    }
}

choices! {
    pub enum DeleteModel in "com.mongodb.kafka.connect.sink.writemodel.strategy." {
        Default = "DeleteOneDefaultStrategy",
        BusinessKey = "DeleteOneTombstoneBusinessKeyStrategy",
    }
}

choices! {
    pub enum ProcessorClass in "com.mongodb.kafka.connect.sink.processor." {
        AddId = "DocumentIdAdder",
        AddCoordinates = "KafkaMetaAdder",
        RemoveNulls = "NullFieldValueRemover",
        AllowKey = "AllowListKeyProjector" | "WhitelistKeyProjector",
        AllowValue = "AllowListValueProjector" | "WhitelistValueProjector",
        BlockKey = "BlockListKeyProjector" | "BlacklistKeyProjector",
        BlockValue = "BlockListValueProjector" | "BlacklistValueProjector",
        RenameByMapping = "field.renaming.RenameByMapping",
        RenameByPattern = "field.renaming.RenameByRegExp",
    }
}

choices! {
    pub enum Mapper in "com.mongodb.kafka.connect.sink.namespace.mapping." {
        Default = "DefaultNamespaceMapper",
        FieldPath = "FieldPathNamespaceMapper",
    }
}

choices! {
    pub enum HandlerClass {
        None = "",
        ChangeStream = "com.mongodb.kafka.connect.sink.cdc.mongodb.ChangeStreamHandler",
        DebeziumMongoDb = "com.mongodb.kafka.connect.sink.cdc.debezium.mongodb.ChangeStreamHandler"
            | "com.mongodb.kafka.connect.sink.cdc.debezium.mongodb.MongoDbHandler",
        DebeziumSql = "com.mongodb.kafka.connect.sink.cdc.debezium.rdbms.RdbmsHandler"
            | "com.mongodb.kafka.connect.sink.cdc.debezium.rdbms.mysql.MysqlHandler"
            | "com.mongodb.kafka.connect.sink.cdc.debezium.rdbms.postgres.PostgresHandler",
    }
}

choices! {
    pub enum ProjectionType {
        Unset = "",
        None = "none",
        Allow = "AllowList" | "whitelist",
        Block = "BlockList" | "blacklist",
    }
}

choices! {
    pub enum UuidFormat {
        String = "string",
        Binary = "binary",
    }
}

choices! {
    pub enum MongoTolerance {
        None = "none",
        Data = "all" | "data",
    }
}

settings! {
    pub struct ProjectionConfig {
        /// Whether the listed fields are kept or removed.
        kind: Named<ProjectionType> = string("projection.type").default("").low();
        /// The paths of the fields that the projection keeps or removes.
        paths: Vec<String> = list("projection.list").low();
    }
}

settings! {
    pub struct Projections {
        key: ProjectionConfig = ProjectionConfig::declaration().prefixed("key.");
        value: ProjectionConfig = ProjectionConfig::declaration().prefixed("value.");
    }
}

impl Projections {
    pub fn of(&self, part: Part) -> &ProjectionConfig {
        match part {
            Part::Key => &self.key,
            Part::Value => &self.value,
        }
    }
}

settings! {
    /// The settings that name the record fields from which the target database or collection name
    /// is read. `kind` is `database` or `collection`.
    pub struct NameFields(kind: &str) {
        /// The path of the field in the record key that holds the name of the target database or
        /// collection.
        key: Named<Option<String>> = string(format!("namespace.mapper.key.{kind}.field")).low();
        /// The path of the field in the record's value that contains the name of the target
        /// database or collection.
        value: Named<Option<String>> = string(format!("namespace.mapper.value.{kind}.field")).low();
    }
}

settings! {
    pub struct SinkConfig {
        connection: ConnectionConfig = ConnectionConfig::declaration("mongodb://localhost:27017");
        .group("Target");
        /// The database to write to.
        database: Named<Option<String>> = string("database").high();
        /// The collection to write to. By default it has the topic's name.
        collection: Option<String> = string("collection").high();
        /// How the target database and collection are chosen: from the connector's settings, or
        /// from fields of each record.
        mapper: Mapper = string("namespace.mapper").default(Mapper::Default).low();
        /// Whether it is an error if a record lacks a field from which namespace.mapper takes the
        /// database or collection name.
        requires_name_fields: bool = boolean("namespace.mapper.error.if.invalid").default(false).low();
        database_fields: NameFields = NameFields::declaration("database");
        collection_fields: NameFields = NameFields::declaration("collection");
        /// Makes the collection a time series with this time field.
        time_field: Option<String> = string("timeseries.timefield").low();
        /// The metadata field of the time series collection.
        meta_field: Option<String> = string("timeseries.metafield").low();
        /// The granularity of the MongoDB time series collection.
        granularity: Option<String> = string("timeseries.granularity")
            .default("")
            .one_of(&["", "seconds", "minutes", "hours"])
            .low();
        /// The number of seconds after which documents in the time series collection expire; 0
        /// means never.
        expiry_s: i64 = long("timeseries.expire.after.seconds").default(0).at_least(0).low();
        /// Whether a value in the time series' time field is converted to a BSON date if it is
        /// epoch milliseconds or ISO 8601 text.
        converts_time: bool = boolean("timeseries.timefield.auto.convert").default(false).low();
        .group("Writes");
        /// How a document's _id is chosen if the record's value has none.
        id_class: IdClass = string("document.id.strategy").default(IdClass::ObjectId);
        /// Whether the id from document.id.strategy replaces an _id field that the record value
        /// already has.
        overwrites_ids: bool = boolean("document.id.strategy.overwrite.existing").default(false);
        /// The format in which a generated UUID is stored as a document's id.
        uuid_format: UuidFormat = string("document.id.strategy.uuid.format").default("string").low();
        /// How a value is written. By default it replaces the document with its _id.
        write_model: WriteModel = string("writemodel.strategy").default(WriteModel::Default);
        /// Whether a tombstone deletes the document with its key.
        deletes: Named<bool> = boolean("delete.on.null.values").default(false);
        /// The strategy for finding the document that a tombstone deletes.
        delete_model: DeleteModel = string("delete.writemodel.strategy").default(DeleteModel::Default).low();
        /// The handler class for a change data capture format. If set, records are treated as
        /// change events and applied to the collection, instead of being stored as documents.
        handler: HandlerClass = string("change.data.capture.handler").default("");
        /// The marker that a change event carries in place of an unchanged value. A document keeps
        /// its field.
        marker: Named<String> = string("unavailable.value.placeholder")
            .default("__debezium_unavailable_value")
            .non_empty()
            .low();
        .group("Processors");
        /// The post-processors that modify each document before it is written.
        processors: Vec<ProcessorClass> = list("post.processor.chain")
            .default(ProcessorClass::AddId)
            .validator(Validator::OneOf(ProcessorClass::NAMES))
            .low();
        /// The fields to rename, as a JSON array of objects that each have an oldName and a
        /// newName.
        renamed_fields: Named<String> = string("field.renamer.mapping").low();
        /// Rules that rename fields by regular expression, as a JSON array of objects with the
        /// members regexp, pattern and replace.
        renaming_patterns: Named<String> = string("field.renamer.regexp").low();
        projections: Projections = Projections::declaration();
        id_projections: Projections = Projections::declaration().prefixed("document.id.strategy.partial.");
        .group("Other");
        /// The most writes in one command; 0 leaves it to the connector.
        batch_size: usize = int("max.batch.size").default(0).at_least(0).low();
        /// For rate limiting, the number of MongoDB commands that the task sends between pauses.
        commands_between_pauses: u64 = int("rate.limiting.every.n").default(0).at_least(0).low();
        /// How many milliseconds the task pauses after every rate.limiting.every.n commands.
        pause: Duration = int("rate.limiting.timeout").default(0).at_least(0).low();
        /// The error tolerance for writes to MongoDB. If set to all or data, a record that cannot
        /// be written is skipped. Writes that fail because of an outage are always retried.
        mongo_tolerance: Named<Option<MongoTolerance>> = string("mongo.errors.tolerance").low();
        tolerance: ErrorTolerance = ErrorTolerance::declaration();
        dead_letter_topic: Option<String> = external("errors.deadletterqueue.topic.name");
        topics: Vec<String> = external("topics");
        /// topic.override.TOPIC.SETTING replaces a setting for one topic.
        overrides: Properties = string(format!("{OVERRIDE}*")).low();
        .define(
            boolean("csfle.enabled").default(false).refused("fields would be stored unencrypted.")
        );
        .define(password("csfle.*").ignored());
        .define(
            class("field.value.transformer").refused("this connector cannot load Java classes.")
        );
        .refuse(
            &[
                "timeseries.timefield.auto.convert.date.format",
                "timeseries.timefield.auto.convert.locale.language.tag"
            ],
            "use the transform TimestampConverter."
        );
        .ignore(&["bulk.write.ordered", "max.num.retries", "retries.defer.timeout"]);
        .ignore(&["mongo.errors.log.enable", "provider"]);
    }
}
