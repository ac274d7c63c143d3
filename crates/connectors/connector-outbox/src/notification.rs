//! Notifications about rows that keep failing, and their delivery by HTTP.

use std::time::Duration;

use headwater_connector_api::{Context, Result};
use headwater_database::TableName;
use headwater_http_client::{Client, Method, Options, Retries, Tls, Url, header, parse_url};
use tokio::sync::mpsc;

use crate::event::Event;

/// The maximum number of notifications queued for the webhook. Further ones are dropped, which is
/// acceptable because a notification is repeated as long as its outbox row cannot be published.
const MAX_QUEUED: usize = 1000;
const POST_TIMEOUT: Duration = Duration::from_secs(10);
const POST_RETRIES: u32 = 2;
const FIRST_BACKOFF: Duration = Duration::from_secs(1);

/// The JSON notification about a failing outbox row, without the row's payload. Chat services
/// display its `text` field.
pub(crate) fn body(table: &TableName, event: &Event, error: &str) -> String {
    let sequence = event.sequence;
    let failures = event.failures + 1;
    let body = serde_json::json!({
        "text": format!(
            "Row {sequence} of the outbox {table} has failed {failures} times: {error}"
        ),
        "table": table.to_string(),
        "seq": sequence,
        "id": event.id,
        "aggregatetype": event.route,
        "aggregateid": event.key,
        "failures": failures,
        "error": error,
    });
    body.to_string()
}

/// A URL to post to. Its path may be a secret, so messages name only its host.
#[derive(Clone)]
pub(crate) struct Webhook(Url);

impl Webhook {
    pub(crate) fn parse(url: &str) -> Result<Self> {
        parse_url(url).map(Self)
    }

    /// Starts a task that posts notifications to the webhook, so that a slow webhook does not delay
    /// the outbox relay. The task ends after the returned sender is dropped.
    pub(crate) fn spawn(self, context: Context) -> mpsc::Sender<String> {
        let (sender, mut bodies) = mpsc::channel::<String>(MAX_QUEUED);
        tokio::spawn(async move {
            let options = Options { request_timeout: POST_TIMEOUT, ..Options::new(Tls::system()) };
            let client = Client::new(&options).expect("only a proxy can be invalid");
            while let Some(body) = bodies.recv().await {
                if let Err(error) = self.post(&client, body).await {
                    context.warn(format!("Cannot post a notification: {error}"));
                    if bodies.is_closed() {
                        return;
                    }
                }
            }
        });
        sender
    }

    async fn post(&self, client: &Client, body: String) -> Result<()> {
        let request = client.request(Method::POST, self.0.clone());
        let request = request.header(header::CONTENT_TYPE, "application/json").body(body);
        client
            .send_retrying(request, Retries::new(POST_RETRIES, FIRST_BACKOFF))
            .await?
            .success()
            .map(drop)
    }
}
