//! Checks the worker's settings of a source that captures tables.

use headwater_connect_data::Properties;
use headwater_connector_api::{Plugin, Problem};

use super::common::TRUNCATE_AS_TOMBSTONES;

pub(super) fn problems(plugin: Plugin, properties: &Properties) -> Vec<Problem> {
    if !matches!(plugin, Plugin::Source(source) if source.tables().is_some()) {
        return Vec::new();
    }

    let text = |name: &str| properties.get(name).map_or("", |value| value.trim());
    let mut problems = Vec::new();

    let may_route = |alias: &str| {
        !text(&format!("transforms.{alias}.type")).ends_with("ExtractNewRecordState")
            || !text(&format!("transforms.{alias}.route.by.field")).is_empty()
    };
    let mut aliases = text("transforms").split(',').map(str::trim).filter(|it| !it.is_empty());
    if text(TRUNCATE_AS_TOMBSTONES).eq_ignore_ascii_case("true") && aliases.any(may_route) {
        let message = format!(
            "{TRUNCATE_AS_TOMBSTONES} allows no transform but ExtractNewRecordState, because each \
             table must keep its own topic."
        );
        problems.push(Problem::error(TRUNCATE_AS_TOMBSTONES, message));
    }

    let setting = "value.converter.allow.incompatible.schemas";
    if text("value.converter").ends_with("AvroConverter") && text(setting).is_empty() {
        let message = format!(
            "By default the registry refuses a table's schema after many migrations, such as SET NOT \
             NULL, and the table then stops. Set {setting}=true, or false to keep that check."
        );
        problems.push(Problem::warning("value.converter", message));
    }
    problems
}
