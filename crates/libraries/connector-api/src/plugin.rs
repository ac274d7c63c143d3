//! A source or sink connector, as the worker lists it.

use crate::connector::Connector;
use crate::sink::SinkConnector;
use crate::source::SourceConnector;

/// A connector plugin that the worker can run.
#[derive(Clone, Copy)]
pub enum Plugin {
    /// A source connector, which copies data from an external system into topics.
    Source(&'static dyn SourceConnector),
    /// A sink connector, which writes records from Kafka topics to an external system.
    Sink(&'static dyn SinkConnector),
}

impl Plugin {
    /// The interface that source and sink connectors share.
    #[must_use]
    pub fn connector(self) -> &'static dyn Connector {
        match self {
            Self::Source(source) => source,
            Self::Sink(sink) => sink,
        }
    }
}
