//! The definitions of a transaction block, which wait for its COMMIT.

use std::sync::Arc;

use headwater_postgres_port::{Error, Result, state};

use super::relations::error_of;
use crate::catalog::State;
use crate::server::Call;
use crate::statements::{Definition, Draft};

const MAX_DEFINITIONS: usize = 1_000;
/// The catalog keeps a transaction in one record.
const MAX_TEXT_BYTES: usize = 1 << 20;

#[derive(Default)]
pub(super) struct Definitions {
    all: Vec<Definition>,
    /// For each, the number of the transaction's marks before it.
    scopes: Vec<u64>,
    /// The rehearsal of all. It is repeated after a rollback or a cancellation.
    draft: Option<Draft>,
}

fn not_alone() -> Error {
    let message = "A statement about a source, a sink, a connector or a running query acts outside \
                   the catalog, so it must be the last one, and the only definition, of its \
                   transaction.";
    Error::new(state::ACTIVE_SQL_TRANSACTION, message)
}

impl Definitions {
    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn take(&mut self) -> Vec<Definition> {
        std::mem::take(self).all
    }

    /// Forgets those after the mark `scope`.
    pub(super) fn undo(&mut self, scope: u64) {
        let kept = self.scopes.partition_point(|own| *own < scope);
        if kept < self.all.len() {
            self.all.truncate(kept);
            self.scopes.truncate(kept);
            self.draft = None;
        }
    }

    async fn rehearse(&mut self, call: &Call) -> Result<Draft> {
        let draft = Draft::rehearsal(call, &self.all, self.draft.take()).await.map_err(error_of)?;
        if draft.has_separate_statement() { Err(not_alone()) } else { Ok(draft) }
    }

    /// Checks a definition, and keeps it for COMMIT. Returns its warnings.
    pub(super) async fn add(
        &mut self,
        call: &Call,
        definition: Definition,
        scope: u64,
    ) -> Result<Vec<String>> {
        let bytes: usize = self.all.iter().chain([&definition]).map(|it| it.text.len()).sum();
        if self.all.len() >= MAX_DEFINITIONS || bytes > MAX_TEXT_BYTES {
            let message = format!(
                "A transaction can have {MAX_DEFINITIONS} definitions, with {MAX_TEXT_BYTES} bytes."
            );
            return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
        }

        let draft = self.rehearse(call).await?;
        let warnings = draft.refresh_inputs(call, &definition).await.map_err(error_of)?;
        self.draft = Some(draft);

        let mut draft = self.rehearse(call).await?;
        draft.stage_definition(call, &definition).await.map_err(error_of)?;
        if draft.has_separate_statement() && !self.all.is_empty() {
            return Err(not_alone());
        }

        self.all.push(definition);
        self.scopes.push(scope);
        self.draft = Some(draft);
        Ok(warnings)
    }

    /// The latest catalog with these definitions; `None` if there are none.
    pub(super) async fn visible_state(&mut self, call: &Call) -> Result<Option<Arc<State>>> {
        if self.all.is_empty() {
            return Ok(None);
        }
        let draft = self.rehearse(call).await?;
        self.draft.insert(draft).visible_state().map(Some).map_err(error_of)
    }
}
