//! The controller driven by scripts. `UPDATE=1 cargo test -p headwater-controller` rewrites their
//! expected output, except under `testdata/kafka`, which was recorded from Apache Kafka
//! (`conformance/oracles/controller/run`).

mod acls;
mod administration;
mod default_replicas;
mod delete_protection;
mod golden;
mod in_sync;
mod key_versions;
mod laws;
mod limits;
mod quotas;
mod random;
mod requests;
mod script;
mod scripts;
mod show;
mod simulation;
mod speed;
mod world;
