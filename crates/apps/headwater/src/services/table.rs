//! The list of services that the binary can run. To add a service, add it to `SERVICES`.

use std::path::Path;

use headwater_console::MetricsEndpoint;
use headwater_host::Service;

use crate::data_directory::METRICS_TOKEN_FILE;
use crate::nodes;

const SERVICES: &[&Service] = &[
    &CONSOLE,
    &headwater_registry::REGISTRY,
    &CONNECT,
    &headwater_query::SQL,
    &headwater_rest_proxy::REST_PROXY,
];

static CONSOLE: Service = Service {
    start: |context| headwater_console::start(context, local_nodes),
    ..headwater_console::CONSOLE
};

static CONNECT: Service = Service {
    start: |context| {
        super::connect::control_log();
        headwater_connect::start(context, headwater_connector_table::CONNECTORS)
    },
    ..headwater_connect::CONNECT
};

/// Returns the metrics endpoints of the cluster's nodes that the current user runs on this machine.
/// `headwater status` finds nodes in the same way.
fn local_nodes(cluster_id: &str) -> Vec<MetricsEndpoint> {
    let endpoint = |node: nodes::Running| {
        let token_file =
            node.client_config.map(|file| Path::new(&file).with_file_name(METRICS_TOKEN_FILE));
        let token = token_file.and_then(|file| std::fs::read_to_string(file).ok());
        Some(MetricsEndpoint { url: node.metrics?, token })
    };
    let running = nodes::all_running().unwrap_or_default();
    running.into_iter().filter(|node| node.cluster_id == cluster_id).filter_map(endpoint).collect()
}

/// All services of this build.
pub fn table() -> Vec<&'static Service> {
    #[cfg(debug_assertions)]
    if std::env::var_os("HEADWATER_TEST_CRASHES").is_some() {
        return [SERVICES, &[&crashes::SERVICE]].concat();
    }
    SERVICES.to_vec()
}

/// A test service that crashes on request, to show that the node survives a crash of its services.
/// It is not in release builds.
#[cfg(debug_assertions)]
mod crashes {
    use std::hint::black_box;

    use headwater_host::axum::Router;
    use headwater_host::axum::routing::post;
    use headwater_host::{Caller, Service};

    pub static SERVICE: Service = Service {
        url_variable: Some("CRASHES_URL"),
        ..Service::new("crashes", "/crashes", |context| {
            let clients = context.clients().clone();
            let topics = async move |caller: Caller| {
                let count = clients.admin()?.list_topics().await?.len();
                let directory = context.state_directory().await.expect("a state directory");
                Ok::<_, headwater_host::HttpError>(format!(
                    "{} {count} {}",
                    caller.name(),
                    directory.display()
                ))
            };
            Router::new()
                .route("/use", post(topics))
                .route("/panic", post(async || -> String { panic!("a planted bug") }))
                .route("/client-panic", post(panic_in_client))
                .route("/overflow", post(async || recurse(0).to_string()))
        })
    };

    async fn panic_in_client(caller: Caller) -> Result<(), headwater_host::HttpError> {
        Ok(caller.clients().admin()?.run(async |_| panic!("a planted bug")).await?)
    }

    fn recurse(depth: u64) -> u64 {
        if black_box(depth) == u64::MAX { 0 } else { black_box(recurse(depth + 1)) + 1 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::services::state::ROWS;

    #[test]
    fn the_protected_names_follow_from_the_defaults_of_the_services() {
        for row in ROWS.iter().filter(|row| row.default.is_some()) {
            let default = SERVICES.iter().find_map(|service| {
                let name = row.setting.strip_prefix(&format!("headwater.{}.", service.name))?;
                Some(
                    service.settings.iter().find(|it| it.name == name)?.default_value().to_string(),
                )
            });
            assert_eq!(default.as_deref(), row.default, "{}", row.setting);
        }
    }
}
