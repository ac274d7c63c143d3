//! Awaits several responses concurrently.

use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::task::Poll;

/// The maximum number of concurrent requests. It avoids holding the responses for a whole cluster
/// in memory at once.
const AT_ONCE: usize = 64;

/// Runs futures concurrently and returns their outputs in order.
pub(crate) async fn together<F: Future>(futures: impl IntoIterator<Item = F>) -> Vec<F::Output> {
    let mut futures = futures.into_iter();
    let mut outputs = Vec::new();
    loop {
        let mut under_way: Vec<Result<F::Output, Pin<Box<F>>>> =
            futures.by_ref().take(AT_ONCE).map(|future| Err(Box::pin(future))).collect();
        if under_way.is_empty() {
            return outputs;
        }
        poll_fn(|context| {
            let mut waits = false;
            for slot in &mut under_way {
                if let Err(future) = slot {
                    match future.as_mut().poll(context) {
                        Poll::Ready(output) => *slot = Ok(output),
                        Poll::Pending => waits = true,
                    }
                }
            }
            if waits { Poll::Pending } else { Poll::Ready(()) }
        })
        .await;
        outputs.extend(under_way.into_iter().filter_map(Result::ok));
    }
}

/// Waits for the first of `futures`, and returns its index and output. Never returns if there are
/// none.
pub(crate) async fn first_of<F: Future>(
    futures: impl IntoIterator<Item = F>,
) -> (usize, F::Output) {
    let mut futures: Vec<_> = futures.into_iter().map(Box::pin).collect();
    poll_fn(|context| {
        for (index, future) in futures.iter_mut().enumerate() {
            if let Poll::Ready(output) = future.as_mut().poll(context) {
                return Poll::Ready((index, output));
            }
        }
        Poll::Pending
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_runtime::{RealConfig, RealGround};
    use std::time::Duration;

    #[test]
    fn futures_run_concurrently_and_keep_their_order() {
        let ground = RealGround::start(&RealConfig { data_cores: 1 }).unwrap();
        ground.block_on(|runtime| async move {
            let begun = runtime.now();
            let wait = |index: u64| {
                let runtime = runtime.clone();
                async move {
                    runtime.sleep(Duration::from_millis(200 - index)).await;
                    index
                }
            };
            let found = together((0..100).map(wait)).await;
            assert_eq!(found, (0..100).collect::<Vec<_>>());
            assert!(
                runtime.now().since(begun) < Duration::from_secs(3),
                "one after the other is 15 s"
            );
            assert!(together(std::iter::empty::<std::future::Ready<()>>()).await.is_empty());
        });
    }
}
