//! Signals that a source task receives through a topic.

/// The signal topic that the worker consumes on behalf of a task, with the record key to select and
/// the start position.
#[derive(Clone, Debug)]
pub struct SignalTopic {
    /// The signal topic's name.
    pub name: String,
    /// The record key of this connector's signals. Records with another key are for other
    /// connectors.
    pub key: String,
    /// The task's stored position in the signal topic; see [`Signal::position`].
    pub position: Option<String>,
    /// The consumer group, possibly of an earlier Java connector, whose committed offsets give the
    /// start in the signal topic if the task has no stored position.
    pub group: String,
}

/// One record of a [`SignalTopic`].
#[derive(Clone, Debug)]
pub struct Signal {
    /// The signal record's value.
    pub value: Vec<u8>,
    /// The signal topic position after this record. The task commits it in the same source offset
    /// as the state that the signal changed.
    pub position: String,
}
