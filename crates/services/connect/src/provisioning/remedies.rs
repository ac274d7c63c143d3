//! The remedies of the gaps of sources and sinks, as statements. Those of the connectors name
//! settings and offsets, which a user of SQL cannot change.

use headwater_connector_api::gaps::{GapState, Repair, StoredGap, kinds};

/// How the reason of a failed repair names the option that lifts its guards.
pub(crate) const FORCE_OPTION: &str = "--force";

pub(crate) fn of_source(source: &str, stored: &StoredGap) -> String {
    let StoredGap { id, gap, .. } = stored;
    let alter = format!("ALTER SOURCE {source}");
    let acknowledge = format!("{alter} ACKNOWLEDGE GAP '{id}';");

    if gap.repair != Repair::Manual {
        let repair = format!("{alter} REPAIR GAP '{id}'");
        return match &stored.repair_error {
            Some(reason) if reason.contains(FORCE_OPTION) => {
                format!("To make the topic equal to the table, run: {repair} FORCE;")
            }
            _ if gap.kind == kinds::STOPPED_TABLE => format!(
                "Once the cause is gone, the source reads the table again. To try that now, run: \
                 {repair};"
            ),
            Some(_) if stored.state == GapState::Open => {
                format!("Remove the cause, and run: {repair};")
            }
            _ => "The source repairs this gap by itself.".to_owned(),
        };
    }

    match gap.kind.as_str() {
        kinds::GENERATED_COLUMNS => format!(
            "To leave them out, drop them in the destinations, and run: {alter} REFRESH; {acknowledge}"
        ),
        kinds::UNREPRESENTABLE_VALUES => {
            format!(
                "Correct those values in the database or accept the difference, and run: {acknowledge}"
            )
        }
        kinds::MISSED_CHANGES if gap.cause.contains("was dropped or renamed") => format!(
            "If it was renamed, add the new name with ADD TABLES. Drop its views and sinks, and run: \
             {alter} DROP TABLES (\"{}\");",
            gap.subject.name().replace('"', "\"\"")
        ),
        kinds::MISSED_CHANGES if !gap.remedy.is_empty() => gap.remedy.clone(),
        kinds::ZERO_DATES => format!("{} Then run: {acknowledge}", gap.remedy),
        // The repair of the moved keys turns this gap into one that can be repaired.
        kinds::FORMER_KEYS => "The source repairs this gap by itself.".to_owned(),
        _ => format!("To accept the difference, run: {acknowledge}"),
    }
}

pub(crate) fn of_sink(sink: &str, appends: bool, StoredGap { id, gap, .. }: &StoredGap) -> String {
    let alter = format!("ALTER SINK {sink}");
    match gap.kind.as_str() {
        kinds::COERCED_VALUES => format!(
            "Correct the values at the source or in a view, or accept the difference, and run: {alter} \
             ACKNOWLEDGE GAP '{id}';"
        ),
        _ if appends => format!(
            "An appended table is not written again. To accept the difference, run: {alter} \
             ACKNOWLEDGE GAP '{id}';"
        ),
        kinds::ROUNDED_VALUES => format!("Widen the column, and run: {alter} REPAIR;"),
        _ => format!("To make the table equal to the topic, run: {alter} REPAIR;"),
    }
}
