//! The reports of services that run in other processes, as in a Compose stack, where each service
//! has its own container.

use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderValue, Request, StatusCode, header};
use headwater_host::Context;
use headwater_host::platform::{Problem, Report, ServiceReport};

/// Longer than a process waits for its own services' reports.
const TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) enum RemoteReport {
    Found(Box<ServiceReport>),
    /// The server responds without a report, as Confluent's servers and Java workers do.
    Unsupported,
    Denied,
    Unavailable(String),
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
        Err(_) => return RemoteReport::Unavailable("It did not respond in time.".to_owned()),
    };

    match response.status() {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => RemoteReport::Denied,
        status if status.is_server_error() => {
            RemoteReport::Unavailable(format!("It responded with the status {status}."))
        }
        _ => serde_json::from_slice::<Report>(response.body())
            .ok()
            .and_then(|report| report.services.into_iter().find(|it| it.name == service))
            .map_or(RemoteReport::Unsupported, |report| RemoteReport::Found(Box::new(report))),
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
            RemoteReport::Unsupported => continue,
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
