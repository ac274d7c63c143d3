//! Reads collections in the order of `_id`, so that a restarted task continues where it was.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_connect_data::{Record, Result};
use headwater_connector_api::Progress;
use mongodb::Client;
use mongodb::bson::{Document, RawDocumentBuf, cstr, doc};
use mongodb::error::Error;

use super::Format;
use super::cursor::{BATCH_SIZE, Cursor, POLL_BYTES};
use super::position::SnapshotPosition;
use super::stream::Scope;
use crate::connection::{Namespace, classify, invalid_bson};

const INTERNAL_DATABASES: [&str; 3] = ["admin", "config", "local"];

/// The sort key that snapshots collections in the same order as Debezium.
fn order(namespace: &Namespace) -> (&str, &str) {
    (&namespace.collection, &namespace.database)
}

pub struct Snapshot {
    /// The collections that are not yet opened, each with its pipeline.
    remaining: VecDeque<(Namespace, Vec<Document>)>,
    current: Option<(Arc<Namespace>, Cursor)>,
    /// The most recently read document, which is held back until it is known whether it is the last
    /// one.
    held: Option<(Arc<Namespace>, RawDocumentBuf)>,
    read_concern: Document,
    /// The snapshot's position; `None` once the snapshot is complete.
    pub position: Option<SnapshotPosition>,
    pub progress: Option<Progress>,
}

impl Snapshot {
    /// Starts a snapshot. The change stream's position must have been taken before.
    pub async fn start(
        client: &Client,
        scope: &Scope,
        format: &dyn Format,
        position: SnapshotPosition,
    ) -> Result<Self> {
        let mut namespaces =
            list_collections(client, scope, format).await.map_err(|error| classify(&error))?;
        namespaces.retain(|it| {
            position.collection.as_ref().is_none_or(|first| order(it) >= order(first))
        });
        namespaces.sort_by(|left, right| order(left).cmp(&order(right)));

        let mut remaining = VecDeque::new();
        for namespace in namespaces {
            let Some(stages) = format.snapshot_stages(&namespace) else { continue };

            let mut pipeline = Vec::new();
            if let Some(last) =
                position.last.as_ref().filter(|_| position.collection.as_ref() == Some(&namespace))
            {
                let id = Document::try_from(last).map_err(invalid_bson)?.remove("_id");
                // Resume after the last `_id` with `$expr`, whose `$gt` also compares values of
                // different BSON types, unlike the query operator.
                pipeline
                    .push(doc! { "$match": { "$expr": { "$gt": ["$_id", { "$literal": id }] } } });
            }
            pipeline.push(doc! { "$sort": { "_id": 1 } });
            pipeline.extend(stages);

            remaining.push_back((namespace, pipeline));
        }

        let read_concern = read_concern(client).await.map_err(|error| classify(&error))?;
        Ok(Self {
            remaining,
            current: None,
            held: None,
            read_concern,
            position: Some(position),
            progress: None,
        })
    }

    pub async fn poll(
        &mut self,
        client: &Client,
        format: &mut dyn Format,
        out: &mut Vec<Record>,
    ) -> Result<()> {
        if self.current.as_ref().is_none_or(|(_, cursor)| cursor.is_exhausted) {
            self.open_next(client).await.map_err(|error| classify(&error))?;
        }

        let Some((namespace, cursor)) = &mut self.current else {
            if let Some((namespace, document)) = self.held.take() {
                format.read(&namespace, &document, true, out)?;
            }
            (self.position, self.progress) = (None, None);
            return Ok(());
        };
        cursor.fill().await.map_err(|error| classify(&error))?;

        let mut bytes = 0;
        let mut count = 0;
        let mut last = None;
        while bytes < POLL_BYTES
            && let Some(document) = cursor.documents.pop_front()
        {
            (bytes, count) = (bytes + document.as_bytes().len(), count + 1);
            last = self.held.replace((namespace.clone(), document));
            if let Some((namespace, document)) = &last {
                format.read(namespace, document, false, out)?;
            }
        }

        if let Some(progress) = &mut self.progress {
            progress.done += count;
        }
        if let Some((namespace, document)) = last {
            let last = format
                .snapshot_id(&document)
                .map(|id| RawDocumentBuf::from_iter([(cstr!("_id"), id)]));
            self.position =
                Some(SnapshotPosition { collection: Some(Arc::unwrap_or_clone(namespace)), last });
        }
        Ok(())
    }

    async fn open_next(&mut self, client: &Client) -> Result<(), Error> {
        self.current = None;
        let Some((namespace, pipeline)) = self.remaining.pop_front() else { return Ok(()) };
        let database = client.database(&namespace.database);
        let count = database.run_command(doc! { "count": &namespace.collection }).await.ok();
        let total =
            count.and_then(|count| count.get_i64("n").or(count.get_i32("n").map(i64::from)).ok());
        self.progress = Some(Progress {
            description: format!("snapshot of {namespace}"),
            done: 0,
            total: total.map(i64::unsigned_abs),
        });
        let command = doc! {
            "aggregate": &namespace.collection,
            "pipeline": pipeline,
            "cursor": { "batchSize": BATCH_SIZE },
            "allowDiskUse": true,
            "readConcern": &self.read_concern,
        };
        self.current = Some((Arc::new(namespace), Cursor::open(&database, command, false).await?));
        Ok(())
    }
}

/// The MongoDB read concern for snapshots: reads return only majority-committed data and include
/// all writes before the change stream's position, even on a secondary.
async fn read_concern(client: &Client) -> Result<Document, Error> {
    let response = client.database("admin").run_command(doc! { "ping": 1 }).await?;
    let now = response.get_document("$clusterTime")?.get_timestamp("clusterTime")?;
    Ok(doc! { "level": "majority", "afterClusterTime": now })
}

/// Lists the collections to snapshot, except views and time series, which have no change streams.
async fn list_collections(
    client: &Client,
    scope: &Scope,
    format: &dyn Format,
) -> Result<Vec<Namespace>, Error> {
    let mut databases = match scope {
        Scope::Collection(namespace) => return Ok(vec![namespace.clone()]),
        Scope::Database(database) => vec![database.clone()],
        Scope::Deployment => client.list_database_names().await?,
    };
    databases.retain(|name| {
        !INTERNAL_DATABASES.contains(&name.as_str()) && format.includes_database(name)
    });
    let mut namespaces = Vec::new();
    for database in databases {
        let handle = client.database(&database);
        let names = handle
            .list_collection_names()
            .filter(doc! { "type": "collection" })
            .authorized_collections(true)
            .await?;
        let names = names.into_iter().filter(|name| !name.starts_with("system."));
        namespaces.extend(names.map(|name| Namespace::new(&database, name)));
    }
    Ok(namespaces)
}
