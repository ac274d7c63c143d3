//! A thread that runs requests, isolated from the broker's cores and from its panic policy.

use std::io;
use std::pin::pin;

use futures_util::future::{BoxFuture, Either, select};
use headwater_connect_data::ConnectError;
use headwater_remote::store::{StoreError, StoreFuture};
use headwater_runtime::{Runtime, exempt};
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

/// The maximum number of blocking threads, which the S3 client needs for DNS lookups.
const MAX_BLOCKING_THREADS: usize = 4;

pub(crate) struct Worker {
    executor: Handle,
    /// A channel sender that stops the S3 request thread when it is dropped.
    _stop: oneshot::Sender<()>,
}

impl Worker {
    pub(crate) fn start(runtime: &Runtime) -> io::Result<Self> {
        // Run the S3 client on an I/O pool thread, whose batch scheduling policy keeps it from
        // preempting network threads.
        let thread = runtime.io_pool("remote-s3", 1, 1)?;
        let executor = Builder::new_current_thread()
            .enable_all()
            .max_blocking_threads(MAX_BLOCKING_THREADS)
            .build()?;
        let (stop, stopped) = oneshot::channel();
        let worker = Self { executor: executor.handle().clone(), _stop: stop };
        // Exempt the whole executor from abort-on-panic, including the HTTP client's tasks. Tokio
        // catches each task's panic.
        thread.submit_now(Box::new(move || drop(exempt(move || executor.block_on(stopped)))));
        Ok(worker)
    }

    pub(crate) fn run<T: Send + 'static>(
        &self,
        request: BoxFuture<'static, Result<T, StoreError>>,
    ) -> StoreFuture<T> {
        let (mut sender, response) = oneshot::channel();
        let task: BoxFuture<'static, ()> = Box::pin(async move {
            let result = match select(pin!(sender.closed()), request).await {
                Either::Left(_) => return,
                Either::Right((result, _)) => result,
            };
            drop(sender.send(result));
        });
        self.executor.spawn(task);
        Box::pin(async move {
            response.await.unwrap_or_else(|_| {
                Err(StoreError::Client(ConnectError::fatal("the S3 client panicked").into()))
            })
        })
    }
}
