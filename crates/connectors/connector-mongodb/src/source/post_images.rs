//! The documents of updates, if the user has not chosen their source.
//!
//! Only a post-image is the document after its update. A lookup finds the document as it is when
//! the event is read. So a task asks for post-images, and fails at an update without one.

use std::fmt::Display;

use headwater_connect_data::ConnectError;

/// The wire version of MongoDB 6.0, which has introduced post-images.
pub const FIRST_WIRE_VERSION: i32 = 17;
/// `NoMatchingDocument`, with which the server fails a stream that requires a missing image.
pub const MISSING_IMAGE: i32 = 47;

/// The change stream's option `fullDocument`. A `pipeline` that looks at the documents could drop
/// an update without one before the task sees it, so then the server must check.
pub fn default_mode(pipeline: &str) -> &'static str {
    if pipeline.contains("fullDocument") { "required" } else { "whenAvailable" }
}

pub fn missing(collection: impl Display) -> ConnectError {
    ConnectError::fatal(format!(
        "An update of {collection} has no post-image. To continue with documents that are looked \
         up, and can be later states, set capture.mode.full.update.type=lookup for Debezium's \
         class, or change.stream.full.document=updateLookup for MongoDB's. Later updates have \
         post-images once you enable changeStreamPreAndPostImages with collMod."
    ))
}
