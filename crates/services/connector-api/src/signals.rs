//! Signals that a source task receives through a topic.

/// The topic that the worker reads for a task.
#[derive(Clone, Debug)]
pub struct SignalTopic {
    /// The signal topic's name.
    pub name: String,
    /// Records with another key are for other connectors.
    pub key: String,
    /// The [`Signal::position`] that the task has stored.
    pub position: Option<String>,
    /// Without a position, reading starts at the committed offsets of this group, which a Java connector may have used.
    pub group: String,
}

/// One record of a [`SignalTopic`].
#[derive(Clone, Debug)]
pub struct Signal {
    /// The signal record's value.
    pub value: Vec<u8>,
    /// The signal topic position after this record. The task commits it in the same source offset as the state that the signal changed.
    pub position: String,
}
