//! So many bytes a second, all that share it together (`log.cleaner.io.max.bytes.per.second`,
//! `replica.alter.log.dirs.io.max.bytes.per.second`).

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use headwater_runtime::{Runtime, Tick};

/// The longest pause at once, so that a rate that is raised is soon felt.
const MAX_PAUSE: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Debt {
    bytes: f64,
    /// When it was that much.
    at: Option<Tick>,
}

#[derive(Default)]
pub struct Throttle {
    debt: Mutex<Debt>,
}

impl Throttle {
    /// Waits until everything that was moved, and `bytes` more, are within the rate, or the work is `over`. `rate` gives
    /// the bytes a second of the moment; without one nobody has to wait, and nothing of before counts any more.
    pub async fn moved(
        &self,
        runtime: &Runtime,
        bytes: u64,
        rate: impl Fn() -> Option<f64>,
        over: impl Fn() -> bool,
    ) {
        let mut bytes = bytes as f64;
        while !over() {
            let Some(rate) = rate().map(|rate| rate.max(1.0)) else {
                *self.debt.lock().unwrap_or_else(PoisonError::into_inner) = Debt::default();
                return;
            };
            let pause = {
                let mut debt = self.debt.lock().unwrap_or_else(PoisonError::into_inner);
                let now = runtime.now();
                let paid = debt.at.map_or(0.0, |at| now.since(at).as_secs_f64() * rate);
                debt.bytes = (debt.bytes - paid).max(0.0) + std::mem::take(&mut bytes);
                debt.at = Some(now);
                debt.bytes / rate
            };
            if pause < 1e-4 {
                return;
            }
            runtime.sleep(Duration::try_from_secs_f64(pause).unwrap_or(MAX_PAUSE).min(MAX_PAUSE)).await;
        }
    }
}
