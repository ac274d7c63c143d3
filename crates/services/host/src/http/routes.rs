//! Which service a path belongs to.

use std::sync::Arc;

use axum::Router;
use axum::extract::DefaultBodyLimit;

use crate::clients::Clients;
use crate::service::Service;

/// The HTTP paths, such as the health check, that the host serves itself instead of routing them to
/// a service.
pub(super) const HEALTH: &str = "/health";
pub(super) const METRICS: &str = "/metrics";
pub(super) const PLATFORM: &str = "/platform";
pub(super) const INDEX: &str = "/services";

/// A started service, with its HTTP router and its Kafka clients.
pub(crate) struct Mount {
    pub(super) service: Service,
    pub(super) router: Router,
    pub(super) clients: Clients,
}

impl Mount {
    pub(crate) fn new(service: &Service, router: Router, clients: Clients) -> Arc<Self> {
        // Disable axum's body size limit, because the host has already applied its own.
        Arc::new(Self {
            service: *service,
            router: router.layer(DefaultBodyLimit::disable()),
            clients,
        })
    }
}

/// The services that one HTTP listener serves, each with its URL path prefix.
pub(crate) struct Routes {
    pub(crate) services: Vec<(&'static str, Arc<Mount>)>,
    /// Serves `/health`, `/metrics`, `/platform`, `/services` and all paths that no service has.
    pub(crate) host: Arc<Mount>,
}

impl Routes {
    /// Finds the service that handles a URL path, and the prefix to strip from the path. If a
    /// console page has the same path, the `Accept` header decides: `/schemas` is a page for a
    /// browser, and an API call for a schema registry client.
    pub(super) fn find(&self, path: &str, accept: &str) -> (&Arc<Mount>, &'static str) {
        let is_below = |prefix: &str| {
            path.strip_prefix(prefix).is_some_and(|it| it.is_empty() || it.starts_with('/'))
        };
        let mut services = self.services.iter();
        if let Some((prefix, mount)) =
            services.clone().find(|(prefix, _)| !prefix.is_empty() && is_below(prefix))
        {
            return (mount, prefix);
        }
        let by_root_path = services
            .clone()
            .find(|(_, mount)| mount.service.root_paths.iter().any(|it| is_below(it)));
        let at_root = services.clone().find(|(prefix, _)| {
            prefix.is_empty() && ![HEALTH, METRICS, PLATFORM, INDEX].contains(&path)
        });
        let is_page = at_root
            .and_then(|(_, mount)| mount.service.open_paths)
            .is_some_and(|is_open| is_open(path));
        let is_accepted =
            |name: &&str| name.starts_with("application/vnd.") && accept.contains(name);
        let by_media_type = services.find(|(prefix, mount)| {
            is_page && !prefix.is_empty() && mount.service.media_types.iter().any(is_accepted)
        });
        (by_root_path.or(by_media_type).or(at_root).map_or(&self.host, |(_, mount)| mount), "")
    }
}
