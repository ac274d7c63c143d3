//! Refuses to register a Headwater node whose release is too old to share a cluster with this one.
//!
//! A node names its software and release in the ApiVersions request that begins its connection to
//! the controller, and registers when it starts. So a refusal ends a start, before the node leads
//! any partition. A running node is never refused, because the loss of its votes or replicas could
//! stop the cluster. Clients do not register, and Apache Kafka's nodes name other software.

use headwater_base::ErrorCode;
use headwater_controller::ApiError;
use headwater_runtime::LineLimit;

use super::ControllerRequest;

/// The major and minor number of the oldest release whose nodes may register.
const OLDEST: (u32, u32) = (0, 5);

/// Checks the release of the node that asks to register.
pub(super) fn check_release(request: &ControllerRequest<'_>, node_id: i32) -> Result<(), ApiError> {
    static LINES: LineLimit = LineLimit::new();
    let Some(release) = request.peer.library.headwater_release().filter(|it| is_too_old(it)) else {
        return Ok(());
    };

    let (major, minor) = OLDEST;
    let why = format!(
        "Node {node_id} runs Headwater {release}, and rolling upgrades begin at {major}.{minor}.0. \
         Upgrade it to {major}.{minor}.0 first."
    );
    if let Some(unlogged) = LINES.admit(request.server.runtime.now()) {
        tracing::error!(address = %request.peer.address, why, unlogged, "registration rejected");
    }
    Err(ApiError::new(ErrorCode::InvalidRegistration, why))
}

fn is_too_old(release: &str) -> bool {
    let mut numbers = release.split('.').map_while(|number| number.parse::<u32>().ok());
    numbers.next().zip(numbers.next()).is_some_and(|release| release < OLDEST)
}
