//! A controller operation together with its reply channel.

use headwater_controller::{Context, Controller, Decision, Operation};
use headwater_runtime::sync::oneshot;

use super::error::SubmitError;

/// A type-erased controller operation.
pub(super) trait PendingOperation: Send {
    /// Decides on the operation and stores the result until the commit.
    fn decide(&mut self, controller: &Controller, context: &Context) -> Decision<()>;

    /// Fails the operation.
    fn refuse(self: Box<Self>, error: SubmitError);

    /// Sends the result, once the decision is committed and published.
    fn answer(self: Box<Self>);
}

/// The result of an operation.
pub(super) type OperationResult<O> = Result<<O as Operation>::Answer, SubmitError>;

/// An operation on its way through the driver.
struct SubmittedOperation<O: Operation> {
    operation: O,
    answer: OperationResult<O>,
    reply: oneshot::Sender<OperationResult<O>>,
}

/// Wraps an operation for the driver, and returns the receiver for its result.
pub(super) fn with_reply<O: Operation>(
    operation: O,
) -> (Box<dyn PendingOperation>, oneshot::Receiver<OperationResult<O>>) {
    let (reply, answer) = oneshot::channel();
    (Box::new(SubmittedOperation { operation, answer: Err(SubmitError::NotController), reply }), answer)
}

impl<O: Operation> PendingOperation for SubmittedOperation<O> {
    fn decide(&mut self, controller: &Controller, context: &Context) -> Decision<()> {
        controller.decide(context, &self.operation).map(|answer| self.answer = Ok(answer))
    }

    fn refuse(self: Box<Self>, error: SubmitError) {
        // The caller may have stopped waiting.
        let _ = self.reply.send(Err(error));
    }

    fn answer(self: Box<Self>) {
        let Self { answer, reply, .. } = *self;
        // The caller may have stopped waiting.
        let _ = reply.send(answer);
    }
}
