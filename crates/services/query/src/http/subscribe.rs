//! Subscriptions as server-sent events, and the tokens with which a browser opens one.
//!
//! A commit is one event, however large. `EventSource` drops an event that a lost connection has cut
//! short, so a page never sees a part of a commit.

use std::convert::Infallible;
use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use futures_util::{StreamExt as _, stream};
use headwater_postgres_port::{Command, Query as PortQuery, Subscribe};
use headwater_sql::postgres::Parameter;
use headwater_sql::{Field, JsonStyle, Row, Type, write_json};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::output::{Output, with_unique_names};
use super::read;
use crate::failure::{Failure, POSITION_LOST, Result, TOO_MANY_REQUESTS};
use crate::server::{Call, Server};
use crate::statements::{REQUEST_WAIT, STREAMED_WAIT, Session};
use crate::subscriptions::{self, Batch, Request, Subscription, TokenIssuer};

pub(crate) const EVENTS_PATH: &str = "/subscribe/events";
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
const DEFAULT_TOKEN_LIFETIME_MS: i64 = 600_000;
const MAX_TOKEN_LIFETIME_MS: i64 = 3_600_000;
/// Proxies commonly limit the line of a request to 8 KiB.
const MAX_TOKEN_BYTES: usize = 7_000;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Statement {
    sql: String,
    /// They stay text, so that a number keeps all its digits.
    #[serde(default)]
    parameters: Vec<Box<RawValue>>,
    #[serde(default)]
    properties: Map<String, Value>,
    lifetime_ms: Option<i64>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct IssuedToken {
    token: String,
    expires_at_ms: i64,
}

#[derive(Deserialize)]
pub(super) struct EventsQuery {
    token: Option<String>,
    position: Option<String>,
}

fn parameter(json: &RawValue) -> Result<Parameter> {
    let text = match read(json.get().as_bytes())? {
        Value::Null => None,
        Value::String(text) => Some(text),
        Value::Bool(_) | Value::Number(_) => Some(json.get().to_owned()),
        Value::Array(_) | Value::Object(_) => {
            let message = "Give an array or JSON as a string with PostgreSQL's text of it.";
            return Err(Failure::statement(message));
        }
    };
    Ok(Parameter { ty: None, text })
}

fn parse(text: &str, given: usize) -> Result<Subscribe> {
    match Command::parse(text).map_err(|error| Failure::statement(error.message))? {
        (Command::Query(PortQuery::Subscribe(statement)), needed) if needed == given => {
            Ok(statement)
        }
        (Command::Query(PortQuery::Subscribe(_)), needed) => Err(Failure::statement(format!(
            "The request has {given} parameters; the statement has {needed}."
        ))),
        _ => Err(Failure::statement("This resource takes one SUBSCRIBE statement.")),
    }
}

impl Statement {
    fn request(
        &self,
        last_position: Option<String>,
        issuer: Option<TokenIssuer>,
    ) -> Result<Request> {
        let mut session = Session::new(self.properties.clone(), Map::new())?;
        session.user = issuer.as_ref().map(|issuer| issuer.user.clone());
        Ok(Request {
            statement: parse(&self.sql, self.parameters.len())?,
            parameters: self.parameters.iter().map(|it| parameter(it)).collect::<Result<_>>()?,
            session,
            last_position: last_position.filter(|it| !it.is_empty()),
            progress_interval: PROGRESS_INTERVAL,
            issuer,
        })
    }
}

fn last_event_id(headers: &HeaderMap) -> Option<String> {
    headers.get("last-event-id").map(|it| String::from_utf8_lossy(it.as_bytes()).into_owned())
}

pub(super) async fn subscribe(call: Call, headers: HeaderMap, body: Bytes) -> Result<Response> {
    let request = read::<Statement>(&body)?.request(last_event_id(&headers), None)?;
    let deadline = call.received_at + REQUEST_WAIT;
    Ok(respond(Subscription::open(call, request, deadline).await?, |failure| failure))
}

pub(super) async fn issue_token(call: Call, body: Bytes) -> Result<Json<IssuedToken>> {
    let statement: Statement = read(&body)?;
    let lifetime_ms = statement.lifetime_ms.unwrap_or(DEFAULT_TOKEN_LIFETIME_MS);
    if !(1..=MAX_TOKEN_LIFETIME_MS).contains(&lifetime_ms) {
        let message = format!("lifetimeMs must be between 1 and {MAX_TOKEN_LIFETIME_MS}.");
        return Err(Failure::statement(message));
    }

    let issuer = TokenIssuer::new(&call.caller, lifetime_ms);
    let expires_at_ms = issuer.expires_at_ms;
    let request = statement.request(None, Some(issuer.clone()))?;
    subscriptions::check(&call, &request, call.received_at + REQUEST_WAIT).await?;

    let content = serde_json::to_vec(&(issuer, statement)).expect("all keys are strings");
    let token = subscriptions::keys(&call.server).await?.seal(content);
    if token.len() > MAX_TOKEN_BYTES {
        let message = "The query and its parameters are too long for a URL. Use a view.";
        return Err(Failure::statement(message));
    }
    Ok(Json(IssuedToken { token, expires_at_ms }))
}

/// What the holder of a token learns of a failure. Its message could quote the query, or a row of
/// another user.
fn concealed(failure: Failure) -> Failure {
    let message = match failure.code {
        _ if failure.status() == StatusCode::FORBIDDEN => return TokenIssuer::expiry(),
        POSITION_LOST => "The subscription cannot continue at its position.",
        TOO_MANY_REQUESTS => "The client is too slow, or there are too many subscriptions.",
        _ if failure.status().is_server_error() => "The server cannot follow the query at present.",
        _ => "The token's query has failed. The services' log has the reason.",
    };
    tracing::info!(error = failure.message, "the subscription of a token has ended");
    Failure::new(failure.code, message)
}

pub(super) async fn events(
    State(server): State<Arc<Server>>,
    Query(query): Query<EventsQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    let missing = || Failure::http(StatusCode::UNAUTHORIZED, "This resource needs a token.");
    let token = query.token.ok_or_else(missing)?;
    let open = async {
        let content = subscriptions::existing_keys(&server).await?.and_then(|it| it.unseal(&token));
        let content = content.and_then(|it| serde_json::from_slice(&it).ok());
        let is_valid = |(issuer, _): &(TokenIssuer, Statement)| !issuer.time_left().is_zero();
        let (issuer, statement) = content.filter(is_valid).ok_or_else(TokenIssuer::expiry)?;

        let request =
            statement.request(last_event_id(&headers).or(query.position), Some(issuer))?;
        let call = Call::of_services(&server);
        let deadline = call.received_at + REQUEST_WAIT;
        Subscription::open(call, request, deadline).await
    };

    match open.await.map_err(concealed) {
        Ok(mut subscription) => {
            subscription.warnings.clear();
            Ok(respond(subscription, concealed))
        }
        // `EventSource` reconnects after the end of a stream, but not after the status of an error.
        Err(it) if it.status().is_server_error() || it.code == TOO_MANY_REQUESTS => {
            Ok(event_stream(event("failure", &it.body()).into()))
        }
        Err(failure) => Err(failure),
    }
}

/// Runs a SUBSCRIBE of a script, for the shell and the console.
pub(super) async fn run_in_script(
    call: &Call,
    session: &Session,
    text: &str,
    output: &mut Output,
) -> Result<Infallible> {
    let request = Request {
        statement: parse(&headwater_sql::substitute(text, &session.variables)?, 0)?,
        parameters: Vec::new(),
        session: session.for_subscription(),
        last_position: None,
        progress_interval: PROGRESS_INTERVAL,
        issuer: None,
    };
    let deadline = tokio::time::Instant::now() + STREAMED_WAIT;
    let subscription = Subscription::open(call.detached(), request, deadline).await?;

    // Most readers of JSON would round a number with so many digits.
    let columns = (Type::String, subscription.columns.clone());
    subscription.write_table(columns, output).await
}

fn event(name: &str, data: &impl Serialize) -> Vec<u8> {
    let data = serde_json::to_string(data).expect("all keys are strings");
    format!("data: {data}\nevent: {name}\n\n").into_bytes()
}

fn event_stream(body: Body) -> Response {
    let headers = [
        ("content-type", "text/event-stream"),
        ("cache-control", "no-store"),
        ("x-accel-buffering", "no"),
    ];
    (headers, body).into_response()
}

fn respond(subscription: Subscription, explain: fn(Failure) -> Failure) -> Response {
    let warnings = subscription.warnings.iter().flat_map(|warning| event("warning", warning));
    let start = Vec::from_iter(b"retry: 1000\n\n".iter().copied().chain(warnings));

    let columns =
        with_unique_names(&subscription.postgres_columns).into_iter().zip(&subscription.columns);
    let columns =
        columns.map(|(named, it)| Field::new(Value::from(named.name).to_string(), it.ty.clone()));
    let writer = EventWriter { columns: columns.collect(), list: None };

    let events = stream::unfold(Some((subscription, writer)), move |running| async move {
        let (mut subscription, mut writer) = running?;
        Some(match subscription.next().await {
            Ok(batch) => (writer.write(&batch), Some((subscription, writer))),
            Err(failure) => (writer.fail(&explain(failure)), None),
        })
    });
    event_stream(Body::from_stream(stream::iter([start]).chain(events).map(Ok::<_, Infallible>)))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum List {
    Removed,
    Added,
}

struct EventWriter {
    /// Each name is a JSON string.
    columns: Vec<Field>,
    /// Within an event, the list to which its last row was written.
    list: Option<List>,
}

impl EventWriter {
    fn write(&mut self, batch: &Batch) -> Vec<u8> {
        if batch.is_restart {
            return event("expired", &Map::new());
        }

        let mut out = Vec::new();
        batch.removed.iter().for_each(|row| self.write_row(List::Removed, row, &mut out));
        batch.added.iter().for_each(|row| self.write_row(List::Added, row, &mut out));
        if batch.is_marked {
            let (rest, name) = match self.list.take() {
                None => (r#"data: {"removed":[],"added":[]}"#, "progress"),
                Some(List::Removed) => (r#"],"added":[]}"#, "changes"),
                Some(List::Added) => ("]}", "changes"),
            };
            let name = if batch.is_snapshot { "snapshot" } else { name };
            _ = write!(out, "{rest}\nid: {}\nevent: {name}\n\n", batch.position.mark());
        }
        out
    }

    fn write_row(&mut self, list: List, row: &Row, out: &mut Vec<u8>) {
        out.extend_from_slice(match (self.list.replace(list), list) {
            (None, List::Removed) => br#"data: {"removed":[{"#,
            (None, List::Added) => br#"data: {"removed":[],"added":[{"#,
            (Some(List::Removed), List::Added) => br#"],"added":[{"#,
            _ => b",{",
        });
        for (index, (value, column)) in row.iter().zip(&self.columns).enumerate() {
            _ = write!(out, "{}{}:", if index > 0 { "," } else { "" }, column.name);
            write_json(value, &column.ty, JsonStyle::Result, out);
        }
        out.push(b'}');
    }

    /// An event that has begun gets a name for which no client listens.
    fn fail(&self, failure: &Failure) -> Vec<u8> {
        let aborted: &[u8] = if self.list.is_some() { b"\nevent: aborted\n\n" } else { b"" };
        [aborted, &event("failure", &failure.body())].concat()
    }
}
