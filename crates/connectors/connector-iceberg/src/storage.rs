//! Reads and writes a table's files, in a directory or in S3. A file is named by its URL.

use std::collections::HashMap;
use std::fs::{self, File, ReadDir};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use bytes::Bytes;
use headwater_aws::{Aws, AwsConfig, Service, connect_error};
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::Context;
use object_store::aws::AmazonS3;
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::Path as Key;
use object_store::{ObjectStoreExt, RetryConfig};

use crate::location::{local_path, split_s3};
use crate::settings::Settings;
use crate::{blocking, random};

pub(crate) const SERVICE: Service = Service {
    name: "s3",
    region_setting: "iceberg.catalog.client.region",
    default_region: None,
    endpoint_setting: "iceberg.catalog.s3.endpoint",
    provider_prefix: "iceberg.catalog.client.credentials",
    proxy_prefix: "iceberg.catalog.proxy",
    process_name: "worker",
};
const KEY_SETTINGS: [&str; 3] = ["aws.access.key.id", "aws.secret.access.key", "aws.session.token"];
const PATH_STYLE: &str = "s3.path-style-access";
/// Long enough to send the largest file at 5 Mbit/s.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(240);
const MAX_RETRIES: usize = 3;
const PAGE_FILES: usize = 1000;

pub(crate) struct Storage {
    context: Context,
    /// The settings of an AWS client.
    pub options: Properties,
    buckets: Mutex<HashMap<String, AmazonS3>>,
}

enum Place {
    File(PathBuf),
    Object(AmazonS3, Key),
}

/// The files of a directory, which are read a page at a time.
pub(crate) struct Listing {
    directory: String,
    pages: Pages,
}

enum Pages {
    Files(ReadDir),
    Objects(AmazonS3, Key, Option<String>),
    Ended,
}

impl Storage {
    /// `vended` has the settings that a REST catalog has sent. Its credentials take precedence.
    pub(crate) fn new(settings: &Settings, vended: &Properties, context: &Context) -> Self {
        let own = &settings.config.catalog;
        let of_catalog = |name: &str| vended.get(name).cloned();
        let endpoint = own.endpoint.clone().or_else(|| of_catalog("s3.endpoint"));
        let region = (own.region.clone().or_else(|| of_catalog("client.region")))
            .or_else(|| of_catalog("s3.region"))
            .or_else(|| endpoint.as_ref().map(|_| "us-east-1".to_owned()));
        let path_style = (own.path_style.clone().or_else(|| of_catalog(PATH_STYLE)))
            .unwrap_or_else(|| endpoint.is_some().to_string());

        let keys = match ["s3.access-key-id", "s3.secret-access-key", "s3.session-token"]
            .map(of_catalog)
        {
            [None, ..] => {
                let [secret, token] = [&own.secret_key, &own.session_token]
                    .map(|it| it.as_ref().map(|secret| secret.expose().to_owned()));
                [own.key_id.clone(), secret, token]
            }
            vended => vended,
        };

        let named = [
            (SERVICE.endpoint_setting, endpoint),
            (SERVICE.region_setting, region),
            (PATH_STYLE, Some(path_style)),
        ];
        let named = named.into_iter().chain(KEY_SETTINGS.into_iter().zip(keys));
        let mut options = settings.aws_tls.clone();
        options.extend(named.filter_map(|(name, value)| Some((name.to_owned(), value?))));
        Self { context: context.clone(), options, buckets: Mutex::default() }
    }

    fn place(&self, url: &str) -> Result<Place> {
        let Some((name, key)) = split_s3(url) else {
            return local_path(url, &self.context).map(Place::File);
        };
        let key = Key::parse(key).map_err(|it| ConnectError::from_source(ErrorKind::Fatal, it))?;

        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        if !buckets.contains_key(name) {
            buckets.insert(name.to_owned(), self.bucket(name)?);
        }
        Ok(Place::Object(buckets[name].clone(), key))
    }

    fn bucket(&self, name: &str) -> Result<AmazonS3> {
        if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte)) {
            return Err(ConnectError::config("The s3:// URL does not begin with a bucket's name."));
        }

        let config = AwsConfig::declaration(&SERVICE).parse(&self.options)?;
        let aws = Aws::new(&SERVICE, &config, &self.context, REQUEST_TIMEOUT)?;
        let is_path_style = self.options[PATH_STYLE].eq_ignore_ascii_case("true");
        let endpoint = match is_path_style {
            true => aws.endpoint().to_owned(),
            false => aws.endpoint().replacen("://", &format!("://{name}."), 1),
        };

        aws.s3_builder()
            .with_bucket_name(name)
            .with_endpoint(endpoint)
            .with_virtual_hosted_style_request(!is_path_style)
            .with_retry(RetryConfig { max_retries: MAX_RETRIES, ..RetryConfig::default() })
            .build()
            .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))
    }

    /// The content of a file; `None` if it does not exist.
    pub(crate) async fn get(&self, url: &str) -> Result<Option<Bytes>> {
        match self.place(url)? {
            Place::File(path) => match blocking(|| fs::read(path)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
                read => read.map(|it| Some(it.into())).map_err(|it| file_error("read", url, it)),
            },
            Place::Object(bucket, key) => {
                match async { bucket.get(&key).await?.bytes().await }.await {
                    Err(object_store::Error::NotFound { .. }) => Ok(None),
                    read => read.map(Some).map_err(|error| object_error("read", url, error)),
                }
            }
        }
    }

    pub(crate) async fn read(&self, url: &str) -> Result<Bytes> {
        self.get(url).await?.ok_or_else(|| file_error("read", url, io::ErrorKind::NotFound.into()))
    }

    pub(crate) async fn read_range(&self, url: &str, range: Range<u64>) -> Result<Bytes> {
        match self.place(url)? {
            Place::File(path) => {
                blocking(|| read_file_range(&path, range)).map_err(|it| file_error("read", url, it))
            }
            Place::Object(bucket, key) => {
                bucket.get_range(&key, range).await.map_err(|it| object_error("read", url, it))
            }
        }
    }

    /// Creates or replaces a file, atomically and durably.
    pub(crate) async fn put(&self, url: &str, bytes: Vec<u8>) -> Result<()> {
        match self.place(url)? {
            Place::File(path) => {
                blocking(|| write_file(&path, &bytes)).map_err(|it| file_error("write", url, it))
            }
            Place::Object(bucket, key) => {
                let written = bucket.put(&key, bytes.into()).await;
                written.map(drop).map_err(|error| object_error("write", url, error))
            }
        }
    }

    /// Deletes a file unless it is already gone.
    pub(crate) async fn delete(&self, url: &str) -> Result<()> {
        match self.place(url)? {
            Place::File(path) => match blocking(|| fs::remove_file(path)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                deleted => deleted.map_err(|error| file_error("delete", url, error)),
            },
            Place::Object(bucket, key) => match bucket.delete(&key).await {
                Err(object_store::Error::NotFound { .. }) => Ok(()),
                deleted => deleted.map_err(|error| object_error("delete", url, error)),
            },
        }
    }

    pub(crate) fn list(&self, directory: &str) -> Result<Listing> {
        let pages = match self.place(directory)? {
            Place::File(path) => match fs::read_dir(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Pages::Ended,
                files => Pages::Files(files.map_err(|it| file_error("list", directory, it))?),
            },
            Place::Object(bucket, key) => Pages::Objects(bucket, key, None),
        };
        Ok(Listing { directory: directory.to_owned(), pages })
    }
}

impl Listing {
    /// The URL of each further file, with the time of its last change in milliseconds.
    pub(crate) async fn next_page(&mut self) -> Result<Option<Vec<(String, i64)>>> {
        let directory = &self.directory;
        let (page, has_ended) = match &mut self.pages {
            Pages::Ended => return Ok(None),
            Pages::Files(files) => {
                let entries = blocking(|| Vec::from_iter(files.take(PAGE_FILES)));
                let has_ended = entries.is_empty();

                // A file that cannot be examined is left out, and so is never deleted.
                let described = entries.into_iter().filter_map(|entry| {
                    let entry = entry.ok()?;
                    let age = entry.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH);
                    let url = format!("{directory}/{}", entry.file_name().to_str()?);
                    Some((url, age.ok()?.as_millis() as i64))
                });
                (blocking(|| described.collect()), has_ended)
            }
            Pages::Objects(bucket, key, token) => {
                let prefix = format!("{key}/");
                let options =
                    PaginatedListOptions { page_token: token.take(), ..Default::default() };
                let page = bucket.list_paginated(Some(&prefix), options).await;
                let page = page.map_err(|error| object_error("list", directory, error))?;
                *token = page.page_token;

                let described = page.result.objects.into_iter().filter_map(|object| {
                    let name = object.location.as_ref().strip_prefix(&prefix)?;
                    Some((format!("{directory}/{name}"), object.last_modified.timestamp_millis()))
                });
                (described.collect(), token.is_none())
            }
        };

        if has_ended {
            self.pages = Pages::Ended;
        }
        Ok(Some(page))
    }
}

fn read_file_range(path: &Path, range: Range<u64>) -> io::Result<Bytes> {
    let mut file = File::open(path)?;
    if range.end > file.metadata()?.len() {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }

    let mut bytes = vec![0; (range.end - range.start) as usize];
    file.seek(SeekFrom::Start(range.start))?;
    file.read_exact(&mut bytes)?;
    Ok(bytes.into())
}

fn write_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let directory = path.parent().unwrap_or(path);
    let missing = directory.ancestors().take_while(|it| !it.exists()).count();
    fs::create_dir_all(directory)?;

    // The temporary name keeps the sink's mark, so that a crash leaves an orphan that it deletes.
    let temporary = path.with_extension(format!("{:x}.tmp", random()));
    let mut file = File::create_new(&temporary)?;
    if let Err(error) = file.write_all(bytes).and_then(|()| file.sync_all()) {
        return fs::remove_file(&temporary).and(Err(error));
    }
    fs::rename(&temporary, path)?;
    directory.ancestors().take(missing + 1).try_for_each(|it| File::open(it)?.sync_all())
}

/// A full disk and a missing mount are outages. A missing permission is not.
fn file_error(action: &str, url: &str, error: io::Error) -> ConnectError {
    let kind = match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::NotADirectory => ErrorKind::Fatal,
        _ => ErrorKind::Retriable,
    };
    ConnectError::new(kind, format!("Cannot {action} {url}: {error}")).with_source(error)
}

fn object_error(action: &str, url: &str, error: object_store::Error) -> ConnectError {
    connect_error(&error).context(format_args!("Cannot {action} {url}")).with_source(error)
}
