//! A controller operation together with its reply channel.

use headwater_controller::{Context, Controller, Decision, Operation};
use headwater_runtime::sync::oneshot;

use super::error::SubmitError;

/// A type-erased controller operation.
pub(super) trait PendingOperation: Send {
    /// Runs the operation on the controller and returns the records to append. The response is kept
    /// until they are committed.
    fn decide(&mut self, controller: &Controller, context: &Context) -> Decision<()>;

    /// Fails the operation.
    fn refuse(self: Box<Self>, error: SubmitError);

    /// Sends the result, once the decision is committed and published.
    fn answer(self: Box<Self>);
}

/// The response to an operation that was submitted to the controller, or the reason why the
/// submission failed.
pub(super) type OperationResult<O> = Result<<O as Operation>::Answer, SubmitError>;

/// A controller operation that was submitted to the quorum driver, with its result and the channel
/// for the reply.
struct SubmittedOperation<O: Operation> {
    operation: O,
    answer: OperationResult<O>,
    reply: oneshot::Sender<OperationResult<O>>,
}

/// Pairs a controller operation with a reply channel, for submission to the quorum task. Also
/// returns the receiver for its result.
pub(super) fn with_reply<O: Operation>(
    operation: O,
) -> (Box<dyn PendingOperation>, oneshot::Receiver<OperationResult<O>>) {
    let (reply, answer) = oneshot::channel();
    (
        Box::new(SubmittedOperation { operation, answer: Err(SubmitError::NotController), reply }),
        answer,
    )
}

impl<O: Operation> PendingOperation for SubmittedOperation<O> {
    fn decide(&mut self, controller: &Controller, context: &Context) -> Decision<()> {
        controller.decide(context, &self.operation).map(|answer| self.answer = Ok(answer))
    }

    fn refuse(self: Box<Self>, error: SubmitError) {
        // Ignore a failure to send the error: the caller may have stopped waiting.
        let _ = self.reply.send(Err(error));
    }

    fn answer(self: Box<Self>) {
        let Self { answer, reply, .. } = *self;
        // Ignore a failure to send the result: the caller may have stopped waiting.
        let _ = reply.send(answer);
    }
}
