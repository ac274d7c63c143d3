//! Includes the logs of all nodes in the simulation log (`HEADWATER_STORY=1`, or `=debug` for
//! more).

use std::fmt;
use std::time::Duration;

use headwater_runtime::sim::Sim;
use tracing::Level;
use tracing::subscriber::DefaultGuard;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

/// Begins a line with the virtual time and the node.
struct TimePrefix<F>(F);

impl<F: Fn() -> (Duration, String)> FormatTime for TimePrefix<F> {
    fn format_time(&self, line: &mut Writer<'_>) -> fmt::Result {
        let (now, node) = self.0();
        write!(line, "{:>12} us {node}:", now.as_micros())
    }
}

/// Prints the nodes' log messages on this thread until the guard is dropped, if the simulation log
/// is enabled.
pub(crate) fn with_logs(sim: &Sim) -> Option<DefaultGuard> {
    crate::client::tells().then(|| {
        let level = if crate::client::tells_all() { Level::DEBUG } else { Level::INFO };
        let lines = tracing_subscriber::fmt()
            .with_timer(TimePrefix(sim.witness()))
            .with_target(false)
            .with_ansi(false);
        tracing::subscriber::set_default(
            lines.with_max_level(level).with_writer(std::io::stderr).finish(),
        )
    })
}
