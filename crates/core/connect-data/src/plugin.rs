//! The traits of converters, transforms and predicates, and how they are found by name.

use crate::loss::{Loss, UnwrappedDelete};
use crate::{ConfigDef, Properties, Record, Result, SchemaAndValue};

/// Whether a converter wrote bytes, possibly none, or the result is Kafka's null.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use]
pub enum Written {
    Null,
    Bytes,
}

/// Converts a record's keys, or its values, to the bytes in a topic and back.
pub trait Converter: Send {
    /// Serializes a key or value and appends it to `out`. After an error, `out` may end with
    /// partial output.
    fn serialize(&mut self, data: &SchemaAndValue, out: &mut Vec<u8>) -> Result<Written>;

    fn deserialize(&mut self, bytes: Option<&[u8]>) -> Result<SchemaAndValue>;
}

/// A single message transform.
pub trait Transform: Send {
    /// Transforms a record, or returns `None` to drop it.
    fn apply(&mut self, record: Record) -> Result<Option<Record>>;

    /// Adds what [`Self::apply`] would lose of `record`.
    fn report_losses(&self, _record: &Record, _losses: &mut Vec<Loss>) {}

    /// `None` unless the transform reduces change events to their rows.
    fn unwrapped_delete(&self) -> Option<UnwrappedDelete> {
        None
    }

    /// A warning about settings that are valid, but may not do what the user intends.
    fn config_warning(&self) -> Option<String> {
        None
    }
}

/// Decides whether a transform applies to a record.
pub trait Predicate: Send {
    fn test(&self, record: &Record) -> Result<bool>;
}

/// A converter, transform or predicate plugin (the trait `T`): the Java class name that selects it,
/// its setting definitions and its constructor.
pub struct Plugin<T: ?Sized> {
    /// The Java class name, such as `org.apache.kafka.connect.transforms.Cast$Value`.
    pub class: &'static str,
    pub config_def: fn() -> ConfigDef,
    pub(crate) create: fn(&Properties) -> Result<Box<T>>,
}

impl<T: ?Sized> Plugin<T> {
    /// Creates an instance of the plugin. The names in `settings` must already have the plugin's
    /// prefix, such as `value.converter.`, removed.
    pub fn create(&self, settings: &Properties) -> Result<Box<T>> {
        (self.create)(settings)
    }

    /// Finds a plugin by its class name or by an alias: the name without its package, with or
    /// without `suffix`.
    pub(crate) fn find(
        plugins: &'static [Self],
        name: &str,
        suffix: &str,
    ) -> Option<&'static Self> {
        let name = name.trim();
        plugins.iter().find(|plugin| {
            let simple = plugin.class.rsplit('.').next().unwrap_or(plugin.class);
            name == plugin.class || name == simple || simple.strip_suffix(suffix) == Some(name)
        })
    }
}
