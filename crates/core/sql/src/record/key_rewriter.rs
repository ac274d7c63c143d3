//! Finds JSON keys that a query would serialize differently.
//!
//! One JSON key has many forms: a connector writes `{"id":1}`, or that in an envelope, where a query
//! writes `{"ID":1}`. Each form has another hash, so a join would look in the wrong partition.

use std::sync::Arc;

use headwater_topology::{Field, Part};

use super::{RowReader, RowWriter};
use crate::collection::Collection;
use crate::dialect::Dialect;
use crate::error::Result;
use crate::format::Format;
use crate::host::Host;
use crate::plan::Plan;

/// Serializes the keys of one topic again, as a query would.
pub struct KeyRewriter {
    pub topic: String,
    reader: RowReader,
    writer: RowWriter,
}

impl KeyRewriter {
    /// `None` if the source's keys have only one form.
    pub(crate) fn new(
        source: &Collection,
        dialect: Dialect,
        host: &Arc<dyn Host>,
    ) -> Result<Option<KeyRewriter>> {
        let columns = source.fields(Part::Key);
        if source.key_format.format != Format::Json || columns.is_empty() {
            return Ok(None);
        }

        let writer = RowWriter::new(&source.key_format, &columns, "", host)?;
        let mut reader = RowReader::new(&source.key_format, columns, host)?;
        if dialect == Dialect::Ksqldb {
            reader.cut_times(&source.topic, |_| false);
        }
        Ok(Some(KeyRewriter { topic: source.topic.clone(), reader, writer }))
    }

    /// The bytes that a query writes for a key, if it is readable and they differ.
    pub fn rewritten(&self, key: &[u8]) -> Option<Vec<u8>> {
        let field = Field { topic: &self.topic, part: Part::Key, headers: &[] };
        let row = self.reader.read(field, key).ok()?;
        self.writer.to_bytes(&row).ok()?.filter(|written| written != key)
    }
}

impl Plan {
    /// A rewriter for each topic that the planner has assumed to have the query's own form of keys.
    /// A plan whose format has no such check gets a caution instead.
    pub fn key_rewriters(&self, host: &Arc<dyn Host>) -> Result<Vec<KeyRewriter>> {
        let sources = self.pipeline.keyed_inputs(self.sink.is_some());
        let checked = sources.filter(|_| self.format().checks_all_keys());
        checked
            .filter_map(|source| KeyRewriter::new(source, self.dialect(), host).transpose())
            .collect()
    }
}
