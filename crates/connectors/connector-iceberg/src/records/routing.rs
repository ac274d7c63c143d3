//! Chooses a record's tables by the value of its route field.

use headwater_connect_data::{ConnectError, Record, Result, Value};
use regex::Regex;

use super::events::refused_tombstone;
use crate::settings::{OnNull, Settings};

pub(crate) enum Route {
    /// Every table of `iceberg.tables`.
    All,
    /// Those of them whose pattern matches this text.
    Matching(String),
    Named(String),
    None,
}

impl Route {
    pub(crate) fn selects(&self, pattern: Option<&Regex>) -> bool {
        match self {
            Self::All => true,
            Self::Matching(text) => pattern.is_some_and(|pattern| pattern.is_match(text)),
            Self::Named(_) | Self::None => false,
        }
    }
}

pub(crate) fn route(settings: &Settings, record: &Record) -> Result<Route> {
    let Some(field) = &settings.config.route_field else { return Ok(Route::All) };
    if record.is_tombstone() {
        let is_refused = settings.config.on_null == Some(OnNull::Fail);
        return if is_refused { Err(refused_tombstone()) } else { Ok(Route::None) };
    }

    // Apache's sink skips a record without a route. Here errors.tolerance decides.
    let value = field.split('.').try_fold(&record.value.value, |value, name| value.get(name));
    let text = value.and_then(|value| match value {
        Value::String(text) => Some(text.to_string()),
        Value::Boolean(flag) => Some(flag.to_string()),
        other => other.as_i64().map(|number| number.to_string()),
    });
    let text = text.ok_or_else(|| {
        ConnectError::data(format!("The record has no text or integer in its route field {field}."))
    })?;
    Ok(if settings.config.is_dynamic {
        Route::Named(text.to_lowercase())
    } else {
        Route::Matching(text)
    })
}
