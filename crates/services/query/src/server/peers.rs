//! This server's announcement of its release, and the search for the other SQL servers and for the
//! Connect workers (decision 163).

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderValue, Method, StatusCode};
use futures_util::future::join_all;
use headwater_client::shared::{GroupEvent, GroupMember};
use headwater_client::{ErrorCode, ErrorKind};
use headwater_host::platform::connect::worker_release;
use headwater_host::platform::json::error_message;
use headwater_host::platform::provisioning::WORKERS_PATH;
use headwater_host::platform::releases::{Need, Peer, Release, Role};
use headwater_host::{CancellationToken, DefaultSessionTimeout, TaskResult};
use serde_json::Value;
use tokio::time::sleep;

use super::{Server, address};
use crate::catalog::{CatalogLog, State};
use crate::failure::{Failure, Result};

const _: () = assert!(
    headwater_sql::PLAN_VERSION <= Release::CURRENT.format_level,
    "a command's version is a format level, which the release has to announce"
);

/// The suffix of the group that every server of a catalog joins, also without a query.
const GROUP: &str = "servers";
const PROTOCOL_TYPE: &str = "headwater-sql";
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(3);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// How often a server looks for servers of an unsupported release while it knows none.
const SEARCH_INTERVAL: Duration = Duration::from_secs(60);

/// Announces this server and watches the others, from the catalog's first command on.
pub(crate) async fn run(
    server: Arc<Server>,
    log: Arc<CatalogLog>,
    stop: CancellationToken,
) -> TaskResult {
    let mut member = None;
    let work = async {
        if log.subscribe().wait_for(|state| state.sequence() > 0).await.is_ok() {
            tokio::join!(announce(&server, &mut member), watch_releases(&server, &log));
        }
    };
    stop.run_until_cancelled(work).await;

    if let Some(member) = member {
        // If the brokers are away, the session expires.
        let _ = tokio::time::timeout(RETRY_INTERVAL, member.leave()).await;
    }
    Ok(())
}

async fn announce(server: &Server, member: &mut Option<GroupMember>) {
    let mut last_error = None;
    loop {
        let Err(error) = stay_in_group(server, member).await;
        let error = format!("{error:#}");
        if last_error.as_ref() != Some(&error) {
            tracing::warn!(error, "cannot announce the release of this SQL server; retrying");
        }
        last_error = Some(error);
        sleep(RETRY_INTERVAL).await;
    }
}

async fn stay_in_group(
    server: &Server,
    member: &mut Option<GroupMember>,
) -> headwater_client::Result<Infallible> {
    let context = &server.context;
    let session_timeout = DefaultSessionTimeout::read(&context.clients().admin()?).await;
    let session_timeout = session_timeout.with_heartbeat(HEARTBEAT_INTERVAL);
    let own_address = context.advertised_address().to_string();
    let builder = context
        .clients()
        .config()?
        .group_member(&server.name(GROUP), PROTOCOL_TYPE)
        .client_id(&context.release().announcement(Role::SqlServer, &own_address))
        .protocol("presence", [])
        .heartbeat_interval(HEARTBEAT_INTERVAL)
        .session_timeout(session_timeout);

    let member = member.insert(builder.build()?);
    loop {
        if let GroupEvent::Elected { generation, members } = member.next().await? {
            member.assign(&generation, members.into_iter().map(|it| (it.member_id, Vec::new())));
        }
    }
}

/// Refuses all commands while a server of an unsupported release runs, which could not apply them.
/// The search runs in the background, so that no statement waits for it.
async fn watch_releases(server: &Server, log: &CatalogLog) {
    loop {
        let servers = servers(server, &log.current(), None).await.unwrap_or_default();
        let refusal = Need::NoneTooOld.check(&servers).err();
        let interval = if refusal.is_some() { RETRY_INTERVAL } else { SEARCH_INTERVAL };
        log.set_refusal(refusal);
        sleep(interval).await;
    }
}

/// The peers of this server for the gate. Connect lists its workers itself if it runs in this host.
pub(super) async fn list(server: Arc<Server>, caller: Option<HeaderValue>) -> Vec<Peer> {
    let caller = caller.as_ref();
    let state = match server.catalog().await {
        Ok(log) => log.current(),
        Err(failure) => return vec![Peer::unlisted(Role::SqlServer, failure)],
    };

    let all_servers = async {
        match servers(&server, &state, caller).await {
            Ok(known) => [idle_servers(&server, &known, caller).await, known].concat(),
            Err(failure) => vec![Peer::unlisted(Role::SqlServer, failure)],
        }
    };
    // Without a source or sink, no worker reads anything of SQL's. The statement that creates the
    // first one checks the workers itself.
    let remote_workers = async {
        let is_remote =
            server.context.settings().text("connect.url").is_some_and(|it| !it.is_empty());
        match is_remote && state.catalog.connectors().next().is_some() {
            true => workers(&server, caller).await,
            false => Vec::new(),
        }
    };

    let (servers, workers) = tokio::join!(all_servers, remote_workers);
    [servers, workers].concat()
}

/// The other servers that announce themselves, and those that only run queries.
async fn servers(
    server: &Server,
    state: &State,
    caller: Option<&HeaderValue>,
) -> Result<Vec<Peer>> {
    let context = &server.context;
    let groups = state.catalog.queries().map(|query| server.name(&state.application(&query.id)));
    let groups = Vec::from_iter(groups);
    let admin = context.clients().admin()?;
    let groups = admin.run(async move |admin| admin.describe_streams_groups(&groups).await).await?;

    let mut silent = BTreeSet::new();
    for (_, group) in groups {
        let members = match group {
            Ok(group) => group.members,
            // Brokers without streams groups run no query.
            Err(error)
                if error.is(ErrorCode::GroupIdNotFound)
                    || error.is(ErrorCode::UnsupportedVersion)
                    || error.kind() == ErrorKind::UnsupportedVersion =>
            {
                continue;
            }
            Err(error) => return Err(error.into()),
        };
        let endpoints = members.into_iter().filter_map(|member| member.user_endpoint);
        silent.extend(endpoints.map(|it| address(&it.host, it.port)));
    }

    let members = context.group_members(server.name(GROUP), PROTOCOL_TYPE).await?;
    let announced = members.iter().filter_map(|it| Peer::announced(Role::SqlServer, &it.client_id));
    let mut peers = Vec::from_iter(announced);
    let own_address = context.advertised_address().to_string();
    peers.retain(|peer| peer.address != own_address);
    silent.retain(|it| *it != own_address && peers.iter().all(|peer| peer.address != *it));

    let authorization = caller.cloned().or_else(|| context.own_authorization());
    let lookups = silent.iter().map(async |address| {
        let release = release_at(server, address, authorization.as_ref()).await;
        Peer::silent(Role::SqlServer, address, release.as_deref())
    });
    peers.extend(join_all(lookups).await);
    Ok(peers)
}

/// The servers that neither announce themselves nor run a query. They leave a trace in the cluster
/// only if their processes also run Connect or the registry.
async fn idle_servers(server: &Server, known: &[Peer], caller: Option<&HeaderValue>) -> Vec<Peer> {
    let services = server.context.other_reports().await.services;
    let mut candidates = BTreeSet::from_iter(services.into_iter().flat_map(|it| it.instances));
    candidates.remove(&server.context.advertised_address().to_string());
    candidates.retain(|address| known.iter().all(|peer| peer.address != *address));

    // A candidate may be another vendor's registry, so it never gets the services' credentials.
    let own = server.context.own_authorization();
    let caller = caller.filter(|it| Some(*it) != own.as_ref());
    let lookups = candidates.iter().map(async |address| {
        let release = release_at(server, address, caller).await?;
        Some(Peer::silent(Role::SqlServer, address, Some(&release)))
    });
    join_all(lookups).await.into_iter().flatten().collect()
}

/// The release of the server of this catalog at `address`, if one responds there.
async fn release_at(
    server: &Server,
    address: &str,
    authorization: Option<&HeaderValue>,
) -> Option<String> {
    let url = format!("{}://{address}/info", server.context.scheme());
    let info = &server.context.probe(&url, authorization).await?["KsqlServerInfo"];
    let (_, release) = info["version"].as_str()?.split_once("+headwater.")?;
    (info["ksqlServiceId"] == server.service_id).then(|| release.to_owned())
}

/// The workers of the Connect that this server uses; none if those are Java workers.
pub(crate) async fn workers(server: &Server, caller: Option<&HeaderValue>) -> Vec<Peer> {
    let authorization = caller.cloned().or_else(|| server.context.own_authorization());
    let list = async {
        let url = server.connect_url()?;
        let get = async |path: &str| {
            let url = format!("{url}{path}");
            server.send_as(authorization.as_ref(), Method::GET, &url, None).await
        };

        let response = get(WORKERS_PATH).await?;
        if response.0 != StatusCode::NOT_FOUND {
            return serde_json::from_value(successful(response)?)
                .map_err(|error| Failure::unavailable(error.to_string()));
        }

        let root = successful(get("/").await?)?;
        let worker = |release| Peer::silent(Role::ConnectWorker, &url, Some(release));
        Ok(Vec::from_iter(worker_release(&root).map(worker)))
    };
    list.await.unwrap_or_else(|failure| vec![Peer::unlisted(Role::ConnectWorker, failure)])
}

fn successful((status, body): (StatusCode, Value)) -> Result<Value> {
    match status.is_success() {
        true => Ok(body),
        false => Err(Failure::unavailable(error_message(&body).unwrap_or(status.to_string()))),
    }
}
