//! Reports the changes of a polled table after which its topic differs from it. A poll reads only
//! the rows after its position, so it cannot repair them.

use std::collections::BTreeMap;

use headwater_change_events::fingerprints::representation;
use headwater_change_events::gaps::{ColumnChange, altered};
use headwater_connect_data::{Result, Schema};
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use headwater_connector_api::{Context, Fields, SourceOffsets};
use headwater_database::{Connection, TableName};

use super::bounds::{Order, Position};
use super::settings::Settings;
use super::tables::{Subject, selected};

/// The source offset field with a JSON object of the columns and their representations.
const COLUMNS: &str = "headwater_columns";

const READ_AGAIN: &str = "To read all rows again, stop the connector and reset its offsets.";

/// What the earlier polls of one table or query have seen.
pub(super) struct Migrations {
    subject: Subject,
    /// The representation of each column in the latest records; empty if that is not known.
    columns: BTreeMap<String, String>,
    /// The end of the table at the last poll, if it was before the poller's position.
    shortened_end: Option<Position>,
}

impl Migrations {
    pub(super) fn new(subject: Subject, offset: Option<&Fields>) -> Self {
        let stored = offset.and_then(|offset| serde_json::from_str(offset.text(COLUMNS)?).ok());
        Self { subject, columns: stored.unwrap_or_default(), shortened_end: None }
    }

    pub(super) fn add_to_offset(&self, offset: Fields) -> Fields {
        offset.with(COLUMNS, serde_json::json!(self.columns).to_string())
    }

    /// Reports the columns in which the rows up to `last` have values that their records lack.
    pub(super) async fn check_columns(
        &mut self,
        connection: &mut Connection,
        schema: &Schema,
        (order, last): (&Order, Position),
        context: &Context,
    ) -> Result<()> {
        let fields = schema.fields().iter();
        let columns = fields.map(|field| (field.name.to_string(), representation(&field.schema)));
        let former = std::mem::replace(&mut self.columns, columns.collect());
        let Some(is_read) = order.up_to(last).filter(|_| !former.is_empty()) else {
            return Ok(());
        };

        let dialect = connection.dialect();
        let relation = self.subject.relation(dialect);
        let mut changes = Vec::new();
        for (name, _) in self.columns.iter().filter(|(name, new)| former.get(*name) != Some(new)) {
            let column = dialect.quote(name);
            let sql = format!(
                "SELECT 1 FROM {relation} WHERE {is_read} AND {column} IS NOT NULL LIMIT 1"
            );
            if !connection.query(&sql).await?.is_empty() {
                changes.push(match former.contains_key(name) {
                    true => ColumnChange::Converted(name.clone()),
                    false => ColumnChange::Filled(name.clone()),
                });
            }
        }

        if !changes.is_empty() {
            let mut gap = altered(&self.subject, &changes).repaired_by(Repair::Manual);
            gap.subject = gap_subject(&self.subject);
            context.report_gap(gap.at(last.to_offset()).with_remedy(READ_AGAIN));
        }
        Ok(())
    }

    /// Reports new rows with ids up to `last`, as after TRUNCATE. A table that ends before `last`
    /// does not prove that, because its newest rows may have been deleted. Its growth does.
    pub(super) async fn check_ids(
        &mut self,
        connection: &mut Connection,
        (order, last): (&Order, Position),
        end: Position,
        context: &Context,
    ) -> Result<()> {
        let subject = &self.subject;
        let former_end = self.shortened_end.take();
        self.shortened_end = (end.id < last.id).then_some(end);
        if end.id < last.id && end.id.is_some() {
            context.warn(format!(
                "The largest id of {subject} is below the offset. Unless its newest rows were \
                 deleted, it uses ids again, and those rows are not read."
            ));
        }

        let Some(former_end) = former_end.filter(|former| end.id > former.id) else {
            return Ok(());
        };
        let (relation, condition) =
            (subject.relation(connection.dialect()), order.condition(former_end, last));
        let sql = format!("SELECT 1 FROM {relation} WHERE {condition} LIMIT 1");
        if !connection.query(&sql).await?.is_empty() {
            let cause = format!(
                "New rows of {subject} have ids that the connector has passed, as after TRUNCATE, \
                 so they are not read."
            );
            let gap = Gap::new(gap_subject(subject), kinds::REUSED_IDS, cause);
            context.report_gap(gap.at(last.to_offset()).with_remedy(READ_AGAIN));
        }
        Ok(())
    }
}

fn gap_subject(subject: &Subject) -> GapSubject {
    match subject {
        Subject::Table(name) => GapSubject::Table(name.to_string()),
        Subject::Query(_) => GapSubject::Connector,
    }
}

/// The gap of a table that was read up to `last`, and no longer exists.
pub(super) fn removed(subject: &Subject, last: Position) -> Gap {
    let cause = format!(
        "Polls of {subject} have ended, because it was dropped or renamed. Its topic keeps its \
         rows, and gets no more."
    );
    Gap::new(gap_subject(subject), kinds::REMOVED, cause)
        .at(last.to_offset())
        .with_remedy("If it was renamed, make sure that the connector polls the new name.")
}

/// Reports the selected tables that have an offset, and were removed while no task polled them.
pub(super) async fn report_removed_tables(
    connection: &mut Connection,
    offsets: &SourceOffsets,
    settings: &Settings,
    context: &Context,
) -> Result<()> {
    let dialect = connection.dialect();
    let stored = offsets.iter().filter_map(|(partition, _)| partition.text("table"));
    let names = stored.filter_map(|name| TableName::parse(name, dialect).ok()).collect();

    for name in selected(names, dialect, settings)? {
        if connection.table(&name).await?.is_none() {
            let subject = Subject::Table(name);
            if let Some(offset) = offsets.get(&subject.partition()) {
                context.report_gap(removed(&subject, Position::from_offset(offset)));
            }
        }
    }
    Ok(())
}
