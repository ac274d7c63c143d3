//! Sends authenticated HTTP requests to the search cluster, using whichever of its nodes responds.

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Context;
use headwater_http_client::header::{AUTHORIZATION, CONTENT_TYPE};
use headwater_http_client::{Client, Method, Options, Response, StatusCode, Tls, Url, parse_url};
use serde_json::Value;

use crate::config::{SearchConfig, URL};

/// The oldest supported Elasticsearch version. Version 6 would require mapping types.
const MIN_ELASTICSEARCH_VERSION: u32 = 7;

enum Credentials {
    None,
    Basic(String, String),
    ApiKey(String),
}

pub(crate) struct Cluster {
    client: Client,
    /// The URLs of the search cluster's nodes. The next request goes to the first one.
    nodes: Vec<Url>,
    credentials: Credentials,
}

impl Cluster {
    pub(crate) fn new(config: &SearchConfig, context: &Context) -> Result<Self> {
        let node = |text: &str| {
            parse_url(&if text.contains("://") {
                text.to_owned()
            } else {
                format!("http://{text}")
            })
        };
        let nodes = config.urls.iter().map(String::as_str).map(node).collect::<Result<Vec<_>>>();
        let mut nodes = nodes.map_err(|error| error.context(URL))?;
        // Rotate the node list by the task id, so that tasks start at different nodes.
        let first = (context.task_id() as usize).checked_rem(nodes.len()).unwrap_or_default();
        nodes.rotate_left(first);
        let client = Client::new(&Options {
            connect_timeout: config.connect_timeout,
            request_timeout: config.request_timeout,
            proxy: config.proxy.proxy()?,
            ..Options::new(Tls::load(&config.tls, context)?)
        })?;
        let credentials = match (&config.api_key, &config.user) {
            (Some(key), _) => Credentials::ApiKey(format!("ApiKey {}", key.expose())),
            (None, Some(user)) => {
                Credentials::Basic(user.clone(), config.password.expose().to_owned())
            }
            (None, None) => Credentials::None,
        };
        Ok(Self { client, nodes, credentials })
    }

    /// Checks the credentials and the server's version.
    pub(crate) async fn check(&mut self) -> Result<()> {
        let response = self.send(Method::GET, &[""], None).await?;
        // Skip the server version check on 403 or 404: a write-only user may not read the root
        // endpoint, and serverless collections have none.
        if matches!(response.status, StatusCode::FORBIDDEN | StatusCode::NOT_FOUND) {
            return Ok(());
        }
        let version = &json(&response.success()?)?["version"];
        let major = version["number"]
            .as_str()
            .and_then(|number| number.split('.').next()?.parse::<u32>().ok());
        match major {
            Some(major)
                if major < MIN_ELASTICSEARCH_VERSION && version["distribution"] != "opensearch" =>
            {
                Err(ConnectError::fatal(format!(
                    "Elasticsearch {major} is not supported; the oldest version is 7"
                )))
            }
            _ => Ok(()),
        }
    }

    pub(crate) async fn send(
        &mut self,
        method: Method,
        path: &[&str],
        body: Option<&Value>,
    ) -> Result<Response> {
        self.exchange(
            method,
            path,
            None,
            body.map(|body| ("application/json", body.to_string().into_bytes())),
        )
        .await
    }

    pub(crate) async fn bulk(&mut self, lines: Vec<u8>) -> Result<Response> {
        let query = "filter_path=error,items.*.status,items.*.error";
        self.exchange(Method::POST, &["_bulk"], Some(query), Some(("application/x-ndjson", lines)))
            .await
    }

    /// Tries each node once, until one responds with a status that is not retriable.
    async fn exchange(
        &mut self,
        method: Method,
        path: &[&str],
        query: Option<&str>,
        body: Option<(&str, Vec<u8>)>,
    ) -> Result<Response> {
        let mut remaining = self.nodes.len();
        loop {
            let mut url = self.nodes[0].clone();
            url.path_segments_mut().expect("an HTTP URL has a path").pop_if_empty().extend(path);
            url.set_query(query);

            let mut request = self.client.request(method.clone(), url);
            request = match &self.credentials {
                Credentials::None => request,
                Credentials::Basic(user, password) => request.basic_auth(user, Some(password)),
                Credentials::ApiKey(value) => request.header(AUTHORIZATION, value),
            };
            if let Some((content_type, body)) = &body {
                request = request.header(CONTENT_TYPE, *content_type).body(body.clone());
            }

            let outcome = self.client.send(request).await;
            if !outcome.as_ref().map_or_else(ConnectError::is_retriable, Response::is_retriable) {
                return outcome;
            }

            self.nodes.rotate_left(1);
            remaining -= 1;
            if remaining == 0 {
                return outcome;
            }
        }
    }
}

pub(crate) fn json(response: &Response) -> Result<Value> {
    serde_json::from_slice(response.content()).map_err(|why| response.unexpected("JSON", why))
}
