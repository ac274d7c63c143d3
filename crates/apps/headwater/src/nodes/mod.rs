//! Tracks the nodes that are running on this machine, with one run file for each, and lets commands
//! select and stop a node.

mod choice;
mod responding;
mod run_files;
mod table;
mod terminate;

pub use choice::{choose, choose_in_cluster, member, node_at, node_on, services_of};
pub use responding::prefer_responding;
pub use run_files::{RunFile, Running, all_running, find, folder as own_folder, running};
pub use table::table;
pub use terminate::end;
