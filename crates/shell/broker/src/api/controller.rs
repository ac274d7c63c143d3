//! Submits requests to the controller. Client requests arrive through a forwarding broker or on the
//! controller listener; requests from nodes arrive only on that listener.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{AclOperation, ErrorCode};
use headwater_controller::{ApiError, MutatingClient, OfClient, Operation};
use headwater_protocol::Request;
use headwater_runtime::{LineLimit, Tick};

use super::{Close, ControllerRequest, Reply, Scope};
use crate::quorum::SubmitError;
use crate::shared_server::SharedServer;

/// One request's handle to the controller.
#[derive(Clone)]
pub(super) struct ControllerChannel {
    server: Arc<SharedServer>,
    scope: Scope,
}

impl ControllerRequest<'_> {
    /// A controller handle that can be kept until the response is ready.
    pub(super) fn controller(&self) -> ControllerChannel {
        ControllerChannel { server: Arc::clone(self.server), scope: self.peer.scope }
    }

    /// Wraps a controller operation so that it counts toward the client's controller mutation
    /// quota. Exceeding the quota causes a rejection only if the request version is at least
    /// `refused_from`.
    pub(super) fn of_client<O>(&self, operation: O, refused_from: i16) -> OfClient<O> {
        let client = MutatingClient {
            user: self.peer.principal.name.to_string(),
            client_id: self.client_id.clone().unwrap_or_default(),
            knows_refusal: self.version >= refused_from,
        };
        OfClient { operation, client }
    }
}

impl ControllerRequest<'_> {
    /// Submits an inter-node request to the active controller. `failed` builds the response if the
    /// sender is unauthorized or the submission fails.
    ///
    /// # Errors
    /// If the body cannot be decoded.
    pub(super) fn of_node<R>(
        &self,
        body: &[u8],
        failed: fn(ErrorCode) -> R::Response,
    ) -> Result<Reply, Close>
    where
        R: Request + Operation<Answer = <R as Request>::Response>,
    {
        let message: R = self.decode(body)?;
        Ok(self.asked_by_node(message, failed))
    }

    /// Submits an already decoded inter-node request to the active controller; see
    /// [`Self::of_node`].
    pub(super) fn asked_by_node<R>(&self, message: R, failed: fn(ErrorCode) -> R::Response) -> Reply
    where
        R: Request + Operation<Answer = <R as Request>::Response>,
    {
        if let Err(error) = self.check_cluster(AclOperation::ClusterAction) {
            return self.answerer.now(&failed(error.code));
        }
        let quorum = self.server.quorum.clone();
        self.answerer.later(async move {
            quorum.submit(message).await.unwrap_or_else(|error| failed(error.error_code()))
        })
    }
}

impl ControllerChannel {
    /// Submits an operation. `timeout_ms` limits the wait for the controller, not the time to apply
    /// the result. A timeout that is not positive expires immediately.
    ///
    /// # Errors
    /// The error to return to the client.
    pub(super) async fn ask<O: Operation>(
        &self,
        operation: O,
        timeout_ms: Option<i32>,
    ) -> Result<O::Answer, ApiError> {
        if !self.server.takes_operations() {
            return Err(self.told(&SubmitError::NotController));
        }
        let runtime = &self.server.runtime;
        let deadline = timeout_ms.map_or(Tick::NEVER, |timeout_ms| {
            runtime.now() + Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(0))
        });
        self.server.quorum.submit_until(deadline, operation).await.map_err(|error| {
            static LINES: LineLimit = LineLimit::new();
            if matches!(error, SubmitError::TimedOut) {
                // Log timeouts at debug level only: clients choose the timeout, and could flood the
                // log with short ones.
                tracing::debug!(%error, "a client's request came too late");
            } else if let Some(unlogged) = LINES.admit(runtime.now()) {
                tracing::warn!(
                    %error, unlogged, "the controller did not respond to a forwarded request"
                );
            }
            self.told(&error)
        })
    }

    /// Converts an error for the client. A controller listener returns NOT_CONTROLLER, so that the
    /// client looks for the active controller (`ControllerExceptions.newWrongControllerException`);
    /// a broker listener hides that error.
    pub(super) fn told(&self, error: &SubmitError) -> ApiError {
        match (self.scope, error) {
            (Scope::Controller, SubmitError::NotController) => {
                let message = match self
                    .server
                    .quorum
                    .status()
                    .leader_id
                    .filter(|id| *id != self.server.node_id)
                {
                    Some(leader) => format!("The active controller appears to be node {leader}."),
                    None => "No controller appears to be active.".to_owned(),
                };
                ApiError::new(ErrorCode::NotController, message)
            }
            _ => error.client_error(),
        }
    }
}
