//! One Iceberg table, and the sink's claim on it.

mod deletes;
mod manifests;
mod output;
mod snapshot;

use std::sync::Arc;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::catalog::ADOPTION;
use headwater_connector_api::now_ms;
use headwater_connector_api::provisioning::FOREIGN_TABLE;
use headwater_iceberg::claim::{self, Claim, Standing};
use headwater_iceberg::evolution::new_schema;
use headwater_iceberg::maintenance::MAX_SNAPSHOT_AGE;
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::partition::Spec;
use headwater_iceberg::request::Request;
use headwater_iceberg::schema::Field;

use crate::catalog::{Catalog, Kind, Loaded};
use crate::input::{self, SinkInput};
use crate::location::require_storage;
use crate::settings::Maintained;
use crate::{fatal, gaps, random};
pub(crate) use deletes::{Deletes, LiveRows};
pub(crate) use output::Output;

/// Each commit rewrites the list of all snapshots, so that is kept shorter than Iceberg's five days.
const SNAPSHOT_AGE_MS: &str = "21600000";
/// The properties of a new table.
const DEFAULT_PROPERTIES: [(&str, &str); 3] = [
    ("write.parquet.compression-codec", "zstd"),
    ("write.metadata.delete-after-commit.enabled", "true"),
    ("write.metadata.previous-versions-max", "20"),
];

pub(crate) struct Table {
    pub name: String,
    pub catalog: Arc<Catalog>,
    pub loaded: Loaded,
    /// It is empty until [`Self::claim`] has succeeded.
    pub claim: Claim,
    cache: manifests::Cache,
}

pub(crate) fn missing(name: &str) -> ConnectError {
    ConnectError::config(format!(
        "The table {name} does not exist. Create it, or set iceberg.tables.auto-create-enabled."
    ))
}

pub(crate) fn changed_meanwhile(name: &str) -> ConnectError {
    ConnectError::retriable(format!(
        "Another writer has changed the table {name}, so the task reads its last records again."
    ))
}

impl Table {
    /// Loads a table for reading.
    pub(crate) async fn load(catalog: &Arc<Catalog>, name: &str) -> Result<Option<Self>> {
        Ok(catalog.load(name).await?.map(|loaded| Self {
            name: name.to_owned(),
            catalog: Arc::clone(catalog),
            loaded,
            claim: Claim::default(),
            cache: manifests::Cache::default(),
        }))
    }

    /// Loads a table for writing.
    pub(crate) async fn open(catalog: &Arc<Catalog>, name: &str) -> Result<Option<Self>> {
        let Some(mut table) = Self::load(catalog, name).await? else { return Ok(None) };
        table.claim().await?;
        Ok(Some(table))
    }

    /// The metadata of a new table, without its UUID and location.
    pub(crate) fn draft(catalog: &Catalog, name: &str, fields: &[Field]) -> Result<Metadata> {
        let settings = &catalog.settings;
        let schema = new_schema(fields);
        let spec = Spec::parse(settings.partition_by(name), &schema).map_err(fatal)?;
        let mut draft = Metadata::new(String::new(), String::new(), schema, spec);

        let claim = Claim::default().renewed(catalog.claimant(), random());
        let properties = &mut draft.properties;
        properties.extend(DEFAULT_PROPERTIES.map(|(name, value)| (name.into(), value.into())));
        // S3 Tables expires no snapshot of a table with this property.
        if settings.maintained() != Maintained::None {
            properties.insert(MAX_SNAPSHOT_AGE.to_owned(), SNAPSHOT_AGE_MS.to_owned());
        }
        properties.extend(settings.config.table_properties.clone());
        if let Some(input) = SinkInput::of_sink(settings) {
            properties.insert(input::PROPERTY.to_owned(), input.to_json());
        }
        if settings.config.keeps_history() {
            properties.insert(input::HISTORY_START.to_owned(), now_ms().to_string());
        }
        properties.insert(claim::OWNER.to_owned(), settings.writer.clone());
        properties.insert(Claim::property_name(&settings.writer), claim.to_json());
        Ok(draft)
    }

    pub(crate) async fn create(
        catalog: &Arc<Catalog>,
        name: &str,
        fields: &[Field],
        topic: &str,
    ) -> Result<Self> {
        catalog.create(name, Self::draft(catalog, name, fields)?, topic).await?;

        // A REST catalog assigns the field ids.
        let table = Self::open(catalog, name).await?.ok_or_else(|| changed_meanwhile(name))?;
        let is_new = table.is_owned() && table.metadata().snapshots.is_empty();
        if let (Err(error), Kind::Rest(rest), true) =
            (table.require_storage(), &catalog.kind, is_new)
        {
            rest.remove(name).await?;
            return Err(error);
        }
        Ok(table)
    }

    pub(crate) fn require_storage(&self) -> Result<()> {
        require_storage(&self.name, &self.metadata().location, &self.catalog.context)
    }

    pub(crate) fn metadata(&self) -> &Metadata {
        &self.loaded.metadata
    }

    pub(crate) fn writer(&self) -> &str {
        &self.catalog.settings.writer
    }

    pub(crate) fn is_owned(&self) -> bool {
        self.metadata().properties.get(claim::OWNER).is_some_and(|owner| owner == self.writer())
    }

    /// A plain connector may write a table that a user has created in a REST catalog.
    pub(crate) fn require_access(&self) -> Result<()> {
        let needs_ownership =
            self.loaded.pointer.is_some() || self.catalog.settings.declared.is_some();
        if self.is_owned() || !needs_ownership {
            return Ok(());
        }
        Err(ConnectError::config(format!(
            "The table {} {FOREIGN_TABLE}. Give the sink another table.",
            self.name
        )))
    }

    /// Fails unless this copy of the sink may write the table, and records its claim if that is new.
    async fn claim(&mut self) -> Result<()> {
        self.require_access()?;
        let catalog = Arc::clone(&self.catalog);
        let claim = Claim::of_table(self.metadata(), self.writer()).map_err(fatal)?;
        let is_behind = self.loaded.pointer.as_ref().is_some_and(|it| it.is_catalog_behind());

        let standing = Claim::standing(claim.as_ref(), catalog.claimant(), is_behind);
        let mut claim = claim.unwrap_or_default();
        match (standing, &catalog.kind) {
            (Standing::Stale, _) => return Err(self.stale()),
            (Standing::Holder, Kind::Own(own)) => own.publish(&mut self.loaded).await?,
            (Standing::Holder, Kind::Rest(_)) => {}
            (Standing::Newcomer, _) => {
                claim = claim.renewed(catalog.claimant(), random());
                self.loaded.topics.extend(catalog.settings.config.topics.iter().cloned());
                let name = Claim::property_name(self.writer());
                if !self
                    .send(Request::on(self.metadata()).set_property(name, claim.to_json()))
                    .await?
                {
                    return Err(changed_meanwhile(&self.name));
                }
            }
        }
        self.claim = claim;
        Ok(())
    }

    fn stale(&self) -> ConnectError {
        let remedy = match self.catalog.settings.declared {
            Some(_) => format!("run: ALTER SINK {} ADOPT", self.catalog.context.connector_name()),
            None => format!("set {ADOPTION} to a new text"),
        };
        ConnectError::fatal(format!(
            "Another copy of this sink has written the table {}, as after a restore or a \
             switch-over, so this one writes and deletes nothing. When no other copy runs, {remedy}.",
            self.name
        ))
    }

    /// Adds the remedy to the error of a commit rule.
    pub(crate) fn explain(&self, error: headwater_iceberg::Error) -> ConnectError {
        let headwater_iceberg::Error::RolledBack(property) = &error else { return fatal(error) };
        let Catalog { settings, context, .. } = &*self.catalog;
        let remedy = match (&settings.declared, settings.config.upserts) {
            (Some(_), true) => format!("run: ALTER SINK {} REPAIR;", context.connector_name()),
            (Some(_), false) => format!(
                "drop the sink, remove the table property {property}, and create the sink again."
            ),
            (None, _) => format!(
                "stop the connector, reset its offsets, and remove the table property {property}."
            ),
        };
        ConnectError::fatal(format!("{}: {error} To write them again, {remedy}", self.name))
    }

    /// Loads the table again, and confirms the claim.
    pub(crate) async fn refresh(&mut self) -> Result<()> {
        let loaded = self.catalog.load(&self.name).await?;
        let Some(mut loaded) =
            loaded.filter(|it| it.metadata.table_uuid == self.metadata().table_uuid)
        else {
            // A table without a snapshot had nothing to lose.
            if self.metadata().current_snapshot_id.is_some() {
                self.catalog.context.report_gap(gaps::lost_rows(&self.name));
            }
            return Err(changed_meanwhile(&self.name));
        };

        // The former client has open connections, and credentials that it renews by itself.
        if loaded.storage.has_access_of(&self.loaded.storage) {
            loaded.storage = Arc::clone(&self.loaded.storage);
        }
        loaded.topics.append(&mut self.loaded.topics);
        self.loaded = loaded;
        self.claim().await
    }

    /// Sends a commit request. Returns false after a conflict.
    pub(crate) async fn send(&mut self, request: Request) -> Result<bool> {
        self.catalog.commit(&self.name, &mut self.loaded, &request).await
    }

    /// The URL of a new file in `directory`. Its name has the sink's mark.
    fn new_file(&self, directory: &str, prefix: &str, suffix: &str) -> String {
        let location = self.metadata().location.trim_end_matches('/');
        format!("{location}/{directory}/{prefix}{}{suffix}", self.claim.file_uuid(random()))
    }
}
