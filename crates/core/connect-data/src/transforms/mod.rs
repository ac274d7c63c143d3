//! The transforms that Kafka ships, and some of Debezium's and Apache Iceberg's.

mod cast;
mod chain;
mod debezium;
mod extract_field;
mod fields;
mod flatten;
mod headers;
mod hoist_field;
mod iceberg;
mod insert_field;
mod mask_field;
mod replace_field;
mod routers;
mod set_schema_metadata;
mod timestamp_converter;
mod value_to_key;

pub use chain::TransformChain;
pub use debezium::Adjustment;

use std::sync::Arc;

use crate::change_event::primary_key;
use crate::loss::Loss;
use crate::{ConfigDef, Defaults, Plugin, Properties, Record, Result, SchemaAndValue, Transform};

/// A transform's settings and constructor.
trait Configurable: Sized + Send + 'static {
    fn config_def() -> ConfigDef;

    fn new(properties: &Properties) -> Result<Self>;
}

/// A transform of either the record key or the record value, selected by the class name suffix
/// `$Key` or `$Value`.
trait PartTransform: Configurable {
    /// Transforms `data`, the key or value that has been taken out of `record`.
    fn apply(&mut self, data: SchemaAndValue, record: &mut Record) -> Result<SchemaAndValue>;

    /// Whether the output lacks this field of a struct.
    fn removes(&self, _field: &Arc<str>) -> bool {
        false
    }
}

struct OnPart<T> {
    transform: T,
    is_key: bool,
}

impl<T> OnPart<T> {
    fn part<'a>(&self, record: &'a mut Record) -> &'a mut SchemaAndValue {
        if self.is_key { &mut record.key } else { &mut record.value }
    }
}

impl<T: PartTransform> Transform for OnPart<T> {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        let data = std::mem::take(self.part(&mut record));
        let data = self.transform.apply(data, &mut record)?;
        *self.part(&mut record) = data;
        Ok(Some(record))
    }

    fn report_losses(&self, record: &Record, losses: &mut Vec<Loss>) {
        if self.is_key {
            let columns = primary_key(record).map_or(&[][..], |key| key.schema().fields());
            let is_shortened = columns.iter().any(|it| self.transform.removes(&it.name));
            losses.extend(is_shortened.then_some(Loss::KeyColumn));
        }
    }
}

const fn on_record<T: Configurable + Transform>(class: &'static str) -> Plugin<dyn Transform> {
    Plugin {
        class,
        config_def: T::config_def,
        create: |properties| Ok(Box::new(T::new(properties)?)),
    }
}

const fn on_key<T: PartTransform>(class: &'static str) -> Plugin<dyn Transform> {
    Plugin {
        class,
        config_def: T::config_def,
        create: |properties| {
            // A row must keep its key, so a null in it becomes the default, as in Java.
            let mut properties = properties.clone();
            properties.entry(Defaults::SETTING.to_owned()).or_insert_with(|| "true".to_owned());
            Ok(Box::new(OnPart { transform: T::new(&properties)?, is_key: true }))
        },
    }
}

const fn on_value<T: PartTransform>(class: &'static str) -> Plugin<dyn Transform> {
    Plugin {
        class,
        config_def: T::config_def,
        create: |properties| Ok(Box::new(OnPart { transform: T::new(properties)?, is_key: false })),
    }
}

/// Kafka's `Filter` transform, which drops every record it is applied to. A predicate selects those
/// records.
struct Filter;

impl Configurable for Filter {
    fn config_def() -> ConfigDef {
        ConfigDef::new()
    }

    fn new(_: &Properties) -> Result<Self> {
        Ok(Self)
    }
}

impl Transform for Filter {
    fn apply(&mut self, _: Record) -> Result<Option<Record>> {
        Ok(None)
    }
}

pub const ALL: &[Plugin<dyn Transform>] = &[
    on_record::<debezium::DecodeLogicalMessage>(
        "io.debezium.connector.postgresql.transforms.DecodeLogicalDecodingMessageContent",
    ),
    on_record::<debezium::ByLogicalTableRouter>("io.debezium.transforms.ByLogicalTableRouter"),
    on_record::<debezium::ExtractChangedRecordState>(
        "io.debezium.transforms.ExtractChangedRecordState",
    ),
    on_record::<debezium::ExtractNewRecordState>("io.debezium.transforms.ExtractNewRecordState"),
    on_record::<debezium::HeaderToValue>("io.debezium.transforms.HeaderToValue"),
    on_record::<debezium::SchemaChangeEventFilter>(
        "io.debezium.transforms.SchemaChangeEventFilter",
    ),
    on_record::<debezium::TimezoneConverter>("io.debezium.transforms.TimezoneConverter"),
    on_record::<debezium::ToLogicalTopicRouter>("io.debezium.transforms.ToLogicalTopicRouter"),
    on_record::<debezium::EventRouter>("io.debezium.transforms.outbox.EventRouter"),
    on_record::<iceberg::DebeziumTransform>(
        "org.apache.iceberg.connect.transforms.DebeziumTransform",
    ),
    on_record::<iceberg::KafkaMetadataTransform>(
        "org.apache.iceberg.connect.transforms.KafkaMetadataTransform",
    ),
    on_key::<cast::Cast>("org.apache.kafka.connect.transforms.Cast$Key"),
    on_value::<cast::Cast>("org.apache.kafka.connect.transforms.Cast$Value"),
    on_record::<headers::DropHeaders>("org.apache.kafka.connect.transforms.DropHeaders"),
    on_key::<extract_field::ExtractField>("org.apache.kafka.connect.transforms.ExtractField$Key"),
    on_value::<extract_field::ExtractField>(
        "org.apache.kafka.connect.transforms.ExtractField$Value",
    ),
    on_record::<Filter>("org.apache.kafka.connect.transforms.Filter"),
    on_key::<flatten::Flatten>("org.apache.kafka.connect.transforms.Flatten$Key"),
    on_value::<flatten::Flatten>("org.apache.kafka.connect.transforms.Flatten$Value"),
    on_key::<headers::HeaderFrom>("org.apache.kafka.connect.transforms.HeaderFrom$Key"),
    on_value::<headers::HeaderFrom>("org.apache.kafka.connect.transforms.HeaderFrom$Value"),
    on_key::<hoist_field::HoistField>("org.apache.kafka.connect.transforms.HoistField$Key"),
    on_value::<hoist_field::HoistField>("org.apache.kafka.connect.transforms.HoistField$Value"),
    on_key::<insert_field::InsertField>("org.apache.kafka.connect.transforms.InsertField$Key"),
    on_value::<insert_field::InsertField>("org.apache.kafka.connect.transforms.InsertField$Value"),
    on_record::<headers::InsertHeader>("org.apache.kafka.connect.transforms.InsertHeader"),
    on_key::<mask_field::MaskField>("org.apache.kafka.connect.transforms.MaskField$Key"),
    on_value::<mask_field::MaskField>("org.apache.kafka.connect.transforms.MaskField$Value"),
    on_record::<routers::RegexRouter>("org.apache.kafka.connect.transforms.RegexRouter"),
    on_key::<replace_field::ReplaceField>("org.apache.kafka.connect.transforms.ReplaceField$Key"),
    on_value::<replace_field::ReplaceField>(
        "org.apache.kafka.connect.transforms.ReplaceField$Value",
    ),
    on_key::<set_schema_metadata::SetSchemaMetadata>(
        "org.apache.kafka.connect.transforms.SetSchemaMetadata$Key",
    ),
    on_value::<set_schema_metadata::SetSchemaMetadata>(
        "org.apache.kafka.connect.transforms.SetSchemaMetadata$Value",
    ),
    on_key::<timestamp_converter::TimestampConverter>(
        "org.apache.kafka.connect.transforms.TimestampConverter$Key",
    ),
    on_value::<timestamp_converter::TimestampConverter>(
        "org.apache.kafka.connect.transforms.TimestampConverter$Value",
    ),
    on_record::<routers::TimestampRouter>("org.apache.kafka.connect.transforms.TimestampRouter"),
    on_record::<value_to_key::ValueToKey>("org.apache.kafka.connect.transforms.ValueToKey"),
];

pub fn find(name: &str) -> Option<&'static Plugin<dyn Transform>> {
    Plugin::find(ALL, name, "Transformation")
}
