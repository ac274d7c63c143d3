//! Sends the tiered storage requests to one S3 bucket. The object keys passed to this module
//! already include the configured key prefix.

use std::ops::Range;
use std::sync::Once;

use futures_util::StreamExt as _;
use headwater_aws::{Aws, ErrorCode, connect_error, element};
use headwater_connect_data::ConnectError;
use headwater_http_client::header::HeaderMap;
use headwater_http_client::{Method, push_encoded};
use headwater_remote::store::{MAX_WHOLE_BYTES, StoreError};
use object_store::aws::AmazonS3;
use object_store::list::{PaginatedListOptions, PaginatedListStore as _};
use object_store::multipart::{MultipartStore as _, PartId};
use object_store::path::Path;
use object_store::{Attributes, Error, GetOptions, ObjectStore as _, ObjectStoreExt as _};

type Result<T> = std::result::Result<T, StoreError>;

pub(crate) struct Bucket {
    pub(crate) client: AmazonS3,
    /// The AWS client for signed ListMultipartUploads requests, which the `object_store` crate does
    /// not support.
    pub(crate) aws: Aws,
    pub(crate) url: String,
    pub(crate) attributes: Attributes,
    pub(crate) abort_warning: Once,
}

fn path(key: &str) -> Result<Path> {
    Path::parse(key).map_err(|error| StoreError::Client(error.into()))
}

fn failed(error: Error) -> StoreError {
    match &error {
        // `object_store` exposes the body of a 404 only as part of its message.
        Error::NotFound { source, .. } if element(&source.to_string(), "Code") == "NoSuchKey" => {
            StoreError::NotFound
        }
        _ => {
            let converted = connect_error(&error);
            let line = converted.message().replace('\n', " ");
            StoreError::Client(ConnectError::new(converted.kind(), line).with_source(error).into())
        }
    }
}

fn is_after_end(error: &Error) -> bool {
    connect_error(error)
        .find_source::<ErrorCode>()
        .is_some_and(|ErrorCode(code)| code == "InvalidRange")
}

impl Bucket {
    pub(crate) async fn put(&self, key: &str, bytes: Vec<u8>) -> Result<()> {
        self.client
            .put_opts(&path(key)?, bytes.into(), self.attributes.clone().into())
            .await
            .map(drop)
            .map_err(failed)
    }

    pub(crate) async fn start_upload(&self, key: &str) -> Result<String> {
        self.client
            .create_multipart_opts(&path(key)?, self.attributes.clone().into())
            .await
            .map_err(failed)
    }

    pub(crate) async fn put_part(
        &self,
        key: &str,
        upload: String,
        index: usize,
        bytes: Vec<u8>,
    ) -> Result<String> {
        Ok(self
            .client
            .put_part(&path(key)?, &upload, index, bytes.into())
            .await
            .map_err(failed)?
            .content_id)
    }

    pub(crate) async fn complete_upload(
        &self,
        key: &str,
        upload: String,
        tags: Vec<String>,
    ) -> Result<()> {
        let path = path(key)?;
        let parts = tags.into_iter().map(|content_id| PartId { content_id }).collect();
        let Err(error) = self.client.complete_multipart(&path, &upload, parts).await else {
            return Ok(());
        };
        // Despite the error, succeed if the object exists: the response may have been lost, or the
        // `object_store` crate mistook "SlowDown" or "InternalError" in the topic name for an
        // error. The broker reads the object back, which detects a wrong one from an earlier
        // upload.
        self.client.head(&path).await.map(drop).map_err(|_| failed(error))
    }

    /// Aborts the incomplete multipart uploads of `key`. Only a retriable error is returned. A
    /// permanent one is logged once, because it would otherwise block all retries of the segment's
    /// upload, and the deletion of its objects.
    pub(crate) async fn abort_uploads(&self, key: &str) -> Result<()> {
        match self.abort_listed(&path(key)?).await {
            Err(error) if error.is_retriable() => return Err(StoreError::Client(error.into())),
            Err(error) => self.abort_warning.call_once(|| {
                tracing::warn!(
                    %error,
                    "cannot abort incomplete uploads; allow s3:ListBucketMultipartUploads and \
                     s3:AbortMultipartUpload, or give the bucket the lifecycle rule \
                     AbortIncompleteMultipartUpload"
                );
            }),
            Ok(()) => {}
        }
        Ok(())
    }

    /// Lists and aborts the incomplete multipart uploads of `path`. One page of 1,000 is enough,
    /// because each upload attempt aborts the earlier ones.
    async fn abort_listed(&self, path: &Path) -> headwater_connect_data::Result<()> {
        let mut url = format!("{}?uploads=&prefix=", self.url);
        push_encoded(&mut url, path.as_ref());
        let response = self.aws.send(Method::GET, &url, HeaderMap::new(), Vec::new()).await?;
        let document = String::from_utf8_lossy(&response.body);
        if !response.status.is_success() {
            return Err(headwater_aws::refusal(response.status, &document, ""));
        }
        for upload in document.split("<Upload>").skip(1) {
            let id = element(upload, "UploadId").to_owned();
            // Skip other objects' uploads, and empty upload ids: a server could treat an abort
            // without an id as deleting the object.
            if id.is_empty() || element(upload, "Key").rsplit('/').next() != path.filename() {
                continue;
            }
            match self.client.abort_multipart(path, &id).await {
                Ok(()) | Err(Error::NotFound { .. }) => {}
                Err(error) => return Err(connect_error(&error)),
            }
        }
        Ok(())
    }

    pub(crate) async fn get(&self, key: &str, range: Option<Range<u64>>) -> Result<Vec<u8>> {
        let limit = range.as_ref().map_or(MAX_WHOLE_BYTES, |range| range.end - range.start);
        let options = GetOptions { range: range.map(Into::into), ..GetOptions::default() };
        let object = match self.client.get_opts(&path(key)?, options).await {
            Err(error) if is_after_end(&error) => return Ok(Vec::new()),
            result => result.map_err(failed)?,
        };
        let len = (object.range.end - object.range.start).min(limit) as usize;
        let mut bytes = Vec::with_capacity(len);
        let mut body = object.into_stream();
        while let Some(chunk) = body.next().await {
            let chunk = chunk.map_err(failed)?;
            if bytes.len() + chunk.len() > len {
                return Err(StoreError::ResponseTooLarge { limit: len });
            }
            bytes.extend_from_slice(&chunk);
        }
        Ok(bytes)
    }

    pub(crate) async fn delete(&self, key: &str) -> Result<()> {
        match self.client.delete(&path(key)?).await.map_err(failed) {
            Err(StoreError::NotFound) => Ok(()),
            result => result,
        }
    }

    /// Lists objects, without the first `key_start` bytes of their keys.
    pub(crate) async fn list(&self, prefix: &str, key_start: usize) -> Result<Vec<(String, u64)>> {
        let mut objects = Vec::new();
        let mut page_token = None;
        loop {
            let options = PaginatedListOptions { page_token, ..PaginatedListOptions::default() };
            let page = self.client.list_paginated(Some(prefix), options).await.map_err(failed)?;
            for object in page.result.objects {
                let key = String::from(object.location);
                objects.extend(key.get(key_start..).map(|key| (key.to_owned(), object.size)));
            }
            page_token = page.page_token.filter(|token| !token.is_empty());
            if page_token.is_none() {
                return Ok(objects);
            }
        }
    }
}
