//! Sends the rows of a push query so that no client keeps a deleted row without knowing it.

use headwater_sql::ResultRow;

use super::RowSink;
use crate::failure::{Failure, Result};
use crate::properties::{Properties, TOMBSTONES};

#[derive(Clone, Copy)]
pub(super) enum Tombstones {
    /// They are sent if the client can tell them from rows. Otherwise the first one ends the query.
    Auto,
    Send,
    Skip,
}

impl Tombstones {
    pub(super) fn of(properties: &Properties) -> Tombstones {
        match properties.get(TOMBSTONES).map(|it| it.trim().to_lowercase()).as_deref() {
            Some("send") => Tombstones::Send,
            Some("skip") => Tombstones::Skip,
            _ => Tombstones::Auto,
        }
    }

    pub(super) async fn write(
        self,
        mut rows: Vec<ResultRow>,
        output: &mut dyn RowSink,
    ) -> Result<()> {
        match self {
            Tombstones::Auto
                if !output.client_knows_tombstones()
                    && let Some(first) = rows.iter().position(|row| row.tombstone) =>
            {
                rows.truncate(first);
                output.rows(rows).await;
                return Err(Failure::statement(format!(
                    "A row has left the result, and this client may not recognize a tombstone. Run \
                     the query again for the current rows. To get tombstones, set the property \
                     {TOMBSTONES} to 'send', or to ignore deletions, to 'skip'."
                )));
            }
            Tombstones::Skip => rows.retain(|row| !row.tombstone),
            Tombstones::Auto | Tombstones::Send => {}
        }
        output.rows(rows).await;
        Ok(())
    }
}
