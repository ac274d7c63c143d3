//! The SQL service's REST endpoints. The ksqlDB-compatible ones use ksqlDB's JSON formats;
//! `headwater_platform::sql` defines the others.

mod output;
mod subscribe;

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use headwater_host::platform::json::{from_object, to_sorted};
use headwater_postgres_port::Subscribe;
use headwater_sql::split;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::api::{ScriptEvent, SessionState, Statements};
use crate::failure::{Failure, Result};
use crate::health::report;
use crate::ksql::{
    CloseQuery, CommandStatus, CommandStatuses, DELIMITED, Health, HealthCheck, HealthDetails,
    InfoResponse, InsertArguments, SUCCESS, ServerInfo, V1_JSON,
};
use crate::persistent::catch_up;
use crate::present;
use crate::server::{Call, Server};
use crate::statements::definition::{self, export::export};
use crate::statements::{Accepted, Executed, Session, execute, insert, inspect, owned_topics};
use crate::transient::pull::snapshot;
use crate::transient::{RowSink as _, pull};
use output::{Layout, Output};
pub(crate) use subscribe::EVENTS_PATH;

/// The ksqlDB version that the REST API reports. Clients enable features based on it.
const VERSION: &str = concat!("8.0.0+headwater.", env!("CARGO_PKG_VERSION"));
/// The start of the User-Agent of ksqlDB's Java client, which delivers a tombstone as a row.
const JAVA_CLIENT: &[u8] = b"ksqlDB Java Client";
const HEALTH_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) fn router(server: Arc<Server>) -> Router {
    server.context.add_report("sql", &server, report::collect);
    Router::new()
        .route("/", get(info))
        .route("/info", get(info))
        .route("/healthcheck", get(healthcheck))
        .route("/ksql", post(ksql))
        .route("/query", post(query))
        .route("/query-stream", post(query_stream))
        .route("/close-query", post(close_query))
        .route("/inserts-stream", post(inserts_stream))
        .route("/status", get(statuses))
        .route("/status/{*id}", get(status))
        .route("/script", post(script))
        .route("/subscribe", post(subscribe::subscribe))
        .route("/subscribe/tokens", post(subscribe::issue_token))
        .route(EVENTS_PATH, get(subscribe::events))
        .route("/names", get(async |call: Call| inspect::names(&call).await.map(Json)))
        .route("/queries", get(async |call: Call| inspect::running_queries(&call).await.map(Json)))
        .route("/owned-topics", get(async |call: Call| owned_topics::list(&call).await.map(Json)))
        .route("/definition", get(async |call: Call| export(&call).await.map(Json)))
        .route("/definition/plan", post(plan_definition))
        .route("/definition/apply", post(apply_definition))
        // Servers that announce no release ask for this before they create a view.
        .route("/ksql/command-version", get(async || Json(headwater_sql::PLAN_VERSION)))
        .route(pull::STORE_PATH, post(pull::serve))
        .route(catch_up::DRAIN_PATH, post(catch_up::serve_drain))
        .route(snapshot::OPEN_PATH, post(snapshot::serve_open))
        .route(snapshot::READ_PATH, post(snapshot::serve_read))
        .with_state(server)
}

fn malformed(error: impl std::fmt::Display) -> Failure {
    Failure::http(StatusCode::BAD_REQUEST, format!("The request's JSON is invalid: {error}"))
}

/// Parses a JSON body. axum's extractor is not used, because clients also send bodies without a
/// content type.
fn read<T: DeserializeOwned>(body: &[u8]) -> Result<T> {
    serde_json::from_slice(body).map_err(malformed)
}

/// Parses a request with statements. Every endpoint accepts both `sql` and `ksql`; `field` is the
/// name that it documents.
fn read_statements(body: &[u8], field: &str) -> Result<(String, Session)> {
    let request: Statements = serde_json::from_slice(body).map_err(|error| {
        // `serde_json` has no error code for a missing field.
        match error.to_string().strip_prefix("missing field `sql`") {
            Some(position) => malformed(format!("missing field `{field}`{position}")),
            None => malformed(error),
        }
    })?;
    let properties =
        request.properties.into_iter().chain(request.streams_properties).flatten().collect();
    Ok((request.sql, Session::new(properties, request.session_variables.unwrap_or_default())?))
}

/// Splits a SQL script into statements. Returns each with the number of script lines that precede
/// it.
fn numbered(script: &str) -> Vec<(&str, usize)> {
    let (mut counted, mut lines) = (0, 0);
    let number = |statement: &str| {
        let start = statement.as_ptr().addr() - script.as_ptr().addr();
        lines += script[std::mem::replace(&mut counted, start)..start].matches('\n').count();
        lines
    };
    let statements = split(script);
    statements.iter().copied().zip(statements.iter().copied().map(number)).collect()
}

fn accepts(headers: &HeaderMap, media_type: &str) -> bool {
    headers
        .get(header::ACCEPT)
        .and_then(|it| it.to_str().ok())
        .is_some_and(|it| it.trim_start().starts_with(media_type))
}

async fn info(State(server): State<Arc<Server>>) -> Result<Json<InfoResponse>> {
    let cluster = server.context.clients().admin()?.describe_cluster().await?;
    let info = ServerInfo {
        kafka_cluster_id: cluster.id,
        ksql_service_id: server.service_id.clone(),
        server_status: "RUNNING",
        version: VERSION,
    };
    Ok(Json(InfoResponse { info }))
}

async fn healthcheck(State(server): State<Arc<Server>>) -> Response {
    let kafka = async { server.context.clients().admin()?.describe_cluster().await };
    let catalog = async { server.catalog().await?.complete().await };
    let (kafka, catalog) = tokio::join!(
        tokio::time::timeout(HEALTH_TIMEOUT, kafka),
        tokio::time::timeout(HEALTH_TIMEOUT, catalog)
    );
    let kafka = matches!(kafka, Ok(Ok(_)));
    let catalog = matches!(catalog, Ok(Ok(_)));
    let check = |is_healthy| HealthCheck { is_healthy };
    let details = HealthDetails {
        command_runner: check(catalog),
        kafka: check(kafka),
        metastore: check(catalog),
    };
    let status = if kafka && catalog { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, Json(Health { details, is_healthy: kafka && catalog, server_state: "READY" }))
        .into_response()
}

async fn ksql(call: Call, body: Bytes) -> Result<Response> {
    let (script, mut session) = read_statements(&body, "ksql")?;
    let mut entities = Vec::new();
    for (text, lines_before) in numbered(&script) {
        match execute(&call, &mut session, text, lines_before, Accepted::AllButQueries).await {
            Ok(Executed::Entity(entity)) => entities.push(to_sorted(&entity)),
            Ok(_) => {}
            Err(failure) => return Ok(failure.in_statement(text, entities)),
        }
    }
    Ok(Json(entities).into_response())
}

async fn query(call: Call, headers: HeaderMap, body: Bytes) -> Result<Response> {
    let layout = Layout::Objects { is_delimited: accepts(&headers, DELIMITED) };
    respond_with_rows(call, layout, &headers, &body, "ksql").await
}

async fn query_stream(call: Call, headers: HeaderMap, body: Bytes) -> Result<Response> {
    let layout = match accepts(&headers, V1_JSON) {
        true => Layout::Objects { is_delimited: false },
        false => Layout::Arrays { is_delimited: !accepts(&headers, "application/json") },
    };
    respond_with_rows(call, layout, &headers, &body, "sql").await
}

async fn respond_with_rows(
    call: Call,
    layout: Layout,
    headers: &HeaderMap,
    body: &[u8],
    field: &str,
) -> Result<Response> {
    let (script, mut session) = read_statements(body, field)?;
    let [(text, lines_before)] = numbered(&script)[..] else {
        return Err(Failure::statement("This resource takes exactly one statement."));
    };
    let query = match execute(&call, &mut session, text, lines_before, Accepted::Queries).await {
        Ok(Executed::Query(query)) => query,
        Ok(_) => unreachable!("only queries are accepted"),
        Err(failure) => return Ok(failure.in_statement(text, Vec::new())),
    };
    let (mut output, response) = Output::new(if query.is_print() { Layout::Text } else { layout });
    output.ignores_tombstone_field =
        headers.get(header::USER_AGENT).is_some_and(|it| it.as_bytes().starts_with(JAVA_CLIENT));
    tokio::spawn(async move {
        let outcome = query.run(&call, &mut output).await;
        output.finish(outcome).await;
    });
    Ok(response)
}

async fn script(call: Call, body: Bytes) -> Result<Response> {
    let (script, session) = read_statements(&body, "sql")?;
    let (mut output, response) = Output::new(Layout::Script);
    tokio::spawn(async move {
        let closed = output.until_closed();
        tokio::select! {
            () = run_script(&call, session, &script, &mut output) => output.flush().await,
            () = closed => {}
        }
    });
    Ok(response)
}

async fn run_script(call: &Call, mut session: Session, script: &str, output: &mut Output) {
    for (text, lines_before) in numbered(script) {
        let before = (session.properties.clone(), session.variables.clone());
        let executed = match Subscribe::begins(text) {
            true => {
                let Err(failure) =
                    Box::pin(subscribe::run_in_script(call, &session, text, output)).await;
                Err(failure)
            }
            false => execute(call, &mut session, text, lines_before, Accepted::All).await,
        };
        let outcome = match executed {
            Ok(Executed::Query(query)) => query.run(call, output).await.map(drop),
            Ok(Executed::Entity(entity)) => {
                present::present(&entity, output);
                Ok(())
            }
            outcome => outcome.map(drop),
        };

        if let Err(failure) = outcome {
            let line = failure.line().or(Some(lines_before + 1));
            let is_placed = failure.line().is_some() || !script.trim().contains('\n');
            let message = if is_placed {
                failure.message
            } else {
                format!("line {}: {}", lines_before + 1, failure.message)
            };
            return output.event(&ScriptEvent::Error { message, line });
        }

        if (&before.0, &before.1) != (&session.properties, &session.variables) {
            output.event(&ScriptEvent::Session(SessionState {
                properties: session.properties.clone(),
                session_variables: session.variables.clone(),
            }));
        }
        output.flush().await;
    }

    output.event(&ScriptEvent::Done(true));
}

async fn plan_definition(call: Call, body: Bytes) -> Result<Response> {
    Ok(Json(definition::plan(&call, &read(&body)?).await?).into_response())
}

async fn apply_definition(call: Call, body: Bytes) -> Result<Response> {
    Ok(Json(definition::apply(&call, &read(&body)?).await?).into_response())
}

async fn close_query(call: Call, body: Bytes) -> Result<()> {
    let CloseQuery { query_id: id } =
        from_object(&read(&body)?).ok_or_else(|| malformed("queryId is missing"))?;
    match call.server.transient.cancel(&call, &id).await? {
        true => Ok(()),
        false => Err(Failure::http(
            StatusCode::BAD_REQUEST,
            format!("No query {id} runs on this server."),
        )),
    }
}

async fn inserts_stream(call: Call, headers: HeaderMap, body: Bytes) -> Result<Response> {
    let objects = serde_json::Deserializer::from_slice(&body).into_iter::<&RawValue>();
    let mut objects = objects.collect::<std::result::Result<Vec<_>, _>>().map_err(malformed)?;
    let arguments = read(objects.first().map_or("", |first| first.get()).as_bytes())?;
    let InsertArguments { target } =
        from_object(&arguments).ok_or_else(|| malformed("the first object has no target"))?;
    let acks = insert::objects(&call, &target, objects.split_off(1)).await?;
    Ok(match accepts(&headers, "application/json") {
        true => Json(acks).into_response(),
        false => (
            [(header::CONTENT_TYPE, DELIMITED)],
            acks.iter().map(|ack| format!("{}\n", to_sorted(ack))).collect::<String>(),
        )
            .into_response(),
    })
}

/// Lists the status of all SQL commands. It is always SUCCESS, because a command is stored only if
/// it succeeds, and before its response is sent.
async fn statuses(call: Call) -> Result<Json<CommandStatuses>> {
    let command_statuses =
        call.state().await?.messages.keys().map(|id| (id.clone(), SUCCESS)).collect();
    Ok(Json(CommandStatuses { command_statuses }))
}

async fn status(call: Call, Path(id): Path<String>) -> Result<Json<CommandStatus>> {
    let state = call.state().await?;
    let found =
        state.messages.iter().find(|(known, _)| known.replace('`', "") == id.replace('`', ""));
    let (_, message) = found.ok_or_else(|| {
        Failure::http(StatusCode::NOT_FOUND, format!("There is no command {id}."))
    })?;
    Ok(Json(CommandStatus { message: message.clone(), query_id: None, status: SUCCESS }))
}
