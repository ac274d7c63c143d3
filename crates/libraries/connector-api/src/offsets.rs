//! Source partitions and source offsets: flat JSON objects, as in Kafka's offsets topic.

use std::fmt;

use serde_json::Value;

/// A source partition, such as `{"filename":"a.txt"}`, or an offset in one, such as
/// `{"position":12}`.
///
/// Equality ignores the order of the fields, but they are written in the order in which they were
/// added. Java workers compare partitions as bytes, so add a partition's fields in the order in
/// which the Java connector writes them.
#[derive(Clone, Debug, Default)]
pub struct Fields(Vec<(String, Value)>);

impl Fields {
    /// Creates an empty set of source partition or source offset fields.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds or replaces a field of this source partition or source offset. The value is a JSON
    /// string, number, boolean or null.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        match self.0.iter_mut().find(|(existing, _)| existing == name) {
            Some((_, slot)) => *slot = value.into(),
            None => self.0.push((name.to_owned(), value.into())),
        }
        self
    }

    /// Returns a copy of this source offset or source partition without the named fields.
    #[must_use]
    pub fn without(&self, names: &[&str]) -> Self {
        Self(self.0.iter().filter(|(name, _)| !names.contains(&name.as_str())).cloned().collect())
    }

    /// The value of a field.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.iter().find(|(existing, _)| *existing == name).map(|(_, value)| value)
    }

    /// The value of a field that is an integer.
    #[must_use]
    pub fn integer(&self, name: &str) -> Option<i64> {
        self.get(name)?.as_i64()
    }

    /// The value of a field that is a string.
    #[must_use]
    pub fn text(&self, name: &str) -> Option<&str> {
        self.get(name)?.as_str()
    }

    /// The fields in their order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value))
    }

    /// The fields of a JSON object; `None` for any other value.
    #[must_use]
    pub fn from_json(value: &Value) -> Option<Self> {
        Some(Self(
            value.as_object()?.iter().map(|(name, value)| (name.clone(), value.clone())).collect(),
        ))
    }

    /// Converts the source partition or offset to a JSON object, which may reorder its fields.
    /// `Display` keeps their order.
    #[must_use]
    pub fn to_json(&self) -> Value {
        Value::Object(self.0.iter().cloned().collect())
    }

    /// JSON text with sorted fields: the same for equal objects.
    #[must_use]
    pub fn canonical(&self) -> String {
        let mut sorted = self.clone();
        sorted.0.sort_by(|left, right| left.0.cmp(&right.0));
        sorted.to_string()
    }
}

impl PartialEq for Fields {
    fn eq(&self, other: &Self) -> bool {
        self.0.len() == other.0.len()
            && self.iter().all(|(name, value)| other.get(name) == Some(value))
    }
}

impl Eq for Fields {}

/// Formats the fields as compact JSON.
impl fmt::Display for Fields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("{")?;
        for (index, (name, value)) in self.iter().enumerate() {
            write!(f, "{}{}:{value}", if index == 0 { "" } else { "," }, Value::from(name))?;
        }
        f.write_str("}")
    }
}

/// At most one offset for each source partition. An offset of `None` deletes the stored one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SourceOffsets(std::collections::BTreeMap<String, (Fields, Option<Fields>)>);

impl SourceOffsets {
    /// An empty set of source offsets.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// The offset of a partition.
    #[must_use]
    pub fn get(&self, partition: &Fields) -> Option<&Fields> {
        self.0.get(&partition.canonical())?.1.as_ref()
    }

    /// Sets the offset of a partition, or with `None` marks it as deleted.
    pub fn set(&mut self, partition: Fields, offset: impl Into<Option<Fields>>) {
        self.0.insert(partition.canonical(), (partition, offset.into()));
    }

    /// Adds later offsets, which replace those of the same partitions.
    pub fn merge(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    /// The partitions with their offsets.
    pub fn iter(&self) -> impl Iterator<Item = (&Fields, Option<&Fields>)> {
        self.0.values().map(|(partition, offset)| (partition, offset.as_ref()))
    }

    /// Whether no partition has an entry.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_written_in_their_order_and_found_in_any() {
        let partition = Fields::new().with("table", "a\"b").with("protocol", 1);
        assert_eq!(partition.to_string(), r#"{"table":"a\"b","protocol":1}"#);
        let mut offsets = SourceOffsets::new();
        offsets.set(partition.clone(), Fields::new().with("id", 7));
        let reordered = Fields::new().with("protocol", 1).with("table", "a\"b");
        assert_eq!(reordered, partition);
        assert_eq!(offsets.get(&reordered).and_then(|offset| offset.integer("id")), Some(7));
        offsets.set(reordered, None);
        assert_eq!((offsets.get(&partition), offsets.iter().count()), (None, 1));
    }
}
