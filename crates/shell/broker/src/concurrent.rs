//! Runs the per-item futures of one request concurrently.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

/// The maximum number of futures in progress at once. It bounds the work of one wake-up, and is
/// well below a coordinator's queue capacity.
const WINDOW: usize = 512;

/// Starts the futures in order, each without waiting for the ones before it, and returns their
/// outputs in that order.
///
/// Concurrent items share one log commit, whereas awaiting them in a loop would wait for a separate
/// commit each.
pub(crate) async fn join_all<F: Future>(futures: impl IntoIterator<Item = F>) -> Vec<F::Output> {
    let mut unstarted = futures.into_iter().fuse();
    let mut running: Vec<(usize, Pin<Box<F>>)> = Vec::new();
    let mut outputs: Vec<Option<F::Output>> = Vec::new();
    poll_fn(|context| {
        running.retain_mut(|(index, future)| {
            let Poll::Ready(output) = future.as_mut().poll(context) else { return true };
            outputs[*index] = Some(output);
            false
        });
        while running.len() < WINDOW {
            let Some(mut future) = unstarted.next().map(Box::pin) else { break };
            match future.as_mut().poll(context) {
                Poll::Ready(output) => outputs.push(Some(output)),
                Poll::Pending => {
                    running.push((outputs.len(), future));
                    outputs.push(None);
                }
            }
        }
        if running.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
    outputs.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use headwater_runtime::sim::Sim;

    use super::*;

    #[test]
    fn parts_overlap_up_to_the_window_and_keep_their_order() {
        let sim = Sim::new(1);
        let runtime = sim.start(sim.add_node("node", 1), |_| async {});
        let task = async move {
            let (runtime, began) = (&runtime, runtime.now());
            let part = |index: usize| async move {
                runtime.sleep(Duration::from_secs(if index == 0 { 15 } else { 10 })).await;
                index
            };
            let outputs = join_all((0..=WINDOW).map(part)).await;
            assert_eq!(outputs, (0..=WINDOW).collect::<Vec<_>>());
            assert_eq!(
                runtime.now().since(began).as_secs(),
                20,
                "the last one waits for a free place"
            );
        };
        sim.run_until(task);
    }
}
