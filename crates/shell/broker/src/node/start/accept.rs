//! Starts accepting connections: first on the controller listeners, then on the broker listeners
//! once the broker is unfenced.

use std::sync::Arc;

use headwater_runtime::{Listener, Runtime, TaskHandle};

use crate::api::Server;
use crate::connection::core_balancer::CoreBalancer;
use crate::connection::listener;
use crate::connection::quotas::ConnectionQuotas;
use crate::node::Bound;

/// The state shared by all listeners.
pub(super) struct Acceptors {
    pub(super) quotas: Arc<ConnectionQuotas>,
    balancer: Arc<CoreBalancer>,
}

impl Acceptors {
    pub(super) fn new(runtime: &Runtime) -> Self {
        Self { quotas: ConnectionQuotas::new(), balancer: CoreBalancer::new(runtime.cores()) }
    }

    /// Starts accepting on `listeners`, whose requests `server` handles.
    pub(super) fn accept(
        &self,
        server: &Server,
        listeners: impl IntoIterator<Item = (Bound, Vec<Listener>)>,
    ) -> Vec<TaskHandle<()>> {
        let runtime = &server.shared().runtime;
        let accept = |(bound, listener): (Bound, Listener)| {
            let quotas = Arc::clone(&self.quotas);
            let balancer = Arc::clone(&self.balancer);
            let accepting =
                listener::accept(server.clone(), listener, bound.name, bound.tls, quotas, balancer);
            runtime.spawn_local("accept", accepting)
        };
        let sockets = |(bound, sockets): (Bound, Vec<Listener>)| {
            sockets.into_iter().map(move |it| (bound.clone(), it))
        };
        listeners.into_iter().flat_map(sockets).map(accept).collect()
    }
}

/// The tasks of a starting node, aborted if the startup fails.
#[derive(Default)]
pub(super) struct Tasks(pub(super) Vec<TaskHandle<()>>);

impl Drop for Tasks {
    fn drop(&mut self) {
        self.0.iter().for_each(TaskHandle::abort);
    }
}
