//! The settings `headwater.services.oidc.*`: how the console is registered at its provider.

use axum::http::Uri;

use crate::error::StartError;
use crate::loopback::is_loopback;
use crate::settings::Settings;

const PREFIX: &str = "headwater.services.oidc.";

/// The parameters of the authorization request on which the flow depends.
const OWN_PARAMETERS: [&str; 9] = [
    "response_type",
    "response_mode",
    "client_id",
    "redirect_uri",
    "scope",
    "state",
    "nonce",
    "code_challenge",
    "code_challenge_method",
];

/// The OIDC client registration. It contains a secret, so it has no `Debug`.
pub(crate) struct Registration {
    pub(crate) issuer: String,
    /// The console's URL, without a trailing slash. Redirects are built from it, never from a
    /// request's `Host`.
    pub(crate) console_url: String,
    pub(crate) console_host: String,
    pub(crate) client_id: String,
    pub(super) client_secret: Option<String>,
    pub(crate) scope: String,
    /// The provider's own parameters of the authorization request.
    pub(crate) parameters: Vec<(String, String)>,
    pub(super) uses_id_token: bool,
    pub(super) ca_location: Option<String>,
}

impl Registration {
    /// Reads and validates the OIDC settings; `None` if single sign-on is not configured.
    pub(crate) fn read(
        settings: &Settings,
        authenticates: bool,
    ) -> Result<Option<Self>, StartError> {
        let optional = |name: &str| {
            settings.text(&format!("oidc.{name}")).filter(|it| !it.is_empty()).map(str::to_owned)
        };
        if ["issuer.url", "console.url", "client.id"].iter().all(|name| optional(name).is_none()) {
            return Ok(None);
        }
        if !authenticates {
            return Err(StartError::config(format!(
                "{PREFIX}*: single sign-on needs a cluster with SASL, such as one of `start \
                 --secure`."
            )));
        }

        let required = |name: &str| {
            optional(name)
                .ok_or_else(|| StartError::config(format!("Single sign-on needs {PREFIX}{name}.")))
        };
        let url = |name: &str| {
            let text = required(name)?;
            match secure_host(&text).filter(|_| !text.contains('?')) {
                Some(host) => Ok((text, host)),
                None => Err(StartError::config(format!(
                    "{PREFIX}{name}: expected an https URL without a query, or an http URL of \
                     localhost."
                ))),
            }
        };

        let parameter = |entry: &String| match entry.split_once('=') {
            Some((name, value)) if is_parameter_name(name) => {
                Ok((name.to_owned(), value.to_owned()))
            }
            _ => Err(StartError::config(format!(
                "{PREFIX}authorization.parameters: expected NAME=VALUE with a name other than {}.",
                OWN_PARAMETERS.join(", ")
            ))),
        };
        let parameters = settings.list("oidc.authorization.parameters").iter().map(parameter);

        let (console_url, console_host) = url("console.url")?;
        let scopes = settings.list("oidc.scopes").iter().flat_map(|it| it.split_whitespace());
        Ok(Some(Self {
            issuer: url("issuer.url")?.0,
            console_url: console_url.trim_end_matches('/').to_owned(),
            console_host,
            client_id: required("client.id")?,
            client_secret: optional("client.secret"),
            scope: Vec::from_iter(
                ["openid"].into_iter().chain(scopes.filter(|it| *it != "openid")),
            )
            .join(" "),
            parameters: parameters.collect::<Result<_, _>>()?,
            uses_id_token: optional("token").is_some_and(|it| it == "id"),
            ca_location: optional("ca.location"),
        }))
    }

    pub(crate) fn redirect_uri(&self) -> String {
        format!("{}/api/session/oidc/callback", self.console_url)
    }
}

fn is_parameter_name(name: &str) -> bool {
    let is_word = name.chars().all(|it| it.is_ascii_alphanumeric() || "_-.".contains(it));
    is_word && !name.is_empty() && !OWN_PARAMETERS.contains(&name)
}

/// The URL's host if authorization codes and tokens may be sent there: it must use HTTPS or be a
/// loopback address.
pub(super) fn secure_host(text: &str) -> Option<String> {
    let url = Uri::try_from(text).ok().filter(|_| !text.contains('#'))?;
    let host = url.authority().filter(|it| !it.as_str().contains('@'))?.host();
    (text.starts_with("https://") || text.starts_with("http://") && is_loopback(host))
        .then(|| host.to_owned())
}
