//! Messages for failed TLS handshakes: the rustls error, with advice for common mistakes.

use rustls::{AlertDescription, CertificateError, Error, InvalidMessage};

/// Describes a handshake failure for the server's log.
pub(crate) fn server_message(error: &Error) -> String {
    let advice = match error {
        Error::InvalidMessage(InvalidMessage::InvalidContentType) => {
            "the client does not speak TLS: does it have security.protocol=SSL or SASL_SSL?"
        }
        Error::AlertReceived(
            AlertDescription::UnknownCA
            | AlertDescription::CertificateUnknown
            | AlertDescription::BadCertificate
            | AlertDescription::CertificateExpired,
        ) => "the client does not accept the certificate of this listener",
        Error::InvalidCertificate(why) => {
            return format!("the client's certificate is rejected: {}", reason(why));
        }
        _ => return error.to_string(),
    };
    format!("{advice} ({error})")
}

/// Explains in plain words why a peer's certificate was rejected. rustls's own messages for most of
/// these errors are only `Debug` output.
fn reason(error: &CertificateError) -> String {
    match error {
        CertificateError::UnknownIssuer => {
            "its CA is not in the trust store, or the peer did not send the certificate of an \
             intermediate CA"
                .to_owned()
        }
        CertificateError::Expired => {
            "it has expired, or the certificate of an intermediate CA has".to_owned()
        }
        CertificateError::NotValidYet => "it is not valid yet; are both clocks right?".to_owned(),
        CertificateError::BadEncoding => "it is not valid X.509".to_owned(),
        CertificateError::BadSignature => {
            "the peer did not sign the handshake with its key".to_owned()
        }
        CertificateError::Other(rejection) => rejection.0.to_string(),
        other => other.to_string(),
    }
}

/// Describes a handshake failure for the client's user.
pub(crate) fn client_message(error: &Error) -> String {
    let advice = match error {
        Error::InvalidMessage(InvalidMessage::InvalidContentType) => {
            "this listener does not speak TLS: is security.protocol right?"
        }
        Error::InvalidCertificate(certificate) => match certificate {
            CertificateError::UnknownIssuer => {
                "the server's certificate is signed by an unknown CA: ssl.truststore.location must \
                 name a file with that CA's certificate"
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                "the server's certificate does not match the host name, which must be in its \
                 subjectAltName, or in its CN if it has no subjectAltName"
            }
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                "the server's certificate has expired"
            }
            why => return format!("the server's certificate is rejected: {}", reason(why)),
        },
        Error::AlertReceived(
            AlertDescription::UnknownCA
            | AlertDescription::CertificateUnknown
            | AlertDescription::BadCertificate
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateRequired
            | AlertDescription::DecryptError,
        ) => "the server does not accept this client's certificate",
        _ => return error.to_string(),
    };

    format!("{advice} ({error})")
}

/// Describes a handshake failure of a client that has no certificate.
pub(crate) fn client_message_without_certificate(error: &Error) -> String {
    match error {
        // Treat `bad_certificate` like `certificate_required`, because a Java server sends it when
        // the client certificate is missing.
        Error::AlertReceived(
            AlertDescription::CertificateRequired | AlertDescription::BadCertificate,
        ) => {
            format!(
                "the server asks for a certificate: ssl.keystore.location has to name one, with \
                 its key ({error})"
            )
        }
        _ => client_message(error),
    }
}
