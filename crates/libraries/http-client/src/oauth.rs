//! The response of an OAuth 2.0 token endpoint (RFC 6749, section 5).

use headwater_connect_data::{ConnectError, Result};
use serde_json::Value;

use crate::response::Response;

/// A successful token response.
pub struct Token(Value);

impl Token {
    /// Reads the response to a token request.
    ///
    /// # Errors
    /// The request was refused, or the response is not JSON.
    pub fn from_response(response: Response) -> Result<Self> {
        let response =
            response.success().map_err(|error| error.context("Cannot get an OAuth token"))?;
        serde_json::from_slice(response.content())
            .map(Self)
            .map_err(|why| response.unexpected("an OAuth token", &why).with_source(why))
    }

    /// Returns a string field of the OAuth token response, such as `access_token`.
    ///
    /// # Errors
    /// The response has no such field.
    pub fn field(&self, name: &str) -> Result<&str> {
        let missing =
            || ConnectError::fatal(format!("The OAuth token response has no field {name}"));
        self.0[name].as_str().ok_or_else(missing)
    }
}
