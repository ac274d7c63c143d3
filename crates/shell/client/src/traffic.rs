//! The network traffic of all clients in this process, by kind of client, for the services' metrics.

use std::sync::{Arc, LazyLock};

pub use headwater_link::Traffic;

/// The traffic of producers.
pub static PRODUCERS: LazyLock<Arc<Traffic>> = LazyLock::new(Arc::default);
/// The traffic of consumers and share consumers.
pub static CONSUMERS: LazyLock<Arc<Traffic>> = LazyLock::new(Arc::default);
/// The traffic of admin clients.
pub static ADMINS: LazyLock<Arc<Traffic>> = LazyLock::new(Arc::default);
