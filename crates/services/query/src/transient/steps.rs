//! Runs the steps of a history query, which block.
//!
//! One step of a join can take very long. So a scan takes each step on another thread, while its
//! task remains free to notice a cancellation, a timeout or a closed connection.

use headwater_sql::{Error, Interrupter, Run};
use tokio::task::{block_in_place, spawn_blocking};

use crate::failure::{Failure, Result};

pub(super) struct Steps {
    /// `None` while a step runs on another thread.
    run: Option<Run>,
    interrupter: Interrupter,
    is_lookup: bool,
}

impl Steps {
    pub(super) fn new(run: Run, is_lookup: bool) -> Steps {
        Steps { interrupter: run.interrupter(), run: Some(run), is_lookup }
    }

    /// The query between two steps.
    pub(super) fn run(&mut self) -> &mut Run {
        self.run.as_mut().expect("the last step has been awaited")
    }

    /// Takes a step that is known to be short.
    pub(super) fn take_here<T>(
        &mut self,
        step: impl FnOnce(&mut Run) -> std::result::Result<T, Error>,
    ) -> Result<T> {
        Ok(block_in_place(|| step(self.run()))?)
    }

    pub(super) async fn take<T: Send + 'static>(
        &mut self,
        step: impl FnOnce(&mut Run) -> std::result::Result<T, Error> + Send + 'static,
    ) -> Result<T> {
        if self.is_lookup {
            return self.take_here(step);
        }

        let mut run = self.run.take().expect("the last step has been awaited");
        match spawn_blocking(move || (step(&mut run), run)).await {
            Ok((outcome, run)) => {
                self.run = Some(run);
                Ok(outcome?)
            }
            Err(error) => match error.try_into_panic() {
                Ok(panic) => std::panic::resume_unwind(panic),
                Err(_) => Err(Failure::unavailable("The server is stopping.")),
            },
        }
    }
}

impl Drop for Steps {
    fn drop(&mut self) {
        self.interrupter.interrupt();
    }
}
