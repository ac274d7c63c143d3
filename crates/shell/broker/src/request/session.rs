//! How a client has logged in, and until when that holds.

use std::time::Duration;

use headwater_base::config::node::SaslMechanism;
use headwater_runtime::Tick;

/// How soon a login may be repeated once more (`KafkaChannel.MIN_REAUTH_INTERVAL_ONE_SECOND_NANOS`).
const REPEAT_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub struct Session {
    pub(crate) mechanism: SaslMechanism,
    /// Whether the client knows that logins may end.
    pub(crate) is_renewable: bool,
    /// When the login was repeated last.
    pub(crate) repeated: Option<Tick>,
    /// When the login must have been repeated.
    pub(crate) expires: Tick,
}

impl Session {
    /// Whether a new SaslHandshake begins another login. Otherwise it is a request out of place.
    #[must_use]
    pub fn is_renewable(&self, now: Tick) -> bool {
        self.is_renewable && self.repeated.is_none_or(|last| now >= last + REPEAT_PAUSE)
    }

    /// Whether only a new login may be asked for.
    #[must_use]
    pub fn has_expired(&self, now: Tick) -> bool {
        now > self.expires
    }
}
