//! The JSON of the tools' output and input files, with the errors of Kafka's `JsonValue`.

use headwater_base::{PartitionIndex, TopicPartition};
pub use headwater_json::{Object, Rules, Value as Json};

use crate::console::Thrown;

/// Takes the parts of an input file's JSON.
pub(crate) trait Decode {
    fn members(&self) -> Result<&Object, Thrown>;
    fn member(&self, name: &str) -> Result<&Json, Thrown>;
    fn items(&self) -> Result<&[Json], Thrown>;
    /// The integer, which must fit the Java type named by `kind`.
    fn whole(&self, kind: &str) -> Result<i64, Thrown>;
    /// Reads an object of the form `{"topic": …, "partition": …}`.
    fn partition(&self) -> Result<TopicPartition, Thrown>;
}

impl Decode for Json {
    fn members(&self) -> Result<&Object, Thrown> {
        self.as_object().ok_or_else(|| unexpected("JSON object", self))
    }

    fn member(&self, name: &str) -> Result<&Json, Thrown> {
        let missing = || mapping_error(format!("No such field exists: `{name}`"));
        self.members()?.get(name).ok_or_else(missing)
    }

    fn items(&self) -> Result<&[Json], Thrown> {
        self.as_array().ok_or_else(|| unexpected("JSON array", self))
    }

    fn whole(&self, kind: &str) -> Result<i64, Thrown> {
        let fits = |number: &i64| kind != "Integer" || i32::try_from(*number).is_ok();
        self.as_integer().filter(fits).ok_or_else(|| unexpected(&format!("`{kind}` value"), self))
    }

    fn partition(&self) -> Result<TopicPartition, Thrown> {
        let topic = self.member("topic")?;
        let topic = topic.as_str().ok_or_else(|| unexpected("`String` value", topic))?.to_owned();
        let index = self.member("partition")?.whole("Integer")?;
        Ok(TopicPartition { topic, partition: PartitionIndex(i32::try_from(index).unwrap_or(-1)) })
    }
}

pub(crate) fn unexpected(expected: &str, found: impl std::fmt::Display) -> Thrown {
    mapping_error(format!("Expected {expected}, received {found}"))
}

fn mapping_error(message: String) -> Thrown {
    Thrown::new("com.fasterxml.jackson.databind.JsonMappingException", message)
}

#[cfg(test)]
mod tests {
    use super::Json;

    #[test]
    fn output_matches_jackson() {
        let value = Json::object([
            ("a", Json::Array(vec![Json::integer(-1), Json::Null, Json::Bool(true)])),
            ("b\"", Json::text("é\u{1f}\n")),
            ("d", Json::Array([1.5, f64::NAN, f64::INFINITY].map(Json::double).to_vec())),
        ]);
        let text = r#"{"a":[-1,null,true],"b\"":"é\u001F\n","d":[1.5,"NaN","Infinity"]}"#;
        assert_eq!(value.to_string(), text);
    }
}
