//! UnregisterController, key 94 (`ClusterControlManager.unregisterController`).
//!
//! A removed controller must be unregistered, or its registration would limit feature upgrades to
//! the levels that it supported.

use headwater_base::{ErrorCode, NodeId};
use headwater_protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use headwater_protocol::metadata::unregister_controller_record::UnregisterControllerRecord;

use crate::decision::Decision;
use crate::error::ApiError;
use crate::state::Controller;

impl Controller {
    pub(crate) fn unregister_controller(
        &self,
        request: &UnregisterControllerRequest,
    ) -> Decision<Result<(), ApiError>> {
        let id = NodeId(request.controller_id);
        let error = if id == self.config().node_id {
            ApiError::new(
                ErrorCode::InvalidRequest,
                "Controller cannot unregister itself while it is active.",
            )
        } else if !self.metadata_version().has_controller_unregistration() {
            let message =
                "The current MetadataVersion is too old to support controller unregistration.";
            ApiError::new(ErrorCode::UnsupportedVersion, message)
        } else if self.state.image.cluster.controller(id).is_none() {
            let message = format!("Controller ID {id} is not currently registered.");
            ApiError::new(ErrorCode::ControllerIdNotRegistered, message)
        } else {
            return Decision::atomic(
                vec![UnregisterControllerRecord { controller_id: id.0 }.into()],
                Ok(()),
            );
        };
        Decision::answer(Err(error))
    }
}
