//! The HTTP source connector, which polls a paginated API. If a response advanced the source
//! offset, the next page is requested immediately; otherwise after the polling interval.

mod page;
mod seen;
mod settings;

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{
    ConfigDef, ConnectError, ErrorKind, Properties, Record, Result, SchemaAndValue,
};
use headwater_connector_api::{
    Connector, Context, Fields, Problem, SourceBatch, SourceConnector, SourceOffsets, SourceTask,
    async_trait,
};
use headwater_http_client::Response;
use tokio::time::{Instant, sleep_until};

use crate::endpoint::Endpoint;
use page::{Page, Position};
use settings::{Settings, SourceConfig};

const MAX_POLL_WAIT: Duration = Duration::from_millis(500);

/// A source connector that polls an HTTP API, compatible with Confluent's `HttpSourceConnector`.
pub struct HttpSource;

#[async_trait]
impl Connector for HttpSource {
    fn class(&self) -> &'static str {
        "io.confluent.connect.http.HttpSourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.http.HttpSourceTask"
    }

    fn config_def(&self) -> ConfigDef {
        SourceConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        configure(properties, context).err().into_iter().collect()
    }

    /// Checks connectivity without sending a request to the source API, because a request could
    /// consume records or quota.
    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok((_, mut endpoint)) = configure(properties, context) else { return Vec::new() };
        endpoint.check().await.err().into_iter().collect()
    }
}

#[async_trait]
impl SourceConnector for HttpSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let (settings, endpoint) = configure(properties, &context)?;
        let entity = |name: &String| {
            let stored = offsets.get(&partition(name));
            let position = match stored {
                Some(stored) => position(stored)?,
                None => Position::at(settings.initial_offset.clone()),
            };
            let offset = position.loggable_offset(&settings.mode, &settings.initial_offset);
            tracing::info!(entity = name, offset, resumed = stored.is_some(), "polling the API");
            Ok(Entity {
                name: name.clone(),
                topic: settings.topic(name).into(),
                position,
                due: Instant::now(),
            })
        };
        let entities = settings.entities.iter().map(entity).collect::<Result<_>>()?;
        Ok(Box::new(Task { settings, endpoint, entities, context }))
    }

    /// Exactly-once delivery requires that the API return the same records in the same order for an
    /// offset.
    fn supports_exactly_once(&self, properties: &Properties) -> bool {
        let config = SourceConfig::declaration().parse(properties);
        config.is_ok_and(|config| Settings::new(&config).is_ok_and(|settings| settings.has_offset))
    }

    async fn alter_offsets(
        &self,
        _: &Properties,
        offsets: &SourceOffsets,
        _: &Context,
    ) -> Result<bool> {
        offsets
            .iter()
            .filter_map(|(_, offset)| offset)
            .try_for_each(|offset| position(offset).map(drop))
            .map(|()| true)
    }
}

fn configure(properties: &Properties, context: &Context) -> Result<(Settings, Endpoint), Problem> {
    let config = SourceConfig::declaration().parse(properties)?;
    Ok((Settings::new(&config)?, Endpoint::new(&config.endpoint, context)?))
}

fn partition(entity: &str) -> Fields {
    Fields::new().with("entityName", entity)
}

fn position(offset: &Fields) -> Result<Position> {
    Position::from_fields(offset)
        .ok_or_else(|| ConnectError::config("An offset must be like {\"offset\":\"100\"}"))
}

struct Entity {
    name: String,
    topic: Arc<str>,
    position: Position,
    due: Instant,
}

struct Task {
    settings: Settings,
    endpoint: Endpoint,
    entities: Vec<Entity>,
    context: Context,
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let entity = self
            .entities
            .iter_mut()
            .min_by_key(|entity| entity.due)
            .expect("there is always an entity");
        let mut batch = SourceBatch::default();
        if entity.due > Instant::now() {
            sleep_until(entity.due.min(Instant::now() + MAX_POLL_WAIT)).await;
            return Ok(batch);
        }

        let request = self.settings.request(&entity.name, &entity.position.offset);
        let (head, body) = request.map_err(|error| error.with_kind(ErrorKind::Fatal))?;
        let response = self.endpoint.send(&head, body.as_bytes()).await?.success()?;

        let Page { records, next, warnings, skipped_changes } =
            read(&self.settings, &entity.position, &response)?;
        warnings.into_iter().for_each(|warning| self.context.warn(warning));
        if skipped_changes > 0 {
            self.context.add_to_gauge("skipped_changes", skipped_changes as i64);
        }
        tracing::debug!(entity = entity.name, records = records.len(), "read a page");

        let has_moved = self.settings.has_offset && next.offset != entity.position.offset;
        // Wait after an empty page even if the offset has changed, because an API can return a new
        // cursor with every empty page.
        let wait =
            if has_moved && !records.is_empty() { Duration::ZERO } else { self.settings.interval };
        entity.due = Instant::now() + wait;

        if next != entity.position {
            batch.offsets.set(partition(&entity.name), next.to_fields());
            entity.position = next;
        }

        batch.records.extend(records.into_iter().map(|(key, value)| {
            let key = key.map_or(SchemaAndValue::NULL, SchemaAndValue::string);
            Record::new(Arc::clone(&entity.topic), key, SchemaAndValue::schemaless(value))
        }));
        Ok(batch)
    }
}

fn read(settings: &Settings, position: &Position, response: &Response) -> Result<Page> {
    let body =
        std::str::from_utf8(response.content()).map_err(|why| response.unexpected("UTF-8", why))?;
    Page::parse(settings, position, body)
        .map_err(|why| response.unexpected("a page of records", why))
}

#[cfg(test)]
mod tests;
