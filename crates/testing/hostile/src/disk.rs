//! Measures disk stalls during the test. Other users of the disk can delay a sync, which is not the
//! broker's fault.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Time between two syncs.
const PAUSE: Duration = Duration::from_millis(20);
/// The minimum duration of a disk sync for it to be recorded as a stall.
const NOTABLE: Duration = Duration::from_millis(50);

/// A thread that appends to a file of its own and syncs it, as brokers do.
pub struct Probe {
    stopping: Arc<AtomicBool>,
    thread: JoinHandle<Syncs>,
}

/// The start time and duration of each slow sync.
pub struct Syncs(Vec<(Instant, Duration)>);

impl Probe {
    /// Starts the probe, with its file in the directory `folder`.
    pub fn start(folder: &Path) -> Result<Probe, String> {
        let path = folder.join("probe");
        let file = File::create(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let stopping = Arc::new(AtomicBool::new(false));
        let until = Arc::clone(&stopping);
        let thread = std::thread::spawn(move || {
            let mut syncs = Vec::new();
            let mut position = 0;
            while !until.load(Ordering::Relaxed) {
                let begun = Instant::now();
                // Ignore disk errors: this probe measures only latency, and the broker reports
                // errors itself.
                let _ = file.write_all_at(&[0; 128], position).and_then(|()| file.sync_data());
                position += 128;
                let took = begun.elapsed();
                if took >= NOTABLE {
                    syncs.push((begun, took));
                }
                std::thread::sleep(PAUSE);
            }
            Syncs(syncs)
        });
        Ok(Probe { stopping, thread })
    }

    pub fn stop(self) -> Result<Syncs, String> {
        self.stopping.store(true, Ordering::Relaxed);
        self.thread.join().map_err(|_| "the probe of the disk panicked".to_owned())
    }
}

impl Syncs {
    /// The milliseconds of the given interval during which the disk latency probe was blocked in a
    /// slow fsync.
    pub fn held_up_ms(&self, begun: Instant, took: Duration) -> f64 {
        let shared = |(from, lasted): &(Instant, Duration)| {
            let end = (*from + *lasted).min(begun + took);
            end.saturating_duration_since((*from).max(begun))
        };
        self.0.iter().map(shared).sum::<Duration>().as_secs_f64() * 1_000.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_stalls_within_the_interval_count() {
        let begun = Instant::now();
        let second = Duration::from_secs(1);
        let syncs = Syncs(vec![
            (begun, 2 * second),
            (begun + 4 * second, second),
            (begun + 9 * second, second),
        ]);
        assert_eq!(syncs.held_up_ms(begun + second, 5 * second), 2_000.0);
        assert_eq!(syncs.held_up_ms(begun + 6 * second, second), 0.0);
    }
}
