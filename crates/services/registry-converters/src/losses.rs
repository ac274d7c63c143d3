//! The data that each format loses with a converter's default settings.

use headwater_connect_data::loss::{Loss, find_field};
use headwater_connect_data::{Field, Properties, SchemaType, Value};

const LABELING_OPTIONAL: &str = "optional.for.nullables=true";
pub(crate) const NULLS_AS_EMPTY: &str = "headwater.null.collections.as.empty";

/// How a value that was read differs from its record, because Connect has no type for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadLoss {
    /// A Protobuf time has lost a fraction of a millisecond or microsecond.
    Time,
    /// A JSON number is rounded, or an unsigned Protobuf number is negative.
    Number,
    /// An object has a property that its JSON Schema does not declare.
    Property,
}

/// The losses of one record. Each is accepted by another setting, so all of them are kept.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReadLosses([bool; 3]);

impl ReadLosses {
    pub(crate) fn add_if(&mut self, is_lost: bool, loss: ReadLoss) {
        self.0[loss as usize] |= is_lost;
    }

    #[must_use]
    pub fn contains(self, loss: ReadLoss) -> bool {
        self.0[loss as usize]
    }
}

pub(crate) struct LossRules {
    /// Whether a null scalar is written so that it is read as zero.
    writes_zero: bool,
    /// Whether a null array or map is written so that it is read as an empty one.
    writes_empty: bool,
    /// Protobuf's readers in Connect do not get the names of Debezium's types.
    is_protobuf: bool,
}

impl LossRules {
    pub(crate) fn new(is_protobuf: bool, given: &Properties) -> Self {
        let is_default = |name: &str| !given.contains_key(name);
        let accepts_empty =
            given.get(NULLS_AS_EMPTY).is_some_and(|it| it.trim().eq_ignore_ascii_case("true"));
        Self {
            writes_empty: is_protobuf && !accepts_empty,
            writes_zero: is_protobuf
                && is_default("optional.for.nullables")
                && is_default("wrapper.for.nullables"),
            is_protobuf,
        }
    }

    pub(crate) fn report_write(&self, value: &Value, losses: &mut Vec<Loss>) {
        let find = |applies: bool, test: fn(&Field, &Value) -> bool| {
            applies.then(|| find_field(value, &test)).flatten()
        };

        if let Some(field) = find(self.writes_zero, is_null_scalar) {
            losses.push(Loss::NullAsZero { field, setting: LABELING_OPTIONAL.into() });
        } else if let Some(field) = find(self.writes_empty, is_null_collection) {
            losses.push(Loss::NullAsEmpty { field });
        }
        losses
            .extend(find(self.is_protobuf, is_debezium_time).map(|field| Loss::TimeType { field }));
    }
}

/// Kafka's logical types are Protobuf messages, which can be absent.
fn is_null_scalar(field: &Field, value: &Value) -> bool {
    value.is_null() && field.schema.schema_type().is_primitive() && field.schema.logical().is_none()
}

fn is_null_collection(field: &Field, value: &Value) -> bool {
    value.is_null() && matches!(field.schema.schema_type(), SchemaType::Array | SchemaType::Map)
}

fn is_debezium_time(field: &Field, value: &Value) -> bool {
    !value.is_null() && field.schema.name().is_some_and(|it| it.starts_with("io.debezium.time."))
}
