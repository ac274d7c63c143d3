//! The functions with which the services of a host list their peers for the gate.

use std::pin::Pin;
use std::sync::Mutex;

use axum::http::HeaderValue;
use headwater_platform::releases::{Peer, Role};

type Listing = Pin<Box<dyn Future<Output = Vec<Peer>> + Send>>;
/// Lists a service's peers with a caller's credentials. Returns `None` after the service has stopped.
pub(crate) type List = Box<dyn Fn(Option<HeaderValue>) -> Option<Listing> + Send>;

#[derive(Default)]
pub(crate) struct PeerLists(pub(crate) Mutex<Vec<(Role, List)>>);
