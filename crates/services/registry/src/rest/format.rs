//! The query parameters that change the form of a returned schema.

use std::sync::Arc;

use headwater_subjects::{Entry, Registry};

use super::call::Call;
use crate::failure::Failure;

impl Call {
    /// Reformats a schema and its references as the query parameters `format` and `referenceFormat`
    /// request. The schema keeps the GUID of its stored form.
    pub(super) async fn formatted(
        &self,
        state: &Arc<Registry>,
        mut entry: Entry,
    ) -> Result<Entry, Failure> {
        entry.guid();
        if let Some(format) = self.query("format").filter(|format| !format.trim().is_empty()) {
            // The resolved form includes the referenced schemas.
            if format.trim().eq_ignore_ascii_case("resolved") {
                self.require_no_denied_reference(
                    state,
                    &entry.subject,
                    &entry.definition.references,
                )
                .await?;
            }

            let state = Arc::clone(state);
            let stored = entry.clone();
            let format = format.to_owned();
            let print = move || {
                state
                    .parse(&stored.subject, &stored.definition)
                    .map(|schema| schema.formatted(&format))
            };
            if let Some(text) = self.instance.compute(print).await?? {
                Arc::make_mut(&mut entry.definition).schema = text.into();
            }
        }
        if self
            .query("referenceFormat")
            .is_some_and(|format| format.eq_ignore_ascii_case("qualified"))
        {
            for reference in &mut Arc::make_mut(&mut entry.definition).references {
                reference.subject = entry.subject.sibling(&reference.subject).to_string();
            }
        }
        Ok(entry)
    }
}
