//! The negotiation of a security layer that ends a GSSAPI exchange (RFC 4752, section 3).
//!
//! A message has a bit mask of layers and three bytes with a buffer size. Kafka uses no security
//! layer: TLS protects a connection.

/// The server's offer, and the client's choice without an authorization id.
pub const NO_SECURITY_LAYER: [u8; 4] = [NO_LAYER_BIT, 0, 0, 0];

const NO_LAYER_BIT: u8 = 1;

/// Whether a server's offer allows a connection without a security layer.
#[must_use]
pub fn is_acceptable_offer(offer: &[u8]) -> bool {
    matches!(offer, [layers, _, _, _] if layers & NO_LAYER_BIT != 0)
}

/// Whether a client has chosen no security layer. An authorization id may follow. As in Kafka it
/// has no effect, because the identity comes only from the ticket.
#[must_use]
pub fn is_acceptable_choice(choice: &[u8]) -> bool {
    matches!(choice, [NO_LAYER_BIT, _, _, _, ..])
}
