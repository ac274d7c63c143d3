//! Accepting on the listeners: first on those of the controller, and when the broker is unfenced on its own.

use std::sync::Arc;

use headwater_runtime::{Listener, Runtime, TaskHandle};

use crate::api::Server;
use crate::connection::core_balancer::CoreBalancer;
use crate::connection::listener;
use crate::connection::quotas::ConnectionQuotas;
use crate::node::Bound;

/// What the connections of all listeners have in common.
pub(super) struct Acceptors {
    pub(super) quotas: Arc<ConnectionQuotas>,
    balancer: Arc<CoreBalancer>,
}

impl Acceptors {
    pub(super) fn new(runtime: &Runtime) -> Self {
        Self { quotas: ConnectionQuotas::new(), balancer: CoreBalancer::new(runtime.cores()) }
    }

    /// Accepts on listeners of which `server` answers the requests.
    pub(super) fn accept(
        &self,
        server: &Server,
        listeners: impl IntoIterator<Item = (Bound, Vec<Listener>)>,
    ) -> Vec<TaskHandle<()>> {
        let runtime = &server.shared().runtime;
        let accept = |(bound, listener): (Bound, Listener)| {
            let (quotas, balancer) = (Arc::clone(&self.quotas), Arc::clone(&self.balancer));
            let accepting =
                listener::accept(server.clone(), listener, bound.name, bound.tls, quotas, balancer);
            runtime.spawn_local("accept", accepting)
        };
        let sockets =
            |(bound, sockets): (Bound, Vec<Listener>)| sockets.into_iter().map(move |it| (bound.clone(), it));
        listeners.into_iter().flat_map(sockets).map(accept).collect()
    }
}

/// Tasks of a node that starts. They end when the start fails.
#[derive(Default)]
pub(super) struct Tasks(pub(super) Vec<TaskHandle<()>>);

impl Drop for Tasks {
    fn drop(&mut self) {
        self.0.iter().for_each(TaskHandle::abort);
    }
}
