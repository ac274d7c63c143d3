//! The settings that select a bucket, and the requests that the connectors send to it.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use headwater_aws::{Aws, AwsConfig, ErrorCode, Service, connect_error};
use headwater_connect_data::{ConnectError, ErrorKind, Result, Secret, choices, settings};
use headwater_connector_api::{Context, Problem};
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::multipart::{MultipartStore, PartId};
use object_store::{
    BackoffConfig, Error, ObjectStore, ObjectStoreExt, PutMode, PutMultipartOptions, RetryConfig,
    TagSet,
};
use serde::{Deserialize, Serialize};

use crate::key;

pub(crate) const NAME: &str = "s3.bucket.name";
pub(crate) const PATH_STYLE_ALIAS: &str = "s3.path.style.access";
const CUSTOMER_KEY: &str = "s3.sse.customer.key";
const KMS_KEY: &str = "s3.sse.kms.key.id";
const ENCRYPTION: &str = "s3.ssea.name";
const SERVICE: Service = Service {
    name: "s3",
    region_setting: "s3.region",
    default_region: Some("us-west-2"),
    endpoint_setting: "store.url",
    provider_prefix: "s3.credentials.provider",
    proxy_prefix: "s3.proxy",
    process_name: "worker",
};
/// The timeout of an S3 request, long enough to send a multipart upload part of the default size at
/// 1 Mbit/s.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
/// S3's limit on the parts of a multipart upload.
const MAX_PARTS: usize = 10_000;

fn check_name(name: &str) -> Result<()> {
    let is_valid = name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    if is_valid { Ok(()) } else { Err(ConnectError::config("Not the name of a bucket")) }
}

fn check_customer_key(key: &str) -> Result<()> {
    let is_valid = key.is_empty() || STANDARD.decode(key).is_ok_and(|key| key.len() == 32);
    if is_valid { Ok(()) } else { Err(ConnectError::config("Not 256 bits in base64")) }
}

choices! {
    pub(crate) enum Encryption {
        BucketDefault = "",
        Aes256 = "AES256",
        Kms = "aws:kms",
        DualLayerKms = "aws:kms:dsse",
    }
}

settings! {
    pub(crate) struct BucketConfig {
        .group("Bucket");
        /// The bucket.
        name: String = string(NAME).required().checked_by(check_name);
        /// The prefix of all object keys. It may be empty.
        key_prefix: String = string("topics.dir")
            .default("topics")
            .checked_by(
                |path| key::parse(path).map(drop).map_err(|error| error.with_kind(ErrorKind::Config))
            );
        .only("directory.delim", "/", "keys are separated by slashes");
        /// Whether the bucket's name is in the path of a request, and not in the host name.
        is_path_style: bool = boolean("s3.path.style.access.enabled").default(true).low();
        /// An alias of s3.path.style.access.enabled. Only the source connector declares it, so the
        /// sink does not validate it and treats any value other than true as false.
        path_style_alias: Option<String> = external(PATH_STYLE_ALIAS);
        /// The algorithm of server-side encryption; by default the bucket's.
        encryption: Encryption = string(ENCRYPTION).low();
        /// The KMS key for s3.ssea.name=aws:kms.
        kms_key: Option<String> = string(KMS_KEY).low();
        /// Your own key for server-side encryption (SSE-C), in base64.
        customer_key: Option<Secret> = password(CUSTOMER_KEY).checked_by(check_customer_key).low();
        /// How many times a failed S3 request is retried before the task restarts.
        max_retries: usize = int("s3.part.retries").default(3).at_least(0).low();
        /// The first pause before a request is repeated.
        backoff: Duration = long("s3.retry.backoff.ms").default(200).between(0, 10_000).low();
        .ignore(&["storage.class", "s3.wan.mode", "s3.http.send.expect.continue", "confluent.*"]);
        aws: AwsConfig = AwsConfig::declaration(&SERVICE);
    }
}

impl BucketConfig {
    pub fn topics_dir(&self) -> &str {
        self.key_prefix.trim_matches('/')
    }

    pub fn validate(&self, context: &Context) -> Result<(), Problem> {
        let uses_kms = matches!(self.encryption, Encryption::Kms | Encryption::DualLayerKms);
        if self.kms_key.is_some() && !uses_kms {
            return Err(Problem::error(KMS_KEY, format!("{KMS_KEY} needs {ENCRYPTION}=aws:kms.")));
        }
        if self.customer_key.is_some() && uses_kms {
            return Err(Problem::error(
                CUSTOMER_KEY,
                format!("{CUSTOMER_KEY} cannot be combined with KMS."),
            ));
        }
        self.aws.validate(context)
    }
}

/// A multipart upload with all its parts. The object is invisible until the upload is completed.
#[derive(Serialize, Deserialize, PartialEq, Eq)]
pub(crate) struct Upload {
    pub key: String,
    pub size: u64,
    id: String,
    parts: Vec<String>,
}

/// The result of completing an upload.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Completion {
    Visible,
    /// Neither the multipart upload nor its resulting S3 object exists. The object may have been
    /// moved after the upload completed.
    Missing,
    /// The multipart upload no longer exists, and the object under its key has a different size
    /// than was uploaded.
    Replaced,
    /// The multipart upload still exists but has lost its parts, and the S3 object was not created.
    PartsLost,
}

pub(crate) struct Bucket(AmazonS3);

impl Bucket {
    /// Creates the bucket's client without sending a request.
    pub fn new(
        config: &BucketConfig,
        checksum: Option<Checksum>,
        context: &Context,
    ) -> Result<Self> {
        let aws = Aws::new(&SERVICE, &config.aws, context, REQUEST_TIMEOUT)?;
        let name = &config.name;
        let is_path_style = config.is_path_style
            && config.path_style_alias.as_ref().is_none_or(|it| it.eq_ignore_ascii_case("true"));
        let endpoint = match is_path_style {
            true => aws.endpoint().to_owned(),
            false => aws.endpoint().replacen("://", &format!("://{name}."), 1),
        };

        let retry = RetryConfig {
            max_retries: config.max_retries,
            backoff: BackoffConfig {
                init_backoff: config.backoff.max(Duration::from_millis(1)),
                ..BackoffConfig::default()
            },
            ..RetryConfig::default()
        };
        let mut builder = aws
            .s3_builder()
            .with_bucket_name(name)
            .with_endpoint(endpoint)
            .with_virtual_hosted_style_request(!is_path_style)
            .with_retry(retry);
        if let Some(checksum) = checksum {
            builder = builder.with_checksum_algorithm(checksum);
        }

        let store = with_encryption(builder, config).build();
        store.map(Self).map_err(|error| ConnectError::from_source(ErrorKind::Config, error))
    }

    /// Tests access to the bucket by listing one object, which detects wrong credentials, a wrong
    /// region and a missing bucket.
    pub async fn check(config: &BucketConfig, context: &Context) -> Result<(), Problem> {
        let listed =
            async { Self::new(config, None, context)?.list(config.topics_dir(), 1, None).await };
        listed
            .await
            .map(drop)
            .map_err(|error| Problem::error(NAME, format!("Check {NAME}: {error}")))
    }

    /// Lists one page of the object keys under a directory, in ascending order. Also returns the
    /// token for the next page.
    pub async fn list(
        &self,
        directory: &str,
        max_keys: usize,
        page_token: Option<String>,
    ) -> Result<(Vec<String>, Option<String>)> {
        let options =
            PaginatedListOptions { max_keys: Some(max_keys), page_token, ..Default::default() };
        let prefix = (!directory.is_empty()).then(|| format!("{directory}/"));
        let page = self
            .0
            .list_paginated(prefix.as_deref(), options)
            .await
            .map_err(failed("list", directory))?;
        Ok((
            page.result.objects.into_iter().map(|object| object.location.into()).collect(),
            page.page_token,
        ))
    }

    pub async fn directories(&self, parent: &str) -> Result<Vec<String>> {
        let listed = self.0.list_with_delimiter(Some(&key::parse(parent)?)).await;
        Ok(listed
            .map_err(failed("list", parent))?
            .common_prefixes
            .into_iter()
            .map(String::from)
            .collect())
    }

    pub async fn get(&self, key: &str) -> Result<Option<Bytes>> {
        match self.0.get(&key::parse(key)?).await {
            Ok(object) => object.bytes().await.map(Some).map_err(failed("read", key)),
            Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(failed("read", key)(error)),
        }
    }

    pub async fn exists(&self, key: &str) -> Result<bool> {
        match self.0.head(&key::parse(key)?).await {
            Ok(_) => Ok(true),
            Err(Error::NotFound { .. }) => Ok(false),
            Err(error) => Err(failed("look up", key)(error)),
        }
    }

    /// Writes an object. Returns false if the write is conditional and the object exists, or
    /// another write of it is in progress.
    pub async fn create(&self, key: &str, bytes: Vec<u8>, is_conditional: bool) -> Result<bool> {
        let mode = if is_conditional { PutMode::Create } else { PutMode::Overwrite };
        match self.0.put_opts(&key::parse(key)?, bytes.into(), mode.into()).await {
            Ok(_) => Ok(true),
            Err(Error::AlreadyExists { .. }) => Ok(false),
            Err(error) => Err(failed("write", key)(error)),
        }
    }

    pub async fn upload(
        &self,
        key: String,
        bytes: Bytes,
        part_size: usize,
        tags: TagSet,
    ) -> Result<Upload> {
        let path = key::parse(&key)?;
        let options = PutMultipartOptions { tags, ..Default::default() };
        let id =
            self.0.create_multipart_opts(&path, options).await.map_err(failed("upload", &key))?;
        let mut parts = Vec::new();
        for (index, part) in
            bytes.chunks(part_size.max(bytes.len().div_ceil(MAX_PARTS))).enumerate()
        {
            let stored = self.0.put_part(&path, &id, index, bytes.slice_ref(part).into()).await;
            parts.push(stored.map_err(failed("upload", &key))?.content_id);
        }
        Ok(Upload { key, size: bytes.len() as u64, id, parts })
    }

    /// Completes a multipart upload, which makes the object visible. The call may be repeated.
    pub async fn complete(&self, upload: &Upload) -> Result<Completion> {
        let path = key::parse(&upload.key)?;
        let parts = upload.parts.iter().map(|tag| PartId { content_id: tag.clone() }).collect();
        let Err(error) = self.0.complete_multipart(&path, &upload.id, parts).await else {
            tracing::debug!(key = upload.key, bytes = upload.size, "completed an upload");
            return Ok(Completion::Visible);
        };
        let lacks_parts = connect_error(&error)
            .find_source::<ErrorCode>()
            .is_some_and(|ErrorCode(code)| code == "InvalidPart");
        // Completing the upload returned an error, but check whether the object exists anyway. An
        // earlier attempt may have succeeded, and `object_store` mistakes a successful response for
        // an error if the object key contains "SlowDown".
        match (self.0.head(&path).await, error) {
            (Ok(object), _) if object.size == upload.size => Ok(Completion::Visible),
            (Err(Error::NotFound { .. }), _) if lacks_parts => Ok(Completion::PartsLost),
            (Err(error), _) if lacks_parts => Err(failed("complete", &upload.key)(error)),
            (Ok(_), Error::NotFound { .. }) => Ok(Completion::Replaced),
            (Err(Error::NotFound { .. }), Error::NotFound { .. }) => Ok(Completion::Missing),
            (Err(error), Error::NotFound { .. }) | (_, error) => {
                Err(failed("complete", &upload.key)(error))
            }
        }
    }

    /// Aborts a multipart upload. A failure is only logged; the uploaded parts then stay until the
    /// bucket's lifecycle rule removes them.
    pub async fn abort(&self, upload: &Upload) {
        tracing::info!(key = upload.key, "aborting an upload");
        if let Ok(path) = key::parse(&upload.key)
            && let Err(error) = self.0.abort_multipart(&path, &upload.id).await
        {
            tracing::warn!(
                key = upload.key, error = %connect_error(&error), "cannot abort an upload"
            );
        }
    }
}

fn with_encryption(mut builder: AmazonS3Builder, config: &BucketConfig) -> AmazonS3Builder {
    if let Some(key) = &config.customer_key {
        return builder.with_ssec_encryption(key.expose());
    }
    let algorithm =
        (config.encryption != Encryption::BucketDefault).then(|| config.encryption.to_string());
    for (option, value) in
        [("aws_server_side_encryption", &algorithm), ("aws_sse_kms_key_id", &config.kms_key)]
    {
        if let Some(value) = value {
            builder =
                builder.with_config(option.parse().expect("an option of object_store"), value);
        }
    }
    builder
}

fn failed(action: &str, key: &str) -> impl FnOnce(Error) -> ConnectError {
    move |error| {
        connect_error(&error).context(format_args!("Cannot {action} \"{key}\"")).with_source(error)
    }
}
