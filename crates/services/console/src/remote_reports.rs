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

/// Names the Connect clusters and SQL servers that have an active group in the cluster, but are not
/// in the report. Their failures would otherwise look like health.
pub(crate) async fn add_unmonitored(report: &mut Report, kafka: &Kafka) {
    // A cluster that cannot list its groups has that problem in the console's own report.
    let mut groups = lag::list(kafka).await.unwrap_or_default();
    groups.retain(|group| {
        !matches!(&*group.group_state, "Empty" | "Dead")
            && report.group_owner(&group.group_id).is_none()
    });

    let workers = groups.iter().filter(|it| it.protocol_type.ends_with("connect"));
    let queries = groups
        .iter()
        .filter(|group| QUERY_GROUP_PREFIXES.iter().any(|it| group.group_id.starts_with(it)));

    for (service, groups) in [
        ("connect", Vec::from_iter(workers.map(|it| it.group_id.as_str()))),
        ("sql", Vec::from_iter(queries.map(|it| it.group_id.as_str()))),
    ] {
        let missing = unmonitored(report, service, &groups);
        report.services.extend(missing);
    }
}

/// The entry for the instances of `service` that run with `groups`, which no report claims.
fn unmonitored(report: &Report, service: &str, groups: &[&str]) -> Option<ServiceReport> {
    let external = format!("external-{service}");
    let known = report.services.iter().filter(|it| it.name == service || it.name == external);

    // A Java worker and a service that does not respond do not name their groups. A Connect cluster
    // has one, and a SQL server has one for each query.
    let unnamed = known.clone().filter(|it| it.groups.is_empty()).count();
    if groups.len() <= unnamed || service == "sql" && unnamed > 0 {
        return None;
    }

    let group = groups[..=unnamed].join(" or ");
    let (name, advice) = match known.count() {
        0 => (external, "Set"),
        _ => (format!("other-{service}"), "A console shows only one such service, at"),
    };
    let error = format!(
        "It runs with the group {group}, but the console does not know its address. {advice} \
         headwater.console.{service}.url."
    );
    Some(ServiceReport { name, error: Some(error), ..ServiceReport::default() })
}

#[cfg(test)]
mod tests {
    use headwater_host::platform::{Owned, SubjectKind};

    use super::*;

    #[test]
    fn a_second_service_is_named_unless_its_group_may_be_that_of_the_first() {
        let error = |known: &str, names_group: bool, service, groups: &[&str]| {
            let own = names_group.then(|| Owned::exact("own", &SubjectKind::Service.named(known)));
            let mut report = Report::default();
            report.services.push(ServiceReport {
                name: known.to_owned(),
                groups: own.into_iter().collect(),
                ..ServiceReport::default()
            });
            unmonitored(&report, service, groups).and_then(|it| it.error).unwrap_or_default()
        };

        assert_eq!(error("connect", true, "connect", &[]), "");
        assert!(error("connect", true, "connect", &["a"]).contains("group a, but"));
        assert!(error("sql", true, "sql", &["a", "b"]).contains("group a, but"));

        assert_eq!(error(EXTERNAL_CONNECT, false, "connect", &["a"]), "");
        assert!(error(EXTERNAL_CONNECT, false, "connect", &["a", "b"]).contains("group a or b,"));
        assert_eq!(error("sql", false, "sql", &["a", "b"]), "");
    }
}
