//! The controller driven by scripts. `UPDATE=1 cargo test -p headwater-controller` rewrites the scripts' answers, except
//! those under `testdata/kafka`, which Apache Kafka gave (`conformance/oracles/controller/run`).

mod acls;
mod administration;
mod golden;
mod in_sync;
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
