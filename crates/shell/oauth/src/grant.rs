//! Builds the form-encoded body of an OAuth token request (Kafka's `ClientSecretRequestFormatter`,
//! `ClientAssertionRequestFormatter` and `JwtBearerRequestFormatter`).

use headwater_base::config::oauth::Grant;
use headwater_login::base64;
use headwater_runtime::Runtime;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::endpoint::read;
use crate::error::Failure;
use crate::http::Form;

pub(crate) fn form(runtime: &Runtime, grant: &Grant, scope: Option<&str>) -> Result<Form, Failure> {
    let mut fields = Vec::new();
    let mut authorization = None;
    let mut field = |name: &str, value: &str| fields.push(format!("{name}={}", url_encoded(value)));

    match grant {
        Grant::ClientSecret { id, secret, is_url_encoded } => {
            let pair = [id, &secret.0]
                .map(|text| if *is_url_encoded { url_encoded(text) } else { text.clone() });
            authorization = Some(format!("Basic {}", base64::encode(pair.join(":").as_bytes())));
            field("grant_type", "client_credentials");
        }
        Grant::ClientAssertion { id, path } => {
            field("grant_type", "client_credentials");
            field(
                "client_assertion_type",
                "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
            );
            field("client_assertion", &read(runtime, path)?);
            if let Some(id) = id {
                field("client_id", id);
            }
        }
        Grant::JwtBearer(path) => {
            field("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer");
            field("assertion", &read(runtime, path)?);
        }
    }

    if let Some(scope) = scope {
        field("scope", scope);
    }

    Ok(Form { authorization, body: fields.join("&") })
}

/// Encodes a form value as Java's `URLEncoder` does.
fn url_encoded(text: &str) -> String {
    const ESCAPED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'*').remove(b' ');
    utf8_percent_encode(text, ESCAPED).to_string().replace(' ', "+")
}
