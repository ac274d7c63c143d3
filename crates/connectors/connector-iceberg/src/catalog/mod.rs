//! The catalog that holds the current metadata of a sink's tables.

mod own;
mod rest;

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::Context;
use headwater_connector_api::catalog::Catalog as Store;
use headwater_iceberg::claim::Claimant;
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::request::Request;

use crate::settings::{CatalogType, Settings};
use crate::storage::Storage;
pub(crate) use own::OwnCatalog;
use rest::RestCatalog;

pub(crate) struct Catalog {
    pub settings: Settings,
    pub context: Context,
    /// The worker's catalog, which also has the receipts of tables in a REST catalog.
    pub store: Arc<dyn Store>,
    cluster_id: String,
    pub kind: Kind,
}

pub(crate) enum Kind {
    Own(OwnCatalog),
    Rest(Box<RestCatalog>),
}

/// A table as the catalog has it.
pub(crate) struct Loaded {
    pub metadata: Metadata,
    pub storage: Arc<Storage>,
    /// The topics whose ACLs guard the table in the worker's catalog.
    pub topics: BTreeSet<String>,
    /// `None` for a REST catalog.
    pub pointer: Option<own::Pointer>,
}

impl Catalog {
    pub(crate) async fn connect(properties: &Properties, context: &Context) -> Result<Arc<Self>> {
        let settings = Settings::parse(properties, context)?;
        let store = context.catalog();
        let store = store.ok_or_else(|| ConnectError::retriable("The worker has not started."))?;
        let cluster_id = store.cluster_id().await?;

        let kind = match settings.config.catalog.kind {
            CatalogType::Headwater => {
                Kind::Own(OwnCatalog::new(Arc::clone(&store), &settings, context)?)
            }
            CatalogType::Rest => Kind::Rest(RestCatalog::connect(&settings, context).await?.into()),
        };
        Ok(Arc::new(Self { settings, context: context.clone(), store, cluster_id, kind }))
    }

    pub(crate) fn claimant(&self) -> Claimant<'_> {
        Claimant {
            cluster_id: &self.cluster_id,
            adoption: self.settings.config.adoption.as_deref(),
        }
    }

    pub(crate) async fn load(&self, name: &str) -> Result<Option<Loaded>> {
        match &self.kind {
            Kind::Own(own) => own.load(name).await,
            Kind::Rest(rest) => {
                let Some((metadata, vended)) = rest.load(name).await? else { return Ok(None) };
                let storage = Arc::new(Storage::new(&self.settings, &vended, &self.context));
                Ok(Some(Loaded { metadata, storage, topics: BTreeSet::new(), pointer: None }))
            }
        }
    }

    /// Creates a table with the schema, spec and properties of `draft`, unless it exists by now.
    pub(crate) async fn create(&self, name: &str, draft: Metadata, topic: &str) -> Result<()> {
        tracing::info!(table = name, "creating an Iceberg table");
        match &self.kind {
            Kind::Own(own) => own.create(name, draft, topic, &self.settings.writer).await,
            Kind::Rest(rest) => rest.create(name, &draft, (&self.settings, &self.context)).await,
        }
    }

    /// Applies a request to `table`. Returns false after a conflict, which leaves it as it was.
    pub(crate) async fn commit(
        &self,
        name: &str,
        table: &mut Loaded,
        request: &Request,
    ) -> Result<bool> {
        match &self.kind {
            Kind::Own(own) => own.commit(name, table, request, &self.settings.writer).await,
            Kind::Rest(rest) => {
                let Some(metadata) = rest.commit(name, request).await? else { return Ok(false) };
                table.metadata = metadata;
                Ok(true)
            }
        }
    }
}
