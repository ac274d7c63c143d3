//! The reports of services that run in other processes, as in a Compose stack, where each service
//! has its own container.

use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderValue, Request, StatusCode, header};
use headwater_host::Context;
use headwater_host::platform::{Problem, Report, ServiceReport};

use crate::kafka::Kafka;
use crate::lag;

/// Longer than a process waits for its own services' reports.
const TIMEOUT: Duration = Duration::from_secs(5);
pub(crate) const EXTERNAL_CONNECT: &str = "external-connect";
pub(crate) const TIMEOUT_REASON: &str = "It did not respond in time.";
/// The prefixes of the groups of persistent queries, in Headwater and in ksqlDB.
const QUERY_GROUP_PREFIXES: [&str; 2] = ["_headwater-sql-", "_confluent-ksql-"];

pub(crate) enum RemoteReport {
    Found(Box<ServiceReport>),
    /// The server responds without a report, as Confluent's servers and Java workers do.
    Unsupported,
    Denied,
    Unavailable(String),
    /// The server does not respond in time, as a suspended or deadlocked process does.
    TimedOut,
}

/// Reads the report of `service` from the process that serves its API at `url`.
pub(crate) async fn fetch(
    context: &Context,
    service: &str,
    url: &str,
    authorization: Option<&HeaderValue>,
) -> RemoteReport {
    // A process with several services has each below its name.
    let url = url.trim_end_matches('/');
    let root = url.strip_suffix(&format!("/{service}")).filter(|it| !it.ends_with('/'));

    let mut request = Request::get(format!("{}/platform", root.unwrap_or(url)));
    if let Some(authorization) = authorization {
        request = request.header(header::AUTHORIZATION, authorization);
    }
    let Ok(request) = request.body(Bytes::new()) else {
        return RemoteReport::Unavailable("Its URL is invalid.".to_owned());
    };

    let response = match tokio::time::timeout(TIMEOUT, context.peers().send(request)).await {
        Ok(Ok(response)) => response,
        Ok(Err(error)) => return RemoteReport::Unavailable(error.to_string()),
        Err(_) => return RemoteReport::TimedOut,
    };

    match response.status() {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => RemoteReport::Denied,
        status if status.is_server_error() => {
            RemoteReport::Unavailable(format!("It responded with the status {status}."))
        }
        _ => match serde_json::from_slice::<Report>(response.body()) {
            // A partial report has no connectors, so it would hide their failures.
            Ok(report) if report.is_partial && service == "connect" => RemoteReport::Denied,
            report => report
                .ok()
                .and_then(|report| report.services.into_iter().find(|it| it.name == service))
                .map_or(RemoteReport::Unsupported, |report| RemoteReport::Found(Box::new(report))),
        },
    }
}

/// Adds the reports of the SQL server and the schema registry that the console's settings name.
/// Each server decides by the caller's credentials what it shows.
pub(crate) async fn add_to(
    report: &mut Report,
    context: &Context,
    authorization: Option<&HeaderValue>,
) {
    let setting =
        |name| context.settings().text(name).filter(|text| !text.is_empty()).map(String::from);
    let fetch_configured = |service: &'static str, url: Option<String>, has_callers_users: bool| async move {
        let url = url?;
        let authorization = authorization.filter(|_| has_callers_users);
        Some(match fetch(context, service, &url, authorization).await {
            RemoteReport::Denied if !has_callers_users => (service, RemoteReport::Unsupported),
            outcome => (service, outcome),
        })
    };

    // A registry that the console has its own credentials for does not know the console's users.
    let registry_has_users = setting("schema.registry.basic.auth.user.info").is_none();
    let (sql, registry) = tokio::join!(
        fetch_configured("sql", setting("sql.url"), true),
        fetch_configured("registry", setting("schema.registry.url"), registry_has_users),
    );

    for (service, outcome) in [sql, registry].into_iter().flatten() {
        let local = report.services.iter().find(|it| it.name == service);
        let name = if local.is_some() { format!("external-{service}") } else { service.to_owned() };

        let remote = match outcome {
            // Instances of one service report the same jobs and problems.
            RemoteReport::Found(remote)
                if local.is_some_and(|it| !it.instances.is_disjoint(&remote.instances)) =>
            {
                continue;
            }
            RemoteReport::Found(remote) => *remote,
            RemoteReport::Unsupported if service == "sql" => ServiceReport {
                error: Some("It has no report, so the state of its queries is unknown.".to_owned()),
                ..ServiceReport::default()
            },
            RemoteReport::Unsupported => continue,
            RemoteReport::TimedOut => ServiceReport {
                problems: vec![Problem::of_service(&name, "is not available", TIMEOUT_REASON)],
                ..ServiceReport::default()
            },
            RemoteReport::Denied => ServiceReport {
                error: Some("It does not accept your credentials.".to_owned()),
                ..ServiceReport::default()
            },
            RemoteReport::Unavailable(reason) => ServiceReport {
                problems: vec![Problem::of_service(&name, "is not available", &reason)],
                ..ServiceReport::default()
            },
        };
        report.services.push(ServiceReport { name, ..remote });
    }
}

/// Names a Connect cluster or SQL server that has an active group in the cluster, but whose address
/// the console does not know. Its failures would otherwise look like health.
pub(crate) async fn add_unmonitored(report: &mut Report, kafka: &Kafka) {
    let has = |name: &str| report.services.iter().any(|it| it.name == name);
    let lacks_connect = !has("connect") && !has(EXTERNAL_CONNECT);
    let lacks_sql = !has("sql");
    if !lacks_connect && !lacks_sql {
        return;
    }

    // A cluster that cannot list its groups has that problem in the console's own report.
    let mut groups = lag::list(kafka).await.unwrap_or_default();
    groups.retain(|group| !matches!(&*group.group_state, "Empty" | "Dead"));

    let workers = groups.iter().find(|it| lacks_connect && it.protocol_type.ends_with("connect"));
    let query = groups.iter().find(|group| {
        lacks_sql && QUERY_GROUP_PREFIXES.iter().any(|it| group.group_id.starts_with(it))
    });

    for (group, name, setting) in
        [(workers, EXTERNAL_CONNECT, "connect.url"), (query, "external-sql", "sql.url")]
    {
        let Some(group) = group else { continue };
        let error = format!(
            "It runs with the group {}, but the console does not know its address. Set \
             headwater.console.{setting}.",
            group.group_id
        );
        report.services.push(ServiceReport {
            name: name.to_owned(),
            error: Some(error),
            ..ServiceReport::default()
        });
    }
}
