//! Builds a bucket's client from the settings of Aiven's `S3Storage`.

use std::sync::Once;
use std::time::Duration;

use headwater_aws::{Aws, AwsConfig, Service};
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::{Context, FileAccess};
use headwater_http_client::parse_url;
use object_store::aws::Checksum;
use object_store::{Attribute, Attributes, RetryConfig};

use crate::bucket::Bucket;

const SERVICE: Service = Service {
    name: "s3",
    region_setting: "s3.region",
    default_region: None,
    endpoint_setting: "s3.endpoint.url",
    provider_prefix: "aws.credentials.provider",
    proxy_prefix: "s3.proxy",
    process_name: "process",
};
/// The timeout for a single S3 request, such as for one page of an object listing. Callers may
/// apply a shorter one.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
/// The maximum number of retries of one S3 request, so that a single HTTP 503 does not restart a
/// segment's upload. After a longer outage, the broker retries the whole operation.
const MAX_RETRIES: usize = 3;

fn boolean(settings: &Properties, name: &str) -> Result<Option<bool>> {
    let value = settings.get(name).map(|text| text.to_ascii_lowercase().parse::<bool>());
    value.transpose().map_err(|_| ConnectError::config(format!("{name} must be true or false")))
}

fn is_amazon(aws: &Aws) -> bool {
    aws.endpoint().contains(".amazonaws.com")
}

fn connect(settings: &Properties) -> Result<Aws> {
    let context = Context::new("tiered storage", 0, FileAccess::Unrestricted);
    Aws::new(
        &SERVICE,
        &AwsConfig::declaration(&SERVICE).parse(settings)?,
        &context,
        REQUEST_TIMEOUT,
    )
}

fn attributes(settings: &Properties) -> Result<Attributes> {
    let mut attributes = Attributes::new();
    if let Some(class) = settings.get("s3.storage.class") {
        let is_name = class.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_');
        if !is_name || matches!(class.as_str(), "GLACIER" | "DEEP_ARCHIVE") {
            return Err(ConnectError::config(
                "s3.storage.class must be a class with immediate access, such as STANDARD_IA",
            ));
        }
        attributes.insert(Attribute::StorageClass, class.clone().into());
    }
    Ok(attributes)
}

pub(crate) fn open(settings: &Properties) -> Result<Bucket> {
    let name = settings.get("s3.bucket.name").map_or("", String::as_str);
    if !name.starts_with(char::is_alphanumeric)
        || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
    {
        return Err(ConnectError::config("s3.bucket.name must be the name of a bucket"));
    }
    if boolean(settings, "aws.certificate.check.enabled")? == Some(false) {
        return Err(ConnectError::config(
            "aws.certificate.check.enabled=false is not supported. Add the server's CA with \
             aws.ssl.truststore.location",
        ));
    }

    let aws = connect(settings).or_else(|error| {
        // Retry with the region `us-east-1`, which S3-compatible servers accept. Amazon's own
        // endpoints need an explicit region.
        let mut settings = settings.clone();
        settings.entry(SERVICE.region_setting.to_owned()).or_insert_with(|| "us-east-1".to_owned());
        connect(&settings).and_then(|aws| if is_amazon(&aws) { Err(error) } else { Ok(aws) })
    })?;

    let virtual_host = aws.endpoint().replacen("://", &format!("://{name}."), 1);
    // As AWS's SDKs do, use path-style S3 URLs if the endpoint is an IP address or the bucket name
    // is not a single DNS label.
    let is_path_style = boolean(settings, "s3.path.style.access.enabled")?
        .unwrap_or(!is_amazon(&aws))
        || name.contains(|it: char| matches!(it, '.' | '_' | 'A'..='Z'))
        || parse_url(&virtual_host).is_err();

    let mut builder = aws
        .s3_builder()
        .with_bucket_name(name)
        .with_endpoint(if is_path_style { aws.endpoint() } else { virtual_host.as_str() })
        .with_virtual_hosted_style_request(!is_path_style)
        .with_disable_bulk_delete(true)
        .with_retry(RetryConfig { max_retries: MAX_RETRIES, ..RetryConfig::default() });
    builder = match boolean(settings, "aws.checksum.check.enabled")? {
        Some(true) => builder.with_checksum_algorithm(Checksum::SHA256),
        _ => builder.with_unsigned_payload(true),
    };

    Ok(Bucket {
        client: builder
            .build()
            .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?,
        url: if is_path_style { format!("{}/{name}", aws.endpoint()) } else { virtual_host },
        attributes: attributes(settings)?,
        abort_warning: Once::new(),
        aws,
    })
}
