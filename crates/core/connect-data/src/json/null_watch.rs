//! Notes where a reader of JSON puts a field's default in place of null.

use std::sync::Arc;

use crate::change_event::is_data;
use crate::loss::has_default_for_null;
use crate::{Field, Schema};

/// Receives the name of the first field with a user's data whose member is null although it has a
/// default. An absent member is no null: it stands for the default.
#[derive(Default)]
pub struct NullWatch<'a>(pub Option<&'a mut Option<Arc<str>>>);

impl NullWatch<'_> {
    /// The same watch for a part of the value.
    #[must_use]
    pub fn reborrow(&mut self) -> NullWatch<'_> {
        NullWatch(self.0.as_deref_mut())
    }

    /// The watch for a field of `parent`.
    #[must_use]
    pub fn within(&mut self, parent: &Schema, field: &Field) -> NullWatch<'_> {
        NullWatch(self.0.as_deref_mut().filter(|_| is_data(parent, &field.name)))
    }

    /// Whether a null in this field is to be noted.
    pub fn covers(&self, field: &Field) -> bool {
        self.0.is_some() && has_default_for_null(field)
    }

    pub fn note_null(&mut self, field: &Field) {
        if let Some(first) = self.0.as_deref_mut().filter(|_| has_default_for_null(field)) {
            first.get_or_insert_with(|| Arc::clone(&field.name));
        }
    }
}
