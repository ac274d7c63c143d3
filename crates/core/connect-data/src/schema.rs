//! Schemas: immutable, shared, and compared by identity first.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::{ConnectError, Result, Value};

/// The maximum absolute scale of a decimal, which bounds the number of digits that a value can
/// expand to. It exceeds PostgreSQL's maximum of 16,383.
pub(crate) const MAX_SCALE: u32 = 20_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SchemaType {
    Int8,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Boolean,
    String,
    Bytes,
    Array,
    Map,
    Struct,
}

impl SchemaType {
    pub const PRIMITIVES: [Self; 9] = [
        Self::Int8,
        Self::Int16,
        Self::Int32,
        Self::Int64,
        Self::Float32,
        Self::Float64,
        Self::Boolean,
        Self::String,
        Self::Bytes,
    ];

    pub fn is_primitive(self) -> bool {
        !matches!(self, Self::Array | Self::Map | Self::Struct)
    }

    /// The type's name in Kafka Connect's `Schema.Type` enum, such as `INT32`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Int8 => "INT8",
            Self::Int16 => "INT16",
            Self::Int32 => "INT32",
            Self::Int64 => "INT64",
            Self::Float32 => "FLOAT32",
            Self::Float64 => "FLOAT64",
            Self::Boolean => "BOOLEAN",
            Self::String => "STRING",
            Self::Bytes => "BYTES",
            Self::Array => "ARRAY",
            Self::Map => "MAP",
            Self::Struct => "STRUCT",
        }
    }
}

impl fmt::Display for SchemaType {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// Kafka's four logical types, recognized by a schema's name. Other names, such as Debezium's, do
/// not change how a value is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Logical {
    Decimal { scale: i32 },
    Date,
    Time,
    Timestamp,
}

impl Logical {
    pub const DECIMAL: &str = "org.apache.kafka.connect.data.Decimal";
    pub const DATE: &str = "org.apache.kafka.connect.data.Date";
    pub const TIME: &str = "org.apache.kafka.connect.data.Time";
    pub const TIMESTAMP: &str = "org.apache.kafka.connect.data.Timestamp";
}

#[derive(Debug, Clone, PartialEq)]
pub struct Field {
    pub name: Arc<str>,
    pub schema: Schema,
}

/// A Kafka Connect schema, which describes the type of a value. Clones share the same data.
#[derive(Debug, Clone)]
pub struct Schema(Shared);

#[derive(Debug, Clone)]
enum Shared {
    /// A static primitive schema. It needs no allocation, and all uses share one instance.
    Static(&'static Built),
    Counted(Arc<Built>),
}

impl std::ops::Deref for Shared {
    type Target = Built;

    #[inline]
    fn deref(&self) -> &Built {
        match self {
            Self::Static(built) => built,
            Self::Counted(built) => built,
        }
    }
}

#[derive(Debug)]
struct Built {
    parts: SchemaBuilder,
    logical: Option<Logical>,
    field_indexes: BTreeMap<Arc<str>, usize>,
    has_plain_field_names: bool,
}

impl Built {
    const fn primitive(schema_type: SchemaType, optional: bool) -> Self {
        let mut parts = SchemaBuilder::new(schema_type);
        parts.optional = optional;
        Self { parts, logical: None, field_indexes: BTreeMap::new(), has_plain_field_names: true }
    }

    const fn required_and_optional(index: usize) -> [Self; 2] {
        let schema_type = SchemaType::PRIMITIVES[index];
        [Self::primitive(schema_type, false), Self::primitive(schema_type, true)]
    }
}

/// Builds a [`Schema`]. The schema does not allow null unless it is marked as optional.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct SchemaBuilder {
    schema_type: SchemaType,
    optional: bool,
    name: Option<String>,
    version: Option<i32>,
    doc: Option<String>,
    parameters: Vec<(String, String)>,
    default_value: Option<Value>,
    fields: Vec<Field>,
    key_schema: Option<Schema>,
    value_schema: Option<Schema>,
}

impl SchemaBuilder {
    /// Starts a schema for a primitive type, or for a struct with no fields yet. Arrays and maps
    /// have their own constructors.
    pub const fn new(schema_type: SchemaType) -> Self {
        Self {
            schema_type,
            optional: false,
            name: None,
            version: None,
            doc: None,
            parameters: Vec::new(),
            default_value: None,
            fields: Vec::new(),
            key_schema: None,
            value_schema: None,
        }
    }

    pub fn structure() -> Self {
        Self::new(SchemaType::Struct)
    }

    pub fn array(items: Schema) -> Self {
        Self { value_schema: Some(items), ..Self::new(SchemaType::Array) }
    }

    pub fn map(keys: Schema, values: Schema) -> Self {
        Self { key_schema: Some(keys), value_schema: Some(values), ..Self::new(SchemaType::Map) }
    }

    pub fn decimal(scale: i32) -> Self {
        Self::new(SchemaType::Bytes)
            .name(Logical::DECIMAL)
            .version(1)
            .parameter("scale", scale.to_string())
    }

    pub fn date() -> Self {
        Self::new(SchemaType::Int32).name(Logical::DATE).version(1)
    }

    pub fn time() -> Self {
        Self::new(SchemaType::Int32).name(Logical::TIME).version(1)
    }

    pub fn timestamp() -> Self {
        Self::new(SchemaType::Int64).name(Logical::TIMESTAMP).version(1)
    }

    pub fn optional(self) -> Self {
        self.optional_if(true)
    }

    pub fn optional_if(mut self, optional: bool) -> Self {
        self.optional = optional;
        self
    }

    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    pub fn version(mut self, version: i32) -> Self {
        self.version = Some(version);
        self
    }

    pub fn doc(mut self, doc: impl Into<String>) -> Self {
        self.doc = Some(doc.into());
        self
    }

    /// Sets a parameter. Parameters keep the order in which they were first set.
    pub fn parameter(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        let key = key.into();
        let value = value.into();
        match self.parameters.iter_mut().find(|(known, _)| *known == key) {
            Some((_, old)) => *old = value,
            None => self.parameters.push((key, value)),
        }
        self
    }

    /// Sets the default value; null removes it.
    pub fn default_value(mut self, value: impl Into<Value>) -> Self {
        self.default_value = Some(value.into()).filter(|value| !value.is_null());
        self
    }

    /// Appends a field to a struct.
    pub fn field(mut self, name: impl Into<Arc<str>>, schema: Schema) -> Self {
        self.fields.push(Field { name: name.into(), schema });
        self
    }

    /// Copies name, version, documentation and parameters.
    pub fn basics_of(mut self, source: &Schema) -> Self {
        let source = &source.0.parts;
        self.name.clone_from(&source.name);
        self.version = source.version;
        self.doc.clone_from(&source.doc);
        self.parameters.clone_from(&source.parameters);
        self
    }

    /// Sets the schema's name, or clears it if `name` is `None`.
    pub fn name_if(mut self, name: Option<&str>) -> Self {
        self.name = name.map(str::to_owned);
        self
    }

    /// Appends fields to a struct.
    pub fn fields(mut self, fields: impl IntoIterator<Item = Field>) -> Self {
        self.fields.extend(fields);
        self
    }

    /// Builds a schema whose field names are known to be distinct. Use [`Self::try_build`] if they
    /// come from records or settings.
    pub fn build(self) -> Schema {
        let logical = match (self.name.as_deref(), self.schema_type) {
            (Some(Logical::DECIMAL), SchemaType::Bytes) => {
                let scale = self.parameters.iter().find(|(key, _)| key == "scale");
                scale
                    .and_then(|(_, scale)| scale.parse().ok())
                    .map(|scale| Logical::Decimal { scale })
            }
            (Some(Logical::DATE), SchemaType::Int32) => Some(Logical::Date),
            (Some(Logical::TIME), SchemaType::Int32) => Some(Logical::Time),
            (Some(Logical::TIMESTAMP), SchemaType::Int64) => Some(Logical::Timestamp),
            _ => None,
        };
        let field_indexes = self
            .fields
            .iter()
            .enumerate()
            .map(|(index, field)| (field.name.clone(), index))
            .collect();
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
        let has_plain_field_names = self.fields.iter().all(|it| it.name.bytes().all(is_plain));

        let built = Built { parts: self, logical, field_indexes, has_plain_field_names };
        Schema(Shared::Counted(Arc::new(built)))
    }

    /// Refuses duplicate field names, and a decimal without a scale.
    pub fn try_build(self) -> Result<Schema> {
        let schema = self.build();
        let mut fields = schema.fields().iter().enumerate();
        if let Some((_, field)) =
            fields.find(|(index, field)| schema.field_index(&field.name) != Some(*index))
        {
            let message =
                format!("Cannot create field because of field name duplication {}", field.name);
            return Err(ConnectError::data(message));
        }
        let is_decimal =
            schema.name() == Some(Logical::DECIMAL) && schema.schema_type() == SchemaType::Bytes;
        let has_scale = matches!(
            schema.logical(), Some(Logical::Decimal { scale }) if scale.unsigned_abs() <= MAX_SCALE
        );
        if is_decimal && !has_scale {
            let message = format!(
                "Invalid Decimal schema: the scale must be an integer from -{MAX_SCALE} to \
                 {MAX_SCALE}"
            );
            return Err(ConnectError::data(message));
        }
        Ok(schema)
    }
}

impl Schema {
    /// The shared schema of a primitive type, without a name.
    ///
    /// # Panics
    /// If the type is not primitive.
    pub fn primitive(schema_type: SchemaType, optional: bool) -> Self {
        static SCHEMAS: [[Built; 2]; 9] = [
            Built::required_and_optional(0),
            Built::required_and_optional(1),
            Built::required_and_optional(2),
            Built::required_and_optional(3),
            Built::required_and_optional(4),
            Built::required_and_optional(5),
            Built::required_and_optional(6),
            Built::required_and_optional(7),
            Built::required_and_optional(8),
        ];
        Self(Shared::Static(&SCHEMAS[schema_type as usize][usize::from(optional)]))
    }

    pub fn required(schema_type: SchemaType) -> Self {
        Self::primitive(schema_type, false)
    }

    pub fn optional(schema_type: SchemaType) -> Self {
        Self::primitive(schema_type, true)
    }

    pub fn string() -> Self {
        Self::required(SchemaType::String)
    }

    /// A builder that starts as a copy of this schema.
    pub fn to_builder(&self) -> SchemaBuilder {
        self.0.parts.clone()
    }

    /// Whether both are clones of one schema. `==` also compares the contents.
    #[inline]
    pub fn is_same(&self, other: &Self) -> bool {
        std::ptr::eq(&*self.0, &*other.0)
    }

    #[inline]
    pub fn schema_type(&self) -> SchemaType {
        self.0.parts.schema_type
    }

    #[inline]
    pub fn logical(&self) -> Option<Logical> {
        self.0.logical
    }

    #[inline]
    pub fn is_optional(&self) -> bool {
        self.0.parts.optional
    }

    pub fn name(&self) -> Option<&str> {
        self.0.parts.name.as_deref()
    }

    pub fn version(&self) -> Option<i32> {
        self.0.parts.version
    }

    pub fn doc(&self) -> Option<&str> {
        self.0.parts.doc.as_deref()
    }

    pub fn parameters(&self) -> &[(String, String)] {
        &self.0.parts.parameters
    }

    pub fn parameter(&self, key: &str) -> Option<&str> {
        self.parameters().iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
    }

    #[inline]
    pub fn default_value(&self) -> Option<&Value> {
        self.0.parts.default_value.as_ref()
    }

    /// A struct's fields; empty for other types.
    #[inline]
    pub fn fields(&self) -> &[Field] {
        &self.0.parts.fields
    }

    /// Whether the names of all fields have only ASCII letters, digits and underscores, and so need
    /// no escaping.
    pub(crate) fn has_plain_field_names(&self) -> bool {
        self.0.has_plain_field_names
    }

    pub fn field_index(&self, name: &str) -> Option<usize> {
        self.0.field_indexes.get(name).copied()
    }

    pub fn field(&self, name: &str) -> Option<&Field> {
        self.field_index(name).map(|index| &self.fields()[index])
    }

    /// The schema of a map's keys.
    pub fn key_schema(&self) -> Option<&Schema> {
        self.0.parts.key_schema.as_ref()
    }

    /// The schema of a map's values or an array's items.
    pub fn value_schema(&self) -> Option<&Schema> {
        self.0.parts.value_schema.as_ref()
    }
}

impl PartialEq for Schema {
    fn eq(&self, other: &Self) -> bool {
        self.is_same(other) || self.0.parts == other.0.parts
    }
}

impl fmt::Display for Schema {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name() {
            Some(name) => write!(formatter, "Schema{{{name}:{}}}", self.schema_type()),
            None => write!(formatter, "Schema{{{}}}", self.schema_type()),
        }
    }
}

/// A cache of values derived from schemas, keyed by the schema's address.
#[derive(Debug)]
pub struct SchemaCache<T> {
    /// The cached values, keyed by schema address. Each entry keeps its schema alive, so that the
    /// address is not reused.
    entries: BTreeMap<usize, (Schema, T)>,
}

impl<T> Default for SchemaCache<T> {
    fn default() -> Self {
        Self { entries: BTreeMap::new() }
    }
}

impl<T> SchemaCache<T> {
    /// The maximum number of cached schemas; a full cache is cleared. Only a source with more
    /// tables than this, or one that builds a schema per record, fills it.
    const CAPACITY: usize = 4096;

    pub fn get(&self, schema: &Schema) -> Option<&T> {
        self.entries.get(&Self::address(schema)).map(|(_, derived)| derived)
    }

    pub fn insert(&mut self, schema: &Schema, derived: T) {
        if self.entries.len() >= Self::CAPACITY {
            self.entries.clear();
        }
        self.entries.insert(Self::address(schema), (schema.clone(), derived));
    }

    pub fn get_or_try_insert(
        &mut self,
        schema: &Schema,
        derive: impl FnOnce() -> Result<T>,
    ) -> Result<&T> {
        if self.get(schema).is_none() {
            self.insert(schema, derive()?);
        }
        Ok(self.get(schema).expect("the entry was just inserted"))
    }

    fn address(schema: &Schema) -> usize {
        std::ptr::from_ref::<Built>(&schema.0).addr()
    }
}
