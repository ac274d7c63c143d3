//! The registry of the nodes that run: a file for each, and how a command chooses and stops one.

mod choice;
mod run_files;
mod table;
mod terminate;

pub use choice::{choose, choose_in_cluster, member, node_at, node_on};
pub use run_files::{RunFile, Running, all_running, find, folder as own_folder, running};
pub use table::table;
pub use terminate::end;
