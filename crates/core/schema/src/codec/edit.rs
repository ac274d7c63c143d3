//! Encodes an edited record so that everything outside the edit stays as it was.

use super::{Model, RecordCodec, parse};
use crate::avro::records::check_branches;
use crate::protobuf::records::{Versions, merge};
use crate::record::{AvroStyle, JsonOptions, RecordError, Stop, stop};
use crate::value::Value;

impl RecordCodec {
    /// Serializes `text`, an edited JSON version of the record `original`, and appends the result
    /// to `out`. On an error, `out` is unchanged.
    ///
    /// Unlike [`Self::from_json`], this keeps what the JSON does not show, such as unknown Protobuf
    /// fields. It fails where that is impossible, and where a record in an Avro union would change
    /// its type although `text` does not name the new one.
    pub fn edit(&self, original: &[u8], text: &str, out: &mut Vec<u8>) -> Result<(), RecordError> {
        let mut edited = Vec::new();
        self.from_json(text, &mut edited)?;

        let finish = |stop: Stop| stop.finish(self.kind());
        match &self.model {
            Model::Json(_) => out.extend(edited),
            Model::Avro(schema) => {
                // Reject the edit if converting the original record to JSON and back would change
                // it. If that conversion fails, continue: the edited record was encoded, so the
                // edit must have replaced the offending value.
                if let Ok(unedited) = self.through_json(original)
                    && self.print(&unedited)? != self.print(original)?
                {
                    return Err(finish(stop(
                        "it has a value that JSON cannot represent, which an edit would change",
                    )));
                }

                let old = self.standard_json(original)?;
                let new = self.standard_json(&edited)?;
                parse(text)
                    .and_then(|written| check_branches(schema, schema.root(), &old, &new, &written))
                    .map_err(finish)?;
                out.extend(edited);
            }
            Model::Protobuf(messages, id) => {
                let unedited = self.through_json(original)?;
                out.extend(
                    merge(
                        messages,
                        *id,
                        Versions { original, unedited: &unedited, edited: &edited },
                    )
                    .map_err(finish)?,
                );
            }
        }

        Ok(())
    }

    fn print(&self, record: &[u8]) -> Result<String, RecordError> {
        let mut json = String::new();
        self.to_json(record, &mut json).map(|()| json)
    }

    fn through_json(&self, record: &[u8]) -> Result<Vec<u8>, RecordError> {
        let mut encoded = Vec::new();
        self.from_json(&self.print(record)?, &mut encoded).map(|()| encoded)
    }

    fn standard_json(&self, record: &[u8]) -> Result<Value, RecordError> {
        let standard = self
            .clone()
            .with_options(JsonOptions { avro_style: AvroStyle::Standard, ..self.options });
        parse(&standard.print(record)?).map_err(|stop| stop.finish(self.kind()))
    }
}
