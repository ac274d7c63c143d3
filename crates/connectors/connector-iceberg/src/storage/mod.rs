//! Reads and writes a table's files, in a directory or in a bucket. A file is named by its URL.

mod clouds;

use std::collections::HashMap;
use std::fs::{self, File, ReadDir};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::UNIX_EPOCH;

use bytes::Bytes;
use headwater_aws::{ErrorCode, connect_error};
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::Context;
use object_store::ObjectStoreExt;
use object_store::list::PaginatedListOptions;
use object_store::path::Path as Key;

use crate::location::{ObjectUrl, local_path};
use crate::settings::Settings;
use crate::{blocking, random};
pub(crate) use clouds::SERVICE;
use clouds::{Access, Bucket};

/// The codes with which Google and Azure refuse credentials that have expired.
const EXPIRY_CODES: [&str; 2] = ["AuthenticationRequired", "AuthenticationFailed"];
const PAGE_FILES: usize = 1000;

pub(crate) struct Storage {
    context: Context,
    access: Access,
    /// By the URL of each bucket.
    buckets: Mutex<HashMap<String, Arc<dyn Bucket>>>,
}

enum Place {
    File(PathBuf),
    Object(Arc<dyn Bucket>, Key),
}

/// The files of a directory, which are read a page at a time.
pub(crate) struct Listing<'a> {
    storage: &'a Storage,
    directory: String,
    pages: Pages,
}

enum Pages {
    Files(ReadDir),
    Objects(Arc<dyn Bucket>, Key, Option<String>),
    Ended,
}

impl Storage {
    /// `vended` has the settings that a REST catalog has sent. Its credentials take precedence.
    pub(crate) fn new(settings: &Settings, vended: &Properties, context: &Context) -> Self {
        let access = Access::new(settings, vended);
        Self { context: context.clone(), access, buckets: Mutex::default() }
    }

    /// Whether another storage of the same sink has the same endpoints and credentials.
    pub(crate) fn has_access_of(&self, other: &Self) -> bool {
        self.access.equals(&other.access)
    }

    fn place(&self, url: &str) -> Result<Place> {
        let Some(url) = ObjectUrl::split(url) else {
            return local_path(url, &self.context).map(Place::File);
        };
        let key = Key::parse(url.key);
        let key = key.map_err(|it| ConnectError::from_source(ErrorKind::Fatal, it))?;

        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        if !buckets.contains_key(url.root) {
            buckets.insert(url.root.to_owned(), self.access.connect(&url, &self.context)?);
        }
        Ok(Place::Object(Arc::clone(&buckets[url.root]), key))
    }

    /// The next task loads its table again, and so gets new credentials in place of vended ones.
    fn error(&self, action: &str, url: &str, error: object_store::Error) -> ConnectError {
        let refusal = connect_error(&error);
        let code = std::error::Error::source(&refusal).and_then(|it| it.downcast_ref());
        let has_expired = code.is_some_and(|ErrorCode(code)| EXPIRY_CODES.contains(&&**code));

        let kind = match has_expired && self.access.is_vended() {
            true => ErrorKind::Retriable,
            false => refusal.kind(),
        };
        refusal.with_kind(kind).context(format_args!("Cannot {action} {url}")).with_source(error)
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
                    read => read.map(Some).map_err(|error| self.error("read", url, error)),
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
                bucket.get_range(&key, range).await.map_err(|it| self.error("read", url, it))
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
                written.map(drop).map_err(|error| self.error("write", url, error))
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
                deleted => deleted.map_err(|error| self.error("delete", url, error)),
            },
        }
    }

    pub(crate) fn list(&self, directory: &str) -> Result<Listing<'_>> {
        let pages = match self.place(directory)? {
            Place::File(path) => match fs::read_dir(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Pages::Ended,
                files => Pages::Files(files.map_err(|it| file_error("list", directory, it))?),
            },
            Place::Object(bucket, key) => Pages::Objects(bucket, key, None),
        };
        Ok(Listing { storage: self, directory: directory.to_owned(), pages })
    }
}

impl Listing<'_> {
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
                let page = page.map_err(|error| self.storage.error("list", directory, error))?;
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
