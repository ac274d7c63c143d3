//! Debezium's transforms of change events.

mod adjustment;
mod changed_state;
mod event_router;
mod extract_new_record_state;
mod header_to_value;
mod json_payload;
mod logical_message;
mod logical_router;
mod schema_change_filter;
mod timezone;

pub use adjustment::Adjustment;
pub(super) use changed_state::ExtractChangedRecordState;
pub(super) use event_router::EventRouter;
pub(super) use extract_new_record_state::ExtractNewRecordState;
pub(super) use header_to_value::HeaderToValue;
pub(super) use logical_message::DecodeLogicalMessage;
pub(super) use logical_router::{ByLogicalTableRouter, ToLogicalTopicRouter};
pub(super) use schema_change_filter::SchemaChangeEventFilter;
pub(super) use timezone::TimezoneConverter;

use crate::change_event::envelope;
