//! Which settings of Aiven's plugin are used, ignored or refused. An unknown setting is refused,
//! because it may select the location, the format or the protection of the objects.

use super::{BACKEND, BUCKET, KEY_PREFIX, ROOT};

/// The object store settings that Headwater implements. An entry that ends with a dot matches all
/// settings with that prefix.
const USED: &[&str] = &[
    BACKEND,
    ROOT,
    BUCKET,
    "storage.s3.region",
    "storage.s3.endpoint.url",
    "storage.s3.path.style.access.enabled",
    "storage.s3.storage.class",
    "storage.s3.proxy.",
    "storage.aws.access.key.id",
    "storage.aws.secret.access.key",
    "storage.aws.session.token",
    "storage.aws.credentials.provider.",
    "storage.aws.certificate.check.enabled",
    "storage.aws.checksum.check.enabled",
    "storage.aws.ssl.",
];

/// The settings of Aiven's tiered storage plugin that are ignored: those that only tune its
/// implementation, and those that `check` accepts only with harmless values.
const IGNORED: &[&str] = &[
    "chunk.size",
    "compression.",
    "custom.metadata.fields.include",
    "encryption.",
    "fetch.",
    "key.prefix.mask",
    "metrics.",
    "segment.format",
    "storage.overwrite.enabled",
    "storage.s3.multipart.upload.part.size",
];

/// Why an object store setting is rejected.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unsupported {
    #[error("client-side encryption is not supported. Use the bucket's server-side encryption")]
    Encryption,
    #[error("only the format kafka is supported")]
    SegmentFormat,
    #[error(
        "object keys in the metadata are not read. Remove the setting if all objects have the \
         current key.prefix"
    )]
    ObjectKeysInMetadata,
    #[error(
        "the prefix must not start with a slash, or contain `//`, `./`, `../` or control characters"
    )]
    KeyPrefix,
    #[error("this setting is unknown or not supported")]
    Unknown,
}

/// Checks whether an object store setting is supported. Returns a warning if it is accepted but has
/// no effect, and an error if it is rejected.
pub(super) fn check(name: &str, value: &str) -> Result<Option<&'static str>, Unsupported> {
    let is = |expected: &str| value.eq_ignore_ascii_case(expected);
    let matches =
        |known: &&str| name == *known || (known.ends_with('.') && name.starts_with(*known));
    match name {
        KEY_PREFIX => check_prefix(value).map(|()| None),
        "encryption.enabled" if !is("false") => Err(Unsupported::Encryption),
        "segment.format" if !is("kafka") => Err(Unsupported::SegmentFormat),
        "custom.metadata.fields.include" if value.contains("OBJECT_") => {
            Err(Unsupported::ObjectKeysInMetadata)
        }
        "compression.enabled" if !is("false") => {
            Ok(Some("compressed segments are read, but new ones are copied unchanged"))
        }
        "key.prefix.mask" if !is("false") => Ok(Some("error messages can contain the prefix")),
        "upload.rate.limit.bytes.per.second" => {
            Ok(Some("use remote.log.manager.copy.max.bytes.per.second"))
        }
        "fetch.chunk.cache.size" => Ok(Some("use headwater.remote.cache.bytes")),
        "storage.s3.api.call.timeout" | "storage.s3.api.call.attempt.timeout" => {
            Ok(Some("use headwater.remote.request.timeout.ms"))
        }
        _ if USED.iter().chain(IGNORED).any(matches) => Ok(None),
        _ => Err(Unsupported::Unknown),
    }
}

/// Rejects an object key prefix that a file system or the S3 client would not use literally, such
/// as one containing `//` or `../`.
pub(super) fn check_prefix(prefix: &str) -> Result<(), Unsupported> {
    if prefix.contains(char::is_control)
        || prefix.rsplit('/').skip(1).any(|name| matches!(name, "" | "." | ".."))
    {
        return Err(Unsupported::KeyPrefix);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::check;

    #[test]
    fn settings_that_are_dangerous_to_ignore_are_refused() {
        for (name, accepted, refused) in [
            ("encryption.enabled", "FALSE", "true"),
            ("segment.format", "kafka", "iceberg"),
            ("custom.metadata.fields.include", "REMOTE_SIZE", "REMOTE_SIZE,OBJECT_PREFIX"),
            ("key.prefix", "a/b-", "/a/"),
        ] {
            assert_eq!(check(name, accepted), Ok(None), "{name}");
            assert!(check(name, refused).is_err(), "{name}");
        }
        assert!(check("storage.s3.endpoint", "http://localhost").is_err());
    }
}
