//! A client's SASL session: its mechanism and expiry.

use std::time::Duration;

use headwater_base::config::node::SaslMechanism;
use headwater_runtime::Tick;

/// The minimum interval between re-authentications
/// (`KafkaChannel.MIN_REAUTH_INTERVAL_ONE_SECOND_NANOS`).
const REPEAT_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub struct Session {
    pub(crate) mechanism: SaslMechanism,
    /// Whether the client supports re-authentication.
    pub(crate) is_renewable: bool,
    /// The time of the last re-authentication.
    pub(crate) repeated: Option<Tick>,
    /// The deadline for re-authentication.
    pub(crate) expires: Tick,
}

impl Session {
    /// Whether a SaslHandshake may start a re-authentication now. Otherwise it is an illegal
    /// request.
    #[must_use]
    pub fn is_renewable(&self, now: Tick) -> bool {
        self.is_renewable && self.repeated.is_none_or(|last| now >= last + REPEAT_PAUSE)
    }

    /// Whether the session has expired, so that only re-authentication is allowed.
    #[must_use]
    pub fn has_expired(&self, now: Tick) -> bool {
        now > self.expires
    }
}
