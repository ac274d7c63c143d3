//! The two clusters of a mirror.

use headwater_client::Error;
use headwater_connect_data::{ConnectError, choices};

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

    /// A client's error as a connector's, with this cluster's name.
    pub(crate) fn error(self, error: Error) -> ConnectError {
        let message = format!("The {} cluster: {error:#}", self.name());
        if error.retriable() { ConnectError::retriable(message) } else { ConnectError::fatal(message) }
    }
}
