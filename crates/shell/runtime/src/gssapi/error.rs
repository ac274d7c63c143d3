//! The errors of the Kerberos library.

/// The first code in MIT's table of Kerberos errors (`krb5_err.et`).
const TABLE_BASE: u32 = (-1_765_328_384_i32).cast_unsigned();
const CLIENT_NOT_YET_VALID: u32 = TABLE_BASE + 21;
const SERVICE_UNAVAILABLE: u32 = TABLE_BASE + 29;
const TICKET_NOT_YET_VALID: u32 = TABLE_BASE + 33;
const REPLAY: u32 = TABLE_BASE + 34;
const KDC_UNREACHABLE: u32 = TABLE_BASE + 156;
const KDC_UNRESOLVED: u32 = TABLE_BASE + 220;

/// Why a Kerberos operation failed. No message contains a key or a ticket.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GssError {
    #[error(
        "GSSAPI needs the MIT Kerberos library for Linux: install the package libgssapi-krb5-2 \
         (Debian, Ubuntu) or krb5-libs (Fedora, RHEL) ({reason})"
    )]
    MissingLibrary { reason: String },
    #[error("the name of a keytab or ticket cache has a NUL character")]
    InvalidName,
    /// A call failed with this minor status, which is a Kerberos error code.
    #[error("{message}")]
    Call { minor: u32, message: String },
}

impl GssError {
    /// Whether another attempt can succeed without any change: the KDC is unavailable, or Kafka's
    /// `KerberosError` counts the error as retriable.
    #[must_use]
    pub fn is_retriable(&self) -> bool {
        let Self::Call { minor, .. } = *self else { return false };
        matches!(minor, KDC_UNREACHABLE | KDC_UNRESOLVED | SERVICE_UNAVAILABLE)
            || matches!(minor, CLIENT_NOT_YET_VALID | TICKET_NOT_YET_VALID | REPLAY)
    }
}
