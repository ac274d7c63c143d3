//! Reports the tables that are gone from their names, and those that take such a name later.

use headwater_change_events::gaps;
use headwater_connect_data::Result;
use headwater_connector_api::tables::RENAMED;

use super::report;
use crate::catalog::TableId;
use crate::origins::is_shadow_table;
use crate::session::Session;

/// Reports that no table has the name `id` any more. `present` is the same table, if it still
/// exists and is delivered.
pub async fn report_absence(
    id: &TableId,
    present: Option<&TableId>,
    session: &mut Session,
) -> Result<()> {
    let settings = &session.settings;
    // A table of SQL goes on reading the former topic, so no repair may end its gap.
    let present = present.filter(|_| !settings.common.is_owned);
    let Some(present) = present.filter(|it| settings.captures(it) && !is_shadow_table(it)) else {
        return report(gaps::removed(id), session).await;
    };

    let [old, new] = [id, present].map(|it| (it.to_string(), settings.topic(it)));
    let gap = gaps::renamed((&old.0, &old.1), (&new.0, &new.1));

    // An automatic repair can end the gap before anyone sees it, and cannot know who queries a copy.
    session.context.warn(gap.cause.as_str());
    report(gap, session).await
}

/// Reports a table whose topic has the rows of a renamed one. The publication's check remembers only
/// a few former names.
pub async fn report_reused_topic(id: &TableId, session: &mut Session) -> Result<()> {
    let topic = session.settings.topic(id);
    let known = session.context.gaps();
    if !known.iter().any(|it| it.gap.kind == RENAMED && it.gap.subject.name() == topic) {
        return Ok(());
    }

    let cause = format!("The topic of {id} has the rows of an earlier table with that name.");
    report(gaps::removed_rows(id, cause), session).await
}
