//! A handle for calling a client on a [`ClientThread`] from any other thread.

use std::any::Any;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;

use headwater_runtime::sync::{Either, mpsc, oneshot, select2};
use headwater_runtime::{LocalBoxFuture, Runtime};
use tracing::Instrument as _;

use super::ClientThread;
use crate::error::{Error, Result};

type Job<T> = Box<dyn FnOnce(&Runtime, &Rc<T>) + Send>;
type Work<T> = Box<dyn FnOnce(Rc<T>) -> LocalBoxFuture<'static, Output> + Send>;
type Output = Box<dyn Any + Send>;

/// The maximum number of calls queued for the client.
const MAX_JOBS: usize = 256;

/// A handle to a client that runs on the client thread. The client is dropped with the last handle.
pub(super) struct Remote<T> {
    jobs: mpsc::Sender<Job<T>>,
    /// Keeps the client thread alive.
    _thread: ClientThread,
}

impl<T> Clone for Remote<T> {
    fn clone(&self) -> Remote<T> {
        Remote { jobs: self.jobs.clone(), _thread: self._thread.clone() }
    }
}

impl<T: 'static> Remote<T> {
    /// Creates a client on the client thread and returns a handle to it.
    pub(super) fn start(
        thread: &ClientThread,
        make: impl FnOnce(&Runtime) -> T + Send + 'static,
    ) -> Result<Remote<T>> {
        let (jobs, mut waiting) = mpsc::channel::<Job<T>>(MAX_JOBS);
        thread.begin(move |runtime| async move {
            let client = Rc::new(make(&runtime));
            while let Some(job) = waiting.recv().await {
                job(&runtime, &client);
            }
        })?;
        Ok(Remote { jobs, _thread: thread.clone() })
    }

    /// Runs `work` on the client's thread, within the caller's tracing span, and returns its
    /// result. Dropping the returned future cancels the work at its next `await`.
    pub(super) fn ask<R, F, W>(
        &self,
        operation: &'static str,
        work: W,
    ) -> impl Future<Output = Result<R>> + Send + use<R, F, W, T>
    where
        R: Send + 'static,
        F: Future<Output = R> + 'static,
        W: FnOnce(Rc<T>) -> F + Send + 'static,
    {
        let response = self.ask_erased(
            operation,
            Box::new(move |client| {
                let work = work(client);
                Box::pin(async move { Box::new(work.await) as Output })
            }),
        );
        async move { Ok(*response.await?.downcast().expect("the output of `work`")) }
    }

    /// The part of [`Self::ask`] that does not depend on the type of the work, so that it is not
    /// compiled for each call.
    #[inline(never)]
    fn ask_erased(
        &self,
        operation: &'static str,
        work: Work<T>,
    ) -> Pin<Box<dyn Future<Output = Result<Output>> + Send>> {
        let span = tracing::debug_span!("kafka", operation);
        let jobs = self.jobs.clone();
        Box::pin(async move {
            let (reply, answer) = oneshot::channel();
            let (_caller, gone) = oneshot::channel::<()>();
            let job: Job<T> = Box::new(move |runtime, client| {
                let work = work(Rc::clone(client));
                let answering = async move {
                    // Check for cancellation first: cancelled work must not change anything.
                    if let Either::Second(result) = select2(gone, work).await {
                        let _ = reply.send(result);
                    }
                };
                runtime.spawn_detached("client-call", answering.instrument(span));
            });
            jobs.send(job).await.map_err(|_| Error::closed())?;
            answer.await.map_err(|_| Error::closed())
        })
    }
}
