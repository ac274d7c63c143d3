//! The nodes of this user: what runs, and the commands that look after it. One file per command.

mod choice;
mod list;
mod logs;
mod reset;
mod run_files;
mod stop;

pub use choice::{choose, choose_in_cluster, member, node_at, node_on};
pub use list::run as list;
pub use logs::{LOG_FILE, OLD_LOG_FILE, run as logs, tail};
pub use reset::run as reset;
pub use run_files::{RunFile, Running, all_running, find, folder as own_folder, running};
pub use stop::{end, run as stop};
