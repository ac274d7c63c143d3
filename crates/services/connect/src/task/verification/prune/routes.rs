//! Finds the sink's table for each captured table, and everything else that may write to it.

use std::sync::Arc;

use headwater_connect_data::change_event::envelope;
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{
    ConnectError, Record, Result, SchemaAndValue, SchemaBuilder, Struct, Value,
};
use headwater_connector_api::Plugin;
use headwater_connector_api::destination::{DestinationTable, Pruner};
use headwater_connector_api::tables::CapturedTable;

use crate::config::ConnectorConfig;
use crate::consumers::subscribes;
use crate::pipeline::{Pipeline, ReadBack};
use crate::task::verification::commits;
use crate::worker::Worker;

/// The way of a source's events to one sink.
pub(super) struct Delivery {
    source: Pipeline,
    transforms: TransformChain,
    pub pruner: Box<dyn Pruner>,
}

/// A topic, or a captured table within one, that a sink writes to a table.
pub(super) struct Route {
    pub sink: String,
    pub topic: Arc<str>,
    /// `None` if the topic is not the source's.
    pub captured: Option<CapturedTable>,
    pub table: Result<DestinationTable>,
}

impl Delivery {
    /// `None` if the sink has no database.
    pub(super) async fn open(
        worker: &Worker,
        source: &ConnectorConfig,
        sink: &ConnectorConfig,
    ) -> Result<Option<Self>> {
        let Plugin::Sink(plugin) = sink.plugin else { return Ok(None) };
        let Some(destination) = plugin.destination() else { return Ok(None) };
        let pruner = destination.pruner(sink.properties(), &sink.context(&worker.config)).await?;
        Ok(Some(Self {
            source: Pipeline::new(&worker.config, source)?,
            transforms: TransformChain::new(sink.properties())?,
            pruner,
        }))
    }

    /// The record that the sink gets for an event; `None` if a transform drops it.
    async fn deliver(&mut self, event: Record) -> Result<Option<Record>> {
        let Some(ReadBack { sent, received }) = self.source.read_back(event).await? else {
            return Ok(None);
        };
        self.transform(Record { headers: sent.headers, ..received })
    }

    fn transform(&mut self, record: Record) -> Result<Option<Record>> {
        let consumed = Record { partition: Some(0), offset: Some(0), ..record };
        self.transforms.apply(consumed).map_err(|(_, error)| error)
    }

    pub(super) async fn deliver_row(&mut self, event: Record) -> Result<Record> {
        self.deliver(event)
            .await?
            .ok_or_else(|| ConnectError::data("A transform drops some of the source's rows."))
    }

    /// Whether the sink gets a delete when the source deletes a row.
    pub(super) async fn passes_deletes(&mut self, table: &CapturedTable) -> Result<bool> {
        for event in &table.deletion {
            if let Some(record) = self.deliver(event.clone()).await?
                && (record.is_tombstone()
                    || record.value.value.get("after") == Some(&Value::Null)
                        && envelope(&record).is_some())
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) async fn routes(
        &mut self,
        worker: &Worker,
        sink: &ConnectorConfig,
        tables: &[CapturedTable],
    ) -> Result<Vec<Route>> {
        let mut samples = Vec::new();
        for table in tables {
            let topic = self.source.topic_of(&table.blank);
            if subscribes(sink, &topic)? {
                samples.push((topic, Some(table.clone()), self.deliver(table.blank.clone()).await));
            }
        }

        // Another topic's records may have expired, so its table is derived from its name.
        for topic in commits::topics(worker, sink).await? {
            if samples.iter().all(|(known, ..)| **known != *topic) {
                let empty = Struct::new(SchemaBuilder::structure().build());
                let record = Record::new(topic, SchemaAndValue::NULL, empty.into());
                samples.push((Arc::clone(&record.topic), None, self.transform(record)));
            }
        }

        let mut routes = Vec::new();
        for (topic, captured, sample) in samples {
            let table = match sample {
                Ok(Some(record)) => self.pruner.table_of(&record).await.transpose(),
                Ok(None) => None,
                Err(error) => Some(Err(error)),
            };
            routes.extend(table.map(|table| Route {
                sink: sink.name().to_owned(),
                topic,
                captured,
                table,
            }));
        }
        Ok(routes)
    }
}

/// The routes of all native sinks but `own`. A sink that cannot connect has one with an unknown table.
pub(super) async fn of_other_sinks(
    worker: &Worker,
    source: &ConnectorConfig,
    own: &str,
    tables: &[CapturedTable],
) -> Result<Vec<Route>> {
    let mut sinks = worker.sinks();
    sinks.retain(|sink| sink.name() != own);

    let mut routes = Vec::new();
    for sink in sinks {
        match Delivery::open(worker, source, &sink).await {
            Ok(Some(mut delivery)) => routes.extend(delivery.routes(worker, &sink, tables).await?),
            Ok(None) => {}
            Err(error) => routes.push(Route {
                sink: sink.name().to_owned(),
                topic: Arc::default(),
                captured: None,
                table: Err(error),
            }),
        }
    }
    Ok(routes)
}
