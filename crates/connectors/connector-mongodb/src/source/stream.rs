//! A change stream: its pipeline, its position, and events that the server has split.

use headwater_connect_data::{ConnectError, Result};
use mongodb::bson::{Bson, Document, RawDocument, RawDocumentBuf, cstr, doc};
use mongodb::error::Error;

use super::cursor::{Cursor, POLL_BYTES};
use super::position::Resume;
use super::post_images;
use crate::connection::{Connection, Namespace, classify, code, invalid_bson};

pub const SPLIT_STAGE: &str = "$changeStreamSplitLargeEvent";
/// The wire version of MongoDB 7.0, from which large change events can be split.
const FIRST_WIRE_VERSION_THAT_SPLITS: i32 = 21;
/// The MongoDB error codes with which a change stream cannot resume: `CappedPositionLost`,
/// `ChangeStreamFatalError` and `ChangeStreamHistoryLost`.
const POSITION_LOST: [i32; 3] = [136, 280, 286];

/// The scope of a change stream: a deployment, a database or a collection.
#[derive(Clone, Debug)]
pub enum Scope {
    Deployment,
    Database(String),
    Collection(Namespace),
}

/// Whether the server splits events that exceed 16 MiB. Otherwise such an event is an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Split {
    Always,
    IfSupported,
    Never,
}

pub struct StreamSpec {
    pub scope: Scope,
    /// The options of the `$changeStream` pipeline stage.
    pub options: Document,
    pub stages: Vec<Document>,
    pub collation: Option<Document>,
    pub split: Split,
}

impl StreamSpec {
    /// The command that opens the change stream, and the database to run it on.
    fn command(&self, resume: Option<&Resume>, wire_version: i32) -> Result<(&str, Document)> {
        let mut options = self.options.clone();
        if wire_version < post_images::FIRST_WIRE_VERSION
            && options.get_str("fullDocument").is_ok_and(|mode| mode == "whenAvailable")
        {
            options.remove("fullDocument");
        }
        match resume {
            // Unlike `resumeAfter`, `startAfter` also resumes after a collection was dropped or
            // renamed.
            Some(Resume::After(token)) => {
                options.insert("startAfter", Document::try_from(token).map_err(invalid_bson)?)
            }
            Some(Resume::At(time)) => options.insert("startAtOperationTime", *time),
            None => None,
        };

        let (database, target) = match &self.scope {
            Scope::Deployment => {
                options.insert("allChangesForCluster", true);
                ("admin", Bson::Int32(1))
            }
            Scope::Database(database) => (database.as_str(), Bson::Int32(1)),
            Scope::Collection(namespace) => {
                (namespace.database.as_str(), namespace.collection.as_str().into())
            }
        };

        let mut pipeline = vec![doc! { "$changeStream": options }];
        pipeline.extend(self.stages.iter().cloned());
        let is_supported = wire_version >= FIRST_WIRE_VERSION_THAT_SPLITS;
        let splits =
            self.split == Split::Always || (self.split == Split::IfSupported && is_supported);
        if splits && !pipeline.iter().any(|stage| stage.contains_key(SPLIT_STAGE)) {
            pipeline.push(doc! { SPLIT_STAGE: {} });
        }

        // Request an empty first batch, whose resume token is the change stream's start position.
        let mut command =
            doc! { "aggregate": target, "pipeline": pipeline, "cursor": { "batchSize": 0 } };
        command.extend(
            self.collation.clone().map(|collation| ("collation".to_owned(), collation.into())),
        );
        Ok((database, command))
    }
}

pub enum StreamError {
    /// The oplog no longer has the stream's position.
    PositionLost(Error),
    Other(ConnectError),
}

impl From<Error> for StreamError {
    fn from(error: Error) -> Self {
        match code(&error) {
            Some(code) if POSITION_LOST.contains(&code) => Self::PositionLost(error),
            Some(post_images::MISSING_IMAGE) if error.kind.to_string().contains("post-image") => {
                Self::Other(post_images::missing("a watched collection").with_source(error))
            }
            _ => Self::Other(classify(&error)),
        }
    }
}

impl From<ConnectError> for StreamError {
    fn from(error: ConnectError) -> Self {
        Self::Other(error)
    }
}

impl From<StreamError> for ConnectError {
    fn from(error: StreamError) -> Self {
        match error {
            StreamError::PositionLost(error) => Self::fatal(format!(
                "The change stream cannot continue at the stored position, so changes would be \
                 missing. The oplog may have been truncated. Delete the connector's offsets to \
                 start anew; Debezium's class also has snapshot.mode=when_needed. MongoDB: {}",
                error.kind
            )),
            StreamError::Other(error) => error,
        }
    }
}

pub struct Stream {
    cursor: Cursor,
    fragments: Fragments,
    /// The resume position: after the last complete event, or at the end of a batch.
    pub resume: Resume,
}

impl Stream {
    /// Opens a change stream. Without `resume`, it starts at the current time.
    pub async fn open(
        connection: &Connection,
        spec: &StreamSpec,
        resume: Option<&Resume>,
    ) -> Result<Self, StreamError> {
        if !connection.has_change_streams {
            let message = "The server is standalone and has no change streams. Start it with \
                           --replSet and run rs.initiate().";
            return Err(ConnectError::fatal(message).into());
        }
        let (database, command) = spec.command(resume, connection.wire_version)?;
        let mut cursor = Cursor::open(&connection.client.database(database), command, true).await?;
        let start = cursor.post_batch_token.take().map(Resume::After);
        let resume = resume.cloned().or(start);
        let resume = resume
            .ok_or_else(|| ConnectError::fatal("The server has returned no resume token."))?;
        Ok(Self { cursor, fragments: Fragments::default(), resume })
    }

    /// Whether the server has closed the change stream, because the watched collection or database
    /// was dropped or renamed.
    pub fn is_closed(&self) -> bool {
        self.cursor.is_exhausted
    }

    pub async fn next_events(&mut self) -> Result<Vec<RawDocumentBuf>, StreamError> {
        self.cursor.fill().await?;
        let mut events = Vec::new();
        let mut bytes = 0;
        while bytes < POLL_BYTES
            && let Some(event) = self.cursor.documents.pop_front()
        {
            bytes += event.as_bytes().len();
            events.extend(self.fragments.add(event)?);
        }
        if let Some(last) = events.last() {
            self.resume = Resume::After(last.get_document("_id").map_err(invalid_bson)?.to_owned());
        }
        // Advance to the post-batch resume token, so that an idle collection's position stays
        // within the oplog. Skip this during a split event, because the token may point into it.
        if self.cursor.documents.is_empty()
            && self.fragments.0.is_none()
            && let Some(token) = self.cursor.post_batch_token.take()
        {
            self.resume = Resume::After(token);
        }
        Ok(events)
    }
}

/// Reassembles a change event that MongoDB split into fragments. Holds the fields received so far.
#[derive(Default)]
struct Fragments(Option<RawDocumentBuf>);

impl Fragments {
    /// Reassembles a split change event. Returns the event once it is complete, with the resume
    /// token of its last fragment.
    fn add(&mut self, event: RawDocumentBuf) -> Result<Option<RawDocumentBuf>> {
        let Ok(split) = event.get_document("splitEvent") else { return Ok(Some(event)) };
        let mut fields = self.0.take().unwrap_or_default();
        append_fields(&mut fields, &event)?;
        if split.get_i32("fragment").map_err(invalid_bson)?
            < split.get_i32("of").map_err(invalid_bson)?
        {
            self.0 = Some(fields);
            return Ok(None);
        }
        let mut merged = RawDocumentBuf::new();
        merged.append(cstr!("_id"), event.get_document("_id").map_err(invalid_bson)?);
        append_fields(&mut merged, &fields)?;
        Ok(Some(merged))
    }
}

fn append_fields(target: &mut RawDocumentBuf, fragment: &RawDocument) -> Result<()> {
    for field in fragment {
        let (name, value) = field.map_err(invalid_bson)?;
        if !["_id", "splitEvent"].contains(&name.as_str()) {
            target.append(name, value);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use mongodb::bson::rawdoc;

    use super::*;

    #[test]
    fn fragments_become_one_event_with_the_last_token() {
        let mut fragments = Fragments::default();
        let first =
            rawdoc! { "_id": { "_data": "1" }, "splitEvent": { "fragment": 1, "of": 2 }, "a": 1 };
        let second =
            rawdoc! { "_id": { "_data": "2" }, "splitEvent": { "fragment": 2, "of": 2 }, "b": 2 };
        assert_eq!(fragments.add(first), Ok(None));
        assert_eq!(
            fragments.add(second),
            Ok(Some(rawdoc! { "_id": { "_data": "2" }, "a": 1, "b": 2 }))
        );
        assert!(fragments.0.is_none());
    }
}
