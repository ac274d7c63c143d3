//! Checks the destination of CREATE SINK, and creates, resets and drops its table.

use std::sync::Arc;

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::provisioning::{Inspection, Provisioner, TableName, properties};
use headwater_connector_api::{Context, async_trait};
use headwater_iceberg::change::Change;
use headwater_iceberg::commit::{Batch, Offsets};
use headwater_iceberg::evolution::{Rules, evolve, holds};
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::partition::Spec;
use headwater_iceberg::request::Request;
use headwater_iceberg::schema::{Field, Schema};

use crate::catalog::{Catalog, Kind};
use crate::fatal;
use crate::input::{self, SinkInput};
use crate::receipt::Receipt;
use crate::records::{added_columns, decimal_refusal, declared_fields};
use crate::settings::{Settings, TABLES};
use crate::table::{Table, changed_meanwhile};
use crate::url::{PASSWORD, URL};

/// The namespace of a table whose name has none.
const DEFAULT_NAMESPACE: &str = "public";

pub(crate) struct TableProvisioner;

/// The catalog, the name of the sink's table, and its declared fields.
async fn connect(
    properties: &Properties,
    context: &Context,
) -> Result<(Arc<Catalog>, String, Vec<Field>)> {
    let catalog = Catalog::connect(properties, context).await?;
    let Settings { tables, declared: Some(columns), config, .. } = &catalog.settings else {
        return Err(ConnectError::config("headwater.owner needs headwater.table.columns."));
    };
    let [name] = &tables[..] else { return Err(ConnectError::config("A sink writes one table.")) };

    let (name, fields) = (name.clone(), declared_fields(columns, added_columns(config))?);
    Ok((catalog, name, fields))
}

/// The table's schema with all the declared fields, and its last field id.
fn widened(table: &Metadata, fields: &[Field]) -> (Schema, i32) {
    let mut last_column_id = table.last_column_id;
    (evolve(table.schema(), fields, Rules::default(), &mut last_column_id), last_column_id)
}

#[async_trait]
impl Provisioner for TableProvisioner {
    fn schemes(&self) -> &'static [&'static str] {
        &["iceberg", "iceberg+http", "iceberg+https"]
    }

    fn connection_settings(&self) -> [&'static str; 2] {
        [URL, PASSWORD]
    }

    fn writes_lake_tables(&self) -> bool {
        true
    }

    fn settings(&self, _owner: &str) -> Properties {
        properties([
            // The worker validates the settings before `inspect` names the table.
            (TABLES, "public.unnamed"),
            ("iceberg.tables.replace-null-with-default", "false"),
        ])
    }

    async fn inspect(
        &self,
        properties: &Properties,
        tables: &[TableName],
        context: &Context,
    ) -> Result<Inspection> {
        let TableName { schema, name } = TableName::of_sink(tables)?;
        if name.contains(['.', ',']) || schema.as_ref().is_some_and(|it| it.contains(',')) {
            return Err(ConnectError::config("The name of an Iceberg table cannot have . or ,"));
        }

        let mut found = Inspection::default();
        found.set(TABLES, format!("{}.{name}", schema.as_deref().unwrap_or(DEFAULT_NAMESPACE)));
        let properties = properties.clone().into_iter().chain(found.settings.clone()).collect();
        let (catalog, name, fields) = connect(&properties, context).await?;

        let columns = catalog.settings.declared.iter().flatten();
        found.refusals.extend(columns.filter_map(decimal_refusal));
        match Table::load(&catalog, &name).await? {
            Some(table) => check_existing(&table, &fields, &mut found)?,
            None => drop(Table::draft(&catalog, &name, &fields)?),
        }
        Ok(found)
    }

    async fn require_table(&self, properties: &Properties, context: &Context) -> Result<()> {
        let (catalog, name, _) = connect(properties, context).await?;
        let lacks = || ConnectError::config(format!("That catalog lacks the sink's table {name}."));
        Table::load(&catalog, &name).await?.ok_or_else(lacks)?.require_access()
    }

    async fn prepare(
        &self,
        properties: &Properties,
        has_offsets: bool,
        context: &Context,
    ) -> Result<()> {
        let (catalog, name, fields) = connect(properties, context).await?;
        let config = &catalog.settings.config;
        // The repair of a table or a view leaves no loss. A stream's records can have expired.
        if !has_offsets && config.upserts {
            Receipt::remove(&catalog, &name).await?;
        }

        let Some(mut table) = Table::open(&catalog, &name).await? else {
            if has_offsets {
                return Err(ConnectError::fatal(format!(
                    "The table {name} was dropped or renamed. To write it again, drop the sink, and \
                     create it again."
                )));
            }
            let topic = config.topics.first().map_or("", String::as_str);
            return Table::create(&catalog, &name, &fields, topic).await.map(drop);
        };

        let input = SinkInput::of_sink(&catalog.settings);
        if let Some(input) =
            input.filter(|it| SinkInput::of_table(table.metadata()).as_ref() != Some(it))
        {
            let request = Request::on(table.metadata());
            if !table
                .send(request.set_property(input::PROPERTY.to_owned(), input.to_json()))
                .await?
            {
                return Err(changed_meanwhile(&name));
            }
        }

        let (base, (schema, last_column_id)) =
            (table.metadata(), widened(table.metadata(), &fields));
        if config.follows_migrations || schema.fields == base.schema().fields {
            return Ok(());
        }
        let request = Request::on(base).set_schema(base, &schema, last_column_id);
        if table.send(request).await? { Ok(()) } else { Err(changed_meanwhile(&name)) }
    }

    /// The table of a stream is never emptied: it can have rows whose records have expired, and its
    /// own offsets keep the others from being repeated.
    async fn has_rows(&self, properties: &Properties, context: &Context) -> Result<bool> {
        let (catalog, name, _) = connect(properties, context).await?;
        let Some(table) = Table::load(&catalog, &name).await? else { return Ok(false) };
        let offsets = Offsets::of_table(table.metadata(), table.writer());
        Ok(catalog.settings.config.upserts && offsets != Ok(Offsets::default()))
    }

    /// Only removes the table's offsets. The task's first commit then replaces all rows, so readers
    /// keep the former ones until the new ones are complete.
    async fn delete_rows(&self, properties: &Properties, context: &Context) -> Result<()> {
        let (catalog, name, _) = connect(properties, context).await?;
        let mut table =
            Table::open(&catalog, &name).await?.ok_or_else(|| changed_meanwhile(&name))?;

        let base = table.metadata().clone();
        let batch = Batch::without_offsets(&base, table.writer());
        match table.commit(&Change::default(), &batch, (base.schema(), base.last_column_id)).await?
        {
            true => Ok(()),
            false => Err(changed_meanwhile(&name)),
        }
    }

    async fn remove(&self, properties: &Properties, context: &Context) -> Result<()> {
        let (catalog, name, _) = connect(properties, context).await?;
        if let Kind::Own(own) = &catalog.kind {
            own.forget_if_deleted(&name, &catalog.settings.writer).await?;
        }

        match (&catalog.kind, Table::open(&catalog, &name).await?) {
            (_, None) => {}
            (Kind::Rest(rest), Some(table)) => {
                // The files go last, because the catalog may also refuse to drop the table.
                if !rest.remove(&name).await? && table.require_storage().is_ok() {
                    delete_files(&table).await.map_err(|error| {
                        let location = &table.metadata().location;
                        ConnectError::fatal(format!(
                            "The table {name} is dropped, but files remain at {location}. {error}"
                        ))
                    })?;
                }
            }
            (Kind::Own(own), Some(table)) => {
                delete_files(&table).await?;
                own.remove(&name, &table.loaded).await?;
            }
        }
        Receipt::remove(&catalog, &name).await
    }
}

/// Checks the table of this sink, or of a dropped one to which it returns.
fn check_existing(table: &Table, fields: &[Field], found: &mut Inspection) -> Result<()> {
    if let Err(error) = table.require_access().and_then(|()| table.require_storage()) {
        found.refusals.push(error.message().to_owned());
        return Ok(());
    }

    let (name, metadata, settings) = (&table.name, table.metadata(), &table.catalog.settings);
    if let Some(reason) = other_input(table, fields, &mut found.notes) {
        found.refusals.push(format!("The table {name} {reason}. Give the sink another table."));
        return Ok(());
    }

    // The table of a stream can have rows that its topic no longer has.
    let remedy = match settings.config.appends {
        true => "Give the sink a new table, which gets every record that the topic still has.",
        false => "Drop the sink with DELETE TABLE and create it again, or use another table.",
    };
    let (schema, _) = widened(metadata, fields);
    for Field { name: column, ty, .. } in
        fields.iter().filter(|_| !settings.config.follows_migrations)
    {
        if let Some(stored) = schema.named(column).filter(|stored| !holds(&stored.ty, ty)) {
            let stored = &stored.ty;
            found.refusals.push(format!("Iceberg cannot change the column {column} of {name} from {stored} to {ty}. {remedy}"));
        }
    }

    let terms =
        |spec: &Spec| Vec::from_iter(spec.fields.iter().map(|it| (it.source_id, it.transform)));
    let wanted = Spec::parse(settings.partition_by(name), &schema).map_err(fatal)?;
    if !wanted.fields.is_empty()
        && terms(&wanted) != terms(metadata.spec(metadata.default_spec_id).map_err(fatal)?)
    {
        found.refusals.push(format!("The table {name} has another partitioning. {remedy}"));
    }
    Ok(())
}

/// Why the sink's input is not that of the table. A table or a view may replace the rows of another
/// one if it has the same key and all its columns, which `notes` then says.
fn other_input(table: &Table, fields: &[Field], notes: &mut Vec<String>) -> Option<String> {
    let (metadata, settings) = (table.metadata(), &table.catalog.settings);
    let Some(former) = SinkInput::of_table(metadata) else {
        return Some(format!("lacks the property {}, which names its input", input::PROPERTY));
    };
    let input = SinkInput::of_sink(settings)?;
    let (topic, is_same_topic) = (&former.topic, former.topic == input.topic);

    match (&former.key, &input.key) {
        (None, None) if is_same_topic && former.is_history == input.is_history => None,
        _ if former.is_history => Some(format!("has the history of a table on the topic {topic}")),
        (None, _) => Some(format!("has the records of a stream on the topic {topic}")),
        (Some(_), None) => Some(format!("has the rows of a table or a view on the topic {topic}")),
        // A migration can have changed the key since it was recorded.
        _ if is_same_topic && settings.config.follows_migrations => None,
        (Some(key), Some(new)) if key != new => {
            Some(format!("has the key ({}) instead of ({})", key.join(", "), new.join(", ")))
        }
        _ if is_same_topic => None,
        _ => {
            let mut columns = metadata.schema().fields.iter().map(|column| &column.name);
            if let Some(column) = columns.find(|name| fields.iter().all(|it| it.name != **name)) {
                return Some(format!(
                    "has the rows of the topic {topic}, whose column {column} this input lacks"
                ));
            }
            notes.push(format!(
                "The table {} has the rows of the topic {topic}. The sink replaces all of them.",
                table.name
            ));
            None
        }
    }
}

/// Deletes the sink's files, except the current metadata, with which the removal can be repeated.
async fn delete_files(table: &Table) -> Result<()> {
    let (metadata, storage) = (table.metadata(), &table.loaded.storage);
    let current = table.loaded.pointer.as_ref().map(|pointer| &pointer.file);
    for directory in ["data", "metadata"] {
        let mut listing = storage.list(&format!("{}/{directory}", metadata.location))?;
        while let Some(page) = listing.next_page().await? {
            for (url, _) in page {
                if table.claim.has_written(metadata, &url) && Some(&url) != current {
                    storage.delete(&url).await?;
                }
            }
        }
    }
    Ok(())
}
