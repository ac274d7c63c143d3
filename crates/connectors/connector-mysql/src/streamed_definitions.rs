//! The table definitions that a task passes to a verification.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, ErrorKind, Result};
use headwater_connector_api::Fields;

use crate::listed_columns;
use crate::schema::{Definition, TableId};
use crate::session::Session;

/// The field of a task's end position that has its [`StreamedDefinitions`].
pub const DEFINITIONS: &str = "definitions";

/// The task's definitions of the captured tables, by quoted name. They come from DDL statements and
/// can differ from the catalog's: `BOOLEAN` is `TINYINT(1)` there, which has another schema.
pub struct StreamedDefinitions(BTreeMap<String, Arc<Definition>>);

impl StreamedDefinitions {
    pub fn parse(task_position: &Fields) -> Result<Self> {
        let json = task_position.text(DEFINITIONS).unwrap_or("{}");
        let definitions = serde_json::from_str(json);
        definitions.map(Self).map_err(|error| ConnectError::from_source(ErrorKind::Fatal, error))
    }

    /// The task's definition of a table, unless the table has other columns by now.
    pub fn or_catalog(&self, id: &TableId, catalog: Arc<Definition>) -> Arc<Definition> {
        let names = |it: &Definition| Vec::from_iter(it.columns.iter().map(|it| it.name.clone()));
        let streamed = self.0.get(&id.quoted()).filter(|it| names(it) == names(&catalog));
        streamed.map_or(catalog, Arc::clone)
    }

    /// Like [`Self::or_catalog`], for reading values, which a column list must allow.
    pub async fn for_scan(
        &self,
        id: &TableId,
        catalog: Arc<Definition>,
        session: &Session,
    ) -> Result<Arc<Definition>> {
        listed_columns::adopt(id, self.or_catalog(id, catalog), self.0.get(&id.quoted()), session)
            .await
    }
}
