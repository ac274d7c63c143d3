//! A sink that posts the value of each record to a URL.

use std::time::Duration;

use headwater_connect_data::{ConfigDef, Properties, Result, Secret, settings};
use headwater_connector_api::{
    Connector, Context, Durable, PutContext, SinkConnector, SinkRecord, SinkTask, async_trait,
};
use headwater_http_client::{Client, Method, Options, Tls, TlsConfig, Url, check_url, parse_url};

settings! {
    struct WebhookConfig {
        /// The URL to post to.
        url: String = string("url").required().checked_by(check_url);
        /// The bearer token of each request.
        token: Secret = password("token").required();
        /// The time limit of a request.
        timeout: Duration = long("timeout.ms").default(30_000).at_least(1);
        tls: TlsConfig = TlsConfig::declaration().prefixed("https.");
    }
}

pub struct WebhookSink;

impl Connector for WebhookSink {
    fn class(&self) -> &'static str {
        "com.example.WebhookSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "com.example.WebhookSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        WebhookConfig::declaration().config_def()
    }
}

#[async_trait]
impl SinkConnector for WebhookSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let config = WebhookConfig::declaration().parse(properties)?;
        let tls = Tls::load(&config.tls, &context)?;
        let client =
            Client::new(&Options { request_timeout: config.timeout, ..Options::new(tls) })?;
        Ok(Box::new(Task { client, url: parse_url(&config.url)?, token: config.token }))
    }
}

struct Task {
    client: Client,
    url: Url,
    token: Secret,
}

#[async_trait]
impl SinkTask for Task {
    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        for (index, SinkRecord { record, .. }) in records.iter().enumerate() {
            let request = self.client.request(Method::POST, self.url.clone());
            let request =
                request.bearer_auth(self.token.expose()).body(record.value.value.to_string());
            let response = self.client.send(request).await?;
            match response.status.as_u16() {
                200..300 => {}
                // The worker applies errors.tolerance and the dead-letter queue.
                400 | 422 => put.report(index, response.error().message())?,
                // After an outage the worker starts a new task at the first unacknowledged record.
                _ => return Err(response.error()),
            }
            put.acknowledge(index + 1);
            if put.should_yield() {
                return Ok(put.defer());
            }
        }
        Ok(Durable::All)
    }
}
