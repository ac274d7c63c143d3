//! A platform's definition: the resources that `headwater apply` reads, and the plan that makes a
//! cluster equal to them (decision 155).
//!
//! | Path | Job |
//! | --- | --- |
//! | `yaml.rs` | YAML as a tree of texts with line numbers |
//! | `model.rs` | the [`Definition`], in which everything knows its [`Place`] |
//! | `parse/` | Strimzi's resources, and our own for subjects and groups |
//! | `render.rs` | the inverse of `parse/`, for an export |
//! | `plan/` | compares a definition with what was read from a cluster |
//!
//! **Invariants.** No plan deletes a topic, a schema, a connector or an undeclared user. A change
//! that can delete records or move keys is a blocker, unless an option names its topic. No message
//! has the value of a connector's setting.
//!
//! **Out of scope:** files and requests, and the meaning of schemas and SQL. The registry and the
//! SQL service compare those.

mod model;
mod parse;
pub mod plan;
pub mod render;
mod yaml;

pub use model::{
    Authentication, Connector, ConnectorState, Definition, Group, Place, Problem, Reference,
    SchemaSource, Script, SecretKey, Setting, Settings, Subject, Topic, User,
};
