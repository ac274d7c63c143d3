//! Creates, inspects and reads the topics of streams, tables and views.

pub(crate) mod inherited_retention;
pub(crate) mod keys;
pub(crate) mod new_topics;
pub(crate) mod offsets;
pub(crate) mod scan;
pub(crate) mod sizes;
pub(crate) mod table_topics;
pub(crate) mod topic_settings;
