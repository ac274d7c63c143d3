//! Translates the URL of CREATE SINK into settings. The worker has already taken its password out.

use headwater_connect_data::{ConfigDef, Properties, SettingType};
use headwater_connector_api::Problem;
use percent_encoding::percent_decode_str;

use crate::location::{Cloud, ObjectUrl};

pub(crate) const CATALOG_PREFIX: &str = "iceberg.catalog.";
pub(crate) const URL: &str = "iceberg.url";
pub(crate) const PASSWORD: &str = "iceberg.password";
pub(crate) const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";

/// The parameters that are not those of the catalog, with their settings.
const PARAMETERS: [(&str, &str); 10] = [
    ("dead-letter-topic", DEAD_LETTER_TOPIC),
    ("round-decimals", "iceberg.tables.round-decimals"),
    ("location", "iceberg.tables.auto-create-location"),
    ("partition-by", "iceberg.tables.default-partition-by"),
    ("write-mode", "iceberg.tables.write-mode"),
    ("commit-interval-ms", "iceberg.control.commit.interval-ms"),
    ("maintenance", "iceberg.maintenance"),
    ("orphan-age-ms", "iceberg.maintenance.orphan-age-ms"),
    ("buffer-bytes", "iceberg.buffer-bytes"),
    ("key-cache-bytes", "iceberg.key-cache-bytes"),
];

/// The settings with those that the URL stands for. `catalog` defines those of the catalog.
pub(crate) fn expand(properties: &Properties, catalog: &ConfigDef) -> Result<Properties, Problem> {
    let mut all = properties.clone();
    let Some(url) = properties.get(URL).map(|url| url.trim()).filter(|url| !url.is_empty()) else {
        return Ok(all);
    };
    let (address, query) = url.split_once('?').unwrap_or((url, ""));
    let (kind, address) = match address.split_at_checked("iceberg:".len()) {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("iceberg:") => ("headwater", rest),
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("iceberg+") => ("rest", rest),
        _ => {
            return Err(Problem::error(URL, "The URL must begin with iceberg: or iceberg+https:."));
        }
    };

    // In Azure's URL, the container has the place of the user.
    let object = ObjectUrl::split(address).filter(|_| kind == "headwater");
    let (user, address) = match object.as_ref().is_some_and(|it| it.cloud == Cloud::Azure) {
        true => (None, address.to_owned()),
        false => split_user(address),
    };
    let password = properties.get(PASSWORD).cloned();
    let mut set = |name: &str, value: Option<String>| {
        all.extend(value.map(|value| (format!("{CATALOG_PREFIX}{name}"), value)));
    };
    set("type", Some(kind.to_owned()));
    match (kind, user) {
        ("headwater", user) => {
            set("warehouse", Some(address));
            set("s3.access-key-id", user);
            set(&secret_setting(object, password.as_deref().unwrap_or_default()), password);
        }
        (_, user) => {
            set("uri", Some(address));
            match user {
                Some(user) => {
                    set("credential", Some(format!("{user}:{}", password.unwrap_or_default())))
                }
                None => set("token", password),
            }
        }
    }

    for parameter in query.split('&').filter(|it| !it.is_empty()) {
        let (name, value) = parameter.split_once('=').unwrap_or((parameter, ""));
        all.insert(setting_of(name, catalog)?, decode(value));
    }
    Ok(all)
}

/// The catalog's setting for the password of a warehouse, whose form tells its kind.
fn secret_setting(warehouse: Option<ObjectUrl<'_>>, secret: &str) -> String {
    let name = match warehouse.map(|it| (it.cloud, it.account())) {
        Some((Cloud::Google, _)) if secret.trim_start().starts_with('{') => "gcs.credentials-json",
        Some((Cloud::Google, _)) => "gcs.oauth2.token",
        Some((Cloud::Azure, account)) if secret.contains('&') => {
            return format!("adls.sas-token.{account}");
        }
        Some((Cloud::Azure, _)) => "adls.auth.shared-key.account.key",
        _ => "s3.secret-access-key",
    };
    name.to_owned()
}

/// The user, unless it is empty, and the address without it.
fn split_user(address: &str) -> (Option<String>, String) {
    let Some((scheme, rest)) = address.split_once("://") else { return (None, address.to_owned()) };
    match rest[..rest.find('/').unwrap_or(rest.len())].rfind('@') {
        Some(at) => {
            ((at > 0).then(|| decode(&rest[..at])), format!("{scheme}://{}", &rest[at + 1..]))
        }
        None => (None, address.to_owned()),
    }
}

fn setting_of(parameter: &str, catalog: &ConfigDef) -> Result<String, Problem> {
    let lower = parameter.to_ascii_lowercase();
    if let Some((_, setting)) = PARAMETERS.iter().find(|(name, _)| *name == lower) {
        return Ok((*setting).to_owned());
    }
    if let Some(property) = parameter.strip_prefix("table.") {
        return Ok(format!("iceberg.tables.auto-create-props.{property}"));
    }

    // A secret in the URL would be stored and shown like any other text.
    let setting = format!("{CATALOG_PREFIX}{lower}");
    let message = match catalog.setting(&setting) {
        Some(found) if found.setting_type != SettingType::Password => return Ok(setting),
        Some(_) => format!(
            "The URL cannot have the parameter {parameter}. Write credentials as USER:PASSWORD@ \
             before the host or the bucket."
        ),
        None => format!(
            "The URL has the unknown parameter {parameter:.40}. Use {}, table.PROPERTY, or a \
             setting of the catalog such as warehouse, s3.endpoint or client.region.",
            PARAMETERS.map(|(name, _)| name).join(", ")
        ),
    };
    Err(Problem::error(URL, message))
}

fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
