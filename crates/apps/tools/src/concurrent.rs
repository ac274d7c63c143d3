//! Runs futures on one task at the same time.

use std::future::poll_fn;
use std::task::Poll;

use crate::console::Thrown;

/// Runs futures concurrently, until all have succeeded or one has failed.
pub(crate) async fn try_join_all(
    futures: impl Iterator<Item = impl Future<Output = Result<(), Thrown>>>,
) -> Result<(), Thrown> {
    let mut running: Vec<_> = futures.map(Box::pin).collect();
    poll_fn(|context| {
        let mut outcome = Ok(());
        running.retain_mut(|future| match future.as_mut().poll(context) {
            Poll::Ready(Ok(())) => false,
            Poll::Ready(Err(thrown)) => {
                outcome = Err(thrown);
                false
            }
            Poll::Pending => true,
        });
        if outcome.is_err() || running.is_empty() { Poll::Ready(outcome) } else { Poll::Pending }
    })
    .await
}
