//! Consumer groups on the running node: members that pause, share an instance id or send malformed
//! data, a coordinator that is killed, and commits that cannot be written.

mod damage;
mod kills;
mod lies;
mod many;
pub mod member;
mod membership;
mod modern;
mod refused_commits;
