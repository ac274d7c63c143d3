//! The client of an OpenID Connect provider: its settings, its endpoints, and the tokens that it
//! issues.

mod grant;
mod provider;
mod registration;
mod tokens;

pub(crate) use grant::Grant;
pub(crate) use provider::{Provider, error_code, form};
pub(crate) use registration::Registration;
pub(crate) use tokens::check_id_token;
