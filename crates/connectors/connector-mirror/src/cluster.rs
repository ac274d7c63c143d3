//! Distinguishes a mirror's source and target clusters, and names the cluster in client errors.

use headwater_client::Error;
use headwater_connect_data::{ConnectError, ErrorKind, choices};

choices! {
    #[derive(Default)]
    pub(crate) enum Cluster {
        #[default]
        Source = "source",
        Target = "target",
    }
}

impl Cluster {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Source => "source",
            Self::Target => "target",
        }
    }

    /// Converts a Kafka client error to a connector error whose message names this cluster.
    pub(crate) fn error(self, error: Error) -> ConnectError {
        let message = format!("The {} cluster: {error:#}", self.name());
        let kind = if error.retriable() { ErrorKind::Retriable } else { ErrorKind::Fatal };
        ConnectError::new(kind, message).with_source(error)
    }
}
