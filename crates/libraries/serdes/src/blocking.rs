//! Runs this crate's futures in programs without an async executor.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Runs a future of this crate on the calling thread. It blocks only if a request to the registry
/// is needed, and at most for that request's timeouts. Async code awaits the future instead,
/// because the other tasks of its thread stand still in the meantime.
pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    // Inside a Tokio task, each semaphore and channel spends the task's budget of operations. Once
    // that is used up, they wait for the task to yield, which a parked thread never does.
    let mut future = pin!(tokio::task::coop::unconstrained(future));
    if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        return output;
    }
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use tokio::sync::Semaphore;

    use super::*;

    #[test]
    fn a_tokio_task_can_block_more_often_than_its_budget_allows() {
        let (sender, finished) = mpsc::channel();
        thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            let semaphore = Semaphore::new(1);
            runtime
                .block_on(async { (0..1_000).for_each(|_| drop(block_on(semaphore.acquire()))) });
            sender.send(()).unwrap();
        });

        finished.recv_timeout(Duration::from_secs(60)).unwrap();
    }
}
