//! `KafkaMetadataTransform`: adds the record's topic, partition, offset and timestamp to its value.

use super::{append, nested};
use crate::transforms::Configurable;
use crate::{
    ConfigDef, ConnectError, Field, Named, Properties, Record, Result, Schema, SchemaBuilder,
    SchemaCache, SchemaType, Transform, Value, settings,
};

pub(in crate::transforms) struct KafkaMetadataTransform {
    /// The added fields, or the one struct that has them.
    fields: Vec<Field>,
    is_nested: bool,
    external_value: Option<Value>,
    schemas: SchemaCache<Schema>,
}

settings! {
    struct KafkaMetadataConfig {
        /// The name of the added struct, or the prefix of the added fields.
        name: String = string("field_name").default("_kafka_metadata");
        /// Whether the fields are in one struct.
        is_nested: bool = boolean("nested").default(false);
        /// A further field with a constant text, as NAME,TEXT.
        external: Named<Option<String>> = string("external_field");
    }
}

impl Configurable for KafkaMetadataTransform {
    fn config_def() -> ConfigDef {
        KafkaMetadataConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let KafkaMetadataConfig { name, is_nested, external } =
            KafkaMetadataConfig::declaration().parse(properties)?;
        let constant = external.value.as_deref().map(|text| {
            let parts = text.split_once(',').filter(|(_, value)| !value.contains(','));
            parts.ok_or_else(|| external.invalid("It must have the form NAME,TEXT"))
        });
        let constant = constant.transpose()?;

        let field = |(own, schema): (&str, Schema)| Field {
            name: if is_nested { own.into() } else { format!("{name}_{own}").into() },
            schema,
        };
        let fields = [
            ("topic", Schema::string()),
            ("partition", Schema::required(SchemaType::Int32)),
            ("offset", Schema::required(SchemaType::Int64)),
            ("timestamp", Schema::optional(SchemaType::Int64)),
        ];
        let fields = fields.into_iter().chain(constant.map(|(own, _)| (own, Schema::string())));
        let mut fields = Vec::from_iter(fields.map(field));
        if is_nested {
            let schema = SchemaBuilder::structure().fields(fields).try_build()?;
            fields = vec![Field { name: name.into(), schema }];
        }

        let external_value = constant.map(|(_, value)| value.into());
        Ok(Self { fields, is_nested, external_value, schemas: SchemaCache::default() })
    }
}

impl Transform for KafkaMetadataTransform {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        if record.is_tombstone() {
            return Ok(Some(record));
        }
        let Some((partition, offset)) = record.partition.zip(record.offset) else {
            return Err(ConnectError::data("KafkaMetadataTransform works only in sink connectors"));
        };

        let topic = record.topic.clone().into();
        let mut values = vec![topic, partition.into(), offset.into(), record.timestamp_ms.into()];
        values.extend(self.external_value.clone());
        if self.is_nested {
            values = vec![nested(&self.fields[0].schema, values, record.value.schema.is_some())];
        }

        let row = std::mem::take(&mut record.value);
        record.value = append(row, (&self.fields, values), &mut self.schemas, "Kafka metadata")?;
        Ok(Some(record))
    }
}
