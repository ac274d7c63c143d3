//! The syntax of the names and values in SCRAM and OAUTHBEARER messages (RFC 5802, section 7).

pub(crate) fn is_value(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| matches!(byte, 1..=0x7F))
}

/// Validates a SCRAM user name, in which `=` may only start the escapes `=2C` and `=3D`.
pub(crate) fn name(text: &str) -> Option<&str> {
    let escaped =
        text.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    (is_value(text) && escaped).then_some(text)
}
